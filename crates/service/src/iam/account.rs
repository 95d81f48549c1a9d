//! Accounts: tenants with their own users, roles, policies and buckets. Only the operator manages accounts.
//!
//! The main account always exists and has no row. An account is deleted in these steps. If the deletion is
//! interrupted:
//!
//! 1. Check that the account has no buckets: nothing has changed.
//! 2. Delete its row and its names: its credentials are invalid, and nothing can be added to it.
//! 3. Delete everything else: unreachable rows remain. Delete the account again to continue here.

use super::Error;
use super::context::IamContext;
use super::entity::root_arn;
use super::transaction::IamTransaction;
use super::transaction::no_such;
use crate::base::AccountId;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::store::Transaction;
use crate::store::bucket_index::BucketTerm;
use crate::store::identity_keys;
use crate::store::records::Account;
use crate::store::records::AccountName;
use crate::store::records::Empty;

/// Rows that are read or deleted at once.
const BATCH: usize = 1000;

/// Longest name and longest e-mail address, in bytes.
const NAME_BYTES_MAX: usize = 255;

/// Name and e-mail address of an account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Names {
    /// Unique name.
    pub name: String,
    /// Unique e-mail address. Access control lists can name the account by it.
    pub email: Option<String>,
}

impl Names {
    fn check(&self) -> Result<(), Error> {
        let is_sound = |text: &str| {
            (1..=NAME_BYTES_MAX).contains(&text.len())
                && text.trim() == text
                && !text.chars().any(char::is_control)
        };
        let is_address = |text: &String| is_sound(text) && text.contains('@');
        // A name of digits alone would look like an account id.
        let is_name = is_sound(&self.name) && !self.name.bytes().all(|byte| byte.is_ascii_digit());
        match is_name && self.email.as_ref().is_none_or(is_address) {
            true => Ok(()),
            false => {
                Err(Error::with(ErrorCode::ValidationError, "This is no name or address for an account."))
            }
        }
    }
}

/// The main account.
fn main_account() -> Account {
    Account {
        id: AccountId::MAIN,
        name: "main".to_owned(),
        email: None,
        canonical_id: MAIN_CANONICAL_ID.to_owned(),
        created: Timestamp::default(),
    }
}

/// Creates an account. It has no credentials until an access key is created for its root user.
pub async fn create(call: &IamContext<'_>, names: &Names) -> Result<Account, Error> {
    create_with_ids(call, names, (None, None)).await
}

/// Creates an account with the id and the canonical id that it had in another deployment. Those that are not given are random.
pub(crate) async fn create_with_ids(
    call: &IamContext<'_>,
    names: &Names,
    (given, canonical): (Option<AccountId>, Option<&str>),
) -> Result<Account, Error> {
    names.check()?;
    let is_canonical = |id: &str| {
        id.len() == 64
            && id.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
            && id != MAIN_CANONICAL_ID
    };
    if given == Some(AccountId::MAIN) || !canonical.is_none_or(is_canonical) {
        return Err(Error::with(
            ErrorCode::ValidationError,
            "The ids are not those of an additional account.",
        ));
    }
    call.change(async |transaction| {
        let mut bytes = [0; 40];
        call.service.entropy.fill(&mut bytes);
        let (number, canonical_id) = bytes.split_at(8);
        let number = number.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
        // The id 0 belongs to the main account.
        let id = given.or(AccountId::new(1 + number % (AccountId::END - 1))).unwrap_or(AccountId::MAIN);
        authorize(transaction, id)?;
        if transaction.read::<Account>(identity_keys::account(id)).await?.is_some() {
            return Err(Error::new(if given.is_some() {
                ErrorCode::EntityAlreadyExists
            } else {
                ErrorCode::SlowDown
            }));
        }
        let account = Account {
            id,
            name: names.name.clone(),
            email: names.email.clone(),
            canonical_id: canonical.map_or_else(|| hex::encode(canonical_id), str::to_owned),
            created: call.service.clock.now(),
        };
        add_names(transaction, &account).await?;
        transaction.put_row(identity_keys::account(id), &account);
        Ok(account)
    })
    .await
}

/// Lists all accounts, the main account first.
pub async fn list(call: &IamContext<'_>) -> Result<Vec<Account>, Error> {
    authorize(&mut call.begin(), AccountId::MAIN)?;
    let mut accounts = vec![main_account()];
    call.service.for_each_row(identity_keys::accounts(), |_, account| accounts.push(account)).await?;
    Ok(accounts)
}

/// Returns the account with this id, name, e-mail address or canonical id.
pub async fn find(call: &IamContext<'_>, text: &str) -> Result<Account, Error> {
    let transaction = &mut call.begin();
    authorize(transaction, AccountId::MAIN)?;
    if text == main_account().name || text == MAIN_CANONICAL_ID {
        return Ok(main_account());
    }
    let named = transaction.read::<AccountName>(identity_keys::account_name(text)).await?;
    let id = text.parse().ok().or(named.map(|named| named.account));
    let id = id.ok_or_else(|| no_such("account", text))?;
    read(transaction, id).await
}

