//! Changes of membership. Each is in the rosters of a majority of the volumes before it takes effect.

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use super::Membership;
use super::MembershipError;
use super::VolumeState;
use crate::base::VolumeId;
use crate::base::VolumeLabel;
use crate::local::PlacementRules;
use crate::local::VolumeMap;
use crate::local::VolumeSlot;
use crate::sys::timer;
use crate::volume::Roster;
use crate::volume::RosterMember;
use crate::volume::Volume;
use crate::volume::VolumeIdentity;

/// Longest time that a change waits for the volumes to write a file.
pub(super) const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the path as a roster records it.
fn normalized(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned()).components().collect()
}

impl Membership {
    /// Adds a volume in a new or empty directory, or one that was removed.
    pub(crate) fn add(
        &self,
        path: &Path,
        label: VolumeLabel,
        force: bool,
    ) -> Result<VolumeId, MembershipError> {
        let mut last_revision = self.last_revision.lock();
        let members = self.parts.members();
        if let Some(removed) = self.removed_volume_at(members.roster(), path) {
            self.readmit(&mut last_revision, &members, removed, &normalized(path), label, force)?;
            return Ok(removed.volume);
        }
        let (volume, capacity) = self.prepare_volume(&members, path, None)?;
        let id = volume.id();
        let mut roster = Roster::clone(members.roster());
        let member = RosterMember::new(id, volume.root().to_owned(), capacity, self.clock.now());
        roster.members.push(RosterMember { label: Some(label), ..member });
        self.commit_with_volume(&mut last_revision, &members, roster, volume)?;
        tracing::info!(volume = %id, path = %path.display(), "a volume was added");
        Ok(id)
    }

    /// Drains a volume. This is refused without `force` if each blob would have fewer copies than now.
    pub(crate) fn drain(&self, volume: VolumeId, force: bool) -> Result<(), MembershipError> {
        let mut last_revision = self.last_revision.lock();
        let members = self.parts.members();
        let roster = self.with_state(&members, volume, VolumeState::Draining)?;
        self.check_enough_left(&roster)?;
        if !force {
            self.check_as_many_copies(&members, &roster)?;
        }
        self.commit(&mut last_revision, members.slots().to_vec(), roster)?;
        tracing::info!(%volume, "the volume is drained");
        Ok(())
    }

    /// Lets a volume take copies again.
    pub(crate) fn undrain(&self, volume: VolumeId) -> Result<(), MembershipError> {
        let mut last_revision = self.last_revision.lock();
        let members = self.parts.members();
        let roster = self.with_state(&members, volume, VolumeState::Active)?;
        self.commit(&mut last_revision, members.slots().to_vec(), roster)?;
        tracing::info!(%volume, "the volume takes copies again");
        Ok(())
    }

    /// Removes a volume. Without `force`, the caller has checked that the volume is empty, and there are three steps. If
    /// the process stops before the last one, the volume is still draining, and the same call continues.
    ///
    /// 1. The volume loses its vote on metadata, so no start needs its replica.
    /// 2. Its secrets and its replica are deleted.
    /// 3. The rosters record the removal.
    pub(crate) fn remove(&self, volume: VolumeId, force: bool) -> Result<(), MembershipError> {
        let mut last_revision = self.last_revision.lock();
        let members = self.parts.members();
        let slot = members.slot(volume).ok_or(MembershipError::Unknown(volume))?;
        // Operators can also remove a drained volume by force, because a partly broken disk may never become
        // empty.
        let is_draining = members.state(volume) == VolumeState::Draining;
        if force && !is_draining && slot.health().is_usable() {
            return Err(MembershipError::Answers(volume));
        }
        // Since the check, the volume may have been undrained.
        if !force && !is_draining {
            return Err(MembershipError::Active(volume));
        }
        self.check_enough_left(&self.with_state(&members, volume, VolumeState::Removed)?)?;
        self.check_metadata_elsewhere(&members, volume)?;
        let votes = members.roster().voters().any(|voter| voter.volume == volume);
        if !force && votes && !self.remove_voter(&mut last_revision, &members, volume)? {
            return Err(MembershipError::Metadata(volume));
        }
        // A volume that is given up by force keeps everything, because its data may have to be salvaged.
        let deleted = if force { Ok(()) } else { self.delete_secrets(slot) };
        let roster = self.with_state(&self.parts.members(), volume, VolumeState::Removed)?;
        let slots = self.slots_without(&members, volume, None);
        self.commit_without_volume(&mut last_revision, (slots, roster), volume)?;
        self.detach_removed(slot);
        tracing::info!(%volume, "the volume was removed");
        deleted.map_err(|error| {
            let text = format!("{} was removed, but it may still have metadata and secrets ({error}); delete its path from storage.volumes, and keep the disk safe", slot.path().display());
            crate::resources::Error::unavailable(text).into()
        })
    }

