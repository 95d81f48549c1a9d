//! OpenID Connect identity providers. Roles can trust their tokens
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_create_oidc.html>).

use super::Error;
use super::IamService;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::document::limit_exceeded;
use super::entity::Entity;
use super::entity::arn;
use super::name::Name;
use super::tag;
use crate::base::AccountId;
use crate::s3::error_code::ErrorCode;
use crate::store::records::OidcProvider;
use crate::store::records::Tags;

/// Identity providers of one account.
const PROVIDERS_MAX: usize = 100;
/// Client ids (audiences) of one provider.
const CLIENT_IDS_MAX: usize = 100;
/// Certificate thumbprints of one provider.
const THUMBPRINTS_MAX: usize = 5;

/// Input of CreateOpenIDConnectProvider.
#[derive(Debug, Clone)]
pub struct CreateProviderInput {
    /// URL of the provider, with scheme. It is the issuer in its tokens.
    pub url: String,
    /// Accepted audiences of tokens.
    pub client_ids: Vec<String>,
    /// SHA-1 fingerprints of certificates.
    pub thumbprints: Vec<String>,
    /// Tags.
    pub tags: Tags,
}

impl IamService {
    /// Checks whether the next tokens of the main account's identity providers can be verified. Providers
    /// of IAM that no token has named since the start are not contacted.
    ///
    /// # Errors
    /// The reasons why the keys of some providers cannot be read.
    pub async fn check_providers(&self) -> Result<(), String> {
        let prefix = OidcProvider::ALL(AccountId::MAIN);
        let providers = self.store.identities().scan::<OidcProvider>(prefix, None, PROVIDERS_MAX).await;
        let mut reasons = self.check_configured_providers().await;
        for (_, provider) in providers.map_err(|error| error.to_string())? {
            reasons.extend(self.provider_keys.check(&provider.record).await.err());
        }
        if reasons.is_empty() { Ok(()) } else { Err(reasons.join("; ")) }
    }
}

/// CreateOpenIDConnectProvider. Returns the ARN. The provider is contacted only when the first token arrives.
pub async fn create(call: &IamContext<'_>, new: &CreateProviderInput) -> Result<String, Error> {
    call.require_unlimited_key().await?;
    tag::check(&new.tags)?;
    check_lists(&new.client_ids, &new.thumbprints)?;
    let (name, is_plain) = parse_url(&new.url)?;
    let provider = OidcProvider {
        url: name.to_string(),
        is_plain,
        client_ids: new.client_ids.clone(),
        thumbprints: new.thumbprints.clone(),
        created: call.service.clock.now(),
        tags: new.tags.clone(),
    };
    call.change(async |transaction| {
        transaction.authorize_with(provider.arn(call.account), &[], &ConditionKeys::tags(&new.tags))?;
        if transaction.read::<OidcProvider>(OidcProvider::KEY(call.account, &name)).await?.is_some() {
            let message = format!("Provider with url {} already exists.", new.url);
            return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
        }
        let all = transaction.scan::<OidcProvider>(OidcProvider::ALL(call.account), PROVIDERS_MAX).await?;
        if all.len() >= PROVIDERS_MAX {
            return Err(limit_exceeded("OpenIdConnectProviders", PROVIDERS_MAX));
        }
        transaction.put(&provider);
        Ok(provider.arn(call.account))
    })
    .await
}

/// Prefixes of condition keys that this server sets. The condition keys of a provider start with its name, so
/// no provider can have one of these names.
const SERVICES: [&str; 7] = ["aws", "holdall", "iam", "jwt", "ldap", "s3", "sts"];

/// Returns the name of the provider with this URL, and whether it is contacted without TLS. A slash at the
/// end belongs to the name, as it belongs to the issuer in tokens.
fn parse_url(url: &str) -> Result<(Name, bool), Error> {
    let (rest, is_plain) = match (url.strip_prefix("https://"), url.strip_prefix("http://")) {
        (Some(rest), _) => (rest, false),
        (_, Some(rest)) => (rest, true),
        _ => return Err(invalid("Invalid Open ID Connect Provider URL: it must begin with https://")),
    };
    let is_place = !rest.starts_with('/')
        && !rest.contains(['?', '#', '@', '\\', '"', '<', '>'])
        && !SERVICES.iter().any(|service| rest.eq_ignore_ascii_case(service));
    let name = Name::of_url(rest).filter(|_| is_place);
    let name = name.ok_or_else(|| invalid("Invalid Open ID Connect Provider URL: host and path alone"))?;
    Ok((name, is_plain))
}

