//! Writes a blob to all its volumes at the same time.
//!
//! Each write has an offset, so the volumes do not wait for each other. If a write to one copy fails, this
//! copy is given up. If fewer copies than the quorum are left, the upload fails. When the quorum has
//! answered, the other volumes get a limited time, which depends on their recent results (`lag`). Copies that
//! are not written by then are given up too.
//!
//! Shards are written in the same way. Their quorum is one more than the data shards, so that it survives one more loss, as two
//! of three copies do.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::sync::OwnedSemaphorePermit;

use super::lag::LagTracker;
use super::lag::QuorumTimer;
use super::slot::StartedCall;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::resources::upload_buffers::SharedBuffer;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::timer::timeout_at;
use crate::volume;
use crate::volume::AlignedBuffer;
use crate::volume::DiskOperation;
use crate::volume::PartWriter;
use crate::volume::ShardEncoder;
use crate::volume::ShardWrite;
use crate::volume::Tail;

/// Time that a late shard has in addition to that of a late copy. Its repair reads several volumes.
const SHARD_PATIENCE: Duration = Duration::from_secs(2);

/// Copy or shard that is being written to one volume. If it is dropped before it is complete, its file is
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
        let (writer, since) = (Some(Arc::new(writer)), timer::now());
        Self { slot, writer, state: WriteState::Done, since, was_late: false }
    }

    pub(super) fn volume(&self) -> VolumeId {
        self.slot.id()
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

/// Writer of a blob, with one file on each of its volumes.
pub(crate) struct Sink {
    id: BlobId,
    /// The copies, or all shards in order.
    copies: Vec<CopyWrite>,
    /// Number of files that the blob should have.
    replicas: usize,
    /// `None` for copies that follow the ring.
    placed: Option<Box<PlacedFiles>>,
    metrics: Arc<Metrics>,
}

/// Properties of a blob that needs a location row.
pub(super) struct PlacedFiles {
    pub(super) class: Option<VolumeClass>,
    /// Code of the shards; `None` for copies.
    pub(super) code: Option<ErasureCode>,
    /// `None` for copies, and after the last byte.
    pub(super) encoder: Option<ShardEncoder>,
    /// Memory for the parity of long cells.
    pub(super) _loan: Option<OwnedSemaphorePermit>,
    pub(super) is_narrow: bool,
}

/// Result of writing a blob.
#[derive(Default)]
pub(crate) struct Written {
    /// Number of missing copies or shards.
    pub(crate) missing: usize,
    /// `None` for copies that follow the ring, and in a part store.
    pub(crate) location: Option<Box<BlobLocation>>,
    /// `true` if the blob has fewer data shards than it should, because volumes were away or full.
    pub(crate) is_narrow: bool,
}

/// Running writes of one buffer, each with the index of its file. There is none for a file whose volume did
/// not accept the write. If this is dropped, writes that have not begun are cancelled and release the buffer.
pub(crate) struct Writes {
    started: Vec<(usize, Arc<VolumeSlot>, StartedCall<()>)>,
    /// One bit for each shard that has no bytes of the buffer.
    idle: u16,
    operation: DiskOperation,
    /// Part of the memory budget that the buffer uses.
    _permit: Option<Arc<OwnedSemaphorePermit>>,
}

/// Buffer whose pieces several threads write.
struct BufferOwner(Arc<AlignedBuffer>);

impl AsRef<[u8]> for BufferOwner {
    fn as_ref(&self) -> &[u8] {
        self.0.bytes()
    }
}

impl Sink {
    pub(super) fn new(
        id: BlobId,
        (copies, replicas): (Vec<CopyWrite>, usize),
        placed: Option<PlacedFiles>,
        metrics: Arc<Metrics>,
    ) -> Self {
        Self { id, copies, replicas, placed: placed.map(Box::new), metrics }
    }

    /// Starts an operation on every file that was not given up. `work_for` gets the index of each file in order, and returns
    /// `None` if there is nothing to write to it.
    fn start<W: FnOnce(&PartWriter) -> Result<(), volume::Error> + Send + 'static>(
        &self,
        operation: DiskOperation,
        mut work_for: impl FnMut(usize) -> Option<W>,
    ) -> Writes {
        let (mut started, mut idle) = (Vec::with_capacity(self.copies.len()), 0);
        for (index, copy) in self.copies.iter().enumerate() {
            match (work_for(index), copy.writer.clone()) {
                (_, None) => {}
                (None, Some(_)) => idle |= 1 << index,
                (Some(work), Some(writer)) => {
                    let call = copy.slot.start_call(operation, move || work(&writer));
                    started.extend(call.ok().map(|call| (index, Arc::clone(&copy.slot), call)));
                }
            }
        }
        Writes { started, idle, operation, _permit: None }
    }

    /// Returns the code of the shards, or `None` for copies.
    pub(crate) fn code(&self) -> Option<ErasureCode> {
        self.placed.as_ref()?.code
    }

    /// Returns whether the blob gets all its files, and as many data shards as it should.
    pub(super) fn is_complete(&self) -> bool {
        self.copies.len() == self.replicas && !self.placed.as_ref().is_some_and(|placed| placed.is_narrow)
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

    fn quorum(&self) -> usize {
        self.code().map_or(self.replicas / 2 + 1, |code| code.needed() + 1)
    }

    pub(crate) fn id(&self) -> BlobId {
        self.id
    }

    pub(crate) fn write(&mut self, buffer: SharedBuffer, offset: u64) -> Writes {
        let (memory, permit) = buffer.into_parts();
        let Some(encoder) = self.placed.as_mut().and_then(|placed| placed.encoder.as_mut()) else {
            let write =
                |memory: Arc<AlignedBuffer>| move |writer: &PartWriter| writer.write_at(&memory, offset);
            let writes = self.start(DiskOperation::Write, |_| Some(write(Arc::clone(&memory))));
            return Writes { _permit: Some(permit), ..writes };
        };
        // Without any write, all shards are given up.
        let Some(mut pieces) = encoder.add(&Bytes::from_owner(BufferOwner(memory)), offset) else {
            return Writes { started: Vec::new(), idle: 0, operation: DiskOperation::Write, _permit: None };
        };
        let writes = self.start(DiskOperation::Write, |index| {
            let own: Vec<ShardWrite> = pieces.extract_if(.., |piece| piece.index == index).collect();
            (!own.is_empty()).then_some(move |writer: &PartWriter| {
                own.iter().try_for_each(|piece| writer.write_bytes(&piece.bytes, piece.offset))
            })
        });
        Writes { _permit: Some(permit), ..writes }
    }

    /// Waits for writes, and gives up the files that failed or are late. Returns an error if fewer files
    /// than the quorum are left.
    pub(crate) async fn settle(&mut self, writes: Writes) -> Result<(), Error> {
        let quorum = self.quorum();
        let Writes { started, idle, operation, _permit } = writes;
        for (index, copy) in self.copies.iter_mut().enumerate() {
            let is_idle = idle != 0 && idle >> index & 1 == 1;
            copy.state = if is_idle { WriteState::Done } else { WriteState::Failed };
        }
        let patience = if self.code().is_some() { SHARD_PATIENCE } else { Duration::ZERO };
        for (index, _, write) in &started {
            let copy = &mut self.copies[*index];
            (copy.state, copy.since) = (WriteState::Running, write.since());
        }
        // If the quorum needs every copy, there is nothing to compare a volume with, so its delay is not
        // recorded.
        let is_comparable = started.len() > quorum;
        let mut timer = QuorumTimer::new(timer::now());
        let results = started
            .into_iter()
            .map(|(index, slot, write)| async move { (index, slot.finish_call(write).await) });
        let mut running: FuturesUnordered<_> = results.collect();
        let mut full = 0;
        loop {
            if self.done() >= quorum {
                timer.record_quorum(timer::now());
            }
            let deadline = timer.deadline(self.unanswered()).map(|deadline| deadline + patience);
            let next = match deadline {
                None => running.next().await,
                Some(deadline) => timeout_at(deadline, running.next()).await.unwrap_or(None),
            };
            let Some((index, result)) = next else { break };
            let (copy, now) = (&mut self.copies[index], timer::now());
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
            done if done >= quorum => Ok(()),
            // The quorum failed only because disks are full.
            done if done + full >= quorum => Err(Error::NoSpace),
            done => Err(Error::unavailable(format!("{done} of {} files could be written", self.replicas))),
        }
    }

    pub(crate) async fn finish(mut self, tail: Tail) -> Result<Written, Error> {
        let code = self.code();
        let finish = |tail: Arc<Tail>| move |writer: &PartWriter| writer.finish(&tail);
        let writes = match self.placed.as_mut().and_then(|placed| placed.encoder.take()) {
            Some(encoder) => {
                let tails =
                    encoder.finish(tail).ok_or_else(|| Error::internal("encode", "the payload has a gap"))?;
                let mut tails = tails.into_iter().map(Arc::new);
                self.start(DiskOperation::Sync, |_| tails.next().map(finish))
            }
            None => {
                let tail = Arc::new(tail);
                self.start(DiskOperation::Sync, |_| Some(finish(Arc::clone(&tail))))
            }
        };
        self.settle(writes).await?;
        let volume = |index: usize| self.copies.get(index).map(CopyWrite::volume);
        let volumes = || (0..self.replicas).map(volume).collect();
        let placed = self.placed.as_deref();
        let location =
            placed.map(|placed| Box::new(BlobLocation { code, class: placed.class, volumes: volumes() }));
        let is_narrow = placed.is_some_and(|placed| placed.is_narrow);
        Ok(Written { missing: self.replicas - self.done(), location, is_narrow })
    }
}
