//! The master key, which encrypts secrets in the metadata. Its ring is stored in one row of the metadata. If the
//! operator configures a key, the master key is encrypted with it; changing the operator's key rewrites only
//! this row.
//!
//! Without an operator's key, the secrets can be read from the disks. With one, disks and backups alone are
//! not enough.
//!
//! The first volumes have a file with the same content. If all metadata is lost and rebuilt from part files,
//! the master key comes from this file, so encrypted data stays readable.

use std::cmp::Reverse;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use zeroize::Zeroizing;

use super::Error;
use super::credentials::CredentialFiles;
use super::storage::runtime;
use holdall_core::config::Credentials;
use holdall_core::crypto::KeyRing;
use holdall_core::crypto::MasterKey;
use holdall_core::crypto::UnsealError;
use holdall_core::sys::disk::read_private_file;
use holdall_core::sys::disk::replace_private_file;
use holdall_core::sys::disk::would_lock_out_owner;
use holdall_core::sys::entropy::Entropy;
use holdall_engines::meta::CommitError;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::ReadLevel;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::SqlMetadataStore;
use holdall_engines::meta::Stored;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::Cursor;
use holdall_store::store::KeyRingCodec;
use holdall_store::store::PrivateFile;

/// Name of the row, and the context that the encryption is bound to.
const NAME: &str = "master-key";

/// Name of the file with the content of the row, as hexadecimal digits.
const FILE: &str = "master-key.hex";

/// Name under which a file is kept if it has more keys than the row, as after a rollback of the metadata alone.
const KEPT_FILE: &str = "master-key.kept";

/// Number of volumes with a copy of the file.
const COPIES: usize = 3;

/// Metadata that contains the row of the master key.
pub(super) trait KeyRow {
    fn read(&self, key: &RowKey) -> Result<Option<Stored<Cursor>>, Error>;
    /// Commits a transaction. Returns `false` after a conflict.
    fn write(&self, transaction: Transaction) -> Result<bool, Error>;
}

impl KeyRow for MetadataStore {
    fn read(&self, key: &RowKey) -> Result<Option<Stored<Cursor>>, Error> {
        Ok(self.get::<Cursor>(key, ReadLevel::Any)?.into_option())
    }

    fn write(&self, transaction: Transaction) -> Result<bool, Error> {
        is_committed(self.commit(transaction))
    }
}

impl KeyRow for SqlMetadataStore {
    fn read(&self, key: &RowKey) -> Result<Option<Stored<Cursor>>, Error> {
        Ok(runtime()?.block_on(self.get::<Cursor>(key))?)
    }

    fn write(&self, transaction: Transaction) -> Result<bool, Error> {
        is_committed(runtime()?.block_on(self.commit(transaction)))
    }
}

fn is_committed(outcome: Result<u64, CommitError>) -> Result<bool, Error> {
    match outcome {
        Ok(_) => Ok(true),
        Err(CommitError::Conflict { .. }) => Ok(false),
        Err(error) => Err(Error::Other(format!("the master key cannot be stored: {error}"))),
    }
}

/// The keys of the operator, which seal the ring.
pub(super) struct OperatorKeys {
    pub(super) credentials: Credentials,
    pub(super) entropy: Arc<dyn Entropy>,
}

impl KeyRingCodec for OperatorKeys {
    fn open(&self, stored: &[u8]) -> Result<KeyRing, String> {
        open(stored, &self.credentials).map_err(|error| error.to_string())
    }

    fn seal(&self, ring: &KeyRing) -> Vec<u8> {
        sealed(ring, &self.credentials, self.entropy.as_ref())
    }
}

/// Returns the keys of this deployment. Generates one if there is none, and writes them again if the
/// operator's key has changed.
pub(super) fn load_or_generate(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
    entropy: &dyn Entropy,
) -> Result<KeyRing, Error> {
    let row = meta.read(&SystemRow::MasterKey.row())?;
    let (ring, is_current) = match load(row.as_ref(), files, credentials)? {
        Some(found) => found,
        None if files.may_generate => (KeyRing::generate(entropy), false),
        None => {
            return Err(unusable("none of the present volumes contains it, but an absent one may; mount it"));
        }
    };
    let current = row.as_ref().filter(|_| is_current).map(|row| row.record.position.clone());
    let stored = current.unwrap_or_else(|| sealed(&ring, credentials, entropy));
    if !is_current && !replace_row(meta, row.as_ref(), &stored)? {
        // Another server has written the row since it was read.
        return load_or_generate(meta, files, credentials, entropy);
    }
    if let Err(error) = copy_to_volumes(&stored, &files.roots) {
        tracing::warn!(%error, "the master key could not be copied to all volumes");
    }
    Ok(ring)
}

