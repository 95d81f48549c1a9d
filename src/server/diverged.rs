//! Finds the members that are on another branch of the history than the valid roster, after the metadata was adopted or rebuilt. Pure.
//!
//! Such a volume can have objects that the valid metadata does not know. A server and the check refuse it; an adoption or a rebuild
//! with all volumes joins the branches.

use std::path::Path;

use holdall_core::base::VolumeId;
use holdall_engines::volume::Roster;

/// A volume that is present.
pub(crate) struct PresentVolume<'a> {
    pub(crate) id: VolumeId,
    pub(crate) path: &'a Path,
    /// Its copy of the roster, if that is readable.
    pub(crate) roster: Option<&'a Roster>,
    pub(crate) has_metadata: bool,
}

/// Returns the diverged members among the `present` volumes.
pub(crate) fn members<'a>(
    valid: &'a Roster,
    present: &'a [PresentVolume<'a>],
) -> impl Iterator<Item = &'a PresentVolume<'a>> {
    present.iter().filter(|volume| {
        let Some(member) = valid.member(volume.id) else {
            // It was added on another branch.
            return volume.roster.is_some_and(|own| own.recoveries != valid.recoveries);
        };
        let is_other_branch =
            |own: &Roster| valid.is_forked_by(own) || (own.is_forked_by(valid) && has_majority(own, present));
        member.belongs() && (member.diverged || volume.roster.is_some_and(is_other_branch))
    })
}

/// Returns whether a majority of the voters of an outdated roster has returned. They may have continued without the other volumes.
fn has_majority(outdated: &Roster, present: &[PresentVolume<'_>]) -> bool {
    let is_voter = |volume: &&PresentVolume<'_>| {
        volume.has_metadata
            && volume.roster.is_some_and(|own| own.recoveries == outdated.recoveries)
            && outdated.voters().any(|voter| voter.volume == volume.id)
    };
    present.iter().filter(is_voter).count() > outdated.voters().count() / 2
}
