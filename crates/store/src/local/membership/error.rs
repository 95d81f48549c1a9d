//! Errors of membership changes. Operators read their messages.

use std::path::PathBuf;

use crate::base::BlobId;
use crate::base::VolumeId;
use crate::resources;

/// Reason why a change of membership was refused or failed.
#[derive(Debug, thiserror::Error)]
pub enum MembershipError {
    /// Shared engines store the data.
    #[error("this deployment has no volumes: storage.engines says where its data is")]
    NoVolumes,
    /// The volume does not exist, or was removed.
    #[error("{0} is not a volume of this deployment; `holdall volume list` shows its volumes")]
    Unknown(VolumeId),
    /// The directory cannot become a volume.
    #[error("{} cannot become a volume: {reason}", path.display())]
    Path {
        /// Path of the directory.
        path: PathBuf,
        /// Reason why it cannot become a volume.
        reason: String,
    },
    /// The volume has copies that are still needed.
    #[error(
        "{volume} still has copies that are needed, for example of {blob}; `holdall volume drain` waits until it is empty"
    )]
    Needed {
        /// Id of the volume.
        volume: VolumeId,
        /// One of the blobs on the volume.
        blob: BlobId,
    },
    /// The volume still takes new copies.
    #[error("{0} still takes new copies; drain it first, and remove it when it is empty")]
    Active(VolumeId),
    /// The volume does not answer, so it is unknown which copies it has.
    #[error(
        "{0} does not answer or is read-only, and it may have the only copy of some data; mount it writable, or remove it \
         with force, which loses data that has no other copy"
    )]
    Silent(VolumeId),
    /// The volume answers and is not drained, so it cannot be removed by force.
    #[error("{0} answers, so force is not needed; drain it first, and remove it when it is empty")]
    Answers(VolumeId),
    /// Too few volumes would be left for the number of copies that the operator chose.
    #[error("{replicas} copies need {replicas} volumes, and {active} would be left; add a volume first")]
    TooFewLeft {
        /// Volumes that would be left for copies.
        active: usize,
        /// Copies of each blob that the operator chose.
        replicas: usize,
    },
    /// Each blob would have fewer copies than now, so valid copies would be deleted.
    #[error(
        "{active} volumes would be left for copies, so each part would have {then} instead of {now}; add a volume first, \
         replace this one, or drain it with force, which accepts fewer copies"
    )]
    FewerCopies {
        /// Volumes that would be left for copies.
        active: usize,
        /// Copies of each blob now.
        now: usize,
        /// Copies that each blob would have.
        then: usize,
    },
    /// Without the volume, metadata would be lost or could not be committed.
    #[error(
        "without {0}, too few replicas of the metadata would be up to date. If `holdall volume list` shows one that catches up, \
         wait for it, or add a volume. If a majority of them has failed, bring a disk back, or stop the server and follow \
         docs/guides/recovery.md"
    )]
    Metadata(VolumeId),
    /// No majority of the volumes accepted the change. It is possible that a restart completes the change.
    #[error(
        "{acks} of {members} volumes accepted the change, and {needed} must; mount the missing ones, or remove them with \
         force first"
    )]
    TooFew {
        /// Volumes that accepted the change.
        acks: usize,
        /// Volumes of the deployment.
        members: usize,
        /// Volumes that must accept the change.
        needed: usize,
    },
    /// The store failed.
    #[error(transparent)]
    Store(#[from] resources::Error),
}

impl From<crate::meta::Error> for MembershipError {
    fn from(error: crate::meta::Error) -> Self {
        Self::Store(resources::Error::unavailable(error.to_string()))
    }
}

impl From<MembershipError> for resources::Error {
    fn from(error: MembershipError) -> Self {
        match error {
            MembershipError::Store(error) => error,
            other => Self::unavailable(other.to_string()),
        }
    }
}
