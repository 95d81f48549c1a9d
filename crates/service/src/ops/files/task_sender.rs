//! Decides before each step of a task whether its sender may still do it.

use super::FileAccess;
use super::FileLayer;
use super::object_key;
use crate::base::RequestId;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::s3::operation::Operation;
use crate::store::Dependencies;
use crate::store::file_tasks::TaskSender;
use crate::store::records::FileTask;
use crate::store::records::FileTaskKind;

/// Files that one step of a task changes at most.
const STEP_FILES: usize = 2000;

/// The rows from which a task was authorized.
pub(super) struct TaskBasis {
    sender: Dependencies,
    buckets: [Option<u64>; 2],
}

impl Service {
    /// Returns the sender in whose name a task does its next step, or `None` if it must end.
    #[doc(hidden)]
    pub async fn task_sender(&self, task: &FileTask) -> Result<Option<TaskSender>, Error> {
        self.sender_for_files(task, STEP_FILES).await
    }

    /// The same, for this number of the next files.
    async fn sender_for_files(&self, task: &FileTask, files: usize) -> Result<Option<TaskSender>, Error> {
        let Some(origin) = &task.origin else { return Ok(Some(TaskSender::root())) };
        let Some((identity, permissions)) = self.iam.load_task_origin(origin).await? else { return Ok(None) };
        let context = RequestContext {
            identity: &identity,
            permissions: &permissions,
            is_secure: origin.is_secure,
            ..self.operator("ContinueTask", origin.address)
        };
        if let Some(caller) = identity.caller().filter(|_| origin.checks_policies) {
            let layer = FileLayer { service: self, context: &context, caller, _turn: None };
            if !layer.may_continue(task, files).await? {
                return Ok(None);
            }
        }
        Ok(Some(TaskSender { identity, address: origin.address, request: RequestId(0) }))
    }
}

impl FileLayer<'_> {
    /// Records the caller in a task that it has been authorized for.
    pub(super) async fn sign_task(&self, task: &mut FileTask) -> Result<TaskBasis, Error> {
        task.origin = Some(self.service.iam().task_origin(self.context, self.caller));
        let (tracker, buckets) = (self.store().identities().tracker(), self.revisions(task).await?);
        let (loaded, sender) = Box::pin(tracker.track(self.service.sender_for_files(task, 1))).await;
        // Policies can depend on what only the request has, such as the headers.
        if let (None, Some(origin)) = (loaded?, &mut task.origin) {
            origin.checks_policies = false;
        }
        Ok(TaskBasis { sender, buckets })
    }

    /// Returns whether a task may do its next step. While its basis is unchanged, the first check of all files holds.
    pub(super) async fn is_still_allowed(&self, task: &FileTask, basis: &TaskBasis) -> Result<bool, Error> {
        self.store().refresh().await?;
        let is_unchanged = self.store().identities().tracker().is_valid(&basis.sender)
            && self.revisions(task).await? == basis.buckets;
        Ok(is_unchanged || self.service.task_sender(task).await?.is_some())
    }

    async fn revisions(&self, task: &FileTask) -> Result<[Option<u64>; 2], Error> {
        let buckets = [self.find(&task.source.0).await?, self.find(&task.target.0).await?];
        Ok(buckets.map(|bucket| bucket.map(|bucket| bucket.row.revision)))
    }

    /// Returns whether the caller may change this number of the next files of a task.
    async fn may_continue(&self, task: &FileTask, mut left: usize) -> Result<bool, Error> {
        use Operation as O;
        let (on_source, on_target): (&[O], &[O]) = match task.kind {
            FileTaskKind::Delete => (&[O::DeleteObject], &[]),
            FileTaskKind::Restore => (&[O::GetObject, O::PutObject], &[]),
            FileTaskKind::Copy => (&[O::GetObject], &[O::PutObject]),
            FileTaskKind::Move => (&[O::GetObject, O::DeleteObject], &[O::PutObject]),
        };
        let (Some(source), Some(target)) =
            (self.find(&task.source.0).await?, self.find(&task.target.0).await?)
        else {
            return Ok(false);
        };
        let mut position = task.position.clone();
        while let Some(item) = task.items.get(position.0).filter(|_| left > 0) {
            let (files, after) =
                self.store().file_tasks().files(task, &item.from, position.1.as_deref()).await?;
            for (from, _) in files.iter().take(left) {
                let to = from.replacen(&item.from, &item.to, 1);
                let needed = on_source
                    .iter()
                    .map(|it| (&source, it, from))
                    .chain(on_target.iter().map(|it| (&target, it, &to)));
                for (bucket, operation, key) in needed.filter(|(_, _, key)| object_key(key).is_ok()) {
                    if !self.allows(bucket, FileAccess::Object(*operation, key)).await? {
                        return Ok(false);
                    }
                }
            }
            left = left.saturating_sub(files.len());
            position = (position.0 + usize::from(after.is_none()), after);
        }
        Ok(true)
    }
}
