//! The file system of the machine.

use std::fs::File;
use std::fs::OpenOptions;
use std::io;
use std::io::IoSliceMut;
use std::num::NonZero;
use std::os::unix::fs::FileExt as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::time::Duration;
use std::time::UNIX_EPOCH;

use parking_lot::RwLock;
use rustix::fs::Advice;
use rustix::fs::AtFlags;
use rustix::fs::FallocateFlags;
use rustix::fs::OFlags;
use rustix::fs::StatxFlags;
use rustix::fs::fcntl_getfl;
use rustix::fs::fcntl_setfl;
use rustix::io::Errno;
use rustix::io::ReadWriteFlags;

use super::ALIGNMENT;
use super::Disk;
use super::DiskFile;
use super::FileLock;
use super::FileStat;
use super::NewFile;
use super::Space;
use super::lock::lock_file;
use crate::base::Timestamp;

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
        match rustix::fs::statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::DIOALIGN) {
            Ok(stat) if stat.stx_mask & StatxFlags::DIOALIGN.bits() != 0 => {
                let (memory, block) = (stat.stx_dio_mem_align as usize, stat.stx_dio_offset_align as usize);
                // Smaller writes are allowed on many disks, but the file system must then fill the rest of its block.
                (memory > 0 && block > 0).then_some(Self { memory, block: block.max(ALIGNMENT) })
            }
            // Linux before 6.1 and some file systems do not say it. If they need more, a write gets EINVAL.
            _ => Some(Self { memory: ALIGNMENT, block: ALIGNMENT }),
        }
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
        fcntl_setfl(&self.file, fcntl_getfl(&self.file)? - OFlags::DIRECT)?;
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
                std::thread::sleep(OPEN_PAUSE);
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
        let flags = i32::try_from(OFlags::DIRECT.bits()).unwrap_or(0);
        let open = || OpenOptions::new().write(true).create_new(true).custom_flags(flags).open(path);
        match open_patiently(open) {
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
        let direct = if new.direct { Self::create_direct(path)? } else { None };
        let is_direct = direct.is_some();
        let file = match direct {
            Some(file) => file,
            None => {
                open_patiently(|| OpenOptions::new().write(true).create_new(true).mode(0o640).open(path))?
            }
        };
        if new.reserve_bytes > 0 {
            match rustix::fs::fallocate(&file, FallocateFlags::KEEP_SIZE, 0, new.reserve_bytes) {
                // Preallocation is optional: without it, the file grows with each write.
                Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => {}
                Err(error) => {
                    let _ = std::fs::remove_file(path);
                    return Err(error.into());
                }
            }
        }
        let alignment = if is_direct { DirectAlignment::of(&file) } else { None };
        let file = RealFile { file, direct: RwLock::new(alignment) };
        if is_direct && alignment.is_none() {
            file.end_direct()?;
        }
        Ok(Box::new(file))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        Ok(Box::new(RealFile { file: open_patiently(|| File::open(path))?, direct: RwLock::new(None) }))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        std::fs::remove_file(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::rename(from, to)
    }

    fn create_dirs(&self, path: &Path) -> io::Result<()> {
        std::fs::create_dir_all(path)
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        open_patiently(|| File::open(path))?.sync_all()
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
        let length = out.len();
        let mut out = [IoSliceMut::new(out)];
        let read = rustix::io::preadv2(&self.file, &mut out, offset, ReadWriteFlags::NOWAIT);
        read.is_ok_and(|read| read == length)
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
        self.file.sync_data()
    }

    fn is_direct(&self) -> bool {
        self.direct.read().is_some()
    }

    fn forget(&self, offset: u64, length: u64) {
        if let Some(length) = NonZero::new(length) {
            // The call is only a hint, so errors can be ignored.
            let _ = rustix::fs::fadvise(&self.file, offset, Some(length), Advice::DontNeed);
        }
    }
}

#[cfg(test)]
#[path = "real_tests.rs"]
mod tests;
