//! Keys of rows. Key bytes are built and parsed only in this module.
//!
//! RocksDB orders keys by bytes, and so does S3: object keys compare as their UTF-8 bytes. If an object key
//! is followed by another field, it is escaped (NUL becomes `00 FF`) and terminated by `00 00`. This keeps
//! the order: a key that ends sorts before all longer ones, because `00 00` is less than `00 FF`.
//! `docs/internals/format.md` lists every key.

use sha2::Digest as _;
use twox_hash::XxHash64;

use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::base::VersionId;

pub mod bucket_index;
pub mod catalogue;
pub mod files;
pub(super) mod home;
pub mod identity;
mod location;
pub mod packs;
mod parsed;
pub mod recovery;
pub mod suspended;
pub mod trash;

pub use catalogue::CopyKind;
pub use catalogue::DataRow;
pub use catalogue::SystemRow;
pub use location::blob_of_system_row;
pub use location::location;
pub use location::locations;
pub use location::locations_in;
pub use location::recode;
pub use location::recodes;
pub use location::volume_labels;
pub use parsed::ParsedKey;

macro_rules! families {
    ($($family:ident $name:literal $doc:literal;)*) => {
        /// A column family.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum ColumnFamily { $(#[doc = $doc] $family,)* }

        impl ColumnFamily {
            /// All column families.
            pub const ALL: &[ColumnFamily] = &[$(ColumnFamily::$family,)*];

            /// Returns the name in the database. References to blobs contain these names as well.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$family => $name,)* }
            }
        }
    };
}

families! {
    Bucket "bucket" "name → bucket";
    Current "current" "bucket, key → current object: the one for GET, HEAD and LIST";
    Version "version" "bucket, key, newest first → other versions, and latest delete markers";
    Upload "upload" "open or ended, bucket, key, upload → multipart upload";
    Part "part" "upload, number → part of an open upload";
    Inline "inline" "blob → body up to the inline limit, or manifest";
    BlobRef "blobref" "blob, owner → nothing: the owner is a row that references the blob";
    Outbox "outbox" "kind, subject → task for a background job";
    Due "due" "time, bucket, key → lifecycle task";
    Usage "usage" "bucket → exact counters";
    Identity "identity" "kind, account, names → accounts, users and access keys";
    System "system" "name → setting, cursor, or number of the last commit";
}

/// The key of a row.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct RowKey {
    family: ColumnFamily,
    bytes: Vec<u8>,
}

impl RowKey {
    /// Returns the column family of the row.
    pub const fn family(&self) -> ColumnFamily {
        self.family
    }

    #[doc(hidden)]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    pub(super) const fn from_parts(family: ColumnFamily, bytes: Vec<u8>) -> Self {
        Self { family, bytes }
    }

    fn push_owner(&mut self, owner: &RowKey) {
        self.bytes.extend_from_slice(owner.family.name().as_bytes());
        self.bytes.push(0);
        self.bytes.extend_from_slice(&owner.bytes);
    }

    /// Returns the column family and the printable bytes, for messages.
    pub fn describe(&self) -> String {
        format!("{}/{}", self.family.name(), self.bytes.escape_ascii())
    }

    /// Returns the length in bytes.
    #[doc(hidden)]
    pub const fn length(&self) -> usize {
        self.bytes.len()
    }

    /// Returns the least key that is greater.
    #[doc(hidden)]
    pub fn next(&self) -> Self {
        Self::from_parts(self.family, [&self.bytes[..], &[0]].concat())
    }

    /// Compares two keys of the same column family.
    pub fn order(&self, other: &RowKey) -> std::cmp::Ordering {
        self.bytes.cmp(&other.bytes)
    }

    /// Parses the key. Returns `None` if this release writes no such key, and for the keys of the trash.
    pub fn parse(&self) -> Option<ParsedKey> {
        parsed::parse(self.family, &self.bytes).filter(|_| !trash::is_entry(self))
    }
}

const OPEN: u8 = 1;
const ENDED: u8 = 2;
const RECLAIM: u8 = 1;
const REPAIR: u8 = 2;
const EVENT: u8 = 3;
const MOVE: u8 = 4;
const DISCARD: u8 = 5;
const QUEUED_EVENT: u8 = 6;

