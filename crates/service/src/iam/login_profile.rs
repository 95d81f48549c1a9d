//! Login profiles: passwords of users. A change of a password ends all console sessions of the user
//! (<https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateLoginProfile.html>).

use super::Error;
use super::IamService;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::login;
use super::name::Name;
use super::password_hasher::HashTurn;
use super::password_policy;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Login;
use crate::store::records::Password;
use crate::store::records::PasswordPolicy;
use crate::store::records::User;
use crate::sys::timer;

/// A login profile, without its password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoginProfile {
    /// Name of the user.
    pub user: String,
    /// Time of creation.
    pub created: Timestamp,
    /// `true` if the user must choose another password at the next sign-in.
    pub must_change: bool,
}

impl LoginProfile {
    fn of(user: &User, login: &Login) -> Result<Self, Error> {
        let password = login.password.as_ref().ok_or_else(|| missing(&user.name))?;
        Ok(Self { user: user.name.clone(), created: password.created, must_change: password.must_change })
    }
}

fn missing(user: &str) -> Error {
    Error::with(ErrorCode::NoSuchEntity, format!("Login Profile for User {user} cannot be found."))
}

/// CreateLoginProfile.
pub async fn create(
    call: &IamContext<'_>,
    name: &Name,
    password: &Secret,
    must_change: bool,
) -> Result<LoginProfile, Error> {
    let hash = hash_for(call, name, password).await?;
    call.change(async |transaction| {
        let (user, mut login) = login::find(transaction, name).await?;
        if login.password.is_some() {
            let message = format!("Login Profile for user {} already exists.", user.name);
            return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
        }
        login.password = Some(new_password(call.service, &hash, must_change));
        login::put(transaction, &user.id, &login);
        LoginProfile::of(&user, &login)
    })
    .await
}

/// Returns the password of a new login profile.
pub(super) fn new_password(service: &IamService, hash: &[u8], must_change: bool) -> Password {
    let now = service.clock.now();
    Password { hash: hash.to_vec(), created: now, changed: now, must_change, previous: Vec::new() }
}

/// GetLoginProfile.
pub async fn get(call: &IamContext<'_>, name: &Name) -> Result<LoginProfile, Error> {
    let (user, login) = user_and_login(call, name).await?;
    LoginProfile::of(&user, &login)
}

/// Returns the whole login of a user: password and home folder. Its hashes are sealed.
pub async fn overview(call: &IamContext<'_>, name: &Name) -> Result<Login, Error> {
    user_and_login(call, name).await.map(|(_, login)| login)
}

/// Returns a user with its whole login.
pub async fn user_and_login(call: &IamContext<'_>, name: &Name) -> Result<(User, Login), Error> {
    login::find(&mut call.begin(), name).await
}

/// Logins that are read to find one with a password.
const LOGINS_READ: usize = 100;

/// Returns whether users of the main account have passwords, or are too many to tell. The page then asks for one first.
pub async fn exist(service: &IamService) -> Result<bool, Error> {
    let logins = identity_keys::logins(AccountId::MAIN);
    let rows = service.store.identities().scan::<Login>(logins, None, LOGINS_READ).await?;
    Ok(rows.len() == LOGINS_READ || rows.iter().any(|(_, row)| row.record.password.is_some()))
}

/// UpdateLoginProfile: sets another password, and whether the user must change it.
pub async fn update(
    call: &IamContext<'_>,
    name: &Name,
    password: Option<&Secret>,
    must_change: Option<bool>,
) -> Result<(), Error> {
    let hash = match password {
        Some(password) => Some(hash_for(call, name, password).await?),
        None => None,
    };
    call.change(async |transaction| {
        let (user, mut login) = login::find(transaction, name).await?;
        let password = login.password.as_mut().ok_or_else(|| missing(&user.name))?;
        password.must_change = must_change.unwrap_or(password.must_change);
        if let Some(hash) = &hash {
            replace(&mut login, hash, call.service.clock.now());
        }
        login::put(transaction, &user.id, &login);
        Ok(())
    })
    .await
}

/// DeleteLoginProfile.
pub async fn delete(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let (user, mut login) = login::find(transaction, name).await?;
        login.password.take().ok_or_else(|| missing(&user.name))?;
        login.ended_sessions += 1;
        login::put(transaction, &user.id, &login);
        Ok(())
    })
    .await
}

/// ChangePassword: the caller's own.
pub async fn change_own(call: &IamContext<'_>, old: &Secret, new: &Secret) -> Result<(), Error> {
    let Principal::User { name, .. } = &call.caller.principal else {
        return Err(Error::new(ErrorCode::InvalidUserType));
    };
    let login = call.service.login_of(call.caller).await?;
    let password = login.password.as_ref().ok_or_else(|| missing(name))?;
    authorize_own(call, password).await?;
    call.require_unlimited_key().await?;
    if !is_own(call, old, password).await? {
        return Err(Error::with(ErrorCode::AccessDenied, "The old password is wrong."));
    }
    set_own(call, password, new).await.map(drop)
}

