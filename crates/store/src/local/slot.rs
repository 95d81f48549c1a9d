//! A volume as the store uses it: the threads that wait for its disk, its health and its speed.

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use futures_util::FutureExt as _;
use parking_lot::RwLock;
use tokio::sync::Notify;

use super::free_space::FreeSpace;
use super::lag::LagChange;
use super::lag::LagTracker;
use super::latency::Latencies;
use crate::base::VolumeId;
use crate::local::membership::VolumeHealth;
use crate::resources::blocking::PendingTask;
use crate::resources::blocking::ThreadPool;
use crate::sys::disk::Space;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::trace;
use crate::volume;
use crate::volume::CircuitState;
use crate::volume::DiskOperation;
use crate::volume::Health;
use crate::volume::Volume;
use crate::volume::VolumeErrorKind;

/// Maximum number of threads that wait for the disk of one volume.
const THREADS_PER_VOLUME: usize = 8;

/// Maximum number of threads that wait for a sync of one volume. File systems complete the syncs that wait at the same time
/// together, so on a disk with slow syncs more of them finish more files. Each holds the end of its file, at most 512 KiB.
const SYNC_THREADS_PER_VOLUME: usize = 64;

/// Time after which a call without an answer opens the circuit of the volume. It is longer than the queue of
/// a busy disk, and shorter than the timeouts of clients.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);

/// Longest time that a request waits for a volume that it can do without. A disk that is only busy answers
/// sooner, and clients hardly notice an occasional delay of this length.
pub(crate) const LAG_MAX: Duration = Duration::from_secs(1);

/// Slot of a volume in the deployment. It exists also while the disk of the volume is absent.
pub(crate) struct VolumeSlot {
    id: VolumeId,
    path: PathBuf,
    /// `None` while the disk is absent. Nothing is written to the path then.
    volume: RwLock<Option<Arc<Volume>>>,
    pub(crate) pool: ThreadPool,
    sync_pool: ThreadPool,
    health: Arc<Health>,
    /// Notified when a circuit opens, so that running requests stop waiting for the volume.
    circuit_opened: Notify,
    latencies: Arc<Latencies>,
    lag: LagTracker,
    free_space: Arc<FreeSpace>,
    /// Number of operations that were queued, whether they have reached the disk or not.
    #[cfg(test)]
    pub(crate) calls: std::sync::atomic::AtomicUsize,
}

/// Reason why a volume did not do what was requested.
#[derive(Debug, thiserror::Error)]
pub(crate) enum VolumeFailure {
    /// The volume returned an error.
    #[error(transparent)]
    Volume(#[from] volume::Error),
    /// The volume did not answer in time, or its queue is full because it does not answer.
    #[error("the volume does not answer")]
    Stalled,
    /// The volume has failed. It gets no requests until a probe has passed.
    #[error("the volume has failed")]
    Failed,
    /// The disk of the volume is absent.
    #[error("the volume is absent")]
    Absent,
}

/// Operation that is queued or running on a thread of the volume.
pub(crate) struct StartedCall<T> {
    running: PendingTask<Result<T, volume::Error>>,
    operation: DiskOperation,
    since: Instant,
}

impl<T> StartedCall<T> {
    /// Returns the time when the operation was queued.
    pub(super) const fn since(&self) -> Instant {
        self.since
    }
}

impl VolumeFailure {
    /// Returns whether the volume has no copy of the blob.
    pub(super) fn is_not_found(&self) -> bool {
        matches!(self, Self::Volume(error) if error.is_not_found())
    }

    /// Returns whether the disk is full.
    pub(super) fn is_no_space(&self) -> bool {
        matches!(self, Self::Volume(error) if error.is_no_space())
    }

