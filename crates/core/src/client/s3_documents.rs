//! Tags and locks of a version, in the form that another S3 server takes.

use super::text_header;
use crate::auth::sign::encoded;
use crate::base::Timestamp;
use crate::s3::xml::write::Writer;

/// Returns the header with the tags of a new object, if it has any.
pub fn tagging_header(tags: &[(String, String)]) -> Option<(String, Vec<u8>)> {
    let pairs: Vec<_> =
        tags.iter().map(|(name, value)| format!("{}={}", encoded(name), encoded(value))).collect();
    (!tags.is_empty()).then(|| text_header("x-amz-tagging", pairs.join("&")))
}

/// Returns the body of PutObjectTagging.
pub fn tagging(tags: &[(String, String)]) -> Vec<u8> {
    let mut writer = Writer::document("Tagging", 256);
    writer.open("TagSet");
    for (name, value) in tags {
        writer.open("Tag").text("Key", name).text("Value", value).close("Tag");
    }
    writer.close("TagSet");
    writer.finish("Tagging")
}

/// Returns the body of PutObjectRetention for a mode and its end. `None` removes the retention.
pub fn retention(retention: Option<(&str, Timestamp)>) -> Vec<u8> {
    let mut writer = Writer::document("Retention", 256);
    if let Some((mode, until)) = retention {
        writer.text("Mode", mode).date("RetainUntilDate", until);
    }
    writer.finish("Retention")
}

/// Returns the body of PutObjectLegalHold.
pub fn legal_hold(is_on: bool) -> Vec<u8> {
    let mut writer = Writer::document("LegalHold", 128);
    writer.text("Status", if is_on { "ON" } else { "OFF" });
    writer.finish("LegalHold")
}
