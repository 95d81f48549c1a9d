//! Rebalance: counts all copies of all blobs (a census), enqueues missing copies for repair, and moves copies
//! that are on the wrong volume. No copy belongs on a volume that drains, so the same job empties it. It also gives a new
//! volume its share of the files.
//!
//! A census runs after a start, after volumes are added, removed or come back, and once a day. Files rarely vanish
//! alone, so a read that misses one causes a census too. The job has no saved state: after a restart it starts with a new census.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use futures_util::StreamExt as _;
use futures_util::stream;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::BlobId;
use crate::meta::records::BlobLocation;
use crate::store::Census;
use crate::store::Error;
use crate::store::MembershipError;
use crate::store::Placement;
use crate::store::RepairOutcome;
use crate::store::Store;
use crate::store::VolumeState;
use crate::sys::clock::Clock;
use crate::sys::timer;

/// Directories of each volume. The first byte of a blob's id selects its directory.
const SHARDS: u16 = 256;

/// Blobs moved in parallel.
const PARALLEL: usize = 4;

/// Blobs moved in one step.
const BATCH: usize = 64;

/// Time between two censuses if the volumes do not change.
const CENSUS_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// Minimum time between two censuses that a returning volume or damage causes. It limits the work for a volume that
/// fails repeatedly.
const RETURN_CENSUS_INTERVAL: Duration = Duration::from_secs(10);

/// A census that damage has caused is followed by the next such census only after this many times its working time.
const DAMAGE_REST_FACTOR: u32 = 20;

/// The same for a census that a drain waits for.
const DRAIN_REST_FACTOR: u32 = 4;

/// Time until the job tries again to move copies that it could not move.
const RETRY_AFTER: Duration = Duration::from_secs(600);

/// Counts all copies and moves them to the volumes where they belong.
pub struct RebalanceJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    phase: Phase,
    /// Placement at the last complete census.
    last_placement: Option<Placement>,
    /// Start time of the last census.
    census_started: Instant,
    /// Working time of the running or the last census, without pauses.
    work: Duration,
    /// `true` if damage has caused that census.
    is_for_damage: bool,
    /// True if the last pass could not move all copies.
    has_unmoved: bool,
    /// `true` if a draining volume has files that cannot be moved yet, because their upload or the repair of their blob comes first.
    has_unmovable: bool,
    /// Number of passes in a row that have moved nothing, and have left files behind.
    fruitless_passes: u32,
}

/// A reason why files stay on a volume that is drained. A pass reports the greatest one that it has met.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum DrainHindrance {
    /// A blob is complete on its home volumes, and none of its other files was deleted.
    Undeletable,
    /// The same, but another blob was locked or waits for its repair, so the volume may still be needed.
    PerhapsNeeded,
    /// A blob cannot be read, or its home volumes refuse it.
    Unmovable,
}

enum Phase {
    Resting,
    Counting {
        census: Box<Census>,
        shard: u16,
    },
    Moving {
        census: Box<Census>,
        shard: u16,
        waiting: Vec<(BlobId, Option<BlobLocation>)>,
        moved: u64,
        unmoved: u64,
        /// The worst reason why a blob was not moved.
        hindrance: Option<DrainHindrance>,
        has_locked: bool,
    },
}

