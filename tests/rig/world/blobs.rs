//! The copies and shards on the simulated disk: faults that spare the files that a blob needs, and the check after a repair.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::path::Path;

use holdall::base::BlobId;
use holdall::store::VolumeHealth;
use holdall::store::VolumeStatus;
use holdall::sys::disk::Disk as _;

use super::Comparison;
use super::World;
use super::root;
use crate::rig::Outcome;
use crate::rig::Random;
use crate::rig::client::BUCKETS;
use crate::rig::client::KEYS;
use crate::rig::client::ObjectIndex;
use crate::rig::part_files::Inspection;
use crate::rig::part_files::PartFile;
use crate::rig::part_files::Scheme;

/// A fault of one file.
type Harm = fn(&World, &Path, &mut Random);

impl World {
    /// Returns the blobs whose files contain the objects of any bucket.
    pub async fn named(&self) -> Outcome<BTreeSet<BlobId>> {
        let mut named = BTreeSet::new();
        for bucket in 0..BUCKETS.len() {
            if let Some(rig) = self.at(bucket).await? {
                named.extend(rig.named().await?);
            }
        }
        Ok(named)
    }

    /// Returns the schemes of all blobs, which must have exactly their files.
    pub async fn schemes(&self) -> Outcome<BTreeSet<Scheme>> {
        let inspected = self.inspect(&self.named().await?);
        Ok(inspected
            .values()
            .map(|files| files.complete_scheme(self.shape.storage.replicas))
            .collect::<Result<_, _>>()?)
    }

    /// Reads and verifies the files of blobs, even on unavailable volumes.
    fn inspect<'a>(&self, blobs: impl IntoIterator<Item = &'a BlobId>) -> BTreeMap<BlobId, Inspection> {
        let mut files: BTreeMap<_, _> = blobs.into_iter().map(|blob| (*blob, Vec::new())).collect();
        let directories: Vec<_> = (0..self.count()).map(|volume| root(volume).join("blobs")).collect();
        for path in self.disk.paths() {
            let volume = directories.iter().position(|directory| path.starts_with(directory));
            if let Some(file) = volume.and_then(|volume| PartFile::at(volume, path))
                && let Some(of_blob) = files.get_mut(&file.blob)
            {
                of_blob.push(file);
            }
        }
        files
            .into_iter()
            .map(|(blob, files)| (blob, Inspection::of(files, |path| self.disk.bytes(path))))
            .collect()
    }

    /// Returns whether each blob of an object has enough good files on available volumes. After many failures,
    /// the store uses a volume again only after a successful probe, which can take some seconds.
    pub(super) async fn is_readable(&self, (bucket, key): ObjectIndex) -> bool {
        let rig = self.at(bucket).await.unwrap().unwrap();
        let Some(object) = rig.object(KEYS[key]).await.unwrap() else { return true };
        let blobs = rig.containers(rig.blobs_of(&object).await.unwrap()).unwrap();
        let is_avoided =
            |volume: &VolumeStatus| matches!(volume.health, VolumeHealth::Failed | VolumeHealth::Probing);
        let avoided: Vec<_> =
            rig.store.volumes().list().into_iter().filter(is_avoided).map(|volume| volume.id).collect();
        let is_away = |file: &PartFile| {
            self.faulty.contains(&file.volume) || avoided.contains(&rig.volumes[file.volume].id())
        };
        self.inspect(&blobs).values().all(|files| files.survives(is_away))
    }

    /// Runs census, scrub and repair. Afterwards each blob must have exactly its copies or shards, and there must be no
    /// other files.
    pub(super) async fn restore_all(&mut self) -> Outcome<()> {
        let (named, replicas) = (self.named().await?, self.shape.storage.replicas);
        if self.degraded {
            match self.finds_damage_directly {
                true => self.find_damage(&named).await?,
                false => {
                    self.rig().take_census().await?;
                    self.rig().scrub().await?;
                }
            }
            self.repair().await??;
            for blob in &named {
                // Misplaced copies are not in the repair queue.
                self.rig().restore(*blob).await?;
            }
            self.degraded = false;
        }
        self.rig().check_files(&named, replicas, true)?;
        for (blob, files) in self.inspect(&named) {
            let scheme = files.complete_scheme(replicas).map_err(|found| format!("{blob} has {found}"))?;
            self.tally(match (scheme.is_some(), files.is_compressed) {
                (false, false) => "blobs verified as copies",
                (false, true) => "blobs verified as compressed copies",
                (true, false) => "blobs verified as shards",
                (true, true) => "blobs verified as compressed shards",
            });
        }
        Ok(())
    }

    /// Finds damaged and missing files like census and scrub, but without listing all directories.
    async fn find_damage(&self, named: &BTreeSet<BlobId>) -> Outcome<()> {
        for (blob, files) in self.inspect(named) {
            let missing = files.missing(self.shape.storage.replicas);
            if files.is_mixed() {
                self.rig().take_census_of(blob).await?;
            } else if missing > 0 {
                self.rig().file_repair(blob, missing)?;
            }
        }
        Ok(())
    }

    pub(super) async fn lose(&mut self, volume: usize) -> Comparison {
        let inspected = self.inspect(&self.named().await?);
        if inspected.values().all(|files| files.survives(|file| file.volume == volume)) {
            self.tally("volumes lost");
            self.note_fault(volume);
            self.lost.insert(volume);
            self.disk.lose_root(&root(volume));
        }
        Ok(())
    }

    pub(super) async fn rot(&mut self, seed: u64) -> Comparison {
        let mut random = Random(seed | 1);
        let named: Vec<BlobId> = self.named().await?.into_iter().collect();
        if !named.is_empty() {
            self.harm_file(random.one_of(&named), Self::corrupt, &mut random);
        }
        Ok(())
    }

    pub(super) async fn damage(&mut self, (bucket, key): ObjectIndex, harm: Harm) -> Outcome<()> {
        let rig = self.at(bucket).await?.ok_or("no bucket")?;
        let object = rig.object(KEYS[key]).await?.ok_or("no object")?;
        for blob in rig.containers(rig.blobs_of(&object).await?)? {
            self.harm_file(blob, harm, &mut Random(9));
            rig.file_repair(blob, 1)?;
        }
        Ok(())
    }

    /// Harms a random good file of a blob, unless the blob needs it.
    fn harm_file(&mut self, blob: BlobId, harm: Harm, random: &mut Random) {
        let files = &self.inspect([&blob])[&blob];
        let is_spare = |file: &&PartFile| files.survives(|other| other.path == file.path);
        let spare: Vec<&PartFile> = files.good.iter().filter(is_spare).collect();
        if !spare.is_empty() {
            let file = random.one_of(&spare);
            self.degraded = true;
            self.tally(if file.shard.is_some() { "shards damaged" } else { "copies damaged" });
            harm(self, &file.path, random);
        }
    }

    pub(super) fn corrupt(&self, path: &Path, random: &mut Random) {
        self.disk.corrupt(path, |bytes| match random.below(4) {
            0 => bytes.truncate(random.below(bytes.len() as u64) as usize),
            1 => bytes.extend_from_slice(&[0; 80]),
            _ => {
                let at = random.below(bytes.len() as u64) as usize;
                bytes[at] ^= 1 << random.below(8);
            }
        });
    }

    pub(super) fn remove(&self, path: &Path, _: &mut Random) {
        self.disk.remove(path).unwrap();
        self.disk.sync_dir(path.parent().unwrap()).unwrap();
    }
}
