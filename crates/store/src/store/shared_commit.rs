//! Commits to a shared database, and decides about the blobs of the transaction.

use super::Error;
use super::commit::CommitterBlobs;
use super::commit::StagedBlobs;
use super::engines::TransactionOutcome;
use crate::meta::CommitError;
use crate::meta::Databases;
use crate::meta::Transaction;

/// Commits a transaction like [`super::engines::MetadataEngine::commit`].
pub(super) async fn commit(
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
