//! Keeps a restore from publishing a file. A deleted file returns to its old key, where a shared folder may have taken the place of
//! its own.

use super::FileLayer;
use crate::ops::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::FileTask;
use crate::store::sharing::is_folder;

impl FileLayer<'_> {
    /// Refuses a restore that would put a file into a folder with links or shares, unless the file was deleted from that very folder.
    pub(super) async fn refuse_other_shared_folder(&self, task: &FileTask) -> Result<(), Error> {
        let (store, bucket) = (self.store(), task.source.1);
        let shared = store.sharing().keys(bucket, "").await?;
        for folder in shared.iter().filter(|key| !key.is_empty() && is_folder(key)) {
            if self.restores_foreign_file(task, folder).await? {
                let message = format!(
                    "The shared folder {folder:?} was given its name after the deletion, and others would \
                     see what is restored to it. Rename that folder or revoke its links and shares, and \
                     restore again."
                );
                return Err(Error::with(ErrorCode::InvalidRequest, message));
            }
        }
        Ok(())
    }

    /// Returns whether a restore brings a file to a folder from which it was not deleted.
    async fn restores_foreign_file(&self, task: &FileTask, folder: &str) -> Result<bool, Error> {
        let (trash, bucket) = (self.store().trash(), task.source.1);
        for item in &task.items {
            let path = match item.from.as_str() {
                inner if inner.starts_with(folder) => inner,
                outer if is_folder(outer) && folder.starts_with(outer) => folder,
                _ => continue,
            };
            let mut after = None::<String>;
            loop {
                let (mut files, next) = trash.deleted(bucket, path, after.as_deref()).await?;
                files.retain(|file| file.name.id.at >= task.since);
                if trash.has_foreign_file(bucket, folder, &files).await? {
                    return Ok(true);
                }
                after = next;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(false)
    }
}