/// Returns the key of a bucket. It is also the prefix of all buckets whose names begin with `name`.
pub fn bucket(name: &str) -> RowKey {
    RowKey::from_parts(ColumnFamily::Bucket, name.as_bytes().to_vec())
}

/// Returns the key of a current object. It is also the prefix of all current objects whose keys begin with
/// `key`.
pub fn current(bucket: BucketId, key: &str) -> RowKey {
    let mut bytes = Vec::with_capacity(8 + key.len());
    bytes.extend_from_slice(&bucket.0.to_be_bytes());
    bytes.extend_from_slice(key.as_bytes());
    RowKey::from_parts(ColumnFamily::Current, bytes)
}

/// Returns the key of a delete marker that is the latest version. It is not among the current objects, so
/// listings do not have to skip deleted objects.
pub fn delete_marker(bucket: BucketId, key: &str) -> RowKey {
    version_key(bucket, key, DELETE_MARKER)
}

/// Returns the key of a version that is not the latest.
pub fn version(bucket: BucketId, key: &str, id: VersionId) -> RowKey {
    version_key(bucket, key, if id.is_null() { NULL_VERSION } else { !id.position() })
}

/// Returns the prefix of all versions of exactly this key, except the current object. The order is: the
/// latest delete marker, the null version, all others, newest first.
pub fn versions_of(bucket: BucketId, key: &str) -> RowKey {
    let mut of_key = versions_from(bucket, key);
    of_key.bytes.extend_from_slice(&[0, 0]);
    of_key
}

/// Returns the prefix of all versions of all keys that begin with `prefix`, except the current objects.
pub fn versions_from(bucket: BucketId, prefix: &str) -> RowKey {
    let mut bytes = Vec::with_capacity(8 + prefix.len() + 18);
    bytes.extend_from_slice(&bucket.0.to_be_bytes());
    escape(prefix, &mut bytes);
    RowKey::from_parts(ColumnFamily::Version, bytes)
}

/// Returns the key by which blobs reference a version. It stays the same when a newer version replaces the
/// latest one, so no reference must be rewritten. The null version uses the key of the current object.
pub fn owner(bucket: BucketId, key: &str, id: VersionId) -> RowKey {
    if id.is_null() { current(bucket, key) } else { version(bucket, key, id) }
}

const DELETE_MARKER: u128 = 0;
const NULL_VERSION: u128 = 1;

fn version_key(bucket: BucketId, key: &str, place: u128) -> RowKey {
    let mut version = versions_of(bucket, key);
    version.bytes.extend_from_slice(&place.to_be_bytes());
    version
}

/// Returns the key of an open upload.
pub fn open_upload(bucket: BucketId, key: &str, upload: &UploadId) -> RowKey {
    upload_key(OPEN, bucket, key, Some(upload))
}

/// Returns the key of the marker of a completed or aborted upload.
pub fn ended_upload(bucket: BucketId, key: &str, upload: &UploadId) -> RowKey {
    upload_key(ENDED, bucket, key, Some(upload))
}

/// Returns the prefix of all markers of ended uploads.
pub fn ended_uploads() -> RowKey {
    RowKey::from_parts(ColumnFamily::Upload, vec![ENDED])
}

/// Returns the prefix of the markers of a bucket's ended uploads.
pub fn ended_uploads_of(bucket: BucketId) -> RowKey {
    RowKey::from_parts(ColumnFamily::Upload, [&[ENDED][..], &bucket.0.to_be_bytes()].concat())
}

/// Returns the prefix of a bucket's open uploads.
pub fn open_uploads_of(bucket: BucketId) -> RowKey {
    RowKey::from_parts(ColumnFamily::Upload, [&[OPEN][..], &bucket.0.to_be_bytes()].concat())
}

/// Returns the prefix of the open uploads of all buckets.
pub fn all_open_uploads() -> RowKey {
    RowKey::from_parts(ColumnFamily::Upload, vec![OPEN])
}

/// Returns the bucket of the key of an object or version.
pub fn bucket_of_object(key: &RowKey) -> Option<BucketId> {
    let bytes = key.bytes.get(..8)?.try_into().ok()?;
    matches!(key.family, ColumnFamily::Current | ColumnFamily::Version)
        .then_some(BucketId(u64::from_be_bytes(bytes)))
}

