//! `holdall volume`: shows the volumes of a running server, and adds, labels, drains, replaces and removes them.

mod list;
mod obstacle;
mod wait;

use std::path::Path;

use anyhow::Context as _;
use anyhow::bail;
use clap::ArgGroup;
use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::input_output::force_query;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use crate::cli::terminal::say;
use crate::cli::terminal::say_aside;
use holdall_front::api::admin::labels::LabelChange;
use holdall_front::api::admin::labels::LabelledVolume;
use holdall_front::api::admin::labels::LabelledVolumes;
use holdall_front::api::admin::labels::VolumeAddition;
use holdall_front::api::admin::wire::Place;
use holdall_front::api::admin::wire::Volume;
use holdall_front::api::admin::wire::Volumes;

use obstacle::RepairObstacle;

/// Manage the volumes of a running server
#[derive(Debug, Args)]
pub(super) struct VolumeArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List all volumes
    #[command(after_help = "Examples:\n  holdall volume list\n  holdall volume list --json")]
    List,
    /// Add an empty or new directory as a volume, or a removed volume with its files
    #[command(after_help = "\
The server uses it for new parts at once, and moves about 1/N of the existing parts to it.
Relative paths start at the current directory of this command, so it must run on the server's
machine.

Examples:
  holdall volume add /mnt/disk5
  holdall volume add /mnt/ssd1 --role metadata --class ssd
  holdall volume add /mnt/disk5 --no-wait")]
    Add {
        /// Path of the directory on the server's machine
        path: String,
        #[command(flatten)]
        label: LabelArgs,
        /// Add a removed volume that missed a recovery of the metadata; the objects that only it has are deleted
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
        #[command(flatten)]
        waiting: WaitArgs,
    },
    /// Change the role or the class of volumes
    #[command(group = ArgGroup::new("change").args(["role", "class"]).required(true).multiple(true))]
    #[command(after_help = "\
An option that you leave out keeps its value. The server moves metadata replicas and part files
to follow a new role. Stored data follows new classes after `holdall job start recode`.

Examples:
  holdall volume set /mnt/ssd{1..3} --class ssd
  holdall volume set /mnt/disk{1..6} --role data --class hdd")]
    Set {
        /// Paths of the volumes, or the beginnings of their ids
        #[arg(value_name = "ID", required = true)]
        volumes: Vec<String>,
        #[command(flatten)]
        label: LabelArgs,
    },
    /// Move all data from a volume to the others, so that it can be removed
    #[command(after_help = "\
The protection of the data stays the same during the drain. The server continues if you interrupt
this command; undrain cancels the drain. The command fails if so few volumes would remain that each part
had fewer copies than now, or if the data would not fit: add a volume first, or replace this one.

Examples:
  holdall volume drain /mnt/disk2 && holdall volume remove /mnt/disk2
  holdall volume drain 3f2a --no-wait
  holdall volume drain 3f2a --force      # fewer copies of each part from now on")]
    Drain {
        #[command(flatten)]
        selector: VolumeSelector,
        /// Accept fewer copies of each part if too few volumes remain, or too little free space
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        waiting: WaitArgs,
    },
    /// Cancel the drain of a volume
    #[command(after_help = "Examples:\n  holdall volume undrain /mnt/disk2")]
    Undrain {
        #[command(flatten)]
        selector: VolumeSelector,
    },
    /// Remove a drained volume
    #[command(after_help = "\
The command fails while the volume has data that is missing on the others: drain it first.
Without --force, the metadata and the secrets on the volume are deleted.

Examples:
  holdall volume remove /mnt/disk2
  holdall volume remove 3f2a --force     # its disk is permanently lost")]
    Remove {
        #[command(flatten)]
        selector: VolumeSelector,
        /// Give up a volume that is unavailable or still draining; data that exists only there is lost
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Replace a failed volume with a new disk
    #[command(after_help = "\
The directory must be empty or new. It can be the path of the failed volume, with a new disk
mounted there. The server creates its copies and shards again from the other volumes.
If the repair waits for other failed volumes, the command names them and exits.

Examples:
  holdall volume replace /mnt/disk2 /mnt/disk2
  holdall volume replace 3f2a /mnt/disk6")]
    Replace {
        #[command(flatten)]
        selector: VolumeSelector,
        /// Path of the new directory on the server's machine
        path: String,
        /// Replace an unreachable volume although objects cannot be read without it; they are lost
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
        #[command(flatten)]
        waiting: WaitArgs,
    },
}

#[derive(Debug, Args)]
struct VolumeSelector {
    /// Path of the volume, or the beginning of its id
    #[arg(value_name = "ID")]
    volume: String,
}

