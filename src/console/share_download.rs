//! Address of a share link: `/-/s/TOKEN`.
//!
//! A browser is sent to the page for visitors. Programs such as curl and wget get the file itself, and a folder as a ZIP archive.
//! Everything else gets the page too: programs that show a preview of an address in a chat must not use up a download.

use std::pin::pin;
use std::time::Duration;
use std::time::Instant;

use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::dev;
use actix_web::http::StatusCode;
use sha2::Digest as _;
use sha2::Sha256;

use super::share_links::ended;
use super::zip;
use super::zip::Requester;
use crate::api::s3::pipeline::Pipeline;
use crate::api::s3::pipeline::in_scope;
use crate::api::s3::pipeline::respond;
use crate::auth::CredentialProvider as _;
use crate::auth::RequestHead;
use crate::auth::UnverifiedCredentials;
use crate::auth::sign;
use crate::auth::sign::Credentials;
use crate::auth::sign::encoded;
use crate::http::body::request_body::RequestBody;
use crate::http::query::Query;
use crate::http::read_marks::ReadMarks;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::http::request::Request;
use crate::http::request_log::RequestLog;
use crate::iam::share_link::ShareLinkInfo;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::SharedAccess;

/// Beginnings of `User-Agent` of programs that people use to download files.
const DOWNLOAD_PROGRAMS: [&str; 7] =
    ["curl/", "Wget/", "Wget2/", "aria2/", "HTTPie/", "axel/", "PowerShell/"];

/// Headers of the visitor that the request for the file keeps.
const KEPT_HEADERS: [&str; 8] = [
    "range",
    "if-range",
    "if-match",
    "if-none-match",
    "if-modified-since",
    "if-unmodified-since",
    "user-agent",
    "referer",
];

/// Host in the signature of the request for the file. It never leaves the server.
const HOST: &str = "localhost";

/// Answers a request.
pub async fn serve(
    pipeline: &Pipeline,
    head: &HttpRequest,
    payload: dev::Payload,
    token: &str,
) -> HttpResponse {
    let mut log = pipeline.begin_log(head);
    let scope = log.scope().clone();
    let request = Request::new(head);
    let mut body = RequestBody::new(payload);
    let result = match &request {
        Ok(request) => in_scope(&scope, pin!(process(pipeline, request, &mut body, &mut log, token))).await,
        Err(error) => Err(error.clone()),
    };
    let is_fully_read = request.as_ref().is_ok_and(|request| body.is_fully_read(request));
    let mut reply = result.unwrap_or_else(|error| {
        log.code = Some(error.code);
        text(&error)
    });
    reply.set("referrer-policy", "no-referrer");
    reply.set("x-content-type-options", "nosniff");
    respond(reply, log, is_fully_read)
}

