//! Event notifications for changes of objects. Each event is a row in the transaction of its change, so an
//! event exists exactly if the change is committed. [`event_type`] maps changes to S3 event types.
//!
//! Each target has a queue of its own, so that events for a target that is away are in nobody's way.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::Ordering;

use serde::Deserialize;
use serde::Serialize;

use super::event_source::EventSource;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Coverage;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Event;
use crate::meta::records::EventDelivery;
use crate::meta::records::Record;
use crate::s3::event::DetailedEvent;
use crate::s3::event::EventType;
use crate::s3::event_match::EventName;
use crate::s3::notification::NotificationRule;
use crate::s3::operation::Operation;
use crate::s3::versioning::Versioning;
use crate::store::Error;
use crate::store::JobState;
use crate::store::Original;
use crate::store::Outbox;
use crate::store::STANDBY_QUEUE;
use crate::store::Store;
use crate::store::objects::versioned_key::VersionedKey;

/// Number of events that are written at once. Each commit numbers its events with a byte.
pub(crate) const EVENTS_OF_COMMIT: usize = 200;

/// Beginning of the ARNs of clients that listen to events.
pub const LISTENER: &str = "listen:";

/// Events of reads that are not written yet.
#[derive(Default)]
pub(in crate::store) struct ReadEvents {
    waiting: Vec<DetailedEvent>,
    /// Numbers of the events for which there was no room, by the ARN of their target.
    lost: BTreeMap<String, u64>,
}

/// Number up to which the events in a queue are counted.
pub(super) const WAITING_MAX: usize = 10_000;

/// Maximum number of events of reads that wait in memory.
const READS_MAX: usize = 20_000;

/// An event that is only counted. Its fields are not decoded.
#[derive(Serialize, Deserialize)]
struct CountedEvent;

impl Record for CountedEvent {
    const FORMAT: u8 = DetailedEvent::FORMAT;
}

/// Origin of a change of an object.
#[derive(Debug, Clone, Default)]
pub enum ChangeOrigin {
    /// The server itself, for example a lifecycle rule or the delivery of a report.
    #[default]
    Server,
    /// A client's request.
    Request {
        /// S3 operation of the request.
        operation: Operation,
        /// Identity of the client.
        identity: Identity,
        /// IP address of the client.
        address: Option<IpAddr>,
        /// Id of the request.
        id: RequestId,
        /// The original, if the request copies a version of another server.
        original: Option<Box<Original>>,
        /// `User-Agent` of the request, if its bucket has notification rules.
        user_agent: Option<Box<str>>,
    },
}

/// Type of a change of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::store) enum ObjectChange {
    /// A new version was written.
    Written,
    /// The metadata of a version changed.
    MetadataChanged,
    /// An archived version now has copies on the volumes.
    Restored,
    /// The copies of an archived version on the volumes were removed.
    RestoreExpired,
    /// A version was deleted permanently.
    Removed,
    /// A delete marker became the latest version.
    DeleteMarkerCreated,
}

/// Returns the S3 event type of a change, or `None` if S3 has no event for it.
const fn event_type(change: ObjectChange, cause: &ChangeOrigin) -> Option<EventType> {
    use Operation as O;
    let ChangeOrigin::Request { operation, .. } = cause else {
        return match change {
            ObjectChange::Written => Some(EventType::Put),
            // Lifecycle rules change only the storage class.
            ObjectChange::MetadataChanged => Some(EventType::Transition),
            ObjectChange::Restored => Some(EventType::RestoreCompleted),
            ObjectChange::RestoreExpired => Some(EventType::RestoreDelete),
            ObjectChange::Removed => Some(EventType::Expire),
            ObjectChange::DeleteMarkerCreated => Some(EventType::ExpireByDeleteMarker),
        };
    };
    match (change, operation) {
        (ObjectChange::Written, O::PostObject) => Some(EventType::Post),
        (ObjectChange::Written, O::CopyObject | O::RenameObject) => Some(EventType::Copy),
        (ObjectChange::Written, O::CompleteMultipartUpload) => Some(EventType::CompleteMultipartUpload),
        (ObjectChange::Written, _) => Some(EventType::Put),
        (ObjectChange::MetadataChanged, O::PutObjectTagging) => Some(EventType::PutTagging),
        (ObjectChange::MetadataChanged, O::DeleteObjectTagging) => Some(EventType::DeleteTagging),
        (ObjectChange::MetadataChanged, O::PutObjectAcl) => Some(EventType::PutAcl),
        (ObjectChange::MetadataChanged, O::RestoreObject) => Some(EventType::RestorePost),
        (ObjectChange::MetadataChanged | ObjectChange::Restored | ObjectChange::RestoreExpired, _) => None,
        (ObjectChange::Removed, _) => Some(EventType::Delete),
        (ObjectChange::DeleteMarkerCreated, _) => Some(EventType::DeleteMarkerCreated),
    }
}

