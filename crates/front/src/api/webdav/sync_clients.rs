//! The calls that the sync clients of Nextcloud and ownCloud make beside WebDAV: facts about the server and the user, and the sign-in.
//!
//! For a sign-in, the app gets a token and opens the console with its digest. There the person grants an app password, which the app
//! then fetches with the token. Nothing is stored before the person has signed in.

use actix_web::http::StatusCode;
use serde_json::Value;
use serde_json::json;

use super::DavCall;
use super::WebDav;
use super::route::DavRoute;
use super::route::encoded;
use crate::auth::PayloadVerification;
use crate::base::Principal;
use crate::gateway::Admitted;
use crate::gateway::proof::basic_credentials;
use crate::gateway::query::Query;
use crate::gateway::request::Request;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::name_of_host;

/// The version of Nextcloud whose calls these are. Clients choose their requests by it, and refuse versions that they find too old.
const VERSION: [u8; 3] = [28, 0, 0];

/// Largest form of a request in bytes.
const FORM_BYTES_MAX: usize = 1024;

/// The addresses at which people reach the server.
#[derive(Clone, Default)]
pub struct PublicAddresses {
    /// The setting `webdav.url`.
    pub own: Option<String>,
    /// The setting `console.url`.
    pub console: Option<String>,
    pub console_port: Option<u16>,
}

impl PublicAddresses {
    /// Returns the address of this listener without a slash at its end, and that of the console. Without a setting, both have the
    /// host of the request. Only its sender gets them.
    fn for_request(&self, request: &Request<'_>, admitted: &Admitted<'_>) -> (String, Result<String, Error>) {
        let url = request.url(&admitted.client());
        let seen = url.strip_suffix(request.path).unwrap_or(&url);
        let (scheme, host) = seen.split_once("://").unwrap_or_default();
        let beside = self.console_port.map(|port| format!("{scheme}://{}:{port}/", name_of_host(host)));
        let missing = || Error::with(ErrorCode::NoSuchKey, "This server has no console to sign in with.");
        let own = self.own.as_deref().unwrap_or(seen).trim_end_matches('/');
        (own.to_owned(), self.console.clone().or(beside).ok_or_else(missing))
    }
}

fn unknown() -> Error {
    Error::with(ErrorCode::NoSuchKey, "There is nothing at this address. The files are at /dav/.")
}

fn version() -> String {
    VERSION.map(|number| number.to_string()).join(".")
}

/// Answers a call that needs no sign-in.
pub(super) async fn public(
    webdav: &WebDav,
    (request, admitted): (&Request<'_>, &Admitted<'_>),
    route: &DavRoute,
    body: &mut RequestBody,
) -> Result<Reply, Error> {
    let DavRoute::Public(path) = route else { return Err(unknown()) };
    let (iam, (own, console)) =
        (webdav.pipeline.service.iam(), webdav.addresses.for_request(request, admitted));
    let agent =
        encoded(&request.text("user-agent")?.unwrap_or_default().chars().take(64).collect::<String>());
    Ok(match (request.method, path.trim_start_matches("index.php/")) {
        ("GET" | "HEAD", "status.php") => Reply::json(&json!({
            "installed": true,
            "maintenance": false,
            "needsDbUpgrade": false,
            "version": version() + ".0",
            "versionstring": version(),
            "edition": "",
            "productname": "Holdall",
        })),
        ("GET" | "HEAD", "204") => Reply::empty(StatusCode::NO_CONTENT),
        // Older apps for Android show this page themselves, and wait until it opens an address with the password.
        ("GET", "login/flow") => {
            Reply::located(StatusCode::FOUND, &format!("{}#/connect/app/{agent}", console?))
        }
        ("POST", "login/v2") => {
            let (digest, token) = iam.new_app_token();
            let poll = json!({ "token": token, "endpoint": format!("{own}/index.php/login/v2/poll") });
            Reply::json(&json!({ "poll": poll, "login": format!("{}#/connect/{digest}/{agent}", console?) }))
        }
        ("POST", "login/v2/poll") => {
            let form = body.text_document(request, PayloadVerification::Unsigned, FORM_BYTES_MAX).await?;
            let form = String::from_utf8_lossy(&form);
            let form = Query::parse(&form)?;
            let token = form.get("token").or(request.query.get("token")).unwrap_or_default();
            let waiting = || Error::with(ErrorCode::NoSuchKey, "Nobody has granted access yet.");
            let (login, password) = iam.take_app_grant(token).await?.ok_or_else(waiting)?;
            Reply::json(&json!({ "server": own, "loginName": login, "appPassword": password.expose() }))
        }
        _ => return Err(unknown()),
    })
}

/// Answers a call of a caller who has signed in.
pub(super) async fn signed_in(
    call: &DavCall<'_, '_>,
    (service, context): (&Service, &RequestContext<'_>),
    route: &DavRoute,
) -> Result<Reply, Error> {
    let data = match (call.request.method, route) {
        ("HEAD", DavRoute::Top) => return Ok(Reply::empty(StatusCode::OK)),
        ("GET", DavRoute::Ocs(name)) if name == "cloud/capabilities" => capabilities(),
        ("GET", DavRoute::Ocs(name)) if name == "cloud/user" => user(call, service).await?,
        ("DELETE", DavRoute::Ocs(name)) if name == "core/apppassword" => {
            let (_, secret) = basic_credentials(call.request).ok_or_else(unknown)?;
            service.iam().end_app_password(context, &secret).await?;
            json!([])
        }
        _ => return Err(unknown()),
    };
    let code = if call.href.contains("/v1.php/") { 100 } else { 200 };
    Ok(Reply::json(
        &json!({ "ocs": { "meta": { "status": "ok", "statuscode": code, "message": "OK" }, "data": data } }),
    ))
}

fn capabilities() -> Value {
    json!({
        "version": {
            "major": VERSION[0], "minor": VERSION[1], "micro": VERSION[2], "string": version(), "edition": "",
            // Without it, the app for Android warns that this version of Nextcloud is no longer maintained.
            "extendedSupport": true,
        },
        "capabilities": {
            "core": { "pollinterval": 60, "webdav-root": "remote.php/webdav" },
            // Without it, clients send chunks as files with other names, and take that for a success.
            "dav": { "chunking": "1.0" },
            "files": { "bigfilechunking": true, "undelete": false, "versioning": false },
            // The app for Android discards all capabilities if `resharing` is missing.
            "files_sharing": { "api_enabled": false, "resharing": false },
            "checksums": { "supportedTypes": ["SHA1"], "preferredUploadType": "SHA1" },
        },
    })
}

async fn user(call: &DavCall<'_, '_>, service: &Service) -> Result<Value, Error> {
    let caller = call.admitted.identity().caller().ok_or_else(unknown)?;
    let id = if let Principal::User { name, .. } = &caller.principal { name } else { "root" };
    let name = service.iam().display_name_of(caller).await?.unwrap_or_else(|| id.to_owned());
    let quota = match call.drive.entry(&call.at).await?.space.unwrap_or_default() {
        (used, Some(total)) => {
            let relative = used as f64 * 100.0 / total.max(1) as f64;
            json!({ "used": used, "free": total.saturating_sub(used), "total": total, "quota": total, "relative": relative })
        }
        (used, None) => json!({ "used": used, "free": -3, "total": -3, "quota": -3, "relative": 0 }),
    };
    Ok(json!({ "id": id, "display-name": name, "displayname": name, "enabled": true, "quota": quota }))
}
