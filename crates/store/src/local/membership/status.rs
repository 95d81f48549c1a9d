//! Status of the volumes for operators and metrics.

use std::path::PathBuf;
use std::time::Duration;

use super::METADATA;
use super::Membership;
use super::VolumeState;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::meta::ReplicaStatus;
use crate::meta::Role;
use crate::sys::metrics::VolumeFigures;
use crate::volume::RosterMember;

/// Health of a volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VolumeHealth {
    /// The volume answers.
    Healthy,
    /// The last one or two requests failed, or the volume is slow. It still gets requests.
    Suspect,
    /// The volume can be read, but not written.
    ReadOnly,
    /// Too many requests failed in a row. The volume gets none until a probe has passed.
    Failed,
    /// The volume has failed, and a probe is running.
    Probing,
    /// The disk of the volume is absent.
    Absent,
}

impl VolumeHealth {
    /// Returns the name in interfaces and metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Suspect => "suspect",
            Self::ReadOnly => "read_only",
            Self::Failed => "failed",
            Self::Probing => "probing",
            Self::Absent => "absent",
        }
    }

    /// Returns whether the volume can be read and written.
    #[doc(hidden)]
    pub const fn is_usable(self) -> bool {
        matches!(self, Self::Healthy | Self::Suspect)
    }
}

/// Status of a volume.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VolumeStatus {
    /// Id of the volume.
    pub id: VolumeId,
    /// Path where the disk is mounted, or should be.
    pub path: PathBuf,
    /// State of the volume in the deployment.
    pub state: VolumeState,
    /// Health of the volume.
    pub health: VolumeHealth,
    /// Time when the volume last became present or absent. Initially this is the start of the server.
    pub since: Timestamp,
    /// Reason why the volume is absent, if it is known.
    pub reason: Option<String>,
    /// `true` if the volume has been absent or failed for so long that its copies are made again on other
    /// volumes.
    pub is_out: bool,
    /// Size of the disk in bytes. For an absent disk, this is its last known size.
    pub capacity_bytes: u64,
    /// Free space on the disk in bytes, which may be some seconds old. `None` if it is unknown.
    pub available_bytes: Option<u64>,
    /// Recent latency of reading a chunk of a part file. It is 0 before the first read.
    pub read_latency: Duration,
    /// Recent latency of making a part file durable. It is 0 before the first sync.
    pub sync_latency: Duration,
    /// Metadata replica on the volume, if there is one.
    pub metadata: Option<ReplicaStatus>,
    /// Number of copies on the volume whose blobs are referenced by a row. `None` if they were not counted
    /// since the volumes last changed.
    pub copies: Option<u64>,
}

impl VolumeStatus {
    /// Returns whether the volume is drained and empty, so that it can be removed. An absent volume is not,
    /// because its copies are unknown.
    pub fn is_drained(&self) -> bool {
        self.state == VolumeState::Draining && self.health.is_usable() && self.copies == Some(0)
    }
}

impl Membership {
    /// Returns the status of all volumes of the deployment, in the order in which they were added.
    pub(crate) fn status(&self) -> Vec<VolumeStatus> {
        let members = self.parts.members();
        let replicas = self.meta.replicas();
        let presence = self.presence.lock();
        let status = |member: &RosterMember| {
            let slot = members.slot(member.volume)?;
            let record = presence.get(member.volume);
            let space = slot.free_space().last().filter(|_| slot.volume().is_some());
            let name = member.volume.to_string();
            let absent_replica = || ReplicaStatus {
                name: name.clone(),
                path: slot.path().join(METADATA),
                role: Role::Absent,
                commit: 0,
                voter: true,
            };
            let replica = replicas.iter().find(|replica| replica.name == name).cloned();
            Some(VolumeStatus {
                id: member.volume,
                path: slot.path().to_owned(),
                state: member.state,
                health: slot.health(),
                since: record.since,
                reason: record.reason.clone(),
                is_out: record.is_out,
                capacity_bytes: space.map_or(member.capacity_bytes, |space| space.total_bytes),
                available_bytes: space.map(|space| space.available_bytes),
                read_latency: slot.latencies().reads(),
                sync_latency: slot.latencies().syncs(),
                metadata: replica.or_else(|| member.metadata.then(absent_replica)),
                copies: None,
            })
        };
        members.roster().belonging().filter_map(status).collect()
    }

    /// Writes the status of the volumes to the metrics.
    pub(super) fn update_metrics(&self) {
        let figures = |status: VolumeStatus| VolumeFigures {
            volume: status.id.to_string(),
            path: status.path.display().to_string(),
            state: status.state.name(),
            health: status.health.name(),
            capacity_bytes: status.capacity_bytes,
            available_bytes: status.available_bytes,
            read_seconds: status.read_latency.as_secs_f64(),
            sync_seconds: status.sync_latency.as_secs_f64(),
        };
        self.metrics.volumes(&self.status().into_iter().map(figures).collect::<Vec<_>>());
    }
}
