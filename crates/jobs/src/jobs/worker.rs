//! The trait of all background jobs, and the thread that runs them.
//!
//! A job is a loop of short steps. A step can be interrupted between two of its commits, by a crash or by a
//! normal stop, so every step is safe to repeat. The cursor of the current pass, the rate limit and the pause
//! are saved in the row `system/job/<name>` and restored after a restart.
//!
//! In shared mode, the server with the lease of a job runs it. The others write the commands of operators to
//! this row, which the running server reads every few seconds.

use std::future::Future;
use std::pin::Pin;
use std::pin::pin;
use std::sync::Arc;
use std::sync::Weak;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use futures_util::future::join_all;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::control::JobControl;
use super::registry::Command;
use super::registry::JobRegistry;
use super::registry::State;
use super::watchdog::CHECK_INTERVAL;
use crate::meta::records;
use crate::store::Error;
use crate::store::LEASE;
use crate::store::LeaseHolder;
use crate::store::LeaseOutcome;
use crate::store::Store;
use crate::sys::clock::Clock;
use crate::sys::timer;

/// Time after which a job notices the end of its hold.
const PAUSE_WHILE_HELD: Duration = Duration::from_secs(1);

/// Sleep after a failed step: long enough to keep the log short, short enough to continue soon after the fault is gone.
const PAUSE_AFTER_ERROR: Duration = Duration::from_secs(10);

/// Result of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// There is more to do now.
    Busy,
    /// There is nothing to do; the job sleeps for [`Job::pause`].
    Idle,
}

/// How servers in shared mode run a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sharing {
    /// Each server runs the job for itself.
    None,
    /// One server at a time runs the job for all.
    OneServer,
    /// All servers run the job. Each of them processes the tasks in [`JobControl::shard`]. For a moment, two servers can have the
    /// same task, so a task must be safe to repeat.
    Shards,
}

/// Boxed future of a step.
pub type StepFuture<'a> = Pin<Box<dyn Future<Output = Result<Step, crate::store::Error>> + 'a>>;

/// A background job.
pub trait Job {
    /// Returns the name of the job in logs, metrics and the admin API.
    fn name(&self) -> &'static str;

    /// Returns how long the job sleeps when there is nothing to do.
    fn pause(&self) -> Duration;

    /// Returns how long the job sleeps after an error.
    fn pause_after_error(&self) -> Duration {
        PAUSE_AFTER_ERROR
    }

    /// Returns how the job yields to clients: while there are requests, it sleeps for this many times the
    /// duration of its work. 0 is for jobs with very little work.
    fn yields(&self) -> u32 {
        0
    }

    /// Returns how servers in shared mode run the job.
    fn sharing(&self) -> Sharing {
        Sharing::None
    }

    /// Returns whether a step can work for hours without reporting progress. The watchdog then makes the job unknown, but not failed.
    #[doc(hidden)]
    fn has_silent_phases(&self) -> bool {
        false
    }

    /// Returns the position in the current pass. Empty if the pass starts from the beginning after a restart.
    fn cursor(&self) -> Vec<u8> {
        Vec::new()
    }

    /// Returns whether the cursor has a finding that the saved one lacks, and that the job would not find again after a crash.
    #[doc(hidden)]
    fn has_news_since(&self, _saved: &[u8]) -> bool {
        false
    }

    /// Continues a pass from a cursor that was saved by an earlier process, perhaps of an earlier release. If
    /// the cursor cannot be read, the pass starts from the beginning.
    fn resume(&mut self, _cursor: &[u8]) {}

    /// Forgets what the job has in memory, because another server has run it in the meantime. [`Job::resume`] follows if there
    /// is a saved cursor.
    fn reset(&mut self) {}

    /// Does a short piece of work, and reports the bytes it read and wrote to `control`. The future may be
    /// dropped at any point.
    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a>;
}

/// Maximum age of a saved cursor while a job runs. After a crash, at most this much work is repeated.
const SAVE_INTERVAL: Duration = Duration::from_secs(30);

/// Runs the jobs on their own thread until [`JobRunner::stop`].
pub struct JobRunner {
    stop: watch::Sender<bool>,
    thread: Option<std::thread::JoinHandle<()>>,
    registry: Arc<JobRegistry>,
}

impl JobRunner {
    /// Starts the thread, which creates its jobs with `make`.
    pub fn start(
        store: Arc<Store>,
        clock: Arc<dyn Clock>,
        make: impl FnOnce() -> Vec<Box<dyn Job>> + Send + 'static,
    ) -> std::io::Result<Self> {
        Self::start_after(Duration::ZERO, store, clock, make)
    }

