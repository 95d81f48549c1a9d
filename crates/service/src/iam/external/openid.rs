//! Sign-in with a provider in the settings, as MinIO does it: a claim of the token or a setting names the policies, and no
//! role is needed. The server also redeems the codes of the console, so that the client secret stays here.

use std::collections::BTreeSet;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;
use serde::Serialize;
use serde_json::Value;
use sha1::Sha1;
use sha2::Digest as _;
use sha2::Sha256;

use super::IdentitySources;
use super::provider::OpenIdProvider;
use super::provider::unreachable;
use super::rights::FIXED_KEY;
use super::rights::POLICY_KEY;
use super::token_order::RightsChange;
use super::token_order::has_same_claims;
use super::user::NewSession;
use super::user::PersonFacts;
use super::user::PersonId;
use super::user::SECONDS_MAX;
use super::user::SessionRequest;
use super::user::SourceKind;
use super::user::refuse;
use crate::auth::Claims;
use crate::auth::IdToken;
use crate::base::Timestamp;
use crate::config::OpenIdPolicies;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::RequestContext;
use crate::iam::console_session;
use crate::iam::console_session::ConsoleSession;
use crate::iam::provider_keys::KeyFreshness;
use crate::iam::web_identity;
use crate::iam::web_identity::JWT;
use crate::iam::web_identity::token_error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::EntityPolicies;
use crate::store::records::ExternalUser;
use crate::store::records::Tags;

/// Claims that differ in each token. The row of a person does not have them, so that a sign-in need not write it.
const PASSING_CLAIMS: [&str; 13] = [
    "aio",
    "at_hash",
    "auth_time",
    "c_hash",
    "exp",
    "iat",
    "jti",
    "nbf",
    "nonce",
    "rh",
    "session_state",
    "sid",
    "uti",
];

/// Names in the claim with the policies. Each is looked up.
const NAMES_MAX: usize = 1000;

/// Shortest default session. A token is accepted for a moment after its end.
const SESSION_MIN: Duration = Duration::from_secs(60);

/// Tokens that a client has from the provider.
pub struct ClientTokens<'a> {
    pub id_token: &'a str,
    /// Token for the UserInfo endpoint.
    pub access_token: Option<&'a str>,
}

/// A button of the console.
#[derive(Serialize)]
pub struct ProviderButton<'a> {
    client_id: &'a str,
    label: &'a str,
}

/// The place to which the console sends the browser, with parameters.
#[derive(Serialize)]
pub struct AuthorizationPage {
    authorization_endpoint: String,
    scope: String,
    redirect_uri: Option<String>,
}

/// The answer that the browser has brought back from the provider.
#[derive(Deserialize)]
pub struct AuthorizationCode {
    /// `None` for the provider of `console.issuer`.
    client_id: Option<String>,
    code: String,
    /// The secret of PKCE (RFC 7636). Its challenge is also the nonce.
    verifier: String,
    redirect_uri: String,
}

/// Result of a redeemed code.
pub enum RedeemedCode {
    /// The person has signed in.
    Session(Box<ConsoleSession>),
    /// The page must assume `console.role` with this token.
    Token(String),
}

/// Returns the last part of the ARN by which clients choose a provider with a role policy. It is the same as on MinIO.
fn role_id(provider: &OpenIdProvider) -> String {
    URL_SAFE_NO_PAD.encode(Sha1::digest(&provider.settings.client_id))
}

impl IdentitySources {
    /// Returns client id and role ARN of the providers with a role policy.
    pub fn provider_roles(&self) -> impl Iterator<Item = (&str, String)> {
        let providers = self.providers.iter();
        let fixed =
            providers.filter(|provider| matches!(provider.settings.policies, OpenIdPolicies::Fixed(_)));
        fixed.map(|one| (one.settings.client_id.as_str(), format!("arn:minio:iam:::role/{}", role_id(one))))
    }
}

