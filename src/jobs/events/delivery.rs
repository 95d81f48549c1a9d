//! Delivery of the events for one target.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use futures_util::future::join_all;

use super::refusals::Refusals;
use super::sender::EventSender;
use super::sender::Message;
use super::sender::SendError;
use super::status::Target;
use crate::jobs::consumer::PassError;
use crate::jobs::consumer::QueueConsumer;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::records::Event;
use crate::s3::event::MessageFormat;
use crate::store::QueueCursor;
use crate::store::Store;
use crate::sys::backoff::Backoff;

/// Number of events that are read at once.
const BATCH: usize = 500;

/// Time for which the deletion of confirmed events is repeated. A failover of a database takes less.
const DELETING_MAX: Duration = Duration::from_secs(30);

/// Delays between these attempts. They are short, because all events of the target wait.
const DELETING_BACKOFF: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(1));

/// Time after which a pass that has skipped events ends, so that they are retried under steady traffic too.
const SKIPPING_MAX: Duration = Duration::from_secs(1);

/// Delivery to one target.
pub(super) struct Delivery {
    pub(super) store: Arc<Store>,
    pub(super) target: Arc<Target>,
    pub(super) consumer: QueueConsumer,
    pub(super) sender: Box<dyn EventSender>,
}

/// Result of sending a part of a batch.
#[derive(Default)]
struct Sent {
    confirmed: Vec<RowKey>,
    /// Objects whose events the target has refused, with its reason.
    refused: HashMap<String, String>,
    /// Reason if the target is unavailable.
    unavailable: Option<String>,
}

impl Delivery {
    /// Delivers the events for all ARNs of the target until the task is aborted.
    pub(super) async fn run(self) {
        let mut cursors: Vec<_> = self.target.definition.arns().into_iter().map(QueueCursor::new).collect();
        let mut refusals = Refusals::default();
        let pass = async || {
            let outcome = self.pass(&mut cursors, &mut refusals).await;
            match (&outcome, refusals.reason()) {
                (Err(PassError::Failed(reason)), _) => self.target.fail(reason.clone()),
                (_, Some(reason)) => self.target.fail(reason),
                (_, None) => self.target.recover(),
            }
            outcome
        };
        self.consumer.run(pass).await;
    }

