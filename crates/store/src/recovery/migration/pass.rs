//! Compares all rows of both engines and copies what differs. Between the pages, it sends the rows that clients have changed.

use std::collections::BTreeSet;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::BoundTarget;
use super::Moved;
use super::moved;
use super::slowdown::Slowdown;
use crate::base::BlobId;
use crate::local::LocalMetadata;
use crate::meta::ColumnFamily;
use crate::meta::MetadataStore;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::transfer::Difference;
use crate::recovery::copier::compare::ComparedPage;
use crate::recovery::copier::compare::RowSource;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::sys::timer;

/// Maximum number of rows and bytes of a page.
const PAGE: (usize, usize) = (5000, 4 << 20);

/// Maximum number of parts that are copied before their references.
const PARTS_AT_ONCE: usize = 256;

/// Maximum number of changed rows that are sent at once. Each may contain an inline body.
const CHANGES_AT_ONCE: usize = 500;

/// Maximum number of keys of changed rows that wait in memory. They need about 100 bytes each, and as much again while they are
/// sent. More could not be sent at the end before the sequencer has recorded too many new ones.
pub(super) const UNSENT_MAX: usize = if cfg!(test) { 10_000 } else { 1_000_000 };

/// Interval between two times when changed rows are sent, and the time that this may take during a comparison. Clients may write
/// faster for hours, and the comparison must go on.
const SEND_INTERVAL: Duration = Duration::from_secs(1);

/// Number of differences of a comparison that the log names.
const LOGGED: u64 = 10;

/// Rows and bytes that a step has copied.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct MigrationProgress {
    /// Number of rows that were compared, or sent because they have changed.
    pub rows: u64,
    /// Length of the rows and parts that were copied.
    pub bytes: u64,
    /// Estimated number of rows, if a comparison begins.
    pub begins: Option<u64>,
    /// `true` if there is nothing more to do.
    pub is_idle: bool,
}

/// Work on a migration. It is idle until [`Store::migrate`] names a target.
#[derive(Default)]
pub struct Migration {
    pub(super) target: Option<Arc<BoundTarget>>,
    pub(super) phase: Phase,
    position: Position,
    /// Keys of changed rows that were not sent yet, at most [`UNSENT_MAX`].
    unsent: HashSet<RowKey>,
    /// `true` if rows may have changed whose keys are not known.
    pub(super) misses_changes: bool,
    /// Differences that no change of a client explains, since the comparison began.
    pub(super) unexplained: u64,
    /// `true` if all rows were compared once, so that the next comparison should find nothing.
    pub(super) is_copied: bool,
    sent_at: Option<Instant>,
    pub(super) slowdown: Slowdown,
}

/// Phase of a migration.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// There is nothing to do.
    #[default]
    Idle,
    /// Changes are not recorded yet.
    Begin,
    /// Rows are compared.
    Compare,
    /// Both engines are equal, except for changes.
    End,
    /// All rows are there, and commits are paused.
    Decide,
    /// The decision is durable.
    Open,
}

/// Position of a comparison.
#[derive(Default)]
struct Position {
    /// Index in [`families`].
    family: usize,
    after: Option<RowKey>,
}

/// Returns the column families in the order in which they are compared. References are first, because they need the parts.
pub(super) fn families() -> impl Iterator<Item = ColumnFamily> {
    let others = ColumnFamily::ALL.iter().copied();
    let others = others.filter(|family| *family != ColumnFamily::BlobRef);
    std::iter::once(ColumnFamily::BlobRef).chain(others)
}

/// Returns the metadata on the volumes.
pub(super) fn local(store: &Store) -> Result<&LocalMetadata, Error> {
    store.metadata.local().ok_or_else(|| Error::internal("migrate", "the metadata is not on this machine"))
}

pub(super) fn referenced_part(key: &RowKey) -> Option<BlobId> {
    keys::blob_of_reference(key).filter(|_| key.family() == ColumnFamily::BlobRef)
}

