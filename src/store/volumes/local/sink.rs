//! Writes a blob to all its volumes at the same time.
//!
//! Each write has an offset, so the volumes do not wait for each other. If a write to one copy fails, this
//! copy is given up. If fewer copies than the quorum are left, the upload fails. When the quorum has
//! answered, the other volumes get a limited time, which depends on their recent results (`lag`). Copies that
//! are not written by then are given up too.

use std::sync::Arc;
use std::time::Instant;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout_at;

use super::lag::LagTracker;
use super::lag::QuorumTimer;
use super::slot::StartedCall;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::store::Error;
use crate::store::blobs::upload_buffers::SharedBuffer;
use crate::sys::metrics::Metrics;
use crate::volume;
use crate::volume::DiskOperation;
use crate::volume::PartWriter;
use crate::volume::Tail;

/// Copy of a blob that is being written to one volume. If it is dropped before it is complete, its file is
/// deleted.
pub(super) struct CopyWrite {
    slot: Arc<VolumeSlot>,
    /// `None` after the copy was given up.
    writer: Option<Arc<PartWriter>>,
    state: WriteState,
    /// Time when the last write was queued.
    since: Instant,
    /// `true` if the previous write was late.
    was_late: bool,
}

/// State of the last write to a copy.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WriteState {
    /// The volume has not answered yet.
    Running,
    /// The write is complete.
    Done,
    /// The volume returned an error, or did not accept the write.
    Failed,
    /// The volume did not answer in the time that it had after the quorum.
    Late,
}

impl CopyWrite {
    pub(super) fn new(slot: Arc<VolumeSlot>, writer: PartWriter) -> Self {
        let (writer, since) = (Some(Arc::new(writer)), Instant::now());
        Self { slot, writer, state: WriteState::Done, since, was_late: false }
    }

    /// Records whether the volume was late with its last write. A sync always counts. A late buffer only
    /// counts if the buffer before it was late too, because one late buffer among hundreds is normal on any
    /// disk.
    fn record_delay(&mut self, operation: DiskOperation, is_late: bool) {
        if operation == DiskOperation::Sync || (is_late && self.was_late) {
            self.slot.record_write(is_late, self.since);
        }
        self.was_late = is_late;
    }

    /// Gives up the copy after its last write failed or was late. Returns `false` if it was given up before.
    fn give_up(&mut self, operation: DiskOperation) -> bool {
        let is_first = self.close();
        if is_first && self.state == WriteState::Late {
            self.slot.record_abandoned(operation, self.since);
        }
        is_first
    }

    /// Closes the file on a thread of the volume, because its disk may hang. An incomplete file is deleted.
    /// Returns `false` if the file was closed before.
    fn close(&mut self) -> bool {
        let Some(writer) = self.writer.take() else { return false };
        if self.slot.pool.is_full() {
            // The file stays as an orphan, which the sweep deletes.
            writer.leave();
        }
        let _ = self.slot.pool.start(move || drop(writer));
        true
    }
}

impl Drop for CopyWrite {
    fn drop(&mut self) {
        self.close();
    }
}

/// Writer of a blob, with one copy on each of its volumes.
pub(in crate::store) struct Sink {
    id: BlobId,
    copies: Vec<CopyWrite>,
    replicas: usize,
    metrics: Arc<Metrics>,
}

/// Running writes of one buffer, each with the index of its copy. There is none for a copy whose volume did
/// not accept the write. If this is dropped, writes that have not begun are cancelled and release the buffer.
pub(in crate::store) struct Writes {
    started: Vec<(usize, Arc<VolumeSlot>, StartedCall<()>)>,
    operation: DiskOperation,
    /// Part of the memory budget that the buffer uses.
    _permit: Option<Arc<OwnedSemaphorePermit>>,
}

impl Sink {
    pub(super) fn new(id: BlobId, copies: Vec<CopyWrite>, replicas: usize, metrics: Arc<Metrics>) -> Self {
        Self { id, copies, replicas, metrics }
    }

