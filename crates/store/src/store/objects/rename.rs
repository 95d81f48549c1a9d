//! Renames: one commit writes the new key and removes the old one, so no client ever sees both or neither.

use super::object::CommittedObject;
use super::object::Object;
use super::object::PendingObject;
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
use crate::store::change::KeyChange;
use crate::store::change::Provenance;
use crate::store::file_ids::FileId;
use crate::store::folder_marks;
use crate::store::receipts::Receipt;
use crate::store::sharing::is_folder;
use crate::store::trash::key_history::is_save;
use crate::store::trash::moves::MoveOrigin;
use crate::store::trash::saves::is_beside;
use crate::store::trash::saves::may_be_backup;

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
        let RenameInput { bucket, from, source, to, retention, owner, cause } = input;
        let mut object = source.record.clone();
        object.body.retention = Retention::stricter(object.body.retention, retention);
        let id = FileId::moving((&bucket.record, from.as_str()), &source.record, &bucket.record);
        FileId::store(id, &mut object.body.user_metadata);
        if folder_marks::has_marks(&bucket.record) {
            Box::pin(self.note_origin(input, &mut object.body.user_metadata)).await?;
        }
        let Some(mut pending) = self.sharing_content(&source.record, object).await? else {
            return Ok(CopyOutcome::SourceChanged);
        };
        let is_lost = Box::pin(self.store.maintenance().verify_reused(&pending)).await.is_err();
        let keys = (from.as_str(), to.as_str());
        let keeps_id = keeps_shares && is_folder(keys.0) && folder_marks::has_marks(&bucket.record);
        if keeps_id {
            let (places, metadata) = (
                [(&bucket.record, keys.0), (&bucket.record, keys.1)],
                &mut pending.object.body.user_metadata,
            );
            Box::pin(self.store.folders().keep_folder_id(places, &source.record, metadata)).await?;
        }
        // The marker of a folder moves without its files.
        let heir = (keeps_shares && !is_folder(keys.0) && !is_folder(keys.1)).then_some(keys.1);
        let plan = async |mut change: KeyChange<'_>, pending: &mut PendingObject| {
            if change.follows_conflict() && self.is_obsolete(source, receipt).await? {
                return Ok(CopyOutcome::SourceChanged);
            }
            if is_lost {
                Box::pin(self.protect_destination(&mut change, pending)).await?;
            }
            let mut provenance = Provenance::Renamed(keys.0);
            if change.key.versioning != Versioning::Never {
                // The previous version of the new key becomes noncurrent at this date.
                (pending.object.head.modified, provenance) = (self.store.clock.now(), Provenance::Dated);
                change.note_source(keys.0, &source.record);
                if !Box::pin(change.admit_rename((keys.0, &source.record.head), self.is_task)).await? {
                    return Err(UpdateError::OverQuota);
                }
            }
            change.write(pending, provenance, &check).await?;
            let old_key = change.key.with_key(from);
            change.of_key(&old_key).delete(Some(source.clone()), owner, heir).await?;
            if keeps_id {
                change.rows().put_empty(files::folder_moved(bucket.record.id, keys.0));
            }
            let committed = CommittedObject::of(change.key, &pending.object);
            if let Some(receipt) = receipt {
                receipt.issue(change.rows(), self.store.clock.now(), &committed);
            }
            Ok(CopyOutcome::Done(committed))
        };
        let outcome = self.request(bucket, to, cause, &mut pending, plan).await?;
        if receipt.is_some() {
            self.store.receipts().limit(bucket.record.id).await;
        }
        Ok(outcome)
    }

    /// Leads a renamed file to its noncurrent versions, which stay under the old key. The steps of a save need no origin, because the
    /// file keeps its key.
    async fn note_origin(
        self,
        RenameInput { bucket, from, source, to, .. }: RenameInput<'_>,
        metadata: &mut Vec<(String, String)>,
    ) -> Result<(), Error> {
        let (from, to) = (from.as_str(), to.as_str());
        let age = self.store.now().distance(source.record.head.modified);
        let is_step_of_save =
            may_be_backup(to) && is_beside(from, to) || is_save(from, to, age) && is_beside(to, from);
        if bucket.record.versioning()? != Versioning::Never && !is_folder(from) && !is_step_of_save {
            let origin = self.store.trash().origin_of((&bucket.record, from), &source.record).await;
            MoveOrigin::add(Vec::from_iter(origin), metadata);
        }
        Ok(())
    }

    /// Lets an object with lost content move only to a key that is free at the commit.
    async fn protect_destination(
        self,
        change: &mut KeyChange<'_>,
        pending: &PendingObject,
    ) -> Result<(), Error> {
        let row = change.key.current();
        if self.read_row(row.clone()).await?.is_some() {
            return self.store.maintenance().verify_reused(pending).await;
        }
        change.rows().expect_unchanged(row, None);
        Ok(())
    }

    /// Returns whether the source of a rename has changed, or whether a repetition of the request has done it.
    async fn is_obsolete(self, source: &Object, receipt: Option<&Receipt>) -> Result<bool, Error> {
        match receipt {
            Some(receipt) if self.store.receipts().get(receipt).await?.is_some() => Ok(true),
            _ => self.has_changed(source).await,
        }
    }
}
