//! Pages of ListObjectVersions, as clients of other servers read them.

use super::date;
use super::tagging::Tags;
use super::xml::read::Element;
use crate::base::Timestamp;

/// A version of an object, or a delete marker, in the listing of another server.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListedVersion {
    /// Key of the object.
    pub key: String,
    /// Version id as the server writes it; `null` for the null version.
    pub id: String,
    /// Date of the last modification.
    pub modified: Timestamp,
    /// `true` if this is the latest version of its key.
    pub is_latest: bool,
    /// `true` if this is a delete marker.
    pub is_delete_marker: bool,
    /// Length in bytes.
    pub size: u64,
    /// ETag without quotes.
    pub etag: String,
    /// Tags in the order of their names. MinIO and Holdall have them in a listing with `metadata=true`.
    pub tags: Tags,
}

/// Key and version id after which the next page begins.
pub type Marker = (String, String);

/// Reads a page that was requested with `encoding-type=url`. Returns the versions, and the marker of the next page if there is one.
pub fn read(page: &Element) -> (Vec<ListedVersion>, Option<Marker>) {
    // Servers that do not know the parameter do not encode names.
    let is_encoded = page.text_of("EncodingType") == Some("url");
    let name = |text: &str| if is_encoded { decoded(text) } else { text.to_owned() };
    let mut versions: Vec<ListedVersion> =
        page.children.iter().filter_map(|element| version(element, name)).collect();
    // Some servers list delete markers behind all versions.
    versions.sort_by(|left, right| (&left.key, !left.is_latest).cmp(&(&right.key, !right.is_latest)));
    let next = page.text_of("NextKeyMarker").filter(|_| page.text_of("IsTruncated") == Some("true"));
    let next_version = page.text_of("NextVersionIdMarker").unwrap_or_default().to_owned();
    (versions, next.map(|key| (name(key), next_version)))
}

fn version(element: &Element, name: impl Fn(&str) -> String) -> Option<ListedVersion> {
    let is_delete_marker = match element.name.as_str() {
        "Version" => false,
        "DeleteMarker" => true,
        _ => return None,
    };
    let text = |name| element.text_of(name).unwrap_or_default().trim().to_owned();
    let tag = |tag: &str| {
        let (key, value) = tag.split_once('=').unwrap_or((tag, ""));
        (decoded(key), decoded(value))
    };
    let tags = text("UserTags");
    let mut tags: Tags = tags.split('&').filter(|tag| !tag.is_empty()).map(tag).collect();
    tags.sort_unstable();
    Some(ListedVersion {
        key: name(element.text_of("Key")?),
        id: text("VersionId"),
        modified: date::parse_iso(&text("LastModified")).unwrap_or_default(),
        is_latest: text("IsLatest") == "true",
        is_delete_marker,
        size: text("Size").parse().unwrap_or_default(),
        etag: text("ETag").trim_matches('"').to_owned(),
        tags,
    })
}

fn decoded(text: &str) -> String {
    percent_encoding::percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
#[path = "version_list_tests.rs"]
mod tests;
