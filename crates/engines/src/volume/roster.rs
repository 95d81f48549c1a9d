//! The roster file: the volumes of a deployment, their paths, states and labels.
//!
//! Each volume has a copy. The copy with the highest revision is valid. A change is complete when a majority
//! of the members have it. Revision 0 is written before the first start formats any volume, and means that
//! this first start is not complete.

use std::path::Path;
use std::path::PathBuf;

use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::base::VolumeLabel;
use crate::base::VolumeRole;
use crate::sys::disk::Disk;
use crate::sys::disk::read_file;
use crate::sys::disk::replace_file;

use super::Error;
use super::VolumeErrorKind;

/// Name of the file in the root directory of the volume.
pub(super) const NAME: &str = "holdall-roster.json";
/// Name of a second file with the same content. Without its roster, a volume would not know of the other volumes.
pub(super) const SPARE_NAME: &str = "holdall-roster.spare";
/// Name of either file while it is being written.
pub(super) const NEW_NAME: &str = "holdall-roster.new";
/// Newest format that this release reads and writes. It adds labels and recoveries, and a roster without any has format 1.
const FORMAT: u16 = 2;

/// Maximum number of volumes that vote on metadata commits. Each of them has a replica of the metadata.
pub const VOTERS_MAX: usize = 5;

/// Returns the number of voters for so many volumes that can vote. Four would survive no more losses than three.
pub const fn voters_for(eligible_volumes: usize) -> usize {
    match eligible_volumes {
        0 => 1,
        4 => 3,
        VOTERS_MAX.. => VOTERS_MAX,
        few => few,
    }
}

/// Points on the ring for a volume of average size when the deployment is created. The share of each volume
/// then deviates by about 1/sqrt(512), less than 5 %.
const POINTS_AVERAGE: u64 = 512;

/// State of a volume in the deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum VolumeState {
    /// The volume takes copies.
    Active,
    /// The volume takes no new copies, and its copies move to other volumes.
    Draining,
    /// The volume no longer belongs to the deployment.
    Removed,
}

impl VolumeState {
    /// Returns the name of the state in interfaces and files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Draining => "draining",
            Self::Removed => "removed",
        }
    }
}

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
    /// Role and class. `None` if the roster never had them.
    pub label: Option<VolumeLabel>,
    /// `true` if the metadata may not know the files of this volume, so that the sweep would delete them. A recovery without it sets this.
    pub diverged: bool,
}

impl RosterMember {
    /// Creates a member for a new volume, with points of its own.
    pub const fn new(volume: VolumeId, path: PathBuf, capacity_bytes: u64, added: Timestamp) -> Self {
        let state = VolumeState::Active;
        Self {
            volume,
            path,
            state,
            metadata: false,
            capacity_bytes,
            place: volume,
            added,
            label: None,
            diverged: false,
        }
    }

    /// Returns whether the volume was not removed.
    pub const fn belongs(&self) -> bool {
        !matches!(self.state, VolumeState::Removed)
    }

    /// Returns the kind of data that the volume stores.
    pub fn role(&self) -> VolumeRole {
        self.label.unwrap_or_default().role
    }

    /// Returns the kind of its disk, if the operator has named it.
    pub fn class(&self) -> Option<VolumeClass> {
        self.label?.class
    }
}

/// The volumes of a deployment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Roster {
    /// Id of the deployment.
    pub deployment: DeploymentId,
    /// Number that increases by one with each change. It is 0 while the first start creates the deployment.
    pub revision: u64,
    /// Capacity per point on the ring, in bytes. It never changes, so adding or removing a volume leaves the
    /// points of all other volumes unchanged.
    pub point_bytes: u64,
    /// All volumes that ever belonged to the deployment. Removed ones stay in the list, so that their disks
    /// are recognized.
    pub members: Vec<RosterMember>,
    /// A random id for each time that the metadata was adopted or rebuilt, the oldest first. Like a new timeline in PostgreSQL, each
    /// starts a branch of the deployment's history.
    pub recoveries: Vec<u64>,
}

