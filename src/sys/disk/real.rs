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

use rustix::fs::Advice;
use rustix::fs::FallocateFlags;
use rustix::fs::OFlags;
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
    direct: bool,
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
        Ok(Box::new(RealFile { file, direct: is_direct }))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        Ok(Box::new(RealFile { file: open_patiently(|| File::open(path))?, direct: false }))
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

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.write_all_at(bytes, offset)
    }

    /// The last partial block passes through the page cache. With direct I/O, the file would have to be truncated after it, for
    /// which the file system reads the block again from the disk.
    fn write_end(&self, bytes: &[u8], _: &[u8], offset: u64) -> io::Result<()> {
        let aligned = if self.direct { bytes.len() - bytes.len() % ALIGNMENT } else { 0 };
        if aligned > 0 {
            self.write_at(&bytes[..aligned], offset)?;
        }
        if self.direct {
            fcntl_setfl(&self.file, fcntl_getfl(&self.file)? - OFlags::DIRECT)?;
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
        self.direct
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
