//! Position of a reader in a queue of events. It hides that the engines order commits differently.
//!
//! - **On one machine**, rows appear in the order of their keys. Each read continues after the last one, and
//!   a pass begins after the rows that are deleted, which RocksDB would have to skip one by one.
//! - **In a shared database**, the key of a row is the start time of its transaction, so a row can appear
//!   before one that was read already. Each read therefore begins at the same row, and leaves out the rows
//!   that it has returned before. A read that sees a row also sees all earlier rows of the same object.

use std::collections::HashSet;
use std::time::Duration;

use crate::meta::Databases;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::records::Record;
use crate::store::Error;
use crate::store::JobState;

/// Age of a row in microseconds from which no earlier row can appear: twice the time limit of a commit.
const REORDERING_MICROS: u64 = 60_000_000;

/// Position in one queue. A pass over the queue returns each row once, and the rows of an object in order.
#[derive(Default)]
pub struct QueueCursor {
    queue: String,
    /// Row after which a pass begins. All rows up to it are deleted.
    start: Option<RowKey>,
    /// Row after which the next read begins.
    after: Option<RowKey>,
    /// Rows after `after` that this pass has returned, and that are still in the queue.
    returned: HashSet<RowKey>,
    /// Number of rows that this pass has returned, and that are still in the queue.
    remaining: usize,
}

impl QueueCursor {
    /// Creates a cursor at the first row of the queue with this name.
    pub fn new(queue: String) -> Self {
        Self { queue, ..Self::default() }
    }

    /// Begins a new pass, which returns all rows that are still in the queue.
    pub fn rewind(&mut self) {
        (self.after, self.remaining) = (self.start.clone(), 0);
        self.returned.clear();
    }

    /// Records that the reader has deleted these rows of the current pass from the queue.
    pub fn acknowledge(&mut self, rows: &[RowKey]) {
        self.remaining -= rows.len();
        for row in rows {
            self.returned.remove(row);
        }
    }

    /// Returns whether rows that this pass has returned are still in the queue.
    pub const fn has_remaining(&self) -> bool {
        self.remaining > 0
    }
}

impl JobState<'_> {
    /// Returns the time between two reads of an empty queue. A shared database gets the reads of all servers.
    #[doc(hidden)]
    pub const fn queue_poll_interval(self) -> Duration {
        Duration::from_millis(if self.store.is_shared() { 1000 } else { 200 })
    }

    /// Returns the next rows of the pass, about `limit` of them. The list is empty if there are none now.
    #[doc(hidden)]
    pub async fn read_queue<R: Record>(
        self,
        cursor: &mut QueueCursor,
        limit: usize,
    ) -> Result<Vec<(RowKey, R)>, Error> {
        let rows = match self.store.is_shared() {
            true => self.read_reordered(cursor, limit).await?,
            false => self.read_ordered(cursor, limit).await?,
        };
        cursor.remaining += rows.len();
        Ok(rows)
    }

    async fn read_ordered<R: Record>(
        self,
        cursor: &mut QueueCursor,
        limit: usize,
    ) -> Result<Vec<(RowKey, R)>, Error> {
        if !cursor.has_remaining() {
            cursor.start.clone_from(&cursor.after);
        }
        let rows = self.rows_after(cursor, limit).await?;
        if let Some((last, _)) = rows.last() {
            cursor.after = Some(last.clone());
        }
        Ok(rows)
    }

    /// Moves the cursor only if it must: past a full page of rows that were returned before and stay in the
    /// queue, once no earlier row can appear. So the size of a read has a bound.
    async fn read_reordered<R: Record>(
        self,
        cursor: &mut QueueCursor,
        limit: usize,
    ) -> Result<Vec<(RowKey, R)>, Error> {
        // Reads leave out rows that are newer than the last known time of the database.
        self.store.refresh().await?;
        loop {
            let is_complete = self.store.engines().databases().is_none_or(Databases::are_reachable);
            let settled = self.store.newest_commit().saturating_sub(REORDERING_MICROS);
            let is_settled = |row: &RowKey| matches!(row.parse(), Some(ParsedKey::Event(_, time, _)) if time <= settled && is_complete);
            let page = limit + cursor.returned.len().min(limit);
            let mut rows = self.rows_after::<R>(cursor, page).await?;
            let end = rows.get(page - 1).map(|(row, _)| row.clone()).filter(is_settled);
            rows.retain(|(row, _)| cursor.returned.insert(row.clone()));
            let Some(end) = end.filter(|_| rows.is_empty()) else { return Ok(rows) };
            cursor.returned.retain(|row| row.order(&end).is_gt());
            cursor.after = Some(end);
        }
    }

    async fn rows_after<R: Record>(
        self,
        cursor: &QueueCursor,
        limit: usize,
    ) -> Result<Vec<(RowKey, R)>, Error> {
        let rows = self.queued::<R>(&cursor.queue, cursor.after.clone(), limit).await?;
        Ok(rows.into_iter().map(|(row, event)| (row, event.record)).collect())
    }
}
