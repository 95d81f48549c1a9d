//! Actions on the account, and on features that this server does not have, such as MFA devices and certificates. Clients
//! list these before they delete users and roles. They get the reply of an account that has none.

use super::IamRequest;
use super::xml;
use crate::iam::Page;
use crate::iam::role;
use crate::iam::summary;
use crate::iam::user;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

pub async fn summary(request: IamRequest<'_>) -> Result<(), Error> {
    let numbers = summary::get(request.call).await?;
    xml::within(request.xml, "SummaryMap", |xml| {
        for (name, number) in &numbers {
            xml::within(xml, "entry", |xml| {
                xml.text("key", name).number("value", *number);
            });
        }
    });
    Ok(())
}

/// Answers with an empty list, in an element of this name.
pub async fn empty_list(request: IamRequest<'_>, element: &str) -> Result<(), Error> {
    authorize(&request).await?;
    xml::page(request.xml, element, &Page::<()> { items: Vec::new(), next: None }, |_, ()| {});
    Ok(())
}

/// Answers that the account has no such thing.
pub async fn no_such(request: IamRequest<'_>, kind: &str) -> Result<(), Error> {
    authorize(&request).await?;
    Err(Error::with(ErrorCode::NoSuchEntity, format!("There is no {kind}.")))
}

/// Checks that the caller may send the request, and that the user or role that it names exists.
async fn authorize(request: &IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, .. } = request;
    match (parameters.text("UserName"), parameters.text("RoleName")) {
        (Some(_), _) => user::get(call, &parameters.name("UserName")?).await.map(drop),
        (_, Some(_)) => role::get(call, &parameters.name("RoleName")?).await.map(drop),
        _ => summary::authorize(call),
    }
}
