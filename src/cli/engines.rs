//! `holdall engines`: the servers that share a database and a part store, and the adoption of a restore.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::human;
use super::progress;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::settings;
use super::terminal::Lines;
use super::terminal::say;
use crate::server::engines;
use holdall_core::base::Timestamp;
use holdall_core::config;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::machine::Machine;
use holdall_front::api::admin::engines::ListedServer;
use holdall_front::api::admin::engines::ServerList;

/// Longest time for which an adoption keeps all parts.
const HOLD_MAX: Duration = Duration::from_secs(365 * 86_400);

#[derive(Debug, Args)]
pub(super) struct EnginesArgs {
    #[command(subcommand)]
    command: EnginesCommand,
}

#[derive(Debug, Subcommand)]
enum EnginesCommand {
    /// List the servers that share the engines, with their versions
    #[command(
        after_help = "Examples:\n  holdall engines servers\n  holdall engines servers --json | jq '.servers[].settings'"
    )]
    Servers {
        #[command(flatten)]
        remote: RemoteArgs,
    },
    /// Continue permanently with a restored or moved database or part store
    #[command(after_help = "\
Stop all servers first, and give this command their configuration file and environment variables. From then on,
servers refuse every other database with this part store. Objects that only another database has are
lost when the hold expires. Until then, you can adopt that database again.

To look at a restore without any change, use `holdall check` and `holdall serve --trial`.

Examples:
  holdall engines adopt --config /etc/holdall/holdall.toml
  holdall engines adopt --yes --hold 7d")]
    Adopt(AdoptArgs),
    /// Keep all parts for some time, also those of deleted objects
    #[command(after_help = "\
Give this command the configuration file and the environment variables of a server. Running servers
follow within five seconds. The time replaces that of an earlier hold.

Examples:
  holdall engines hold 2d
  holdall engines hold 0s    # releases a hold")]
    Hold {
        /// Time from now on, up to 365d
        #[arg(value_name = "DURATION", value_parser = parse_hold)]
        time: Duration,
        /// Configuration file of the server [default: none] [env: HOLDALL_CONFIG]
        #[arg(long, value_name = "FILE")]
        config: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
struct AdoptArgs {
    /// Configuration file of the server [default: none] [env: HOLDALL_CONFIG]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Time in which no part is deleted, up to 365d [default: 24h, or the rest of a longer hold]
    #[arg(long, value_name = "DURATION", value_parser = parse_hold)]
    hold: Option<Duration>,
    #[command(flatten)]
    confirmation: ConfirmationArgs,
}

fn parse_hold(text: &str) -> Result<Duration, &'static str> {
    config::parse_duration(text)
        .filter(|hold| *hold <= HOLD_MAX)
        .ok_or("use a duration from 0s to 365d, such as 24h")
}

/// Runs `holdall engines`.
///
/// # Errors
/// The server or an engine cannot be reached, or refuses.
pub(super) fn run(args: &EnginesArgs) -> anyhow::Result<()> {
    match &args.command {
        EnginesCommand::Servers { remote } => {
            let list: ServerList = AdminClient::new(remote)?.get("/admin/v1/servers")?;
            let mut text = table(&list.servers, SystemClock.now());
            list.differences.iter().for_each(|difference| text.push(format_args!("warning: {difference}")));
            remote.print(&list, text)
        }
        EnginesCommand::Adopt(args) => adopt(args),
        EnginesCommand::Hold { time, config } => {
            engines::hold(&load(config.as_ref())?, *time).context("the hold was not changed")?;
            match time.is_zero() {
                true => say!("There is no hold any more."),
                false => say!("No part is deleted for {}.", config::show_duration(*time)),
            }
            Ok(())
        }
    }
}

/// Formats servers as a table.
pub(super) fn table(servers: &[ListedServer], now: Timestamp) -> Lines {
    let row = |server: &ListedServer| {
        vec![
            server.name.clone().unwrap_or_else(|| server.id.clone()),
            server.version.clone().unwrap_or_else(|| "an earlier release".to_owned()),
            if server.running { "running" } else { "silent" }.to_owned(),
            human::ago_or_dash(server.started.as_deref(), now),
            human::ago(&server.last_seen, now),
            server.parts.clone().unwrap_or_else(|| "-".to_owned()),
        ]
    };
    human::table(
        &["SERVER", "VERSION", "STATE", "STARTED", "LAST SEEN", "PART STORE"],
        &Vec::from_iter(servers.iter().map(row)),
    )
}

/// Reads the settings of a server.
pub(super) fn load(file: Option<&PathBuf>) -> anyhow::Result<config::Loaded> {
    let machine = Machine::observe();
    let loaded = settings::for_stopped_server(file, Vec::new(), &machine)?;
    loaded.config.check(&machine)?;
    if let Some(problem) = loaded.config.databases_problem() {
        anyhow::bail!(problem);
    }
    settings::apply_outgoing(&loaded)?;
    Ok(loaded)
}

fn adopt(args: &AdoptArgs) -> anyhow::Result<()> {
    let (loaded, hold) = (
        &load(args.config.as_ref())?,
        args.hold.map_or_else(|| "at least 24h".to_owned(), config::show_duration),
    );
    let found = engines::inspect(loaded).context("nothing was adopted")?;
    anyhow::ensure!(found.has_deployment, "nothing was adopted: the database is empty");
    say!("database    {}", found.store.health().primary_name().unwrap_or_default());
    say!("part store  {}", loaded.config.storage.engines.parts.as_deref().unwrap_or_default());
    match &found.mismatch {
        Some(mismatch) => say!("Servers refuse them now: {mismatch}."),
        None => say!("Servers accept them already."),
    }
    if let Some(databases) = found.store.engines().several_databases() {
        say!(
            "This also adopts {}. Each bucket has the objects and the quota that its own database knows.",
            databases.configured().join(", ")
        );
    }
    drop(found);
    say!(
        "After the adoption, servers refuse every other database with this part store, also one that runs now."
    );
    say!("After a hold of {hold}, they delete all parts that this database does not reference.");
    anyhow::ensure!(args.confirmation.is_confirmed("adopt")?, "nothing was adopted; use --yes to confirm");
    for change in progress::during("Adopting", || engines::adopt(loaded, args.hold))
        .context("the adoption has failed")?
    {
        say!("warning: {change}");
    }
    say!(
        "Adopted. Start the servers. They verify all parts, and `holdall status` names objects whose parts are gone."
    );
    Ok(())
}
