//! The reasons why a start refuses its volumes, each with its remedy.

use std::path::PathBuf;

use holdall_core::base::VolumeId;
use holdall_core::sys::disk::MINIO;

/// Reason why a volume that is present has no metadata replica.
pub(super) const NO_REPLICA: &str = "its directory meta is missing";

/// Reason why the volumes cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    /// A directory contains files of another program.
    #[error(
        "{} contains {entry:?}, which belongs to {}; use an empty or new directory for a volume",
        path.display(),
        if entry == MINIO { "MinIO" } else { "another program" }
    )]
    Foreign {
        /// Directory of the volume.
        path: PathBuf,
        /// Name of a file of another program.
        entry: String,
    },
    /// A directory contains part files or a roster, but no identity file.
    #[error(
        "{} contains data, but its identity file holdall-volume.json is missing or empty. If it is on a pool, mount all its disks, and \
         check that none was mounted over files. \
         Otherwise put back a copy of that file, or run `holdall backup restore` with a new directory. \
         Only if other volumes have copies of the data, you can instead empty the directory, start without it, and replace the volume",
        path.display()
    )]
    MissingIdentity {
        /// Directory of the volume.
        path: PathBuf,
    },
    /// The server remembers volumes in directories that are empty or missing, and no other volume is given.
    #[error(
        "{} held a deployment until now, but no data is there. Nothing was written. Mount the disks and \
         start again. If the old data is permanently lost and you want a new deployment, start once with \
         --new-deployment",
        list(paths)
    )]
    NotMounted {
        /// The directories.
        paths: Vec<PathBuf>,
    },
    /// A directory without a volume was given for an existing deployment.
    #[error(
        "{} {}, and this deployment has no volume there. Nothing was written. Check that all disks are mounted. To add \
         a new volume, start without it and run: holdall volume add {}",
        path.display(),
        if *is_missing { "does not exist" } else { "is empty" },
        path.display()
    )]
    UnknownDirectory {
        /// The directory.
        path: PathBuf,
        /// True if the directory does not exist.
        is_missing: bool,
    },
    /// A volume was formatted for this deployment, but the roster does not contain it.
    #[error(
        "{} was formatted for this deployment, but never added to it; start without it and run: holdall volume add {}",
        path.display(),
        path.display()
    )]
    NeverAdded {
        /// Directory of the volume.
        path: PathBuf,
    },
    /// The volume was removed from the deployment, and then used on its own.
    #[error(
        "{} was removed from the deployment of {}, but has been in use since, so the two have different metadata. Use only the \
         volumes that served your clients last, and unmount the others. Nothing was written",
        path.display(),
        other.display()
    )]
    Forked {
        /// Directory of the volume.
        path: PathBuf,
        /// A volume that has recorded the removal.
        other: PathBuf,
    },
    /// The metadata was adopted or rebuilt while this volume was apart from others.
    #[error(
        "the metadata was adopted or rebuilt while {} was apart from other volumes, or it has lost its roster. Each side can have \
         objects that the other does not know. Keep the files on all disks, and choose a side as docs/guides/recovery.md#a-disk-returns-after-a-recovery \
         describes. Nothing was written",
        path.display()
    )]
    OtherHistory {
        /// Directory of the volume.
        path: PathBuf,
    },
    /// No volume has a readable roster, so it is unknown whether others have newer metadata.
    #[error(
        "{} has no readable holdall-roster.json, which lists the volumes of its deployment. Mount and name all of them. If none \
         has that file, run `holdall metadata adopt --from {}` with all their paths. Nothing was written",
        path.display(),
        path.display()
    )]
    NoRoster {
        /// Directory of a volume with metadata.
        path: PathBuf,
    },
    /// The volume was removed from the deployment, and no member is given.
    #[error(
        "{} is the volume {volume}, which was removed from this deployment; start with the remaining volumes. To use the disk \
         again, with its files, then run: holdall volume add {}",
        path.display(),
        path.display()
    )]
    Removed {
        /// Directory of the volume.
        path: PathBuf,
        /// Id of the volume.
        volume: VolumeId,
    },
    /// A directory cannot be read, and no absent volume is expected there.
    #[error("the volume {} cannot be used: {reason}", path.display())]
    Unreadable {
        /// The directory.
        path: PathBuf,
        /// Reason.
        reason: String,
    },
    /// The volumes belong to different deployments.
    #[error("{} and {} belong to different deployments; start a separate server for each deployment", first.display(), other.display())]
    DifferentDeployments {
        /// A volume.
        first: PathBuf,
        /// A volume of another deployment.
        other: PathBuf,
    },
    /// Two paths contain the same volume.
    #[error("{} and {} are the same volume, or one is a copy of the other; use only one of the paths", first.display(), other.display())]
    DuplicateVolume {
        /// First path.
        first: PathBuf,
        /// Second path.
        other: PathBuf,
    },
    /// None of the volumes has metadata.
    #[error(
        "none of the given volumes contains the metadata of their deployment (a directory named meta); add the volume \
         that does"
    )]
    NoMetadata,
    /// Two volumes have metadata, and there is no roster to decide which one is current.
    #[error("{} and {} both contain metadata; no roster says which is current. Choose one with `holdall metadata adopt --from`, and name all volumes", first.display(), other.display())]
    TwoMetadata {
        /// First volume.
        first: PathBuf,
        /// Second volume.
        other: PathBuf,
    },
    /// Too few metadata replicas are present to be sure that they contain every acknowledged commit.
    #[error(
        "the metadata is on {voters} volumes, of which {needed} must be present. Missing are: {}. {}. Nothing was written",
        missing.join(", "),
        quorum_remedy(*voters, *needed, missing)
    )]
    NoQuorum {
        /// Number of volumes with a replica.
        voters: usize,
        /// Number of replicas that must be present.
        needed: usize,
        /// Paths of the missing replicas, each with the reason.
        missing: Vec<String>,
    },
    /// There are fewer volumes than copies.
    #[error(
        "{replicas} copies need {replicas} volumes, but the deployment has {volumes}; lower --replicas, or add volumes first"
    )]
    TooFewVolumes {
        /// Number of copies of each part.
        replicas: usize,
        /// Number of volumes in the deployment.
        volumes: usize,
    },
}

/// Says what to do about missing metadata replicas. A mount helps only if enough of them are on absent volumes.
fn quorum_remedy(voters: usize, needed: usize, missing: &[String]) -> &'static str {
    let gone = missing.iter().filter(|replica| replica.ends_with(&format!("({NO_REPLICA})"))).count();
    match voters.saturating_sub(gone) {
        0 => {
            "The volumes are mounted, but no replica is left. Restore the directories from a backup, or as \
             a last resort run `holdall metadata rebuild` (docs/guides/recovery.md)"
        }
        left if left < needed => {
            "Too few replicas are left, even with all volumes mounted. Restore the directories from a \
             backup, or continue with one replica: `holdall metadata adopt --from` (docs/guides/recovery.md)"
        }
        _ => {
            "Mount the absent volumes and start again; if they are permanently lost, see \
             docs/guides/recovery.md"
        }
    }
}

fn list(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
}
