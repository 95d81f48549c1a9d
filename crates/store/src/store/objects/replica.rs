//! Versions that another server has created and this one copies, with the same version ids and dates.
//!
//! Ids of versions are ordered, on all servers alike. So the latest version is the one with the highest id on each side, in
//! whatever order the copies arrive.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use super::object::Object;
use super::object::PendingObject;
use super::versioned_key::VersionedKey;
use crate::base::ParseIdError;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::records;
use crate::meta::records::ObjectHead;
use crate::meta::records::ObjectReplication;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::s3::operation::Operation;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::DeleteOutcome;
use crate::store::ObjectIndex;
use crate::store::UpdateError;
use crate::store::buckets::Bucket;
use crate::store::change::KeyChange;
use crate::store::change::Provenance;

/// The original of a version that is copied, or of a change of its metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Original {
    /// Id of the version. It contains whether this is a null version.
    pub version: VersionId,
    /// Date of the version, or of the change.
    pub modified: Timestamp,
    /// Entity tag, which depends on the parts and the encryption of the original.
    pub etag: Option<ETag>,
    /// `true` if the version moves here for good. Then it is no replica, but a version of this site.
    pub is_import: bool,
}

/// Largest difference between the clocks of two servers that copy from each other.
const CLOCK_DIFFERENCE_MAX: Duration = Duration::from_secs(24 * 3600);

/// Last field of the text of an original that is imported.
const IMPORT: &str = "import";

impl Original {
    /// Checks that the date is not in the future. Later versions and changes cannot have an earlier one.
    #[doc(hidden)]
    pub fn check_date(&self, now: Timestamp) -> Result<(), UpdateError<std::convert::Infallible>> {
        match self.modified <= now.plus(CLOCK_DIFFERENCE_MAX) {
            true => Ok(()),
            false => Err(UpdateError::CannotReplicate("its date is in the future; compare the clocks")),
        }
    }

    /// Gives a copied version the identity of this original.
    pub(in crate::store) fn stamp<R>(
        &self,
        copy: &mut records::Object,
        versioning: Versioning,
        now: Timestamp,
    ) -> Result<(), UpdateError<R>> {
        let version = match versioning {
            Versioning::Never if self.version.is_null() => VersionId::NULL,
            Versioning::Never => return Err(UpdateError::CannotReplicate("the bucket has no versioning")),
            Versioning::Enabled | Versioning::Suspended => self.version,
        };
        if version.number() > now.plus(CLOCK_DIFFERENCE_MAX).as_millis() * 1000 {
            // Later versions must have higher ids, which would soon end.
            return Err(UpdateError::CannotReplicate(
                "its version id is from the future; compare the clocks",
            ));
        }
        let head = &mut copy.head;
        (head.version, head.modified, head.etag) = (version, self.modified, self.etag.unwrap_or(head.etag));
        let (is_imported, is_replica) = (self.is_import, !self.is_import);
        copy.body.replication =
            Some(Box::new(ObjectReplication { is_replica, is_imported, ..ObjectReplication::default() }));
        Ok(())
    }
}

/// `VERSION MILLISECONDS ETAG`, with a hyphen for a missing ETag. For versions that were imported, their UUID follows,
/// or a hyphen. `import` is the last field if the version is imported now.
impl fmt::Display for Original {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x} {} ", self.version.to_bits(), self.modified.as_millis())?;
        match &self.etag {
            Some(etag) => etag.fmt(f)?,
            None => f.write_str("-")?,
        }
        match self.version.uuid() {
            Some(_) => write!(f, " {}", self.version)?,
            None if self.is_import => f.write_str(" -")?,
            None => {}
        }
        if self.is_import { write!(f, " {IMPORT}") } else { Ok(()) }
    }
}

impl FromStr for Original {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, ParseIdError> {
        let mut fields = text.split(' ');
        let mut next = || fields.next().ok_or(ParseIdError);
        let bits = u128::from_str_radix(next()?, 16).map_err(|_| ParseIdError)?;
        let mut version = VersionId::from_bits(bits);
        if version.uuid().is_some() {
            // The number is a UUID, which has no position in the order.
            return Err(ParseIdError);
        }
        let modified = next()?.parse().map_err(|_| ParseIdError)?;
        let etag = match next()? {
            "-" => None,
            etag => Some(etag.parse().map_err(|_| ParseIdError)?),
        };
        if let Some(id) = fields.next().filter(|id| *id != "-") {
            let uuid = id.parse::<VersionId>()?.uuid().ok_or(ParseIdError)?;
            version = VersionId::imported(version.number(), uuid);
        }
        let is_import = match (fields.next(), fields.next()) {
            (None, None) => false,
            (Some(IMPORT), None) => true,
            _ => return Err(ParseIdError),
        };
        Ok(Self { version, modified: Timestamp::from_millis(modified), etag, is_import })
    }
}

impl ChangeOrigin {
    /// Returns the original if this change copies one of another server.
    pub fn original(&self) -> Option<&Original> {
        match self {
            Self::Request { original, .. } => original.as_deref(),
            Self::Server => None,
        }
    }

