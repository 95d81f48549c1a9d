use proptest::prelude::*;

use super::*;
use crate::meta::records::PartBody;

fn entries(sizes: &[u64]) -> Vec<PartEntry> {
    let entry = |(size, number): (&u64, u16)| PartEntry {
        number: number * 2,
        size: *size,
        md5: [7; 16],
        checksum: None,
        body: PartBody::Empty,
    };
    sizes.iter().zip(1..).map(entry).collect()
}

#[test]
fn the_parts_of_an_upload_stay() {
    let parts = entries(&[6 << 20, 5 << 20, 0]);
    let planned = |keeps_numbers| -> Vec<_> {
        let sent = plan(&parts, keeps_numbers).into_iter();
        sent.map(|part| (part.number, part.range.end - part.range.start, part.md5.is_some())).collect()
    };
    assert_eq!(planned(true), [(2, 6 << 20, true), (4, 5 << 20, true), (6, 0, true)]);
    assert_eq!(planned(false), [(1, 6 << 20, true), (2, 5 << 20, true), (3, 0, true)]);
}

proptest! {
    #[test]
    fn every_object_is_sent_within_the_limits_of_aws(
        sizes in prop::collection::vec(prop_oneof![0_u64..9, (5_u64 << 20) - 1..9 << 20, Just(5_u64 << 30)], 1..80),
    ) {
        let sent = plan(&entries(&sizes), false);
        let mut end = 0;
        for (index, part) in sent.iter().enumerate() {
            let size = part.range.end - part.range.start;
            assert_eq!((usize::from(part.number), part.range.start), (index + 1, end));
            assert!(size <= 5 << 30 && (size >= 5 << 20 || index + 1 == sent.len()));
            end = part.range.end;
        }
        assert!(end == sizes.iter().sum::<u64>() && (1..=10_000).contains(&sent.len()));
    }
}
