use super::*;

#[test]
fn classify_compares_the_copies_with_the_home_volumes() {
    let homes = [0, 1, 2].map(|index| HomeVolume { index, is_listed: true });
    let one_unread = [0, 1, 2].map(|index| HomeVolume { index, is_listed: index != 2 });
    let cases = [
        ("each home volume has a copy", classify(&[0, 1, 2], &homes, 3), BlobPlacement::Complete),
        (
            "a copy is on another volume",
            classify(&[0, 1, 7], &homes, 3),
            BlobPlacement::Misplaced { wrong_volumes: vec![7] },
        ),
        ("two copies are missing", classify(&[0], &homes, 3), BlobPlacement::Degraded { missing: 2 }),
        (
            "the missing copy may be on a volume that could not be read",
            classify(&[0, 1], &one_unread, 3),
            BlobPlacement::Unconfirmed,
        ),
    ];
    for (case, placement, expected) in cases {
        assert_eq!(placement, expected, "{case}");
    }
}
