//! `holdall replication`: copies buckets to other servers, and shows and compares the copies.

use std::time::Duration;

use anyhow::Context as _;
use anyhow::bail;
use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::human;
use super::input_output::force_query;
use super::job::parse_rate;
use super::progress::ProgressLine;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use super::secret::SecretKeyArgs;
use super::terminal::Lines;
use super::terminal::say;
use holdall_core::auth::sign::encoded;
use holdall_core::base::Timestamp;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::timer;
use holdall_front::api::admin::replication_report::DroppedFailures;
use holdall_front::api::admin::replication_report::ReplicationFailure;
use holdall_front::api::admin::replication_report::ReplicationFailures;
use holdall_front::api::admin::replication_report::TargetReport;
use holdall_front::api::admin::replication_report::TargetReports;
use holdall_front::api::admin::wire::Job;
use holdall_front::api::admin::wire::NewReplicationPass;
use holdall_front::api::admin::wire::NewReplicationTarget;
use holdall_front::api::admin::wire::Rate;
use holdall_front::api::admin::wire::ReplicationPass;

/// Path of the targets in the admin API.
const TARGETS: &str = "/admin/v1/replication-targets";

/// Time between two looks at a pass.
const INTERVAL: Duration = Duration::from_millis(500);

/// Number of looks in a row at a pass with an error after which the command ends.
const FAILED_LOOKS_MAX: u32 = 20;

#[derive(Debug, Args)]
pub(super) struct ReplicationArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Add a target for a bucket, and begin to copy
    #[command(after_help = "\
Both buckets need versioning. For copies in both directions, run the command on each server. For a
target that is there already, the command replaces its credentials, and leaves its rules as they are.

Examples:
  holdall replication add photos https://other.example.com/photos \\
      --access-key COPY --secret-key-file copy.secret
  holdall replication add photos https://s3.example.com/backup --target-region eu-central-1 \\
      --access-key AKIA… --secret-key-file backup.secret --new-only")]
    Add(Add),
    /// List all targets with the changes that wait for them
    #[command(after_help = "Examples:\n  holdall replication list\n  watch holdall replication list")]
    List,
    /// Check whether a target can be used
    #[command(after_help = "Examples:\n  holdall replication check 3f9a1c07")]
    Check {
        /// Id of the target
        id: String,
    },
    /// List the versions that a target has refused or that cannot be copied, with the reasons
    #[command(after_help = "\
The server tries refused changes again every minute, and at once after `holdall job start replication`.

Examples:
  holdall replication failures 3f9a1c07")]
    Failures {
        /// Id of the target
        id: String,
        #[arg(long, hide = true)]
        drop: bool,
    },
    /// Give up the failed versions of a target, and accept the differences of the last comparison
    #[command(after_help = "\
Lifecycle rules can then delete these versions, although the target lacks them.

Examples:
  holdall replication discard 3f9a1c07")]
    Discard {
        /// Id of the target
        id: String,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Remove a target and the rules that copy to it; the copies stay
    #[command(after_help = "Examples:\n  holdall replication remove 3f9a1c07")]
    Remove {
        /// Id of the target
        id: String,
        /// Remove it even if changes wait for it
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Copy everything that was never copied, such as objects that are older than the target
    #[command(after_help = "Examples:\n  holdall replication copy 3f9a1c07")]
    Copy {
        /// Id of the target
        id: String,
    },
    /// Compare both sides, and print the differences
    #[command(after_help = "\
Compares the version ids, sizes, ETags, headers, metadata, tags and locks of all versions. Versions
that only the target has are shown, but are no difference. With --repair, only the differences that
no new copy can resolve count for the exit code. The server records each comparison for its status,
also with --dry-run, which only turns --repair off.

Examples:
  holdall replication verify 3f9a1c07
  holdall replication verify 3f9a1c07 --repair")]
    Verify {
        /// Id of the target
        id: String,
        /// Copy missing and different versions again, which replaces the different ones at the target
        #[arg(long)]
        repair: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Limit the bytes per second that this server sends to all targets; takes effect at once and is permanent
    #[command(
        alias = "limit",
        after_help = "Examples:\n  holdall replication rate 10MiB\n  holdall replication rate unlimited"
    )]
    Rate {
        /// Bytes per second, such as 10MiB, or unlimited
        #[arg(value_parser = parse_rate)]
        rate: u64,
    },
}

#[derive(Debug, Args)]
struct Add {
    /// Name of the bucket to copy
    bucket: String,
    /// URL of the bucket that gets the copies
    url: String,
    /// Access key id for the other server. Without a secret key, `environment` or `profile:NAME` for the credentials of the
    /// running server
    #[arg(long, value_name = "ID")]
    access_key: String,
    #[command(flatten)]
    secret: SecretKeyArgs,
    /// Region of the other server
    #[arg(long, value_name = "NAME", default_value = "us-east-1")]
    target_region: String,
    /// Copy only keys with this prefix
    #[arg(long)]
    prefix: Option<String>,
    /// Delete the copies of versions that are deleted permanently, too
    #[arg(long)]
    deletes: bool,
    /// Do not copy objects that exist already
    #[arg(long)]
    new_only: bool,
}

