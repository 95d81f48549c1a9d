//! The copies of the key ring in files on the volumes.
//!
//! A file has fewer keys than the row if its volume has missed a rotation, and more after a rollback of the metadata alone.
//! A plain ring has no checksum, so a damaged key looks like another key.

use std::cmp::Reverse;
use std::io;
use std::path::Path;
use std::path::PathBuf;

use zeroize::Zeroizing;

use super::sealing::is_damaged;
use super::sealing::open;
use super::sealing::unusable;
use crate::server::Error;
use holdall_core::config::Credentials;
use holdall_core::crypto::KeyRing;
use holdall_core::crypto::MasterKey;
use holdall_core::sys::disk::read_short_file;
use holdall_core::sys::disk::read_text_file;
use holdall_core::sys::disk::read_volume_secret;
use holdall_core::sys::disk::replace_private_file;
use holdall_store::store::KEY_FILE;

/// Number of volumes with a copy of the file.
const COPIES: usize = 3;

/// Size above which a file is no damaged ring, in bytes.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// Number of bytes in which a damaged ring can differ from the original. Two random keys differ in nearly all their 32 bytes.
const DAMAGED_BYTES_MAX: usize = 16;

/// A file that is missing, unreadable or not hexadecimal, with the number of keys that it may have.
struct UnreadKeys(usize);

/// Ignores the mode of the file: one that others may read is replaced, so its keys must be in the ring by then.
fn read(volume: &Path) -> Result<Vec<u8>, UnreadKeys> {
    let path = volume.join(KEY_FILE);
    let stored = read_text_file(&path).ok().and_then(|text| hex::decode(text.trim()).ok());
    stored.ok_or_else(|| match read_short_file(&path, FILE_BYTES_MAX) {
        Ok(digits) => UnreadKeys(digits.len().div_ceil(2) / MasterKey::BYTES),
        Err(error)
            if matches!(
                error.kind(),
                io::ErrorKind::NotFound | io::ErrorKind::NotADirectory | io::ErrorKind::IsADirectory
            ) =>
        {
            UnreadKeys(0)
        }
        Err(_) => UnreadKeys(usize::MAX),
    })
}

/// Returns the ring of a deployment that has lost its row, or `None` if no volume has a key. The file with the most keys and copies
/// decides which key encrypts. That file may be the damaged one, so the keys of all others decrypt too.
pub(super) fn recover(volumes: &[PathBuf], credentials: &Credentials) -> Result<Option<KeyRing>, Error> {
    let files = Vec::from_iter(volumes.iter().filter_map(|volume| Some((read(volume).ok()?, volume))));
    let rank = |(stored, _): &&(Vec<u8>, _)| {
        let copies = files.iter().filter(|(other, _)| other == stored).count();
        (
            is_damaged(stored, credentials),
            Reverse(KeyRing::count_in(stored)),
            open(stored, credentials).is_err(),
            Reverse(copies),
        )
    };
    let advice = |volume: &Path| {
        format!(
            "if {} is damaged or unreadable, replace it with a copy. The metadata has no key, so encrypted objects depend on this file",
            volume.join(KEY_FILE).display()
        )
    };
    let Some((best, volume)) = files.iter().min_by_key(rank) else {
        let unread = volumes.iter().find(|volume| matches!(read(volume), Err(UnreadKeys(1..))));
        return unread.map_or(Ok(None), |volume| Err(unusable(&advice(volume))));
    };
    let best =
        open(best, credentials).map_err(|error| Error::Other(format!("{error}. Or, {}", advice(volume))))?;
    let others = files.iter().filter_map(|(stored, _)| open(stored, credentials).ok());
    Ok(Some(others.fold(best, |ring, other| also_decrypting(ring, &other))))
}

fn also_decrypting(ring: KeyRing, other: &KeyRing) -> KeyRing {
    let own = ring.ids();
    if other.ids().iter().all(|id| own.contains(id)) { ring } else { ring.following(other).following(&ring) }
}

