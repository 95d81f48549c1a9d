//! Runs the tasks of the file layer, which move, copy, delete or restore many files.
//!
//! A task is a row. The request that has authorized it does the first steps, and the job `files` the rest.
//!
//! Invariants:
//! - Each file changes in one commit, or in two if it moves to another bucket: the copy comes first. So a crash loses no file.
//! - Every step can be repeated.
//! - A task only changes rows that were authorized, and only replaces files that the caller has named. It reports all others.

use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::stream;

use super::ObjectIndex;
use super::change::room_for_rename;
use super::file_ids::FileId;
use crate::base::BucketId;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::RequestId;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::keys::files;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::FileTask;
use crate::meta::records::FileTaskItem;
use crate::meta::records::FileTaskKind;
use crate::meta::records::ObjectHead;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::CopyOutcome;
use crate::store::Error;
use crate::store::NewObject;
use crate::store::Object;
use crate::store::RenameInput;
use crate::store::Store;
use crate::store::UpdateError;
use crate::store::authors::IMPLIED_MARKER;
use crate::store::folder_marks::has_marks;
use crate::store::sharing::is_folder;
use crate::store::trash::moves::MoveOrigin;
use crate::sys::failpoint::failpoint;

/// Name of the user metadata with the date of a file, in seconds since 1970. rclone uses the same.
pub const FILE_DATE: &str = "mtime";

/// Files that are read at once, and least number of files in a step.
const PAGE: usize = 1000;

/// Files that change at the same time, so that their commits share syncs.
const PARALLEL: usize = 250;

/// Number of failures that a task names.
const FAILURES_MAX: usize = 100;

/// Operations on the tasks of the file layer.
#[derive(Clone, Copy)]
pub struct FileTasks<'a> {
    store: &'a Store,
}

/// The sender that events name for the changes of a task.
pub struct TaskSender {
    pub identity: Identity,
    pub address: Option<std::net::IpAddr>,
    pub request: RequestId,
}

impl TaskSender {
    /// Returns the root user, as which restores of the operator run and tasks of earlier formats continue.
    pub fn root() -> Self {
        Self {
            identity: Identity::Authenticated(Arc::new(Caller::main_root(""))),
            address: None,
            request: RequestId(0),
        }
    }

    pub(crate) fn cause(&self, operation: Operation) -> ChangeOrigin {
        let (identity, address) = (self.identity.clone(), self.address);
        ChangeOrigin::Request {
            operation,
            identity,
            address,
            id: self.request,
            original: None,
            user_agent: None,
        }
    }
}

/// Files with their keys, and the key after which the next page begins.
type FilePage = (Vec<(String, Object)>, Option<String>);

/// One step of a task.
struct TaskStep<'a> {
    store: &'a Store,
    task: &'a FileTask,
    sender: &'a TaskSender,
    source: Arc<Bucket>,
    target: Arc<Bucket>,
}

impl Store {
    /// Returns the operations on the tasks of the file layer.
    #[doc(hidden)]
    pub const fn file_tasks(&self) -> FileTasks<'_> {
        FileTasks { store: self }
    }

    /// Returns up to `limit` current objects whose keys begin with `prefix`, with their keys.
    #[doc(hidden)]
    pub async fn current_objects(
        &self,
        (bucket, prefix): (BucketId, &str),
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<(String, Object)>, Error> {
        let after = after.map(|key| keys::current(bucket, key));
        let rows = self.metadata.scan::<records::Object>(keys::current(bucket, prefix), after, limit).await?;
        let object = |(row, Stored { revision, record }): (RowKey, Stored<records::Object>)| {
            let key = keys::object_key(&row).ok_or_else(|| Error::internal("list files", row.describe()))?;
            Ok((key, Object { row, revision, record }))
        };
        rows.into_iter().map(object).collect()
    }

    /// Returns the current objects with these keys.
    #[doc(hidden)]
    pub async fn current_records(
        &self,
        bucket: BucketId,
        names: &[&str],
    ) -> Result<Vec<Option<records::Object>>, Error> {
        let rows =
            self.metadata.get_all(names.iter().map(|key| keys::current(bucket, key)).collect()).await?;
        Ok(rows.into_iter().map(|row| row.map(|row| row.record)).collect())
    }
}

