//! `holdall status`: shows on one screen whether the server is healthy and all data has enough copies or shards.

use std::fmt::Write as _;
use std::process::ExitCode;

use clap::Args;

use super::engines;
use super::event_target;
use super::exit_codes::FAILURE;
use super::exit_codes::UNDECIDED;
use super::exit_codes::fail;
use super::human;
use super::human::count;
use super::job;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use super::volume::table_of;
use holdall_core::base::Timestamp;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::disk::StorageHazard;
use holdall_front::api::admin::components::ComponentReport;
use holdall_front::api::admin::components::ComponentState;
use holdall_front::api::admin::engines::EngineStatus;
use holdall_front::api::admin::engines::FullStatus;
use holdall_front::api::admin::protection::ProtectionReport;
use holdall_front::api::admin::recovery::wire::BackupPlanDocument;
use holdall_front::api::admin::recovery::wire::RecoveryReport;
use holdall_front::api::admin::wire::Job;
use holdall_front::api::admin::wire::Redundancy;
use holdall_front::api::admin::wire::Status;
use holdall_store::store::DamagedPart;

/// Check the health and redundancy of a running server
#[derive(Debug, Args)]
#[command(after_help = "\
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
    show(args).unwrap_or_else(|error| fail(&error, UNDECIDED))
}

fn show(args: &StatusArgs) -> anyhow::Result<ExitCode> {
    let full: FullStatus = AdminClient::new(&args.remote)?.get("/admin/v1/status")?;
    let (status, now) = (&full.status, SystemClock.now());
    let plans = full.recovery.as_ref().map_or(&[][..], |report| &report.backups);
    let mut text = verdict(status, full.protection.as_ref(), plans);
    text.gap();
    text.append(&full.engines.as_ref().map_or_else(
        || screen(status, full.protection.as_ref(), now),
        |engines| shared_screen(status, engines, now),
    ));
    full.recovery.iter().for_each(|report| add_recovery(&mut text, report, now));
    add_components(&mut text, &full.components);
    args.remote.print(&full, text)?;
    Ok(if status.healthy { ExitCode::SUCCESS } else { ExitCode::from(FAILURE) })
}

/// Says whether the server is healthy, with the reasons and the hazards.
fn verdict(status: &Status, protection: Option<&ProtectionReport>, plans: &[BackupPlanDocument]) -> Lines {
    let is_counting = protection.is_some_and(|report| report.data_tolerance.is_none());
    let of_volumes = protection.and_then(|report| report.hazard).map(|hazard| match hazard {
        StorageHazard::InMemory => "a volume is in memory, so a restart of the machine empties it",
        StorageHazard::SharedDisk => "several volumes are on one disk, and fail together",
    });
    let of_backups = plans.iter().filter_map(super::backup::hazard);
    let hazards = Vec::from_iter(of_volumes.map(str::to_owned).into_iter().chain(of_backups));
    let mut text = Lines::default();
    text.push(match status.healthy {
        true if is_counting => {
            "Healthy. No problem is known yet, but the first count of the blobs has not ended."
        }
        true if hazards.is_empty() => "Healthy. There are no known problems.",
        true => "Healthy. Nothing has failed, but the data is not fully protected.",
        false => "DEGRADED",
    });
    status.reasons.iter().for_each(|reason| text.push(format_args!("  - {reason}")));
    if is_counting && !status.healthy {
        text.push("The first count of the blobs has not ended, so their numbers can still rise.");
    }
    if !hazards.is_empty() {
        text.gap();
        hazards.iter().for_each(|hazard| text.push(format_args!("{:<14}{hazard}", "hazard")));
    }
    text
}