    /// Returns whether the copy itself is bad. Otherwise the volume cannot be used now, and the copy may be
    /// good.
    pub(super) fn is_bad_copy(&self) -> bool {
        matches!(self, Self::Volume(error) if matches!(error.kind(), VolumeErrorKind::Corrupt(_) | VolumeErrorKind::Io(_)))
    }
}

impl VolumeSlot {
    /// Creates the slot of a volume whose disk is present.
    pub(crate) fn present(volume: Arc<Volume>) -> Self {
        let (id, path) = (volume.id(), volume.root().to_owned());
        Self::new(id, path, Some(volume))
    }

    /// Creates the slot of a volume whose disk is absent.
    pub(crate) fn absent(id: VolumeId, path: PathBuf) -> Self {
        Self::new(id, path, None)
    }

    fn new(id: VolumeId, path: PathBuf, volume: Option<Arc<Volume>>) -> Self {
        let name = &id.to_string()[..6];
        let pool = ThreadPool::new(format!("vol-{name}"), THREADS_PER_VOLUME);
        let sync_pool = ThreadPool::new(format!("sync-{name}"), SYNC_THREADS_PER_VOLUME);
        Self {
            id,
            path,
            volume: RwLock::new(volume),
            pool,
            sync_pool,
            health: Arc::default(),
            circuit_opened: Notify::new(),
            latencies: Arc::default(),
            lag: LagTracker::default(),
            free_space: Arc::default(),
            #[cfg(test)]
            calls: 0.into(),
        }
    }

    /// Returns the id of the volume.
    pub(crate) const fn id(&self) -> VolumeId {
        self.id
    }

    /// Returns the path where the disk is mounted, or should be.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the volume, or `None` while its disk is absent.
    pub(crate) fn volume(&self) -> Option<Arc<Volume>> {
        self.volume.read().clone()
    }

    /// Returns the health of the volume without waiting for its disk.
    pub(crate) fn health(&self) -> VolumeHealth {
        if self.volume.read().is_none() {
            return VolumeHealth::Absent;
        }
        self.probe_if_due();
        match (self.health.reads(), self.health.writes()) {
            (CircuitState::Failed { .. }, _) => VolumeHealth::Failed,
            (CircuitState::Probing, _) => VolumeHealth::Probing,
            (_, CircuitState::Failed { .. } | CircuitState::Probing) => VolumeHealth::ReadOnly,
            (CircuitState::Suspect(_), _) | (_, CircuitState::Suspect(_)) => VolumeHealth::Suspect,
            (CircuitState::Healthy, CircuitState::Healthy) if self.lag.is_suspended() => {
                VolumeHealth::Suspect
            }
            (CircuitState::Healthy, CircuitState::Healthy) => VolumeHealth::Healthy,
        }
    }

    /// Returns whether a probe is running.
    #[cfg(test)]
    pub(crate) fn is_probing(&self) -> bool {
        [self.health.reads(), self.health.writes()].iter().any(|state| matches!(state, CircuitState::Probing))
    }

    /// Returns the recent latencies of the volume.
    pub(crate) const fn latencies(&self) -> &Arc<Latencies> {
        &self.latencies
    }

    /// Returns the record of late writes, which determines how long other writes wait for the volume.
    pub(super) const fn lag(&self) -> &LagTracker {
        &self.lag
    }

    /// Returns the last known free space without reading the disk.
    pub(crate) fn free_space(&self) -> &FreeSpace {
        &self.free_space
    }

    /// Returns the last known free space for part files.
    pub(crate) fn free_bytes(&self) -> u64 {
        self.refresh_free_space();
        let free =
            |space: Space| space.available_bytes.saturating_sub(volume::reserve_bytes(space.total_bytes));
        self.free_space.last().map_or(0, free)
    }

    /// Reads the free space of the disk in the background, unless the last value is recent.
    pub(super) fn refresh_free_space(&self) {
        if self.free_space.begin_refresh()
            && let Some(volume) = self.volume()
        {
            let free_space = Arc::clone(&self.free_space);
            // If the queue of the volume is full, the last value stays.
            let _ = self.pool.start(move || {
                if let Ok(space) = volume.space() {
                    free_space.update(space);
                }
            });
        }
    }

