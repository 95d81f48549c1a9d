//! `holdall restore`: brings a bucket back to the state of a moment, and shows the restores.

use std::ffi::OsString;
use std::time::Duration;

use anyhow::bail;
use anyhow::ensure;
use clap::ArgGroup;
use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::progress::ProgressLine;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use super::stall::AwaitedJob;
use super::terminal::Lines;
use super::trash::split_place;
use crate::cli::human;
use crate::cli::terminal;
use crate::cli::terminal::say_aside;
use holdall_core::auth::sign::encoded;
use holdall_core::sys::timer;
use holdall_front::api::admin::recovery::wire::NewRestore;
use holdall_front::api::admin::recovery::wire::RestoreDocument;
use holdall_front::api::admin::recovery::wire::RestoreList;
use holdall_front::api::admin::recovery::wire::RestorePreview;
use holdall_store::recovery::restore::add_counts;

/// Keys of each kind that the plan names.
const EXAMPLES_MAX: usize = 10;

/// Time between two questions for the progress of a job.
pub(super) const POLL: Duration = Duration::from_millis(200);

#[derive(Debug, Args)]
#[command(subcommand_negates_reqs = true, disable_help_subcommand = true)]
#[command(group = ArgGroup::new("time").args(["as_of", "to"]))]
#[command(
    override_usage = "holdall restore [OPTIONS] <BUCKET[/PREFIX]> --as-of <TIME>\n       holdall restore <COMMAND>"
)]
#[command(after_help = "\
The command shows its plan, and asks. The server then restores in the background, also after a restart or Ctrl-C.
Nothing is lost: what a restore replaces goes to the trash or stays as a version, so another restore undoes it.

Examples:
  holdall restore photos --as-of 2h                      # as it was two hours ago; also for a deleted bucket
  holdall restore photos/2026/ --as-of 2026-05-01T14:30:00+02:00
  holdall restore photos --as-of 1d --into photos-old    # leave the bucket as it is")]
pub(super) struct RestoreArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Option<RestoreCommand>,
    /// Bucket, and a prefix of the keys
    #[arg(value_name = "BUCKET[/PREFIX]", required_unless_present_any = ["list", "cancel"], help_heading = None)]
    place: Option<String>,
    /// A date with its zone, or a duration before now such as 2h
    #[arg(long, value_name = "TIME", required_unless_present_any = ["to", "list", "cancel"], help_heading = None)]
    as_of: Option<String>,
    #[arg(long, value_name = "TIME", hide = true)]
    to: Option<String>,
    /// Restore into a new bucket with this name
    #[arg(long, value_name = "BUCKET", help_heading = None)]
    into: Option<String>,
    /// Also restore the policy, the lifecycle rules and the other settings of the bucket
    #[arg(long, conflicts_with = "into", help_heading = None)]
    settings: bool,
    #[command(flatten)]
    confirmation: ConfirmationArgs,
    #[arg(long, conflicts_with_all = ["place", "cancel"], hide = true)]
    list: bool,
    #[arg(long, value_name = "ID", conflicts_with = "place", hide = true)]
    cancel: Option<String>,
}

#[derive(Debug, Subcommand)]
enum RestoreCommand {
    /// List the running restores and the most recent ones
    #[command(after_help = "Examples:\n  holdall restore list")]
    List,
    /// Stop a running restore
    #[command(after_help = "Examples:\n  holdall restore cancel 3f9a1c07")]
    Cancel {
        /// Id of the restore
        id: String,
    },
}

/// Makes `list` and `cancel` names of buckets if the command line has a time to restore.
pub(super) fn with_any_bucket_name(command: clap::Command, arguments: &[OsString]) -> clap::Command {
    let is_time = |argument: &OsString| {
        matches!(argument.to_str().and_then(|text| text.split('=').next()), Some("--as-of" | "--to"))
    };
    if arguments.get(1).is_none_or(|first| first != "restore") || !arguments.iter().any(is_time) {
        return command;
    }
    // No bucket begins with a slash.
    command.mut_subcommand("restore", |restore| {
        restore
            .mut_subcommand("list", |list| list.name("/list").hide(true))
            .mut_subcommand("cancel", |cancel| cancel.name("/cancel").hide(true))
    })
}

