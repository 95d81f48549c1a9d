//! Measurement of one operation on one server, and its report.

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

use anyhow::Context as _;
use serde::Serialize;

use crate::cli::bench::args::ClientArgs;
use crate::cli::bench::args::Operation;
use crate::cli::bench::args::SingleArgs;
use crate::cli::bench::prepare;
use crate::cli::bench::runner;
use crate::cli::bench::runner::Measured;
use crate::cli::bench::stats::Stats;
use crate::cli::bench::stats::Tally;
use crate::cli::bench::target;
use crate::cli::bench::target::Target;
use crate::cli::bench::units::mebibytes;
use crate::cli::bench::versions;
use crate::cli::bench::workload::RunState;
use crate::cli::bench::workload::Workload;
use crate::cli::secret;
use crate::cli::terminal;
use crate::cli::terminal::Lines;
use holdall_core::base::printable;
use holdall_core::sys::disk;
use holdall_core::sys::disk::RealDisk;

/// Latencies in milliseconds.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct Latency {
    /// 50th percentile.
    pub p50: f64,
    /// 90th percentile.
    pub p90: f64,
    /// 99th percentile.
    pub p99: f64,
    /// Maximum.
    pub max: f64,
}

/// Results of one run of a workload. The fields are the JSON format of the report.
#[derive(Debug, Clone, Serialize)]
pub struct Run {
    /// Name of the server.
    pub target: String,
    /// Label of the workload.
    pub workload: String,
    /// Name of the operation.
    pub operation: &'static str,
    /// Size of an object in bytes, or the mean size.
    pub size: u64,
    /// Number of connections.
    pub concurrency: usize,
    /// Number of prepared objects.
    pub objects: u64,
    /// Length of the measurement in seconds.
    pub seconds: f64,
    /// Number of successful operations.
    pub operations: u64,
    /// Number of failed operations by reason.
    pub errors: BTreeMap<String, u64>,
    /// Successful operations per second.
    pub ops_per_second: f64,
    /// Size of transferred bodies per second in MiB.
    pub mib_per_second: f64,
    /// Latency of all operations.
    pub latency_ms: Latency,
    /// Number of operations and latency by type of operation, for mixed workloads.
    pub kinds: BTreeMap<&'static str, (u64, Latency)>,
    /// CPU time of the server per operation, in microseconds.
    pub server_cpu_us: Option<f64>,
    /// Peak of the server's resident memory, in MiB.
    pub peak_rss_mib: Option<f64>,
    /// Resident memory of the server at the end, in MiB.
    pub rss_mib: Option<f64>,
    /// `true` if the peak is that of this measurement. Otherwise it is the peak since the server started.
    pub peak_is_of_window: bool,
    /// CPU time of the client per operation, in microseconds.
    pub client_cpu_us: f64,
    /// CPU time of other processes, as a percentage of all cores. More than a few percent make the result
    /// unreliable.
    pub others_percent: Option<f64>,
    /// Busy time of all cores in percent.
    pub busy_percent: f64,
    /// Number of TCP connections that were opened.
    pub connects: u64,
}

impl Run {
    /// Calculates the results from the measured values.
    pub fn new(target: &Target, workload: &Workload, measured: &Measured) -> Self {
        let total = merge_operations(&measured.stats);
        let operations = total.as_ref().map_or(0, |total| total.latency.len());
        let per_operation = |seconds: f64| seconds * 1e6 / operations.max(1) as f64;
        let cpu = measured.cpu;
        let share = |seconds: f64| {
            if cpu.total > 0.0 { seconds / cpu.total * 100.0 } else { 0.0 }
        };
        let has_processes = measured.resident_kib.is_some();
        let kinds = measured.stats.done.iter().filter(|_| measured.stats.done.len() > 1);
        Self {
            target: target.name.clone(),
            workload: workload.label(),
            operation: workload.operation.name(),
            size: workload.sizes.mean(),
            concurrency: workload.concurrency,
            objects: workload.objects,
            seconds: measured.seconds,
            operations,
            errors: measured.stats.errors.clone(),
            ops_per_second: operations as f64 / measured.seconds,
            mib_per_second: total.as_ref().map_or(0.0, |total| mebibytes(total.bytes)) / measured.seconds,
            latency_ms: total.as_ref().map(latency).unwrap_or_default(),
            kinds: kinds.map(|(kind, tally)| (kind.name(), (tally.latency.len(), latency(tally)))).collect(),
            server_cpu_us: has_processes.then(|| per_operation(cpu.server)),
            peak_rss_mib: measured.resident_kib.map(|(peak, _)| peak as f64 / 1024.0),
            rss_mib: measured.resident_kib.map(|(_, now)| now as f64 / 1024.0),
            peak_is_of_window: measured.peak_is_of_window,
            client_cpu_us: per_operation(cpu.client),
            others_percent: has_processes.then(|| share((cpu.busy - cpu.server - cpu.client).max(0.0))),
            busy_percent: share(cpu.busy),
            connects: measured.stats.connects,
        }
    }

