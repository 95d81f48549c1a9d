//! Creates the copies of a new blob, and chooses other volumes if some do not answer or are slow.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;

use super::lag::QuorumTimer;
use super::sink::CopyWrite;
use super::slot::LAG_MAX;
use super::slot::StartedCall;
use super::slot::VolumeFailure;
use super::slot::VolumeSlot;
use super::volume_map::VolumeMap;
use crate::base::BlobId;
use crate::local::NewBlob;
use crate::local::StoredLength;
use crate::resources::Error;
use crate::sys::timer;
use crate::sys::timer::timeout_at;
use crate::volume::DiskOperation;
use crate::volume::PartName;

/// Volume with its answer to the request for a new copy.
type VolumeAnswer = (Arc<VolumeSlot>, Result<CopyWrite, VolumeFailure>);

/// Length of the payload of a new file.
#[derive(Clone, Copy)]
pub(super) struct FileLength {
    /// The length or an estimate of it; `None` if it is unknown.
    pub(super) expected: Option<u64>,
    pub(super) is_exact: bool,
    may_use_reserve: bool,
}

impl FileLength {
    /// Returns the length of a copy of a blob.
    pub(super) fn of_copy(new: &NewBlob) -> Self {
        let (expected, is_exact) = (new.expected_length(), new.stored == StoredLength::Same);
        Self { expected, is_exact, may_use_reserve: new.may_use_reserve }
    }
}

/// Result of waiting for the next volume.
enum CreateAnswer {
    /// A volume created its copy.
    Created(CopyWrite),
    /// A volume did not create its copy.
    Failed,
    /// No volume answered in time.
    TimedOut,
}

/// Phase of the creation, which determines how long it waits.
#[derive(Clone, Copy)]
enum Phase {
    /// Requests go to the volumes in their order. If none answers before `deadline`, the next
    /// volumes get a request as well.
    Preferred { deadline: Instant },
    /// All volumes have a request, but there is no quorum. The creation waits for it without a deadline.
    LastResort,
}

/// Requests for the copies of one blob.
struct CopyRequests {
    blob: BlobId,
    length: FileLength,
    running: FuturesUnordered<BoxFuture<'static, VolumeAnswer>>,
    /// Volumes that have not answered yet, with the times of their requests.
    unanswered: Vec<(Arc<VolumeSlot>, Instant)>,
    timer: QuorumTimer,
    /// Number of volumes whose disk is full.
    full: usize,
    last_failure: Option<VolumeFailure>,
}

/// Volumes that have no request yet, in order. Suspended volumes are used last.
struct Candidates<'a, Order> {
    order: Order,
    suspended: VecDeque<&'a Arc<VolumeSlot>>,
}

impl<'a, Order: Iterator<Item = &'a Arc<VolumeSlot>>> Candidates<'a, Order> {
    /// Removes and returns up to `wanted` volumes. Suspended volumes are only included if there would be
    /// fewer than `needed` without them.
    fn take(&mut self, wanted: usize, needed: usize) -> Vec<&'a Arc<VolumeSlot>> {
        let mut taken = Vec::with_capacity(wanted);
        while taken.len() < wanted
            && let Some(slot) = self.order.next()
        {
            match slot.lag().admit_write(timer::now()) {
                true => taken.push(slot),
                false => self.suspended.push_back(slot),
            }
        }
        let lacking = needed.saturating_sub(taken.len()).min(self.suspended.len());
        taken.extend(self.suspended.drain(..lacking));
        taken
    }
}

/// Creates the copies of a blob on the first volumes of `order` that accept one. If a volume does not
/// answer within [`LAG_MAX`], or within its time after the quorum, the next volume gets a request as well. If
/// there is no other volume, the blob has fewer copies, but at least a quorum. With a parity, full volumes are no reason for
/// fewer copies, because no repair could add the others.
pub(super) async fn create(
    members: &VolumeMap,
    order: impl Iterator<Item = &Arc<VolumeSlot>>,
    blob: BlobId,
    length: FileLength,
) -> Result<Vec<CopyWrite>, Error> {
    let (replicas, quorum) = (members.replicas(), members.quorum());
    let order = order.filter(|slot| slot.may_write());
    let mut candidates = Candidates { order, suspended: VecDeque::new() };
    let mut requests = CopyRequests::new(blob, length);
    candidates.take(replicas, quorum).into_iter().for_each(|slot| requests.start(slot));
    let mut copies = Vec::with_capacity(replicas);
    let mut phase = Phase::Preferred { deadline: timer::now() + LAG_MAX };
    while copies.len() < replicas && !requests.running.is_empty() {
        match requests.next(phase).await {
            CreateAnswer::Created(copy) => copies.push(copy),
            CreateAnswer::Failed => {
                let needed = usize::from(copies.len() + requests.unanswered.len() < quorum);
                candidates.take(1, needed).into_iter().for_each(|slot| requests.start(slot));
            }
            CreateAnswer::TimedOut => {
                let spare = candidates.take(replicas - copies.len(), quorum.saturating_sub(copies.len()));
                phase = match spare.is_empty() {
                    true if copies.len() >= quorum => break,
                    true => Phase::LastResort,
                    false => Phase::Preferred { deadline: timer::now() + LAG_MAX },
                };
                requests.timer.restart_wait(timer::now());
                spare.into_iter().for_each(|slot| requests.start(slot));
            }
        }
        if copies.len() >= quorum {
            if matches!(phase, Phase::LastResort) {
                break;
            }
            requests.timer.record_quorum(timer::now());
        }
    }
    let lacks_room = members.rules().parity > 0 && requests.full > 0 && requests.unanswered.is_empty();
    match copies.len() >= quorum {
        true if lacks_room && copies.len() < replicas => Err(Error::NoSpace),
        true => {
            requests.abandon();
            Ok(copies)
        }
        false => Err(requests.error(copies.len(), quorum)),
    }
}

