//! Inspection of all shards of a blob, the choice of their volumes, and the end of their repair.

use std::sync::Arc;

use futures_util::future::join_all;

use super::RepairRequest;
use super::Repaired;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::VolumeId;
use crate::local::BlobFiles;
use crate::local::LocalPartFiles;
use crate::local::RepairOutcome;
use crate::local::RepairSummary;
use crate::local::VolumeMap;
use crate::local::VolumeSlot;
use crate::local::copies::CopyState;
use crate::local::open_shards::OpenShards;
use crate::local::parts::names_of;
use crate::local::pool::by_free_space;
use crate::local::scrub::FileVerdict;
use crate::local::shard_reads::ShardSource;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::resources::Throttle;
use crate::sys::failpoint::failpoint;
use crate::volume::PartName;
use crate::volume::PartReader;

/// File of a shard on one volume.
pub(super) struct StoredShard {
    pub(super) slot: Arc<VolumeSlot>,
    pub(super) index: usize,
    /// `None` if no block of the file can be used, or if this repair has written it.
    pub(super) reader: Option<Arc<PartReader>>,
    /// `false` if any damage is known.
    pub(super) is_good: bool,
    /// `true` if this repair has read or written every byte.
    pub(super) is_verified: bool,
}

/// Repair of the shards of one blob.
pub(super) struct ShardRepair<'a, P> {
    pub(super) parts: &'a LocalPartFiles,
    pub(super) blob: BlobId,
    pub(super) code: ErasureCode,
    pub(super) throttle: &'a P,
    members: Arc<VolumeMap>,
    wanted: &'a BlobLocation,
    pub(super) files: Vec<StoredShard>,
    /// Volumes that do not answer. They may have a shard.
    unreachable: Vec<VolumeId>,
    /// Volumes on which a new shard has failed.
    pub(super) refused: Vec<VolumeId>,
    pub(super) progress: RepairSummary,
}

impl<'a, P: Throttle> ShardRepair<'a, P> {
    /// Looks for every shard on every volume.
    pub(super) async fn inspect(
        parts: &'a LocalPartFiles,
        (blob, code): (BlobId, ErasureCode),
        wanted: &'a BlobLocation,
        throttle: &'a P,
    ) -> Self {
        let members = parts.members();
        let look = async |slot: &Arc<VolumeSlot>| {
            let mut files = Vec::new();
            for name in slot.existing(names_of(blob, Some(code))).await.ok()? {
                let reader = match slot.look(name).await {
                    CopyState::Valid(reader) => Some(reader),
                    CopyState::Bad(why) => {
                        tracing::warn!(%name, volume = %slot.id(), why, "a shard is bad");
                        None
                    }
                    CopyState::Missing => continue,
                    CopyState::Unreachable(_) => return None,
                };
                let (slot, index, is_good) = (Arc::clone(slot), name.shard?.index.into(), reader.is_some());
                files.push(StoredShard { slot, index, reader, is_good, is_verified: false });
            }
            Some(files)
        };
        let found = join_all(members.slots().iter().map(look)).await;
        let silent = members.slots().iter().zip(&found).filter(|(_, files)| files.is_none());
        let unreachable = silent.map(|(slot, _)| slot.id()).collect();
        let (files, refused) = (found.into_iter().flatten().flatten().collect(), Vec::new());
        let progress = RepairSummary::unchanged(RepairOutcome::Healthy);
        let mut repair =
            Self { parts, blob, code, throttle, members, wanted, files, unreachable, refused, progress };
        repair.mark_differing_shards();
        repair
    }

    /// Marks shards as bad that describe another blob than most shards.
    fn mark_differing_shards(&mut self) {
        let footer = |file: &StoredShard| Some(file.reader.as_ref()?.blob_tail().ok()?.footer().clone());
        let footers: Vec<_> = self.files.iter().map(footer).collect();
        let count = |footer| footers.iter().flatten().filter(|other| *other == footer).count();
        let most_frequent = footers.iter().flatten().max_by_key(|footer| count(*footer));
        for (file, _) in self.files.iter_mut().zip(&footers).filter(|(_, it)| it.as_ref() != most_frequent) {
            (file.reader, file.is_good) = (None, false);
        }
    }

