//! The description of a repository. No backup can be decrypted without it, so a target has it in two files, each with a checksum.

use bytes::Bytes;
use serde::Deserialize;
use serde::Serialize;
use sha2::Digest as _;
use sha2::Sha256;

use super::repository::damaged;
use super::target::TargetFiles;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;

/// Name of the file that describes the repository.
pub(super) const DESCRIPTION: &str = "holdall-backup.json";

/// Name of a second file with the same content.
pub(super) const SPARE: &str = "holdall-backup.spare";

/// The only content of a target that is never encrypted.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct RepositoryDescription {
    /// Format of the newest release that has written a backup; 1 for all up to format 13.
    pub(super) format: u16,
    /// Random hexadecimal digits, for the key and for the digests of rows.
    pub(super) salt: String,
    /// An empty text that is sealed with the key, in hexadecimal digits. Only encrypted repositories have it.
    pub(super) key_check: Option<String>,
}

/// The content of each of the two files.
#[derive(Serialize, Deserialize)]
struct DescriptionFile {
    #[serde(flatten)]
    description: RepositoryDescription,
    /// Releases before format 14 wrote neither a checksum nor a spare.
    checksum: Option<String>,
}

/// A description as a target has it.
pub(super) struct StoredDescription {
    pub(super) description: RepositoryDescription,
    /// The name of the file that could not be used, if there is one.
    pub(super) bad_file: Option<&'static str>,
}

impl RepositoryDescription {
    fn checksum(&self) -> String {
        let key_check = self.key_check.as_deref().unwrap_or_default();
        hex::encode(Sha256::digest(format!("{} {} {key_check}", self.format, self.salt)))
    }
}

impl DescriptionFile {
    /// Returns `None` if the bytes are damaged.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let file: Self = serde_json::from_slice(bytes).ok()?;
        file.checksum.as_ref().is_none_or(|sum| *sum == file.description.checksum()).then_some(file)
    }
}

impl TargetFiles {
    /// Reads the description from the first file that is sound. Returns `None` if the target has no repository.
    pub(super) async fn description(&self) -> Result<Option<StoredDescription>, RecoveryError> {
        let (main, spare) = (self.get(DESCRIPTION).await, self.get(SPARE).await);
        // In a folder, an error can be a bad sector of one file. In a bucket it is an outage.
        let (main, spare) =
            if matches!(self, Self::Folder(..)) { (main, spare) } else { (Ok(main?), Ok(spare?)) };
        let decode =
            |read: &Result<Option<Bytes>, Error>| DescriptionFile::decode(read.as_ref().ok()?.as_ref()?);
        let of_spare = decode(&spare).filter(|file| file.checksum.is_some());
        let (file, bad_file) = match (decode(&main), of_spare) {
            // Either one can be the only way to decrypt the backups.
            (Some(file), Some(other))
                if file.checksum.is_some() && file.description.salt != other.description.salt =>
            {
                self.check_single().await?;
                self.check_copies(SPARE).await?;
                return refuse(format!(
                    "{DESCRIPTION} and {SPARE} are both intact, but describe different repositories; keep a copy of both, and remove the \
                     one that was put there from elsewhere"
                ));
            }
            (Some(file), of_spare) => {
                let lacks_spare =
                    file.checksum.is_some() && of_spare.is_none_or(|it| it.checksum != file.checksum);
                (file, lacks_spare.then_some(SPARE))
            }
            (None, None) => return main?.map_or(Ok(None), |_| Err(damaged(DESCRIPTION))),
            // The files of backups that are on the same disk would look missing or unused.
            (None, Some(_)) if matches!(main, Ok(None)) && self.is_pooled().await? => {
                let reason = "is missing; mount all disks of the pool. If its disk is gone for good, copy holdall-backup.spare to that name";
                return Err(RecoveryError::Damaged { name: DESCRIPTION.to_owned(), reason });
            }
            (None, Some(file)) => (file, Some(DESCRIPTION)),
        };
        Ok(Some(StoredDescription { description: file.description, bad_file }))
    }

    /// Writes a description to those of its files that have other content.
    pub(super) async fn put_description(&self, description: RepositoryDescription) -> Result<(), Error> {
        let file = DescriptionFile { checksum: Some(description.checksum()), description };
        let bytes = Bytes::from(serde_json::to_vec(&file).unwrap_or_default());
        for name in [DESCRIPTION, SPARE] {
            if !self.get(name).await.is_ok_and(|stored| stored.as_ref() == Some(&bytes)) {
                self.put(name, bytes.clone()).await?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "description_tests.rs"]
mod tests;
