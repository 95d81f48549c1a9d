//! The files with secrets on the volumes: voters get them, and a drained volume loses them when it is removed.

use std::io;
use std::sync::Arc;

use zeroize::Zeroizing;

use super::METADATA;
use super::Membership;
use super::change::WRITE_TIMEOUT;
use crate::base::Timestamp;
use crate::local::VolumeSlot;
use crate::resources::Error;
use crate::sys::disk::Disk;
use crate::sys::disk::create_private_file;
use crate::sys::disk::is_readable_by_others;
use crate::sys::disk::read_text_file;
use crate::sys::disk::remove_tree;
use crate::sys::timer;
use crate::volume::Volume;

/// Name of the file with the key ring of the deployment, as hexadecimal digits.
pub const KEY_FILE: &str = "master-key.hex";

/// Name of the file with generated root credentials.
pub const CREDENTIALS_FILE: &str = "credentials.toml";

const SECRET_FILES: [&str; 2] = [KEY_FILE, CREDENTIALS_FILE];

impl Membership {
    /// Writes the private files that a volume lacks.
    pub(super) fn give_private_files(&self, slot: &VolumeSlot) -> Result<(), Error> {
        let files = self.private_files.lock().clone();
        files.into_iter().try_for_each(|file| {
            on_volume(slot, &format!("keep {}", file.name), move |volume| {
                let path = volume.root().join(file.name);
                match create_private_file(&path, file.text.as_bytes()) {
                    Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
                    Ok(()) if is_readable_by_others(&path).unwrap_or(false) => {
                        tracing::warn!(file = %path.display(), "the file system keeps no modes, so other users can access this secret");
                        Ok(())
                    }
                    written => written,
                }
            })
        })
    }

    /// Deletes the secrets and the metadata of a volume that does not vote, if a voter has a copy of each secret.
    pub(super) fn delete_secrets(&self, removed: &VolumeSlot) -> Result<(), Error> {
        let members = self.parts.members();
        let voters = members.roster().voters().filter_map(|voter| members.slot(voter.volume));
        let copies = voters.flat_map(|slot| self.give_private_files(slot).and_then(|()| secrets_on(slot)));
        let copies = Vec::from_iter(copies.flatten());
        if let Some((name, _)) = secrets_on(removed)?.iter().find(|secret| !copies.contains(secret)) {
            return Err(Error::unavailable(format!("no other volume has the same {name}")));
        }
        let disk = Arc::clone(&self.disk);
        on_volume(removed, "delete its secrets", move |volume| delete_from(disk.as_ref(), volume))
    }
}

/// Returns the names and the contents of the files with secrets that a volume has.
fn secrets_on(slot: &VolumeSlot) -> Result<Vec<(&'static str, Zeroizing<String>)>, Error> {
    on_volume(slot, "read its secrets", |volume| {
        let read = |name| match read_text_file(&volume.root().join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            text => Some(text.map(|text| (name, Zeroizing::new(text)))),
        };
        SECRET_FILES.into_iter().filter_map(read).collect()
    })
}

/// Renames the metadata replica of a volume to `meta.lost-<time>`, and moves its secrets there, where no server reads them.
pub(super) fn set_aside(volume: &Volume, now: Timestamp) -> io::Result<()> {
    let (disk, root) = (volume.disk(), volume.root());
    let (names, lost) = (disk.list(root)?, root.join(format!("{METADATA}.lost-{}", now.as_millis())));
    if names.iter().any(|name| name == METADATA) {
        disk.rename(&root.join(METADATA), &lost)?;
    }
    for name in names.iter().filter(|name| SECRET_FILES.contains(&name.as_str())) {
        disk.create_dirs(&lost)?;
        disk.rename(&root.join(name), &lost.join(name))?;
        disk.sync_dir(&lost)?;
    }
    disk.sync_dir(root)
}

fn delete_from(disk: &dyn Disk, volume: &Volume) -> io::Result<()> {
    let (root, names) = (volume.root(), disk.list(volume.root())?);
    for name in names.iter().filter(|name| SECRET_FILES.contains(&name.as_str())) {
        disk.remove(&root.join(name))?;
    }
    // A rebuild and the copy of a replica leave directories with an extension.
    for name in names.iter().filter(|name| name.split('.').next() == Some(METADATA)) {
        remove_tree(&root.join(name))?;
    }
    disk.sync_dir(root)
}

/// Runs `work` in the threads of a volume, if its disk is mounted.
pub(super) fn on_volume<T: Send + 'static>(
    slot: &VolumeSlot,
    action: &str,
    work: impl FnOnce(&Volume) -> io::Result<T> + Send + 'static,
) -> Result<T, Error> {
    let (id, volume) = (slot.id(), slot.volume());
    let (done, result) = crossbeam_channel::bounded(1);
    slot.pool.start(move || {
        let _ = done.send(volume.filter(|volume| volume.is_there()).map(|volume| work(&volume)));
    })?;
    match timer::receive_within(&result, WRITE_TIMEOUT) {
        Ok(Some(result)) => {
            result.map_err(|error| Error::unavailable(format!("{id} cannot {action}: {error}")))
        }
        Ok(None) | Err(_) => Err(Error::unavailable(format!("{id} does not answer"))),
    }
}
