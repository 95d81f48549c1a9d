//! Public access blocks of accounts, which also apply to each bucket of the account. Most buckets block all public access
//! themselves, and need no look here.

use std::sync::Arc;

use quick_cache::sync::Cache;

use crate::ops::Error;
use crate::ops::Service;
use crate::s3::public_access::PublicAccessBlock;
use crate::store::Dependencies;
use crate::store::identity_keys;
use crate::store::records::AccountPublicAccess;

/// Accounts in the cache until the server sets its memory.
const ACCOUNTS_MAX: usize = 1000;

/// Memory of an entry.
const ENTRY_BYTES: u64 = 256;

/// Public access blocks by the canonical id of the account. An entry is valid until its row changes.
pub(in crate::ops) struct AccountAccessCache(Cache<Box<str>, Arc<(Dependencies, PublicAccessBlock)>>);

impl AccountAccessCache {
    pub(in crate::ops) fn new() -> Self {
        Self(Cache::new(ACCOUNTS_MAX))
    }
}

impl Service {
    /// Sets the memory for cached callers, and the same for cached buckets with their access settings.
    #[doc(hidden)]
    pub fn set_account_caches(&self, bytes: u64) {
        self.iam().set_caller_cache(bytes);
        self.store.set_bucket_cache(bytes / 16 * 11);
        self.bucket_access_cache.set_memory(bytes / 4);
        self.account_access_cache.0.set_capacity(bytes / 16 / ENTRY_BYTES);
    }

    /// Returns the public access block of an account, with all settings off if it has none.
    pub(in crate::ops) async fn account_block(&self, canonical_id: &str) -> Result<PublicAccessBlock, Error> {
        let tracker = self.store.identities().tracker();
        if let Some(entry) = self.account_access_cache.0.get(canonical_id)
            && tracker.is_valid(&entry.0)
        {
            return Ok(entry.1);
        }
        let key = identity_keys::public_access(canonical_id);
        let (row, dependencies) =
            Box::pin(tracker.track(self.store.identities().get::<AccountPublicAccess>(&key))).await;
        let block = row?.map(|row| row.record.0).unwrap_or_default();
        self.account_access_cache.0.insert(canonical_id.into(), Arc::new((dependencies, block)));
        Ok(block)
    }
}
