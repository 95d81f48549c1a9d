//! AssumeRoleWithWebIdentity: temporary credentials with the permissions of a role, for callers with a token
//! of an identity provider that the role trusts
//! (<https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html>).

use std::time::Duration;

use serde::Deserialize;
use serde_json::Value;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::assumable_role;
use super::assumable_role::AssumableRole;
use super::assumable_role::AssumedRole;
use super::context::ConditionKeys;
use super::entity::Entity;
use super::lineage;
use super::name::Name;
use super::provider_keys::KeyFreshness;
use super::provider_keys::url_of;
use super::session;
use super::session::SessionPolicies;
use super::tag;
use crate::auth::Claims;
use crate::auth::IdToken;
use crate::auth::IdTokenError;
use crate::auth::SessionToken;
use crate::base::AccountId;
use crate::base::EntityKind;
use crate::base::Identity;
use crate::base::Lineage;
use crate::policy::PrincipalPolicies;
use crate::s3::error_code::ErrorCode;
use crate::store::records::OidcProvider;
use crate::store::records::Tags;

/// Actions that the trust policy must allow. The second is needed only if the token contains tags.
const ACTIONS: [&str; 2] = ["sts:AssumeRoleWithWebIdentity", "sts:TagSession"];

/// Condition key with the ARN of the identity provider.
const PROVIDER_KEY: &str = "aws:FederatedProvider";

/// Prefix of the condition keys that have the claims of any provider of the main account, as on MinIO.
pub(super) const JWT: &str = "jwt";

/// Claim that contains the session tags.
const TAGS_CLAIM: &str = "https://aws.amazon.com/tags";

/// Input of AssumeRoleWithWebIdentity.
#[derive(Debug, Clone)]
pub struct WebIdentityInput {
    /// ARN of the role.
    pub role_arn: String,
    /// Name of the session.
    pub session: Name,
    /// ID token of the identity provider.
    pub token: String,
    /// Length of the session in seconds. `None` means one hour.
    pub seconds: Option<u32>,
    /// Session policies, which limit the permissions of the role.
    pub policies: SessionPolicies,
}

/// Result of AssumeRoleWithWebIdentity.
pub struct WebIdentityOutput {
    /// The role, with its temporary credentials.
    pub role: AssumedRole,
    /// The token's subject: the id of the user at the identity provider.
    pub subject: String,
    /// The token's audience that the provider accepts.
    pub audience: String,
    /// Name of the identity provider.
    pub provider: String,
}

/// AssumeRoleWithWebIdentity. The request itself needs no signature.
pub async fn assume(
    service: &IamService,
    context: &RequestContext<'_>,
    input: WebIdentityInput,
) -> Result<WebIdentityOutput, Error> {
    let token = IdToken::parse(&input.token).map_err(token_error)?;
    let denied = |action| deny(context, action, &input.role_arn);
    // The token is verified before the role is loaded, so that callers without a valid token cannot find out
    // which roles exist.
    let (account, _) = assumable_role::parse_arn(&input.role_arn).ok_or_else(|| denied(ACTIONS[0]))?;
    let provider = find_provider(service, account, token.issuer()).await?;
    let claims = verify(service, account, &provider, &token).await?;
    let role = AssumableRole::find(service, &input.role_arn).await?.ok_or_else(|| denied(ACTIONS[0]))?;
    let SessionTags { tags, transitive } = SessionTags::of(&claims)?;
    tag::check(&tags)?;
    if let Some(refusal) = refusal_of_omitted(&claims) {
        return Err(Error::with(ErrorCode::InvalidIdentityToken, refusal));
    }
    let mut keys = condition_keys(&claims, &provider);
    keys.push((PROVIDER_KEY.to_owned(), provider.arn(role.account)));
    let all_keys = with_jwt_keys(account, keys.clone());
    let conditions = ConditionKeys::tags(&tags).and("sts:RoleSessionName", Some(&*input.session));
    let conditions =
        all_keys.iter().fold(conditions, |conditions, (key, value)| conditions.and(key, Some(value)));
    // The trust policy decides by the identity provider. The signature of the request, if there is one, does
    // not count.
    let (anonymous, no_policies) = (Identity::Anonymous, PrincipalPolicies::default());
    let context = RequestContext { identity: &anonymous, permissions: &no_policies, ..*context };
    let actions = if tags.is_empty() { &ACTIONS[..1] } else { &ACTIONS };
    role.authorize(service, &context, actions, &conditions).map_err(denied)?;
    input.policies.check(service, role.account).await?;
    let seconds = role.seconds(input.seconds, false)?;
    let expires = service.clock.now().plus(Duration::from_secs(u64::from(seconds)));
    let new = session::new(service, role.account, role.source(&input.session), expires, input.policies);
    let session = SessionToken { tags, transitive_tags: transitive, claims: keys, ..new };
    let source = lineage::entity_source(
        account,
        EntityKind::Provider,
        &provider.url,
        &lineage::provider_id(&provider),
    );
    let role =
        role.assumed(&input.session, session::issue(service, session, Lineage::default().with(source))?);
    Ok(WebIdentityOutput { role, subject: claims.subject, audience: claims.audience, provider: provider.url })
}

