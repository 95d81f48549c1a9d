//! Part files on local volumes, and the memory for reading and writing them.

use std::collections::BTreeSet;
use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use futures_util::future::join_all;
use parking_lot::RwLock;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::Semaphore;

use super::create::FileLength;
use super::create::create;
use super::create_shards::CodeLimits;
use super::create_shards::create_shards;
use super::files_at;
use super::locations::BlobFiles;
use super::metadata::LocalMetadata;
use super::packs::has_pack_rows;
use super::pool::VolumePool;
use super::pool::by_free_space;
use super::shard_reads::HedgeBudget;
use super::sink::CopyWrite;
use super::sink::PlacedFiles;
use super::sink::Sink;
use super::slot::VolumeFailure;
use super::slot::VolumeSlot;
use super::volume_map::PlacementRules;
use super::volume_map::VolumeMap;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::Timestamp;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::base::VolumeRole;
use crate::local::NewBlob;
use crate::local::membership::DiscoveredVolumes;
use crate::meta::keys;
use crate::meta::records::Empty;
use crate::resources::Error;
use crate::resources::Settings;
use crate::resources::upload_buffers::UploadBuffers;
use crate::sys::machine;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::volume::BLOCK_BYTES;
use crate::volume::BufferPool;
use crate::volume::CELL_BLOCKS_MAX;
use crate::volume::PartName;
use crate::volume::ShardEncoder;

/// Maximum length of a read from the page cache on the calling thread. It is short enough that other requests
/// on this thread do not wait long, and long enough that the client does not receive many small pieces.
pub(crate) const AT_ONCE_BYTES: usize = 256 << 10;

/// Number of free buffers for reads from the page cache that are kept. A download returns its buffer before
/// it takes the next one, so a few are enough.
const PAGE_CACHE_BUFFERS: usize = 16;

/// Number of file descriptors below which no read keeps several shards open. Above it, they can use a quarter.
const SPARE_FILES_FROM: u64 = 512;

/// Part files on the volumes of this machine.
pub(crate) struct LocalPartFiles {
    members: RwLock<Arc<VolumeMap>>,
    /// Buffers of uploads and repairs.
    pub(super) buffers: Arc<UploadBuffers>,
    /// Buffers for data from the page cache that is sent to a client.
    pub(super) page_cache_buffers: Arc<BufferPool>,
    /// Metadata with the locations of blobs; `None` with shared engines.
    pub(super) metadata: Option<LocalMetadata>,
    /// `true` if there may be a location row. Until then, reads and deletions do not look for one.
    pub(super) has_locations: AtomicBool,
    /// The same for the rows about packs.
    pub(super) has_packs: AtomicBool,
    pub(super) hedges: Arc<HedgeBudget>,
    /// One permit for each file descriptor that reads can use to keep more than one shard open.
    pub(crate) spare_files: Arc<Semaphore>,
    pub(super) metrics: Arc<Metrics>,
}

impl LocalPartFiles {
    /// Creates the slots and the ring of the volumes that were discovered. Fails if the operator chose more
    /// copies than there are volumes.
    pub(crate) fn new(
        discovered: &DiscoveredVolumes,
        settings: &Settings,
        metadata: Option<LocalMetadata>,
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
        let (mut rules, mut has_locations, mut has_packs) = (PlacementRules::default(), false, false);
        rules.replicas_max = settings.replicas;
        if let Some(rows) = metadata.as_ref().map(LocalMetadata::store) {
            has_locations = !rows.scan::<Empty>(&keys::locations(), None, 1)?.is_empty();
            has_packs = has_pack_rows(rows)?;
        }
        let members = VolumeMap::new(slots, roster, Arc::new(rules), &HashSet::new());
        let spare_files = machine::open_files_max().saturating_sub(SPARE_FILES_FROM) / 4;
        Ok(Self {
            members: RwLock::new(Arc::new(members)),
            buffers,
            // The members of a pack do not begin with a block.
            page_cache_buffers: BufferPool::new(AT_ONCE_BYTES + BLOCK_BYTES, PAGE_CACHE_BUFFERS),
            metadata,
            has_locations: has_locations.into(),
            has_packs: has_packs.into(),
            hedges: Arc::default(),
            spare_files: Arc::new(Semaphore::new(spare_files.min(1 << 20) as usize)),
            metrics,
        })
    }

    /// Replaces the snapshot of the volumes for new requests.
    pub(crate) fn set_members(&self, members: VolumeMap) {
        *self.members.write() = Arc::new(members);
    }