#[derive(Debug, Args)]
struct LabelArgs {
    /// Content of the volume: part files (data), a metadata replica, or both, which is the default of a new volume
    #[arg(long, value_parser = ["both", "data", "metadata"])]
    role: Option<String>,
    /// Kind of the disk; hdd volumes take the objects of storage.hdd_classes
    #[arg(long, value_parser = ["ssd", "hdd", "none"])]
    class: Option<String>,
}

#[derive(Debug, Clone, Copy, Args)]
struct WaitArgs {
    /// Return at once instead of waiting with a progress bar
    #[arg(long)]
    no_wait: bool,
}

/// Runs `holdall volume`.
///
/// # Errors
/// The server cannot be reached, or it rejects the request.
pub(super) fn run(args: &VolumeArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let is_json = args.remote.json;
    let done = |labelled: &LabelledVolume, what: &str| {
        let Volume { id, path, .. } = &labelled.volume;
        args.remote.print(labelled, format!("The volume {} ({path}) {what}.", short(id)))
    };
    match &args.command {
        Command::List => {
            let volumes: LabelledVolumes = remote.get("/admin/v1/volumes")?;
            args.remote.print(&volumes, list::table_with_labels(&volumes.volumes))
        }
        Command::Set { volumes, label } => {
            let volumes = set_labels(&mut remote, volumes, label)?;
            args.remote.print(&volumes, list::table_with_labels(&volumes.volumes))
        }
        Command::Add { path, label, force, confirmation, waiting } => {
            let place = VolumeAddition {
                path: absolute(path)?,
                role: label.role.clone(),
                class: label.class.clone(),
                force: *force,
            };
            if *force || confirmation.dry_run {
                confirmation.ask("add", || Ok(addition_warning(&place)))?;
            }
            let volume = remote.change("POST", "/admin/v1/volumes", Some(&place))?;
            let (volume, _) = finish(&mut remote, volume, *waiting, is_json)?;
            done(&volume, "was added to the deployment")
        }
        Command::Drain { selector, force, waiting } => {
            let id = find(&mut remote, &selector.volume)?.id;
            let path = format!("/admin/v1/volumes/{id}/drain?{}", force_query(*force));
            let volume = remote.change("POST", &path, NOTHING)?;
            let (labelled, _) = finish(&mut remote, volume, *waiting, is_json)?;
            if labelled.volume.state == "active" {
                bail!("the drain was cancelled, and the volume is in use again");
            }
            let is_done = labelled.volume.progress.as_ref().is_some_and(|progress| progress.done);
            done(&labelled, drained(&labelled.volume.health, is_done))
        }
        Command::Undrain { selector } => {
            let id = find(&mut remote, &selector.volume)?.id;
            let volume = remote.change("POST", &format!("/admin/v1/volumes/{id}/undrain"), NOTHING)?;
            done(&volume, "is no longer being drained")
        }
        Command::Remove { selector, force, confirmation } => {
            let old = find(&mut remote, &selector.volume)?;
            confirmation.ask("remove", || Ok(warning("removes", &old, *force)))?;
            let path = format!("/admin/v1/volumes/{}", old.id);
            let volume = remote.get(&path)?;
            remote.delete(&path, force_query(*force))?;
            done(&volume, "was removed from the deployment; delete its path from storage.volumes")
        }
        Command::Replace { selector, path, force, confirmation, waiting } => {
            let place = Place { path: absolute(path)? };
            let old = find(&mut remote, &selector.volume)?;
            confirmation.ask("replace", || Ok(warning("replaces", &old, *force)))?;
            let old = old.id;
            remote.set_timeout(LISTING_TIMEOUT);
            let target = format!("/admin/v1/volumes/{old}/replace?{}", force_query(*force));
            let new = remote.change("POST", &target, Some(&place))?;
            let (new, obstacle) = finish(&mut remote, new, *waiting, is_json)?;
            done(&new, "has replaced the old volume")?;
            let Volumes { volumes } = remote.get("/admin/v1/volumes")?;
            volumes.iter().filter(|volume| volume.id == old && !is_json).for_each(report_drain);
            obstacle.map_or(Ok(()), |obstacle| report_obstacle(&obstacle, &new.volume))
        }
    }
}

/// Says that the command does `action` to a volume.
fn warning(action: &str, Volume { id, path, health, state, .. }: &Volume, force: bool) -> String {
    let loss = if force { " Data that exists only there is lost." } else { "" };
    format!("This {action} the volume {} ({path}; {health}, {state}).{loss}", short(id))
}

