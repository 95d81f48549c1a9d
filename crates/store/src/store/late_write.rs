//! Refuses late writes. A client that gives up on a request closes its connection, and may then write the same object
//! again. If the server was slow, the first request must not be committed afterwards over the newer write.
//!
//! A client that only closes its sending side looks the same, and still waits for its reply. So a commit is refused only
//! if a row that it replaces has changed since the request was sent. Objects and parts have their dates. Deletions and all
//! other changes leave their time in a [`LastChange`].
//!
//! The check is the last step before the commit. A change after the check makes the commit fail and start again.

use std::time::Duration;

use super::Error;
use super::Store;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::ColumnFamily;
use crate::meta::records;
use crate::meta::records::LastChange;
use crate::sys::peer::Peer;

/// Largest lead of another server's clock. Later dates come from replicas, and say nothing about the order of requests.
const CLOCK_LEAD_MAX: Duration = Duration::from_secs(1);

/// Returns whether a row contains settings or permissions, which have no date.
fn is_setting(row: &RowKey) -> bool {
    row.family() == ColumnFamily::Bucket || keys::identity::decides(row)
}

/// The guard against late writes.
#[derive(Clone, Copy)]
pub(crate) struct LateWrites<'a> {
    pub(crate) store: &'a Store,
}

impl Store {
    /// Returns the guard against late writes.
    pub(crate) const fn late_writes(&self) -> LateWrites<'_> {
        LateWrites { store: self }
    }
}

impl LateWrites<'_> {
    /// Records the time of a change that a client makes, and that the row itself does not show afterwards.
    pub(super) fn note_change(self, transaction: &mut Transaction, row: &RowKey) {
        if let Some(peer) = Peer::current() {
            transaction.put(
                keys::last_change(row),
                &LastChange { at: self.store.clock.now(), request: peer.request() },
            );
        }
    }

    /// Refuses the transaction of a request whose client has closed the connection, if it would replace a newer change.
    pub(super) async fn check_in_time(self, transaction: &mut Transaction) -> Result<(), Error> {
        let Some((age, request)) = Peer::current().map(|peer| (peer.age_if_closed(), peer.request())) else {
            return Ok(());
        };
        if let Some(age) = age {
            Box::pin(self.check_unchanged(transaction, age, request)).await?;
        }
        for row in transaction.replaced_rows(is_setting) {
            self.note_change(transaction, &row);
        }
        Ok(())
    }

    async fn check_unchanged(
        self,
        transaction: &Transaction,
        age: Duration,
        request: u64,
    ) -> Result<(), Error> {
        let now = self.store.clock.now();
        // Two milliseconds make up for the rounding of the times.
        let sent = Timestamp::from_millis(now.as_millis().saturating_sub(age.as_millis() as u64) + 2);
        let writes_part = |row: &RowKey| row.family() == ColumnFamily::Part;
        let is_content = |row: &RowKey| matches!(row.family(), ColumnFamily::Current | ColumnFamily::Version);
        let mut rows = transaction.replaced_rows(|row| is_setting(row) || is_content(row));
        // A completion or an abort removes parts, and replaces none.
        if transaction.replaced_rows(|row| row.family() == ColumnFamily::Upload).is_empty() {
            rows.extend(transaction.replaced_rows(writes_part));
        }
        for row in rows {
            let changes = self.change_times(&row, request).await?;
            if changes.into_iter().flatten().any(|at| at > sent && at.since(now) <= CLOCK_LEAD_MAX) {
                tracing::warn!(
                    row = row.describe(),
                    ?age,
                    "a request was refused: its client has gone, and a newer one has changed the same row"
                );
                return Err(Error::unavailable("a write came too late"));
            }
        }
        Ok(())
    }

    /// Returns the date in a row, and the time of the last change that another request has noted for it.
    async fn change_times(self, row: &RowKey, request: u64) -> Result<[Option<Timestamp>; 2], Error> {
        let date = match row.family() {
            ColumnFamily::Current | ColumnFamily::Version => self
                .store
                .metadata
                .get::<records::Object>(row)
                .await?
                .map(|object| object.record.head.modified),
            ColumnFamily::Part => {
                self.store.metadata.get::<records::Part>(row).await?.map(|part| part.record.modified)
            }
            _ => None,
        };
        let noted =
            self.store.metadata.get::<LastChange>(&keys::last_change(row)).await?.map(|noted| noted.record);
        Ok([date, noted.filter(|noted| noted.request != request).map(|noted| noted.at)])
    }
}
