//! Queues of replication: changes that must reach the copies of a bucket at other servers.
//!
//! A change is a row in the transaction of the object, like an [event](super::events), in the queue of the target. It only says
//! which version has changed. The job reads the version as it is when it copies it.
//!
//! A target has two more queues. Changes that it has refused wait in one for the next attempt. The other lists the versions that
//! were skipped, because no attempt can copy them.

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;

use super::replication_outbox::RuleEffect;
use super::replication_outbox::enqueue;
use super::replication_removals::removals_queue;
use super::replication_state::state_key;
use super::replication_state::state_row;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::ChangeNotes;
use crate::meta::records::CopyState;
use crate::meta::records::Event;
use crate::meta::records::KeyHolder;
use crate::meta::records::ObjectCopy;
use crate::meta::records::ReplicationState;
use crate::meta::records::ReplicationTarget;
use crate::s3::event::EventType;
use crate::s3::name::ObjectKey;
use crate::store::Error;
use crate::store::JobState;
use crate::store::change::store_copy_states;
use crate::store::objects::object::Object;

/// Number of existing versions that are put into a queue at the same time.
const PARALLEL: usize = 32;

/// Rule in changes that a pass over the bucket has added. The target may already have these versions.
pub const EXISTING: &str = "existing";

/// Maximum number of targets.
pub const REPLICATION_TARGETS_MAX: usize = 10_000;

/// Returns the name of the queue with the changes that the target with this ARN has refused.
pub fn refused_queue(arn: &str) -> String {
    format!("{arn}/refused")
}

/// Returns the name of the queue with the versions that cannot be copied to the target with this ARN.
pub fn skipped_queue(arn: &str) -> String {
    format!("{arn}/skipped")
}

pub(super) fn target_key(id: &str) -> RowKey {
    SystemRow::ReplicationTarget.key(id)
}

pub(super) fn scan_key(id: &str) -> RowKey {
    SystemRow::ReplicationScan.key(id)
}

/// Returns the number of the queue of the target with this ARN, as the rows of objects contain it.
pub fn replication_queue(arn: &str) -> u64 {
    keys::event_queue_of(arn)
}

/// Returns whether only the client can read the content, so that it cannot be copied.
pub(super) fn is_unreadable(object: &records::Object) -> bool {
    object.body.encryption.as_ref().is_some_and(|encryption| encryption.holder == KeyHolder::Customer)
}

