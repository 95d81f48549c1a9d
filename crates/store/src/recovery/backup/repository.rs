//! The files of all backups in one target. Each file has a checksum, or is encrypted and authenticated.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::Digest as _;
use sha2::Sha256;

use super::description::DESCRIPTION;
use super::description::RepositoryDescription;
use super::description::StoredDescription;
use super::target::TargetFiles;
use crate::auth::Secret;
use crate::auth::key_of_passphrase;
use crate::base::BlobId;
use crate::base::DATA_FORMAT;
use crate::crypto::MasterKey;
use crate::meta::transfer;
use crate::recovery::RecoveryError;
use crate::recovery::backup::target::BackupTarget;
use crate::recovery::refuse;
use crate::resources::blocking::ThreadPool;
use crate::store::Error;
use crate::store::Machine;
use crate::sys::disk::PoolWitnesses;
use crate::sys::entropy::Entropy;

/// Name of the file with the id of the deployment that writes the backups.
pub(super) const OWNER: &str = "owner";

const DIGEST_BYTES: usize = 32;

/// An open repository.
pub struct Repository {
    pub(super) files: TargetFiles,
    pub(super) salt: String,
    pub(super) location: String,
    key: Option<Arc<MasterKey>>,
    reads_back: bool,
    /// Set while a backup writes to a pool.
    pub(super) witnesses: Option<Arc<Mutex<PoolWitnesses>>>,
    /// The file of the description that could not be used when the repository was opened.
    pub(super) bad_description: Option<&'static str>,
    /// Set if a reader has found damage.
    pub(super) has_damage: AtomicBool,
    /// Set if the target has refused the record of that.
    pub(super) has_unrecorded_damage: AtomicBool,
    entropy: Arc<dyn Entropy>,
    /// Threads that compress, hash and encrypt.
    threads: ThreadPool,
    written: AtomicU64,
    read: AtomicU64,
}

impl Repository {
    /// Opens the repository in a target.
    pub async fn open(target: &BackupTarget, machine: &Machine) -> Result<Self, RecoveryError> {
        let (files, place) = (TargetFiles::new(target, Arc::clone(&machine.clock))?, &target.location);
        files.check_mounted().await?;
        let Some(StoredDescription { description, bad_file }) = files.description().await? else {
            let advice = match files {
                TargetFiles::Folder(..) => "; is its disk mounted?",
                TargetFiles::Bucket(_) => {
                    ". If it was deleted in a bucket with versioning, --as-of TIME reads the earlier versions."
                }
                TargetFiles::Versions(..) => " at that time.",
            };
            return Err(RecoveryError::Unknown(format!(
                "{place} has no backups: {DESCRIPTION} is missing{advice}"
            )));
        };
        if description.format > DATA_FORMAT {
            return refuse(format!(
                "the backups in {place} have the format {}, which needs a later release",
                description.format
            ));
        }
        let repository = Self::new(files, description.salt, target, machine).await?;
        let repository = Self { bad_description: bad_file, ..repository };
        match (&repository.key, description.key_check) {
            (None, None) => Ok(repository),
            (None, Some(_)) => refuse(format!("the backups in {place} are encrypted; give their passphrase")),
            (Some(_), None) => refuse(format!(
                "the backups in {place} are not encrypted; give no passphrase, or use a new target"
            )),
            (Some(key), Some(check)) => {
                match key.open(&hex::decode(check).map_err(|_| damaged(DESCRIPTION))?, DESCRIPTION) {
                    Ok(_) => Ok(repository),
                    Err(_) => refuse(format!("the passphrase does not match the backups in {place}")),
                }
            }
        }
    }

    /// Opens the repository in a target, or creates it.
    pub(super) async fn open_or_create(
        target: &BackupTarget,
        machine: &Machine,
    ) -> Result<Self, RecoveryError> {
        let files = TargetFiles::new(target, Arc::clone(&machine.clock))?;
        files.check_mounted().await?;
        if files.description().await?.is_none() {
            // A new repository would take the files of the old one for damaged or unused, and delete them.
            if files.is_used().await? {
                let reason =
                    "is missing, but others exist; mount all disks, restore that file, or use a new target";
                return Err(RecoveryError::Damaged { name: DESCRIPTION.to_owned(), reason });
            }
            let mut salt = [0; 16];
            machine.entropy.fill(&mut salt);
            let new = Self::new(files, hex::encode(salt), target, machine).await?;
            let key_check =
                new.key.as_ref().map(|key| hex::encode(key.seal(&[], DESCRIPTION, new.entropy.as_ref())));
            let description =
                RepositoryDescription { format: DATA_FORMAT, salt: new.salt.clone(), key_check };
            new.files.put_description(description).await?;
        }
        Self::open(target, machine).await
    }

    async fn new(
        files: TargetFiles,
        salt: String,
        target: &BackupTarget,
        machine: &Machine,
    ) -> Result<Self, RecoveryError> {
        let threads = ThreadPool::new("backup-coder", 4);
        let key = match target.passphrase.as_ref().map(|passphrase| Secret::new(passphrase.to_string())) {
            None => None,
            Some(passphrase) if passphrase.expose().is_empty() => return refuse("the passphrase is empty"),
            Some(passphrase) => {
                let salt = salt.clone();
                let key = threads.run(move || key_of_passphrase(&passphrase, salt.as_bytes())).await?;
                Some(Arc::new(MasterKey::new(*key.ok_or_else(|| damaged(DESCRIPTION))?)))
            }
        };
        let (entropy, written, read) = (Arc::clone(&machine.entropy), AtomicU64::new(0), AtomicU64::new(0));
        Ok(Self {
            files,
            salt,
            location: target.location.clone(),
            key,
            reads_back: false,
            witnesses: None,
            bad_description: None,
            has_damage: AtomicBool::new(false),
            has_unrecorded_damage: AtomicBool::new(false),
            entropy,
            threads,
            written,
            read,
        })
    }