    /// Like [`Self::start`], but the first steps wait for `delay`. The registry has the jobs at once.
    #[doc(hidden)]
    pub fn start_after(
        delay: Duration,
        store: Arc<Store>,
        clock: Arc<dyn Clock>,
        make: impl FnOnce() -> Vec<Box<dyn Job>> + Send + 'static,
    ) -> std::io::Result<Self> {
        let (stop, stopped) = watch::channel(false);
        let registry = Arc::new(JobRegistry::default());
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (ready, started) = std::sync::mpsc::channel();
        let started_jobs = Arc::clone(&registry);
        let thread = std::thread::Builder::new().name("jobs".to_owned()).spawn(move || {
            let tasks = tokio::task::LocalSet::new();
            let mut running = Vec::new();
            for job in make() {
                let control =
                    JobControl::new(job.name(), job.yields(), store.client_activity(), Arc::clone(&clock));
                let control = Arc::new(control);
                started_jobs.add(Arc::clone(&control));
                let lease = match job.sharing() {
                    Sharing::None => None,
                    Sharing::OneServer => store.lease(job.name()),
                    Sharing::Shards => store.shard_lease(job.name()),
                };
                let state_writer = JobStateWriter::new(Arc::clone(&store), lease.is_some());
                let task = tasks.spawn_local(run(
                    job,
                    Arc::clone(&control),
                    state_writer,
                    lease,
                    stopped.clone(),
                    delay,
                ));
                running.push(report_panic(task, control, Arc::downgrade(&store)));
            }
            drop(store);
            // `start` waits for this message, so the receiver exists.
            let _ = ready.send(());
            runtime.block_on(tasks.run_until(join_all(running)));
        })?;
        // After this, the registry contains every job. An error means that the thread has panicked.
        let _ = started.recv();
        Ok(Self { stop, thread: Some(thread), registry })
    }

    /// Returns the registry of the jobs.
    pub fn registry(&self) -> Arc<JobRegistry> {
        Arc::clone(&self.registry)
    }

