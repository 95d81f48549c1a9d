//! AssumeRole: temporary credentials with the permissions of a role, for callers that the role's trust policy
//! allows (<https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html>).

use super::Error;
use super::assumable_role::AssumableRole;
use super::assumable_role::AssumedRole;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::lineage::with_principal;
use super::name::Name;
use super::session;
use super::session::SessionPolicies;
use super::tag;
use crate::auth::SessionToken;
use crate::base::Principal;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Tags;

/// Condition key with the source identity: the person or application behind a session, and behind all
/// sessions that it starts.
const SOURCE_IDENTITY: &str = "aws:SourceIdentity";

/// Input of AssumeRole.
#[derive(Debug, Clone)]
pub struct AssumeRoleInput {
    /// ARN of the role.
    pub role_arn: String,
    /// Name of the session.
    pub session: Name,
    /// Length of the session in seconds. `None` means one hour.
    pub seconds: Option<u32>,
    /// Session policies, which limit the permissions of the role.
    pub policies: SessionPolicies,
    /// Tags of the session.
    pub tags: Tags,
    /// Keys of the tags that are passed on to sessions started from this one.
    pub transitive_tags: Vec<String>,
    /// Value that the trust policy can require. It keeps third parties from tricking the caller into assuming
    /// the role (confused deputy).
    pub external_id: Option<String>,
    /// Source identity of the session.
    pub source_identity: Option<String>,
}

/// AssumeRole.
pub async fn assume(call: &IamContext<'_>, mut input: AssumeRoleInput) -> Result<AssumedRole, Error> {
    if call.caller.is_root() && !call.service.root_assumes_roles {
        return Err(Error::with(ErrorCode::AccessDenied, "Roles may not be assumed by root accounts."));
    }
    let role = AssumableRole::find(call.service, &input.role_arn).await?;
    let role = role.ok_or_else(|| call.deny(call.action, &input.role_arn))?;
    inherit(call, &mut input)?;
    tag::check(&input.tags)?;
    authorize(call, &role, &input)?;
    input.policies.check(call.service, role.account).await?;
    let is_chained = matches!(call.caller.principal, Principal::AssumedRole { .. });
    let expires = call.session_expiry(role.seconds(input.seconds, is_chained)?).await?;
    let source_identity = input.source_identity.map(|identity| (SOURCE_IDENTITY.to_owned(), identity));
    let session = SessionToken {
        tags: input.tags,
        transitive_tags: input.transitive_tags,
        claims: source_identity.into_iter().collect(),
        ..session::new(call.service, role.account, role.source(&input.session), expires, input.policies)
    };
    let lineage = with_principal(call.lineage(), call.caller);
    Ok(role.assumed(&input.session, session::issue(call.service, session, lineage)?))
}

/// Checks that the trust policy allows the caller to assume the role with these tags and this source
/// identity.
fn authorize(call: &IamContext<'_>, role: &AssumableRole, input: &AssumeRoleInput) -> Result<(), Error> {
    let mut actions = vec![call.action];
    if !input.tags.is_empty() {
        actions.push("sts:TagSession");
    }
    if input.source_identity.is_some() {
        actions.push("sts:SetSourceIdentity");
    }
    let conditions = ConditionKeys::tags(&input.tags)
        .and("sts:RoleSessionName", Some(&*input.session))
        .and("sts:ExternalId", input.external_id.as_deref())
        .and("sts:SourceIdentity", input.source_identity.as_deref());
    let conditions = input
        .transitive_tags
        .iter()
        .fold(conditions, |conditions, key| conditions.and("sts:TransitiveTagKeys", Some(key)));
    let result = role.authorize(call.service, call.context, &actions, &conditions);
    result.map_err(|action| call.deny(action, &input.role_arn))
}

/// Adds the transitive tags and the source identity of the caller's own session.
fn inherit(call: &IamContext<'_>, input: &mut AssumeRoleInput) -> Result<(), Error> {
    let request = call.context.request;
    let presigned = || request.parameter("X-Amz-Security-Token").map(Into::into);
    let Some(token) = request.header("x-amz-security-token").or_else(presigned) else { return Ok(()) };
    let (master, now) = (&call.service.root.master_key, call.service.clock.now());
    let session = SessionToken::open(&token, &call.caller.access_key, master, now);
    let session = session.map_err(|_| Error::new(ErrorCode::InvalidToken))?;
    for key in session.transitive_tags {
        if input.tags.iter().any(|(given, _)| given.eq_ignore_ascii_case(&key)) {
            let message = format!("The tag {key} comes from the caller's session and cannot be set again.");
            return Err(Error::with(ErrorCode::InvalidInput, message));
        }
        input.tags.extend(session.tags.iter().find(|(known, _)| *known == key).cloned());
        input.transitive_tags.push(key);
    }
    if let Some((_, inherited)) = session.claims.into_iter().find(|(key, _)| key == SOURCE_IDENTITY) {
        if input.source_identity.as_ref().is_some_and(|given| *given != inherited) {
            let message = "The source identity of a session cannot be changed.";
            return Err(Error::with(ErrorCode::AccessDenied, message));
        }
        input.source_identity = Some(inherited);
    }
    Ok(())
}
