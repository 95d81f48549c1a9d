//! Steps that require all part files: creates the buckets, and decides which uploads become objects.

use std::collections::HashMap;

use super::RebuildOptions;
use super::Rebuilt;
use super::RowBatch;
use super::batch::commit;
use crate::check::ProgressReporter;
use crate::server::Error;
use holdall_core::base::BlobId;
use holdall_core::base::BucketId;
use holdall_core::base::VersionId;
use holdall_core::base::printable;
use holdall_core::config::Config;
use holdall_core::s3::checksum::ChecksumType;
use holdall_core::s3::checksum::ObjectChecksum;
use holdall_core::s3::etag::ETag;
use holdall_core::sys::entropy::Entropy;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::ReadLevel;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::Stored;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::UsageDelta;
use holdall_engines::meta::keys;
use holdall_engines::meta::records;
use holdall_engines::meta::records::BlobOwner;
use holdall_engines::meta::records::Bucket;
use holdall_engines::meta::records::Layout;
use holdall_engines::meta::records::Object;
use holdall_engines::meta::records::ObjectBody;
use holdall_engines::meta::records::ObjectHead;
use holdall_engines::meta::records::Part;
use holdall_engines::meta::records::PartBody;
use holdall_engines::meta::records::PartEntry;
use holdall_engines::meta::records::RepairTask;
use holdall_engines::meta::records::Upload;

/// Rows read at once.
const PAGE: usize = 1000;

/// Maximum number of parts in an upload.
const PARTS_MAX: usize = 10_000;

/// Creates the buckets, decides about uploads, and counts the repair rows.
pub(super) fn run(
    batch: RowBatch<'_>,
    options: RebuildOptions,
    config: &Config,
    entropy: &dyn Entropy,
    progress: &dyn ProgressReporter,
    rebuilt: &mut Rebuilt,
) -> Result<(), Error> {
    progress.stage("buckets and uploads", 3);
    let mut finish = Finish { batch, options, entropy, rebuilt };
    let dropped = finish.make_buckets(&config.s3.region)?;
    dropped.iter().try_for_each(|bucket| finish.empty_bucket(*bucket))?;
    progress.advance(1);
    finish.uploads(&dropped)?;
    progress.advance(1);
    if let Some(creation) = finish.batch.recovered.creation(&config.s3.region) {
        commit(finish.meta(), creation)?;
        let name = finish.batch.recovered.name();
        finish.rebuilt.left_out.insert(
            0,
            format!("older versions and the content of deleted buckets are in the new bucket {name}"),
        );
    }
    finish.count_repairs()?;
    progress.advance(1);
    Ok(())
}

struct Finish<'a, 'b> {
    batch: RowBatch<'a>,
    options: RebuildOptions,
    entropy: &'b dyn Entropy,
    rebuilt: &'b mut Rebuilt,
}

impl Finish<'_, '_> {
    const fn meta(&self) -> &MetadataStore {
        self.batch.meta
    }

    /// Writes the rows of the buckets, and returns the deleted buckets. If several buckets have the same
    /// name, only the last one still exists, because a name can be used again only after its bucket was
    /// deleted.
    fn make_buckets(&mut self, region: &str) -> Result<Vec<BucketId>, Error> {
        let mut last: HashMap<&str, BucketId> = HashMap::new();
        for (id, bucket) in &self.batch.buckets {
            let last = last.entry(&bucket.name).or_insert(*id);
            if bucket.first > self.batch.buckets[last].first {
                *last = *id;
            }
        }
        let mut dropped = Vec::new();
        let mut transaction = Transaction::new();
        for (id, bucket) in &self.batch.buckets {
            if last.get(bucket.name.as_str()) != Some(id) {
                dropped.push(*id);
                continue;
            }
            let row = Bucket {
                id: *id,
                name: bucket.name.clone(),
                created: bucket.first,
                owner: bucket.owner.clone(),
                region: region.to_owned(),
                documents: Default::default(),
            };
            transaction.put(keys::bucket(&bucket.name), &row);
            transaction.count(*id, UsageDelta::default());
            self.rebuilt.buckets += 1;
        }
        commit(self.meta(), transaction)?;
        Ok(dropped)
    }