impl Migration {
    /// Does the next piece of work. After an error, the same call continues.
    ///
    /// # Errors
    /// An engine does not answer, or a part has no good copy.
    pub async fn step<P: Throttle>(
        &mut self,
        store: &Store,
        throttle: &P,
    ) -> Result<MigrationProgress, Error> {
        if let Some(target) = store.site.migration_target.lock().take() {
            self.take_target(store, target)?;
        }
        let Some(target) = self.target.clone() else {
            return Ok(MigrationProgress { is_idle: true, ..MigrationProgress::default() });
        };
        match self.phase {
            Phase::Idle => Ok(MigrationProgress { is_idle: true, ..MigrationProgress::default() }),
            Phase::Begin => {
                local(store)?.store().changed_rows().start();
                // This commit follows all commits that were not recorded.
                store.try_commit(Transaction::new()).await?;
                self.unsent.clear();
                (self.misses_changes, self.is_copied) = (false, false);
                self.begin_comparison(local(store)?.store())
            }
            Phase::Compare => self.compare(store, &target, throttle).await,
            Phase::End => {
                let ended = self.end(store, &target, throttle).await;
                if ended.is_err() && self.phase == Phase::End {
                    // The database may still execute a statement that was given up, so everything is compared again.
                    self.phase = Phase::Begin;
                }
                let progress = ended?;
                // An operator may pause the job between two steps, but not while commits are paused.
                self.open(store, &target).await?;
                Ok(progress)
            }
            Phase::Decide | Phase::Open => {
                self.open(store, &target).await?;
                Ok(MigrationProgress::default())
            }
        }
    }

    fn take_target(&mut self, store: &Store, target: BoundTarget) -> Result<(), Error> {
        let metadata = local(store)?.store();
        // The decision can be newer than the request of the operator.
        match moved(metadata)? {
            Some(Moved { to, .. }) if to != target.name => {
                tracing::warn!(to, "the deployment has moved already, and ignores another target");
                return Ok(());
            }
            Some(_) if self.phase == Phase::Open => {}
            Some(_) => self.phase = Phase::Decide,
            // The engines may have been emptied since an earlier attempt.
            None => {
                metadata.resume_commits();
                self.phase = Phase::Begin;
            }
        }
        tracing::info!(to = target.name, "the deployment is moving");
        self.target = Some(Arc::new(target));
        Ok(())
    }

    fn begin_comparison(&mut self, metadata: &MetadataStore) -> Result<MigrationProgress, Error> {
        (self.phase, self.position, self.unexplained) = (Phase::Compare, Position::default(), 0);
        let reader = metadata.reader()?;
        let total = families().map(|family| reader.estimated_rows(family)).sum();
        Ok(MigrationProgress { begins: Some(total), ..MigrationProgress::default() })
    }

    /// Compares the next page.
    async fn compare<P: Throttle>(
        &mut self,
        store: &Store,
        target: &BoundTarget,
        throttle: &P,
    ) -> Result<MigrationProgress, Error> {
        let mut progress = MigrationProgress::default();
        if self.sent_at.is_none_or(|sent_at| timer::since(sent_at) > SEND_INTERVAL) {
            progress.bytes = self.send_changes(store, target, throttle, SEND_INTERVAL).await?;
        }
        let metadata = local(store)?;
        let Some(family) = families().nth(self.position.family) else {
            return self.end_comparison(metadata.store());
        };
        let (begun, after, there) =
            (timer::now(), self.position.after.as_ref(), RowSource::Database(&target.metadata));
        let ComparedPage { differences: mut found, rows, mut until } =
            RowSource::Volumes(metadata).compare(there, family, after, PAGE).await?;
        progress.rows = rows as u64;
        found.retain(is_copied);
        if family == ColumnFamily::BlobRef && found.len() > PARTS_AT_ONCE {
            found.truncate(PARTS_AT_ONCE);
            until = found.last().map(|difference| difference.key().clone());
            progress.rows = PARTS_AT_ONCE as u64;
        }
        if self.is_copied && !found.is_empty() {
            self.count_unexplained(store, &found).await?;
        }
        let bytes = apply(store, target, found, throttle).await?;
        progress.bytes += bytes;
        throttle.spent(bytes, timer::since(begun)).await;
        self.position = match until {
            Some(_) => Position { family: self.position.family, after: until },
            None => Position { family: self.position.family + 1, after: None },
        };
        Ok(progress)
    }

    /// Begins another comparison, unless this one has found nothing.
    fn end_comparison(&mut self, metadata: &MetadataStore) -> Result<MigrationProgress, Error> {
        let is_equal = self.is_copied && self.unexplained == 0;
        if self.is_copied && !is_equal {
            tracing::warn!(rows = self.unexplained, "copied rows were different and are copied again");
        }
        self.is_copied = true;
        match (self.misses_changes, is_equal) {
            (true, _) => self.phase = Phase::Begin,
            (false, true) => self.phase = Phase::End,
            (false, false) => return self.begin_comparison(metadata),
        }
        Ok(MigrationProgress::default())
    }

