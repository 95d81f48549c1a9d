//! The sandbox for other programs on Linux. Landlock hides the files, and seccomp allows only the calls that a computation needs.
//! Neither needs privileges or namespaces, which the systemd unit and containers deny.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fs::File;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;

use landlock::ABI;
use landlock::Access as _;
use landlock::AccessFs;
use landlock::CompatLevel;
use landlock::Compatible as _;
use landlock::Ruleset;
use landlock::RulesetAttr as _;
use landlock::RulesetCreatedAttr as _;
use landlock::RulesetError;
use rustix::fs::MemfdFlags;
use rustix::process::Resource;
use rustix::process::Rlimit;
use rustix::process::Signal;
use seccompiler::BpfProgram;
use seccompiler::SeccompAction;
use seccompiler::SeccompCmpArgLen;
use seccompiler::SeccompCmpOp;
use seccompiler::SeccompCondition;
use seccompiler::SeccompFilter;
use seccompiler::SeccompRule;

use crate::sys::os::supervisor;

/// The files that a program can read beside itself.
const LIBRARIES: [&str; 7] =
    ["/etc/ld.so.cache", "/lib", "/lib64", "/usr/lib", "/usr/lib64", "/usr/local/lib", "/usr/local/lib64"];

/// Address space beside the heap, in bytes. The libraries of ffmpeg take about a quarter of it.
const MAPPED_BYTES: u64 = 1 << 30;

/// Stack of each thread in bytes. It counts as used memory, so it has a quarter of the usual size.
const STACK_BYTES: u64 = 2 << 20;

/// System calls that are allowed with all arguments.
const CALLS: &[libc::c_long] = &[
    #[cfg(target_arch = "x86_64")]
    libc::SYS_access,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_arch_prctl,
    libc::SYS_brk,
    libc::SYS_clock_gettime,
    libc::SYS_clock_nanosleep,
    libc::SYS_close,
    libc::SYS_dup,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_dup2,
    libc::SYS_dup3,
    libc::SYS_execve,
    libc::SYS_exit,
    libc::SYS_exit_group,
    libc::SYS_faccessat,
    libc::SYS_fstat,
    libc::SYS_futex,
    libc::SYS_getcwd,
    libc::SYS_getdents64,
    libc::SYS_getegid,
    libc::SYS_geteuid,
    libc::SYS_getgid,
    libc::SYS_getpid,
    libc::SYS_getrandom,
    libc::SYS_getrusage,
    libc::SYS_gettid,
    libc::SYS_gettimeofday,
    libc::SYS_getuid,
    libc::SYS_lseek,
    libc::SYS_madvise,
    libc::SYS_mmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_munmap,
    libc::SYS_newfstatat,
    libc::SYS_pread64,
    libc::SYS_read,
    libc::SYS_restart_syscall,
    libc::SYS_rseq,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sched_getaffinity,
    libc::SYS_sched_yield,
    libc::SYS_set_robust_list,
    libc::SYS_set_tid_address,
    libc::SYS_sigaltstack,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_stat,
    libc::SYS_sysinfo,
    libc::SYS_uname,
    libc::SYS_write,
    libc::SYS_writev,
];

/// Further calls of a process with a scratch directory. Landlock decides about those that change a path.
const SCRATCH_CALLS: &[libc::c_long] = &[
    libc::SYS_eventfd2,
    libc::SYS_faccessat2,
    libc::SYS_fdatasync,
    libc::SYS_fstatfs,
    libc::SYS_fsync,
    libc::SYS_ftruncate,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_lstat,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_mkdir,
    libc::SYS_mkdirat,
    libc::SYS_pipe2,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_poll,
    libc::SYS_ppoll,
    libc::SYS_pwrite64,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_readlink,
    libc::SYS_readlinkat,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_rename,
    libc::SYS_renameat,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_rmdir,
    libc::SYS_statfs,
    libc::SYS_umask,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_unlink,
    libc::SYS_unlinkat,
];

/// Returns an empty file without a name, in memory. Its holes take no space.
pub fn memory_file() -> io::Result<File> {
    Ok(rustix::fs::memfd_create("input", MemfdFlags::CLOEXEC)?.into())
}

/// Tries the sandbox on a new thread. The error names the part that the kernel lacks or denies.
pub fn check_sandbox(has_scratch: bool) -> io::Result<()> {
    let thread = std::thread::Builder::new().spawn(move || {
        hide_files(&[], None)?;
        has_scratch.then(supervisor::check).transpose().map_err(|_| lacks("a seccomp listener"))?;
        filter_calls(false)
    })?;
    thread.join().map_err(|_| io::ErrorKind::Other)?
}

/// Replaces this process by a program that can only read libraries and use its standard streams. It cannot open sockets, start
/// processes, send signals or raise its limits. Without the complete sandbox, the program does not start.
pub fn exec_in_sandbox(command: &mut Command, memory_bytes: u64, cpu_seconds: u64) -> io::Result<Infallible> {
    close_inherited_files(libc::CLOSE_RANGE_CLOEXEC)?;
    set_limits(memory_bytes, cpu_seconds, STACK_BYTES, 0)?;
    hide_files(&[Path::new(command.get_program())], None)?;
    filter_calls(false)?;
    Err(command.exec())
}

