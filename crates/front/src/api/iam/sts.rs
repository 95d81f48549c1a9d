//! Actions of STS: temporary credentials, and the identity of the caller.

use super::IamRequest;
use super::action::StsAction;
use super::external_sign_in;
use super::parameters::Parameters;
use super::xml;
use crate::base::without_byte_order_mark;
use crate::iam::AssumedRole;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::RequestContext;
use crate::iam::assume_role;
use crate::iam::federation_token;
use crate::iam::own_session;
use crate::iam::session;
use crate::iam::session::SessionPolicies;
use crate::iam::session::TemporaryCredentials;
use crate::iam::web_identity;
use crate::s3::error::Error;
use crate::s3::xml::write::Writer;

/// Characters of the name of a federated user.
const FEDERATED_NAME_CHARS_MAX: usize = 32;

/// Parameters for features that this server does not have: MFA devices, and claims of additional identity providers.
const UNSUPPORTED: [&str; 3] = ["SerialNumber", "TokenCode", "ProvidedContexts"];

/// Answers a request: writes the elements of its reply. All actions except AssumeRoleWithWebIdentity must be signed.
pub async fn answer(
    action: StsAction,
    service: &IamService,
    context: &RequestContext<'_>,
    parameters: &Parameters<'_>,
    xml: &mut Writer,
) -> Result<(), Error> {
    let permission = format!("sts:{}", action.name());
    let call = || {
        let call = IamContext::new(service, context, &permission)?;
        parameters.reject_unsupported(&UNSUPPORTED)?;
        Ok::<_, Error>(call)
    };
    match action {
        StsAction::AssumeRole => assume_role(IamRequest { call: &call()?, parameters, xml }).await,
        StsAction::AssumeRoleWithWebIdentity => {
            assume_role_with_web_identity(service, context, parameters, xml).await
        }
        StsAction::GetCallerIdentity => {
            write_caller_identity(xml, &call()?);
            Ok(())
        }
        StsAction::GetFederationToken => {
            get_federation_token(IamRequest { call: &call()?, parameters, xml }).await
        }
        StsAction::GetSessionToken => get_session_token(IamRequest { call: &call()?, parameters, xml }).await,
    }
}

async fn assume_role(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    if own_session::is_meant(call, parameters.text("RoleArn")).await? {
        return assume_no_role(IamRequest { call, parameters, xml }).await;
    }
    let input = assume_role::AssumeRoleInput {
        role_arn: parameters.required("RoleArn")?.to_owned(),
        session: session_name(parameters)?,
        seconds: session_seconds(parameters)?,
        policies: session_policies(parameters)?,
        tags: parameters.tags()?,
        transitive_tags: parameters.list("TransitiveTagKeys", "")?,
        external_id: parameters.bounded("ExternalId", 1224)?.map(str::to_owned),
        source_identity: parameters
            .optional_name("SourceIdentity", Name::SHORT)?
            .map(|name| name.to_string()),
    };
    let source_identity = input.source_identity.clone();
    write_assumed_role(xml, &assume_role::assume(call, input).await?);
    xml.optional("SourceIdentity", source_identity.as_deref());
    Ok(())
}

/// Answers AssumeRole as MinIO does, with a session of the caller itself.
async fn assume_no_role(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    parameters.reject_unsupported(&["Tags", "TransitiveTagKeys", "SourceIdentity"])?;
    // Clients of AWS must send these for a role. Without one, they have no meaning.
    parameters.bounded("RoleSessionName", Name::SHORT)?;
    parameters.bounded("ExternalId", 1224)?;
    let credentials =
        own_session::issue(call, session_seconds(parameters)?, session_policies(parameters)?).await?;
    let (arn, id) = (call.caller().arn.clone(), call.caller().user_id());
    write_assumed_role(xml, &AssumedRole { credentials, arn, id });
    Ok(())
}

/// Answers AssumeRoleWithWebIdentity. The request contains a token that an identity provider has signed, and needs no signature
/// of its own.
async fn assume_role_with_web_identity(
    service: &IamService,
    context: &RequestContext<'_>,
    parameters: &Parameters<'_>,
    xml: &mut Writer,
) -> Result<(), Error> {
    // With this parameter, the token is an OAuth 2.0 access token and no JSON Web Token.
    parameters.reject_unsupported(&["ProviderId"])?;
    let names = ("WebIdentityToken", "SubjectFromWebIdentityToken");
    if Box::pin(external_sign_in::with_token(service, context, parameters, names, xml)).await? {
        return Ok(());
    }
    let input = web_identity::WebIdentityInput {
        role_arn: parameters.required("RoleArn")?.to_owned(),
        session: session_name(parameters)?,
        token: parameters.required("WebIdentityToken")?.to_owned(),
        seconds: session_seconds(parameters)?,
        policies: session_policies(parameters)?,
    };
    let output = web_identity::assume(service, context, input).await?;
    write_assumed_role(xml, &output.role);
    xml.text("SubjectFromWebIdentityToken", &output.subject).text("Audience", &output.audience);
    xml.text("Provider", &output.provider);
    Ok(())
}

async fn get_federation_token(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let input = federation_token::FederationTokenInput {
        name: parameters.new_name("Name", FEDERATED_NAME_CHARS_MAX)?,
        seconds: session_seconds(parameters)?,
        policies: session_policies(parameters)?,
        tags: parameters.tags()?,
    };
    let id = format!("{}:{}", call.account(), input.name);
    let (credentials, arn) = federation_token::issue(call, input).await?;
    write_credentials(xml, &credentials);
    xml::within(xml, "FederatedUser", |xml| {
        xml.text("FederatedUserId", &id).text("Arn", &arn);
    });
    Ok(())
}

async fn get_session_token(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    write_credentials(xml, &session::issue_for_caller(call, session_seconds(parameters)?).await?);
    Ok(())
}

fn session_name(parameters: &Parameters<'_>) -> Result<Name, Error> {
    parameters.new_name("RoleSessionName", Name::SHORT)
}

/// Returns the requested length of the session. The bounds depend on the action and the caller, so `iam` checks them.
pub(super) fn session_seconds(parameters: &Parameters<'_>) -> Result<Option<u32>, Error> {
    parameters.number("DurationSeconds", 0..=u32::MAX)
}

pub(super) fn session_policies(parameters: &Parameters<'_>) -> Result<SessionPolicies, Error> {
    let policy = parameters.text("Policy").map(without_byte_order_mark).map(str::to_owned);
    Ok(SessionPolicies { policy, policy_arns: parameters.list("PolicyArns", ".arn")? })
}

fn write_caller_identity(xml: &mut Writer, call: &IamContext<'_>) {
    let caller = call.caller();
    xml.text("Arn", &caller.arn).text("UserId", &caller.user_id());
    xml.text("Account", &caller.account.to_string());
}

fn write_assumed_role(xml: &mut Writer, role: &AssumedRole) {
    write_credentials(xml, &role.credentials);
    xml::within(xml, "AssumedRoleUser", |xml| {
        xml.text("AssumedRoleId", &role.id).text("Arn", &role.arn);
    });
}

pub(super) fn write_credentials(xml: &mut Writer, credentials: &TemporaryCredentials) {
    xml::within(xml, "Credentials", |xml| {
        xml.text("AccessKeyId", &credentials.access_key).text("SecretAccessKey", credentials.secret.expose());
        xml.text("SessionToken", &credentials.token).date("Expiration", credentials.expires);
    });
    xml.number("PackedPolicySize", credentials.packed_percent);
}
