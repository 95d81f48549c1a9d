//! Checks a move, copy, deletion or restore as a whole, and starts its task.

use std::collections::BTreeSet;
use std::collections::HashSet;
use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use super::CopyOrigin;
use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::check_folder;
use super::invalid;
use super::names;
use super::object_key;
use super::search::FolderName;
use crate::auth::sign::encoded;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::encryption::refuse_blocked;
use crate::ops::object::ObjectRef;
use crate::ops::object::copy_plan::CopyContent;
use crate::ops::object::copy_plan::CopyPlan;
use crate::ops::object::copy_plan::CopyStyle;
use crate::ops::staging::require_room_in_trash;
use crate::s3::date::iso;
use crate::s3::date::parse_iso;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::Object;
use crate::store::file_keys;
use crate::store::records::FileTask;
use crate::store::records::FileTaskItem;
use crate::store::records::FileTaskKind;
use crate::store::sharing::is_folder;

/// Files and folders that one call can name.
pub const KEYS_MAX: usize = 1000;

/// Files of one task.
const FILES_MAX: u64 = 1_000_000;

/// Files whose fingerprints the row of a task has, at about 10 bytes each. Jobs mostly write the rows of the newest files.
const UNSETTLED_MAX: usize = 10_000;

/// Tasks that one user can have. Those with failures count until they are dismissed.
const TASKS_MAX: usize = 32;

/// Time for which a call works on its task. The job `files` does the rest.
const CALL_TIME: Duration = Duration::from_secs(10);

/// Highest number in the name of a copy.
const COPIES_MAX: usize = 1000;

/// A request to move, copy, delete or restore files and folders.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FileChange {
    bucket: String,
    keys: Vec<String>,
    to: Option<FolderName>,
    /// New name of the only file or folder.
    name: Option<String>,
    #[serde(default)]
    keep_both: bool,
    /// Names of the files that may be replaced.
    #[serde(default)]
    replace: Vec<String>,
    /// A restore only takes files that were deleted from this time on.
    since: Option<String>,
}

/// The state of a task.
#[derive(Serialize)]
pub struct TaskReport {
    pub(super) id: String,
    kind: FileTaskKind,
    bucket: String,
    keys: Vec<String>,
    started: String,
    total: u64,
    done: u64,
    pub(super) ended: bool,
    pub(super) failed: u64,
    pub(super) failures: Vec<String>,
}

/// The answer to a change.
pub enum ChangeOutcome {
    Started(TaskReport),
    /// Nothing has changed, because the target has these names already.
    NamesTaken(Vec<String>),
}

impl From<FileTask> for TaskReport {
    fn from(task: FileTask) -> Self {
        let (ended, keys) =
            (task.has_ended(), task.items.into_iter().take(10).map(|item| item.from).collect());
        let FileTask { id, kind, total, done, failed, failures, .. } = task;
        Self {
            id,
            kind,
            bucket: task.source.0,
            keys,
            started: iso(task.started),
            total,
            done,
            ended,
            failed,
            failures,
        }
    }
}

/// Returns the keys of a request, without those that are inside another one.
fn outermost(keys: &[String]) -> Result<Vec<String>, Error> {
    if !(1..=KEYS_MAX).contains(&keys.len()) {
        return Err(invalid("A call names 1 to 1,000 files and folders."));
    }
    keys.iter().try_for_each(|key| object_key(key).map(drop))?;
    let mut keys = keys.to_vec();
    keys.sort();
    keys.dedup_by(|inner, outer| inner == outer || is_folder(outer) && inner.starts_with(outer.as_str()));
    Ok(keys)
}

/// Returns the fingerprints with the highest revisions, sorted.
fn newest_fingerprints(by_revision: BTreeSet<(u64, u64)>) -> Vec<u64> {
    let mut newest =
        Vec::from_iter(by_revision.into_iter().rev().take(UNSETTLED_MAX).map(|(_, digest)| digest));
    newest.sort_unstable();
    newest
}

