//! Replies of operations on objects.

use actix_web::http::StatusCode;
use actix_web::http::header;
use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;

use super::read_through;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::object::Expiration;
use crate::ops::object::ObjectInfo;
use crate::ops::object::Restoration;
use crate::ops::object::attributes;
use crate::ops::object::copy;
use crate::ops::object::delete_many;
use crate::ops::object::get;
use crate::ops::object::get::SelectedRange;
use crate::ops::object::head;
use crate::ops::object::put;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::date;
use crate::s3::encryption::AES256;
use crate::s3::object_lock::Retention;
use crate::s3::xml::write::Writer;
use crate::store::DeleteOutcome;

/// Options of the reply to GetObject and HeadObject.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReplyOptions {
    /// True if the reply contains the checksum: `x-amz-checksum-mode: ENABLED`.
    pub checksum: bool,
    /// True if the reply contains the number of parts. This is the case if the request has a `partNumber`.
    pub parts_count: bool,
    /// Headers that the request overrides with `response-content-type` and similar parameters: name and
    /// value.
    pub overrides: Vec<(&'static str, String)>,
}

/// Builds the reply to PutObject.
pub fn put(output: &put::Output) -> Reply {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set_owned(header::ETAG, output.etag.quoted());
    set_checksum(&mut reply, output.checksum.as_ref());
    set_expiration(&mut reply, output.expiration.as_ref());
    set_encryption(&mut reply, output.encryption.as_ref());
    reply.of_version(output.version)
}

/// Builds the reply to a PutObject request that appended to an object.
pub fn append(output: &put::Output) -> Reply {
    let mut reply = put(output);
    reply.set("x-amz-object-size", itoa::Buffer::new().format(output.size));
    reply
}

/// Sets `x-amz-expiration`.
pub fn set_expiration(reply: &mut Reply, expiration: Option<&Expiration>) {
    if let Some(Expiration { at, rule }) = expiration {
        let rule = crate::auth::sign::encoded(rule);
        reply.set("x-amz-expiration", &format!("expiry-date=\"{}\", rule-id=\"{rule}\"", date::http(*at)));
    }
}

/// Builds the reply to DeleteObject.
pub fn delete(deleted: &DeleteOutcome) -> Reply {
    let mut reply = Reply::empty(StatusCode::NO_CONTENT);
    if deleted.is_delete_marker {
        reply.set("x-amz-delete-marker", "true");
    }
    reply.of_version(deleted.version)
}

/// Builds the reply to GetObject.
pub fn get(output: get::Output, options: &ReplyOptions) -> Reply {
    match output {
        get::Output::NotModified(info) => not_modified(&info),
        get::Output::NotArrived(response) => read_through::get(*response, options),
        get::Output::Found(info, selected, reader) => {
            let mut reply = object_reply(&info, &selected, options);
            reply.body = ReplyBody::Object(reader);
            reply
        }
    }
}

/// Builds the reply to HeadObject.
pub fn head(output: &head::Output, options: &ReplyOptions) -> Reply {
    match output {
        head::Output::NotModified(info) => not_modified(info),
        head::Output::NotArrived(response) => read_through::head(response, options),
        head::Output::Found(info, selected) => {
            let mut reply = object_reply(info, selected, options);
            reply.body = ReplyBody::Length(selected.range.end - selected.range.start);
            reply
        }
    }
}

/// Builds a 304 reply with the headers that caches need (RFC 9110, section 15.4.5).
fn not_modified(info: &ObjectInfo) -> Reply {
    let mut reply = Reply::empty(StatusCode::NOT_MODIFIED);
    reply.set_owned(header::ETAG, info.etag.quoted());
    reply.set_owned(header::LAST_MODIFIED, date::http(info.modified));
    reply.set_optional("cache-control", info.headers.cache_control.as_deref());
    reply.set_optional("expires", info.headers.expires.as_deref());
    reply.of_version(info.version)
}

