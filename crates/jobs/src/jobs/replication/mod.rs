//! Copies the objects of a bucket to buckets of other servers.
//!
//! ```text
//!   commit of a change ─▶ queue of the target (rows) ─▶ version as it is now ─▶ target ─▶ row deleted, state in the object
//!                                                        └─ refused ─▶ second queue, tried again every minute
//! ```
//!
//! Each target has a task of its own. A change stays in the queue until the target has the version, so nothing is forgotten, and
//! copying twice has the same result as copying once. Beside the queues, the task makes passes over the bucket (`scan`), and
//! watches whether the target has lost copies (`watch`).

mod bandwidth;
mod compare;
mod content;
mod copier;
mod headers;
mod metadata;
mod new_upload;
mod parts;
mod pass;
mod queue;
mod remote;
mod scan;
mod setup;
mod status;
mod transport;
mod watch;

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::consumer::TargetTasks;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::meta::records::ReplicationTarget;
use crate::s3::name::BucketName;
use crate::store::Error;
use crate::store::Store;
use crate::store::refused_queue;
use crate::store::skipped_queue;
use crate::sys::clock::Clock;
use crate::sys::timer;

pub use bandwidth::Bandwidth;
use copier::Copier;
use queue::Queue;
use remote::Remote;
use scan::Scanner;
use status::TargetStatus;
use watch::TargetWatch;

pub use copier::ContentKeys;
pub use copier::DataKeyFuture;
pub use remote::CopyError;
pub use setup::ProbeSource;
pub use setup::probe_target;
pub use status::ReplicationResults;
pub use status::TargetResults;
pub use transport::BodyStream;
pub use transport::Connection;
pub use transport::TargetBody;
pub use transport::TargetRequest;
pub use transport::TargetResponse;
pub use transport::TargetTransport;
pub use transport::TransportFuture;

/// Time between two steps, after which a new target or limit applies.
const PAUSE: Duration = Duration::from_secs(1);

/// Time between two updates of the metrics.
const MEASURES: Duration = Duration::from_secs(10);

/// Services that the job needs from the rest of the server.
pub struct ReplicationServices {
    /// Sends requests to targets.
    pub transport: Arc<dyn TargetTransport>,
    /// Opens encrypted objects and the secrets of targets.
    pub keys: Arc<dyn ContentKeys>,
    /// Results, which the admin API shows.
    pub results: Arc<ReplicationResults>,
}

/// Runs a task for each target.
pub struct ReplicationJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    services: ReplicationServices,
    bandwidth: Rc<Bandwidth>,
    tasks: TargetTasks<ReplicationTarget>,
    /// Time at which the metrics were updated.
    measured: Option<Instant>,
}

impl ReplicationJob {
    /// Creates the job.
    pub fn new(store: Arc<Store>, clock: Arc<dyn Clock>, services: ReplicationServices) -> Self {
        Self { store, clock, services, bandwidth: Rc::default(), tasks: TargetTasks::new(), measured: None }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        self.tasks.follow(control);
        self.tasks.beat();
        self.bandwidth.limit(control.status().rate_bytes_per_second);
        let mut targets = Vec::new();
        for row in self.store.job_state().replication_targets().await? {
            match self.exists(&row.record).await? {
                true => targets.push(row.record),
                false => self.forget(&row.record).await?,
            }
        }
        if control.take_request() {
            // Another server may serve a target.
            for target in &targets {
                self.store
                    .job_state()
                    .change_replication_state(&target.id, |state, _| state.retries += 1)
                    .await?;
            }
        }
        if self.measured.is_none_or(|last| timer::since(last) > MEASURES) {
            self.measure(&targets).await?;
            self.measured = Some(timer::now());
        }
        self.tasks.retain(|target| targets.contains(target));
        for target in targets {
            if !self.tasks.contains(&target.arn())
                && let Err(reason) = self.start(&target)
            {
                TargetStatus::new(target.arn(), Arc::clone(&self.services.results)).fail(reason);
            }
        }
        Ok(Step::Idle)
    }