    /// Sets the objects of a deleted bucket aside.
    fn empty_bucket(&mut self, bucket: BucketId) -> Result<(), Error> {
        loop {
            let rows = self.meta().scan::<Object>(&keys::objects(bucket), None, PAGE)?;
            let mut transaction = Transaction::new();
            for (row, object) in &rows {
                self.batch.recovered.keep(
                    &mut transaction,
                    &self.batch.buckets[&bucket].name,
                    row,
                    &object.record,
                );
                transaction.delete(row.clone());
                self.rebuilt.objects -= 1;
                self.rebuilt.bytes -= object.record.head.size;
                self.rebuilt.in_deleted_buckets += 1;
            }
            let is_last = rows.len() < PAGE;
            if is_last {
                transaction.drop_usage(bucket);
            }
            commit(self.meta(), transaction)?;
            if is_last {
                return Ok(());
            }
        }
    }

    /// Decides about every upload. The uploads of one key follow each other.
    fn uploads(&mut self, dropped: &[BucketId]) -> Result<(), Error> {
        let mut after = None;
        let mut uploads_of_key: Vec<Candidate> = Vec::new();
        loop {
            let rows = self.meta().scan::<Upload>(&keys::all_open_uploads(), after.as_ref(), PAGE)?;
            after = rows.last().map(|(row, _)| row.clone());
            let is_last = rows.len() < PAGE;
            for (row, upload) in rows {
                let Some(bucket) = keys::bucket_of_upload(&row) else { continue };
                let candidate = self.candidate(bucket, row, upload.record)?;
                if dropped.contains(&bucket) {
                    self.set_aside(candidate)?;
                    continue;
                }
                // An upload that was set aside can appear again on a later page.
                if !self.batch.buckets.contains_key(&bucket) {
                    continue;
                }
                if uploads_of_key.first().is_some_and(|first| !first.is_same_key(&candidate)) {
                    self.decide(std::mem::take(&mut uploads_of_key))?;
                }
                uploads_of_key.push(candidate);
            }
            if is_last {
                return self.decide(uploads_of_key);
            }
        }
    }

    fn candidate(&self, bucket: BucketId, row: RowKey, upload: Upload) -> Result<Candidate, Error> {
        let parts = self.meta().scan::<Part>(&keys::parts(&upload.id), None, PARTS_MAX)?;
        Ok(Candidate { bucket, row, upload, parts })
    }

    /// Sets an upload of a deleted bucket aside.
    fn set_aside(&mut self, candidate: Candidate) -> Result<(), Error> {
        if BlobOwner::is_append(candidate.upload.id) {
            let (name, key) = (&self.batch.buckets[&candidate.bucket].name, printable(&candidate.upload.key));
            self.rebuilt.assume(|| {
                format!("{name}/{key}: set aside without an append, which is an open upload there")
            });
        }
        let mut transaction = Transaction::new();
        self.batch.recovered.keep_upload(
            &mut transaction,
            &self.batch.buckets[&candidate.bucket].name,
            candidate.upload,
        );
        transaction.delete(candidate.row);
        commit(self.meta(), transaction)
    }

    /// Decides about the uploads of one key. With `include_uploads`, the last one without a gap becomes an
    /// object if no other object has the key. The others stay open.
    fn decide(&mut self, mut uploads_of_key: Vec<Candidate>) -> Result<(), Error> {
        uploads_of_key.sort_by_key(Candidate::written);
        let mut appends = Vec::from_iter(
            uploads_of_key.extract_if(.., |candidate| BlobOwner::is_append(candidate.upload.id)),
        );
        let chosen = uploads_of_key.iter().rposition(|candidate| !candidate.has_gap());
        if self.options.include_uploads
            && let Some(chosen) = chosen
        {
            let candidate = uploads_of_key.remove(chosen);
            let row = keys::current(candidate.bucket, &candidate.upload.key);
            match self.meta().get::<Object>(&row, ReadLevel::Any)?.into_option() {
                None => self.complete(row, candidate)?,
                Some(_) => uploads_of_key.push(candidate),
            }
        }
        uploads_of_key
            .iter()
            .max_by_key(|upload| upload.written())
            .map(|last| self.note_older_object(last))
            .transpose()?;
        self.join_appends(&mut appends)?;
        uploads_of_key.append(&mut appends);
        self.rebuilt.uploads_with_gaps +=
            uploads_of_key.iter().filter(|candidate| candidate.has_gap()).count() as u64;
        self.rebuilt.open_uploads += uploads_of_key.len() as u64;
        Ok(())
    }

