//! Makes sure that rows which were read cannot be undone, before something depends on them that cannot be undone either.
//!
//! A metadata replica shows a commit before a majority has it. An election can undo that commit, and give its number to another
//! one. So code that deletes content or changes another system does one of these first:
//!
//! - It reads through [`Store::confirmed`]. If it usually finds nothing to do, it takes [`Store::read_epoch`] before its reads, and
//!   calls [`Store::confirm_unchanged`] when it has found something. Both need a majority.
//! - It acts only on rows up to [`Store::settled_commit`]. This works without a majority, but proves nothing about absent rows.

use std::pin::Pin;

use super::Error;
use super::Store;
use super::commit::StagedBlobs;
use crate::base::BucketId;
use crate::meta::Transaction;

/// The leadership of the metadata under which rows are read. A new leader can undo commits that were visible but not durable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReadEpoch(u64);

impl Store {
    /// Returns the epoch of the reads that follow.
    #[doc(hidden)]
    pub fn read_epoch(&self) -> ReadEpoch {
        ReadEpoch(self.metadata.local().map_or(0, |local| local.store().read_epoch()))
    }

    /// Checks that a change may succeed without a commit, because the rows that it has read in this epoch are durable. `bucket` is
    /// set for rows of objects and uploads. The future is boxed, because it would enlarge that of every request.
    ///
    /// # Errors
    /// An earlier commit may still take effect, or may be undone.
    #[doc(hidden)]
    pub fn confirm_unchanged(
        &self,
        epoch: ReadEpoch,
        bucket: Option<BucketId>,
    ) -> Pin<Box<impl Future<Output = Result<(), Error>>>> {
        Box::pin(async move {
            let Some(databases) = self.engines().databases() else {
                self.metadata.commit(Transaction::barrier(), StagedBlobs::default()).await?;
                return match self.read_epoch() == epoch {
                    true => Ok(()),
                    false => Err(Error::unavailable("the metadata has elected a leader during the request")),
                };
            };
            // PostgreSQL shows no row before it is durable.
            match bucket
                .map_or_else(|| !self.metadata.has_stopped(), |bucket| databases.accepts_commits(bucket))
            {
                true => Ok(()),
                false => Err(Error::unavailable("the database acknowledges no commits")),
            }
        })
    }

    /// Checks that a change may be refused for the rows that it has read in this epoch. Only RocksDB shows rows before they are durable.
    #[doc(hidden)]
    pub async fn confirm_refusal(&self, epoch: ReadEpoch) -> Result<(), Error> {
        if self.is_shared() { Ok(()) } else { self.confirm_unchanged(epoch, None).await }
    }

    /// Returns the result of reads once no election can undo what they have seen.
    pub(crate) async fn confirmed<T, E: From<Error>>(
        &self,
        reads: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let epoch = self.read_epoch();
        let result = reads.await?;
        self.confirm_refusal(epoch).await?;
        Ok(result)
    }

    /// Returns the revision up to which the rows of *later* reads cannot be undone.
    pub(crate) fn settled_commit(&self) -> u64 {
        self.metadata.local().map_or(u64::MAX, |local| local.store().settled_commit())
    }
}

#[cfg(all(test, feature = "failpoints"))]
#[path = "confirmation_tests.rs"]
mod tests;