impl IamService {
    /// Returns the buttons of the console.
    #[doc(hidden)]
    pub fn provider_buttons(&self) -> Vec<ProviderButton<'_>> {
        let all = self.sources.providers.iter().map(|provider| &provider.settings);
        all.map(|one| ProviderButton { client_id: &one.client_id, label: &one.display_name }).collect()
    }

    /// Returns whether the server redeems the codes of the provider in `console.issuer`.
    #[doc(hidden)]
    pub const fn has_console_secret(&self) -> bool {
        self.sources.console.is_some()
    }

    /// Returns the reasons why the people of some providers in the settings cannot sign in.
    pub(in crate::iam) async fn check_configured_providers(&self) -> Vec<String> {
        let mut reasons = Vec::new();
        for provider in self.sources.providers.iter().chain(&self.sources.console) {
            match provider.documents(self.clock.now(), KeyFreshness::Cached).await {
                Ok(documents) => reasons.extend(documents.unusable_issuer()),
                Err(reason) => reasons.push(reason),
            }
        }
        reasons
    }

    /// Returns the provider of a button of the console.
    fn provider_with(&self, client_id: Option<&str>) -> Result<&OpenIdProvider, Error> {
        let found = match client_id {
            Some(id) => self.sources.providers.iter().find(|provider| provider.settings.client_id == id),
            None => self.sources.console.as_ref(),
        };
        found.ok_or_else(|| {
            Error::with(ErrorCode::InvalidRequest, "This server has no such identity provider.")
        })
    }
}

/// AssumeRoleWithWebIdentity with a provider in the settings. Returns the session and the subject of the token, or `None` if
/// the request is for a role of IAM.
///
/// The SDKs of AWS always send a role. So any ARN stands for the provider with a policy claim, unless IAM knows the issuer.
pub async fn assume(
    service: &IamService,
    context: &RequestContext<'_>,
    role: Option<&str>,
    tokens: &ClientTokens<'_>,
    request: SessionRequest,
) -> Result<Option<(ConsoleSession, String)>, Error> {
    let providers = &service.sources.providers;
    if providers.is_empty() {
        return Ok(None);
    }
    let token = IdToken::parse(tokens.id_token).map_err(token_error)?;
    if let Some(role) = role
        && web_identity::is_registered(service, role, token.issuer()).await?
    {
        return Ok(None);
    }
    let id = role.and_then(|arn| arn.strip_prefix("arn:minio:iam:")?.split_once(":role/")).map(|(_, id)| id);
    // Older releases of MinIO have a prefix.
    let id = id.map(|id| id.strip_prefix("idmp-").unwrap_or(id));
    let by_role = providers.iter().find(|provider| id == Some(role_id(provider).as_str()));
    let by_claim =
        providers.iter().find(|provider| matches!(provider.settings.policies, OpenIdPolicies::Claim(_)));
    let Some(provider) = by_role.or(by_claim) else {
        if role.is_some_and(|arn| arn.starts_with("arn:aws:iam:")) {
            return Ok(None);
        }
        let message =
            "RoleArn must name a provider with a role policy. The server logs these ARNs when it starts.";
        return Err(Error::with(ErrorCode::ValidationError, message));
    };
    request.check()?;
    let claims = verified_claims(service, provider, &token, tokens.access_token).await?;
    let expires =
        Timestamp::from_secs(claims.all.get("exp").and_then(Value::as_f64).unwrap_or(0.0).min(1e12) as u64);
    let length =
        expires.since(service.clock.now()).clamp(SESSION_MIN, Duration::from_secs(SECONDS_MAX.into()));
    let session = start_session(service, context, provider, &claims, (request, length)).await?;
    Ok(Some((session, claims.subject)))
}

async fn verified_claims(
    service: &IamService,
    provider: &OpenIdProvider,
    token: &IdToken<'_>,
    access_token: Option<&str>,
) -> Result<Claims, Error> {
    let now = service.clock.now();
    let mut claims = Box::pin(provider.verify(token, now)).await?;
    if provider.settings.reads_userinfo {
        Box::pin(provider.add_userinfo(&mut claims, access_token, now)).await?;
    }
    Ok(claims)
}