/// Returns the names of the event of a change, or `None` if neither S3 nor MinIO has an event for it.
fn event_name(change: ObjectChange, cause: &ChangeOrigin) -> Option<EventName> {
    match (change, cause) {
        (
            ObjectChange::MetadataChanged,
            ChangeOrigin::Request { operation: Operation::PutObjectRetention, .. },
        ) => Some(EventName::PUT_RETENTION),
        (
            ObjectChange::MetadataChanged,
            ChangeOrigin::Request { operation: Operation::PutObjectLegalHold, .. },
        ) => Some(EventName::PUT_LEGAL_HOLD),
        _ => event_type(change, cause).map(EventName::Typed),
    }
}

impl<'a> Outbox<'a> {
    /// Adds the event of a change to its transaction, once for each target that a notification rule of the bucket names. `object` is
    /// the version that was written, changed or removed.
    pub(in crate::store) fn record_event(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        (change, cause): (ObjectChange, &ChangeOrigin),
        object: &records::Object,
    ) -> Result<(), Error> {
        let Some(name) = event_name(change, cause) else { return Ok(()) };
        let change = EventSource {
            bucket: versioned_key.bucket(),
            key: versioned_key.key.as_str(),
            name,
            cause,
            content: (!matches!(change, ObjectChange::Removed | ObjectChange::DeleteMarkerCreated))
                .then_some(object),
            version: (versioned_key.versioning != Versioning::Never).then_some(object.head.version),
        };
        self.events_of(&change)?.iter().for_each(|event| transaction.add_detailed_event(event));
        Ok(())
    }
}

/// Returns the time at which the rule of a listening client ends.
pub fn listens_until(rule: &NotificationRule) -> Timestamp {
    Timestamp::from_millis(rule.id.parse().unwrap_or_default())
}

/// A request that has read an object.
pub struct ObjectRead {
    pub name: EventName,
    /// The header `Range`.
    pub range: Option<String>,
    /// Number of bytes of the content that the request selects.
    pub length: Option<u64>,
}

impl Store {
    /// Ends the replies to clients that listen to events, which would otherwise go on for ever. Called when the server stops.
    pub fn end_listening(&self) {
        self.requests.has_ended_listening.store(true, Ordering::Relaxed);
    }

    /// Returns whether clients that listen to events must end now.
    pub fn has_ended_listening(&self) -> bool {
        self.requests.has_ended_listening.load(Ordering::Relaxed)
    }
}

impl<'a> JobState<'a> {
    /// Returns up to `limit` events for the target with this ARN after `after`, in the order of their commits. In a shared
    /// database, an event can appear before another one that was returned. Events of the same key never do.
    pub async fn events_for(
        self,
        arn: &str,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<Event>)>, Error> {
        self.scan_events(Coverage::Complete, keys::event_queue(keys::event_queue_of(arn)), after, limit).await
    }

    /// Returns up to `limit` events of all queues after `after`, queue by queue.
    pub async fn events(
        self,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<Event>)>, Error> {
        self.scan_events(Coverage::Complete, keys::events(), after, limit).await
    }

