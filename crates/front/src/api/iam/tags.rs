//! Actions on tags, which users, roles, managed policies and identity providers can have.

use super::IamRequest;
use super::named_entity::NamedEntity;
use super::xml;
use crate::iam::entity::HasTags;
use crate::iam::tag;
use crate::s3::error::Error;

pub async fn tag<E: HasTags + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    tag::tag::<E>(request.call, &name, &request.parameters.tags()?).await
}

pub async fn untag<E: HasTags + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    tag::untag::<E>(request.call, &name, &request.parameters.list("TagKeys", "")?).await
}

pub async fn list<E: HasTags + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    let tags = tag::list::<E>(request.call, &name, &request.parameters.paging()?).await?;
    xml::page(request.xml, "Tags", &tags, xml::tag);
    Ok(())
}