    /// Interrupts all running steps between two commits, saves the state of the jobs, and waits for the
    /// thread.
    pub fn stop(mut self) {
        let _ = self.stop.send(true);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// Waits for the task of a job. After a panic, the job stays failed, and the others continue.
async fn report_panic(task: JoinHandle<()>, control: Arc<JobControl>, store: Weak<Store>) {
    if task.await.is_err()
        && let Some(store) = store.upgrade()
    {
        control.set_obstacle(Some("it has crashed, so restart the server; the log has the cause".to_owned()));
        JobStateWriter::new(store, false).report(&control, true);
    }
}

async fn run(
    mut job: Box<dyn Job>,
    control: Arc<JobControl>,
    mut state_writer: JobStateWriter,
    mut lease: Option<LeaseHolder>,
    mut stopped: watch::Receiver<bool>,
    delay: Duration,
) {
    tokio::select! {
        () = prepare(job.as_mut(), &control, &mut state_writer, delay) => {}
        _ = stopped.changed() => return,
    }
    while !*stopped.borrow() {
        let mut changes = control.changes();
        let step = async {
            if let Some(lease) = &mut lease {
                return run_shared(job.as_mut(), &control, &mut state_writer, lease).await;
            }
            control.while_paused().await;
            step_unless_held(job.as_mut(), &control, &state_writer).await
        };
        let was_requested = control.is_requested();
        let outcome = tokio::select! {
            biased;
            _ = stopped.changed() => break,
            outcome = step => outcome,
        };
        // The log has an error once, not at each attempt.
        if let Err(error) = &outcome
            && control.status().last_error != Some(error.to_string())
        {
            tracing::warn!(job = control.name(), %error, "a step of the job failed; it will retry in {} seconds", job.pause_after_error().as_secs());
        }
        let is_running = lease.as_ref().is_none_or(LeaseHolder::is_held);
        if was_requested && is_running {
            // The step has seen the request, even if it did not start a pass.
            control.clear_request();
        }
        let pause = pause_after(&outcome, job.as_ref(), &control, is_running);
        // While the database of a shared job is away, a request must wait as well.
        let must_rest = !is_running && outcome.is_err();
        let rest = control.finish_step(outcome, pause);
        state_writer.report(&control, is_running);
        if is_running {
            control.note_step();
            state_writer.save(job.as_ref(), &control, was_requested || rest > Duration::ZERO).await;
        }
        let until = timer::now() + rest;
        tokio::task::yield_now().await;
        while (must_rest || !control.is_requested()) && timer::now() < until && !*stopped.borrow() {
            let renewal = timer::now() + LEASE / 3;
            let wake = if is_running && lease.is_some() { until.min(renewal) } else { until };
            tokio::select! {
                () = timer::sleep_until(wake) => if let Some(lease) = &mut lease
                    && wake < until
                    && !state_writer.may_rest(lease, control.name()).await
                {
                    break;
                },
                _ = changes.changed() => {
                    state_writer.report(&control, is_running);
                    if !is_running {
                        // The next round passes the command on.
                        break;
                    }
                    state_writer.save(job.as_ref(), &control, true).await;
                }
                _ = stopped.changed() => {}
            }
        }
    }
    if lease.as_ref().is_none_or(LeaseHolder::is_held) {
        state_writer.save(job.as_ref(), &control, true).await;
    }
    if let Some(lease) = &mut lease {
        lease.release().await;
    }
}

/// Runs a step under the watchdog. A step that hangs is only reported, because it may still end.
async fn step_unless_held(
    job: &mut dyn Job,
    control: &JobControl,
    state_writer: &JobStateWriter,
) -> Result<Step, Error> {
    let (_watched, is_checked) = (control.watchdog.watch_step(), !job.has_silent_phases());
    let mut step = pin!(async {
        let is_held = state_writer.store.holds().is_held(job.name()).await?;
        control.set_held(is_held);
        if is_held { Ok(Step::Idle) } else { job.step(control).await }
    });
    loop {
        tokio::select! {
            biased;
            outcome = &mut step => return outcome,
            () = timer::sleep(CHECK_INTERVAL), if is_checked => {
                control.watchdog.check();
                state_writer.report(control, true);
            }
        }
    }
}

/// Returns the time until the next step, unless the job is busy. `is_running` is `false` if another server has its lease.
fn pause_after(
    outcome: &Result<Step, Error>,
    job: &dyn Job,
    control: &JobControl,
    is_running: bool,
) -> Duration {
    match outcome {
        Err(_) => job.pause_after_error(),
        // The server asks for the lease again when it can have ended.
        Ok(_) if !is_running => LEASE / 3,
        Ok(_) if control.is_held() => PAUSE_WHILE_HELD,
        Ok(_) => job.pause(),
    }
}

/// Restores the saved state of a job, and waits for the time of its first step.
async fn prepare(
    job: &mut dyn Job,
    control: &JobControl,
    state_writer: &mut JobStateWriter,
    delay: Duration,
) {
    state_writer.resume(job, control).await;
    if !delay.is_zero() {
        timer::sleep(delay).await;
    }
}

/// Runs a step of a shared job, if this server has its lease.
async fn run_shared(
    job: &mut dyn Job,
    control: &JobControl,
    state_writer: &mut JobStateWriter,
    lease: &mut LeaseHolder,
) -> Result<Step, Error> {
    match lease.hold().await? {
        LeaseOutcome::Taken => {
            control.forget_failures();
            control.set_held(state_writer.store.holds().is_held(job.name()).await?);
            state_writer.exchange(control, false, None).await?;
            return Ok(Step::Idle);
        }
        // The server that ran the job until now has saved its position.
        LeaseOutcome::Acquired => {
            job.reset();
            state_writer.resume(job, control).await;
        }
        LeaseOutcome::Held => state_writer.store.refresh().await?,
    }
    state_writer.exchange(control, true, None).await?;
    match lease.shard() {
        Some(shard) => control.set_shard(shard),
        None if state_writer.store.job_state().take_request(control.name()).await? => {
            control.command(Command::Start);
        }
        None => {}
    }
    if control.pause_flag().load(Ordering::Relaxed) {
        return Ok(Step::Idle);
    }
    let mut step = pin!(step_unless_held(job, control, state_writer));
    loop {
        tokio::select! {
            outcome = &mut step => return outcome,
            () = timer::sleep(LEASE / 3) => if lease.hold().await? == LeaseOutcome::Taken {
                return Err(Error::Unavailable { reason: "another server has taken over the job".to_owned() });
            }
        }
    }
}

/// Saves the state of a job in its row when it has changed.
struct JobStateWriter {
    store: Arc<Store>,
    /// `true` if other servers write the row too.
    is_shared: bool,
    saved: Option<records::Job>,
    at: Instant,
}

impl JobStateWriter {
    fn new(store: Arc<Store>, is_shared: bool) -> Self {
        Self { store, is_shared, saved: None, at: timer::now() }
    }

    async fn load(&mut self, name: &'static str) -> Option<records::Job> {
        match self.store.job_state().load(name).await {
            Ok(row) => self.saved = row,
            Err(error) => {
                tracing::warn!(job = name, %error, "the saved state of the job cannot be read; it starts from the beginning")
            }
        }
        self.saved.clone()
    }

    /// Restores the settings and the position of a job.
    async fn resume(&mut self, job: &mut dyn Job, control: &JobControl) {
        if let Some(row) = self.load(control.name()).await {
            control.restore(&row);
            job.resume(&row.cursor);
        }
    }

    /// Exchanges the settings and the commands of operators with the servers that share the job. The server that runs the job also
    /// saves its position, if it is given.
    async fn exchange(
        &mut self,
        control: &JobControl,
        is_running: bool,
        position: Option<Vec<u8>>,
    ) -> Result<(), Error> {
        loop {
            let stored = self.store.job_state().load_row(control.name()).await?;
            let (row, revision) =
                stored.map_or_else(Default::default, |row| (row.record, Some(row.revision)));
            let known = self.saved.get_or_insert_default();
            if settings(&row) != settings(known) {
                control.restore(&row);
                *known = row.clone();
            }
            let own = control.state_row(position.clone().unwrap_or_else(|| row.cursor.clone()));
            let next = match is_running {
                // Several servers can run the job.
                true => records::Job { last_finished: row.last_finished.max(own.last_finished), ..own },
                false => records::Job { last_finished: row.last_finished, ..own },
            };
            if next != row && !self.store.job_state().replace(control.name(), revision, &next).await? {
                // Another server has written the row since it was read.
                continue;
            }
            control.note_saved(&next);
            self.saved = Some(next);
            break;
        }
        if !is_running && control.is_requested() {
            self.store.job_state().request(control.name()).await?;
            control.clear_request();
        }
        Ok(())
    }

    /// Renews the lease of a job that rests. Returns `false` if the lease is lost, or if an operator has asked another server
    /// for a pass.
    async fn may_rest(&self, lease: &mut LeaseHolder, name: &str) -> bool {
        matches!(lease.hold().await, Ok(LeaseOutcome::Held))
            && (lease.shard().is_some()
                || !matches!(self.store.job_state().has_request(name).await, Ok(true)))
    }

    /// Reports the state of the job to the metrics, and to the other servers if this one runs it for them.
    fn report(&self, control: &JobControl, is_running: bool) {
        let (status, states) =
            (control.status(), [State::Idle, State::Running, State::Paused, State::Failed]);
        self.store.metrics().job_state(control.name(), status.state.name(), &states.map(State::name));
        let concerns_all = self.is_shared && is_running && status.state == State::Failed;
        self.store.engines().note_job(control.name(), status.last_error.filter(|_| concerns_all));
    }

    /// Saves the state if it has changed: settings at once, the cursor after a request, when the job sleeps, and every
    /// [`SAVE_INTERVAL`].
    async fn save(&mut self, job: &dyn Job, control: &JobControl, rests: bool) {
        let row = control.state_row(job.cursor());
        let saved = self.saved.get_or_insert_default();
        if !self.is_shared {
            control.note_saved(saved);
        }
        let due = settings(saved) != settings(&row) || timer::since(self.at) >= SAVE_INTERVAL;
        // Jobs that drain a queue have an empty cursor, so they do not write a row each time the queue is
        // empty.
        let due = due || (rests && saved.cursor != row.cursor);
        // A pass that an operator has started must survive a crash.
        let due =
            due || (control.is_urgent() && saved.cursor.is_empty()) || job.has_news_since(&saved.cursor);
        if !due || *saved == row {
            return;
        }
        self.at = timer::now();
        let written = match self.is_shared {
            true => self.exchange(control, true, Some(row.cursor)).await,
            false => self.store.job_state().save(control.name(), &row).await.map(|()| *saved = row),
        };
        if let Err(error) = written {
            tracing::debug!(job = control.name(), %error, "the state of the job could not be saved");
        }
    }
}

/// Returns the settings of an operator.
const fn settings(row: &records::Job) -> (u64, bool) {
    (row.rate_bytes_per_second, row.paused)
}

#[cfg(test)]
#[path = "worker_tests.rs"]
mod tests;
