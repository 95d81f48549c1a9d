use super::*;

#[test]
fn a_later_event_with_the_same_sequencer_has_another_id() {
    let id = EventId { object: 1, sequencer: 7, number: 0 };
    let at = |seconds| message_id(&id, "bucket/key", Timestamp::from_secs(seconds));
    assert!(at(1).starts_with("0000000000000007-00-") && at(1) != at(2));
}
