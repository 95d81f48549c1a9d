//! The row of a current object that was read together with the state of the caches.
//!
//! In shared mode, each request must find out whether its cached rows are current. One statement answers
//! this and reads the row that the operation needs. The operation takes it from here instead of reading it again.

use std::sync::Arc;

use parking_lot::Mutex;

use super::object::Object;
use crate::base::BucketId;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::records;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::Error;
use crate::store::ObjectIndex;
use crate::store::Store;

/// Row of a current object, which is used at most once. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct CurrentRow {
    read: Option<Arc<Mutex<Option<ReadRow>>>>,
}

#[derive(Debug)]
struct ReadRow {
    row: RowKey,
    object: Option<Object>,
    /// Generations of buckets and identities before the row was read.
    generations: (u64, u64),
}

impl CurrentRow {
    /// Returns the current object of this key, if it is the one that was read. The inner value is `None` if the key has no
    /// current object. An object is not returned after a change of a bucket or of permissions, which can be newer.
    pub fn take(&self, store: &Store, bucket: BucketId, key: &ObjectKey) -> Option<Option<Object>> {
        let read = self.read.as_ref()?;
        let row = keys::current(bucket, key.as_str());
        let taken = read.lock().take_if(|read| read.row == row)?;
        (taken.generations == generations(store)).then_some(taken.object)
    }
}

impl<'a> ObjectIndex<'a> {
    /// Makes sure that cached rows are as new as this call, like [`crate::store::Store::refresh`], and reads the current object
    /// of a key in the same statement, with its body if it is small and `reads_body`. Returns no row if all data is on this machine, or if the bucket is not cached.
    ///
    /// # Errors
    /// The database does not answer.
    pub async fn refresh_with(
        self,
        bucket: &BucketName,
        key: &ObjectKey,
        reads_body: bool,
    ) -> Result<CurrentRow, Error> {
        let bucket = self.store.is_shared().then(|| self.store.buckets().last_known(bucket)).flatten();
        let Some(bucket) = bucket else {
            self.store.refresh().await?;
            return Ok(CurrentRow::default());
        };
        let (row, generations) = (keys::current(bucket.record.id, key.as_str()), generations(self.store));
        let found = self.store.metadata.refresh_with::<records::Object>(&row, reads_body).await?;
        let object =
            found.map(|found| Object { row: row.clone(), revision: found.revision, record: found.record });
        Ok(CurrentRow { read: Some(Arc::new(Mutex::new(Some(ReadRow { row, object, generations })))) })
    }
}

fn generations(store: &Store) -> (u64, u64) {
    (store.metadata.bucket_generation(), store.metadata.identity_generation())
}
