//! Actions on roles.

use std::ops::RangeInclusive;

use super::IamRequest;
use super::parameters::DESCRIPTION_CHARS_MAX;
use super::xml;
use crate::iam::Name;
use crate::iam::role;
use crate::s3::error::Error;

/// Values that `MaxSessionDuration` can have, in seconds. The first is the default.
const SESSION_SECONDS: RangeInclusive<u32> = 3600..=43_200;

/// Parameters for sessions in the console of AWS.
pub(super) const SIGN_IN: [&str; 2] = ["MaxSigninSessionDuration", "ResetMaxSigninSessionDuration"];

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    parameters.reject_unsupported(&SIGN_IN)?;
    let new = role::CreateRoleInput {
        name: parameters.new_name("RoleName", Name::SHORT)?,
        path: parameters.path("Path")?.unwrap_or_default(),
        description: parameters.bounded("Description", DESCRIPTION_CHARS_MAX)?.unwrap_or_default().to_owned(),
        trust: parameters.policy("AssumeRolePolicyDocument")?.to_owned(),
        session_seconds_max: parameters
            .number("MaxSessionDuration", SESSION_SECONDS)?
            .unwrap_or(*SESSION_SECONDS.start()),
        boundary: parameters.text("PermissionsBoundary").map(str::to_owned),
        tags: parameters.tags()?,
    };
    let role = role::create(call, &new).await?;
    xml::within(xml, "Role", |xml| xml::role(xml, call.account(), &role));
    Ok(())
}

pub async fn get(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let role = role::get(call, &parameters.name("RoleName")?).await?;
    xml::within(xml, "Role", |xml| xml::role(xml, call.account(), &role));
    Ok(())
}

pub async fn list(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let roles = role::list(call, &parameters.path_prefix()?, &parameters.paging()?).await?;
    xml::page(xml, "Roles", &roles, |xml, role| xml::role(xml, call.account(), role));
    Ok(())
}

pub async fn update(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, .. } = request;
    parameters.reject_unsupported(&SIGN_IN)?;
    let name = parameters.name("RoleName")?;
    let description = parameters.bounded("Description", DESCRIPTION_CHARS_MAX)?;
    let session_seconds_max = parameters.number("MaxSessionDuration", SESSION_SECONDS)?;
    role::update(call, &name, description, session_seconds_max).await?;
    Ok(())
}

pub async fn update_description(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let name = parameters.name("RoleName")?;
    let description = parameters.bounded("Description", DESCRIPTION_CHARS_MAX)?;
    let role = role::update(call, &name, description, None).await?;
    xml::within(xml, "Role", |xml| xml::role(xml, call.account(), &role));
    Ok(())
}

pub async fn update_trust_policy(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, .. } = request;
    role::update_trust(call, &parameters.name("RoleName")?, parameters.policy("PolicyDocument")?).await
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    role::delete(request.call, &request.parameters.name("RoleName")?).await
}
