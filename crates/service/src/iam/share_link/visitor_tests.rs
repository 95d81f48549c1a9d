use super::*;

const CLIENT: Option<[u8; 8]> = Some([1; 8]);
const OTHER: Option<[u8; 8]> = Some([2; 8]);

fn at(hours: u64) -> Timestamp {
    Timestamp::from_secs(hours * 3600)
}

#[test]
fn a_continued_download_counts_once() {
    let mut used = ShareLinkUse::default();
    assert_eq!(add_use(&mut used, Some(1), CLIENT, false, at(100)), UseOutcome::Counted);
    assert_eq!(add_use(&mut used, Some(1), CLIENT, true, at(101)), UseOutcome::Continued);
    assert_eq!((used.count, used.last), (1, at(100)));
    // Neither a complete download nor a part for another client is free.
    assert_eq!(add_use(&mut used, Some(1), CLIENT, false, at(101)), UseOutcome::Refused);
    assert_eq!(add_use(&mut used, Some(1), OTHER, true, at(101)), UseOutcome::Refused);
    assert_eq!(add_use(&mut used, Some(1), CLIENT, true, at(124)), UseOutcome::Refused);
}

#[test]
fn a_range_without_a_download_counts() {
    let mut used = ShareLinkUse::default();
    assert_eq!(add_use(&mut used, Some(2), CLIENT, true, at(1)), UseOutcome::Counted);
    assert_eq!(add_use(&mut used, None, None, true, at(1)), UseOutcome::Counted);
    assert_eq!(used.count, 2);
}
