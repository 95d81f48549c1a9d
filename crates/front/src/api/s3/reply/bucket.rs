//! Replies of operations on buckets and listings.

use actix_web::http::StatusCode;
use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::list::EntryForm;
use super::list::ListedOwner;
use super::list::write_items;
use super::list::write_owner;
use super::list::write_versions;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::bucket::create;
use crate::ops::bucket::head;
use crate::ops::bucket::list as list_buckets;
use crate::ops::object::list;
use crate::ops::object::list_v2;
use crate::ops::object::list_versions;
use crate::s3::name::BucketName;
use crate::s3::object_lock::DefaultRetention;
use crate::s3::object_lock::ObjectLock;
use crate::s3::object_lock::Period;
use crate::s3::versioning::Versioning;
use crate::s3::xml::write::Writer;
use crate::store::VersionItem;

pub use super::list::Encoding;

/// Builds the reply to ListBuckets.
pub fn list(output: &list_buckets::Output) -> Reply {
    let mut writer = begin_list(output);
    writer.close("Buckets");
    writer.optional("ContinuationToken", output.next_token.as_deref());
    writer.optional("Prefix", output.prefix.as_deref());
    Reply::document(writer.finish("ListAllMyBucketsResult"))
}

/// Builds the reply to ListBuckets from several pages, and sends it while they are read.
pub(crate) fn long_list(first: &list_buckets::Output, further: list_buckets::FurtherBuckets) -> Reply {
    let mut writer = begin_list(first);
    let begin = stream::iter([Ok(writer.take())]);
    let pages = further.map_ok(move |buckets| {
        write_buckets(&mut writer, &buckets);
        writer.take()
    });
    let end = stream::iter([Ok(b"</Buckets></ListAllMyBucketsResult>".to_vec())]);
    let pieces = begin.chain(pages).chain(end).try_filter(|piece| std::future::ready(!piece.is_empty()));
    Reply {
        body: ReplyBody::Stream(None, Box::pin(pieces.map_ok(Bytes::from))),
        ..Reply::document(Vec::new())
    }
}

fn begin_list(output: &list_buckets::Output) -> Writer {
    let mut writer = Writer::document("ListAllMyBucketsResult", 512 + output.buckets.len() * 160);
    write_owner(&mut writer, "Owner", &output.owner);
    write_buckets(writer.open("Buckets"), &output.buckets);
    writer
}

fn write_buckets(writer: &mut Writer, buckets: &[list_buckets::Entry]) {
    for bucket in buckets {
        writer.open("Bucket").text("Name", &bucket.name).seconds("CreationDate", bucket.created);
        writer.text("BucketRegion", &bucket.region).text("BucketArn", &arn(&bucket.name)).close("Bucket");
    }
}

/// Header with the ARN of the bucket.
const ARN: &str = "x-amz-bucket-arn";

fn arn(bucket: &str) -> String {
    format!("arn:aws:s3:::{bucket}")
}

/// Builds the reply to CreateBucket.
pub fn create(output: &create::Output, name: &BucketName) -> Reply {
    let mut reply = Reply::located(StatusCode::OK, &output.location);
    reply.set(ARN, &arn(name.as_str()));
    reply
}

/// Builds the reply to HeadBucket.
pub fn head(output: &head::Output, name: &BucketName) -> Reply {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("content-type", "application/xml");
    reply.set("x-amz-bucket-region", head::region_of(&output.region));
    reply.set("x-amz-access-point-alias", "false");
    reply.set(ARN, &arn(name.as_str()));
    reply
}

/// Builds the reply to GetBucketLocation. For `us-east-1`, the element is empty.
pub fn location(output: &head::Output) -> Reply {
    if output.region == "us-east-1" {
        return Reply::document(Writer::empty_document("LocationConstraint"));
    }
    let mut writer = Writer::document("LocationConstraint", 256);
    writer.content(&output.region);
    Reply::document(writer.finish("LocationConstraint"))
}

/// Format of an object listing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ListForm {
    /// Encoding of names: `encoding-type`.
    pub encoding: Encoding,
    /// True if owners are listed: `fetch-owner` of ListObjectsV2. ListObjects always lists them.
    pub owner: bool,
}

/// Approximate size of an entry in bytes, so that the buffer rarely grows.
const ENTRY_BYTES: usize = 320;

