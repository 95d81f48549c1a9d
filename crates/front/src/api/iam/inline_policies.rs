//! Actions on inline policies of users, groups and roles.

use super::IamRequest;
use super::named_entity::NamedEntity;
use super::xml;
use crate::auth::sign::encoded;
use crate::iam::Name;
use crate::iam::entity::HasPolicies;
use crate::iam::inline;
use crate::s3::error::Error;

pub async fn put<E: HasPolicies + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    let policy = request.parameters.new_name("PolicyName", Name::LONG)?;
    inline::put::<E>(request.call, &name, &policy, request.parameters.policy("PolicyDocument")?).await
}

pub async fn get<E: HasPolicies + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    let policy = request.parameters.name("PolicyName")?;
    let document = inline::get::<E>(request.call, &name, &policy).await?;
    let xml = request.xml.text(E::PARAMETER, &name);
    xml.text("PolicyName", &policy).text("PolicyDocument", &encoded(&document));
    Ok(())
}

pub async fn delete<E: HasPolicies + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    inline::delete::<E>(request.call, &name, &request.parameters.name("PolicyName")?).await
}

pub async fn list<E: HasPolicies + NamedEntity>(request: IamRequest<'_>) -> Result<(), Error> {
    let name = E::name_in(&request)?;
    let names = inline::list::<E>(request.call, &name, &request.parameters.paging()?).await?;
    xml::page(request.xml, "PolicyNames", &names, xml::text);
    Ok(())
}