impl CopyRequests {
    fn new(blob: BlobId, length: FileLength) -> Self {
        Self {
            blob,
            length,
            running: FuturesUnordered::new(),
            unanswered: Vec::new(),
            timer: QuorumTimer::new(timer::now()),
            full: 0,
            last_failure: None,
        }
    }

    /// Sends a request to a volume.
    fn start(&mut self, slot: &Arc<VolumeSlot>) {
        let started = start_file(slot, self.blob.into(), self.length);
        self.unanswered.push((Arc::clone(slot), timer::now()));
        let slot = Arc::clone(slot);
        self.running.push(Box::pin(async move {
            let created = match started {
                Ok(call) => slot.finish_call(call).await,
                Err(failure) => Err(failure),
            };
            (slot, created)
        }));
    }

    /// Waits for the next answer. At least one request must be running.
    async fn next(&mut self, phase: Phase) -> CreateAnswer {
        let answer = match phase {
            Phase::Preferred { deadline } => {
                let after_quorum = self.timer.deadline(self.unanswered.iter().map(|(slot, _)| slot.lag()));
                let deadline = after_quorum.map_or(deadline, |after_quorum| deadline.min(after_quorum));
                timeout_at(deadline, self.running.next()).await.unwrap_or(None)
            }
            Phase::LastResort => self.running.next().await,
        };
        let Some((slot, created)) = answer else { return CreateAnswer::TimedOut };
        self.unanswered.retain(|(unanswered, _)| unanswered.id() != slot.id());
        match created {
            Ok(copy) => CreateAnswer::Created(copy),
            Err(failure) => {
                tracing::warn!(blob = %self.blob, volume = %slot.id(), %failure, "a volume takes no new part");
                self.full += usize::from(failure.is_no_space());
                self.last_failure = Some(failure);
                CreateAnswer::Failed
            }
        }
    }

    /// Gives up the requests that have no answer yet, and records the volumes that were too slow.
    fn abandon(self) {
        // This cancels the requests that have not begun. The threads of the volumes delete the copies of the
        // others.
        drop(self.running);
        for (slot, since) in self.unanswered {
            let max_wait = self.timer.max_wait(slot.lag()).unwrap_or(LAG_MAX);
            if timer::since(since) >= max_wait {
                slot.record_abandoned(DiskOperation::Write, since);
            }
        }
    }

    /// Returns the error for a blob with too few copies.
    fn error(self, created: usize, quorum: usize) -> Error {
        match self.last_failure {
            // With enough free space there would be a quorum.
            _ if created + self.full >= quorum => Error::NoSpace,
            Some(failure) => Error::unavailable(failure.to_string()),
            None => Error::unavailable("too few volumes answer"),
        }
    }
}

/// Starts to create a file on a thread of the volume.
pub(super) fn start_file(
    slot: &Arc<VolumeSlot>,
    name: PartName,
    FileLength { expected, is_exact, may_use_reserve }: FileLength,
) -> Result<StartedCall<CopyWrite>, VolumeFailure> {
    let volume = slot.volume().ok_or(VolumeFailure::Absent)?;
    let copy_slot = Arc::clone(slot);
    slot.start_call(DiskOperation::Write, move || {
        if let Some(length) = expected.filter(|_| may_use_reserve) {
            return Ok(CopyWrite::new(copy_slot, volume.create_in_reserve(name, length)?));
        }
        // Nothing is preallocated for an estimate, so a nearly full volume would fail only during the upload.
        if let Some(estimate) = expected.filter(|_| !is_exact) {
            volume.check_free_space(&volume.path(name), estimate)?;
        }
        Ok(CopyWrite::new(copy_slot, volume.create_file(name, expected.filter(|_| is_exact))?))
    })
}
