//! Tells sync clients which folders have changed, and when the data has gone back in time.
//!
//! In a home or team folder, the commit that changes an object also writes the mark of each folder above it. The revision of
//! the mark is the version of the folder. A version that changes too often only costs a listing; one that misses a change
//! makes a client skip files. So versions count only within one [epoch](Folders::folder_epoch).

use super::Error;
use super::Store;
use super::objects::versioned_key::VersionedKey;
use crate::base::BucketId;
use crate::meta::Transaction;
use crate::meta::keys::files;
use crate::meta::records::Bucket;
use crate::meta::records::BucketFiles;
use crate::meta::records::Cursor;
use crate::meta::records::Empty;
use crate::meta::records::ToldRestores;

/// The period in which sync clients may compare the versions and the ids of the folders of a bucket.
pub struct FolderEpoch {
    /// Changes when objects may have changed without their marks: with the history, and while a server with volumes was stopped.
    pub of_versions: String,
    /// Changes when the bucket may have gone back in time.
    pub(crate) of_ids: String,
}

/// Returns whether a bucket is a home or team folder, or may be one.
pub(super) fn has_marks(bucket: &Bucket) -> bool {
    !bucket.shared::<BucketFiles>().is_ok_and(|files| files.is_none_or(|files| !files.is_net_disk))
}

/// Adds the marks of the folders above a key to the transaction that changes it.
pub(super) fn touch(transaction: &mut Transaction, changed: &VersionedKey<'_>) {
    if !has_marks(changed.bucket()) {
        return;
    }
    let key = changed.key.as_str();
    for end in [0].into_iter().chain(key.match_indices('/').map(|(slash, _)| slash + 1)) {
        transaction.put_empty(files::folder_mark(changed.bucket, &key[..end]));
    }
}

/// Operations on the versions, the ids and the locks in homes and team folders.
#[derive(Clone, Copy)]
pub struct Folders<'a> {
    pub(crate) store: &'a Store,
}

impl Store {
    /// Returns the operations for sync clients and WebDAV.
    #[doc(hidden)]
    pub const fn folders(&self) -> Folders<'_> {
        Folders { store: self }
    }
}

impl Folders<'_> {
    /// Returns a number that changes with everything below a folder of a home or team folder.
    pub async fn folder_version(self, bucket: BucketId, folder: &str) -> Result<u64, Error> {
        let mark =
            self.store.metadata.get_in::<Empty>(Some(bucket), &files::folder_mark(bucket, folder)).await?;
        // Marks do not move with their bucket.
        let arrival = self.store.engines().databases().map_or(0, |databases| databases.arrival_of(bucket));
        Ok(mark.map_or(0, |mark| mark.revision).max(arrival))
    }

    /// Returns the epoch of a home or team folder. A standby writes no marks, so it has no epoch.
    pub async fn folder_epoch(self, bucket: &str) -> Result<Option<FolderEpoch>, Error> {
        if !self.store.role().current().await?.is_primary() {
            return Ok(None);
        }
        let history = self.history().await?;
        Ok(Some(FolderEpoch {
            of_versions: format!("{history}/{}", self.store.run_id().await?),
            of_ids: format!("{history}/{}", self.last_restore(bucket).await?),
        }))
    }

    /// Returns a text that changes with everything below a folder of a home or team folder, or `None` on a standby.
    pub async fn folder_state(self, bucket: &Bucket, folder: &str) -> Result<Option<String>, Error> {
        let Some(epoch) = self.folder_epoch(&bucket.name).await? else { return Ok(None) };
        let version = self.folder_version(bucket.id, folder).await?;
        Ok(Some(format!("{}/{}/{version}", epoch.of_versions, epoch.of_ids)))
    }

    /// Returns a number that changes with each restore of a bucket.
    async fn last_restore(self, bucket: &str) -> Result<u64, Error> {
        Ok(self.store.metadata.get::<Empty>(&files::restored(bucket)).await?.map_or(0, |row| row.revision))
    }

    /// Returns a text that changes when one of these buckets may have lost its newest files: after a restore of the bucket or of
    /// a backup, and after a change of sites. It stays when the user gets or loses a bucket, unless the lost one was also restored:
    /// a restore can end shares. With `are_all`, the user has no other buckets.
    pub async fn restore_fingerprint(
        self,
        user: &str,
        buckets: &[&str],
        are_all: bool,
    ) -> Result<String, Error> {
        loop {
            let row = self.store.metadata.get::<ToldRestores>(&files::restore_told(user)).await?;
            let (revision, before) = row.map(|row| (row.revision, row.record)).unzip();
            let mut told = before.clone().unwrap_or_default();
            for (bucket, known) in
                told.buckets.iter_mut().filter(|(bucket, _)| are_all || buckets.contains(&bucket.as_str()))
            {
                let last = self.last_restore(bucket).await?;
                told.count += u64::from(std::mem::replace(known, last) != last);
            }
            told.buckets.retain(|(bucket, _)| !are_all || buckets.contains(&bucket.as_str()));
            for bucket in buckets {
                if told.buckets.iter().all(|(known, _)| known != bucket) {
                    told.buckets.push(((*bucket).to_owned(), self.last_restore(bucket).await?));
                }
            }
            if before.as_ref() == Some(&told)
                || self.store.replace_row(files::restore_told(user), revision, &told).await?
            {
                return Ok(format!("{}/{}", self.history().await?, told.count));
            }
        }
    }

    /// Changes the fingerprint of a bucket. A restore does this before and after each step.
    pub(crate) async fn note_restore(self, bucket: &str) -> Result<(), Error> {
        self.store.put_row(files::restored(bucket), &Empty).await
    }

    /// Changes the fingerprint of all buckets, because the metadata may have gone back in time.
    pub async fn begin_history(self) -> Result<(), Error> {
        let position = self.store.random_bytes().to_vec();
        self.store.put_row(files::sync_history(), &Cursor { position }).await
    }

    /// Returns the name of the history of this metadata. The first call chooses its random part.
    async fn history(self) -> Result<String, Error> {
        let term = self.store.role().current().await?.state.map_or(1, |state| state.term);
        let adoption = if self.store.is_shared() { self.store.run_id().await? } else { 0 };
        loop {
            if let Some(row) = self.store.metadata.get::<Cursor>(&files::sync_history()).await? {
                return Ok(format!("{}/{term}/{adoption}", hex::encode(row.record.position)));
            }
            let position = self.store.random_bytes().to_vec();
            self.store.replace_row(files::sync_history(), None, &Cursor { position }).await?;
        }
    }
}
