use super::*;
use crate::sys::timer;

#[test]
fn reads_wait_for_a_slow_replica_but_not_for_one_that_fails_or_hangs() {
    let start = timer::now();
    let second = |number| start + Duration::from_secs(number);
    for opens in [true, false] {
        let mut vacancy = LeaderVacancy::default();
        vacancy.begin_reopening();
        assert!(!vacancy.expects_leader(start), "there has been no leader");
        vacancy.begin(start);
        assert_eq!([8, 15].map(|at| vacancy.expects_leader(second(at))), [true, false]);
        vacancy.end_reopening(opens.then(|| second(8)));
        assert_eq!([10, 11].map(|at| vacancy.expects_leader(second(at))), [opens, false]);
    }
}
