//! Actions on users.

use super::IamRequest;
use super::xml;
use crate::iam::Name;
use crate::iam::access_key::TargetUser;
use crate::iam::user;
use crate::s3::error::Error;

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let new = user::CreateUserInput {
        path: parameters.path("Path")?.unwrap_or_default(),
        boundary: parameters.text("PermissionsBoundary").map(str::to_owned),
        tags: parameters.tags()?,
        ..user::CreateUserInput::named(parameters.new_name("UserName", Name::SHORT)?)
    };
    let user = user::create(call, &new).await?;
    xml::within(xml, "User", |xml| xml::user(xml, call.account(), &user));
    Ok(())
}

/// Returns the caller if the request names no user. An account's root user has neither name nor path.
pub async fn get(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    match TargetUser::named_or_caller(parameters.user_name()?, call)? {
        TargetUser::User(name) => {
            let user = user::get(call, &name).await?;
            xml::within(xml, "User", |xml| xml::user(xml, call.account(), &user));
        }
        TargetUser::Root => xml::within(xml, "User", |xml| {
            xml.text("UserId", &call.account().to_string()).text("Arn", &call.caller().arn);
        }),
    }
    Ok(())
}

pub async fn list(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let users = user::list(call, &parameters.path_prefix()?, &parameters.paging()?).await?;
    xml::page(xml, "Users", &users, |xml, user| xml::user(xml, call.account(), user));
    Ok(())
}

pub async fn update(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, .. } = request;
    let new_name = parameters.optional_name("NewUserName", Name::SHORT)?;
    let new_path = parameters.path("NewPath")?;
    user::update(call, &parameters.name("UserName")?, new_name.as_ref(), new_path.as_ref()).await
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    user::delete(request.call, &request.parameters.name("UserName")?, false).await
}
