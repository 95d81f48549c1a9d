//! `holdall migrate`: moves a deployment to engines that several servers share.

use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;

use super::exit_codes::MissingOption;
use super::human;
use super::progress;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::secret;
use super::settings;
use super::terminal::say;
use crate::server;
use holdall_core::config::Loaded;
use holdall_core::config::variable_for_key;
use holdall_front::api::admin::wire::Engines;
use holdall_front::api::admin::wire::Job;

/// Move the data of a running server to a database and a part store that several servers can share
#[derive(Args)]
#[command(after_help = "\
Clients use the server meanwhile. At the end, writes pause for some seconds. Then this server replies
503 to all requests, and servers with the new engines take over: start them before the end, and they wait.
Run the command again after an interruption. `holdall job list` shows the progress of the job migrate.

Keep passwords and keys off the command line: set HOLDALL_ENGINES_METADATA, HOLDALL_ENGINES_ACCESS_KEY and
HOLDALL_ENGINES_SECRET_KEY. The running server connects to the database, so its PG variables, password file and
certificates apply, not those of this command.

With --to-volumes, the data moves back to this machine while the servers with the engines run. At the end
they reply 503 to all requests; then start `holdall serve` with these volumes.

Examples:
  holdall migrate --parts rados:/etc/ceph/ceph.conf?user=holdall#holdall
  holdall migrate --metadata postgresql://holdall@db1/holdall --parts s3://parts@s3.example.com
  holdall migrate --to-volumes /mnt/disk1 /mnt/disk2")]
pub(super) struct MigrateArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    /// URL of an empty PostgreSQL database
    #[arg(long, value_name = "URL", env = "HOLDALL_ENGINES_METADATA", hide_env_values = true)]
    metadata: Option<String>,
    /// URL of an empty part store
    #[arg(long, value_name = "URL", env = "HOLDALL_ENGINES_PARTS", hide_env_values = true)]
    parts: Option<String>,
    /// Move back: copy the data of these engines to new volumes on this machine
    #[arg(long, value_name = "DIR", num_args = 1..)]
    to_volumes: Vec<PathBuf>,
    /// Give up an unfinished migration to volumes, and drop its change log from the database
    #[arg(long, conflicts_with = "to_volumes")]
    cancel: bool,
    /// With --to-volumes: number of parity shards on the new volumes [default: 0] [env: HOLDALL_PARITY]
    #[arg(long, value_name = "N", requires = "to_volumes")]
    parity: Option<String>,
    /// Access key id for the part store, if it is an S3 bucket
    #[arg(long, value_name = "ID", env = "HOLDALL_ENGINES_ACCESS_KEY", hide_env_values = true)]
    access_key: Option<String>,
    /// File with the secret key for the part store [default: the value of HOLDALL_ENGINES_SECRET_KEY]
    #[arg(long, value_name = "FILE")]
    secret_key_file: Option<PathBuf>,
    #[arg(long, hide = true, value_name = "KEY", env = "HOLDALL_ENGINES_SECRET_KEY", hide_env_values = true)]
    secret_key: Option<String>,
    /// Region of the part store [default: us-east-1]
    #[arg(long, value_name = "NAME", env = "HOLDALL_ENGINES_REGION", hide_env_values = true)]
    parts_region: Option<String>,
}

/// Runs `holdall migrate`.
///
/// # Errors
/// The server cannot be reached, or it refuses these engines.
pub(super) fn run(args: &MigrateArgs) -> anyhow::Result<()> {
    let engines = args.engines()?;
    if args.cancel {
        server::migration::cancel_migration_to_volumes(&settings_for(args, &engines)?.config)?;
        say!(
            "The servers keep the data, and no migration to volumes is under way. The directories of an unfinished one can be deleted."
        );
        return Ok(());
    }
    if !args.to_volumes.is_empty() {
        return move_back(args, &engines);
    }
    let mut remote = AdminClient::new(&args.remote)?;
    let job: Job = remote.change("POST", "/admin/v1/migration", Some(&engines))?;
    let text =
        format!("The deployment is moving. `holdall job list` shows the progress of the job {}.", job.name);
    args.remote.print(&job, text)
}

impl MigrateArgs {
    /// Returns the engines of the options, or else those of the variables of the settings.
    fn engines(&self) -> anyhow::Result<Engines> {
        let or_setting = |option: &Option<String>, key| option.clone().or_else(|| settings::variable(key));
        let required = |option: &Option<String>, key, flag: &str| {
            or_setting(option, key)
                .ok_or_else(|| MissingOption(format!("{flag} or {}", variable_for_key(key))))
        };
        let secret_key = or_setting(&self.secret_key, "storage.engines.secret_key");
        Ok(Engines {
            metadata: required(&self.metadata, "storage.engines.metadata", "--metadata")?,
            parts: required(&self.parts, "storage.engines.parts", "--parts")?,
            access_key: or_setting(&self.access_key, "storage.engines.access_key"),
            secret_key: secret::file_or(self.secret_key_file.as_deref(), secret_key.as_deref())?,
            region: or_setting(&self.parts_region, "storage.engines.region"),
        })
    }
}

/// Returns the settings with which this process opens the engines.
fn settings_for(args: &MigrateArgs, engines: &Engines) -> anyhow::Result<Loaded> {
    let one = |value: Option<&String>| value.into_iter().cloned().collect::<Vec<_>>();
    let flags = vec![
        ("storage.engines.metadata", one(Some(&engines.metadata))),
        ("storage.engines.parts", one(Some(&engines.parts))),
        ("storage.engines.access_key", one(engines.access_key.as_ref())),
        ("storage.engines.secret_key", one(engines.secret_key.as_ref())),
        ("storage.engines.region", one(engines.region.as_ref())),
        ("storage.parity", one(args.parity.as_ref())),
    ];
    settings::for_storage(args.remote.config.as_ref(), flags)
}

/// Copies the data of shared engines to volumes of this machine.
fn move_back(args: &MigrateArgs, engines: &Engines) -> anyhow::Result<()> {
    let loaded = settings_for(args, engines)?;
    say!("Copying all data. The servers can be used meanwhile.");
    let copied = progress::during("Copying", || {
        server::migration::migrate_to_volumes(&loaded.config, args.to_volumes.clone())
    });
    let (copied, targets) = copied.context("the data could not be moved")?;
    say!(
        "{} rows and {} in parts were copied, and writes paused for {:.1} s. Start `holdall serve` with these volumes.",
        copied.rows,
        human::size(copied.bytes),
        copied.pause.as_secs_f64()
    );
    for target in targets {
        say!("Backups to {target} then fail until you run `holdall backup create` for it with --take-over.");
    }
    Ok(())
}
