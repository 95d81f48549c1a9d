//! The return of a removed volume. Its disk may have the last sound copy of a blob, because damage to the other copies can go
//! unnoticed until the repair reads them.
//!
//! The volume returns like one that was absent for long: without a vote on metadata, and with outdated part files that the jobs delete.
//! Its metadata and its secrets are set aside, because the root credentials and the keys may have been replaced without it.

use std::path::Path;
use std::sync::Arc;

use super::Membership;
use super::MembershipError;
use super::VolumeState;
use super::history::check_history_of_removed;
use super::secrets::set_aside;
use super::watch::reopen;
use crate::base::VolumeId;
use crate::base::VolumeLabel;
use crate::local::VolumeMap;
use crate::volume::Roster;
use crate::volume::RosterMember;
use crate::volume::VolumeIdentity;

impl Membership {
    /// Returns the removed volume of this deployment that is in a directory.
    pub(super) fn removed_volume_at<'a>(&self, roster: &'a Roster, path: &Path) -> Option<&'a RosterMember> {
        let identity = VolumeIdentity::read(self.disk.as_ref(), path).ok()?;
        roster.member(identity.volume_id).filter(|member| !member.belongs())
    }

    /// Makes a removed volume active again, with its files. It keeps its label unless it is given one. `force` accepts a volume
    /// from another branch of the history.
    pub(super) fn readmit(
        &self,
        last_revision: &mut u64,
        members: &VolumeMap,
        removed: &RosterMember,
        path: &Path,
        label: VolumeLabel,
        force: bool,
    ) -> Result<(), MembershipError> {
        let refused = |reason: String| MembershipError::Path { path: path.to_owned(), reason };
        let (id, mut roster) = (removed.volume, Roster::clone(members.roster()));
        self.check_path(members, path, None)?;
        if !force {
            check_history_of_removed(self.disk.as_ref(), path, id, &roster, *last_revision)
                .map_err(|reason| refused(format!("{}. To add it anyway, pass --force", reason.explain())))?;
        }
        let (volume, own) = reopen(Arc::clone(&self.disk), path, id, roster.deployment).map_err(refused)?;
        let now = self.clock.now();
        set_aside(&volume, now)
            .map_err(|error| refused(format!("its old metadata cannot be set aside: {error}")))?;
        let is_place_taken = roster.belonging().any(|member| member.place == removed.place);
        let place = if is_place_taken { self.random_id() } else { removed.place };
        if let Some(member) = roster.member_mut(id) {
            (member.state, member.metadata, member.place) = (VolumeState::Active, false, place);
            (member.path, member.added, member.diverged) = (path.to_owned(), now, false);
            member.label = Some(label).filter(|label| *label != VolumeLabel::default()).or(member.label);
        }
        // Its own copy must not outrank the roster that this change writes.
        *last_revision = own.map_or(0, |own| own.revision).max(*last_revision);
        self.commit_with_volume(last_revision, members, roster, Arc::new(volume))?;
        tracing::info!(volume = %id, path = %path.display(), "a removed volume was added again");
        Ok(())
    }

    /// Returns a new id for a volume, or for its points on the ring.
    pub(super) fn random_id(&self) -> VolumeId {
        let mut random = [0; 16];
        self.entropy.fill(&mut random);
        VolumeId::from_bytes(random)
    }
}