/// Formats the status of a server with volumes for a terminal. Servers of earlier releases do not report the protection.
fn screen(status: &Status, protection: Option<&ProtectionReport>, now: Timestamp) -> Lines {
    let redundancy = &status.redundancy;
    let mut facts = protection.map(protection_facts).unwrap_or_default();
    let has_shards = protection.is_some_and(|report| report.blobs_with_shards() > 0);
    facts.push(("copies", copies(redundancy, now)));
    facts.extend(
        has_shards.then(|| ("", "shards count as the number of copies with the same protection".to_owned())),
    );
    let commits = match protection.and_then(|report| report.commits_wait_for.as_deref()) {
        Some("ssd") => "; commits wait only for SSDs",
        Some("hdd") => "; commits wait for hard disks, because no majority of the replicas is on SSDs",
        _ => "",
    };
    facts.extend([
        ("repair queue", queue(redundancy)),
        ("last scrub", scrub(redundancy, now)),
        ("metadata", metadata(status) + commits),
    ]);
    let mut tables = table_of(&status.volumes);
    if let Some(report) = protection {
        facts.extend(report.notices.iter().map(|notice| ("note", notice.clone())));
        if !report.lost_objects.is_empty() {
            tables.gap();
            tables.append(&lost_objects(&report.lost_objects));
        }
    }
    layout(status, facts, &tables, now)
}

/// Counts the components by their state, and names those whose state is unknown. The reasons name the failing ones.
fn add_components(text: &mut Lines, components: &[ComponentReport]) {
    if components.is_empty() {
        return;
    }
    let with = |state| components.iter().filter(move |component| component.state == state);
    let states = [ComponentState::Ok, ComponentState::Failing, ComponentState::Unknown];
    let counts = states.map(|state| format!("{} {}", with(state).count(), state.name()));
    text.gap();
    text.push(format_args!("{:<14}{}", "components", counts.join(", ")));
    let name =
        |it: &ComponentReport| format!("{} {}", it.kind.replace('_', " "), it.name).trim_end().to_owned();
    let unknown: Vec<String> = with(ComponentState::Unknown).map(name).collect();
    if !unknown.is_empty() {
        text.push(format_args!("{:<14}{}", "not proven", unknown.join(", ")));
    }
}

/// Describes the age of the newest backup, and of the newest that was read completely.
fn backup_ages(plans: &[BackupPlanDocument], now: Timestamp) -> String {
    // All dates have the same format, so they can be compared as text.
    let Some(newest) = plans.iter().filter_map(|plan| Some(&plan.last.as_ref()?.time)).max() else {
        return "none; `holdall backup create` makes one".to_owned();
    };
    let verified = plans.iter().filter_map(|plan| plan.verified.as_ref()).max();
    let verified = verified.map_or_else(|| "none yet".to_owned(), |time| human::ago(time, now));
    format!("newest {}; verified by a schedule: {verified}", human::ago(newest, now))
}

/// Adds the trash, the standby and the backups.
fn add_recovery(text: &mut Lines, report: &RecoveryReport, now: Timestamp) {
    text.gap();
    for hold in &report.holds {
        text.push(format_args!("{:<14}{}", "held jobs", super::adopt::describe(hold)));
    }
    if report.trash_entries > 0 {
        let (entries, size) =
            (count(report.trash_entries, "entry", "entries"), human::size(report.trash_bytes));
        text.push(format_args!("{:<14}{entries}, {size}", "trash"));
    }
    let site =
        report.site.as_ref().map_or_else(|| "primary, without a standby".to_owned(), super::site::describe);
    text.push(format_args!("{:<14}{site}", "site"));
    text.push(format_args!("{:<14}{}", "backup", backup_ages(&report.backups, now)));
    if !report.backups.is_empty() {
        text.gap();
        text.append(&super::backup::plan_table(&report.backups));
    }
}

