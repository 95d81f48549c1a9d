//! Pages of ListObjectVersions and ListObjectsV2, as clients of other servers read them.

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
    let name = name_decoder(page);
    let mut versions: Vec<ListedVersion> = page
        .children
        .iter()
        .filter(|element| element.name != "Contents")
        .filter_map(|element| version(element, name))
        .collect();
    // Some servers list delete markers behind all versions.
    versions.sort_by(|left, right| (&left.key, !left.is_latest).cmp(&(&right.key, !right.is_latest)));
    let next = page.text_of("NextKeyMarker").filter(|_| page.text_of("IsTruncated") == Some("true"));
    let next_version = page.text_of("NextVersionIdMarker").unwrap_or_default().to_owned();
    (versions, next.map(|key| (name(key), next_version)))
}

/// A page of ListObjectsV2.
pub struct ObjectPage {
    /// The objects, as null versions.
    pub objects: Vec<ListedVersion>,
    pub common_prefixes: Vec<String>,
    /// Continuation token of the next page.
    pub next: Option<String>,
}

/// Like [`read`], for ListObjectsV2.
pub fn read_objects(page: &Element) -> ObjectPage {
    let name = name_decoder(page);
    let null = |object| ListedVersion { id: "null".to_owned(), is_latest: true, ..object };
    let mut objects =
        Vec::from_iter(page.all("Contents").filter_map(|element| version(element, name)).map(null));
    objects.sort_by(|left, right| left.key.cmp(&right.key));
    let next = page.text_of("NextContinuationToken").filter(|_| page.text_of("IsTruncated") == Some("true"));
    ObjectPage {
        objects,
        common_prefixes: page
            .all("CommonPrefixes")
            .filter_map(|element| element.text_of("Prefix"))
            .map(name)
            .collect(),
        next: next.map(str::to_owned),
    }
}

/// Servers that do not know `encoding-type` do not encode names.
fn name_decoder(page: &Element) -> fn(&str) -> String {
    if page.text_of("EncodingType") == Some("url") { decoded } else { str::to_owned }
}

fn version(element: &Element, name: impl Fn(&str) -> String) -> Option<ListedVersion> {
    let is_delete_marker = match element.name.as_str() {
        "Version" | "Contents" => false,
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
