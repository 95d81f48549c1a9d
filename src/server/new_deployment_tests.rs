#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Interrupts the first start at every disk operation.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use super::super::volumes;
use super::super::volumes::OpenedDeployment;
use holdall_core::config::Config;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::DiskFile;
use holdall_core::sys::disk::FileLock;
use holdall_core::sys::disk::FileStat;
use holdall_core::sys::disk::NewFile;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::disk::Space;
use holdall_core::sys::entropy::seeded;
use holdall_core::sys::machine;
use holdall_core::sys::metrics::Metrics;
use holdall_core::sys::timer;
use holdall_store::store::Machine;

/// A disk on which a number of changing operations succeed and all later ones fail.
#[derive(Clone)]
struct FailingDisk(Arc<AtomicUsize>);

struct FailingFile(FailingDisk, Box<dyn DiskFile>);

impl FailingDisk {
    fn count_operation(&self) -> io::Result<()> {
        let left = self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1));
        left.map(|_| ()).map_err(|_| io::Error::from_raw_os_error(5))
    }
}

impl Disk for FailingDisk {
    fn create(&self, path: &Path, new: NewFile) -> io::Result<Box<dyn DiskFile>> {
        self.count_operation()?;
        Ok(Box::new(FailingFile(self.clone(), RealDisk.create(path, new)?)))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        RealDisk.open(path)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        RealDisk.remove(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.count_operation()?;
        RealDisk.rename(from, to)
    }

    fn create_dirs(&self, path: &Path) -> io::Result<()> {
        // The 256 directories for part files are all alike, so only one of them counts.
        if !path.parent().is_some_and(|above| above.ends_with("blobs")) || path.ends_with("7f") {
            self.count_operation()?;
        }
        RealDisk.create_dirs(path)
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.count_operation()?;
        RealDisk.sync_dir(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<String>> {
        RealDisk.list(path)
    }

    fn stat(&self, path: &Path) -> io::Result<FileStat> {
        RealDisk.stat(path)
    }

    fn space(&self, path: &Path) -> io::Result<Space> {
        RealDisk.space(path)
    }

    fn lock(&self, path: &Path) -> io::Result<Option<FileLock>> {
        self.count_operation()?;
        RealDisk.lock(path)
    }
}

impl DiskFile for FailingFile {
    fn read_at(&self, out: &mut [u8], offset: u64) -> io::Result<()> {
        self.1.read_at(out, offset)
    }

    fn read_at_once(&self, out: &mut [u8], offset: u64) -> bool {
        self.1.read_at_once(out, offset)
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.0.count_operation()?;
        self.1.write_at(bytes, offset)
    }

    fn set_length(&self, length: u64) -> io::Result<()> {
        self.1.set_length(length)
    }

    fn length(&self) -> io::Result<u64> {
        self.1.length()
    }

    fn sync(&self) -> io::Result<()> {
        self.0.count_operation()?;
        self.1.sync()
    }

    fn is_direct(&self) -> bool {
        self.1.is_direct()
    }

    fn forget(&self, offset: u64, length: u64) {
        self.1.forget(offset, length);
    }
}

fn open(
    directory: &Path,
    names: &[&str],
    operations: usize,
) -> Result<OpenedDeployment, super::super::Error> {
    let hardware = machine::Machine { cores: 1, memory_bytes: 512 << 20 };
    let mut config = Config::defaults(&hardware);
    config.storage.volumes = names.iter().map(|name| directory.join(name)).collect();
    config.storage.strict = false;
    let machine = Machine {
        clock: Arc::new(SystemClock),
        entropy: Arc::new(seeded()),
        metrics: Arc::new(Metrics::new().unwrap()),
    };
    loop {
        match volumes::open(&config, Arc::new(FailingDisk(Arc::new(AtomicUsize::new(operations)))), &machine)
        {
            // A child process of another test may briefly inherit the lock.
            Err(super::super::Error::Locked(_)) => timer::block_for(std::time::Duration::from_millis(20)),
            opened => return opened,
        }
    }
}

const ALL: usize = usize::MAX;

/// Creates the directory in memory if possible, because each round creates hundreds of directories.
fn scratch() -> tempfile::TempDir {
    tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap()
}

/// After an interruption at any point, the next start creates one deployment of all volumes, also with the
/// volumes in another order and after a second interruption.
#[test]
fn a_first_start_is_finished_wherever_it_was_cut_off() {
    let mut cuts = 0;
    loop {
        let directory = scratch();
        let path = directory.path();
        let cut = open(path, &["1", "2", "3"], cuts);
        let ended = cut.is_ok();
        if let Ok(opened) = cut {
            opened.into_handles().close();
        } else if cuts % 3 == 1 {
            drop(open(path, &["2", "1", "3"], cuts / 2));
        }
        let order: &[&str] = if cuts % 2 == 0 { &["1", "2", "3"] } else { &["3", "1", "2"] };
        let opened = open(path, order, ALL).unwrap_or_else(|error| panic!("cut at {cuts}: {error}"));
        assert_eq!(opened.volumes.len(), 3);
        assert!(opened.absent.is_empty());
        let revision = opened.roster.revision;
        assert!(revision >= 1, "cut at {cuts}");
        assert!(opened.volumes.iter().all(|volume| volume.deployment() == opened.roster.deployment));
        let ids: Vec<_> = opened.volumes.iter().map(|volume| volume.id()).collect();
        opened.into_handles().close();
        if ended || cuts % 8 != 0 {
            cuts += 1;
            match ended {
                true => break,
                false => continue,
            }
        }
        // The result is a normal deployment.
        let opened = open(path, &["1"], ALL).unwrap_or_else(|error| panic!("cut at {cuts}: {error}"));
        assert!(!opened.is_new);
        assert!(ids.iter().all(|id| opened.volumes.iter().any(|volume| volume.id() == *id)));
        opened.into_handles().close();
        cuts += 1;
    }
    assert!(cuts > 50, "{cuts}");
}

#[test]
fn a_refused_start_writes_nothing_to_an_absent_volume() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    open(path, &["1", "2"], ALL).unwrap().into_handles().close();
    #[expect(clippy::disallowed_methods, reason = "the disk is unmounted")]
    std::fs::rename(path.join("1"), path.join("away")).unwrap();
    let names = |path: &Path| -> Vec<PathBuf> {
        std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()).collect()
    };
    std::fs::create_dir(path.join("1")).unwrap();
    match open(path, &["1", "2"], ALL) {
        Ok(opened) => opened.into_handles().close(),
        Err(error) => assert!(error.to_string().contains("/1 ("), "{error}"),
    }
    assert_eq!(names(&path.join("1")), Vec::<PathBuf>::new());
}
