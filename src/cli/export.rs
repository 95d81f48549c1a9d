//! `holdall export`: writes the identities and the settings of buckets as a setup file.

use std::path::Path;
use std::path::PathBuf;

use anyhow::Context as _;
use anyhow::ensure;
use clap::Args;
use zeroize::Zeroizing;

use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use crate::cli::terminal::say_aside;
use holdall_core::sys::disk::Disk as _;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::disk::create_private_file;
use holdall_core::sys::machine;
use holdall_service::iam::export::ExportedSetup;

/// Names of the setup file, and of the folder with the secrets beside it.
const SETUP: &str = "setup.toml";
const SECRETS: &str = "secrets";

/// Write accounts, users, roles, policies, keys and bucket settings in the form that `holdall apply` reads
#[derive(Debug, Args)]
#[command(after_help = "\
With a folder, the secrets of keys, passwords and event targets are written to files next to the setup file. Without one, the setup
goes to standard output and has no secrets. The command names all that it leaves out.

Examples:
  holdall export > setup.toml
  holdall export saved && holdall apply saved/setup.toml --admin-address other:9001")]
pub(super) struct ExportArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    /// New folder for setup.toml and the secrets
    #[arg(help_heading = None)]
    folder: Option<PathBuf>,
}

/// Runs `holdall export`.
pub(super) fn run(args: &ExportArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let Some(folder) = &args.folder else {
        let export: ExportedSetup = remote.get("/admin/v1/setup")?;
        left_out(&export).iter().for_each(|line| say_aside!("holdall: {line}"));
        return args.remote.print(&export, Lines::of_own_text(&export.setup.clone().write(SECRETS)?.0));
    };
    let left_out = into_folder(&mut remote, folder)?;
    left_out.iter().for_each(|line| say_aside!("holdall: {line}"));
    let text = format!("Wrote {}. The folder contains secrets.", folder.join(SETUP).display());
    args.remote.print(&serde_json::json!({ "file": folder.join(SETUP), "left_out": left_out }), text)
}

/// Writes the setup of a server with its secrets to a new folder. The setup file comes last. Returns what it lacks.
pub(super) fn into_folder(remote: &mut AdminClient, folder: &Path) -> anyhow::Result<Vec<String>> {
    let is_new = RealDisk.list(folder).map_or(true, |names| names.is_empty());
    ensure!(is_new, "{} is not empty; name a new folder", folder.display());
    let export: ExportedSetup = remote.get("/admin/v1/setup?secrets=true")?;
    let left_out = left_out(&export);
    let (text, secrets) = export.setup.write(SECRETS)?;
    machine::keep_files_private();
    RealDisk
        .create_dirs(&folder.join(SECRETS))
        .with_context(|| format!("cannot create {}", folder.display()))?;
    let comments: String = left_out.iter().map(|line| format!("# {line}\n")).collect();
    for (path, content) in secrets.into_iter().chain([(SETUP.into(), Zeroizing::new(comments + &text))]) {
        let path = folder.join(path);
        create_private_file(&path, content.as_bytes())
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(left_out)
}

fn left_out(export: &ExportedSetup) -> Vec<String> {
    export.left_out.iter().map(|(what, count)| format!("not exported ({count}): {what}")).collect()
}
