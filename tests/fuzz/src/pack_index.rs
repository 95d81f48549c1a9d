//! The index of a pack, at the position where its members end.

use holdall_engines::volume::PackEntry;

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let (encoded, _) = input.as_chunks::<24>();
    let lengths = encoded.iter().flat_map(|entry| entry[16..].as_chunks().0);
    let end = lengths.map(|length| u64::from(u32::from_le_bytes(*length))).sum();
    assert!(PackEntry::decode_index(input, end + 1).is_none());
    let Some(entries) = PackEntry::decode_index(input, end) else { return false };
    let follow = |at, entry: &PackEntry| (entry.offset >= at).then(|| entry.tail().end);
    assert!(entries.iter().try_fold(0, follow).is_some_and(|last| last <= end));
    let gaps =
        encoded.iter().filter(|entry| entry[20..] == [0; 4]).flat_map(|entry| entry[16..].as_chunks().0);
    let gap_bytes: u64 = gaps.map(|length| u64::from(u32::from_le_bytes(*length))).sum();
    assert_eq!(entries.iter().map(PackEntry::bytes).sum::<u64>() + gap_bytes, end);
    true
}