#[derive(serde::Serialize, serde::Deserialize)]
struct Document {
    format: u16,
    /// CRC-32 over the JSON of `roster`, without spaces.
    crc32: u32,
    roster: Body,
}

#[derive(serde::Serialize, serde::Deserialize)]
struct Body {
    deployment: String,
    revision: u64,
    point_bytes: u64,
    members: Vec<MemberBody>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    recoveries: Vec<u64>,
}

#[derive(serde::Serialize, serde::Deserialize)]
struct MemberBody {
    volume: String,
    path: String,
    state: VolumeState,
    metadata: bool,
    capacity_bytes: u64,
    place: String,
    added_ms: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    role: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    class: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    diverged: bool,
}

impl MemberBody {
    /// Returns `None` for an unknown name.
    fn label(&self) -> Option<Option<VolumeLabel>> {
        let Some(role) = &self.role else { return Some(None) };
        let class = match &self.class {
            Some(class) => Some(VolumeClass::parse(class)?),
            None => None,
        };
        Some(Some(VolumeLabel { role: VolumeRole::parse(role)?, class }))
    }
}

impl Roster {
    /// Creates the roster of a new deployment with these volumes.
    pub fn forming(deployment: DeploymentId, members: Vec<RosterMember>) -> Self {
        let total: u64 = members.iter().map(|member| member.capacity_bytes).fold(0, u64::saturating_add);
        let point_bytes = (total / (POINTS_AVERAGE * members.len().max(1) as u64)).max(1);
        Self { deployment, revision: 0, point_bytes, members, recoveries: Vec::new() }
    }

    /// Returns the volumes that were not removed, in the order in which they were added.
    pub fn belonging(&self) -> impl Iterator<Item = &RosterMember> {
        self.members.iter().filter(|member| member.belongs())
    }

    /// Returns the volumes that vote on metadata commits.
    pub fn voters(&self) -> impl Iterator<Item = &RosterMember> {
        self.belonging().filter(|member| member.metadata)
    }

    /// Returns the volumes that take new part files.
    pub fn data_volumes(&self) -> impl Iterator<Item = &RosterMember> {
        self.members
            .iter()
            .filter(|member| member.state == VolumeState::Active && member.role() != VolumeRole::Metadata)
    }

    /// Returns the role and the class of a volume.
    pub fn label(&self, volume: VolumeId) -> VolumeLabel {
        self.member(volume).and_then(|member| member.label).unwrap_or_default()
    }

    /// Returns a volume, which may have been removed.
    pub fn member(&self, volume: VolumeId) -> Option<&RosterMember> {
        self.members.iter().find(|member| member.volume == volume)
    }

    /// Returns a volume, which may have been removed, for a change.
    pub fn member_mut(&mut self, volume: VolumeId) -> Option<&mut RosterMember> {
        self.members.iter_mut().find(|member| member.volume == volume)
    }

    /// Returns whether a volume was removed from this path, and no other has taken its place.
    pub fn is_vacated(&self, path: &Path) -> bool {
        let mut there = self.members.iter().filter(|member| member.path == path).peekable();
        there.peek().is_some() && there.all(|member| !member.belongs())
    }

    /// Returns how many members must have a change for it to be complete.
    pub fn majority(&self) -> usize {
        self.belonging().count() / 2 + 1
    }

    /// Returns whether a copy has a recovery that this roster lacks. Its volume can have files that the metadata does not know.
    pub fn is_forked_by(&self, copy: &Self) -> bool {
        !self.recoveries.starts_with(&copy.recoveries)
    }

    /// Writes the volume's copy. After a crash, the file is either the old roster or the new one.
    pub(super) fn write(&self, disk: &dyn Disk, root: &Path) -> Result<(), Error> {
        let path = root.join(NAME);
        let unwritable =
            |_| Error::new("write", &path, VolumeErrorKind::Corrupt("the roster cannot be written as JSON"));
        let roster = self.body();
        let crc32 = crc32(&roster).map_err(unwritable)?;
        let has_new_fields = self.members.iter().any(|member| member.label.is_some() || member.diverged);
        let format = if has_new_fields || !self.recoveries.is_empty() { FORMAT } else { 1 };
        let document = Document { format, crc32, roster };
        let text = serde_json::to_string_pretty(&document).map_err(unwritable)?;
        let write = |path: PathBuf| {
            replace_file(disk, &path, text.as_bytes()).map_err(|error| Error::io("write", &path, error))
        };
        write(root.join(NAME)).and_then(|()| write(root.join(SPARE_NAME)))
    }