    /// Replaces a volume by a new one. An unreachable volume is removed, if the caller has found it dispensable.
    pub(crate) fn replace(
        &self,
        old: VolumeId,
        path: &Path,
        is_dispensable: bool,
    ) -> Result<VolumeId, MembershipError> {
        let mut last_revision = self.last_revision.lock();
        let members = self.parts.members();
        let slot = members.slot(old).ok_or(MembershipError::Unknown(old))?;
        // A volume that cannot be written may still have the last copy of a blob.
        let is_readable = slot.volume().is_some() && slot.answers();
        if !is_readable && !is_dispensable {
            return Err(MembershipError::Silent(old));
        }
        let state = if is_readable { VolumeState::Draining } else { VolumeState::Removed };
        // All checks come before the format, so that a refused change leaves no trace on the new disk.
        let mut roster = self.with_state(&members, old, state)?;
        if state == VolumeState::Removed {
            self.check_metadata_elsewhere(&members, old)?;
        }
        let replaced = (state == VolumeState::Removed).then_some(old);
        let (volume, capacity) = self.prepare_volume(&members, path, replaced)?;
        let id = volume.id();
        let mut member = RosterMember::new(id, volume.root().to_owned(), capacity, self.clock.now());
        if let Some(old) = roster.member_mut(old) {
            member.label = old.label;
            // The new volume takes over the points of the old one. The old one gets other points, in case it
            // takes copies again.
            member.place = std::mem::replace(&mut old.place, old.volume);
            if member.place == old.volume {
                old.place = id;
            }
        }
        roster.members.push(member);
        match state {
            VolumeState::Removed => {
                let slots = self.slots_without(&members, old, Some(VolumeSlot::present(volume)));
                self.commit_without_volume(&mut last_revision, (slots, roster), old)?;
                self.detach_removed(slot);
                self.presence.lock().get_mut(id).since = self.clock.now();
            }
            _ => self.commit_with_volume(&mut last_revision, &members, roster, volume)?,
        }
        tracing::info!(%old, new = %id, path = %path.display(), "a volume was replaced");
        Ok(id)
    }

    /// Formats a directory as a volume and locks it. Returns the volume and the size of its disk in bytes.
    /// The path may be that of the volume `replaced`.
    fn prepare_volume(
        &self,
        members: &VolumeMap,
        path: &Path,
        replaced: Option<VolumeId>,
    ) -> Result<(Arc<Volume>, u64), MembershipError> {
        let path = normalized(path);
        let refused = |reason: String| MembershipError::Path { path: path.clone(), reason };
        self.check_path(members, &path, replaced)?;
        let is_formatted = self.check_contents(members, &path)?;
        let disk = &self.disk;
        disk.create_dirs(&path).map_err(|error| refused(error.to_string()))?;
        let lock = Volume::lock(disk.as_ref(), &path).map_err(|error| refused(error.to_string()))?;
        let lock = lock.ok_or_else(|| refused("another process has it locked".to_owned()))?;
        let mut volume = match is_formatted {
            // An earlier change formatted the volume, but no majority accepted the change.
            true => Volume::open(Arc::clone(disk), &path),
            false => {
                let identity = VolumeIdentity {
                    volume_id: self.random_id(),
                    deployment_id: members.roster().deployment,
                    created: self.clock.now(),
                };
                // Write the current roster first, which does not contain the volume. If the change is
                // interrupted, this shows that the volume does not belong to the deployment.
                let prepared = Volume::prepare_directory(disk.as_ref(), &path, members.roster());
                prepared.and_then(|()| Volume::format(Arc::clone(disk), &path, identity))
            }
        }
        .map_err(|error| refused(error.to_string()))?;
        volume.hold(lock);
        volume.measure_flushes();
        let space = volume.space().map_err(|error| refused(error.to_string()))?;
        self.warn_about_shared_disk(members, &path);
        Ok((Arc::new(volume), space.total_bytes))
    }

    /// Commits a roster with an additional volume.
    pub(super) fn commit_with_volume(
        &self,
        last_revision: &mut u64,
        members: &VolumeMap,
        roster: Roster,
        volume: Arc<Volume>,
    ) -> Result<(), MembershipError> {
        let mut slots = members.slots().to_vec();
        let id = volume.id();
        slots.push(Arc::new(VolumeSlot::present(volume)));
        self.commit(last_revision, slots, roster)?;
        self.presence.lock().get_mut(id).since = self.clock.now();
        Ok(())
    }

    /// Commits a roster in which `volume` is removed, and closes its metadata replica. If it voted, commits no longer need its vote.
    fn commit_without_volume(
        &self,
        last_revision: &mut u64,
        (slots, mut roster): (Vec<Arc<VolumeSlot>>, Roster),
        volume: VolumeId,
    ) -> Result<(), MembershipError> {
        let was_voter = roster.member(volume).is_some_and(|member| member.metadata);
        if let Some(member) = roster.member_mut(volume) {
            member.metadata = false;
        }
        match was_voter {
            true => self.commit_without_voter(last_revision, slots, roster, volume)?,
            false => {
                self.commit(last_revision, slots, roster)?;
                self.detach_learner(volume)?;
            }
        }
        self.presence.lock().remove(volume);
        Ok(())
    }

