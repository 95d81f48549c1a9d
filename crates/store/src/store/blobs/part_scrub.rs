//! Complete reads of the parts in a part store, to find damage and to notice that it is gone.
//!
//! The other system keeps the copies, so nothing can be repaired here. A repair row stands for a part that cannot be read, until
//! the part is restored or no row references it.

use std::time::Duration;

use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::ColumnFamily;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::records::Empty;
use crate::meta::records::RepairTask;
use crate::resources::throttle::Throttle;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::ScrubResult;
use crate::sys::timer;

/// Number of bytes verified at once: the usual length of a piece.
const VERIFY_BYTES: u64 = 4 << 20;

/// Bounds of the time between two reads of a damaged part. Between them it is a quarter of the age of the damage.
const RECHECK_MIN: Duration = Duration::from_secs(3);
const RECHECK_MAX: Duration = Duration::from_secs(3600);

/// Result of reading a part to its end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PartVerdict {
    /// All of these bytes are unchanged.
    Sound(u64),
    /// The part is missing or damaged, for this reason.
    Damaged(String),
    /// No row references the part any more.
    Deleted,
    /// The part store answers, but not for this part.
    Unread(String),
}

impl BlobMaintenance<'_> {
    /// Returns up to `limit` referenced blobs after `after`, in the order of their ids.
    #[doc(hidden)]
    pub async fn referenced_blob_page(
        self,
        after: Option<BlobId>,
        limit: usize,
    ) -> Result<Vec<BlobId>, Error> {
        let all = keys::all(ColumnFamily::BlobRef);
        // The key of a reference continues with the name of a column family, which is lower than this byte.
        let after = after.map(|blob| keys::of_blobs(&keys::blobrefs(blob), &[0xff]));
        let rows = self.store.metadata.scan::<Empty>(all, after, limit).await?;
        let mut blobs: Vec<BlobId> =
            rows.iter().filter_map(|(key, _)| keys::blob_of_reference(key)).collect();
        blobs.dedup();
        Ok(blobs)
    }

    /// Reads and verifies a part. Changes nothing.
    ///
    /// # Errors
    /// An engine does not answer.
    #[doc(hidden)]
    pub async fn read_part<P: Throttle>(self, blob: BlobId, throttle: &P) -> Result<PartVerdict, Error> {
        let parts = &self.store.parts;
        let read = async {
            let missing = || Error::Damaged { blob, reason: "the part store does not have it".to_owned() };
            let mut begun = timer::now();
            let mut part = parts.open(blob).await?.ok_or_else(missing)?;
            let (mut from, length) = (0, part.length().unwrap_or(0));
            while from < length {
                let end = length.min(from + VERIFY_BYTES);
                parts.read(&mut part, from..end).await?;
                throttle.spent(end - from, timer::since(begun)).await;
                (from, begun) = (end, timer::now());
            }
            Ok(length)
        };
        match read.await {
            Ok(length) => Ok(PartVerdict::Sound(length)),
            Err(Error::Damaged { reason, .. }) => match self.is_referenced(blob).await? {
                true => Ok(PartVerdict::Damaged(reason)),
                false => Ok(PartVerdict::Deleted),
            },
            // One part must not block the others.
            Err(error) => match self.store.engines().shared_engines() {
                Some((_, parts)) if parts.probe().await.is_ok() => Ok(PartVerdict::Unread(error.to_string())),
                _ => Err(error),
            },
        }
    }

    /// Verifies a part like [`Self::verify_copy`]. A damaged part gets a repair row.
    #[doc(hidden)]
    pub async fn verify_part<P: Throttle>(
        self,
        blob: BlobId,
        throttle: &P,
    ) -> Result<(ScrubResult, u64), Error> {
        match self.read_part(blob, throttle).await? {
            PartVerdict::Sound(bytes) => Ok((ScrubResult::Good, bytes)),
            PartVerdict::Deleted => Ok((ScrubResult::Skipped, 0)),
            PartVerdict::Unread(why) => {
                tracing::warn!(%blob, why, "the scrub could not read a part");
                Ok((ScrubResult::Unread, 0))
            }
            PartVerdict::Damaged(why) => {
                let task = RepairTask { blob, missing: 1, at: self.store.clock.now() };
                // After a conflict, the damage is known.
                self.store.replace_row(keys::repair(blob), None, &task).await?;
                self.owners_of(&[blob]).await?.iter().for_each(|owner| tracing::error!(why, "{owner}"));
                Ok((ScrubResult::Bad, 0))
            }
        }
    }

    /// Deletes the repair row of a part if no row references the part, or if it can be read again. The part is only read if that
    /// is due or `is_urgent`.
    #[doc(hidden)]
    pub async fn recheck_part<P: Throttle>(
        self,
        (key, row): &(RowKey, Stored<RepairTask>),
        is_urgent: bool,
        throttle: &P,
    ) -> Result<(), Error> {
        let blob = row.record.blob;
        if self.is_referenced(blob).await? {
            // The revision of the row is the time of the last read.
            let (now, last_read) = (self.store.shared_time(), Timestamp::from_millis(row.revision / 1000));
            let pause = (last_read.since(row.record.at) / 4).clamp(RECHECK_MIN, RECHECK_MAX);
            if !is_urgent && now.distance(last_read) < pause {
                return Ok(());
            }
            match self.read_part(blob, throttle).await? {
                PartVerdict::Sound(_) => tracing::info!(%blob, "a damaged part can be read again"),
                PartVerdict::Deleted => {}
                PartVerdict::Damaged(_) | PartVerdict::Unread(_) => {
                    return self
                        .store
                        .replace_row(key.clone(), Some(row.revision), &row.record)
                        .await
                        .map(drop);
                }
            }
        }
        self.store.delete_row(key.clone(), Some(row.revision)).await.map(drop)
    }
}
