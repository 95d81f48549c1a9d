//! Moves files to a volume that has much fewer than its share, such as a new one. Placement by free space cannot fill it
//! alone: one empty disk among full ones takes no blob.
//!
//! Only blobs with a location take part; the ring moves the others. Shares are numbers of files, because ids are random
//! and a census does not read lengths.

use std::collections::HashMap;

use crate::base::VolumeId;
use crate::local::VolumeMap;
use crate::local::VolumePool;
use crate::meta::records::BlobLocation;
use crate::volume::capacity;

/// A volume gets files if it lacks more than this part of its share, and more than chance explains.
const DEFICIT_MIN: f64 = 0.05;

/// A volume gives a file only to one that is at most this much fuller, because a disk can have other files too.
const FILL_TOLERANCE: f64 = 0.01;

/// Number of files that each volume should get; negative if it can give some.
#[derive(Clone, Default)]
pub(super) struct Balance(HashMap<VolumeId, i64>);

impl Balance {
    /// Plans the moves from the number of files on each volume that answers.
    pub(super) fn plan(members: &VolumeMap, files: &HashMap<VolumeId, u64>) -> Self {
        let mut wanted = HashMap::new();
        for pool in members.pools() {
            let counted = pool.members.iter().filter(|(slot, _)| pool.slot(slot.id()).is_some());
            let counted: Vec<_> = counted
                .filter_map(|(slot, size)| Some((slot.id(), *size, *files.get(&slot.id())?)))
                .collect();
            let width = members.replicas() + usize::from(pool.data_shards) - 1;
            let sizes: Vec<u64> = counted.iter().map(|(_, size, _)| *size).collect();
            let limit = capacity::usable_per_volume(&sizes, width.min(sizes.len()));
            let total_size: f64 = sizes.iter().map(|size| limit.min(*size) as f64).sum();
            let total_files: f64 = counted.iter().map(|(.., files)| *files as f64).sum();
            for (volume, size, files) in counted {
                let share = total_files * limit.min(size) as f64 / total_size.max(1.0);
                let lacking = share - files as f64;
                let is_chance = lacking > 0.0 && lacking <= (share * DEFICIT_MIN).max(2.0 * share.sqrt());
                wanted.insert(volume, if is_chance { 0 } else { lacking.floor() as i64 });
            }
        }
        Self(wanted)
    }

    /// Returns the number of planned moves.
    pub(super) fn moves(&self) -> u64 {
        self.0.values().map(|wanted| u64::try_from(*wanted).unwrap_or(0)).sum()
    }

    /// Returns another location for a blob, if one of its files can move from a volume with too many to one with too few.
    pub(super) fn next_move(&mut self, members: &VolumeMap, location: &BlobLocation) -> Option<BlobLocation> {
        let wanted = |volume: VolumeId| self.0.get(&volume).copied().unwrap_or(0);
        let holders =
            location.volumes.iter().enumerate().filter_map(|(index, volume)| Some((index, (*volume)?)));
        let (index, from) =
            holders.filter(|(_, volume)| wanted(*volume) < 0).min_by_key(|(_, it)| wanted(*it))?;
        let pool = members.pools().iter().find(|pool| pool.slot(from).is_some())?;
        let can_take = |to: &VolumeId| {
            wanted(*to) > 0
                && !location.volumes.contains(&Some(*to))
                && fill(pool, *to) <= fill(pool, from) + FILL_TOLERANCE
        };
        let to = pool.slots.iter().map(|slot| slot.id()).filter(can_take).max_by_key(|to| wanted(*to))?;
        *self.0.entry(from).or_default() += 1;
        *self.0.entry(to).or_default() -= 1;
        let mut moved = location.clone();
        moved.volumes[index] = Some(to);
        Some(moved)
    }
}

/// Returns the used part of a volume, from 0 to 1.
fn fill(pool: &VolumePool, volume: VolumeId) -> f64 {
    let member = pool.members.iter().find(|(slot, _)| slot.id() == volume);
    member.map_or(1.0, |(slot, size)| 1.0 - slot.free_bytes() as f64 / (*size).max(1) as f64)
}
