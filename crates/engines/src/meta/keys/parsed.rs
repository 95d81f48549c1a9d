//! Parses keys, for callers that scan complete column families.

use super::ColumnFamily;
use super::DELETE_MARKER;
use super::DISCARD;
use super::ENDED;
use super::EVENT;
use super::MOVE;
use super::NULL_VERSION;
use super::OPEN;
use super::QUEUED_EVENT;
use super::RECLAIM;
use super::REPAIR;
use super::RowKey;
use super::identity;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::base::VersionId;

/// A parsed key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ParsedKey {
    /// The bucket with this name.
    Bucket(String),
    /// The current object with this key.
    Current(BucketId, String),
    /// The delete marker that is the latest version of this key.
    DeleteMarker(BucketId, String),
    /// A version of this key that is not the latest.
    Version(BucketId, String, VersionId),
    /// An open upload for this key.
    OpenUpload(BucketId, String, UploadId),
    /// The marker of an ended upload for this key.
    EndedUpload(BucketId, String, UploadId),
    /// A part of an upload, with its number.
    Part(UploadId, u16),
    /// An inline value.
    Inline(BlobId),
    /// The reference of a row to a blob.
    BlobRef(BlobId, RowKey),
    /// Reclaim task for a blob that lost a reference.
    Reclaim(BlobId),
    /// Repair task for a blob with missing copies.
    Repair(BlobId),
    /// An event in a queue: the number of the queue, the number of its commit, and its index among the events of this commit.
    Event(u64, u64, u8),
    /// An event of an earlier release, without a queue.
    UnqueuedEvent(u64, u8),
    /// Archive task: the time from which the part files of a version may have to move, and the key by which
    /// blobs reference the version.
    Move(Timestamp, RowKey),
    /// Task to delete an archived object that no object references.
    Discard(BlobId),
    /// Lifecycle task: its time, the bucket, and the object key, which is empty for the complete bucket.
    Due(Timestamp, BucketId, String),
    /// The counters of a bucket.
    Usage(BucketId),
    /// A row about accounts, users or permissions.
    Identity(identity::Kind),
    /// A setting or cursor of the server.
    System(String),
}

pub(super) fn parse(family: ColumnFamily, bytes: &[u8]) -> Option<ParsedKey> {
    match family {
        ColumnFamily::Bucket => Some(ParsedKey::Bucket(text(bytes)?)),
        ColumnFamily::Current => {
            let (bucket, key) = bytes.split_first_chunk()?;
            Some(ParsedKey::Current(bucket_of(*bucket), text(key)?))
        }
        ColumnFamily::Upload => upload(bytes),
        ColumnFamily::Part => {
            let (upload, number) = bytes.split_first_chunk()?;
            Some(ParsedKey::Part(UploadId::from_bytes(*upload), u16::from_be_bytes(number.try_into().ok()?)))
        }
        ColumnFamily::Inline => Some(ParsedKey::Inline(blob(bytes)?)),
        ColumnFamily::BlobRef => {
            let (id, owner) = bytes.split_first_chunk()?;
            Some(ParsedKey::BlobRef(BlobId::from_bytes(*id), owner_of(owner)?))
        }
        ColumnFamily::Outbox => match bytes.split_first()? {
            (&RECLAIM, id) => Some(ParsedKey::Reclaim(blob(id)?)),
            (&REPAIR, id) => Some(ParsedKey::Repair(blob(id)?)),
            (&EVENT, place) => {
                let (number, commit) = place.split_last()?;
                Some(ParsedKey::UnqueuedEvent(u64::from_be_bytes(commit.try_into().ok()?), *number))
            }
            (&QUEUED_EVENT, rest) => {
                let (queue, place) = rest.split_first_chunk()?;
                // The number of a further database can follow.
                let (commit, [number] | [number, _]) = place.split_first_chunk()? else { return None };
                Some(ParsedKey::Event(u64::from_be_bytes(*queue), u64::from_be_bytes(*commit), *number))
            }
            (&MOVE, rest) => {
                let (at, owner) = rest.split_first_chunk()?;
                Some(ParsedKey::Move(Timestamp::from_millis(u64::from_be_bytes(*at)), owner_of(owner)?))
            }
            (&DISCARD, id) => Some(ParsedKey::Discard(blob(id)?)),
            _ => None,
        },
        ColumnFamily::Usage => Some(ParsedKey::Usage(bucket_of(bytes.try_into().ok()?))),
        ColumnFamily::System => Some(ParsedKey::System(text(bytes)?)),
        ColumnFamily::Identity => Some(ParsedKey::Identity(identity::kind(bytes)?)),
        ColumnFamily::Version => version(bytes),
        ColumnFamily::Due => {
            let (at, rest) = bytes.split_first_chunk()?;
            let (bucket, key) = rest.split_first_chunk()?;
            let at = Timestamp::from_millis(u64::from_be_bytes(*at));
            Some(ParsedKey::Due(at, bucket_of(*bucket), text(key)?))
        }
    }
}

fn version(bytes: &[u8]) -> Option<ParsedKey> {
    let (bucket, rest) = bytes.split_first_chunk()?;
    let (escaped, place) = rest.split_last_chunk()?;
    let (bucket, key) = (bucket_of(*bucket), text(&unescaped(escaped)?)?);
    match u128::from_be_bytes(*place) {
        DELETE_MARKER => Some(ParsedKey::DeleteMarker(bucket, key)),
        NULL_VERSION => Some(ParsedKey::Version(bucket, key, VersionId::NULL)),
        place => {
            let id = VersionId::from_position(!place);
            (id.position() == !place && !id.is_null()).then_some(ParsedKey::Version(bucket, key, id))
        }
    }
}

fn upload(bytes: &[u8]) -> Option<ParsedKey> {
    let (state, rest) = bytes.split_first()?;
    let (bucket, rest) = rest.split_first_chunk()?;
    let (escaped, id) = rest.split_last_chunk()?;
    let key = text(&unescaped(escaped)?)?;
    let (bucket, id) = (bucket_of(*bucket), UploadId::from_bytes(*id));
    match *state {
        OPEN => Some(ParsedKey::OpenUpload(bucket, key, id)),
        ENDED => Some(ParsedKey::EndedUpload(bucket, key, id)),
        _ => None,
    }
}

/// Unescapes an object key that is terminated by `00 00`.
pub(super) fn unescaped(bytes: &[u8]) -> Option<Vec<u8>> {
    let escaped = bytes.strip_suffix(&[0, 0])?;
    let mut key = Vec::with_capacity(escaped.len());
    let mut rest = escaped.iter();
    while let Some(byte) = rest.next() {
        key.push(*byte);
        if *byte == 0 && rest.next() != Some(&0xff) {
            return None;
        }
    }
    Some(key)
}

fn owner_of(bytes: &[u8]) -> Option<RowKey> {
    let end = bytes.iter().position(|byte| *byte == 0)?;
    let name = std::str::from_utf8(&bytes[..end]).ok()?;
    let family = ColumnFamily::ALL.iter().find(|family| family.name() == name)?;
    Some(RowKey::from_parts(*family, bytes[end + 1..].to_vec()))
}

fn blob(bytes: &[u8]) -> Option<BlobId> {
    Some(BlobId::from_bytes(bytes.try_into().ok()?))
}

fn bucket_of(bytes: [u8; 8]) -> BucketId {
    BucketId(u64::from_be_bytes(bytes))
}

fn text(bytes: &[u8]) -> Option<String> {
    Some(std::str::from_utf8(bytes).ok()?.to_owned())
}
