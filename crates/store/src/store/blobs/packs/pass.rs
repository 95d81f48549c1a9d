//! One pass of the job `pack`: counts new garbage, then goes through all packs and the queue, and writes new packs.

use std::collections::HashSet;
use std::collections::VecDeque;

use super::plan::PackCandidate;
use super::plan::PackPlan;
use super::plan::PackPolicy;
use super::plan::pack_bytes_max;
use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::keys::packs;
use crate::meta::records::Empty;
use crate::meta::records::MemberLength;
use crate::meta::records::Pack;
use crate::meta::records::PackState;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::Throttle;

pub use super::plan::PackBacklog;
pub use super::plan::PackEffort;

/// Rows read in one step.
const PAGE: usize = 1024;

/// The outcome of a pass.
#[derive(Default)]
pub struct PackReport {
    /// Number of new packs.
    pub written: u64,
    /// `true` if a pass with [`PackEffort::Waiting`] would do more.
    pub has_waiting: bool,
    /// `true` if deleted members are not counted yet.
    pub has_uncounted: bool,
    /// `true` if garbage was not counted or content was not moved, because it was locked or has changed.
    pub has_skipped: bool,
    /// Sources with content that could not be read.
    pub unreadable: Vec<BlobId>,
    /// Packs that may still have content which an operator has erased.
    pub with_erased: Vec<BlobId>,
    /// The last reason why a pack could not be written.
    pub error: Option<Error>,
}

enum PackPhase {
    Garbage(Option<RowKey>),
    Packs(Option<RowKey>),
    Queue(Option<RowKey>),
    Done,
}

/// A running pass. It keeps nothing that a later one could not find again, so it can be dropped at any point.
pub struct PackPass {
    policy: PackPolicy,
    /// Sources that this pass leaves alone.
    skipped: HashSet<BlobId>,
    phase: PackPhase,
    /// The plan that is being filled, for each class.
    open: Vec<PackPlan>,
    ready: VecDeque<PackPlan>,
    backlog: PackBacklog,
    pub report: PackReport,
}

impl BlobMaintenance<'_> {
    /// Begins a pass over the packs. Returns `None` if the deployment has none, and no blob that waits for one.
    #[doc(hidden)]
    pub fn begin_packing(self, effort: PackEffort, skipped: HashSet<BlobId>) -> Option<PackPass> {
        let (volumes, members) = (&self.store.local_volumes, self.store.local_volumes.members());
        let sizes = members.pools().iter().flat_map(|pool| &pool.members).map(|(_, bytes)| *bytes);
        volumes.may_have_packs().then(|| PackPass {
            policy: PackPolicy {
                effort,
                now: self.store.clock.now(),
                doubts_clock: true,
                merges: volumes.packs_small_blobs(),
                is_nearly_full: members.pools().iter().any(|pool| !pool.has_room_to_grow()),
                bytes_max: pack_bytes_max(sizes),
            },
            skipped,
            phase: PackPhase::Garbage(None),
            open: Vec::new(),
            ready: VecDeque::new(),
            backlog: PackBacklog::default(),
            report: PackReport::default(),
        })
    }

    /// Returns the work that the last complete pass has found, and has not done.
    #[doc(hidden)]
    pub fn pack_backlog(self) -> PackBacklog {
        *self.store.inspection.pack_backlog.read()
    }

    /// Returns whether a pack may have erased content. No row lists the members that have left a lost pack, so any erasure counts
    /// for that. This is recorded, because the pack can outlast the rows of the erasure.
    async fn may_keep_erased(self, id: BlobId, row: &Stored<Pack>) -> Result<bool, Error> {
        let pack = row.record;
        if pack.has_erased || pack.state != PackState::Damaged || pack.garbage_bytes() == 0 {
            return Ok(pack.has_erased);
        }
        let has_erased = self.store.trash().has_erasures().await?;
        if has_erased {
            self.store.replace_row(packs::pack(id), Some(row.revision), &Pack { has_erased, ..pack }).await?;
        }
        Ok(has_erased)
    }

    /// Returns those of the packs that still have a row.
    async fn remaining_packs(self, ids: &[BlobId]) -> Result<Vec<BlobId>, Error> {
        let rows =
            self.store.metadata.get_all::<Pack>(ids.iter().copied().map(packs::pack).collect()).await?;
        Ok(ids.iter().zip(rows).filter_map(|(id, row)| row.map(|_| *id)).collect())
    }
}

impl PackPass {
    /// Returns whether the next step writes a pack.
    pub fn is_writing(&self) -> bool {
        !self.ready.is_empty()
    }

