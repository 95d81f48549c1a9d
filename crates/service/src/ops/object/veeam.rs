//! Two system documents for Veeam's Smart Object Storage API: the capabilities and the free capacity of the
//! server. Every caller that is allowed to read objects of a bucket can read them. They are not in listings.
//! An object that a client wrote with the same key takes precedence.

use std::ops::Range;

use bytes::Bytes;
use md5::Digest as _;
use md5::Md5;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::etag::ETag;
use crate::s3::xml::write::Writer;
use crate::store::Bucket;
use crate::store::records::ContentHeaders;

use super::ObjectInfo;
use super::ObjectRef;
use super::get::SelectedRange;

/// Prefix of the keys of both documents.
const KEY_PREFIX: &str = ".system-d26a9498-cb7c-4a87-a44a-8ae204f5ba6c/";

/// A generated document, as GetObject and HeadObject return it.
pub(super) struct SystemDocument {
    pub info: Box<ObjectInfo>,
    pub selected: SelectedRange,
    pub bytes: Bytes,
}

/// Returns whether the request names a system document.
pub(super) fn is_system_document(name: &ObjectRef) -> bool {
    let file = name.key.as_str().strip_prefix(KEY_PREFIX);
    name.version.is_none() && matches!(file, Some("system.xml" | "capacity.xml"))
}

/// Generates the document. It is always returned in full, without ranges.
pub(super) async fn system_document(
    call: &OperationContext<'_>,
    name: &ObjectRef,
) -> Result<SystemDocument, Error> {
    let bucket = call.bucket(&name.bucket).await?;
    let text = match name.key.as_str().ends_with("/system.xml") {
        true => system_xml(),
        false => capacity_xml(call, &bucket).await?,
    };
    let full_range: Range<u64> = 0..text.len() as u64;
    let headers =
        ContentHeaders { content_type: Some("application/xml".to_owned()), ..ContentHeaders::default() };
    let etag = ETag::plain(Md5::digest(&text).into());
    let info = ObjectInfo::new(full_range.end, etag, call.service.clock.now(), headers);
    let selected = SelectedRange { range: full_range, is_partial: false, checksum: None };
    Ok(SystemDocument { info: Box::new(info), selected, bytes: text.into() })
}

/// The quotation marks are a part of the values.
fn system_xml() -> Vec<u8> {
    let mut writer = Writer::bare(512);
    writer.open("SystemInfo").text("ProtocolVersion", "\"1.0\"");
    writer.text("ModelName", concat!("\"Holdall ", env!("CARGO_PKG_VERSION"), "\""));
    writer.open("ProtocolCapabilities").boolean("CapacityInfo", true);
    writer.boolean("UploadSessions", false).boolean("IAMSTS", false).close("ProtocolCapabilities");
    writer.finish("SystemInfo")
}

/// Capacity of the bucket: its quota, or the usable space for the storage class STANDARD.
async fn capacity_xml(call: &OperationContext<'_>, bucket: &Bucket) -> Result<Vec<u8>, Error> {
    let (capacity, available) =
        call.service.standard_pool().map_or((0, 0), |pool| (pool.usable_bytes, pool.free_bytes));
    let usage = call.store().buckets().usage(bucket.record.id).await?;
    let bucket_bytes = u64::try_from(usage.bytes).unwrap_or(0);
    let (capacity, available, used) = match usage.quota.bytes {
        Some(quota) => (quota, available.min(quota.saturating_sub(bucket_bytes)), bucket_bytes),
        None => (capacity, available, capacity.saturating_sub(available)),
    };
    let mut writer = Writer::bare(256);
    writer.open("CapacityInfo").number("Capacity", capacity);
    writer.number("Available", available).number("Used", used);
    Ok(writer.finish("CapacityInfo"))
}
