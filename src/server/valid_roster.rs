//! Chooses the valid roster among the copies on the volumes, for the server and for the commands that open stopped volumes. Pure.
//!
//! The copy with the highest revision is valid, unless the deployment has forked: a volume was removed, and then used on its own. Such
//! a volume can have the highest revision, and its metadata would replace the current one.

use std::cmp::Reverse;
use std::path::Path;

use super::plan_error::PlanError;
use holdall_core::base::VolumeId;
use holdall_engines::volume::Roster;

/// The roster in one directory.
pub(crate) struct RosterCopy<'a> {
    pub(crate) path: &'a Path,
    /// `None` if the directory has no identity file.
    pub(crate) volume: Option<VolumeId>,
    pub(crate) roster: &'a Roster,
}

impl RosterCopy<'_> {
    /// Returns whether a member has a newer copy. A removal that has failed is followed by one.
    fn is_superseded(&self, copies: &[Self]) -> bool {
        let is_member = |other: &Self| self.roster.belonging().any(|it| Some(it.volume) == other.volume);
        copies.iter().any(|other| is_member(other) && other.roster.revision > self.roster.revision)
    }

    /// Returns whether this copy continues a membership that `other` has ended. A volume that has returned has a new time of addition.
    fn ignores_its_removal(&self, other: &Self) -> bool {
        let members = self.volume.and_then(|id| self.roster.member(id).zip(other.roster.member(id)));
        self.roster.revision >= other.roster.revision
            && members
                .is_some_and(|(own, theirs)| own.belongs() && !theirs.belongs() && own.added == theirs.added)
    }
}

/// Returns the valid roster, or `None` if there is no copy.
pub(crate) fn choose<'a>(copies: &[RosterCopy<'a>]) -> Result<Option<&'a Roster>, PlanError> {
    for other in copies.iter().filter(|copy| !copy.is_superseded(copies)) {
        if let Some(forked) = copies.iter().find(|copy| copy.ignores_its_removal(other)) {
            return Err(PlanError::Forked { path: forked.path.to_owned(), other: other.path.to_owned() });
        }
    }
    // Of equal revisions, the one with fewer recoveries lets `diverged` see the fork in any order of the copies.
    let rank = |roster: &&Roster| (roster.revision, Reverse(roster.recoveries.len()));
    Ok(copies.iter().map(|copy| copy.roster).max_by_key(rank))
}
