//! Deletes, moves and copies the files and folders of a drive.
//!
//! A file is deleted or renamed in one commit. Everything else is a task of the file layer, for which the request waits. A folder that
//! is replaced goes first, after both tasks were checked; a crash between them leaves the source where it was.

use std::time::Duration;

use super::BucketPath;
use super::Drive;
use super::DriveLocation;
use super::Occupant;
use super::conditions::MetConditions;
use super::conditions::absent;
use super::conditions::failed;
use super::conditions::gone_as_failed;
use super::conflict;
use super::content::WrittenEntry;
use super::is_inside;
use super::listing::UndecidedFiles;
use super::locks::PathChange;
use super::not_found;
use crate::ops::Error;
use crate::ops::files::FileAccess;
use crate::ops::files::OpenBucket;
use crate::ops::files::names;
use crate::ops::files::object_key;
use crate::ops::object::ObjectRef;
use crate::ops::object::delete;
use crate::ops::object::rename;
use crate::s3::condition::Conditions;
use crate::s3::condition::WriteConditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::authors::IMPLIED_MARKER;
use crate::store::records::FileTask;
use crate::store::records::FileTaskItem;
use crate::store::records::FileTaskKind;

/// Time for which a request waits for its task.
const TASK_TIME: Duration = Duration::from_secs(60 * 60);

/// Rows that are read at once.
const ROWS: usize = 1000;

/// The work of a request with a source and a destination.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum DriveWork {
    Move,
    Copy,
    /// Copies a folder without its content.
    ShallowCopy,
}

/// One side of a change.
struct ChangeSide<'a> {
    bucket: OpenBucket,
    path: &'a BucketPath,
    occupant: Option<Occupant>,
}

impl ChangeSide<'_> {
    const fn is_file(&self) -> bool {
        matches!(self.occupant, Some(Occupant::File(_)))
    }

    /// Returns its key as a file or as a folder.
    fn key(&self, as_file: bool) -> String {
        if as_file { self.path.stem.clone() } else { self.path.folder() }
    }
}

