//! The life of packs: files that small blobs share, so that they get shards and are synced, scrubbed and repaired together.
//!
//! ```text
//!   concurrent uploads ─▶ batch: a pack with copies ─┐
//!   a single upload ────▶ files of its own ──────────┼─▶ merged pack with shards ─▶ deletions leave garbage ─┐
//!                                                    └───────────────────────────────────────────────────────┘
//! ```
//!
//! No pack is ever changed, so no write endangers acknowledged bytes. A pack stays while it has a row, and loses that row only
//! when no blob has its position in it.

mod adopt;
pub(in crate::store) mod batch;
mod counts;
mod members;
pub(in crate::store) mod pass;
pub(in crate::store) mod plan;
mod rewrite;

use crate::base::BlobId;
use crate::store::BlobMaintenance;
use crate::store::Error;

impl BlobMaintenance<'_> {
    /// Returns whether rows need the files with this id: those of a pack, or of a referenced blob that is in none.
    pub(crate) async fn needs_files(self, blob: BlobId) -> Result<bool, Error> {
        let volumes = &self.store.local_volumes;
        Ok(match self.is_referenced(blob).await? {
            true => volumes.packed(blob).await?.is_none(),
            false => volumes.pack(blob).await?.is_some(),
        })
    }
}
