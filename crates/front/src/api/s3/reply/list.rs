//! Elements that all listings share: encoded names, entries of objects, owners and common prefixes.

use std::borrow::Cow;

use crate::auth::sign::encoded;
use crate::gateway::request::latin1_bytes;
use crate::ops::object::Restoration;
use crate::ops::object::listed_metadata::ListedMetadata;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::name::in_url;
use crate::s3::xml::write::Writer;
use crate::store::ListItem;
use crate::store::VersionItem;
use crate::store::records::ObjectHead;

/// Encoding of names in a listing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Encoding {
    /// Names are not encoded. Control characters are written as character references.
    #[default]
    Plain,
    /// Names are percent-encoded, so that every XML parser can read them: `encoding-type=url`.
    Url,
}

impl Encoding {
    /// Encodes a name.
    pub fn name<'a>(self, name: &'a str) -> Cow<'a, str> {
        match self {
            Self::Plain => name.into(),
            Self::Url => in_url(name),
        }
    }

    /// Writes an element with an encoded name.
    pub fn write(self, writer: &mut Writer, element: &str, name: &str) {
        writer.text(element, &self.name(name));
    }

    /// Writes an element with an encoded name if there is one.
    pub fn write_optional(self, writer: &mut Writer, element: &str, name: Option<&str>) {
        if let Some(name) = name {
            self.write(writer, element, name);
        }
    }

    /// Writes `EncodingType` if the names are percent-encoded.
    pub fn declare(self, writer: &mut Writer) {
        if self == Self::Url {
            writer.text("EncodingType", "url");
        }
    }
}

/// Owner in the entries of a listing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListedOwner<'a> {
    /// Entries have no `Owner` element.
    Omitted,
    /// Each entry contains the owner of its object.
    PerObject,
    /// All entries contain this owner.
    Fixed(&'a str),
}

impl<'a> ListedOwner<'a> {
    /// Selects the listed owner. `common_owner` is set if one account owns all objects.
    pub fn new(is_shown: bool, common_owner: Option<&'a str>) -> Self {
        if is_shown { common_owner.map_or(Self::PerObject, Self::Fixed) } else { Self::Omitted }
    }

    fn write(self, writer: &mut Writer, object_owner: &str) {
        match self {
            Self::Omitted => {}
            Self::PerObject => write_owner(writer, "Owner", object_owner),
            Self::Fixed(id) => write_owner(writer, "Owner", id),
        }
    }
}

/// Options for the entries of a listing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EntryForm<'a> {
    /// Encoding of the keys.
    pub encoding: Encoding,
    /// Owner in the entries.
    pub owner: ListedOwner<'a>,
    /// Metadata of the entries, in their order. Empty if the request asks for none.
    pub metadata: &'a [ListedMetadata],
}

/// Writes the objects of a page, then its common prefixes, in the order of S3.
pub fn write_items(writer: &mut Writer, items: &[ListItem], form: EntryForm<'_>) {
    for (index, item) in items.iter().enumerate() {
        if let ListItem::Object(key, head) = item {
            writer.open("Contents");
            form.encoding.write(writer, "Key", key);
            write_head(writer, head, form.owner);
            write_metadata(writer, form.metadata.get(index));
            writer.close("Contents");
        }
    }
    for item in items {
        if let ListItem::CommonPrefix(prefix) = item {
            write_common_prefix(writer, prefix, form.encoding);
        }
    }
}

/// Writes a common prefix.
pub fn write_common_prefix(writer: &mut Writer, prefix: &str, encoding: Encoding) {
    writer.open("CommonPrefixes");
    encoding.write(writer, "Prefix", prefix);
    writer.close("CommonPrefixes");
}

