//! Converts the data of part files to rows, about a thousand blobs in each transaction.
//!
//! The blobs arrive in the order of their random ids, so an older or newer blob for the same key can follow
//! at any time. Each one is compared with the existing row and replaces it if it is newer. The memory
//! contains one transaction and all buckets.

use std::collections::HashMap;
use std::collections::HashSet;
use std::collections::hash_map::Entry;

use super::FoundBlob;
use super::Rebuilt;
use super::recovered::RecoveredBucket;
use crate::server::Error;
use holdall_core::base::BlobId;
use holdall_core::base::BucketId;
use holdall_core::base::Timestamp;
use holdall_core::base::VersionId;
use holdall_core::base::printable;
use holdall_core::s3::checksum::ObjectChecksum;
use holdall_core::s3::etag::ETag;
use holdall_core::s3::name::BucketName;
use holdall_core::s3::name::ObjectKey;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::entropy::SystemEntropy;
use holdall_engines::meta::CommitError;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::ReadLevel;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::UsageDelta;
use holdall_engines::meta::keys;
use holdall_engines::meta::records::BlobLocation;
use holdall_engines::meta::records::BlobOwner;
use holdall_engines::meta::records::Layout;
use holdall_engines::meta::records::Object;
use holdall_engines::meta::records::ObjectBody;
use holdall_engines::meta::records::ObjectHead;
use holdall_engines::meta::records::PackedBlob;
use holdall_engines::meta::records::Part;
use holdall_engines::meta::records::PartBody;
use holdall_engines::meta::records::ReclaimTask;
use holdall_engines::meta::records::RepairTask;
use holdall_engines::meta::records::Upload;

/// Blobs in one transaction: enough to share a sync, and few enough to keep their metadata in memory.
const BLOBS: usize = 1000;

/// Data of a bucket, collected from its part files.
pub(super) struct RebuiltBucket {
    pub(super) name: String,
    pub(super) owner: String,
    /// Date of the oldest part file. The bucket was created before it.
    pub(super) first: Timestamp,
}

/// Writes rows in batches.
pub(super) struct RowBatch<'a> {
    pub(super) meta: &'a MetadataStore,
    pub(super) buckets: HashMap<BucketId, RebuiltBucket>,
    pub(super) recovered: RecoveredBucket,
    /// Number of copies that each blob should have.
    pub(super) copies: usize,
}

impl<'a> RowBatch<'a> {
    pub(super) fn new(meta: &'a MetadataStore, copies: usize) -> Self {
        Self { meta, buckets: HashMap::new(), recovered: RecoveredBucket::new(&SystemEntropy), copies }
    }

    /// Writes the rows of these blobs.
    pub(super) fn add(&mut self, found_blobs: Vec<FoundBlob>, rebuilt: &mut Rebuilt) -> Result<(), Error> {
        let mut found_blobs = found_blobs.into_iter().peekable();
        while found_blobs.peek().is_some() {
            let blobs: Vec<FoundBlob> = found_blobs.by_ref().take(BLOBS).collect();
            self.commit_blobs(blobs, rebuilt)?;
        }
        Ok(())
    }

    fn commit_blobs(&mut self, blobs: Vec<FoundBlob>, rebuilt: &mut Rebuilt) -> Result<(), Error> {
        let mut newest: HashMap<RowKey, FoundBlob> = HashMap::with_capacity(blobs.len());
        let mut transaction = Transaction::new();
        for found_blob in blobs {
            if !is_usable(&found_blob.owner) {
                rebuilt.unknown_blobs += 1;
                rebuilt.leave_out(|| format!("{} has an invalid bucket name or key", found_blob.blob));
                continue;
            }
            self.record_bucket(&found_blob.owner);
            match newest.entry(row_of(&found_blob.owner)) {
                Entry::Vacant(place) => drop(place.insert(found_blob)),
                Entry::Occupied(mut place) => {
                    let older = match is_newer(&found_blob, place.get().created, place.get().blob) {
                        true => place.insert(found_blob),
                        false => found_blob,
                    };
                    self.supersede(&mut transaction, older, rebuilt);
                }
            }
        }
        let mut opened = HashSet::new();
        for (row, found_blob) in newest {
            match found_blob.owner.part {
                None => {
                    self.add_blob_reference(&mut transaction, &found_blob, &row);
                    self.put_object(
                        &mut transaction,
                        &found_blob.owner.clone(),
                        &object_of(found_blob),
                        rebuilt,
                    )?;
                }
                Some((upload, number)) => {
                    let upload = upload_of(&found_blob.owner, upload);
                    if opened.insert(upload.id) {
                        let key = keys::open_upload(found_blob.owner.bucket, &upload.key, &upload.id);
                        transaction.put(key, &upload);
                    }
                    self.put_part(&mut transaction, row, number, found_blob, rebuilt)?;
                }
            }
        }
        commit(self.meta, transaction)
    }

