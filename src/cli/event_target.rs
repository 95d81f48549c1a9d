//! `holdall event-target`: shows, adds and removes the targets of event notifications, and tries them.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::bail;
use clap::Args;
use clap::Subcommand;
use zeroize::Zeroizing;

use super::confirmation::ConfirmationArgs;
use super::human;
use super::input_output::force_query;
use super::input_output::read_file;
use super::refused_events;
use super::refused_events::RefusedEventArgs;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use super::terminal::say;
use holdall_core::auth::sign::encoded;
use holdall_core::base::Timestamp;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::timer;
use holdall_front::api::admin::refused_events::CountedEventTarget;
use holdall_front::api::admin::refused_events::CountedEventTargets;
use holdall_front::api::admin::refused_events::TEST_OBJECT;
use holdall_front::api::admin::wire::EventTarget;
use holdall_front::api::admin::wire::EventTargetUrl;
use holdall_front::api::admin::wire::EventTargets;

/// Time to wait for the delivery of a test message.
const DELIVERY_MAX: Duration = Duration::from_secs(20);

/// Time between two looks at the queue.
const INTERVAL: Duration = Duration::from_millis(200);

/// Manage the targets of event notifications
#[derive(Debug, Args)]
pub(super) struct EventTargetArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List all targets with the events that wait for them
    #[command(after_help = "Examples:\n  holdall event-target list")]
    List,
    /// Add a target, or give an added one another URL
    #[command(after_help = "\
The URL is the same as in the setting events.targets; docs/guides/events.md describes it. All servers use
the target within seconds, without a restart. A URL with a password belongs in a file, because
other users of this machine can see the arguments of a command.

Examples:
  holdall event-target add thumbnails http://127.0.0.1:8080/
  holdall event-target add audit --url-file audit.url")]
    Add {
        /// Id of the target: letters, digits, hyphens, dots and underscores
        id: String,
        /// URL of the target
        #[arg(required_unless_present = "url_file", conflicts_with = "url_file")]
        url: Option<String>,
        /// File with the URL
        #[arg(long, value_name = "FILE")]
        url_file: Option<PathBuf>,
        /// Accept that notification rules name an ARN that the target no longer has
        #[arg(long)]
        force: bool,
    },
    /// Remove a target that was added
    #[command(after_help = "\
Events that wait for the target are kept for a day, in case you add it again. Targets of the
settings are removed there.

Examples:
  holdall event-target remove thumbnails")]
    Remove {
        /// Id of the target
        id: String,
        /// Remove the target although notification rules name it
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Send a test message, and wait until the target has received it
    #[command(alias = "test", after_help = "Examples:\n  holdall event-target check thumbnails")]
    Check {
        /// Id of the target
        id: String,
    },
    /// List the events that a target has refused
    #[command(
        alias = "refused",
        after_help = "\
Later events of the same objects wait behind them, and are listed, too.

Examples:
  holdall event-target failures thumbnails
  holdall event-target failures thumbnails --object photos/cat.jpg --json"
    )]
    Failures(RefusedEventArgs),
    /// Send refused events again now
    #[command(after_help = "Examples:\n  holdall event-target retry thumbnails")]
    Retry(RefusedEventArgs),
    /// Delete refused events, so that the target never receives them
    #[command(
        alias = "drop",
        after_help = "\
If you discard one event, the later events of its object are sent.

