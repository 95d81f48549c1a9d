//! Decides which files are rewritten into one pack, and when. The functions are pure.

use std::time::Duration;

use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::Timestamp;
use crate::base::VolumeClass;
use crate::meta::records::Pack;
use crate::meta::records::PackState;
use crate::volume::reserve_bytes;

/// Maximum length of the members of a pack. A new pack is assembled in memory.
const PACK_BYTES_MAX: u64 = 32 << 20;

/// Maximum number of members, which bounds the commit that moves them.
const MEMBERS_MAX: u32 = 4096;

/// Length from which a pack gets the widest code. Less is not worth a pack, and smaller packs are merged.
const PACK_BYTES_MIN: u64 = 2 << 20;

/// A pack is rewritten when this part of it is garbage: one quarter, and one twentieth if the volumes are nearly full.
const GARBAGE_DIVISOR: u64 = 4;
const GARBAGE_DIVISOR_WHEN_FULL: u64 = 20;

/// Time after which any garbage is removed, so that deleted content does not stay on the disks.
pub(in crate::store) const GARBAGE_AGE_MAX: Duration = Duration::from_secs(7 * 86_400);

/// Time for which an adopted pack keeps its garbage, as an orphan would. An operator can return to newer metadata meanwhile.
const ADOPTED_AGE_MIN: Duration = Duration::from_secs(86_400);

/// How much of the waiting work a pass does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PackEffort {
    /// Writes full packs, and those that remove enough garbage.
    Full,
    /// Also writes smaller packs, because no more content has arrived for them.
    Waiting,
    /// Packs all small blobs, and removes any amount of garbage.
    Everything,
}

/// Work for the job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PackBacklog {
    /// Number of small blobs that wait for a merged pack.
    pub waiting_blobs: u64,
    /// Length of the deleted content in packs, without parity.
    pub garbage_bytes: u64,
}

impl PackBacklog {
    pub(super) const fn add(&mut self, other: Self) {
        self.waiting_blobs += other.waiting_blobs;
        self.garbage_bytes += other.garbage_bytes;
    }

    /// Subtracts work that was added before.
    pub(super) const fn subtract(&mut self, done: Self) {
        self.waiting_blobs -= done.waiting_blobs;
        self.garbage_bytes -= done.garbage_bytes;
    }
}

/// The circumstances of a pass.
#[derive(Clone, Copy)]
pub(super) struct PackPolicy {
    pub(super) effort: PackEffort,
    pub(super) now: Timestamp,
    /// `true` after a jump of the clock, when the age of a pack is unknown.
    pub(super) doubts_clock: bool,
    /// `false` without a parity. Then only garbage is removed.
    pub(super) merges: bool,
    pub(super) is_nearly_full: bool,
    /// Maximum length of the members of a new pack.
    pub(super) bytes_max: u64,
}

/// Returns the maximum length of the members of a pack on volumes of these sizes. A copy must fit well into the half of the reserve
/// that a rewrite may use.
pub(super) fn pack_bytes_max(volume_bytes: impl Iterator<Item = u64>) -> u64 {
    let smallest = volume_bytes.filter(|bytes| *bytes > 0).min().unwrap_or(u64::MAX);
    (reserve_bytes(smallest) / 4).clamp(2 * PACK_BYTES_MIN, PACK_BYTES_MAX)
}

/// Files whose content moves to a new pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PackSource {
    Pack(BlobId),
    /// A blob with files of its own, and the revision of its row in the queue.
    Single(BlobId, u64),
}

/// A source with the content that it brings.
pub(super) struct PackCandidate {
    pub(super) source: PackSource,
    bytes: u64,
    members: u32,
    /// Length of its files. It includes copies and parity only after [`PackPolicy::with_code`].
    stored_bytes: u64,
    is_damaged: bool,
    /// `true` if it must be rewritten even alone, and however little it contains.
    is_due: bool,
    /// `true` if it has not got its code yet.
    is_batch: bool,
}

/// The sources of one new pack.
#[derive(Default)]
pub(super) struct PackPlan {
    pub(super) class: Option<VolumeClass>,
    pub(super) sources: Vec<PackSource>,
    /// `true` if a source has garbage that must go, or damage.
    pub(super) is_due: bool,
    /// Length of the files of all sources.
    pub(super) stored_bytes: u64,
    /// The work that the new pack does.
    pub(super) backlog: PackBacklog,
    has_batch: bool,
    bytes: u64,
    members: u32,
}

