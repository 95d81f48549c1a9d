//! `holdall deployment-key`: rotates the key that encrypts stored secrets, tokens and data keys.

use std::path::PathBuf;

use clap::Args;
use clap::Subcommand;

use super::input_output::confirm;
use super::settings;
use super::terminal::say;
use super::terminal::say_aside;
use crate::server;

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
        /// Configuration file in TOML [default: none] [env: HOLDALL_CONFIG]
        #[arg(long, value_name = "FILE")]
        config: Option<PathBuf>,
        /// Accept that generated root credentials stay on the volumes, although each copy of the old key has them too
        #[arg(long)]
        keep_root_credentials: bool,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
}

/// Runs `holdall deployment-key`.
pub(super) fn run(args: &DeploymentKeyArgs) -> anyhow::Result<()> {
    let DeploymentKeyCommand::Rotate { volumes, config, keep_root_credentials, yes } = &args.command;
    let config = settings::for_storage(config.as_ref(), vec![("storage.volumes", volumes.clone())])?.config;
    confirm(
        *yes,
        "rotate",
        "All sessions and temporary credentials end, and certificates from ACME are ordered again.",
    )?;
    let number = server::rotate_deployment_key(&config, *keep_root_credentials)?;
    say!("Key {number} of the deployment encrypts from now on. Start the server, and create a backup.");
    if config.credentials.master_key.is_none() {
        say_aside!("The new key is stored unencrypted, because HOLDALL_MASTER_KEY is not set.");
    }
    Ok(())
}