Examples:
  holdall event-target discard thumbnails --object photos/cat.jpg
  holdall event-target discard thumbnails --all"
    )]
    Discard {
        #[command(flatten)]
        events: RefusedEventArgs,
        /// Discard all refused events, and those that wait behind them
        #[arg(long, required_unless_present_any = ["object", "event"], conflicts_with_all = ["object", "event"])]
        all: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

/// Runs `holdall event-target`.
///
/// # Errors
/// The server cannot be reached, or the target does not take the message.
pub(super) fn run(args: &EventTargetArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    match &args.command {
        Command::List => {
            let counted: CountedEventTargets = remote.get("/admin/v1/event-targets")?;
            let targets: Vec<EventTarget> = counted.targets.iter().map(|one| one.target.clone()).collect();
            args.remote.print(&counted, table(&targets, SystemClock.now()))
        }
        Command::Failures(events) => refused_events::list(&args.remote, &mut remote, events),
        Command::Retry(events) => refused_events::retry(&args.remote, &mut remote, events),
        Command::Discard { events, confirmation, .. } => {
            refused_events::discard(&args.remote, &mut remote, events, *confirmation)
        }
        Command::Add { id, url, url_file, force } => {
            let url = match url_file {
                Some(file) => read_file(file)?,
                None => url.clone().unwrap_or_default(),
            };
            let url = EventTargetUrl { url: Zeroizing::new(url.trim().to_owned()) };
            let target = format!("{}?{}", path(id), force_query(*force));
            let target: EventTarget = remote.change("PUT", &target, Some(&url))?;
            let text = format!("The target {id} is ready. Notification rules name it as {}", target.arn);
            args.remote.print(&target, text)
        }
        Command::Remove { id, force, confirmation } => {
            confirmation.ask("remove", || {
                let all: CountedEventTargets = remote.get("/admin/v1/event-targets")?;
                let is_named = |one: &CountedEventTarget| one.target.arn.contains(&format!(":{id}"));
                anyhow::ensure!(all.targets.iter().any(is_named), "there is no target {id}");
                Ok(format!("This removes the target {id}. Events that wait for it are deleted after a day."))
            })?;
            remote.delete(&path(id), force_query(*force))?;
            say!("Removed the target {id}.");
            Ok(())
        }
        Command::Check { id } => {
            let targets = test(&mut remote, id)?;
            args.remote.print(&targets, format!("The target {id} has confirmed the test message."))
        }
    }
}

pub(super) fn path(id: &str) -> String {
    format!("/admin/v1/event-targets/{}", encoded(id))
}

/// Sends a test message to the targets with this id, and waits until only refused events of objects wait for them.
fn test(remote: &mut AdminClient, id: &str) -> anyhow::Result<CountedEventTargets> {
    let sent: EventTargets = remote.change("POST", &format!("{}/test", path(id)), NOTHING)?;
    let begun = timer::now();
    loop {
        timer::block_for(INTERVAL);
        let mut now: CountedEventTargets = remote.get("/admin/v1/event-targets")?;
        now.targets.retain(|one| sent.targets.iter().any(|other| other.arn == one.target.arn));
        for CountedEventTarget { target, .. } in now.targets.iter().filter(|one| one.refused > 0) {
            if let Some(reason) = refused_events::reason(remote, &target.arn, TEST_OBJECT)? {
                bail!(
                    "{} does not take the test message: {reason}. It is sent again until you discard it: holdall event-target discard {id} \
                     --object {TEST_OBJECT}",
                    target.arn
                );
            }
        }
        let busy = now.targets.iter().find(|one| one.target.waiting > one.refused + one.held);
        let Some(CountedEventTarget { target: waiting, refused, .. }) = busy else { return Ok(now) };
        if let Some(error) =
            waiting.last_error.as_ref().filter(|_| *refused == 0 && timer::since(begun) > DELIVERY_MAX / 4)
        {
            bail!("{} does not take messages: {error}. The test message waits in its queue", waiting.arn);
        }
        if timer::since(begun) > DELIVERY_MAX {
            bail!("{} events wait for {}, and the test message is behind them", waiting.waiting, waiting.arn);
        }
    }
}

/// Returns a table with one line per target.
pub(super) fn table(targets: &[EventTarget], now: Timestamp) -> Lines {
    let row = |target: &EventTarget| {
        vec![
            target.arn.clone(),
            target.waiting.to_string(),
            human::ago_or_dash(target.oldest.as_deref(), now),
            format!("{:.1}/s", target.rate),
            target.delivered.to_string(),
            human::ago_or_dash(target.last_delivered.as_deref(), now),
            target.last_error.clone().unwrap_or_default(),
        ]
    };
    let rows: Vec<_> = targets.iter().map(row).collect();
    human::table(&["ARN", "WAITING", "OLDEST", "RATE", "DELIVERED", "LAST", "ERROR"], &rows)
}

#[cfg(test)]
#[path = "event_target_tests.rs"]
mod tests;
