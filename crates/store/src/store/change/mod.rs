//! The one function that changes versions of objects.
//!
//! ```text
//!   plan: reads the key ─▶ placement: old and new versions ─▶ effects: all other rows ─▶ commit ─▶ result of the plan
//!     ▲                                                                                    │
//!     └───────────────────────────────────── conflict ─────────────────────────────────────┘
//! ```
//!
//! Requests, folder tasks, lifecycle rules, restores, the archive and arriving copies all call [`ObjectIndex::change`].
//! `placement` decides which rows the versions get, and `effects` derives the rest from that and from the [`Cause`].
//!
//! Invariants:
//! - The result of a plan is returned only if its commit is durable, or if it changes nothing and the rows that it read are.
//! - A version and its effects are one commit.

mod effects;
mod identity;
mod placement;
mod quota;
mod tree;

use std::time::Duration;

use super::ChangeOrigin;
use super::ObjectIndex;
use super::Store;
use super::UpdateError;
use super::audit::AuditedRemoval;
use super::commit::CommitOutcome;
use super::commit::StagedBlobs;
use super::file_ids::FileId;
use super::folder_marks;
use super::objects::versioned_key::VersionedKey;
use super::trash::saves::PendingSave;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::Transaction;

pub(crate) use effects::AddedVersion;
pub(crate) use effects::KeptVersion;
pub(crate) use effects::Provenance;
pub(crate) use effects::VersionTransition;
pub(super) use effects::store_copy_states;
pub(super) use quota::room_for_rename;

/// The reason for a change. It selects the effects.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Cause<'a> {
    /// A request, or a rule of the bucket. It has all effects.
    Request(&'a ChangeOrigin),
    /// A restore from the trash or from older versions. It is like a request that no quota or reserve limits.
    Restore(&'a ChangeOrigin),
    /// A copy of the rows of another store. That store has sent the events, replicated the versions and changed the links.
    Copy(CopyRules),
    /// A move of content to or from the archive.
    Archive,
}

/// The treatment of the versions that a copy replaces.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct CopyRules {
    /// Time for which the trash keeps removed versions, even if the bucket has no trash.
    pub(crate) keep_at_least: Option<Duration>,
    pub(crate) is_from_primary: bool,
    /// In a comparison, the time after which versions came from the primary. Their entries in the trash are undated.
    pub(crate) undated_after: Option<Timestamp>,
}

/// One attempt to change a key, as its plan sees it.
pub(crate) struct KeyChange<'a> {
    store: &'a Store,
    pub(crate) key: &'a VersionedKey<'a>,
    cause: Cause<'a>,
    attempt: &'a mut ChangeAttempt,
    blobs: &'a mut StagedBlobs,
}

/// The result of a plan that waits for its commit.
#[derive(Default)]
struct ChangeAttempt {
    transaction: Transaction,
    follows_conflict: bool,
    changes_versions: bool,
    needs_quota: bool,
    /// `true` if it continues work that the quota has admitted as a whole.
    is_admitted: bool,
    /// `true` if the change is a client's own write into a home or team folder, which must keep the rules of these.
    is_client_write: bool,
    /// `true` if it renames a temporary file to its real name. A refusal would leave that name without a file.
    leaves_temporary_name: bool,
    /// The new key, if it renames a file to the name of a program's backup file. The entry at the old key names it.
    backup_key: Option<String>,
    /// The save whose new content it writes.
    save: Option<Box<PendingSave>>,
    /// `true` if another person has made an earlier step of what looks like a save. No link or share returns then.
    follows_other_author: bool,
    /// With versioning, the key and the date of the temporary file that it renames, if its author has uploaded that beside the new key.
    own_temporary: Option<Box<(String, Timestamp)>>,
    /// With versioning, the id of the file whose backup file it renames.
    renames_backup_of: Option<FileId>,
    /// `true` if it renames a file, which takes its id along.
    moves_id: bool,
    /// `true` if a rule of the bucket or a restore to a time makes the change. Its entries in the trash say so.
    is_by_server: bool,
    /// Versions for the audit log.
    deleted: Vec<AuditedRemoval>,
}

impl<'a> Cause<'a> {
    /// Returns the caller, if this store is the first to make the change.
    const fn origin(self) -> Option<&'a ChangeOrigin> {
        match self {
            Self::Request(origin) | Self::Restore(origin) => Some(origin),
            Self::Copy(_) | Self::Archive => None,
        }
    }

    fn is_rename(self) -> bool {
        self.origin().is_some_and(ChangeOrigin::is_rename)
    }
}

