//! Ends this process when it finds no space or no memory, for a library that ignores such errors.
//!
//! A seccomp filter suspends each system call that needs either, and notifies a supervisor thread (`seccomp_unotify(2)`). That thread
//! has the same memory and descriptors, so it makes the call with the same arguments, and sees its result first. It must not
//! allocate, because the suspended thread can hold a lock of the allocator.

#![expect(unsafe_code, reason = "neither rustix nor seccompiler has seccomp notifications")]

use std::io;
use std::os::fd::AsRawFd as _;
use std::os::fd::FromRawFd as _;
use std::os::fd::OwnedFd;
use std::sync::OnceLock;
use std::sync::mpsc;

use libc::c_long;
use libc::sock_filter;

use crate::sys::exit::EarlyExit;

/// The `ioctl` commands of the supervisor.
pub(super) const COMMANDS: [libc::Ioctl; 2] =
    [libc::SECCOMP_IOCTL_NOTIF_RECV, libc::SECCOMP_IOCTL_NOTIF_SEND];

/// The calls in the sandbox that can take a block, an inode or memory. After a failed `brk`, `malloc` tries `mmap`.
const CALLS: &[c_long] = &[
    #[cfg(target_arch = "x86_64")]
    libc::SYS_mkdir,
    libc::SYS_mkdirat,
    libc::SYS_mmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_openat,
    libc::SYS_pwrite64,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_rename,
    libc::SYS_renameat,
    libc::SYS_write,
    libc::SYS_writev,
];

/// Stack of the supervisor in bytes. It counts as used memory.
const STACK_BYTES: usize = 64 << 10;

/// The source of the notifications. Unlike a channel, this needs no memory between the installation of the filter and the first answer.
static LISTENER: OnceLock<OwnedFd> = OnceLock::new();

/// Supervises the calls of this thread, and of those that it starts. The supervisor first runs `confine` on itself.
pub(super) fn start(confine: fn() -> io::Result<()>) -> io::Result<()> {
    let (sender, confined) = mpsc::channel();
    std::thread::Builder::new().stack_size(STACK_BYTES).spawn(move || {
        let _ = sender.send(confine());
        while answer_next(LISTENER.wait()).is_ok() {}
        EarlyExit::Interrupted.exit()
    })?;
    confined.recv().map_err(io::Error::other)??;
    let mut program = filter(CALLS);
    LISTENER.set(listen(&mut program)?).map_err(|_| io::ErrorKind::AlreadyExists.into())
}

/// Checks that this thread may have a listener. It cannot have another one afterwards.
pub(super) fn check() -> io::Result<()> {
    listen(&mut filter(&[])).map(drop)
}

/// Installs a filter in this thread, and returns the source of its notifications.
fn listen(program: &mut [sock_filter]) -> io::Result<OwnedFd> {
    let program = libc::sock_fprog { len: program.len() as u16, filter: program.as_mut_ptr() };
    let install = |flags: libc::c_ulong| {
        let flags = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER | flags;
        // SAFETY: The instructions outlive the call, and the kernel copies them.
        checked(unsafe {
            libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, flags, &raw const program)
        })
    };
    // Linux has this flag since 5.19. Without it, a signal can cancel a call that was made, and the answer fails.
    let listener = install(libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV).or_else(|_| install(0))?;
    // SAFETY: The descriptor is new.
    Ok(unsafe { OwnedFd::from_raw_fd(listener as i32) })
}

/// Returns the BPF program. The filter of the sandbox refuses the calls of other architectures, so this one looks only at the number.
fn filter(calls: &[c_long]) -> Vec<sock_filter> {
    let instruction =
        |code: u32, k: u32, jump: usize| sock_filter { code: code as u16, jt: jump as u8, jf: 0, k };
    let load_number = instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0);
    let jumps_to_the_last = calls.iter().enumerate().map(|(place, &call)| {
        instruction(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, call as u32, calls.len() - place)
    });
    let actions = [libc::SECCOMP_RET_ALLOW, libc::SECCOMP_RET_USER_NOTIF]
        .map(|action| instruction(libc::BPF_RET, action, 0));
    [load_number].into_iter().chain(jumps_to_the_last).chain(actions).collect()
}

/// Waits for the next call, makes it, and returns its result to the caller.
fn answer_next(listener: &OwnedFd) -> io::Result<()> {
    let [receive, send] = COMMANDS;
    // SAFETY: The structure has only numbers.
    let mut request: libc::seccomp_notif = unsafe { std::mem::zeroed() };
    // SAFETY: The command writes one structure of this type.
    match checked(unsafe { libc::ioctl(listener.as_raw_fd(), receive, &raw mut request) }.into()) {
        // A signal came before the call was received. The kernel repeats it.
        Err(error) if matches!(error.raw_os_error(), Some(libc::EINTR | libc::ENOENT)) => return Ok(()),
        received => received?,
    };
    let (call, [a, b, c, d, e, f]) = (c_long::from(request.data.nr), request.data.args);
    // SAFETY: The caller would have made this call itself, and cannot go on without the answer.
    let result = checked(unsafe { libc::syscall(call, a, b, c, d, e, f) });
    let result = result.map_err(|error| error.raw_os_error().unwrap_or(libc::EIO));
    if let Some(shortage) = shortage(call, request.data.args, result) {
        shortage.exit();
    }
    let (val, error) = (result.unwrap_or(0), -result.err().unwrap_or(0));
    let mut response = libc::seccomp_notif_resp { id: request.id, val, error, flags: 0 };
    loop {
        // SAFETY: The command reads one structure of this type.
        match checked(unsafe { libc::ioctl(listener.as_raw_fd(), send, &raw mut response) }.into()) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            sent => return sent.map(drop),
        }
    }
}

/// Returns what a call has lacked.
fn shortage(call: c_long, [_, data, third, ..]: [u64; 6], result: Result<c_long, i32>) -> Option<EarlyExit> {
    match (call, result) {
        // `malloc` only reserves addresses for a further arena, and can do without it.
        (libc::SYS_mmap, _) if third == libc::PROT_NONE as u64 => None,
        (_, Err(libc::ENOMEM)) => Some(EarlyExit::NoMemory),
        (_, Err(libc::ENOSPC | libc::EDQUOT)) => Some(EarlyExit::NoSpace),
        (libc::SYS_write | libc::SYS_pwrite64, Ok(written)) => {
            ((written as u64) < third).then_some(EarlyExit::NoSpace)
        }
        (libc::SYS_writev, Ok(written)) if third > 0 => {
            // SAFETY: The kernel has just read this many buffer descriptions there.
            let buffers = unsafe { std::slice::from_raw_parts(data as *const libc::iovec, third as usize) };
            ((written as usize) < buffers.iter().map(|buffer| buffer.iov_len).sum())
                .then_some(EarlyExit::NoSpace)
        }
        _ => None,
    }
}

fn checked(result: c_long) -> io::Result<c_long> {
    if result == -1 { Err(io::Error::last_os_error()) } else { Ok(result) }
}
