//! Operations on the other bucket configurations: CORS, website, logging, notifications, inventories and more.

use std::time::Duration;

use actix_web::http::StatusCode;
use futures_util::StreamExt as _;

use super::AuthorizedRequest;
use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::minio::extensions;
use crate::api::s3::extract::parameter;
use crate::api::s3::reply;
use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::bucket;
use crate::s3::configuration;
use crate::s3::configuration::Kind;
use crate::s3::continuation_token;
use crate::s3::cors;
use crate::s3::document::check_rule_count;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::logging;
use crate::s3::notification;
use crate::s3::replication;
use crate::s3::website;

pub(super) async fn put_cors(input: RequestWithDocument<'_>) -> ReplyResult {
    check_rule_count(&input.document, cors::RULES_MAX)?;
    bucket::cors::put(&input.context, &input.bucket()?, cors::read(&input.document)?).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn put_website(input: RequestWithDocument<'_>) -> ReplyResult {
    bucket::website::put(&input.context, &input.bucket()?, website::read(&input.document)?).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn put_logging(input: RequestWithDocument<'_>) -> ReplyResult {
    bucket::logging::put(&input.context, &input.bucket()?, logging::read(&input.document)?).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn put_replication(input: RequestWithDocument<'_>) -> ReplyResult {
    check_rule_count(&input.document, replication::RULES_MAX)?;
    let replication = replication::read(&input.document)?;
    bucket::replication::put(&input.context, &input.bucket()?, replication).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn put_request_payment(input: RequestWithDocument<'_>) -> ReplyResult {
    let by_requester = configuration::request_payment(&input.document)?;
    bucket::request_payment::put(&input.context, &input.bucket()?, by_requester).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn put_acceleration(input: RequestWithDocument<'_>) -> ReplyResult {
    bucket::accelerate::check_name(&input.bucket()?)?;
    let is_enabled = configuration::acceleration(&input.document)?;
    bucket::accelerate::put(&input.context, &input.bucket()?, is_enabled).await?;
    Ok(Reply::empty(StatusCode::OK))
}

/// Sends events as they happen, one JSON document a line, until the client closes the connection.
pub(super) async fn listen(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let query = &authorized.request.query;
    let ping = query.get("ping").filter(|ping| !ping.is_empty());
    let ping = ping.map(|ping| {
        let seconds = ping.parse().ok().filter(|seconds| (1..=3600).contains(seconds));
        seconds.ok_or_else(|| Error::invalid_argument("ping", ping, "ping must be a number of seconds"))
    });
    let events = query.all("events").map(str::to_owned).collect();
    let (prefix, suffix) = (parameter(authorized.request, "prefix"), parameter(authorized.request, "suffix"));
    let (call, ping) = (&authorized.call, Duration::from_secs(ping.transpose()?.unwrap_or(10)));
    let messages = match authorized.route.target.bucket.clone() {
        Some(bucket) => {
            bucket::listen::run(call, bucket::listen::Input { bucket, events, prefix, suffix, ping }).await?
        }
        None => {
            bucket::listen_all::run(call, bucket::listen::WantedEvents { events, prefix, suffix, ping })
                .await?
        }
    };
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("content-type", "text/event-stream");
    reply.body = ReplyBody::Stream(None, Box::pin(messages.map(Ok)));
    Ok(reply)
}

pub(super) async fn put_notifications(input: RequestWithDocument<'_>) -> ReplyResult {
    check_rule_count(&input.document, notification::RULES_MAX)?;
    let notifications = notification::read(&input.document)?;
    extensions::refuse_repeated_rule(input.request, &notifications)?;
    bucket::notification::put(&input.context, &input.bucket()?, notifications).await?;
    Ok(Reply::empty(StatusCode::OK))
}

/// Returns kind and id of the configuration that a request names.
fn kind_and_id<'a>(request: &'a Request<'_>) -> Result<(Kind, &'a str), Error> {
    let kind = Kind::ALL.into_iter().find(|kind| request.query.has(kind.sub_resource()));
    let kind = kind.ok_or_else(|| Error::new(ErrorCode::InvalidRequest))?;
    Ok((kind, request.query.get("id").unwrap_or_default()))
}

pub(super) async fn get_one(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (bucket, (kind, id)) = (authorized.bucket()?, kind_and_id(authorized.request)?);
    let configuration = bucket::configuration::get(&authorized.call, &bucket, kind, id).await?;
    Ok(reply::configuration::one(kind, &configuration))
}

pub(super) async fn put_one(input: RequestWithDocument<'_>) -> ReplyResult {
    let (bucket, (kind, id)) = (input.bucket()?, kind_and_id(input.request)?);
    let configuration = kind.read(&input.document)?;
    bucket::configuration::put(&input.context, &bucket, kind, id, &configuration).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn delete_one(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (bucket, (kind, id)) = (authorized.bucket()?, kind_and_id(authorized.request)?);
    bucket::configuration::delete(&authorized.call, &bucket, kind, id).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

/// Maximum number of configurations in one page.
const PAGE_MAX: usize = 100;

pub(super) async fn list(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (bucket, (kind, _)) = (authorized.bucket()?, kind_and_id(authorized.request)?);
    let token = parameter(authorized.request, "continuation-token");
    let incorrect =
        || Error::with(ErrorCode::InvalidArgument, "The continuation token provided is incorrect");
    let after =
        token.as_deref().map(|token| continuation_token::decode(token).ok_or_else(incorrect)).transpose()?;
    let mut page = bucket::configuration::list(&authorized.call, &bucket, kind).await?;
    page.retain(|one| one.text_of("Id") > after.as_deref());
    let last = page.get(PAGE_MAX - 1).filter(|_| page.len() > PAGE_MAX);
    let next = last.and_then(|last| last.text_of("Id")).map(continuation_token::encode);
    page.truncate(PAGE_MAX);
    Ok(reply::configuration::page(kind, &page, token.as_deref(), next.as_deref()))
}
