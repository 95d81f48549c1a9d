//! GetFederationToken: temporary credentials for a federated user, who is known only to the caller. The user
//! has the caller's permissions, limited by the session policies
//! (<https://docs.aws.amazon.com/STS/latest/APIReference/API_GetFederationToken.html>).

use super::Error;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::name::Name;
use super::session;
use super::session::SessionPolicies;
use super::session::TemporaryCredentials;
use super::tag;
use crate::auth::SessionSource;
use crate::store::records::Tags;

/// Input of GetFederationToken.
#[derive(Debug, Clone)]
pub struct FederationTokenInput {
    /// Name of the federated user.
    pub name: Name,
    /// Length of the session in seconds. `None` means 12 hours.
    pub seconds: Option<u32>,
    /// Session policies, which limit the permissions of the caller. Without any, nothing is allowed.
    pub policies: SessionPolicies,
    /// Tags of the session.
    pub tags: Tags,
}

/// GetFederationToken. Returns the credentials, and the ARN of the federated user.
pub async fn issue(
    call: &IamContext<'_>,
    input: FederationTokenInput,
) -> Result<(TemporaryCredentials, String), Error> {
    call.require_long_term_credentials()?;
    tag::check(&input.tags)?;
    let arn = format!("arn:aws:sts::{}:federated-user/{}", call.account, input.name);
    call.authorize(&arn, &[], &ConditionKeys::tags(&input.tags))?;
    input.policies.check(call.service, call.account).await?;
    let source =
        SessionSource::Federated { name: input.name.to_string(), access_key: call.caller.access_key.clone() };
    let expires = call.session_expiry(call.session_seconds(input.seconds)?).await?;
    let mut session = session::new(call.service, call.account, source, expires, input.policies);
    session.tags = input.tags;
    Ok((session::issue(call.service, session, call.lineage())?, arn))
}
