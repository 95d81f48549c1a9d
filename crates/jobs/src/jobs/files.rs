//! Finishes the tasks of the file layer that their requests have left, and deletes old reports of failures.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::store::Error;
use crate::store::Store;
use crate::store::file_tasks::TaskSender;
use crate::store::records::FileTask;

/// Time between two looks at the tasks. The job takes a task that has not advanced for so long.
const PAUSE: Duration = Duration::from_secs(5);

/// Time for which a task with failures stays.
const REPORT_TIME: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Boxed future of [`TaskAuthority::sender`].
pub type SenderFuture<'a> = Pin<Box<dyn Future<Output = Result<Option<TaskSender>, Error>> + 'a>>;

/// Knows the credentials and policies of those who have started tasks.
pub trait TaskAuthority {
    /// Returns the sender in whose name a task continues, or `None` if it must end.
    fn sender<'a>(&'a self, task: &'a FileTask) -> SenderFuture<'a>;
}

/// Runs the tasks of the file layer.
pub struct FileTaskJob {
    store: Arc<Store>,
    authority: Box<dyn TaskAuthority>,
    /// Ids of the tasks that the job has taken.
    taken: Vec<String>,
}

impl FileTaskJob {
    pub fn new(store: Arc<Store>, authority: Box<dyn TaskAuthority>) -> Self {
        Self { store, authority, taken: Vec::new() }
    }

    /// Does one step of each task, so a small task does not wait for a large one.
    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let (tasks, taken) = (self.store.file_tasks(), std::mem::take(&mut self.taken));
        let (mut page, mut failed) = (tasks.all(None).await?, None);
        while let Some(last) = page.last().map(|(row, _)| row.clone()) {
            for (row, task) in page {
                let age = self.store.now().distance(task.advanced);
                if task.has_ended() && age > REPORT_TIME {
                    tasks.dismiss(row).await?;
                } else if !task.has_ended() && (age >= PAUSE || taken.contains(&task.id)) {
                    let step =
                        async { tasks.advance(&row, self.authority.sender(&task).await?.as_ref()).await };
                    match step.await {
                        Ok(after) => {
                            control.advance(0, after.map_or(0, |after| after.done.saturating_sub(task.done)))
                        }
                        Err(error) => failed = Some(error),
                    }
                    self.taken.push(task.id);
                }
            }
            page = tasks.all(Some(last)).await?;
        }
        failed.map_or(Ok(if self.taken.is_empty() { Step::Idle } else { Step::Busy }), Err)
    }
}

impl Job for FileTaskJob {
    fn name(&self) -> &'static str {
        "files"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
