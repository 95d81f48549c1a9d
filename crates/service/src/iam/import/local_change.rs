//! Tells whether an imported identity was changed here, or at the source, since its last import.

use super::entry::IdentityEntry;
use super::entry::IdentityKind;
use crate::iam::Error;
use crate::iam::context::IamContext;
use crate::iam::id;
use crate::iam::minio_name;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::store::records::Group;
use crate::store::records::ManagedPolicy;
use crate::store::records::User;

/// Returns a digest of an entry. It leaves out the secret, which must not be guessed from a row.
pub(super) fn entry_digest(entry: &IdentityEntry) -> String {
    let IdentityEntry { document, policies, groups, disabled, user, expires, .. } = entry;
    id::of_secret(&serde_json::json!([document, policies, groups, disabled, user, expires]).to_string())
}

/// Returns a digest of what decides about the permissions of an identity here. A secret counts in its sealed form.
pub(super) async fn state_digest(call: &IamContext<'_>, entry: &IdentityEntry) -> Result<String, Error> {
    let name = entry.name.as_str();
    let key = async || -> Result<_, Error> {
        let key = call.service.record::<AccessKey>(&identity_keys::access_key(name)).await?;
        Ok(key.map(|key| (key.secret, key.is_active, key.policies, key.expires.map(|end| end.as_millis()))))
    };
    let state = match entry.kind {
        IdentityKind::ServiceAccount => serde_json::json!(key().await?),
        IdentityKind::User => {
            let user = minio_name::find::<User>(call, name).await?.1;
            serde_json::json!([
                user.map(|user| (user.policies.attached, user.groups, user.is_disabled)),
                key().await?
            ])
        }
        IdentityKind::Group => {
            let group = minio_name::find::<Group>(call, name).await?.1;
            serde_json::json!(group.map(|group| (group.policies.attached, group.is_disabled)))
        }
        IdentityKind::Policy => {
            let policy = minio_name::find::<ManagedPolicy>(call, name).await?.1;
            serde_json::json!(policy.as_ref().and_then(ManagedPolicy::document))
        }
        IdentityKind::DirectoryUser | IdentityKind::DirectoryGroup => {
            serde_json::json!(super::directory::attached(call, entry).await?)
        }
    };
    Ok(id::of_secret(&state.to_string()))
}

/// Returns whether a user or service account is deleted here, or is disabled here and not at the source.
pub(super) async fn is_revoked(call: &IamContext<'_>, entry: &IdentityEntry) -> Result<bool, Error> {
    let is_disabled = match entry.kind {
        IdentityKind::ServiceAccount => false,
        IdentityKind::User => match minio_name::find::<User>(call, &entry.name).await?.1 {
            Some(user) => user.is_disabled,
            None => return Ok(true),
        },
        _ => return Ok(false),
    };
    Ok(match call.service.record::<AccessKey>(&identity_keys::access_key(&entry.name)).await? {
        Some(key) => (is_disabled || !key.is_active) && !entry.disabled,
        // A user that works without this key must still be disabled with the one at the source.
        None => entry.kind == IdentityKind::ServiceAccount || !entry.disabled,
    })
}
