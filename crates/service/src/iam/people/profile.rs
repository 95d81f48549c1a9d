//! Profiles of users. The row of a profile has the name of its user, so it moves and ends with the row of the user.

use unicode_normalization::UnicodeNormalization as _;

use super::own_user;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Principal;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::login;
use crate::iam::transaction::IamTransaction;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::MailOwner;
use crate::store::records::User;
use crate::store::records::UserProfile;

/// Characters of a display name.
const NAME_CHARS_MAX: usize = 64;

impl IamService {
    /// Returns the profile of a user. The caller has checked who may see it.
    #[doc(hidden)]
    pub async fn profile(&self, account: AccountId, user: &str) -> Result<UserProfile, Error> {
        Ok(self.record(&identity_keys::profile(account, user)).await?.unwrap_or_default())
    }

    /// Returns the display name of a caller.
    #[doc(hidden)]
    pub async fn display_name_of(&self, caller: &Caller) -> Result<Option<String>, Error> {
        let Principal::User { name, .. } = &caller.principal else { return Ok(None) };
        Ok(self.profile(caller.account, name).await?.display_name)
    }
}

/// Returns the profile of the caller, and whether the caller has a password.
pub async fn own(call: &IamContext<'_>) -> Result<(UserProfile, bool), Error> {
    let profile = call.service.profile(call.account, own_user(call)?.0).await?;
    Ok((profile, call.service.login_of(call.caller).await?.password.is_some()))
}

/// Sets the display name or the language of the caller. An empty name removes it.
pub async fn update(call: &IamContext<'_>, name: Option<&str>, language: Option<&str>) -> Result<(), Error> {
    call.require_unlimited_key().await?;
    if !call.allows_unless_denied(&call.caller.arn, &call.caller.tags) {
        return Err(call.deny(call.action, &call.caller.arn));
    }
    let (name, language) = (name.map(display_name).transpose()?, language.map(self::language).transpose()?);
    edit_own(call, async |_, profile| {
        profile.display_name = name.clone().unwrap_or(profile.display_name.take());
        profile.language = language.clone().unwrap_or(std::mem::take(&mut profile.language));
        Ok(())
    })
    .await
}

/// Checks a display name. Returns `None` for an empty one. Characters that reorder or break the text around it are refused.
pub fn display_name(text: &str) -> Result<Option<String>, Error> {
    let name: String = text.trim().nfc().collect();
    let is_refused =
        |char: char| char.is_control() || matches!(char, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    if name.chars().count() > NAME_CHARS_MAX || name.contains(is_refused) {
        return Err(Error::with(
            ErrorCode::ValidationError,
            "A display name has up to 64 characters in one line.",
        ));
    }
    Ok(Some(name).filter(|name| !name.is_empty()))
}

/// Checks the language of mail.
pub fn language(text: &str) -> Result<String, Error> {
    match text {
        "en" | "zh" => Ok(text.to_owned()),
        _ => Err(Error::with(ErrorCode::ValidationError, "The language is en or zh.")),
    }
}

/// Lets a user who has registered sign in. Returns the profile.
pub async fn approve(call: &IamContext<'_>, name: &Name) -> Result<UserProfile, Error> {
    edit(call, name, |profile| profile.awaits_approval = false).await
}

/// Changes the profile of a user for an administrator. Returns it as it was before.
pub(super) async fn edit(
    call: &IamContext<'_>,
    name: &Name,
    edit: impl Fn(&mut UserProfile),
) -> Result<UserProfile, Error> {
    call.change(async |transaction| {
        let user: User = transaction.find(name).await?;
        let before = read(transaction, &user.name).await?;
        let mut profile = before.clone();
        edit(&mut profile);
        if let Some(old) = before.email.as_ref().filter(|_| profile.email.is_none()) {
            transaction.delete(identity_keys::mail_owner(call.account, old));
        }
        if profile != before {
            put(transaction, &user.name, &profile);
        }
        Ok(before)
    })
    .await
}

/// Changes the profile of the caller.
pub(in crate::iam) async fn edit_own<T>(
    call: &IamContext<'_>,
    edit: impl AsyncFn(&mut IamTransaction<'_>, &mut UserProfile) -> Result<T, Error>,
) -> Result<T, Error> {
    let (name, _) = own_user(call)?;
    call.change(async |transaction| {
        transaction.authorize_for_self();
        login::own_id(transaction).await?;
        let mut profile = read(transaction, name).await?;
        let outcome = edit(transaction, &mut profile).await?;
        put(transaction, name, &profile);
        Ok(outcome)
    })
    .await
}

async fn read(transaction: &mut IamTransaction<'_>, user: &str) -> Result<UserProfile, Error> {
    Ok(transaction.read(identity_keys::profile(transaction.call.account, user)).await?.unwrap_or_default())
}

/// Writes a profile. The transaction must have read the row of the user.
pub(in crate::iam) fn put(transaction: &mut IamTransaction<'_>, user: &str, profile: &UserProfile) {
    transaction.put_row(identity_keys::profile(transaction.call.account, user), profile);
}

/// Removes the addresses and the second factor of a user.
pub(in crate::iam) async fn remove_credentials(
    transaction: &mut IamTransaction<'_>,
    user: &str,
) -> Result<(), Error> {
    let before = read(transaction, user).await?;
    if let Some(email) = &before.email {
        transaction.delete(identity_keys::mail_owner(transaction.call.account, email));
    }
    let profile = UserProfile { email: None, pending_email: None, second_factor: None, ..before.clone() };
    if profile != before {
        put(transaction, user, &profile);
    }
    Ok(())
}

/// Moves the profile of a user to a new name, or deletes it.
pub(in crate::iam) async fn follow(
    transaction: &mut IamTransaction<'_>,
    old: &str,
    new: Option<&str>,
) -> Result<(), Error> {
    let (account, profile) = (transaction.call.account, read(transaction, old).await?);
    if profile == UserProfile::default() {
        return Ok(());
    }
    transaction.delete(identity_keys::profile(account, old));
    match (profile.email.as_deref().map(|email| identity_keys::mail_owner(account, email)), new) {
        (Some(row), Some(new)) => transaction.put_row(row, &MailOwner(new.to_owned())),
        (Some(row), None) => transaction.delete(row),
        (None, _) => {}
    }
    if let Some(new) = new {
        put(transaction, new, &UserProfile { has_chosen_name: false, ..profile });
    }
    Ok(())
}