/// Puts this process into the same sandbox, for a library. It can also read `readable`, and change the files in `scratch`.
/// The process must have one thread, and must own no open file. It ends as soon as a call finds no space or no memory.
pub fn enter_sandbox(
    readable: &[&Path],
    scratch: &Path,
    memory_bytes: u64,
    cpu_seconds: u64,
) -> io::Result<()> {
    close_inherited_files(0)?;
    // Only the parent watches the time and the size of the directory.
    rustix::process::set_parent_process_death_signal(Some(Signal::KILL))?;
    set_limits(memory_bytes, cpu_seconds, 4 * STACK_BYTES, memory_bytes)?;
    hide_files(readable, Some(scratch))?;
    supervisor::start(|| filter_calls(true))?;
    filter_calls(true)
}

fn set_limits(memory_bytes: u64, cpu_seconds: u64, stack_bytes: u64, file_bytes: u64) -> io::Result<()> {
    for (resource, limit) in [
        (Resource::Data, memory_bytes),
        (Resource::As, memory_bytes + MAPPED_BYTES),
        (Resource::Stack, stack_bytes),
        (Resource::Cpu, cpu_seconds),
        (Resource::Fsize, file_bytes),
        // Unlike 0, this also forbids a dump into a pipe.
        (Resource::Core, 1),
    ] {
        let limit = Some(rustix::process::getrlimit(resource).maximum.map_or(limit, |old| old.min(limit)));
        super::set_limit(resource, Rlimit { current: limit, maximum: limit })?;
    }
    Ok(())
}

/// Closes all but the standard streams, or with a flag makes `exec` do so. Landlock does not apply to files that are already open.
#[expect(unsafe_code, reason = "rustix lacks close_range")]
fn close_inherited_files(flags: libc::c_uint) -> io::Result<()> {
    // SAFETY: The call takes no pointers. Either it only sets a flag, or no value owns one of the descriptors.
    match unsafe { libc::syscall(libc::SYS_close_range, 3, u32::MAX, flags) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

fn lacks(part: &str) -> io::Error {
    io::Error::new(io::ErrorKind::Unsupported, format!("{part} is not available"))
}

/// The first version of Landlock is enough, because the filter denies all that later versions add.
fn hide_files(readable: &[&Path], scratch: Option<&Path>) -> io::Result<()> {
    let readable = LIBRARIES.iter().map(Path::new).chain(readable.iter().copied());
    let changes = landlock::make_bitflags!(AccessFs::{ReadFile | ReadDir | WriteFile | MakeReg | MakeDir | RemoveFile | RemoveDir});
    let restrict = || {
        Ruleset::default()
            .set_compatibility(CompatLevel::HardRequirement)
            .handle_access(AccessFs::from_all(ABI::V1))?
            .create()?
            .add_rules(landlock::path_beneath_rules(readable, AccessFs::from_read(ABI::V1)))?
            .add_rules(landlock::path_beneath_rules(scratch, changes))?
            .restrict_self()
    };
    restrict().map(drop).map_err(|_: RulesetError| lacks("Landlock"))
}

fn filter_calls(has_scratch: bool) -> io::Result<()> {
    call_filter(has_scratch)
        .and_then(|filter| seccompiler::apply_filter(&filter))
        .map_err(|_| lacks("seccomp"))
}

fn call_filter(has_scratch: bool) -> Result<BpfProgram, seccompiler::Error> {
    use SeccompCmpArgLen::Dword;
    use SeccompCmpArgLen::Qword;
    let mut rules: BTreeMap<_, _> = CALLS.iter().map(|&call| (call, Vec::new())).collect();
    let changes = (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) as u64;
    for (call, argument, length, comparison, value) in [
        (libc::SYS_openat, 2, Dword, SeccompCmpOp::MaskedEq(changes), 0),
        // A new process would have limits of its own.
        (libc::SYS_clone, 0, Dword, SeccompCmpOp::MaskedEq(libc::CLONE_THREAD as u64), libc::CLONE_THREAD),
        // Higher commands take locks and direct signals.
        (libc::SYS_fcntl, 1, Dword, SeccompCmpOp::Le, libc::F_SETFL),
        // Limits can only be read.
        (libc::SYS_prlimit64, 2, Qword, SeccompCmpOp::Eq, 0),
    ] {
        let condition = SeccompCondition::new(argument, length, comparison, value as u64)?;
        rules.insert(call, vec![SeccompRule::new(vec![condition])?]);
    }
    if has_scratch {
        rules.extend(SCRATCH_CALLS.iter().map(|&call| (call, Vec::new())));
        // In the other modes, Landlock would let `O_TRUNC` empty a file that can only be read.
        for mode in [libc::O_WRONLY, libc::O_RDWR] {
            let condition =
                SeccompCondition::new(2, Dword, SeccompCmpOp::MaskedEq(libc::O_ACCMODE as u64), mode as u64)?;
            rules.entry(libc::SYS_openat).or_default().push(SeccompRule::new(vec![condition])?);
        }
        for command in supervisor::COMMANDS {
            let condition = SeccompCondition::new(1, Dword, SeccompCmpOp::Eq, u64::from(command as u32))?;
            rules.entry(libc::SYS_ioctl).or_default().push(SeccompRule::new(vec![condition])?);
        }
    }
    // With this error, libraries fall back to older calls, such as from clone3 to clone.
    let refusal = SeccompAction::Errno(libc::ENOSYS as u32);
    let filter =
        SeccompFilter::new(rules, refusal, SeccompAction::Allow, std::env::consts::ARCH.try_into()?)?;
    Ok(BpfProgram::try_from(filter)?)
}