    /// Names the key of an upload that stays open, if an older object has that key.
    fn note_older_object(&mut self, open: &Candidate) -> Result<(), Error> {
        let object =
            self.meta().get::<Object>(&keys::current(open.bucket, &open.upload.key), ReadLevel::Any)?;
        if object.into_option().is_some_and(|object| object.record.head.modified < open.written()) {
            let (name, key) = (&self.batch.buckets[&open.bucket].name, printable(&open.upload.key));
            self.rebuilt.leave_out(|| {
                format!("{name}/{key} may be outdated: a newer multipart upload of it is open")
            });
        }
        Ok(())
    }

    /// Extends the object of a key with the chain of its appends. Those that do not continue it stay in the list.
    fn join_appends(&mut self, appends: &mut Vec<Candidate>) -> Result<(), Error> {
        let Some((bucket, key)) = appends.first().map(|first| (first.bucket, first.upload.key.clone()))
        else {
            return Ok(());
        };
        let (row, mut transaction) = (keys::current(bucket, &key), Transaction::new());
        let Some(Stored { record: mut object, .. }) =
            self.meta().get::<Object>(&row, ReadLevel::Any)?.into_option()
        else {
            return Ok(());
        };
        let (mut entries, size) = (entries_of(&object), object.head.size);
        while let Some(next) = appends.iter().position(|append| append.continues(&object, &entries)) {
            let append = appends.remove(next);
            append.move_parts(&mut transaction, &row);
            let number = entries.len() as u16 + 1;
            entries.extend(append.entries().into_iter().map(|entry| PartEntry { number, ..entry }));
            (object.head.etag, object.head.modified) =
                (ETag::multipart(entries.iter().map(|part| part.md5)), append.written());
            object.head.size = entries.iter().map(|part| part.size).sum();
        }
        if appends.iter().any(|append| append.written() >= object.head.modified) {
            let name = self.batch.buckets.get(&bucket).map_or("", |bucket| bucket.name.as_str());
            self.rebuilt.assume(|| {
                format!(
                    "{name}/{}: the first {} bytes; later appends are open uploads",
                    printable(&key),
                    object.head.size
                )
            });
        }
        if object.head.size == size {
            return Ok(());
        }
        join_parts(&mut transaction, &mut object, &entries, self.entropy);
        transaction.count(bucket, UsageDelta::new(0, (object.head.size - size) as i64));
        self.rebuilt.bytes += object.head.size - size;
        transaction.put(row, &object);
        commit(self.meta(), transaction)
    }

    fn complete(&mut self, row: RowKey, candidate: Candidate) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        candidate.move_parts(&mut transaction, &row);
        let bucket = candidate.bucket;
        let entries = candidate.entries();
        let layout = layout(&mut transaction, &entries, self.entropy);
        let key = candidate.upload.key.clone();
        let object = candidate.object(&entries, layout);
        transaction.count(bucket, UsageDelta::new(1, object.head.size as i64));
        self.rebuilt.objects += 1;
        self.rebuilt.bytes += object.head.size;
        self.rebuilt.uploads_as_objects += 1;
        let name = self.batch.buckets.get(&bucket).map_or("", |bucket| bucket.name.as_str());
        self.rebuilt.assume(|| {
            let (key, head) = (printable(&key), &object.head);
            format!("{name}/{key}: {} bytes in {} parts, ETag {}", head.size, entries.len(), head.etag)
        });
        transaction.put(row, &object);
        commit(self.meta(), transaction)
    }

    fn count_repairs(&mut self) -> Result<(), Error> {
        let mut after = None;
        loop {
            let rows = self.meta().scan::<RepairTask>(&keys::repairs(), after.as_ref(), PAGE)?;
            self.rebuilt.short_of_copies += rows.len() as u64;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            after = Some(last.clone());
        }
    }
}

/// An upload with the parts that were found.
struct Candidate {
    bucket: BucketId,
    row: RowKey,
    upload: Upload,
    parts: Vec<(RowKey, Stored<Part>)>,
}

impl Candidate {
    fn is_same_key(&self, other: &Self) -> bool {
        (self.bucket, &self.upload.key) == (other.bucket, &other.upload.key)
    }

    /// Deletes the rows of the upload, and lets an object reference its parts.
    fn move_parts(&self, transaction: &mut Transaction, object: &RowKey) {
        for (row, part) in &self.parts {
            if let PartBody::Blob(blob) = part.record.body {
                transaction.delete(keys::blobref(blob, row));
                transaction.put_empty(keys::blobref(blob, object));
            }
            transaction.delete(row.clone());
        }
        transaction.delete(self.row.clone());
    }

