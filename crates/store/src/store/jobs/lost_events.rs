//! Counts the events that the server has dropped before their target got them, so that the status can report the loss.

use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::store::Error;
use crate::store::JobState;

/// Time after the last loss in which the status reports it, and in which further losses add to its count.
const REPORT_TIME: Duration = Duration::from_secs(24 * 3600);

/// Maximum number of rows that are read. Each target that has ever lost an event has one.
const TARGETS_MAX: usize = 10_000;

/// The events that one target has lost recently.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostEvents {
    /// ARN of the target.
    pub arn: String,
    pub count: u64,
    /// Time at which the server last dropped an event.
    pub last: Timestamp,
}

impl LostEvents {
    fn row(&self) -> Cursor {
        let (count, last) = (self.count.to_be_bytes(), self.last.as_millis().to_be_bytes());
        Cursor { position: [&count, &last, self.arn.as_bytes()].concat() }
    }

    /// Decodes a row, unless its loss is too old to be reported.
    fn recent(row: &Cursor, now: Timestamp) -> Option<Self> {
        let (count, rest) = row.position.split_first_chunk()?;
        let (last, arn) = rest.split_first_chunk()?;
        let (count, last) = (u64::from_be_bytes(*count), Timestamp::from_millis(u64::from_be_bytes(*last)));
        (now.since(last) < REPORT_TIME).then(|| Self {
            arn: String::from_utf8_lossy(arn).into_owned(),
            count,
            last,
        })
    }
}

fn key(arn: &str) -> RowKey {
    SystemRow::LostEvents.key(arn)
}

impl JobState<'_> {
    /// Returns the losses of the targets that have lost an event in the last day, also of targets that no longer exist.
    #[doc(hidden)]
    pub async fn lost_events(self) -> Result<Vec<LostEvents>, Error> {
        let (rows, now) =
            (self.store.metadata.scan::<Cursor>(key(""), None, TARGETS_MAX).await?, self.store.clock.now());
        Ok(rows.iter().filter_map(|(_, row)| LostEvents::recent(&row.record, now)).collect())
    }

    /// Deletes the rows of events that were never delivered, and counts the loss in the same commit. `target` is the main ARN of
    /// their target, if one exists.
    #[doc(hidden)]
    pub async fn drop_events(self, target: Option<&str>, rows: Vec<RowKey>) -> Result<(), Error> {
        let count = rows.len() as u64;
        match target {
            Some(arn) => self.count_lost_events(arn, count, &rows).await?,
            None => self.forget_events(rows).await?,
        }
        self.store.metrics.events_dropped.inc_by(count);
        Ok(())
    }

    /// Adds to the number of lost events of a target, and deletes these rows.
    #[doc(hidden)]
    pub async fn count_lost_events(self, arn: &str, count: u64, rows: &[RowKey]) -> Result<(), Error> {
        loop {
            let (stored, now) = (self.store.metadata.get::<Cursor>(&key(arn)).await?, self.store.clock.now());
            let before = stored.as_ref().and_then(|row| LostEvents::recent(&row.record, now));
            let lost = LostEvents {
                arn: arn.to_owned(),
                count: count + before.map_or(0, |lost| lost.count),
                last: now,
            };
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
