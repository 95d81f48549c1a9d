//! Ends a compromise: takes from a user every credential that an intruder can know or have added.
//!
//! 1. One transaction revokes all ways to sign in or to sign a request, with the links and the invitations.
//! 2. The shares end one by one, because no intruder can add any now. After an interruption, the call is repeated.
//! 3. The open uploads of visitors are aborted. After an interruption, those outside the home wait for a lifecycle rule.

use super::Error;
use super::access_key;
use super::compromise;
use super::context::IamContext;
use super::entity::Entity as _;
use super::external::is_external;
use super::external::record_revocation;
use super::id;
use super::invitation;
use super::login;
use super::login_profile;
use super::name::Name;
use super::people::profile;
use super::share_link;
use super::share_link::DeletedLinks;
use crate::auth::Secret;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::HomeFolder;
use crate::store::records::User;

/// The action in the audit log.
pub const ACTION: &str = "holdall:RevokeUserAccess";

/// Searches for the shares of a user after which a revocation fails. Three suffice unless files are moved meanwhile.
const SEARCHES_MAX: usize = 10;

/// Revokes all credentials and grants of a user. Its policies, groups and files stay, and so do the shares that it has received.
pub async fn revoke(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    let user: User = call.begin().find(name).await?;
    // The user keeps a password, because a link for a new one needs an old one.
    let unknown = Secret::new(id::secret(call.service.entropy.as_ref()));
    let turn = call.service.passwords.turn_of(&call.context.budget_holder()).await?;
    let hash = call.service.hash_password(&turn, &unknown, &user.id).await?;
    drop(turn);
    let (home, links) = revoke_credentials(call, (name, &user.id), &hash).await?;
    let Some(home) = home else { return links.abort_uploads(call.service).await };
    let shares = end_shares(call, &user.id).await;
    // A repeated call no longer finds the links.
    shares.and(links.with_bucket(&home.bucket).abort_uploads(call.service).await)
}

/// Does the first step. `hash` is the new password, sealed for the user with this id. Returns its home and its links.
async fn revoke_credentials(
    call: &IamContext<'_>,
    (name, user_id): (&Name, &str),
    hash: &[u8],
) -> Result<(Option<HomeFolder>, DeletedLinks), Error> {
    call.change(async |transaction| {
        let (user, mut login) = login::find(transaction, name).await?;
        if user.id != user_id {
            return Err(Error::with(
                ErrorCode::EntityAlreadyExists,
                "Another user has taken this name in the meantime.",
            ));
        }
        let keys = access_key::ids(transaction, name).await?;
        compromise::record(transaction, &user, &login, &keys).await?;
        for id in keys {
            access_key::remove(transaction, name, &id);
        }
        login_profile::replace(&mut login, hash, call.service.clock.now());
        login.ended_sessions += u32::from(login.password.is_none() || is_external(&user.id));
        record_revocation(transaction, &user.id, &login);
        login::put(transaction, &user.id, &login);
        profile::remove_credentials(transaction, &user.name).await?;
        transaction.delete(identity_keys::app_passwords(call.account, &user.id));
        let links = share_link::delete_all(transaction, &user, None).await?;
        invitation::delete_all(transaction, &user.id, &user.arn(call.account)).await?;
        // A key or link that is being created also writes this row.
        transaction.put(&user);
        Ok((login.home, links))
    })
    .await
}

/// Ends the shares that a user has made.
///
/// A search can miss a share whose file is renamed, deleted or restored meanwhile. A recipient can do that only through a share of
/// a parent folder, and a running task of the user only once. So two searches in a row that find nothing have missed nothing.
async fn end_shares(call: &IamContext<'_>, user_id: &str) -> Result<(), Error> {
    let (mut empty_searches, mut failure) = (0, None);
    for _ in 0..SEARCHES_MAX {
        let shares = call.service.shares_by(call.account, user_id).await?;
        empty_searches = if shares.is_empty() { empty_searches + 1 } else { 0 };
        if empty_searches == 2 {
            return Ok(());
        }
        for (bucket, key, id) in shares {
            // A share that has moved must not protect the others, and the next search finds it.
            failure = call.service.delete_share((bucket, &key), &id).await.err().or(failure);
        }
    }
    Err(failure.unwrap_or_else(|| Error::new(ErrorCode::SlowDown)))
}
