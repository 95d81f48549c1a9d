//! Creates the new metadata beside the old, and replaces the old metadata when the new one is complete.

use std::path::PathBuf;
use std::sync::Arc;

use crate::check::open::LockedDeployment;
use crate::check::vote::lost_path;
use crate::check::vote::rename;
use crate::server::Error;
use holdall_core::base::DeploymentId;
use holdall_core::config::Config;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::metrics::Metrics;
use holdall_engines::meta;
use holdall_engines::meta::Durability;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::ReplicaPlace;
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
    /// Current and final directory of each replica.
    replicas: Vec<(PathBuf, PathBuf)>,
}

impl Database {
    /// Creates an empty database. Deletes the remains of an interrupted rebuild.
    pub(super) fn create(plan: &Plan, config: &Config) -> Result<Self, Error> {
        let (mut places, mut replicas) = (Vec::new(), Vec::new());
        for (name, place) in &plan.into {
            let path = place.with_file_name(REBUILDING);
            if RealDisk.list(&path).is_ok() {
                meta::discard(&path)?;
            }
            places.push(ReplicaPlace::new(name.clone(), path.clone()));
            replicas.push((path, place.clone()));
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
        Ok(Self { meta, replicas })
    }

    /// Closes the new metadata, moves the old one aside, and renames the new one. Returns the new paths of
    /// the old metadata.
    pub(super) fn put_in_place(
        self,
        plan: &Plan,
        deployment: DeploymentId,
    ) -> Result<Vec<(PathBuf, PathBuf)>, Error> {
        self.meta.bind(deployment).map_err(|error| Error::Other(error.to_string()))?;
        drop(self.meta);
        for (from, to) in plan.moved.iter().chain(&self.replicas) {
            rename(from, to)?;
        }
        Ok(plan.moved.clone())
    }
}
