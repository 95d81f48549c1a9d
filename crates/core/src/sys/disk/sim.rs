//! Simulated disk in memory. A power cut loses unsynced data, and tests can inject errors.
//!
//! File contents and directory entries become durable separately: after a crash, a synced file is missing if
//! its directory was not synced, as POSIX allows. Directories themselves are durable at once. Faults are
//! counted over all operations, so a test can fail the first, the second, the third, … until the workload
//! runs without an error. Several volumes share one disk. Each has its own root directory, which can fail,
//! hang or lose its files independently.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::collections::HashMap;
use std::ffi::OsString;
use std::io;
use std::path::Component;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Condvar;
use parking_lot::Mutex;

use super::Disk;
use super::DiskFile;
use super::FileLock;
use super::FileStat;
use super::NewFile;
use super::Space;
use super::content::Content;
use crate::base::Timestamp;

const ENOENT: i32 = 2;
const EIO: i32 = 5;
const EEXIST: i32 = 17;
const ENOSPC: i32 = 28;

/// Duration and scope of a fault set with [`SimDisk::inject`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lasts {
    /// A single operation fails.
    Once,
    /// The operation and all later ones below the same root fail, until [`SimDisk::mend`].
    There,
    /// The operation and all later ones on the disk fail, until [`SimDisk::mend`]. This is the state just
    /// before a power cut.
    Everywhere,
}

/// A simulated disk. Clones share the same data.
#[derive(Clone, Default)]
pub struct SimDisk {
    shared: Arc<Shared>,
    /// The boot in which this handle was created. After a reboot, older handles return errors.
    boot: u64,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    /// Notified when hung operations can continue.
    released: Condvar,
}

type File = Arc<Mutex<Content>>;

#[derive(Default)]
struct Directory {
    /// Entries as the running system reads them.
    entries: BTreeMap<OsString, File>,
    /// Entries that survive a crash.
    durable: BTreeMap<OsString, File>,
    directories: BTreeSet<OsString>,
}

#[derive(Default)]
struct State {
    boot: u64,
    directories: HashMap<PathBuf, Directory>,
    operations: usize,
    fault: Option<Fault>,
    /// Roots below which every operation fails, with the error number.
    broken: BTreeMap<PathBuf, i32>,
    /// Roots below which operations never return.
    hung: BTreeSet<PathBuf>,
    available_bytes: Option<u64>,
}

struct Fault {
    at: usize,
    /// Number of operations so far that this fault can affect.
    matching_operations: usize,
    errno: i32,
    lasts: Lasts,
    /// Root of the failed operation, after the fault has occurred.
    root: Option<PathBuf>,
}

/// Free space that an operation needs, so that it fails on a full disk.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Needs {
    Nothing,
    FreeSpace,
}

struct SimFile {
    disk: SimDisk,
    path: PathBuf,
    content: File,
}

impl SimDisk {
    /// Simulates a power cut: all unsynced data is lost.
    pub fn crash(&self) {
        self.shared.state.lock().forget(&mut |_| 0);
    }

    /// Simulates a power cut and a reboot. Each unsynced change has reached the disk completely, in part or
    /// not at all: `choose` returns a number below a bound, and 0 means not at all. Returns the disk after
    /// the reboot. Handles and files from before the reboot return errors from now on.
    pub fn reboot(&self, choose: &mut dyn FnMut(usize) -> usize) -> Self {
        let mut state = self.shared.state.lock();
        state.forget(choose);
        state.hung.clear();
        state.boot += 1;
        self.shared.released.notify_all();
        Self { shared: Arc::clone(&self.shared), boot: state.boot }
    }

    /// Makes the `number`th operation from now fail with this `errno` (1 is the next operation).
    pub fn fail_at(&self, number: usize, errno: i32) {
        self.inject(number, errno, Lasts::Once);
    }