    /// Sets aside a blob whose row a newer one gets. A part that was uploaded again is no version, so it is left out.
    fn supersede(&self, transaction: &mut Transaction, older: FoundBlob, rebuilt: &mut Rebuilt) {
        if older.owner.part.is_some() {
            return leave_out_part(&older.owner, older.blob, rebuilt);
        }
        let (bucket, row) = (older.owner.bucket_name.clone(), row_of(&older.owner));
        self.add_blob_reference(transaction, &older, &row);
        self.recovered.keep(transaction, &bucket, &row, &object_of(older));
        rebuilt.superseded += 1;
    }

    pub(super) fn record_bucket(&mut self, owner: &BlobOwner) {
        let first = owner.begun;
        let bucket = self.buckets.entry(owner.bucket).or_insert_with(|| RebuiltBucket {
            name: owner.bucket_name.clone(),
            owner: owner.owner.clone(),
            first,
        });
        bucket.first = bucket.first.min(first);
    }

    /// Gives the key of `owner` to the newer of this object and the existing one, and sets the other aside.
    pub(super) fn put_object(
        &self,
        transaction: &mut Transaction,
        owner: &BlobOwner,
        object: &Object,
        rebuilt: &mut Rebuilt,
    ) -> Result<(), Error> {
        let (row, size) = (keys::current(owner.bucket, &owner.key), object.head.size);
        match self.meta.get::<Object>(&row, ReadLevel::Any)?.into_option().map(|stored| stored.record) {
            None => {
                transaction.count(owner.bucket, UsageDelta::new(1, size as i64));
                rebuilt.objects += 1;
                rebuilt.bytes += size;
            }
            Some(existing) => {
                rebuilt.superseded += 1;
                if age_order(object) <= age_order(&existing) {
                    self.recovered.keep(transaction, &owner.bucket_name, &row, object);
                    return Ok(());
                }
                self.recovered.keep(transaction, &owner.bucket_name, &row, &existing);
                transaction.count(owner.bucket, UsageDelta::new(0, size as i64 - existing.head.size as i64));
                rebuilt.bytes = rebuilt.bytes - existing.head.size + size;
            }
        }
        transaction.put(row, object);
        Ok(())
    }

    fn put_part(
        &self,
        transaction: &mut Transaction,
        row: RowKey,
        number: u16,
        found_blob: FoundBlob,
        rebuilt: &mut Rebuilt,
    ) -> Result<(), Error> {
        if let Some(existing) = self.meta.get::<Part>(&row, ReadLevel::Any)?.into_option() {
            let PartBody::Blob(other) = existing.record.body else { return Ok(()) };
            if !is_newer(&found_blob, existing.record.modified, other) {
                leave_out_part(&found_blob.owner, found_blob.blob, rebuilt);
                return Ok(());
            }
            leave_out_part(&found_blob.owner, other, rebuilt);
            drop_blob(transaction, other, &row);
            // The sweep finds the files of a blob without a reference, but not its place in a pack.
            if self
                .meta
                .get::<PackedBlob>(&keys::packs::packed(other), ReadLevel::Any)?
                .into_option()
                .is_some()
            {
                transaction.put(keys::reclaim(other), &ReclaimTask { blob: other, at: SystemClock.now() });
            }
        }
        self.add_blob_reference(transaction, &found_blob, &row);
        let part = Part {
            number,
            size: found_blob.length,
            md5: found_blob.md5,
            modified: found_blob.created,
            checksum: found_blob.owner.checksum,
            body: PartBody::Blob(found_blob.blob),
            is_encrypted: found_blob.owner.encryption.is_some(),
        };
        transaction.put(row, &part);
        Ok(())
    }

