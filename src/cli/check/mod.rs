//! `holdall check`: checks the data of a stopped server, and rebuilds lost metadata.

mod lost_key;
mod output;
mod progress;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::ArgGroup;
use clap::Args;

use super::input_output;
use super::input_output::fail;
use super::settings;
use crate::check;
use crate::check::rebuild;
use crate::check::rebuild::RebuildOptions;
use crate::check::vote;
use crate::cli::terminal;
use crate::cli::terminal::say_aside;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::sys::machine;
use holdall_core::sys::machine::Machine;
use holdall_core::sys::timer;

use progress::Bar;

/// Exit code if the check has findings.
const FINDINGS: u8 = 1;
/// Exit code if the check could not run.
const UNCHECKED: u8 = 2;

/// Text that the operator must type to confirm.
const CONFIRM_REBUILD: &str = "rebuild";
const CONFIRM_KEEP_ONE: &str = "keep one";

#[derive(Args)]
#[command(group = ArgGroup::new("change").args(["rebuild_metadata", "metadata_from", "give_up_master_key"]))]
#[command(after_help = "\
The server must be stopped, because the check locks its volumes. The check changes nothing, except
with --rebuild-metadata, --metadata-from and --give-up-master-key, which ask for confirmation.

Volumes, copies and parity are configured like those of holdall serve: by file, environment or command
line. Give all volumes of the deployment.

With storage.engines, servers may run, and the database may be a restored copy. The check compares
the tables, reads every block of all referenced parts, names the objects of damaged ones, and counts the orphans.

Exit codes: 0 no findings, 1 findings, 2 the check could not run.

Examples:
  holdall check /mnt/disk{1...4}
  holdall check --deep --config /etc/holdall.toml
  holdall check --json ./data
  holdall check --rebuild-metadata /mnt/disk{1...4}    # last resort: shows the plan and asks for confirmation")]
pub(super) struct CheckArgs {
    /// Directories with the data; /mnt/disk{1...4} expands to four [default: ./data] [env: HOLDALL_VOLUMES]
    #[arg(value_name = "VOLUME")]
    volumes: Vec<String>,
    /// Configuration file in TOML [default: none] [env: HOLDALL_CONFIG]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Expected number of copies of each part [default: 3, or the number of volumes when that is less] [env:
    /// HOLDALL_REPLICAS]
    #[arg(long, value_name = "N")]
    replicas: Option<String>,
    /// Parity of the server; small parts are expected with one copy more than this [default: 0] [env: HOLDALL_PARITY]
    #[arg(long, value_name = "N")]
    parity: Option<String>,
    /// Read every block of all part files, and compare all rows of the metadata replicas
    #[arg(long)]
    deep: bool,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
    /// Number of examples to list for each kind of finding
    #[arg(long, value_name = "N", default_value_t = 10)]
    examples: usize,
    /// Rebuild the metadata from the part files, if no metadata replica is left; the old metadata is moved
    /// aside
    #[arg(long, conflicts_with = "deep")]
    rebuild_metadata: bool,
    /// With --rebuild-metadata: also create objects from multipart uploads without missing parts, although it
    /// is unknown whether they were completed
    #[arg(long, requires = "rebuild_metadata")]
    include_uploads: bool,
    /// Continue with only the metadata replica on this volume (path or id), if a majority of the replicas is
    /// permanently lost; the server creates new replicas from it
    #[arg(long, value_name = "VOLUME", conflicts_with = "deep")]
    metadata_from: Option<String>,
    /// If HOLDALL_MASTER_KEY is lost: list the secrets and the encrypted objects, delete them, and keep all else
    #[arg(long, conflicts_with = "deep")]
    give_up_master_key: bool,
    /// With --rebuild-metadata: rebuild even if a metadata replica can be opened, which contains more
    /// information
    #[arg(long, requires = "rebuild_metadata")]
    force: bool,
    /// With --rebuild-metadata, --metadata-from and --give-up-master-key: do not ask for confirmation
    #[arg(long, requires = "change")]
    yes: bool,
}

/// Runs `holdall check`.
pub(super) fn run(args: &CheckArgs) -> ExitCode {
    if args.give_up_master_key {
        let loaded = settings::for_storage(args.config.as_ref(), flags_of(args));
        return match loaded.and_then(|loaded| lost_key::run(&loaded, args.json, args.yes)) {
            Ok(is_done) => ExitCode::from(if is_done { 0 } else { UNCHECKED }),
            Err(error) => fail(&error, UNCHECKED),
        };
    }
    let outcome = config_of(args).and_then(|(config, loaded)| match &args.metadata_from {
        _ if config.storage.engines.are_distributed() => check_shared(args, &loaded),
        Some(volume) => keep_replica(args, &config, volume),
        None if args.rebuild_metadata => rebuild(args, &config),
        None => check(args, &config),
    });
    outcome.unwrap_or_else(|error| fail(&error, UNCHECKED))
}

