//! Regular checks for volumes that disappear or return. Each volume is checked every few seconds, on its own
//! threads.
//!
//! If the identity file of a volume is missing, the volume becomes absent. It is attached again when its path
//! has the same identity file. Anything else at this path is not changed, and logged once. A volume that is
//! absent or failed for a long time is out: it leaves the ring, and returns to it when it answers again.

use std::collections::HashMap;
use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::Weak;
use std::time::Duration;
use std::time::Instant;

use crossbeam_channel::Receiver;
use crossbeam_channel::RecvTimeoutError;

use super::Membership;
use super::history::check_history;
use super::history::check_replica_is_known;
use super::metadata::replica_place;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::local::VolumeMap;
use crate::local::VolumeSlot;
use crate::sys::disk::Disk;
use crate::sys::disk::Space;
use crate::sys::timer;
use crate::volume::Roster;
use crate::volume::Volume;
use crate::volume::VolumeErrorKind;
use crate::volume::VolumeIdentity;

/// Time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Longest time that a check waits for the volumes. Later results are ignored, and the next check starts
/// again.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// Results of earlier checks.
pub(super) struct VolumePresence {
    volumes: HashMap<VolumeId, PresenceRecord>,
    /// Record of volumes that were not checked yet.
    unknown: PresenceRecord,
}

/// Results of earlier checks of one volume.
#[derive(Debug, Clone, Default)]
pub(super) struct PresenceRecord {
    /// Time when the volume last became present or absent.
    pub(super) since: Timestamp,
    /// Reason why the volume is absent.
    pub(super) reason: Option<String>,
    /// Time since when the volume has been absent or failed.
    unusable_since: Option<Instant>,
    /// `true` if the volume has left the ring, so that its copies are made again on other volumes.
    pub(super) is_out: bool,
    /// Revision of the last roster that this server wrote to the volume.
    pub(super) revision: u64,
    /// Time at which a new metadata replica on the volume last failed.
    pub(super) replica_failed: Option<Instant>,
    /// `true` while a check waits for the disk.
    is_checking: bool,
}

impl VolumePresence {
    pub(super) fn new(roster: &Roster, now: Timestamp) -> Self {
        let unknown = PresenceRecord { since: now, ..PresenceRecord::default() };
        let volumes = roster.belonging().map(|member| (member.volume, unknown.clone())).collect();
        Self { volumes, unknown }
    }

    pub(super) fn get(&self, volume: VolumeId) -> &PresenceRecord {
        self.volumes.get(&volume).unwrap_or(&self.unknown)
    }

    pub(super) fn get_mut(&mut self, volume: VolumeId) -> &mut PresenceRecord {
        self.volumes.entry(volume).or_insert_with(|| self.unknown.clone())
    }

    /// Returns the volumes that have left the ring.
    pub(super) fn out(&self) -> HashSet<VolumeId> {
        self.volumes.iter().filter(|(_, record)| record.is_out).map(|(volume, _)| *volume).collect()
    }

    pub(super) fn remove(&mut self, volume: VolumeId) {
        self.volumes.remove(&volume);
    }
}

/// Result of checking one volume.
enum VolumeCheck {
    /// The volume is still present.
    Present(Space),
    /// The volume was absent and is present again. It has this roster, if it can be read.
    Returned(Box<Volume>, Option<Roster>),
    /// The volume is absent, for this reason.
    Absent(String),
    /// The disk returned an error, which does not show whether the volume is present.
    Unknown,
}

/// Checks the volumes regularly until the sender of `ended` is dropped.
pub(super) fn check_regularly(membership: &Weak<Membership>, ended: &Receiver<()>) {
    while let Err(RecvTimeoutError::Timeout) = timer::receive_within(ended, CHECK_INTERVAL) {
        let Some(membership) = membership.upgrade() else { return };
        membership.check_volumes();
    }
}

