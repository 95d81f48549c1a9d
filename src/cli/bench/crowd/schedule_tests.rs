//! Tests of the choices of a crowd.

use super::*;

fn among_thousand(is_chosen: impl Fn(u64) -> bool) -> usize {
    (0..100_000).map(mix).filter(|random| is_chosen(*random)).count() / 100
}

#[test]
fn a_thousand_of_a_million_people_send_half_of_the_actions() {
    assert!((490..510).contains(&among_thousand(|random| choose(1_000_000, false, random) < 1000)));
    assert!((490..510).contains(&among_thousand(|random| choose(1_000_000, true, random) < 500_000)));
    assert_eq!([0, u64::MAX].map(|random| choose(10, false, random)), [0, 9]);
}

#[test]
fn a_tenth_of_the_mix_are_uploads() {
    assert!((95..105).contains(&among_thousand(|random| CrowdAction::of_mix(random) == CrowdAction::Upload)));
    assert_eq!(CrowdAction::of_mix(999), CrowdAction::SignIn);
}