async fn read(transaction: &mut IamTransaction<'_>, id: AccountId) -> Result<Account, Error> {
    if id == AccountId::MAIN {
        return Ok(main_account());
    }
    transaction.read(identity_keys::account(id)).await?.ok_or_else(|| no_such("account", &id.to_string()))
}

/// Changes the name and the e-mail address of an account.
pub async fn rename(call: &IamContext<'_>, id: AccountId, names: &Names) -> Result<Account, Error> {
    names.check()?;
    call.change(async |transaction| {
        authorize(transaction, id)?;
        check_not_main(id)?;
        let mut account = read(transaction, id).await?;
        remove_names(transaction, &account);
        Names { name: account.name, email: account.email } = names.clone();
        add_names(transaction, &account).await?;
        transaction.put_row(identity_keys::account(id), &account);
        Ok(account)
    })
    .await
}

/// Deletes an account with everything in it. Fails if the account has buckets.
pub async fn delete(call: &IamContext<'_>, id: AccountId) -> Result<(), Error> {
    let deleted = call
        .change(async |transaction| {
            authorize(transaction, id)?;
            check_not_main(id)?;
            let account = read(transaction, id).await?;
            check_no_buckets(call, &account).await?;
            remove_names(transaction, &account);
            transaction.delete(identity_keys::account(id));
            transaction.delete(identity_keys::public_access(&account.canonical_id));
            Ok(())
        })
        .await;
    let is_gone = deleted.as_ref().err().is_none_or(|error| error.code == ErrorCode::NoSuchEntity);
    if is_gone {
        purge(call, id).await?;
    }
    deleted
}

/// Deletes the remaining rows of a deleted account.
async fn purge(call: &IamContext<'_>, id: AccountId) -> Result<(), Error> {
    let store = &call.service.store;
    for prefix in identity_keys::belongings(id) {
        loop {
            let rows = store.identities().scan::<Empty>(prefix.clone(), None, BATCH).await?;
            if rows.is_empty() {
                break;
            }
            let mut transaction = Transaction::new();
            for (key, _) in rows {
                if prefix == identity_keys::all_keys_of(id) {
                    let access_key = identity_keys::names(&key).get(1).copied().unwrap_or_default();
                    transaction.delete(identity_keys::access_key(access_key));
                    transaction.delete(identity_keys::access_key_use(access_key));
                    transaction.delete(identity_keys::access_key_state(access_key));
                }
                if prefix == identity_keys::all_share_links_of(id) {
                    let link = identity_keys::names(&key).get(1).copied().unwrap_or_default();
                    transaction.delete(identity_keys::share_link(link));
                    transaction.delete(identity_keys::share_link_use(link));
                    transaction.delete(identity_keys::share_link_state(link));
                }
                transaction.delete(key);
            }
            store.identities().commit(transaction).await?;
        }
    }
    Ok(())
}

/// Checks that the caller is the operator. No policy can allow others to manage accounts.
fn authorize(transaction: &mut IamTransaction<'_>, id: AccountId) -> Result<(), Error> {
    if !transaction.call.caller.is_operator() {
        return Err(Error::new(ErrorCode::AccessDenied));
    }
    transaction.authorize(root_arn(id))
}

fn check_not_main(id: AccountId) -> Result<(), Error> {
    match id == AccountId::MAIN {
        true => Err(Error::with(ErrorCode::InvalidInput, "The main account stays as it is.")),
        false => Ok(()),
    }
}

async fn check_no_buckets(call: &IamContext<'_>, account: &Account) -> Result<(), Error> {
    let mut after: Option<String> = None;
    loop {
        let owner = BucketTerm::Owner(&account.canonical_id);
        let page = call.service.store.buckets().find(owner, ("", after.as_deref()), BATCH).await?;
        if let Some(bucket) = page.buckets.first() {
            let message = format!("The account has buckets, such as {}. Delete them first.", bucket.name);
            return Err(Error::with(ErrorCode::DeleteConflict, message));
        }
        after = page.next;
        if after.is_none() {
            return Ok(());
        }
    }
}

/// Returns the texts that identify an account, besides its id.
fn names_of(account: &Account) -> impl Iterator<Item = &String> {
    [&account.name, &account.canonical_id].into_iter().chain(&account.email)
}

async fn add_names(transaction: &mut IamTransaction<'_>, account: &Account) -> Result<(), Error> {
    for name in names_of(account) {
        let key = identity_keys::account_name(name);
        let taken = transaction.read::<AccountName>(key.clone()).await?;
        if taken.is_some_and(|taken| taken.account != account.id)
            || name.eq_ignore_ascii_case(&main_account().name)
        {
            let message = format!("Another account is called {name}.");
            return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
        }
        transaction.put_row(key, &AccountName { account: account.id });
    }
    Ok(())
}

fn remove_names(transaction: &mut IamTransaction<'_>, account: &Account) {
    for name in names_of(account) {
        transaction.delete(identity_keys::account_name(name));
    }
}
