//! Creates the new metadata beside the old, and replaces the old metadata when the new one is complete.

use std::path::PathBuf;
use std::sync::Arc;

use super::Rebuilt;
use crate::check::open::LockedDeployment;
use crate::check::vote::lost_path;
use crate::check::vote::record_recovery;
use crate::check::vote::rename;
use crate::check::vote::set_voters;
use crate::server::Error;
use crate::server::roster;
use holdall_core::base::DeploymentId;
use holdall_core::base::VolumeId;
use holdall_core::config::Config;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::failpoint::failpoint;
use holdall_core::sys::metrics::Metrics;
use holdall_engines::meta;
use holdall_engines::meta::Durability;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::ReplicaPlace;
use holdall_engines::meta::ReplicaStatus;
use holdall_engines::meta::Role;
use holdall_engines::volume::Volume;
use holdall_store::store::METADATA;

/// Directory in which the new metadata is created.
const REBUILDING: &str = "meta.rebuilding";

/// Effects of a rebuild.
#[derive(Debug, Clone, serde::Serialize)]
pub struct Plan {
    /// Volumes whose part files are read.
    pub volumes: Vec<PathBuf>,
    /// Given paths without a volume, or with a removed one. Data that exists only there will be missing.
    pub absent: Vec<PathBuf>,
    /// Old metadata that is moved aside, with its new path.
    pub moved: Vec<(PathBuf, PathBuf)>,
    /// Name and directory of each new metadata replica.
    pub into: Vec<(String, PathBuf)>,
    /// Readable replicas, with their last commits. They contain more than the part files do.
    pub usable: Vec<(PathBuf, u64)>,
}

impl Plan {
    pub(super) fn of(opened: &LockedDeployment) -> Self {
        let root = |number: &usize| opened.volumes.get(*number);
        let place = |volume: &Arc<Volume>| (volume.id().to_string(), volume.root().join(METADATA));
        Self {
            volumes: opened.volumes.iter().map(|volume| volume.root().to_owned()).collect(),
            absent: [&opened.absent[..], &opened.removed].concat(),
            moved: opened.replicas.iter().map(|replica| (replica.clone(), lost_path(replica))).collect(),
            into: opened.voters.iter().filter_map(root).map(place).collect(),
            usable: Vec::new(),
        }
    }
}

/// New metadata that is not in use yet.
pub(super) struct Database {
    pub(super) meta: MetadataStore,
}

impl Database {
    /// Creates an empty database. Deletes the remains of an interrupted rebuild.
    pub(super) fn create(plan: &Plan, config: &Config) -> Result<Self, Error> {
        let mut places = Vec::new();
        for (name, place) in &plan.into {
            let path = place.with_file_name(REBUILDING);
            if RealDisk.list(&path).is_ok() {
                meta::discard(&path)?;
            }
            places.push(ReplicaPlace::new(name.clone(), path));
        }
        let options = meta::Options {
            durability: Durability::Strict,
            cache_bytes: config.memory.cache_bytes(),
            write_buffer_bytes: config.memory.write_buffer_bytes(),
            voters: places.len(),
            open_files: None,
        };
        let metrics = Arc::new(Metrics::new().map_err(|error| Error::Other(error.to_string()))?);
        let meta = MetadataStore::open(&places, &options, metrics, &SystemClock)?;
        Ok(Self { meta })
    }

    /// Completes and closes the new metadata. Returns the replicas that have all of it, and reports the others.
    pub(super) fn close(
        self,
        deployment: DeploymentId,
        rebuilt: &mut Rebuilt,
    ) -> Result<Vec<ReplicaPlace>, Error> {
        roster::mark(&self.meta)?;
        self.meta.bind(deployment).map_err(|error| Error::Other(error.to_string()))?;
        let (complete, incomplete) = self.meta.wait_for_replicas();
        drop(self.meta);
        if complete.is_empty() {
            let advice = "check the disks, and run the command again. The old metadata is unchanged";
            return Err(Error::Other(format!("no replica of the new metadata is complete; {advice}")));
        }
        for ReplicaStatus { path, role, .. } in incomplete {
            let reason =
                if let Role::Failed { reason } = role { reason } else { "it makes no progress".to_owned() };
            let volume = path.parent().unwrap_or(&path).display();
            rebuilt.left_out.push(format!("{volume} has no replica of the new metadata: {reason}"));
            // Its disk may have failed.
            let _ = meta::discard(&path);
        }
        Ok(complete.into_iter().map(|replica| ReplicaPlace::new(replica.name, replica.path)).collect())
    }
}

/// Moves the old metadata aside, and makes the new replicas the voters. Returns the new paths of the old metadata.
pub(super) fn put_in_place(
    opened: &mut LockedDeployment,
    plan: &Plan,
    replicas: &[ReplicaPlace],
) -> Result<Vec<(PathBuf, PathBuf)>, Error> {
    let votes = |volume: VolumeId| replicas.iter().any(|replica| replica.name == volume.to_string());
    let present = opened.present();
    opened.record_diverged(votes)?;
    failpoint!("check::rebuild::before_renames");
    for (from, to) in &plan.moved {
        rename(from, to)?;
    }
    for replica in replicas {
        rename(&replica.path, &replica.path.with_file_name(METADATA))?;
    }
    failpoint!("check::rebuild::before_voters");
    opened.change_roster(votes, |roster| {
        record_recovery(roster, &present);
        set_voters(roster, votes);
    })?;
    Ok(plan.moved.clone())
}