    /// Formats the results as text.
    pub fn text(&self) -> String {
        let mut lines = vec![
            format!("workload        {}", self.workload),
            format!("operations      {} in {:.2} s", self.operations, self.seconds),
            format!("rate            {:.1} ops/s, {:.1} MiB/s", self.ops_per_second, self.mib_per_second),
            format!("latency         {}", show_latency(&self.latency_ms)),
        ];
        for (kind, (operations, latency)) in &self.kinds {
            lines.push(format!("  {kind:<13} {operations}: {}", show_latency(latency)));
        }
        if let (Some(cpu), Some(peak), Some(now)) = (self.server_cpu_us, self.peak_rss_mib, self.rss_mib) {
            lines.push(format!("server CPU      {cpu:.0} us/op"));
            let of = if self.peak_is_of_window { "" } else { " (since it started)" };
            lines.push(format!("server memory   peak {peak:.0} MiB{of}, now {now:.0} MiB"));
        }
        let others = self.others_percent.map_or(String::new(), |others| format!(", {others:.0} % by others"));
        lines.push(format!("client CPU      {:.1} us/op", self.client_cpu_us));
        lines.push(format!("machine         {:.0} % busy{others}", self.busy_percent));
        lines.push(format!("connections     {}", self.connects));
        for (reason, count) in &self.errors {
            lines.push(format!("error           {count} x {}", printable(reason)));
        }
        lines.join("\n")
    }
}

fn show_latency(latency: &Latency) -> String {
    let Latency { p50, p90, p99, max } = latency;
    format!("p50 {p50:.2} ms, p90 {p90:.2}, p99 {p99:.2}, max {max:.2}")
}

fn latency(tally: &Tally) -> Latency {
    let at = |quantile| tally.latency.value_at_quantile(quantile) as f64 / 1000.0;
    Latency { p50: at(0.5), p90: at(0.9), p99: at(0.99), max: tally.latency.max() as f64 / 1000.0 }
}

/// Merges the operations of all types.
fn merge_operations(stats: &Stats) -> Option<Tally> {
    let mut all: Option<Tally> = None;
    for tally in stats.done.values() {
        match &mut all {
            None => all = Some(Tally { latency: tally.latency.clone(), bytes: tally.bytes }),
            Some(all) => {
                let _ = all.latency.add(&tally.latency);
                all.bytes += tally.bytes;
            }
        }
    }
    all
}

/// Runs `holdall bench OPERATION`.
///
/// # Errors
/// See [`super::run`].
pub async fn run(operation: Operation, args: SingleArgs) -> anyhow::Result<()> {
    let client = &args.client;
    let secret_key = secret::file_or(args.secret_key_file.as_deref(), args.secret_key.as_deref())?;
    let (access_key, secret_key) = (args.access_key.as_deref(), secret_key.as_deref());
    let credentials = target::credentials(access_key.unwrap_or_default(), secret_key.unwrap_or_default());
    let target = Rc::new(Target::new("server", &args.endpoint, credentials, &args.pid, client)?);
    let workload = Workload::new(operation, args.size, args.concurrency, args.objects);
    workload.check(client).map_err(anyhow::Error::msg)?;
    let created = prepare::bucket(&target, &workload, client).await?;
    if workload.objects > 0 {
        prepare::objects(&target, &workload, client).await?;
    }
    let run = measure(&target, &workload, client).await?;
    terminal::print(Lines::of_own_text(&run.text()));
    if let Some(path) = &args.json {
        write_json(path, &run)?;
    }
    if !client.keep {
        clear_prepared(&target, &workload, client).await?;
        if created {
            prepare::remove_bucket(&target, &workload.bucket(&client.bucket)).await?;
        }
    }
    Ok(())
}

/// Deletes the objects that were prepared for a workload.
///
/// # Errors
/// An object cannot be deleted.
pub async fn clear_prepared(
    target: &Rc<Target>,
    workload: &Workload,
    client: &ClientArgs,
) -> anyhow::Result<()> {
    if workload.keeps_objects() {
        let numbers = 0..workload.objects;
        prepare::clear(target, &client.bucket, &workload.prefix(), numbers, client.quiet).await?;
    }
    Ok(())
}

/// Runs a workload once. Afterwards it deletes the objects that the run wrote, and the rest of the prepared
/// objects if the workload changes them.
///
/// # Errors
/// Objects cannot be deleted, or the server cannot list versions.
pub async fn measure(target: &Rc<Target>, workload: &Workload, client: &ClientArgs) -> anyhow::Result<Run> {
    let bucket = workload.bucket(&client.bucket);
    let mut state = RunState::new(workload.clone(), &bucket, client.part_size, client.verify);
    if workload.operation == Operation::Versioned {
        state.versions = versions::list(target, &bucket, &workload.prefix()).await?;
    }
    let state = Rc::new(state);
    let measured = runner::measure(target, &state, client).await;
    if !client.keep {
        clear_leftovers(target, &state, client.quiet).await?;
    }
    Ok(Run::new(target, workload, &measured))
}

async fn clear_leftovers(target: &Target, state: &RunState, quiet: bool) -> anyhow::Result<()> {
    let (prefix, numbers) = state.leftovers();
    match state.workload.operation {
        Operation::Versioned => versions::clear(target, &state.bucket, &prefix, quiet).await,
        _ => prepare::clear(target, &state.bucket, &prefix, numbers, quiet).await,
    }
}

/// Writes a report as JSON.
///
/// # Errors
/// The file cannot be written.
pub fn write_json(path: &Path, report: &impl Serialize) -> anyhow::Result<()> {
    let mut text = serde_json::to_vec_pretty(report)?;
    text.push(b'\n');
    write_file(path, &text)
}

/// Writes a file atomically.
///
/// # Errors
/// The file cannot be written.
pub fn write_file(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    // A plain file name has an empty parent path, which cannot be synced.
    let absolute = std::path::absolute(path)?;
    disk::replace_file(&RealDisk, &absolute, bytes)
        .with_context(|| format!("cannot write {}", path.display()))
}
