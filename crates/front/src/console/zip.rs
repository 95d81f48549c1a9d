//! Folders and selected files as a ZIP archive: `GET /-/zip/NAME.zip?bucket=BUCKET&items=["FILE","FOLDER/"]`, with a
//! signature in the query, so that a browser can download it by itself.

use actix_web::http::StatusCode;
use futures_util::StreamExt as _;
use futures_util::stream;

use crate::gateway::Admitted;
use crate::gateway::Entrance;
use crate::gateway::Gateway;
use crate::gateway::proof::HeadSignature;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;

/// Answers a request.
pub(super) async fn answer(
    gateway: &Gateway,
    request: &Request<'_>,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    if request.method != "GET" {
        return Err(Error::new(ErrorCode::MethodNotAllowed));
    }
    let bucket = request.query.get("bucket").unwrap_or_default();
    let target = Target { bucket: BucketName::new(bucket).ok(), key: None };
    let route = Route { operation: Operation::GetObject, target };
    let (admitted, _) = gateway.admit(Entrance::Zip, request, Some(&route), HeadSignature, log).await?;
    let items: Vec<String> = serde_json::from_str(request.query.get("items").unwrap_or_default())
        .map_err(|_| Error::with(ErrorCode::InvalidRequest, "items must be a list of keys and folders"))?;
    let mut reply = archive(&admitted, Operation::GetObject, bucket_name(bucket)?, items).await?;
    // The browser takes the name of the file from the path.
    reply.set("content-disposition", "attachment");
    Ok(reply)
}

/// Checks the name of a bucket.
pub(super) fn bucket_name(name: &str) -> Result<BucketName, Error> {
    BucketName::new(name).map_err(|_| Error::no_such_bucket(name))
}

/// Returns the reply with an archive of these keys and folders.
pub(super) async fn archive(
    admitted: &Admitted<'_>,
    operation: Operation,
    bucket: BucketName,
    items: Vec<String>,
) -> Result<Reply, Error> {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("content-type", "application/zip");
    reply.set("x-content-type-options", "nosniff");
    reply.set("cache-control", "no-store");
    let mut archive = admitted.zip(bucket, items).await?;
    if operation == Operation::GetObject {
        // If the first file cannot be read, the reply can still have an error status.
        let first = archive.next().await.transpose()?;
        reply.body = ReplyBody::Stream(None, Box::pin(stream::iter(first.map(Ok)).chain(archive)));
    }
    Ok(reply)
}