    /// Starts an operation on every copy that was not given up.
    fn start(
        &self,
        operation: DiskOperation,
        work: impl Fn(&PartWriter) -> Result<(), volume::Error> + Send + Clone + 'static,
    ) -> Vec<(usize, Arc<VolumeSlot>, StartedCall<()>)> {
        let mut started = Vec::with_capacity(self.copies.len());
        for (index, copy) in self.copies.iter().enumerate() {
            let Some(writer) = copy.writer.clone() else { continue };
            let work = work.clone();
            if let Ok(call) = copy.slot.start_call(operation, move || work(&writer)) {
                started.push((index, Arc::clone(&copy.slot), call));
            }
        }
        started
    }

    /// Returns the lag of each volume that has not answered yet.
    fn unanswered(&self) -> impl Iterator<Item = &LagTracker> {
        let running = self.copies.iter().filter(|copy| copy.state == WriteState::Running);
        running.map(|copy| copy.slot.lag())
    }

    /// Returns the number of copies whose last write is complete.
    fn done(&self) -> usize {
        self.copies.iter().filter(|copy| copy.state == WriteState::Done).count()
    }

    const fn quorum(&self) -> usize {
        self.replicas / 2 + 1
    }

    pub(in crate::store) fn id(&self) -> BlobId {
        self.id
    }

    pub(in crate::store) fn write(&mut self, buffer: SharedBuffer, offset: u64) -> Writes {
        let (memory, permit) = buffer.into_parts();
        let started = self.start(DiskOperation::Write, move |writer| writer.write_at(&memory, offset));
        Writes { started, operation: DiskOperation::Write, _permit: Some(permit) }
    }

    /// Waits for writes, and gives up the copies that failed or are late. Returns an error if fewer copies
    /// than the quorum are left.
    pub(in crate::store) async fn settle(&mut self, writes: Writes) -> Result<(), Error> {
        let Writes { started, operation, _permit } = writes;
        self.copies.iter_mut().for_each(|copy| copy.state = WriteState::Failed);
        for (index, _, write) in &started {
            let copy = &mut self.copies[*index];
            (copy.state, copy.since) = (WriteState::Running, write.since());
        }
        // If the quorum needs every copy, there is nothing to compare a volume with, so its delay is not
        // recorded.
        let is_comparable = started.len() > self.quorum();
        let mut timer = QuorumTimer::new(Instant::now());
        let results = started
            .into_iter()
            .map(|(index, slot, write)| async move { (index, slot.finish_call(write).await) });
        let mut running: FuturesUnordered<_> = results.collect();
        let mut full = 0;
        loop {
            let deadline = timer.deadline(self.unanswered());
            let next = match deadline {
                None => running.next().await,
                Some(deadline) => timeout_at(deadline.into(), running.next()).await.unwrap_or(None),
            };
            let Some((index, result)) = next else { break };
            let (copy, now) = (&mut self.copies[index], Instant::now());
            match result {
                Ok(()) => {
                    copy.state = WriteState::Done;
                    if is_comparable {
                        copy.record_delay(operation, timer.is_late(now));
                    }
                }
                Err(error) => {
                    copy.state = WriteState::Failed;
                    full += usize::from(error.is_no_space());
                    tracing::warn!(blob = %self.id, %error, "a copy was dropped from a write");
                }
            }
            if self.done() >= self.quorum() {
                timer.record_quorum(now);
            }
        }
        // The calls must end before the copies are given up. Otherwise this thread could close a file.
        drop(running);
        for copy in self.copies.iter_mut().filter(|copy| copy.state != WriteState::Done) {
            if copy.state == WriteState::Running {
                copy.state = WriteState::Late;
            }
            self.metrics.copies_dropped.inc_by(u64::from(copy.give_up(operation)));
        }
        match self.done() {
            done if done >= self.quorum() => Ok(()),
            // The quorum failed only because disks are full.
            done if done + full >= self.quorum() => Err(Error::NoSpace),
            done => Err(Error::unavailable(format!("{done} of {} copies could be written", self.replicas))),
        }
    }

    pub(in crate::store) async fn finish(mut self, tail: Tail) -> Result<usize, Error> {
        let tail = Arc::new(tail);
        let started = self.start(DiskOperation::Sync, move |writer| writer.finish(&tail));
        self.settle(Writes { started, operation: DiskOperation::Sync, _permit: None }).await?;
        Ok(self.replicas - self.done())
    }
}
