//! Calls of the page that are neither S3 nor IAM. Documents are JSON in both directions.
//!
//! A call is signed like a request of S3, and its signature covers the body.
//! These calls belong to the page, and change with it.

use std::net::IpAddr;

use serde::Deserialize;
use serde::Serialize;

use super::Console;
use super::PublicSite;
use super::account;
use super::administration;
use super::administration::AdminApi;
use super::file_calls;
use super::people;
use super::sessions;
use super::share_links;
use super::users;
use crate::auth::PayloadVerification;
use crate::config;
use crate::gateway::Entrance;
use crate::gateway::proof::HeadSignature;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::iam::IamContext;
use crate::iam::login_profile;
use crate::iam::share_link::is_visitor;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Largest document of a call in bytes.
const BODY_BYTES_MAX: usize = 64 << 10;

/// An authenticated call with its body.
pub(super) struct Call<'a> {
    pub service: &'a Service,
    pub admin: Option<&'a dyn AdminApi>,
    pub settings: &'a config::Console,
    pub site: &'a PublicSite,
    pub context: RequestContext<'a>,
    /// Query as sent, without the question mark.
    pub query: &'a str,
    pub body: &'a [u8],
    /// Address of the client, as the rate limits count it.
    pub address: IpAddr,
}

impl<'a> Call<'a> {
    /// Returns the context for functions of `iam`, which require this action.
    pub(super) fn iam<'b>(&'b self, action: &'b str) -> Result<IamContext<'b>, Error> {
        IamContext::new(self.service.iam(), &self.context, action)
    }

    /// Reads the document of the request.
    pub(super) fn document<T: Deserialize<'a>>(&self) -> Result<T, Error> {
        let invalid = |error: serde_json::Error| {
            Error::with(ErrorCode::InvalidRequest, format!("The document is not valid: {error}"))
        };
        serde_json::from_slice(self.body).map_err(invalid)
    }

    /// Reads the document of a request that can do without one.
    pub(super) fn optional_document<T: Deserialize<'a> + Default>(&self) -> Result<T, Error> {
        if self.body.is_empty() { Ok(T::default()) } else { self.document() }
    }
}

/// Answers the call with this name.
pub(super) async fn serve(
    console: &Console,
    request: &Request<'_>,
    name: &str,
    body: &mut RequestBody,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    let gateway = &console.pipeline.gateway;
    let (admitted, payload) = gateway.admit(Entrance::Console, request, None, HeadSignature, log).await?;
    body.sent_by(&admitted);
    let caller = admitted.identity().caller();
    if caller.is_some() && !matches!(payload, PayloadVerification::Sha256(_)) {
        let message = "x-amz-content-sha256 must be the SHA-256 of the body";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    if caller.is_some_and(is_visitor) {
        return Err(Error::with(ErrorCode::AccessDenied, "Visitors of a share link cannot do this."));
    }
    let answered = admitted.call(name, async |service, context| {
        let _document = admitted.reserve_document(BODY_BYTES_MAX).await?;
        let body = &body.text_document(request, payload, BODY_BYTES_MAX).await?;
        let (admin, settings) = (console.admin.as_deref(), &console.settings);
        let (query, address) = (request.raw_query, admitted.client().rate_limit_address());
        answer(
            &Call { service, admin, settings, site: console.site(), context, query, body, address },
            request.method,
            name,
        )
        .await
    });
    answered.await
}

/// Answers an authenticated call. There is one line for each.
async fn answer(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    match (method, name) {
        ("GET", "settings") => settings(call).await,
        ("POST", "sign-in") => sessions::sign_in(call).await,
        ("POST", "provider") => Box::pin(sessions::authorization_page(call)).await,
        ("POST", "provider-code") => Box::pin(sessions::redeem_code(call)).await,
        ("POST", "session") => sessions::start(call).await,
        ("DELETE", "sessions") => sessions::end_all(call).await,
        ("GET", "invitations") => people::list_invitations(call).await,
        ("POST", "invitations") => people::invite(call).await,
        ("DELETE", "invitations") => people::revoke_invitation(call).await,
        ("POST", "invitation") => people::read_invitation(call).await,
        ("POST", "register") => people::register(call).await,
        ("GET", "login") => people::login(call).await,
        ("PUT", "login") => people::set_disabled(call).await,
        ("PUT", "home") => people::set_home(call).await,
        ("POST", "forgot-password" | "reset-password" | "confirm-email") => {
            Box::pin(account::answer_visitor(call, name)).await
        }
        _ if name.starts_with("account") => Box::pin(account::answer(call, method, name)).await,
        _ if name.starts_with("users/") || matches!(name, "keys" | "totals" | "traffic") => {
            Box::pin(users::answer(call, method, name)).await
        }
        _ if name.starts_with("files/") => Box::pin(file_calls::answer(call, method, name)).await,
        _ if name.starts_with("admin/") => administration::answer(call, method, name).await,
        (method, name) if name.starts_with("share-links") => share_links::answer(call, method, name).await,
        _ => Err(unknown_call(method, name)),
    }
}

pub(super) fn unknown_call(method: &str, name: &str) -> Error {
    Error::with(ErrorCode::MethodNotAllowed, format!("The console has no call {method} {name}."))
}

/// Returns what the page must know before anybody has signed in.
async fn settings(call: &Call<'_>) -> Result<Reply, Error> {
    let (region, iam) = (call.service.region(), call.service.iam());
    let provider = call.settings.provider.as_ref().map(|provider| {
        serde_json::json!({
            "issuer": provider.issuer,
            "client_id": provider.client_id,
            "role": provider.role,
            "label": provider.label,
            "has_secret": iam.has_console_secret(),
        })
    });
    Ok(json(&serde_json::json!({
        "version": env!("CARGO_PKG_VERSION"),
        "region": region,
        "name": call.site.settings.name,
        "logo": call.site.logo.is_some(),
        "mail": call.site.mail().is_ok(),
        "webdav": call.site.webdav.as_ref().map(|(url, port)| serde_json::json!({ "url": url, "port": port })),
        "approval": call.site.settings.needs_approval,
        "registration": call.settings.registration,
        "home_quota": call.settings.home_quota,
        "passwords": call.settings.registration || iam.has_directory() || login_profile::exist(iam).await?,
        "provider": provider,
        "providers": iam.provider_buttons(),
    })))
}

/// Builds a reply with a JSON document, which browsers must not store.
pub(super) fn json(document: &impl Serialize) -> Reply {
    let mut reply = Reply::json(document);
    reply.set("cache-control", "no-store");
    reply
}

/// Returns an error as a JSON document.
pub(super) fn error_reply(error: &Error) -> Reply {
    let code = error.element_value(crate::iam::people::REASON).unwrap_or(error.code.as_str());
    let document = serde_json::json!({ "code": code, "message": error.message });
    json(&document).with_error_status(error.code.status())
}
