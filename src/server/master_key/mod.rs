//! The master key, which encrypts secrets in the metadata. Its ring is stored in one row of the metadata. If the
//! operator configures a key, the master key is encrypted with it; changing the operator's key rewrites only
//! this row.
//!
//! Without an operator's key, the secrets can be read from the disks. With one, disks and backups alone are
//! not enough.
//!
//! The first volumes have a file with the same content. If all metadata is lost and rebuilt from part files,
//! the master key comes from this file, so encrypted data stays readable.

mod key_files;
mod row;
mod sealing;

use zeroize::Zeroizing;

use self::row::KeyRow;
use self::row::replace_row;
use self::sealing::sealed;
use self::sealing::unseal;
use self::sealing::unusable;
use super::Error;
use super::credentials::CredentialFiles;
use holdall_core::config::Credentials;
use holdall_core::crypto::KeyRing;
use holdall_core::sys::entropy::Entropy;
use holdall_engines::meta::Stored;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::keys::recovery;
use holdall_engines::meta::records::Cursor;
use holdall_engines::meta::records::SiteProgress;
use holdall_store::store::KEY_FILE;
use holdall_store::store::PrivateFile;

pub(super) use self::sealing::OperatorKeys;
pub(super) use self::sealing::open;

/// The keys with which a server starts.
pub(super) struct LoadedRing {
    pub(super) ring: KeyRing,
    /// A sentence for each file that differs from the row.
    pub(super) problems: Vec<String>,
}

/// Returns the keys of this deployment. Generates one if there is none, and writes them again if the operator's key has changed or
/// the metadata is older than a rotation.
pub(super) fn load_or_generate(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
    entropy: &dyn Entropy,
) -> Result<LoadedRing, Error> {
    let row = meta.read::<Cursor>(&SystemRow::MasterKey.row())?;
    let (own, is_current) = match load(row.as_ref(), files, credentials)? {
        Some(found) => found,
        None if files.may_generate => (KeyRing::generate(entropy), false),
        None => {
            return Err(unusable("none of the present volumes contains it, but an absent one may; mount it"));
        }
    };
    let (ring, unopened) = key_files::with_later_keys(&own, has_second_site(meta), &files.roots, credentials);
    let is_current = is_current && !ring.extends(&own);
    let current = row.as_ref().filter(|_| is_current).map(|row| row.record.position.clone());
    let stored = current.unwrap_or_else(|| sealed(&ring, credentials, entropy));
    if !is_current && !replace_row(meta, row.as_ref(), &stored)? {
        // Another server has written the row since it was read.
        return load_or_generate(meta, files, credentials, entropy);
    }
    let mut problems =
        key_files::write(&stored, files.roots.iter().filter(|volume| !unopened.contains(volume)));
    problems.extend(unopened.iter().map(|volume| key_files::describe_unopened(volume)));
    problems.iter().for_each(|problem| tracing::warn!("{problem}"));
    Ok(LoadedRing { ring, problems })
}

/// Adds a key that encrypts from now on, and returns the ring. After a crash, the row decides, and the next start writes the files.
pub(super) fn rotate(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
    entropy: &dyn Entropy,
) -> Result<KeyRing, Error> {
    let refusal = |reason: &str| Error::Other(format!("the key was not rotated: {reason}"));
    let row = meta.read::<Cursor>(&SystemRow::MasterKey.row())?;
    let (own, _) =
        load(row.as_ref(), files, credentials)?.ok_or_else(|| refusal("the deployment has none yet"))?;
    let (old, unopened) = key_files::with_later_keys(&own, has_second_site(meta), &files.roots, credentials);
    if let Some(volume) = unopened.first() {
        return Err(refusal(&key_files::describe_unopened(volume)));
    }
    let full = || refusal(&format!("a deployment can have at most {} keys", KeyRing::KEYS_MAX));
    let ring = old.rotated(entropy).ok_or_else(full)?;
    let stored = sealed(&ring, credentials, entropy);
    if !replace_row(meta, row.as_ref(), &stored)? {
        return Err(refusal("another process has changed it; repeat the command"));
    }
    write_files(&stored, files).map(|()| ring)
}

fn has_second_site(meta: &impl KeyRow) -> bool {
    matches!(meta.read::<SiteProgress>(&recovery::site_progress()), Ok(Some(_)))
}

/// Writes the files after a command has stored a new key.
fn write_files(stored: &[u8], files: &CredentialFiles) -> Result<(), Error> {
    match key_files::write(stored, &files.roots).join("; ").as_str() {
        "" => Ok(()),
        failures => Err(Error::Other(format!("the metadata has the new key, but {failures}"))),
    }
}

/// Returns the ring, and whether the row has it in the form that the settings require.
fn load(
    row: Option<&Stored<Cursor>>,
    files: &CredentialFiles,
    credentials: &Credentials,
) -> Result<Option<(KeyRing, bool)>, Error> {
    match row {
        Some(row) => unseal(&row.record.position, credentials).map(Some),
        None => Ok(key_files::recover(&files.roots, credentials)?.map(|ring| (ring, false))),
    }
}

/// Returns the file for volumes that get a metadata replica while the server runs.
pub(super) fn private_file(meta: &impl KeyRow) -> Result<Option<PrivateFile>, Error> {
    let row = meta.read::<Cursor>(&SystemRow::MasterKey.row())?;
    Ok(row.map(|row| PrivateFile { name: KEY_FILE, text: Zeroizing::new(hex::encode(&row.record.position)) }))
}

/// Checks that the operator's key opens the stored key, if there is one. Changes nothing.
pub(super) fn check(meta: &impl KeyRow, credentials: &Credentials) -> Result<(), Error> {
    let Some(row) = meta.read::<Cursor>(&SystemRow::MasterKey.row())? else { return Ok(()) };
    open(&row.record.position, credentials).map(drop)
}

/// Returns whether the deployment has a master key that these credentials cannot open.
pub(super) fn is_lost(
    meta: &impl KeyRow,
    files: &CredentialFiles,
    credentials: &Credentials,
) -> Result<bool, Error> {
    key_files::check_readable(&files.roots)?;
    Ok(load(meta.read::<Cursor>(&SystemRow::MasterKey.row())?.as_ref(), files, credentials).is_err())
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
    write_files(&position, files)
}

#[cfg(test)]
mod tests;