    /// Makes the `number`th operation from now fail with this `errno` (1 is the next operation), and later
    /// ones according to `lasts`. `ENOSPC` affects and counts only operations that need free space.
    pub fn inject(&self, number: usize, errno: i32, lasts: Lasts) {
        let fault = Fault { at: number, matching_operations: 0, errno, lasts, root: None };
        self.shared.state.lock().fault = Some(fault);
    }

    /// Returns whether an injected fault has occurred.
    pub fn has_failed(&self) -> bool {
        self.shared.state.lock().fault.as_ref().is_some_and(|fault| fault.root.is_some())
    }

    /// Returns whether an injected fault has occurred, and removes it.
    pub fn take_fault(&self) -> bool {
        let fault = self.shared.state.lock().fault.take();
        fault.is_some_and(|fault| fault.root.is_some())
    }

    /// Makes every operation below `root` fail with this `errno`.
    pub fn break_root(&self, root: &Path, errno: i32) {
        self.shared.state.lock().broken.insert(root.to_owned(), errno);
    }

    /// Makes every operation below `root` hang.
    pub fn hang_root(&self, root: &Path) {
        self.shared.state.lock().hung.insert(root.to_owned());
    }

    /// Removes all faults. Hung operations continue.
    pub fn repair(&self) {
        let mut state = self.shared.state.lock();
        state.fault = None;
        state.broken.clear();
        state.hung.clear();
        self.shared.released.notify_all();
    }

    /// Deletes everything below `root`. An empty directory remains, as if the disk were not mounted.
    pub fn lose_root(&self, root: &Path) {
        let mut state = self.shared.state.lock();
        state.directories.retain(|path, _| path == root || !path.starts_with(root));
        if let Some(directory) = state.directories.get_mut(root) {
            *directory = Directory::default();
        }
    }

    /// Returns the number of operations so far.
    pub fn operations(&self) -> usize {
        self.shared.state.lock().operations
    }

    /// Sets the free space that the disk reports.
    pub fn set_available(&self, bytes: u64) {
        self.shared.state.lock().available_bytes = Some(bytes);
    }

    /// Changes bytes of a file without an error, as bit rot does.
    pub fn corrupt(&self, path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
        let state = self.shared.state.lock();
        if let Ok(file) = state.file(path) {
            file.lock().rot(change);
        }
    }

    /// Returns the paths of all files, sorted.
    pub fn paths(&self) -> Vec<PathBuf> {
        let state = self.shared.state.lock();
        let inside = |(path, directory): (&PathBuf, &Directory)| {
            directory.entries.keys().map(|name| path.join(name)).collect::<Vec<_>>()
        };
        let mut paths: Vec<PathBuf> = state.directories.iter().flat_map(inside).collect();
        paths.sort();
        paths
    }

    /// Returns the bytes of a file, without any injected fault.
    pub fn bytes(&self, path: &Path) -> Option<Vec<u8>> {
        let state = self.shared.state.lock();
        state.file(path).map(|file| file.lock().bytes().to_vec()).ok()
    }

    fn operate<T>(
        &self,
        path: &Path,
        needs: Needs,
        work: impl FnOnce(&mut State) -> io::Result<T>,
    ) -> io::Result<T> {
        let mut state = self.shared.state.lock();
        while state.boot == self.boot && state.hung.iter().any(|root| path.starts_with(root)) {
            self.shared.released.wait(&mut state);
        }
        if state.boot != self.boot {
            return Err(io::Error::from_raw_os_error(EIO));
        }
        match state.injected_error(path, needs) {
            Some(errno) => Err(io::Error::from_raw_os_error(errno)),
            None => work(&mut state),
        }
    }

    fn file(&self, path: &Path, content: File) -> Box<dyn DiskFile> {
        Box::new(SimFile { disk: self.clone(), path: path.to_owned(), content })
    }
}

