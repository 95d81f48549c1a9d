//! Creates a deployment on new volumes, and writes the rosters of a deployment of the first release.
//!
//! Every step may be interrupted; the next start continues. [`super::plan`] describes how.

use std::sync::Arc;

use super::Error;
use super::observe::absolute_path;
use super::plan::DirectoryState;
use super::plan::NewDeployment;
use super::plan::ObservedDirectory;
use super::plan_error::PlanError;
use super::roster;
use super::volumes::Locks;
use super::volumes::OpenedDeployment;
use super::volumes::StartContext;
use holdall_core::base::DeploymentId;
use holdall_core::base::VolumeId;
use holdall_engines::volume::Roster;
use holdall_engines::volume::RosterMember;
use holdall_engines::volume::Volume;
use holdall_engines::volume::VolumeIdentity;

/// Creates a deployment, or continues an interrupted creation.
pub(super) fn create(
    start: &StartContext<'_>,
    observed: &[ObservedDirectory],
    plan: &NewDeployment,
    mut locks: Locks,
) -> Result<OpenedDeployment, Error> {
    let mut members = Vec::new();
    for directory in observed.iter().filter(|directory| directory.is_given) {
        members.push(member(start, directory)?);
    }
    for number in &plan.voters {
        members[*number].metadata = true;
    }
    let deployment = plan.deployment.unwrap_or_else(|| DeploymentId::from_bytes(start.random()));
    let mut new_roster = Roster::forming(deployment, members);
    let voters = || plan.voters.iter().map(|number| &observed[*number].path);
    if observed.iter().any(|directory| directory.is_given && directory.has_metadata) {
        let meta = start.open_metadata(&new_roster, voters())?;
        if let Some(deployment) = meta.deployment()? {
            new_roster.deployment = deployment;
        }
        if let Some(unformatted) = plan.format.first()
            && roster::is_marked(&meta)?
        {
            return Err(PlanError::MissingIdentity { path: observed[*unformatted].path.clone() }.into());
        }
    }
    for number in &plan.format {
        let path = &observed[*number].path;
        Volume::prepare_directory(start.disk.as_ref(), path, &new_roster)?;
        let identity = VolumeIdentity {
            volume_id: new_roster.members[*number].volume,
            deployment_id: new_roster.deployment,
            created: start.machine.clock.now(),
        };
        Volume::format(Arc::clone(start.disk), path, identity)?;
    }
    let others = (0..new_roster.members.len()).filter(|number| !plan.voters.contains(number));
    let order: Vec<usize> = plan.voters.iter().copied().chain(others).collect();
    let mut volumes = Vec::new();
    for number in order {
        volumes.push(locks.open(start.disk, &observed[number].path)?);
    }
    let meta = start.open_metadata(&new_roster, voters())?;
    roster::mark(&meta)?;
    // An early stop must not leave a replica empty. The status names one that has stalled.
    meta.wait_for_replicas();
    let formed = Roster { revision: 1, ..new_roster };
    for volume in &volumes {
        volume.store_roster(&formed)?;
    }
    let disk = Arc::clone(start.disk);
    Ok(OpenedDeployment {
        roster: formed,
        volumes,
        absent: Vec::new(),
        meta: Arc::new(meta),
        is_new: true,
        disk,
    })
}

/// Writes the roster of a deployment of the first release. It contains the given volumes and those of the
/// last start.
pub(super) fn adopt(
    start: &StartContext<'_>,
    observed: &[ObservedDirectory],
    metadata: usize,
) -> Result<(), Error> {
    let mut members = Vec::new();
    for directory in observed.iter().filter(|directory| directory.state.is_volume()) {
        let mut member = member(start, directory)?;
        member.metadata = directory.path == observed[metadata].path;
        members.push(member);
    }
    let DirectoryState::Formatted { deployment, .. } = observed[metadata].state else {
        return Err(PlanError::NoMetadata.into());
    };
    let mut adopted = Roster { revision: 1, ..Roster::forming(deployment, members) };
    let path = &observed[metadata].path;
    let last_volumes = roster::read_first_release(start.disk.as_ref(), path)?
        .ok_or_else(|| PlanError::NoRoster { path: path.clone() })?;
    let largest = adopted.members.iter().map(|member| member.capacity_bytes).max().unwrap_or(0);
    for (volume, path) in last_volumes {
        if adopted.member(volume).is_none() {
            // The real size is written when the absent volume comes back.
            let now = start.machine.clock.now();
            adopted.members.push(RosterMember::new(volume, absolute_path(&path), largest, now));
        }
    }
    for directory in observed.iter().filter(|directory| directory.state.is_volume()) {
        Volume::open(Arc::clone(start.disk), &directory.path)?.store_roster(&adopted)?;
    }
    tracing::info!(volumes = adopted.members.len(), "wrote the rosters of a deployment of the first release");
    Ok(())
}

/// Creates the roster entry of a volume. Volumes without an id get a new one.
fn member(start: &StartContext<'_>, directory: &ObservedDirectory) -> Result<RosterMember, Error> {
    let id = match directory.state {
        DirectoryState::Formatted { volume, .. } => volume,
        _ => VolumeId::from_bytes(start.random()),
    };
    let failed = |error| Error::Directory { path: directory.path.clone(), error };
    let space = start.disk.space(&directory.path).map_err(failed)?;
    Ok(RosterMember::new(id, directory.path.clone(), space.total_bytes, start.machine.clock.now()))
}

impl StartContext<'_> {
    fn random(&self) -> [u8; 16] {
        let mut random = [0; 16];
        self.machine.entropy.fill(&mut random);
        random
    }
}

#[cfg(test)]
#[path = "new_deployment_tests.rs"]
mod tests;
