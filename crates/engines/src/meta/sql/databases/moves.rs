//! Moves buckets to another database while clients use them.
//!
//! 1. The map names the move. From here on, each commit in these buckets also logs the keys of its rows.
//! 2. All rows are copied, and then those of the log. Each row of the target is equal to that of the source, or is in the log.
//!    So after a crash, the next command repeats this step, or cancels the move by deleting the same rows.
//! 3. The map pauses the commits in these buckets, and the rest of the log is copied. After a crash, the servers end the pause.
//! 4. The map gives the buckets to the target.
//! 5. The rows in the source are deleted. After a crash, the next command repeats this step.
//!
//! A command changes the map when it takes a move over. So all later writes of an earlier command fail.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::Databases;
use super::bucket_rows::BATCH;
use super::bucket_rows::visit_rows;
use super::commit::repeated;
use super::map::BucketMap;
use super::map::BucketMove;
use super::map::BucketPlace;
use super::map::MovePhase;
use super::split::Branch;
use crate::meta::CommitError;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::keys::home;
use crate::meta::records::Cursor;
use crate::meta::sql::SqlMetadataStore;
use crate::meta::sql::copying::replace_steps;
use crate::meta::sql::snapshot::SqlSnapshot;
use crate::meta::transfer;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::sys::timer::sleep;

/// The commits pause when a pass over the log was faster than this, or after this many passes.
const PASS_MAX: Duration = Duration::from_millis(200);
const PASSES_MAX: usize = 10;

/// Number of pauses that may be too short for the rest of the log.
const PAUSES_MAX: usize = 3;

/// Largest lead of the source's clock. The pause lasts until the target's clock has caught up.
const CLOCK_LEAD_MAX: Duration = Duration::from_secs(1);

/// A move that has ended.
#[derive(Debug)]
pub struct MoveReport {
    pub from: String,
    pub to: String,
    /// Number of rows that were copied, with repetitions.
    pub rows: u64,
    /// Time for which writes to the buckets have waited.
    pub pause: Duration,
}

/// The treatment of rows that were found in the source.
#[derive(Clone, Copy)]
enum RowAction {
    Copy,
    /// They are deleted in the database with this number.
    Delete(u8),
}

/// One command's work on a move.
pub(super) struct BucketMover<'a> {
    databases: &'a Databases,
    /// The map with which the command has taken over.
    map: Arc<BucketMap>,
    moving: BucketMove,
    source: SqlMetadataStore,
    target: SqlMetadataStore,
    /// A connection to the source that sees its newest rows.
    reader: SqlSnapshot,
    copied: AtomicU64,
}

fn overtaken() -> Error {
    Error::refused("another `holdall database` command has taken over".to_owned())
}

/// Deletes the rest of the log of a move that was given up.
pub(super) async fn delete_log(source: &SqlMetadataStore, id: u64) -> Result<(), Error> {
    loop {
        let rest = source.page(&home::move_log(id, ""), None, BATCH).await?;
        source.delete_rows(rest.rows.into_iter().map(|row| row.key).collect()).await?;
        if rest.is_last {
            return Ok(());
        }
    }
}

impl<'a> BucketMover<'a> {
    /// Begins a move that was planned with this map, or takes over the one that the map has.
    pub(super) async fn begin(
        databases: &'a Databases,
        planned: &BucketMap,
        mut moving: BucketMove,
    ) -> Result<Self, Error> {
        let (source, target) =
            (databases.open(planned, moving.from).await?, databases.open(planned, moving.to).await?);
        let reader = SqlSnapshot::connect(&source.store).await?;
        let take_over = |next: &mut BucketMap| {
            let taken = match next.moving.take() {
                Some(begun) if begun.id == moving.id && begun.phase == MovePhase::Cleaning => begun,
                Some(begun) if begun.id == moving.id => BucketMove { phase: MovePhase::Copying, ..begun },
                None if next.version == planned.version + 1 => {
                    BucketMove { id: next.version, ..moving.clone() }
                }
                _ => return Err(overtaken()),
            };
            next.moving = Some(BucketMove { command: next.version, ..taken });
            Ok(())
        };
        let map = databases.change_map(&[moving.from, moving.to], take_over).await?;
        moving = map.moving.clone().ok_or_else(overtaken)?;
        failpoint!("meta::move::after_begin");
        let (source, target) = (source.store.clone(), target.store.clone());
        Ok(Self { databases, map, moving, source, target, reader, copied: AtomicU64::new(0) })
    }

    /// Does the steps that are left.
    pub(super) async fn run(self) -> Result<MoveReport, Error> {
        let (BucketMove { from, to, .. }, mut pause) = (self.moving.clone(), Duration::ZERO);
        if self.moving.phase != MovePhase::Cleaning {
            self.later_time().await?;
            self.apply_to_all(RowAction::Copy).await?;
            failpoint!("meta::move::after_copy");
            pause = self.switch().await?;
        }
        failpoint!("meta::move::after_switch");
        // With these marks, servers refuse a target or a first database that was restored to a time before the move.
        tokio::try_join!(self.target.mark_last_changes(), self.databases.first().mark_last_changes())?;
        self.apply_to_all(RowAction::Delete(from)).await?;
        failpoint!("meta::move::after_cleaning");
        self.change_move(|map| map.moving = None).await?;
        let [from, to] = [from, to].map(|number| self.map.database(number).name.clone());
        Ok(MoveReport { from, to, rows: self.copied.into_inner(), pause })
    }