impl Membership {
    /// Checks every volume once, and updates the volumes, the ring and old rosters accordingly.
    pub(crate) fn check_volumes(&self) {
        let _one_at_a_time = self.last_revision.lock();
        let members = self.parts.members();
        let (sender, results) = crossbeam_channel::unbounded();
        let mut waiting = 0;
        for slot in members.slots() {
            if std::mem::replace(&mut self.presence.lock().get_mut(slot.id()).is_checking, true) {
                // The last check of this volume has not ended, because its disk hangs.
                continue;
            }
            let (sender, present) = (sender.clone(), slot.volume());
            let (disk, deployment) = (Arc::clone(&self.disk), members.roster().deployment);
            let (id, path, presence) = (slot.id(), slot.path().to_owned(), Arc::clone(&self.presence));
            let started = slot.pool.start(move || {
                let result = match present {
                    Some(volume) => check_present(&volume),
                    None => check_replica_is_known(disk.as_ref(), &path)
                        .map_err(|reason| reason.explain())
                        .and_then(|()| reopen(disk, &path, id, deployment))
                        .map_or_else(VolumeCheck::Absent, |(volume, roster)| {
                            VolumeCheck::Returned(Box::new(volume), roster)
                        }),
                };
                presence.lock().get_mut(id).is_checking = false;
                let _ = sender.send((id, result));
            });
            match started {
                Ok(_) => waiting += 1,
                Err(_) => self.presence.lock().get_mut(slot.id()).is_checking = false,
            }
        }
        drop(sender);
        let deadline = timer::now() + CHECK_TIMEOUT;
        let mut has_changed = false;
        for _ in 0..waiting {
            let Ok((volume, result)) = timer::receive_by(&results, deadline) else { break };
            if let Some(slot) = members.slot(volume) {
                has_changed |= self.apply_check(&members, slot, result);
            }
        }
        has_changed |= self.update_out_volumes(&members);
        self.update_old_rosters(&members);
        if has_changed {
            let members = self.parts.members();
            self.publish(members.slots().to_vec(), Arc::clone(members.roster()));
        }
        self.update_metrics();
    }

    /// Applies the result of checking one volume. Returns whether the volume became present or absent.
    fn apply_check(&self, members: &VolumeMap, slot: &Arc<VolumeSlot>, result: VolumeCheck) -> bool {
        match result {
            VolumeCheck::Present(space) => slot.free_space().update(space),
            VolumeCheck::Unknown => {}
            VolumeCheck::Returned(volume, roster) => {
                return self.attach(members, slot, *volume, roster.as_ref());
            }
            VolumeCheck::Absent(reason) => return self.mark_absent(slot, reason),
        }
        false
    }

    /// Attaches a volume that is present again, and its metadata replica. Returns whether the volume became
    /// present or absent.
    fn attach(
        &self,
        members: &VolumeMap,
        slot: &Arc<VolumeSlot>,
        volume: Volume,
        roster: Option<&Roster>,
    ) -> bool {
        if let Err(reason) = check_history(slot.id(), roster, members.roster(), members.roster().revision) {
            return self.mark_absent(slot, reason.explain());
        }
        if let Ok(space) = volume.space() {
            slot.free_space().update(space);
        }
        tracing::info!(volume = %slot.id(), path = %slot.path().display(), "a volume is there again");
        slot.attach(Arc::new(volume));
        {
            let mut presence = self.presence.lock();
            let record = presence.get_mut(slot.id());
            (record.since, record.reason, record.revision) = (self.clock.now(), None, 0);
        }
        let votes = members.roster().member(slot.id()).is_some_and(|member| member.metadata);
        // If the replica was open when the disk disappeared, it opens itself again, and this call has no
        // effect.
        if votes && let Err(error) = self.meta.attach(replica_place(slot), true) {
            tracing::warn!(volume = %slot.id(), %error, "its replica of the metadata could not be attached");
        }
        true
    }