fn object_reply(info: &ObjectInfo, selected: &SelectedRange, options: &ReplyOptions) -> Reply {
    let mut reply =
        Reply::empty(if selected.is_partial { StatusCode::PARTIAL_CONTENT } else { StatusCode::OK });
    reply.headers.insert(header::ACCEPT_RANGES, const { HeaderValue::from_static("bytes") });
    reply.set_owned(header::ETAG, info.etag.quoted());
    reply.set_owned(header::LAST_MODIFIED, date::http(info.modified));
    if selected.is_partial && selected.range.start < selected.range.end {
        let (first, last) = (selected.range.start, selected.range.end - 1);
        reply.set("content-range", &format!("bytes {first}-{last}/{}", info.size));
    }
    let headers = &info.headers;
    reply.set_named(header::CONTENT_TYPE, headers.content_type.as_deref().unwrap_or("binary/octet-stream"));
    reply.set_optional("cache-control", headers.cache_control.as_deref());
    reply.set_optional("content-disposition", headers.content_disposition.as_deref());
    reply.set_optional("content-encoding", headers.content_encoding.as_deref());
    reply.set_optional("content-language", headers.content_language.as_deref());
    reply.set_optional("expires", headers.expires.as_deref());
    reply.set_optional("x-amz-website-redirect-location", headers.website_redirect.as_deref());
    reply.set_optional("x-amz-storage-class", info.storage_class.as_deref());
    if info.tags_count > 0 {
        reply.set("x-amz-tagging-count", itoa::Buffer::new().format(info.tags_count));
    }
    set_lock(&mut reply, info);
    set_restoration(&mut reply, info.restoration);
    reply.set_optional("x-amz-replication-status", info.replication);
    set_expiration(&mut reply, info.expiration.as_ref());
    set_encryption(&mut reply, info.encryption.as_ref());
    for (name, value) in &info.user_metadata {
        if let Ok(name) = HeaderName::from_bytes(format!("x-amz-meta-{name}").as_bytes()) {
            reply.set_named(name, value);
        }
    }
    for (name, value) in &options.overrides {
        reply.set(name, value);
    }
    if options.parts_count
        && let Some(count) = info.parts_count
    {
        reply.set("x-amz-mp-parts-count", itoa::Buffer::new().format(count));
    }
    if options.checksum {
        set_checksum_of(&mut reply, info, selected);
    }
    reply.of_version(info.version)
}

fn set_lock(reply: &mut Reply, info: &ObjectInfo) {
    if let Some(retention) = info.retention {
        reply.set("x-amz-object-lock-mode", retention.mode.name());
        reply.set("x-amz-object-lock-retain-until-date", &date::iso(retention.until));
    }
    if let Some(is_on) = info.legal_hold {
        reply.set("x-amz-object-lock-legal-hold", if is_on { "ON" } else { "OFF" });
    }
}

/// Sets `x-amz-restore`.
fn set_restoration(reply: &mut Reply, restoration: Option<Restoration>) {
    match restoration {
        None => {}
        Some(Restoration::Asked(_)) => reply.set("x-amz-restore", "ongoing-request=\"true\""),
        Some(Restoration::Until(at)) => {
            let until = date::http(at);
            reply.set("x-amz-restore", &format!("ongoing-request=\"false\", expiry-date=\"{until}\""));
        }
    }
}

/// Sets the checksum of the returned bytes. For the complete object, this is the stored checksum; a composite
/// one ends with the number of parts.
fn set_checksum_of(reply: &mut Reply, info: &ObjectInfo, selected: &SelectedRange) {
    let (Some(object_checksum), Some(checksum)) = (&info.checksum, &selected.checksum) else { return };
    if object_checksum.checksum == *checksum {
        return set_checksum(reply, Some(object_checksum));
    }
    reply.set(checksum.algorithm().header(), &checksum.to_base64());
    reply.set("x-amz-checksum-type", object_checksum.kind.name());
}

/// Sets `x-amz-checksum-…` and `x-amz-checksum-type`.
pub fn set_checksum(reply: &mut Reply, checksum: Option<&ObjectChecksum>) {
    let Some(checksum) = checksum else { return };
    reply.set(checksum.checksum.algorithm().header(), &checksum.to_text());
    reply.set("x-amz-checksum-type", checksum.kind.name());
}

/// Sets the `x-amz-server-side-encryption…` headers.
pub fn set_encryption(reply: &mut Reply, encryption: Option<&EncryptionInfo>) {
    match encryption {
        None => {}
        Some(EncryptionInfo::Managed(managed, bucket_key)) => {
            reply.set("x-amz-server-side-encryption", managed.algorithm());
            reply.set_optional("x-amz-server-side-encryption-aws-kms-key-id", managed.key_id());
            if *bucket_key {
                reply.set("x-amz-server-side-encryption-bucket-key-enabled", "true");
            }
        }
        Some(EncryptionInfo::Customer(md5)) => {
            reply.set("x-amz-server-side-encryption-customer-algorithm", AES256);
            reply.set("x-amz-server-side-encryption-customer-key-md5", md5);
        }
    }
}

/// Builds the reply to CopyObject.
pub fn copy(output: &copy::Output) -> Reply {
    let mut writer = Writer::document("CopyObjectResult", 512);
    writer.etag("ETag", &output.etag).seconds("LastModified", output.modified);
    write_checksum(&mut writer, output.checksum.as_ref());
    let mut reply = Reply::document(writer.finish("CopyObjectResult"));
    let source = output.source_version.map(|version| version.to_string());
    reply.set_optional("x-amz-copy-source-version-id", source.as_deref());
    set_expiration(&mut reply, output.expiration.as_ref());
    set_encryption(&mut reply, output.encryption.as_ref());
    reply.of_version(output.version)
}

