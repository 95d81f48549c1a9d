//! The password policy of an account: which passwords users can choose, and whether they can choose them themselves
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/id_credentials_passwords_account-policy.html>).

use std::time::Duration;

use super::Error;
use super::IamService;
use super::context::IamContext;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Password;
use crate::store::records::PasswordPolicy;

/// Characters of the longest password.
const LENGTH_MAX: usize = 128;

/// Characters of the shortest password if the account has no policy.
const LENGTH_MIN: usize = 8;

/// Kinds of characters that a password has if the account has no policy.
const KINDS_MIN: usize = 3;

/// GetAccountPasswordPolicy.
pub async fn get(call: &IamContext<'_>) -> Result<PasswordPolicy, Error> {
    let mut transaction = call.begin();
    transaction.authorize("*".to_owned())?;
    transaction.read(identity_keys::password_policy(call.account)).await?.ok_or_else(|| no_such(call.account))
}

/// UpdateAccountPasswordPolicy. Existing passwords stay valid.
pub async fn put(call: &IamContext<'_>, policy: &PasswordPolicy) -> Result<(), Error> {
    call.change(async |transaction| {
        transaction.authorize("*".to_owned())?;
        transaction.put_row(identity_keys::password_policy(call.account), policy);
        Ok(())
    })
    .await
}

/// DeleteAccountPasswordPolicy.
pub async fn delete(call: &IamContext<'_>) -> Result<(), Error> {
    call.change(async |transaction| {
        transaction.authorize("*".to_owned())?;
        let key = identity_keys::password_policy(call.account);
        transaction.read::<PasswordPolicy>(key.clone()).await?.ok_or_else(|| no_such(call.account))?;
        transaction.delete(key);
        Ok(())
    })
    .await
}

fn no_such(account: AccountId) -> Error {
    let message = format!("The Password Policy with domain name {account} cannot be found.");
    Error::with(ErrorCode::NoSuchEntity, message)
}

impl IamService {
    /// Returns the password policy of an account, if it has one.
    pub(super) async fn password_policy(&self, account: AccountId) -> Result<Option<PasswordPolicy>, Error> {
        self.record(&identity_keys::password_policy(account)).await
    }
}

/// Checks that a user can choose this password.
///
/// # Errors
/// `PasswordPolicyViolation`, with what is missing.
pub(super) fn check(policy: Option<&PasswordPolicy>, password: &Secret, user: &str) -> Result<(), Error> {
    let text = password.expose();
    let (length, kinds) = (text.chars().count(), Kinds::of(text));
    let violation = |message: String| Err(Error::with(ErrorCode::PasswordPolicyViolation, message));
    if length > LENGTH_MAX {
        return violation(format!("Password should have a maximum length of {LENGTH_MAX}"));
    }
    if text.eq_ignore_ascii_case(user) {
        return violation("Password should not be the name of the user".to_owned());
    }
    let minimum = policy.map_or(LENGTH_MIN, |policy| policy.minimum_length as usize);
    if length < minimum {
        return violation(format!("Password should have a minimum length of {minimum}"));
    }
    let Some(policy) = policy else {
        let has = [kinds.uppercase, kinds.lowercase, kinds.numbers, kinds.symbols];
        return match has.into_iter().filter(|has| *has).count() >= KINDS_MIN {
            true => Ok(()),
            false => violation(
                "Password should have three of these: uppercase letters, lowercase letters, numbers, symbols"
                    .to_owned(),
            ),
        };
    };
    let requirements = [
        (policy.require_uppercase, kinds.uppercase, "uppercase letter"),
        (policy.require_lowercase, kinds.lowercase, "lowercase letter"),
        (policy.require_numbers, kinds.numbers, "number"),
        (policy.require_symbols, kinds.symbols, "symbol"),
    ];
    match requirements.iter().find(|(is_required, has, _)| *is_required && !has) {
        Some((_, _, missing)) => violation(format!("Password should have at least one {missing}")),
        None => Ok(()),
    }
}

/// Kinds of characters that a password contains.
struct Kinds {
    uppercase: bool,
    lowercase: bool,
    numbers: bool,
    symbols: bool,
}

impl Kinds {
    fn of(text: &str) -> Self {
        Self {
            uppercase: text.chars().any(char::is_uppercase),
            lowercase: text.chars().any(char::is_lowercase),
            numbers: text.chars().any(char::is_numeric),
            symbols: text.chars().any(|char| !char.is_alphanumeric()),
        }
    }
}

/// Returns whether a password is too old.
pub(super) fn is_expired(policy: Option<&PasswordPolicy>, password: &Password, now: Timestamp) -> bool {
    let days = policy.and_then(|policy| policy.max_age_days);
    days.is_some_and(|days| {
        now.since(password.changed) >= Duration::from_secs(u64::from(days) * 24 * 60 * 60)
    })
}

/// Refuses a password that has expired and that only an administrator may replace.
pub(super) fn refuse_hard_expiry(
    policy: Option<&PasswordPolicy>,
    password: &Password,
    now: Timestamp,
) -> Result<(), Error> {
    match is_expired(policy, password, now) && policy.is_some_and(|policy| policy.hard_expiry == Some(true)) {
        true => Err(Error::with(
            ErrorCode::AccessDenied,
            "The password has expired. An administrator must set a new one.",
        )),
        false => Ok(()),
    }
}

#[cfg(test)]
#[path = "password_policy_tests.rs"]
mod tests;