    /// Sends the events of all queues. An event that the target refuses only holds up those of its object.
    async fn pass(&self, cursors: &mut [QueueCursor], refusals: &mut Refusals) -> Result<(), PassError> {
        let sequencer_base = self.store.job_state().sequencer_base().await?;
        for cursor in cursors {
            let begun = Instant::now();
            cursor.rewind();
            while let mut events = self.consumer.read(cursor, BATCH).await?
                && !events.is_empty()
            {
                events.retain(|(_, event)| !refusals.is_waiting(&object_of(event), begun));
                if events.is_empty() {
                    continue;
                }
                let sent = self.send(events, sequencer_base).await;
                self.delete(&sent.confirmed).await?;
                cursor.acknowledge(&sent.confirmed);
                refusals.add(sent.refused, begun);
                if sent.unavailable.is_some() || refusals.are_too_many() {
                    return Err(PassError::Failed(
                        sent.unavailable.or(refusals.reason()).unwrap_or_default(),
                    ));
                }
                if cursor.has_remaining() && begun.elapsed() > SKIPPING_MAX {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Deletes the rows of confirmed events. It retries, because the events would otherwise be sent again.
    async fn delete(&self, confirmed: &[RowKey]) -> Result<(), PassError> {
        if confirmed.is_empty() {
            return Ok(());
        }
        let (begun, mut backoff) = (Instant::now(), DELETING_BACKOFF);
        while let Err(error) = self.store.job_state().forget_events(confirmed.iter().cloned()).await {
            if begun.elapsed() > DELETING_MAX {
                return Err(error.into());
            }
            tokio::time::sleep(backoff.next_delay()).await;
        }
        self.target.succeed(confirmed.len(), self.store.shared_time());
        self.store.metrics().events_delivered.inc_by(confirmed.len() as u64);
        Ok(())
    }

    /// Sends events on several lanes. All events of an object are on the same one, in order.
    async fn send(&self, events: Vec<(RowKey, Event)>, sequencer_base: u64) -> Sent {
        let (at_once, lanes) = self.sender.limits();
        let mut lane_of: HashMap<String, usize> = HashMap::new();
        let mut queues: Vec<Vec<(RowKey, Message)>> = (0..lanes).map(|_| Vec::new()).collect();
        for (row, event) in events {
            let next = lane_of.len() % lanes;
            let message = self.message(&row, &event, sequencer_base);
            queues[*lane_of.entry(message.key.clone()).or_insert(next)].push((row, message));
        }
        let all = join_all(queues.into_iter().map(|queue| send_lane(&*self.sender, queue, at_once))).await;
        all.into_iter().fold(Sent::default(), Sent::join)
    }

    fn message(&self, row: &RowKey, event: &Event, sequencer_base: u64) -> Message {
        let format = if self.target.definition.is_aws { MessageFormat::Aws } else { MessageFormat::Minio };
        let (commit, number) = match row.parse() {
            Some(ParsedKey::Event(_, commit, number)) => (commit, number),
            _ => (0, 0),
        };
        let (sequencer, key) = (sequencer_base + commit, object_of(event));
        Message {
            // A commit can have several events of one object, such as reads.
            id: format!("{sequencer:016X}-{number:02X}-{:08X}", crc32fast::hash(key.as_bytes())),
            key,
            at: event.at,
            event: event.kind.name(),
            body: event.message(sequencer, format),
        }
    }
}

/// Returns bucket and key: `bucket/key`.
fn object_of(event: &Event) -> String {
    format!("{}/{}", event.bucket, event.key)
}

/// Returns the number of messages at the start that can be sent together. No two of them are about the same
/// object, because a broker could store the second one only.
fn group_length(messages: &[Message], at_once: usize) -> usize {
    let is_new = |&at: &usize| messages[..at].iter().all(|other| other.key != messages[at].key);
    (0..messages.len().min(at_once)).take_while(is_new).count()
}

/// Sends messages one group after the other. If the target refuses a group, each of its messages is sent
/// alone, so that only the refused ones stay in the queue.
async fn send_lane(sender: &dyn EventSender, queue: Vec<(RowKey, Message)>, at_once: usize) -> Sent {
    let (rows, messages): (Vec<RowKey>, Vec<Message>) = queue.into_iter().unzip();
    let (mut sent, mut next) = (Sent::default(), 0);
    while next < messages.len() {
        let end = next + group_length(&messages[next..], at_once);
        let (rows, group) = (&rows[next..end], &messages[next..end]);
        next = end;
        if group.len() > 1 && !group.iter().any(|message| sent.refused.contains_key(&message.key)) {
            match sender.send(group).await {
                Ok(()) => {
                    sent.confirmed.extend_from_slice(rows);
                    continue;
                }
                Err(SendError::Refused(_)) => {}
                Err(SendError::Unavailable(reason)) => {
                    sent.unavailable = Some(reason);
                    return sent;
                }
            }
        }
        for (row, message) in rows.iter().zip(group) {
            if sent.refused.contains_key(&message.key) {
                continue;
            }
            match sender.send(std::slice::from_ref(message)).await {
                Ok(()) => sent.confirmed.push(row.clone()),
                Err(SendError::Refused(reason)) => {
                    sent.refused.insert(message.key.clone(), reason);
                }
                Err(SendError::Unavailable(reason)) => {
                    sent.unavailable = Some(reason);
                    return sent;
                }
            }
        }
    }
    sent
}

impl Sent {
    fn join(mut self, other: Self) -> Self {
        self.confirmed.extend(other.confirmed);
        self.refused.extend(other.refused);
        self.unavailable = self.unavailable.or(other.unavailable);
        self
    }
}

#[cfg(test)]
#[path = "delivery_tests.rs"]
mod tests;
