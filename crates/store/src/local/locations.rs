//! Finds the files of a blob: by its location row, or by listing its directory on every volume.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures_util::future::join_all;

use super::LocalPartFiles;
use super::VolumeMap;
use super::slot::VolumeFailure;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::meta::CommitError;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::volume::PartName;

/// Files of one blob on all volumes that answered.
#[derive(Default)]
pub struct BlobFiles(pub Vec<(VolumeId, PartName)>);

impl BlobFiles {
    /// Returns the volumes with a copy, or with shards of this code. Each volume and each shard counts once.
    pub fn holders(&self, code: Option<ErasureCode>) -> Vec<VolumeId> {
        let (mut holders, mut indexes) = (Vec::new(), 0_u32);
        for (volume, name) in self.0.iter().filter(|(_, name)| name.code() == code) {
            let bit = name.shard.map_or(0, |shard| 1 << shard.index);
            if indexes & bit == 0 && !holders.contains(volume) {
                indexes |= bit;
                holders.push(*volume);
            }
        }
        holders
    }

    /// Returns the number of copies that would survive as many lost volumes as the files of this code; 0 if they are too
    /// few to read the blob.
    pub fn strength(&self, code: Option<ErasureCode>) -> usize {
        (self.holders(code).len() + 1).saturating_sub(code.map_or(1, ErasureCode::needed))
    }

    /// Returns the codes of the files, `None` for copies. There are several after an interrupted recoding. The first is
    /// `recorded` if it can be read, and the others follow by their strength.
    pub(crate) fn codes(&self, recorded: Option<ErasureCode>) -> Vec<Option<ErasureCode>> {
        let codes: BTreeSet<_> = self.0.iter().map(|(_, name)| name.code()).collect();
        let mut codes: Vec<_> = codes.into_iter().collect();
        codes.sort_by_key(|code| {
            Reverse((*code == recorded && self.strength(*code) > 0, self.strength(*code)))
        });
        codes
    }

    /// Returns the code with the greatest strength, or `None` if that is of copies.
    pub fn strongest_code(&self) -> Option<ErasureCode> {
        self.codes(None).into_iter().max_by_key(|code| self.strength(*code)).flatten()
    }

    /// Returns the location of the files of one code.
    pub fn location(&self, code: Option<ErasureCode>, class: Option<VolumeClass>) -> BlobLocation {
        let holder =
            |name: PartName| self.0.iter().find(|(_, other)| *other == name).map(|(volume, _)| *volume);
        let volumes = match code.zip(self.0.first()) {
            Some((code, (_, any))) => {
                (0..code.width()).map(|index| holder(PartName::of_shard(any.blob, code, index))).collect()
            }
            None => self.holders(None).into_iter().map(Some).collect(),
        };
        BlobLocation { code, class, volumes }
    }
}

/// Returns the volume and the name of each file of a blob at a location.
pub(crate) fn files_at(location: &BlobLocation, blob: BlobId) -> impl Iterator<Item = (VolumeId, PartName)> {
    let name = move |index| location.code.map_or(blob.into(), |code| PartName::of_shard(blob, code, index));
    location.volumes.iter().enumerate().filter_map(move |(index, volume)| Some(((*volume)?, name(index))))
}

impl LocalPartFiles {
    /// Reads the location of a blob. `None` for copies that follow the ring.
    pub(crate) async fn location(&self, blob: BlobId) -> Result<Option<BlobLocation>, Error> {
        let Some(metadata) = self.metadata.as_ref().filter(|_| self.has_locations.load(Ordering::Acquire))
        else {
            return Ok(None);
        };
        let row = Box::pin(metadata.get::<BlobLocation>(&keys::location(blob))).await?;
        Ok(row.map(|row| row.record).filter(|location| location.code.is_none_or(ErasureCode::is_valid)))
    }

    /// Adds the location of a blob to a transaction. `None` deletes it.
    pub(crate) fn put_location(
        &self,
        transaction: &mut Transaction,
        blob: BlobId,
        location: Option<&BlobLocation>,
    ) {
        if let Some(location) = location {
            self.has_locations.store(true, Ordering::Release);
            transaction.put(keys::location(blob), location);
        } else if self.has_locations.load(Ordering::Acquire) {
            transaction.delete(keys::location(blob));
        }
    }

    /// Commits the location of a blob. The caller must have locked the blob.
    pub(super) async fn commit_location(
        &self,
        blob: BlobId,
        location: Option<&BlobLocation>,
    ) -> Result<(), Error> {
        let metadata =
            self.metadata.as_ref().ok_or_else(|| Error::internal("locate", "there are no volumes"))?;
        let mut transaction = Transaction::new();
        self.put_location(&mut transaction, blob, location);
        let conclude = |committed| match committed {
            Ok(_) => Ok(()),
            Err(CommitError::Overloaded) => Err(Error::Overloaded),
            Err(error) => Err(Error::unavailable(error.to_string())),
        };
        metadata.commit(transaction, conclude).await
    }
}

impl VolumeMap {
    /// Lists the files of a blob. This reads a directory of each volume, so it is only for blobs whose location is wrong.
    pub(super) async fn list_blob(&self, blob: BlobId) -> BlobFiles {
        let listings = self.slots().iter().map(|slot| slot.files_of(blob)).collect();
        self.collect_files(listings).await
    }

    /// Looks for these files on every volume.
    pub(super) async fn find(&self, names: &[PartName]) -> BlobFiles {
        let listings = self.slots().iter().map(|slot| slot.existing(names.to_vec())).collect();
        self.collect_files(listings).await
    }

    /// Awaits one listing for each volume. With an async closure, the compiler could not prove that reads are `Send`.
    async fn collect_files(
        &self,
        listings: Vec<impl Future<Output = Result<Vec<PartName>, VolumeFailure>>>,
    ) -> BlobFiles {
        let listings = join_all(listings).await;
        let of_volume = |(slot, names): (&Arc<VolumeSlot>, Result<Vec<PartName>, _>)| {
            let volume = slot.id();
            names.unwrap_or_default().into_iter().map(move |name| (volume, name))
        };
        BlobFiles(self.slots().iter().zip(listings).flat_map(of_volume).collect())
    }
}