/// Writes the checksum of an object, for example `ChecksumCRC32`, and `ChecksumType`.
pub(super) fn write_checksum(writer: &mut Writer, checksum: Option<&ObjectChecksum>) {
    if let Some(checksum) = checksum {
        writer.text(checksum.checksum.algorithm().element(), &checksum.to_text());
        writer.text("ChecksumType", checksum.kind.name());
    }
}

/// Writes the checksum of a part, for example `ChecksumCRC32`.
pub(super) fn write_part_checksum(writer: &mut Writer, checksum: Option<&Checksum>) {
    if let Some(checksum) = checksum {
        writer.text(checksum.algorithm().element(), &checksum.to_base64());
    }
}

/// Builds the reply to DeleteObjects. With `quiet`, only errors are listed.
pub fn delete_many(results: &[delete_many::DeleteResult], quiet: bool) -> Reply {
    let mut writer = Writer::document("DeleteResult", 128 + results.len() * 64);
    for entry in results {
        match &entry.result {
            Ok(_) if quiet => {}
            Ok(deleted) => {
                writer.open("Deleted").name("Key", &entry.object.key);
                writer.optional("VersionId", entry.object.version.as_deref());
                if deleted.is_delete_marker {
                    let marker = deleted.version.map(|version| version.to_string());
                    writer.boolean("DeleteMarker", true).optional("DeleteMarkerVersionId", marker.as_deref());
                }
                writer.close("Deleted");
            }
            Err(error) => {
                writer.open("Error").name("Key", &entry.object.key);
                writer.optional("VersionId", entry.object.version.as_deref());
                writer.text("Code", error.code.as_str()).text("Message", &error.message).close("Error");
            }
        }
    }
    Reply::document(writer.finish("DeleteResult"))
}

/// Builds the reply to GetObjectRetention.
pub fn retention(retention: Retention) -> Reply {
    let mut writer = Writer::document("Retention", 256);
    writer.text("Mode", retention.mode.name()).date("RetainUntilDate", retention.until);
    Reply::document(writer.finish("Retention"))
}

/// Builds the reply to GetObjectLegalHold.
pub fn legal_hold(is_on: bool) -> Reply {
    let mut writer = Writer::document("LegalHold", 256);
    writer.text("Status", if is_on { "ON" } else { "OFF" });
    Reply::document(writer.finish("LegalHold"))
}

/// Attributes that GetObjectAttributes returns: `x-amz-object-attributes`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RequestedAttributes {
    /// `ETag`.
    pub etag: bool,
    /// `Checksum`.
    pub checksum: bool,
    /// `ObjectParts`.
    pub parts: bool,
    /// `StorageClass`.
    pub storage_class: bool,
    /// `ObjectSize`.
    pub size: bool,
}

/// Builds the reply to GetObjectAttributes.
pub fn attributes(
    output: &attributes::Output,
    input: &attributes::Input,
    requested: RequestedAttributes,
) -> Reply {
    let info = &output.facts;
    let mut writer = Writer::document("GetObjectAttributesResponse", 1024);
    if requested.etag {
        // This is the only reply with an ETag without quotes.
        writer.text("ETag", &info.etag.to_string());
    }
    if let Some(checksum) = info.checksum.as_ref().filter(|_| requested.checksum) {
        // This is the only reply with a composite checksum without the number of parts.
        write_part_checksum(writer.open("Checksum"), Some(&checksum.checksum));
        writer.text("ChecksumType", checksum.kind.name()).close("Checksum");
    }
    if requested.parts
        && let Some(parts) = &output.parts
    {
        write_parts(&mut writer, parts, input);
    }
    if requested.storage_class {
        writer.text("StorageClass", info.storage_class.as_deref().unwrap_or("STANDARD"));
    }
    if requested.size {
        writer.number("ObjectSize", info.size);
    }
    let mut reply = Reply::document(writer.finish("GetObjectAttributesResponse"));
    reply.set_owned(header::LAST_MODIFIED, date::http(info.modified));
    reply.of_version(info.version)
}

fn write_parts(writer: &mut Writer, parts: &attributes::Parts, input: &attributes::Input) {
    writer.open("ObjectParts");
    writer.number("PartsCount", parts.total as u64);
    writer.number("PartNumberMarker", u64::from(input.part_marker));
    let next = parts.page.last().map_or(0, |part| part.number);
    writer.number("NextPartNumberMarker", u64::from(next));
    writer.number("MaxParts", input.max_parts as u64).boolean("IsTruncated", parts.is_truncated);
    for part in &parts.page {
        writer.open("Part").number("PartNumber", u64::from(part.number)).number("Size", part.size);
        write_part_checksum(writer, part.checksum.as_ref());
        writer.close("Part");
    }
    writer.close("ObjectParts");
}
