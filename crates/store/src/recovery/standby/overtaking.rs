//! Sends the changes that need no room on the standby while a batch keeps failing: revocations, and the deletions that would
//! make room. They stay in the queue, and are sent again in their turn.

use std::collections::HashSet;

use super::send::BATCH;
use super::send::SiteSession;
use crate::meta::ColumnFamily;
use crate::meta::RowKey;
use crate::meta::keys::catalogue::DependentCache;
use crate::meta::keys::catalogue::RowKind;
use crate::meta::records::Event;
use crate::recovery::RecoveryError;
use crate::recovery::copier::snapshot::Snapshot;
use crate::store::STANDBY_QUEUE;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::role::rows_of;

/// Pages of the queue that are searched before the batch is tried again.
const PAGES_MAX: usize = 64;

impl SiteSession {
    /// Searches the next rows of the queue, and sends those that may overtake the others.
    pub(super) async fn send_overtaking<P: Throttle>(
        &mut self,
        store: &Store,
        keeps: bool,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        for _ in 0..PAGES_MAX {
            let page =
                store.job_state().queued::<Event>(STANDBY_QUEUE, self.overtaken.clone(), BATCH).await?;
            let Some((last, _)) = page.last() else { break };
            let changes =
                page.iter().map(|(_, change)| rows_of(&change.record)).collect::<Result<Vec<_>, _>>()?;
            let existing = Snapshot::of(store).await?.rows(changes.concat()).await?;
            let mut rows = HashSet::new();
            for change in changes {
                // A rename also deletes a row, but that must wait for its new one.
                if change.iter().all(|row| is_setting(row) || !existing.contains_key(row)) {
                    rows.extend(change);
                } else if change.iter().any(decides_access) {
                    rows.extend(change.into_iter().filter(is_setting));
                }
            }
            if !rows.is_empty() {
                self.send_rows(store, rows, keeps, throttle).await?;
                // The standby keeps what it has got of the failing batch.
                self.has_content = true;
            }
            self.overtaken = Some(last.clone());
        }
        Ok(())
    }
}

/// Returns whether a row belongs to no object, and so has no content.
fn is_setting(row: &RowKey) -> bool {
    matches!(row.family(), ColumnFamily::Identity | ColumnFamily::System | ColumnFamily::Bucket)
}

fn decides_access(row: &RowKey) -> bool {
    row.family() == ColumnFamily::Identity
        || RowKind::of(row).is_some_and(|kind| kind.invalidates != DependentCache::Nothing)
}
