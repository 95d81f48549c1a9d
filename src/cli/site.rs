//! `holdall site`: keeps a second Holdall equal to this one, and lets it take over.

use std::path::PathBuf;

use anyhow::Context as _;
use anyhow::ensure;
use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::export;
use super::input_output::force_query;
use super::progress::ProgressLine;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use super::restore::POLL;
use super::stall::AwaitedJob;
use super::terminal::Lines;
use crate::cli::human;
use crate::cli::terminal::say_aside;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::timer;
use holdall_front::api::admin::recovery::wire::NewStandby;
use holdall_front::api::admin::recovery::wire::PromotionDocument;
use holdall_front::api::admin::recovery::wire::SiteDocument;
use holdall_front::api::admin::wire::Redundancy;
use holdall_front::api::admin::wire::Volume;
use holdall_front::api::admin::wire::Volumes;
use holdall_store::store::records::SiteRole;

#[derive(Debug, Args)]
#[command(after_help = "\
Both sites need the same root credentials and the same HOLDALL_MASTER_KEY, if you use one. URL is the admin listener of the other
site, which must listen on an address that this site reaches. docs/guides/second-site.md describes all steps.

Examples:
  holdall site add https://b.example.com:9001    # on the primary
  holdall site status                            # on either site
  holdall site promote                           # on the standby")]
pub(super) struct SiteArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: SiteCommand,
}

