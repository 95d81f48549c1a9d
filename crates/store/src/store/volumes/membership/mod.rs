//! Membership of volumes: the states of a volume in the deployment, and all changes of them.
//!
//! ```text
//!              add                     drain                     remove
//!   new disk ───────▶ Active ◀───────────────────▶ Draining ───────────────▶ Removed (final, stays in the roster)
//!                       │           undrain                                     ▲
//!                       └──── replace: another volume takes its points ─────────┘
//! ```
//!
//! Invariants:
//! - A change is in the rosters of a majority of the volumes before it takes effect. Then new requests use a
//!   new [`VolumeMap`], and subscribers of [`Volumes::changes`] are notified.
//! - Nothing is written to a path unless its identity file names the volume that belongs there.
//! - There is only one change or check of the volumes at a time. They run on threads of their own.
//!
//! `server` provides the volumes that it discovered. `admin` and `jobs` call the methods of [`Volumes`]. The
//! code of the changes is synchronous.
//!
//! [`VolumeMap`]: super::local::VolumeMap

mod change;
mod checks;
mod error;
mod labels;
mod metadata;
mod status;
mod watch;

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch as channel;

use super::local::LocalPartFiles;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::base::VolumeLabel;
use crate::meta::MetadataStore;
use crate::store::Volumes;
use crate::store::blocking::PendingTask;
use crate::store::blocking::ThreadPool;
use crate::sys::clock::Clock;
use crate::sys::disk::Disk;
use crate::sys::disk::RealDisk;
use crate::sys::disk::danger_inside;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;
use crate::volume::Roster;
use crate::volume::RosterMember;
use crate::volume::Volume;
use crate::volume::voters_for;

use watch::VolumePresence;

pub use crate::volume::VolumeState;
pub use error::MembershipError;
pub use labels::LabelError;
pub use labels::PoolStatus;
pub(in crate::store) use labels::adopt_labels_of_row;
pub use status::VolumeHealth;
pub use status::VolumeStatus;

/// Default of [`DiscoveredVolumes::out_after`].
const OUT_AFTER: Duration = Duration::from_secs(600);

/// Name of the directory with the metadata replica on a voting volume.
pub const METADATA: &str = "meta";

/// Volumes of the deployment as the start of the server found them.
pub struct DiscoveredVolumes {
    /// Roster of the deployment.
    pub roster: Roster,
    /// Volumes whose disks are present. They are open and locked.
    pub present: Vec<Arc<Volume>>,
    /// File system of the volumes.
    pub disk: Arc<dyn Disk>,
    /// `true` if the operator chose the number of copies. Otherwise it follows the number of volumes.
    pub is_fixed: bool,
    /// Time after which the copies of an absent or failed volume are made again on other volumes.
    pub out_after: Duration,
    /// File in the root directory of every voting volume. Only the user of the server can read it.
    pub private_file: Option<PrivateFile>,
}

/// Small file that only the user of the server can read.
pub struct PrivateFile {
    /// Name of the file.
    pub name: &'static str,
    /// Content of the file.
    pub text: zeroize::Zeroizing<String>,
}

/// Creates a deployment of volumes that are all present. The first ones with metadata vote.
impl From<Vec<Arc<Volume>>> for DiscoveredVolumes {
    fn from(present: Vec<Arc<Volume>>) -> Self {
        let first = present.first();
        let deployment = first.map_or(DeploymentId::from_bytes([0; 16]), |volume| volume.deployment());
        let disk =
            first.map_or_else(|| Arc::new(RealDisk) as Arc<dyn Disk>, |volume| Arc::clone(volume.disk()));
        let member = |(number, volume): (usize, &Arc<Volume>)| {
            let capacity = volume.space().map_or(0, |space| space.total_bytes);
            let path = volume.root().to_owned();
            let metadata = number < voters_for(present.len()) && disk.list(&path.join(METADATA)).is_ok();
            RosterMember { metadata, ..RosterMember::new(volume.id(), path, capacity, Timestamp::default()) }
        };
        let members = present.iter().enumerate().map(member).collect();
        let roster = Roster { revision: 1, ..Roster::forming(deployment, members) };
        Self { roster, present, disk, is_fixed: true, out_after: OUT_AFTER, private_file: None }
    }
}