/// Returns the claims as condition keys. As on AWS, `aud` is the client that has asked for the token (`azp`), and `oaud` is
/// the audience in the token.
fn condition_keys(claims: &Claims, provider: &OidcProvider) -> Tags {
    let mut claims = claims.clone();
    let party =
        claims.all.get("azp").filter(|party| provider.client_ids.iter().any(|id| **party == *id)).cloned();
    let audience = claims.all.get("aud").cloned().unwrap_or_default();
    claims.all.insert("oaud".to_owned(), audience);
    claims.all.extend(party.map(|party| ("aud".to_owned(), party)));
    claims.condition_keys(&provider.url)
}

/// Adds the claims of a provider again with the prefix `jwt:`. Other accounts do not get these keys: their administrators can
/// register any provider, and could then take the name of any person in a bucket policy.
pub(super) fn with_jwt_keys(account: AccountId, mut keys: Tags) -> Tags {
    let arn = keys.iter().find(|(key, _)| key == PROVIDER_KEY).filter(|_| account == AccountId::MAIN);
    let Some((_, provider)) = arn.and_then(|(_, arn)| arn.split_once(":oidc-provider/")) else { return keys };
    // A share link stores all keys of the session that has made it.
    if keys.iter().any(|(key, _)| key == "jwt:sub") {
        return keys;
    }
    let renamed = |(key, value): &(String, String)| match key.strip_prefix(provider)?.strip_prefix(':')? {
        "aud" => None,
        "oaud" => Some((format!("{JWT}:aud"), value.clone())),
        name => Some((format!("{JWT}:{name}"), value.clone())),
    };
    let more: Tags = keys.iter().filter_map(renamed).collect();
    keys.extend(more);
    keys
}

/// Returns why a token is refused that says that it leaves a claim out, as those of Entra ID do with more than 200 groups. A Deny
/// on that claim would have no effect.
pub(super) fn refusal_of_omitted(claims: &Claims) -> Option<String> {
    let named = claims.all.get("_claim_names").and_then(|names| names.as_object());
    let named = named.into_iter().flat_map(|names| names.keys().map(String::as_str));
    let flagged = claims.all.contains_key("hasgroups").then_some("groups");
    let omitted: String =
        named.chain(flagged).find(|name| !claims.all.contains_key(*name))?.chars().take(64).collect();
    Some(format!(
        "The token leaves out the claim {omitted:?}, which policies may depend on. Let the provider send fewer values in it, or none."
    ))
}

/// Returns whether the account of a role has registered a provider for this issuer.
pub(super) async fn is_registered(service: &IamService, role_arn: &str, issuer: &str) -> Result<bool, Error> {
    let Some((account, _)) = assumable_role::parse_arn(role_arn) else { return Ok(false) };
    match find_provider(service, account, issuer).await {
        Err(error) if error.code == ErrorCode::InvalidIdentityToken => Ok(false),
        found => found.map(|_| true),
    }
}

fn deny(context: &RequestContext<'_>, action: &str, role: &str) -> Error {
    let code = ErrorCode::AccessDenied;
    context.entry(action, role).refused(code.as_str(), None);
    Error::with(code, format!("Not authorized to perform {action}"))
}

