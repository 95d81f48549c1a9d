//! The copies of the key ring in files on the volumes.
//!
//! A file has fewer keys than the row if its volume has missed a rotation, and more after a rollback of the metadata alone.

use std::cmp::Reverse;
use std::io;
use std::path::Path;
use std::path::PathBuf;

use zeroize::Zeroizing;

use super::sealing::is_damaged;
use super::sealing::open;
use crate::server::Error;
use holdall_core::config::Credentials;
use holdall_core::crypto::KeyRing;
use holdall_core::sys::disk::read_private_file;
use holdall_core::sys::disk::read_text_file;
use holdall_core::sys::disk::replace_private_file;
use holdall_core::sys::disk::would_lock_out_owner;
use holdall_store::store::KEY_FILE;

/// Number of volumes with a copy of the file.
const COPIES: usize = 3;

/// Refuses root on the volumes of another user, whose server could not start afterwards.
pub(in crate::server) fn check_user(volumes: &[PathBuf]) -> Result<(), Error> {
    match volumes.iter().find(|volume| would_lock_out_owner(&volume.join(KEY_FILE))) {
        Some(volume) => Err(Error::Other(format!(
            "{} belongs to another user; run the command as that user",
            volume.display()
        ))),
        None => Ok(()),
    }
}

/// Ignores the mode of the file: one that others may read is replaced, so its keys must be in the ring by then.
fn read(volume: &Path) -> Option<Vec<u8>> {
    hex::decode(read_text_file(&volume.join(KEY_FILE)).ok()?.trim()).ok()
}

/// Returns the content of the first file with the most keys. Damaged files come last.
pub(super) fn latest(volumes: &[PathBuf], credentials: &Credentials) -> Option<Vec<u8>> {
    volumes
        .iter()
        .filter_map(|volume| read(volume))
        .min_by_key(|stored| (is_damaged(stored, credentials), Reverse(KeyRing::count_in(stored))))
}

/// Returns a ring with the later keys that the files have, and the volumes whose later keys these credentials do not open.
pub(super) fn with_later_keys(
    own: &KeyRing,
    volumes: &[PathBuf],
    credentials: &Credentials,
) -> (KeyRing, Vec<PathBuf>) {
    let (ids, mut ring, mut unopened) = (own.ids(), own.clone(), Vec::new());
    for volume in volumes {
        let Some(stored) = read(volume) else { continue };
        match open(&stored, credentials) {
            Ok(later) if later.extends(&ring) => ring = later,
            Ok(known) if known.ids().iter().all(|id| ring.ids().contains(id)) => {}
            // After rotations in two histories, the keys of the other one only decrypt.
            Ok(other) if other.ids().first() == ids.first() => ring = ring.following(&other).following(&ring),
            // The ring of another deployment, such as that of a standby before it joined.
            Ok(_) => {}
            Err(_) => unopened.extend((KeyRing::count_in(&stored) > ids.len()).then(|| volume.clone())),
        }
    }
    (ring, unopened)
}

/// Describes a volume whose later keys cannot be opened.
pub(super) fn describe_unopened(volume: &Path) -> String {
    format!(
        "{} is from a later rotation than the metadata, and cannot be opened: restart with its master key in \
         HOLDALL_MASTER_KEY. If the file is damaged or that key is lost, delete the file and rotate again",
        volume.join(KEY_FILE).display()
    )
}

/// Writes the file to each of the first volumes that lacks it, and to every volume that has other content: that may be the key
/// without encryption. Returns a sentence for each failure.
pub(super) fn write<'a>(stored: &[u8], volumes: impl IntoIterator<Item = &'a PathBuf>) -> Vec<String> {
    let failure = |(number, volume): (usize, &PathBuf)| {
        let path = volume.join(KEY_FILE);
        let error = write_one(stored, &path, number < COPIES).err()?;
        Some(format!(
            "{} cannot be written ({error}), and a rebuild of the metadata needs it: correct that, and restart the server",
            path.display()
        ))
    };
    volumes.into_iter().enumerate().filter_map(failure).collect()
}

fn write_one(stored: &[u8], path: &Path, must_exist: bool) -> io::Result<()> {
    let text = Zeroizing::new(hex::encode(stored));
    match read_private_file(path) {
        Ok(Some(there)) if there == *text => Ok(()),
        Ok(None) if !must_exist => Ok(()),
        _ => replace_private_file(path, text.as_bytes()),
    }
}
