//! Roles and classes of volumes, and the pools that follow from them. The labels are in the roster, so they survive a loss
//! of the metadata.

use std::sync::Arc;

use super::Membership;
use super::MembershipError;
use super::MembershipService;
use super::VolumeState;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::base::VolumeLabel;
use crate::base::VolumeRole;
use crate::local::PlacementRules;
use crate::local::VolumeMap;
use crate::local::VolumePool;
use crate::local::VolumeSlot;
use crate::meta::MetadataStore;
use crate::meta::ReadLevel;
use crate::meta::keys;
use crate::meta::records::VolumeLabels;
use crate::resources::Error;
use crate::volume::Roster;
use crate::volume::RosterMember;
use crate::volume::capacity;

/// Reason why labels were not changed.
#[derive(Debug, thiserror::Error)]
pub enum LabelError {
    /// Too few volumes would be left for part files or for metadata.
    #[error("{0}")]
    Refused(String),
    #[error(transparent)]
    Membership(#[from] MembershipError),
}

/// Volumes that share new blobs, and the space that they give.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PoolStatus {
    /// `None` if classes are not in effect.
    pub class: Option<VolumeClass>,
    pub volumes: usize,
    /// Number of data shards of long blobs; 1 for copies.
    pub data_shards: u8,
    /// Number of parity shards, or of copies after the first.
    pub parity: u8,
    /// Bytes of content that fit into the empty volumes.
    pub usable_bytes: u64,
    /// Bytes of content that still fit.
    pub free_bytes: u64,
    /// Bytes for part files on each volume.
    pub sizes: Vec<u64>,
}

/// The file system of a volume.
struct VolumeDisk {
    volume: VolumeId,
    /// Bytes for part files on the whole file system.
    size: u64,
    /// `None` while the volume is absent.
    device: Option<String>,
}

/// Returns the number of volumes on the file system of a volume, with itself.
fn sharing(disks: &[VolumeDisk], volume: VolumeId) -> u64 {
    let own = disks.iter().find(|disk| disk.volume == volume).and_then(|disk| disk.device.as_ref());
    own.map_or(1, |own| disks.iter().filter(|disk| disk.device.as_ref() == Some(own)).count() as u64)
}

/// Estimates the devices of absent volumes. If several present volumes share a file system of the same size, an absent
/// one most likely was there too. Otherwise it counts as a disk of its own.
fn with_devices_of_absent(disks: &[VolumeDisk]) -> Vec<VolumeDisk> {
    let shared = |size: u64| disks.iter().find(|disk| disk.size == size && sharing(disks, disk.volume) > 1);
    let estimated = |disk: &VolumeDisk| VolumeDisk {
        device: disk.device.clone().or_else(|| shared(disk.size)?.device.clone()),
        ..*disk
    };
    disks.iter().map(estimated).collect()
}

/// Gives the members without a label the one that an earlier release has stored as a row. Returns whether the roster has changed.
pub(crate) fn adopt_labels_of_row(roster: &mut Roster, meta: &MetadataStore) -> Result<bool, Error> {
    let row = meta.get::<VolumeLabels>(&keys::volume_labels(), ReadLevel::Any)?.into_option();
    let mut has_changed = false;
    for (volume, label) in row.map(|row| row.record.0).unwrap_or_default() {
        if let Some(member) = roster.member_mut(volume).filter(|member| member.label.is_none()) {
            member.label = Some(label);
            has_changed = true;
        }
    }
    Ok(has_changed)
}

