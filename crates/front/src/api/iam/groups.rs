//! Actions on groups and their members.

use super::IamRequest;
use super::xml;
use crate::iam::Name;
use crate::iam::group;
use crate::s3::error::Error;

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let name = parameters.new_name("GroupName", Name::LONG)?;
    let path = parameters.path("Path")?.unwrap_or_default();
    let group = group::create(call, &name, &path).await?;
    xml::within(xml, "Group", |xml| xml::group(xml, call.account(), &group));
    Ok(())
}

pub async fn get(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let (group, users) = group::get(call, &parameters.name("GroupName")?, &parameters.paging()?).await?;
    xml::within(xml, "Group", |xml| xml::group(xml, call.account(), &group));
    xml::page(xml, "Users", &users, |xml, user| xml::user(xml, call.account(), user));
    Ok(())
}

pub async fn list(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let groups = group::list(call, &parameters.path_prefix()?, &parameters.paging()?).await?;
    xml::page(xml, "Groups", &groups, |xml, group| xml::group(xml, call.account(), group));
    Ok(())
}

pub async fn list_for_user(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let groups = group::list_for_user(call, &parameters.name("UserName")?, &parameters.paging()?).await?;
    xml::page(xml, "Groups", &groups, |xml, group| xml::group(xml, call.account(), group));
    Ok(())
}

pub async fn update(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, .. } = request;
    let new_name = parameters.optional_name("NewGroupName", Name::LONG)?;
    let new_path = parameters.path("NewPath")?;
    group::update(call, &parameters.name("GroupName")?, new_name.as_ref(), new_path.as_ref()).await
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    group::delete(request.call, &request.parameters.name("GroupName")?).await
}

pub async fn add_user(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, .. } = request;
    group::add_user(call, &parameters.name("GroupName")?, &parameters.name("UserName")?).await
}

pub async fn remove_user(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, .. } = request;
    group::remove_user(call, &parameters.name("GroupName")?, &parameters.name("UserName")?).await
}
