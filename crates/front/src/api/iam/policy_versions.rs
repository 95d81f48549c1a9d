//! Actions on versions of managed policies.

use super::IamRequest;
use super::named_entity::NamedEntity as _;
use super::parameters::Parameters;
use super::parameters::invalid;
use super::xml;
use crate::iam::Page;
use crate::iam::policy_version;
use crate::s3::error::Error;
use crate::store::records::ManagedPolicy;

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    let is_default = request.parameters.flag("SetAsDefault")?;
    let document = request.parameters.policy("PolicyDocument")?;
    let policy = ManagedPolicy::name_in(&request)?;
    let version = policy_version::create(request.call, &policy, document, is_default).await?;
    xml::within(request.xml, "PolicyVersion", |xml| xml::version(xml, &version, is_default));
    Ok(())
}

pub async fn get(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let arn = parameters.required("PolicyArn")?;
    let (version, is_default) = policy_version::get(call, arn, number(parameters)?).await?;
    xml::within(xml, "PolicyVersion", |xml| xml::version(xml, &version, is_default));
    Ok(())
}

pub async fn list(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let policy = policy_version::list(call, parameters.required("PolicyArn")?).await?;
    let newest_first = policy.versions.into_iter().rev().collect();
    xml::page(xml, "Versions", &Page::of(newest_first, &parameters.paging()?), |xml, version| {
        xml::version(xml, version, version.number == policy.default_version);
    });
    Ok(())
}

pub async fn set_default(request: IamRequest<'_>) -> Result<(), Error> {
    let policy = ManagedPolicy::name_in(&request)?;
    policy_version::set_default(request.call, &policy, number(request.parameters)?).await
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    let policy = ManagedPolicy::name_in(&request)?;
    policy_version::delete(request.call, &policy, number(request.parameters)?).await
}

/// Returns the number in a `VersionId` such as `v1`.
fn number(parameters: &Parameters<'_>) -> Result<u32, Error> {
    let text = parameters.required("VersionId")?;
    let number = text.strip_prefix('v').and_then(|number| number.parse().ok());
    number.ok_or_else(|| invalid("VersionId", Some(text), "Member must match v[1-9][0-9]*"))
}
