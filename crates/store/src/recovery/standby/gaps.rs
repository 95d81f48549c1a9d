//! Records the damaged entries of the trash that the standby could not get, so that the status of both sites names them.
//!
//! The history of a bucket on the standby begins after the newest of them, so each bucket has one row. It lasts as long as its entry.

use super::Sites;
use crate::meta::RowKey;
use crate::meta::keys::SystemRow;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records::Cursor;
use crate::meta::transfer;
use crate::s3::date;
use crate::store::Error;

/// Buckets whose gaps are read at once, and that the status names.
const GAPS_MAX: usize = 20;

fn entry_of(gap: &Cursor) -> Option<TrashKey> {
    TrashKey::of_entry(&transfer::decode::<RowKey>(&gap.position)?)
}

impl Sites<'_> {
    /// Records that the standby lacks an entry. A site that is handing over cannot write the row.
    pub(super) async fn note_gap(self, entry: &TrashKey) -> Result<(), Error> {
        let row = SystemRow::SiteGap.key(format!("{:016x}", entry.bucket.0));
        let known = self.store.metadata.get::<Cursor>(&row).await?.and_then(|gap| entry_of(&gap.record));
        if known.is_some_and(|known| known.id >= entry.id) || !self.store.role().current().await?.is_primary()
        {
            return Ok(());
        }
        self.store.put_row(row, &Cursor { position: transfer::encode(&entry.entry()) }).await
    }

    /// Deletes the rows of the gaps whose entries have expired or were emptied.
    pub(super) async fn forget_closed_gaps(self) -> Result<(), Error> {
        if !self.store.role().current().await?.is_primary() {
            return Ok(());
        }
        let gaps = self.store.metadata.scan::<Cursor>(SystemRow::SiteGap.row(), None, GAPS_MAX).await?;
        for (row, gap) in gaps {
            let entry = match entry_of(&gap.record) {
                Some(name) => self.store.trash().entry(&name).await?,
                None => None,
            };
            if entry.is_none() {
                self.store.delete_row(row, Some(gap.revision)).await?;
            }
        }
        Ok(())
    }

    /// Returns one sentence for each bucket with a gap.
    pub(super) async fn describe_gaps(self) -> Result<Vec<String>, Error> {
        let gaps = self.store.metadata.scan::<Cursor>(SystemRow::SiteGap.row(), None, GAPS_MAX).await?;
        let entries: Vec<TrashKey> = gaps.iter().filter_map(|(_, gap)| entry_of(&gap.record)).collect();
        let buckets = entries.iter().map(|entry| entry.bucket).collect();
        let names = self.store.maintenance().bucket_names(buckets).await?;
        let describe = |TrashKey { bucket, key, id }: TrashKey| {
            format!(
                "the standby cannot restore {} to a time before {}, because an entry of {key:?} in the primary's trash is damaged; \
                 use a backup for such times",
                names.get(&bucket.0).map_or("a deleted bucket", String::as_str),
                date::iso(id.at)
            )
        };
        Ok(entries.into_iter().map(describe).collect())
    }
}