    /// Returns whether this is an append to an object with these parts.
    fn continues(&self, object: &Object, entries: &[PartEntry]) -> bool {
        let names = |etag| {
            self.upload.id
                == BlobOwner::append_id(
                    self.bucket,
                    &self.upload.key,
                    etag,
                    object.body.encryption.as_deref(),
                )
        };
        self.written() >= object.head.modified
            && match entries {
                [] => false,
                // An append can have created the object, which then had the ETag of one part.
                [only] => names(object.head.etag) || names(ETag::multipart([only.md5].into_iter())),
                _ => names(object.head.etag),
            }
    }

    /// Returns the date of the last part.
    fn written(&self) -> holdall_core::base::Timestamp {
        self.parts.iter().map(|(_, part)| part.record.modified).max().unwrap_or_default()
    }

    /// Returns whether a part number below the highest one is missing.
    fn has_gap(&self) -> bool {
        !self.parts.iter().zip(1..).all(|((_, part), number)| part.record.number == number)
    }

    fn entries(&self) -> Vec<PartEntry> {
        let entry = |(_, part): &(RowKey, Stored<Part>)| PartEntry {
            number: part.record.number,
            size: part.record.size,
            md5: part.record.md5,
            checksum: part.record.checksum.clone(),
            body: part.record.body,
        };
        self.parts.iter().map(entry).collect()
    }

    fn object(self, entries: &[PartEntry], layout: Layout) -> Object {
        let modified = self.written();
        let checksum = checksum_of(entries);
        Object {
            head: ObjectHead {
                size: entries.iter().map(|part| part.size).sum(),
                etag: ETag::multipart(entries.iter().map(|part| part.md5)),
                modified,
                version: VersionId::NULL,
                is_delete_marker: false,
                storage_class: self.upload.storage_class,
                checksum: checksum.as_ref().map(|checksum| (checksum.checksum.algorithm(), checksum.kind)),
                owner: self.upload.owner,
            },
            body: ObjectBody {
                headers: self.upload.headers,
                user_metadata: self.upload.user_metadata,
                checksum,
                encryption: self.upload.encryption,
                ..ObjectBody::new(layout)
            },
        }
    }
}

/// Makes these parts the content of an object.
pub(super) fn join_parts(
    transaction: &mut Transaction,
    Object { head, body }: &mut Object,
    entries: &[PartEntry],
    entropy: &dyn Entropy,
) {
    (body.layout, body.checksum) = (layout(transaction, entries, entropy), checksum_of(entries));
    head.checksum = body.checksum.as_ref().map(|checksum| (checksum.checksum.algorithm(), checksum.kind));
    head.etag = ETag::multipart(entries.iter().map(|part| part.md5));
    head.size = entries.iter().map(|part| part.size).sum();
}

/// Returns the layout of an object with these parts, and adds its manifest to the transaction if it needs one.
fn layout(transaction: &mut Transaction, entries: &[PartEntry], entropy: &dyn Entropy) -> Layout {
    if entries.len() <= records::PARTS_IN_ROW_MAX {
        return Layout::Parts(entries.to_vec());
    }
    let mut id = [0; 16];
    entropy.fill(&mut id);
    let id = BlobId::from_bytes(id);
    transaction.put_inline(id, &records::encode_manifest(entries));
    Layout::Manifest { id, count: entries.len() as u16 }
}

/// Returns the parts that the row of an object lists. The list is empty if they are in a manifest or in the archive.
fn entries_of(Object { head, body }: &Object) -> Vec<PartEntry> {
    let checksum = body.checksum.as_ref().map(|checksum| checksum.checksum.clone());
    match &body.layout {
        _ if body.archived.is_some() => Vec::new(),
        Layout::Blob(blob) => vec![PartEntry {
            number: 1,
            size: head.size,
            md5: head.etag.md5(),
            checksum,
            body: PartBody::Blob(*blob),
        }],
        Layout::Parts(entries) => entries.clone(),
        _ => Vec::new(),
    }
}

/// Returns the checksum of the object, if all parts have checksums of an algorithm that can be combined. The
/// checksum type that the client requested is unknown.
fn checksum_of(entries: &[PartEntry]) -> Option<ObjectChecksum> {
    let algorithm = entries.first()?.checksum.as_ref()?.algorithm();
    let sums = entries.iter().map(|part| part.checksum.as_ref().map(|checksum| (checksum, part.size)));
    let sums: Vec<_> = sums.collect::<Option<_>>()?;
    ObjectChecksum::of_parts(algorithm, ChecksumType::FullObject, &sums)
        .or_else(|| ObjectChecksum::of_parts(algorithm, ChecksumType::Composite, &sums))
}