    /// Leaves the buckets in the source, unless the target has them already. Returns whether they stay.
    pub(super) async fn cancel(self) -> Result<bool, Error> {
        if self.moving.phase == MovePhase::Cleaning {
            return self.run().await.map(|_| false);
        }
        self.apply_to_all(RowAction::Delete(self.moving.to)).await?;
        self.apply_to_log(RowAction::Delete(self.moving.to)).await?;
        self.change_move(|map| map.moving = None).await?;
        delete_log(&self.source, self.moving.id).await.map(|()| true)
    }

    /// Copies the log, and gives the buckets to the target. Returns the length of the pause.
    async fn switch(&self) -> Result<Duration, Error> {
        let enter =
            |map: &mut BucketMap, phase| map.moving = Some(BucketMove { phase, ..self.moving.clone() });
        let is_in = |map: &BucketMap, phase| map.moving.as_ref().is_some_and(|moving| moving.phase == phase);
        for _ in 0..PAUSES_MAX {
            for _ in 0..PASSES_MAX {
                let begun = timer::now();
                self.apply_to_log(RowAction::Copy).await?;
                if timer::since(begun) < PASS_MAX {
                    break;
                }
            }
            let paused = timer::now();
            self.change_move(|map| enter(map, MovePhase::Paused)).await?;
            failpoint!("meta::move::after_pause");
            self.apply_to_log(RowAction::Copy).await?;
            let place = BucketPlace { database: self.moving.to, since: self.later_time().await? };
            let hand_over = |map: &mut BucketMap| {
                // A server ends a pause that takes too long.
                if is_in(map, MovePhase::Paused) {
                    map.assign(&self.moving.buckets, place);
                    enter(map, MovePhase::Cleaning);
                }
            };
            if is_in(&*self.change_move(hand_over).await?, MovePhase::Cleaning) {
                return Ok(timer::since(paused));
            }
        }
        Err(Error::refused("clients change the buckets faster than their rows are copied".to_owned()))
    }

    /// Returns a time of the target that is later than all commits in the source.
    async fn later_time(&self) -> Result<u64, Error> {
        let source = self.source.time().await?;
        loop {
            let target = self.target.time().await?;
            match source.checked_sub(target).map(Duration::from_micros) {
                None => return Ok(target),
                Some(lead) if lead <= CLOCK_LEAD_MAX => sleep(lead).await,
                Some(lead) => {
                    return Err(Error::refused(format!(
                        "the clocks of the databases differ by {lead:.1?}; synchronise them"
                    )));
                }
            }
        }
    }

    fn check_command(&self, map: &BucketMap) -> Result<(), Error> {
        map.moving
            .as_ref()
            .filter(|moving| moving.command == self.moving.command)
            .map(drop)
            .ok_or_else(overtaken)
    }

    async fn change_move(&self, edit: impl Fn(&mut BucketMap)) -> Result<Arc<BucketMap>, Error> {
        let edit = |map: &mut BucketMap| self.check_command(map).map(|()| edit(map));
        self.databases.change_map(&[self.moving.from, self.moving.to], edit).await
    }

    async fn apply_to_all(&self, action: RowAction) -> Result<(), Error> {
        visit_rows(&self.source.snapshot().await?, &self.map, async |keys| self.apply(action, &keys).await)
            .await
    }

    /// Handles the rows that the log names at this call, and deletes their entries.
    async fn apply_to_log(&self, action: RowAction) -> Result<(), Error> {
        let mut after = None;
        loop {
            let entries =
                self.source.scan::<Cursor>(home::move_log(self.moving.id, ""), after, BATCH).await?;
            let mut changed = HashSet::new();
            for (key, entry) in &entries {
                let keys = transfer::decode::<Vec<RowKey>>(&entry.record.position);
                changed.extend(keys.ok_or_else(|| Error::corrupt(key.describe(), "it is no list of rows"))?);
            }
            self.apply(action, &Vec::from_iter(changed)).await?;
            let entries: Vec<RowKey> = entries.into_iter().map(|(key, _)| key).collect();
            self.apply(RowAction::Delete(self.moving.from), &entries).await?;
            after = entries.get(BATCH - 1).cloned();
            if after.is_none() {
                return Ok(());
            }
        }
    }

    async fn apply(&self, action: RowAction, keys: &[RowKey]) -> Result<(), Error> {
        for keys in keys.chunks(BATCH) {
            let (database, rows) = match action {
                RowAction::Copy => (self.moving.to, self.reader.existing_rows(keys).await?),
                RowAction::Delete(database) => (database, Vec::new()),
            };
            self.replace(database, keys, &rows).await?;
            self.copied.fetch_add(rows.len() as u64, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Writes `rows` with their revisions and deletes the rest of `keys`, in one transaction.
    async fn replace(&self, database: u8, keys: &[RowKey], rows: &[Row]) -> Result<(), Error> {
        let build = || async {
            let mut branch = self.databases.fenced((&self.map, database), Branch::default(), false).await?;
            self.check_command(&self.databases.known_map())?;
            branch.options.steps = replace_steps(keys, rows)?;
            Ok(branch)
        };
        let attempt = || async { build().await.map_err(CommitError::Unavailable)?.send().await };
        repeated(attempt).await.map(drop).map_err(CommitError::into_error)
    }
}
