//! `holdall apply`: creates and updates accounts, users, policies, keys, buckets and event targets from a setup file.

use std::path::PathBuf;

use clap::Args;

use super::human;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal::say;
use super::terminal::say_aside;
use holdall_core::config::setup_file::SetupFile;
use holdall_front::api::admin::identity::wire::Applied;
use holdall_service::ops::setup::is_refusal;

/// Create or update accounts, policies, groups, users, keys, buckets and event targets from a file
#[derive(Debug, Args)]
#[command(after_help = "\
Missing resources are created, and different ones are updated. Everything else stays unchanged.
You can apply a file again at any time. With HOLDALL_SETUP_FILE, the server applies it at every
start. docs/reference/setup-file.md describes the format.

Examples:
  holdall apply team.toml")]
pub(super) struct ApplyArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    /// Setup file in TOML
    file: PathBuf,
}

/// Runs `holdall apply`.
///
/// # Errors
/// The file is not valid, the server cannot be reached, or it rejects a change. Changes that were already
/// made stay.
pub(super) fn run(args: &ApplyArgs) -> anyhow::Result<()> {
    let setup = SetupFile::read(&args.file)?;
    setup.warnings.iter().for_each(|warning| say_aside!("holdall: {warning}"));
    let mut remote = AdminClient::new(&args.remote)?;
    let (mut all, mut failed) = (Vec::new(), 0);
    for piece in setup.pieces() {
        let changes = match remote.change("POST", "/admin/v1/setup", Some(&piece)) {
            Ok(Applied { changes }) => changes,
            // Nothing needs the settings of a bucket, so the other buckets still get theirs.
            Err(error) if piece.buckets.iter().any(|bucket| !bucket.settings.is_empty()) => {
                say_aside!("holdall: {error:#}");
                failed += 1;
                continue;
            }
            Err(error) => return Err(error),
        };
        if !args.remote.json {
            changes.iter().for_each(|change| say!("{change}"));
        }
        all.extend(changes);
    }
    anyhow::ensure!(
        failed == 0,
        "settings of {} were refused; all else was applied",
        human::count(failed, "bucket", "buckets")
    );
    let refused = all.iter().filter(|change| is_refusal(change)).count();
    let summary = match all.len() - refused {
        0 if refused == 0 => "No changes: everything already matches the file".to_owned(),
        changes => human::count(changes as u64, "change", "changes"),
    };
    args.remote.print(&Applied { changes: all }, format!("{summary}."))?;
    let entries = human::count(refused as u64, "entry", "entries");
    anyhow::ensure!(refused == 0, "the server refused {entries} of the file; all else was applied");
    Ok(())
}
