#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const PACK: (BlobId, Timestamp) = (BlobId::from_bytes([9; 16]), Timestamp::from_millis(5));

fn two_members() -> (PackContent, [PackEntry; 2]) {
    let mut content = PackContent::default();
    let members: [(u8, &[u8], &[u8]); 2] = [(1, b"abc", b"X"), (2, b"de", b"YZ")];
    let entries = members
        .map(|(id, payload, tail)| content.add(BlobId::from_bytes([id; 16]), payload.into(), tail.into()));
    (content, entries)
}

#[test]
fn a_pack_has_the_bytes_of_the_manual() {
    let (content, entries) = two_members();
    let (payload, tail) = content.tail(PACK, 0).into_rest_and_tail();
    let index = [&[1; 16][..], &[3, 0, 0, 0, 1, 0, 0, 0], &[2; 16], &[2, 0, 0, 0, 2, 0, 0, 0]].concat();
    assert_eq!(payload, [&b"abcXdeYZ"[..], &index].concat());
    let tail = PartTail::decode(PACK.0, &tail).unwrap();
    assert_eq!((tail.owner(), tail.pack_index()), (&[0x81, 2, 0, 0, 0][..], Some(8..56)));
    assert!(tail.is_sound(&payload, 0));
    assert_eq!(PackEntry::decode_index(&index, 8).unwrap(), entries);
    assert_eq!((entries[1].payload(), entries[1].tail()), (4..6, 6..8));
}

#[test]
fn a_tail_continues_after_any_number_of_written_bytes() {
    let (content, _) = two_members();
    let (payload, whole) = content.tail(PACK, 0).into_rest_and_tail();
    for written in 0..=payload.len() {
        assert_eq!(
            content.tail(PACK, written as u64).into_rest_and_tail(),
            (payload.slice(written..), whole.clone())
        );
    }
}

#[test]
fn an_index_must_cover_exactly_the_members() {
    let (content, _) = two_members();
    let index = content.pieces().last().unwrap();
    for (index, offset) in [(index, 7), (index, 9), (&index[..47], 8), (&index[..24], 8)] {
        assert_eq!(PackEntry::decode_index(index, offset), None);
    }
}

#[test]
fn gaps_take_little_space_and_keep_more_members_within_a_cell() {
    for length in (4..=512).map(|kib| kib << 10) {
        let (mut content, payload) = (PackContent::default(), Bytes::from(vec![1; length]));
        let add = |_| {
            content.align_for(length);
            content.add(PACK.0, payload.clone(), Bytes::from_static(&[2; 200]))
        };
        let entries = Vec::from_iter((0..100).map(add));
        let index = content.pieces().last().unwrap();
        assert_eq!(PackEntry::decode_index(index, content.length() - index.len() as u64).unwrap(), entries);
        assert_eq!(content.member_bytes(), entries.iter().map(PackEntry::bytes).sum::<u64>());
        assert!(content.length() * 10 <= content.member_bytes() * 11, "{length}");
        let cell = |offset| offset / CELL_BYTES as u64;
        let divided = entries.iter().filter(|entry| cell(entry.offset) != cell(entry.payload().end - 1));
        let without_gaps = content.member_bytes() as usize / CELL_BYTES;
        assert!(divided.count() <= if length == 300 << 10 { 40 } else { without_gaps }, "{length}");
    }
}
