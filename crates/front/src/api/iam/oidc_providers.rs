//! Actions on OpenID Connect identity providers.

use super::IamRequest;
use super::named_entity::NamedEntity as _;
use super::xml;
use crate::iam::oidc_provider as provider;
use crate::s3::error::Error;
use crate::store::records::OidcProvider;

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    parameters.reject_unsupported(&["ContextProvider", "IdentityCenterInstanceArn"])?;
    let new = provider::CreateProviderInput {
        url: parameters.required("Url")?.to_owned(),
        client_ids: parameters.list("ClientIDList", "")?,
        thumbprints: parameters.list("ThumbprintList", "")?,
        tags: parameters.tags()?,
    };
    xml.text("OpenIDConnectProviderArn", &provider::create(call, &new).await?);
    xml::list(xml, "Tags", &new.tags, xml::tag);
    Ok(())
}

pub async fn get(request: IamRequest<'_>) -> Result<(), Error> {
    let found = provider::get(request.call, &OidcProvider::name_in(&request)?).await?;
    let xml = request.xml;
    // AWS omits the scheme, because it is always https there.
    let scheme = if found.is_plain { "http://" } else { "" };
    xml.text("Url", &format!("{scheme}{}", found.url));
    xml::list(xml, "ClientIDList", &found.client_ids, xml::text);
    xml::list(xml, "ThumbprintList", &found.thumbprints, xml::text);
    xml.date("CreateDate", found.created);
    xml::list(xml, "Tags", &found.tags, xml::tag);
    Ok(())
}

pub async fn list(request: IamRequest<'_>) -> Result<(), Error> {
    let arns = provider::list(request.call).await?;
    xml::list(request.xml, "OpenIDConnectProviderList", &arns, |xml, arn| {
        xml.text("Arn", arn);
    });
    Ok(())
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    provider::delete(request.call, &OidcProvider::name_in(&request)?).await
}

pub async fn add_client_id(request: IamRequest<'_>) -> Result<(), Error> {
    let name = OidcProvider::name_in(&request)?;
    provider::add_client_id(request.call, &name, request.parameters.required("ClientID")?).await
}

pub async fn remove_client_id(request: IamRequest<'_>) -> Result<(), Error> {
    let name = OidcProvider::name_in(&request)?;
    provider::remove_client_id(request.call, &name, request.parameters.required("ClientID")?).await
}

pub async fn set_thumbprints(request: IamRequest<'_>) -> Result<(), Error> {
    let name = OidcProvider::name_in(&request)?;
    provider::set_thumbprints(request.call, &name, &request.parameters.list("ThumbprintList", "")?).await
}