/// Builds the reply to ListObjects.
pub fn objects(output: &list::Output, input: &list::Input, form: ListForm) -> Reply {
    let encoding = form.encoding;
    let mut writer = Writer::document("ListBucketResult", 512 + output.items.len() * ENTRY_BYTES);
    writer.text("Name", input.bucket.as_str());
    // The prefix is only encoded if it must be: botocore decodes every other name of this reply.
    match encoding {
        Encoding::Plain => writer.text("Prefix", &input.prefix),
        Encoding::Url => writer.name("Prefix", &input.prefix),
    };
    encoding.write(&mut writer, "Marker", &input.marker);
    writer.number("MaxKeys", input.max_keys as u64);
    encoding.write_optional(&mut writer, "Delimiter", input.delimiter.as_deref());
    encoding.declare(&mut writer);
    writer.boolean("IsTruncated", output.is_truncated);
    // AWS returns the marker only with a delimiter. Without one, clients use the last key.
    let next = output.next_marker.as_deref().filter(|_| input.delimiter.is_some());
    encoding.write_optional(&mut writer, "NextMarker", next);
    let owner = ListedOwner::new(true, output.owner.as_deref());
    write_items(&mut writer, &output.items, EntryForm { encoding, owner, metadata: &output.metadata });
    Reply::document(writer.finish("ListBucketResult"))
}

/// Builds the reply to ListObjectsV2.
pub fn objects_v2(output: &list_v2::Output, input: &list_v2::Input, form: ListForm) -> Reply {
    let (encoding, base) = (form.encoding, &input.base);
    let mut writer = Writer::document("ListBucketResult", 512 + output.items.len() * ENTRY_BYTES);
    writer.text("Name", base.bucket.as_str());
    encoding.write(&mut writer, "Prefix", &base.prefix);
    encoding.write_optional(
        &mut writer,
        "StartAfter",
        Some(base.marker.as_str()).filter(|after| !after.is_empty()),
    );
    writer.optional("ContinuationToken", input.token.as_deref());
    writer.optional("NextContinuationToken", output.next_token.as_deref());
    writer.number("KeyCount", output.items.len() as u64).number("MaxKeys", base.max_keys as u64);
    encoding.write_optional(&mut writer, "Delimiter", base.delimiter.as_deref());
    encoding.declare(&mut writer);
    writer.boolean("IsTruncated", output.is_truncated);
    let owner = ListedOwner::new(form.owner, output.owner.as_deref());
    write_items(&mut writer, &output.items, EntryForm { encoding, owner, metadata: &output.metadata });
    Reply::document(writer.finish("ListBucketResult"))
}

/// Builds the reply to ListObjectVersions.
pub fn versions(output: &list_versions::Output, input: &list_versions::Input, encoding: Encoding) -> Reply {
    let base = &input.base;
    let mut writer = Writer::document("ListVersionsResult", 512 + output.items.len() * ENTRY_BYTES);
    writer.text("Name", base.bucket.as_str());
    encoding.write(&mut writer, "Prefix", &base.prefix);
    encoding.write(&mut writer, "KeyMarker", &base.marker);
    writer.text("VersionIdMarker", input.version_marker.as_deref().unwrap_or_default());
    match output.items.last().filter(|_| output.is_truncated) {
        Some(VersionItem::Version { key, head, .. }) => {
            encoding.write(&mut writer, "NextKeyMarker", key);
            writer.text("NextVersionIdMarker", &head.version.marker());
        }
        Some(VersionItem::CommonPrefix(prefix)) => encoding.write(&mut writer, "NextKeyMarker", prefix),
        None => {}
    }
    writer.number("MaxKeys", base.max_keys as u64);
    encoding.write_optional(&mut writer, "Delimiter", base.delimiter.as_deref());
    encoding.declare(&mut writer);
    writer.boolean("IsTruncated", output.is_truncated);
    let owner = ListedOwner::new(true, output.owner.as_deref());
    write_versions(&mut writer, &output.items, EntryForm { encoding, owner, metadata: &output.metadata });
    Reply::document(writer.finish("ListVersionsResult"))
}

/// Builds the reply to GetBucketVersioning.
pub fn versioning(versioning: Versioning, mfa_delete: Option<bool>) -> Reply {
    let mut writer = Writer::document("VersioningConfiguration", 256);
    writer.optional("Status", versioning.status());
    writer.optional("MfaDelete", mfa_delete.map(|enabled| if enabled { "Enabled" } else { "Disabled" }));
    Reply::document(writer.finish("VersioningConfiguration"))
}

/// Builds the reply to GetObjectLockConfiguration.
pub fn object_lock(lock: ObjectLock) -> Reply {
    let mut writer = Writer::document("ObjectLockConfiguration", 512);
    writer.text("ObjectLockEnabled", "Enabled");
    if let Some(DefaultRetention { mode, period }) = lock.default {
        writer.open("Rule").open("DefaultRetention").text("Mode", mode.name());
        match period {
            Period::Days(days) => writer.number("Days", u64::from(days)),
            Period::Years(years) => writer.number("Years", u64::from(years)),
        };
        writer.close("DefaultRetention").close("Rule");
    }
    Reply::document(writer.finish("ObjectLockConfiguration"))
}
