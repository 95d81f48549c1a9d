//! The content of an earlier version: `GET /-/earlier/?bucket=BUCKET&key=KEY&earlier=ID`, signed like a GetObject.

use super::CONFINED;
use super::thumbnails::admit;
use super::thumbnails::route_of;
use crate::api::s3::reply::object;
use crate::api::s3::reply::object::ReplyOptions;
use crate::auth::sign::encoded;
use crate::gateway::Gateway;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::reply::Reply;
use crate::ops::object::get::Selection;
use crate::s3::error::Error;

/// Path of the requests.
pub(super) const PATH: &str = "/-/earlier/";

/// Answers a request. A version never changes, so conditions do not apply.
pub(super) async fn answer(
    gateway: &Gateway,
    request: &Request<'_>,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    let route = route_of(request);
    let admitted = admit(gateway, request, &route, log).await?;
    let [bucket, key, id] =
        ["bucket", "key", "earlier"].map(|name| request.query.get(name).unwrap_or_default());
    let selection =
        request.text("range")?.map(|range| Selection::Range(range.to_owned())).unwrap_or_default();
    let read = admitted.call("earlier-version", async |service, context| {
        service.files(&context).await?.read_version((bucket, key), id, &selection).await
    });
    let mut reply = object::get(read.await?, &ReplyOptions::default());
    let name = encoded(key.rsplit('/').next().unwrap_or(key));
    reply.set("content-disposition", &format!("attachment; filename*=UTF-8''{name}"));
    reply.set("cache-control", "no-store");
    reply.set("content-security-policy", CONFINED);
    reply.set("x-content-type-options", "nosniff");
    Ok(reply)
}
