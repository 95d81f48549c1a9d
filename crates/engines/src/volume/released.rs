//! The released roster, which has no labels, and the released methods that take it. The server uses none of this.

use std::path::Path;
use std::path::PathBuf;

use super::Error;
use super::Volume;
use super::VolumeState;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::sys::disk::Disk;

/// A volume in the roster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RosterMember {
    /// Id of the volume.
    pub volume: VolumeId,
    /// Last known absolute path of the volume.
    pub path: PathBuf,
    /// State of the volume.
    pub state: VolumeState,
    /// `true` if the volume votes on metadata commits.
    pub metadata: bool,
    /// Size of the disk in bytes, which is the weight of the volume on the ring.
    pub capacity_bytes: u64,
    /// Id that determines the volume's points on the ring: its own, or that of the volume it replaced.
    pub place: VolumeId,
    /// Time when the volume was added.
    pub added: Timestamp,
}

impl RosterMember {
    /// Creates a member for a new volume, with points of its own.
    pub const fn new(volume: VolumeId, path: PathBuf, capacity_bytes: u64, added: Timestamp) -> Self {
        let state = VolumeState::Active;
        Self { volume, path, state, metadata: false, capacity_bytes, place: volume, added }
    }

    /// Returns whether the volume was not removed.
    pub const fn belongs(&self) -> bool {
        !matches!(self.state, VolumeState::Removed)
    }

    fn internal(self) -> super::RosterMember {
        let Self { volume, path, state, metadata, capacity_bytes, place, added } = self;
        super::RosterMember {
            state,
            metadata,
            place,
            ..super::RosterMember::new(volume, path, capacity_bytes, added)
        }
    }
}

/// The volumes of a deployment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Roster {
    /// Id of the deployment.
    pub deployment: DeploymentId,
    /// Number that increases by one with each change. It is 0 while the first start creates the deployment.
    pub revision: u64,
    /// Capacity per point on the ring, in bytes.
    pub point_bytes: u64,
    /// All volumes that ever belonged to the deployment.
    pub members: Vec<RosterMember>,
}

impl From<super::Roster> for Roster {
    fn from(super::Roster { deployment, revision, point_bytes, members, .. }: super::Roster) -> Self {
        let member = |member| {
            let super::RosterMember { volume, path, state, metadata, capacity_bytes, place, added, .. } =
                member;
            RosterMember { volume, path, state, metadata, capacity_bytes, place, added }
        };
        Self { deployment, revision, point_bytes, members: members.into_iter().map(member).collect() }
    }
}

impl Roster {
    /// Creates the roster of a new deployment with these volumes.
    pub fn forming(deployment: DeploymentId, members: Vec<RosterMember>) -> Self {
        super::Roster::forming(deployment, members.into_iter().map(RosterMember::internal).collect()).into()
    }

    /// Returns the volumes that were not removed, in the order in which they were added.
    pub fn belonging(&self) -> impl Iterator<Item = &RosterMember> {
        self.members.iter().filter(|member| member.belongs())
    }

    /// Returns the volumes that vote on metadata commits.
    pub fn voters(&self) -> impl Iterator<Item = &RosterMember> {
        self.belonging().filter(|member| member.metadata)
    }

    /// Returns a volume, which may have been removed.
    pub fn member(&self, volume: VolumeId) -> Option<&RosterMember> {
        self.members.iter().find(|member| member.volume == volume)
    }

    /// Returns a volume, which may have been removed, for a change.
    pub fn member_mut(&mut self, volume: VolumeId) -> Option<&mut RosterMember> {
        self.members.iter_mut().find(|member| member.volume == volume)
    }

    /// Returns how many members must have a change for it to be complete.
    pub fn majority(&self) -> usize {
        self.belonging().count() / 2 + 1
    }

    /// Reads a volume's copy. Returns `None` if there is none.
    pub fn read(disk: &dyn Disk, root: &Path) -> Result<Option<Self>, Error> {
        Ok(super::Roster::read(disk, root)?.map(Self::from))
    }

    /// Returns the internal roster, with the labels and recoveries of the newest readable copy in these directories.
    #[doc(hidden)]
    pub fn with_labels_in<'a>(
        self,
        disk: &dyn Disk,
        roots: impl IntoIterator<Item = &'a Path>,
    ) -> super::Roster {
        let copies = roots.into_iter().filter_map(|root| super::Roster::read(disk, root).ok().flatten());
        let stored = copies.max_by_key(|copy| copy.revision);
        let member = |member: RosterMember| {
            let known = stored.as_ref().and_then(|stored| stored.member(member.volume));
            super::RosterMember {
                label: known.and_then(|known| known.label),
                diverged: known.is_some_and(|known| known.diverged),
                ..member.internal()
            }
        };
        let Self { deployment, revision, point_bytes, members } = self;
        super::Roster {
            deployment,
            revision,
            point_bytes,
            members: members.into_iter().map(member).collect(),
            recoveries: stored.map(|stored| stored.recoveries).unwrap_or_default(),
        }
    }
}

impl Volume {
    /// Writes a roster into a directory before it is formatted as a volume.
    pub fn prepare(disk: &dyn Disk, root: &Path, roster: &Roster) -> Result<(), Error> {
        Self::prepare_directory(disk, root, &roster.clone().with_labels_in(disk, [root]))
    }

    /// Writes the volume's copy of the roster. Fails if the disk is missing or was replaced by another one.
    pub fn write_roster(&self, roster: &Roster) -> Result<(), Error> {
        self.store_roster(&roster.clone().with_labels_in(self.disk().as_ref(), [self.root()]))
    }
}
