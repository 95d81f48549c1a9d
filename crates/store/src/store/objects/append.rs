//! Appends: the new bytes become another part of the object, and the existing bytes are not written again.

use bytes::Bytes;

use super::object::CommittedObject;
use super::object::NewObject;
use super::object::Object;
use super::object::PendingObject;
use crate::base::BlobId;
use crate::meta::records;
use crate::meta::records::Layout;
use crate::meta::records::ObjectHead;
use crate::meta::records::PartBody;
use crate::meta::records::PartEntry;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::store::Error;
use crate::store::ObjectIndex;
use crate::store::Staged;
use crate::store::UpdateError;
use crate::store::blobs::stage::StagedBody;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::buckets::Bucket;
use crate::store::change::Cause;
use crate::store::change::KeyChange;
use crate::store::change::Provenance;
use crate::store::commit::StagedBlobs;
use crate::store::uploads::PARTS_MAX;

/// Result of an append.
#[derive(Debug, Clone)]
pub enum AppendOutcome {
    /// The bytes were appended.
    Done(CommittedObject),
    /// The object does not have the length that the client expects. Contains the real length, which is 0 if
    /// there is no object.
    WrongOffset(u64),
    /// The object was replaced, and the new object has another encryption than the bytes to append.
    OtherKey,
    /// The object is archived.
    Archived,
    /// The object has the maximum number of parts.
    TooManyParts,
}

impl<'a> ObjectIndex<'a> {
    /// Appends `staged` to the current object of `key`, which must be `offset` bytes long. If there is no
    /// object, one is created with the metadata in `new`. The bytes are encrypted as `new` describes. `check`
    /// gets the current object and can refuse.
    #[doc(hidden)]
    pub async fn append_object<R>(
        self,
        bucket: &Bucket,
        (key, offset): (&ObjectKey, u64),
        new: NewObject,
        staged: Staged,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<AppendOutcome, UpdateError<R>> {
        let (part, guard) = NewPart::from_staged(staged);
        let plan = async |mut change: KeyChange<'_>, _: &mut ()| {
            let mut current = self.read_row(change.key.current()).await?;
            let mut pending = loop {
                if let Some(refused) = check_append(current.as_ref(), offset, &new) {
                    return Ok(refused);
                }
                if let Some(pending) = self.extended_object(current.as_ref(), &new, &part).await? {
                    break pending;
                }
                let now = self.read_row(change.key.current()).await?;
                if revision(now.as_ref()) == revision(current.as_ref()) {
                    return Err(
                        Error::internal("append to an object", "its inline content is missing").into()
                    );
                }
                current = now;
            };
            Box::pin(self.store.maintenance().verify_reused(&pending)).await?;
            // The write reads the object again. If another append was committed in between, this precondition fails.
            let row = change.key.current();
            change.rows().expect_unchanged(row, revision(current.as_ref()));
            let extended = current.as_ref().map(|current| &current.record);
            change.write(&mut pending, Provenance::Dated, &|_: Option<&ObjectHead>| check(extended)).await?;
            Ok(AppendOutcome::Done(CommittedObject::of(change.key, &pending.object)))
        };
        let key = self.versioned_key(bucket, key).await?;
        self.change(key, Cause::Request(&new.cause), &mut StagedBlobs::new(guard), &mut (), plan).await
    }

    /// Returns the object with another part at its end. Returns `None` if the object has changed since it was
    /// read.
    async fn extended_object(
        self,
        current: Option<&Object>,
        new: &NewObject,
        part: &NewPart,
    ) -> Result<Option<PendingObject>, Error> {
        let (mut parts, mut inline) = match current {
            Some(current) => match self.parts_to_extend(current).await? {
                Some(existing) => existing,
                None => return Ok(None),
            },
            None => (Vec::new(), Vec::new()),
        };
        let number = parts.last().map_or(1, |last| last.number + 1);
        parts.push(PartEntry { number, ..part.entry.clone() });
        inline.extend(part.inline.clone());
        let layout = self.layout_of(&parts, &mut inline);
        let object = self.extended_record(current, new, &parts, layout);
        Ok(Some(PendingObject { object, parts, inline, shared_from: None }))
    }

