//! `holdall backup`: makes, lists, verifies and restores backups. A server makes them; the other commands need none.

mod repository;

use std::path::Path;
use std::path::PathBuf;

use anyhow::Context as _;
use anyhow::bail;
use anyhow::ensure;
use clap::Args;
use clap::Subcommand;
use zeroize::Zeroizing;

use super::confirmation::ConfirmationArgs;
use super::input_output::force_query;
use super::input_output::read_file;
use super::progress;
use super::progress::ProgressLine;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::restore::POLL;
use super::restore::follow;
use super::secret;
use super::stall::AwaitedJob;
use super::terminal::Lines;
use super::terminal::say_aside;
use crate::cli::human;
use crate::cli::settings;
use crate::server;
use holdall_core::base::Timestamp;
use holdall_core::s3::date;
use holdall_core::sys::disk::StorageHazard;
use holdall_core::sys::timer;
use holdall_front::api::admin::recovery::wire::BackupDocument;
use holdall_front::api::admin::recovery::wire::BackupPlanDocument;
use holdall_front::api::admin::recovery::wire::BackupPlanList;
use holdall_front::api::admin::recovery::wire::KeptPeriods;
use holdall_front::api::admin::recovery::wire::NewBackup;
use holdall_front::api::admin::recovery::wire::NewBucketRestore;
use holdall_store::recovery::backup::target::BackupTarget;
use holdall_store::store::records::BackupPlan;

#[derive(Args)]
#[command(after_help = "\
TARGET is a folder, s3://BUCKET@HOST/PREFIX, or s3+http://BUCKET@HOST:PORT/PREFIX. The server writes to it, so a folder must
be writable for the user of the server. A bucket needs --access-key and --secret-key-file, or their variables.

Examples:
  holdall backup create /mnt/backup --every 6h --keep-last 28
  holdall backup list /mnt/backup
  holdall backup verify /mnt/backup
  holdall backup restore /mnt/backup /mnt/disk{1...4}    # everything, onto new disks
  holdall backup restore /mnt/backup --bucket photos     # one bucket, into the running server")]
pub(super) struct BackupArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    /// File with the passphrase of encrypted backups. With it, a new target is encrypted
    #[arg(long, value_name = "FILE", env = "HOLDALL_BACKUP_PASSPHRASE_FILE", global = true)]
    passphrase_file: Option<PathBuf>,
    /// Access key id for a bucket
    #[arg(long, value_name = "ID", env = "HOLDALL_BACKUP_ACCESS_KEY", hide_env_values = true, global = true)]
    access_key: Option<String>,
    /// File with the secret key for a bucket [default: the value of HOLDALL_BACKUP_SECRET_KEY]
    #[arg(long, value_name = "FILE", global = true)]
    secret_key_file: Option<PathBuf>,
    #[arg(
        long,
        hide = true,
        value_name = "KEY",
        env = "HOLDALL_BACKUP_SECRET_KEY",
        hide_env_values = true,
        global = true
    )]
    secret_key: Option<String>,
    /// Region of a bucket [default: us-east-1]
    #[arg(long, value_name = "NAME", env = "HOLDALL_BACKUP_REGION", global = true)]
    target_region: Option<String>,
    /// List, verify or restore a versioned bucket as it was at this date, even if its files were deleted or overwritten since
    #[arg(long, value_name = "TIME", value_parser = parse_date, global = true)]
    as_of: Option<Timestamp>,
    #[command(subcommand)]
    command: BackupCommand,
}

