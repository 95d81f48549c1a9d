//! Multipart upload: creates an upload, sends its parts one after the other, and completes it.

use std::fmt::Write as _;

use super::ObjectPath;
use super::RunState;
use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::content::mix;
use holdall_core::auth::sign::encoded;
use holdall_core::s3::xml::read::Element;
use holdall_core::s3::xml::read::parse;

/// Writes the next object with a multipart upload.
pub(super) async fn upload(
    state: &RunState,
    paths: &mut ObjectPath,
    connection: &mut Connection,
) -> Result<u64, Failure> {
    let index = state.next();
    let path = paths.of(index);
    connection.send(&Call { keep: Keep::Body, ..Call::new("POST", path, "uploads=") }).await?;
    let upload = document(connection, "InitiateMultipartUploadResult")?;
    let upload = encoded(upload.text_of("UploadId").ok_or(Failure::Wrong("no upload id"))?);
    let written = write(state, index, path, &upload, connection).await;
    if written.is_err() {
        // The upload is aborted, so that no parts are left behind. Errors are ignored, because the first
        // failure is reported.
        let _ = connection.send(&Call::new("DELETE", path, &format!("uploadId={upload}"))).await;
    }
    written
}

async fn write(
    state: &RunState,
    index: u64,
    path: &str,
    upload: &str,
    connection: &mut Connection,
) -> Result<u64, Failure> {
    let body_id = mix(state.salt) ^ (index << 16);
    let size = state.workload.sizes.of(index);
    let mut complete = String::from("<CompleteMultipartUpload>");
    let mut offset = 0;
    let mut number = 1;
    while offset < size {
        let length = state.part_size.min(size - offset);
        let query = format!("partNumber={number}&uploadId={upload}");
        let body = Body::Generated { body_id: body_id ^ number, length };
        connection.send(&Call { method: "PUT", path, query: &query, body, keep: Keep::Nothing }).await?;
        let etag = String::from_utf8_lossy(connection.etag()).into_owned();
        let _ = write!(complete, "<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>");
        offset += length;
        number += 1;
    }
    complete.push_str("</CompleteMultipartUpload>");

    let query = format!("uploadId={upload}");
    let body = Body::Bytes(complete.as_bytes());
    connection.send(&Call { method: "POST", path, query: &query, body, keep: Keep::Body }).await?;
    // The server sends the status before the work is done, so a reply with status 200 can contain an error
    // document.
    document(connection, "CompleteMultipartUploadResult")?;
    Ok(size)
}

fn document(connection: &Connection, name: &str) -> Result<Element, Failure> {
    let document = parse(connection.body()).map_err(|_| Failure::Wrong("not an XML document"))?;
    if document.name == name {
        Ok(document)
    } else {
        Err(Failure::Wrong("an error document in a reply with status 200"))
    }
}
