//! Decides from the status of the server whether it is healthy, and how far a change of the volumes has
//! progressed. Pure.

use std::time::Duration;

use super::protection::PARITY_REMEDY;
use super::protection::STALLED_DRAIN;
use super::wire::EventTarget;
use super::wire::Job;
use super::wire::Progress;
use super::wire::Redundancy;
use super::wire::Volume;
use crate::base::Timestamp;
use crate::s3::date;

/// Advice after a scrub that found problems. Its result stays in the reasons until the next scrub ends.
const SCRUB_AGAIN: &str = "run `holdall job start scrub` after the repair to check again";

/// Jobs whose pause is a problem in itself, each with its consequence. The pause of other jobs shows as a queue or a delay.
const VITAL_JOBS: [(&str, &str); 8] = [
    ("acme", "certificates are not renewed"),
    ("certificates", "new certificates are not loaded, and nothing warns before one expires"),
    ("vault", "the token for Vault is not renewed"),
    ("directory", "people who leave the directory or the identity provider keep their access"),
    ("mail", "no mail is sent"),
    ("upgrade", "a failed upgrade of the data is neither repeated nor reported"),
    ("read-protection", "long downloads can lose their parts"),
    ("health", "the metrics and alerts about the health are outdated"),
];

/// Returns the problems of the blobs on volumes, one sentence each. The list is empty if all acknowledged data has all its copies
/// or shards, as far as is known. `weaker` is the number of complete blobs with too low a parity.
pub(super) fn blob_problems(redundancy: &Redundancy, weaker: u64, jobs: &[Job]) -> Vec<String> {
    let mut reasons = Vec::new();
    if redundancy.lost > 0 {
        let lost = count(redundancy.lost, "blob has", "blobs have");
        let remedy = match is_running("rescue", jobs) {
            true => "wait for the job rescue, which takes what it can from the standby and the backups",
            false => "bring absent volumes back, or restore from a backup",
        };
        reasons.push(format!("{lost} neither a valid copy nor enough shards on reachable volumes: {remedy}"));
    }
    let repairable = redundancy.queued.saturating_sub(redundancy.lost);
    if repairable > 0 {
        let repairable = count(repairable, "blob waits", "blobs wait");
        reasons.push(format!("{repairable} for repair: a copy or shard is missing or corrupt"));
    }
    let short = blobs_short_of_copies(redundancy).saturating_sub(weaker + redundancy.lost);
    // The queue has only the blobs that a request or a census has noticed.
    if short > repairable {
        let short = count(short, "blob has", "blobs have");
        reasons.push(format!(
            "{short} fewer than {} copies on reachable volumes, or too few shards for the same protection",
            redundancy.replicas
        ));
    }
    if weaker > 0 {
        let weaker = count(weaker, "blob has", "blobs have");
        let remedy = if is_recoding(jobs) { "if the running recode job leaves some, run" } else { "run" };
        reasons.push(format!(
            "{weaker} a lower parity than the settings ask for: {remedy} `holdall job start recode`"
        ));
    }
    if let Some(scrub) = &redundancy.last_scrub {
        let ended = &scrub.ended;
        if scrub.bad > 0 {
            let corrupt = count(scrub.bad, "corrupt copy or shard", "corrupt copies or shards");
            reasons.push(format!("the last scrub (ended {ended}) found {corrupt}; {SCRUB_AGAIN}"));
        }
        if scrub.unread > 0 {
            let unread = count(scrub.unread, "file or volume", "files or volumes");
            reasons.push(format!("the last scrub (ended {ended}) could not read {unread}; {SCRUB_AGAIN}"));
        }
    }
    reasons
}

/// Returns a reason if the running scrub has found corrupt files.
pub(super) fn running_scrub(corrupt: u64) -> Option<String> {
    let files = count(corrupt, "corrupt copy or shard", "corrupt copies or shards");
    (corrupt > 0).then(|| format!("the running scrub has found {files}; {SCRUB_AGAIN}"))
}