/// Returns an error as a line of text, for people who read it in a terminal.
fn text(error: &Error) -> Reply {
    let status = StatusCode::from_u16(error.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut reply = Reply::empty(status);
    reply.set("content-type", "text/plain; charset=utf-8");
    reply.body = ReplyBody::Bytes(format!("{}\n", error.message).into_bytes());
    reply
}

async fn process(
    pipeline: &Pipeline,
    request: &Request<'_>,
    body: &mut RequestBody,
    log: &mut RequestLog,
    token: &str,
) -> Result<Reply, Error> {
    if !matches!(request.method, "GET" | "HEAD") {
        return Err(Error::new(ErrorCode::MethodNotAllowed));
    }
    let agent = request.text("user-agent")?.unwrap_or_default();
    if !DOWNLOAD_PROGRAMS.iter().any(|program| agent.starts_with(program)) && !request.query.has("download") {
        // A relative address also works below a path that a proxy removes.
        let mut reply = Reply::empty(StatusCode::FOUND);
        reply.set("location", &format!("../../#/s/{}", encoded(token)));
        return Ok(reply);
    }
    let service = pipeline.service.iam();
    let info = service.open_share_link(token).await?.ok_or_else(ended)?;
    if info.link.password.is_some() {
        return Err(Error::with(ErrorCode::AccessDenied, "This link has a password. Open it in a browser."));
    }
    if info.link.access != SharedAccess::Read {
        return Err(Error::with(ErrorCode::AccessDenied, "This link is for uploads. Open it in a browser."));
    }
    let mut reply = match info.link.is_folder() {
        true => read_folder(pipeline, request, log, &info).await?,
        false => read_file(pipeline, request, body, log, &info).await?,
    };
    if request.method == "GET" && reply.status.is_success() {
        let is_range = request.has("range");
        // The address is not stored, only a digest for this link.
        let client = format!("{}/{}", info.id, log.client.rate_limit_address());
        let client = Sha256::digest(client).first_chunk().copied();
        if !service.count_share_link_use(&info.id, client, is_range).await? {
            return Err(ended());
        }
    }
    reply.set("cache-control", "private, no-cache");
    Ok(reply)
}

/// Sends the request for the file through the pipeline, signed with the credentials of a visitor.
async fn read_file(
    pipeline: &Pipeline,
    request: &Request<'_>,
    body: &mut RequestBody,
    log: &mut RequestLog,
    info: &ShareLinkInfo,
) -> Result<Reply, Error> {
    let link = &info.link;
    let visitor = pipeline.service.iam().issue_for_visitor(info, Some(&link.key))?;
    let credentials = Credentials {
        access_key: visitor.access_key,
        secret: visitor.secret,
        region: pipeline.service.region().to_owned(),
    };
    let disposition = disposition(link.key.rsplit('/').next().unwrap_or_default());
    let path = format!("/{}/{}", link.bucket, link.key.split('/').map(encoded).collect::<Vec<_>>().join("/"));
    let query = format!(
        "response-content-disposition={}&X-Amz-Security-Token={}",
        encoded(&disposition),
        encoded(&visitor.token)
    );
    let mut headers: Vec<(&str, &[u8])> = vec![("host", HOST.as_bytes())];
    let signed = RequestHead { method: request.method, path: &path, query: &query, headers: &headers };
    let now = pipeline.service.clock().now();
    let query = sign::presign(&credentials, &signed, Duration::from_secs(60), now);
    headers.extend(KEPT_HEADERS.iter().filter_map(|name| Some((*name, request.bytes(name)?))));
    let file_request = Request {
        method: request.method,
        path: &path,
        raw_query: &query,
        query: Query::parse(&query)?,
        headers,
        hoisted: Vec::new(),
        read: ReadMarks::default(),
    };
    pipeline.process(&file_request, body, log, &mut None).await
}

/// Returns the folder as an archive.
async fn read_folder(
    pipeline: &Pipeline,
    request: &Request<'_>,
    log: &mut RequestLog,
    info: &ShareLinkInfo,
) -> Result<Reply, Error> {
    let (service, link, now) = (&pipeline.service, &info.link, Instant::now());
    pipeline.admission.check_address(&log.client, &mut log.bill, now)?;
    let visitor = service.iam().issue_for_visitor(info, Some(&link.key))?;
    let credentials =
        UnverifiedCredentials { access_key: visitor.access_key.into(), token: Some(visitor.token.into()) };
    let caller = service.look_up_caller(Some(credentials.clone())).await?;
    let identity = caller.find(&credentials.access_key, None).map_err(|_| ended())?.identity;
    log.identity = Some(identity.clone());
    pipeline.admission.admit(&identity, &mut log.bill, now)?;
    let requester = Requester { credentials: Some(credentials), identity, caller, signed: None };
    let items = vec![link.key.clone()];
    let mut reply = zip::archive(pipeline, request, log, requester, &link.bucket, items).await?;
    let name = link.key.trim_end_matches('/').rsplit('/').next().filter(|name| !name.is_empty());
    reply.set("content-disposition", &disposition(&format!("{}.zip", name.unwrap_or(&link.bucket))));
    if request.method == "HEAD" {
        reply.body = ReplyBody::Empty;
    }
    Ok(reply)
}

/// Returns `Content-Disposition` for a file that is saved with this name.
fn disposition(name: &str) -> String {
    format!("attachment; filename=\"{}\"; filename*=UTF-8''{}", ascii(name), encoded(name))
}

/// Returns a file name for clients that do not know `filename*`.
fn ascii(name: &str) -> String {
    let is_plain = |char: char| char.is_ascii_graphic() && !matches!(char, '"' | '\\' | '%') || char == ' ';
    name.chars().map(|char| if is_plain(char) { char } else { '_' }).collect()
}
