//! Part files on local volumes, and the memory for reading and writing them.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use parking_lot::RwLock;

use super::create::create;
use super::open_part::OpenPart;
use super::sink::Sink;
use super::slot::VolumeFailure;
use super::slot::VolumeSlot;
use super::volume_map::VolumeMap;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::store::Error;
use crate::store::Settings;
use crate::store::blobs::upload_buffers::UploadBuffers;
use crate::store::volumes::membership::DiscoveredVolumes;
use crate::sys::metrics::Metrics;
use crate::volume::BufferPool;
use crate::volume::DiskOperation;

/// Maximum length of a read from the page cache on the calling thread. It is short enough that other requests
/// on this thread do not wait long, and long enough that the client does not receive many small pieces.
pub(in crate::store) const AT_ONCE_BYTES: usize = 256 << 10;

/// Number of free buffers for reads from the page cache that are kept. A download returns its buffer before
/// it takes the next one, so a few are enough.
const PAGE_CACHE_BUFFERS: usize = 16;

/// Part files on the volumes of this machine.
pub(in crate::store) struct LocalPartFiles {
    members: RwLock<Arc<VolumeMap>>,
    /// Buffers of uploads and repairs.
    pub(super) buffers: Arc<UploadBuffers>,
    /// Buffers for data from the page cache that is sent to a client.
    page_cache_buffers: Arc<BufferPool>,
    metrics: Arc<Metrics>,
}

impl LocalPartFiles {
    /// Creates the slots and the ring of the volumes that were discovered. Fails if the operator chose more
    /// copies than there are volumes.
    pub(in crate::store) fn new(
        discovered: &DiscoveredVolumes,
        settings: &Settings,
        buffers: Arc<UploadBuffers>,
        metrics: Arc<Metrics>,
    ) -> Result<Self, Error> {
        let volumes = discovered.roster.belonging().count();
        if settings.replicas == 0 || (discovered.is_fixed && settings.replicas > volumes) {
            return Err(Error::internal(
                "open",
                format!("{} copies on {volumes} volumes", settings.replicas),
            ));
        }
        let mut slots = Vec::new();
        for member in discovered.roster.belonging() {
            let present = discovered.present.iter().find(|volume| volume.id() == member.volume);
            let slot = match present {
                Some(volume) => VolumeSlot::present(Arc::clone(volume)),
                None => VolumeSlot::absent(member.volume, member.path.clone()),
            };
            if let Some(volume) = present {
                let space = volume.space().map_err(|error| Error::unavailable(error.to_string()))?;
                slot.free_space().update(space);
            }
            slots.push(Arc::new(slot));
        }
        let roster = Arc::new(discovered.roster.clone());
        let members = VolumeMap::new(slots, roster, settings.replicas, &HashSet::new());
        Ok(Self {
            members: RwLock::new(Arc::new(members)),
            buffers,
            page_cache_buffers: BufferPool::new(AT_ONCE_BYTES, PAGE_CACHE_BUFFERS),
            metrics,
        })
    }

    /// Replaces the snapshot of the volumes for new requests.
    pub(in crate::store) fn set_members(&self, members: VolumeMap) {
        *self.members.write() = Arc::new(members);
    }

    /// Returns the current snapshot of the volumes. An operation that needs the same ring throughout must
    /// call this only once.
    pub(in crate::store) fn members(&self) -> Arc<VolumeMap> {
        Arc::clone(&self.members.read())
    }

    /// Returns the metrics that count faults.
    #[cfg(test)]
    pub(in crate::store) fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// Lists up to `limit` part files of a volume after `after`, in the order of their ids.
    pub(in crate::store) async fn list(
        &self,
        volume: VolumeId,
        after: Option<BlobId>,
        limit: usize,
    ) -> Result<Vec<BlobId>, Error> {
        let members = self.members();
        let Some(slot) = members.slot(volume) else { return Ok(Vec::new()) };
        slot.call(move |volume| volume.list(after, limit)).await.map_err(unavailable)
    }

    /// Returns the modification time of a part file on a volume, or `None` if there is none.
    pub(in crate::store) async fn written(
        &self,
        volume: VolumeId,
        blob: BlobId,
    ) -> Result<Option<Timestamp>, Error> {
        let members = self.members();
        let Some(slot) = members.slot(volume) else { return Ok(None) };
        let stat = slot.call(move |volume| volume.stat(blob)).await.map_err(unavailable)?;
        Ok(stat.map(|stat| stat.modified))
    }

    pub(in crate::store) async fn create(&self, blob: BlobId, length: Option<u64>) -> Result<Sink, Error> {
        let members = self.members();
        let copies = create(&members, blob, length).await?;
        Ok(Sink::new(blob, copies, members.replicas(), Arc::clone(&self.metrics)))
    }

    pub(in crate::store) async fn open(&self, blob: BlobId) -> Result<Option<OpenPart>, Error> {
        OpenPart::open(blob, self.members().candidates(blob), Arc::clone(&self.metrics)).await
    }

    pub(in crate::store) fn read_at_once(&self, part: &mut OpenPart, range: Range<u64>) -> Option<Bytes> {
        part.read_at_once(&range, self.page_cache_buffers.take())
    }

    pub(in crate::store) async fn remove(&self, blob: BlobId) -> Result<(), Error> {
        let remove = |slot: &Arc<VolumeSlot>| {
            let slot = Arc::clone(slot);
            async move { slot.call_for(DiskOperation::Write, move |volume| volume.remove(blob)).await }
        };
        let members = self.members();
        let mut removals: FuturesUnordered<_> = members.slots().iter().map(remove).collect();
        let mut failed = None;
        while let Some(removed) = removals.next().await {
            failed = failed.or(removed.err());
        }
        failed.map_or(Ok(()), |failure| Err(unavailable(failure)))
    }

    /// Deletes every copy in the background. The sweep deletes the copies for which this fails.
    pub(in crate::store) fn remove_later(&self, blob: BlobId) {
        for slot in self.members().slots() {
            let Some(volume) = slot.volume() else { continue };
            let started = slot.pool.start(move || volume.remove(blob));
            if let Err(error) = started {
                tracing::debug!(%blob, %error, "left to the sweep");
            }
        }
    }

    pub(in crate::store) fn replicas(&self) -> usize {
        self.members().replicas()
    }

    /// Checks a majority of the volumes with metadata. Absent volumes count as free: if their votes are missing, the
    /// commit fails. The free space may be some seconds old.
    pub(in crate::store) fn has_room_for_rows(&self) -> bool {
        let members = self.members();
        let (mut voters, mut with_space) = (0, 0);
        for slot in members.voters() {
            slot.refresh_free_space();
            voters += 1;
            with_space += usize::from(slot.volume().is_none() || slot.free_space().has_reserve());
        }
        voters == 0 || with_space > voters / 2
    }

    pub(in crate::store) fn check_ready(&self) -> Result<(), Error> {
        let members = self.members();
        let (answering, quorum) =
            (members.slots().iter().filter(|slot| slot.may_write()).count(), members.quorum());
        match answering >= quorum {
            true => Ok(()),
            false => Err(Error::unavailable(format!(
                "a write needs {quorum} volumes, but only {answering} respond"
            ))),
        }
    }
}

fn unavailable(failure: VolumeFailure) -> Error {
    Error::unavailable(failure.to_string())
}
