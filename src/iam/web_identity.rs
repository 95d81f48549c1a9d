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
    let mut keys = claims.condition_keys(&provider.url);
    keys.push((PROVIDER_KEY.to_owned(), provider.arn(role.account)));
    let conditions = ConditionKeys::tags(&tags).and("sts:RoleSessionName", Some(&*input.session));
    let conditions =
        keys.iter().fold(conditions, |conditions, (key, value)| conditions.and(key, Some(value)));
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

/// Verifies a token with the cached keys. If the token was signed with an unknown key, fetches the keys
/// again.
async fn verify(
    service: &IamService,
    account: AccountId,
    provider: &OidcProvider,
    token: &IdToken<'_>,
) -> Result<Claims, Error> {
    let verify = async |freshness| {
        let keys = service.provider_keys.get(account, provider, freshness).await;
        let keys = keys.map_err(|_| Error::new(ErrorCode::IDPCommunicationError))?;
        Ok::<_, Error>(token.verify(&keys, &provider.client_ids, service.clock.now()))
    };
    match verify(KeyFreshness::Cached).await? {
        Err(IdTokenError::UnknownKey) => verify(KeyFreshness::Refreshed).await?,
        result => result,
    }
    .map_err(token_error)
}

fn token_error(error: IdTokenError) -> Error {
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