    /// Adds the volume when its disk is present again, and resets its health.
    pub(crate) fn attach(&self, volume: Arc<Volume>) {
        *self.volume.write() = Some(volume);
        self.health.attached();
        self.lag.reset();
    }

    /// Removes the volume when its disk is absent.
    pub(crate) fn detach(&self) {
        *self.volume.write() = None;
    }

    /// Returns whether the volume is present and its circuit lets reads pass.
    pub(super) fn may_read(&self) -> bool {
        self.may(DiskOperation::Read)
    }

    /// Returns whether the volume is present and its circuits let writes pass.
    pub(crate) fn may_write(&self) -> bool {
        self.may(DiskOperation::Sync)
    }

    fn may(&self, operation: DiskOperation) -> bool {
        if self.volume.read().is_none() {
            return false;
        }
        self.probe_if_due();
        self.health.may(operation)
    }

    /// Starts a probe on a thread of the volume if the volume has failed and the next probe is due. Nothing
    /// waits for the probe. There is no timer: each request that needs the health of the volume calls this.
    fn probe_if_due(&self) {
        if self.health.may_write() || !self.health.begin_probe(timer::now()) {
            return;
        }
        let Some(volume) = self.volume() else { return self.health.probed(false, false, timer::now()) };
        let health = Arc::clone(&self.health);
        let started = self.pool.start(move || {
            let probe = volume.probe();
            health.probed(probe.read.is_ok(), probe.written.is_ok(), timer::now());
            match (&probe.read, &probe.written) {
                (Ok(()), Ok(())) => tracing::info!(volume = %volume.id(), "a failed volume works again"),
                (Err(error), _) | (_, Err(error)) => {
                    tracing::debug!(volume = %volume.id(), %error, "a failed volume does not work yet");
                }
            }
        });
        if started.is_err() {
            self.health.probed(false, false, timer::now());
        }
    }

    /// Queues an operation for the threads of the volume, unless the volume has failed. If the returned
    /// [`StartedCall`] is dropped before the operation has begun, it does not run.
    pub(super) fn start_call<T: Send + 'static>(
        &self,
        operation: DiskOperation,
        work: impl FnOnce() -> Result<T, volume::Error> + Send + 'static,
    ) -> Result<StartedCall<T>, VolumeFailure> {
        if !self.health.may(operation) {
            self.probe_if_due();
            return Err(VolumeFailure::Failed);
        }
        #[cfg(test)]
        self.calls.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let (since, latencies) = (timer::now(), Arc::clone(&self.latencies));
        let mut span = trace::span(operation.name()).with("volume", || self.path.display().to_string());
        let pool = if operation == DiskOperation::Sync { &self.sync_pool } else { &self.pool };
        let running = pool.start_wanted(move || {
            let result = work();
            latencies.record(operation, timer::since(since));
            if let Err(error) = &result
                && !error.is_not_found()
            {
                span.fail(error);
            }
            drop(span);
            result
        });
        match running {
            Ok(running) => Ok(StartedCall { running, operation, since }),
            Err(_) => Err(self.record_failure(operation, since, VolumeFailure::Stalled)),
        }
    }

    /// Waits for the result of an operation, and records it in the health of the volume. If the circuit opens
    /// meanwhile, this returns an error at once.
    pub(super) async fn finish_call<T>(&self, call: StartedCall<T>) -> Result<T, VolumeFailure> {
        let StartedCall { running, operation, since } = call;
        let mut running = std::pin::pin!(running.answer());
        let mut timeout = std::pin::pin!(sleep(CALL_TIMEOUT));
        loop {
            // Register for the notification before the check, so that none is missed between the two.
            let mut circuit_opened = std::pin::pin!(self.circuit_opened.notified());
            circuit_opened.as_mut().enable();
            if !self.health.may(operation) {
                let result = running.now_or_never().ok_or(VolumeFailure::Failed)?;
                return self.record_result(operation, since, result.map_err(|_| VolumeFailure::Stalled)?);
            }
            tokio::select! {
                biased;
                result = &mut running => match result {
                    Ok(result) => return self.record_result(operation, since, result),
                    Err(_) => return Err(self.record_failure(operation, since, VolumeFailure::Stalled)),
                },
                () = circuit_opened => {}
                () = &mut timeout => {
                    self.report_if_opened(self.health.refused(operation));
                    return Err(VolumeFailure::Stalled);
                }
            }
        }
    }