/// Records the person in a verified token, and starts a session.
async fn start_session(
    service: &IamService,
    context: &RequestContext<'_>,
    provider: &OpenIdProvider,
    claims: &Claims,
    (request, default_length): (SessionRequest, Duration),
) -> Result<ConsoleSession, Error> {
    let text = |name: &str| claims.all.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
    let name = text("preferred_username").or(text("email")).unwrap_or(&claims.subject);
    let id = serde_json::json!([text("iss"), provider.settings.client_id, claims.subject]);
    let person = PersonId::new(SourceKind::Provider, &id.to_string());
    let refuse_revoked = async || match Box::pin(service.is_revoked_token(&person, claims)).await? {
        true => Err(refuse(
            context,
            name,
            "The user was revoked after this token was issued. Get a new token.".to_owned(),
        )),
        false => Ok(()),
    };
    refuse_revoked().await?;
    let mut keys = claims.condition_keys(JWT);
    let is_passing = |key: &str| key.split_once(':').is_some_and(|(_, name)| PASSING_CLAIMS.contains(&name));
    let mut lasting: Tags = keys.iter().filter(|(key, _)| !is_passing(key)).cloned().collect();
    let before = service.record::<ExternalUser>(&person.key()).await?;
    let has_other_groups = match &before {
        Some(before) => Box::pin(service.carry_over_groups(before, claims, &mut lasting)).await?,
        None => false,
    };
    let last_change = RightsChange::of(before.as_ref(), service.clock.now());
    let newer = before.as_ref().filter(|_| last_change.is_after(claims));
    if has_other_groups && newer.is_some() {
        return Err(refuse(context, name, "A newer token had other groups. Get a new token.".to_owned()));
    }
    let (policies, refusal) = policies_for(service, provider, claims, &lasting).await?;
    let is_change = has_other_groups
        || before
            .as_ref()
            .is_none_or(|before| before.policies != policies || !has_same_claims(&before.claims, &lasting));
    lasting.extend(last_change.claim(claims, is_change));
    // An outdated token gives its policies to its own session, but not to the person's access keys and links.
    let (lasting, stored) =
        newer.map_or((lasting, policies.clone()), |row| (row.claims.clone(), row.policies.clone()));
    let display_name = text("name").unwrap_or_default().to_owned();
    let facts = PersonFacts {
        source: provider.source(),
        display_name,
        claims: lasting,
        policies: stored,
        is_gone: false,
    };
    if let Some(message) = refusal {
        // The access keys of a person who has lost all policies must lose them too.
        if service.user_of(&person).await?.is_some() {
            service.record_sign_in((&person, name), &facts, before.as_ref(), false).await?;
        }
        return Err(refuse(context, name, message));
    }
    let user = service.record_sign_in((&person, name), &facts, before.as_ref(), true).await?;
    keys.push((FIXED_KEY.to_owned(), String::new()));
    keys.extend(policies.into_iter().map(|policy| (POLICY_KEY.to_owned(), policy)));
    let new = NewSession { action: "sts:AssumeRoleWithWebIdentity", request, default_length, claims: keys };
    let session = service.start_external_session(context, &user, Some(new)).await?;
    // A revocation since the first check has not ended this session.
    refuse_revoked().await.map(|()| session)
}

