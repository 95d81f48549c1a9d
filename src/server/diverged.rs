//! Finds the members that are on another branch of the history than the valid roster, after the metadata was adopted or rebuilt. Pure.
//!
//! Such a volume can have objects that the valid metadata does not know. A server and the check refuse it; an adoption or a rebuild
//! with all volumes joins the branches.

use holdall_core::base::VolumeId;
use holdall_engines::volume::Roster;

/// Returns whether a present volume has missed a recovery, or took part in one that the valid roster lacks. `copy` is its own roster.
pub(crate) fn is_diverged(valid: &Roster, volume: VolumeId, copy: Option<&Roster>) -> bool {
    match valid.member(volume) {
        Some(member) => {
            member.belongs() && (member.diverged || copy.is_some_and(|copy| valid.is_forked_by(copy)))
        }
        // It was added on another branch.
        None => copy.is_some_and(|copy| copy.recoveries != valid.recoveries),
    }
}
