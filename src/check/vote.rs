//! `holdall check --metadata-from`: the majority of the metadata replicas is lost for ever, and a remaining
//! one becomes the only voter. The server rebuilds the others from it.
//!
//! A majority acknowledges each commit, so the remaining replica may lack some. All other replicas are moved
//! aside and never deleted: a server would treat one with more commits as a different history.

use std::path::Path;
use std::path::PathBuf;

use serde::Serialize;

use super::findings::Findings;
use super::open;
use super::open::LockedDeployment;
use super::replicas;
use super::replicas::Replica;
use crate::server::Error;
use crate::server::observe::absolute_path;
use holdall_core::base::VolumeId;
use holdall_core::config::Config;
use holdall_core::sys::disk::Disk as _;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::entropy::Entropy as _;
use holdall_core::sys::entropy::SystemEntropy;
use holdall_core::sys::failpoint::failpoint;
use holdall_engines::volume::Roster;
use holdall_store::store::METADATA;

/// Result of making one replica the only voter.
#[derive(Debug, Clone, Serialize)]
pub struct SoleVoter {
    /// Volume with the chosen replica.
    pub volume: PathBuf,
    /// Its last commit.
    pub commit: u64,
    /// Other readable replicas, with their last commits.
    pub others: Vec<(PathBuf, u64)>,
    /// Volumes that are not present.
    pub absent: Vec<PathBuf>,
    /// Replicas that are moved aside, each with its new path.
    pub moved: Vec<(PathBuf, PathBuf)>,
}

impl SoleVoter {
    /// Returns the replica with the most commits, if it has more than the chosen one.
    pub fn better(&self) -> Option<&(PathBuf, u64)> {
        self.others.iter().filter(|(_, commit)| *commit > self.commit).max_by_key(|(_, commit)| *commit)
    }
}

/// Returns the effects of making the replica on `volume`, a path or an id, the only voter. Changes nothing.
///
/// # Errors
/// A server is running, or there is no readable replica on that volume.
pub fn plan(config: &Config, volume: &str) -> Result<SoleVoter, Error> {
    inspect(config, &open::open(&config.storage.volumes)?, volume).map(|(sole, _)| sole)
}

/// Makes the replica on `volume` the only voter.
///
/// # Errors
/// The same as for [`plan`], or a roster cannot be written.
pub fn run(config: &Config, volume: &str) -> Result<SoleVoter, Error> {
    let mut opened = open::open_for_change(&config.storage.volumes)?;
    let (sole, id) = inspect(config, &opened, volume)?;
    let (votes, present) = (|volume| volume == id, opened.present());
    opened.record_diverged(votes)?;
    for (from, to) in &sole.moved {
        rename(from, to)?;
        failpoint!("check::adopt::after_rename");
    }
    opened.change_roster(votes, |roster| {
        record_recovery(roster, &present);
        set_voters(roster, votes);
    })?;
    Ok(sole)
}

fn inspect(config: &Config, opened: &LockedDeployment, named: &str) -> Result<(SoleVoter, VolumeId), Error> {
    let is_named =
        |root: &Path, id: VolumeId| root == absolute_path(Path::new(named)) || id.to_string() == named;
    let found = opened.volumes.iter().find(|volume| is_named(volume.root(), volume.id()));
    let reason = match opened.removed.contains(&absolute_path(Path::new(named))) {
        true => "was removed or replaced; to use its replica, unmount the volumes that have recorded that",
        false => "is not the path or id of a present volume",
    };
    let volume = found.ok_or_else(|| Error::Other(format!("{named} {reason}")))?;
    let mut findings = Findings::new(usize::MAX);
    let (readable, _) =
        replicas::open(&opened.replicas, opened.deployment, config.memory.cache_bytes(), &mut findings);
    let is_chosen = |replica: &&Replica| replica.path.parent() == Some(volume.root());
    let Some(chosen) = readable.iter().find(is_chosen) else {
        let reasons: Vec<String> =
            findings.into_groups().into_values().flat_map(|group| group.examples).collect();
        let why = if reasons.is_empty() { "it has no directory meta".to_owned() } else { reasons.join("; ") };
        return Err(Error::Other(format!("there is no intact metadata replica on {named}: {why}")));
    };
    let others = readable.iter().filter(|replica| !is_chosen(replica));
    let is_other = |path: &&PathBuf| **path != chosen.path;
    let sole = SoleVoter {
        volume: volume.root().to_owned(),
        commit: chosen.commit.number,
        others: others.map(|replica| (replica.path.clone(), replica.commit.number)).collect(),
        absent: opened.absent.clone(),
        moved: opened.replicas.iter().filter(is_other).map(|path| (path.clone(), lost_path(path))).collect(),
    };
    Ok((sole, volume.id()))
}

/// Starts a new branch of the history, to which all `present` volumes belong.
pub(super) fn record_recovery(roster: &mut Roster, present: &[VolumeId]) {
    let mut random = [0; 8];
    SystemEntropy.fill(&mut random);
    roster.recoveries.push(u64::from_le_bytes(random));
    for member in &mut roster.members {
        member.diverged &= !present.contains(&member.volume);
    }
}

/// Sets which volumes vote on metadata commits. A running server gives other volumes their vote back.
pub(super) fn set_voters(roster: &mut Roster, votes: impl Fn(VolumeId) -> bool) {
    for member in &mut roster.members {
        member.metadata = votes(member.volume);
    }
}

/// Returns an unused path beside a replica that is moved aside.
pub(super) fn lost_path(replica: &Path) -> PathBuf {
    let name = |number: u32| replica.with_file_name(format!("{METADATA}.lost-{number}"));
    let is_free =
        |path: &PathBuf| RealDisk.list(path).is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound);
    (1..).map(name).find(is_free).unwrap_or_else(|| name(0))
}

pub(super) fn rename(from: &Path, to: &Path) -> Result<(), Error> {
    let above = from.parent().unwrap_or(Path::new("."));
    let renamed = RealDisk.rename(from, to).and_then(|()| RealDisk.sync_dir(above));
    renamed.map_err(|error| Error::Directory { path: from.to_owned(), error })
}