impl State {
    /// Counts an operation. Returns the error number if it must fail.
    fn injected_error(&mut self, path: &Path, needs: Needs) -> Option<i32> {
        self.operations += 1;
        let fits = |errno: i32| errno != ENOSPC || needs == Needs::FreeSpace;
        let broken = self.broken.iter().find(|(root, errno)| path.starts_with(root) && fits(**errno));
        if let Some((_, errno)) = broken {
            return Some(*errno);
        }
        let fault = self.fault.as_mut().filter(|fault| fits(fault.errno))?;
        fault.matching_operations += 1;
        let fails = match (&fault.root, fault.lasts) {
            (None, _) => fault.matching_operations == fault.at,
            (Some(_), Lasts::Once) => false,
            (Some(root), Lasts::There) => path.starts_with(root),
            (Some(_), Lasts::Everywhere) => true,
        };
        if fails && fault.root.is_none() {
            fault.root = Some(first_directory(path));
        }
        fails.then_some(fault.errno)
    }

    /// Drops all unsynced data, except for the changes that `choose` keeps.
    fn forget(&mut self, choose: &mut dyn FnMut(usize) -> usize) {
        let used = |directory: &Directory| !(directory.entries.is_empty() && directory.durable.is_empty());
        let used = self.directories.iter().filter(|(_, directory)| used(directory));
        let mut paths: Vec<PathBuf> = used.map(|(path, _)| path.clone()).collect();
        // The order must be the same in every run, because `choose` is called in this order.
        paths.sort();
        for path in paths {
            if let Some(directory) = self.directories.get_mut(&path) {
                directory.forget(choose);
            }
        }
        self.fault = None;
    }

    fn directory(&mut self, path: &Path) -> io::Result<&mut Directory> {
        self.directories.get_mut(path).ok_or_else(not_found)
    }

    /// Returns the parent directory of a file, and the name of the file.
    fn entry_of(&mut self, path: &Path) -> io::Result<(&mut Directory, OsString)> {
        let (parent, name) = path.parent().zip(path.file_name()).ok_or_else(not_found)?;
        Ok((self.directory(parent)?, name.to_owned()))
    }

    fn file(&self, path: &Path) -> io::Result<&File> {
        let (parent, name) = path.parent().zip(path.file_name()).ok_or_else(not_found)?;
        let directory = self.directories.get(parent).ok_or_else(not_found)?;
        directory.entries.get(name).ok_or_else(not_found)
    }
}

impl Directory {
    fn forget(&mut self, choose: &mut dyn FnMut(usize) -> usize) {
        let names: BTreeSet<OsString> = self.entries.keys().chain(self.durable.keys()).cloned().collect();
        for name in names {
            let (visible, durable) = (self.entries.get(&name), self.durable.get(&name));
            let same =
                matches!((visible, durable), (Some(visible), Some(durable)) if Arc::ptr_eq(visible, durable));
            if !same && choose(2) == 1 {
                match visible.cloned() {
                    Some(file) => self.durable.insert(name, file),
                    None => self.durable.remove(&name),
                };
            }
        }
        self.entries = self.durable.clone();
        self.entries.values().for_each(|file| file.lock().forget(choose));
    }
}

/// Returns the first directory of a path.
fn first_directory(path: &Path) -> PathBuf {
    let is_name = |component: &Component<'_>| matches!(component, Component::Normal(_));
    let names = path.components().filter(is_name).count();
    path.components().take(path.components().count() - names.saturating_sub(1)).collect()
}

fn not_found() -> io::Error {
    io::Error::from_raw_os_error(ENOENT)
}

