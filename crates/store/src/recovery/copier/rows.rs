//! Writes the rows of another deployment into new metadata as they are. They get new revisions, and events get new keys.

use std::collections::HashSet;

use crate::meta::ParsedKey;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records::Empty;
use crate::meta::records::Usage;
use crate::meta::transfer::Difference;
use crate::s3::event::DetailedEvent;
use crate::store::Error;
use crate::store::Store;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::commit::StagedBlobs;
use crate::store::engines::TransactionOutcome;
use crate::store::jobs::events::EVENTS_OF_COMMIT;

/// The writer of rows into a store that no client uses.
#[derive(Clone, Copy)]
pub(in crate::recovery) struct RowWriter<'a> {
    pub(in crate::recovery) store: &'a Store,
}

impl RowWriter<'_> {
    /// Returns whether the store has data that the rows of another deployment would replace. Every server writes the master key at
    /// its first start.
    pub(in crate::recovery) async fn has_been_used(self) -> Result<bool, Error> {
        for prefix in [SystemRow::MasterKey.row(), keys::bucket("")] {
            if !self.store.metadata.scan::<Empty>(prefix, None, 1).await?.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Commits rows other than events, together with the new blobs that they reference.
    pub(in crate::recovery) async fn write(
        self,
        rows: Vec<Difference>,
        blobs: Vec<BlobGuard>,
    ) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        blobs.iter().for_each(|blob| blob.add_rows_of_copy(self.store, &mut transaction));
        for row in rows {
            // The engines accept only changes of counters, and not their rows.
            match (row.key().parse(), row) {
                (Some(ParsedKey::Usage(bucket)), Difference::Write(row)) => {
                    let (wanted, before) =
                        (row.decode::<Usage>()?.record, self.store.buckets().usage(bucket).await?);
                    transaction.count(
                        bucket,
                        UsageDelta::new(wanted.objects - before.objects, wanted.bytes - before.bytes),
                    );
                    transaction.set_versioning(bucket, wanted.versioning);
                    transaction.set_quota(bucket, wanted.quota);
                }
                (Some(ParsedKey::Usage(bucket)), Difference::Delete(_)) => transaction.drop_usage(bucket),
                (_, Difference::Write(row)) => transaction.copy_row(row),
                (_, Difference::Delete(key)) => transaction.delete(key),
            }
        }
        match self.store.metadata.commit(transaction, StagedBlobs::new(blobs)).await? {
            TransactionOutcome::Committed(_) => Ok(()),
            TransactionOutcome::Conflict { .. } => {
                Err(Error::internal("copy rows", "an unexpected conflict"))
            }
        }
    }

    /// Adds events to the ends of their queues. The events of a commit share a sequencer, so those of one key get separate commits.
    pub(in crate::recovery) async fn append_events(self, mut events: &[DetailedEvent]) -> Result<(), Error> {
        while !events.is_empty() {
            let (mut transaction, mut keys) = (Transaction::new(), HashSet::new());
            for detailed @ DetailedEvent { event, .. } in events.iter().take(EVENTS_OF_COMMIT) {
                if !keys.insert((&event.receiver, &event.bucket, &event.key)) {
                    break;
                }
                transaction.add_detailed_event(detailed);
            }
            self.store.try_commit(transaction).await?;
            events = &events[keys.len()..];
        }
        Ok(())
    }

    /// Deletes the events of an earlier attempt, which would be there twice.
    pub(in crate::recovery) async fn forget_events(self) -> Result<(), Error> {
        loop {
            let events = self.store.job_state().events(None, 1000).await?;
            if events.is_empty() {
                return Ok(());
            }
            self.store.job_state().forget_events(events.into_iter().map(|(row, _)| row)).await?;
        }
    }
}

#[cfg(test)]
#[path = "rows_tests.rs"]
mod tests;
