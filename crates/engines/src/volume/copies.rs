//! Operations on the part files of one volume for repair and census.

use super::Error;
use super::PartName;
use super::Volume;
use crate::base::BlobId;

impl Volume {
    /// Returns whether a part file of this id is being written, or was given up and is not deleted yet. Such
    /// a file may change or disappear.
    pub fn is_writing(&self, id: BlobId) -> bool {
        self.is_writing_file(id.into())
    }

    /// The same for a copy or a shard.
    #[doc(hidden)]
    pub fn is_writing_file(&self, name: PartName) -> bool {
        self.writing.lock().contains(&name)
    }

    /// Lists the blobs with a copy or a shard whose ids begin with this byte, in order.
    pub fn list_shard(&self, shard: u8) -> Result<Vec<BlobId>, Error> {
        let mut ids: Vec<BlobId> = self.list_files(shard)?.into_iter().map(|name| name.blob).collect();
        ids.dedup();
        Ok(ids)
    }

    /// Lists the files of one blob. This reads its whole directory.
    #[doc(hidden)]
    pub fn files_of(&self, blob: BlobId) -> Result<Vec<PartName>, Error> {
        Ok(self.list_files(blob.as_bytes()[0])?.into_iter().filter(|name| name.blob == blob).collect())
    }

    /// Lists the part files whose ids begin with this byte, in order.
    #[doc(hidden)]
    pub fn list_files(&self, first: u8) -> Result<Vec<PartName>, Error> {
        let mut names: Vec<PartName> =
            self.names(first)?.iter().filter_map(|name| PartName::parse(name)).collect();
        // No read finds a file in the wrong directory.
        names.retain(|name| name.blob.as_bytes()[0] == first);
        names.sort_unstable();
        Ok(names)
    }

    /// Renames a finished part file to its final name. It was written under another name because a bad copy
    /// had the final one; this bad copy is now in quarantine. The change is durable when this returns.
    pub fn adopt(&self, written: BlobId, id: BlobId) -> Result<(), Error> {
        self.adopt_file(written, id.into())
    }

    /// The same for a copy or a shard. The two names differ only in their blobs.
    #[doc(hidden)]
    pub fn adopt_file(&self, written: BlobId, name: PartName) -> Result<(), Error> {
        let (id, from, path) = (name.blob, self.path(PartName { blob: written, ..name }), self.path(name));
        let renamed = self.add_file(id, || self.disk.rename(&from, &path));
        renamed.map_err(|error| Error::io("adopt", &path, error))?;
        for shard in [id, written].map(|id| id.as_bytes()[0]) {
            let directory = self.shard(shard);
            self.disk.sync_dir(&directory).map_err(|error| Error::io("sync", &directory, error))?;
            if id.as_bytes()[0] == written.as_bytes()[0] {
                break;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "copies_tests.rs"]
mod tests;