    /// Reads a volume's copy, or its spare if that is missing or damaged. Returns `None` if there is neither.
    pub fn read(disk: &dyn Disk, root: &Path) -> Result<Option<Self>, Error> {
        let first = Self::read_file(disk, root.join(NAME));
        let is_final = first
            .as_ref()
            .map_or_else(|error| matches!(error.kind(), VolumeErrorKind::Newer(_)), Option::is_some);
        match if is_final { Ok(None) } else { Self::read_file(disk, root.join(SPARE_NAME)) } {
            Ok(Some(spare)) => {
                tracing::warn!(volume = %root.display(), "the roster is missing or damaged, so its spare is used");
                Ok(Some(spare))
            }
            _ => first,
        }
    }

    /// Returns whether both files of the volume at `root` have this roster.
    pub fn is_stored_in(&self, disk: &dyn Disk, root: &Path) -> bool {
        [NAME, SPARE_NAME]
            .iter()
            .all(|name| Self::read_file(disk, root.join(name)).is_ok_and(|own| own.as_ref() == Some(self)))
    }

    fn read_file(disk: &dyn Disk, path: PathBuf) -> Result<Option<Self>, Error> {
        let bytes = match read_file(disk, &path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|error| Error::io("read", &path, error))?,
        };
        let corrupt =
            || Error::new("read", &path, VolumeErrorKind::Corrupt("the roster file is not readable"));
        let format: FormatOnly = serde_json::from_slice(&bytes).map_err(|_| corrupt())?;
        if format.format > FORMAT {
            return Err(Error::new("read", &path, VolumeErrorKind::Newer(format.format)));
        }
        let document: Document = serde_json::from_slice(&bytes).map_err(|_| corrupt())?;
        if crc32(&document.roster).ok() != Some(document.crc32) {
            return Err(corrupt());
        }
        Self::from_body(document.roster).ok_or_else(corrupt).map(Some)
    }

    fn body(&self) -> Body {
        let member = |member: &RosterMember| MemberBody {
            volume: member.volume.to_string(),
            path: member.path.to_string_lossy().into_owned(),
            state: member.state,
            metadata: member.metadata,
            capacity_bytes: member.capacity_bytes,
            place: member.place.to_string(),
            added_ms: member.added.as_millis(),
            role: member.label.map(|label| label.role.name().to_owned()),
            class: member.class().map(|class| class.name().to_owned()),
            diverged: member.diverged,
        };
        Body {
            deployment: self.deployment.to_string(),
            revision: self.revision,
            point_bytes: self.point_bytes,
            members: self.members.iter().map(member).collect(),
            recoveries: self.recoveries.clone(),
        }
    }

    fn from_body(body: Body) -> Option<Self> {
        let member = |member: MemberBody| {
            Some(RosterMember {
                label: member.label()?,
                volume: member.volume.parse().ok()?,
                path: member.path.into(),
                state: member.state,
                metadata: member.metadata,
                capacity_bytes: member.capacity_bytes,
                place: member.place.parse().ok()?,
                added: Timestamp::from_millis(member.added_ms),
                diverged: member.diverged,
            })
        };
        Some(Self {
            deployment: body.deployment.parse().ok()?,
            revision: body.revision,
            point_bytes: body.point_bytes.max(1),
            members: body.members.into_iter().map(member).collect::<Option<_>>()?,
            recoveries: body.recoveries,
        })
    }
}

/// The field that all formats have in common.
#[derive(serde::Deserialize)]
struct FormatOnly {
    format: u16,
}

fn crc32(body: &Body) -> Result<u32, serde_json::Error> {
    Ok(crc32fast::hash(&serde_json::to_vec(body)?))
}

#[cfg(test)]
#[path = "roster_tests.rs"]
mod tests;