#[derive(Debug, Subcommand)]
enum SiteCommand {
    /// Make an empty server or an earlier primary the standby of this site, and wait until it has all data
    #[command(after_help = "Examples:\n  holdall site add https://b.example.com:9001")]
    Add {
        /// URL of its admin listener
        url: String,
        /// Accept a server with data of this deployment that may be newer, such as a restored backup, or the standby of a primary on an old snapshot
        #[arg(long)]
        force: bool,
        /// Return as soon as the copy has begun
        #[arg(long)]
        no_wait: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Show the role of this site, and the lag of the standby
    #[command(
        after_help = "Examples:\n  holdall site status\n  holdall site status --json | jq .lag_seconds"
    )]
    Status,
    /// Make this standby the primary. If the old primary answers, it hands over without data loss
    #[command(after_help = "Examples:\n  holdall site promote")]
    Promote {
        /// Do not wait for the old primary, and accept an incomplete copy
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Stop copying to the standby
    #[command(after_help = "Examples:\n  holdall site remove")]
    Remove {
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

/// Runs `holdall site`.
pub(super) fn run(args: &SiteArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let site: SiteDocument = match &args.command {
        SiteCommand::Status => remote.get("/admin/v1/site")?,
        SiteCommand::Remove { confirmation } => {
            confirmation.ask("remove", || warning(&mut remote, "This stops all copying to the standby."))?;
            remote.change("DELETE", "/admin/v1/site/standby", NOTHING)?
        }
        SiteCommand::Promote { force, confirmation } => {
            let action = "This makes it the primary. If the old primary does not hand over, its latest writes are missing here.";
            confirmation.ask("promote", || warning(&mut remote, action))?;
            return promote(&mut remote, &args.remote, *force);
        }
        SiteCommand::Add { url, force, no_wait, confirmation } => {
            let request = NewStandby { url: url.trim_end_matches('/').to_owned(), force: *force };
            let has_written =
                save_identities(&args.remote, &remote.get("/admin/v1/site")?, &request, *confirmation)?;
            let mut site: SiteDocument = remote.change("PUT", "/admin/v1/site/standby", Some(&request))?;
            if url.starts_with("http://") {
                say_aside!(
                    "holdall: objects and metadata travel unencrypted to {url}; use https:// unless the network is private"
                );
            }
            if !no_wait {
                site = await_copy(&mut remote, site)?;
            }
            ensure!(site.standby.is_some(), "the standby was removed or promoted before it had all data");
            if has_written {
                say_aside!(
                    "Objects, tags and locks that only {url} had are in its trash for 30 days; `holdall trash list` there shows them. Such locks do not hold until you restore them."
                );
            }
            site
        }
    };
    args.remote.print(&site, describe(&site))
}

/// Returns the state of this site, followed by the action of the command.
fn warning(remote: &mut AdminClient, action: &str) -> anyhow::Result<String> {
    Ok(format!("This site: {}. {action}", describe(&remote.get("/admin/v1/site")?)))
}

/// Waits until the standby has all data, or is no standby any more.
fn await_copy(remote: &mut AdminClient, mut site: SiteDocument) -> anyhow::Result<SiteDocument> {
    say_aside!("Copying. A new standby first restarts, so one error of the connection is normal.");
    let (progress, mut awaited) = (ProgressLine::start("Copying"), AwaitedJob::new("site"));
    while !site.complete && site.standby.is_some() {
        timer::block_for(POLL);
        let job = awaited.look(remote, 0)?;
        let text = format!("{} rows compared, {} sent", job.done_items, human::size(job.done_bytes));
        progress.report_share(job.done_items, job.total_items, &text);
        site = remote.get("/admin/v1/site")?;
    }
    Ok(site)
}

/// Saves the identities and settings of a site that has accepted writes, because it loses those that only it has.
/// Returns `false` for any other site, and for one that will refuse to become the standby.
fn save_identities(
    options: &RemoteArgs,
    own: &SiteDocument,
    request: &NewStandby,
    confirmation: ConfirmationArgs,
) -> anyhow::Result<bool> {
    let is_url = request.url.starts_with("http://") || request.url.starts_with("https://");
    ensure!(is_url, "the URL of a site begins with https:// or http://, and names its admin listener");
    let mut other = AdminClient::at(options, &request.url)?;
    let site: SiteDocument = other
        .get("/admin/v1/site")
        .context("the other site must be reachable, and have the root credentials of this one")?;
    let is_older = site.role == SiteRole::Retired || (1..own.term).contains(&site.term);
    let is_replaced =
        own.role == SiteRole::Primary && (request.force || site.role != SiteRole::Standby && is_older);
    if is_replaced || confirmation.dry_run {
        let loss = if is_replaced { ", and overwrites its data, users and settings" } else { "" };
        confirmation.ask("replace", || Ok(format!("This makes {} the standby{loss}.", request.url)))?;
        let folder = PathBuf::from(format!("holdall-site-{}", SystemClock.now().as_millis()));
        export::into_folder(&mut other, &folder)
            .context("the identities of the other site could not be saved, so nothing was changed")?;
        say_aside!(
            "The users, keys and settings of {} are saved in {}, because those of this site replace them. They include credentials that you have revoked since, so apply only the parts that you need.",
            request.url,
            folder.display()
        );
    }
    Ok(is_replaced)
}

fn promote(remote: &mut AdminClient, options: &RemoteArgs, force: bool) -> anyhow::Result<()> {
    let is_incomplete = remote.get::<SiteDocument>("/admin/v1/site").is_ok_and(|site| !site.complete);
    let (path, mut has_waited) = (format!("/admin/v1/site/promote?{}", force_query(force)), false);
    let promotion = loop {
        let promotion: PromotionDocument = remote.change("POST", &path, NOTHING)?;
        if promotion.promoted {
            break promotion;
        }
        if !std::mem::replace(&mut has_waited, true) {
            say_aside!("Waiting for the primary to stop its writes and send the last changes.");
        }
        timer::block_for(POLL);
    };
    let mut text = Lines::default();
    text.push("This site is the primary, and accepts writes.");
    if let Some(missed) = promotion.missed_seconds {
        let lost = match is_incomplete {
            true => "This site had not caught up with it, so writes of any age".to_owned(),
            false => format!("Its writes of the last {missed:.0} seconds"),
        };
        text.push(format_args!("The old primary has not handed over. {lost} may be missing here."));
        text.push("It continues to accept writes until it reaches this site, so send all clients here.");
        text.push("If you have revoked access, locked objects or rotated the key there in that time, repeat it here.");
    }
    if remote.get::<Redundancy>("/admin/v1/redundancy").is_ok_and(|redundancy| redundancy.lost > 0) {
        text.push(
            "This site has lost parts. Keep the data of the other one: as the standby, it repairs them.",
        );
    }
    let is_unreachable = |volume: &Volume| ["failed", "probing", "absent"].contains(&volume.health.as_str());
    if remote.get::<Volumes>("/admin/v1/volumes").is_ok_and(|list| list.volumes.iter().any(is_unreachable)) {
        text.push("A volume of this site is unreachable. Keep the data of the other one until `holdall status` is healthy.");
    }
    text.push("Restores that were running on the other site do not continue. Start them again here.");
    text.push("Backup schedules are not copied. Check those of this site with `holdall backup list`.");
    text.push("To make the other site the standby, run `holdall site add URL` here.");
    options.print(&promotion, text)
}

/// Describes a site in one line.
pub(super) fn describe(site: &SiteDocument) -> String {
    let lag = match site.lag_seconds {
        Some(seconds) if site.complete && site.gaps.is_empty() => format!("lag {seconds:.1} s"),
        Some(seconds) if site.complete => format!("lag {seconds:.1} s; {}", site.gaps.join("; ")),
        Some(seconds) => format!("not all data is copied yet; lag {seconds:.0} s"),
        None => String::new(),
    };
    match (site.role, &site.standby) {
        (SiteRole::Primary, None) => "primary, without a standby".to_owned(),
        (SiteRole::Primary, Some(url)) => format!("primary, with the standby {url}; {lag}"),
        (SiteRole::Standby, _) if !site.complete => format!("standby, refuses writes; {lag}"),
        (SiteRole::Standby, _) => format!("standby, serves only reads; {lag}"),
        (SiteRole::Retired, Some(url)) => format!("handing over to {url}, serves only reads; {lag}"),
        (SiteRole::Retired, None) => {
            "retired: its standby has taken over, and it serves only root, with old data".to_owned()
        }
    }
}
