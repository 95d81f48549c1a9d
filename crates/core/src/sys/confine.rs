//! Child processes with limited memory and CPU time, for work whose needs cannot be known before it runs.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::Child;
use std::process::Command;
use std::process::Stdio;

use rustix::process::Resource;
use rustix::process::Rlimit;
#[cfg(feature = "select")]
use rustix::process::Signal;

use super::os;

/// A limit that has ended a process.
#[cfg(feature = "select")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FatalLimit {
    /// An allocation failed, the stack was full, or the kernel needed the memory.
    Memory,
    /// The CPU time was used up.
    CpuTime,
}

#[cfg(feature = "select")]
impl FatalLimit {
    /// Returns the limit that ends a process with this signal.
    pub fn of_signal(signal: i32) -> Option<Self> {
        match Signal::from_named_raw(signal)? {
            Signal::ABORT | Signal::SEGV | Signal::KILL => Some(Self::Memory),
            Signal::XCPU => Some(Self::CpuTime),
            _ => None,
        }
    }
}

/// Starts a subcommand of the running program, with pipes as standard input and output. The child gets none of the
/// secrets in the environment.
pub fn start_child(subcommand: &str, errors: Stdio) -> io::Result<Child> {
    Command::new(os::own_program()?)
        .arg0("holdall")
        .arg(subcommand)
        .env_clear()
        .envs(std::env::var_os("LD_LIBRARY_PATH").map(|path| ("LD_LIBRARY_PATH", path)))
        // By default, the allocator maps 1 GiB before `main`, and a later limit would not apply to that memory.
        .env("MIMALLOC_ARENA_RESERVE", "32MiB")
        // Ctrl-C stops the server after its running requests, so the signal must not reach their children.
        .process_group(0)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(errors)
        .spawn()
}

/// Limits the heap and the stacks of new threads to `memory_bytes` together, and the CPU time. Lower limits stay.
pub fn limit_this_process(memory_bytes: u64, cpu_seconds: u64) -> io::Result<()> {
    // A process that ends at a limit leaves no core dump.
    os::forbid_core_dumps()?;
    for (resource, limit) in [(Resource::Data, memory_bytes), (Resource::Cpu, cpu_seconds)] {
        let Rlimit { current, maximum } = rustix::process::getrlimit(resource);
        let current = Some(current.map_or(limit, |current| current.min(limit)));
        os::set_limit(resource, Rlimit { current, maximum })?;
    }
    Ok(())
}
