//! Events that a target has refused, and the later events of their objects.
//!
//! They leave the queue of the target, so that they are in the way of no other object, however many they are. Their rows are
//! sorted by object, and those of an object in the order of its events. An event moves in one commit, so it is always in exactly
//! one place.

use std::collections::HashSet;

use serde::Deserialize;
use serde::Serialize;
use sha2::Digest as _;

use super::events::EVENTS_OF_COMMIT;
use super::events::WAITING_MAX;
use crate::base::Timestamp;
use crate::config::EventTarget;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Record;
use crate::meta::records::RefusedEvent;
use crate::meta::records::RetryState;
use crate::store::Error;
use crate::store::JobState;

/// Identifies an event among the refused ones of its target. The text has 34 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EventId {
    /// Hash of bucket and key.
    pub object: u64,
    pub sequencer: u64,
    /// Index among the events of the commit.
    pub number: u8,
}

impl EventId {
    /// Returns the hash of `bucket/key`. It is cryptographic, because objects with the same hash wait for each other.
    pub fn hash(object: &str) -> u64 {
        sha2::Sha256::digest(object).iter().take(8).fold(0, |hash, byte| hash << 8 | u64::from(*byte))
    }

    /// Returns an id behind all events of an object.
    pub const fn end_of(object: u64) -> Self {
        Self { object, sequencer: u64::MAX, number: u8::MAX }
    }

    pub fn parse(text: &str) -> Option<Self> {
        let bytes = hex::decode(text).ok()?;
        let (object, rest) = bytes.split_first_chunk()?;
        let (sequencer, &[number]) = rest.split_first_chunk()? else { return None };
        Some(Self { object: u64::from_be_bytes(*object), sequencer: u64::from_be_bytes(*sequencer), number })
    }

    /// Returns the key of the row for the target with this ARN.
    pub fn row(self, arn: &str) -> RowKey {
        keys::refused_events(&format!("{arn}/{self}"))
    }
}

impl std::fmt::Display for EventId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:016x}{:016x}{:02x}", self.object, self.sequencer, self.number)
    }
}

/// The beginning of a [`RefusedEvent`]. The event is not decoded.
#[derive(Serialize, Deserialize)]
struct RefusedEventHead(RetryState);

impl Record for RefusedEventHead {
    const FORMAT: u8 = RefusedEvent::FORMAT;
}

/// Numbers of the events that a target has refused. No more than [`WAITING_MAX`] rows are counted.
#[derive(Debug, Default)]
pub struct RefusedCount {
    pub refused: u64,
    /// Number of events that wait for an earlier one of their object.
    pub held: u64,
    pub oldest: Option<Timestamp>,
    /// Reason of the latest refusal.
    pub reason: Option<String>,
}

/// The events that a target has not confirmed.
#[derive(Debug)]
pub struct EventBacklog {
    /// Their number, in the queues and beside them.
    pub waiting: u64,
    pub oldest: Option<Timestamp>,
    pub aside: RefusedCount,
}

/// Returns the ARN of the target and the id in the key of a row.
fn parse_row(row: &RowKey) -> Option<(String, EventId)> {
    let Some(ParsedKey::System(name)) = row.parse() else { return None };
    let (arn, id) = name.split_once('/')?.1.rsplit_once('/')?;
    Some((arn.to_owned(), EventId::parse(id)?))
}

fn prefix(arn: &str, object: Option<u64>) -> RowKey {
    let object = object.map(|object| format!("{object:016x}")).unwrap_or_default();
    keys::refused_events(&format!("{arn}/{object}"))
}

fn count(rows: &[(RowKey, Stored<RefusedEventHead>)]) -> RefusedCount {
    let states = || rows.iter().map(|(_, head)| &head.record.0);
    let refused = || states().filter(|state| state.attempts > 0);
    RefusedCount {
        refused: refused().count() as u64,
        held: (rows.len() - refused().count()) as u64,
        oldest: states().map(|state| state.happened).min(),
        reason: refused().max_by_key(|state| state.last).map(|state| state.reason.clone()),
    }
}