/// Returns the object key in the key of a version of any kind.
pub fn object_key(row: &RowKey) -> Option<String> {
    match row.parse()? {
        ParsedKey::Current(_, key) | ParsedKey::DeleteMarker(_, key) | ParsedKey::Version(_, key, _) => {
            Some(key)
        }
        _ => None,
    }
}

/// Returns the bucket of an upload's key.
pub fn bucket_of_upload(key: &RowKey) -> Option<BucketId> {
    let bytes = key.bytes.get(1..9)?.try_into().ok()?;
    (key.family == ColumnFamily::Upload).then_some(BucketId(u64::from_be_bytes(bytes)))
}

/// Returns the prefix of a bucket's open uploads.
pub fn open_uploads(bucket: BucketId) -> RowKey {
    let mut bytes = vec![OPEN];
    bytes.extend_from_slice(&bucket.0.to_be_bytes());
    RowKey::from_parts(ColumnFamily::Upload, bytes)
}

/// Returns the prefix of a bucket's open uploads whose keys begin with `prefix`.
pub(super) fn open_uploads_from(bucket: BucketId, prefix: &str) -> RowKey {
    let mut key = open_uploads(bucket);
    escape(prefix, &mut key.bytes);
    key
}

fn upload_key(state: u8, bucket: BucketId, key: &str, upload: Option<&UploadId>) -> RowKey {
    let mut bytes = Vec::with_capacity(8 + key.len() + 19);
    bytes.push(state);
    bytes.extend_from_slice(&bucket.0.to_be_bytes());
    escape(key, &mut bytes);
    bytes.extend_from_slice(&[0, 0]);
    if let Some(upload) = upload {
        bytes.extend_from_slice(upload.as_bytes());
    }
    RowKey::from_parts(ColumnFamily::Upload, bytes)
}

/// Returns a key after all open uploads of exactly this key.
pub(super) fn open_uploads_behind(bucket: BucketId, key: &str) -> RowKey {
    let mut behind = upload_key(OPEN, bucket, key, None);
    behind.bytes.extend_from_slice(&[0xff; 17]);
    behind
}

/// Returns a part of an object key as it is in keys with another field behind it.
pub(super) fn escaped(part: &str) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(part.len());
    escape(part, &mut bytes);
    bytes
}

fn escape(key: &str, bytes: &mut Vec<u8>) {
    for byte in key.bytes() {
        bytes.push(byte);
        if byte == 0 {
            bytes.push(0xff);
        }
    }
}

/// Returns the key of a part.
pub fn part(upload: &UploadId, number: u16) -> RowKey {
    let mut key = parts(upload);
    key.bytes.extend_from_slice(&number.to_be_bytes());
    key
}

/// Returns the prefix of all parts of an upload.
pub fn parts(upload: &UploadId) -> RowKey {
    RowKey::from_parts(ColumnFamily::Part, upload.as_bytes().to_vec())
}

/// Returns the key of an inline body or manifest.
pub fn inline(blob: BlobId) -> RowKey {
    RowKey::from_parts(ColumnFamily::Inline, blob.as_bytes().to_vec())
}

/// Returns the key of the reference from the row `owner` to a blob.
pub fn blobref(blob: BlobId, owner: &RowKey) -> RowKey {
    let mut key = blobrefs(blob);
    key.push_owner(owner);
    key
}

/// Returns the prefix of all references to a blob.
pub fn blobrefs(blob: BlobId) -> RowKey {
    RowKey::from_parts(ColumnFamily::BlobRef, blob.as_bytes().to_vec())
}

/// Returns the prefix of all references to blobs whose ids begin with this byte.
pub fn blobrefs_in(shard: u8) -> RowKey {
    RowKey::from_parts(ColumnFamily::BlobRef, vec![shard])
}

/// Returns the blob of a reference.
pub fn blob_of_reference(key: &RowKey) -> Option<BlobId> {
    let bytes = key.bytes.get(..16)?.try_into().ok()?;
    (key.family == ColumnFamily::BlobRef).then_some(BlobId::from_bytes(bytes))
}

/// Returns the key of the reclaim task for a blob.
pub fn reclaim(blob: BlobId) -> RowKey {
    outbox(RECLAIM, Some(blob))
}