impl KeyChange<'_> {
    /// Returns the transaction, for preconditions and for rows other than versions. They are dropped if no version changes.
    pub(crate) const fn rows(&mut self) -> &mut Transaction {
        &mut self.attempt.transaction
    }

    /// The same, with the new blobs that the versions reference.
    pub(crate) const fn rows_and_blobs(&mut self) -> (&mut Transaction, &mut StagedBlobs) {
        (&mut self.attempt.transaction, self.blobs)
    }

    /// Returns whether an earlier attempt had a conflict. Rows that the caller read before the change may then be outdated.
    pub(in crate::store) const fn follows_conflict(&self) -> bool {
        self.attempt.follows_conflict
    }

    /// Marks the change as a step of a restore to a time, which that restore must not take for the change of a client.
    pub(in crate::store) const fn attribute_to_server(&mut self) {
        self.attempt.is_by_server = true;
    }

    /// Returns the change of another key of the bucket in the same commit.
    pub(super) const fn of_key<'b>(&'b mut self, key: &'b VersionedKey<'b>) -> KeyChange<'b> {
        KeyChange { store: self.store, key, cause: self.cause, attempt: self.attempt, blobs: self.blobs }
    }
}

impl ChangeAttempt {
    fn new(key: &VersionedKey<'_>, cause: Cause<'_>, follows_conflict: bool) -> Self {
        let mut transaction = Transaction::new();
        transaction.expect(match cause {
            // The versioning state of a copy follows that of its source, and need not have arrived yet.
            Cause::Copy(_) => Expect::BucketExists(key.bucket),
            _ => Expect::Versioning(key.bucket, key.versioning),
        });
        transaction.is_from_primary = matches!(cause, Cause::Copy(rules) if rules.is_from_primary);
        let is_by_server = matches!(cause, Cause::Request(ChangeOrigin::Server));
        Self { transaction, follows_conflict, is_by_server, ..Self::default() }
    }

    fn take_transaction(&mut self, key: &VersionedKey<'_>) -> Transaction {
        if self.needs_quota {
            self.transaction.expect_quota(key.bucket);
        }
        std::mem::take(&mut self.transaction)
    }
}

impl ObjectIndex<'_> {
    /// Runs a plan and commits its change. After a conflict, the plan runs again on the new rows, so it can check conditions.
    /// Blobs that no commit has taken stay in `blobs`. Each attempt gets `draft`, such as the version to write.
    ///
    /// The plan is copied for each attempt, because the compiler cannot prove the future of an `AsyncFnMut` to be `Send`.
    pub(crate) async fn change<D, T, R>(
        self,
        mut key: VersionedKey<'_>,
        cause: Cause<'_>,
        blobs: &mut StagedBlobs,
        draft: &mut D,
        plan: impl AsyncFnOnce(KeyChange<'_>, &mut D) -> Result<T, UpdateError<R>> + Copy,
    ) -> Result<T, UpdateError<R>> {
        let store = self.store;
        let is_client_write = !self.is_task
            && matches!(cause, Cause::Request(origin) if origin.original().is_none())
            && folder_marks::has_marks(key.bucket());
        let (mut retry, mut follows_conflict) = (store.commit_retry(&key.lock()), false);
        loop {
            retry.next_attempt().await?;
            let (epoch, mut attempt) =
                (store.read_epoch(), ChangeAttempt::new(&key, cause, follows_conflict));
            attempt.is_client_write = is_client_write;
            let result =
                plan(KeyChange { store, key: &key, cause, attempt: &mut attempt, blobs }, draft).await?;
            if !attempt.changes_versions {
                store.confirm_unchanged(epoch, Some(key.bucket)).await?;
                return Ok(result);
            }
            let needs_room = is_client_write && attempt.needs_quota && !attempt.leaves_temporary_name;
            if needs_room && !store.trash().make_room(key.bucket()).await? {
                return Err(UpdateError::OverQuota);
            }
            match (store.commit_with_blobs(attempt.take_transaction(&key), blobs).await?, cause) {
                (CommitOutcome::Committed, _) => {
                    effects::after_commit(store, &key, cause, &attempt.deleted);
                    return Ok(result);
                }
                (CommitOutcome::OverQuota, _) => return Err(UpdateError::OverQuota),
                (CommitOutcome::BucketChanged, Cause::Copy(_)) => return Err(UpdateError::NoSuchBucket),
                (CommitOutcome::Conflict, Cause::Copy(_)) => {}
                (CommitOutcome::BucketChanged | CommitOutcome::Conflict, _) => {
                    key = Box::pin(self.key_in(key.bucket(), key.key)).await?;
                }
            }
            follows_conflict = true;
        }
    }
}