impl Membership {
    pub(crate) fn set_labels(&self, labels: &[(VolumeId, VolumeLabel)]) -> Result<(), LabelError> {
        let mut last_revision = self.last_revision.lock();
        let members = self.parts.members();
        let mut roster = Roster::clone(members.roster());
        for (volume, label) in labels {
            let member = roster.member_mut(*volume).filter(|member| member.belongs());
            member.ok_or(MembershipError::Unknown(*volume))?.label = Some(*label);
        }
        let (left, copies) = (roster.data_volumes().count(), members.replicas());
        if left < copies {
            return Err(LabelError::Refused(format!(
                "each part needs at least {copies} volumes, and {left} would be left for data; add a volume first"
            )));
        }
        let may_vote =
            |member: &&RosterMember| member.state == VolumeState::Active && member.role() != VolumeRole::Data;
        let voters = |roster: &Roster| roster.belonging().filter(may_vote).count();
        let (left, needed) = (voters(&roster), voters(members.roster()).clamp(1, 3));
        if left < needed {
            return Err(LabelError::Refused(format!(
                "the metadata needs at least {needed} volumes, and {left} would be left for it; add a volume with the \
                 role metadata first"
            )));
        }
        Ok(self.commit(&mut last_revision, members.slots().to_vec(), roster)?)
    }
}

impl MembershipService {
    /// Writes the roster after [`adopt_labels_of_row`]. The server must also start if that fails, and the row still has the labels.
    pub(crate) fn record_labels(&self) {
        let membership = &self.membership;
        let mut last_revision = membership.last_revision.lock();
        let members = membership.parts.members();
        if let Err(error) =
            membership.commit(&mut last_revision, members.slots().to_vec(), Roster::clone(members.roster()))
        {
            tracing::warn!(%error, "the roster did not get the roles and classes of the volumes; the next start tries again");
        }
    }

    /// Gives new blobs this number of parity shards.
    pub(crate) fn set_parity(&self, parity: u8) {
        let membership = &self.membership;
        let _one_at_a_time = membership.last_revision.lock();
        let members = membership.parts.members();
        let rules = PlacementRules { parity, ..PlacementRules::clone(members.rules()) };
        membership.publish_with(members.slots().to_vec(), Arc::clone(members.roster()), Arc::new(rules));
    }
}

impl VolumeMap {
    /// Returns the pools, that of SSDs first. This waits for no disk.
    pub(crate) fn pool_statuses(&self) -> Vec<PoolStatus> {
        let disk = |(slot, size): &(Arc<VolumeSlot>, u64)| VolumeDisk {
            volume: slot.id(),
            size: *size,
            device: slot.volume().and_then(|volume| volume.device().map(str::to_owned)),
        };
        let disks: Vec<VolumeDisk> = self.pools().iter().flat_map(|pool| &pool.members).map(disk).collect();
        // Volumes on one file system divide its size. Only the present ones divide its free space.
        let all = with_devices_of_absent(&disks);
        let status = |pool: &VolumePool| {
            let copies = u8::try_from(self.replicas() - 1).unwrap_or(u8::MAX);
            let (data_shards, parity) =
                (pool.data_shards, if pool.data_shards > 1 { pool.parity } else { copies });
            let sizes: Vec<u64> =
                pool.members.iter().map(|(slot, size)| size / sharing(&all, slot.id())).collect();
            let present = pool.slots.iter().filter(|slot| slot.volume().is_some());
            let free: Vec<u64> = present.map(|slot| slot.free_bytes() / sharing(&disks, slot.id())).collect();
            // A write uses fewer data shards if too few volumes have room, and needs only a quorum of copies.
            let narrower = (1..=data_shards).map(|data| capacity::usable_bytes(&free, data, parity));
            let fewer_copies =
                (free.len() > usize::from(copies / 2)).then(|| free.len().min(self.replicas()));
            let of_copies = fewer_copies.map(|copies| capacity::usable_per_volume(&free, copies));
            PoolStatus {
                class: pool.class,
                volumes: sizes.len(),
                data_shards,
                parity,
                usable_bytes: capacity::usable_bytes(&sizes, data_shards, parity),
                free_bytes: narrower.chain(of_copies).max().unwrap_or(0),
                sizes,
            }
        };
        self.pools().iter().filter(|pool| !pool.members.is_empty()).map(status).collect()
    }
}

#[cfg(test)]
#[path = "labels_tests.rs"]
mod tests;
