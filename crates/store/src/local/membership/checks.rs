//! Checks before a volume is added, drained, replaced or removed.

use std::io;
use std::path::Path;
use std::sync::Arc;

use super::Membership;
use super::MembershipError;
use crate::base::VolumeId;
use crate::local::VolumeMap;
use crate::meta::Role;
use crate::sys::disk::danger_inside;
use crate::sys::disk::minio_data_around;
use crate::sys::disk::unmounted_disk;
use crate::sys::machine;
use crate::volume::Roster;
use crate::volume::Volume;
use crate::volume::VolumeErrorKind;
use crate::volume::is_foreign;

impl Membership {
    /// Checks that a new volume does not overlap with another one: its path must not be the path of a volume,
    /// nor be above or below one. It may be the path of `replaced`.
    pub(super) fn check_path(
        &self,
        members: &VolumeMap,
        path: &Path,
        replaced: Option<VolumeId>,
    ) -> Result<(), MembershipError> {
        for slot in members.slots() {
            let other = slot.path();
            let reason = match other == path {
                true if replaced == Some(slot.id()) => continue,
                true => format!(
                    "the volume {} is there, or belongs there; to put a new disk in its place, use `holdall volume replace`",
                    slot.id()
                ),
                false if path.starts_with(other) => format!("it lies within the volume {}", other.display()),
                false if other.starts_with(path) => format!("the volume {} lies within it", other.display()),
                false => continue,
            };
            return Err(MembershipError::Path { path: path.to_owned(), reason });
        }
        Ok(())
    }

    /// Checks that a directory contains no files of other programs, and no data of Holdall that may be
    /// needed. Returns `true` if it is an empty volume that was formatted for this deployment, but never
    /// added.
    pub(super) fn check_contents(&self, members: &VolumeMap, path: &Path) -> Result<bool, MembershipError> {
        let refused = |reason: String| MembershipError::Path { path: path.to_owned(), reason };
        if let Some(minio) = minio_data_around(path) {
            return Err(refused(format!("it {}", danger_inside(&minio))));
        }
        if let Some(problem) = Volume::pool_problem(self.disk.as_ref(), path).or_else(|| unmounted_disk(path))
        {
            return Err(refused(problem));
        }
        let names = match self.disk.list(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
            listed => listed.map_err(|error| refused(error.to_string()))?,
        };
        match Volume::open(Arc::clone(&self.disk), path) {
            Ok(volume) => {
                let has_parts = volume.list(None, 1).map_or(true, |parts| !parts.is_empty());
                let id = volume.id();
                Err(refused(match members.roster().member(id) {
                    Some(member) if member.belongs() => {
                        format!(
                            "it is the volume {id} already, which belongs at {}; mount it there",
                            member.path.display()
                        )
                    }
                    Some(_) if members.slots().iter().any(|slot| slot.path() == path) => format!(
                        "it is the removed volume {id}, and another volume belongs at this path. Mount it at a free path, where \
                         `holdall volume add` brings it back with its files"
                    ),
                    Some(_) => format!(
                        "it is the removed volume {id}; `holdall volume add` brings it back with its files"
                    ),
                    None if volume.deployment() == members.roster().deployment && !has_parts => {
                        return Ok(true);
                    }
                    None => format!(
                        "it is the volume {id} already; empty the directory if its data is no longer needed"
                    ),
                }))
            }
            Err(error) if !matches!(error.kind(), VolumeErrorKind::Missing) => {
                Err(refused(error.to_string()))
            }
            Err(_) => match names.iter().find(|name| is_foreign(name) || *name == super::METADATA) {
                Some(entry) => Err(refused(format!("it holds {entry:?}; give an empty or new directory"))),
                None if has_parts(self, path).map_err(|error| refused(error.to_string()))? => {
                    Err(refused("it holds parts, but its identity file is gone; empty it first".to_owned()))
                }
                None => Ok(false),
            },
        }
    }

    /// Logs a warning for each volume on the same file system, because copies there are lost together.
    pub(super) fn warn_about_shared_disk(&self, members: &VolumeMap, path: &Path) {
        let Ok(system) = machine::file_system_of(path) else { return };
        let others = members.slots().iter().filter(|slot| slot.volume().is_some());
        for slot in
            others.filter(|slot| machine::file_system_of(slot.path()).is_ok_and(|other| other == system))
        {
            tracing::warn!(
                path = %path.display(), other = %slot.path().display(),
                "both are on the same file system: their copies are lost together"
            );
        }
    }

    /// Checks that enough active volumes are left for the number of copies that the operator chose. At least
    /// one must be left.
    pub(super) fn check_enough_left(&self, roster: &Roster) -> Result<(), MembershipError> {
        let active = roster.data_volumes().count();
        let replicas = if self.is_fixed { self.parts.members().rules().replicas_max } else { 1 };
        match active >= replicas {
            true => Ok(()),
            false => Err(MembershipError::TooFewLeft { active, replicas }),
        }
    }

    /// Checks that each blob keeps its number of copies. If this number follows the number of volumes, one
    /// volume less can reduce it. Then valid copies would be deleted, which an operator who drains a volume
    /// does not expect.
    pub(super) fn check_as_many_copies(
        &self,
        members: &VolumeMap,
        roster: &Roster,
    ) -> Result<(), MembershipError> {
        let active = roster.data_volumes().count();
        let (now, then) = (members.replicas(), members.rules().replicas_max.min(active));
        match then >= now {
            true => Ok(()),
            false => Err(MembershipError::FewerCopies { active, now, then }),
        }
    }

    /// Checks that the metadata replicas on other volumes have every acknowledged commit.
    pub(super) fn check_metadata_elsewhere(
        &self,
        members: &VolumeMap,
        volume: VolumeId,
    ) -> Result<(), MembershipError> {
        if !members.roster().member(volume).is_some_and(|member| member.metadata) {
            return Ok(());
        }
        let replicas = self.meta.replicas();
        let is_current = |id: VolumeId| {
            let name = id.to_string();
            let replica = replicas.iter().find(|replica| replica.name == name);
            replica.is_some_and(|replica| matches!(replica.role, Role::Leader | Role::Follower))
        };
        let others = members.roster().voters().filter(|member| member.volume != volume);
        let (mut voters, mut current) = (0, 0);
        for member in others {
            voters += 1;
            current += usize::from(is_current(member.volume));
        }
        // Commits need a majority of the remaining voters. Only if that majority has every commit, the next start
        // finds it.
        match current > voters / 2 {
            true => Ok(()),
            false => Err(MembershipError::Metadata(volume)),
        }
    }
}

/// Returns whether a directory without an identity file contains part files. Fails if a directory cannot be
/// listed, because it may contain some.
fn has_parts(membership: &Membership, path: &Path) -> io::Result<bool> {
    let list = |path: &Path| match membership.disk.list(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        listed => listed,
    };
    let parts = path.join("blobs");
    for directory in list(&parts)? {
        if !list(&parts.join(directory))?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}