/// Refuses root on the volumes of another user, whose server could not start afterwards.
pub(super) fn check_user(volumes: &[PathBuf]) -> Result<(), Error> {
    match volumes.iter().find(|volume| would_lock_out_owner(&volume.join(FILE))) {
        Some(volume) => Err(Error::Other(format!(
            "{} belongs to another user; run the command as that user",
            volume.display()
        ))),
        None => Ok(()),
    }
}

/// Adds a key that encrypts from now on, and returns the ring. After a crash, the row decides, and the next start writes the files.
pub(super) fn rotate(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
    entropy: &dyn Entropy,
) -> Result<KeyRing, Error> {
    let refusal = |reason: &str| Error::Other(format!("the key was not rotated: {reason}"));
    let row = meta.read(&SystemRow::MasterKey.row())?;
    let (old, _) =
        load(row.as_ref(), files, credentials)?.ok_or_else(|| refusal("the deployment has none yet"))?;
    let full = || refusal(&format!("a deployment can have at most {} keys", KeyRing::KEYS_MAX));
    for volume in &files.roots {
        keep_later_keys(old.expose(), volume)
            .map_err(|error| refusal(&format!("{}: {error}", volume.display())))?;
    }
    let ring = with_kept_keys(old, &files.roots, credentials).rotated(entropy).ok_or_else(full)?;
    let stored = sealed(&ring, credentials, entropy);
    if !replace_row(meta, row.as_ref(), &stored)? {
        return Err(refusal("another process has changed it; repeat the command"));
    }
    copy_to_volumes(&stored, &files.roots).map(|()| ring)
}

/// Adds the keys that a rollback of the metadata has removed from the ring.
fn with_kept_keys(ring: KeyRing, volumes: &[PathBuf], credentials: &Credentials) -> KeyRing {
    let kept =
        volumes.iter().filter_map(|volume| open(&read_file(&volume.join(KEPT_FILE))?, credentials).ok());
    kept.fold(ring, |ring, kept| {
        let known = ring.ids();
        if kept.ids().iter().all(|id| known.contains(id)) { ring } else { ring.following(&kept) }
    })
}

fn read_file(path: &Path) -> Option<Vec<u8>> {
    hex::decode(read_private_file(path).ok()??.trim()).ok()
}

/// Returns the ring, and whether the row has it in the form that the settings require.
fn load(
    row: Option<&Stored<Cursor>>,
    files: &CredentialFiles,
    credentials: &Credentials,
) -> Result<Option<(KeyRing, bool)>, Error> {
    match row {
        Some(row) => unseal(&row.record.position, credentials).map(Some),
        None => latest_file(&files.roots, credentials)
            .map(|stored| Ok((open(&stored, credentials)?, false)))
            .transpose(),
    }
}

/// Returns `false` if the row has changed since it was read.
fn replace_row(meta: &impl KeyRow, old: Option<&Stored<Cursor>>, stored: &[u8]) -> Result<bool, Error> {
    let (key, mut transaction) = (SystemRow::MasterKey.row(), Transaction::new());
    transaction.expect_unchanged(key.clone(), old.map(|row| row.revision));
    transaction.put(key, &Cursor { position: stored.to_vec() });
    meta.write(transaction)
}

/// Returns the file for volumes that get a metadata replica while the server runs.
pub(super) fn private_file(meta: &impl KeyRow) -> Result<Option<PrivateFile>, Error> {
    let row = meta.read(&SystemRow::MasterKey.row())?;
    Ok(row.map(|row| PrivateFile { name: FILE, text: Zeroizing::new(hex::encode(&row.record.position)) }))
}

/// Checks that the operator's key opens the stored key, if there is one. Changes nothing.
pub(super) fn check(meta: &impl KeyRow, credentials: &Credentials) -> Result<(), Error> {
    let Some(row) = meta.read(&SystemRow::MasterKey.row())? else { return Ok(()) };
    open(&row.record.position, credentials).map(drop)
}

/// Opens a key ring as another row or a backup has stored it.
pub(super) fn open(stored: &[u8], credentials: &Credentials) -> Result<KeyRing, Error> {
    unseal(stored, credentials).map(|(ring, _)| ring)
}

/// Returns whether the deployment has a master key that these credentials cannot open.
pub(super) fn is_lost(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
) -> Result<bool, Error> {
    Ok(load(meta.read(&SystemRow::MasterKey.row())?.as_ref(), files, credentials).is_err())
}

