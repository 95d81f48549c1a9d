//! The recode queue, and the recoding of one blob. The volumes convert its files.
//!
//! A row of the queue says that a blob may be stored differently than the settings ask for: it was written while volumes
//! were away, its storage class has changed, or it has more shards than there are volumes.

use std::sync::atomic::Ordering;

use crate::base::BlobId;
use crate::base::VolumeClass;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::ParsedKey;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::meta::records::PartEntry;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::RecodeOutcome;
use crate::store::Throttle;

/// References read at once.
const BATCH: usize = 256;

/// Adds all blobs of an object with these parts to the recode queue.
pub(in crate::store) fn enqueue_recodes(
    transaction: &mut Transaction,
    object: &records::Object,
    parts: &[PartEntry],
) {
    if let Layout::Blob(blob) = object.body.layout {
        transaction.put_empty(keys::recode(blob));
    }
    for part in parts {
        if let PartBody::Blob(blob) = part.body {
            transaction.put_empty(keys::recode(blob));
        }
    }
}

impl BlobMaintenance<'_> {
    /// Returns up to `limit` rows of the recode queue after `after`.
    #[doc(hidden)]
    pub async fn recodes(
        self,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<Empty>)>, Error> {
        self.store.metadata.scan(keys::recodes(), after, limit).await
    }

    /// Adds a blob to the recode queue.
    #[doc(hidden)]
    pub async fn enqueue_recode(self, blob: BlobId) -> Result<(), Error> {
        match self.store.metadata.get::<Empty>(&keys::recode(blob)).await? {
            Some(_) => Ok(()),
            None => self.store.put_row(keys::recode(blob), &Empty).await,
        }
    }

    /// Converts a blob to the code and the class that the settings ask for. Returns whether it was converted.
    ///
    /// # Errors
    /// The blob cannot be read, too few volumes accept it, or metadata cannot be read or written. It stays as it is then.
    pub async fn recode_blob<P: Throttle>(self, blob: BlobId, throttle: &P) -> Result<bool, Error> {
        match self.recode(blob, throttle).await? {
            RecodeOutcome::Converted(_) => Ok(true),
            RecodeOutcome::Unchanged => Ok(false),
            RecodeOutcome::LacksVolumes => Err(Error::unavailable("too few volumes can be written")),
            RecodeOutcome::Locked => Err(Error::unavailable("another job works on the blob")),
        }
    }

    /// The same with the reason why a blob must wait. Unless it must, its row in the queue is deleted.
    #[doc(hidden)]
    pub async fn recode<P: Throttle>(self, blob: BlobId, throttle: &P) -> Result<RecodeOutcome, Error> {
        let Some(_lock) = self.store.guards.blob_locks.try_lock(blob) else {
            return Ok(RecodeOutcome::Locked);
        };
        let row = self.store.metadata.get::<Empty>(&keys::recode(blob)).await?;
        let outcome = self.convert(blob, throttle).await;
        match outcome {
            Ok(RecodeOutcome::Converted(bytes)) => {
                self.store.metrics.recoded_blobs.inc();
                self.store.metrics.recoded_bytes.inc_by(bytes);
            }
            Err(Error::Damaged { .. }) => self.store.blobs().damage_report().enqueue_repair(blob, 1).await,
            _ => {}
        }
        if let (Ok(RecodeOutcome::Converted(_) | RecodeOutcome::Unchanged), Some(row)) = (&outcome, row) {
            self.store.delete_row(keys::recode(blob), Some(row.revision)).await?;
        }
        outcome
    }

    /// Converts a blob that the caller has locked. A small one then waits for a pack.
    async fn convert<P: Throttle>(self, blob: BlobId, throttle: &P) -> Result<RecodeOutcome, Error> {
        let (volumes, epoch) = (&self.store.local_volumes, self.store.read_epoch());
        if let Some(place) = volumes.packed(blob).await? {
            return self.recode_member(blob, (&place, epoch), self.wanted_class(blob).await?).await;
        }
        if !self.needs_files(blob).await? {
            return Ok(RecodeOutcome::Unchanged);
        }
        let outcome = volumes.recode(blob, self.wanted_class(blob).await?, throttle).await?;
        if outcome != RecodeOutcome::LacksVolumes {
            self.queue_for_pack(blob).await?;
        }
        Ok(outcome)
    }

    /// Returns up to `limit` referenced blobs and packs after `after`, in order.
    #[doc(hidden)]
    pub async fn recodable_page(self, after: Option<BlobId>, limit: usize) -> Result<Vec<BlobId>, Error> {
        let mut blobs = self.referenced_blob_page(after, limit).await?;
        let rows = self
            .store
            .metadata
            .scan::<Empty>(SystemRow::Pack.row(), after.map(keys::packs::pack), limit)
            .await?;
        // Beyond the last referenced blob of this page, there may be others before the next pack.
        let (last, packs) =
            (blobs.last().copied(), rows.iter().filter_map(|(key, _)| keys::blob_of_system_row(key)));
        blobs.extend(packs.filter(|pack| last.is_none_or(|last| *pack < last)));
        blobs.sort_unstable();
        blobs.truncate(limit);
        Ok(blobs)
    }

    /// Makes the rebalance job count all files again.
    #[doc(hidden)]
    pub fn request_census(self) {
        self.store.inspection.needs_census.store(true, Ordering::Relaxed);
    }

    /// Returns whether a census was requested, or a volume has lost directories, since the last call.
    #[doc(hidden)]
    pub fn take_census_request(self) -> bool {
        let members = self.store.local_volumes.members();
        let losses = members.slots().iter().filter_map(|slot| slot.volume()).filter(|it| it.take_new_loss());
        (losses.count() > 0) | self.store.inspection.needs_census.swap(false, Ordering::Relaxed)
    }

    /// Returns the fastest class that an object of a blob asks for. A part of an open upload keeps its class.
    async fn wanted_class(self, blob: BlobId) -> Result<Option<VolumeClass>, Error> {
        if !self.store.has_classes() {
            return Ok(None);
        }
        let (mut wanted, mut after) = (None, None);
        loop {
            let references = self.store.metadata.scan::<Empty>(keys::blobrefs(blob), after, BATCH).await?;
            for (reference, _) in &references {
                let Some(ParsedKey::BlobRef(_, owner)) = reference.parse() else { continue };
                let Some(object) = self.object_of_owner(&owner).await? else { continue };
                wanted = Some(self.store.volume_class(&object.head.storage_class));
                if wanted == Some(VolumeClass::Ssd) {
                    return Ok(wanted);
                }
            }
            let Some((last, _)) = references.into_iter().last() else { break };
            after = Some(last);
        }
        Ok(wanted.or(self.store.local_volumes.location(blob).await?.and_then(|location| location.class)))
    }
}
