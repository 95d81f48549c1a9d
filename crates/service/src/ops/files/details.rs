//! The details of a file or folder: its size, who has access to it, and its latest changes.
//!
//! Invariant: a change is shown only if the caller may read its key now. Earlier versions, earlier keys and deletions also need the
//! right to use the trash, so a share never reveals what was in a folder before.

use std::cmp::Reverse;

use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::authors::AuthorNames;
use super::authors::ShownAuthor;
use super::check_folder;
use super::names;
use super::object_key;
use super::shares::Recipient;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::s3::date::iso;
use crate::s3::operation::Operation;
use crate::store::sharing::is_folder;
use crate::store::trash::activity::ActivityKind;
use crate::store::trash::activity::FileActivity;

/// Changes in a reply.
const SHOWN_MAX: usize = 100;

/// Newest changes whose permissions are checked.
const CHECKED_MAX: usize = 2000;

/// Rows that are read at once.
const ROWS: usize = 1000;

/// Pages of files that are read, and pages of their history. That takes some tenths of a second.
const PAGES_MAX: usize = 100;

/// The details of a file or folder.
#[derive(Default, Serialize)]
pub struct PathDetails {
    /// Number and size of the files, with those in subfolders.
    files: u64,
    bytes: u64,
    /// `false` if the folder has more files or history than a call reads.
    complete: bool,
    /// The shares of the file and of the folders above it, as far as the caller may know them.
    access: Vec<Recipient>,
    /// Number of the links to those. `None` if the caller may not know it.
    links: Option<usize>,
    /// `false` if the activity has only the last change of each file.
    has_history: bool,
    activity: Vec<ShownActivity>,
}

#[derive(Serialize)]
struct ShownActivity {
    at: String,
    kind: ActivityKind,
    key: String,
    /// The key before a move, if the caller may read it.
    from: Option<String>,
    author: Option<ShownAuthor>,
}

/// Adds changes to a list, newest first. A restored version has the same write twice.
fn keep_newest(changes: &mut Vec<FileActivity>, more: impl IntoIterator<Item = FileActivity>) {
    fn order(change: &FileActivity) -> (Reverse<(Timestamp, ActivityKind)>, &str) {
        (Reverse((change.at, change.kind)), &change.key)
    }
    changes.extend(more);
    changes.sort_by(|one, other| order(one).cmp(&order(other)));
    changes.dedup();
    changes.truncate(CHECKED_MAX);
}

impl FileLayer<'_> {
    /// Returns the details of a file or folder.
    pub async fn details(&self, bucket: &str, key: &str) -> Result<PathDetails, Error> {
        let bucket = self.open(bucket).await?;
        let mut details =
            PathDetails { has_history: self.has_trash(&bucket).await?, ..PathDetails::default() };
        let changes = match is_folder(key) {
            true => self.read_folder(&bucket, key, &mut details).await?,
            false => self.read_file(&bucket, key, &mut details).await?,
        };
        (details.access, details.links) = self.access_to(&bucket, key).await?;
        let mut names = AuthorNames::default();
        for FileActivity { at, kind, key: changed, from, author } in
            changes.iter().filter(|change| !change.ends_save(&changes)).cloned()
        {
            if !self.may_know(&bucket, key, &changed).await? {
                continue;
            }
            let from = match from {
                Some(from) if self.may_know(&bucket, key, &from).await? => Some(from),
                _ => None,
            };
            let author = names.of(self, author).await?;
            details.activity.push(ShownActivity { at: iso(at), kind, key: changed, from, author });
            if details.activity.len() == SHOWN_MAX {
                break;
            }
        }
        Ok(details)
    }

    async fn read_file(
        &self,
        bucket: &OpenBucket,
        key: &str,
        details: &mut PathDetails,
    ) -> Result<Vec<FileActivity>, Error> {
        self.require(bucket, FileAccess::Object(Operation::GetObject, key)).await?;
        let file = self.store().objects().get(bucket.id(), &object_key(key)?).await?;
        let Some(file) = file else {
            // As for GetObject, only those who may list learn that a key is free.
            self.require(bucket, FileAccess::List(names::split(key).0)).await?;
            return Err(Error::no_such_key(key));
        };
        (details.files, details.bytes, details.complete) = (1, file.record.head.size, true);
        let mut changes = Vec::from_iter(FileActivity::of_version(key, &file.record));
        if details.has_history {
            keep_newest(&mut changes, self.store().trash().file_activity(bucket.id(), key).await?);
        }
        Ok(changes)
    }

    async fn read_folder(
        &self,
        bucket: &OpenBucket,
        folder: &str,
        details: &mut PathDetails,
    ) -> Result<Vec<FileActivity>, Error> {
        check_folder(folder)?;
        self.require(bucket, FileAccess::ListAll(folder)).await?;
        let (place, mut changes, mut after) = ((bucket.id(), folder), Vec::new(), None::<String>);
        for _ in 0..PAGES_MAX {
            let rows = self.store().current_objects(place, after.as_deref(), ROWS).await?;
            details.files += rows.iter().filter(|(key, _)| !is_folder(key)).count() as u64;
            details.bytes += rows.iter().map(|(_, file)| file.record.head.size).sum::<u64>();
            keep_newest(
                &mut changes,
                rows.iter().filter_map(|(key, file)| FileActivity::of_version(key, &file.record)),
            );
            after = rows.get(ROWS - 1).map(|(key, _)| key.clone());
            if after.is_none() {
                break;
            }
            tokio::task::yield_now().await;
        }
        details.complete = after.take().is_none();
        for _ in 0..if details.has_history { PAGES_MAX } else { 0 } {
            let earlier;
            (earlier, after) = self.store().trash().folder_activity(place, after.as_deref()).await?;
            keep_newest(&mut changes, earlier);
            if after.is_none() {
                break;
            }
            tokio::task::yield_now().await;
        }
        details.complete &= after.is_none();
        Ok(changes)
    }
}
