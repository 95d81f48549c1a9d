//! Logins: what the server knows about how a user, or the root user of an account, signs in to the console.

use super::Error;
use super::entity::Entity as _;
use super::name::Name;
use super::transaction::IamTransaction;
use super::transaction::no_such;
use crate::base::AccountId;
use crate::base::Principal;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Login;
use crate::store::records::User;

/// Returns the unique id of the caller's user, or an empty text for a root user. The commit fails if the user is deleted
/// meanwhile.
pub(super) async fn own_id(transaction: &mut IamTransaction<'_>) -> Result<String, Error> {
    match &transaction.call.caller.principal {
        Principal::Root => Ok(String::new()),
        Principal::User { name, id, .. } => {
            let user = transaction.read::<User>(User::KEY(transaction.call.account, name)).await?;
            user.map(|user| user.id).filter(|current| current == id).ok_or_else(|| no_such(User::KIND, name))
        }
        Principal::AssumedRole { .. } | Principal::FederatedUser { .. } => {
            Err(Error::with(ErrorCode::AccessDenied, "Only users have a login of their own."))
        }
    }
}

/// Reads the login of the user with this unique id. The transaction must also have read the row of the user, and the
/// deletion of a user always deletes the login. So no login is left without a user.
pub(super) async fn read(transaction: &mut IamTransaction<'_>, user_id: &str) -> Result<Login, Error> {
    let key = identity_keys::login(transaction.call.account, user_id);
    Ok(transaction.read(key).await?.unwrap_or_default())
}

/// Loads a user with its login, and authorizes the call for the user.
pub(super) async fn find(transaction: &mut IamTransaction<'_>, name: &Name) -> Result<(User, Login), Error> {
    let user: User = transaction.find(name).await?;
    let login = read(transaction, &user.id).await?;
    Ok((user, login))
}

/// Writes a login.
pub(super) fn put(transaction: &mut IamTransaction<'_>, user_id: &str, login: &Login) {
    transaction.put_row(identity_keys::login(transaction.call.account, user_id), login);
}

/// Returns the name under which wrong passwords of a user are counted. Accounts that do not exist share one count.
pub(super) fn subject(account: Option<AccountId>, user: &str) -> String {
    let account = account.map_or_else(String::new, |account| account.to_string());
    format!("{account}/{}", user.to_ascii_lowercase())
}

/// Ends all sessions of a user. Returns the number that new sessions have.
pub(super) async fn end_sessions(transaction: &mut IamTransaction<'_>, user_id: &str) -> Result<u32, Error> {
    let mut login = read(transaction, user_id).await?;
    login.ended_sessions += 1;
    put(transaction, user_id, &login);
    Ok(login.ended_sessions)
}