fn config_of(args: &CheckArgs) -> anyhow::Result<(Config, config::Loaded)> {
    let machine = Machine::observe();
    let loaded = config::load(&settings::without_listener(args.config.as_ref(), flags_of(args)), &machine)?;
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

fn flags_of(args: &CheckArgs) -> Vec<(&'static str, Vec<String>)> {
    vec![
        ("storage.volumes", args.volumes.clone()),
        ("storage.replicas", args.replicas.iter().cloned().collect()),
        ("storage.parity", args.parity.iter().cloned().collect()),
    ]
}

fn check(args: &CheckArgs, config: &Config) -> anyhow::Result<ExitCode> {
    let bar = Bar::new();
    let options = check::Options { deep: args.deep, examples_max: args.examples };
    let report = check::run(config, options, &bar);
    bar.finish();
    let report = report?;
    match args.json {
        true => terminal::print_json_if_open(&report)?,
        false => terminal::print_if_open(output::report(&report)),
    }
    Ok(if report.is_clean() { ExitCode::SUCCESS } else { ExitCode::from(FINDINGS) })
}

fn check_shared(args: &CheckArgs, loaded: &config::Loaded) -> anyhow::Result<ExitCode> {
    let changes = args.rebuild_metadata || args.metadata_from.is_some();
    anyhow::ensure!(
        !changes,
        "--rebuild-metadata and --metadata-from need volumes, but storage.engines is set"
    );
    let bar = Bar::new();
    let report = check::engines::run(loaded, args.examples, &bar);
    bar.finish();
    let report = report?;
    match args.json {
        true => terminal::print_json_if_open(&report)?,
        false => terminal::print_if_open(output::shared_report(&report)),
    }
    Ok(if report.is_clean() { ExitCode::SUCCESS } else { ExitCode::from(FINDINGS) })
}

fn rebuild(args: &CheckArgs, config: &Config) -> anyhow::Result<ExitCode> {
    let plan = rebuild::plan(config)?;
    if !args.json {
        terminal::print_if_open(output::plan(&plan));
    }
    if let Some((path, commit)) = plan.usable.first().filter(|_| !args.force) {
        anyhow::bail!(
            "nothing was changed: the metadata in {} can be opened, at commit {commit}, and contains more than the part files. \
             Start the server, which creates the other replicas from it. If too few replicas are left, use --metadata-from. If \
             the metadata is damaged inside, --force rebuilds it anyway",
            path.display()
        );
    }
    if !is_confirmed(args, CONFIRM_REBUILD) {
        return Ok(ExitCode::from(UNCHECKED));
    }
    let (bar, begun) = (Bar::new(), timer::now());
    let rebuilt = rebuild::run(config, RebuildOptions { include_uploads: args.include_uploads }, &bar);
    bar.finish();
    let rebuilt = rebuilt?;
    match args.json {
        true => terminal::print_json_if_open(&rebuilt)?,
        false => terminal::print_if_open(output::rebuilt(&rebuilt, timer::since(begun).as_secs_f64())),
    }
    Ok(ExitCode::SUCCESS)
}

fn keep_replica(args: &CheckArgs, config: &Config, volume: &str) -> anyhow::Result<ExitCode> {
    let plan = vote::plan(config, volume)?;
    if !args.json {
        terminal::print_if_open(output::sole_voter(&plan));
    }
    if !is_confirmed(args, CONFIRM_KEEP_ONE) {
        return Ok(ExitCode::from(UNCHECKED));
    }
    let sole = vote::run(config, volume)?;
    match args.json {
        true => terminal::print_json_if_open(&sole)?,
        false => terminal::print_if_open(format!(
            "The deployment continues with only the metadata on {}.",
            sole.volume.display()
        )),
    }
    Ok(ExitCode::SUCCESS)
}

/// Asks for confirmation on a terminal. Without a terminal, the answer is no.
fn is_confirmed(args: &CheckArgs, confirmation: &str) -> bool {
    let is_confirmed = args.yes || input_output::is_confirmed(confirmation);
    if !is_confirmed {
        say_aside!("Nothing was changed. Use --yes to confirm.");
    }
    is_confirmed
}