/// Says what an addition does.
fn addition_warning(VolumeAddition { path, force, .. }: &VolumeAddition) -> String {
    let loss = if *force { " Objects that only this disk knows are deleted." } else { "" };
    format!("This adds the volume {path}, if the server accepts it.{loss}")
}

/// Says what to do with a replaced volume that still works.
fn report_drain(Volume { id, path, .. }: &Volume) {
    say!(
        "The old volume ({path}) is being drained. Keep its disk until it is empty: `holdall volume drain {0}` \
         waits for that. Then remove it with `holdall volume remove {0}`.",
        short(id)
    );
}

/// Maximum time for the reply to a replacement, before which the server lists the directories of all volumes.
const LISTING_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(6 * 3600);

/// Says what is left to do after a replacement. Unreadable data, a missing replica and a failed `new` volume are errors, so that a script gives up no
/// further volume.
fn report_obstacle(obstacle: &RepairObstacle, new: &Volume) -> anyhow::Result<()> {
    if !matches!(obstacle, RepairObstacle::Unavailable(paths) if !paths.contains(&new.path)) {
        bail!("the repair is not complete: {obstacle}");
    }
    say_aside!("The repair is not complete: {obstacle}.");
    Ok(())
}

/// Changes the labels of the volumes with these paths or ids, and returns all volumes.
fn set_labels(
    remote: &mut AdminClient,
    texts: &[String],
    label: &LabelArgs,
) -> anyhow::Result<LabelledVolumes> {
    let Volumes { volumes } = remote.get("/admin/v1/volumes")?;
    let ids = texts.iter().map(|text| select_volume(volumes.clone(), text).map(|volume| volume.id));
    let change = LabelChange {
        volumes: ids.collect::<anyhow::Result<_>>()?,
        role: label.role.clone(),
        class: label.class.clone(),
    };
    remote.change("POST", "/admin/v1/volume-labels", Some(&change))
}

/// Describes the state of a drain. The server cannot check that an unavailable volume is empty, so it can
/// only be removed with force.
fn drained(health: &str, is_done: bool) -> &'static str {
    match (matches!(health, "healthy" | "suspect"), is_done) {
        (true, true) => "is drained and can be removed",
        (true, false) => "is being drained",
        (false, _) => {
            "gets no new data, but it is unavailable, so it may have data that exists only there. Mount it, or give it up with \
             `holdall volume remove --force`"
        }
    }
}

fn finish(
    remote: &mut AdminClient,
    volume: LabelledVolume,
    waiting: WaitArgs,
    is_json: bool,
) -> anyhow::Result<(LabelledVolume, Option<RepairObstacle>)> {
    if waiting.no_wait { Ok((volume, None)) } else { wait::until_done(remote, volume, is_json) }
}

fn find(remote: &mut AdminClient, text: &str) -> anyhow::Result<Volume> {
    let Volumes { volumes } = remote.get("/admin/v1/volumes")?;
    select_volume(volumes, text)
}

/// Finds a volume by its path or by the beginning of its id.
fn select_volume(volumes: Vec<Volume>, text: &str) -> anyhow::Result<Volume> {
    let path = absolute(text)?;
    let is_path = |volume: &Volume| volume.path == text || volume.path == path;
    let prefix = text.to_ascii_lowercase();
    let by_path = volumes.iter().any(is_path);
    let is_named = |volume: &Volume| match by_path {
        true => is_path(volume),
        false => !prefix.is_empty() && volume.id.starts_with(&prefix),
    };
    let mut named = volumes.into_iter().filter(is_named);
    match (named.next(), named.next()) {
        (Some(volume), None) => Ok(volume),
        (Some(one), Some(other)) => bail!(
            "{text} matches the volumes {} ({}) and {} ({}); use more characters of the id",
            one.id,
            one.path,
            other.id,
            other.path
        ),
        (None, _) => {
            bail!(
                "no volume has the path {text} or an id with this beginning; `holdall volume list` shows all"
            )
        }
    }
}

/// Returns the absolute path, which the server needs.
fn absolute(path: &str) -> anyhow::Result<String> {
    let given = if path.len() > 1 { path.trim_end_matches('/') } else { path };
    let path =
        std::path::absolute(Path::new(given)).with_context(|| format!("{path:?} is not a valid path"))?;
    path.into_os_string().into_string().map_err(|path| anyhow::anyhow!("{} is not UTF-8", path.display()))
}

/// Returns the first 12 characters of an id, which is enough for people.
pub(super) fn short(id: &str) -> &str {
    id.get(..12).unwrap_or(id)
}

pub(super) use list::table as table_of;

#[cfg(test)]
#[path = "volume_tests.rs"]
mod tests;
