//! The file `volumes.json`: the volumes that servers on this machine have used.
//!
//! If no disk is mounted, the empty mount points look like the directories of a new deployment. The file is
//! outside the volumes, so that [`super::plan`] can tell them apart. It only protects against this mistake: a
//! server without the file starts all the same.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use holdall_core::base::DeploymentId;
use holdall_core::base::VolumeId;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::FileLock;
use holdall_core::sys::disk::FileSystemId;
use holdall_core::sys::disk::is_on_root;
use holdall_core::sys::disk::is_temporary;
use holdall_core::sys::disk::read_file;
use holdall_core::sys::disk::replace_file;
use holdall_core::sys::timer;
use holdall_engines::volume::Roster;
use holdall_store::store::Store;

/// Name of the file in the state directory.
const NAME: &str = "volumes.json";

/// Name that a damaged file gets.
const DAMAGED: &str = "volumes.damaged";

/// Name of the lock file, which the server holds while it changes the list.
pub(super) const LOCK: &str = "volumes.lock";

/// Maximum number of volumes in the file. The oldest ones are dropped.
pub(super) const VOLUMES_MAX: usize = 1000;

/// Number of attempts to get the lock.
const LOCK_ATTEMPTS: usize = 100;

/// Pause between two attempts to get the lock.
const LOCK_PAUSE: Duration = Duration::from_millis(10);

/// A volume that a server has used.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(super) struct RememberedVolume {
    /// Absolute path.
    pub(super) path: PathBuf,
    /// Id of the deployment.
    pub(super) deployment: String,
    /// Id of the volume.
    pub(super) volume: String,
    /// True if the volume was on the root file system.
    pub(super) on_root: bool,
    /// `None` in memory, and in the files of earlier releases.
    #[serde(default)]
    pub(super) file_system: Option<FileSystemId>,
}

impl RememberedVolume {
    /// Describes a volume that is present.
    pub(super) fn new(path: &Path, deployment: DeploymentId, volume: VolumeId) -> Self {
        let (deployment, volume) = (deployment.to_string(), volume.to_string());
        Self {
            path: path.to_owned(),
            deployment,
            volume,
            on_root: is_on_root(path),
            file_system: FileSystemId::of(path),
        }
    }
}

/// Contents of the file, as JSON. The newest entry is the last one.
#[derive(Default, serde::Serialize, serde::Deserialize)]
struct Document {
    volumes: Vec<RememberedVolume>,
}

/// Returns the volumes in the files of all state directories. Ignores files that cannot be read, which
/// [`remember`] reports.
pub(super) fn read(disk: &dyn Disk, directories: &[PathBuf]) -> Vec<RememberedVolume> {
    let volumes = |directory: &PathBuf| read_list(disk, &directory.join(NAME)).unwrap_or_default();
    directories.iter().flat_map(volumes).collect()
}

/// Writes the volumes into the first state directory that can be written to.
pub(super) fn remember(disk: &dyn Disk, directories: &[PathBuf], used: &[RememberedVolume]) {
    let mut reasons = Vec::new();
    for directory in directories {
        match update(disk, directory, used) {
            Ok(()) => return,
            Err(error) => reasons.push(format!("{}: {error}", directory.display())),
        }
    }
    if used.iter().all(|volume| is_temporary(&volume.path)) {
        return;
    }
    let reasons =
        if reasons.is_empty() { "there is no state directory".to_owned() } else { reasons.join("; ") };
    tracing::warn!(
        reasons,
        "the server cannot remember its volumes: if all disks are missing at a later start, it will not notice; set storage.state_directory"
    );
}

/// Remembers each volume that joins the roster, until the store is closed. The configuration may never name it.
pub(super) fn remember_added(
    disk: Arc<dyn Disk>,
    directories: Vec<PathBuf>,
    roster: &Roster,
    store: &Arc<Store>,
) -> io::Result<()> {
    let (deployment, mut known) =
        (roster.deployment, Vec::from_iter(roster.belonging().map(|it| (it.volume, it.path.clone()))));
    let (mut changes, store) = (store.volumes().changes(), Arc::downgrade(store));
    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    let follow = move || {
        while runtime.block_on(changes.changed()).is_ok() {
            let mut added = store.upgrade().map(|store| store.volumes().list()).unwrap_or_default();
            added.retain(|volume| !known.contains(&(volume.id, volume.path.clone())));
            for volume in added {
                remember(
                    disk.as_ref(),
                    &directories,
                    &[RememberedVolume::new(&volume.path, deployment, volume.id)],
                );
                known.push((volume.id, volume.path));
            }
        }
    };
    std::thread::Builder::new().name("volume-list".to_owned()).spawn(follow).map(drop)
}

/// Adds the volumes to the file of a state directory, unless it contains them.
fn update(disk: &dyn Disk, directory: &Path, used: &[RememberedVolume]) -> io::Result<()> {
    disk.create_dirs(directory)?;
    let _lock = lock(disk, &directory.join(LOCK))?;
    let path = directory.join(NAME);
    let known = match read_list(disk, &path) {
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            let aside = directory.join(DAMAGED);
            disk.rename(&path, &aside)?;
            tracing::warn!(path = %path.display(), aside = %aside.display(), %error, "the list of used volumes was damaged; the server has renamed it and starts a new one");
            Vec::new()
        }
        known => known?,
    };
    let is_used = |volume: &RememberedVolume| used.iter().any(|other| other.path == volume.path);
    let (old, mut volumes): (Vec<_>, Vec<_>) = known.into_iter().partition(is_used);
    if old == used {
        return Ok(());
    }
    volumes.retain(|volume| has_parent(disk, &volume.path));
    volumes.extend_from_slice(used);
    volumes.drain(..volumes.len().saturating_sub(VOLUMES_MAX));
    replace_file(disk, &path, &serde_json::to_vec_pretty(&Document { volumes })?)
}

pub(super) fn lock(disk: &dyn Disk, path: &Path) -> io::Result<FileLock> {
    for _ in 0..LOCK_ATTEMPTS {
        if let Some(lock) = disk.lock(path)? {
            return Ok(lock);
        }
        timer::block_for(LOCK_PAUSE);
    }
    Err(io::Error::new(io::ErrorKind::TimedOut, "another process keeps the list of used volumes locked"))
}

fn read_list(disk: &dyn Disk, path: &Path) -> io::Result<Vec<RememberedVolume>> {
    let bytes = match read_file(disk, path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        read => read?,
    };
    let document: Result<Document, _> = serde_json::from_slice(&bytes);
    document
        .map(|document| document.volumes)
        .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Returns whether the parent of a directory may exist.
fn has_parent(disk: &dyn Disk, path: &Path) -> bool {
    let parent = path.parent().map(|parent| disk.stat(parent));
    !matches!(parent, Some(Err(error)) if error.kind() == io::ErrorKind::NotFound)
}

#[cfg(test)]
#[path = "remembered_tests.rs"]
mod tests;
