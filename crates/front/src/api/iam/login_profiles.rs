//! Actions on passwords of users, and on the password policy of the account.

use super::IamRequest;
use super::parameters::Parameters;
use super::roles::SIGN_IN;
use super::xml;
use crate::auth::Secret;
use crate::iam::Name;
use crate::iam::access_key::TargetUser;
use crate::iam::login_profile;
use crate::iam::login_profile::LoginProfile;
use crate::iam::password_policy;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::xml::write::Writer;
use crate::store::records::PasswordPolicy;

/// Returns the user that the request is about: the caller if it names none.
fn user(request: &IamRequest<'_>) -> Result<Name, Error> {
    let name = request.parameters.user_name()?;
    match TargetUser::named_or_caller(name, request.call)? {
        TargetUser::User(name) => Ok(name),
        TargetUser::Root => Err(Error::new(ErrorCode::InvalidUserType)),
    }
}

fn password(parameters: &Parameters<'_>, name: &str) -> Result<Secret, Error> {
    Ok(Secret::new(parameters.required(name)?.to_owned()))
}

fn write(xml: &mut Writer, profile: &LoginProfile) {
    xml::within(xml, "LoginProfile", |xml| {
        xml.text("UserName", &profile.user).date("CreateDate", profile.created);
        xml.boolean("PasswordResetRequired", profile.must_change);
    });
}

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    request.parameters.reject_unsupported(&SIGN_IN)?;
    let (name, password) = (user(&request)?, password(request.parameters, "Password")?);
    let must_change = request.parameters.flag("PasswordResetRequired")?;
    write(request.xml, &login_profile::create(request.call, &name, &password, must_change).await?);
    Ok(())
}

pub async fn get(request: IamRequest<'_>) -> Result<(), Error> {
    let name = user(&request)?;
    write(request.xml, &login_profile::get(request.call, &name).await?);
    Ok(())
}

pub async fn update(request: IamRequest<'_>) -> Result<(), Error> {
    request.parameters.reject_unsupported(&SIGN_IN)?;
    let (name, parameters) = (user(&request)?, request.parameters);
    let new = parameters.text("Password").map(|_| password(parameters, "Password")).transpose()?;
    let must_change = parameters
        .text("PasswordResetRequired")
        .map(|_| parameters.flag("PasswordResetRequired"))
        .transpose()?;
    login_profile::update(request.call, &name, new.as_ref(), must_change).await
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    let name = user(&request)?;
    login_profile::delete(request.call, &name).await
}

pub async fn change_password(request: IamRequest<'_>) -> Result<(), Error> {
    let old = password(request.parameters, "OldPassword")?;
    let new = password(request.parameters, "NewPassword")?;
    login_profile::change_own(request.call, &old, &new).await
}

pub async fn get_policy(request: IamRequest<'_>) -> Result<(), Error> {
    let policy = password_policy::get(request.call).await?;
    xml::within(request.xml, "PasswordPolicy", |xml| {
        xml.number("MinimumPasswordLength", u64::from(policy.minimum_length));
        xml.boolean("RequireSymbols", policy.require_symbols);
        xml.boolean("RequireNumbers", policy.require_numbers);
        xml.boolean("RequireUppercaseCharacters", policy.require_uppercase);
        xml.boolean("RequireLowercaseCharacters", policy.require_lowercase);
        xml.boolean("AllowUsersToChangePassword", policy.allow_users_to_change);
        xml.boolean("ExpirePasswords", policy.max_age_days.is_some());
        if let Some(days) = policy.max_age_days {
            xml.number("MaxPasswordAge", u64::from(days));
        }
        if let Some(count) = policy.reuse_prevention {
            xml.number("PasswordReusePrevention", u64::from(count));
        }
        if let Some(is_hard) = policy.hard_expiry {
            xml.boolean("HardExpiry", is_hard);
        }
    });
    Ok(())
}

/// Every value that the request does not set gets its default, as on AWS.
pub async fn put_policy(request: IamRequest<'_>) -> Result<(), Error> {
    let parameters = request.parameters;
    let hard_expiry = parameters.text("HardExpiry").map(|_| parameters.flag("HardExpiry")).transpose()?;
    let policy = PasswordPolicy {
        minimum_length: parameters.number("MinimumPasswordLength", 6..=128)?.unwrap_or(6),
        require_symbols: parameters.flag("RequireSymbols")?,
        require_numbers: parameters.flag("RequireNumbers")?,
        require_uppercase: parameters.flag("RequireUppercaseCharacters")?,
        require_lowercase: parameters.flag("RequireLowercaseCharacters")?,
        allow_users_to_change: parameters.flag("AllowUsersToChangePassword")?,
        max_age_days: parameters.number("MaxPasswordAge", 1..=1095)?,
        reuse_prevention: parameters.number("PasswordReusePrevention", 1..=24)?,
        hard_expiry,
    };
    password_policy::put(request.call, &policy).await
}

pub async fn delete_policy(request: IamRequest<'_>) -> Result<(), Error> {
    password_policy::delete(request.call).await
}
