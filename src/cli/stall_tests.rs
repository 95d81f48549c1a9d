use super::*;
use holdall_core::sys::timer::TestClock;

#[test]
fn the_wait_ends_only_if_the_job_fails_without_progress() {
    let Some(clock) = TestClock::take() else { return };
    let (_stopped, mut stall, failure) = (clock.stop(), Stall::default(), Some("no volume"));
    let mut look = |failure, progress| {
        clock.advance(FAILING_MAX * 2 / 3);
        stall.note("backup", failure, progress)
    };
    for (failure, progress) in [(failure, 0), (failure, 0), (failure, 2), (failure, 1), (None, 2), (None, 2)]
    {
        assert!(look(failure, progress).is_ok(), "{failure:?} {progress}");
    }
    assert!(look(failure, 2).is_err_and(|error| error.to_string().contains("no volume")));
}
