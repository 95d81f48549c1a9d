//! Adds up the files below a folder of a home or team folder.
//!
//! A sum is kept with the version of its folder. So after a change, only the folders above it are listed again.

use quick_cache::sync::Cache;

use super::Error;
use super::file_ids::digest;
use super::folder_marks::FolderEpoch;
use super::folder_marks::Folders;
use crate::base::BucketId;

/// Folders whose size is kept, at about 100 bytes each.
const FOLDERS_MAX: usize = 100_000;

/// Most and fewest rows that are read at once. Rows inside a subfolder are read in vain, so the number adapts.
const ROWS: (usize, usize) = (1000, 8);

/// The sizes of folders, by a digest of their bucket, key and version.
pub(super) struct FolderSizes(Cache<String, u64>);

impl Default for FolderSizes {
    fn default() -> Self {
        Self(Cache::new(FOLDERS_MAX))
    }
}

/// A folder whose entries are being added up.
struct OpenFolder {
    key: String,
    cache_key: String,
    after: String,
    bytes: u64,
}

impl Folders<'_> {
    /// Returns the size of all files below a folder.
    pub async fn folder_size(
        self,
        bucket: BucketId,
        epoch: &FolderEpoch,
        folder: &str,
    ) -> Result<u64, Error> {
        let (sizes, mut above) = (&self.store.commits.folder_sizes.0, Vec::<OpenFolder>::new());
        let mut open = self.open_folder(bucket, epoch, folder.to_owned()).await?;
        let mut known = sizes.get(&open.cache_key);
        loop {
            if known.is_none()
                && let Some(subfolder) = self.add_files(bucket, &mut open).await?
            {
                above.push(std::mem::replace(&mut open, self.open_folder(bucket, epoch, subfolder).await?));
                known = sizes.get(&open.cache_key);
                continue;
            }
            let bytes = known.take().unwrap_or(open.bytes);
            sizes.insert(open.cache_key, bytes);
            let Some(parent) = above.pop() else { return Ok(bytes) };
            open = OpenFolder { bytes: parent.bytes + bytes, ..parent };
        }
    }

    /// Reads the version of a folder before its files, so a change during the sum leads to another one.
    async fn open_folder(
        self,
        bucket: BucketId,
        epoch: &FolderEpoch,
        key: String,
    ) -> Result<OpenFolder, Error> {
        let version = format!("{}/{}", bucket.0, self.folder_version(bucket, &key).await?);
        let cache_key = digest(&[&epoch.of_versions, &version, &key]);
        Ok(OpenFolder { cache_key, after: key.clone(), key, bytes: 0 })
    }

    /// Adds the files of a folder up to its next subfolder, and returns that.
    async fn add_files(self, bucket: BucketId, open: &mut OpenFolder) -> Result<Option<String>, Error> {
        let mut limit = ROWS.1;
        loop {
            let rows = self.store.current_objects((bucket, &open.key), Some(&open.after), limit).await?;
            let is_last = rows.len() < limit;
            for (key, object) in rows {
                if let Some(slash) = key[open.key.len()..].find('/') {
                    let subfolder = key[..=open.key.len() + slash].to_owned();
                    open.after = format!("{subfolder}{}", char::MAX).max(key);
                    return Ok(Some(subfolder));
                }
                (open.bytes, open.after) = (open.bytes + object.record.head.size, key);
            }
            if is_last {
                return Ok(None);
            }
            limit = (limit * 4).min(ROWS.0);
        }
    }
}
