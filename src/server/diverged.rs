//! Finds the members that are on another branch of the history than the valid roster, after the metadata was adopted or rebuilt. Pure.
//!
//! Such a volume can have objects that the valid metadata does not know. A server and the check refuse it; an adoption or a rebuild
//! with all volumes joins the branches.

use holdall_core::base::VolumeId;
use holdall_engines::volume::Roster;

/// A volume that is present.
pub(crate) struct PresentVolume<'a> {
    pub(crate) id: VolumeId,
    /// Its copy of the roster, if that is readable.
    pub(crate) roster: Option<&'a Roster>,
    /// `true` if it has a metadata replica, and a format that keeps a spare of the roster.
    pub(crate) needs_roster: bool,
}

impl PresentVolume<'_> {
    /// Returns whether the volume has missed a recovery, took part in one that the valid roster lacks, or cannot prove otherwise.
    pub(crate) fn is_diverged(&self, valid: &Roster) -> bool {
        match (valid.member(self.id), self.roster) {
            (Some(member), _) if !member.belongs() => false,
            (Some(member), _) if member.diverged => true,
            (Some(_), Some(own)) => own.recoveries != valid.recoveries,
            (Some(_), None) => self.needs_roster,
            // It was added on another branch, or was absent when an adoption wrote a new roster.
            (None, own) => own.is_none_or(|own| own.recoveries != valid.recoveries),
        }
    }
}
