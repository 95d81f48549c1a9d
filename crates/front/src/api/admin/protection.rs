//! The documents about the protection of the data and the usable space, as `docs/openapi.json` describes them.

use serde::Deserialize;
use serde::Serialize;

use super::health::count;
use crate::config::PARITY_MAX;
use crate::store;
use crate::store::DamagedPart;
use crate::store::PoolStatus;
use crate::store::Store;
use crate::store::VolumeClass;
use crate::store::VolumeLabel;
use crate::store::VolumeRole;
use crate::store::VolumeState;
use crate::store::capacity;
use crate::sys::disk::StorageHazard;

/// A parity is worth its advice if it adds more than this part to the usable space: one twentieth.
const GAIN_DIVISOR: u64 = 20;

/// A pool with less room is full. Uploads fail before the last byte is used, and many clients send parts of this size.
const FREE_BYTES_MIN: u64 = 8 << 20;

/// Advice for an operator whose server stores shards, and was started without a parity.
pub const PARITY_REMEDY: &str =
    "restart the server with --parity; to go back to copies instead, run `holdall job start recode`";

/// First words of the reason for a drain that does not go on. The command that waits for the drain looks for them.
pub const STALLED_DRAIN: &str = "files cannot be moved from the draining volume";

/// Advice while a volume is absent or has failed.
const VOLUME_REMEDY: &str =
    "if a disk is permanently lost, run `holdall volume replace OLD NEW` (docs/guides/volumes.md)";

/// Protection and space of a deployment on volumes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProtectionReport {
    /// The smaller one of the two tolerances; null before the first census.
    pub(crate) tolerance: Option<u64>,
    /// Further volumes that may fail without loss of data; null before the first census.
    pub data_tolerance: Option<u64>,
    /// Further volumes that may fail while commits go on.
    pub metadata_tolerance: u64,
    /// The reason why one event can take more volumes than that.
    #[serde(default)]
    pub hazard: Option<StorageHazard>,
    /// Class of the volumes that a commit waits for; null if too few volumes have a class.
    pub commits_wait_for: Option<String>,
    pub pools: Vec<PoolReport>,
    pub blobs_by_scheme: Vec<SchemeCount>,
    /// Complete blobs with a lower parity than the settings ask for.
    pub(crate) weaker_blobs: u64,
    /// Blobs that wait for the job `recode`; 10,000 also if there are more.
    pub recode_queued: u64,
    /// Small blobs that wait for a merged pack.
    #[serde(default)]
    pub pack_queued: u64,
    /// Deleted content that packs still contain, without parity.
    #[serde(default)]
    pub pack_garbage_bytes: u64,
    /// The first objects that cannot be read now. Only the root user gets them.
    pub lost_objects: Vec<DamagedPart>,
    /// Facts that an operator should know, and that endanger no data.
    pub notices: Vec<String>,
}

/// Number of blobs that are stored in one way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SchemeCount {
    /// `copies`, or the numbers of data and parity shards, such as `4+2`.
    pub scheme: String,
    pub blobs: u64,
}

/// Volumes over which the copies or shards of a blob are spread.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolReport {
    /// Null while all volumes form one pool.
    pub class: Option<String>,
    pub volumes: u64,
    /// Data shards of a large blob; 1 for copies.
    pub data_shards: u8,
    /// Parity shards, or one less than the number of copies.
    pub parity: u8,
    /// Content that fits on the empty volumes.
    pub usable_bytes: u64,
    /// Content that still fits.
    pub free_bytes: u64,
    /// The result of shards in place of the copies; null if they gain nothing.
    pub with_parity: Option<ParityGain>,
}

/// Shards that survive as many failures as the present copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ParityGain {
    pub data_shards: u8,
    pub(crate) usable_bytes: u64,
}

impl From<PoolStatus> for PoolReport {
    fn from(pool: PoolStatus) -> Self {
        let PoolStatus { class, volumes, data_shards, parity, usable_bytes, free_bytes, sizes } = pool;
        Self {
            class: class.map(|class| class.name().to_owned()),
            volumes: volumes as u64,
            data_shards,
            parity,
            usable_bytes,
            free_bytes,
            with_parity: gain(&sizes, parity).filter(|_| data_shards == 1),
        }
    }
}