/// Runs `holdall restore`.
pub(super) fn run(args: &RestoreArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    match (&args.command, &args.cancel, args.place.as_ref().zip(args.as_of.as_ref().or(args.to.as_ref()))) {
        (Some(RestoreCommand::Cancel { id }), ..) | (None, Some(id), _) => {
            ensure!(!args.confirmation.dry_run, "--dry-run applies only to the start of a restore");
            let restore: RestoreDocument =
                remote.change("DELETE", &format!("/admin/v1/restores/{}", encoded(id)), NOTHING)?;
            args.remote.print(&restore, format!("The restore {id} is stopping."))
        }
        (None, None, Some((place, time))) => start(&mut remote, args, place, time),
        _ => {
            let list: RestoreList = remote.get("/admin/v1/restores")?;
            args.remote.print(&list, table(&list.restores))
        }
    }
}

fn start(remote: &mut AdminClient, args: &RestoreArgs, place: &str, time: &str) -> anyhow::Result<()> {
    let (bucket, prefix) = split_place(place);
    let mut request = NewRestore {
        to: time.to_owned(),
        prefix: prefix.to_owned(),
        into: args.into.clone(),
        settings: args.settings,
        after: None,
    };
    let plan = preview(remote, &bucket, &mut request)?;
    ensure!(
        plan.counts.keys > 0 || prefix.is_empty(),
        "no key begins with {prefix:?}, neither in the bucket nor in its trash"
    );
    let text = describe(&plan, place, args.into.as_deref());
    let has_work = plan.counts.restored + plan.counts.removed + plan.counts.failed > 0
        || plan.creates_bucket
        || args.settings;
    if args.confirmation.dry_run || !has_work {
        return args.remote.print(&plan, text);
    }
    if !args.remote.json {
        terminal::print(text);
    }
    args.confirmation.require("restore", "")?;
    let started: RestoreDocument = remote.change("POST", &format!("{bucket}/restores"), Some(&request))?;
    let settings = if args.settings { " --settings" } else { "" };
    // A script that reads this line finds the spelling that it has used.
    let option = if args.to.is_some() { "--to" } else { "--as-of" };
    let undo =
        format!("To undo it: holdall restore {} {option} {}{settings}", quoted(place), started.started);
    follow(remote, &args.remote, started, plan.counts.keys, (!plan.creates_bucket).then_some(undo))
}

/// Notes that a plan shows.
const NOTES_MAX: usize = 20;

/// Sums up the pages of the preview. The request gets the time as a date, so that it does not move.
fn preview(
    remote: &mut AdminClient,
    bucket: &str,
    request: &mut NewRestore,
) -> anyhow::Result<RestorePreview> {
    let path = format!("{bucket}/restore-preview");
    let mut all: RestorePreview = remote.change("POST", &path, Some(&*request))?;
    request.to.clone_from(&all.to);
    let progress = ProgressLine::start("Planning");
    while let Some(after) = all.next.take() {
        progress.report(&format!("{} keys checked", all.counts.keys));
        let page: RestorePreview =
            remote.change("POST", &path, Some(&NewRestore { after: Some(after), ..request.clone() }))?;
        add_counts(&mut all.counts, page.counts);
        all.expiring += page.expiring;
        all.damaged += page.damaged;
        for (all, more) in [
            (&mut all.restored, page.restored),
            (&mut all.removed, page.removed),
            (&mut all.failures, page.failures),
        ] {
            all.extend(more);
            all.truncate(EXAMPLES_MAX);
        }
        // Pages repeat some notes on the whole restore.
        let own = Vec::from_iter(page.notes.into_iter().filter(|note| !all.notes.contains(note)));
        all.notes.extend(own.into_iter().take(NOTES_MAX.saturating_sub(all.notes.len())));
        all.next = page.next;
    }
    Ok(all)
}

fn describe(plan: &RestorePreview, place: &str, into: Option<&str>) -> Lines {
    let (mut text, counts) = (Lines::default(), plan.counts);
    text.push(format_args!(
        "{place} as it was at {}; {} checked.",
        plan.to,
        human::count(counts.keys, "key", "keys")
    ));
    if plan.creates_bucket {
        text.push(into.map_or_else(
            || "The bucket is created again, with its settings.".to_owned(),
            |into| format!("The bucket {into} is created."),
        ));
    }
    let groups = [
        (counts.restored, format!("to restore, {}", human::size(counts.bytes)), &plan.restored),
        (
            counts.removed,
            "to delete, because the history has no object for that time; the trash or a version keeps each"
                .to_owned(),
            &plan.removed,
        ),
        (counts.failed, "that cannot be restored".to_owned(), &plan.failures),
    ];
    for (count, what, examples) in groups.iter().filter(|(count, ..)| *count > 0) {
        text.push(format_args!("{} {what}:", human::count(*count, "key", "keys")));
        examples.iter().for_each(|key| text.push(format_args!("  {key}")));
        if *count > examples.len() as u64 {
            text.push("  ...");
        }
    }
    if groups.iter().all(|(count, ..)| *count == 0) {
        text.push("No object needs a change.");
    }
    plan.notes.iter().for_each(|note| text.push(format_args!("Note: {note}.")));
    warn_of_expiry(&mut text, plan.expiring);
    if plan.damaged > 0 {
        text.push(format_args!("Warning: {}.", lost_content(plan.damaged)));
    }
    text
}