#[derive(Subcommand)]
enum BackupCommand {
    /// Make a backup of the running server now, and wait for it. Only what has changed is transferred
    #[command(
        after_help = "Examples:\n  holdall backup create /mnt/backup\n  holdall backup create s3://backups@s3.example.com/holdall --every 1d --keep-last 30"
    )]
    Create {
        /// Folder or URL
        target: String,
        /// Let the server repeat the backup at this interval, such as 6h
        #[arg(long, value_name = "TIME")]
        every: Option<String>,
        /// Delete all but this many backups after each new one [default: keep all]
        #[arg(long = "keep-last", alias = "keep", value_name = "N")]
        keep: Option<u32>,
        #[command(flatten)]
        periods: PeriodArgs,
        /// Do not read each new file back to compare it
        #[arg(long)]
        no_read_back: bool,
        /// Continue the backups of another deployment or of a later state, which this one replaces; or begin on a new disk at a known path
        #[arg(long)]
        take_over: bool,
        /// Confirm that the mergerfs pool of the target has all its disks, so that old backups may be deleted there
        #[arg(long)]
        confirm_disks: bool,
        /// Also save the content of archived objects, in this and all later backups to the target
        #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
        include_archived: Option<bool>,
    },
    /// List the backups in a target, or the targets of the running server
    #[command(after_help = "Examples:\n  holdall backup list\n  holdall backup list /mnt/backup")]
    List {
        /// Folder or URL
        target: Option<String>,
    },
    /// Read all files of a backup, and name those that are missing or damaged
    #[command(after_help = "Examples:\n  holdall backup verify /mnt/backup")]
    Verify {
        /// Folder or URL
        target: String,
        /// Id of the backup [default: the newest]
        #[arg(long)]
        id: Option<String>,
        /// Delete the damaged files, so that the next backup writes their content again
        #[arg(long)]
        remove_damaged: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Restore everything into new volumes or engines, or one bucket into the running server
    #[command(
        after_help = "Examples:\n  holdall backup restore /mnt/backup /mnt/disk{1...4}\n  holdall backup restore /mnt/backup --bucket photos --into photos-old"
    )]
    Restore(BackupRestoreArgs),
    /// Delete backups. The next backup to the target frees their space before it writes
    #[command(after_help = "Examples:\n  holdall backup delete /mnt/backup --id 20260501T143000-000Z")]
    Delete {
        /// Folder or URL
        target: String,
        /// Id of a backup; can be repeated
        #[arg(long, required = true)]
        id: Vec<String>,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Remove a target, with its schedule and keys, from the server. Its backups stay, and so does their content in the archive
    #[command(alias = "forget", after_help = "Examples:\n  holdall backup remove /mnt/backup")]
    Remove {
        /// Folder or URL
        target: String,
        /// Let the archive delete the content that only these backups need. They cannot restore those objects afterwards
        #[arg(long)]
        release_archive: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

#[derive(Args, Clone, Copy)]
struct PeriodArgs {
    /// Keep the newest backup of each of the last N hours that have one; 0 removes the rule
    #[arg(long = "keep-hourly", value_name = "N")]
    hourly: Option<u32>,
    /// Keep the newest backup of each of the last N days that have one; 0 removes the rule
    #[arg(long = "keep-daily", value_name = "N")]
    daily: Option<u32>,
    /// Keep the newest backup of each of the last N weeks that have one; 0 removes the rule
    #[arg(long = "keep-weekly", value_name = "N")]
    weekly: Option<u32>,
    /// Keep the newest backup of each of the last N months that have one; 0 removes the rule
    #[arg(long = "keep-monthly", value_name = "N")]
    monthly: Option<u32>,
}

#[derive(Args)]
struct BackupRestoreArgs {
    /// Folder or URL
    target: String,
    /// New directories for the data [default: storage.volumes or storage.engines of the configuration]
    #[arg(value_name = "VOLUME")]
    volumes: Vec<String>,
    /// Id of the backup [default: the newest]
    #[arg(long)]
    id: Option<String>,
    /// Number of parity shards on the new volumes [default: 0] [env: HOLDALL_PARITY]
    #[arg(long, value_name = "N")]
    parity: Option<String>,
    /// Without --bucket: continue if parts of objects are damaged or missing in the backup, and name these objects
    #[arg(long)]
    skip_damaged: bool,
    /// Use empty directories although this machine had volumes there. Check first that the new disks are mounted
    #[arg(long)]
    new_deployment: bool,
    /// Restore only this bucket, into the running server
    #[arg(long, value_name = "NAME", conflicts_with_all = ["volumes", "parity", "skip_damaged", "new_deployment"])]
    bucket: Option<String>,
    /// With --bucket: the name of the new bucket [default: its old name]
    #[arg(long, value_name = "BUCKET", requires = "bucket")]
    into: Option<String>,
}

impl BackupArgs {
    fn target(&self, text: &str) -> anyhow::Result<BackupTarget> {
        let passphrase = self.passphrase_file.as_deref().map(read_file).transpose()?.map(Zeroizing::new);
        Ok(BackupTarget {
            location: location(text)?,
            access_key: self.access_key.clone(),
            secret_key: secret::file_or(self.secret_key_file.as_deref(), self.secret_key.as_deref())?
                .map(Zeroizing::new),
            region: self.target_region.clone(),
            as_of: self.as_of,
            passphrase: passphrase.map(|text| Zeroizing::new(text.trim_end_matches(['\r', '\n']).to_owned())),
        })
    }
}

fn parse_date(text: &str) -> Result<Timestamp, &'static str> {
    date::parse_iso(text).ok_or("it is not a date with a time zone, such as 2026-05-01T14:30:00Z")
}

/// Returns the name under which the server knows a target.
fn location(text: &str) -> anyhow::Result<String> {
    if text.contains("://") {
        return Ok(text.trim_end_matches('/').to_owned());
    }
    ensure!(
        !text.starts_with("s3:") && !text.starts_with("s3+http:"),
        "{text:?} is no URL; it needs two slashes, as in s3://bucket@host"
    );
    let path: PathBuf =
        std::path::absolute(text).with_context(|| format!("{text:?} is no path"))?.components().collect();
    Ok(path.to_string_lossy().into_owned())
}

/// Runs `holdall backup`.
pub(super) fn run(args: &BackupArgs) -> anyhow::Result<()> {
    let remote = || {
        ensure!(
            args.as_of.is_none(),
            "--as-of is for `list TARGET`, `verify` and the restore of a whole backup"
        );
        AdminClient::new(&args.remote)
    };
    match &args.command {
        BackupCommand::Create {
            target,
            every,
            keep,
            periods,
            no_read_back,
            take_over,
            confirm_disks,
            include_archived,
        } => {
            let PeriodArgs { hourly, daily, weekly, monthly } = *periods;
            let request = NewBackup {
                target: args.target(target)?,
                every: every.clone(),
                keep: *keep,
                keep_periods: KeptPeriods { hourly, daily, weekly, monthly },
                skip_read_back: *no_read_back,
                take_over: *take_over,
                confirm_disks: *confirm_disks,
                include_archived: *include_archived,
            };
            create(&mut remote()?, &args.remote, &request)
        }
        BackupCommand::List { target: None } => {
            let list: BackupPlanList = remote()?.get("/admin/v1/backups")?;
            args.remote.print(&list, plan_table(&list.plans))
        }
        BackupCommand::List { target: Some(target) } => repository::list(&args.target(target)?, &args.remote),
        BackupCommand::Verify { target, id, remove_damaged, confirmation } => {
            let removes = *remove_damaged && !confirmation.dry_run;
            if removes {
                confirmation.ask("delete", || Ok(format!("This deletes the damaged files in {target}.")))?;
            }
            let target = args.target(target)?;
            if *remove_damaged && confirmation.dry_run {
                repository::name_damaged_backups(&target, &args.remote)?;
            }
            repository::verify(&target, &args.remote, id.as_deref(), removes)
        }
        BackupCommand::Restore(BackupRestoreArgs { target, id, bucket: Some(bucket), into, .. }) => {
            let request = NewBucketRestore {
                target: args.target(target)?,
                backup: id.clone(),
                bucket: bucket.clone(),
                into: into.clone(),
            };
            let mut remote = remote()?;
            let started = remote.change("POST", "/admin/v1/backup-restores", Some(&request))?;
            follow(&mut remote, &args.remote, started, 0, None)
        }
        BackupCommand::Restore(restore) => restore_all(&args.target(&restore.target)?, &args.remote, restore),
        BackupCommand::Delete { target, id, confirmation } => {
            repository::delete(&args.target(target)?, &args.remote, id, *confirmation)
        }
        BackupCommand::Remove { target, release_archive, confirmation } => {
            remove(&mut remote()?, target, *release_archive, *confirmation)?;
            args.remote
                .print(&serde_json::json!({}), format!("The server makes no more backups to {target}."))
        }
    }
}

fn remove(
    remote: &mut AdminClient,
    target: &str,
    releases_archive: bool,
    confirmation: ConfirmationArgs,
) -> anyhow::Result<()> {
    let loss = if releases_archive { " Its backups lose the content that only the archive has." } else { "" };
    let id = BackupPlan::id_of(&location(target)?);
    confirmation.ask("remove", || {
        let list: BackupPlanList = remote.get("/admin/v1/backups")?;
        ensure!(list.plans.iter().any(|plan| plan.id == id), "the server does not know the target {target}");
        Ok(format!("This stops all backups to {target}.{loss}"))
    })?;
    remote.delete(&format!("/admin/v1/backups/{id}"), force_query(releases_archive))
}

fn create(remote: &mut AdminClient, options: &RemoteArgs, request: &NewBackup) -> anyhow::Result<()> {
    let (mut plan, mut awaited) = (
        remote.change::<BackupPlanDocument>("POST", "/admin/v1/backups", Some(request))?,
        AwaitedJob::new("backup"),
    );
    let progress = ProgressLine::start("Backing up");
    while plan.requested {
        timer::block_for(POLL);
        let job = awaited
            .look(remote, 0)
            .context("the backup is not complete, but continues while the server runs")?;
        progress.report_share(
            job.done_bytes,
            job.total_bytes,
            &format!("{} read", human::size(job.done_bytes)),
        );
        let list: BackupPlanList = remote.get("/admin/v1/backups")?;
        plan = list
            .plans
            .into_iter()
            .find(|known| known.id == plan.id)
            .context("the server has forgotten this target meanwhile")?;
    }
    let (Some(backup), None) = (&plan.last, &plan.error) else {
        bail!("the backup to {} has failed: {}", plan.target, plan.error.as_deref().unwrap_or_default());
    };
    let mut text = Lines::default();
    text.push(format_args!(
        "The backup {} in {} is complete: {}. It wrote {}.",
        backup.id,
        plan.target,
        contents(backup),
        human::size(backup.written_bytes)
    ));
    archive_note(backup).into_iter().for_each(|note| text.push(note));
    hazard(&plan).iter().for_each(|hazard| text.push(format_args!("Warning: {hazard}.")));
    retention(&plan).iter().for_each(|keep| text.push(format_args!("Only the newest {keep} are kept.")));
    match &plan.locked_until {
        Some(until) => text.push(format_args!("Its files are locked until {until}.")),
        None if plan.target.contains("://") => {
            text.push("Its files have no object lock, or the key lacks s3:GetObjectRetention.")
        }
        None => {}
    }
    plan.next.iter().for_each(|next| text.push(format_args!("The next one is due at {next}.")));
    if plan.target.starts_with('/')
        && Path::new(&plan.target).join("backups").join(&backup.id).try_exists().is_ok_and(|exists| !exists)
    {
        say_aside!(
            "holdall: warning: this command cannot see the backup. The server has another machine, a container or a private /tmp; check that its folder {} is permanent",
            plan.target
        );
    }
    options.print(&plan, text)
}

/// Says why the backups of a plan would be lost together with the deployment.
pub(super) fn hazard(plan: &BackupPlanDocument) -> Option<String> {
    let reason = match plan.hazard? {
        StorageHazard::InMemory => "in memory, so a restart of the machine deletes them",
        StorageHazard::SharedDisk => "on the disk of a volume, and fail with it",
    };
    Some(format!("the backups in {} are {reason}", plan.target))
}

/// Describes the backups that a plan keeps, unless it keeps all.
fn retention(plan: &BackupPlanDocument) -> Option<String> {
    let counts = [plan.keep].into_iter().chain(plan.keep_periods.counts());
    let rules = counts
        .zip(["", " hourly", " daily", " weekly", " monthly"])
        .filter_map(|(count, kind)| Some(format!("{}{kind}", count?)));
    rules.reduce(|all, rule| format!("{all}, {rule}"))
}

fn restore_all(target: &BackupTarget, options: &RemoteArgs, args: &BackupRestoreArgs) -> anyhow::Result<()> {
    let flags = vec![
        ("storage.volumes", args.volumes.clone()),
        ("storage.parity", args.parity.iter().cloned().collect()),
        ("storage.new_deployment", Vec::from_iter(args.new_deployment.then(|| "true".to_owned()))),
    ];
    let loaded = settings::for_storage(options.config.as_ref(), flags)?;
    ensure!(
        loaded.names_storage(),
        "name the new volumes, a configuration file with --config, or one bucket with --bucket"
    );
    let restored = progress::during("Restoring", || {
        server::restore_backup(&loaded.config, target, args.id.as_deref(), args.skip_damaged)
    });
    if restored.as_ref().is_err_and(|error| error.to_string().starts_with("the file ")) {
        say_aside!(
            "holdall: to restore another backup, empty the storage again and use --id. If the name of the file begins with parts/, --skip-damaged restores all other objects"
        );
    }
    let restored = restored.context("the backup was not restored, and no server starts on a part of it")?;
    let (backup, mut text) = (BackupDocument::from(restored.summary), Lines::default());
    text.push(format_args!("Restored the backup {} of {}: {}.", backup.id, backup.time, contents(&backup)));
    restored.notes.iter().cloned().chain(archive_note(&backup)).for_each(|note| text.push(note));
    if backup.objects == 0 && args.id.is_none() {
        text.push("Warning: the newest backup has no objects. `holdall backup list` shows earlier ones; empty the storage again, and select one with --id.");
    }
    text.push("The restored server has no backup schedule and no standby. Start it with `holdall serve`, and the same storage settings.");
    options.print(&serde_json::json!({ "backup": backup, "notes": restored.notes }), text)?;
    let parts = human::count(restored.skipped, "damaged part was", "damaged parts were");
    ensure!(
        restored.skipped == 0,
        "{parts} left out. Their objects are listed by clients, but cannot be read; delete or replace them"
    );
    Ok(())
}

fn contents(backup: &BackupDocument) -> String {
    let (buckets, versions) = (
        human::count(backup.buckets, "bucket", "buckets"),
        human::count(backup.objects, "version", "versions"),
    );
    format!("{buckets} with {versions}, {}", human::size(backup.bytes))
}

fn archive_note(backup: &BackupDocument) -> Option<String> {
    let versions = human::count(backup.archived, "version", "versions");
    (backup.archived > 0)
        .then(|| format!("The content of {versions} is only in the archive, and not in the backup."))
}

/// Formats the targets of a server.
pub(super) fn plan_table(plans: &[BackupPlanDocument]) -> Lines {
    let row = |plan: &BackupPlanDocument| {
        let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
        let state =
            plan.error.clone().unwrap_or_else(|| if plan.requested { "running" } else { "ok" }.to_owned());
        let last = plan.last.as_ref().map(|last| last.time.clone());
        vec![plan.target.clone(), or_dash(plan.every.clone()), or_dash(retention(plan)), or_dash(last), state]
    };
    human::table(
        &["BACKUP TARGET", "EVERY", "KEEP", "LAST", "STATE"],
        &plans.iter().map(row).collect::<Vec<_>>(),
    )
}
