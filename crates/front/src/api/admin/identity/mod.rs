//! Endpoints for accounts, users and access keys. They do the same as the IAM actions, in any account, with
//! the permissions of the operator.
//!
//! All requests are from the root user: `routes` and `authorization` refuse others first. Secrets are only in
//! the reply to the request that creates them.

mod access_key;
mod account;
mod export;
mod import;
mod setup;
mod user;
pub mod wire;

use std::borrow::Cow;

use actix_web::HttpResponse;
use percent_encoding::percent_decode_str;

use super::endpoints::Operation;
use super::error::AdminError;
use super::handler::AdminRequest;
use crate::iam;
use crate::iam::Name;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::store::records::Account;

/// A request about accounts, users or access keys, with its parsed parameters.
struct IdentityRequest<'a> {
    request: &'a AdminRequest<'a>,
    service: &'a Service,
    operator: RequestContext<'a>,
    query: Vec<(&'a str, Cow<'a, str>)>,
}

/// Handles a request about accounts, users or access keys.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let service = request.state.backend.identities()?;
    let operator = request.context(&service);
    let query = parse_query(request)?;
    let request = IdentityRequest { request, service: &service, operator, query };
    match request.request.operation {
        Operation::ListUsers | Operation::CreateUser | Operation::DeleteUser | Operation::HandOverFiles => {
            request.user().await
        }
        Operation::ListKeys | Operation::CreateKey | Operation::SetKeyState | Operation::DeleteKey => {
            request.access_key().await
        }
        Operation::ApplySetup => request.setup().await,
        Operation::ExportSetup => request.export().await,
        Operation::ListIdentities => request.list_identities().await,
        Operation::ImportIdentity => request.import_identity().await,
        _ => request.account().await,
    }
}

/// Parses the query parameters. Unknown parameters are refused.
fn parse_query<'a>(request: &AdminRequest<'a>) -> Result<Vec<(&'a str, Cow<'a, str>)>, AdminError> {
    let allowed: &[&str] = match request.operation {
        Operation::ListUsers => &["account", "after"],
        Operation::CreateUser | Operation::CreateKey => &["account"],
        Operation::DeleteUser => &["account", "force", "only_access"],
        Operation::HandOverFiles => &["account", "to"],
        Operation::ListKeys => &["account", "user"],
        Operation::ExportSetup => &["secrets"],
        _ => &[],
    };
    let pairs = request.query.split('&').filter(|pair| !pair.is_empty());
    let pairs = pairs.map(|pair| {
        let (name, value) =
            pair.split_once('=').filter(|(name, _)| allowed.contains(name)).ok_or_else(|| {
                AdminError::invalid(format!(
                    "the query parameter {pair:?} is invalid; this request supports: {}",
                    if allowed.is_empty() { "none".to_owned() } else { allowed.join(", ") }
                ))
            })?;
        Ok((name, percent_decode(value)?))
    });
    pairs.collect()
}

pub(super) fn percent_decode(text: &str) -> Result<Cow<'_, str>, AdminError> {
    percent_decode_str(text)
        .decode_utf8()
        .map_err(|_| AdminError::invalid("the path and the query must be percent-encoded UTF-8"))
}

impl IdentityRequest<'_> {
    /// Creates the context of an IAM action that the operator performs.
    fn iam_context<'b>(&'b self, action: &'b str) -> Result<iam::IamContext<'b>, AdminError> {
        Ok(iam::IamContext::new(self.service.iam(), &self.operator, action)?)
    }

    /// Finds the account that the parameter `account` names by id or name. The default is the main account.
    async fn queried_account(&self) -> Result<Account, AdminError> {
        let id_or_name = self.query_parameter("account").unwrap_or("main");
        Ok(iam::account::find(&self.iam_context("iam:GetAccount")?, id_or_name).await?)
    }

    fn query_parameter(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(given, _)| *given == name).map(|(_, value)| value.as_ref())
    }

    /// Returns a boolean parameter, which is false by default.
    fn query_flag(&self, name: &str) -> Result<bool, AdminError> {
        match self.query_parameter(name) {
            None | Some("false") => Ok(false),
            Some("true") => Ok(true),
            Some(_) => Err(AdminError::invalid(format!("the parameter {name} must be true or false"))),
        }
    }

    /// Decodes the text that matched the segment in braces of the path.
    fn path_parameter(&self) -> Result<Cow<'_, str>, AdminError> {
        percent_decode(self.request.parameter)
    }
}

fn name(text: &str) -> Result<Name, AdminError> {
    let invalid =
        || AdminError::invalid("a name must have 1 to 64 characters: letters, digits and any of _+=,.@-");
    Name::existing(text, Name::SHORT).ok_or_else(invalid)
}