    /// Runs an operation that reads a directory or a footer, and waits for its result.
    pub(super) async fn call<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Volume) -> Result<T, volume::Error> + Send + 'static,
    ) -> Result<T, VolumeFailure> {
        self.call_for(DiskOperation::Look, work).await
    }

    /// Runs an operation of any kind and waits for its result.
    pub(super) async fn call_for<T: Send + 'static>(
        self: &Arc<Self>,
        operation: DiskOperation,
        work: impl FnOnce(&Volume) -> Result<T, volume::Error> + Send + 'static,
    ) -> Result<T, VolumeFailure> {
        let volume = self.volume().ok_or(VolumeFailure::Absent)?;
        let call = self.start_call(operation, move || work(&volume))?;
        self.finish_call(call).await
    }

    /// Records that a request continued without an operation, because the volume was much slower than the
    /// others. This counts as a failure only if the volume had [`LAG_MAX`], because a slow disk has not
    /// failed.
    pub(super) fn record_abandoned(&self, operation: DiskOperation, since: Instant) {
        if matches!(operation, DiskOperation::Write | DiskOperation::Sync) {
            self.record_write(true, since);
        }
        if timer::since(since) >= LAG_MAX {
            self.latencies.record(operation, LAG_MAX);
            self.report_if_opened(self.health.failed(operation, since));
        }
    }

    /// Records whether a write that was queued at `since` was late.
    pub(super) fn record_write(&self, is_late: bool, since: Instant) {
        match self.lag.record(is_late, since, timer::now()) {
            Some(LagChange::Suspended) => {
                tracing::warn!(volume = %self.id, path = %self.path.display(), "writes continue without a slow volume");
            }
            Some(LagChange::Resumed) => tracing::info!(volume = %self.id, "a slow volume keeps pace again"),
            None => {}
        }
    }

    /// Records the result of an operation that was queued at `since`, and returns it.
    fn record_result<T>(
        &self,
        operation: DiskOperation,
        since: Instant,
        result: Result<T, volume::Error>,
    ) -> Result<T, VolumeFailure> {
        match result {
            Ok(value) => {
                self.health.succeeded(operation);
                Ok(value)
            }
            Err(error) => Err(self.record_failure(operation, since, VolumeFailure::Volume(error))),
        }
    }

    /// Records the failure of an operation that was queued at `since`, and returns it.
    fn record_failure(
        &self,
        operation: DiskOperation,
        since: Instant,
        failure: VolumeFailure,
    ) -> VolumeFailure {
        let fail = || self.report_if_opened(self.health.failed(operation, since));
        match &failure {
            VolumeFailure::Stalled => fail(),
            VolumeFailure::Volume(error) => match error.kind() {
                VolumeErrorKind::Io(_) | VolumeErrorKind::Missing => fail(),
                VolumeErrorKind::ReadOnly => self.report_if_opened(self.health.refused(DiskOperation::Write)),
                // The operation did not reach the disk, because the process has no free file descriptor.
                VolumeErrorKind::TooManyFiles => {}
                // With all other errors the disk has answered.
                _ => self.health.succeeded(operation),
            },
            // The operation was not started.
            VolumeFailure::Failed | VolumeFailure::Absent => {}
        }
        failure
    }

    /// Logs that the volume has failed and ends the waiting for it, if a circuit has just opened.
    fn report_if_opened(&self, has_opened: bool) {
        if has_opened {
            tracing::error!(volume = %self.id, path = %self.path.display(), "a volume has failed");
            self.circuit_opened.notify_waiters();
        }
    }
}
