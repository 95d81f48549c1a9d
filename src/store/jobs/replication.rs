//! Queues of replication: changes that must reach the copies of a bucket at other servers.
//!
//! A change is a row in the transaction of the object, like an [event](super::events), in the queue of the target. It only says
//! which version has changed. The job reads the version as it is when it copies it.

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;

use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::BucketReplication;
use crate::meta::records::CopyState;
use crate::meta::records::Event;
use crate::meta::records::KeyHolder;
use crate::meta::records::ObjectReplication;
use crate::meta::records::ReplicationScan;
use crate::meta::records::ReplicationTarget;
use crate::s3::event::EventType;
use crate::s3::name::ObjectKey;
use crate::s3::replication::ReplicationRule;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::JobState;
use crate::store::Outbox;
use crate::store::objects::object::Object;
use crate::store::objects::replica::changed_at;
use crate::store::objects::versions::VersionedKey;

/// Prefix of the system rows of targets.
const TARGETS: &str = "replication-target/";

/// Prefix of the system rows of passes over a bucket.
const SCANS: &str = "replication-scan/";

/// End of the name of the queue with the changes that a target has refused.
const REFUSED: &str = "/refused";

/// Number of existing versions that are put into a queue at the same time.
const PARALLEL: usize = 32;

/// Rule in changes that a pass over the bucket has added. The target may already have these versions.
pub const EXISTING: &str = "existing";

/// Maximum number of targets.
const TARGETS_MAX: usize = 10_000;

/// Returns the name of the queue with the changes that the target with this ARN has refused.
pub fn refused_queue(arn: &str) -> String {
    format!("{arn}{REFUSED}")
}

/// Returns the number of the queue of the target with this ARN, as the rows of objects contain it.
pub fn replication_queue(arn: &str) -> u64 {
    keys::event_queue_of(arn)
}

/// Returns whether a rule copies new versions like this one.
fn copies_version(rule: &ReplicationRule, object: &records::Object, cause: &ChangeOrigin) -> bool {
    if object.head.is_delete_marker {
        // Rules of the lifecycle run on the other side, too.
        return rule.copies_markers && matches!(cause, ChangeOrigin::Request { .. });
    }
    match object.body.encryption.as_ref().map(|encryption| &encryption.holder) {
        Some(KeyHolder::KeyService { .. }) => rule.copies_kms,
        _ => true,
    }
}

/// Returns whether only the client can read the content, so that it cannot be copied.
fn is_unreadable(object: &records::Object) -> bool {
    object.body.encryption.as_ref().is_some_and(|encryption| encryption.holder == KeyHolder::Customer)
}

/// Returns the row that says that a version has changed.
fn change_of(
    bucket: &records::Bucket,
    key: &str,
    (kind, at): (EventType, Timestamp),
    object: &records::Object,
    receiver: &str,
) -> Event {
    Event {
        kind,
        at,
        bucket: bucket.name.clone(),
        bucket_owner: String::new(),
        region: String::new(),
        key: key.to_owned(),
        content: Some((object.head.size, object.head.etag)),
        version: Some(object.head.version),
        principal: None,
        address: None,
        request_id: None,
        rule: String::new(),
        receiver: receiver.to_owned(),
        content_type: None,
        user_metadata: Vec::new(),
        copy: None,
    }
}

