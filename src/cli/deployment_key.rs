//! `holdall deployment-key`: rotates or gives up the key that encrypts stored secrets, tokens and data keys.

use std::path::PathBuf;

use clap::Args;
use clap::Subcommand;

use super::check::StoppedArgs;
use super::confirmation::ConfirmationArgs;
use super::human;
use super::progress;
use super::settings;
use super::terminal;
use super::terminal::say;
use super::terminal::say_aside;
use crate::server;
use holdall_core::config::Config;
use holdall_core::sys::disk::RealDisk;
use holdall_engines::volume::VolumeIdentity;

#[derive(Args)]
pub(super) struct DeploymentKeyArgs {
    #[command(subcommand)]
    command: DeploymentKeyCommand,
}

#[derive(Subcommand)]
enum DeploymentKeyCommand {
    /// Give a stopped deployment a new key; existing data stays readable
    #[command(after_help = "\
Run it as the user of the server and with its settings. docs/guides/encryption.md says what the new key protects.

Examples:
  holdall deployment-key rotate /mnt/disk{1...4}
  holdall deployment-key rotate --config /etc/holdall/holdall.toml")]
    Rotate {
        /// Directories with the data [default: ./data] [env: HOLDALL_VOLUMES]
        #[arg(value_name = "VOLUME")]
        volumes: Vec<String>,
        /// Configuration file of the server [default: none] [env: HOLDALL_CONFIG]
        #[arg(long, value_name = "FILE")]
        config: Option<PathBuf>,
        /// Accept that generated root credentials stay on the volumes, although each copy of the old key has them too
        #[arg(long)]
        keep_root_credentials: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Delete everything that needs a lost master key, so that the server can start again
    #[command(after_help = "\
Use this only if HOLDALL_MASTER_KEY is permanently lost. The command lists the secrets and the
encrypted objects that it deletes, and keeps everything else. The server must be stopped.

Examples:
  holdall deployment-key give-up --dry-run /mnt/disk{1...4}")]
    GiveUp {
        #[command(flatten)]
        stopped: StoppedArgs,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

/// Runs `holdall deployment-key`.
pub(super) fn run(args: &DeploymentKeyArgs) -> anyhow::Result<()> {
    match &args.command {
        DeploymentKeyCommand::GiveUp { stopped, confirmation } => give_up(stopped, *confirmation),
        DeploymentKeyCommand::Rotate { volumes, config, keep_root_credentials, confirmation } => {
            let loaded = settings::for_storage(config.as_ref(), vec![("storage.volumes", volumes.clone())])?;
            server::check_exists(&loaded.config)?;
            confirmation.require(
                "rotate",
                "This revokes all sessions and temporary credentials, and orders the certificates from ACME again.",
            )?;
            rotate(&loaded.config, *keep_root_credentials)
        }
    }
}

fn rotate(config: &Config, keeps_root_credentials: bool) -> anyhow::Result<()> {
    let number =
        progress::during("Rotating", || server::rotate_deployment_key(config, keeps_root_credentials))?;
    say!("Key {number} of the deployment encrypts from now on. Start the server, and create a backup.");
    if config.credentials.master_key.is_none() {
        say_aside!("The new key is stored unencrypted, because HOLDALL_MASTER_KEY is not set.");
    }
    Ok(())
}

/// Runs `holdall deployment-key give-up`.
pub(super) fn give_up(stopped: &StoppedArgs, confirmation: ConfirmationArgs) -> anyhow::Result<()> {
    let (config, mut count, mut printed) = (stopped.load_as_server()?.config, 0, Ok(()));
    let is_old = |volume: &PathBuf| VolumeIdentity::has_earlier_format(&RealDisk, volume);
    anyhow::ensure!(
        !(confirmation.dry_run && config.storage.volumes.iter().any(is_old)),
        "an earlier release has written these volumes, and listing their secrets would upgrade them; try this on a copy, \
         without --dry-run"
    );
    server::give_up_master_key(&config, false, |item| {
        count += 1;
        match stopped.json {
            true => {
                printed =
                    std::mem::replace(&mut printed, Ok(())).and_then(|()| terminal::print_json_line(&item))
            }
            false => say!("{} {}", item.kind, item.name),
        }
    })?;
    printed?;
    let items = human::count(count, "item", "items");
    say_aside!(
        "{items} cannot be used without the master key, and will be deleted permanently, even if they are locked. All else stays."
    );
    confirmation.require("give up", "")?;
    progress::during("Deleting", || server::give_up_master_key(&config, true, drop))?;
    say_aside!(
        "The deployment has a new master key. Start the server, and create keys, passwords and targets again."
    );
    Ok(())
}