/// Says that restored versions cannot be read.
pub(super) fn lost_content(versions: u64) -> String {
    format!(
        "the content of {} is lost. The job `rescue` repairs it if the standby or a backup has it; see `holdall status`",
        human::count(versions, "restored version", "restored versions")
    )
}

fn warn_of_expiry(text: &mut Lines, expiring: u64) {
    if expiring > 0 {
        text.push(format_args!(
            "Warning: lifecycle rules can delete {} again within a day. Change the rules, or restore with --into, which copies no rules.",
            human::count(expiring, "restored version", "restored versions")
        ));
    }
}

/// Waits for the end of a restore, and prints its result and the way to undo it. `keys` is 0 if their number is unknown.
pub(super) fn follow(
    remote: &mut AdminClient,
    options: &RemoteArgs,
    mut restore: RestoreDocument,
    keys: u64,
    undo: Option<String>,
) -> anyhow::Result<()> {
    say_aside!(
        "The restore {} is running. It continues if you interrupt this command; `holdall restore list` shows it.",
        restore.id
    );
    let (progress, mut awaited) = (ProgressLine::start("Restoring"), AwaitedJob::new("restore"));
    while restore.state == "running" {
        timer::block_for(POLL);
        restore = remote.get(&format!("/admin/v1/restores/{}", restore.id))?;
        progress.report_share(
            restore.counts.keys,
            keys,
            &format!("{} keys checked, {} restored", restore.counts.keys, restore.counts.restored),
        );
        awaited.look(remote, restore.counts.keys + restore.counts.bytes)?;
    }
    let (mut text, counts) = (Lines::default(), restore.counts);
    if restore.error.is_none() {
        let (restored, size) = (human::count(counts.restored, "key", "keys"), human::size(counts.bytes));
        text.push(format_args!(
            "Restored {restored} with {size} in {}, and deleted {}.",
            restore.bucket, counts.removed
        ));
    }
    if restore.kept > 0 {
        text.push(format_args!(
            "Skipped {} that clients changed during the restore. Run it again to undo those changes too.",
            human::count(restore.kept, "key", "keys")
        ));
    }
    warn_of_expiry(&mut text, restore.expiring);
    restore.failures.iter().for_each(|failure| text.push(format_args!("Not restored: {failure}")));
    undo.into_iter().for_each(|undo| text.push(undo));
    options.print(&restore, text)?;
    match restore.error {
        Some(error) => bail!("the restore of {} was given up: {error}", restore.bucket),
        None if counts.failed > 0 => {
            bail!("{} could not be restored", human::count(counts.failed, "key", "keys"))
        }
        None if restore.damaged > 0 => bail!(lost_content(restore.damaged)),
        None => Ok(()),
    }
}

/// Quotes a word for a shell, if it needs that.
fn quoted(word: &str) -> String {
    match word.chars().all(|char| char.is_ascii_alphanumeric() || "/._-".contains(char)) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', "'\\''")),
    }
}

fn table(restores: &[RestoreDocument]) -> Lines {
    let row = |restore: &RestoreDocument| {
        let state = restore
            .error
            .as_ref()
            .map_or_else(|| restore.state.clone(), |error| format!("{}: {error}", restore.state));
        let state = match restore.damaged {
            0 => state,
            lost => format!(
                "{state}; {} lost",
                human::count(lost, "restored version is", "restored versions are")
            ),
        };
        let counts = [restore.counts.restored, restore.counts.removed, restore.counts.failed]
            .map(|count| count.to_string());
        [restore.id.clone(), restore.bucket.clone(), restore.source.clone(), restore.started.clone()]
            .into_iter()
            .chain(counts)
            .chain([state])
            .collect()
    };
    let titles = ["ID", "BUCKET", "FROM", "STARTED", "RESTORED", "DELETED", "FAILED", "STATE"];
    human::table(&titles, &restores.iter().map(row).collect::<Vec<_>>())
}
