//! Clients that listen to the events of all buckets of an account.
//!
//! Each bucket has the rule of such a client, as it has those of other listeners. One row for each account repeats the rules, and a new
//! bucket starts with them. So the client also hears of an object that is written right after its bucket was created.

use super::events::listens_until;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::BucketListeners;
use crate::s3::notification::NotificationRule;
use crate::s3::notification::Notifications;
use crate::store::BucketCatalog;
use crate::store::Error;

/// Maximum number of clients that listen to all buckets of an account. They leave room for the listeners of single buckets.
pub const ACCOUNT_LISTENERS_MAX: usize = 20;

fn key(owner: &str) -> RowKey {
    SystemRow::Listeners.key(owner)
}

impl BucketCatalog<'_> {
    /// Returns a number that changes with each change of a bucket.
    #[doc(hidden)]
    pub fn generation(self) -> u64 {
        self.store.metadata.bucket_generation()
    }

    /// Sets or removes the rule with this ARN that new buckets of `owner` get. Returns `false` if the account has too many.
    #[doc(hidden)]
    pub async fn set_account_listener(
        self,
        owner: &str,
        arn: &str,
        rule: Option<&NotificationRule>,
    ) -> Result<bool, Error> {
        loop {
            let (revision, mut rules) = self.account_listeners(owner).await?;
            rules.retain(|other| other.arn != arn);
            rules.extend(rule.cloned());
            if rules.len() > ACCOUNT_LISTENERS_MAX {
                return Ok(false);
            }
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(key(owner), revision);
            if rules.is_empty() {
                transaction.delete(key(owner));
            } else {
                transaction.put(key(owner), &BucketListeners(Notifications { rules, event_bus: false }));
            }
            if self.store.try_commit(transaction).await? {
                return Ok(true);
            }
        }
    }

    /// Gives a new bucket the rules of the clients that listen to its account.
    pub(in crate::store) async fn add_account_listeners(
        self,
        bucket: &mut records::Bucket,
    ) -> Result<(), Error> {
        let (_, rules) = self.account_listeners(&bucket.owner).await?;
        if !rules.is_empty() {
            bucket.configure(&BucketListeners(Notifications { rules, event_bus: false }));
        }
        Ok(())
    }

    /// Returns the revision of the row, and the rules that have not ended.
    async fn account_listeners(self, owner: &str) -> Result<(Option<u64>, Vec<NotificationRule>), Error> {
        let Some(row) = self.store.metadata.get::<BucketListeners>(&key(owner)).await? else {
            return Ok((None, Vec::new()));
        };
        let (now, mut rules) = (self.store.clock.now(), row.record.0.rules);
        rules.retain(|rule| listens_until(rule) > now);
        Ok((Some(row.revision), rules))
    }
}