impl Disk for SimDisk {
    fn create(&self, path: &Path, _new: NewFile) -> io::Result<Box<dyn DiskFile>> {
        let content = self.operate(path, Needs::FreeSpace, |state| {
            let (directory, name) = state.entry_of(path)?;
            if directory.entries.contains_key(&name) {
                return Err(io::Error::from_raw_os_error(EEXIST));
            }
            let content = File::default();
            directory.entries.insert(name, Arc::clone(&content));
            Ok(content)
        })?;
        Ok(self.file(path, content))
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        let content = self.operate(path, Needs::Nothing, |state| state.file(path).cloned())?;
        Ok(self.file(path, content))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.operate(path, Needs::Nothing, |state| {
            let (directory, name) = state.entry_of(path)?;
            directory.entries.remove(&name).map(drop).ok_or_else(not_found)
        })
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.operate(to, Needs::FreeSpace, |state| {
            state.entry_of(to)?;
            let (directory, name) = state.entry_of(from)?;
            let file = directory.entries.remove(&name).ok_or_else(not_found)?;
            let (directory, name) = state.entry_of(to)?;
            directory.entries.insert(name, file);
            Ok(())
        })
    }

    fn create_dirs(&self, path: &Path) -> io::Result<()> {
        self.operate(path, Needs::FreeSpace, |state| {
            for path in path.ancestors() {
                state.directories.entry(path.to_owned()).or_default();
                if let Some((parent, name)) = path.parent().zip(path.file_name()) {
                    let above = state.directories.entry(parent.to_owned()).or_default();
                    above.directories.insert(name.to_owned());
                }
            }
            Ok(())
        })
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.operate(path, Needs::FreeSpace, |state| {
            let directory = state.directory(path)?;
            directory.durable.clone_from(&directory.entries);
            Ok(())
        })
    }

    fn list(&self, path: &Path) -> io::Result<Vec<String>> {
        self.operate(path, Needs::Nothing, |state| {
            let directory = state.directory(path)?;
            let names = directory.entries.keys().chain(&directory.directories);
            Ok(names.filter_map(|name| Some(name.to_str()?.to_owned())).collect())
        })
    }

    fn stat(&self, path: &Path) -> io::Result<FileStat> {
        self.operate(path, Needs::Nothing, |state| {
            let length = state.file(path)?.lock().bytes().len() as u64;
            Ok(FileStat { length, modified: Timestamp::default() })
        })
    }

    fn space(&self, path: &Path) -> io::Result<Space> {
        self.operate(path, Needs::Nothing, |state| {
            let total_bytes = 1 << 40;
            Ok(Space { total_bytes, available_bytes: state.available_bytes.unwrap_or(total_bytes) })
        })
    }

    fn lock(&self, path: &Path) -> io::Result<Option<FileLock>> {
        self.operate(path, Needs::FreeSpace, |_| Ok(Some(FileLock::private())))
    }
}

impl SimFile {
    fn operate<T>(&self, needs: Needs, work: impl FnOnce(&mut Content) -> io::Result<T>) -> io::Result<T> {
        self.disk.operate(&self.path, needs, |_| work(&mut self.content.lock()))
    }
}

impl DiskFile for SimFile {
    fn read_at(&self, out: &mut [u8], offset: u64) -> io::Result<()> {
        self.operate(Needs::Nothing, |content| content.read_at(out, offset))
    }

    fn read_at_once(&self, out: &mut [u8], offset: u64) -> bool {
        self.read_at(out, offset).is_ok()
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.operate(Needs::FreeSpace, |content| {
            content.write_at(bytes, offset);
            Ok(())
        })
    }

    fn set_length(&self, length: u64) -> io::Result<()> {
        self.operate(Needs::FreeSpace, |content| {
            content.set_length(length);
            Ok(())
        })
    }

    fn length(&self) -> io::Result<u64> {
        self.operate(Needs::Nothing, |content| Ok(content.bytes().len() as u64))
    }

    fn sync(&self) -> io::Result<()> {
        self.operate(Needs::FreeSpace, |content| {
            content.sync();
            Ok(())
        })
    }

    fn is_direct(&self) -> bool {
        false
    }

    fn forget(&self, _offset: u64, _length: u64) {}
}
