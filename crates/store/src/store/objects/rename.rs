//! Renames: one commit writes the new key and removes the old one, so no client ever sees both or neither.

use super::object::CommittedObject;
use super::object::Object;
use super::object::PendingObject;
use super::versioned_key::VersionedKey;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys::files;
use crate::meta::records::ObjectHead;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::CopyOutcome;
use crate::store::Error;
use crate::store::ObjectIndex;
use crate::store::UpdateError;
use crate::store::buckets::Bucket;
use crate::store::commit::CommitOutcome;
use crate::store::commit::StagedBlobs;
use crate::store::commit::versioned_transaction;
use crate::store::folder_marks;
use crate::store::receipts::Receipt;
use crate::store::sharing::is_folder;

/// Input of [`ObjectIndex::rename_object`].
#[derive(Debug, Clone, Copy)]
pub struct RenameInput<'a> {
    /// Bucket of both keys.
    pub bucket: &'a Bucket,
    /// Old key.
    pub from: &'a ObjectKey,
    /// Current object of the old key. It must not be archived.
    pub source: &'a Object,
    /// New key.
    pub to: &'a ObjectKey,
    /// Retention of the new version, in addition to that of the source.
    pub retention: Option<Retention>,
    /// Canonical id of the owner of the delete marker that replaces the old key if the bucket has versioning.
    pub owner: &'a str,
    /// The request, for event notifications.
    pub cause: &'a ChangeOrigin,
}

impl<'a> ObjectIndex<'a> {
    /// Renames an object without writing its blobs again. `check` gets the current object of the new key and
    /// can refuse. The links and shares of the object end.
    #[doc(hidden)]
    pub async fn rename_object<R>(
        self,
        input: RenameInput<'_>,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<CopyOutcome, UpdateError<R>> {
        self.rename_shared(input, false, None, check).await
    }

    /// Like [`Self::rename_object`]. With `keeps_shares`, the links and shares of a file follow it. The `receipt` is
    /// written in the same commit; if it exists, nothing is renamed, and the source counts as changed.
    #[doc(hidden)]
    pub async fn rename_shared<R>(
        self,
        input: RenameInput<'_>,
        keeps_shares: bool,
        receipt: Option<&Receipt>,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<CopyOutcome, UpdateError<R>> {
        self.store.check_room()?;
        let Some(mut pending) = self.renamed_object(&input).await? else {
            return Ok(CopyOutcome::SourceChanged);
        };
        let (bucket, keys) = (&input.bucket.record, (input.from.as_str(), input.to.as_str()));
        let keeps_id = keeps_shares && is_folder(keys.0) && folder_marks::has_marks(bucket);
        if keeps_id {
            Box::pin(self.store.keep_folder_id(bucket, keys, &mut pending.object)).await?;
        }
        let target = self.versioned_key::<R>(input.bucket, input.to).await?;
        let mut retry = self.store.commit_retry(&target.lock());
        loop {
            retry.next_attempt().await?;
            let target = self.versioned_key(input.bucket, input.to).await?;
            let mut transaction = versioned_transaction(&target);
            self.write_new_key(&mut transaction, (input.from, &target), &mut pending, &check).await?;
            let (old_key, to) = (target.with_key(input.from), input.to.as_str());
            folder_marks::touch(&mut transaction, &old_key);
            if keeps_id {
                transaction.put_empty(files::folder_moved(bucket.id, keys.0));
            }
            self.remove_old_key(&mut transaction, &old_key, &input).await?;
            // The marker of a folder moves without its files.
            let follows = keeps_shares && !is_folder(input.from.as_str()) && !is_folder(to);
            self.store.sharing().follow(&mut transaction, &old_key, follows.then_some(to)).await?;
            transaction.expect_quota(target.bucket);
            // The object keeps its date.
            self.store.note_change(&mut transaction, &target.current());
            let committed = CommittedObject::of(&target, &pending.object);
            if let Some(receipt) = receipt {
                receipt.issue(&mut transaction, self.store.clock.now(), &committed);
            }
            match self.store.commit_with_blobs(transaction, &mut StagedBlobs::default()).await? {
                CommitOutcome::Committed => {
                    if receipt.is_some() {
                        self.store.receipts().limit(bucket.id).await;
                    }
                    return Ok(CopyOutcome::Done(committed));
                }
                CommitOutcome::OverQuota => return Err(UpdateError::OverQuota),
                CommitOutcome::BucketChanged | CommitOutcome::Conflict => {}
            }
            let is_repeated = match receipt {
                Some(receipt) => self.store.receipts().get(receipt).await?.is_some(),
                None => false,
            };
            if is_repeated || self.has_changed(input.source).await? {
                return Ok(CopyOutcome::SourceChanged);
            }
        }
    }

    /// Returns the object to write to the new key, or `None` if the source has changed.
    async fn renamed_object(self, input: &RenameInput<'_>) -> Result<Option<PendingObject>, Error> {
        let Some((layout, parts, inline)) = self.shared_layout(&input.source.record).await? else {
            return Ok(None);
        };
        let mut object = input.source.record.clone();
        object.body.layout = layout;
        object.body.retention = Retention::stricter(object.body.retention, input.retention);
        let cause = input.cause.clone();
        Ok(Some(PendingObject { object, parts, inline, cause }))
    }

    /// Makes `pending` the latest version of the new key.
    async fn write_new_key<R>(
        self,
        transaction: &mut Transaction,
        (from, target): (&ObjectKey, &VersionedKey<'_>),
        pending: &mut PendingObject,
        check: &impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<(), UpdateError<R>> {
        if target.versioning != Versioning::Never {
            // The previous version of the new key becomes noncurrent at this date.
            pending.object.head.modified = self.store.clock.now();
        }
        self.put_latest(transaction, target, pending, check).await?;
        let is_new_key =
            transaction.expected(|expect| matches!(expect, Expect::Absent(row) if *row == target.current()));
        if target.versioning == Versioning::Never && is_new_key.is_some() {
            self.store.trash().note_rename(transaction, target, from.as_str())?;
        }
        Ok(())
    }

    /// Deletes the source, or makes a delete marker the latest version of the old key if the bucket has
    /// versioning.
    async fn remove_old_key(
        self,
        transaction: &mut Transaction,
        old_key: &VersionedKey<'_>,
        input: &RenameInput<'_>,
    ) -> Result<(), Error> {
        let source = input.source.clone();
        match old_key.versioning {
            Versioning::Never => self.delete_version_row(transaction, old_key, source, input.cause).await,
            Versioning::Enabled | Versioning::Suspended => {
                let by = (input.owner, input.cause);
                self.put_delete_marker(transaction, old_key, Some(source), by).await.map(drop)
            }
        }
    }
}
