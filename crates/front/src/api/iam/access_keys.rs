//! Actions on access keys.

use super::IamRequest;
use super::parameters::invalid;
use super::xml;
use crate::iam::Page;
use crate::iam::access_key;
use crate::iam::access_key::TargetUser;
use crate::s3::error::Error;
use crate::store::records::AccessKeyOwner;

/// Returns the user that owns the key: the caller if the request names no user.
fn owner(request: &IamRequest<'_>) -> Result<TargetUser, Error> {
    TargetUser::named_or_caller(request.parameters.user_name()?, request.call)
}

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    let new = access_key::CreateAccessKeyInput::default();
    let created = access_key::create(request.call, &owner(&request)?, &new).await?;
    let secret = Some(created.secret.expose());
    xml::within(request.xml, "AccessKey", |xml| xml::access_key(xml, &created.key, secret));
    Ok(())
}

pub async fn list(request: IamRequest<'_>) -> Result<(), Error> {
    let keys = access_key::list(request.call, &owner(&request)?).await?;
    let keys = Page::of(keys, &request.parameters.paging()?);
    xml::page(request.xml, "AccessKeyMetadata", &keys, |xml, key| xml::access_key(xml, key, None));
    Ok(())
}

pub async fn update(request: IamRequest<'_>) -> Result<(), Error> {
    let is_active = match request.parameters.required("Status")? {
        "Active" => true,
        "Inactive" => false,
        other => return Err(invalid("Status", Some(other), "Member must be Active or Inactive")),
    };
    let owner = owner(&request)?;
    access_key::update(request.call, &owner, request.parameters.required("AccessKeyId")?, is_active).await?;
    Ok(())
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    let owner = owner(&request)?;
    access_key::delete(request.call, &owner, request.parameters.required("AccessKeyId")?).await
}

pub async fn last_used(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let (owner, last) = access_key::last_used(call, parameters.required("AccessKeyId")?).await?;
    if let AccessKeyOwner::User(name) = &owner {
        xml.text("UserName", name);
    }
    xml::within(xml, "AccessKeyLastUsed", |xml| match &last {
        Some(last) => {
            xml.date("LastUsedDate", last.at).text("ServiceName", &last.service).text("Region", &last.region);
        }
        None => {
            xml.text("ServiceName", "N/A").text("Region", "N/A");
        }
    });
    Ok(())
}