impl Outbox<'_> {
    /// Adds a new version to the queues of the targets that replication rules name, and records in it that its copies are pending.
    pub(in crate::store) fn replicate(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        cause: &ChangeOrigin,
        object: &mut records::Object,
    ) -> Result<(), Error> {
        let bucket = versioned_key.bucket();
        let Some(rules) = bucket.shared::<BucketReplication>()? else { return Ok(()) };
        if versioned_key.versioning != Versioning::Enabled {
            return Ok(());
        }
        let key = versioned_key.key.as_str();
        let mut replication = ObjectReplication::default();
        for rule in rules.0.matching(key, &object.body.tags) {
            if copies_version(rule, object, cause) {
                let queue = replication_queue(&rule.destination);
                if is_unreadable(object) {
                    replication.set_state(queue, CopyState::Failed);
                    continue;
                }
                replication.set_state(queue, CopyState::Pending);
                let when = (EventType::Put, self.store.clock.now());
                transaction.add_event(&change_of(bucket, key, when, object, &rule.destination));
            }
        }
        if !replication.copies.is_empty() {
            object.body.replication = Some(Box::new(replication));
        }
        Ok(())
    }

    /// Adds a change of the metadata of a version to the queues. Returns the version with the time of the change, if it has copies
    /// or is one.
    pub(in crate::store) fn replicate_change(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        cause: &ChangeOrigin,
        object: &records::Object,
    ) -> Result<Option<records::Object>, Error> {
        let ChangeOrigin::Request { operation, original, .. } = cause else { return Ok(None) };
        let bucket = versioned_key.bucket();
        let rules = bucket.shared::<BucketReplication>()?;
        if rules.is_none() && object.body.replication.is_none() && original.is_none() {
            return Ok(None);
        }
        let mut object = object.clone();
        let mut replication = object.body.replication.take().unwrap_or_default();
        let Some(changed) = changed_at(&mut replication, *operation) else { return Ok(None) };
        *changed = match original {
            Some(original) => original.modified,
            // The clock may be behind that of the server that made the last change.
            None => self.store.clock.now().max(changed.plus(std::time::Duration::from_millis(1))),
        };
        let key = versioned_key.key.as_str();
        let matching =
            rules.as_ref().map(|rules| rules.0.matching(key, &object.body.tags)).unwrap_or_default();
        for rule in matching.into_iter().filter(|_| original.is_none()) {
            let is_copied = !replication.is_replica || rule.copies_replica_changes;
            if is_copied && copies_version(rule, &object, cause) && !is_unreadable(&object) {
                let queue = replication_queue(&rule.destination);
                // The target may not have a version that is older than the rule, or that it has refused.
                let kind = match replication.copy(queue).map(|copy| copy.state) {
                    Some(CopyState::Pending | CopyState::Completed) => EventType::PutTagging,
                    Some(CopyState::Failed) | None => EventType::Put,
                };
                replication.set_state(queue, CopyState::Pending);
                let when = (kind, self.store.clock.now());
                transaction.add_event(&change_of(bucket, key, when, &object, &rule.destination));
            }
        }
        object.body.replication = Some(replication);
        Ok(Some(object))
    }

    /// Adds the permanent deletion of a version to the queues, if the rules copy deletions.
    pub(in crate::store) fn replicate_delete(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        cause: &ChangeOrigin,
        object: &records::Object,
    ) -> Result<(), Error> {
        let bucket = versioned_key.bucket();
        let Some(rules) = bucket.shared::<BucketReplication>()? else { return Ok(()) };
        if !matches!(cause, ChangeOrigin::Request { original: None, .. })
            || versioned_key.versioning == Versioning::Never
        {
            return Ok(());
        }
        let key = versioned_key.key.as_str();
        for rule in rules.0.matching(key, &object.body.tags).into_iter().filter(|rule| rule.copies_deletes) {
            let when = (EventType::Delete, self.store.clock.now());
            let mut change = change_of(bucket, key, when, object, &rule.destination);
            let queue = replication_queue(&rule.destination);
            let copy = object.body.replication.as_ref().and_then(|replication| replication.copy(queue));
            change.copy = copy.and_then(|copy| copy.version.clone());
            transaction.add_event(&change);
        }
        Ok(())
    }
}

/// A change that was processed, with the version as it was read for that.
pub struct ProcessedChange<'a> {
    /// ARN of the target.
    pub target: &'a str,
    /// Rows of the changes.
    pub rows: Vec<RowKey>,
    /// Key of the object.
    pub key: &'a ObjectKey,
    /// The version, unless it was deleted.
    pub object: Option<&'a Object>,
    /// Version id of the copy, if the target has version ids of its own.
    pub copy: Option<String>,
}

