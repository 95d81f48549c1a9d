//! Quarantine for bad copies. No read uses them, and operators can examine them.
//!
//! A file in `quarantine/` is named `<blob>-<milliseconds>-<reason>`. If the name exists, a number is
//! appended, so no file is ever overwritten. The newest thousand files are kept, and they use at most one
//! hundredth of the disk. They are deleted with their blob, because most of their content can still be read.

use super::Error;
use super::PartName;
use super::Volume;
use super::VolumeErrorKind;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

/// Name of the directory in the root directory of the volume.
const QUARANTINE: &str = "quarantine";

/// Maximum number of files in quarantine.
pub(super) const QUARANTINED_MAX: usize = 1000;

/// The files in quarantine use at most this part of the disk: one hundredth.
const QUARANTINE_DIVISOR: u64 = 100;

/// A bad copy in quarantine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Quarantined {
    /// File name in `quarantine/`.
    pub name: String,
    /// Id of the blob. `None` if the name does not contain it.
    pub blob: Option<BlobId>,
    /// Time when the copy was moved to quarantine.
    pub at: Timestamp,
    /// One word for the damage.
    pub why: String,
    /// Length in bytes.
    pub length: u64,
}

/// Returns the blob to which a file in quarantine belongs.
fn blob_in(name: &str) -> Option<BlobId> {
    name.split('-').next()?.parse().ok()
}

impl Volume {
    /// Moves a bad copy to quarantine, so that it is never read again. If there are too many, the oldest are
    /// deleted. Returns `false` if the file does not exist. The change is durable when this returns.
    pub fn quarantine(&self, id: BlobId) -> Result<bool, Error> {
        self.quarantine_file(id.into())
    }

    /// The same for a copy or a shard.
    #[doc(hidden)]
    pub fn quarantine_file(&self, file: PartName) -> Result<bool, Error> {
        let id = file.blob;
        if !self.is_there() {
            return Err(Error::new("quarantine", &self.root, VolumeErrorKind::Missing));
        }
        let (path, quarantine) = (self.path(file), self.root.join(QUARANTINE));
        let why = self.find_damage(file);
        self.disk.create_dirs(&quarantine).map_err(|error| Error::io("quarantine", &quarantine, error))?;
        let name = self.free_name(&format!("{id}-{}-{why}", SystemClock.now().as_millis()))?;
        match self.disk.rename(&path, &quarantine.join(name)) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(false),
            renamed => renamed.map_err(|error| Error::io("quarantine", &path, error))?,
        }
        for directory in [&quarantine, &self.shard(id.as_bytes()[0])] {
            self.disk.sync_dir(directory).map_err(|error| Error::io("sync", directory, error))?;
        }
        if let Err(error) = self.prune_quarantine() {
            tracing::warn!(volume = %self.id(), %error, "old files in quarantine could not be deleted");
        }
        Ok(true)
    }

    /// Deletes the bad copies of these blobs.
    #[doc(hidden)]
    pub fn remove_quarantined(&self, blobs: &[BlobId]) -> Result<(), Error> {
        let quarantine = self.root.join(QUARANTINE);
        let mut names = self.quarantined_names()?;
        names.retain(|name| blob_in(name).is_some_and(|blob| blobs.contains(&blob)));
        for path in names.iter().map(|name| quarantine.join(name)) {
            self.disk.remove(&path).map_err(|error| Error::io("remove", &path, error))?;
        }
        match names.is_empty() {
            true => Ok(()),
            false => self.disk.sync_dir(&quarantine).map_err(|error| Error::io("sync", &quarantine, error)),
        }
    }

    /// Returns the number of bad copies in quarantine.
    pub fn quarantined(&self) -> Result<usize, Error> {
        Ok(self.quarantined_names()?.len())
    }

    /// Lists the bad copies in quarantine, newest first.
    pub fn list_quarantine(&self) -> Result<Vec<Quarantined>, Error> {
        let quarantine = self.root.join(QUARANTINE);
        let read_entry = |name: String| {
            let path = quarantine.join(&name);
            let stat = self.disk.stat(&path).map_err(|error| Error::io("stat", &path, error))?;
            let (blob, mut parts) = (blob_in(&name), name.splitn(3, '-').skip(1));
            let at = parts.next().and_then(|at| at.parse().ok()).map(Timestamp::from_millis);
            let why = parts.next().unwrap_or("unknown").to_owned();
            Ok(Quarantined { blob, at: at.unwrap_or(stat.modified), why, length: stat.length, name })
        };
        let mut listed =
            self.quarantined_names()?.into_iter().map(read_entry).collect::<Result<Vec<_>, _>>()?;
        listed.sort_by(|a, b| (b.at, &b.name).cmp(&(a.at, &a.name)));
        Ok(listed)
    }

    /// Returns one word for the damage, for the file name. The payload is not read: if everything else is
    /// valid, the payload must be damaged.
    fn find_damage(&self, file: PartName) -> &'static str {
        let looked = self.open_file(file).and_then(|reader| reader.owner());
        match looked.as_ref().map_err(Error::kind) {
            Ok(_) => "payload",
            Err(VolumeErrorKind::Corrupt(_)) => "corrupt",
            Err(VolumeErrorKind::Newer(_)) => "newer",
            Err(_) => "unreadable",
        }
    }

    fn free_name(&self, name: &str) -> Result<String, Error> {
        let names = self.quarantined_names()?;
        let taken = |name: &String| names.contains(name);
        let numbered = (2..).map(|number| format!("{name}-{number}"));
        let mut free = std::iter::once(name.to_owned()).chain(numbered).filter(|name| !taken(name));
        Ok(free.next().unwrap_or_default())
    }

    fn prune_quarantine(&self) -> Result<(), Error> {
        let quarantine = self.root.join(QUARANTINE);
        let bytes_max = self.space()?.total_bytes / QUARANTINE_DIVISOR;
        let mut bytes = 0;
        for (number, file) in self.list_quarantine()?.iter().enumerate() {
            bytes += file.length;
            // The newest file is kept even if it is too large, because operators are most likely to need it.
            if number > 0 && (number >= QUARANTINED_MAX || bytes > bytes_max) {
                let path = quarantine.join(&file.name);
                self.disk.remove(&path).map_err(|error| Error::io("remove", &path, error))?;
            }
        }
        Ok(())
    }

    fn quarantined_names(&self) -> Result<Vec<String>, Error> {
        let quarantine = self.root.join(QUARANTINE);
        match self.disk.list(&quarantine) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Vec::new()),
            listed => listed.map_err(|error| Error::io("list", &quarantine, error)),
        }
    }
}

#[cfg(test)]
#[path = "quarantine_tests.rs"]
mod tests;
