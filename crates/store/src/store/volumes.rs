//! The commands for the volumes of the deployment, and their status. [`crate::local`] does the work.

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::watch as channel;

use crate::base::VolumeId;
use crate::base::VolumeLabel;
use crate::local::membership::LabelError;
use crate::local::membership::Membership;
use crate::local::membership::MembershipError;
use crate::local::membership::MembershipService;
use crate::local::membership::PoolStatus;
use crate::local::membership::PrivateFile;
use crate::local::membership::VolumeState;
use crate::local::membership::VolumeStatus;
use crate::store::Store;
use crate::sys::disk::Medium;
use crate::sys::disk::danger_inside;

/// Number of part files that one call to a disk lists.
const BATCH: usize = 1024;

/// Operations on the volumes of the deployment: their status, and changes of membership.
#[derive(Clone, Copy)]
pub struct Volumes<'a> {
    pub(in crate::store) store: &'a Store,
}

impl<'a> Volumes<'a> {
    fn service(self) -> Result<&'a MembershipService, MembershipError> {
        self.store.membership_service.as_ref().ok_or(MembershipError::NoVolumes)
    }

    /// Adds a file that each volume gets before it votes, like [`super::DiscoveredVolumes::private_file`].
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

    /// Returns the media of each active volume that is present.
    #[doc(hidden)]
    pub fn media(self) -> Vec<Vec<Medium>> {
        let members = self.store.local_volumes.members();
        let active = self.list().into_iter().filter(|volume| volume.state == VolumeState::Active);
        active.filter_map(|volume| Some(members.slot(volume.id)?.volume()?.media().to_vec())).collect()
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

    /// Returns a sentence for each volume whose mount shows its files to other users, could lose a disk unnoticed, or may be incomplete.
    #[doc(hidden)]
    pub fn mount_problems(self) -> Vec<String> {
        let open = "keeps no file modes, so other users can access its keys and objects; mount it with umask=077 or the like";
        let unrecorded = "is on a pool whose disks cannot be recorded, so the loss of one could go unnoticed; mount the pool with \
                          xattr=passthrough, on writable disks with extended attributes";
        let (members, mut problems) = (self.store.local_volumes.members(), Vec::new());
        for volume in members.slots().iter().filter_map(|slot| slot.volume()) {
            let found = [
                volume.lacks_modes().then_some(open),
                volume.has_unrecorded_pool().then_some(unrecorded),
                volume.directory_problem(),
            ];
            problems.extend(
                found.iter().flatten().map(|problem| format!("{} {problem}", volume.root().display())),
            );
        }
        problems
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

    /// Adds a volume in a new or empty directory, or a removed one with its files. From then on it takes its share of the copies.
    ///
    /// # Errors
    /// The directory cannot become a volume, or too few volumes accepted the change.
    pub async fn add(self, path: &Path) -> Result<VolumeId, MembershipError> {
        self.add_labelled(path, VolumeLabel::default(), false).await
    }

    /// The same for a volume with a role or a class. `force` accepts a removed volume that may hold objects which the metadata does not know.
    #[doc(hidden)]
    pub async fn add_labelled(
        self,
        path: &Path,
        label: VolumeLabel,
        force: bool,
    ) -> Result<VolumeId, MembershipError> {
        let path = path.to_owned();
        self.service()?.run(move |membership| membership.add(&path, label, force))?.answer().await?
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

    /// Returns a reason, with the sizes, if the data of a volume would not fit on the others. It is an estimate, which
    /// [`Self::drain`] does not enforce.
    #[doc(hidden)]
    pub async fn drain_shortage(self, volume: VolumeId) -> Result<Option<String>, MembershipError> {
        self.check_now().await?;
        self.service()?.run(move |membership| membership.drain_shortage(volume))?.answer().await?
    }

    /// Lets a drained volume take copies again.
    ///
    /// # Errors
    /// The volume does not belong to the deployment, or too few volumes accepted the change.
    pub async fn undrain(self, volume: VolumeId) -> Result<(), MembershipError> {
        self.service()?.run(move |membership| membership.undrain(volume))?.answer().await?
    }

    /// Removes a volume. Without `force` it must be drained and empty. `force` is for volumes that
    /// are absent or have failed, and for drained ones. Data that has no copy on another volume is lost then.
    ///
    /// # Errors
    /// The volume does not belong to the deployment, is still needed, or too few volumes accepted the change.
    pub async fn remove(self, volume: VolumeId, force: bool) -> Result<(), MembershipError> {
        self.check_now().await?;
        if !force {
            self.store.confirmed(self.check_removable(volume)).await?;
        }
        self.service()?.run(move |membership| membership.remove(volume, force))?.answer().await?
    }

    /// Replaces a volume by a new one. If the old volume can be read, it is drained. Otherwise it is removed,
    /// and the new one can use its path. That takes as long as a listing of all other volumes.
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

    /// Checks that all metadata replicas release the space of old logs and deleted rows.
    #[doc(hidden)]
    pub fn check_metadata_upkeep(self) -> Result<(), crate::store::Error> {
        let failure = self.store.metadata.local().and_then(|local| local.store().upkeep_failure());
        failure.map_or(Ok(()), |reason| {
            Err(crate::store::Error::internal("release space in the metadata", reason))
        })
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

    /// Returns the role and the class of a volume.
    #[doc(hidden)]
    pub fn label(self, id: VolumeId) -> VolumeLabel {
        self.store.local_volumes.members().roster().label(id)
    }

    /// Returns the number of parity shards of new blobs; 0 without erasure coding.
    #[doc(hidden)]
    pub fn parity(self) -> u8 {
        self.store.local_volumes.members().rules().parity
    }

    /// Changes the labels of some volumes together. Jobs then move part files and metadata replicas.
    #[doc(hidden)]
    pub async fn set_labels(self, labels: Vec<(VolumeId, VolumeLabel)>) -> Result<(), LabelError> {
        let change = self.service()?.run(move |membership| Ok(membership.set_labels(&labels)))?;
        change.answer().await.map_err(MembershipError::from)??
    }

    /// Returns the pools, that of SSDs first. This waits for no disk.
    #[doc(hidden)]
    pub fn pools(self) -> Vec<PoolStatus> {
        self.store.local_volumes.members().pool_statuses()
    }

    /// Checks that every blob can be read without an unreachable volume, which `path` is to replace, as far as listings and
    /// known damage show. The server cannot tell a dead disk from one with a loose cable, and the operator may erase it next.
    async fn check_dispensable(self, volume: VolumeId, path: &Path) -> Result<(), MembershipError> {
        let Some(blob) = self.store.maintenance().find_unreadable_blob().await? else { return Ok(()) };
        let owner = self.store.maintenance().owners_of(&[blob]).await?.into_iter().next();
        let lost =
            owner.map_or_else(|| format!("the part {blob} is missing or damaged"), |owner| owner.to_string());
        let reason = format!(
            "the volume {volume} is unreachable and may be needed, because {lost}. Mount an absent disk \
             first. If none will return, replace the volume with force, which loses its data"
        );
        Err(MembershipError::Path { path: path.to_owned(), reason })
    }

    /// Checks that a volume can be removed without force: it answers, is drained, and has no copy of a blob
    /// that a row references or that is being written. This does not check whether other volumes have copies
    /// of these blobs. The repair and rebalance jobs do that, because they read them.
    async fn check_removable(self, volume: VolumeId) -> Result<(), MembershipError> {
        let members = self.store.local_volumes.members();
        let slot = members.slot(volume).ok_or(MembershipError::Unknown(volume))?;
        if !slot.health().is_usable() {
            return Err(MembershipError::Silent(volume));
        }
        if members.state(volume) != VolumeState::Draining {
            return Err(MembershipError::Active(volume));
        }
        self.check_empty(volume).await
    }

    /// Finds the draining volumes that must not be taken away yet, and returns why for those that answer.
    #[doc(hidden)]
    pub async fn examine_drains(self) -> Vec<MembershipError> {
        let (members, mut undrained, mut reasons) =
            (self.store.local_volumes.members(), Vec::new(), Vec::new());
        for slot in members.slots().iter().filter(|slot| members.state(slot.id()) == VolumeState::Draining) {
            let answers = slot.answers();
            let reason = if answers { self.check_empty(slot.id()).await.err() } else { None };
            undrained.extend((!answers || reason.is_some()).then(|| slot.id()));
            reasons.extend(reason);
        }
        *self.store.inspection.undrained.write() = undrained;
        reasons
    }

    /// Returns the volumes that [`Self::examine_drains`] has found last.
    #[doc(hidden)]
    pub fn undrained(self) -> Vec<VolumeId> {
        self.store.inspection.undrained.read().clone()
    }

    /// Checks that a volume has no file that an object or a running upload needs.
    async fn check_empty(self, volume: VolumeId) -> Result<(), MembershipError> {
        let mut after = None;
        loop {
            let listed = self.store.local_volumes.list(volume, after, BATCH).await?;
            for blob in &listed {
                if self.store.maintenance().is_in_use(*blob).await? {
                    return Err(MembershipError::Needed { volume, blob: *blob });
                }
            }
            match listed.last() {
                Some(last) => after = Some(*last),
                None => return Ok(()),
            }
        }
    }
}