    /// Returns the current snapshot of the volumes. An operation that needs the same ring throughout must
    /// call this only once.
    pub(crate) fn members(&self) -> Arc<VolumeMap> {
        Arc::clone(&self.members.read())
    }

    /// Returns the metrics that count faults.
    #[cfg(test)]
    pub(crate) fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// Lists up to `limit` part files of a volume after `after`, in the order of their ids.
    pub(crate) async fn list(
        &self,
        volume: VolumeId,
        after: Option<BlobId>,
        limit: usize,
    ) -> Result<Vec<BlobId>, Error> {
        let members = self.members();
        let Some(slot) = members.slot(volume) else { return Ok(Vec::new()) };
        slot.call(move |volume| volume.list(after, limit)).await.map_err(unavailable)
    }

    /// Lists the part files of a volume whose ids begin with this byte, in order.
    pub(crate) async fn list_directory(&self, volume: VolumeId, first: u8) -> Result<Vec<PartName>, Error> {
        let members = self.members();
        let Some(slot) = members.slot(volume) else { return Ok(Vec::new()) };
        slot.list_files(first).await.map_err(unavailable)
    }

    /// Returns the modification time of a file on a volume, or `None` if it is not there.
    pub(crate) async fn written(&self, volume: VolumeId, name: PartName) -> Result<Option<Timestamp>, Error> {
        let members = self.members();
        let Some(slot) = members.slot(volume) else { return Ok(None) };
        let stat = slot.call(move |volume| volume.stat_file(name)).await.map_err(unavailable)?;
        Ok(stat.map(|stat| stat.modified))
    }

    pub(crate) async fn create(&self, blob: BlobId, new: NewBlob) -> Result<Sink, Error> {
        let members = self.members();
        let pool = members.pool(new.class);
        let full_code = pool.full_code_for(&new);
        if let Some(full_code) = full_code
            && let Some(sink) = Box::pin(self.create_coded(pool, blob, &new, full_code)).await
        {
            return Ok(sink);
        }
        self.create_copies(&members, blob, &new, full_code.is_some()).await
    }

    /// Creates shards. Long cells need memory for their parity throughout the upload. Without that memory, a stripe is no
    /// longer than a buffer, so that slow clients hold little.
    async fn create_coded(
        &self,
        pool: &VolumePool,
        blob: BlobId,
        new: &NewBlob,
        full: ErasureCode,
    ) -> Option<Sink> {
        let short_cell = CELL_BLOCKS_MAX / full.data;
        let loan = (full.cell_blocks > short_cell).then(|| self.buffers.borrow(full.parity.into())).flatten();
        let cell_blocks_max = if loan.is_some() { CELL_BLOCKS_MAX } else { short_cell };
        let now = timer::now();
        let usable =
            pool.slots.iter().filter(|slot| slot.may_write() && slot.lag().admit_write(now)).collect();
        let (code, files) =
            create_shards((pool, usable), blob, new, CodeLimits { cell_blocks_max, ..CodeLimits::ANY })
                .await?;
        Some(self.sink_of_shards(blob, (code, files), (pool.class, code.data < full.data), loan))
    }

    /// Returns the writer of shards that were just created.
    pub(super) fn sink_of_shards(
        &self,
        blob: BlobId,
        (code, files): (ErasureCode, Vec<CopyWrite>),
        (class, is_narrow): (Option<VolumeClass>, bool),
        _loan: Option<OwnedSemaphorePermit>,
    ) -> Sink {
        let encoder = Some(ShardEncoder::new(code, self.buffers.pool()));
        let placed = PlacedFiles { class, code: Some(code), encoder, _loan, is_narrow };
        Sink::new(blob, (files, code.width()), Some(placed), Arc::clone(&self.metrics))
    }

    /// Creates copies: on the ring if that fills the volumes together, and otherwise by free space.
    pub(super) async fn create_copies(
        &self,
        members: &VolumeMap,
        blob: BlobId,
        new: &NewBlob,
        is_narrow: bool,
    ) -> Result<Sink, Error> {
        let (pool, replicas) = (members.pool(new.class), members.replicas());
        let needs_location = is_narrow || pool.class.is_some() || members.records_all_copies();
        let uses_ring = !needs_location && (pool.slots.len() <= replicas || pool.is_evenly_free());
        let order = match uses_ring {
            true => members.order(blob).collect(),
            false => by_free_space(blob, pool.slots.iter(), replicas),
        };
        for slot in order.iter().take(if uses_ring { 0 } else { replicas }) {
            slot.free_space().reserve(new.expected_length().unwrap_or(0));
        }
        let copies = create(members, order.into_iter(), blob, FileLength::of_copy(new)).await?;
        let placed = PlacedFiles { class: pool.class, code: None, encoder: None, _loan: None, is_narrow };
        Ok(Sink::new(blob, (copies, replicas), (!uses_ring).then_some(placed), Arc::clone(&self.metrics)))
    }