/// Returns whether a file has a rotation that a ring lacks, also if its earlier keys are slightly damaged.
fn is_rotation_of(ring: &KeyRing, file: &KeyRing) -> bool {
    let (own, other) = (ring.expose(), file.expose());
    let differing = own.iter().zip(other).filter(|(own, other)| own != other).count();
    other.len() > own.len() && differing <= DAMAGED_BYTES_MAX
}

/// Returns a ring with the keys of all files. It encrypts with the latest rotation of `own`; if they differ on that, the majority decides.
fn merged(own: &KeyRing, files: &[(KeyRing, &PathBuf)]) -> KeyRing {
    let rings = || files.iter().map(|(file, _)| file);
    let rank = |file: &&KeyRing| {
        let copies = rings().filter(|other| other.expose() == file.expose()).count();
        (file.expose().len(), file.extends(own), copies)
    };
    let latest = match rings().filter(|file| is_rotation_of(own, file)).max_by_key(rank) {
        Some(file) if file.extends(own) => file.clone(),
        Some(damaged) => own.following(damaged),
        None => own.clone(),
    };
    if latest.extends(own) {
        tracing::warn!(
            "a key file has a later key than the metadata, and that key now encrypts. Unless the metadata was rolled back, rotate again"
        );
    }
    for (_, volume) in files.iter().filter(|(file, _)| !latest.expose().starts_with(file.expose())) {
        tracing::warn!(
            file = %volume.join(KEY_FILE).display(),
            "a key file is damaged or from another history; its keys are kept for decryption. After a rollback, rotate again"
        );
    }
    rings().fold(latest, also_decrypting)
}

/// Returns a ring with the keys that the files have, and the volumes whose files may have others. All histories of a
/// deployment share the first key; any later one may exist in one file alone.
pub(super) fn with_later_keys(
    own: &KeyRing,
    has_second_site: bool,
    volumes: &[PathBuf],
    credentials: &Credentials,
) -> (KeyRing, Vec<PathBuf>) {
    let (ids, mut opened, mut unopened) = (own.ids(), Vec::new(), Vec::new());
    for volume in volumes {
        let may_have_others = match read(volume).map(|stored| (open(&stored, credentials), stored)) {
            // A standby has discarded the key that it generated before it joined.
            Ok((Ok(other), _)) if has_second_site && other.ids().len() == 1 => false,
            Ok((Ok(other), _)) => {
                opened.push((other, volume));
                false
            }
            Ok((Err(_), stored)) if is_damaged(&stored, credentials) => {
                KeyRing::count_in(&stored) > ids.len()
            }
            Ok((Err(_), stored)) => KeyRing::count_in(&stored) > 1,
            Err(UnreadKeys(count)) => count > ids.len(),
        };
        unopened.extend(may_have_others.then(|| volume.clone()));
    }
    (merged(own, &opened), unopened)
}

/// Refuses if a file exists and cannot be read, because it may have a key that is believed to be lost.
pub(super) fn check_readable(volumes: &[PathBuf]) -> Result<(), Error> {
    match volumes.iter().find(|volume| matches!(read(volume), Err(UnreadKeys(usize::MAX)))) {
        Some(volume) => Err(Error::Other(format!(
            "{} is unreadable, and may have the key: make it readable, or move it to a safe place",
            volume.join(KEY_FILE).display()
        ))),
        None => Ok(()),
    }
}

/// Describes a volume whose later keys cannot be opened.
pub(super) fn describe_unopened(volume: &Path) -> String {
    format!(
        "{} is unreadable, damaged or has another master key, and may have a key that the metadata lacks: make it readable, \
         or restart once with its master key in HOLDALL_OLD_MASTER_KEY (in HOLDALL_MASTER_KEY if that is not set). \
         Otherwise move the file to a safe place, restart and rotate again",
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
    match read_volume_secret(path) {
        Ok(Some(there)) if there == *text => Ok(()),
        Ok(None) if !must_exist => Ok(()),
        _ => replace_private_file(path, text.as_bytes()),
    }
}