    /// Counts the differences that no change since the last call of [`Self::send_changes`] explains.
    async fn count_unexplained(&mut self, store: &Store, found: &[Difference]) -> Result<(), Error> {
        // A row is visible before its key is recorded. After this commit, the keys of all rows that were read are.
        store.try_commit(Transaction::new()).await?;
        let changed = local(store)?.store().changed_rows();
        let is_explained = |key| self.misses_changes || changed.may_contain(key) || self.unsent.contains(key);
        for difference in found.iter().filter(|difference| !is_explained(difference.key())) {
            if self.unexplained < LOGGED {
                tracing::warn!(row = difference.key().describe(), "a copied row is different");
            }
            self.unexplained += 1;
        }
        Ok(())
    }

    /// Sends the current content of the rows that have changed, for about `time_max`. Returns the number of bytes.
    pub(super) async fn send_changes<P: Throttle>(
        &mut self,
        store: &Store,
        target: &BoundTarget,
        throttle: &P,
        time_max: Duration,
    ) -> Result<u64, Error> {
        let (metadata, begun) = (local(store)?, timer::now());
        let changes = metadata.store().changed_rows().take();
        self.misses_changes |= changes.are_incomplete;
        self.unsent.extend(changes.keys.into_iter().filter(|key| CopyKind::Migration.selects(key)));
        if self.unsent.len() > UNSENT_MAX {
            tracing::info!(
                "clients write faster than their changes are copied, so all rows are compared again"
            );
            (self.unsent, self.misses_changes) = (HashSet::new(), true);
        }
        let mut unsent: Vec<RowKey> = self.unsent.iter().cloned().collect();
        unsent.sort_by_key(|key| key.family() != ColumnFamily::BlobRef);
        let mut bytes = 0;
        for changed in unsent.chunks(CHANGES_AT_ONCE) {
            let mut current = RowSource::Volumes(metadata).states(changed.to_vec()).await?;
            current.retain(is_copied);
            bytes += apply(store, target, current, throttle).await?;
            for key in changed {
                self.unsent.remove(key);
            }
            if timer::since(begun) > time_max {
                break;
            }
        }
        self.sent_at = Some(timer::now());
        Ok(bytes)
    }
}

/// Returns whether the new engine needs this change. It keeps reclaim rows that the old one has processed, because it may have
/// its own copy of the part.
pub(super) fn is_copied(difference: &Difference) -> bool {
    match difference {
        Difference::Write(row) => CopyKind::Migration.selects(&row.key),
        Difference::Delete(key) => CopyKind::Migration.selects(key) && !keys::is_reclaim(key),
    }
}

/// Makes changes in the new engines: parts first, then rows. Returns the number of bytes that were written.
async fn apply<P: Throttle>(
    store: &Store,
    target: &BoundTarget,
    differences: Vec<Difference>,
    throttle: &P,
) -> Result<u64, Error> {
    let (mut rows, mut deleted) = (Vec::new(), Vec::new());
    for difference in differences {
        match difference {
            Difference::Write(row) => rows.push(row),
            Difference::Delete(key) => deleted.push(key),
        }
    }
    let needed: BTreeSet<BlobId> = rows.iter().filter_map(|row| referenced_part(&row.key)).collect();
    let parts = target.copy_parts(store, needed, throttle).await?;
    rows.retain(|row| referenced_part(&row.key).is_none_or(|blob| !parts.gone.contains(&blob)));
    let bytes = parts.bytes + rows.iter().map(|row| row.length() as u64).sum::<u64>();
    // A part whose reference is deleted gets a reclaim row first. If the source has a reclaim row for the
    // part, the copy below overwrites ours.
    let released: Vec<BlobId> = deleted.iter().filter_map(referenced_part).collect();
    target.put_reclaims(store, &released).await?;
    target.metadata.copy_rows(rows).await?;
    target.metadata.delete_rows(parts.copied.into_iter().map(keys::reclaim).collect()).await?;
    target.metadata.delete_rows(deleted).await?;
    Ok(bytes)
}
