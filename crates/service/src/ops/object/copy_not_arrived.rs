//! CopyObject and UploadPartCopy whose source has not arrived from the old server yet. Its content is streamed from there.

use std::sync::Arc;

use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::old_server::Content;
use crate::ops::old_server::OldServerRequest;
use crate::ops::old_server::OldServerResponse;
use crate::s3::date;
use crate::store::Bucket;
use crate::store::NewObject;
use crate::store::records;
use crate::store::records::ContentHeaders;
use crate::store::records::Layout;
use crate::store::records::ObjectBody;
use crate::store::records::ObjectHead;

use super::copy;
use super::copy::CopySource;
use super::copy::Input;
use super::copy::Output;
use super::not_arrived;
use super::not_arrived::UNKNOWN_ETAG;
use super::not_arrived::existing;
use super::not_arrived::key_headers;

/// Prefix of the headers with user metadata.
const METADATA: &str = "x-amz-meta-";

/// Source of a copy on the old server.
pub(in crate::ops) struct Source {
    /// Metadata, as if the object were here. It has no location of the data.
    pub object: records::Object,
    /// Version id; `None` if the bucket there was never versioned.
    pub version: Option<VersionId>,
    /// Content, or the range of it.
    pub content: Content,
}

/// Opens a source. `missing` is the error if it does not exist there either.
pub(in crate::ops) async fn open(
    call: &OperationContext<'_>,
    source: &CopySource,
    range: Option<&str>,
    missing: Error,
) -> Result<Source, Error> {
    let Some(old_server) = call.service.old_server_for(call.context, &source.name).await? else {
        return Err(missing);
    };
    let mut headers: Vec<(&str, String)> =
        range.map(|range| ("range", range.to_owned())).into_iter().collect();
    headers.extend(source.customer_key.iter().flat_map(key_headers));
    let request = OldServerRequest { method: "GET", object: Some(&source.name), parameter: None, headers };
    let response = existing(old_server.send(request).await?, missing)?;
    let length = response.header("content-length").and_then(|length| length.parse().ok());
    let length = length.ok_or_else(|| old_server.unreadable("it has sent an object without its length"))?;
    let object = metadata(&response, length);
    let version = response.header("x-amz-version-id").and_then(|version| version.parse().ok());
    let head = ObjectHead { version: version.unwrap_or(VersionId::NULL), ..object.head.clone() };
    call.check_source_conditions(&source.conditions, &head)?;
    Ok(Source { object, version, content: Content { length, body: response.body } })
}

/// Returns the metadata in a response. `length` is that of its body.
fn metadata(response: &OldServerResponse, length: u64) -> records::Object {
    let total = response.header("content-range").and_then(|range| range.rsplit_once('/')?.1.parse().ok());
    let mut body = ObjectBody::new(Layout::Empty);
    let value = |name: &str| {
        let found = response.headers.iter().find(|(other, _)| other == name);
        found.map(|(_, value)| to_text(value))
    };
    body.headers = ContentHeaders {
        content_type: value("content-type"),
        cache_control: value("cache-control"),
        content_disposition: value("content-disposition"),
        content_encoding: value("content-encoding"),
        content_language: value("content-language"),
        expires: value("expires"),
        website_redirect: value("x-amz-website-redirect-location"),
    };
    let user_metadata = response
        .headers
        .iter()
        .filter_map(|(name, value)| Some((name.strip_prefix(METADATA)?.to_owned(), to_text(value))));
    body.user_metadata = user_metadata.collect();
    let modified = response.header("last-modified").and_then(date::parse_http);
    let head = ObjectHead {
        size: total.unwrap_or(length),
        etag: response.header("etag").and_then(|etag| etag.parse().ok()).unwrap_or(UNKNOWN_ETAG),
        modified: modified.unwrap_or_default(),
        version: VersionId::NULL,
        is_delete_marker: false,
        storage_class: value("x-amz-storage-class").filter(|class| class != "STANDARD").unwrap_or_default(),
        checksum: None,
        owner: String::new(),
    };
    records::Object { head, body }
}

/// Rows have one `char` for each byte of a header.
fn to_text(value: &[u8]) -> String {
    value.iter().map(|byte| char::from(*byte)).collect()
}

/// Copies an object. `requested` has the metadata of the request.
pub(super) async fn run(
    call: &OperationContext<'_>,
    input: &Input,
    bucket: &Arc<Bucket>,
    requested: NewObject,
    missing: Error,
) -> Result<Output, Error> {
    let Source { mut object, version, mut content } =
        open(call, &input.source, None, missing.clone()).await?;
    if !input.replace_tags {
        object.body.tags = not_arrived::tags(call, &input.source.name, missing).await?.0;
    }
    let new = copy::attributes(input, &object, requested);
    copy::refuse_unchanged_copy(call, input, bucket, &object)?;
    copy::authorize_tags(call, input, &object).await?;
    let tags = new.tags.clone();
    let committed = copy::write(call, input, (&mut content, input.algorithm), bucket, new).await?;
    copy::output(call, input, (bucket, committed, &tags), version)
}
