//! Substitutes for the calls of [`super`] on systems other than Linux.

use std::fs::File;
use std::io;
use std::num::NonZero;
use std::os::fd::AsFd;
use std::os::fd::OwnedFd;
use std::os::unix::net::SocketAddr;
use std::path::PathBuf;

use rustix::fs::OFlags;
use rustix::net::RecvFlags;
use rustix::process::Resource;
use rustix::process::Rlimit;

/// All reads and writes pass through the page cache.
pub const DIRECT_IO: Option<OFlags> = None;

/// Returns `None`, because there is no direct I/O.
pub fn direct_io_alignment(_: &File) -> Option<(usize, usize)> {
    None
}

/// Returns `false`, so that only device numbers show a mount.
pub fn is_mount_root(_: &std::path::Path) -> bool {
    false
}

/// Allocates nothing: the file grows with each write.
pub fn preallocate(_: &File, _bytes: u64) -> io::Result<()> {
    Ok(())
}

/// Returns `false`, so that a thread of the volume reads the bytes.
pub fn read_from_page_cache(_: &File, _out: &mut [u8], _offset: u64) -> bool {
    false
}

/// Leaves the bytes in the page cache.
pub fn drop_from_page_cache(_: &File, _offset: u64, _length: NonZero<u64>) {}

/// Returns `None`, so that the caller opens each folder of the path in turn.
pub fn open_beneath(_folder: &OwnedFd, _path: &str, _: OFlags) -> Option<io::Result<OwnedFd>> {
    None
}

/// Returns the path of the running program.
pub fn own_program() -> io::Result<PathBuf> {
    std::env::current_exe()
}

/// Lets this process end without a core dump.
pub fn forbid_core_dumps() -> io::Result<()> {
    set_limit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) })
}

/// Leaves the size of pages to the kernel.
pub fn avoid_huge_pages() {}

/// Sets a limit of this process. macOS refuses a limit of the heap that is below the size of the address space, so there is none.
pub fn set_limit(resource: Resource, limit: Rlimit) -> io::Result<()> {
    match resource {
        Resource::Data => Ok(()),
        _ => Ok(rustix::process::setrlimit(resource, limit)?),
    }
}

/// Fails, because every Unix socket has a file.
pub fn abstract_address(_name: &[u8]) -> io::Result<SocketAddr> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Leaves delayed acknowledgements on.
pub fn acknowledge_at_once(_socket: impl AsFd) -> io::Result<()> {
    Ok(())
}

/// Reads received bytes into `spare`. Returns their number.
pub fn discard_received(socket: impl AsFd, spare: &mut [u8]) -> io::Result<usize> {
    Ok(rustix::net::recv(socket, spare, RecvFlags::empty())?.1)
}

/// Fails, because only the sandbox needs such a file.
pub fn memory_file() -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Fails, because there is no sandbox.
pub fn check_sandbox(_: bool) -> io::Result<()> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "Landlock is not available"))
}

/// Fails without starting the program.
pub fn exec_in_sandbox(
    _: &mut std::process::Command,
    _: u64,
    _: u64,
) -> io::Result<std::convert::Infallible> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Fails, because there is no sandbox.
pub fn enter_sandbox(_: &[&std::path::Path], _: &std::path::Path, _: u64, _: u64) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