/// Membership of the volumes, with everything that a change needs.
pub(in crate::store) struct Membership {
    parts: Arc<LocalPartFiles>,
    meta: Arc<MetadataStore>,
    disk: Arc<dyn Disk>,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    metrics: Arc<Metrics>,
    /// See [`DiscoveredVolumes::is_fixed`].
    is_fixed: bool,
    out_after: Duration,
    /// Files that each new voter gets.
    private_files: Mutex<Vec<Arc<PrivateFile>>>,
    /// Highest revision that was ever written to a volume. A failed change uses up its revision, because some
    /// volume may have it. The lock is held during a change or check, so that there is only one at a time.
    last_revision: Mutex<u64>,
    presence: Arc<Mutex<VolumePresence>>,
    /// Sends the revision of the roster when the ring has changed.
    changes: channel::Sender<u64>,
}

/// Threads that check the volumes and change the membership.
pub(in crate::store) struct MembershipService {
    membership: Arc<Membership>,
    threads: ThreadPool,
    /// When this is dropped with the store, the regular checks end.
    _checks: crossbeam_channel::Sender<()>,
}

impl MembershipService {
    /// Starts the regular checks of the volumes.
    pub(in crate::store) fn start(
        discovered: DiscoveredVolumes,
        (parts, meta): (Arc<LocalPartFiles>, Arc<MetadataStore>),
        machine: crate::store::Machine,
    ) -> Result<Self, crate::store::Error> {
        let crate::store::Machine { clock, entropy, metrics } = machine;
        let presence = VolumePresence::new(&discovered.roster, clock.now());
        let membership = Arc::new(Membership {
            parts,
            meta,
            disk: discovered.disk,
            clock,
            entropy,
            metrics,
            is_fixed: discovered.is_fixed,
            out_after: discovered.out_after,
            private_files: Mutex::new(discovered.private_file.into_iter().map(Arc::new).collect()),
            last_revision: Mutex::new(discovered.roster.revision),
            presence: Arc::new(Mutex::new(presence)),
            changes: channel::channel(discovered.roster.revision).0,
        });
        membership.update_metrics();
        let (checks, ended) = crossbeam_channel::bounded(0);
        let checked = Arc::downgrade(&membership);
        // One thread runs the regular checks until the store is dropped, the other one runs changes.
        let threads = ThreadPool::new("volumes", 2);
        threads.start(move || watch::check_regularly(&checked, &ended))?;
        Ok(Self { membership, threads, _checks: checks })
    }

    /// Runs a change on a thread of its own.
    fn run<T: Send + 'static>(
        &self,
        change: impl FnOnce(&Membership) -> Result<T, MembershipError> + Send + 'static,
    ) -> Result<PendingTask<Result<T, MembershipError>>, MembershipError> {
        let membership = Arc::clone(&self.membership);
        Ok(self.threads.start(move || change(&membership))?)
    }
}