    pub(super) async fn run(
        mut self,
        request: RepairRequest<'_>,
        row: Option<&BlobLocation>,
    ) -> Result<Repaired, Error> {
        let is_whole = self.strength(|_| true) > usize::from(self.code.parity);
        let visibly_missing = if is_whole { 0 } else { self.members.missing_copies(self.strength(|_| true)) };
        if request.is_suspect || request.queued > visibly_missing {
            self.read_all().await;
        }
        let is_move = request.target.is_some();
        let mut homes = self.homes(is_move);
        // Each round finds a further bad shard or a volume that refuses one, or it writes all shards.
        for _ in 0..self.code.width() + self.members.slots().len() {
            let lacking = (0..).zip(&homes).filter_map(|(index, home)| Some((index, home.clone()?)));
            let is_lacking = |(index, home): &(usize, Arc<VolumeSlot>)| {
                !self.unreachable.contains(&home.id()) && self.good_file(*index, home.id()).is_none()
            };
            let targets: Vec<_> = lacking.filter(is_lacking).collect();
            if targets.is_empty() || !self.create_shards(&targets).await {
                break;
            }
            homes = self.homes(is_move);
        }
        let location = self.location(&homes);
        if self.strength(|_| true) > 0 {
            if Some(&location) != row {
                failpoint!("store::repair::before_location");
                self.parts.commit_location(self.blob, Some(&location)).await?;
            }
            self.remove_surplus(&location).await;
        }
        Ok(self.result(&homes))
    }

    fn good_file(&self, index: usize, volume: VolumeId) -> Option<&StoredShard> {
        self.files.iter().find(|file| file.index == index && file.slot.id() == volume && file.is_good)
    }

    pub(super) const fn name(&self, index: usize) -> PartName {
        PartName::of_shard(self.blob, self.code, index)
    }

    /// Returns the strength of some of the good files.
    pub(super) fn strength(&self, counts: impl Fn(&StoredShard) -> bool) -> usize {
        let good = self.files.iter().filter(|file| file.is_good && counts(file));
        BlobFiles(good.map(|file| (file.slot.id(), self.name(file.index))).collect())
            .strength(Some(self.code))
    }

    /// Returns the volume on which each shard belongs, if there is one. Unless the repair is a move, a shard stays where it is.
    fn homes(&self, is_move: bool) -> Vec<Option<Arc<VolumeSlot>>> {
        let (pool, width) = (self.members.pool(self.wanted.class), self.code.width());
        let wanted =
            (0..width).zip(&self.wanted.volumes).filter_map(|(index, volume)| Some((index, (*volume)?)));
        let is_settled = |(index, volume): &(usize, VolumeId)| {
            self.good_file(*index, *volume).is_some() || self.unreachable.contains(volume)
        };
        let is_open = |(_, volume): &(usize, VolumeId)| !self.refused.contains(volume);
        let holders = self.files.iter().filter(|file| file.is_good).map(|file| (file.index, file.slot.id()));
        let first = wanted.clone().filter(|place| is_settled(place) || (is_move && is_open(place)));
        let mut homes: Vec<Option<Arc<VolumeSlot>>> = vec![None; width];
        let is_unused = |homes: &[Option<Arc<VolumeSlot>>], volume| {
            homes.iter().flatten().all(|home| home.id() != volume)
        };
        for (index, volume) in first.chain(holders).chain(wanted.filter(is_open)) {
            if homes[index].is_none() && is_unused(&homes, volume) {
                homes[index] = pool.slot(volume).cloned();
            }
        }
        let is_spare = |slot: &&Arc<VolumeSlot>| {
            let id = slot.id();
            slot.may_write()
                && is_unused(&homes, id)
                && !self.refused.contains(&id)
                && !self.unreachable.contains(&id)
        };
        let lacking = homes.iter().filter(|home| home.is_none()).count();
        let spares = by_free_space(self.blob, pool.slots.iter().filter(is_spare), lacking);
        // Shards without any good file get the first volumes.
        let mut homeless: Vec<usize> = (0..width).filter(|index| homes[*index].is_none()).collect();
        homeless.sort_by_key(|index| self.files.iter().any(|file| file.index == *index && file.is_good));
        for (index, spare) in homeless.into_iter().zip(spares) {
            homes[index] = Some(Arc::clone(spare));
        }
        homes
    }

    /// Returns where a read finds each shard best: on its home, on another volume, or on a volume that may return.
    fn location(&self, homes: &[Option<Arc<VolumeSlot>>]) -> BlobLocation {
        let volume = |(index, home): (usize, &Option<Arc<VolumeSlot>>)| {
            let home = home.as_ref().map(|home| home.id());
            let holders = self.files.iter().filter(|file| file.index == index);
            let best = holders.max_by_key(|file| (file.is_good, Some(file.slot.id()) == home));
            best.map(|file| file.slot.id()).or(self.wanted.volumes.get(index).copied().flatten())
        };
        BlobLocation { volumes: homes.iter().enumerate().map(volume).collect(), ..self.wanted.clone() }
    }

