#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::sys::timer;

const LONG: Duration = Duration::from_secs(120);

#[test]
fn a_file_waits_until_the_others_are_complete_or_cancelled() {
    let (group, begun) = (SyncGroup::new(LONG), timer::now());
    group.join().wait_for_others();
    for end in [Member::wait_for_others, drop] {
        let (first, second) = (group.join(), group.join());
        let waiting = std::thread::spawn(|| first.wait_for_others());
        while group.state.lock().waiting == 0 {
            assert!(!waiting.is_finished(), "the first file did not wait");
            std::thread::yield_now();
        }
        end(second);
        waiting.join().unwrap();
    }
    assert!(timer::since(begun) < LONG, "a file waited until its time was over");
}

#[test]
fn few_files_wait_for_a_stalled_upload() {
    let group = SyncGroup::new(Duration::from_millis(1));
    let _stalled = group.join();
    for _ in 0..2 * (FILES_WITHOUT_WAIT + 1) {
        group.join().wait_for_others();
    }
    assert_eq!(group.state.lock().generation, 2, "number of waits");
}
