//! Placement of part files: by free space, or by consistent hashing. The functions are pure.
//!
//! The ring needs no row for each blob, but it fills small disks first. So only copies on equally free volumes use it.
//! Each volume has points on a ring of 64 bits, in proportion to its capacity. The home volumes of a blob are
//! the first R volumes clockwise from the first eight bytes of its random id. Reads continue clockwise over
//! all volumes, so they find copies that were placed by an earlier ring. A new volume takes points from all
//! others evenly. The points of a removed volume go to the volumes that follow them on the ring.

use sha2::Digest as _;

use super::capacity::usable_per_volume;
use crate::base::BlobId;
use crate::base::VolumeId;

/// Maximum number of points of one volume. The additional capacity of a larger disk does not count.
const POINTS_MAX: u64 = 1 << 14;

/// A volume on the ring.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Weight {
    /// The volume.
    pub volume: VolumeId,
    /// Id that determines the volume's points: its own, or that of the volume it replaced.
    pub place: VolumeId,
    /// Capacity in bytes.
    pub capacity_bytes: u64,
}

/// Ring with the volumes of a deployment.
pub struct Ring {
    volumes: Vec<VolumeId>,
    /// Position and index into `volumes`, ordered by position.
    points: Vec<(u64, u16)>,
}

impl Ring {
    /// Creates the ring of these volumes, with one point for every `point_bytes` of capacity. While
    /// `point_bytes` stays the same, adding or removing a volume leaves the points of all others unchanged.
    pub fn new(weights: &[Weight], point_bytes: u64) -> Self {
        let mut points = Vec::new();
        for (index, weight) in weights.iter().enumerate() {
            let count = (weight.capacity_bytes / point_bytes.max(1)).clamp(1, POINTS_MAX);
            points.extend((0..count).map(|number| (position(weight.place, number), index as u16)));
        }
        points.sort_unstable();
        Self { volumes: weights.iter().map(|weight| weight.volume).collect(), points }
    }

    /// Returns all volumes in the order in which this blob prefers them.
    pub fn order(&self, blob: BlobId) -> impl Iterator<Item = VolumeId> + '_ {
        let bytes = blob.as_bytes();
        let start = u64::from_be_bytes(std::array::from_fn(|i| bytes[i]));
        let first = self.points.partition_point(|(position, _)| *position < start);
        let mut clockwise = self.points[first..].iter().chain(&self.points[..first]);
        let mut seen = vec![false; self.volumes.len()];
        std::iter::from_fn(move || {
            let (_, index) = clockwise.find(|(_, index)| !seen[usize::from(*index)])?;
            seen[usize::from(*index)] = true;
            Some(self.volumes[usize::from(*index)])
        })
    }
}

/// Returns the indexes of all `volumes`, each with its free bytes, in the order in which they take files of a blob. The
/// first `count` are a systematic sample: the probability of each volume is proportional to its free bytes, and at most one.
/// So all volumes become full together, as far as this is possible. The others follow, the freest first.
pub fn order_by_free_space(blob: BlobId, volumes: &[(VolumeId, u64)], count: usize) -> Vec<usize> {
    let seed = twox_hash::XxHash3_64::oneshot(blob.as_bytes());
    let mut shuffled: Vec<usize> = (0..volumes.len()).collect();
    shuffled.sort_by_cached_key(|index| {
        twox_hash::XxHash3_64::oneshot_with_seed(seed, volumes[*index].0.as_bytes())
    });
    let step = usable_per_volume(&volumes.iter().map(|(_, free)| *free).collect::<Vec<_>>(), count);
    // The volumes lie side by side on a line. The sample has those at `count` points, which are one step apart.
    let (mut to_point, mut left) = (seed % step.max(1), count);
    let (mut order, mut others): (Vec<usize>, Vec<usize>) = shuffled.into_iter().partition(|index| {
        let length = volumes[*index].1.min(step);
        let is_chosen = left > 0 && to_point < length;
        left -= usize::from(is_chosen);
        to_point = if is_chosen { step - (length - to_point) } else { to_point.saturating_sub(length) };
        is_chosen
    });
    others.sort_by_key(|index| std::cmp::Reverse(volumes[*index].1));
    order.append(&mut others);
    order
}

/// Returns the position of a volume's virtual node. SHA-256 distributes the positions evenly.
fn position(volume: VolumeId, number: u64) -> u64 {
    let mut digest = sha2::Sha256::new();
    digest.update(volume.as_bytes());
    digest.update(number.to_be_bytes());
    let digest = digest.finalize();
    u64::from_be_bytes(std::array::from_fn(|i| digest[i]))
}

#[cfg(test)]
#[path = "placement_tests.rs"]
mod tests;