impl PackSource {
    pub(super) const fn id(self) -> BlobId {
        match self {
            Self::Pack(id) | Self::Single(id, _) => id,
        }
    }
}

impl PackPolicy {
    /// Returns whether a pack must be neither rewritten nor deleted, because its garbage may be objects that the metadata lacks.
    pub(super) fn protects(&self, pack: &Pack) -> bool {
        let is_recent = |since| self.now.distance(since) < ADOPTED_AGE_MIN;
        pack.state == PackState::Adopted && (self.doubts_clock || pack.garbage_since.is_some_and(is_recent))
    }

    /// Returns a pack as a candidate, or `None` if it stays as it is.
    pub(super) fn of_pack(&self, id: BlobId, pack: &Pack) -> Option<PackCandidate> {
        if self.protects(pack) {
            return None;
        }
        let divisor = if self.is_nearly_full { GARBAGE_DIVISOR_WHEN_FULL } else { GARBAGE_DIVISOR };
        let is_urgent = pack.has_erased || self.effort == PackEffort::Everything;
        let is_overdue = |since| is_urgent || self.now.distance(since) >= GARBAGE_AGE_MAX;
        let is_damaged = pack.state == PackState::Damaged;
        let is_due = is_damaged
            || pack.garbage_bytes() * divisor >= pack.bytes
            || pack.garbage_since.is_some_and(is_overdue);
        let is_batch = pack.state == PackState::Batch;
        let is_small = pack.live_bytes < PACK_BYTES_MIN && pack.live_members <= MEMBERS_MAX / 2;
        let (source, bytes, members) = (PackSource::Pack(id), pack.live_bytes, pack.live_members);
        (is_due || self.merges && (is_batch || is_small)).then_some(PackCandidate {
            source,
            bytes,
            members,
            stored_bytes: pack.bytes,
            is_damaged,
            is_due,
            is_batch,
        })
    }

    /// Returns a blob of the queue as a candidate.
    pub(super) fn of_single(&self, blob: BlobId, revision: u64, bytes: u64) -> Option<PackCandidate> {
        let source = PackSource::Single(blob, revision);
        self.merges.then_some(PackCandidate {
            source,
            bytes,
            members: 1,
            stored_bytes: bytes,
            is_damaged: false,
            is_due: false,
            is_batch: false,
        })
    }

    /// Completes a candidate that has this code, or else this number of copies. Without a parity, which may only be missing from
    /// the settings, shards stay: copies would take more space, and could survive fewer lost volumes.
    pub(super) fn with_code(
        &self,
        candidate: PackCandidate,
        code: Option<ErasureCode>,
        copies: usize,
    ) -> Option<PackCandidate> {
        let (files, data) = code.map_or((copies, 1), |code| (code.width(), code.data));
        let stored_bytes = candidate.stored_bytes * files as u64 / u64::from(data);
        (code.is_none() || self.merges || candidate.is_damaged)
            .then_some(PackCandidate { stored_bytes, ..candidate })
    }
}

impl PackPlan {
    pub(super) fn new(class: Option<VolumeClass>) -> Self {
        Self { class, ..Self::default() }
    }

    /// Adds a source. If it does not fit into `bytes_max`, returns the plan so far and begins the next one.
    pub(super) fn add(&mut self, candidate: &PackCandidate, bytes_max: u64) -> Option<Self> {
        let fits =
            self.bytes + candidate.bytes <= bytes_max && self.members + candidate.members <= MEMBERS_MAX;
        let full = (!fits).then(|| std::mem::replace(self, Self::new(self.class)));
        self.sources.push(candidate.source);
        (self.bytes, self.members) = (self.bytes + candidate.bytes, self.members + candidate.members);
        self.stored_bytes += candidate.stored_bytes;
        self.is_due |= candidate.is_due;
        self.has_batch |= candidate.is_batch;
        full.filter(Self::gains)
    }

    /// Returns whether the new pack would be better than its sources.
    fn gains(&self) -> bool {
        self.is_due || self.has_batch || self.sources.len() > 1
    }

    /// Returns the least effort at which a plan that is not full is carried out, or `None` if it never is.
    pub(super) fn effort(&self) -> Option<PackEffort> {
        self.gains().then_some(match (self.is_due, self.bytes >= PACK_BYTES_MIN) {
            (true, _) => PackEffort::Full,
            (false, true) => PackEffort::Waiting,
            (false, false) => PackEffort::Everything,
        })
    }
}

#[cfg(test)]
#[path = "plan_tests.rs"]
mod tests;
