//! Finds the part files in the archive without any metadata.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use futures_util::future::join;

use super::ArchiveTier;
use super::remote;
use crate::base::BlobId;
use crate::store::Error;
use crate::volume::PartTail;

impl ArchiveTier {
    /// Returns the part files of each archived object. They can be incomplete.
    #[doc(hidden)]
    pub async fn inventory(&self) -> Result<BTreeMap<BlobId, BTreeSet<BlobId>>, Error> {
        let (sender, mut pages) = tokio::sync::mpsc::channel::<Vec<String>>(1);
        let collect = async {
            let mut objects = BTreeMap::<_, BTreeSet<_>>::new();
            while let Some(names) = pages.recv().await {
                for (id, blob) in names.iter().filter_map(|name| remote::ids_in(name)) {
                    objects.entry(id).or_default().insert(blob);
                }
            }
            objects
        };
        let (listed, objects) = join(self.remote.list_all(sender), collect).await;
        listed.map(|()| objects).map_err(remote::unavailable)
    }

    /// Reads and verifies the tail of a part file of an archived object.
    #[doc(hidden)]
    pub async fn tail(&self, id: BlobId, blob: BlobId) -> Result<PartTail, Error> {
        remote::read_tail(self.remote.as_ref(), (id, blob)).await
    }
}