impl PoolReport {
    /// Describes empty volumes with copies. `sizes` are their bytes for part files.
    pub fn of_copies(sizes: &[u64], copies: usize) -> Self {
        let parity = u8::try_from(copies.min(sizes.len()).saturating_sub(1)).unwrap_or(u8::MAX);
        let usable_bytes = capacity::usable_bytes(sizes, 1, parity);
        Self {
            class: None,
            volumes: sizes.len() as u64,
            data_shards: 1,
            parity,
            usable_bytes,
            free_bytes: usable_bytes,
            with_parity: gain(sizes, parity),
        }
    }

    /// Returns the form of large blobs, such as `3 copies` or `4+2 shards`.
    pub fn scheme(&self) -> String {
        match self.data_shards {
            0 | 1 => count(u64::from(self.parity) + 1, "copy", "copies"),
            data_shards => format!("{data_shards}+{} shards", self.parity),
        }
    }

    /// Describes the scheme and the space in one line. `size` formats a number of bytes.
    pub fn summary(&self, size: fn(u64) -> String) -> String {
        let class = self.class.as_ref().map(|class| format!("{class}: ")).unwrap_or_default();
        let (usable, free) = (size(self.usable_bytes), size(self.free_bytes));
        let volumes = count(self.volumes, "volume", "volumes");
        format!("{class}{usable} usable, {free} free, with {} on {volumes}", self.scheme())
    }

    /// Says what a parity would gain, if it gains something.
    pub fn advice(&self, size: fn(u64) -> String) -> Option<String> {
        let (ParityGain { data_shards, usable_bytes }, parity) = (self.with_parity?, self.parity);
        let class = self.class.as_ref().map(|class| format!("{class} ")).unwrap_or_default();
        Some(format!(
            "with --parity {parity} ({data_shards}+{parity} shards), the {class}volumes would hold {} instead of {}, and as many \
             could fail (docs/guides/erasure-coding.md)",
            size(usable_bytes),
            size(self.usable_bytes)
        ))
    }
}

/// Compares `parity + 1` copies with the best shards of this parity.
fn gain(sizes: &[u64], parity: u8) -> Option<ParityGain> {
    if !(1..=PARITY_MAX).contains(&parity) {
        return None;
    }
    let data_shards = capacity::best_data_shards(sizes, parity);
    let (copies, shards) =
        (capacity::usable_bytes(sizes, 1, parity), capacity::usable_bytes(sizes, data_shards, parity));
    (shards.saturating_sub(copies) > copies / GAIN_DIVISOR)
        .then_some(ParityGain { data_shards, usable_bytes: shards })
}

impl ProtectionReport {
    /// Collects the report of a store on volumes.
    pub(super) async fn of(store: &Store, redundancy: &store::Redundancy) -> Result<Self, store::Error> {
        let protection = store.maintenance().protection(redundancy).await?;
        let (volumes, pools) = (store.volumes().list(), store.volumes().pools());
        let label = |volume: &store::VolumeStatus| store.volumes().label(volume.id);
        let voters =
            volumes.iter().filter(|volume| volume.metadata.as_ref().is_some_and(|replica| replica.voter));
        let voters: Vec<_> = voters.map(|volume| (label(volume).class, volume.health.is_usable())).collect();
        let active = volumes.iter().filter(|volume| volume.state == VolumeState::Active);
        let labels: Vec<VolumeLabel> = active.map(label).collect();
        let notice = idle_classes(&labels, redundancy.replicas).filter(|_| pools.len() == 1);
        let data_tolerance = protection.data_tolerance.map(|volumes| volumes as u64);
        let metadata_tolerance = protection.metadata_tolerance as u64;
        let lowered = lowered_parity(&protection.blobs_by_scheme, store.volumes().parity());
        let remedy =
            volumes.iter().any(|volume| !volume.health.is_usable()).then(|| VOLUME_REMEDY.to_owned());
        let (schemes, packs) = (protection.blobs_by_scheme.into_iter(), store.maintenance().pack_backlog());
        Ok(Self {
            tolerance: data_tolerance.map(|data| data.min(metadata_tolerance)),
            data_tolerance,
            metadata_tolerance,
            hazard: StorageHazard::among(&store.volumes().media()),
            commits_wait_for: commit_class(&voters).map(|class| class.name().to_owned()),
            pools: pools.into_iter().map(PoolReport::from).collect(),
            blobs_by_scheme: schemes.map(|(scheme, blobs)| SchemeCount { scheme, blobs }).collect(),
            weaker_blobs: protection.weaker_blobs,
            recode_queued: protection.recode_queued,
            pack_queued: packs.waiting_blobs,
            pack_garbage_bytes: packs.garbage_bytes,
            lost_objects: once_by_name(protection.lost_objects),
            notices: notice.into_iter().chain(lowered).chain(remedy).collect(),
        })
    }

