use super::*;

const FRAME: u32 = FRAME_BYTES as u32;

/// Length of two frames and ten bytes.
const CONTENT: u64 = 2 * FRAME_BYTES as u64 + 10;

fn decode(content_length: u64, stored_lengths: &[u32]) -> Option<Frames> {
    let payload_length = stored_lengths.iter().copied().map(u64::from).sum();
    Frames::decode(&frames_section(content_length, stored_lengths, b"owner"), payload_length)
}

#[test]
fn a_frame_has_at_least_one_byte_and_no_more_than_its_content() {
    let frames = decode(CONTENT, &[1, FRAME, 10]).unwrap();
    assert_eq!(frames.stored_range(&(0..CONTENT)), Some(0..u64::from(FRAME) + 11));
    for wrong in [[0, FRAME, 10], [1, FRAME + 1, 10], [1, FRAME, 11], [u32::MAX; 3]] {
        assert!(decode(CONTENT, &wrong).is_none(), "{wrong:?}");
    }
}

#[test]
fn a_table_must_match_its_content_and_its_payload() {
    let section = frames_section(CONTENT, &[1, 2, 3], b"");
    assert!(Frames::decode(&section, 6).is_some() && Frames::decode(&section, 7).is_none());
    assert!((0..section.len()).all(|length| Frames::decode(&section[..length], 6).is_none()));
    assert!(decode(u64::MAX, &[1, 2, 3]).is_none() && decode(0, &[1, 2, 3]).is_none());
}