    /// Opens the best file of each shard as the source of new shards.
    pub(super) async fn open(&self) -> Option<OpenShards> {
        let source = |index: usize| {
            let usable = self
                .files
                .iter()
                .filter(|file| file.index == index && (file.is_good || file.reader.is_some()));
            let best = usable.max_by_key(|file| file.is_good);
            ShardSource::new(
                best.map(|file| Arc::clone(&file.slot)),
                best.and_then(|file| file.reader.clone()),
            )
        };
        self.parts
            .open_shards((self.blob, self.code), (0..self.code.width()).map(source).collect(), &(0..u64::MAX))
            .await
            .ok()
    }

    /// Reads every shard completely, and calculates the parity again.
    async fn read_all(&mut self) {
        let verdicts = join_all(self.files.iter().map(|file| self.verify(file))).await;
        for (file, verdict) in self.files.iter_mut().zip(verdicts) {
            file.is_verified = matches!(verdict, FileVerdict::Good);
            file.is_good &= !matches!(verdict, FileVerdict::Bad(_));
        }
        let Some(mut shards) = self.open().await else { return };
        for file in self.files.iter_mut().filter(|file| file.is_good && file.index >= self.code.needed()) {
            if shards.has_wrong_parity(file.index, self.throttle).await {
                tracing::warn!(blob = %self.blob, volume = %file.slot.id(), "a shard has wrong parity");
                (file.reader, file.is_good) = (None, false);
            }
        }
    }

    async fn verify(&self, file: &StoredShard) -> FileVerdict {
        match file.reader.as_ref().filter(|_| !file.is_verified) {
            Some(reader) => file.slot.verify_all(reader, self.throttle).await.0,
            None if file.is_good => FileVerdict::Good,
            None => FileVerdict::Bad("it cannot be opened".to_owned()),
        }
    }

    /// Deletes each file that is not at `location`, if the file there is known to be good.
    async fn remove_surplus(&mut self, location: &BlobLocation) {
        let (mut removed, mut quarantined) = (0, 0);
        for file in &self.files {
            let kept = location.volumes[file.index].filter(|volume| *volume != file.slot.id());
            let Some(kept) = kept.and_then(|volume| self.good_file(file.index, volume)) else { continue };
            if !matches!(self.verify(kept).await, FileVerdict::Good) {
                continue;
            }
            let name = self.name(file.index);
            match if file.is_good { file.slot.remove(name).await } else { file.slot.quarantine(name).await } {
                Ok(_) if file.is_good => removed += 1,
                Ok(_) => quarantined += 1,
                // The next census finds the file again.
                Err(failure) => {
                    tracing::debug!(%name, volume = %file.slot.id(), %failure, "a surplus shard is left for now")
                }
            }
        }
        self.progress.removed += removed;
        self.progress.quarantined += quarantined;
    }

    fn result(&self, homes: &[Option<Arc<VolumeSlot>>]) -> Repaired {
        let (pool, strength) = (self.members.pool(self.wanted.class), self.strength(|_| true));
        let is_home =
            |index: usize| homes[index].as_ref().is_some_and(|it| self.good_file(index, it.id()).is_some());
        let outcome = match strength {
            0 => RepairOutcome::Lost,
            _ if (0..homes.len()).all(is_home) => RepairOutcome::Healthy,
            _ if strength > usize::from(self.code.parity) => RepairOutcome::Misplaced,
            _ => RepairOutcome::Degraded(self.members.missing_copies(strength)),
        };
        let is_lacking = |index: usize| {
            let volume = self.wanted.volumes.get(index).copied().flatten();
            !self.files.iter().any(|file| file.index == index && file.is_good)
                && volume.is_none_or(|volume| !self.unreachable.contains(&volume))
        };
        let is_stuck =
            outcome == RepairOutcome::Misplaced && pool.parity > 0 && self.code.data > pool.data_shards;
        Repaired {
            summary: RepairSummary { outcome, ..self.progress },
            has_confirmed_damage: (0..homes.len()).any(is_lacking),
            needs_recode: strength > 0 && (self.code.width() > pool.members.len() || is_stuck),
            verified_strength: self.strength(|file| file.is_verified),
        }
    }
}
