//! The file system of the machine.

use std::fs::File;
use std::fs::OpenOptions;
use std::io;
use std::num::NonZero;
use std::os::unix::fs::FileExt as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::time::Duration;
use std::time::UNIX_EPOCH;

use parking_lot::RwLock;
use rustix::fs::OFlags;
use rustix::fs::fcntl_getfl;
use rustix::fs::fcntl_setfl;
use rustix::io::Errno;

use super::ALIGNMENT;
use super::Disk;
use super::DiskFile;
use super::FileLock;
use super::FileStat;
use super::NewFile;
use super::Space;
use super::is_temporary;
use super::lock::lock_file;
use super::pool::create_patiently;
use crate::base::Timestamp;
use crate::sys::os;
use crate::sys::timer;

/// A file system with fewer free inodes counts as full. The rest is for the metadata, which needs a new file now
/// and then, also for deletions.
const FREE_INODES_MIN: u64 = 16;

/// Number of times that a file is opened while the process has no free file descriptor, and the pause between
/// them. Part files are open for a moment only, so one of them is soon closed.
const OPEN_ATTEMPTS: u32 = 50;
const OPEN_PAUSE: Duration = Duration::from_millis(10);

/// The file system of the operating system.
pub struct RealDisk;

struct RealFile {
    file: File,
    /// `None` if writes pass through the page cache. Direct writes hold the lock, because a write through the page cache
    /// beside them could read a part of their page from the disk and write it back later.
    direct: RwLock<Option<DirectAlignment>>,
    /// `true` if the file is deleted at the end of the process, so it needs no sync.
    is_temporary: bool,
}

/// Multiples of bytes that direct I/O on a file requires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct DirectAlignment {
    /// For the address of the bytes.
    memory: usize,
    /// For offset and length.
    block: usize,
}

impl DirectAlignment {
    /// Asks the kernel. Returns `None` if the file has no direct I/O, although it was opened with it.
    fn of(file: &File) -> Option<Self> {
        // If a file system that does not say its alignment needs more, a write gets EINVAL.
        let (memory, block) = os::direct_io_alignment(file).unwrap_or((ALIGNMENT, ALIGNMENT));
        // Smaller writes are allowed on many disks, but the file system must then fill the rest of its block.
        (memory > 0 && block > 0).then_some(Self { memory, block: block.max(ALIGNMENT) })
    }

    fn fits(self, bytes: &[u8], offset: u64) -> bool {
        bytes.as_ptr().addr().is_multiple_of(self.memory)
            && bytes.len().is_multiple_of(self.block)
            && offset.is_multiple_of(self.block as u64)
    }
}

impl RealFile {
    /// Lets all further writes pass through the page cache.
    fn end_direct(&self) -> io::Result<()> {
        let mut direct = self.direct.write();
        fcntl_setfl(&self.file, fcntl_getfl(&self.file)? - os::DIRECT_IO.unwrap_or(OFlags::empty()))?;
        *direct = None;
        Ok(())
    }
}

/// Returns whether files can be created. File systems without a fixed number of inodes report a total of 0.
const fn has_free_inodes(total: u64, available: u64) -> bool {
    total == 0 || available >= FREE_INODES_MIN
}

/// Opens a file with `open`, and waits for a free file descriptor if there is none.
fn open_patiently<T>(mut open: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    for _ in 1..OPEN_ATTEMPTS {
        match open() {
            Err(error) if error.raw_os_error() == Some(Errno::MFILE.raw_os_error()) => {
                timer::block_for(OPEN_PAUSE);
            }
            result => return result,
        }
    }
    open()
}

