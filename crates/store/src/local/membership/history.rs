//! Decides whether a returning volume shares the history of the running server. Otherwise the sweep would delete the files that only
//! this volume has.

use std::path::Path;

use super::METADATA;
use crate::base::VolumeId;
use crate::sys::disk::Disk;
use crate::volume::Roster;
use crate::volume::VolumeIdentity;

/// Reason why a returning volume is not used.
#[derive(Debug, thiserror::Error)]
pub(super) enum Divergence {
    #[error("its metadata was adopted or rebuilt without the others")]
    RecoveredAlone,
    #[error("the metadata was adopted or rebuilt without it")]
    MissedRecovery,
    #[error("its roster is newer than that of this server, because it was used without the others")]
    NewerRoster,
    #[error("its roster is missing or unreadable")]
    NoRoster,
    #[error("it was last used by a release that recorded no recoveries")]
    EarlierRelease,
}

impl Divergence {
    /// Returns the reason with its consequence.
    pub(super) fn explain(&self) -> String {
        format!(
            "{self}, so it may hold objects that the metadata does not know, and that the sweep would delete; keep its files, and see \
             docs/guides/recovery.md#a-disk-returns-after-a-recovery"
        )
    }
}

/// Compares a member and its `own` roster with the `valid` one. `last_revision` is the highest that this server has written.
pub(super) fn check_history(
    volume: VolumeId,
    own: Option<&Roster>,
    valid: &Roster,
    last_revision: u64,
) -> Result<(), Divergence> {
    match own {
        Some(own) if valid.is_forked_by(own) => Err(Divergence::RecoveredAlone),
        _ if valid.member(volume).is_some_and(|member| member.diverged) => Err(Divergence::MissedRecovery),
        Some(own) if own.is_forked_by(valid) => Err(Divergence::MissedRecovery),
        Some(own) if own.revision > last_revision => Err(Divergence::NewerRoster),
        _ => Ok(()),
    }
}

/// Refuses a replica without a roster, unless an earlier release, which kept no spare of it, has last used the volume.
pub(super) fn check_replica_is_known(disk: &dyn Disk, path: &Path) -> Result<(), Divergence> {
    let is_unknown = Roster::read(disk, path).unwrap_or_default().is_none()
        && disk.list(&path.join(METADATA)).is_ok()
        && !VolumeIdentity::has_earlier_format(disk, path);
    if is_unknown { Err(Divergence::NoRoster) } else { Ok(()) }
}

/// Like [`check_history`], for the removed volume at `path`. It must prove that it has missed no recovery.
pub(super) fn check_history_of_removed(
    disk: &dyn Disk,
    path: &Path,
    volume: VolumeId,
    valid: &Roster,
    last_revision: u64,
) -> Result<(), Divergence> {
    let own = Roster::read(disk, path).unwrap_or_default();
    check_history(volume, own.as_ref(), valid, last_revision)?;
    match own {
        None => Err(Divergence::NoRoster),
        Some(_) if VolumeIdentity::has_earlier_format(disk, path) => Err(Divergence::EarlierRelease),
        Some(_) => Ok(()),
    }
}
