//! `holdall bench`: measures the performance of an S3 server from outside.
//!
//! It works with any server that supports the S3 API, and only `crowd` depends on Holdall. Invariants:
//! - One thread, one keep-alive connection per worker, and reused buffers: the client shares the machine with the server, so its own cost must be low, and the report contains it.
//! - Failed operations count as errors, never as throughput.
//! - All bodies are different (`content`), so servers cannot deduplicate or compress them.
//!
//! `client` sends signed HTTP requests, `workload` has the operations, `runner` measures the time,
//! `report` and `compare` write the results. Only `process` reads files below `/proc`.

mod args;
pub mod client;
mod compare;
mod content;
mod crowd;
#[cfg(test)]
mod fake;
mod prepare;
mod process;
mod progress;
mod report;
mod runner;
mod sizes;
mod stats;
mod target;
pub mod units;
mod versions;
mod workload;

use anyhow::Context as _;

pub use args::BenchArgs;

use args::Command;

/// Runs `holdall bench`.
///
/// # Errors
/// The arguments contradict each other, the server cannot be reached, it rejects the bucket or the prepared
/// objects, or the report cannot be written. Failed operations during the measurement are no errors: the
/// report contains them.
pub fn run(args: BenchArgs) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().context("no runtime")?;
    let local = tokio::task::LocalSet::new();
    match args.command() {
        Command::Compare(args) => runtime.block_on(local.run_until(compare::run(args))),
        Command::Crowd(args) => runtime.block_on(local.run_until(crowd::run(args))),
        Command::Single(operation, args) => runtime.block_on(local.run_until(report::run(operation, args))),
    }
}

#[cfg(test)]
mod tests;