/// Returns the names in a token that are names of policies, and the reason if the person gets neither a policy nor a team
/// folder. `keys` are the claims as condition keys.
async fn policies_for(
    service: &IamService,
    provider: &OpenIdProvider,
    claims: &Claims,
    keys: &Tags,
) -> Result<(Vec<String>, Option<String>), Error> {
    if let Some(refusal) = web_identity::refusal_of_omitted(claims) {
        return Ok((Vec::new(), Some(refusal)));
    }
    let exists = async |name: &str| service.add_named_policy(name, &mut EntityPolicies::default()).await;
    let claim = match &provider.settings.policies {
        OpenIdPolicies::Claim(claim) => claim,
        OpenIdPolicies::Fixed(names) => {
            for name in names {
                // The missing policy could be the one that denies something.
                if !exists(name).await? {
                    return Ok((Vec::new(), Some(format!("The role policy {name} does not exist."))));
                }
            }
            return Ok((Vec::new(), None));
        }
    };
    let names: BTreeSet<&str> =
        claims.texts(claim).into_iter().flat_map(|text| text.split(',')).map(str::trim).collect();
    if names.len() > NAMES_MAX {
        return Ok((Vec::new(), Some(format!("The claim {claim} has more than {NAMES_MAX} names."))));
    }
    let mut policies = Vec::new();
    for name in &names {
        if exists(name).await? {
            policies.push((*name).to_owned());
        }
    }
    let is_refused = policies.is_empty()
        && !service.has_access_by_groups(&service.provider_groups(&provider.source(), keys).await?).await?;
    let refusal = is_refused.then(|| match names.is_empty() {
        true => format!("The token has no claim {claim} with the names of policies."),
        false => {
            let shown =
                Vec::from_iter(names.iter().take(10).map(|name| name.chars().take(64).collect::<String>()));
            format!("No name in the claim {claim} of the token is the name of a policy. It has {shown:?}.")
        }
    });
    Ok((policies, refusal))
}

/// Returns where the console must send the browser.
pub async fn authorization_page(service: &IamService, client_id: &str) -> Result<AuthorizationPage, Error> {
    let provider = service.provider_with(Some(client_id))?;
    let (settings, documents) = (&provider.settings, Box::pin(provider.current(service.clock.now())).await?);
    let endpoint = documents.metadata.authorization_endpoint.clone();
    let endpoint = endpoint.filter(|url| url.starts_with("https://") || url.starts_with("http://"));
    let mut scopes: BTreeSet<&str> = settings.scopes.iter().map(String::as_str).collect();
    if scopes.is_empty() {
        let claim = if let OpenIdPolicies::Claim(claim) = &settings.policies { claim.as_str() } else { "" };
        let is_wanted = |scope: &&str| ["profile", "email", "groups", claim].contains(scope);
        match &documents.metadata.scopes_supported {
            Some(all) => scopes.extend(all.iter().map(String::as_str).filter(is_wanted)),
            None => scopes.extend(["profile", "email"]),
        }
    }
    scopes.insert("openid");
    Ok(AuthorizationPage {
        authorization_endpoint: endpoint
            .ok_or_else(|| unreachable("the provider has no authorization endpoint"))?,
        scope: scopes.into_iter().collect::<Vec<_>>().join(" "),
        redirect_uri: settings.redirect_uri.clone(),
    })
}

/// Redeems a code that the provider has given to the browser.
pub async fn redeem(
    service: &IamService,
    context: &RequestContext<'_>,
    answer: &AuthorizationCode,
) -> Result<RedeemedCode, Error> {
    let provider = service.provider_with(answer.client_id.as_deref())?;
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", &answer.code),
        ("code_verifier", &answer.verifier),
        ("redirect_uri", &answer.redirect_uri),
    ];
    let tokens = Box::pin(provider.redeem(&fields, service.clock.now())).await?;
    let token = IdToken::parse(&tokens.id_token).map_err(token_error)?;
    let claims = verified_claims(service, provider, &token, tokens.access_token.as_deref()).await?;
    // This makes a stolen code useless, also with providers that ignore PKCE.
    if claims.texts("nonce") != [URL_SAFE_NO_PAD.encode(Sha256::digest(&answer.verifier))] {
        return Err(Error::with(ErrorCode::InvalidIdentityToken, "The code belongs to another sign-in."));
    }
    if answer.client_id.is_none() {
        return Ok(RedeemedCode::Token(tokens.id_token));
    }
    let length = (SessionRequest::default(), console_session::SESSION);
    Ok(RedeemedCode::Session(Box::new(start_session(service, context, provider, &claims, length).await?)))
}