/// Writes the versions and delete markers of a page, then its common prefixes.
pub fn write_versions(writer: &mut Writer, items: &[VersionItem], form: EntryForm<'_>) {
    for (index, item) in items.iter().enumerate() {
        let VersionItem::Version { key, head, is_latest } = item else { continue };
        let element = if head.is_delete_marker { "DeleteMarker" } else { "Version" };
        writer.open(element);
        form.encoding.write(writer, "Key", key);
        writer.text("VersionId", &head.version.to_string()).boolean("IsLatest", *is_latest);
        if head.is_delete_marker {
            writer.date("LastModified", head.modified);
            form.owner.write(writer, &head.owner);
        } else {
            write_head(writer, head, form.owner);
            write_metadata(writer, form.metadata.get(index));
        }
        writer.close(element);
    }
    for item in items {
        if let VersionItem::CommonPrefix(prefix) = item {
            write_common_prefix(writer, prefix, form.encoding);
        }
    }
}

fn write_head(writer: &mut Writer, head: &ObjectHead, owner: ListedOwner<'_>) {
    writer.date("LastModified", head.modified).etag("ETag", &head.etag);
    write_checksum_kind(writer, head.checksum);
    writer.number("Size", head.size);
    owner.write(writer, &head.owner);
    writer.text("StorageClass", storage_class(&head.storage_class));
}

pub fn write_checksum_kind(writer: &mut Writer, checksum: Option<(ChecksumAlgorithm, ChecksumType)>) {
    if let Some((algorithm, kind)) = checksum {
        writer.text("ChecksumAlgorithm", algorithm.name()).text("ChecksumType", kind.name());
    }
}

/// Returns the name of a storage class. Rows have an empty name for the default class.
pub fn storage_class(name: &str) -> &str {
    if name.is_empty() { "STANDARD" } else { name }
}

/// Writes `RestoreStatus`, and `UserMetadata` and `UserTags` as MinIO does. The names of the elements are those of the headers.
fn write_metadata(writer: &mut Writer, listed: Option<&ListedMetadata>) {
    let Some(ListedMetadata { metadata, tags, restoration }) = listed else { return };
    if let Some(restoration) = restoration {
        write_restoration(writer, *restoration);
    }
    if let Some((headers, user_metadata)) = metadata {
        let text = |value: &str| String::from_utf8_lossy(&latin1_bytes(value)).into_owned();
        writer.open("UserMetadata");
        writer.text("content-type", &text(headers.content_type.as_deref().unwrap_or("binary/octet-stream")));
        for (name, value) in [
            ("cache-control", &headers.cache_control),
            ("content-disposition", &headers.content_disposition),
            ("content-encoding", &headers.content_encoding),
            ("content-language", &headers.content_language),
            ("expires", &headers.expires),
        ] {
            writer.optional(name, value.as_deref().map(text).as_deref());
        }
        // Names of headers can have characters that names of elements cannot.
        let is_element = |name: &str| name.bytes().all(|c| c.is_ascii_alphanumeric() || b"-_.".contains(&c));
        for (name, value) in user_metadata.iter().filter(|(name, _)| is_element(name)) {
            writer.text(&format!("X-Amz-Meta-{}", capitalized(name)), &text(value));
        }
        writer.close("UserMetadata");
    }
    if !tags.is_empty() {
        let tag = |(key, value): &(String, String)| format!("{}={}", encoded(key), encoded(value));
        writer.text("UserTags", &tags.iter().map(tag).collect::<Vec<_>>().join("&"));
    }
}

fn write_restoration(writer: &mut Writer, restoration: Restoration) {
    writer.open("RestoreStatus").boolean("IsRestoreInProgress", matches!(restoration, Restoration::Asked(_)));
    if let Restoration::Until(at) = restoration {
        writer.date("RestoreExpiryDate", at);
    }
    writer.close("RestoreStatus");
}

/// Writes the name of a header as Go does, because `mc` compares it: `color-code` becomes `Color-Code`.
fn capitalized(name: &str) -> String {
    let mut is_first = true;
    let letter = |c: char| {
        let letter = if is_first { c.to_ascii_uppercase() } else { c };
        is_first = c == '-';
        letter
    };
    name.chars().map(letter).collect()
}

/// Writes an owner or initiator. The canonical id is also the display name.
pub fn write_owner(writer: &mut Writer, element: &str, id: &str) {
    writer.open(element).text("ID", id).text("DisplayName", id).close(element);
}