    /// Marks a volume as absent, and logs each new reason once. Returns whether the volume was present
    /// before.
    fn mark_absent(&self, slot: &Arc<VolumeSlot>, reason: String) -> bool {
        let was_present = slot.volume().is_some();
        let mut presence = self.presence.lock();
        let record = presence.get_mut(slot.id());
        if was_present || record.reason.as_ref() != Some(&reason) {
            tracing::error!(volume = %slot.id(), path = %slot.path().display(), %reason, "a volume is absent");
            if was_present {
                record.since = self.clock.now();
            }
            record.reason = Some(reason);
        }
        if was_present {
            slot.detach();
        }
        was_present
    }

    /// Determines which volumes have been absent or failed for too long. Returns whether a volume left the
    /// ring or returned to it.
    fn update_out_volumes(&self, members: &VolumeMap) -> bool {
        let now = timer::now();
        let mut has_changed = false;
        let mut presence = self.presence.lock();
        for slot in members.slots() {
            let record = presence.get_mut(slot.id());
            match slot.health().is_usable() {
                true => record.unusable_since = None,
                false => _ = record.unusable_since.get_or_insert(now),
            }
            let is_out =
                record.unusable_since.is_some_and(|since| now.duration_since(since) >= self.out_after);
            if is_out != std::mem::replace(&mut record.is_out, is_out) {
                has_changed = true;
                let away = self.out_after;
                match is_out {
                    true => {
                        tracing::error!(volume = %slot.id(), ?away, "unreachable for too long: its copies are recreated on other volumes")
                    }
                    false => tracing::info!(volume = %slot.id(), "it takes copies again"),
                }
            }
        }
        has_changed
    }
}

/// Checks a volume that was present.
fn check_present(volume: &Volume) -> VolumeCheck {
    if let Err(problem) = volume.check_pool(None) {
        return VolumeCheck::Absent(problem);
    }
    match VolumeIdentity::read(volume.disk().as_ref(), volume.root()) {
        Ok(identity) if identity.volume_id == volume.id() => {
            // The status reports a failure.
            let _ = volume.mend_directories();
            volume.space().map_or(VolumeCheck::Unknown, VolumeCheck::Present)
        }
        Ok(other) => VolumeCheck::Absent(format!("another volume is in its place: {}", other.volume_id)),
        Err(error) if matches!(error.kind(), VolumeErrorKind::Missing) => {
            VolumeCheck::Absent("its identity file is gone: is its disk mounted?".to_owned())
        }
        // The circuit breakers of the volume handle disks that fail.
        Err(_) => VolumeCheck::Unknown,
    }
}

/// Opens and locks a volume that is at a path again, and returns it with its roster. Otherwise returns the reason, and writes nothing.
pub(super) fn reopen(
    disk: Arc<dyn Disk>,
    path: &Path,
    id: VolumeId,
    deployment: DeploymentId,
) -> Result<(Volume, Option<Roster>), String> {
    let mut volume = match Volume::open(Arc::clone(&disk), path) {
        Ok(volume) if volume.deployment() != deployment => {
            return Err("a volume of another deployment is in its place".to_owned());
        }
        Ok(volume) if volume.id() != id => {
            return Err(format!("another volume is in its place: {}", volume.id()));
        }
        Ok(volume) => volume,
        Err(error) if matches!(error.kind(), VolumeErrorKind::Missing) => {
            return Err("there is no volume at its path: is its disk mounted?".to_owned());
        }
        Err(error) => return Err(error.to_string()),
    };
    match Volume::lock(disk.as_ref(), path) {
        Ok(Some(lock)) => volume.hold(lock),
        Ok(None) => return Err("another process has it locked".to_owned()),
        Err(error) => return Err(error.to_string()),
    }
    // The volume may have been absent since the upgrade, and is about to get data of the new format.
    if let Err(error) = VolumeIdentity::raise_format(disk.as_ref(), path) {
        tracing::warn!(%error, "the format of this release could not be recorded on a volume");
    }
    volume.measure_flushes();
    // If the roster cannot be read, it will be written again.
    let roster = Roster::read(disk.as_ref(), path).unwrap_or_default();
    Ok((volume, roster))
}
