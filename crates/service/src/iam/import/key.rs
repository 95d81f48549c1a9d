//! Imports access keys: those of users, and service accounts.

use super::ChangedProperties;
use super::MISSING;
use super::differing;
use super::directory;
use super::entry::IdentityEntry;
use super::entry::IdentityKind;
use super::origin;
use crate::auth::Secret;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::access_key;
use crate::iam::access_key::AccessKeyChange;
use crate::iam::access_key::CreateAccessKeyInput;
use crate::iam::access_key::TargetUser;
use crate::iam::context::IamContext;
use crate::iam::minio_name;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::store::records::AccessKeyOwner;
use crate::store::records::User;

pub(super) async fn equal_service_account(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    applies: bool,
) -> Result<ChangedProperties, Error> {
    let owner = match (entry.user.as_deref(), &entry.login) {
        (Some(dn), Some(login)) => match directory::owner(call, entry, (dn, login), applies).await? {
            Some(user) => TargetUser::User(user),
            None => return Ok(vec![MISSING]),
        },
        (Some(user), None) => TargetUser::User(minio_name::stored::<User>(call, user).await?),
        (None, _) => TargetUser::Root,
    };
    equal(call, entry, &owner, applies).await
}

/// Compares the access key of an entry with the one here, and changes it if `applies` is set.
pub(super) async fn equal(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    owner: &TargetUser,
    applies: bool,
) -> Result<ChangedProperties, Error> {
    let (id, wanted) = (entry.name.as_str(), wanted(entry)?);
    let current = call.service.record::<AccessKey>(&identity_keys::access_key(id)).await?;
    let differences = match &current {
        None => vec![MISSING],
        Some(key) if !is_of(call, key, owner) || key.policies.is_empty() != wanted.policy.is_none() => {
            vec![OWNER]
        }
        Some(key) => {
            let secret = call.service.decrypt_secret(id, &key.secret)?;
            differing([
                ("secret", !wanted.secret.as_ref().is_some_and(|wanted| secret.matches(wanted))),
                ("policy", !key.policies.iter().eq(&wanted.policy)),
                ("status", Some(key.is_active) != wanted.is_active),
                ("expiration", Some(key.expires) != wanted.expires),
                ("description", key.name != entry.title || key.description != entry.description),
            ])
        }
    };
    if !applies || differences.is_empty() {
        return Ok(differences);
    }
    if differences == [OWNER] {
        // The source has given the id to another user. A key that was made here is not the import's to take.
        if origin::get(call, IdentityKind::ServiceAccount, id).await?.is_none() {
            let message = format!("The access key {id} exists here, and is not the one of the source.");
            return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
        }
        access_key::delete(call, &access_key::get(call, id).await?.0, id).await?;
    }
    if differences == [OWNER] || differences == [MISSING] {
        let is_active = wanted.is_active == Some(true);
        let new = CreateAccessKeyInput {
            given: wanted.secret.clone().map(|secret| (id.to_owned(), secret)),
            name: entry.title.clone(),
            description: entry.description.clone(),
            policy: wanted.policy.clone(),
            // New keys are active. A disabled one begins as expired, so that it works at no time.
            expires: if is_active { wanted.expires.flatten() } else { Some(Timestamp::from_millis(0)) },
        };
        access_key::create(call, owner, &new).await?;
        if is_active {
            return Ok(differences);
        }
    }
    access_key::edit(call, owner, id, &wanted).await?;
    Ok(differences)
}

/// The difference of a key that belongs to another user, or is of the other kind.
const OWNER: &str = "owner";

/// Returns all properties that the key must have. The key of a disabled user stays active, as the user decides.
fn wanted(entry: &IdentityEntry) -> Result<AccessKeyChange, Error> {
    let is_service_account = entry.kind == IdentityKind::ServiceAccount;
    let parse = |text: &String| {
        let message = "The expiration must be a date such as 2030-01-31T12:00:00Z.";
        date::parse_iso(text).ok_or_else(|| Error::with(ErrorCode::ValidationError, message))
    };
    Ok(AccessKeyChange {
        secret: Some(Secret::new(entry.secret_key.to_string())),
        is_active: Some(!(is_service_account && entry.disabled)),
        name: Some(entry.title.clone()),
        description: Some(entry.description.clone()),
        policy: is_service_account.then(|| entry.document.clone()),
        expires: Some(entry.expires.as_ref().map(parse).transpose()?),
    })
}

fn is_of(call: &IamContext<'_>, key: &AccessKey, owner: &TargetUser) -> bool {
    let holder = match &key.holder {
        AccessKeyOwner::Root => "",
        AccessKeyOwner::User(name) => name,
    };
    key.account == call.account && holder.eq_ignore_ascii_case(owner.row_name())
}