    /// Adds the reference of a row to a blob, and a repair row if the blob lacks copies.
    fn add_blob_reference(&self, transaction: &mut Transaction, found_blob: &FoundBlob, row: &RowKey) {
        transaction.put_empty(keys::blobref(found_blob.blob, row));
        self.add_files(transaction, found_blob.blob, found_blob.copies, found_blob.location.as_ref());
    }

    /// Adds the location of a blob, and a repair row if it has too few `copies`.
    pub(super) fn add_files(
        &self,
        transaction: &mut Transaction,
        blob: BlobId,
        copies: usize,
        location: Option<&BlobLocation>,
    ) {
        if let Some(location) = location {
            transaction.put(keys::location(blob), location);
        }
        if copies < self.copies {
            let missing = u8::try_from(self.copies - copies).unwrap_or(u8::MAX);
            transaction.put(keys::repair(blob), &RepairTask { blob, missing, at: SystemClock.now() });
        }
    }
}

/// Returns the key of the row that a part file was written for.
fn row_of(owner: &BlobOwner) -> RowKey {
    match &owner.part {
        None => keys::current(owner.bucket, &owner.key),
        Some((upload, number)) => keys::part(upload, *number),
    }
}

/// Returns whether bucket name and key are valid. No client could request an object with invalid names.
pub(super) fn is_usable(owner: &BlobOwner) -> bool {
    BucketName::new(&owner.bucket_name).is_ok() && ObjectKey::new(owner.key.as_str()).is_ok()
}

/// Returns whether a blob is newer than the existing one. If both have the same date, the id decides.
fn is_newer(found_blob: &FoundBlob, existing: Timestamp, blob: BlobId) -> bool {
    (found_blob.created, found_blob.blob) > (existing, blob)
}

/// Orders objects as [`is_newer`] orders their blobs.
const fn age_order(object: &Object) -> (Timestamp, Option<BlobId>) {
    (object.head.modified, if let Layout::Blob(blob) = object.body.layout { Some(blob) } else { None })
}

fn leave_out_part(owner: &BlobOwner, blob: BlobId, rebuilt: &mut Rebuilt) {
    rebuilt.superseded += 1;
    rebuilt
        .leave_out(|| format!("{blob}, a replaced part of {}/{}", owner.bucket_name, printable(&owner.key)));
}

fn drop_blob(transaction: &mut Transaction, blob: BlobId, row: &RowKey) {
    transaction.delete(keys::blobref(blob, row));
    transaction.delete(keys::repair(blob));
}

pub(super) fn object_of(found_blob: FoundBlob) -> Object {
    let FoundBlob { blob, length, md5, created, owner, .. } = found_blob;
    let checksum = owner.checksum.map(ObjectChecksum::full_object);
    Object {
        head: ObjectHead {
            size: length,
            etag: ETag::plain(md5),
            modified: created,
            version: VersionId::NULL,
            is_delete_marker: false,
            storage_class: owner.storage_class,
            checksum: checksum.as_ref().map(|checksum| (checksum.checksum.algorithm(), checksum.kind)),
            owner: owner.owner,
        },
        body: ObjectBody {
            headers: owner.headers,
            user_metadata: owner.user_metadata,
            checksum,
            encryption: owner.encryption,
            ..ObjectBody::new(Layout::Blob(blob))
        },
    }
}

fn upload_of(owner: &BlobOwner, id: holdall_core::base::UploadId) -> Upload {
    Upload {
        headers: owner.headers.clone(),
        user_metadata: owner.user_metadata.clone(),
        storage_class: owner.storage_class.clone(),
        encryption: owner.encryption.clone(),
        ..Upload::new(id, &owner.key, owner.begun, &owner.owner)
    }
}

pub(super) fn commit(meta: &MetadataStore, transaction: Transaction) -> Result<(), Error> {
    match meta.commit(transaction) {
        Ok(_) => Ok(()),
        Err(CommitError::Unavailable(error)) => Err(Error::Metadata(error)),
        Err(error) => Err(Error::Other(error.to_string())),
    }
}