impl<'a> JobState<'a> {
    /// Returns all replication targets.
    pub async fn replication_targets(self) -> Result<Vec<Stored<ReplicationTarget>>, Error> {
        let rows = self.store.metadata.scan(keys::system(TARGETS), None, TARGETS_MAX).await?;
        Ok(rows.into_iter().map(|(_, row)| row).collect())
    }

    /// Adds or replaces a replication target.
    pub async fn put_replication_target(self, target: &ReplicationTarget) -> Result<(), Error> {
        self.store.put_row(keys::system(&format!("{TARGETS}{}", target.id)), target).await
    }

    /// Deletes a replication target with everything that waits for it.
    pub async fn forget_replication_target(self, target: &ReplicationTarget) -> Result<(), Error> {
        // After a crash, the target is still there, and can be removed again.
        self.forget_copies(target).await?;
        let mut transaction = Transaction::new();
        transaction.delete(keys::system(&format!("{TARGETS}{}", target.id)));
        transaction.delete(keys::system(&format!("{SCANS}{}", target.id)));
        self.store.try_commit(transaction).await?;
        // Requests that had read the rules before may have added some.
        self.forget_copies(target).await
    }

    async fn forget_copies(self, target: &ReplicationTarget) -> Result<(), Error> {
        for queue in [target.arn(), refused_queue(&target.arn())] {
            loop {
                let rows = self.events_for(&queue, None, super::events::EVENTS_OF_COMMIT).await?;
                if rows.is_empty() {
                    break;
                }
                for (row, event) in rows {
                    self.forget_copy(row, &event.record, &target.arn()).await?;
                }
            }
        }
        Ok(())
    }