impl JobState<'_> {
    /// Returns up to `limit` events of a target after `after`, either of one object or of all.
    #[doc(hidden)]
    pub async fn refused_events(
        self,
        arn: &str,
        object: Option<u64>,
        after: Option<EventId>,
        limit: usize,
    ) -> Result<Vec<(EventId, Stored<RefusedEvent>)>, Error> {
        let rows = self.store.metadata.scan(prefix(arn, object), after.map(|id| id.row(arn)), limit).await?;
        Ok(rows.into_iter().filter_map(|(row, event)| Some((parse_row(&row)?.1, event))).collect())
    }

    /// Returns one event of a target.
    #[doc(hidden)]
    pub async fn refused_event(self, arn: &str, id: EventId) -> Result<Option<Stored<RefusedEvent>>, Error> {
        self.store.metadata.get(&id.row(arn)).await
    }

    /// Returns up to `limit` rows of all targets after `after`, each with the ARN of its target and the time of its event.
    #[doc(hidden)]
    pub async fn refused_event_times(
        self,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, String, Timestamp)>, Error> {
        let rows =
            self.store.metadata.scan::<RefusedEventHead>(keys::refused_events(""), after, limit).await?;
        let timed = |(row, head): (RowKey, Stored<RefusedEventHead>)| {
            let (arn, _) = parse_row(&row)?;
            Some((row, arn, head.record.0.happened))
        };
        Ok(rows.into_iter().filter_map(timed).collect())
    }

    /// Counts the events of a target.
    #[doc(hidden)]
    pub async fn count_refused_events(self, arn: &str) -> Result<RefusedCount, Error> {
        Ok(count(&self.store.metadata.scan(prefix(arn, None), None, WAITING_MAX).await?))
    }

    /// Counts all events that wait for a target. One that is set aside meanwhile counts once.
    #[doc(hidden)]
    pub async fn event_backlog(self, target: &EventTarget) -> Result<EventBacklog, Error> {
        // Events only leave the queues, so this order misses none.
        let (queued, oldest) = self.waiting_rows(&target.arns()).await?;
        let rows = self.store.metadata.scan(prefix(&target.arn(), None), None, WAITING_MAX).await?;
        let (aside, sequencers) = (count(&rows), self.sequencers().await?);
        let moved: HashSet<_> = rows
            .iter()
            .filter_map(|(row, _)| parse_row(row))
            .map(|(_, id)| (id.sequencer, id.number))
            .collect();
        let has_moved = |row: &&RowKey| match row.parse() {
            Some(ParsedKey::Event(_, commit, number)) => moved.contains(&(sequencers.of(commit), number)),
            _ => false,
        };
        let waiting = queued.len() - queued.iter().filter(has_moved).count() + rows.len();
        Ok(EventBacklog {
            waiting: waiting as u64,
            oldest: oldest.into_iter().chain(aside.oldest).min(),
            aside,
        })
    }

    /// Moves events out of their queue, in this order. Each has its row in the queue.
    #[doc(hidden)]
    pub async fn set_events_aside(
        self,
        arn: &str,
        events: &[(RowKey, EventId, RefusedEvent)],
    ) -> Result<(), Error> {
        for some in events.chunks(EVENTS_OF_COMMIT) {
            let mut transaction = Transaction::new();
            for (row, id, event) in some {
                transaction.delete(row.clone());
                transaction.put(id.row(arn), event);
            }
            self.store.try_commit(transaction).await?;
        }
        Ok(())
    }

    /// Writes events that were read with these revisions. It leaves out those that were changed or deleted since.
    #[doc(hidden)]
    pub async fn update_refused_events(
        self,
        arn: &str,
        events: &[(EventId, Stored<RefusedEvent>)],
    ) -> Result<(), Error> {
        for some in events.chunks(EVENTS_OF_COMMIT) {
            if !self.store.try_commit(update(arn, some)).await? {
                for one in some.chunks(1) {
                    self.store.try_commit(update(arn, one)).await?;
                }
            }
        }
        Ok(())
    }
}

fn update(arn: &str, events: &[(EventId, Stored<RefusedEvent>)]) -> Transaction {
    let mut transaction = Transaction::new();
    for (id, event) in events {
        transaction.expect(Expect::Revision(id.row(arn), event.revision));
        transaction.put(id.row(arn), &event.record);
    }
    transaction
}