    /// Returns a reason for the status if the data volumes of a pool are full.
    pub(super) fn full_pool(&self) -> Option<String> {
        let pool =
            self.pools.iter().find(|pool| pool.usable_bytes > 0 && pool.free_bytes < FREE_BYTES_MIN)?;
        let class = pool.class.as_deref().unwrap_or("data");
        Some(format!(
            "the {class} volumes that answer are full, so large uploads fail; delete objects, or add a volume"
        ))
    }

    /// Returns the number of blobs with shards at the last census.
    pub fn blobs_with_shards(&self) -> u64 {
        self.blobs_by_scheme.iter().filter(|group| group.scheme != "copies").map(|group| group.blobs).sum()
    }
}

/// Sorts objects by their names. An object with several lost parts stays once.
fn once_by_name(mut objects: Vec<DamagedPart>) -> Vec<DamagedPart> {
    let name = |it: &DamagedPart| (it.bucket.clone(), it.key.clone(), it.version.clone(), it.upload.clone());
    objects.sort_by_cached_key(name);
    objects.dedup_by_key(|object| name(object));
    objects
}

/// Returns the class that decides how long a commit takes: it waits for the fastest majority of the voters. Each voter has its
/// class, and `true` if it answers.
fn commit_class(voters: &[(Option<VolumeClass>, bool)]) -> Option<VolumeClass> {
    let majority = voters.len() / 2 + 1;
    let answering = |class| voters.iter().filter(|voter| **voter == (class, true)).count();
    let (ssd, hdd, unknown) =
        (answering(Some(VolumeClass::Ssd)), answering(Some(VolumeClass::Hdd)), answering(None));
    if ssd >= majority {
        return Some(VolumeClass::Ssd);
    }
    (ssd + unknown < majority && hdd > 0).then_some(VolumeClass::Hdd)
}

/// Returns a notice if stored shards have a higher parity than new ones get. A mistyped option would lower the protection unnoticed.
fn lowered_parity(blobs_by_scheme: &[(String, u64)], parity: u8) -> Option<String> {
    let parities =
        blobs_by_scheme.iter().filter_map(|(scheme, _)| scheme.split_once('+')?.1.parse::<u8>().ok());
    let stored = parities.max().filter(|stored| (1..*stored).contains(&parity))?;
    Some(format!(
        "stored shards have a parity of {stored}, but new data gets only {parity}: is --parity as you intend?"
    ))
}

/// Returns a notice if there are data volumes of both kinds, and one kind has too few for a pool of its own.
fn idle_classes(labels: &[VolumeLabel], needed: usize) -> Option<String> {
    let data = || labels.iter().filter(|label| label.role != VolumeRole::Metadata);
    let hdd = data().filter(|label| label.class == Some(VolumeClass::Hdd)).count();
    let others = data().count() - hdd;
    (1..needed).contains(&hdd.min(others)).then(|| {
        format!(
            "the classes have no effect yet, and all volumes form one pool: they need {needed} data volumes of the class hdd and \
             {needed} others, and there are {hdd} and {others}"
        )
    })
}

#[cfg(test)]
#[path = "protection_tests.rs"]
mod tests;