#[expect(clippy::disallowed_methods, reason = "this is the only module that calls the file system")]
impl RealDisk {
    /// Creates a file with direct I/O; `None` if the file system does not support it (tmpfs and some network
    /// file systems).
    fn create_direct(path: &Path) -> io::Result<Option<File>> {
        let Some(flags) = os::DIRECT_IO.map(|flag| flag.bits().cast_signed()) else { return Ok(None) };
        let open = || OpenOptions::new().write(true).create_new(true).custom_flags(flags).open(path);
        match create_patiently(path, || open_patiently(open)) {
            Ok(file) => Ok(Some(file)),
            // The kernel may have created the directory entry before it detected that direct I/O is not
            // supported.
            Err(error) if error.raw_os_error() == Some(Errno::INVAL.raw_os_error()) => {
                let _ = std::fs::remove_file(path);
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "this is the only module that calls the file system")]
impl Disk for RealDisk {
    fn create(&self, path: &Path, new: NewFile) -> io::Result<Box<dyn DiskFile>> {
        let is_temporary = is_temporary(path);
        let new = if is_temporary { NewFile::default() } else { new };
        let direct = if new.direct { Self::create_direct(path)? } else { None };
        let is_direct = direct.is_some();
        let file = match direct {
            Some(file) => file,
            None => {
                let open = || OpenOptions::new().write(true).create_new(true).mode(0o640).open(path);
                create_patiently(path, || open_patiently(open))?
            }
        };
        if new.reserve_bytes > 0
            && let Err(error) = os::preallocate(&file, new.reserve_bytes)
        {
            let _ = std::fs::remove_file(path);
            return Err(error);
        }
        let alignment = if is_direct { DirectAlignment::of(&file) } else { None };
        let file = RealFile { file, direct: RwLock::new(alignment), is_temporary };
        if is_direct && alignment.is_none() {
            file.end_direct()?;
        }
        Ok(Box::new(file))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        let file = open_patiently(|| File::open(path))?;
        Ok(Box::new(RealFile { file, direct: RwLock::new(None), is_temporary: is_temporary(path) }))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        std::fs::remove_file(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::rename(from, to)
    }

    fn create_dirs(&self, path: &Path) -> io::Result<()> {
        create_patiently(path, || std::fs::create_dir_all(path))
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        if is_temporary(path) { Ok(()) } else { open_patiently(|| File::open(path))?.sync_all() }
    }

    fn list(&self, path: &Path) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in std::fs::read_dir(path)? {
            names.extend(entry?.file_name().into_string());
        }
        Ok(names)
    }

    fn stat(&self, path: &Path) -> io::Result<FileStat> {
        let metadata = std::fs::metadata(path)?;
        let modified =
            metadata.modified()?.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as u64);
        Ok(FileStat { length: metadata.len(), modified: Timestamp::from_millis(modified) })
    }

    fn space(&self, path: &Path) -> io::Result<Space> {
        let stat = rustix::fs::statvfs(path)?;
        let has_inodes = has_free_inodes(stat.f_files, stat.f_favail);
        #[cfg(feature = "failpoints")]
        let has_inodes = has_inodes
            && crate::sys::failpoint::hit_fallible(&format!("sys::disk::inodes::{}", path.display())).is_ok();
        Ok(Space {
            total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize),
            available_bytes: if has_inodes { stat.f_bavail.saturating_mul(stat.f_frsize) } else { 0 },
        })
    }

    fn lock(&self, path: &Path) -> io::Result<Option<FileLock>> {
        lock_file(path)
    }

    fn syncs_entries_with_files(&self, directory: &Path) -> bool {
        super::file_system::journals_new_entries(directory).unwrap_or(false)
    }
}

impl DiskFile for RealFile {
    fn read_at(&self, out: &mut [u8], offset: u64) -> io::Result<()> {
        self.file.read_exact_at(out, offset)
    }

    fn read_at_once(&self, out: &mut [u8], offset: u64) -> bool {
        os::read_from_page_cache(&self.file, out, offset)
    }

    /// A write that direct I/O cannot do ends it for this file.
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let direct = self.direct.read();
        let Some(alignment) = *direct else { return self.file.write_all_at(bytes, offset) };
        if alignment.fits(bytes, offset) {
            match self.file.write_all_at(bytes, offset) {
                Err(error) if error.raw_os_error() == Some(Errno::INVAL.raw_os_error()) => {}
                written => return written,
            }
        }
        drop(direct);
        self.end_direct()?;
        self.file.write_all_at(bytes, offset)
    }

    /// The last partial block passes through the page cache. With direct I/O, the file would have to be truncated after it, for
    /// which the file system reads the block again from the disk.
    fn write_end(&self, bytes: &[u8], _: &[u8], offset: u64) -> io::Result<()> {
        let direct = *self.direct.read();
        let aligned = direct.map_or(0, |alignment| bytes.len() - bytes.len() % alignment.block);
        if aligned > 0 {
            self.write_at(&bytes[..aligned], offset)?;
        }
        if direct.is_some() {
            self.end_direct()?;
        }
        self.write_at(&bytes[aligned..], offset + aligned as u64)
    }

    fn set_length(&self, length: u64) -> io::Result<()> {
        self.file.set_len(length)
    }

    fn length(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn sync(&self) -> io::Result<()> {
        if self.is_temporary { Ok(()) } else { self.file.sync_data() }
    }

    fn is_direct(&self) -> bool {
        self.direct.read().is_some()
    }

    fn forget(&self, offset: u64, length: u64) {
        if let Some(length) = NonZero::new(length) {
            os::drop_from_page_cache(&self.file, offset, length);
        }
    }
}

#[cfg(test)]
#[path = "real_tests.rs"]
mod tests;
