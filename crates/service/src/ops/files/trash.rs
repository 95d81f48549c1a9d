//! The trash of a home or team folder, for the people who may change all of it.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use futures_util::future::join_all;
use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::check_folder;
use crate::base::SignInMethod;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::bucket::configured;
use crate::ops::staging::is_trash_full;
use crate::policy::RequiredPermission;
use crate::s3::date::iso;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::s3::versioning::Versioning;
use crate::store::records::BucketTrash;
use crate::store::sharing::is_folder;
use crate::store::trash::entries::TrashEntry;
use crate::store::trash::key_history::KeyHistory;
use crate::store::trash::pages::HistoryCursor;
use crate::store::trash::versioned::join_pages;

/// Deleted files and folders of a reply.
const PAGE: usize = 1000;

/// Files that are purged at the same time, so that their commits share syncs.
const PARALLEL: usize = 64;

/// Attempts to purge one page while saves change its entries.
const CONFLICTS_MAX: usize = 16;

/// Sync clients and S3 delete a folder file by file. A whole interval of this length without a deleted file separates two deletions.
const INTERVAL_SECONDS: u64 = 10;

/// A deleted file, or a deleted folder with all of its files.
#[derive(Serialize)]
struct DeletedEntry {
    key: String,
    size: u64,
    files: u64,
    #[serde(serialize_with = "as_iso")]
    deleted: Timestamp,
    /// Beginning of the last deletion, if some files of the folder were deleted earlier. A restore leaves those in the trash.
    #[serde(skip_serializing_if = "Option::is_none")]
    since: Option<String>,
}

/// The first time of a deleted file in each interval of [`INTERVAL_SECONDS`].
#[derive(Default)]
struct DeletionTimes(BTreeMap<u64, Timestamp>);

/// The newest entries of a trash.
#[derive(Default, Serialize)]
pub struct DeletedFiles {
    entries: Vec<DeletedEntry>,
    total: u64,
    bytes: u64,
    days: u64,
    /// Bytes of the deleted files and of all earlier versions. In a full trash, also those of all other entries.
    size: u64,
    /// Size of the deleted files above which uploads are refused.
    limit: Option<u64>,
    /// `true` if uploads are refused.
    full: bool,
    /// The times of the entry that files are added to.
    #[serde(skip)]
    times: DeletionTimes,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn as_iso<S: serde::Serializer>(time: &Timestamp, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&iso(*time))
}

impl DeletionTimes {
    fn add(&mut self, at: Timestamp) {
        let first = self.0.entry(at.as_secs() / INTERVAL_SECONDS).or_insert(at);
        *first = at.min(*first);
    }

    /// Returns the beginning of the last deletion, or `None` if there was only one.
    fn last_deletion(&self) -> Option<Timestamp> {
        let mut pairs = self.0.iter().rev().zip(self.0.keys().rev().skip(1));
        pairs.find(|((later, _), earlier)| **later > **earlier + 1).map(|((_, first), _)| *first)
    }
}

impl DeletedFiles {
    /// Adds a file as part of the entry `key`. Files come in the order of their keys.
    fn add(&mut self, key: &str, file: &TrashEntry) {
        if self.entries.last().is_none_or(|last| last.key != key) {
            self.finish_entry();
            if self.entries.len() >= PAGE * 4 {
                self.cut();
            }
            self.entries.push(DeletedEntry {
                key: key.to_owned(),
                size: 0,
                files: 0,
                deleted: file.name.id.at,
                since: None,
            });
            self.total += 1;
        }
        let Some(entry) = self.entries.last_mut() else { return };
        entry.size += file.version.record.head.size;
        entry.files += u64::from(!is_folder(&file.name.key));
        entry.deleted = entry.deleted.max(file.name.id.at);
        self.bytes += file.version.record.head.size;
        self.times.add(file.name.id.at);
    }

    fn finish_entry(&mut self) {
        let since = std::mem::take(&mut self.times).last_deletion();
        if let Some(entry) = self.entries.last_mut() {
            entry.since = since.map(iso);
        }
    }