    /// Deletes a change of a target that was removed, and the state of the copy, which would be pending for ever.
    async fn forget_copy(self, row: RowKey, event: &Event, target: &str) -> Result<(), Error> {
        let queue = replication_queue(target);
        loop {
            let mut transaction = Transaction::new();
            transaction.delete(row.clone());
            if let (Ok(key), Some(version)) = (ObjectKey::new(&event.key), event.version)
                && let Some(bucket) = self.store.buckets().get_by_name(&event.bucket).await?
                && let Some(mut object) =
                    self.store.objects().version(bucket.record.id, &key, version).await?
                && let Some(replication) = &mut object.record.body.replication
            {
                replication.copies.retain(|copy| copy.queue != queue);
                transaction.expect(Expect::Revision(object.row.clone(), object.revision));
                transaction.put(object.row, &object.record);
            }
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Returns the pass over the bucket of a target.
    pub async fn replication_scan(self, id: &str) -> Result<Option<ReplicationScan>, Error> {
        let row = self.store.metadata.get(&keys::system(&format!("{SCANS}{id}"))).await?;
        Ok(row.map(|row| row.record))
    }

    /// Saves the state of a pass, or begins one.
    pub async fn put_replication_scan(self, id: &str, scan: &ReplicationScan) -> Result<(), Error> {
        self.store.put_row(keys::system(&format!("{SCANS}{id}")), scan).await
    }

    /// Puts existing versions into the queue of a target, unless they wait there already. Returns how many were added.
    pub async fn copy_existing(
        self,
        bucket: &records::Bucket,
        target: &str,
        versions: &[(ObjectKey, VersionId)],
    ) -> Result<u64, Error> {
        // Commits at the same time share one sync.
        let added = futures_util::stream::iter(versions)
            .map(|version| self.copy_one(bucket, target, version))
            .buffer_unordered(PARALLEL);
        added.try_fold(0, async |sum, is_added| Ok(sum + u64::from(is_added))).await
    }

    async fn copy_one(
        self,
        bucket: &records::Bucket,
        target: &str,
        (key, version): &(ObjectKey, VersionId),
    ) -> Result<bool, Error> {
        let mut retry = self.store.commit_retry(&keys::current(bucket.id, key.as_str()));
        loop {
            retry.next_attempt().await?;
            let found = self.store.objects().version(bucket.id, key, *version).await?;
            let Some(mut object) = found.filter(|object| !is_unreadable(&object.record)) else {
                return Ok(false);
            };
            let replication = object.record.body.replication.get_or_insert_default();
            let queue = replication_queue(target);
            if replication.copy(queue).is_some_and(|copy| copy.state == CopyState::Pending) {
                return Ok(false);
            }
            replication.set_state(queue, CopyState::Pending);
            let when = (EventType::Put, self.store.clock.now());
            let mut change = change_of(bucket, key.as_str(), when, &object.record, target);
            EXISTING.clone_into(&mut change.rule);
            let mut transaction = Transaction::new();
            transaction.expect(Expect::Revision(object.row.clone(), object.revision));
            transaction.add_event(&change);
            transaction.put(object.row, &object.record);
            // Copies to other targets, and new versions, change the row as well.
            if self.store.try_commit(transaction).await? {
                return Ok(true);
            }
        }
    }

    /// Deletes the rows of changes that have reached the target, and records it in the version. Returns `false` if the version no
    /// longer exists.
    pub async fn finish_copy(self, change: ProcessedChange<'_>) -> Result<bool, Error> {
        loop {
            let mut transaction = Transaction::new();
            change.rows.iter().for_each(|row| transaction.delete(row.clone()));
            let exists = self.record_state(&mut transaction, &change, CopyState::Completed).await?;
            if self.store.try_commit(transaction).await? {
                return Ok(exists);
            }
        }
    }

    /// Moves changes that the target has refused into a queue of their own, so that they do not delay others.
    pub async fn refuse_copy(self, change: ProcessedChange<'_>, first: &Event) -> Result<(), Error> {
        loop {
            let mut transaction = Transaction::new();
            change.rows.iter().for_each(|row| transaction.delete(row.clone()));
            self.record_state(&mut transaction, &change, CopyState::Failed).await?;
            transaction.add_event(&Event { receiver: refused_queue(change.target), ..first.clone() });
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Records the upload that copies a large object, so that another attempt continues it.
    pub async fn note_upload(self, row: &RowKey, event: &Event) -> Result<(), Error> {
        let Some(old) = self.store.metadata.get::<Event>(row).await? else { return Ok(()) };
        self.store.replace_row(row.clone(), Some(old.revision), event).await.map(drop)
    }

    /// Adds the state of a copy to the row of the version. Returns `false` if the version no longer exists.
    async fn record_state(
        self,
        transaction: &mut Transaction,
        change: &ProcessedChange<'_>,
        state: CopyState,
    ) -> Result<bool, Error> {
        let Some(read) = change.object else { return Ok(false) };
        let version = read.record.head.version;
        let Some(bucket) = keys::bucket_of_object(&read.row) else { return Ok(false) };
        let Some(mut now) = self.store.objects().version(bucket, change.key, version).await? else {
            return Ok(false);
        };
        let times = |object: &records::Object| {
            let replication = object.body.replication.as_deref();
            replication.map(|of| (of.tags_changed, of.retention_changed, of.legal_hold_changed))
        };
        // A later change is in the queue.
        let is_newest = times(&now.record) == times(&read.record);
        let queue = replication_queue(change.target);
        let replication = now.record.body.replication.get_or_insert_default();
        if is_newest {
            replication.set_state(queue, state);
        }
        if let Some(copy) = replication.copies.iter_mut().find(|copy| copy.queue == queue)
            && change.copy.is_some()
        {
            copy.version.clone_from(&change.copy);
        }
        transaction.expect(Expect::Revision(now.row.clone(), now.revision));
        transaction.put(now.row, &now.record);
        Ok(true)
    }
}