    /// Reads a page of rows, or writes one pack. Returns `false` when the pass has ended.
    ///
    /// # Errors
    /// Metadata cannot be read or written. A pack that cannot be written is only reported, so that it stops no other.
    pub async fn step<P: Throttle>(
        &mut self,
        blobs: BlobMaintenance<'_>,
        throttle: &P,
    ) -> Result<bool, Error> {
        if let Some(plan) = self.ready.pop_front() {
            let unreadable = self.report.unreadable.len();
            match blobs.rewrite_into_pack(&plan, &mut self.report, throttle).await {
                Ok(is_written) => {
                    self.report.written += u64::from(is_written);
                    if is_written && self.report.unreadable.len() == unreadable && !self.report.has_skipped {
                        self.backlog.subtract(plan.backlog);
                    }
                }
                // The content is safe where it is, and the status reports full volumes.
                Err(Error::NoSpace) if !plan.is_due => {}
                Err(error) => self.report.error = Some(error),
            }
            return Ok(true);
        }
        self.phase = match &self.phase {
            PackPhase::Garbage(after) => blobs
                .count_garbage(after.clone(), &mut self.report.has_skipped)
                .await?
                .map_or(PackPhase::Packs(None), |last| PackPhase::Garbage(Some(last))),
            PackPhase::Packs(after) => self.read_packs(blobs, after.clone()).await?,
            PackPhase::Queue(after) => self.read_queue(blobs, after.clone()).await?,
            PackPhase::Done => {
                let garbage =
                    blobs.store.metadata.scan::<MemberLength>(SystemRow::PackGarbage.row(), None, 1);
                self.report.has_uncounted = !garbage.await?.is_empty();
                self.report.with_erased = blobs.remaining_packs(&self.report.with_erased).await?;
                *blobs.store.inspection.pack_backlog.write() = self.backlog;
                return Ok(false);
            }
        };
        Ok(true)
    }

    async fn read_packs(
        &mut self,
        blobs: BlobMaintenance<'_>,
        after: Option<RowKey>,
    ) -> Result<PackPhase, Error> {
        let mut rows = blobs.store.metadata.scan::<Pack>(SystemRow::Pack.row(), after, PAGE).await?;
        let mut empty = Vec::new();
        self.policy.doubts_clock = blobs.store.holds().doubts_clock().await?;
        for (id, row) in rows.iter().filter_map(|(key, row)| Some((keys::blob_of_system_row(key)?, row))) {
            let pack = &row.record;
            let waits = self.policy.merges && pack.state == PackState::Batch;
            let waiting_blobs = if waits { pack.live_members.into() } else { 0 };
            let work = PackBacklog { waiting_blobs, garbage_bytes: pack.garbage_bytes() };
            self.backlog.add(work);
            if self.policy.protects(pack) {
                continue;
            }
            self.report.with_erased.extend(blobs.may_keep_erased(id, row).await?.then_some(id));
            // After a crash, the count can include uploads that were never committed, and members that have moved.
            let candidate = self.policy.of_pack(id, pack);
            let may_be_empty = candidate.is_some() || pack.garbage_since.is_some();
            let first = || blobs.store.metadata.scan::<Empty>(packs::members(id), None, 1);
            if pack.live_members == 0 || may_be_empty && first().await?.is_empty() {
                // Its space comes back even if no pack can be written.
                empty.push(id);
                self.backlog.subtract(work);
            } else {
                self.plan(blobs, candidate, work).await?;
            }
        }
        blobs.recount_packs(&empty).await?;
        let is_last = rows.len() < PAGE;
        Ok(if is_last { PackPhase::Queue(None) } else { PackPhase::Packs(rows.pop().map(|(key, _)| key)) })
    }

    async fn read_queue(
        &mut self,
        blobs: BlobMaintenance<'_>,
        after: Option<RowKey>,
    ) -> Result<PackPhase, Error> {
        let mut rows =
            blobs.store.metadata.scan::<MemberLength>(SystemRow::PackQueue.row(), after, PAGE).await?;
        for (blob, row) in rows.iter().filter_map(|(key, row)| Some((keys::blob_of_system_row(key)?, row))) {
            let work = PackBacklog { waiting_blobs: self.policy.merges.into(), garbage_bytes: 0 };
            self.backlog.add(work);
            self.plan(blobs, self.policy.of_single(blob, row.revision, row.record.0), work).await?;
        }
        if rows.len() == PAGE {
            return Ok(PackPhase::Queue(rows.pop().map(|(key, _)| key)));
        }
        for plan in std::mem::take(&mut self.open) {
            match plan.effort() {
                Some(effort) if effort <= self.policy.effort => self.ready.push_back(plan),
                effort => self.report.has_waiting |= effort == Some(PackEffort::Waiting),
            }
        }
        Ok(PackPhase::Done)
    }

    /// Adds a candidate, whose rewrite does this work, to the plan for its class.
    async fn plan(
        &mut self,
        blobs: BlobMaintenance<'_>,
        candidate: Option<PackCandidate>,
        work: PackBacklog,
    ) -> Result<(), Error> {
        let Some(candidate) = candidate.filter(|it| !self.skipped.contains(&it.source.id())) else {
            return Ok(());
        };
        let volumes = &blobs.store.local_volumes;
        let (class, code) =
            volumes.location(candidate.source.id()).await?.map_or((None, None), |it| (it.class, it.code));
        let Some(candidate) = self.policy.with_code(candidate, code, volumes.replicas()) else {
            return Ok(());
        };
        let class = volumes.members().pool(class).class;
        let index = self.open.iter().position(|plan| plan.class == class).unwrap_or_else(|| {
            self.open.push(PackPlan::new(class));
            self.open.len() - 1
        });
        self.ready.extend(self.open[index].add(&candidate, self.policy.bytes_max));
        self.open[index].backlog.add(work);
        Ok(())
    }
}