    fn cut(&mut self) {
        self.entries.sort_by_key(|entry| std::cmp::Reverse(entry.deleted));
        self.entries.truncate(PAGE);
    }
}

/// Returns the deleted file that the trash lists for a key. The marker of a folder that exists again is of no use. With versioning,
/// the earlier files of a key that is taken are among its versions.
fn listed_file(history: &KeyHistory, has_versions: bool) -> Option<&TrashEntry> {
    history
        .deleted_files()
        .next()
        .filter(|file| !(history.is_taken() && (has_versions || is_folder(&file.name.key))))
}

/// Returns whether deleted and overwritten files become versions. Lifecycle rules decide how long those stay.
pub(super) fn has_versions(bucket: &OpenBucket) -> Result<bool, Error> {
    Ok(bucket.row.record.versioning().map_err(crate::store::Error::from)? != Versioning::Never)
}

impl FileLayer<'_> {
    /// Returns whether the caller can use the trash of a bucket.
    pub(super) async fn has_trash(&self, bucket: &OpenBucket) -> Result<bool, Error> {
        let row = &bucket.row.record;
        let is_on = bucket.files.is_net_disk
            && (self.store().trash().keep_of(row)?.is_some() || has_versions(bucket)?);
        if !is_on || !self.allows(bucket, FileAccess::ListAll("")).await? {
            return Ok(false);
        }
        if bucket.files.team.is_none() {
            return self.is_home(bucket).await;
        }
        let shares = self.service.iam().received_shares(self.caller).await?;
        Ok(shares
            .iter()
            .any(|(_, share)| share.bucket == row.name && share.is_membership() && share.may_change))
    }

    pub(super) async fn open_trash(&self, name: &str) -> Result<OpenBucket, Error> {
        let bucket = self.open(name).await?;
        let denied = || Error::with(ErrorCode::AccessDenied, "This place has no trash that you can use.");
        self.has_trash(&bucket).await?.then_some(bucket).ok_or_else(denied)
    }

    /// Returns the files and folders that were deleted last in `top`, which can be a deleted folder.
    pub async fn deleted(&self, bucket: &str, top: &str) -> Result<DeletedFiles, Error> {
        let bucket = self.open_trash(bucket).await?;
        check_folder(top)?;
        self.require(&bucket, FileAccess::ListAll(top)).await?;
        let has_versions = has_versions(&bucket)?;
        let keep = if has_versions { None } else { self.store().trash().keep_of(&bucket.row.record)? };
        let days = keep.unwrap_or_default().as_secs() / (24 * 60 * 60);
        let full = is_trash_full(self.store(), &bucket.row).await?;
        let limit = bucket.row.record.trash_bytes_for_uploads().map_err(crate::store::Error::from)?;
        let (mut deleted, mut after) =
            (DeletedFiles { days, full, limit, ..DeletedFiles::default() }, None::<String>);
        // The last folder that exists, and the last one that is gone.
        let (mut existing, mut gone) = (top.to_owned(), None::<String>);
        loop {
            let (histories, next) =
                self.store().trash().histories(bucket.id(), top, after.as_deref()).await?;
            let trashed =
                (histories.iter().filter_map(|it| listed_file(it, has_versions)).cloned().collect(), next);
            let (files, next) = join_pages(
                self.store().trash().hidden_files(bucket.id(), top, after.as_deref()).await?,
                trashed,
            );
            deleted.size += histories
                .iter()
                .filter(|history| next.as_deref().is_none_or(|last| history.key() <= last))
                .map(if full { KeyHistory::used_bytes } else { KeyHistory::visible_bytes })
                .sum::<u64>();
            for file in files.iter().filter(|file| file.name.key != top) {
                let key = &file.name.key;
                gone.take_if(|folder| !key.starts_with(folder.as_str()));
                for folder in key.match_indices('/').map(|(slash, _)| &key[..=slash]) {
                    if gone.is_some() || existing.starts_with(folder) {
                        continue;
                    }
                    match self.exists(&bucket, folder).await? {
                        true => folder.clone_into(&mut existing),
                        false => gone = Some(folder.to_owned()),
                    }
                }
                deleted.add(gone.as_ref().unwrap_or(key), file);
            }
            after = next;
            if after.is_none() {
                deleted.finish_entry();
                deleted.cut();
                return Ok(deleted);
            }
        }
    }

    /// Deletes files and folders from the trash for good, with their earlier versions. The empty key stands for the whole trash,
    /// with the earlier versions of all files.
    pub async fn purge(&self, bucket: &str, keys: &[String]) -> Result<(), Error> {
        let bucket = self.open_trash(bucket).await?;
        self.require_purge(&bucket)?;
        // The empty key also makes room in a full trash, which has the entries from before the versioning.
        if has_versions(&bucket)? && !(keys == [""] && is_trash_full(self.store(), &bucket.row).await?) {
            let message = "This place keeps all versions of its files. Only an administrator can delete them \
                 permanently.";
            return Err(Error::with(ErrorCode::InvalidBucketState, message));
        }
        for path in keys.iter().collect::<BTreeSet<_>>() {
            self.purge_path(&bucket, path).await?;
        }
        self.context.entry("holdall:EmptyTrash", &format!("arn:aws:s3:::{}", bucket.name)).changed();
        Ok(())
    }

    async fn purge_path(&self, bucket: &OpenBucket, path: &str) -> Result<(), Error> {
        let (mut cursor, mut conflicts) = (HistoryCursor::default(), 0);
        while conflicts < CONFLICTS_MAX {
            let mut next = cursor.clone();
            let Some(histories) = self.store().trash().next_histories(bucket.id(), path, &mut next).await?
            else {
                return Ok(());
            };
            (cursor, conflicts) = match self.purge_page(bucket, path, &histories).await? {
                true => (next, 0),
                false => (cursor, conflicts + 1),
            };
        }
        Err(Error::with(ErrorCode::SlowDown, "The trash changes all the time. Try again."))
    }

    /// Returns `false` if entries have changed meanwhile.
    async fn purge_page(
        &self,
        bucket: &OpenBucket,
        path: &str,
        histories: &[KeyHistory],
    ) -> Result<bool, Error> {
        // The trash lists only the last deleted file of a key, so the name of a file stands for that one.
        let files_max = if is_folder(path) { usize::MAX } else { 1 };
        let mut last: Vec<&TrashEntry> = Vec::new();
        for history in histories {
            match path.is_empty() {
                true => last.extend(history.last_of_each_file()),
                false => last.extend(history.deleted_files().take(files_max)),
            }
        }
        for entry in &last {
            self.require(bucket, FileAccess::Object(Operation::DeleteObject, &entry.name.key)).await?;
        }
        let trash = self.store().trash();
        if path.is_empty() {
            return Ok(trash.purge_up_to(&bucket.row, last.into_iter()).await?);
        }
        for some in last.chunks(PARALLEL) {
            let results = join_all(some.iter().map(|file| trash.purge_file(&bucket.row, &file.name))).await;
            if results.into_iter().collect::<Result<Vec<_>, _>>()?.contains(&false) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Requires a person who has signed in with a password, so that a stolen access key cannot empty the trash.
    fn require_purge(&self, bucket: &OpenBucket) -> Result<(), Error> {
        let sign_in = self.caller.session.as_ref().and_then(|session| session.sign_in.as_ref());
        if !sign_in.is_some_and(|sign_in| matches!(sign_in.method, SignInMethod::Password { .. })) {
            return Err(Error::with(
                ErrorCode::AccessDenied,
                "Sign in with your password to delete files permanently.",
            ));
        }
        if !configured::<BucketTrash>(&bucket.row.record)?.is_some_and(|trash| trash.owner_may_empty) {
            return Err(Error::with(ErrorCode::AccessDenied, "Only an administrator can empty this trash."));
        }
        self.service.require_not_denied(
            self.context,
            &RequiredPermission::new("holdall:EmptyTrash", Some(&bucket.name), None),
        )
    }
}