/// Returns the lines about tolerance, space and schemes.
fn protection_facts(report: &ProtectionReport) -> Vec<(&'static str, String)> {
    let metadata = report.metadata_tolerance;
    let tolerance = match report.data_tolerance {
        Some(data) => {
            format!("{} (data: {data}, metadata: {metadata})", count(data.min(metadata), "volume", "volumes"))
        }
        None => format!("unknown (data: not counted yet, metadata: {metadata})"),
    };
    let mut facts = vec![("may fail", tolerance)];
    facts.extend(report.pools.iter().map(|pool| ("space", pool.summary(human::size))));
    let groups = report.blobs_by_scheme.iter().filter(|group| group.blobs > 0);
    let mut groups: Vec<String> =
        groups.map(|group| format!("{}: {}", group.scheme, count(group.blobs, "blob", "blobs"))).collect();
    groups.extend(
        (report.recode_queued > 0).then(|| {
            format!("{} for the recode job", count(report.recode_queued, "blob waits", "blobs wait"))
        }),
    );
    facts.extend((!groups.is_empty()).then(|| ("stored as", groups.join("; "))));
    let (queued, garbage) = (report.pack_queued, report.pack_garbage_bytes);
    facts.extend((queued + garbage > 0).then(|| {
        let waiting = count(queued, "small blob waits", "small blobs wait");
        (
            "packs",
            format!("{waiting} for a pack; {} of deleted content is not yet reclaimed", human::size(garbage)),
        )
    }));
    facts
}

/// Lists the objects that cannot be read.
fn lost_objects(objects: &[DamagedPart]) -> Lines {
    let row = |object: &DamagedPart| {
        let upload = object.upload.as_ref().map(|upload| format!("unfinished upload {upload}"));
        vec![object.bucket.clone(), object.key.clone(), object.version.clone().or(upload).unwrap_or_default()]
    };
    let mut text = Lines::default();
    text.push("These objects cannot be read now (up to 100; `holdall check` finds all):");
    text.append(&human::table(&["BUCKET", "KEY", "VERSION"], &objects.iter().map(row).collect::<Vec<_>>()));
    text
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
    let mut facts =
        vec![("database", format!("{}{primary}", serves(shared.database_reads, shared.database_writes)))];
    for further in &shared.further {
        let primary = further.primary.as_ref().map(|primary| format!("; {primary}")).unwrap_or_default();
        facts.push((
            "database",
            format!("{} {}{primary}", further.name, serves(further.reads, further.writes)),
        ));
    }
    facts.push(("part store", serves(shared.part_store_reads, shared.part_store_writes).to_owned()));
    if shared.further.iter().any(|further| !further.reads) {
        facts.push(("unknown", "the scrub, backups and targets, until all databases answer".to_owned()));
    } else if shared.database_reads && !shared.trial {
        facts.push(("last scrub", scrub(&status.redundancy, now)));
    }
    facts
        .extend(shared.hold_until.iter().map(|until| ("hold", format!("no part is deleted before {until}"))));
    let servers =
        if shared.servers.is_empty() { Lines::default() } else { engines::table(&shared.servers, now) };
    // Without the database, every job fails for the same reason.
    let jobs = if shared.database_reads { status.jobs.clone() } else { Vec::new() };
    layout(&Status { jobs, ..status.clone() }, facts, &servers, now)
}

/// Puts some facts, a table, the event targets and the jobs on one screen.
fn layout(status: &Status, facts: Vec<(&str, String)>, table: &Lines, now: Timestamp) -> Lines {
    let mut text = Lines::default();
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
        copies => format!(", {} to move", count(copies, "file", "files")),
    };
    format!("{groups}; {expected}{misplaced}; counted {}", counted.as_deref().unwrap_or("at an unknown time"))
}

fn queue(redundancy: &Redundancy) -> String {
    let mut line = match redundancy.queued {
        0 => "empty".to_owned(),
        queued => count(queued, "blob", "blobs"),
    };
    if redundancy.lost > 0 {
        let _ = write!(line, ", {} unreadable", redundancy.lost);
    }
    if redundancy.quarantined_files > 0 {
        let _ = write!(
            line,
            "; {} in quarantine",
            count(redundancy.quarantined_files, "damaged file", "damaged files")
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
