//! Finds out when the servers have nothing to do, from the states of the threads of this process.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use crate::cable::AWAITED;

/// Time of the machine after which the clock moves although a thread still runs. That thread then sees a jump of the clock.
const BUSY_MAX: Duration = Duration::from_secs(5);

const TASKS: &str = "/proc/self/task";

/// The status files of the other threads. They stay open, because opening them costs more than most of the servers' work.
#[derive(Default)]
pub struct Threads(Vec<File>);

impl Threads {
    /// Waits until no other thread runs, or waits for a disk or a database. Work can pass from one thread to another during a look,
    /// so two looks in a row must find none.
    pub fn wait_until_idle(&mut self) {
        let begun = Instant::now();
        let is_in_time = || begun.elapsed() < BUSY_MAX;
        let mut idle_looks = 0;
        while idle_looks < 2 && is_in_time() {
            let (running, awaits_database) = (self.find_running(), || AWAITED.load(Ordering::SeqCst) > 0);
            idle_looks = if running.is_none() && !awaits_database() { idle_looks + 1 } else { 0 };
            while (awaits_database() || running.and_then(is_running) == Some(true)) && is_in_time() {
                std::thread::sleep(Duration::from_millis(1));
            }
        }
    }

    /// Returns the status file of a thread that runs.
    fn find_running(&mut self) -> Option<&File> {
        loop {
            let found = self.0.iter().map(is_running).enumerate().find(|(_, state)| *state != Some(false));
            // The directory has two links of its own, and one for each thread.
            let has_all = || std::fs::metadata(TASKS).unwrap().nlink() == self.0.len() as u64 + 3;
            match found {
                Some((index, Some(_))) => return Some(&self.0[index]),
                None if has_all() => return None,
                _ => self.list(),
            }
        }
    }

    fn list(&mut self) {
        let own = std::fs::read_link("/proc/thread-self").unwrap();
        let others = std::fs::read_dir(TASKS).unwrap().flatten().filter(|it| !own.ends_with(it.file_name()));
        self.0.clear();
        self.0.extend(others.filter_map(|thread| File::open(thread.path().join("stat")).ok()));
    }
}

/// Returns `None` if the thread has ended.
fn is_running(status: &File) -> Option<bool> {
    let mut start = [0; 32];
    status.read_exact_at(&mut start, 0).ok()?;
    // The state follows the name, which is in parentheses and has at most 15 bytes.
    let end = start.iter().rposition(|byte| *byte == b')')?;
    Some(matches!(start[end + 2], b'R' | b'D'))
}
