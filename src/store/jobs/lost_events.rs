//! Counts the events that the server has dropped before their target got them, so that the status can report the loss.

use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Cursor;
use crate::store::Error;
use crate::store::JobState;

/// Time after the last loss in which the status reports it, and in which further losses add to its count.
const REPORT_TIME: Duration = Duration::from_secs(24 * 3600);

/// The events that one target has lost recently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LostEvents {
    pub(crate) count: u64,
    /// Time at which the server last dropped an event.
    pub(crate) last: Timestamp,
}

impl LostEvents {
    fn row(self) -> Cursor {
        Cursor { position: [self.count.to_be_bytes(), self.last.as_millis().to_be_bytes()].concat() }
    }

    /// Decodes a row, unless its loss is too old to be reported.
    fn recent(row: &Cursor, now: Timestamp) -> Option<Self> {
        let (count, rest) = row.position.split_first_chunk()?;
        let last = Timestamp::from_millis(u64::from_be_bytes(*rest.first_chunk()?));
        (now.since(last) < REPORT_TIME).then_some(Self { count: u64::from_be_bytes(*count), last })
    }
}

fn key(arn: &str) -> RowKey {
    keys::system(&format!("event-lost/{arn}"))
}

impl JobState<'_> {
    /// Returns the events that the target with this ARN has lost, if it has lost one in the last day.
    pub(crate) async fn lost_events(self, arn: &str) -> Result<Option<LostEvents>, Error> {
        let row = self.store.metadata.get::<Cursor>(&key(arn)).await?;
        Ok(row.and_then(|row| LostEvents::recent(&row.record, self.store.clock.now())))
    }

    /// Deletes the rows of events that were never delivered, and counts the loss in the same commit. `target` is the main ARN of
    /// their target, if one exists.
    pub(crate) async fn drop_events(self, target: Option<&str>, rows: Vec<RowKey>) -> Result<(), Error> {
        let count = rows.len() as u64;
        match target {
            Some(arn) => self.count_lost_events(arn, count, &rows).await?,
            None => self.forget_events(rows).await?,
        }
        self.store.metrics.events_dropped.inc_by(count);
        Ok(())
    }

    /// Adds to the number of lost events of a target, and deletes these rows.
    pub(crate) async fn count_lost_events(self, arn: &str, count: u64, rows: &[RowKey]) -> Result<(), Error> {
        loop {
            let (stored, now) = (self.store.metadata.get::<Cursor>(&key(arn)).await?, self.store.clock.now());
            let before = stored.as_ref().and_then(|row| LostEvents::recent(&row.record, now));
            let lost = LostEvents { count: count + before.map_or(0, |lost| lost.count), last: now };
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(key(arn), stored.map(|row| row.revision));
            transaction.put(key(arn), &lost.row());
            rows.iter().for_each(|row| transaction.delete(row.clone()));
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }
}

#[cfg(test)]
#[path = "lost_events_tests.rs"]
mod tests;