impl FileLayer<'_> {
    /// Checks a change, stores its task, and works on it for a while.
    pub async fn change(&self, kind: FileTaskKind, change: &FileChange) -> Result<ChangeOutcome, Error> {
        let source = match kind {
            FileTaskKind::Restore => self.open_trash(&change.bucket).await?,
            _ => self.open(&change.bucket).await?,
        };
        let has_target = matches!(kind, FileTaskKind::Move | FileTaskKind::Copy);
        if has_target != change.to.is_some() {
            return Err(invalid("A move or a copy needs a target folder, and other changes have none."));
        }
        let target = self.open(change.to.as_ref().map_or(&change.bucket, |to| &to.bucket)).await?;
        let item = |from| FileTaskItem { from, to: String::new(), replaces: false };
        let mut items: Vec<_> = outermost(&change.keys)?.into_iter().map(item).collect();
        if let Some(to) = &change.to {
            let taken = self.place_items(&mut items, (kind, change), (&target, &to.folder)).await?;
            if !taken.is_empty() {
                return Ok(ChangeOutcome::NamesTaken(taken));
            }
        }
        if kind == FileTaskKind::Restore {
            let taken = self.names_of_other_kind(&source, &items).await?;
            if !taken.is_empty() {
                return Ok(ChangeOutcome::NamesTaken(taken));
            }
        }
        let mut task = self.new_task(kind, (&source, &target), items)?;
        if let Some(since) = &change.since {
            task.since = parse_iso(since).ok_or_else(|| invalid("The date cannot be read."))?;
        }
        self.check_task(&mut task, &source, &target).await?;
        if kind == FileTaskKind::Restore {
            self.refuse_other_shared_folder(&task).await?;
        }
        if change.since.is_some() && kind == FileTaskKind::Restore {
            self.store().file_tasks().report_taken_keys(&mut task).await?;
        }
        if matches!(kind, FileTaskKind::Move | FileTaskKind::Delete) {
            for folder in task.items.iter().map(|item| names::split(&item.from).0).collect::<HashSet<_>>() {
                self.keep_folder(&source, folder).await?;
            }
        }
        self.run(task, CALL_TIME).await.map(ChangeOutcome::Started)
    }

    /// Returns the files that have the name of a folder which a restore needs, and the folders with the name of one of its files.
    async fn names_of_other_kind(
        &self,
        bucket: &OpenBucket,
        items: &[FileTaskItem],
    ) -> Result<Vec<String>, Error> {
        let (mut others, mut taken) = (BTreeSet::new(), Vec::new());
        for FileTaskItem { from, .. } in items {
            others.extend(
                from.match_indices('/')
                    .map(|(slash, _)| from[..slash].to_owned())
                    .filter(|file| !is_folder(file)),
            );
            others.extend((!is_folder(from)).then(|| format!("{from}/")));
        }
        for other in others {
            if self.exists(bucket, &other).await? {
                taken.push(other);
            }
        }
        Ok(taken)
    }

    /// Gives the items their keys in the target folder. Returns the names that are taken.
    async fn place_items(
        &self,
        items: &mut [FileTaskItem],
        (kind, change): (FileTaskKind, &FileChange),
        (target, folder): (&OpenBucket, &str),
    ) -> Result<Vec<String>, Error> {
        check_folder(folder)?;
        self.require(target, FileAccess::List(folder)).await?;
        if change.name.as_ref().is_some_and(|name| items.len() != 1 || !names::is_valid(name)) {
            return Err(invalid("A new name is for one file or folder. It is not empty, and has no slash."));
        }
        let (is_same_bucket, mut taken, mut claimed) =
            (change.bucket == target.name.as_str(), Vec::new(), HashSet::new());
        for item in items {
            let slash = if is_folder(&item.from) { "/" } else { "" };
            let name = change
                .name
                .as_ref()
                .map_or_else(|| names::split(&item.from).1.to_owned(), |name| format!("{name}{slash}"));
            item.to = format!("{folder}{name}");
            let is_itself = is_same_bucket && item.to == item.from;
            if is_same_bucket && is_folder(&item.from) && folder.starts_with(&item.from) {
                return Err(invalid("A folder cannot be put into itself."));
            }
            if is_itself && kind == FileTaskKind::Move {
                return Err(invalid("The file or folder is there already."));
            }
            item.replaces = slash.is_empty()
                && !is_itself
                && change.replace.contains(&name)
                && !claimed.contains(&item.to);
            for number in 2.. {
                let stem = item.to.strip_suffix('/').unwrap_or(&item.to);
                let is_free = !claimed.contains(stem)
                    && !self.exists(target, &format!("{stem}/")).await?
                    && (item.replaces || !self.exists(target, stem).await?);
                if is_free {
                    claimed.insert(stem.to_owned());
                    break;
                }
                if !change.keep_both || number > COPIES_MAX {
                    taken.push(name);
                    break;
                }
                (item.to, item.replaces) = (format!("{folder}{}", names::numbered(&name, number)), false);
            }
        }
        Ok(taken)
    }

    pub(super) fn new_task(
        &self,
        kind: FileTaskKind,
        (source, target): (&OpenBucket, &OpenBucket),
        items: Vec<FileTaskItem>,
    ) -> Result<FileTask, Error> {
        let (now, mut random) = (self.store().now(), [0; 8]);
        self.service.entropy.fill(&mut random);
        Ok(FileTask {
            id: hex::encode(random),
            kind,
            source: (source.name.to_string(), source.id()),
            target: (target.name.to_string(), target.id()),
            items,
            owner: self.caller.canonical_id.to_string(),
            retention: target.default_retention(now)?,
            checked: 0,
            since: Timestamp::default(),
            started: now,
            advanced: now,
            position: (0, None),
            total: 0,
            done: 0,
            failed: 0,
            failures: Vec::new(),
            unsettled: Vec::new(),
            origin: None,
        })
    }

    /// Checks permissions, names and quota for every file of a task, and counts the files.
    pub(super) async fn check_task(
        &self,
        task: &mut FileTask,
        source: &OpenBucket,
        target: &OpenBucket,
    ) -> Result<(), Error> {
        let (mut total, mut checked, mut unsettled) = (0, 0, BTreeSet::new());
        let (tasks, mut objects, mut bytes) = (self.store().file_tasks(), 0, 0);
        for item in &task.items {
            let first = if task.kind == FileTaskKind::Delete {
                Operation::DeleteObject
            } else {
                Operation::GetObject
            };
            let access = if is_folder(&item.from) {
                FileAccess::ListAll(&item.from)
            } else {
                FileAccess::Object(first, &item.from)
            };
            self.require(source, access).await?;
            self.check_arrived([source, target], &item.from).await?;
            if task.kind == FileTaskKind::Move && target.files.is_net_disk {
                // The marker carries the id of the folder.
                self.keep_folder(source, &item.from).await?;
            }
            let (before, mut after) = (total, None::<String>);
            loop {
                let (files, next) = tasks.files(task, &item.from, after.as_deref()).await?;
                for (key, object) in &files {
                    let to = key.replacen(&item.from, &item.to, 1);
                    self.check_file(task.kind, (source, key), (target, &to), object).await?;
                    let room = tasks.room_for(task, &target.row, (key, &to), &object.record.head)?;
                    (objects, bytes) =
                        (objects + room.objects.unsigned_abs(), bytes + room.bytes.unsigned_abs());
                    (total, checked) = (total + 1, checked.max(object.revision));
                    unsettled.extend(
                        task.fingerprint(key, &object.record).map(|digest| (object.revision, digest)),
                    );
                }
                if total > FILES_MAX {
                    return Err(Error::with(
                        ErrorCode::LimitExceeded,
                        "One call can change 1,000,000 files.",
                    ));
                }
                after = next;
                if after.is_none() {
                    break;
                }
            }
            if total == before {
                return Err(Error::no_such_key(&item.from));
            }
        }
        (task.total, task.checked) = (total, checked);
        task.unsettled = newest_fingerprints(unsettled);
        // A small file is inside its row, so each move or replacement puts its bytes into the trash.
        match task.kind {
            FileTaskKind::Move | FileTaskKind::Copy => {
                require_room_in_trash(self.store(), &target.row).await?
            }
            // An undo must work in a full trash too, but the earlier ones can go.
            FileTaskKind::Restore => drop(self.store().trash().make_room(&target.row.record).await?),
            FileTaskKind::Delete => {}
        }
        match task.kind {
            FileTaskKind::Delete => Ok(()),
            _ => self.check_quota(target, objects, bytes).await,
        }
    }

    /// Refuses buckets whose objects can still be on the old server of an import. A task would miss those.
    pub(super) async fn check_arrived(&self, buckets: [&OpenBucket; 2], key: &str) -> Result<(), Error> {
        for bucket in buckets.into_iter().filter(|bucket| !bucket.files.is_net_disk) {
            let object = ObjectRef { bucket: bucket.name.clone(), key: object_key(key)?, version: None };
            if self.service.old_server_for(self.context, &object).await?.is_some() {
                let message = "This bucket is being imported. Use an S3 client to change its files.";
                return Err(Error::with(ErrorCode::InvalidBucketState, message));
            }
        }
        Ok(())
    }

    pub(super) async fn check_file(
        &self,
        kind: FileTaskKind,
        (source, from): (&OpenBucket, &str),
        (target, to): (&OpenBucket, &str),
        object: &Object,
    ) -> Result<(), Error> {
        use Operation as O;
        let (on_source, on_target): (&[O], &[O]) = match kind {
            FileTaskKind::Delete => (&[O::DeleteObject], &[]),
            FileTaskKind::Restore => (&[O::GetObject], &[]),
            FileTaskKind::Copy => (&[O::GetObject], &[O::PutObject]),
            // Links and shares follow, so they must not lead to a place that the caller cannot read.
            FileTaskKind::Move => (&[O::GetObject, O::DeleteObject], &[O::PutObject, O::GetObject]),
        };
        let body = &object.record.body;
        let is_copy = kind == FileTaskKind::Copy || source.id() != target.id();
        let header = format!("{}/{}", source.name, encoded(from));
        let at_target = |operation| match operation {
            O::PutObject | O::PutObjectTagging if is_copy => {
                FileAccess::Copy(operation, to, CopyOrigin { header: &header, object: &object.record })
            }
            O::PutObject => FileAccess::Place(to, &object.record),
            _ => FileAccess::Object(operation, to),
        };
        for operation in on_source {
            self.require(source, FileAccess::Object(*operation, from)).await?;
        }
        if kind == FileTaskKind::Restore {
            self.require(source, FileAccess::Place(from, &object.record)).await?;
        }
        for operation in on_target {
            self.require(target, at_target(*operation)).await?;
        }
        if on_target.is_empty() {
            return Ok(());
        }
        let plan = CopyPlan { source: &object.record, style: CopyStyle::File };
        if let Some((read, set)) = plan.tag_operations().filter(|_| is_copy) {
            self.require(source, FileAccess::Object(read, from)).await?;
            self.require(target, at_target(set)).await?;
        }
        refuse_blocked(&target.row, body.encryption.as_deref().filter(|_| is_copy))?;
        // A task has no keys and reads no content, so it can only share that of its source.
        let default = self.service.default_key_holder(&target.row, None)?.filter(|_| is_copy);
        let reason = match plan.content(default.as_ref()) {
            CopyContent::Shared => return Ok(()),
            _ if body.archived.is_some() => "is archived",
            _ if body.encryption.is_none() => "is not encrypted, but the target must be",
            _ => "is encrypted with another key than the target must be",
        };
        Err(Error::with(
            ErrorCode::InvalidObjectState,
            format!("The file {from:?} {reason}. Copy it with an S3 client."),
        ))
    }

    pub(super) async fn check_quota(
        &self,
        bucket: &OpenBucket,
        objects: u64,
        bytes: u64,
    ) -> Result<(), Error> {
        let usage = self.store().buckets().usage(bucket.id()).await?;
        let exceeds = |used: i64, more: u64, limit: Option<u64>| {
            more > 0 && limit.is_some_and(|limit| used.max(0).unsigned_abs() + more > limit)
        };
        match exceeds(usage.objects, objects, usage.quota.objects_max())
            || exceeds(usage.bytes, bytes, usage.quota.bytes)
        {
            true => Err(Error::new(ErrorCode::QuotaExceeded)),
            false => Ok(()),
        }
    }

    /// Stores a task, and works on it for some time.
    pub(super) async fn run(&self, mut task: FileTask, time: Duration) -> Result<TaskReport, Error> {
        if self.tasks().await?.len() >= TASKS_MAX {
            return Err(Error::with(
                ErrorCode::LimitExceeded,
                "You have 32 tasks. Wait for them, or dismiss those that have failed.",
            ));
        }
        let (tasks, row) = (self.store().file_tasks(), file_keys::task(&self.caller.user_id(), &task.id));
        let unchanged = self.sign_task(&mut task).await?;
        task.advanced = self.store().now();
        tasks.add(row.clone(), &task).await?;
        let sender = self.sender();
        let end = task.advanced.plus(time);
        while !task.has_ended() && self.store().now() < end {
            let step = async {
                let is_allowed = self.is_still_allowed(&task, &unchanged).await?;
                Ok::<_, Error>(tasks.advance(&row, is_allowed.then_some(&sender)).await?)
            };
            let next = step.await;
            match next {
                Ok(Some(next)) => task = next,
                Ok(None) => (task.position.0, task.done) = (task.items.len(), task.total),
                // The task is stored, so an error must not suggest that nothing has changed.
                Err(error) => {
                    tracing::warn!(%error, task = task.id, "a step of a task has failed; the job `files` repeats it");
                    break;
                }
            }
        }
        Ok(task.into())
    }

    /// Returns the caller's tasks that are running or have failures.
    pub async fn tasks(&self) -> Result<Vec<TaskReport>, Error> {
        let tasks = self
            .store()
            .file_tasks()
            .list(file_keys::task(&self.caller.user_id(), ""), None, TASKS_MAX * 2)
            .await?;
        Ok(tasks.into_iter().map(|(_, task)| task.into()).collect())
    }

    /// Deletes the report of a task that has ended.
    pub async fn dismiss(&self, id: &str) -> Result<(), Error> {
        let is_deleted =
            self.store().file_tasks().dismiss(file_keys::task(&self.caller.user_id(), id)).await?;
        is_deleted
            .then_some(())
            .ok_or_else(|| Error::with(ErrorCode::NoSuchEntity, "No task with this id has finished."))
    }
}