/// Returns whether a text is the caller's password. A wrong one counts like a failed sign-in.
pub(super) async fn is_own(call: &IamContext<'_>, text: &Secret, password: &Password) -> Result<bool, Error> {
    let Principal::User { name, id, .. } = &call.caller.principal else { return Ok(false) };
    let (attempts, subject) = (&call.service.password_attempts, login::subject(Some(call.account), name));
    let turn = call.service.passwords.turn_of(&call.context.budget_holder()).await?;
    attempts.check(&subject, call.context.source_ip, timer::now())?;
    let is_right = call.service.verify_password(&turn, text, id, &[&password.hash]).await?;
    if !is_right {
        attempts.failed(&subject, call.context.source_ip, timer::now());
    }
    Ok(is_right)
}

/// Checks that the caller may change its own password: by a permission, or because the password policy allows it to all users.
/// Without a password policy, it is allowed. Nobody can be kept from a change that an administrator demands.
pub(super) async fn authorize_own(call: &IamContext<'_>, password: &Password) -> Result<(), Error> {
    if password.must_change {
        return Ok(());
    }
    let policy = call.service.password_policy(call.account).await?;
    let (arn, tags) = (&call.caller.arn, &call.caller.tags);
    let is_general = policy.is_none_or(|policy| policy.allow_users_to_change);
    match is_general && call.allows_unless_denied(arn, tags) {
        true => Ok(()),
        false => call.authorize(arn, tags, &ConditionKeys::default()).map(drop),
    }
}

/// Replaces the caller's own password. `old` has been verified, and the change has been authorized. Returns the new hash.
pub(super) async fn set_own(call: &IamContext<'_>, old: &Password, new: &Secret) -> Result<Vec<u8>, Error> {
    let Principal::User { name, id, .. } = &call.caller.principal else {
        return Err(Error::new(ErrorCode::InvalidUserType));
    };
    let policy = call.service.password_policy(call.account).await?;
    password_policy::check(policy.as_ref(), new, name)?;
    let turn = call.service.passwords.turn_of(&call.context.budget_holder()).await?;
    check_reuse(call.service, &turn, policy.as_ref(), (id, old), new).await?;
    let hash = call.service.hash_password(&turn, new, id).await?;
    drop(turn);
    call.change(async |transaction| {
        transaction.authorize_for_self();
        let id = login::own_id(transaction).await?;
        let mut login = login::read(transaction, &id).await?;
        if login.password.as_ref() != Some(old) {
            return Err(Error::with(ErrorCode::AccessDenied, "The password was changed meanwhile."));
        }
        replace(&mut login, &hash, call.service.clock.now());
        if let Some(password) = &mut login.password {
            password.must_change = false;
        }
        login::put(transaction, &id, &login);
        Ok(hash.clone())
    })
    .await
}

/// Checks that a new password is not the current one, nor one of those that the policy remembers.
async fn check_reuse(
    service: &IamService,
    turn: &HashTurn<'_>,
    policy: Option<&PasswordPolicy>,
    (user_id, old): (&str, &Password),
    new: &Secret,
) -> Result<(), Error> {
    let remembered = policy.and_then(|policy| policy.reuse_prevention).unwrap_or(1) as usize;
    let hashes: Vec<&Vec<u8>> = std::iter::once(&old.hash).chain(&old.previous).take(remembered).collect();
    match service.verify_password(turn, new, user_id, &hashes).await? {
        true => Err(Error::with(ErrorCode::PasswordPolicyViolation, "Password should not be an earlier one")),
        false => Ok(()),
    }
}

/// Passwords that a user's login remembers, for the longest `PasswordReusePrevention`.
const REMEMBERED_MAX: usize = 24;

/// Replaces the password of a login, and ends its sessions.
pub(super) fn replace(login: &mut Login, hash: &[u8], now: Timestamp) {
    let Some(password) = &mut login.password else { return };
    let old = std::mem::replace(&mut password.hash, hash.to_vec());
    password.previous.insert(0, old);
    password.previous.truncate(REMEMBERED_MAX);
    password.changed = now;
    login.ended_sessions += 1;
}

/// Returns the hash of a password that an administrator sets for a user. Only callers who may do this cost a computation.
async fn hash_for(call: &IamContext<'_>, name: &Name, password: &Secret) -> Result<Vec<u8>, Error> {
    let user: User = call.begin().find(name).await?;
    call.require_unlimited_key().await?;
    let policy = call.service.password_policy(call.account).await?;
    password_policy::check(policy.as_ref(), password, &user.name)?;
    let turn = call.service.passwords.turn_of(&call.context.budget_holder()).await?;
    call.service.hash_password(&turn, password, &user.id).await
}
