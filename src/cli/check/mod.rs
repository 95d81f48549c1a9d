//! `holdall check`: checks the data of a stopped server.
//!
//! Its hidden options are the released spellings of `holdall metadata` and `holdall deployment-key give-up`.

pub(super) mod output;
pub(super) mod progress;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::ArgGroup;
use clap::Args;

use super::confirmation::ConfirmationArgs;
use super::confirmation::Unconfirmed;
use super::deployment_key;
use super::exit_codes::FAILURE;
use super::exit_codes::UNDECIDED;
use super::exit_codes::fail;
use super::metadata;
use super::settings;
use crate::check;
use crate::check::rebuild::RebuildOptions;
use crate::cli::terminal;
use crate::cli::terminal::say_aside;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::sys::machine;
use holdall_core::sys::machine::Machine;

use progress::Bar;

#[derive(Args)]
#[command(group = ArgGroup::new("change").args(["rebuild_metadata", "metadata_from", "give_up_master_key"]))]
#[command(after_help = "\
The server must be stopped, because the check locks its volumes. The check changes nothing.

Volumes, copies and parity are configured like those of holdall serve: by file, environment or command
line. Name all volumes of the deployment.

With storage.engines, servers may run, and the database may be a restored copy. The check compares
the tables, reads every block of all referenced parts, names the objects of damaged ones, and counts the orphans.

Examples:
  holdall check /mnt/disk{1...4}
  holdall check --deep --config /etc/holdall.toml
  holdall check --json ./data")]
pub(super) struct CheckArgs {
    #[command(flatten)]
    stopped: StoppedArgs,
    /// Read every block of all part files, and compare all rows of the metadata replicas
    #[arg(long)]
    deep: bool,
    /// Number of examples to list for each kind of finding
    #[arg(long, value_name = "N", default_value_t = 10)]
    examples: usize,
    #[arg(long, conflicts_with = "deep", hide = true)]
    rebuild_metadata: bool,
    #[arg(long, requires = "rebuild_metadata", hide = true)]
    include_uploads: bool,
    #[arg(long, value_name = "VOLUME", conflicts_with = "deep", hide = true)]
    metadata_from: Option<String>,
    #[arg(long, conflicts_with = "deep", hide = true)]
    give_up_master_key: bool,
    #[arg(long, requires = "rebuild_metadata", hide = true)]
    force: bool,
    #[arg(long, requires = "change", hide = true)]
    yes: bool,
}

/// Options of a command that opens the volumes of a stopped server.
#[derive(Args)]
pub(super) struct StoppedArgs {
    /// Directories with the data; /mnt/disk{1...4} expands to four [default: ./data] [env: HOLDALL_VOLUMES]
    #[arg(value_name = "VOLUME")]
    volumes: Vec<String>,
    /// Configuration file of the server [default: none] [env: HOLDALL_CONFIG]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Expected number of copies of each part [default: 3, or the number of volumes when that is less] [env:
    /// HOLDALL_REPLICAS]
    #[arg(long, value_name = "N")]
    replicas: Option<String>,
    /// Parity of the server; small parts are expected with one copy more than this [default: 0] [env: HOLDALL_PARITY]
    #[arg(long, value_name = "N")]
    parity: Option<String>,
    /// Print the result as JSON
    #[arg(long)]
    pub(super) json: bool,
}

impl StoppedArgs {
    /// Returns the settings with the layout that the volumes should have, and as they were given.
    pub(super) fn load(&self) -> anyhow::Result<(Config, config::Loaded)> {
        let machine = Machine::observe();
        let loaded = settings::for_stopped_server(self.config.as_ref(), self.flags(), &machine)?;
        loaded.config.check(&machine)?;
        if let Some(problem) = loaded.config.parity_problem() {
            anyhow::bail!(problem);
        }
        if loaded.config.storage.engines.are_distributed() {
            settings::apply_outgoing(&loaded)?;
        }
        machine::raise_open_files();
        machine::keep_files_private();
        let layout = &loaded.config.layout;
        let keeps_copies =
            layout.is_parity_optional && layout.shortage(loaded.config.storage.volumes.len()).is_some();
        Ok((if keeps_copies { loaded.config.clone() } else { layout.applied_to(&loaded.config) }, loaded))
    }

    /// Returns the settings for a command that opens the storage as a server does.
    pub(super) fn load_as_server(&self) -> anyhow::Result<config::Loaded> {
        settings::for_storage(self.config.as_ref(), self.flags())
    }

    fn flags(&self) -> Vec<(&'static str, Vec<String>)> {
        vec![
            ("storage.volumes", self.volumes.clone()),
            ("storage.replicas", self.replicas.iter().cloned().collect()),
            ("storage.parity", self.parity.iter().cloned().collect()),
        ]
    }
}

/// Runs `holdall check`.
pub(super) fn run(args: &CheckArgs) -> ExitCode {
    let outcome = match recover(args) {
        Some(recovered) => recovered.map(|()| true),
        None => is_clean(args),
    };
    match outcome {
        Ok(is_clean) => ExitCode::from(if is_clean { 0 } else { FAILURE }),
        Err(error) if error.is::<Unconfirmed>() => {
            say_aside!("Nothing was changed. Use --yes to confirm.");
            ExitCode::from(UNDECIDED)
        }
        Err(error) => fail(&error, UNDECIDED),
    }
}

/// Runs the command that a hidden option stands for, if there is one.
fn recover(args: &CheckArgs) -> Option<anyhow::Result<()>> {
    let (stopped, confirmation) = (&args.stopped, ConfirmationArgs { dry_run: false, yes: args.yes });
    let options = RebuildOptions { include_uploads: args.include_uploads };
    match &args.metadata_from {
        Some(volume) => Some(metadata::adopt(stopped, volume, confirmation)),
        None if args.rebuild_metadata => Some(metadata::rebuild(stopped, options, args.force, confirmation)),
        None => args.give_up_master_key.then(|| deployment_key::give_up(stopped, confirmation)),
    }
}

/// Checks the data, and prints the report.
fn is_clean(args: &CheckArgs) -> anyhow::Result<bool> {
    let ((config, loaded), json) = (args.stopped.load()?, args.stopped.json);
    if config.storage.engines.are_distributed() {
        let report = check::engines::run(&loaded, args.examples, &Bar::new())?;
        print(json, &report, output::shared_report)?;
        return Ok(report.is_clean());
    }
    let options = check::Options { deep: args.deep, examples_max: args.examples };
    let report = check::run(&config, options, &Bar::new())?;
    print(json, &report, output::report)?;
    Ok(report.is_clean())
}

/// Prints a result as JSON or as text. The exit code does not depend on whether the reader takes all of it.
pub(super) fn print<Document: serde::Serialize, Text: Into<terminal::Lines>>(
    json: bool,
    document: &Document,
    text: impl FnOnce(&Document) -> Text,
) -> anyhow::Result<()> {
    if json {
        return terminal::print_json_if_open(document);
    }
    terminal::print_if_open(text(document));
    Ok(())
}
