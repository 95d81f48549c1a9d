//! The headers of a new copy, and whether a copy still has them.

use super::copier::Copier;
use super::copier::Source;
use crate::client::BufferedResponse;
use crate::client::HeaderList;
use crate::client::s3_documents;
use crate::client::text_header;
use crate::meta::records::KeyHolder;
use crate::meta::records::ObjectBody;
use crate::meta::records::TargetKind;
use crate::s3::date;
use crate::store::authors::client_metadata;

/// Metadata of copies at servers with version ids of their own: the id of the original. It shows whether an attempt without an
/// answer has succeeded.
pub(super) const ORIGINAL_VERSION: &str = "x-amz-meta-holdall-version";

/// Size of the user metadata that AWS takes, in bytes.
const METADATA_BYTES_MAX: usize = 2048;

impl Copier {
    /// Returns the headers of a new copy. With `names_key`, another Holdall encrypts it with its key of the same name.
    pub(super) fn headers(&self, source: &Source<'_>, names_key: bool) -> HeaderList {
        let (record, kind) = (&source.object.record, self.remote.kind);
        let mut headers = content_headers(&record.body, kind);
        if kind == TargetKind::Other {
            let original = text_header(ORIGINAL_VERSION, source.original.version.to_string());
            let metadata =
                headers.iter().chain([&original]).filter(|(name, _)| name.starts_with("x-amz-meta-"));
            if metadata.map(|(name, value)| name.len() + value.len()).sum::<usize>() <= METADATA_BYTES_MAX {
                headers.push(original);
            }
        }
        headers.extend(s3_documents::tagging_header(&record.body.tags));
        if let Some(retention) = self.active_retention(&record.body) {
            headers.push(text_header("x-amz-object-lock-mode", retention.mode.name()));
            headers.push(text_header("x-amz-object-lock-retain-until-date", date::iso(retention.until)));
        }
        if record.body.legal_hold == Some(true) {
            headers.push(text_header("x-amz-object-lock-legal-hold", "ON"));
        } else if record.body.legal_hold.is_some() && kind == TargetKind::Holdall {
            headers.push(text_header("x-amz-object-lock-legal-hold", "OFF"));
        }
        let rule = self.rule(source).unwrap_or_default();
        let own_class =
            Some(&record.head.storage_class).filter(|class| !class.is_empty() && kind == TargetKind::Holdall);
        let class = rule.storage_class.as_ref().or(own_class);
        headers.extend(class.map(|class| text_header("x-amz-storage-class", class.as_str())));
        // The target encrypts copies with keys of its own.
        match record.body.encryption.as_ref().map(|encryption| &encryption.holder) {
            Some(KeyHolder::Deployment { .. }) => {
                headers.push(text_header("x-amz-server-side-encryption", "AES256"));
            }
            Some(KeyHolder::KeyService { key_id, .. }) => {
                headers.push(text_header("x-amz-server-side-encryption", "aws:kms"));
                let own_key =
                    Some(key_id).filter(|id| !id.is_empty() && names_key && kind == TargetKind::Holdall);
                let key = rule.kms_key.as_ref().or(own_key);
                headers.extend(
                    key.map(|key| text_header("x-amz-server-side-encryption-aws-kms-key-id", key.as_str())),
                );
            }
            Some(KeyHolder::Customer) | None => {}
        }
        headers
    }
}

/// Returns the content headers and the user metadata of a version. They never change.
pub(super) fn content_headers(body: &ObjectBody, kind: TargetKind) -> HeaderList {
    let content = &body.headers;
    let named = [
        ("content-type", &content.content_type),
        ("cache-control", &content.cache_control),
        ("content-disposition", &content.content_disposition),
        ("content-encoding", &content.content_encoding),
        ("content-language", &content.content_language),
        ("expires", &content.expires),
        ("x-amz-website-redirect-location", &content.website_redirect),
    ];
    let named =
        named.into_iter().filter_map(|(name, value)| Some((name.to_owned(), latin1(value.as_ref()?))));
    let metadata = client_metadata(&body.user_metadata)
        .map(|(name, value)| (format!("x-amz-meta-{name}"), latin1(value)));
    // An object that was restored from such a target has the id of its former original.
    named.chain(metadata).filter(|(name, _)| kind != TargetKind::Other || name != ORIGINAL_VERSION).collect()
}

/// Returns the name of the first header that a copy lacks, or in which it has another value. Headers that the server of the
/// copy cannot store are left out.
pub(super) fn different_header<'a>(expected: &'a HeaderList, copy: &BufferedResponse) -> Option<&'a str> {
    let is_same = |name: &str, value: &[u8]| {
        // Ceph changes underscores in names into hyphens.
        let theirs = copy.header(name).or_else(|| copy.header(&name.replace('_', "-")));
        let (ours, theirs) = (String::from_utf8_lossy(value), theirs.unwrap_or_default().trim());
        let is_same_date =
            || date::parse_http(theirs).is_some_and(|theirs| date::parse_http(&ours) == Some(theirs));
        // AWS returns values that are not ASCII as encoded words of RFC 2047.
        ours.trim() == theirs
            || name == "expires" && is_same_date()
            || !value.is_ascii() && theirs.starts_with("=?")
    };
    let is_minio = copy.header("server").is_some_and(|server| server.starts_with("MinIO"));
    let is_dropped = |name: &str, value: &[u8]| match name {
        "x-amz-website-redirect-location" => is_minio,
        "expires" => is_minio && date::parse_http(&String::from_utf8_lossy(value)).is_none(),
        _ => false,
    };
    expected
        .iter()
        .find(|(name, value)| !is_same(name, value) && !is_dropped(name, value))
        .map(|(name, _)| name.as_str())
}

/// Returns the bytes of a header value, which has one `char` for each byte.
fn latin1(value: &str) -> Vec<u8> {
    value.chars().map(|letter| letter as u8).collect()
}

#[cfg(test)]
#[path = "headers_tests.rs"]
mod tests;
