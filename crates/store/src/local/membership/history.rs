//! Decides whether a returning volume shares the history of the running server. Otherwise the sweep would delete the files that only
//! this volume has.

use std::path::Path;

use crate::base::VolumeId;
use crate::sys::disk::Disk;
use crate::volume::Roster;
use crate::volume::VolumeIdentity;

/// Reason why a returning volume is not used.
#[derive(Debug, thiserror::Error)]
pub(super) enum Divergence {
    #[error(
        "its metadata was adopted or rebuilt without the others. Unmount it before the next start, and keep its files; see \
         docs/guides/recovery.md#a-disk-returns-after-a-recovery"
    )]
    RecoveredAlone,
    #[error(
        "the metadata was rebuilt without it, so the files that only it has would be deleted as orphans; see \
         docs/guides/recovery.md#a-disk-returns-after-a-recovery"
    )]
    MissedRebuild,
    #[error("its roster is newer than that of this server: it was used without the others")]
    NewerRoster,
    #[error(
        "{0}, so it may hold objects that the metadata does not know, and that the sweep would delete; see \
         docs/guides/recovery.md#a-disk-returns-after-a-recovery. To add it anyway, delete its holdall-roster.json"
    )]
    Unknown(&'static str),
}

/// Compares a volume and its `own` roster with the `valid` one. `last_revision` is the highest that this server has written.
pub(super) fn check_history(
    volume: VolumeId,
    own: Option<&Roster>,
    valid: &Roster,
    last_revision: u64,
) -> Result<(), Divergence> {
    match own {
        Some(own) if valid.is_forked_by(own) => Err(Divergence::RecoveredAlone),
        Some(own) if own.revision > last_revision => Err(Divergence::NewerRoster),
        _ if valid.member(volume).is_some_and(|member| member.diverged) => Err(Divergence::MissedRebuild),
        _ => Ok(()),
    }
}

/// Like [`check_history`], for the removed volume at `path`. It must prove that it has missed no recovery, unless it has no roster.
pub(super) fn check_history_of_removed(
    disk: &dyn Disk,
    path: &Path,
    volume: VolumeId,
    valid: &Roster,
    last_revision: u64,
) -> Result<(), Divergence> {
    let own = Roster::read(disk, path);
    check_history(volume, own.as_ref().ok().and_then(Option::as_ref), valid, last_revision)?;
    let doubt = match own {
        Err(_) => "its roster is unreadable",
        Ok(Some(own)) if own.recoveries != valid.recoveries => "a metadata replica was adopted without it",
        Ok(Some(_)) if VolumeIdentity::has_earlier_format(disk, path) => {
            "it was last used by a release that recorded no recoveries"
        }
        Ok(_) => return Ok(()),
    };
    Err(Divergence::Unknown(doubt))
}
