//! Actions of STS for people of the directory and of the providers in the settings, as MinIO defines them. They need no
//! signature.

use super::parameters::Parameters;
use super::sts::session_policies;
use super::sts::session_seconds;
use super::sts::write_credentials;
use crate::auth::Secret;
use crate::iam::IamService;
use crate::iam::RequestContext;
use crate::iam::external::SessionRequest;
use crate::iam::external::directory;
use crate::iam::external::openid;
use crate::iam::external::openid::ClientTokens;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::xml::write::Writer;

/// An action of STS that only MinIO has.
#[derive(Clone, Copy)]
pub(super) enum MinioStsAction {
    LdapIdentity,
    ClientGrants,
}

impl MinioStsAction {
    pub(super) fn named(name: &str) -> Option<Self> {
        match name {
            "AssumeRoleWithLDAPIdentity" => Some(Self::LdapIdentity),
            "AssumeRoleWithClientGrants" => Some(Self::ClientGrants),
            _ => None,
        }
    }
}

/// Answers a request: writes the elements of its reply.
pub(super) async fn answer(
    action: MinioStsAction,
    service: &IamService,
    context: &RequestContext<'_>,
    parameters: &Parameters<'_>,
    xml: &mut Writer,
) -> Result<(), Error> {
    match action {
        MinioStsAction::LdapIdentity => {
            let login = parameters.required("LDAPUsername")?;
            let password = Secret::new(parameters.required("LDAPPassword")?.to_owned());
            let credentials =
                directory::assume(service, context, (login, &password), request(parameters)?).await?;
            write_credentials(xml, &credentials);
            Ok(())
        }
        MinioStsAction::ClientGrants => {
            let message = "This action needs an identity provider in the setting openid.config_url.";
            match with_token(service, context, parameters, ("Token", "SubjectFromToken"), xml).await? {
                true => Ok(()),
                false => Err(Error::with(ErrorCode::InvalidRequest, message)),
            }
        }
    }
}

/// Answers a request with a token, if it is for a provider in the settings. The pair names the parameter with the token,
/// and the element for its subject.
pub(super) async fn with_token(
    service: &IamService,
    context: &RequestContext<'_>,
    parameters: &Parameters<'_>,
    (token, subject): (&str, &str),
    xml: &mut Writer,
) -> Result<bool, Error> {
    let (id_token, access_token) = (parameters.required(token)?, parameters.text("WebIdentityAccessToken"));
    let (tokens, role) = (ClientTokens { id_token, access_token }, parameters.text("RoleArn"));
    let assumed = openid::assume(service, context, role, &tokens, request(parameters)?).await?;
    let Some((session, person)) = assumed else { return Ok(false) };
    // The SDKs of AWS always send it. The session has the name of the person's user.
    parameters.text("RoleSessionName");
    write_credentials(xml, &session.credentials);
    xml.text(subject, &person);
    Ok(true)
}

fn request(parameters: &Parameters<'_>) -> Result<SessionRequest, Error> {
    // MinIO can end all sessions with this label.
    parameters.reject_unsupported(&["TokenRevokeType"])?;
    Ok(SessionRequest { seconds: session_seconds(parameters)?, policies: session_policies(parameters)? })
}