    /// Detaches a removed volume. Its disk gets the new roster if it can still be written.
    fn detach_removed(&self, slot: &Arc<VolumeSlot>) {
        let roster = Arc::clone(self.parts.members().roster());
        if let Some(volume) = slot.volume() {
            slot.detach();
            let id = slot.id();
            let started = slot.pool.start(move || match volume.advance_roster(&roster) {
                Ok(()) => {}
                Err(error) => tracing::debug!(volume = %id, %error, "it does not know that it was removed"),
            });
            // If this fails, the rosters of the other volumes still contain the removal.
            drop(started);
        }
    }

    /// Returns the slots of all volumes except `volume`, and of a new one.
    fn slots_without(
        &self,
        members: &VolumeMap,
        volume: VolumeId,
        new: Option<VolumeSlot>,
    ) -> Vec<Arc<VolumeSlot>> {
        let others = members.slots().iter().filter(|slot| slot.id() != volume);
        others.cloned().chain(new.map(Arc::new)).collect()
    }

    /// Returns the roster with a new state of one volume.
    pub(super) fn with_state(
        &self,
        members: &VolumeMap,
        volume: VolumeId,
        state: VolumeState,
    ) -> Result<Roster, MembershipError> {
        let mut roster = Roster::clone(members.roster());
        match roster.member_mut(volume).filter(|member| member.belongs()) {
            Some(member) => member.state = state,
            None => return Err(MembershipError::Unknown(volume)),
        }
        Ok(roster)
    }

    /// Writes a new roster to all present volumes. The change takes effect if a majority of the deployment's
    /// volumes has it.
    pub(super) fn commit(
        &self,
        last_revision: &mut u64,
        slots: Vec<Arc<VolumeSlot>>,
        mut roster: Roster,
    ) -> Result<(), MembershipError> {
        *last_revision += 1;
        roster.revision = *last_revision;
        let roster = Arc::new(roster);
        let (members, needed) = (roster.belonging().count(), roster.majority());
        let acks = self.write_rosters(&slots, &roster, needed);
        if acks < needed {
            // Some volumes have the failed change. They get the old roster with a higher revision, so that
            // the next start does not use the change.
            let before = self.parts.members();
            *last_revision += 1;
            let undo = Roster { revision: *last_revision, ..Roster::clone(before.roster()) };
            self.write_rosters(before.slots(), &Arc::new(undo), before.roster().majority());
            return Err(MembershipError::TooFew { acks, members, needed });
        }
        self.publish(slots, roster);
        self.update_metrics();
        Ok(())
    }

    /// Uses these volumes for new requests, and notifies the subscribers of changes.
    pub(super) fn publish(&self, slots: Vec<Arc<VolumeSlot>>, roster: Arc<Roster>) {
        self.publish_with(slots, roster, Arc::clone(self.parts.members().rules()));
    }

    /// The same with other rules.
    pub(super) fn publish_with(
        &self,
        slots: Vec<Arc<VolumeSlot>>,
        roster: Arc<Roster>,
        rules: Arc<PlacementRules>,
    ) {
        let out = self.presence.lock().out();
        let revision = roster.revision;
        self.parts.set_members(VolumeMap::new(slots, roster, rules, &out));
        self.changes.send_replace(revision);
    }

    /// Writes a roster to all present volumes. Returns the number of volumes that have it, as soon as this is
    /// `needed` or the time is over.
    fn write_rosters(&self, slots: &[Arc<VolumeSlot>], roster: &Arc<Roster>, needed: usize) -> usize {
        let (done, written) = crossbeam_channel::unbounded();
        let mut waiting = 0;
        for slot in slots {
            let Some(volume) = slot.volume() else { continue };
            let (roster, done, id) = (Arc::clone(roster), done.clone(), slot.id());
            let presence = Arc::clone(&self.presence);
            let started = slot.pool.start(move || {
                let outcome = volume.advance_roster(&roster);
                match &outcome {
                    Ok(()) => {
                        let mut presence = presence.lock();
                        let record = presence.get_mut(id);
                        record.revision = record.revision.max(roster.revision);
                    }
                    Err(error) => tracing::warn!(volume = %id, %error, "the roster could not be written"),
                }
                let _ = done.send(outcome.is_ok());
            });
            waiting += usize::from(started.is_ok());
        }
        drop(done);
        let deadline = timer::now() + WRITE_TIMEOUT;
        let mut acks = 0;
        for _ in 0..waiting {
            match timer::receive_by(&written, deadline) {
                Ok(is_written) => acks += usize::from(is_written),
                Err(_) => break,
            }
            if acks >= needed {
                break;
            }
        }
        acks
    }

    /// Writes the roster to volumes that have an older one, because they were absent or failed when it
    /// changed.
    pub(super) fn update_old_rosters(&self, members: &VolumeMap) {
        let roster = members.roster();
        let is_old = |slot: &&Arc<VolumeSlot>| {
            slot.volume().is_some()
                && slot.health().is_usable()
                && self.presence.lock().get(slot.id()).revision < roster.revision
        };
        let outdated: Vec<Arc<VolumeSlot>> = members.slots().iter().filter(is_old).cloned().collect();
        if !outdated.is_empty() {
            self.write_rosters(&outdated, roster, outdated.len());
        }
    }
}
