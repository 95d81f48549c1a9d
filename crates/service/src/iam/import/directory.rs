//! Imports the policies of people and groups of an LDAP directory. Their entries have distinguished names.
//!
//! A disabled entry gets a policy that denies everything. A group that only lost its policies would leave its members with those
//! of their other groups, and without its `Deny`.

use super::ChangedProperties;
use super::MISSING;
use super::differing;
use super::entry::IdentityEntry;
use super::entry::IdentityKind;
use super::entry::KeyLogin;
use super::entry::NOT_IN_DIRECTORY;
use super::entry::NOTHING;
use super::is_same;
use super::policy_arns;
use super::set_policies;
use crate::config::Dn;
use crate::iam::Error;
use crate::iam::context::IamContext;
use crate::iam::entity::HasPolicies;
use crate::iam::external::mapping;
use crate::iam::name::Name;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Group;
use crate::store::records::User;

/// Name of the inline policy of a disabled entry.
const CLOSED: &str = "import-incomplete";

/// Compares the policies of a person or group with those here, and changes them if `applies` is set.
pub(super) async fn equal(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    applies: bool,
) -> Result<ChangedProperties, Error> {
    let dn = dn_of(call, &entry.name)?;
    let is_wanted = entry.disabled || !entry.policies.is_empty();
    let (is_person, creates) = (entry.kind == IdentityKind::DirectoryUser, applies && is_wanted);
    let name = match (is_person, creates) {
        (true, true) => match mapping::user_for(call, &entry.name).await {
            Err(error) if error.code == ErrorCode::NoSuchEntity => return Ok(vec![NOT_IN_DIRECTORY]),
            name => Some(name?),
        },
        (true, false) => mapping::known_user(call, &dn).await?,
        (false, true) => Some(mapping::group_with(call, &dn).await?),
        (false, false) => mapping::known_group(call, &dn).await?,
    };
    match name {
        Some(name) if is_person => equal_policies::<User>(call, &name, entry, applies).await,
        Some(name) => equal_policies::<Group>(call, &name, entry, applies).await,
        None => Ok(is_wanted.then_some(MISSING).into_iter().collect()),
    }
}

/// Returns the managed policies that a person or group has here.
pub(super) async fn attached(call: &IamContext<'_>, entry: &IdentityEntry) -> Result<Vec<String>, Error> {
    let dn = dn_of(call, &entry.name)?;
    let policies = match entry.kind {
        IdentityKind::DirectoryUser => {
            policies_of::<User>(call, mapping::known_user(call, &dn).await?).await?
        }
        _ => policies_of::<Group>(call, mapping::known_group(call, &dn).await?).await?,
    };
    Ok(policies)
}

async fn policies_of<E: HasPolicies>(
    call: &IamContext<'_>,
    name: Option<Name>,
) -> Result<Vec<String>, Error> {
    let Some(name) = name else { return Ok(Vec::new()) };
    let entity = call.service.record::<E>(&E::KEY(call.account, &name)).await?;
    Ok(entity.map(|entity| entity.policies().attached.clone()).unwrap_or_default())
}

/// Returns the user of the person who owns a service account; `None` if the person has none and `creates` is not set.
///
/// # Errors
/// The service account is enabled, and was made with another login name than the person has here. It would get other permissions.
pub(super) async fn owner(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    (dn, login): (&str, &KeyLogin),
    creates: bool,
) -> Result<Option<Name>, Error> {
    let parsed = dn_of(call, dn)?;
    if !creates {
        return mapping::known_user(call, &parsed).await;
    }
    let (user, settled) = mapping::key_owner(call, dn, &login.name).await?;
    let is_same =
        settled == login.name || !login.is_exact && settled.to_lowercase() == login.name.to_lowercase();
    if is_same || login.name.is_empty() || entry.disabled {
        return Ok(Some(user));
    }
    let message = format!(
        "It was made with the login name {}, and all keys of its person have {settled} here.",
        login.name
    );
    Err(Error::with(ErrorCode::ValidationError, message))
}

fn dn_of(call: &IamContext<'_>, text: &str) -> Result<Dn, Error> {
    if !call.service.has_directory() {
        let message = "This server has no LDAP directory. Give it the variables MINIO_IDENTITY_LDAP_…, and import again.";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    Dn::parse(text)
        .ok_or_else(|| Error::with(ErrorCode::ValidationError, "The name is no distinguished name."))
}

async fn equal_policies<E: HasPolicies>(
    call: &IamContext<'_>,
    name: &Name,
    entry: &IdentityEntry,
    applies: bool,
) -> Result<ChangedProperties, Error> {
    let policies = policy_arns(call, entry).await?;
    call.change(async |transaction| {
        let mut entity: E = transaction.find(name).await?;
        let differences = differing([
            ("policies", !is_same(&entity.policies().attached, &policies)),
            ("status", entity.policies().inline.contains_key(CLOSED) != entry.disabled),
        ]);
        if applies && !differences.is_empty() {
            set_policies(transaction, &mut entity, &policies).await?;
            let inline = &mut entity.policies_mut().inline;
            match entry.disabled {
                true => inline.insert(CLOSED.to_owned(), NOTHING.to_owned()),
                false => inline.remove(CLOSED),
            };
            transaction.put(&entity);
        }
        Ok(differences)
    })
    .await
}