impl FileTasks<'_> {
    /// Returns a page of the files that an item of a task has. Those of a restore are entries of the trash.
    pub async fn files(self, task: &FileTask, path: &str, after: Option<&str>) -> Result<FilePage, Error> {
        let bucket = task.source.1;
        if task.kind == FileTaskKind::Restore {
            let (deleted, next) = self.store.trash().deleted(bucket, path, after).await?;
            let deleted = deleted.into_iter().filter(|entry| entry.name.id.at >= task.since);
            return Ok((deleted.map(|entry| (entry.name.key, entry.version)).collect(), next));
        }
        if !is_folder(path) {
            let object = self.store.objects().read_row(keys::current(bucket, path)).await?;
            return Ok((Vec::from_iter(object.map(|object| (path.to_owned(), object))), None));
        }
        let files = self.store.current_objects((bucket, path), after, PAGE).await?;
        let next = files.get(PAGE - 1).map(|(key, _)| key.clone());
        Ok((files, next))
    }

    /// Returns an error if the content of a file of the task is known to be lost.
    pub async fn verify_sources(self, task: &FileTask) -> Result<(), Error> {
        for item in &task.items {
            let mut after = None::<String>;
            loop {
                let (files, next) = self.files(task, &item.from, after.as_deref()).await?;
                for (_, file) in files {
                    for blob in self.store.objects().referenced_blobs(&file.record).await? {
                        self.store.maintenance().verify_if_suspect(blob).await?;
                    }
                }
                after = next;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Counts the files as failures that a restore leaves in the trash, because other files have their keys now.
    pub async fn report_taken_keys(self, task: &mut FileTask) -> Result<(), Error> {
        for item in &task.items {
            let mut after = None::<String>;
            loop {
                let (replaced, next) =
                    self.store.trash().replaced(task.source.1, &item.from, after.as_deref()).await?;
                for entry in replaced.into_iter().filter(|entry| entry.name.id.at >= task.since) {
                    (task.total, task.failed) = (task.total + 1, task.failed + 1);
                    task.failures.push(entry.name.key);
                }
                task.failures.truncate(FAILURES_MAX);
                after = next;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Returns the room that the quota of `target` must have for one file before a task begins.
    pub fn room_for(
        self,
        task: &FileTask,
        target: &Bucket,
        keys: (&str, &str),
        file: &ObjectHead,
    ) -> Result<UsageDelta, Error> {
        match task.kind {
            FileTaskKind::Delete => Ok(UsageDelta::new(0, 0)),
            FileTaskKind::Move if task.source == task.target => {
                let is_alone = matches!(task.items.as_slice(), [item] if !is_folder(&item.from));
                room_for_rename(&target.record, is_alone.then_some(keys), file)
            }
            _ => Ok(UsageDelta::new(1, file.size as i64)),
        }
    }

    /// Refuses a copy or move on full disks. Its task could only wait, and enough of them would keep their sender from deleting files.
    pub fn check_room(self) -> Result<(), Error> {
        self.store.check_room()
    }

    /// Stores a task that has been authorized.
    pub async fn add(self, row: RowKey, task: &FileTask) -> Result<(), Error> {
        self.store.role().check_primary().await?;
        if matches!(task.kind, FileTaskKind::Copy | FileTaskKind::Move) {
            self.check_room()?;
        }
        // A new folder must not get the links of an earlier one with its name.
        for item in task.items.iter().filter(|item| item.to.ends_with('/')) {
            self.store.sharing().follow_folder(task.target.1, &item.to, None).await?;
        }
        self.store.put_row(row, task).await
    }

    /// Returns up to `limit` tasks whose keys begin with `prefix`.
    pub async fn list(
        self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, FileTask)>, Error> {
        let rows = self.store.metadata.scan::<FileTask>(prefix, after, limit).await?;
        Ok(rows.into_iter().map(|(row, task)| (row, task.record)).collect())
    }

    /// Returns a page of the tasks of all users.
    pub async fn all(self, after: Option<RowKey>) -> Result<Vec<(RowKey, FileTask)>, Error> {
        self.list(files::tasks(), after, 100).await
    }

    /// Deletes a task. Returns `false` if it does not exist or has not ended.
    pub async fn dismiss(self, row: RowKey) -> Result<bool, Error> {
        match self.store.metadata.get::<FileTask>(&row).await? {
            Some(task) if task.record.has_ended() => self.store.delete_row(row, Some(task.revision)).await,
            _ => Ok(false),
        }
    }

    /// Does the next step of a task, and returns its new state. A task that ends without failures is deleted. Without a
    /// sender, the files that are left count as failures.
    pub async fn advance(self, row: &RowKey, sender: Option<&TaskSender>) -> Result<Option<FileTask>, Error> {
        let Some(stored) = self.store.metadata.get::<FileTask>(row).await? else { return Ok(None) };
        let (before, mut task) = (&stored.record, stored.record.clone());
        if before.has_ended() {
            return Ok(Some(task));
        }
        if let (Some(source), Some(target), Some(sender)) =
            (self.bucket(&before.source).await?, self.bucket(&before.target).await?, sender)
        {
            TaskStep { store: self.store, task: before, sender, source, target }.run(&mut task).await?;
        } else {
            task.failures.extend(before.items.iter().skip(before.position.0).map(|item| item.from.clone()));
            task.failed += before.total.saturating_sub(before.done + before.failed).max(1);
            task.position = (before.items.len(), None);
        }
        task.failures.truncate(FAILURES_MAX);
        task.advanced = self.store.now();
        failpoint!("store::files::before_progress");
        // After a conflict, another server has done the same step.
        match task.has_ended() && task.failed == 0 {
            true => self.store.delete_row(row.clone(), Some(stored.revision)).await?,
            false => self.store.replace_row(row.clone(), Some(stored.revision), &task).await?,
        };
        Ok(Some(task))
    }

    async fn bucket(self, (name, id): &(String, BucketId)) -> Result<Option<Arc<Bucket>>, Error> {
        Ok(self.store.buckets().get_by_name(name).await?.filter(|bucket| bucket.record.id == *id))
    }
}

impl TaskStep<'_> {
    /// Changes the next files, and records the progress in `next`.
    async fn run(&self, next: &mut FileTask) -> Result<(), Error> {
        let mut files = Vec::new();
        while let Some(item) = self.task.items.get(next.position.0).filter(|_| files.len() < PAGE) {
            let after = next.position.1.take();
            if after.is_none() && is_folder(&item.from) {
                self.prepare_grants(item).await?;
            }
            let (page, after) =
                self.store.file_tasks().files(self.task, &item.from, after.as_deref()).await?;
            files.extend(page.into_iter().map(|(key, object)| (item, key, object)));
            next.position = (next.position.0 + usize::from(after.is_none()), after);
        }
        let change = async |(item, key, object): (&FileTaskItem, String, Object)| {
            (self.change_current(item, &key, object).await, key)
        };
        // A change that is dropped halfway may still be committed, so all of them run to their end.
        let results: Vec<_> = stream::iter(files).map(change).buffer_unordered(PARALLEL).collect().await;
        for (result, key) in results {
            match result {
                Ok(()) => next.done += 1,
                Err(UpdateError::Store(error)) => return Err(error),
                Err(_) => {
                    next.failed += 1;
                    next.failures.push(key);
                }
            }
        }
        if self.task.kind == FileTaskKind::Restore && next.has_ended() {
            for item in &self.task.items {
                self.store.sharing().resume(&self.source.record, &item.from, self.task.started).await?;
            }
        }
        Ok(())
    }

    /// Moves or ends the links and shares of a folder before its first file changes.
    async fn prepare_grants(&self, folder: &FileTaskItem) -> Result<(), Error> {
        let (sharing, to) = (self.store.sharing(), self.is_rename().then_some(folder.to.as_str()));
        match self.task.kind {
            FileTaskKind::Move => sharing.follow_folder(self.task.source.1, &folder.from, to).await,
            FileTaskKind::Delete => sharing.end_before_deletion(&self.source.record, &folder.from).await,
            FileTaskKind::Copy | FileTaskKind::Restore => Ok(()),
        }
    }

    const fn objects(&self) -> ObjectIndex<'_> {
        ObjectIndex { store: self.store, is_task: true }
    }

    fn is_rename(&self) -> bool {
        self.task.kind == FileTaskKind::Move && self.task.source == self.task.target
    }

    /// Changes a file, and tries again if a job has written its row meanwhile.
    async fn change_current(
        &self,
        item: &FileTaskItem,
        key: &str,
        mut object: Object,
    ) -> Result<(), UpdateError<()>> {
        loop {
            let result = self.change(item, key, &object).await;
            // One lost file must not stop the task.
            if let Err(UpdateError::Store(Error::Damaged { .. })) = result {
                return Err(UpdateError::Refused(()));
            }
            let Err(UpdateError::Refused(())) = result else { return result };
            match self.store.objects().read_row(object.row.clone()).await? {
                Some(now)
                    if now.revision != object.revision
                        && self.task.has_authorized(key, now.revision, &now.record) =>
                {
                    object = now
                }
                _ => return result,
            }
        }
    }

    async fn change(&self, item: &FileTaskItem, key: &str, object: &Object) -> Result<(), UpdateError<()>> {
        let refused = |_| UpdateError::Refused(());
        let from = ObjectKey::new(key).map_err(refused)?;
        let to = || ObjectKey::new(key.replacen(&item.from, &item.to, 1)).map_err(refused);
        match self.task.kind {
            _ if !self.task.has_authorized(key, object.revision, &object.record) => {
                Err(UpdateError::Refused(()))
            }
            FileTaskKind::Delete => self.delete(&from, object).await,
            FileTaskKind::Restore => {
                match self.store.trash().put_back_as(&self.source, &from, (object, None), self.sender).await {
                    Err(UpdateError::Store(error)) => Err(error.into()),
                    result => result.map_err(|_| UpdateError::Refused(())),
                }
            }
            _ if object.record.body.archived.is_some() => Err(UpdateError::Refused(())),
            FileTaskKind::Move if self.is_rename() => self.rename(item, (&from, &to()?), object).await,
            FileTaskKind::Move => {
                self.copy(item, (&from, &to()?), object).await?;
                self.delete(&from, object).await
            }
            FileTaskKind::Copy => self.copy(item, (&from, &to()?), object).await,
        }
    }

    async fn rename(
        &self,
        item: &FileTaskItem,
        (from, to): (&ObjectKey, &ObjectKey),
        source: &Object,
    ) -> Result<(), UpdateError<()>> {
        let (retention, owner, cause) =
            (self.task.retention, &self.task.owner, &self.sender.cause(Operation::RenameObject));
        let input = RenameInput { bucket: &self.source, from, source, to, retention, owner, cause };
        let check =
            |current: Option<&ObjectHead>| if current.is_none() || item.replaces { Ok(()) } else { Err(()) };
        match self.objects().rename_shared(input, true, None, check).await {
            Ok(CopyOutcome::Done(_)) => Ok(()),
            Err(UpdateError::Store(error)) => Err(error.into()),
            // Another server may have done the same step.
            _ if self.store.objects().get(self.task.source.1, from).await?.is_none() => Ok(()),
            _ => Err(UpdateError::Refused(())),
        }
    }

    async fn copy(
        &self,
        item: &FileTaskItem,
        (from, to): (&ObjectKey, &ObjectKey),
        source: &Object,
    ) -> Result<(), UpdateError<()>> {
        let records::Object { head, body } = &source.record;
        let mut new = NewObject {
            headers: body.headers.clone(),
            user_metadata: body.user_metadata.clone(),
            storage_class: head.storage_class.clone(),
            owner: self.task.owner.clone(),
            tags: body.tags.clone(),
            retention: self.task.retention,
            encryption: body.encryption.clone(),
            cause: self.sender.cause(Operation::CopyObject),
            ..NewObject::default()
        };
        new.user_metadata.retain(|(name, _)| name != IMPLIED_MARKER || self.task.kind == FileTaskKind::Move);
        if new.user_metadata.iter().all(|(name, _)| name != FILE_DATE) {
            new.user_metadata.push((FILE_DATE.to_owned(), head.modified.as_secs().to_string()));
        }
        let places = [(&self.source.record, from.as_str()), (&self.target.record, to.as_str())];
        let id = FileId::moving(places[0], &source.record, &self.target.record)
            .filter(|_| self.task.kind == FileTaskKind::Move);
        FileId::store(id, &mut new.user_metadata);
        if self.task.kind != FileTaskKind::Move || !places.iter().all(|(bucket, _)| has_marks(bucket)) {
            MoveOrigin::clear(&mut new.user_metadata);
        } else if !is_folder(from.as_str()) {
            let origin = self.store.trash().origin_of(places[0], &source.record).await;
            MoveOrigin::add(Vec::from_iter(origin), &mut new.user_metadata);
        }
        let takes_id = self.task.kind == FileTaskKind::Move
            && is_folder(from.as_str())
            && self.store.folders().keep_folder_id(places, &source.record, &mut new.user_metadata).await?;
        // The refusal says whether an earlier attempt has made the copy.
        let check = |current: Option<&ObjectHead>| match current {
            Some(copy) if copy.etag == head.etag && copy.modified >= self.task.started => Err(true),
            Some(_) if !item.replaces => Err(false),
            _ => Ok(()),
        };
        match self.objects().copy_object(source, &self.target, to, new, check).await {
            // The next folder at the old key must get another id, so this comes before the deletion.
            Ok(CopyOutcome::Done(_)) | Err(UpdateError::Refused(true)) if takes_id => {
                Ok(self.store.put_row(files::folder_moved(self.task.source.1, from.as_str()), &Empty).await?)
            }
            Ok(CopyOutcome::Done(_)) | Err(UpdateError::Refused(true)) => Ok(()),
            Err(UpdateError::Store(error)) => Err(error.into()),
            _ => Err(UpdateError::Refused(())),
        }
    }

    async fn delete(&self, key: &ObjectKey, object: &Object) -> Result<(), UpdateError<()>> {
        let deleted_by = (self.task.owner.as_str(), &self.sender.cause(Operation::DeleteObject));
        let check = |current: Option<&ObjectHead>| {
            if current.is_none_or(|head| *head == object.record.head) { Ok(()) } else { Err(()) }
        };
        self.store.objects().delete_object(&self.source, key, deleted_by, check).await.map(drop)
    }
}
