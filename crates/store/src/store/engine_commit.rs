//! Commits to either engine, and decides about the blobs of the transaction.

use super::Error;
use super::commit::CommitterBlobs;
use super::commit::StagedBlobs;
use super::engines::TransactionOutcome;
use crate::local::LocalMetadata;
use crate::meta::CommitError;
use crate::meta::Databases;
use crate::meta::Transaction;

/// Commits a transaction to shared databases.
pub(super) async fn to_databases(
    database: &Databases,
    transaction: Transaction,
    staged_blobs: StagedBlobs,
) -> Result<TransactionOutcome, Error> {
    // If the caller stops waiting, the commit continues. Then the blobs are neither kept nor deleted here: their
    // reclaim rows exist exactly if the commit has failed.
    let owned_blobs = CommitterBlobs::new(staged_blobs);
    let committed = database.commit(transaction).await;
    match committed {
        Ok(revision) => {
            owned_blobs.take().release();
            Ok(TransactionOutcome::Committed(revision))
        }
        Err(CommitError::Conflict { which }) => {
            Ok(TransactionOutcome::Conflict { which, staged_blobs: owned_blobs.take() })
        }
        Err(CommitError::Overloaded) => Err(Error::Overloaded),
        Err(CommitError::Unavailable(error)) if error.is_trial() => Err(Error::Metadata(error)),
        Err(CommitError::Unavailable(error)) => Err(Error::unavailable(error.to_string())),
    }
}

/// Commits a transaction to the metadata on the volumes.
pub(super) fn to_volumes(
    metadata: &LocalMetadata,
    transaction: Transaction,
    staged_blobs: StagedBlobs,
) -> impl Future<Output = Result<TransactionOutcome, Error>> {
    let owned_blobs = CommitterBlobs::new(staged_blobs);
    metadata.commit(transaction, move |committed| {
        let staged_blobs = owned_blobs.take();
        match committed {
            Ok(revision) => {
                staged_blobs.release();
                Ok(TransactionOutcome::Committed(revision))
            }
            // Nothing has changed. If the caller no longer waits, the blobs are dropped with the result, which deletes them.
            Err(CommitError::Conflict { which }) => Ok(TransactionOutcome::Conflict { which, staged_blobs }),
            Err(CommitError::Overloaded) => Err(Error::Overloaded),
            // The transaction may be durable. The blobs stay, and the sweep after the next start deletes them if no row references them.
            Err(CommitError::Unavailable(error)) => {
                staged_blobs.leave();
                Err(Error::unavailable(error.to_string()))
            }
        }
    })
}
