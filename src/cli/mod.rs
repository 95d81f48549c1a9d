//! The command line: one file or folder per subcommand.
//!
//! Invariants: `exit_codes` declares all exit codes, and `grammar_tests` the verbs and options that commands share.
//! Spellings of a release stay valid, but are hidden from `--help`.
//! All output passes `terminal`, which escapes control characters.
//! An error is a single paragraph on standard error with the failed operation and all its causes.
//!
//! `main` calls [`main`]. This module can import every other module, and no module imports it.

mod account;
mod address_file;
mod adopt;
mod apply;
mod backup;
pub mod bench;
mod bucket;
mod check;
mod children;
mod config_file;
mod confirmation;
mod database;
mod deployment_key;
mod doctor;
mod engines;
mod event_target;
mod exit_codes;
mod export;
mod help;
mod human;
mod import;
mod input_output;
mod job;
mod key;
mod lost_database;
mod manual;
mod metadata;
mod migrate;
mod minio_server;
mod policy;
mod progress;
mod refused_events;
mod remote;
mod replication;
mod restore;
mod secret;
mod serve;
mod settings;
mod site;
mod stall;
mod status;
mod temporary;
mod terminal;
mod trace;
mod trash;
mod user;
mod volume;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::CommandFactory as _;
use clap::FromArgMatches as _;
use clap::Parser;
use clap::Subcommand;

use holdall_core::sys::allocator;
use holdall_core::sys::os;

/// S3-compatible object storage: durable when acknowledged, every byte checked when read.
#[derive(Parser)]
#[command(name = "holdall", version, max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Start the server
    Serve(serve::ServeCommand),
    /// Start the server with the options and defaults of `minio server`
    Server(minio_server::MinioServerArgs),
    /// Check the health and redundancy of a running server
    Status(status::StatusArgs),
    /// Show the requests of a running server as they complete
    Trace(trace::TraceArgs),
    /// Show and change the volumes of a running server
    Volume(volume::VolumeArgs),
    /// Show and control the background jobs of a running server
    Job(job::JobArgs),
    /// List buckets, set quotas, compression and the trash, and preview lifecycle rules
    Bucket(bucket::BucketArgs),
    /// List, restore or delete the objects and buckets in the trash
    Trash(trash::TrashArgs),
    /// Restore a bucket to an earlier time, from its trash and its versions
    Restore(restore::RestoreArgs),
    /// Back up a running deployment to a folder or a bucket, and restore it
    Backup(backup::BackupArgs),
    /// Keep a standby in sync with this deployment, and fail over to it
    Site(site::SiteArgs),
    /// Release the jobs that are held after a restore, an old snapshot or a clock jump
    Adopt(adopt::AdoptionArgs),
    /// Manage accounts: tenants with their own users and buckets
    Account(account::AccountArgs),
    /// Manage users
    User(user::UserArgs),
    /// Create or update identities, buckets and event targets from a file
    Apply(apply::ApplyArgs),
    /// Write identities and bucket settings in the form that `holdall apply` reads
    Export(export::ExportArgs),
    /// Manage access keys
    Key(key::KeyArgs),
    /// Manage the targets of event notifications
    EventTarget(event_target::EventTargetArgs),
    /// Copy buckets to other S3 servers, and compare the copies
    Replication(replication::ReplicationArgs),
    /// Move the data of MinIO or another S3 server here
    Import(import::ImportArgs),
    /// Move the data of a running server to engines that several servers can share
    Migrate(migrate::MigrateArgs),
    /// List the servers in shared mode, adopt restored engines, or hold deletions
    Engines(engines::EnginesArgs),
    /// Spread the buckets of shared engines over several databases
    Database(database::DatabaseArgs),
    /// Check the data of a stopped server or of shared engines
    Check(check::CheckArgs),
    /// Recover a stopped deployment that has lost its metadata replicas
    Metadata(metadata::MetadataArgs),
    /// Rotate or give up the key that encrypts stored secrets and objects
    DeploymentKey(deployment_key::DeploymentKeyArgs),
    /// Check a configuration file, or show the settings in force
    Config(config_file::ConfigArgs),
    /// Diagnose this machine, its settings and its server, and suggest corrections
    Doctor(doctor::DoctorArgs),
    /// Test whether policies allow a request, and show the deciding statement
    Policy(policy::PolicyArgs),
    /// Measure the performance of an S3 server
    Bench(bench::BenchArgs),
    /// Write the man pages and the completions for bash, zsh and fish
    #[command(hide = true)]
    Manual(manual::ManualArgs),
    /// Run one query over a Parquet file for a server
    #[cfg(feature = "select")]
    #[command(hide = true, name = holdall_content::select::child::SUBCOMMAND)]
    SelectChild,
    /// Make one thumbnail for a server
    #[command(hide = true, name = holdall_content::thumbnail::child::SUBCOMMAND)]
    ThumbnailChild,
}

/// Runs the command of this process.
pub fn main() -> ExitCode {
    allocator::share_one_arena();
    // For a temporary server, a small start matters more than speed. Parsing the arguments would already fill four huge pages.
    if std::env::args_os().any(|argument| argument == "--temporary") {
        os::avoid_huge_pages();
    }
    // This ends the process after `--help`, and with exit code 2 if the arguments are not valid.
    let cli = parse(std::env::args_os().collect()).unwrap_or_else(|error| error.exit());
    let outcome = match cli.command {
        Command::Serve(args) => serve::run(&args),
        Command::Server(args) => minio_server::run(&args),
        Command::Status(args) => return status::run(&args),
        Command::Trace(args) => trace::run(&args),
        Command::Volume(args) => volume::run(&args),
        Command::Job(args) => job::run(&args),
        Command::Bucket(args) => bucket::run(&args),
        Command::Trash(args) => trash::run(&args),
        Command::Restore(args) => restore::run(&args),
        Command::Backup(args) => backup::run(&args),
        Command::Site(args) => site::run(&args),
        Command::Adopt(args) => adopt::run(&args),
        Command::Export(args) => export::run(&args),
        Command::Account(args) => account::run(&args),
        Command::User(args) => user::run(&args),
        Command::Apply(args) => apply::run(&args),
        Command::Key(args) => key::run(&args),
        Command::EventTarget(args) => event_target::run(&args),
        Command::Replication(args) => replication::run(&args),
        Command::Import(args) => import::run(args),
        Command::Migrate(args) => migrate::run(&args),
        Command::Engines(args) => engines::run(&args),
        Command::Database(args) => database::run(&args),
        Command::DeploymentKey(args) => deployment_key::run(&args),
        Command::Check(args) => return check::run(&args),
        Command::Metadata(args) => metadata::run(&args),
        Command::Config(args) => return config_file::run(&args),
        Command::Doctor(args) => return doctor::run(&args),
        Command::Policy(args) => return policy::run(&args),
        Command::Bench(args) => bench::run(args),
        Command::Manual(args) => manual::run(&args, command()),
        #[cfg(feature = "select")]
        Command::SelectChild => children::select(),
        Command::ThumbnailChild => children::thumbnail(),
    };
    exit_codes::of(outcome)
}

/// Returns the tree of all commands.
fn command() -> clap::Command {
    help::completed(Cli::command())
}

fn parse(arguments: Vec<OsString>) -> Result<Cli, clap::Error> {
    let arguments = minio_server::with_command_first(arguments);
    let mut command = restore::with_any_bucket_name(command(), &arguments);
    let matches = command.try_get_matches_from_mut(arguments)?;
    Cli::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

#[cfg(test)]
mod grammar_tests;
#[cfg(test)]
mod reference_tests;
#[cfg(test)]
mod spelling_tests;