fn check_lists(client_ids: &[String], thumbprints: &[String]) -> Result<(), Error> {
    if client_ids.len() > CLIENT_IDS_MAX {
        return Err(limit_exceeded("ClientIdsPerOpenIdConnectProvider", CLIENT_IDS_MAX));
    }
    if client_ids.iter().any(|id| id.is_empty() || id.len() > 255) {
        return Err(invalid("A client id has 1 to 255 characters."));
    }
    if thumbprints.len() > THUMBPRINTS_MAX {
        return Err(invalid("Thumbprint list must contain fewer than 5 entries."));
    }
    if thumbprints
        .iter()
        .any(|print| print.len() != 40 || !print.bytes().all(|byte| byte.is_ascii_alphanumeric()))
    {
        return Err(invalid("A thumbprint is the SHA-1 of a certificate: 40 hexadecimal digits."));
    }
    Ok(())
}

/// GetOpenIDConnectProvider.
pub async fn get(call: &IamContext<'_>, name: &Name) -> Result<OidcProvider, Error> {
    call.begin().find(name).await
}

/// ListOpenIDConnectProviders. Returns ARNs.
pub async fn list(call: &IamContext<'_>) -> Result<Vec<String>, Error> {
    let mut transaction = call.begin();
    transaction.authorize(arn(call.account, OidcProvider::KIND, "/", "*"))?;
    let all = transaction.scan::<OidcProvider>(OidcProvider::ALL(call.account), PROVIDERS_MAX).await?;
    Ok(all.iter().map(|(_, provider)| provider.arn(call.account)).collect())
}

/// DeleteOpenIDConnectProvider.
pub async fn delete(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        transaction.find::<OidcProvider>(name).await?;
        transaction.delete(OidcProvider::KEY(call.account, name));
        Ok(())
    })
    .await
}

/// AddClientIDToOpenIDConnectProvider. No change if the provider already has the client id.
pub async fn add_client_id(call: &IamContext<'_>, name: &Name, id: &str) -> Result<(), Error> {
    call.require_unlimited_key().await?;
    edit(call, name, |provider| {
        if !provider.client_ids.iter().any(|known| known == id) {
            provider.client_ids.push(id.to_owned());
        }
    })
    .await
}

/// RemoveClientIDFromOpenIDConnectProvider. No change if the provider does not have the client id.
pub async fn remove_client_id(call: &IamContext<'_>, name: &Name, id: &str) -> Result<(), Error> {
    edit(call, name, |provider| provider.client_ids.retain(|known| known != id)).await
}

/// UpdateOpenIDConnectProviderThumbprint.
pub async fn set_thumbprints(
    call: &IamContext<'_>,
    name: &Name,
    thumbprints: &[String],
) -> Result<(), Error> {
    edit(call, name, |provider| provider.thumbprints = thumbprints.to_vec()).await
}

async fn edit(call: &IamContext<'_>, name: &Name, edit: impl Fn(&mut OidcProvider)) -> Result<(), Error> {
    call.edit(name, |provider: &mut OidcProvider| {
        edit(provider);
        check_lists(&provider.client_ids, &provider.thumbprints)
    })
    .await
}

/// Returns the name of a provider of this account from its ARN.
pub fn name_in_arn(account: AccountId, text: &str) -> Result<Name, Error> {
    let url = text.strip_prefix(&arn(account, OidcProvider::KIND, "/", "")).and_then(Name::of_url);
    url.ok_or_else(|| {
        let message = format!("OpenIDConnect Provider not found for arn {text}");
        Error::with(ErrorCode::NoSuchEntity, message)
    })
}

fn invalid(message: &'static str) -> Error {
    Error::with(ErrorCode::InvalidInput, message)
}

#[cfg(test)]
#[path = "oidc_provider_tests.rs"]
mod tests;
