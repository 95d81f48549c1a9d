//! `holdall status`: shows on one screen whether the server is healthy and all data has enough copies.

use std::fmt::Write as _;
use std::process::ExitCode;

use clap::Args;

use super::engines;
use super::event_target;
use super::human;
use super::human::count;
use super::input_output::fail;
use super::job;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use super::volume::table_of;
use crate::api::admin::engines::EngineStatus;
use crate::api::admin::engines::FullStatus;
use crate::api::admin::wire::Job;
use crate::api::admin::wire::Redundancy;
use crate::api::admin::wire::Status;
use crate::base::Timestamp;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

/// Exit code if the server has a problem.
const DEGRADED: u8 = 1;
/// Exit code if the status is unknown.
const UNKNOWN: u8 = 2;

/// Check the health and redundancy of a running server
#[derive(Debug, Args)]
#[command(after_help = "\
Exit codes: 0 healthy, 1 degraded, 2 unknown (no reply, wrong credentials).

Examples:
  holdall status
  holdall status --json | jq .reasons
  holdall status >/dev/null || mail -s 'look at the disks' ops@example.com")]
pub(super) struct StatusArgs {
    #[command(flatten)]
    remote: RemoteArgs,
}

/// Runs `holdall status`.
pub(super) fn run(args: &StatusArgs) -> ExitCode {
    show(args).unwrap_or_else(|error| fail(&error, UNKNOWN))
}

fn show(args: &StatusArgs) -> anyhow::Result<ExitCode> {
    let full: FullStatus = AdminClient::new(&args.remote)?.get("/admin/v1/status")?;
    let (status, now) = (&full.status, SystemClock.now());
    let text = full
        .engines
        .as_ref()
        .map_or_else(|| screen(status, now), |engines| shared_screen(status, engines, now));
    args.remote.print(&full, text)?;
    Ok(if status.healthy { ExitCode::SUCCESS } else { ExitCode::from(DEGRADED) })
}

/// Formats the status of a server with volumes for a terminal.
fn screen(status: &Status, now: Timestamp) -> Lines {
    let redundancy = &status.redundancy;
    let facts = vec![
        ("copies", copies(redundancy, now)),
        ("repair queue", queue(redundancy)),
        ("last scrub", scrub(redundancy, now)),
        ("metadata", metadata(status)),
    ];
    layout(status, facts, &table_of(&status.volumes), now)
}

/// Formats the status of a server in shared mode.
fn shared_screen(status: &Status, shared: &EngineStatus, now: Timestamp) -> Lines {
    let serves = |reads, writes| match (reads, writes) {
        (true, true) => "serves reads and writes",
        (true, false) => "serves only reads",
        (false, _) => "cannot be used",
    };
    let primary = shared.primary.iter().map(|primary| format!("; {primary}"));
    let primary: String =
        primary.chain(shared.timeline.map(|timeline| format!(", timeline {timeline}"))).collect();
    let mut facts = vec![
        ("database", format!("{}{primary}", serves(shared.database_reads, shared.database_writes))),
        ("part store", serves(shared.part_store_reads, shared.part_store_writes).to_owned()),
    ];
    facts.extend(
        (shared.database_reads && !shared.trial).then(|| ("last scrub", scrub(&status.redundancy, now))),
    );
    facts
        .extend(shared.hold_until.iter().map(|until| ("hold", format!("no part is deleted before {until}"))));
    let servers =
        if shared.servers.is_empty() { Lines::default() } else { engines::table(&shared.servers, now) };
    // Without the database, every job fails for the same reason.
    let jobs = if shared.database_reads { status.jobs.clone() } else { Vec::new() };
    layout(&Status { jobs, ..status.clone() }, facts, &servers, now)
}

/// Puts the reasons, some facts, a table, the event targets and the jobs on one screen.
fn layout(status: &Status, facts: Vec<(&str, String)>, table: &Lines, now: Timestamp) -> Lines {
    let mut text = Lines::default();
    match status.healthy {
        true => text.push("Healthy. There are no known problems."),
        false => {
            text.push("DEGRADED");
            for reason in &status.reasons {
                text.push(format_args!("  - {reason}"));
            }
        }
    }
    text.gap();
    for (title, line) in facts {
        text.push(format_args!("{title:<14}{line}"));
    }
    text.gap();
    text.append(table);
    if !status.event_targets.is_empty() {
        text.gap();
        text.append(&event_target::table(&status.event_targets, now));
    }
    let busy: Vec<Job> = status.jobs.iter().filter(|job| job.state != "idle").cloned().collect();
    text.gap();
    match busy.is_empty() {
        true => text.push("No job is running."),
        false => text.append(&job::table(&busy, now)),
    }
    text
}

fn copies(redundancy: &Redundancy, now: Timestamp) -> String {
    let expected = count(redundancy.replicas, "copy expected", "copies expected");
    let Some(blobs) = &redundancy.blobs_by_copies else {
        return format!("{expected}; not counted yet");
    };
    let groups = blobs.iter().enumerate().rev().filter(|(_, blobs)| **blobs > 0);
    let groups: Vec<String> =
        groups.map(|(copies, blobs)| format!("{} on {copies}", count(*blobs, "blob", "blobs"))).collect();
    let groups = if groups.is_empty() { "no blob yet".to_owned() } else { groups.join(", ") };
    let counted = redundancy.last_census.as_ref().map(|date| human::ago(date, now));
    let misplaced = match redundancy.misplaced_copies {
        0 => String::new(),
        copies => format!(", {} to move", count(copies, "copy", "copies")),
    };
    format!("{groups}; {expected}{misplaced}; counted {}", counted.as_deref().unwrap_or("at an unknown time"))
}

fn queue(redundancy: &Redundancy) -> String {
    let mut line = match redundancy.queued {
        0 => "empty".to_owned(),
        queued => count(queued, "blob", "blobs"),
    };
    if redundancy.lost > 0 {
        let _ = write!(line, ", {} without any good copy", redundancy.lost);
    }
    if redundancy.quarantined_files > 0 {
        let _ = write!(
            line,
            "; {} in quarantine",
            count(redundancy.quarantined_files, "damaged copy", "damaged copies")
        );
    }
    line
}

fn scrub(redundancy: &Redundancy, now: Timestamp) -> String {
    match &redundancy.last_scrub {
        None => "not finished yet; `holdall job start scrub` starts one".to_owned(),
        Some(scrub) => format!(
            "{}, {} read, {} damaged; finished {}",
            count(scrub.files, "file", "files"),
            human::size(scrub.bytes),
            scrub.bad,
            human::ago(&scrub.ended, now)
        ),
    }
}

fn metadata(status: &Status) -> String {
    let replicas = status.volumes.iter().filter_map(|volume| volume.metadata.as_ref());
    let (mut all, mut up_to_date) = (0, 0);
    for replica in replicas {
        all += 1;
        up_to_date += u64::from(matches!(replica.role.as_str(), "leader" | "follower"));
    }
    format!("{}, {up_to_date} up to date", count(all, "replica", "replicas"))
}

#[cfg(test)]
#[path = "status_tests.rs"]
mod tests;
