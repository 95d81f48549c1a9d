use super::*;
use crate::base::BlobId;
use crate::base::VolumeId;
use crate::volume::order_by_free_space;

const UNEQUAL: [u64; 6] = [4000, 4000, 8000, 8000, 12_000, 16_000];

#[test]
fn the_width_follows_the_disks() {
    assert_eq!([1, 3, 4, 5].map(|data| usable_bytes(&UNEQUAL, data, 2)), [17_333, 24_000, 16_000, 0]);
    assert_eq!(best_data_shards(&UNEQUAL, 2), 2, "2+2 holds as much as 3+2");
    let best = |volumes: usize| best_data_shards(&vec![1000; volumes], 2);
    assert_eq!([0, 2, 3, 4, 6, 12, 24].map(best), [1, 1, 1, 2, 4, 8, 8]);
}

#[test]
fn placement_by_free_space_fills_unequal_disks_together() {
    for width in [3, 4, 5, 6] {
        let mut free: Vec<_> = (0..).map(|number| VolumeId::from_bytes([number; 16])).zip(UNEQUAL).collect();
        let mut blobs = 0_u64;
        loop {
            let order =
                order_by_free_space(BlobId::from_bytes(u128::from(blobs).to_le_bytes()), &free, width);
            assert_eq!(order.iter().collect::<std::collections::BTreeSet<_>>().len(), UNEQUAL.len());
            if order[..width].iter().any(|index| free[*index].1 == 0) {
                break;
            }
            order[..width].iter().for_each(|index| free[*index].1 -= 1);
            blobs += 1;
        }
        assert!(blobs + 2 >= usable_per_volume(&UNEQUAL, width), "{blobs} blobs of width {width}");
    }
}