/// Returns the provider that the account has registered for the issuer of a token.
async fn find_provider(
    service: &IamService,
    account: AccountId,
    issuer: &str,
) -> Result<OidcProvider, Error> {
    let name = issuer.split_once("://").and_then(|(_, url)| Name::of_url(url));
    let found = match name {
        Some(name) => service.record::<OidcProvider>(&OidcProvider::KEY(account, &name)).await?,
        None => None,
    };
    found.filter(|provider| url_of(provider) == issuer).ok_or_else(|| {
        let message = format!("No OpenIDConnect provider found in your account for {issuer}");
        Error::with(ErrorCode::InvalidIdentityToken, message)
    })
}

/// Returns the account that answers for the address of a provider. By registering a provider with TLS itself, the main account lets
/// the others reach it in a private network.
async fn vouching_account(
    service: &IamService,
    account: AccountId,
    provider: &OidcProvider,
) -> Result<AccountId, Error> {
    if account == AccountId::MAIN || provider.is_plain {
        return Ok(account);
    }
    match find_provider(service, AccountId::MAIN, &url_of(provider)).await {
        Err(error) if error.code == ErrorCode::InvalidIdentityToken => Ok(account),
        found => found.map(|_| AccountId::MAIN),
    }
}

/// Verifies a token with the cached keys. If none of them has signed it, fetches the keys again: some providers
/// give a new key the id of the old one.
async fn verify(
    service: &IamService,
    account: AccountId,
    provider: &OidcProvider,
    token: &IdToken<'_>,
) -> Result<Claims, Error> {
    let account = vouching_account(service, account, provider).await?;
    let verify = async |freshness| {
        let keys = service.provider_keys.get(account, provider, freshness).await;
        let keys = keys.map_err(|_| Error::new(ErrorCode::IDPCommunicationError))?;
        Ok::<_, Error>(token.verify(&keys, &provider.client_ids, service.clock.now()))
    };
    match verify(KeyFreshness::Cached).await? {
        Err(IdTokenError::UnknownKey) => verify(KeyFreshness::Refreshed).await?,
        Err(IdTokenError::Signature) => {
            verify(KeyFreshness::Refreshed).await.unwrap_or(Err(IdTokenError::Signature))
        }
        result => result,
    }
    .map_err(token_error)
}

pub(super) fn token_error(error: IdTokenError) -> Error {
    let code = match error {
        IdTokenError::Expired => ErrorCode::ExpiredTokenException,
        _ => ErrorCode::InvalidIdentityToken,
    };
    Error::with(code, format!("The web identity token is not accepted: {error}"))
}

/// Session tags from a token
/// (<https://docs.aws.amazon.com/IAM/latest/UserGuide/id_session-tags.html#id_session-tags_adding-assume-role-idp>).
#[derive(Default)]
struct SessionTags {
    tags: Tags,
    transitive: Vec<String>,
}

/// The claim with the tags, as identity providers write it.
#[derive(Deserialize)]
struct TagsClaim {
    principal_tags: std::collections::BTreeMap<String, Value>,
    #[serde(default)]
    transitive_tag_keys: Vec<String>,
}

impl SessionTags {
    fn of(claims: &Claims) -> Result<Self, Error> {
        let Some(claim) = claims.all.get(TAGS_CLAIM) else { return Ok(Self::default()) };
        let invalid = || {
            Error::with(ErrorCode::InvalidIdentityToken, "The tags in the web identity token cannot be read.")
        };
        let claim = TagsClaim::deserialize(claim).map_err(|_| invalid())?;
        let text = |value: &Value| match value {
            Value::String(text) => Some(text.clone()),
            // Each tag has one value. Identity providers write it as a list with one element.
            Value::Array(list) if list.len() == 1 => list[0].as_str().map(str::to_owned),
            _ => None,
        };
        let tag = |(key, value): (String, Value)| text(&value).map(|value| (key, value)).ok_or_else(invalid);
        let tags = claim.principal_tags.into_iter().map(tag).collect::<Result<Tags, Error>>()?;
        Ok(Self { tags, transitive: claim.transitive_tag_keys })
    }
}

#[cfg(test)]
#[path = "web_identity_tests.rs"]
mod tests;
