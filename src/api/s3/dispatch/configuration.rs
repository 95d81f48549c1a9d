//! Operations on the other bucket configurations: CORS, website, logging, notifications, inventories and more.

use std::time::Duration;

use actix_web::http::StatusCode;
use futures_util::StreamExt as _;

use super::AuthorizedRequest;
use super::access_control::read_document;
use crate::api::s3::extract::bucket_of;
use crate::api::s3::reply;
use crate::gateway::request::Request;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::bucket;
use crate::s3::configuration;
use crate::s3::configuration::Kind;
use crate::s3::cors;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::logging;
use crate::s3::notification;
use crate::s3::replication;
use crate::s3::website;

type ReplyResult = Result<Reply, Error>;

pub(super) async fn get_cors(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::configuration::cors(&bucket::cors::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_cors(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    bucket::cors::put(&input.call, &bucket_of(input.target)?, cors::read(&input.document)?).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn delete_cors(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::cors::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn get_website(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::configuration::website(&bucket::website::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_website(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    bucket::website::put(&input.call, &bucket_of(input.target)?, website::read(&input.document)?).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn delete_website(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::website::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn get_logging(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::configuration::logging(bucket::logging::get(&authorized.call, &bucket).await?.as_ref()))
}

pub(super) async fn put_logging(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    bucket::logging::put(&input.call, &bucket_of(input.target)?, logging::read(&input.document)?).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn get_replication(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::configuration::replication(&bucket::replication::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_replication(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let replication = replication::read(&input.document)?;
    bucket::replication::put(&input.call, &bucket_of(input.target)?, replication).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn delete_replication(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::replication::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn get_request_payment(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::configuration::request_payment(bucket::request_payment::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_request_payment(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let by_requester = configuration::request_payment(&input.document)?;
    bucket::request_payment::put(&input.call, &bucket_of(input.target)?, by_requester).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn get_acceleration(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::configuration::acceleration(bucket::accelerate::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_acceleration(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let is_enabled = configuration::acceleration(&input.document)?;
    bucket::accelerate::put(&input.call, &bucket_of(input.target)?, is_enabled).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn get_notifications(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::configuration::notifications(&bucket::notification::get(&authorized.call, &bucket).await?))
}

/// Sends events as they happen, one JSON document a line, until the client closes the connection.
pub(super) async fn listen(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let query = &authorized.request.query;
    let ping = query.get("ping").filter(|ping| !ping.is_empty());
    let ping = ping.map(|ping| {
        let seconds = ping.parse().ok().filter(|seconds| (1..=3600).contains(seconds));
        seconds.ok_or_else(|| Error::invalid_argument("ping", ping, "ping must be a number of seconds"))
    });
    let input = bucket::listen::Input {
        bucket: bucket_of(&authorized.route.target)?,
        events: query.all("events").map(str::to_owned).collect(),
        prefix: query.get("prefix").filter(|prefix| !prefix.is_empty()).map(str::to_owned),
        suffix: query.get("suffix").filter(|suffix| !suffix.is_empty()).map(str::to_owned),
        ping: Duration::from_secs(ping.transpose()?.unwrap_or(10)),
    };
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("content-type", "text/event-stream");
    let events = bucket::listen::run(&authorized.call, input).await?.map(Ok);
    reply.body = ReplyBody::Stream(None, Box::pin(events));
    Ok(reply)
}

pub(super) async fn put_notifications(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let notifications = notification::read(&input.document)?;
    bucket::notification::put(&input.call, &bucket_of(input.target)?, notifications).await?;
    Ok(Reply::empty(StatusCode::OK))
}

/// Returns kind and id of the configuration that a request names.
fn kind_and_id<'a>(request: &'a Request<'_>) -> Result<(Kind, &'a str), Error> {
    let kind = Kind::ALL.into_iter().find(|kind| request.query.has(kind.sub_resource()));
    let kind = kind.ok_or_else(|| Error::new(ErrorCode::InvalidRequest))?;
    Ok((kind, request.query.get("id").unwrap_or_default()))
}

pub(super) async fn get_one(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (bucket, (kind, id)) = (bucket_of(&authorized.route.target)?, kind_and_id(authorized.request)?);
    let configuration = bucket::configuration::get(&authorized.call, &bucket, kind, id).await?;
    Ok(reply::configuration::one(kind, &configuration))
}

pub(super) async fn put_one(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let (bucket, (kind, id)) = (bucket_of(input.target)?, kind_and_id(input.request)?);
    let configuration = kind.read(&input.document)?;
    bucket::configuration::put(&input.call, &bucket, kind, id, &configuration).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn delete_one(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (bucket, (kind, id)) = (bucket_of(&authorized.route.target)?, kind_and_id(authorized.request)?);
    bucket::configuration::delete(&authorized.call, &bucket, kind, id).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn list(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (bucket, (kind, _)) = (bucket_of(&authorized.route.target)?, kind_and_id(authorized.request)?);
    let configurations = bucket::configuration::list(&authorized.call, &bucket, kind).await?;
    Ok(reply::configuration::list(kind, &configurations))
}
