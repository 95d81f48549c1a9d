//! Reads of archived objects. They are downloads like those from a part store, on a connection of their own.

use std::sync::Arc;

use crate::store::ArchiveQueue;
use crate::store::Error;
use crate::store::remote::PartOpener;

impl<'a> ArchiveQueue<'a> {
    /// Returns the opener of the part files in the archive. The first call starts its threads.
    pub(in crate::store) fn opener(self) -> Result<Arc<PartOpener>, Error> {
        let mut started = self.store.transfers.archive_opener.lock();
        if let Some(opener) = started.as_ref() {
            return Ok(Arc::clone(opener));
        }
        let opener = PartOpener::of_archive(Arc::clone(&self.store.archive()?.remote), &self.store.settings)?;
        Ok(Arc::clone(started.insert(opener)))
    }
}
