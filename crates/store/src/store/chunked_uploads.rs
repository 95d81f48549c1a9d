//! Uploads of sync clients, which name their chunks freely, and name their file only at the end. Each is a multipart upload whose
//! row lists the names of its parts. So quotas, lifecycle rules, backups and the sweep treat it like any other upload.

use super::Bucket;
use super::CommittedObject;
use super::Completion;
use super::Error;
use super::NewObject;
use super::PARTS_MAX;
use super::UpdateError;
use super::UploadTable;
use super::change::KeyChange;
use super::change::Provenance;
use super::uploads::completed_outcome;
use crate::base::BucketId;
use crate::base::UploadId;
use crate::crypto::DataKey;
use crate::meta::RowScope;
use crate::meta::keys;
use crate::meta::records::Layout;
use crate::meta::records::ObjectHead;
use crate::meta::records::Part;
use crate::meta::records::PartEntry;
use crate::meta::records::Upload;
use crate::s3::name::ObjectKey;
use crate::store::ObjectReader;
use crate::store::OpenError;
use crate::store::objects::object::PendingObject;
use crate::sys::failpoint::failpoint;

impl UploadTable<'_> {
    /// Changes the names of the chunks of an upload. Returns `None` if the upload has ended.
    #[doc(hidden)]
    pub async fn name_chunks<T, R>(
        self,
        (bucket, key, id): (BucketId, &ObjectKey, &UploadId),
        change: impl Fn(&mut Vec<String>) -> Result<T, R>,
    ) -> Result<Option<T>, UpdateError<R>> {
        let row = keys::open_upload(bucket, key.as_str(), id);
        let mut retry = self.store.commit_retry(&row);
        loop {
            retry.next_attempt().await?;
            let Some(mut upload) = self.get(bucket, key, id).await? else { return Ok(None) };
            let mut names = upload.record.chunk_names().into_iter().map(str::to_owned).collect();
            let outcome = change(&mut names).map_err(UpdateError::Refused)?;
            // Metadata would be copied into each part file, and tags are not.
            upload.record.tags =
                vec![("chunks".to_owned(), names.iter().flat_map(|name| [name, "/"]).collect())];
            if self.store.replace_row(row.clone(), Some(upload.revision), &upload.record).await? {
                return Ok(Some(outcome));
            }
        }
    }

    /// Opens the content that the parts of an upload would have as an object. Also returns these parts, as `plan` has ordered them.
    #[doc(hidden)]
    pub async fn read_joined<R>(
        self,
        bucket: BucketId,
        upload: &Upload,
        data_key: Option<&DataKey>,
        plan: impl Fn(&Upload, &[Part]) -> Result<Completion, R>,
    ) -> Result<(ObjectReader, Vec<PartEntry>), UpdateError<R>> {
        let guard = self.store.guards.active_reads.enter(self.store.metadata.newest_commit());
        let (parts, _) = self.parts_in(Some(bucket), &upload.id, 0, PARTS_MAX).await?;
        let completion = plan(upload, &parts).map_err(UpdateError::Refused)?;
        let PendingObject { mut object, parts, .. } = self.pending_object(upload, completion);
        object.body.layout = Layout::Parts(parts.clone());
        match self.store.blobs().open_guarded(guard, &object, 0..object.head.size, data_key, None).await {
            Ok(reader) => Ok((reader, parts)),
            // A part was replaced after it was read.
            Err(OpenError::Changed) => Err(Error::Overloaded.into()),
            Err(OpenError::Store(error)) => Err(error.into()),
        }
    }

    /// Makes the parts of an upload the object of another key, also in another bucket, in one commit. `plan` puts the parts in
    /// their order. The object has the attributes of `new`, and the encryption of the upload. Returns `None` if the upload has ended.
    #[doc(hidden)]
    pub async fn complete_as<R>(
        self,
        (source, from, id): (BucketId, &ObjectKey, &UploadId),
        (bucket, key): (&Bucket, &ObjectKey),
        new: &NewObject,
        plan: impl Fn(&Upload, &[Part]) -> Result<Completion, R>,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<Option<CommittedObject>, UpdateError<R>> {
        let (objects, mut was_charged) = (self.store.objects(), false);
        let complete = async |mut change: KeyChange<'_>, was_charged: &mut bool| {
            let Some(upload) = self.get(source, from, id).await? else { return Ok(None) };
            let rows = self.part_rows(Some(source), id, 0, PARTS_MAX).await?;
            let parts: Vec<Part> = rows.iter().map(|(_, row)| row.record.clone()).collect();
            let mut completion = plan(&upload.record, &parts).map_err(UpdateError::Refused)?;
            let mut chosen: Vec<PartEntry> = completion.parts.clone();
            chosen.sort_by_key(|part| part.number);
            completion.parts.iter_mut().zip(1..).for_each(|(part, number)| part.number = number);
            let mut pending = self.pending_object(&with_attributes(&upload.record, new.clone()), completion);
            Box::pin(self.store.maintenance().verify_reused(&pending)).await?;
            // The buckets can be in different databases, so the object gets inline bodies of its own, as a copy does.
            let scope =
                if source == change.key.bucket { RowScope::Transaction } else { RowScope::Bucket(source) };
            if scope != RowScope::Transaction && self.store.engines().several_databases().is_some() {
                pending.object.body.layout = Layout::Parts(pending.parts);
                // A part was replaced after it was read.
                let copy = objects.shared_layout(&pending.object).await?.ok_or(Error::Overloaded)?;
                (pending.object.body.layout, pending.parts, pending.inline) = copy;
                chosen.clear();
            }
            change.write(&mut pending, Provenance::Dated, &check).await?;
            let committed = CommittedObject::of(change.key, &pending.object);
            change.rows().set_scope(scope);
            self.consume_parts(change.rows(), &rows, &chosen);
            *was_charged = self.store.charges().discharge_upload(change.rows(), source, id).await?;
            self.end_upload(change.rows(), source, &upload, completed_outcome(&committed), Vec::new(), None);
            change.rows().set_scope(RowScope::Transaction);
            failpoint!("store::chunks::before_commit");
            Ok(Some(committed))
        };
        let committed = objects.request(bucket, key, &new.cause, &mut was_charged, complete).await?;
        self.limit_ended_uploads(source, was_charged).await;
        Ok(committed)
    }
}

fn with_attributes(upload: &Upload, new: NewObject) -> Upload {
    let NewObject { headers, user_metadata, storage_class, owner, acl, tags, retention, legal_hold, .. } =
        new;
    Upload {
        headers,
        user_metadata,
        storage_class,
        owner,
        acl,
        tags,
        retention,
        legal_hold,
        ..upload.clone()
    }
}
