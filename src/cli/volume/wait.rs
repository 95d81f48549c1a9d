//! Waiting for the end of a drain or rebalance: a progress bar on a terminal, otherwise lines of text.

use std::collections::HashMap;
use std::io::IsTerminal as _;
use std::time::Duration;
use std::time::Instant;

use indicatif::ProgressBar;

use super::obstacle::RepairObstacle;
use super::obstacle::RepairWatch;
use crate::cli::human;
use crate::cli::progress;
use crate::cli::remote::AdminClient;
use crate::cli::stall::Stall;
use crate::cli::terminal::say_aside;
use holdall_core::base::printable;
use holdall_core::sys::timer;
use holdall_front::api::admin::labels::LabelledVolume;
use holdall_front::api::admin::wire::Job;
use holdall_front::api::admin::wire::Progress;
use holdall_front::api::admin::wire::Status;

/// Time between two requests for the progress.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Time between two lines of text without a terminal.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

/// Time for which the wait for a drain outlasts failed requests, as during a restart of the server.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// Note for a job that has work left, and is between two passes.
const IDLE: &str = "waits for its next pass; `holdall status` shows what is left";

/// Shows progress until the server has moved all copies, and returns the volume after that. Ending the
/// command does not stop the server's work.
///
/// The wait for a new volume also ends when the repair has done what it can, and then returns the obstacle. The wait for a
/// drain only names the obstacle, because its end means that the volume may be removed. Both fail if their job stalls.
pub(super) fn until_done(
    remote: &mut AdminClient,
    mut labelled: LabelledVolume,
    is_quiet: bool,
) -> anyhow::Result<(LabelledVolume, Option<RepairObstacle>)> {
    let (mut display, mut watch) = (ProgressDisplay::new(is_quiet), RepairWatch::default());
    let path = format!("/admin/v1/volumes/{}", labelled.volume.id);
    let (mut answered, mut stalls) = (timer::now(), HashMap::<String, Stall>::new());
    let is_drain = labelled.volume.state == "draining";
    while let Some(progress) = labelled.volume.progress.as_ref().filter(|progress| !progress.done) {
        let mut obstacle = None;
        if labelled.volume.state == "draining" {
            obstacle = remote.get::<Status>("/admin/v1/status").ok().and_then(|status| {
                let of_repair = RepairObstacle::of(&status.volumes, &status.redundancy);
                of_repair
                    .filter(|_| progress.job == "repair")
                    .or_else(|| RepairObstacle::of_drain(status.reasons))
            });
        } else if is_drain {
            break;
        } else if progress.job == "repair" {
            let status: Status = remote.get("/admin/v1/status")?;
            obstacle = RepairObstacle::of(&status.volumes, &status.redundancy);
            if watch.has_tried_all(&status.jobs) && obstacle.is_some() {
                display.end();
                return Ok((labelled, obstacle));
            }
        } else if progress.job == "metadata" && watch.is_replica_stalled(&progress.state) {
            display.end();
            return Ok((labelled, Some(RepairObstacle::MissingReplica)));
        }
        display.show(progress, obstacle.as_ref());
        note_stall(remote, stalls.entry(progress.job.clone()).or_default(), progress, obstacle)?;
        timer::block_for(POLL_INTERVAL);
        match remote.get(&path) {
            Ok(now) => (labelled, answered) = (now, timer::now()),
            // Only a drain is stored. A restarted server would show any other change as finished.
            Err(_) if labelled.volume.state == "draining" && timer::since(answered) < SILENCE_MAX => {}
            Err(error) => return Err(error),
        }
    }
    display.end();
    Ok((labelled, None))
}

/// Fails if the job has been failing or obstructed for too long.
fn note_stall(
    remote: &mut AdminClient,
    stall: &mut Stall,
    progress: &Progress,
    obstacle: Option<RepairObstacle>,
) -> anyhow::Result<()> {
    let failure = match (progress.state.as_str(), obstacle) {
        ("running" | "paused", _) => None,
        (_, Some(obstacle)) => Some(obstacle.to_string()),
        ("failed", None) => {
            remote.get::<Job>(&format!("/admin/v1/jobs/{}", progress.job)).ok().and_then(|job| job.last_error)
        }
        _ => None,
    };
    // Each pass counts its bytes from zero, but has fewer left.
    let advance = progress.left_bytes.map_or(progress.done_bytes, |left| u64::MAX - left);
    stall.note(&progress.job, failure.as_deref(), advance)
}

struct ProgressDisplay {
    bar: Option<ProgressBar>,
    is_quiet: bool,
    line: Option<Instant>,
    has_named_obstacle: bool,
}

impl ProgressDisplay {
    fn new(is_quiet: bool) -> Self {
        let form = "{prefix} {wide_bar} {bytes} of {total_bytes}  {bytes_per_sec}  {msg}";
        let bar = (!is_quiet && std::io::stderr().is_terminal()).then(|| progress::bar(0, form));
        Self { bar, is_quiet, line: None, has_named_obstacle: false }
    }

    fn show(&mut self, progress: &Progress, obstacle: Option<&RepairObstacle>) {
        if let Some(obstacle) = obstacle.filter(|_| !self.is_quiet && !self.has_named_obstacle) {
            say_aside!("This may not finish: {obstacle}.");
            self.has_named_obstacle = true;
        }
        match &self.bar {
            Some(bar) => {
                bar.set_prefix(printable(&progress.job));
                bar.set_length(progress.done_bytes + progress.left_bytes.unwrap_or_default());
                bar.set_position(progress.done_bytes);
                bar.set_message(printable(note(progress)));
            }
            None if !self.is_quiet && self.line.is_none_or(|line| timer::since(line) >= LINE_INTERVAL) => {
                say_aside!("{}", line_of(progress));
                self.line = Some(timer::now());
            }
            None => {}
        }
    }

    fn end(self) {
        if let Some(bar) = self.bar {
            bar.finish_and_clear();
        }
    }
}

/// Returns the reason for a delay, or the remaining time.
fn note(progress: &Progress) -> String {
    match progress.state.as_str() {
        "paused" => return format!("paused; `holdall job resume {}` continues it", progress.job),
        "failed" => return "a step failed and will be tried again".to_owned(),
        "idle" => return IDLE.to_owned(),
        _ => {}
    }
    let duration = progress.eta_seconds.map(|seconds| human::duration(Duration::from_secs(seconds)));
    duration.map(|duration| format!("about {duration} left")).unwrap_or_default()
}

/// Formats the progress as one line.
fn line_of(progress: &Progress) -> String {
    // The numbers are those of the last pass.
    if progress.state == "idle" {
        return format!("{}: {IDLE}", progress.job);
    }
    let mut text = format!("{}: {} done", progress.job, human::size(progress.done_bytes));
    if let Some(left) = progress.left_bytes {
        text.push_str(&format!(", {} left", human::size(left)));
    }
    let note = note(progress);
    if note.is_empty() { text } else { format!("{text}, {note}") }
}

#[cfg(test)]
#[path = "wait_tests.rs"]
mod tests;