    /// Like [`Self::events_for`], with the choice of the record: [`Event`] or [`DetailedEvent`]. It leaves out the events of
    /// a database that is away, but not for the standby, to which an empty queue means that it has everything.
    #[doc(hidden)]
    pub async fn queued<R: Record>(
        self,
        arn: &str,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        let coverage = if arn == STANDBY_QUEUE { Coverage::Complete } else { Coverage::Reachable };
        self.scan_events(coverage, keys::event_queue(keys::event_queue_of(arn)), after, limit).await
    }

    async fn scan_events<R: Record>(
        self,
        coverage: Coverage,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        // The standby gets the current rows, and a comparison after each election, so it need not wait for a majority.
        let is_of_standby = prefix == keys::event_queue(keys::event_queue_of(STANDBY_QUEUE));
        let settled = if is_of_standby { u64::MAX } else { self.store.settled_commit() };
        let mut events = self.store.metadata.scan_in::<R>(coverage, prefix, after, limit).await?;
        let newest = self.store.metadata.newest_commit().min(settled);
        events.retain(|(_, event)| event.revision <= newest);
        Ok(events)
    }

    /// Writes the events of reads that wait in memory.
    pub async fn write_read_events(self) -> Result<(), Error> {
        loop {
            let events: Vec<DetailedEvent> = {
                let waiting = &mut self.store.requests.read_events.lock().waiting;
                let count = waiting.len().min(EVENTS_OF_COMMIT);
                waiting.drain(..count).collect()
            };
            if events.is_empty() {
                return Ok(());
            }
            let mut transaction = Transaction::new();
            events.iter().for_each(|event| transaction.add_detailed_event(event));
            if let Err(error) = self.store.try_commit(transaction).await {
                self.store.requests.read_events.lock().waiting.splice(..0, events);
                return Err(error);
            }
        }
    }

    /// Returns how many events of reads were dropped since the last call, by the ARN of their target.
    #[doc(hidden)]
    pub fn take_lost_reads(self) -> BTreeMap<String, u64> {
        std::mem::take(&mut self.store.requests.read_events.lock().lost)
    }

    /// Records that a client has read an object, if a notification rule asks for it. The event waits in memory for a moment, so reads
    /// cause few commits, and a crash can lose it.
    #[doc(hidden)]
    pub fn note_object_read(
        self,
        (bucket, key): (&records::Bucket, &str),
        read: &ObjectRead,
        cause: &ChangeOrigin,
        object: &records::Object,
    ) -> Result<(), Error> {
        let version = Some(object.head.version).filter(|version| !version.is_null());
        let source = EventSource { bucket, key, name: read.name, cause, content: Some(object), version };
        let mut events = self.store.outbox().events_of(&source)?;
        for details in events.iter_mut().filter_map(|event| event.details.as_mut()) {
            (details.range, details.length) = (read.range.clone(), read.length);
        }
        let mut reads = self.store.requests.read_events.lock();
        for event in events {
            if reads.waiting.len() >= READS_MAX {
                self.store.metrics.events_dropped.inc();
                *reads.lost.entry(event.event.receiver).or_default() += 1;
            } else {
                reads.waiting.push(event);
            }
        }
        Ok(())
    }

