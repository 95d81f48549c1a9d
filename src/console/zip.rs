//! Folders and selected files as a ZIP archive: `GET /-/zip/NAME.zip?bucket=BUCKET&items=["FILE","FOLDER/"]`, with a signature in
//! the query, so that a browser can download it by itself.

use std::borrow::Cow;
use std::pin::pin;
use std::sync::Arc;
use std::time::Instant;

use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::dev;
use actix_web::http::StatusCode;

use super::calls::error_reply;
use crate::api::s3::pipeline::Pipeline;
use crate::api::s3::pipeline::in_scope;
use crate::api::s3::pipeline::respond;
use crate::auth::UnverifiedCredentials;
use crate::base::Identity;
use crate::base::SignatureInfo;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::http::request::Request;
use crate::http::request::latin1;
use crate::http::request_log::RequestLog;
use crate::ops::ClaimedCaller;
use crate::ops::object::zip;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;

/// Answers a request.
pub async fn serve(pipeline: &Pipeline, head: &HttpRequest, payload: dev::Payload) -> HttpResponse {
    let mut log = pipeline.begin_log(head);
    let scope = log.scope().clone();
    let request = Request::new(head);
    let result = match &request {
        Ok(request) => in_scope(&scope, pin!(process(pipeline, request, &mut log))).await,
        Err(error) => Err(error.clone()),
    };
    let is_fully_read =
        request.as_ref().is_ok_and(|request| RequestBody::new(payload).is_fully_read(request));
    let reply = result.unwrap_or_else(|error| {
        log.code = Some(error.code);
        error_reply(&error)
    });
    respond(reply, log, is_fully_read)
}

async fn process(pipeline: &Pipeline, request: &Request<'_>, log: &mut RequestLog) -> Result<Reply, Error> {
    if request.method != "GET" {
        return Err(Error::new(ErrorCode::MethodNotAllowed));
    }
    let (service, now) = (&pipeline.service, Instant::now());
    pipeline.admission.check_address(&log.client, &mut log.bill, now)?;
    let credentials = request.with_head(UnverifiedCredentials::of);
    let claimed_caller = service.look_up_caller(credentials.clone()).await?;
    let authenticated = pipeline.authenticate(request, &claimed_caller, &log.client)?;
    let signed = authenticated.signed();
    let (identity, _) = authenticated.into_parts();
    log.identity = Some(identity.clone());
    pipeline.admission.admit(&identity, &mut log.bill, now)?;
    let requester = Requester { credentials, identity, caller: claimed_caller, signed };
    let items: Vec<String> = serde_json::from_str(request.query.get("items").unwrap_or_default())
        .map_err(|_| Error::with(ErrorCode::InvalidRequest, "items must be a list of keys and folders"))?;
    let mut reply =
        archive(pipeline, request, log, requester, request.query.get("bucket").unwrap_or_default(), items)
            .await?;
    // The browser takes the name of the file from the path.
    reply.set("content-disposition", "attachment");
    Ok(reply)
}

/// The caller who requests an archive.
pub(super) struct Requester<'a> {
    pub(super) credentials: Option<UnverifiedCredentials<'a>>,
    pub(super) identity: Identity,
    pub(super) caller: ClaimedCaller,
    pub(super) signed: Option<SignatureInfo>,
}

/// Returns the reply with an archive of these keys and folders.
pub(super) async fn archive(
    pipeline: &Pipeline,
    request: &Request<'_>,
    log: &RequestLog,
    requester: Requester<'_>,
    bucket: &str,
    items: Vec<String>,
) -> Result<Reply, Error> {
    let no_bucket = |_| Error::new(ErrorCode::NoSuchBucket).element("BucketName", bucket);
    let header = |name: &'static str| Some((name, latin1(request.bytes(name)?).into_owned()));
    let Requester { credentials, identity, caller, signed } = requester;
    let input = zip::Input {
        bucket: BucketName::new(bucket).map_err(no_bucket)?,
        items,
        credentials: credentials.map(|credentials| UnverifiedCredentials {
            access_key: Cow::Owned(credentials.access_key.into_owned()),
            token: credentials.token.map(|token| Cow::Owned(token.into_owned())),
        }),
        identity,
        caller,
        source_ip: log.client.address,
        is_secure: log.client.is_secure,
        signed,
        request_id: log.id(),
        headers: ["user-agent", "referer"].into_iter().filter_map(header).collect(),
    };
    let archive = zip::run(Arc::clone(&pipeline.service), input).await?;
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("content-type", "application/zip");
    reply.set("x-content-type-options", "nosniff");
    reply.set("cache-control", "no-store");
    reply.body = ReplyBody::Stream(None, archive);
    Ok(reply)
}