/// Returns the row that says that a version has changed.
pub(super) fn change_of(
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

/// A version that a pass over the bucket puts into a queue.
pub struct ExistingVersion {
    pub key: ObjectKey,
    pub version: VersionId,
    pub effect: RuleEffect,
    pub notes: ChangeNotes,
    /// `true` if its state may say that it waits although no queue has it.
    pub is_unqueued: bool,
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
        let rows = self
            .store
            .metadata
            .scan(SystemRow::ReplicationTarget.row(), None, REPLICATION_TARGETS_MAX)
            .await?;
        Ok(rows.into_iter().map(|(_, row)| row).collect())
    }

    /// Adds or replaces a replication target.
    pub async fn put_replication_target(self, target: &ReplicationTarget) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        if self.store.metadata.get::<ReplicationTarget>(&target_key(&target.id)).await?.is_none() {
            transaction.put(state_key(&target.id), &state_row(&ReplicationState::default()));
        }
        transaction.put(target_key(&target.id), target);
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Deletes a replication target with everything that waits for it.
    pub async fn forget_replication_target(self, target: &ReplicationTarget) -> Result<(), Error> {
        // After a crash, the target is still there, and can be removed again.
        self.forget_copies(target).await?;
        let mut transaction = Transaction::new();
        [target_key, scan_key, state_key].iter().for_each(|key| transaction.delete(key(&target.id)));
        self.store.try_commit(transaction).await?;
        // Requests that had read the rules before may have added some.
        self.forget_copies(target).await
    }

    async fn forget_copies(self, target: &ReplicationTarget) -> Result<(), Error> {
        let arn = target.arn();
        for queue in [arn.clone(), refused_queue(&arn), skipped_queue(&arn), removals_queue(&arn)] {
            self.forget_queue(&queue, &arn, |_| None).await?;
        }
        Ok(())
    }

    /// Gives up the changes that a target has refused and the versions that were skipped. Returns their number.
    #[doc(hidden)]
    pub async fn drop_replication_failures(self, arn: &str) -> Result<u64, Error> {
        let state = |copy: &ObjectCopy| match copy.state {
            // Only a change of the metadata was refused, and the id of the copy must stay.
            CopyState::Failed => copy.version.is_some().then_some(CopyState::Completed),
            state => Some(state),
        };
        let refused = self.forget_queue(&refused_queue(arn), arn, state).await?;
        Ok(refused + self.forget_queue(&skipped_queue(arn), arn, state).await?)
    }

    /// Deletes the changes in a queue, and returns their number. `state` returns the new state of their copies.
    async fn forget_queue(
        self,
        queue: &str,
        target: &str,
        state: impl Fn(&ObjectCopy) -> Option<CopyState>,
    ) -> Result<u64, Error> {
        let (mut count, mut after, state) = (0, None, &state);
        loop {
            let rows = self.events_for(queue, after, super::events::EVENTS_OF_COMMIT).await?;
            let Some((last, _)) = rows.last() else { return Ok(count) };
            (count, after) = (count + rows.len() as u64, Some(last.clone()));
            let forgotten = futures_util::stream::iter(&rows)
                .map(|(row, event)| self.forget_copy((row, &event.record), target, state));
            forgotten.buffer_unordered(PARALLEL).try_collect::<()>().await?;
        }
    }

    async fn forget_copy(
        self,
        (row, event): (&RowKey, &Event),
        target: &str,
        state: &impl Fn(&ObjectCopy) -> Option<CopyState>,
    ) -> Result<(), Error> {
        let queue = replication_queue(target);
        loop {
            let mut transaction = Transaction::new();
            transaction.delete(row.clone());
            if let Some(mut object) = self.changed_version(event).await?
                && let Some(replication) = &mut object.record.body.replication
            {
                match replication.copy(queue).and_then(state) {
                    Some(state) => replication.set_state(queue, state),
                    None => replication.copies.retain(|copy| copy.queue != queue),
                }
                store_copy_states(&mut transaction, object);
            }
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Returns the version that a change is about, if it exists.
    #[doc(hidden)]
    pub async fn changed_version(self, event: &Event) -> Result<Option<Object>, Error> {
        let (Ok(key), Some(version)) = (ObjectKey::new(&event.key), event.version) else { return Ok(None) };
        let (epoch, settled) = (self.store.read_epoch(), self.store.settled_commit());
        let object = match self.store.buckets().get_by_name(&event.bucket).await? {
            Some(bucket) => self.store.objects().version(bucket.record.id, &key, version).await?,
            None => None,
        };
        // A target can neither take back a lock, nor get a version whose change was given up.
        if object.as_ref().is_none_or(|object| object.revision > settled) {
            self.store.confirm_refusal(epoch).await?;
        }
        Ok(object)
    }

    /// Puts existing versions into the queue of a target, unless they wait there already. Returns how many were added.
    pub async fn copy_existing(
        self,
        bucket: &records::Bucket,
        target: &str,
        versions: &[(ObjectKey, VersionId)],
    ) -> Result<u64, Error> {
        let existing = |(key, version): &(ObjectKey, VersionId)| ExistingVersion {
            key: key.clone(),
            version: *version,
            effect: RuleEffect::Copies,
            notes: ChangeNotes::default(),
            is_unqueued: false,
        };
        self.enqueue_existing(bucket, target, &versions.iter().map(existing).collect::<Vec<_>>()).await
    }

    /// The same for versions with notes. Versions of one key that follow each other keep their order.
    #[doc(hidden)]
    pub async fn enqueue_existing(
        self,
        bucket: &records::Bucket,
        target: &str,
        versions: &[ExistingVersion],
    ) -> Result<u64, Error> {
        // Commits at the same time share one sync.
        let keys = futures_util::stream::iter(versions.chunk_by(|one, next| one.key == next.key));
        let added = keys.map(|versions| async move {
            let mut added = 0;
            for version in versions {
                added += u64::from(self.enqueue_one(bucket, target, version).await?);
            }
            Ok::<_, Error>(added)
        });
        added.buffer_unordered(PARALLEL).try_fold(0, async |sum, added| Ok(sum + added)).await
    }

    async fn enqueue_one(
        self,
        bucket: &records::Bucket,
        target: &str,
        ExistingVersion { key, version, effect, notes, is_unqueued }: &ExistingVersion,
    ) -> Result<bool, Error> {
        let mut retry = self.store.commit_retry(&keys::current(bucket.id, key.as_str()));
        loop {
            retry.next_attempt().await?;
            let Some(mut object) = self.store.objects().version(bucket.id, key, *version).await? else {
                return Ok(false);
            };
            let copies = object.record.body.replication.as_ref();
            let copy = copies.and_then(|replication| replication.copy(replication_queue(target)));
            let is_copied = *effect == RuleEffect::Copies;
            if !is_unqueued && copy.is_some_and(|copy| copy.state == CopyState::Pending)
                || is_copied && is_unreadable(&object.record)
            {
                return Ok(false);
            }
            let when = (EventType::Put, self.store.clock.now());
            let mut change = change_of(bucket, key.as_str(), when, &object.record, target);
            EXISTING.clone_into(&mut change.rule);
            let mut transaction = Transaction::new();
            enqueue(&mut transaction, &mut object.record, *effect, (change, notes.clone()));
            store_copy_states(&mut transaction, object);
            // Copies to other targets, and new versions, change the row as well.
            if self.store.try_commit(transaction).await? {
                return Ok(is_copied);
            }
        }
    }

    /// Deletes the rows of changes that have reached the target, and records it in the version. Returns `false` if the version no
    /// longer exists.
    pub async fn finish_copy(self, change: ProcessedChange<'_>) -> Result<bool, Error> {
        self.finish_and_log(change, None).await
    }

    /// The same for a change that may belong into the [log of removals](super::replication_removals).
    #[doc(hidden)]
    pub async fn finish_and_log(
        self,
        change: ProcessedChange<'_>,
        logged: Option<&Event>,
    ) -> Result<bool, Error> {
        loop {
            let (epoch, mut transaction) = (self.store.read_epoch(), Transaction::new());
            change.rows.iter().for_each(|row| transaction.delete(row.clone()));
            logged.into_iter().for_each(|logged| transaction.add_event(logged));
            let exists = self.record_state(&mut transaction, &change, CopyState::Completed).await?;
            // An election may have undone the deletion of the version.
            let is_certain = || exists || change.object.is_none() || self.store.read_epoch() == epoch;
            if self.store.try_commit(transaction).await? && is_certain() {
                return Ok(exists);
            }
        }
    }

    /// Moves changes that the target has refused into a queue of their own, so that they do not delay others.
    pub async fn refuse_copy(self, change: ProcessedChange<'_>, first: &Event) -> Result<(), Error> {
        let receiver = refused_queue(change.target);
        self.fail_copy(change, Event { receiver, ..first.clone() }).await
    }

    /// Replaces changes by one in the queue of refused changes or of skipped versions, which its receiver names.
    #[doc(hidden)]
    pub async fn fail_copy(self, change: ProcessedChange<'_>, failed: Event) -> Result<(), Error> {
        loop {
            let mut transaction = Transaction::new();
            change.rows.iter().for_each(|row| transaction.delete(row.clone()));
            self.record_state(&mut transaction, &change, CopyState::Failed).await?;
            transaction.add_event(&failed);
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Replaces changes that the target has refused again by one change, at the place of the first.
    #[doc(hidden)]
    pub async fn renew_refusal(self, rows: &[RowKey], refused: &Event) -> Result<(), Error> {
        let Some((first, others)) = rows.split_first() else { return Ok(()) };
        let stored = self.store.metadata.get::<Event>(first).await?;
        let Some(old) = stored.filter(|old| !others.is_empty() || old.record != *refused) else {
            return Ok(());
        };
        let mut transaction = Transaction::new();
        // An operator may drop the change at the same time.
        transaction.expect(Expect::Revision(first.clone(), old.revision));
        transaction.put(first.clone(), refused);
        others.iter().for_each(|row| transaction.delete(row.clone()));
        self.store.try_commit(transaction).await.map(drop)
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
        store_copy_states(transaction, now);
        Ok(true)
    }
}
