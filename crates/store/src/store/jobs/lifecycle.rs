//! Tasks for the lifecycle job: keys that lifecycle rules may act on, in order of time.
//!
//! Every transaction that changes a key under a rule also writes a task row for the first midnight at which a
//! rule can act on the key. Such rows are never withdrawn. When a task is due, the job reads the current
//! state of the key, and writes the row of the next date if there is one.

use std::time::Duration;

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::Coverage;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::BucketKeyExpirations;
use crate::meta::records::BucketLifecycle;
use crate::meta::records::Configuration as _;
use crate::meta::records::LifecycleTask;
use crate::store::Error;
use crate::store::JobState;
use crate::store::Outbox;
use crate::store::Shard;
use crate::store::objects::versioned_key::VersionedKey;

/// Delay between a change of the rules and the scan of all keys. Requests that still use the old rules are
/// committed by then.
const SCAN_DELAY: Duration = Duration::from_secs(60);

/// Lifecycle task that is due, for one key or for a scan of a bucket.
#[derive(Debug, Clone)]
pub struct DueLifecycleTask {
    row: RowKey,
    task: Stored<LifecycleTask>,
    /// Date since which the task is due.
    pub since: Timestamp,
    /// Id of the bucket.
    pub bucket: BucketId,
    /// The key. It is empty for a scan of the bucket.
    pub key: String,
}

impl DueLifecycleTask {
    /// First character of the cursor of a scan that has reached the uploads.
    #[doc(hidden)]
    pub const UPLOADS: char = 'u';

    /// Returns the name of the bucket.
    pub fn bucket_name(&self) -> &str {
        &self.task.record.bucket
    }

    /// Returns whether the task belongs to a shard. All tasks of a key are in the same one.
    pub fn is_in(&self, shard: Shard) -> bool {
        let mut hash = crc32fast::Hasher::new();
        hash.update(&self.bucket.0.to_be_bytes());
        hash.update(self.key.as_bytes());
        shard.contains(hash.finalize() as u8)
    }

    /// Returns the last key that a scan of the bucket has processed.
    pub fn cursor(&self) -> Option<&str> {
        self.task.record.cursor.as_deref()
    }
}

impl<'a> Outbox<'a> {
    /// Schedules the lifecycle check of a key that this transaction changes.
    pub(in crate::store) fn schedule_lifecycle_task(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
    ) -> Result<(), Error> {
        let (bucket, key) = (versioned_key.bucket(), versioned_key.key.as_str());
        let Some(lifecycle) = bucket.shared::<BucketLifecycle>()? else { return Ok(()) };
        let (calendar, now) = (self.store.calendar(), self.store.clock.now());
        let keys = bucket.shared::<BucketKeyExpirations>()?;
        let markers =
            keys.iter().flat_map(|keys| &keys.0).filter_map(|rule| rule.due_after_marker(key, now, calendar));
        if let Some(at) = markers.chain(lifecycle.0.first_due_for_versions(key, calendar, now)).min() {
            put_task(transaction, (at, bucket.id, key), &bucket.name);
        }
        Ok(())
    }

    /// Schedules a scan of the bucket's uploads for the day on which a rule aborts a new upload. All uploads of a day
    /// share this row.
    pub(in crate::store) fn schedule_abortion(
        self,
        transaction: &mut Transaction,
        bucket: &records::Bucket,
        upload: &records::Upload,
    ) -> Result<(), Error> {
        let Some(lifecycle) = bucket.shared::<BucketLifecycle>()? else { return Ok(()) };
        if let Some((at, _)) = lifecycle.0.abortion(&upload.key, upload.initiated, self.store.calendar()) {
            let task = LifecycleTask {
                bucket: bucket.name.clone(),
                cursor: Some(DueLifecycleTask::UPLOADS.to_string()),
            };
            transaction.put(keys::due(at, bucket.id, ""), &task);
        }
        Ok(())
    }

    /// Schedules a scan of all keys of a bucket if its lifecycle rules have changed.
    pub(crate) fn schedule_bucket_scan(
        self,
        transaction: &mut Transaction,
        before: Option<&records::Bucket>,
        after: &records::Bucket,
    ) {
        let names = [BucketLifecycle::SUB_RESOURCE, BucketKeyExpirations::SUB_RESOURCE];
        let has_changed = names
            .iter()
            .any(|name| after.documents.get(*name) != before.and_then(|before| before.documents.get(*name)));
        if has_changed && after.documents.contains_key(BucketLifecycle::SUB_RESOURCE) {
            let at = self.store.clock.now().plus(SCAN_DELAY.min(self.store.calendar().day / 4));
            put_task(transaction, (at, after.id, ""), &after.name);
        }
    }
}

impl<'a> JobState<'a> {
    /// Returns up to `limit` tasks that are due, the oldest first.
    pub async fn due(
        self,
        after: Option<&DueLifecycleTask>,
        limit: usize,
    ) -> Result<Vec<DueLifecycleTask>, Error> {
        let after = after.map(|task| task.row.clone());
        let now = self.store.clock.now();
        let rows = self
            .store
            .metadata
            .scan_in::<LifecycleTask>(Coverage::Reachable, keys::all(keys::ColumnFamily::Due), after, limit)
            .await?;
        let due = rows.into_iter().filter_map(|(row, task)| match row.parse()? {
            ParsedKey::Due(since, bucket, key) if since <= now => {
                Some(DueLifecycleTask { row, task, since, bucket, key })
            }
            _ => None,
        });
        Ok(due.collect())
    }

    /// Deletes the row of a task and schedules the next checks of keys in the same bucket. If a scan of the
    /// bucket is not finished, the row stays and the scan continues after `cursor`.
    pub async fn finish_lifecycle_task(
        self,
        due: &DueLifecycleTask,
        next: &[(Timestamp, String)],
        cursor: Option<String>,
    ) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Revision(due.row.clone(), due.task.revision));
        match cursor {
            Some(_) => transaction
                .put(due.row.clone(), &LifecycleTask { bucket: due.bucket_name().to_owned(), cursor }),
            None => transaction.delete(due.row.clone()),
        }
        for (at, key) in next {
            put_task(&mut transaction, (*at, due.bucket, key), due.bucket_name());
        }
        // After a conflict the task is due again, because its row was written again in the meantime.
        self.store.try_commit(transaction).await.map(drop)
    }
}

fn put_task(transaction: &mut Transaction, (at, bucket, key): (Timestamp, BucketId, &str), name: &str) {
    transaction.put(keys::due(at, bucket, key), &LifecycleTask { bucket: name.to_owned(), cursor: None });
}
