//! Delivers event notifications to their targets.
//!
//! ```text
//!   commit of a change ─▶ queue of the target (rows) ─▶ messages in the order of each key ─▶ target ─▶ row deleted
//!                                                                   ▲                        │ refused
//!                                                                   └─ rows by object ◀──────┘
//! ```
//!
//! Each target has a task of its own, so one that is away or slow does not delay the others, and no request ever waits for one.
//! A row is deleted after the target has confirmed its message, so each event arrives at least once.
//!
//! Administrators add, change and remove targets while the server runs. Each step of the job reads their definitions again, and
//! starts and ends tasks.

mod delivery;
mod lanes;
mod recent_deliveries;
mod refusals;
mod refused_retention;
mod retention;
mod sender;
mod status;
mod window;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::consumer::TargetTasks;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::config::EventTarget;
use crate::store::Error;
use crate::store::Store;
use crate::sys::metrics::EventTargetFigures;
use crate::sys::timer;

use delivery::Delivery;
use status::Target;

pub use retention::EventLimits;
pub use retention::EventRetentionJob;
pub use sender::EventSender;
pub use sender::Message;
pub use sender::SendError;
pub use sender::SendFuture;
pub use status::EventTargetStatus;
pub use status::EventTargets;

/// Creates the client of a target. It connects when it sends the first message.
pub type Connect = Box<dyn Fn(&EventTarget) -> Result<Box<dyn EventSender>, String>>;

/// Reads the targets that administrators have added: [`EventTargets::replace_added`].
pub type ReadEventTargets = Box<dyn Fn() -> ReadEventTargetsFuture>;

/// Result of [`ReadEventTargets`].
pub type ReadEventTargetsFuture =
    Pin<Box<dyn Future<Output = Result<Vec<Result<EventTarget, String>>, Error>>>>;

/// Time between two steps.
const PAUSE: Duration = Duration::from_secs(1);

/// Time between two reports about the targets.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

/// Runs a task for each target.
pub struct EventDeliveryJob {
    store: Arc<Store>,
    targets: Arc<EventTargets>,
    read_targets: ReadEventTargets,
    connect: Connect,
    tasks: TargetTasks<Arc<Target>>,
    /// Time of the last report about the targets. At the start, it is not known yet which server delivers to them.
    reported: Instant,
    /// `true` if events of an earlier release may be without a queue.
    has_old_events: bool,
}

impl EventDeliveryJob {
    /// Creates the job.
    #[doc(hidden)]
    pub fn with_clients(
        store: Arc<Store>,
        targets: Arc<EventTargets>,
        read_targets: ReadEventTargets,
        connect: Connect,
    ) -> Self {
        Self {
            store,
            targets,
            read_targets,
            connect,
            tasks: TargetTasks::new(),
            reported: timer::now(),
            has_old_events: true,
        }
    }

    async fn advance(&mut self) -> Result<Step, Error> {
        if self.has_old_events {
            self.store.job_state().queue_old_events().await?;
            self.has_old_events = false;
        }
        self.store.job_state().write_read_events().await?;
        self.targets.replace_added((self.read_targets)().await?);
        self.save_lost_reads().await?;
        self.tasks.beat();
        let targets = self.targets.all();
        self.tasks.retain(|target| targets.iter().any(|other| Arc::ptr_eq(other, target)));
        for target in targets {
            if !self.tasks.contains(&target.definition.arn()) {
                self.start(&target).unwrap_or_else(|reason| target.fail(reason));
            }
        }
        self.report().await?;
        Ok(Step::Idle)
    }

    async fn save_lost_reads(&self) -> Result<(), Error> {
        for (arn, count) in self.store.job_state().take_lost_reads() {
            tracing::warn!(
                target = arn,
                count,
                "dropped events of reads, because too many were not stored yet"
            );
            if let Some(arn) = self.targets.arn_for_losses(&arn) {
                self.store.job_state().count_lost_events(&arn, count, &[]).await?;
            }
        }
        Ok(())
    }

    fn start(&mut self, target: &Arc<Target>) -> Result<(), String> {
        let sender = (self.connect)(&target.definition)?;
        let (arn, status) = (target.definition.arn(), Arc::clone(target));
        let on_lease = move |is_held: bool| status.set_elsewhere(!is_held);
        let consumer = self.tasks.consumer(&self.store, &format!("event-target/{arn}"), on_lease);
        let delivery = Delivery::new(Arc::clone(&self.store), Arc::clone(target), consumer, sender);
        self.tasks.spawn(arn, Arc::clone(target), delivery.run());
        Ok(())
    }

    /// Updates the metrics, and saves the state for the other servers.
    async fn report(&mut self) -> Result<(), Error> {
        if timer::since(self.reported) < REPORT_INTERVAL {
            return Ok(());
        }
        let (mut figures, mut refused) = (Vec::new(), Vec::new());
        // In shared mode, the server that delivers to a target reports it.
        for status in self.targets.statuses().into_iter().filter(|status| !status.is_elsewhere) {
            let (target, delivery) = (status.definition.arn(), status.delivery);
            self.store.job_state().save_event_delivery(&target, &delivery).await?;
            let backlog = self.store.job_state().event_backlog(&status.definition).await?;
            let age = backlog.oldest.map(|oldest| self.store.shared_time().since(oldest));
            refused.push((target.clone(), backlog.aside.refused));
            figures.push(EventTargetFigures {
                target,
                waiting: backlog.waiting,
                oldest_seconds: age.unwrap_or_default().as_secs(),
                last_minute: delivery.last_minute,
                is_failing: delivery.last_error.is_some(),
            });
        }
        self.store.metrics().event_targets(&figures);
        self.store.metrics().refused_events(&refused);
        self.reported = timer::now();
        Ok(())
    }
}

impl Job for EventDeliveryJob {
    fn name(&self) -> &'static str {
        "event-delivery"
    }

    /// All servers run the job, and each target has a lease of its own.
    fn sharing(&self) -> Sharing {
        Sharing::Shards
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        self.tasks.follow(control);
        Box::pin(self.advance())
    }
}

#[cfg(test)]
mod tests;