    /// Records that a client has deleted a key or version that does not exist, if a notification rule asks for it. There is no
    /// event if the key was created meanwhile, because it would follow the event of the new object.
    #[doc(hidden)]
    pub async fn note_nothing_removed(
        self,
        (bucket, key): (&records::Bucket, &str),
        version: Option<VersionId>,
        cause: &ChangeOrigin,
    ) -> Result<(), Error> {
        let source =
            EventSource { bucket, key, name: EventName::NOTHING_REMOVED, cause, content: None, version };
        let mut events = self.store.outbox().events_of(&source)?;
        // A receiver would take the event of a missing version for the deletion of a key that can still exist.
        if version.is_none()
            && matches!(cause, ChangeOrigin::Request { operation: Operation::DeleteObjects, .. })
        {
            events.extend(
                self.store.outbox().events_only_for_aws(&EventSource {
                    name: EventName::Typed(EventType::Delete),
                    ..source
                })?,
            );
        }
        if events.is_empty() {
            return Ok(());
        }
        let mut transaction = Transaction::new();
        if version.is_none() {
            transaction.expect(Expect::Absent(keys::current(bucket.id, key)));
        }
        events.iter().for_each(|event| transaction.add_detailed_event(event));
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Returns how many events wait for a target with these ARNs, and the time of the oldest. In each queue, no more than
    /// [`WAITING_MAX`] are counted.
    pub async fn waiting_events(self, arns: &[String]) -> Result<(usize, Option<Timestamp>), Error> {
        self.waiting_rows(arns).await.map(|(rows, oldest)| (rows.len(), oldest))
    }

    /// The same with the rows of these events.
    pub(super) async fn waiting_rows(
        self,
        arns: &[String],
    ) -> Result<(Vec<RowKey>, Option<Timestamp>), Error> {
        let (mut waiting, mut oldest) = (Vec::new(), None);
        for arn in arns {
            let Some((_, first)) = self.queued::<Event>(arn, None, 1).await?.pop() else { continue };
            let queue = keys::event_queue(keys::event_queue_of(arn));
            let rows =
                self.store.metadata.scan_in::<CountedEvent>(Coverage::Reachable, queue, None, WAITING_MAX);
            waiting.extend(rows.await?.into_iter().map(|(row, _)| row));
            oldest = oldest.into_iter().chain([first.record.at]).min();
        }
        Ok((waiting, oldest))
    }

    /// Returns the state of the delivery to the target with this ARN, which another server has saved.
    pub async fn event_delivery(self, arn: &str) -> Result<Option<EventDelivery>, Error> {
        let row = self.store.metadata.get::<EventDelivery>(&keys::event_delivery(arn)).await?;
        Ok(row.map(|row| row.record))
    }

    /// Saves the state of the delivery to a target for the other servers, if there can be any.
    pub async fn save_event_delivery(self, arn: &str, delivery: &EventDelivery) -> Result<(), Error> {
        if !self.store.is_shared() || self.event_delivery(arn).await?.as_ref() == Some(delivery) {
            return Ok(());
        }
        self.store.put_row(keys::event_delivery(arn), delivery).await
    }

    /// Sends a test message to a target, behind all events that wait for it.
    pub async fn send_test_event(self, arn: &str) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        transaction.add_event(&Event {
            bucket: "test".to_owned(),
            receiver: arn.to_owned(),
            ..Event::without_object(EventType::Test, self.store.clock.now())
        });
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Returns the ARNs of all targets that events wait for.
    pub async fn awaited_targets(self) -> Result<Vec<String>, Error> {
        let (mut arns, mut after) = (Vec::new(), None);
        while let Some((key, event)) = self.events(after, 1).await?.pop() {
            let Some(ParsedKey::Event(queue, ..)) = key.parse() else { break };
            arns.push(event.record.receiver);
            after = Some(keys::end_of_event_queue(queue));
        }
        Ok(arns)
    }

    /// Moves events that an earlier release has written into the queues of their targets.
    pub async fn queue_old_events(self) -> Result<(), Error> {
        loop {
            let old =
                self.store.metadata.scan::<Event>(keys::unqueued_events(), None, EVENTS_OF_COMMIT).await?;
            if old.is_empty() {
                return Ok(());
            }
            let mut transaction = Transaction::new();
            for (key, event) in old {
                // The number stays, so they are before all new events.
                if let Some(ParsedKey::UnqueuedEvent(commit, number)) = key.parse() {
                    let queue = keys::event_queue_of(&event.record.receiver);
                    transaction.put(keys::event(queue, commit, number), &event.record);
                }
                transaction.expect(Expect::Revision(key.clone(), event.revision));
                transaction.delete(key);
            }
            self.store.try_commit(transaction).await?;
        }
    }

    /// Deletes events.
    pub async fn forget_events(self, events: impl IntoIterator<Item = RowKey>) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        events.into_iter().for_each(|event| transaction.delete(event));
        self.store.try_commit(transaction).await.map(drop)
    }
}
