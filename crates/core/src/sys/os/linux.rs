//! The calls of [`super`] on Linux.

use std::fs::File;
use std::io;
use std::io::IoSliceMut;
use std::num::NonZero;
use std::os::fd::AsFd;
use std::os::fd::OwnedFd;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::SocketAddr;
use std::path::PathBuf;

use rustix::fs::Advice;
use rustix::fs::AtFlags;
use rustix::fs::FallocateFlags;
use rustix::fs::Mode;
use rustix::fs::OFlags;
use rustix::fs::ResolveFlags;
use rustix::fs::StatxAttributes;
use rustix::fs::StatxFlags;
use rustix::io::Errno;
use rustix::io::ReadWriteFlags;
use rustix::net::RecvFlags;
use rustix::process::DumpableBehavior;
use rustix::process::Resource;
use rustix::process::Rlimit;

/// Flag that opens a file past the page cache.
pub const DIRECT_IO: Option<OFlags> = Some(OFlags::DIRECT);

/// Returns the multiples that direct I/O needs for addresses and for offsets. Linux before 6.1 and some file systems do not say them.
pub fn direct_io_alignment(file: &File) -> Option<(usize, usize)> {
    let stat = rustix::fs::statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::DIOALIGN).ok()?;
    let is_known = stat.stx_mask & StatxFlags::DIOALIGN.bits() != 0;
    is_known.then_some((stat.stx_dio_mem_align as usize, stat.stx_dio_offset_align as usize))
}

/// Returns whether a directory is the root of a mount, also of a bind mount. Linux before 5.8 does not say.
pub fn is_mount_root(path: &std::path::Path) -> bool {
    rustix::fs::statx(rustix::fs::CWD, path, AtFlags::empty(), StatxFlags::empty())
        .is_ok_and(|stat| stat.stx_attributes.contains(StatxAttributes::MOUNT_ROOT))
}

/// Allocates disk space for a file without changing its length. A file system that cannot do this lets the file grow with each write.
pub fn preallocate(file: &File, bytes: u64) -> io::Result<()> {
    match rustix::fs::fallocate(file, FallocateFlags::KEEP_SIZE, 0, bytes) {
        Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Fills `out` without waiting for the disk. Returns `false` if the page cache does not have all bytes.
pub fn read_from_page_cache(file: &File, out: &mut [u8], offset: u64) -> bool {
    let length = out.len();
    let read = rustix::io::preadv2(file, &mut [IoSliceMut::new(out)], offset, ReadWriteFlags::NOWAIT);
    read.is_ok_and(|read| read == length)
}

/// Tells the kernel that these bytes will not be read soon.
pub fn drop_from_page_cache(file: &File, offset: u64, length: NonZero<u64>) {
    // The call is only a hint, so errors can be ignored.
    let _ = rustix::fs::fadvise(file, offset, Some(length), Advice::DontNeed);
}

/// Opens a path that must stay below `folder` and has no symbolic links. Returns `None` if the kernel cannot check this.
pub fn open_beneath(folder: &OwnedFd, path: &str, flags: OFlags) -> Option<io::Result<OwnedFd>> {
    let inside = ResolveFlags::BENEATH | ResolveFlags::NO_SYMLINKS;
    match rustix::fs::openat2(folder, path, flags, Mode::empty(), inside) {
        // Kernels before 5.6, and some containers, do not have this call.
        Err(Errno::NOSYS | Errno::PERM) => None,
        opened => Some(opened.map_err(io::Error::from)),
    }
}

/// Returns a path that names the running program, even after an upgrade has replaced its file.
pub fn own_program() -> io::Result<PathBuf> {
    Ok(PathBuf::from("/proc/self/exe"))
}

/// Lets this process end without a core dump.
pub fn forbid_core_dumps() -> io::Result<()> {
    Ok(rustix::process::set_dumpable_behavior(DumpableBehavior::NotDumpable)?)
}

/// Makes the kernel give this process only small pages, if it can. A thread that touches one byte of a huge page costs 2 MiB.
pub fn avoid_huge_pages() {
    let _ = rustix::thread::disable_transparent_huge_pages(true);
}

/// Sets a limit of this process.
pub fn set_limit(resource: Resource, limit: Rlimit) -> io::Result<()> {
    // The system call filter of the systemd unit allows prlimit, but not setrlimit.
    Ok(rustix::process::prlimit(None, resource, limit).map(drop)?)
}

/// Returns the address of a Unix socket that has no file.
pub fn abstract_address(name: &[u8]) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(name)
}

/// Turns delayed acknowledgements off. The kernel turns them on again by itself.
pub fn acknowledge_at_once(socket: impl AsFd) -> io::Result<()> {
    Ok(rustix::net::sockopt::set_tcp_quickack(socket, true)?)
}

/// Discards at most as many received bytes as `spare` has, without copying them (tcp(7)). Returns their number.
pub fn discard_received(socket: impl AsFd, spare: &mut [u8]) -> io::Result<usize> {
    Ok(rustix::net::recv(socket, spare, RecvFlags::TRUNC)?.1)
}
