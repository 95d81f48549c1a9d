use super::*;

#[test]
fn retries_become_rare_only_if_the_target_takes_other_events() {
    let start = Timestamp::from_secs(1000);
    for (confirmed, max) in [(None, 30), (Some(start), 30), (Some(Timestamp::from_secs(1001)), 300)] {
        let mut state = after_refusal(&RetryState::new(start), "no", start, None);
        assert!(state.next.since(start) <= Duration::from_secs(1));
        for _ in 0..100 {
            state = after_refusal(&state, "no", state.next, confirmed);
        }
        assert_eq!((state.attempts, state.first), (101, start));
        assert!((max / 2..=max).contains(&state.next.since(state.last).as_secs()), "{state:?}");
    }
}