    /// Deletes a blob. The sweep deletes shards that are not at its location.
    pub(crate) async fn remove(&self, blob: BlobId) -> Result<(), Error> {
        let members = self.members();
        let files = match self.location(blob).await?.filter(|location| location.code.is_some()) {
            Some(location) => files_at(&location, blob).collect(),
            None => members.slots().iter().map(|slot| (slot.id(), blob.into())).collect(),
        };
        members.remove_files(BlobFiles(files)).await
    }

    /// Returns whether a volume lists a file of a blob.
    pub(crate) async fn lists_files_of(&self, blob: BlobId) -> bool {
        !self.members().list_blob(blob).await.0.is_empty()
    }

    /// Deletes all files of a blob that the volumes list, also those that its location does not name.
    pub(crate) async fn remove_listed(&self, blob: BlobId) -> Result<(), Error> {
        let members = self.members();
        members.remove_files(members.list_blob(blob).await).await
    }

    /// Deletes the files of a blob on all volumes, as far as they have one of these codes.
    pub(crate) async fn remove_orphan(&self, blob: BlobId, found: &[PartName]) -> Result<(), Error> {
        let codes: BTreeSet<_> = found.iter().map(|name| name.code()).collect();
        let names: Vec<_> = codes.into_iter().flat_map(|code| names_of(blob, code)).collect();
        let members = self.members();
        members.remove_files(members.find(&names).await).await
    }

    /// Deletes every copy, or every shard of a code, in the background. The sweep deletes the files for which this fails.
    pub(crate) fn remove_later(&self, blob: BlobId, code: Option<ErasureCode>) {
        for slot in self.members().slots() {
            let Some(volume) = slot.volume() else { continue };
            let remove = move || {
                names_of(blob, code).into_iter().try_for_each(|name| volume.remove_file(name).map(drop))
            };
            if let Err(error) = slot.pool.start(remove) {
                tracing::debug!(%blob, %error, "left to the sweep");
            }
        }
    }

    pub(crate) fn replicas(&self) -> usize {
        self.members().replicas()
    }

    /// Returns whether a majority of the volumes with metadata has a multiple of its reserve free. Absent volumes count as free:
    /// if their votes are missing, the commit fails. The free space may be some seconds old.
    pub(crate) fn has_reserves(&self, count: u64) -> bool {
        let members = self.members();
        let (mut voters, mut with_space) = (0, 0);
        for slot in members.voters() {
            slot.refresh_free_space();
            voters += 1;
            with_space += usize::from(slot.volume().is_none() || slot.free_space().has_reserves(count));
        }
        voters == 0 || with_space > voters / 2
    }

    pub(crate) fn check_ready(&self) -> Result<(), Error> {
        let members = self.members();
        let has_files =
            |slot: &&Arc<VolumeSlot>| members.roster().label(slot.id()).role != VolumeRole::Metadata;
        let answering = members.slots().iter().filter(has_files).filter(|slot| slot.may_write()).count();
        let quorum = members.quorum();
        match answering >= quorum {
            true => Ok(()),
            false => Err(Error::unavailable(format!(
                "a write needs {quorum} volumes, but only {answering} respond"
            ))),
        }
    }
}

impl VolumeMap {
    /// Deletes files, as far as their volumes still belong to the deployment.
    pub(super) async fn remove_files(&self, files: BlobFiles) -> Result<(), Error> {
        let removals = files.0.into_iter().filter_map(|(volume, name)| Some(self.slot(volume)?.remove(name)));
        join_all(removals).await.into_iter().try_for_each(|removed| removed.map(drop)).map_err(unavailable)
    }
}

/// Returns the name of a copy, or the names of all shards of a code.
pub(super) fn names_of(blob: BlobId, code: Option<ErasureCode>) -> Vec<PartName> {
    match code {
        Some(code) => (0..code.width()).map(|index| PartName::of_shard(blob, code, index)).collect(),
        None => vec![blob.into()],
    }
}

fn unavailable(failure: VolumeFailure) -> Error {
    Error::unavailable(failure.to_string())
}