/// Returns the problems of a volume and of its metadata replica.
pub(super) fn volume_problems(Volume { path, health, reason, metadata, .. }: &Volume) -> Vec<String> {
    let mut reasons = Vec::new();
    if !matches!(health.as_str(), "healthy" | "suspect") {
        let why = reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        reasons.push(format!("the volume {path} is {health}{why}"));
    }
    if let Some(replica) = metadata
        && !matches!(replica.role.as_str(), "leader" | "follower")
    {
        let why = replica.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        reasons.push(format!("the metadata replica on {path} is {}{why}", replica.role));
    }
    reasons
}

/// Returns the reason of a server without a parity, if `coded` blobs have shards. A forgotten option would fill the disks.
pub(super) fn missing_parity(coded: u64, jobs: &[Job]) -> Option<String> {
    let effect = match is_recoding(jobs) {
        true => "the recode job turns them into copies: if you do not want this, restart the server with \
             --parity"
            .to_owned(),
        false => format!("new data gets copies: {PARITY_REMEDY}"),
    };
    let blobs = count(coded, "blob has", "blobs have");
    (coded > 0).then(|| format!("{blobs} shards, but the server has no parity, so {effect}"))
}

/// Returns a remark on the numbers of blobs, if the job `recode` has ended since they were counted.
pub(super) fn outdated_count(redundancy: &Redundancy, jobs: &[Job]) -> Option<String> {
    // All dates have the same format, so they can be compared as text.
    let is_newer =
        |job: &Job| job.name == "recode" && job.state == "idle" && job.last_finished > redundancy.last_census;
    let remark =
        "the recode job has finished since the blobs were counted: wait for the new count before you act";
    (redundancy.last_census.is_some() && jobs.iter().any(is_newer)).then(|| remark.to_owned())
}

/// Returns a reason if files cannot leave a volume that is drained. `is_full` says that a pool has no room.
pub(super) fn stalled_drain(
    redundancy: &Redundancy,
    volumes: &[Volume],
    jobs: &[Job],
    is_full: bool,
) -> Option<String> {
    let Volume { path, progress, .. } = volumes.iter().find(|volume| volume.state == "draining")?;
    let awaits_repair = redundancy.queued > 0 && progress.as_ref().is_some_and(|it| it.job == "repair");
    if redundancy.misplaced_copies == 0 && !(is_full && awaits_repair) || is_recoding(jobs) {
        return None;
    }
    let has_state = |name: &str, state: &str| jobs.iter().any(|job| job.name == name && job.state == state);
    let is_resting = has_state("rebalance", "idle") || has_state("rebalance", "failed");
    let is_unwritable = |volume: &&Volume| {
        volume.state == "active"
            && !volume.replaced_elsewhere
            && !matches!(&*volume.health, "healthy" | "suspect")
    };
    let remedy = if is_full || has_state("recode", "failed") {
        "if the other volumes lack room, delete objects, add a volume".to_owned()
    } else if is_resting && has_state("recode", "paused") {
        "the job recode is paused; run `holdall job resume recode`".to_owned()
    } else {
        let other = volumes.iter().find(is_unwritable).filter(|_| is_resting)?;
        format!("{} cannot take them; repair or replace that volume", other.path)
    };
    Some(format!("{STALLED_DRAIN} {path}: {remedy}, or run `holdall volume undrain {path}`"))
}

fn is_recoding(jobs: &[Job]) -> bool {
    is_running("recode", jobs)
}

fn is_running(name: &str, jobs: &[Job]) -> bool {
    jobs.iter().any(|job| job.name == name && job.state == "running")
}

/// Returns the problems of the parts in shared mode. The repair queue has all damage that the scrub has found and that is still there.
pub(super) fn part_problems(redundancy: &Redundancy) -> Vec<String> {
    let mut reasons = Vec::new();
    if redundancy.lost > 0 {
        reasons.push(format!(
            "{} missing or damaged: put them back in the part store and run `holdall job start repair`, or \
             delete their objects and empty their trash entries; `holdall check` lists all",
            count(redundancy.lost, "part is", "parts are")
        ));
    }
    if let Some(scrub) = redundancy.last_scrub.as_ref().filter(|scrub| scrub.unread > 0) {
        let unread = count(scrub.unread, "part", "parts");
        reasons
            .push(format!("the last scrub (ended {}) could not read {unread}; {SCRUB_AGAIN}", scrub.ended));
    }
    reasons
}

