//! The photos and films of a person, by their capture dates.
//!
//! `library` lists the photos of a place, `dates` reads their capture dates, and `timeline` sorts them for one caller.
//! `excerpt` gives the first page of a large place without its list.
//!
//! Invariants:
//! - No write of an object does anything for the timeline. The rows of the objects alone say which photos exist.
//! - A file appears in a reply only if the caller may list its place and its folder, and read the file. The same holds for its month.
//!
//! `console` calls this module, and `drive` finds pictures by number in its libraries.

mod dates;
mod excerpt;
pub(super) mod library;
mod timeline;

use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::check_folder;
use super::check_requester_pays;
use super::search::FolderName;
use crate::ops::Error;
use crate::s3::operation::Operation;
use crate::store::sharing::is_folder;

impl FileLayer<'_> {
    /// Returns one folder, or else the caller's home, shares and team folders in the order of their names. Also returns `false` if
    /// it has left out a place whose files the caller can see.
    async fn photo_places(
        &self,
        within: Option<&FolderName>,
    ) -> Result<(Vec<(OpenBucket, String)>, bool), Error> {
        if let Some(FolderName { bucket, folder }) = within {
            let bucket = self.open(bucket).await?;
            check_folder(folder)?;
            self.require(&bucket, FileAccess::ListAll(folder)).await?;
            return Ok((vec![(bucket, folder.clone())], true));
        }
        let (mut places, mut has_all) = (Vec::new(), true);
        for (bucket, top) in self.places().await?.roots() {
            let Some(bucket) = self.find(&bucket).await?.filter(|bucket| bucket.files.is_net_disk) else {
                continue;
            };
            match self.may_search(&bucket, &top).await? {
                true => places.push((bucket, top)),
                false => has_all &= !self.allows(&bucket, FileAccess::List(&top)).await?,
            }
        }
        Ok((places, has_all))
    }

    /// Returns whether the caller may list a folder with its subfolders, or read a file.
    pub(super) async fn may_search(&self, bucket: &OpenBucket, top: &str) -> Result<bool, Error> {
        let access = if is_folder(top) {
            FileAccess::ListAll(top)
        } else {
            FileAccess::Object(Operation::GetObject, top)
        };
        Ok(check_requester_pays(self.context.identity, &bucket.row, false).is_ok()
            && self.allows(bucket, access).await?)
    }
}
