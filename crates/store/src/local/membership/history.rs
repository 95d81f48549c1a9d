//! Decides whether a returning volume shares the history of the running server. Otherwise the sweep would delete the files that only
//! this volume has.

use crate::base::VolumeId;
use crate::volume::Roster;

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
        _ if valid.member(volume).is_some_and(|member| member.missed_rebuild) => {
            Err(Divergence::MissedRebuild)
        }
        _ => Ok(()),
    }
}
