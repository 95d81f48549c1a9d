//! Replies of operations on multipart uploads.

use actix_web::http::StatusCode;
use actix_web::http::header;

use super::list::Encoding;
use super::list::storage_class;
use super::list::write_checksum_kind;
use super::list::write_common_prefix;
use super::list::write_owner;
use super::object::set_encryption;
use super::object::set_expiration;
use super::object::write_checksum;
use super::object::write_part_checksum;
use crate::http::reply::Reply;
use crate::ops::multipart::complete;
use crate::ops::multipart::copy_part;
use crate::ops::multipart::create;
use crate::ops::multipart::initiator_of;
use crate::ops::multipart::list_parts;
use crate::ops::multipart::list_uploads;
use crate::ops::multipart::upload_part;
use crate::ops::object::Expiration;
use crate::s3::date;
use crate::s3::target::Target;
use crate::s3::xml::write::Writer;
use crate::store::UploadPage;

/// Builds the reply to CreateMultipartUpload.
pub fn create(output: &create::Output, target: &Target) -> Reply {
    let mut writer = Writer::document("InitiateMultipartUploadResult", 512);
    write_target(&mut writer, target);
    writer.text("UploadId", &output.upload_id.to_string());
    let mut reply = Reply::document(writer.finish("InitiateMultipartUploadResult"));
    if let Some((algorithm, kind)) = output.checksum {
        reply.set("x-amz-checksum-algorithm", algorithm.name());
        reply.set("x-amz-checksum-type", kind.name());
    }
    set_abortion(&mut reply, output.abortion.as_ref());
    set_encryption(&mut reply, output.encryption.as_ref());
    reply
}

/// Sets `x-amz-abort-date` and `x-amz-abort-rule-id`.
fn set_abortion(reply: &mut Reply, abortion: Option<&Expiration>) {
    if let Some(Expiration { at, rule }) = abortion {
        reply.set("x-amz-abort-date", &date::http(*at));
        let rule = percent_encoding::utf8_percent_encode(rule, percent_encoding::CONTROLS);
        reply.set("x-amz-abort-rule-id", &rule.to_string());
    }
}

fn write_target(writer: &mut Writer, target: &Target) {
    writer.optional("Bucket", target.bucket.as_ref().map(|bucket| bucket.as_str()));
    if let Some(key) = &target.key {
        writer.name("Key", key.as_str());
    }
}

/// Builds the reply to UploadPart.
pub fn upload_part(output: &upload_part::Output) -> Reply {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set_owned(header::ETAG, output.etag.quoted());
    reply.set(output.checksum.algorithm().header(), &output.checksum.to_base64());
    set_encryption(&mut reply, output.encryption.as_ref());
    reply
}

/// Builds the reply to UploadPartCopy.
pub fn copy_part(output: &copy_part::Output) -> Reply {
    let mut writer = Writer::document("CopyPartResult", 512);
    writer.etag("ETag", &output.etag).seconds("LastModified", output.modified);
    write_part_checksum(&mut writer, Some(&output.checksum));
    let mut reply = Reply::document(writer.finish("CopyPartResult"));
    let source = output.source_version.map(|version| version.to_string());
    reply.set_optional("x-amz-copy-source-version-id", source.as_deref());
    set_encryption(&mut reply, output.encryption.as_ref());
    reply
}

/// Builds the reply to CompleteMultipartUpload. `location` is the URL of the object.
pub fn complete(output: &complete::Output, target: &Target, location: &str) -> Reply {
    let mut writer = Writer::document("CompleteMultipartUploadResult", 1024);
    writer.text("Location", location);
    write_target(&mut writer, target);
    writer.etag("ETag", &output.etag);
    write_checksum(&mut writer, output.checksum.as_ref());
    let mut reply = Reply::document(writer.finish("CompleteMultipartUploadResult"));
    set_expiration(&mut reply, output.expiration.as_ref());
    set_encryption(&mut reply, output.encryption.as_ref());
    reply.of_version(output.version)
}

/// Builds the reply to ListParts.
pub fn list_parts(output: &list_parts::Output, input: &list_parts::Input, target: &Target) -> Reply {
    let mut writer = Writer::document("ListPartsResult", 1024 + output.parts.len() * 256);
    write_target(&mut writer, target);
    writer.text("UploadId", &input.target.upload_id);
    write_owner(&mut writer, "Initiator", &output.initiator);
    write_owner(&mut writer, "Owner", &output.owner);
    writer.text("StorageClass", storage_class(&output.storage_class));
    write_checksum_kind(&mut writer, output.checksum);
    writer.number("PartNumberMarker", u64::from(input.marker));
    let next = output.parts.last().map_or(0, |part| part.number);
    writer.number("NextPartNumberMarker", u64::from(next));
    writer.number("MaxParts", input.max_parts as u64).boolean("IsTruncated", output.is_truncated);
    for part in &output.parts {
        writer.open("Part").number("PartNumber", u64::from(part.number));
        writer.seconds("LastModified", part.modified).etag("ETag", &part.etag).number("Size", part.size);
        write_part_checksum(&mut writer, part.checksum.as_ref());
        writer.close("Part");
    }
    let mut reply = Reply::document(writer.finish("ListPartsResult"));
    set_abortion(&mut reply, output.abortion.as_ref());
    reply
}

/// Builds the reply to ListMultipartUploads.
pub fn list_uploads(page: &UploadPage, input: &list_uploads::Input, encoding: Encoding) -> Reply {
    let mut writer = Writer::document("ListMultipartUploadsResult", 1024 + page.uploads.len() * 512);
    writer.text("Bucket", input.bucket.as_str());
    encoding.write(&mut writer, "KeyMarker", input.key_marker.as_deref().unwrap_or_default());
    let upload_marker = input.key_marker.as_ref().and(input.upload_id_marker.as_deref());
    writer.text("UploadIdMarker", upload_marker.unwrap_or_default());
    // AWS names the last upload, also on the last page. After a common prefix it names nothing, from which no client can go on.
    let (key, upload) = match &page.last {
        Some((key, upload)) if page.truncated => (key.as_str(), *upload),
        _ => page.uploads.last().map_or(("", None), |last| (&last.key, Some(last.id))),
    };
    encoding.write(&mut writer, "NextKeyMarker", key);
    writer.text("NextUploadIdMarker", &upload.map(|id| id.to_string()).unwrap_or_default());
    encoding.write_optional(&mut writer, "Delimiter", input.delimiter.as_deref());
    encoding.write(&mut writer, "Prefix", &input.prefix);
    encoding.declare(&mut writer);
    writer.number("MaxUploads", input.max_uploads as u64).boolean("IsTruncated", page.truncated);
    for upload in &page.uploads {
        writer.open("Upload");
        encoding.write(&mut writer, "Key", &upload.key);
        writer.text("UploadId", &upload.id.to_string());
        write_owner(&mut writer, "Initiator", initiator_of(upload));
        write_owner(&mut writer, "Owner", &upload.owner);
        writer
            .text("StorageClass", storage_class(&upload.storage_class))
            .seconds("Initiated", upload.initiated);
        write_checksum_kind(&mut writer, upload.checksum);
        writer.close("Upload");
    }
    for prefix in &page.common_prefixes {
        write_common_prefix(&mut writer, prefix, encoding);
    }
    Reply::document(writer.finish("ListMultipartUploadsResult"))
}
