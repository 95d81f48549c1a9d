//! Connects the job that finishes folder tasks with the authorization of their senders, which `ops` implements.

use std::sync::Arc;

use holdall_jobs::jobs::files::SenderFuture;
use holdall_jobs::jobs::files::TaskAuthority;
use holdall_service::ops::Service;
use holdall_store::store::Error;
use holdall_store::store::records::FileTask;

/// Asks the service whether the sender of a task may still do it.
pub(super) struct SenderCheck(pub(super) Arc<Service>);

impl TaskAuthority for SenderCheck {
    fn sender<'a>(&'a self, task: &'a FileTask) -> SenderFuture<'a> {
        Box::pin(async {
            let unknown = |error| format!("the sender of a folder task cannot be checked: {error}");
            self.0.task_sender(task).await.map_err(|error| Error::Unavailable { reason: unknown(error) })
        })
    }
}