impl Drive<'_> {
    /// Deletes a file, or a folder with everything in it.
    pub async fn delete(&self, at: &DriveLocation, met: &MetConditions) -> Result<(), Error> {
        let side = self.side(at.member()?).await?;
        side.occupant.as_ref().ok_or_else(not_found)?;
        let ChangeSide { bucket, path, .. } = &side;
        self.require_unlocked((bucket, path), PathChange::Existence, met).await?;
        if side.is_file() {
            let name = ObjectRef { bucket: bucket.name.clone(), key: object_key(&path.stem)?, version: None };
            let input = delete::Input { name, if_match: met.on(path).if_match, bypass_governance: false };
            let deleted = self.files.operate(bucket, Operation::DeleteObject, &path.stem, async |call| {
                self.files.mark_folder(bucket, path.parent()).await?;
                delete::run(call, &input).await
            });
            deleted.await.map_err(gone_as_failed)?;
        } else {
            let task = self.deletion(&side, met).await?;
            self.files.mark_folder(bucket, path.parent()).await?;
            self.finish(task).await?;
        }
        self.end_locks(bucket, path).await
    }

    /// Moves or copies a file or folder. Without `overwrites`, the destination must not exist.
    pub async fn relocate(
        &self,
        (from, to): (&DriveLocation, &DriveLocation),
        (work, overwrites): (DriveWork, bool),
        met: &MetConditions,
    ) -> Result<WrittenEntry, Error> {
        let from = self.side(if work == DriveWork::Move { from.member()? } else { from.stored()? }).await?;
        from.occupant.as_ref().ok_or_else(not_found)?;
        let to = self.side(to.member()?).await?;
        let (one, other) = (&from.path.stem, &to.path.stem);
        if from.path.bucket == to.path.bucket
            && (one == other || is_inside(one, other) || is_inside(other, one))
        {
            return Err(Error::with(
                ErrorCode::AccessDenied,
                "Source and destination are the same, or one contains the other.",
            ));
        }
        match to.occupant {
            Some(_) if !overwrites => return Err(failed()),
            Some(_) => {}
            None => self.require_parent(&to.bucket, to.path).await?,
        }
        let replaces_file = from.is_file() && to.is_file();
        let change = if replaces_file { PathChange::Content } else { PathChange::Existence };
        self.require_unlocked((&to.bucket, to.path), change, met).await?;
        if work == DriveWork::Move {
            self.require_unlocked((&from.bucket, from.path), PathChange::Existence, met).await?;
        }
        let is_in_the_way = to.occupant.is_some() && !replaces_file;
        if work == DriveWork::Move && from.is_file() && from.path.bucket == to.path.bucket && !is_in_the_way {
            self.rename((&from, &to), met).await?;
        } else {
            Box::pin(self.relocate_by_task((&from, &to), work, met)).await?;
        }
        if work == DriveWork::Move {
            self.end_locks(&from.bucket, from.path).await?;
        }
        let etag =
            if let Some(Occupant::File(file)) = &from.occupant { Some(file.record.head.etag) } else { None };
        let id = match from.is_file() {
            true => self.written_id((&to.bucket, &to.path.stem), None).await?,
            false => self.folder_id(&to.bucket, &to.path.folder()).await?,
        };
        Ok(WrittenEntry { id, etag, is_new: to.occupant.is_none() })
    }

    async fn side<'a>(&self, path: &'a BucketPath) -> Result<ChangeSide<'a>, Error> {
        let bucket = self.files.open(&path.bucket).await?;
        Ok(ChangeSide { occupant: self.visible(&bucket, path).await?, bucket, path })
    }

    async fn rename(
        &self,
        (from, to): (&ChangeSide<'_>, &ChangeSide<'_>),
        met: &MetConditions,
    ) -> Result<(), Error> {
        let input = rename::Input {
            bucket: to.bucket.name.clone(),
            from: object_key(&from.path.stem)?,
            to: object_key(&to.path.stem)?,
            source_conditions: Conditions { if_match: met.on(from.path).if_match, ..Conditions::default() },
            conditions: if to.is_file() { met.on(to.path) } else { absent() },
        };
        let renamed = self.files.operate(&to.bucket, Operation::RenameObject, &to.path.stem, async |call| {
            if from.path.parent() != to.path.parent() {
                self.files.mark_folder(&from.bucket, from.path.parent()).await?;
            }
            rename::run(call, &input).await
        });
        renamed.await.map(drop)
    }

    async fn relocate_by_task(
        &self,
        (from, to): (&ChangeSide<'_>, &ChangeSide<'_>),
        work: DriveWork,
        met: &MetConditions,
    ) -> Result<(), Error> {
        let (replaces, key) = (from.is_file() && to.is_file(), to.key(from.is_file()));
        let deletion = match to.occupant.is_some() && !replaces {
            true => Some(self.deletion(to, met).await?),
            false => None,
        };
        let task = match (&from.occupant, work) {
            (Some(Occupant::Folder(_)), DriveWork::ShallowCopy) => {
                self.files.require(&to.bucket, FileAccess::Object(Operation::PutObject, &key)).await?;
                None
            }
            _ => {
                let kind = if work == DriveWork::Move { FileTaskKind::Move } else { FileTaskKind::Copy };
                let item = FileTaskItem { from: from.key(from.is_file()), to: key.clone(), replaces };
                Some(self.task(kind, (from, to), item, met).await?)
            }
        };
        if replaces && !met.on(to.path).is_empty() {
            return Err(crate::ops::files::invalid(
                "A condition on the ETag of the destination works only for a move within one place.",
            ));
        }
        if let Some(task) = task.as_ref().filter(|_| to.occupant.is_some()) {
            self.files.store().file_tasks().verify_sources(task).await?;
        }
        if let Some(deletion) = deletion {
            self.files.store().file_tasks().check_room()?;
            self.finish(deletion).await?;
            self.end_locks(&to.bucket, to.path).await?;
        }
        if work == DriveWork::Move {
            self.files.mark_folder(&from.bucket, from.path.parent()).await?;
        }
        match (task, &from.occupant) {
            (Some(task), _) => self.finish(task).await,
            (None, Some(Occupant::Folder(Some(marker)))) => {
                let mut metadata = marker.record.body.user_metadata.clone();
                metadata.retain(|(name, _)| name != IMPLIED_MARKER);
                self.put_marker((&to.bucket, &key), metadata).await
            }
            (None, _) => self.put_marker((&to.bucket, &key), Vec::new()).await,
        }
    }

    /// Returns the checked task that deletes a file or folder.
    async fn deletion(&self, side: &ChangeSide<'_>, met: &MetConditions) -> Result<FileTask, Error> {
        let item = FileTaskItem { from: side.key(side.is_file()), to: String::new(), replaces: false };
        let task = self.task(FileTaskKind::Delete, (side, side), item, met).await?;
        if !side.is_file() {
            self.refuse_hidden(&side.bucket, &side.path.folder()).await?;
        }
        Ok(task)
    }

    async fn task(
        &self,
        kind: FileTaskKind,
        (from, to): (&ChangeSide<'_>, &ChangeSide<'_>),
        item: FileTaskItem,
        met: &MetConditions,
    ) -> Result<FileTask, Error> {
        let files = self.files.service.files(self.files.context).await?;
        let mut task = files.new_task(kind, (&from.bucket, &to.bucket), vec![item])?;
        files.check_task(&mut task, &from.bucket, &to.bucket).await?;
        // The task changes no row that is newer than those which it has checked.
        if let (Some(Occupant::File(file)), conditions @ WriteConditions { if_match: Some(_), .. }) =
            (&from.occupant, met.on(from.path))
        {
            conditions
                .write(Some(&file.record.head.etag))
                .ok()
                .filter(|()| {
                    task.checked == file.revision
                        || task.has_authorized(&from.path.stem, u64::MAX, &file.record)
                })
                .ok_or_else(failed)?;
        }
        Ok(task)
    }

    /// Refuses a folder with an object that the client cannot see, and so cannot want to delete.
    async fn refuse_hidden(&self, bucket: &OpenBucket, folder: &str) -> Result<(), Error> {
        let (mut after, mut undecided) = (folder.to_owned(), UndecidedFiles(Vec::new()));
        loop {
            let rows = self.files.store().current_objects((bucket.id(), folder), Some(&after), ROWS).await?;
            let is_last = rows.len() < ROWS;
            for (key, _) in rows {
                if undecided.pass(&key).1 || !key[folder.len()..].split_terminator('/').all(names::is_valid) {
                    return Err(conflict(format!(
                        "The folder has an object that a drive cannot show, at {key:?}. Delete it in the console or with an S3 client."
                    )));
                }
                undecided.0.extend((!key.ends_with('/')).then(|| (key.clone(), ())));
                after = key;
            }
            if is_last {
                return Ok(());
            }
        }
    }

    /// Runs a task to its end.
    async fn finish(&self, task: FileTask) -> Result<(), Error> {
        let report = self.files.service.files(self.files.context).await?.run(task, TASK_TIME).await?;
        if !report.ended {
            return Err(Error::with(
                ErrorCode::ServiceUnavailable,
                "The change has begun. The server finishes it by itself.",
            ));
        }
        let Some(first) = report.failures.first() else { return Ok(()) };
        // The client gets the report now. If it cannot be deleted, the console shows it too.
        let _ = self.files.dismiss(&report.id).await;
        Err(conflict(format!(
            "{} files were left alone, because they have changed meanwhile, are damaged or do not fit. One is {first:?}.",
            report.failed
        )))
    }
}