impl Add {
    fn document(&self) -> anyhow::Result<NewReplicationTarget> {
        Ok(NewReplicationTarget {
            bucket: self.bucket.clone(),
            url: self.url.clone(),
            access_key: self.access_key.clone(),
            secret_key: self.secret.read(Some(&self.access_key))?,
            region: Some(self.target_region.clone()),
            prefix: self.prefix.clone(),
            deletes: self.deletes,
            new_only: self.new_only,
        })
    }
}

/// Runs `holdall replication`.
///
/// # Errors
/// The server cannot be reached or rejects the request, or both sides are different.
pub(super) fn run(args: &ReplicationArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let targets: TargetReports = match &args.command {
        Command::List => remote.get(TARGETS)?,
        Command::Add(add) => remote.change("POST", TARGETS, Some(&add.document()?))?,
        Command::Check { id } => remote.change("POST", &format!("{}/check", place(id)), NOTHING)?,
        Command::Copy { id } => pass(&mut remote, id, NewReplicationPass { compare: false, repair: false })?,
        Command::Verify { id, repair, confirmation } => {
            let repair = *repair && !confirmation.dry_run;
            if repair {
                confirmation
                    .ask("repair", || warning(&mut remote, id, "replaces the versions that differ at"))?;
            }
            pass(&mut remote, id, NewReplicationPass { compare: true, repair })?
        }
        Command::Failures { id, drop: false } => return failures(&args.remote, &mut remote, id),
        Command::Failures { id, drop: true } => return discard(&args.remote, &mut remote, id),
        Command::Discard { id, confirmation } => {
            confirmation
                .ask("discard", || warning(&mut remote, id, "gives up the versions that failed to reach"))?;
            return discard(&args.remote, &mut remote, id);
        }
        Command::Remove { id, force, confirmation } => {
            confirmation.ask("remove", || warning(&mut remote, id, "deletes the rules and the queue for"))?;
            remote.delete(&place(id), force_query(*force))?;
            say!("Removed the target {id}. Its copies stay.");
            return Ok(());
        }
        Command::Rate { rate } => {
            let body = Rate { bytes_per_second: *rate };
            let job: Job = remote.change("PUT", "/admin/v1/jobs/replication/rate", Some(&body))?;
            let text = match job.rate_bytes_per_second {
                0 => "Copies have no limit.".to_owned(),
                rate => format!("Copies are limited to {}.", human::rate(rate)),
            };
            return args.remote.print(&job, text);
        }
    };
    let text = match &args.command {
        Command::List => table(&targets.targets, SystemClock.now()),
        command => targets.targets.iter().flat_map(|target| description(command, target)).collect(),
    };
    args.remote.print(&targets, text)?;
    match (&args.command, targets.targets.first()) {
        (Command::Verify { repair, confirmation, .. }, Some(report))
            if (!repair || confirmation.dry_run) && differences(report) > 0 =>
        {
            bail!("both sides are different")
        }
        (Command::Verify { id, .. }, Some(report)) if report.differences > 0 => bail!(
            "no repair can resolve {}; `holdall replication discard {id}` accepts that",
            human::count(report.differences, "difference", "differences")
        ),
        _ => Ok(()),
    }
}

/// Returns the path of a target in the admin API.
fn place(id: &str) -> String {
    format!("{TARGETS}/{}", encoded(id))
}

/// Says that the command does `action` to a target, and how much waits for it.
fn warning(remote: &mut AdminClient, id: &str, action: &str) -> anyhow::Result<String> {
    let all: TargetReports = remote.get(TARGETS)?;
    let report = all.targets.iter().find(|report| report.target.id == id);
    let TargetReport { target, skipped, .. } = report.with_context(|| format!("there is no target {id}"))?;
    Ok(format!(
        "This {action} {}, the target of {}. Changes: {} waiting, {} refused, {skipped} skipped.",
        target.url,
        target.bucket,
        target.waiting.saturating_sub(target.refused),
        target.refused
    ))
}

/// Gives up the failures of a target.
fn discard(args: &RemoteArgs, remote: &mut AdminClient, id: &str) -> anyhow::Result<()> {
    let dropped: DroppedFailures = remote.change("DELETE", &format!("{}/failures", place(id)), NOTHING)?;
    let changes = human::count(dropped.dropped, "change", "changes");
    args.print(
        &dropped,
        format!("Dropped {changes}, and accepted the differences of the last comparison. A later comparison finds them again."),
    )
}

