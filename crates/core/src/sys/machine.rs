//! Size of the machine, and resource usage of this process.

use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::path::PathBuf;
use std::time::Duration;

use rustix::fs::Mode;
use rustix::process::Resource;
use rustix::process::Rlimit;
use rustix::process::getrlimit;
use rustix::process::setrlimit;

/// Processors and memory that are available to this process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Machine {
    /// Number of processors that this process may use, at least 1.
    pub cores: usize,
    /// Memory that this process may use, in bytes: that of the machine, or the limit of the control group if
    /// it is lower.
    pub memory_bytes: u64,
}

/// Assumed memory if the kernel does not report it.
const MEMORY_UNKNOWN_BYTES: u64 = 1 << 30;

/// macOS reports no maximum of open files, but refuses more than this (`OPEN_MAX`).
const OPEN_FILES_IF_UNLIMITED: u64 = 10_240;

/// Directories of the control groups, and their files with the memory limit: of version 2, and of version 1.
const GROUPS: [(&str, &str); 2] =
    [("/sys/fs/cgroup", "memory.max"), ("/sys/fs/cgroup/memory", "memory.limit_in_bytes")];

impl Machine {
    /// Reads the size of the machine.
    pub fn observe() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        let total = memory_total().unwrap_or(MEMORY_UNKNOWN_BYTES);
        let groups = std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        let limits = limit_files(&groups);
        let limits = limits.iter().filter_map(|path| std::fs::read_to_string(path).ok()?.trim().parse().ok());
        Self { cores, memory_bytes: limits.fold(total, u64::min) }
    }
}

/// Returns the files that can limit the memory of this process: those of its control group and of all groups
/// above. `groups` is the content of `/proc/self/cgroup`, with lines such as `0::/system.slice/holdall.service`.
fn limit_files(groups: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for line in groups.lines() {
        let mut fields = line.splitn(3, ':').skip(1);
        let (Some(controllers), Some(group)) = (fields.next(), fields.next()) else { continue };
        let (root, name) = match controllers {
            "" => GROUPS[0],
            _ if controllers.split(',').any(|controller| controller == "memory") => GROUPS[1],
            _ => continue,
        };
        let group = Path::new(group.trim_start_matches('/'));
        files.extend(group.ancestors().map(|group| Path::new(root).join(group).join(name)));
    }
    // A container may see its own group as the root, whatever its path is.
    files.extend(GROUPS.map(|(root, name)| Path::new(root).join(name)));
    files
}

/// Returns the name of this machine.
pub fn host_name() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname");
    name.map_or_else(|_| "unknown".to_owned(), |name| name.trim().to_owned())
}

fn memory_total() -> Option<u64> {
    let text = std::fs::read_to_string("/proc/meminfo").ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    let kibibytes: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kibibytes << 10)
}

/// Current resource usage of this process. Values that the kernel does not report are zero.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Usage {
    /// Resident memory in bytes.
    pub resident_bytes: u64,
    /// Processor time since the start of the process, in user and kernel mode.
    pub cpu: Duration,
    /// Number of open files and sockets.
    pub open_files: u64,
    /// Maximum number of open files.
    pub open_files_max: u64,
    /// Number of threads.
    pub threads: u64,
}

impl Usage {
    /// Reads the usage of this process.
    pub fn observe() -> Self {
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
        let open_files = std::fs::read_dir("/proc/self/fd").map_or(0, |entries| entries.count() as u64);
        Self {
            resident_bytes: field(&status, "VmRSS:") << 10,
            cpu: cpu_time(&stat).unwrap_or_default(),
            // Reading the directory opens one file descriptor itself.
            open_files: open_files.saturating_sub(1),
            open_files_max: open_files_max(),
            threads: field(&status, "Threads:"),
        }
    }
}

/// Returns the number of files that this process may have open.
pub fn open_files_max() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

/// Returns the number after a name in `/proc/self/status`.
fn field(status: &str, name: &str) -> u64 {
    let rest = status.lines().find_map(|line| line.strip_prefix(name));
    rest.and_then(|rest| rest.split_whitespace().next()?.parse().ok()).unwrap_or(0)
}

/// Returns the sum of fields 14 and 15 of `/proc/self/stat`. They are counted from the closing bracket of the
/// process name, which can contain spaces and brackets.
fn cpu_time(stat: &str) -> Option<Duration> {
    let (_, rest) = stat.rsplit_once(')')?;
    let mut fields = rest.split_whitespace().skip(11);
    let user: u64 = fields.next()?.parse().ok()?;
    let kernel: u64 = fields.next()?.parse().ok()?;
    let per_second = rustix::param::clock_ticks_per_second().max(1);
    Some(Duration::from_millis((user + kernel) * 1000 / per_second))
}

/// Raises the limit of open files to the maximum that the process may set, and returns it. A server with many
/// connections and volumes soon exceeds the usual limit of 1,024.
pub fn raise_open_files() -> u64 {
    let limit = getrlimit(Resource::Nofile);
    let most = limit.maximum.unwrap_or(OPEN_FILES_IF_UNLIMITED).max(open_files_max());
    match setrlimit(Resource::Nofile, Rlimit { current: Some(most), maximum: limit.maximum }) {
        Ok(()) => most,
        Err(_) => limit.current.unwrap_or(u64::MAX),
    }
}

/// Returns the number of open files that [`raise_open_files`] can set.
pub fn open_files_limit() -> u64 {
    getrlimit(Resource::Nofile).maximum.unwrap_or(u64::MAX)
}

/// Sets the umask, so that only the user of this process can access new files and directories.
pub fn keep_files_private() {
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
}

/// Returns the device id of the file system of a path, to compare two paths.
pub fn file_system_of(path: &Path) -> io::Result<u64> {
    Ok(std::fs::metadata(path)?.dev())
}

/// Returns whether a path is on a file system in user space (FUSE).
pub fn is_on_fuse(path: &Path) -> bool {
    const FUSE_SUPER_MAGIC: u64 = 0x6573_5546;
    rustix::fs::statfs(path).is_ok_and(|system| system.f_type as u64 == FUSE_SUPER_MAGIC)
}

/// Returns the device of a path's file system as `MAJOR:MINOR`; `None` if the path cannot be read.
pub fn device_number(path: &Path) -> Option<String> {
    let device = file_system_of(path).ok()?;
    Some(format!("{}:{}", rustix::fs::major(device as _), rustix::fs::minor(device as _)))
}

#[cfg(test)]
#[path = "machine_tests.rs"]
mod tests;
