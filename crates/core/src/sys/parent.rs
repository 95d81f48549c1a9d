//! Notices the end of the process that started this one.
//!
//! Linux can send a signal then, but it also sends it when only the thread ends that started this process. So the parent is polled.

use rustix::io::Errno;
use rustix::process::Pid;
use rustix::process::getppid;
use rustix::process::test_kill_process;

/// A process whose end is awaited.
#[derive(Debug, Clone, Copy)]
pub struct ParentProcess {
    id: Pid,
    /// `false` if another process, such as a launcher, is between it and this one.
    is_direct: bool,
}

impl ParentProcess {
    /// Returns the process with this id, or else the parent. Returns `None` if there is no such process.
    pub fn find(id: Option<i32>) -> Option<Self> {
        let id = id.map_or_else(getppid, Pid::from_raw)?;
        Some(Self { id, is_direct: getppid() == Some(id) }).filter(|parent| !parent.has_ended())
    }

    /// A process that has ended keeps its id until its own parent collects it, but its children get a new parent at once.
    pub fn has_ended(self) -> bool {
        if self.is_direct {
            getppid() != Some(self.id)
        } else {
            test_kill_process(self.id) == Err(Errno::SRCH)
        }
    }
}