    /// Removes the target of a deleted bucket, and warns if changes still wait for it.
    async fn forget(&self, target: &ReplicationTarget) -> Result<(), Error> {
        let (jobs, arn) = (self.store.job_state(), target.arn());
        let (waiting, _) = jobs.waiting_events(&[refused_queue(&arn), arn.clone()]).await?;
        if waiting > 0 {
            let bucket = &target.bucket;
            tracing::warn!(
                target = arn,
                bucket,
                waiting,
                "the bucket was deleted; its last changes are not copied"
            );
        }
        jobs.forget_replication_target(target).await
    }

    /// Shows how many changes wait.
    async fn measure(&self, targets: &[ReplicationTarget]) -> Result<(), Error> {
        let (mut figures, mut failures, now) = (Vec::new(), Vec::new(), self.store.shared_time());
        for target in targets {
            let queues = [target.arn(), refused_queue(&target.arn())];
            let (waiting, oldest) = self.store.job_state().waiting_events(&queues).await?;
            let lag = oldest.map_or(0, |oldest| now.since(oldest).as_secs());
            figures.push((target.bucket.as_str(), target.id.as_str(), waiting, lag));
            let queues = [refused_queue(&target.arn()), skipped_queue(&target.arn())];
            let failed = self.store.job_state().waiting_events(&queues).await?.0 as u64;
            failures.push(failed + self.store.job_state().replication_state(&target.id).await?.differences);
        }
        self.store.metrics().replication(&figures);
        for (target, count) in targets.iter().zip(failures) {
            self.store.metrics().replication_failures(&target.bucket, &target.id, count);
        }
        Ok(())
    }

    /// Returns whether the bucket of a target still exists.
    async fn exists(&self, target: &ReplicationTarget) -> Result<bool, Error> {
        let Ok(name) = BucketName::new(&target.bucket) else { return Ok(false) };
        let bucket = self.store.buckets().get(&name).await?;
        Ok(bucket.is_some_and(|bucket| target.belongs_to(&bucket.record)))
    }

    fn start(&mut self, target: &ReplicationTarget) -> Result<(), String> {
        let bucket = BucketName::new(&target.bucket).map_err(|error| error.to_string())?;
        let secret = self.services.keys.secret(&target.secret, &target.arn())?;
        let remote = Remote {
            connection: connection(target, secret),
            bucket: target.remote_bucket.clone(),
            kind: target.kind,
            transport: Arc::clone(&self.services.transport),
            via: None,
            seen: Rc::default(),
        };
        let copier = Copier {
            store: Arc::clone(&self.store),
            clock: Arc::clone(&self.clock),
            keys: Arc::clone(&self.services.keys),
            bandwidth: Rc::clone(&self.bandwidth),
            remote,
            id: target.id.clone(),
            arn: target.arn(),
        };
        let status = TargetStatus::new(target.arn(), Arc::clone(&self.services.results));
        let (consumer, own) = (self.tasks.consumer(&self.store, &target.arn(), |_| {}), target.clone());
        self.tasks.spawn(target.arn(), target.clone(), async move {
            let (copier, consumer, status, bucket) = (&copier, &consumer, &status, &bucket);
            let queue = Queue::new(copier, status, consumer);
            let scanner = Scanner { copier, consumer, target: &own, bucket };
            let watch = TargetWatch { copier, consumer, status, id: &own.id, bucket };
            tokio::join!(queue.run(), queue.run_refused(&own.id), scanner.run(), watch.run());
        });
        Ok(())
    }
}

/// Returns the server and the credentials of a target.
pub fn connection(target: &ReplicationTarget, secret: Secret) -> Connection {
    let credentials =
        Credentials { access_key: target.access_key.clone(), secret, region: target.region.clone() };
    Connection { endpoint: target.endpoint.clone(), credentials }
}

impl Job for ReplicationJob {
    fn name(&self) -> &'static str {
        "replication"
    }

    /// All servers run the job, and each target has a lease of its own.
    fn sharing(&self) -> Sharing {
        Sharing::Shards
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
