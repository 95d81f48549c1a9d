//! Home folders: a bucket for each user, with a quota.
//!
//! The transaction that gives a user a home folder writes the permissions, and the name of the bucket into the user's
//! [`Login`]. The bucket is created afterwards (`ops::home`). If a crash prevents this, the next sign-in does it.

use super::Error;
use super::IamService;
use super::context::IamContext;
use super::entity::Entity as _;
use super::external::is_external;
use super::home_policy;
use super::id;
use super::login;
use super::name::Name;
use super::transaction::no_such;
use crate::base::Caller;
use crate::base::Principal;
use crate::store::Expect;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::HomeFolder;
use crate::store::records::Login;
use crate::store::records::User;

/// Name of the inline policy that allows a user to use the home folder.
const POLICY: &str = "home";

/// Characters of the user's name in the name of the bucket.
const NAME_CHARS_MAX: usize = 40;

/// Characters of the user's unique id in the name of the bucket. Fifty random bits: nobody can create the bucket before.
const ID_CHARS: usize = 10;

/// Gives a user a home folder. The caller writes the rows of the user and of the login.
pub(super) fn give(user: &mut User, quota: Option<u64>) -> HomeFolder {
    let bucket = bucket_name(user, &user.id);
    user.policies.inline.insert(POLICY.to_owned(), home_policy::text(&bucket));
    HomeFolder { bucket, quota, is_created: false }
}

/// Gives a user a new, empty home folder instead of this one. Its name is random, because [`give`] would choose the old bucket again.
pub(super) fn replace(service: &IamService, user: &mut User, home: &mut HomeFolder) {
    let bucket = bucket_name(user, &id::unique("", service.entropy.as_ref()));
    // The changes that an administrator has made to the policy stay.
    if let Some(policy) = user.policies.inline.get_mut(POLICY) {
        for end in ['"', '/', '*'] {
            *policy = policy.replace(&format!(":::{}{end}", home.bucket), &format!(":::{bucket}{end}"));
        }
    }
    *home = HomeFolder { bucket, quota: home.quota, is_created: false };
}

/// Returns the part of the name of a home's bucket that comes from its first user.
pub(crate) fn title(bucket: &str) -> &str {
    let parts = bucket.strip_prefix("home-").and_then(|rest| rest.rsplit_once('-'));
    parts.filter(|(name, id)| !name.is_empty() && id.len() == ID_CHARS).map_or(bucket, |(name, _)| name)
}

/// Returns whether a bucket is the first home of this user, and not that of a namesake.
pub(crate) fn is_first_of(bucket: &str, user: &User) -> bool {
    bucket.rsplit('-').next() == bucket_name(user, &user.id).rsplit('-').next()
}

fn bucket_name(user: &User, id: &str) -> String {
    let letter = |char: char| if char.is_ascii_alphanumeric() { char.to_ascii_lowercase() } else { '-' };
    let name: String = user.name.chars().take(NAME_CHARS_MAX).map(letter).collect();
    let id = &id[id.len().saturating_sub(ID_CHARS)..];
    format!("home-{name}-{}", id.to_ascii_lowercase())
}

/// Gives a user a home folder, or sets the quota of the one that the user has. Returns the user. The bucket follows with
/// `ops::home`.
pub async fn set(call: &IamContext<'_>, name: &Name, quota: Option<u64>) -> Result<Caller, Error> {
    call.change(async |transaction| {
        let (mut user, mut login) = login::find(transaction, name).await?;
        login.home = Some(match login.home {
            Some(home) => HomeFolder { quota, is_created: false, ..home },
            None => give(&mut user, quota),
        });
        transaction.put(&user);
        login::put(transaction, &user.id, &login);
        Ok(())
    })
    .await?;
    let user = call.service.load_user_by_name(call.account, name).await?;
    Ok(user.ok_or_else(|| no_such(User::KIND, name))?.caller)
}

/// Gives a person of a directory or provider a home folder, unless the person has one. Other callers get none.
pub async fn give_external(service: &IamService, caller: &Caller, quota: Option<u64>) -> Result<(), Error> {
    let Principal::User { name, id, .. } = &caller.principal else { return Ok(()) };
    let Some(name) = Name::existing(name, Name::LONG).filter(|_| is_external(id)) else { return Ok(()) };
    let operator = service.operator("CreateHome", None);
    let call = IamContext::new(service, &operator, "iam:PutUserPolicy")?;
    call.change(async |transaction| {
        transaction.may_only_read = true;
        let (mut user, mut login) = login::find(transaction, &name).await?;
        // An inline policy with this name is one that an administrator has written, and it may have a Deny.
        if user.id == *id && login.home.is_none() && !user.policies.inline.contains_key(POLICY) {
            login.home = Some(give(&mut user, quota));
            transaction.put(&user);
            login::put(transaction, &user.id, &login);
        }
        Ok(())
    })
    .await
}

/// Returns the home folder of a caller.
pub async fn of(service: &IamService, caller: &Caller) -> Result<Option<HomeFolder>, Error> {
    Ok(service.login_of(caller).await?.home)
}

/// Returns the buckets of the home folder of a caller, and of those that were handed over to it.
pub(crate) async fn owned(service: &IamService, caller: &Caller) -> Result<Vec<String>, Error> {
    let Principal::User { id, .. } = &caller.principal else { return Ok(Vec::new()) };
    service.owned_homes(caller.account, id).await
}

/// Records that the bucket of a home folder exists and has its quota. If another request changes the login meanwhile, the next
/// sign-in does it.
pub async fn confirm(service: &IamService, caller: &Caller, created: &HomeFolder) -> Result<(), Error> {
    let Principal::User { id, .. } = &caller.principal else { return Ok(()) };
    let key = identity_keys::login(caller.account, id);
    let Some(row) = service.store.identities().get::<Login>(&key).await? else { return Ok(()) };
    let mut login = row.record;
    if login.home.as_ref() != Some(created) {
        return Ok(());
    }
    login.home = Some(HomeFolder { is_created: true, ..created.clone() });
    let mut transaction = Transaction::new();
    transaction.expect(Expect::Revision(key.clone(), row.revision));
    transaction.put(key, &login);
    service.store.identities().commit(transaction).await?;
    Ok(())
}
