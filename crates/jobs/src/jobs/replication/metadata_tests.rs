use super::*;

const fn governance(seconds: u64) -> Retention {
    Retention { mode: RetentionMode::Governance, until: Timestamp::from_secs(seconds) }
}

const fn compliance(seconds: u64) -> Retention {
    Retention { mode: RetentionMode::Compliance, ..governance(seconds) }
}

#[test]
fn a_retention_that_only_the_target_has_is_never_bypassed() {
    let user = |before| Some(RetentionBypass { before: Timestamp::from_secs(before), after: None });
    for (theirs, wanted, bypass, expected) in [
        (governance(9), None, None, false),
        (governance(9), Some(governance(5)), None, false),
        (governance(9), Some(compliance(5)), None, false),
        (governance(9), None, user(8), false),
        (governance(9), None, user(9), true),
        (governance(9), Some(governance(5)), user(9), true),
        (governance(9), Some(compliance(9)), None, true),
        (compliance(9), None, user(9), false),
    ] {
        assert_eq!(may_bypass(theirs, wanted, bypass), expected, "{theirs:?} {wanted:?} {bypass:?}");
    }
}

#[test]
fn a_retention_covers_weaker_ones() {
    assert!(covers(None, None) && covers(Some(governance(1)), None) && !covers(None, Some(governance(1))));
    assert!(
        covers(Some(compliance(9)), Some(governance(9))) && !covers(Some(governance(9)), Some(compliance(5)))
    );
    assert!(!covers(Some(compliance(5)), Some(governance(9))));
    let precise = Retention { until: Timestamp::from_millis(9_500), ..governance(0) };
    assert!(covers(Some(governance(9)), Some(precise)));
}