    /// Returns the parts of an object, and the inline bodies that must be written again. An object without
    /// parts becomes the first part. Returns `None` if the object has changed.
    async fn parts_to_extend(self, object: &Object) -> Result<Option<PartsAndInline>, Error> {
        let record = &object.record;
        let Some((layout, parts, inline)) = self.shared_layout(record).await? else { return Ok(None) };
        let single_part = |body| PartEntry {
            number: 1,
            size: record.head.size,
            md5: record.head.etag.md5(),
            checksum: record.body.checksum.as_ref().map(|checksum| checksum.checksum.clone()),
            body,
        };
        Ok(Some(match layout {
            Layout::Empty => (Vec::new(), inline),
            Layout::Inline(id) => (vec![single_part(PartBody::Inline(id))], inline),
            Layout::Blob(id) => (vec![single_part(PartBody::Blob(id))], inline),
            Layout::Parts(_) => (parts, inline),
            // The manifest is written again with one more part.
            Layout::Manifest { id, .. } => {
                (parts, inline.into_iter().filter(|(other, _)| *other != id).collect())
            }
        }))
    }

    /// Returns the row of the longer object. Length, entity tag, checksum, date and object lock are new; all
    /// other metadata stays the same.
    fn extended_record(
        self,
        current: Option<&Object>,
        new: &NewObject,
        parts: &[PartEntry],
        layout: Layout,
    ) -> records::Object {
        let size = parts.iter().map(|part| part.size).sum();
        let etag = ETag::multipart(parts.iter().map(|part| part.md5));
        let checksum = combined_checksum(parts);
        let mut object = self.object_record(new.clone(), (size, etag), checksum, layout);
        if let Some(current) = current {
            let (head, body) = (object.head, object.body);
            object = current.record.clone();
            // The result is a new version: it gets the stricter lock of the request and of the existing
            // object.
            object.body.retention = Retention::stricter(object.body.retention, body.retention);
            object.body.legal_hold = object.body.legal_hold.max(body.legal_hold);
            object.head =
                ObjectHead { storage_class: object.head.storage_class, owner: object.head.owner, ..head };
            (object.body.layout, object.body.checksum) = (body.layout, body.checksum);
        }
        object
    }
}

type PartsAndInline = (Vec<PartEntry>, Vec<(BlobId, Bytes)>);

/// Staged body that becomes a part.
struct NewPart {
    /// The part, still without its number.
    entry: PartEntry,
    /// Inline body to write.
    inline: Option<(BlobId, Bytes)>,
}

impl NewPart {
    /// Returns the part, and the guard of its blob if it has one.
    fn from_staged(staged: Staged) -> (Self, Option<BlobGuard>) {
        let Staged { size, digests, body } = staged;
        let (body, inline, guard) = match body {
            StagedBody::Empty => (PartBody::Empty, None, None),
            StagedBody::Inline(id, bytes) => (PartBody::Inline(id), Some((id, bytes)), None),
            StagedBody::Blob(guard) => (PartBody::Blob(guard.id()), None, Some(guard)),
        };
        let checksum = Some(digests.checksum);
        let entry = PartEntry { number: 0, size, md5: digests.md5, checksum, body };
        (Self { entry, inline }, guard)
    }
}

fn revision(object: Option<&Object>) -> Option<u64> {
    object.map(|object| object.revision)
}

/// Returns the outcome of an append that the current object does not permit, or `None` if it does.
fn check_append(current: Option<&Object>, offset: u64, new: &NewObject) -> Option<AppendOutcome> {
    let length = current.map_or(0, |current| current.record.head.size);
    if length != offset {
        return Some(AppendOutcome::WrongOffset(length));
    }
    let body = &current?.record.body;
    if body.encryption != new.encryption {
        Some(AppendOutcome::OtherKey)
    } else if body.archived.is_some() {
        Some(AppendOutcome::Archived)
    } else if body.layout.parts_count().is_some_and(|count| count >= PARTS_MAX) {
        Some(AppendOutcome::TooManyParts)
    } else {
        None
    }
}

/// Returns the checksum of the object, combined from the checksums of its parts. `None` if a part has none,
/// or if the algorithm cannot be combined.
fn combined_checksum(parts: &[PartEntry]) -> Option<ObjectChecksum> {
    let algorithm = parts.first()?.checksum.as_ref()?.algorithm();
    let sums = parts.iter().map(|part| part.checksum.as_ref().map(|checksum| (checksum, part.size)));
    let sums: Vec<_> = sums.collect::<Option<_>>()?;
    ObjectChecksum::of_parts(algorithm, ChecksumType::FullObject, &sums)
}