/// Returns the prefix of all reclaim tasks.
pub fn reclaims() -> RowKey {
    outbox(RECLAIM, None)
}

/// Returns the key of the repair task for a blob.
pub fn repair(blob: BlobId) -> RowKey {
    outbox(REPAIR, Some(blob))
}

/// Returns the prefix of all repair tasks.
pub fn repairs() -> RowKey {
    outbox(REPAIR, None)
}

/// Returns the prefix of all repair tasks for blobs whose ids begin with this byte.
pub fn repairs_in(shard: u8) -> RowKey {
    RowKey::from_parts(ColumnFamily::Outbox, vec![REPAIR, shard])
}

/// Returns the key of an event in the queue of its target. `number` distinguishes the events of one commit.
pub fn event(queue: u64, commit: u64, number: u8) -> RowKey {
    let mut key = event_queue(queue);
    key.bytes.extend_from_slice(&commit.to_be_bytes());
    key.bytes.push(number);
    key
}

/// Returns the prefix of the events in a queue, which are in commit order.
pub fn event_queue(queue: u64) -> RowKey {
    let mut key = events();
    key.bytes.extend_from_slice(&queue.to_be_bytes());
    key
}

/// Returns a key behind all events in a queue.
pub fn end_of_event_queue(queue: u64) -> RowKey {
    let mut key = event_queue(queue);
    key.bytes.extend_from_slice(&[u8::MAX; 10]);
    key
}

/// Returns the number of the queue for the target with this ARN.
pub fn event_queue_of(arn: &str) -> u64 {
    XxHash64::oneshot(0, arn.as_bytes())
}

/// Returns the prefix of all events, queue by queue.
pub fn events() -> RowKey {
    outbox(QUEUED_EVENT, None)
}

/// Returns the prefix of events that have no queue yet, because an earlier release wrote them. They are in commit order.
pub fn unqueued_events() -> RowKey {
    outbox(EVENT, None)
}

/// Returns the key of an archive task: at this time, the part files of a version may have to move. `owner` is
/// the [key](owner) by which blobs reference this version.
pub fn archive_task(at: Timestamp, owner: &RowKey) -> RowKey {
    let mut key = archive_tasks();
    key.bytes.extend_from_slice(&at.as_millis().to_be_bytes());
    key.push_owner(owner);
    key
}

/// Returns the prefix of all archive tasks, which are in the order of time.
pub fn archive_tasks() -> RowKey {
    outbox(MOVE, None)
}

/// Returns the key of the task to delete an archived object that no object references.
pub fn archive_delete_task(archived: BlobId) -> RowKey {
    outbox(DISCARD, Some(archived))
}

/// Returns the prefix of all tasks to delete archived objects.
pub fn archive_delete_tasks() -> RowKey {
    outbox(DISCARD, None)
}

fn outbox(kind: u8, blob: Option<BlobId>) -> RowKey {
    let mut bytes = vec![kind];
    bytes.extend(blob.iter().flat_map(|blob| *blob.as_bytes()));
    RowKey::from_parts(ColumnFamily::Outbox, bytes)
}

/// Returns the key of a lifecycle task for an object key, or for the complete bucket if `key` is empty.
pub fn due(at: Timestamp, bucket: BucketId, key: &str) -> RowKey {
    let bytes = [&at.as_millis().to_be_bytes()[..], &bucket.0.to_be_bytes(), key.as_bytes()].concat();
    RowKey::from_parts(ColumnFamily::Due, bytes)
}

/// Returns the key of a bucket's counters.
pub fn usage(bucket: BucketId) -> RowKey {
    RowKey::from_parts(ColumnFamily::Usage, bucket.0.to_be_bytes().to_vec())
}

/// Returns the key of a setting or cursor of the server by its name. The server itself builds these keys through its catalogue.
pub fn system(name: &str) -> RowKey {
    RowKey::from_parts(ColumnFamily::System, name.as_bytes().to_vec())
}

/// Returns the key of the quota charge of an open upload.
pub fn upload_charge(bucket: BucketId, upload: &UploadId) -> RowKey {
    SystemRow::Charge.key(format_args!("{:016x}/{}", bucket.0, hex::encode(upload.as_bytes())))
}

