//! Actions on managed policies attached to users, groups and roles, and on permissions boundaries.

use super::IamRequest;
use super::named_entity::NamedEntity;
use super::xml;
use crate::iam::attachment;
use crate::iam::boundary;
use crate::iam::entity::HasBoundary;
use crate::iam::entity::HasPolicies;
use crate::s3::error::Error;

pub async fn attach<E: HasPolicies + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    attachment::attach::<E>(request.call, &name, request.parameters.required("PolicyArn")?).await
}

pub async fn detach<E: HasPolicies + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    attachment::detach::<E>(request.call, &name, request.parameters.required("PolicyArn")?).await
}

pub async fn list<E: HasPolicies + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    let IamRequest { call, parameters, xml } = request;
    let arns = attachment::list::<E>(call, &name, &parameters.path_prefix()?, &parameters.paging()?).await?;
    xml::page(xml, "AttachedPolicies", &arns, |xml, arn| {
        xml.text("PolicyName", arn.rsplit('/').next().unwrap_or_default()).text("PolicyArn", arn);
    });
    Ok(())
}

pub async fn put_boundary<E: HasBoundary + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    boundary::put::<E>(request.call, &name, request.parameters.required("PermissionsBoundary")?).await
}

pub async fn delete_boundary<E: HasBoundary + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    boundary::delete::<E>(request.call, &E::name_in(&request)?).await
}