    /// Replaces a bad file of the description, and records the format of this release, so that earlier releases neither restore nor
    /// prune its backups.
    pub(super) async fn renew_description(&self) -> Result<(), RecoveryError> {
        let stored = self.files.description().await?.ok_or_else(|| damaged(DESCRIPTION))?.description;
        let format = stored.format.max(DATA_FORMAT);
        Ok(self.files.put_description(RepositoryDescription { format, ..stored }).await?)
    }

    /// Sets whether each new file is read again and compared.
    pub(super) fn reading_back(self, reads_back: bool) -> Self {
        Self { reads_back, ..self }
    }

    /// Records that a deployment writes the backups. Two deployments would delete each other's files.
    pub(super) async fn claim(&self, deployment: &str, takes_over: bool) -> Result<(), RecoveryError> {
        // A full target cannot take the file again.
        if self.files.get(OWNER).await?.is_none() || takes_over && self.check_owner(deployment).await.is_err()
        {
            self.put(OWNER, deployment.to_owned()).await?;
        }
        self.check_owner(deployment).await
    }

    /// Refuses a repository that another deployment writes.
    pub(super) async fn check_owner(&self, deployment: &str) -> Result<(), RecoveryError> {
        match self.get::<String>(OWNER).await {
            Ok(owner) if owner == deployment => Ok(()),
            Ok(_) => refuse(
                "another deployment writes its backups there; use a new target, or --take-over if this one replaces it. A take-over \
                 restores nothing: if the data of that deployment is lost, run `holdall backup restore` first",
            ),
            Err(error @ RecoveryError::Damaged { .. }) => refuse(format!(
                "{error}; if no other deployment writes there, run `holdall backup create --take-over`"
            )),
            Err(error) => Err(error),
        }
    }

    /// Returns the bytes that were written and read.
    pub fn transferred(&self) -> (u64, u64) {
        (self.written.load(Ordering::Relaxed), self.read.load(Ordering::Relaxed))
    }

    /// Returns a random name for a new file.
    pub(super) fn new_id(&self) -> BlobId {
        let mut id = [0; 16];
        self.entropy.fill(&mut id);
        BlobId::from_bytes(id)
    }

    /// Writes a document. Only the slices of parts are not compressed.
    pub(super) async fn put<T: Serialize + Send + 'static>(
        &self,
        name: &str,
        document: T,
    ) -> Result<(), RecoveryError> {
        let (key, entropy, own_name) = (self.key.clone(), Arc::clone(&self.entropy), name.to_owned());
        let encode = move || {
            let mut bytes = if is_slice(&own_name) {
                transfer::encode(&document)
            } else {
                transfer::compress(&document)?
            };
            match key {
                Some(key) => bytes = key.seal(&bytes, &own_name, entropy.as_ref()),
                None => bytes.extend(digest(&own_name, &bytes)),
            }
            Some(Bytes::from(bytes))
        };
        let bytes = self.threads.run(encode).await?.ok_or_else(|| Error::internal("compress", name))?;
        self.witness(None).await?;
        self.files.put(name, bytes.clone()).await?;
        self.witness(Some(name)).await?;
        self.written.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        if self.reads_back && self.fetch(name).await? != bytes {
            self.files.delete(name).await?;
            return Err(RecoveryError::Damaged {
                name: name.to_owned(),
                reason: "came back with other bytes",
            });
        }
        Ok(())
    }

    async fn witness(&self, written: Option<&str>) -> Result<(), RecoveryError> {
        let Some(witnesses) = &self.witnesses else { return Ok(()) };
        self.files.witness(witnesses, written).await
    }

    /// Reads and verifies a document.
    pub(super) async fn get<T: DeserializeOwned + Send + 'static>(
        &self,
        name: &str,
    ) -> Result<T, RecoveryError> {
        let (bytes, key, own_name) = (self.fetch(name).await?, self.key.clone(), name.to_owned());
        let decode = move || {
            let opened = key.map(|key| key.open(&bytes, &own_name)).transpose().ok()?;
            let plain = match &opened {
                Some(plain) => plain.as_slice(),
                None => bytes.split_last_chunk().filter(|(plain, sum)| digest(&own_name, plain) == **sum)?.0,
            };
            if is_slice(&own_name) { transfer::decode(plain) } else { transfer::decompress(plain) }
        };
        let document = self.threads.run(decode).await?;
        if document.is_none() {
            // A file of another repository is not damaged, and must not be deleted as such.
            self.files.check_single().await?;
            self.files.check_copies(name).await?;
        }
        document.ok_or_else(|| damaged(name))
    }

    async fn fetch(&self, name: &str) -> Result<Bytes, RecoveryError> {
        let missing = || RecoveryError::Damaged { name: name.to_owned(), reason: "is missing" };
        let bytes = self.files.get(name).await?.ok_or_else(missing)?;
        self.read.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        Ok(bytes)
    }
}

fn is_slice(name: &str) -> bool {
    name.starts_with("parts/")
}

fn digest(name: &str, bytes: &[u8]) -> [u8; DIGEST_BYTES] {
    Sha256::new().chain_update(name).chain_update([0]).chain_update(bytes).finalize().into()
}

/// Returns the error for a file that fails its checksum, or has the wrong content.
pub(super) fn damaged(name: &str) -> RecoveryError {
    RecoveryError::Damaged { name: name.to_owned(), reason: "is damaged" }
}
