//! Address of a share link: `/-/s/TOKEN`.
//!
//! A browser is sent to the page for visitors. Programs such as curl and wget get the file itself, and a folder as a ZIP archive.
//! Everything else gets the page too: programs that show a preview of an address in a chat must not use up a download.

use actix_web::http::StatusCode;
use sha2::Digest as _;
use sha2::Sha256;

use super::zip;
use super::zip::bucket_name;
use crate::api::s3::pipeline::Pipeline;
use crate::auth::PayloadVerification;
use crate::auth::sign::encoded;
use crate::gateway::Admitted;
use crate::gateway::Entrance;
use crate::gateway::proof::LinkToken;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::iam::share_link::link_ended;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::store::records::ShareLink;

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

/// Answers a request.
pub(super) async fn answer(
    pipeline: &Pipeline,
    request: &Request<'_>,
    token: &str,
    body: &mut RequestBody,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    let operation = match request.method {
        "GET" => Operation::GetObject,
        "HEAD" => Operation::HeadObject,
        _ => return Err(Error::new(ErrorCode::MethodNotAllowed)),
    };
    let agent = request.text("user-agent")?.unwrap_or_default();
    if !DOWNLOAD_PROGRAMS.iter().any(|program| agent.starts_with(program)) && !request.query.has("download") {
        // A relative address also works below a path that a proxy removes.
        return Ok(Reply::located(StatusCode::FOUND, &format!("../../#/s/{}", encoded(token))));
    }
    let route = Route { operation, target: Target::default() };
    let (admitted, info) =
        pipeline.gateway.admit(Entrance::ShareLink, request, Some(&route), LinkToken(token), log).await?;
    let is_used_up = info.link.downloads_max.is_some_and(|max| info.used.count >= max);
    let read = match info.link.is_folder() {
        true => read_folder(&admitted, operation, &info.link).await,
        false => read_file(pipeline, &admitted, request, operation, &info.link, body).await,
    };
    let mut reply = match read {
        Ok(reply) if operation == Operation::GetObject && reply.status.is_success() => {
            count_download(&admitted, &info.id, &reply).await?;
            reply
        }
        // A link that is used up only continues downloads. Other replies would tell something about the file.
        _ if is_used_up => return Err(link_ended()),
        // The message of a denial names the key, which may have changed since the owner lost the right to see it.
        Err(error) if error.code == ErrorCode::AccessDenied => {
            return Err(Error::with(
                ErrorCode::AccessDenied,
                "The owner of this link may not share the file.",
            ));
        }
        read => read?,
    };
    reply.set("cache-control", "private, no-cache");
    Ok(reply)
}

/// Returns an error as a line of text, for people who read it in a terminal.
pub(super) fn error_reply(error: &Error) -> Reply {
    let text = format!("{}\n", error.message);
    Reply::bytes("text/plain; charset=utf-8", text.into_bytes()).with_error_status(error.code.status())
}

/// Counts a download of a link. Returns an error if the link allows no more. A client continues its download if it asks
/// for a range of the same content.
async fn count_download(admitted: &Admitted<'_>, link: &str, reply: &Reply) -> Result<(), Error> {
    let header = |name| reply.headers.get(name).and_then(|value| value.to_str().ok());
    let is_range = header("content-range").is_some();
    // The address is not stored, only a digest for this link.
    let client =
        format!("{link}/{}/{}", admitted.client().rate_limit_address(), header("etag").unwrap_or_default());
    let client = Sha256::digest(client).first_chunk().copied();
    let counted = admitted.call("ShareLink", async |service, _| {
        service.iam().count_share_link_use(link, client, is_range).await
    });
    if counted.await? { Ok(()) } else { Err(link_ended()) }
}

/// Reads the file. The query of the visitor is ignored, because it could select another version.
async fn read_file(
    pipeline: &Pipeline,
    admitted: &Admitted<'_>,
    sent: &Request<'_>,
    operation: Operation,
    link: &ShareLink,
    body: &mut RequestBody,
) -> Result<Reply, Error> {
    let key = ObjectKey::new(link.key.as_str()).map_err(|_| link_ended())?;
    let route =
        Route { operation, target: Target { bucket: Some(bucket_name(&link.bucket)?), key: Some(key) } };
    let headers = KEPT_HEADERS.iter().filter_map(|name| Some((*name, sent.bytes(name)?))).collect();
    let request = Request::parse(sent.method, sent.path, "", headers)?;
    let mut reply = pipeline.run(admitted, &request, &route, PayloadVerification::Unsigned, body).await?;
    reply.set("content-disposition", &disposition(link.key.rsplit('/').next().unwrap_or_default()));
    Ok(reply)
}

/// Returns the folder as an archive.
async fn read_folder(
    admitted: &Admitted<'_>,
    operation: Operation,
    link: &ShareLink,
) -> Result<Reply, Error> {
    let mut reply =
        zip::archive(admitted, operation, bucket_name(&link.bucket)?, vec![link.key.clone()]).await?;
    let name = link.key.trim_end_matches('/').rsplit('/').next().filter(|name| !name.is_empty());
    reply.set("content-disposition", &disposition(&format!("{}.zip", name.unwrap_or(&link.bucket))));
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