impl RebalanceJob {
    /// Creates the job. Its first step starts a census.
    pub fn new(store: Arc<Store>, clock: Arc<dyn Clock>) -> Self {
        Self {
            store,
            clock,
            phase: Phase::Resting,
            last_placement: None,
            census_started: timer::now(),
            work: Duration::ZERO,
            is_for_damage: false,
            has_unmoved: false,
            has_unmovable: false,
            fruitless_passes: 0,
        }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            self.phase = Phase::Resting;
            self.last_placement = None;
        }
        let is_resting = matches!(self.phase, Phase::Resting);
        let is_for_damage = is_resting && self.takes_damage();
        if is_for_damage
            || is_resting
                && (self.store.maintenance().take_census_request()
                    || self.has_unmovable && self.has_rested(DRAIN_REST_FACTOR))
        {
            self.last_placement = None;
        }
        if self.is_outdated() || (is_resting && self.is_due(control)) {
            let total_items = u64::from(SHARDS);
            control.begin(Progress { total_items, ..Progress::default() });
            (self.census_started, self.work, self.is_for_damage) =
                (timer::now(), Duration::ZERO, is_for_damage);
            self.phase =
                Phase::Counting { census: Box::new(self.store.maintenance().begin_census()), shard: 0 };
        }
        match std::mem::replace(&mut self.phase, Phase::Resting) {
            Phase::Resting => Ok(Step::Idle),
            Phase::Counting { census, shard } => self.count(census, shard, control).await,
            moving @ Phase::Moving { .. } => {
                self.phase = moving;
                self.move_batch(control).await
            }
        }
    }

    /// Returns whether copies belong on other volumes than at the running or last census, so that its result
    /// is useless.
    fn is_outdated(&self) -> bool {
        let placement = match &self.phase {
            Phase::Resting => self.last_placement.as_ref(),
            Phase::Counting { census, .. } | Phase::Moving { census, .. } => Some(census.placement()),
        };
        let Some(earlier) = placement else { return true };
        let current = self.store.maintenance().placement();
        match current.has_returned_volume_since(earlier) {
            true => timer::since(self.census_started) >= RETURN_CENSUS_INTERVAL,
            false => current.has_changed_since(earlier),
        }
    }

    /// Returns whether reads have found damage, and the last census is old enough for another one.
    fn takes_damage(&self) -> bool {
        self.has_rested(if self.is_for_damage { DAMAGE_REST_FACTOR } else { 0 })
            && self.store.maintenance().take_new_damage()
    }

    /// Returns whether the last census began at least this many times its working time ago.
    fn has_rested(&self, factor: u32) -> bool {
        timer::since(self.census_started) >= RETURN_CENSUS_INTERVAL.max(self.work * factor)
    }

    fn is_due(&self, control: &JobControl) -> bool {
        let rest = if self.has_unmoved { RETRY_AFTER } else { CENSUS_INTERVAL };
        control.last_finished().is_none_or(|at| self.clock.now().distance(at) >= rest)
    }

    async fn count(
        &mut self,
        mut census: Box<Census>,
        shard: u16,
        control: &JobControl,
    ) -> Result<Step, Error> {
        if shard < SHARDS {
            // If this fails, the phase is `Resting` and the census starts again.
            let begun = timer::now();
            self.store.maintenance().census_shard(&mut census, shard as u8).await?;
            self.work += timer::since(begun);
            self.store.maintenance().report_first_counts(&census);
            control.advance(0, 1);
            // There is no rate limit here: missing copies must be found soon, and the step only lists one
            // directory of each volume.
            self.phase = Phase::Counting { census, shard: shard + 1 };
            return Ok(Step::Busy);
        }
        let drains = self.store.volumes().examine_drains().await;
        let census = self.store.maintenance().publish_census(*census);
        self.last_placement = Some(census.placement().clone());
        (self.has_unmoved, self.has_unmovable) = (false, !drains.is_empty() && census.misplaced() == 0);
        if census.enqueued() > 0 {
            tracing::info!(
                blobs = census.enqueued(),
                "found blobs with too few copies and added them to the repair queue"
            );
        }
        let mut next = Box::new(self.store.maintenance().begin_census());
        let total_items = census.misplaced() + next.balance_after(&census);
        if total_items == 0 {
            let is_unreadable = drains.iter().any(|reason| matches!(reason, MembershipError::Store(_)));
            self.note_drain(is_unreadable.then_some(DrainHindrance::Unmovable), control);
            return Ok(Step::Idle);
        }
        tracing::info!(
            copies = total_items,
            bytes = census.misplaced_bytes(),
            "moving copies to the volumes where they belong"
        );
        let total_bytes = census.misplaced_bytes();
        control.begin(Progress { total_bytes, total_items, ..Progress::default() });
        self.phase = Phase::Moving {
            census: next,
            shard: 0,
            waiting: Vec::new(),
            moved: 0,
            unmoved: 0,
            hindrance: None,
            has_locked: false,
        };
        Ok(Step::Busy)
    }

    /// Reports a drain that makes no progress in a second pass.
    fn note_drain(&mut self, hindrance: Option<DrainHindrance>, control: &JobControl) {
        let drained = self.store.volumes().list().into_iter().find(|it| it.state == VolumeState::Draining);
        self.fruitless_passes =
            if hindrance.is_some() && drained.is_some() { self.fruitless_passes + 1 } else { 0 };
        control.set_obstacle(drained.filter(|_| self.fruitless_passes > 1).map(|volume| {
            let path = volume.path.display();
            let (action, advice) = match hindrance {
                Some(DrainHindrance::Undeletable) => (
                    "deleted",
                    "check its permissions and whether it is read-only. All its data is copied, so you can run `holdall volume remove \
                     --force`; keep the disk until a scrub has finished",
                ),
                Some(DrainHindrance::PerhapsNeeded) => ("deleted", "check its permissions and whether it is read-only"),
                _ => (
                    "moved",
                    "check that the server's user can read them, and that the other volumes can be written. If they belong to lost \
                     objects, restore or delete those",
                ),
            };
            format!("files cannot be {action} from {path}, which is being drained; {advice}")
        }));
    }

    async fn move_batch(&mut self, control: &JobControl) -> Result<Step, Error> {
        let Phase::Moving { census, shard, waiting, moved, unmoved, hindrance, has_locked } = &mut self.phase
        else {
            return Ok(Step::Idle);
        };
        if waiting.is_empty() {
            if *shard == SHARDS {
                self.has_unmoved = *unmoved > 0;
                let (moved, unmoved, mut hindrance) = (*moved, *unmoved, *hindrance);
                if *has_locked || !self.store.maintenance().repairs(None, 1).await?.is_empty() {
                    hindrance = hindrance.map(|hindrance| hindrance.max(DrainHindrance::PerhapsNeeded));
                }
                tracing::info!(
                    moved,
                    left = unmoved,
                    "finished moving copies to the volumes where they belong"
                );
                // Shards that are too many for the remaining volumes leave through the job `recode`.
                let awaits_recode = hindrance == Some(DrainHindrance::Unmovable)
                    && !self.store.maintenance().recodes(None, 1).await?.is_empty();
                self.note_drain(hindrance.filter(|_| moved == 0 && !awaits_recode), control);
                // A new census checks the result. Another job may also have deleted the surplus files.
                self.phase = Phase::Resting;
                if moved > 0 || self.fruitless_passes == 1 {
                    self.last_placement = None;
                    return Ok(Step::Busy);
                }
                return Ok(Step::Idle);
            }
            let misplaced = self.store.maintenance().census_shard(census, *shard as u8).await?;
            waiting.extend(misplaced.into_iter().map(|blob| (blob, None)));
            waiting.extend(census.take_moves().into_iter().map(|(blob, target)| (blob, Some(target))));
            *shard += 1;
            return Ok(Step::Busy);
        }
        let batch = waiting[waiting.len().saturating_sub(BATCH)..].to_vec();
        let store = Arc::clone(&self.store);
        let repair = |(blob, target): (BlobId, Option<BlobLocation>)| {
            let store = &store;
            async move { store.maintenance().move_blob(blob, target.as_ref(), control).await }
        };
        let mut moving = stream::iter(batch.iter().cloned().map(repair)).buffer_unordered(PARALLEL);
        while let Some(repaired) = moving.next().await {
            let repaired = repaired?;
            control.advance(repaired.bytes, repaired.removed as u64);
            if repaired.removed > 0 {
                control.set_obstacle(None);
            }
            match repaired.outcome {
                RepairOutcome::Unreferenced => {}
                // A blob counts as moved only if something was done. Otherwise each census would find it
                // again.
                RepairOutcome::Healthy if repaired.copies + repaired.removed + repaired.quarantined > 0 => {
                    *moved += 1
                }
                RepairOutcome::Locked => (*unmoved, *has_locked) = (*unmoved + 1, true),
                RepairOutcome::Healthy => {
                    (*unmoved, *hindrance) = (*unmoved + 1, Some(DrainHindrance::Undeletable).max(*hindrance))
                }
                _ => (*unmoved, *hindrance) = (*unmoved + 1, Some(DrainHindrance::Unmovable)),
            }
        }
        waiting.truncate(waiting.len() - batch.len());
        Ok(Step::Busy)
    }
}

impl Job for RebalanceJob {
    fn name(&self) -> &'static str {
        "rebalance"
    }

    fn pause(&self) -> Duration {
        Duration::from_millis(250)
    }

    fn yields(&self) -> u32 {
        4
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