/// Returns the key of the quota charge of a version. `owner` is the [key](owner) by which blobs reference it.
pub fn version_charge(bucket: BucketId, owner: &RowKey) -> RowKey {
    let digest = sha2::Sha256::new().chain_update(owner.family.name()).chain_update(&owner.bytes).finalize();
    SystemRow::Charge.key(format_args!("{:016x}/{}", bucket.0, hex::encode(&digest[..20])))
}

/// Returns the bucket of the key of a quota charge.
pub fn bucket_of_charge(name: &str) -> Option<BucketId> {
    u64::from_str_radix(name.strip_prefix("charge/")?.get(..16)?, 16).ok().map(BucketId)
}

/// Returns the key of the last change in the slot of a row. There are 65,536 slots.
pub fn last_change(row: &RowKey) -> RowKey {
    let slot = XxHash64::oneshot(0, &row.bytes);
    let digits = [12, 8, 4, 0].map(|shift| b"0123456789abcdef"[(slot >> shift & 15) as usize]);
    RowKey::from_parts(ColumnFamily::System, [&b"changed/"[..], &digits].concat())
}

/// Returns the key of the saved state of a job.
pub fn job(name: &str) -> RowKey {
    SystemRow::Job.key(name)
}

/// Returns the key of the lease of a job in shared mode.
pub fn lease(name: &str) -> RowKey {
    SystemRow::Lease.key(name)
}

/// Returns the key of the event target with this id, which an administrator has added. Without an id, it is the prefix of all.
pub fn event_target(id: &str) -> RowKey {
    SystemRow::EventTarget.key(id)
}

/// Returns the key of the state of the delivery to the event target with this ARN.
pub fn event_delivery(arn: &str) -> RowKey {
    SystemRow::EventDelivery.key(arn)
}

/// Returns the key of an event that a target has refused, or a prefix of such keys. `name` is the ARN, a slash and the id.
pub fn refused_events(name: &str) -> RowKey {
    SystemRow::RefusedEvent.key(name)
}

/// Returns the key of the sizes over time of an account, `account/…`, or of the deployment, `all`.
pub fn usage_history(of: &str) -> RowKey {
    SystemRow::UsageHistory.key(of)
}

/// Returns the key of the sizes of a bucket over time.
pub fn bucket_usage_history(bucket: BucketId) -> RowKey {
    usage_history(&format!("bucket/{:016x}", bucket.0))
}

/// Returns whether a row belongs to the data of a deployment. Other rows describe the machine or the database that stores
/// them, and counters have a format of their own in each engine.
pub fn is_portable(key: &RowKey) -> bool {
    key.family != ColumnFamily::Usage && CopyKind::Migration.selects(key)
}

/// Returns whether this is the key of a reclaim row.
pub fn is_reclaim(key: &RowKey) -> bool {
    key.family == ColumnFamily::Outbox && key.bytes.starts_with(&[RECLAIM])
}

/// Returns whether this is the key of an event.
pub fn is_event(key: &RowKey) -> bool {
    key.family == ColumnFamily::Outbox && matches!(key.bytes.first(), Some(&(EVENT | QUEUED_EVENT)))
}

/// Returns the key of an operator's request for a pass of a job that another server runs.
pub fn job_request(name: &str) -> RowKey {
    SystemRow::JobRequest.key(name)
}

/// Returns the prefix of all rows in a column family.
pub const fn all(family: ColumnFamily) -> RowKey {
    RowKey::from_parts(family, Vec::new())
}

/// Returns the prefix of the rows behind `kind` whose blob ids begin with these bytes. This works for
/// references, inline values, and tasks that are about a blob.
pub fn of_blobs(kind: &RowKey, first: &[u8]) -> RowKey {
    RowKey::from_parts(kind.family, [kind.bytes.as_slice(), first].concat())
}

/// Returns the prefix of a bucket's current objects.
pub fn objects(bucket: BucketId) -> RowKey {
    current(bucket, "")
}

/// Returns the least key that is greater than all keys that begin with `prefix`. Returns `None` if there is
/// none.
pub(super) fn successor(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|byte| *byte != 0xff)?;
    let mut next = prefix[..=last].to_vec();
    next[last] += 1;
    Some(next)
}

#[cfg(test)]
mod tests;
