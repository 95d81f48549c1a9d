//! IAM rows: accounts, users, groups, roles, policies and access keys. `iam` builds the transactions that
//! change them.

use super::Error;
use super::Store;
use super::dependencies::ReadTracker;
use crate::base::AccountId;
use crate::base::MAIN_CANONICAL_ID;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::identity;
use crate::meta::records::Account;
use crate::meta::records::AccountName;
use crate::meta::records::Record;
use crate::s3::acl::RequestedGrantee;

fn is_link_use(row: &RowKey) -> bool {
    *row == identity::share_link_use(&identity::id_in(row))
}

/// Operations on the rows of accounts, users, groups, roles, policies and access keys.
#[derive(Clone, Copy)]
pub struct IdentityStore<'a> {
    pub(in crate::store) store: &'a Store,
}

impl<'a> IdentityStore<'a> {
    /// Returns a counter that increases after a commit to accounts, users, keys or policies has become
    /// visible. Cached data that was read at one generation is valid as long as the counter is unchanged.
    pub fn generation(self) -> u64 {
        self.store.metadata.identity_generation()
    }

    /// Returns the tracker for cached values. Unlike [`Self::generation`], it tells which cached values are outdated.
    #[doc(hidden)]
    pub fn tracker(self) -> ReadTracker<'a> {
        self.store.metadata.tracker()
    }

    /// Reads an IAM row. Module [`super::identity_keys`] builds the keys.
    pub async fn get<R: Record>(self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        self.store.metadata.get(key).await
    }

    /// Returns every name by which an ACL can identify an account. A deleted account has only its canonical id.
    #[doc(hidden)]
    pub async fn grantee_names(self, canonical_id: &str) -> Result<Vec<RequestedGrantee>, Error> {
        let mut names = vec![RequestedGrantee::Id(canonical_id.to_owned())];
        if canonical_id == MAIN_CANONICAL_ID {
            names.push(RequestedGrantee::Id(AccountId::MAIN.to_string()));
        } else if let Some(entry) = self.get::<AccountName>(&identity::account_name(canonical_id)).await?
            && let Some(account) = self.get::<Account>(&identity::account(entry.record.account)).await?
        {
            let Account { id, name, email, .. } = account.record;
            names.push(RequestedGrantee::Id(id.to_string()));
            // Names and addresses have one index, so a name in the form of an address is one, too.
            let addresses = email.into_iter().chain([name]).filter(|address| address.contains('@'));
            names.extend(addresses.map(RequestedGrantee::Email));
        }
        Ok(names)
    }

    /// Reads up to `limit` rows whose keys begin with `prefix` and follow `after`, in the order of their
    /// keys.
    pub async fn scan<R: Record>(
        self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        self.store.metadata.scan(prefix, after, limit).await
    }

    /// Commits data that may be lost, such as the last use of an access key. It returns before the commit.
    pub fn write_later(self, transaction: Transaction) {
        self.store.metadata.start_commit(transaction);
    }

    /// Commits a change of IAM rows. Returns `false` if a precondition failed and nothing changed: the caller
    /// must read the rows again. Only new rows that cannot restrict access need free disk space, so permissions
    /// can be revoked on full disks.
    pub async fn commit(self, transaction: Transaction) -> Result<bool, Error> {
        // The first use of a link adds a row, which a standby and a full disk must allow.
        if transaction.adds_rows_besides(|row| is_link_use(row) || identity::may_restrict(row)) {
            self.store.check_room()?;
        }
        self.store.try_commit(transaction).await
    }
}
