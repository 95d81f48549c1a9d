//! The master key, which encrypts secrets in the metadata. It is stored in one row of the metadata. If the
//! operator configures a key, the master key is encrypted with it; changing the operator's key rewrites only
//! this row.
//!
//! Without an operator's key, the secrets can be read from the disks. With one, disks and backups alone are
//! not enough.
//!
//! The first volumes have a file with the same content. If all metadata is lost and rebuilt from part files,
//! the master key comes from this file, so encrypted data stays readable.

use std::path::PathBuf;

use zeroize::Zeroizing;

use super::Error;
use super::credentials::CredentialFiles;
use super::storage::runtime;
use holdall_core::config::Credentials;
use holdall_core::crypto::MasterKey;
use holdall_core::crypto::UnsealError;
use holdall_core::sys::disk::read_private_file;
use holdall_core::sys::disk::replace_private_file;
use holdall_core::sys::entropy::Entropy;
use holdall_engines::meta::CommitError;
use holdall_engines::meta::Expect;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::ReadLevel;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::SqlMetadataStore;
use holdall_engines::meta::Stored;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::Cursor;
use holdall_store::store::PrivateFile;

/// Name of the row, and the context that the encryption is bound to.
const NAME: &str = "master-key";

type Bytes = Zeroizing<[u8; MasterKey::BYTES]>;

/// Name of the file with the content of the row, as hexadecimal digits.
const FILE: &str = "master-key.hex";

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
        Err(error) => Err(unusable(&format!("it cannot be stored: {error}"))),
    }
}

/// Returns the master key of this deployment. Generates it if there is none, and writes it again if the
/// operator's key has changed.
pub(super) fn load_or_generate(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
    entropy: &dyn Entropy,
) -> Result<MasterKey, Error> {
    let key = SystemRow::MasterKey.row();
    let row = meta.read(&key)?;
    let operator_key = credentials.master_key.as_deref().map(|key| MasterKey::new(*key));
    let mut stored = row.as_ref().map(|row| row.record.position.clone()).or_else(|| read_files(&files.roots));
    let (bytes, is_current) = match &stored {
        Some(stored) => {
            let (bytes, is_current) = unseal(stored, operator_key.as_ref(), credentials)?;
            (bytes, is_current && row.is_some())
        }
        None if !files.may_generate => {
            return Err(unusable("none of the present volumes contains it, but an absent one may; mount it"));
        }
        None => {
            let mut generated = Bytes::default();
            entropy.fill(&mut *generated);
            (generated, false)
        }
    };
    if !is_current {
        let position = sealed(&bytes, operator_key.as_ref(), entropy);
        let mut transaction = Transaction::new();
        transaction.expect(match &row {
            Some(row) => Expect::Revision(key.clone(), row.revision),
            None => Expect::Absent(key.clone()),
        });
        transaction.put(key, &Cursor { position: position.clone() });
        if !meta.write(transaction)? {
            // Another server has written the row since it was read.
            return load_or_generate(meta, files, credentials, entropy);
        }
        stored = Some(position);
    }
    copy_to_volumes(&stored.unwrap_or_default(), &files.roots);
    Ok(MasterKey::new(*bytes))
}

/// Returns the file for volumes that get a metadata replica while the server runs.
pub(super) fn private_file(meta: &impl KeyRow) -> Result<Option<PrivateFile>, Error> {
    let row = meta.read(&SystemRow::MasterKey.row())?;
    Ok(row.map(|row| PrivateFile { name: FILE, text: Zeroizing::new(hex::encode(&row.record.position)) }))
}

/// Checks that the operator's key opens the stored key, if there is one. Changes nothing.
pub(super) fn check(meta: &impl KeyRow, credentials: &Credentials) -> Result<(), Error> {
    let Some(row) = meta.read(&SystemRow::MasterKey.row())? else { return Ok(()) };
    let operator_key = credentials.master_key.as_deref().map(|key| MasterKey::new(*key));
    unseal(&row.record.position, operator_key.as_ref(), credentials).map(drop)
}

/// Opens a master key as another row or a backup has stored it.
pub(super) fn open(stored: &[u8], credentials: &Credentials) -> Result<MasterKey, Error> {
    let operator_key = credentials.master_key.as_deref().map(|key| MasterKey::new(*key));
    unseal(stored, operator_key.as_ref(), credentials).map(|(bytes, _)| MasterKey::new(*bytes))
}

/// Returns whether the deployment has a master key that these credentials cannot open.
pub(super) fn is_lost(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
) -> Result<bool, Error> {
    let stored = meta
        .read(&SystemRow::MasterKey.row())?
        .map(|row| row.record.position)
        .or_else(|| read_files(&files.roots));
    Ok(stored.is_some_and(|stored| open(&stored, credentials).is_err()))
}

/// Replaces a lost master key by a new one.
pub(super) fn replace(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
    entropy: &dyn Entropy,
) -> Result<(), Error> {
    let mut bytes = Bytes::default();
    entropy.fill(&mut *bytes);
    let position =
        sealed(&bytes, credentials.master_key.as_deref().map(|key| MasterKey::new(*key)).as_ref(), entropy);
    let mut transaction = Transaction::new();
    transaction.put(SystemRow::MasterKey.row(), &Cursor { position: position.clone() });
    meta.write(transaction)?;
    copy_to_volumes(&position, &files.roots);
    Ok(())
}

/// Returns the key as it is stored.
fn sealed(bytes: &Bytes, operator_key: Option<&MasterKey>, entropy: &dyn Entropy) -> Vec<u8> {
    operator_key.map_or_else(|| bytes.to_vec(), |operator_key| operator_key.seal(&**bytes, NAME, entropy))
}

/// Returns the content of the first readable file on the volumes.
fn read_files(volumes: &[PathBuf]) -> Option<Vec<u8>> {
    let read = |volume: &PathBuf| hex::decode(read_private_file(&volume.join(FILE)).ok()??.trim()).ok();
    volumes.iter().find_map(read)
}

/// Writes the file to each of the first volumes that lacks it, and to every volume that has older content: that may be the key
/// without encryption.
fn copy_to_volumes(stored: &[u8], volumes: &[PathBuf]) {
    let text = Zeroizing::new(hex::encode(stored));
    for (number, path) in volumes.iter().map(|volume| volume.join(FILE)).enumerate() {
        let is_due = match read_private_file(&path) {
            Ok(Some(there)) => there != *text,
            Ok(None) => number < COPIES,
            Err(_) => true,
        };
        if is_due && let Err(error) = replace_private_file(&path, text.as_bytes()) {
            tracing::warn!(path = %path.display(), %error, "the master key could not be copied to this volume");
        }
    }
}

/// Decrypts the stored key. Returns it, and whether it is stored as the current configuration requires.
fn unseal(
    stored: &[u8],
    operator_key: Option<&MasterKey>,
    credentials: &Credentials,
) -> Result<(Bytes, bool), Error> {
    if let Ok(plain) = <[u8; MasterKey::BYTES]>::try_from(stored) {
        return Ok((Zeroizing::new(plain), operator_key.is_none()));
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
    let bytes = <[u8; MasterKey::BYTES]>::try_from(opened.as_slice());
    bytes.map(|bytes| (Zeroizing::new(bytes), is_current)).map_err(|_| unusable("it is damaged"))
}

fn unusable(reason: &str) -> Error {
    Error::Other(format!("the master key, which encrypts stored secrets, cannot be used: {reason}"))
}

#[cfg(test)]
#[path = "master_key_tests.rs"]
mod tests;
