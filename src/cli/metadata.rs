//! `holdall metadata`: recovers a stopped deployment that has lost most or all of its metadata replicas.

use clap::Args;
use clap::Subcommand;

use super::check::StoppedArgs;
use super::check::output;
use super::check::print;
use super::check::progress::Bar;
use super::confirmation::ConfirmationArgs;
use crate::check::rebuild;
use crate::check::rebuild::RebuildOptions;
use crate::check::vote;
use holdall_core::config::Config;
use holdall_core::sys::timer;

#[derive(Args)]
pub(super) struct MetadataArgs {
    #[command(subcommand)]
    command: MetadataCommand,
}

#[derive(Subcommand)]
enum MetadataCommand {
    /// Continue with a single metadata replica, after most of them are permanently lost
    #[command(after_help = "\
Stop the server, and name all volumes of the deployment. The next start creates new replicas from
this one. Commits that only the lost replicas had are lost.

Examples:
  holdall metadata adopt --from /mnt/disk1 /mnt/disk{1...4}")]
    Adopt {
        /// Volume with the replica, by path or id
        #[arg(long, value_name = "VOLUME")]
        from: String,
        #[command(flatten)]
        stopped: StoppedArgs,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Rebuild the metadata from the part files, if no replica is left
    #[command(after_help = "\
This is the last resort; prefer a backup. docs/guides/recovery.md lists what a rebuild loses. Stop
the server, and name all volumes of the deployment. The old metadata is moved aside.

Examples:
  holdall metadata rebuild --dry-run /mnt/disk{1...4}
  holdall metadata rebuild /mnt/disk{1...4}")]
    Rebuild {
        /// Also create objects from multipart uploads without missing parts, although they may not have been completed
        #[arg(long)]
        include_uploads: bool,
        /// Rebuild even if a metadata replica can be opened, which contains more information
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        stopped: StoppedArgs,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

/// Runs `holdall metadata`.
pub(super) fn run(args: &MetadataArgs) -> anyhow::Result<()> {
    match &args.command {
        MetadataCommand::Adopt { from, stopped, confirmation } => adopt(stopped, from, *confirmation),
        MetadataCommand::Rebuild { include_uploads, force, stopped, confirmation } => {
            rebuild(stopped, RebuildOptions { include_uploads: *include_uploads }, *force, *confirmation)
        }
    }
}

fn config_of(stopped: &StoppedArgs) -> anyhow::Result<Config> {
    let (config, _) = stopped.load()?;
    anyhow::ensure!(
        !config.storage.engines.are_distributed(),
        "a rebuild and the adoption of a replica need volumes, but storage.engines is set"
    );
    Ok(config)
}

/// Runs `holdall metadata rebuild`.
pub(super) fn rebuild(
    stopped: &StoppedArgs,
    options: RebuildOptions,
    force: bool,
    confirmation: ConfirmationArgs,
) -> anyhow::Result<()> {
    let config = config_of(stopped)?;
    let plan = rebuild::plan(&config)?;
    if !stopped.json || confirmation.dry_run {
        print(stopped.json, &plan, output::plan)?;
    }
    if let Some((path, commit)) = plan.usable.first().filter(|_| !force) {
        anyhow::bail!(
            "nothing was changed: the metadata in {} can be opened, at commit {commit}, and contains more than the part files. \
             Start the server, which creates the other replicas from it. If too few replicas are left, use `holdall metadata adopt`. \
             If the metadata is damaged inside, --force rebuilds it anyway",
            path.display()
        );
    }
    confirmation.require("rebuild", "")?;
    let begun = timer::now();
    let rebuilt = rebuild::run(&config, options, &Bar::new())?;
    print(stopped.json, &rebuilt, |rebuilt| output::rebuilt(rebuilt, timer::since(begun).as_secs_f64()))
}

/// Runs `holdall metadata adopt`.
pub(super) fn adopt(
    stopped: &StoppedArgs,
    volume: &str,
    confirmation: ConfirmationArgs,
) -> anyhow::Result<()> {
    let config = config_of(stopped)?;
    let plan = vote::plan(&config, volume)?;
    if !stopped.json || confirmation.dry_run {
        print(stopped.json, &plan, output::sole_voter)?;
    }
    confirmation.require("keep one", "")?;
    print(stopped.json, &vote::run(&config, volume)?, |sole| {
        format!("The deployment continues with only the metadata on {}.", sole.volume.display())
    })
}
