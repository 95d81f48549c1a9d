//! Thumbnails: `GET /-/thumbnail?bucket=BUCKET&key=KEY&size=small`, signed like a GetObject. `versionId` or `earlier` selects a version.

use actix_web::http::StatusCode;

use super::zip::bucket_name;
use crate::gateway::Admitted;
use crate::gateway::Entrance;
use crate::gateway::Gateway;
use crate::gateway::proof::HeadSignature;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::reply::Reply;
use crate::ops::files::thumbnail::ShownVersion;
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

/// Returns the GetObject for the file that the query names.
pub(super) fn route_of(request: &Request<'_>) -> Route {
    let parameter = |name| request.query.get(name).unwrap_or_default();
    let target = Target {
        bucket: BucketName::new(parameter("bucket")).ok(),
        key: ObjectKey::new(parameter("key")).ok(),
    };
    Route { operation: Operation::GetObject, target }
}

/// Admits a request of the viewer: for a thumbnail, or for an earlier version.
pub(super) async fn admit<'a>(
    gateway: &'a Gateway,
    request: &'a Request<'a>,
    route: &'a Route,
    log: &'a mut RequestLog,
) -> Result<Admitted<'a>, Error> {
    if request.method != "GET" {
        return Err(Error::new(ErrorCode::MethodNotAllowed));
    }
    let (admitted, _) = gateway.admit(Entrance::Thumbnail, request, Some(route), HeadSignature, log).await?;
    if admitted.identity().caller().is_none() {
        return Err(Error::with(ErrorCode::AccessDenied, "A preview needs a sign-in or a link."));
    }
    Ok(admitted)
}

/// Answers a request.
pub(super) async fn answer(
    gateway: &Gateway,
    request: &Request<'_>,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    let parameter = |name| request.query.get(name).unwrap_or_default();
    let route = route_of(request);
    let admitted = admit(gateway, request, &route, log).await?;
    let size = match parameter("size") {
        "small" => ThumbnailSize::Small,
        "large" => ThumbnailSize::Large,
        "full" => ThumbnailSize::Full,
        "document" => ThumbnailSize::Document,
        _ => {
            return Err(Error::with(
                ErrorCode::InvalidRequest,
                "size must be small, large, full or document",
            ));
        }
    };
    let id = request.query.get("versionId").map(str::parse).transpose();
    let id = id.map_err(|_| Error::with(ErrorCode::InvalidArgument, "Invalid version id specified"))?;
    let version = request.query.get("earlier").map_or(ShownVersion::Object(id), ShownVersion::Earlier);
    let known = request.text("if-none-match")?.unwrap_or_default();
    let wanted = ThumbnailRequest {
        bucket: bucket_name(parameter("bucket"))?,
        key: parameter("key"),
        version,
        size,
        known,
    };
    let (tag, content) = admitted
        .call("thumbnail", async |service, context| service.thumbnail(&context, &wanted).await)
        .await?;
    let mut reply = content.map_or_else(
        || Reply::empty(StatusCode::NOT_MODIFIED),
        |content| Reply::bytes(size.content_type(), content.into()),
    );
    reply.set("etag", &tag);
    // The browser asks again each time, so a thumbnail ends with the permission for its file.
    reply.set("cache-control", "private, no-cache");
    reply.set("x-content-type-options", "nosniff");
    reply.set("content-security-policy", super::CONFINED);
    Ok(reply)
}
