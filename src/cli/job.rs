//! `holdall job`: shows and controls background jobs.

use std::time::Duration;

use clap::Args;
use clap::Subcommand;

use super::bench::units::parse_size;
use super::human;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use holdall_core::auth::sign::encoded;
use holdall_core::base::Timestamp;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_front::api::admin::wire::Job;
use holdall_front::api::admin::wire::Jobs;
use holdall_front::api::admin::wire::Rate;

/// Show and control the background jobs of a running server
#[derive(Debug, Args)]
pub(super) struct JobArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List all jobs
    #[command(after_help = "Examples:\n  holdall job list\n  watch holdall job list")]
    List,
    /// Start a pass now, at full speed
    #[command(
        after_help = "This also resumes a paused job, but releases no hold.\n\nExamples:\n  holdall job start scrub\n  holdall job start recode    # converts stored data to the present parity and classes"
    )]
    Start {
        /// Name of the job
        name: String,
    },
    /// Pause a job; it stays paused after a restart of the server
    #[command(after_help = "Examples:\n  holdall job pause rebalance")]
    Pause {
        /// Name of the job
        name: String,
    },
    /// Resume a paused job
    #[command(after_help = "Examples:\n  holdall job resume rebalance")]
    Resume {
        /// Name of the job
        name: String,
    },
    /// Limit the bytes per second that a job reads and writes; takes effect at once and is permanent
    #[command(after_help = "Examples:\n  holdall job rate scrub 50MiB\n  holdall job rate repair unlimited")]
    Rate {
        /// Name of the job
        name: String,
        /// Bytes per second, such as 50MiB, or unlimited
        #[arg(value_parser = parse_rate)]
        rate: u64,
    },
}

/// Parses a number of bytes per second; `unlimited` is 0.
pub(super) fn parse_rate(text: &str) -> Result<u64, String> {
    match text {
        "unlimited" => Ok(0),
        text => parse_size(text.strip_suffix("/s").unwrap_or(text)),
    }
}

/// Runs `holdall job`.
///
/// # Errors
/// The server cannot be reached, or it rejects the request.
pub(super) fn run(args: &JobArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let mut post = |name: &str, command: &str| -> anyhow::Result<Job> {
        remote.change("POST", &format!("/admin/v1/jobs/{}/{command}", encoded(name)), NOTHING)
    };
    let job = match &args.command {
        Command::List => {
            let jobs: Jobs = remote.get("/admin/v1/jobs")?;
            return args.remote.print(&jobs, table(&jobs.jobs, SystemClock.now()));
        }
        Command::Start { name } => post(name, "start")?,
        Command::Pause { name } => post(name, "pause")?,
        Command::Resume { name } => post(name, "resume")?,
        Command::Rate { name, rate } => {
            let body = Rate { bytes_per_second: *rate };
            remote.change("PUT", &format!("/admin/v1/jobs/{}/rate", encoded(name)), Some(&body))?
        }
    };
    let done = match &args.command {
        Command::List => String::new(),
        Command::Start { .. } if job.state == "paused" => {
            "is held, and starts its pass when the hold ends; `holdall status` names the cause".to_owned()
        }
        Command::Start { .. } => "has started a pass".to_owned(),
        Command::Pause { .. } => "is paused".to_owned(),
        Command::Resume { .. } => "continues".to_owned(),
        Command::Rate { .. } => format!("has the rate {}", human::rate(job.rate_bytes_per_second)),
    };
    args.remote.print(&job, format!("The job {} {done}.", job.name))
}

/// Returns a table with one line per job.
pub(super) fn table(jobs: &[Job], now: Timestamp) -> Lines {
    let row = |job: &Job| {
        vec![
            job.name.clone(),
            job.state.clone(),
            human::rate(job.rate_bytes_per_second),
            progress(job),
            job.eta_seconds.map_or_else(|| "-".to_owned(), |it| human::duration(Duration::from_secs(it))),
            human::ago_or_dash(job.last_finished.as_deref(), now),
            job.last_error.clone().unwrap_or_default(),
        ]
    };
    let rows: Vec<_> = jobs.iter().map(row).collect();
    human::table(&["JOB", "STATE", "RATE", "DONE", "LEFT", "FINISHED", "ERROR"], &rows)
}

/// Formats the progress of a pass: in bytes if they are known, otherwise in items.
fn progress(job: &Job) -> String {
    if job.state == "idle" {
        return "-".to_owned();
    }
    match (job.done_bytes, job.total_bytes, job.done_items, job.total_items) {
        (done, total, ..) if total > 0 => format!("{} of {}", human::size(done), human::size(total)),
        (.., done, total) if total > 0 => format!("{done} of {total}"),
        (0, 0, done, _) => done.to_string(),
        (done, ..) => human::size(done),
    }
}

#[cfg(test)]
#[path = "job_tests.rs"]
mod tests;
