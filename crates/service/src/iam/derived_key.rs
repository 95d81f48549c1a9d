//! Access keys that derive from other credentials.
//!
//! A key that a session creates for its own user ends with the password or key of the session. A key for another user
//! does not, because the other user's programs must not stop when an administrator changes a secret.

use super::Error;
use super::access_key;
use super::access_key::AccessKeyMetadata;
use super::access_key::TargetUser;
use super::context::IamContext;
use super::transaction::IamTransaction;
use crate::base::CredentialSource;
use crate::base::Lineage;
use crate::base::Principal;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::store::records::AccessKeyOwner;
use crate::store::records::CredentialState;
use crate::store::records::User;

/// Returns whether access keys belong to the caller's own user, or to the user who has assumed the caller's role.
pub(super) async fn is_own(call: &IamContext<'_>, owner: &TargetUser) -> Result<bool, Error> {
    let is_caller = match (&call.caller.principal, owner) {
        (Principal::Root, TargetUser::Root) => true,
        (Principal::User { name, .. }, TargetUser::User(owner)) => name.eq_ignore_ascii_case(owner),
        (Principal::AssumedRole { .. }, TargetUser::User(owner)) => {
            return has_assumed_role(call, owner).await;
        }
        _ => false,
    };
    Ok(is_caller && call.account == call.caller.account)
}

/// Returns whether the caller's session of a role derives from a password or key of this user.
async fn has_assumed_role(call: &IamContext<'_>, name: &str) -> Result<bool, Error> {
    let Some(user) = call.service.entity::<User>(call.account, name).await? else { return Ok(false) };
    for source in call.lineage().sources {
        let is_of_user = match source {
            CredentialSource::Password { user: id, .. } => id == user.id,
            CredentialSource::AccessKey { id, .. } => {
                let key = call.service.record::<AccessKey>(&identity_keys::access_key(&id)).await?;
                key.is_some_and(|key| {
                    key.account == call.account && matches!(key.holder, AccessKeyOwner::User(holder) if holder.eq_ignore_ascii_case(name))
                })
            }
            _ => false,
        };
        if is_of_user {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Gives an access key the lineage of the caller, who has just set its secret or activated it. A key that signs the
/// call is no source: programs rotate keys by creating the new one with the old one.
pub(super) async fn derive(
    transaction: &mut IamTransaction<'_>,
    owner: &TargetUser,
    id: &str,
) -> Result<(), Error> {
    let call = transaction.call;
    let lineage = match is_own(call, owner).await? {
        true => call.lineage().lasting().without_key(&call.caller.access_key).without_key(id),
        false => Lineage::default(),
    };
    transaction.edit_state(identity_keys::access_key_state(id), |state| state.lineage = lineage).await
}

/// Keeps the successors of a key that is being revoked: the key that signs the call, and the keys from the caller's own
/// sign-in. So a person can sign in with a key, create a new one, and delete the old one.
pub(super) async fn keep_successors(
    transaction: &mut IamTransaction<'_>,
    owner: &TargetUser,
    revoked: &str,
) -> Result<(), Error> {
    let call = transaction.call;
    if !is_own(call, owner).await? {
        return Ok(());
    }
    let signed_in = call.lineage().signed_in;
    for id in access_key::ids(transaction, owner.row_name()).await? {
        let keep = |state: &mut CredentialState| {
            if id == call.caller.access_key || signed_in.is_some() && state.lineage.signed_in == signed_in {
                state.lineage = std::mem::take(&mut state.lineage).without_key(revoked);
            }
        };
        transaction.edit_state(identity_keys::access_key_state(&id), keep).await?;
    }
    Ok(())
}

/// Returns a key as lists show it: inactive if it has ended with one of its sources.
pub(super) async fn shown(
    call: &IamContext<'_>,
    id: String,
    mut record: AccessKey,
) -> Result<AccessKeyMetadata, Error> {
    record.is_active &= !call.service.has_ended(&identity_keys::access_key_state(&id)).await?;
    Ok(AccessKeyMetadata { id, record })
}