/// Replaces a lost master key by a new one.
pub(super) fn replace(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
    entropy: &dyn Entropy,
) -> Result<(), Error> {
    let position = sealed(&KeyRing::generate(entropy), credentials, entropy);
    let mut transaction = Transaction::new();
    transaction.put(SystemRow::MasterKey.row(), &Cursor { position: position.clone() });
    meta.write(transaction)?;
    copy_to_volumes(&position, &files.roots)
}

fn operator_key(credentials: &Credentials) -> Option<MasterKey> {
    credentials.master_key.as_deref().map(|key| MasterKey::new(*key))
}

/// Returns the ring as it is stored.
fn sealed(ring: &KeyRing, credentials: &Credentials, entropy: &dyn Entropy) -> Vec<u8> {
    operator_key(credentials)
        .map_or_else(|| ring.expose().to_vec(), |key| key.seal(ring.expose(), NAME, entropy))
}

/// Returns the content of the first file with the most keys, because a volume can have missed a rotation. Damaged files come last.
fn latest_file(volumes: &[PathBuf], credentials: &Credentials) -> Option<Vec<u8>> {
    let read = |volume: &PathBuf| read_file(&volume.join(FILE));
    let is_damaged = |stored: &[u8]| {
        KeyRing::from_bytes(stored).is_none()
            && operator_key(credentials)
                .is_some_and(|key| key.open(stored, NAME) == Err(UnsealError::Damaged))
    };
    volumes
        .iter()
        .filter_map(read)
        .min_by_key(|stored| (is_damaged(stored), Reverse(KeyRing::count_in(stored))))
}

/// Writes the file to each of the first volumes that lacks it, and to every volume that has other content: that may be the key
/// without encryption.
fn copy_to_volumes(stored: &[u8], volumes: &[PathBuf]) -> Result<(), Error> {
    let failure = |(number, volume): (usize, &PathBuf)| {
        let error = copy_to_volume(stored, volume, number < COPIES).err()?;
        Some(format!("{}: {error}", volume.join(FILE).display()))
    };
    match Vec::from_iter(volumes.iter().enumerate().filter_map(failure)).join("; ").as_str() {
        "" => Ok(()),
        failures => Err(Error::Other(format!(
            "the metadata has the key, but its rebuild would need files that cannot be written ({failures}). Correct that, and start the server, which writes them"
        ))),
    }
}

fn copy_to_volume(stored: &[u8], volume: &Path, must_have_it: bool) -> std::io::Result<()> {
    let (text, path) = (Zeroizing::new(hex::encode(stored)), volume.join(FILE));
    match read_private_file(&path) {
        Ok(Some(there)) if there == *text => Ok(()),
        Ok(None) if !must_have_it => Ok(()),
        _ => keep_later_keys(stored, volume).and_then(|()| replace_private_file(&path, text.as_bytes())),
    }
}

/// Saves the file of a volume if it has more keys than the row.
fn keep_later_keys(stored: &[u8], volume: &Path) -> std::io::Result<()> {
    let later =
        read_file(&volume.join(FILE)).filter(|there| KeyRing::count_in(there) > KeyRing::count_in(stored));
    let Some(later) = later else { return Ok(()) };
    tracing::error!(volume = %volume.display(), "the metadata is older than a rotation of the key; rotate it again");
    replace_private_file(&volume.join(KEPT_FILE), hex::encode(later).as_bytes())
}

/// Decrypts the stored key. Returns it, and whether it is stored as the current configuration requires.
fn unseal(stored: &[u8], credentials: &Credentials) -> Result<(KeyRing, bool), Error> {
    let operator_key = operator_key(credentials);
    if let Some(plain) = KeyRing::from_bytes(stored) {
        return Ok((plain, operator_key.is_none()));
    }
    let Some(operator_key) = operator_key else {
        return Err(unusable(
            "it is encrypted with the operator's key; set HOLDALL_MASTER_KEY. If it is lost, see docs/backup.md",
        ));
    };
    let before = credentials.old_master_key.as_deref().map(|key| MasterKey::new(*key));
    let (opened, is_current) = match (operator_key.open(stored, NAME), before) {
        (Err(UnsealError::OtherKey), Some(before)) => (before.open(stored, NAME), false),
        (opened, _) => (opened, true),
    };
    let opened = opened.map_err(|error| {
        unusable(&format!("{error}; check HOLDALL_MASTER_KEY. If it is lost, see docs/backup.md"))
    })?;
    KeyRing::from_bytes(&opened).map(|ring| (ring, is_current)).ok_or_else(|| unusable("it is damaged"))
}

fn unusable(reason: &str) -> Error {
    Error::Other(format!("the master key, which encrypts stored secrets, cannot be used: {reason}"))
}

#[cfg(test)]
#[path = "master_key_tests.rs"]
mod tests;