    /// Returns whether this deletes an imported version that its source no longer has, and a user has written `current` here instead,
    /// or has changed its tags. Those can exempt it from the lifecycle rule that has deleted it there.
    pub fn is_outdated_import(&self, current: &records::Object) -> bool {
        let is_import = |original: &Original| {
            let replication = current.body.replication.as_ref();
            original.modified == current.head.modified
                && replication.is_some_and(|it| it.is_imported && it.tags_changed <= original.modified)
        };
        self.original().is_some_and(|original| original.is_import && !is_import(original))
    }

    /// Returns whether a change of an object's metadata must be stored. A copied change is also stored if the object has its values
    /// already: its time protects these values from older changes, here and at the sites that this one copies to.
    #[doc(hidden)]
    pub fn changes(&self, old: &records::Object, new: &records::Object) -> bool {
        let is_copy = self.original().is_some_and(|original| !original.is_import);
        (is_copy || old != new) && self.supersedes(old, new)
    }

    /// Returns whether a change of an object's metadata is newer than that of this server. If both are equally old, the same one
    /// wins on both sides. A stricter retention always wins, because the other side does not let the weaker one replace it.
    pub fn supersedes(&self, old: &records::Object, new: &records::Object) -> bool {
        let (Some(original), Self::Request { operation, .. }) = (self.original(), self) else { return true };
        let changed = old.body.replication.as_ref().map_or(Timestamp::default(), |replication| {
            changed_at(&mut replication.as_ref().clone(), *operation).copied().unwrap_or_default()
        });
        let values = |object: &records::Object| {
            let body = &object.body;
            let retention = body.retention.map(|retention| retention.until);
            (body.tags.clone(), retention, body.legal_hold)
        };
        let (before, after) = (old.body.retention, new.body.retention);
        match original.is_import {
            false if before != after && Retention::stricter(before, after) == after => true,
            // A source has no time of the change. It wins until a user changes the metadata here.
            true => original.modified >= changed,
            false => (original.modified, values(new)) > (changed, values(old)),
        }
    }
}

/// Returns the time of the last change of what an operation changes; `None` if that is not copied to other servers.
pub(in crate::store) const fn changed_at(
    replication: &mut ObjectReplication,
    operation: Operation,
) -> Option<&mut Timestamp> {
    match operation {
        Operation::PutObjectTagging | Operation::DeleteObjectTagging => Some(&mut replication.tags_changed),
        Operation::PutObjectRetention => Some(&mut replication.retention_changed),
        Operation::PutObjectLegalHold => Some(&mut replication.legal_hold_changed),
        _ => None,
    }
}

impl ObjectIndex<'_> {
    /// Returns the version if this server has the original already, because a request is repeated. Its content is never replaced,
    /// so a copy cannot change a locked version. Of two null versions, the newer one stays.
    pub(in crate::store) async fn existing_copy<R>(
        self,
        versioned_key: &VersionedKey<'_>,
        original: &Original,
        new: &ObjectHead,
    ) -> Result<Option<records::Object>, UpdateError<R>> {
        let found = self.version(versioned_key.bucket, versioned_key.key, original.version).await?;
        let Some(Object { record, .. }) = found else { return Ok(None) };
        let head = &record.head;
        let etag = original.etag.unwrap_or(new.etag);
        // A null version can be written again with the same content. Only its date is new.
        let is_newer = original.is_import && original.version.is_null() && original.modified > head.modified;
        let is_equal =
            (head.etag, head.size, head.is_delete_marker) == (etag, new.size, new.is_delete_marker);
        if is_equal && !is_newer {
            return Ok(Some(record));
        }
        if !original.version.is_null() {
            return Err(UpdateError::CannotReplicate("another version has the same id"));
        }
        let new = match versioned_key.versioning {
            Versioning::Never => 0,
            _ => original.version.position(),
        };
        let old = head.version.position();
        if (old, head.modified) >= (new, original.modified) {
            return Ok(Some(record));
        }
        match record.body.is_locked(self.store.clock.now(), false) {
            true => Err(UpdateError::CannotReplicate("a locked null version would be replaced")),
            false => Ok(None),
        }
    }

    /// Creates a delete marker that another server has created.
    #[doc(hidden)]
    pub async fn put_replica_marker<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (owner, cause): (&str, &ChangeOrigin),
        original: &Original,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        let plan = async |mut change: KeyChange<'_>, _: &mut ()| {
            let mut marker = PendingObject::without_content(self.new_delete_marker(owner));
            if self.existing_copy(change.key, original, &marker.object.head).await?.is_none() {
                original.stamp(&mut marker.object, change.key.versioning, self.store.clock.now())?;
                change.insert(change.latest().await?, &mut marker, Provenance::Earlier).await?;
            }
            Ok(DeleteOutcome { existed: true, version: Some(original.version), is_delete_marker: true })
        };
        self.request(bucket, key, cause, &mut (), plan).await
    }
}
