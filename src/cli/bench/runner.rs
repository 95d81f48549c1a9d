//! Runs the workers of a measurement, and measures time, CPU time and memory.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;
use std::time::Instant;

use tokio::sync::Notify;
use tokio::task::JoinHandle;

use crate::cli::bench::args::ClientArgs;
use crate::cli::bench::args::Operation;
use crate::cli::bench::client::Failure;
use crate::cli::bench::process::CpuTimes;
use crate::cli::bench::progress;
use crate::cli::bench::stats::Stats;
use crate::cli::bench::target::Target;
use crate::cli::bench::units::mebibytes;
use crate::cli::bench::workload::RunState;
use crate::cli::bench::workload::Task;
use holdall_core::sys::timer;

/// Time between two updates of the progress bar.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);
/// Maximum time for the last operations after the end of the measurement.
const LAST_OPERATIONS_TIMEOUT: Duration = Duration::from_secs(60);
/// Pause after a broken connection, so that the client does not flood a server that is down.
const BACK_OFF: Duration = Duration::from_millis(20);

/// Measured values of a run.
pub struct Measured {
    /// Length of the measurement in seconds.
    pub seconds: f64,
    /// Operations that ended during the measurement.
    pub stats: Stats,
    /// CPU time during the measurement.
    pub cpu: CpuTimes,
    /// Peak and last resident memory of the server in KiB; `None` without process ids.
    pub resident_kib: Option<(u64, u64)>,
    /// `true` if the peak is that of this measurement, and not since the start of the server.
    pub peak_is_of_window: bool,
}

/// State that the timer and the workers share.
struct Shared {
    counting: Cell<bool>,
    stop: Cell<bool>,
    running: Cell<usize>,
    idle: Notify,
    operations: Cell<u64>,
    bytes: Cell<u64>,
}

/// Runs a workload whose objects have been prepared.
pub async fn measure(target: &Rc<Target>, state: &Rc<RunState>, client: &ClientArgs) -> Measured {
    let workload = &state.workload;
    if !target.processes.is_empty() {
        // Data that was written earlier must not be written to disk during the measurement.
        rustix::fs::sync();
    }
    let shared = Rc::new(Shared {
        counting: Cell::new(false),
        stop: Cell::new(false),
        running: Cell::new(workload.concurrency),
        idle: Notify::new(),
        operations: Cell::new(0),
        bytes: Cell::new(0),
    });
    let warm_up = if workload.operation == Operation::Delete { Duration::ZERO } else { client.warm_up };
    let peak_is_of_window = target.processes.reset_peak();
    // This is set before the workers start, so that their first operations are counted.
    shared.counting.set(warm_up.is_zero());
    let workers = spawn(target, state, &shared);
    if !warm_up.is_zero() {
        timer::sleep(warm_up).await;
    }
    let before = target.processes.cpu();
    let begun = timer::now();
    shared.counting.set(true);
    wait(&shared, begun, client.duration, &bar(target, state, client)).await;
    shared.counting.set(false);
    let seconds = timer::since(begun).as_secs_f64();
    let cpu = target.processes.cpu().since(before);
    let resident = target.processes.resident_kib();
    shared.stop.set(true);
    let stats = collect(workers).await;
    let resident_kib = (!target.processes.is_empty()).then_some(resident);
    Measured { seconds, stats, cpu, resident_kib, peak_is_of_window }
}

fn bar(target: &Target, state: &RunState, client: &ClientArgs) -> indicatif::ProgressBar {
    let label = format!("{}: {}", target.name, state.workload.label());
    progress::bar(client.duration.as_millis() as u64, &label, client.quiet)
}

fn spawn(target: &Rc<Target>, state: &Rc<RunState>, shared: &Rc<Shared>) -> Vec<JoinHandle<Stats>> {
    let worker = |number| {
        let (target, state, shared) = (Rc::clone(target), Rc::clone(state), Rc::clone(shared));
        tokio::task::spawn_local(async move { work(&target, &state, &shared, number).await })
    };
    (0..state.workload.concurrency).map(worker).collect()
}

async fn work(target: &Target, state: &Rc<RunState>, shared: &Shared, number: usize) -> Stats {
    let length_max = match state.workload.operation {
        Operation::Multipart => state.part_size,
        _ => state.workload.sizes.most(),
    };
    let mut connection = target.connection(length_max);
    let mut task = Task::new(state, number);
    let mut stats = Stats::default();
    while !shared.stop.get() {
        let begun = timer::now();
        let Some(step) = task.step(&mut connection).await else {
            break;
        };
        if shared.counting.get() {
            match &step.result {
                Ok(bytes) => {
                    stats.succeeded(step.operation, *bytes, timer::since(begun));
                    shared.operations.set(shared.operations.get() + 1);
                    shared.bytes.set(shared.bytes.get() + bytes);
                }
                Err(failure) => stats.failed(failure),
            }
        }
        if let Err(Failure::Connection(_) | Failure::Malformed(_)) = step.result {
            timer::sleep(BACK_OFF).await;
        }
    }
    stats.connects = connection.connects;
    shared.running.set(shared.running.get() - 1);
    if shared.running.get() == 0 {
        shared.idle.notify_one();
    }
    stats
}

/// Waits until the time is over or all workers have finished.
async fn wait(shared: &Shared, begun: Instant, duration: Duration, bar: &indicatif::ProgressBar) {
    let idle = shared.idle.notified();
    tokio::pin!(idle);
    loop {
        let elapsed = timer::since(begun);
        if elapsed >= duration {
            break;
        }
        let next = PROGRESS_INTERVAL.min(duration - elapsed);
        tokio::select! {
            () = &mut idle => break,
            () = timer::sleep(next) => {}
        }
        let seconds = timer::since(begun).as_secs_f64();
        bar.set_position(timer::since(begun).as_millis() as u64);
        let rate = shared.operations.get() as f64 / seconds;
        bar.set_message(format!("{rate:.0}/s {:.1} MiB/s", mebibytes(shared.bytes.get()) / seconds));
    }
    bar.finish_and_clear();
}

async fn collect(workers: Vec<JoinHandle<Stats>>) -> Stats {
    let deadline = timer::now() + LAST_OPERATIONS_TIMEOUT;
    let mut all = Stats::default();
    for mut worker in workers {
        match timer::timeout_at(deadline, &mut worker).await {
            Ok(Ok(stats)) => all.add(&stats),
            Ok(Err(_)) => all.failed(&Failure::Wrong("a worker panicked")),
            Err(_) => {
                worker.abort();
                all.failed(&Failure::Wrong("no reply within a minute after the end"));
            }
        }
    }
    all
}