/// Returns a reason if the last step of a job has failed, or if one of [`VITAL_JOBS`] is paused.
pub(super) fn job_problem(job: &Job) -> Option<String> {
    if job.state == "paused" {
        let (name, effect) = VITAL_JOBS.iter().find(|(name, _)| *name == job.name)?;
        return Some(paused_job(name, effect));
    }
    let why = job.last_error.as_deref().unwrap_or("the reason is unknown");
    (job.state == "failed").then(|| format!("the job {} failed and will retry: {why}", job.name))
}

/// Returns the reason for a job whose pause has this effect.
pub(super) fn paused_job(name: &str, effect: &str) -> String {
    format!("the job {name} is paused, so {effect}: run `holdall job resume {name}`")
}

/// Returns a reason if the last delivery to a target has failed.
pub(super) fn failing_event_target(target: &EventTarget) -> Option<String> {
    let (arn, waiting, why) = (&target.arn, target.waiting, target.last_error.as_ref()?);
    Some(format!("{} for {arn}: {why}", count(waiting, "event waits", "events wait")))
}

/// Returns a reason if a target without an error has taken no event in the last minute, although one has waited long.
pub(super) fn stalled_event_target(target: &EventTarget, now: Timestamp) -> Option<String> {
    const WAIT_MAX: Duration = Duration::from_secs(120);
    let (arn, oldest) = (&target.arn, target.oldest.as_ref()?);
    let is_idle = target.last_error.is_none() && target.rate <= 0.0;
    (is_idle && now.since(date::parse_iso(oldest)?) > WAIT_MAX).then(|| {
        let waiting = count(target.waiting, "event waits", "events wait");
        format!("{waiting} for {arn} since {oldest}, and the target has confirmed none in the last minute")
    })
}

/// Returns a reason if events wait because their delivery is paused.
pub(super) fn paused_events(targets: &[EventTarget], jobs: &[Job]) -> Option<String> {
    let is_paused = jobs.iter().any(|job| job.name == "event-delivery" && job.state == "paused");
    let waiting: u64 = targets.iter().map(|target| target.waiting).sum();
    (is_paused && waiting > 0).then(|| {
        let waiting = count(waiting, "event waits", "events wait");
        format!("{waiting} because delivery is paused: run `holdall job resume event-delivery`")
    })
}

/// Returns a reason if fewer volumes than required have a metadata replica.
pub(super) fn missing_metadata_replicas(volumes: &[Volume], replicas_max: usize) -> Option<String> {
    let can_have_replica = |volume: &&Volume| volume.state == "active" && !volume.replaced_elsewhere;
    let required = volumes.iter().filter(can_have_replica).count().min(replicas_max);
    let existing = volumes.iter().filter(|volume| volume.metadata.is_some()).count();
    (existing < required).then(|| format!("there are only {existing} of {required} metadata replicas"))
}

/// Returns the number of blobs that had too few copies at the last census.
fn blobs_short_of_copies(redundancy: &Redundancy) -> u64 {
    let replicas = usize::try_from(redundancy.replicas).unwrap_or(usize::MAX);
    redundancy.blobs_by_copies.iter().flatten().take(replicas).sum()
}

pub(super) fn count(number: u64, one: &str, many: &str) -> String {
    format!("{number} {}", if number == 1 { one } else { many })
}

/// The way in which a changed volume gets its copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeKind {
    /// Existing copies move to the volumes where they belong.
    Rebalance,
    /// A new disk is filled with copies from other volumes.
    Refill,
}

/// A requested change, with its time in the format of the documents.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ChangeRecord {
    pub kind: ChangeKind,
    pub at: String,
}

