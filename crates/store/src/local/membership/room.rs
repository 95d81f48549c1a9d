//! Estimates whether the part files of a volume fit on the others, before it is drained.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;

use super::Membership;
use super::MembershipError;
use super::VolumeState;
use super::secrets::on_volume;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::config::about_size;
use crate::local::VolumeMap;
use crate::local::VolumeSlot;
use crate::volume::PartName;
use crate::volume::Volume;

/// Number of part files whose lengths are read. Ids are random, so these files are a fair sample.
const SAMPLE_FILES: usize = 2000;

impl Membership {
    /// Returns a reason if the volumes that would take the files of `volume` have too little free space for them.
    pub(crate) fn drain_shortage(&self, volume: VolumeId) -> Result<Option<String>, MembershipError> {
        let members = self.parts.members();
        let roster = self.with_state(&members, volume, VolumeState::Draining)?;
        // More space would not help against these.
        self.check_enough_left(&roster)?;
        self.check_as_many_copies(&members, &roster)?;
        if members.state(volume) == VolumeState::Draining {
            return Ok(None);
        }
        let (rules, out) = (Arc::clone(members.rules()), self.presence.lock().out());
        let after = VolumeMap::new(members.slots().to_vec(), Arc::new(roster), rules, &out);
        let pool_of = |id| after.pool(after.roster().label(id).class.or(Some(VolumeClass::Ssd)));
        let pool = pool_of(volume);
        let free_by_disk: HashMap<String, u64> =
            pool.slots.iter().filter_map(|slot| Some((disk_of(slot)?, slot.free_bytes()))).collect();
        let must_move = |slot: &&Arc<VolumeSlot>| {
            // A file that moves within a file system frees what it takes. The files of an absent volume are repaired in any case.
            let needs_room = |disk: String| free_by_disk.get(&disk).is_none_or(|free| *free == 0);
            after.state(slot.id()) == VolumeState::Draining
                && pool_of(slot.id()).class == pool.class
                && disk_of(slot).is_some_and(needs_room)
        };
        let leaving = Vec::from_iter(after.slots().iter().filter(must_move));
        let free: u64 = free_by_disk.values().sum();
        if leaving.iter().map(|slot| used_bytes(slot)).sum::<u64>() <= free {
            return Ok(None);
        }
        // The file system can have other files too. If it is too slow to tell, all of them count.
        let measure = |slot: &Arc<VolumeSlot>| {
            let used = used_bytes(slot);
            on_volume(slot, "measure its files", part_bytes).map_or(used, |bytes| bytes.min(used))
        };
        let needed: u64 = leaving.into_iter().map(measure).sum();
        Ok((needed > free).then(|| {
            format!(
                "the drain must move about {}, but the volumes that would take it have {} free; delete objects, add a volume \
                 first, or drain it with force, which fills the other volumes",
                about_size(needed),
                about_size(free)
            )
        }))
    }
}

/// Returns a name for the file system of a volume, or `None` if the volume is absent.
fn disk_of(slot: &VolumeSlot) -> Option<String> {
    Some(slot.volume()?.device().map_or_else(|| slot.id().to_string(), str::to_owned))
}

/// Returns the used bytes of the file system of a volume.
fn used_bytes(slot: &VolumeSlot) -> u64 {
    slot.free_space().last().map_or(0, |space| space.total_bytes.saturating_sub(space.available_bytes))
}

/// Estimates the bytes in the part files of a volume from its first directories. The result is exact for a small volume.
fn part_bytes(volume: &Volume) -> io::Result<u64> {
    let (mut names, mut directories) = (Vec::new(), 0_u128);
    for first in 0..=u8::MAX {
        let listed = volume.names(first).map_err(io::Error::other)?;
        names.extend(listed.iter().filter_map(|name| PartName::parse(name)));
        directories += 1;
        if names.len() >= SAMPLE_FILES {
            break;
        }
    }
    let (sample, mut bytes) = (&names[..names.len().min(SAMPLE_FILES)], 0);
    for name in sample {
        bytes += volume.stat_file(*name).map_err(io::Error::other)?.map_or(0, |stat| stat.length);
    }
    let total = u128::from(bytes) * names.len() as u128 * 256 / (sample.len().max(1) as u128 * directories);
    Ok(u64::try_from(total).unwrap_or(u64::MAX))
}
