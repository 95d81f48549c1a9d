//! Thumbnails: `GET /-/thumbnail?bucket=BUCKET&key=KEY&size=small`, signed like a GetObject.

use actix_web::http::StatusCode;

use super::zip::bucket_name;
use crate::gateway::Entrance;
use crate::gateway::Gateway;
use crate::gateway::proof::HeadSignature;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::reply::Reply;
use crate::ops::files::thumbnail::ThumbnailRequest;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::thumbnail::ThumbnailSize;

/// Path of the requests.
pub(super) const PATH: &str = "/-/thumbnail";

/// Answers a request.
pub(super) async fn answer(
    gateway: &Gateway,
    request: &Request<'_>,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    if request.method != "GET" {
        return Err(Error::new(ErrorCode::MethodNotAllowed));
    }
    let parameter = |name| request.query.get(name).unwrap_or_default();
    let target = Target {
        bucket: BucketName::new(parameter("bucket")).ok(),
        key: ObjectKey::new(parameter("key")).ok(),
    };
    let route = Route { operation: Operation::GetObject, target };
    let (admitted, _) = gateway.admit(Entrance::Thumbnail, request, Some(&route), HeadSignature, log).await?;
    if admitted.identity().caller().is_none() {
        return Err(Error::with(ErrorCode::AccessDenied, "A thumbnail needs a sign-in or a link."));
    }
    let size = match parameter("size") {
        "small" => ThumbnailSize::Small,
        "large" => ThumbnailSize::Large,
        _ => return Err(Error::with(ErrorCode::InvalidRequest, "size must be small or large")),
    };
    let known = request.text("if-none-match")?.unwrap_or_default();
    let wanted =
        ThumbnailRequest { bucket: bucket_name(parameter("bucket"))?, key: parameter("key"), size, known };
    let (tag, jpeg) = admitted
        .call("thumbnail", async |service, context| service.thumbnail(&context, &wanted).await)
        .await?;
    let mut reply = jpeg.map_or_else(
        || Reply::empty(StatusCode::NOT_MODIFIED),
        |jpeg| Reply::bytes("image/jpeg", jpeg.to_vec()),
    );
    reply.set("etag", &tag);
    // The browser asks again each time, so a thumbnail ends with the permission for its file.
    reply.set("cache-control", "private, no-cache");
    reply.set("x-content-type-options", "nosniff");
    Ok(reply)
}