/// Lists the failures of a target.
fn failures(args: &RemoteArgs, remote: &mut AdminClient, id: &str) -> anyhow::Result<()> {
    let list: ReplicationFailures = remote.get(&format!("{}/failures", place(id)))?;
    let row = |failure: &ReplicationFailure| {
        let state = if failure.retried { "refused" } else { "skipped" };
        vec![failure.key.clone(), failure.version.clone(), state.to_owned(), failure.reason.clone()]
    };
    let rows: Vec<_> = list.failures.iter().map(row).collect();
    args.print(&list, human::table(&["KEY", "VERSION", "STATE", "REASON"], &rows))?;
    if list.truncated {
        bail!("there are more failures; only the oldest are listed");
    }
    Ok(())
}

/// Runs a pass over the bucket of a target, and waits for its end.
fn pass(remote: &mut AdminClient, id: &str, pass: NewReplicationPass) -> anyhow::Result<TargetReports> {
    let _: TargetReports = remote.change("POST", &format!("{}/passes", place(id)), Some(&pass))?;
    let (progress, mut failed_looks) = (ProgressLine::start("Reading the bucket"), 0);
    loop {
        timer::block_for(INTERVAL);
        let mut now: TargetReports = remote.get(TARGETS)?;
        now.targets.retain(|report| report.target.id == id);
        let Some(report) = now.targets.first() else { bail!("the target {id} was removed") };
        match report.target.pass.as_ref().filter(|pass| pass.ended.is_none()) {
            Some(pass) => progress.report(&format!("{} versions checked", pass.checked)),
            None => return Ok(now),
        }
        failed_looks = if report.pass_error.is_some() { failed_looks + 1 } else { 0 };
        if let Some(reason) = report.pass_error.as_ref().filter(|_| failed_looks > FAILED_LOOKS_MAX) {
            bail!(
                "the pass cannot continue: {reason}. The server continues it when it can, and `holdall replication list --json` shows the result"
            );
        }
    }
}

fn differences(report: &TargetReport) -> u64 {
    report.target.pass.as_ref().map_or(0, |pass| pass.missing + pass.different).max(report.differences)
}

/// Returns the lines with the result of a command about one target.
fn description(command: &Command, report: &TargetReport) -> Vec<String> {
    let target = &report.target;
    let excluded = (report.excluded > 0)
        .then(|| format!("The rules leave out {}.", human::count(report.excluded, "version", "versions")));
    let ids = match target.exact {
        true => "Copies have the version ids and dates of their originals.",
        false => "This server gives copies version ids and dates of its own.",
    };
    let (bucket, url, id) = (&target.bucket, &target.url, &target.id);
    match (command, &target.pass) {
        (Command::Add(_), _) => {
            let mut text =
                vec![format!("{bucket} is copied to {url}. The id of the target is {id}."), ids.to_owned()];
            if !report.prefixes.is_empty() && !report.prefixes.contains(&String::new()) {
                text.push(format!(
                    "The rules copy only keys that begin with {}.",
                    report.prefixes.join(" or ")
                ));
            }
            text
        }
        (Command::Check { .. }, _) => {
            let deletes = report.deletes.map(|deletes| match deletes {
                true => "The rules copy permanent deletions.".to_owned(),
                false => "The rules do not copy permanent deletions.".to_owned(),
            });
            [format!("{url} can be used. {ids}")].into_iter().chain(deletes).collect()
        }
        (Command::Copy { .. }, Some(pass)) => {
            let queued =
                format!("{} of {} versions were not copied before and wait now.", pass.queued, pass.checked);
            excluded.into_iter().chain([queued]).collect()
        }
        (Command::Verify { .. }, Some(pass)) => {
            let ReplicationPass { checked, missing, different, extra, queued, .. } = pass;
            let checked = human::count(*checked, "version", "versions");
            let mut text = pass.examples.clone();
            text.extend(excluded);
            text.push(format!(
                "{checked}: {missing} are missing at the target, {different} are different, {extra} are only there."
            ));
            if pass.repair && *queued > 0 {
                text.push(format!(
                    "{} for a new copy.",
                    human::count(*queued, "version waits", "versions wait")
                ));
            }
            text
        }
        _ => Vec::new(),
    }
}

/// Returns a table with one line per target.
fn table(targets: &[TargetReport], now: Timestamp) -> Lines {
    let row = |report: &TargetReport| {
        let target = &report.target;
        vec![
            target.id.clone(),
            target.bucket.clone(),
            target.url.clone(),
            target.waiting.saturating_sub(target.refused).to_string(),
            human::size(target.waiting_bytes),
            human::ago_or_dash(target.oldest.as_deref(), now),
            target.refused.to_string(),
            report.skipped.to_string(),
            target.copied.to_string(),
            target.last_error.as_ref().or(report.problems.first()).cloned().unwrap_or_default(),
        ]
    };
    let rows: Vec<_> = targets.iter().map(row).collect();
    let names =
        ["ID", "BUCKET", "TARGET", "WAITING", "SIZE", "OLDEST", "REFUSED", "SKIPPED", "COPIED", "ERROR"];
    human::table(&names, &rows)
}