/// Returns the progress of a change of `volume`. `None` if no change was requested since the server started
/// and the volume does not drain.
pub(super) fn progress(
    volume: &Volume,
    change: Option<&ChangeRecord>,
    jobs: &[Job],
    redundancy: &Redundancy,
) -> Option<Progress> {
    let kind = match change {
        Some(change) => change.kind,
        None if volume.state == "draining" => ChangeKind::Rebalance,
        None => return None,
    };
    // Copies cannot be moved from a volume that is unreadable. New copies are made from those on other
    // volumes.
    let is_unreadable =
        volume.state == "draining" && !matches!(&*volume.health, "healthy" | "suspect" | "read_only");
    let kind = if is_unreadable { ChangeKind::Refill } else { kind };
    let find = |name: &str| jobs.iter().find(|job| job.name == name);
    let rebalance = find("rebalance")?;
    if !has_finished_since(rebalance, change) {
        return Some(job_progress(rebalance, false));
    }
    match (kind, find("repair")) {
        (ChangeKind::Refill, Some(repair)) if redundancy.queued > 0 || repair.state == "running" => {
            Some(job_progress(repair, false))
        }
        (ChangeKind::Refill, Some(repair)) => Some(job_progress(repair, true)),
        // The job tries again to move the copies that are left.
        _ if redundancy.misplaced_copies > 0 => Some(job_progress(rebalance, false)),
        _ => match find("metadata").filter(|_| volume.state == "draining" && volume.metadata.is_some()) {
            Some(metadata) => Some(job_progress(metadata, false)),
            None => Some(job_progress(rebalance, true)),
        },
    }
}

/// Keeps a drain unfinished while its volume has files that are needed. Those of running uploads and of blobs with too few
/// copies do not count as misplaced.
pub(super) fn until_emptied(progress: Progress, has_files: bool, jobs: &[Job]) -> Progress {
    match jobs.iter().find(|job| job.name == "repair") {
        Some(repair) if has_files && progress.done && progress.job == "rebalance" => {
            job_progress(repair, false)
        }
        _ => progress,
    }
}

/// Returns the progress of the job `metadata`, if `volume` has replaced another one and too few replicas vote. It precedes
/// [`progress`], because the repair can wait for other disks without end.
pub(super) fn replica_progress(
    volume: &Volume,
    change: Option<&ChangeRecord>,
    jobs: &[Job],
    lacks_voters: bool,
) -> Option<Progress> {
    let is_replacement = volume.state == "active" && change?.kind == ChangeKind::Refill;
    let metadata = jobs.iter().find(|job| job.name == "metadata")?;
    (is_replacement && lacks_voters).then(|| job_progress(metadata, false))
}

/// Returns whether fewer of the usable volumes that stay have a vote than required. A new replica gets its vote when it is complete.
pub(super) fn lacks_voters(volumes: &[Volume], replicas_max: usize) -> bool {
    let votes = |volume: &&Volume| volume.metadata.as_ref().is_some_and(|replica| replica.voter);
    let can_vote = |volume: &&Volume| votes(volume) || matches!(&*volume.health, "healthy" | "suspect");
    let staying = volumes
        .iter()
        .filter(|volume| volume.state == "active" && !volume.replaced_elsewhere)
        .filter(can_vote);
    staying.clone().filter(votes).count() < staying.count().min(replicas_max)
}

/// Returns whether a pass that began after the change has finished. All dates have the same format and
/// length, so they can be compared as text.
fn has_finished_since(rebalance: &Job, change: Option<&ChangeRecord>) -> bool {
    let since = change.map_or("", |change| change.at.as_str());
    let is_later = |date: &Option<String>| date.as_deref().is_some_and(|date| date >= since);
    rebalance.state == "idle" && is_later(&rebalance.started) && is_later(&rebalance.last_finished)
}

fn job_progress(job: &Job, done: bool) -> Progress {
    Progress {
        job: job.name.clone(),
        state: job.state.clone(),
        done,
        done_bytes: job.done_bytes,
        left_bytes: match (done, job.total_bytes) {
            (true, _) => Some(0),
            (false, 0) => None,
            (false, total) => Some(total.saturating_sub(job.done_bytes)),
        },
        eta_seconds: if done { Some(0) } else { job.eta_seconds },
    }
}

#[cfg(test)]
#[path = "health_tests.rs"]
mod tests;
