//! Thumbnails at the addresses of Nextcloud, below `/index.php/`:
//!
//! ```text
//!   core/preview?fileId=NUMBER&x=WIDTH&y=HEIGHT
//!   core/preview.png?file=PATH&x=WIDTH&y=HEIGHT
//!   apps/files/api/v1/thumbnail/WIDTH/HEIGHT/PATH
//! ```

use actix_web::http::StatusCode;

use super::DavCall;
use super::invalid;
use super::route::DavRoute;
use crate::gateway::query::Query;
use crate::http::reply::Reply;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::files::drive::DrivePath;
use crate::ops::files::thumbnail::ShownVersion;
use crate::ops::files::thumbnail::ThumbnailRequest;
use crate::s3::error_code::ErrorCode;
use crate::s3::target::Target;
use crate::thumbnail::ThumbnailSize;

/// Longest requested side that gets the small thumbnail, in pixels. The apps scale and crop what they get.
const SMALL_SIDE_MAX: i32 = 512;

/// Returns the route of a thumbnail if the request is for one, and otherwise the given route.
pub(super) fn route(route: DavRoute, query: &Query<'_>, fingerprint: &str) -> Result<DavRoute, Error> {
    let DavRoute::Public(path) = &route else { return Ok(route) };
    let named = |path: &str| {
        DrivePath::new(path.split('/').filter(|name| !name.is_empty()).map(str::to_owned).collect(), true)
    };
    let sides = ["x", "y"].map(|name| query.get(name).unwrap_or("0"));
    let (path, sides) = match Vec::from_iter(path.trim_start_matches("index.php/").splitn(8, '/'))[..] {
        ["core", "preview"] => {
            let number = query.get("fileId").and_then(|number| number.parse().ok());
            (
                DrivePath::numbered(number.ok_or_else(|| invalid("fileId must be a number."))?, fingerprint),
                sides,
            )
        }
        ["core", "preview.png"] => (named(query.get("file").unwrap_or_default())?, sides),
        ["apps", "files", "api", "v1", "thumbnail", width, height, path] => (named(path)?, [width, height]),
        _ => return Ok(route),
    };
    let [Ok(width), Ok(height)] = sides.map(str::parse::<f64>) else {
        return Err(invalid("Width and height must be numbers."));
    };
    // -1 asks for the largest size.
    let is_small = (0..=SMALL_SIDE_MAX).contains(&(width.max(height) as i32));
    Ok(DavRoute::Preview(path, if is_small { ThumbnailSize::Small } else { ThumbnailSize::Large }))
}

impl DavCall<'_, '_> {
    pub(super) async fn preview(
        &self,
        (service, context): (&Service, &RequestContext<'_>),
        size: ThumbnailSize,
    ) -> Result<Reply, Error> {
        if self.request.method != "GET" {
            return Err(Error::new(ErrorCode::MethodNotAllowed));
        }
        // With this status, the apps show an icon.
        let none = || Error::with(ErrorCode::NoSuchKey, "This file has no preview.");
        let Some(Target { bucket: Some(bucket), key: Some(key) }) = self.at.target() else {
            return Err(none());
        };
        let known = self.request.text("if-none-match")?.unwrap_or_default();
        let wanted =
            ThumbnailRequest { bucket, key: key.as_str(), version: ShownVersion::Object(None), size, known };
        let (tag, content) = match service.thumbnail(context, &wanted).await {
            Err(error) if error.code == ErrorCode::InvalidRequest => return Err(none()),
            made => made?,
        };
        let mut reply = content.map_or_else(
            || Reply::empty(StatusCode::NOT_MODIFIED),
            |content| Reply::bytes(size.content_type(), content.into()),
        );
        reply.set("etag", &tag);
        Ok(reply)
    }
}