impl<'a> Volumes<'a> {
    fn service(self) -> Result<&'a MembershipService, MembershipError> {
        self.store.membership_service.as_ref().ok_or(MembershipError::NoVolumes)
    }

    /// Adds a file that each volume gets before it votes, like [`DiscoveredVolumes::private_file`].
    #[doc(hidden)]
    pub fn give_to_new_voters(self, file: PrivateFile) {
        if let Some(service) = &self.store.membership_service {
            service.membership.private_files.lock().push(Arc::new(file));
        }
    }

    /// Returns the status of every volume of the deployment. This does not wait for a disk.
    pub fn list(self) -> Vec<VolumeStatus> {
        let Some(service) = &self.store.membership_service else { return Vec::new() };
        let mut volumes = service.membership.status();
        volumes.iter_mut().for_each(|volume| volume.copies = self.store.maintenance().copies_on(volume.id));
        volumes
    }

    /// Returns the device number of a volume's file system; `None` if it is unknown or the volume is absent.
    #[doc(hidden)]
    pub fn device(self, id: VolumeId) -> Option<String> {
        self.store.local_volumes.members().slot(id)?.volume()?.device().map(str::to_owned)
    }

    /// Returns a sentence for each volume that lay inside the data of a MinIO server when it was opened.
    #[doc(hidden)]
    pub fn inside_minio(self) -> Vec<String> {
        let members = self.store.local_volumes.members();
        let present = members.slots().iter().filter_map(|slot| slot.volume());
        let dangers = present.filter_map(|volume| {
            let danger = danger_inside(volume.minio_around()?);
            Some(format!(
                "the volume {} {danger}: stop the server and move the volume",
                volume.root().display()
            ))
        });
        dangers.collect()
    }

    /// Returns the ids of all volumes of the deployment, also of absent ones.
    pub fn ids(self) -> Vec<VolumeId> {
        self.store.local_volumes.members().slots().iter().map(|slot| slot.id()).collect()
    }

    /// Subscribes to changes of the ring: changes of membership, and volumes that became absent or present
    /// again.
    pub fn changes(self) -> channel::Receiver<u64> {
        match &self.store.membership_service {
            Some(service) => service.membership.changes.subscribe(),
            None => channel::channel(0).1,
        }
    }

    /// Adds a volume in a new or empty directory. From then on it takes its share of the copies.
    ///
    /// # Errors
    /// The directory cannot become a volume, or too few volumes accepted the change.
    pub async fn add(self, path: &Path) -> Result<VolumeId, MembershipError> {
        self.add_labelled(path, VolumeLabel::default()).await
    }

    /// The same for a volume with a role or a class.
    #[doc(hidden)]
    pub async fn add_labelled(self, path: &Path, label: VolumeLabel) -> Result<VolumeId, MembershipError> {
        let path = path.to_owned();
        self.service()?.run(move |membership| membership.add(&path, label))?.answer().await?
    }

    /// Drains a volume: it takes no new copies, and its copies move to other volumes. `force` accepts that
    /// each blob has fewer copies than now, but never fewer than the operator chose.
    ///
    /// # Errors
    /// The volume does not belong to the deployment, too few others are left, or too few volumes accepted the
    /// change.
    pub async fn drain(self, volume: VolumeId, force: bool) -> Result<(), MembershipError> {
        self.service()?.run(move |membership| membership.drain(volume, force))?.answer().await?
    }

    /// Lets a drained volume take copies again.
    ///
    /// # Errors
    /// The volume does not belong to the deployment, or too few volumes accepted the change.
    pub async fn undrain(self, volume: VolumeId) -> Result<(), MembershipError> {
        self.service()?.run(move |membership| membership.undrain(volume))?.answer().await?
    }

    /// Removes a volume for good. Without `force` it must be drained and empty. `force` is for volumes that
    /// are absent or have failed, and for drained ones. Data that has no copy on another volume is lost then.
    ///
    /// # Errors
    /// The volume does not belong to the deployment, is still needed, or too few volumes accepted the change.
    pub async fn remove(self, volume: VolumeId, force: bool) -> Result<(), MembershipError> {
        self.check_now().await?;
        if !force {
            self.check_removable(volume).await?;
        }
        self.service()?.run(move |membership| membership.remove(volume, force))?.answer().await?
    }

    /// Replaces a volume by a new one. If the old volume can be read, it is drained. Otherwise it is removed
    /// for good, and the new one can use its path. That takes as long as a listing of all other volumes.
    ///
    /// # Errors
    /// The volume does not belong to the deployment, the directory cannot become a volume, or too few volumes
    /// accepted the change. The old volume is unreachable, and a blob cannot be read without it.
    pub async fn replace(self, volume: VolumeId, path: &Path) -> Result<VolumeId, MembershipError> {
        // A disk that has just vanished would count as readable, and be drained for ever.
        self.check_now().await?;
        let is_unreachable =
            self.store.local_volumes.members().slot(volume).is_some_and(|slot| !slot.answers());
        if is_unreachable {
            self.check_dispensable(volume, path).await?;
        }
        let path: PathBuf = path.to_owned();
        self.service()?
            .run(move |membership| membership.replace(volume, &path, is_unreachable))?
            .answer()
            .await?
    }

    /// The same, but the data that only an unreachable volume has is given up.
    #[doc(hidden)]
    pub async fn replace_by_force(
        self,
        volume: VolumeId,
        path: PathBuf,
    ) -> Result<VolumeId, MembershipError> {
        self.check_now().await?;
        self.service()?.run(move |membership| membership.replace(volume, &path, true))?.answer().await?
    }

    /// Takes one step towards a metadata replica on each of up to five volumes. Returns whether another step
    /// is due soon.
    ///
    /// # Errors
    /// A replica cannot be attached, or too few volumes accepted the change.
    pub async fn adjust_metadata_replicas(self) -> Result<bool, MembershipError> {
        self.service()?.run(Membership::adjust_metadata_replicas)?.answer().await?
    }

    /// Checks all volumes now. Otherwise this happens every few seconds.
    ///
    /// # Errors
    /// The check did not run to its end.
    pub async fn check_now(self) -> Result<(), MembershipError> {
        let check = |membership: &Membership| {
            membership.check_volumes();
            Ok(())
        };
        self.service()?.run(check)?.answer().await?
    }
}
