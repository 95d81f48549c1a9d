//! Operations on objects, in one file each, and their common types: references to objects, metadata of
//! existing and new objects.

pub mod acl;
pub mod append;
pub mod attributes;
pub mod copy;
pub(in crate::ops) mod copy_not_arrived;
pub(in crate::ops) mod copy_plan;
pub mod delete;
pub mod delete_many;
pub mod encryption;
pub mod get;
pub mod head;
pub mod list;
mod list_not_arrived;
pub mod list_v2;
pub mod list_versions;
pub mod listed_metadata;
mod not_arrived;
pub mod object_lock;
pub mod put;
pub(in crate::ops) mod readable;
pub mod rename;
pub mod restore;
#[cfg(feature = "select")]
pub mod select;
pub mod tagging;
mod veeam;
pub mod zip;

use std::sync::Arc;

use crate::base::Timestamp;
use crate::base::VersionId;
use crate::iam::share_link::counted_at;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::required_permissions;
use crate::ops::encryption::EncryptionInfo;
use crate::policy::RequiredPermission;
use crate::s3::acl::RequestedAcl;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::condition::Conditions;
use crate::s3::condition::WriteConditions;
use crate::s3::date;
use crate::s3::encryption::EncryptionRequest;
use crate::s3::error_code::ErrorCode;
use crate::s3::etag::ETag;
use crate::s3::lifecycle::VersionInfo;
use crate::s3::lifecycle::VersionState;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::s3::operation::Operation;
use crate::s3::tagging::Tags;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::NewObject;
use crate::store::Object;
use crate::store::authors::client_metadata;
use crate::store::receipts::is_cold;
use crate::store::records;
use crate::store::records::BlobOwner;
use crate::store::records::BucketLifecycle;
use crate::store::records::ObjectHead;

pub use crate::store::records::ContentHeaders;
pub use crate::store::records::Restoration;

/// Maximum size of an object: 5 TiB (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/qfacts.html>).
pub const OBJECT_BYTES_MAX: u64 = 5 << 40;

/// Maximum size of a request body, and so of a part: 5 GiB.
pub const BODY_BYTES_MAX: u64 = 5 << 30;

/// Attempts to change the metadata of an object that other requests change at the same time.
const UPDATE_ATTEMPTS_MAX: usize = 64;

/// Metadata and settings that a request gives a new object.
#[derive(Debug, Clone, Default)]
pub struct NewObjectAttributes {
    /// Content headers, such as `Content-Type`.
    pub headers: ContentHeaders,
    /// `x-amz-meta-…`: names in lower case without the prefix, in the order of the request.
    pub user_metadata: Vec<(String, String)>,
    /// `x-amz-storage-class`; `None` for `STANDARD`.
    pub storage_class: Option<String>,
    /// `x-amz-acl` or `x-amz-grant-…`.
    pub acl: Option<RequestedAcl>,
    /// `x-amz-tagging`.
    pub tags: Tags,
    /// `x-amz-object-lock-mode` and `x-amz-object-lock-retain-until-date`.
    pub retention: Option<Retention>,
    /// `x-amz-object-lock-legal-hold`.
    pub legal_hold: Option<bool>,
    /// `x-amz-server-side-encryption…`.
    pub encryption: EncryptionRequest,
}

/// Bucket, key and version of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectRef {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Key of the object.
    pub key: ObjectKey,
    /// `versionId`; `None` for the latest version.
    pub version: Option<VersionId>,
}

impl ObjectRef {
    /// Returns the permission that an operation needs for this object or version.
    fn permission(&self, operation: Operation) -> RequiredPermission<'_> {
        let action = required_permissions::action(operation, self.version.is_some());
        RequiredPermission::new(action, Some(&self.bucket), Some(&self.key)).of_version(self.version)
    }
}

/// Metadata of an object, as replies show it.
#[derive(Debug, Clone)]
pub struct ObjectInfo {
    /// Length in bytes.
    pub size: u64,
    /// Entity tag.
    pub etag: ETag,
    /// Time at which the object was written.
    pub modified: Timestamp,
    /// Content headers, such as `Content-Type`.
    pub headers: ContentHeaders,
    /// `x-amz-meta-…`: names without the prefix.
    pub user_metadata: Vec<(String, String)>,
    /// Storage class; `None` for `STANDARD`.
    pub storage_class: Option<String>,
    /// Checksum.
    pub checksum: Option<ObjectChecksum>,
    /// Number of parts of a multipart object.
    pub parts_count: Option<usize>,
    /// Number of tags; 0 if the caller is not allowed to read them.
    pub tags_count: usize,
    /// Version id; `None` if the bucket was never versioned.
    pub version: Option<VersionId>,
    /// Retention; `None` if the caller is not allowed to read it.
    pub retention: Option<Retention>,
    /// Legal hold; `None` if the caller is not allowed to read it.
    pub legal_hold: Option<bool>,
    /// Date on which a lifecycle rule will delete the object, if there is one.
    pub expiration: Option<Expiration>,
    /// Encryption headers of the reply.
    pub encryption: Option<EncryptionInfo>,
    /// State of the restoration of an archived object.
    pub restoration: Option<Restoration>,
    /// `x-amz-replication-status`.
    pub replication: Option<&'static str>,
}

/// Deletion of an object, or of an unfinished upload, by a lifecycle rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expiration {
    /// Time from which the object or upload is deleted.
    pub at: Timestamp,
    /// Id of the lifecycle rule.
    pub rule: String,
}

impl ObjectInfo {
    /// Returns the metadata of an object without optional properties.
    const fn new(size: u64, etag: ETag, modified: Timestamp, headers: ContentHeaders) -> Self {
        Self {
            size,
            etag,
            modified,
            headers,
            user_metadata: Vec::new(),
            storage_class: None,
            checksum: None,
            parts_count: None,
            tags_count: 0,
            version: None,
            retention: None,
            legal_hold: None,
            expiration: None,
            encryption: None,
            restoration: None,
            replication: None,
        }
    }

    fn of(bucket: &Bucket, object: &records::Object) -> Result<Self, Error> {
        let (head, body) = (&object.head, &object.body);
        Ok(Self {
            user_metadata: client_metadata(&body.user_metadata).cloned().collect(),
            storage_class: (!head.storage_class.is_empty()).then(|| head.storage_class.clone()),
            checksum: body.checksum.clone(),
            parts_count: body.layout.parts_count(),
            version: public_version(bucket, head.version)?,
            restoration: body.archived.as_ref().and_then(|archived| archived.restoration),
            replication: body.replication.as_ref().and_then(|replication| replication.status()),
            ..Self::new(head.size, head.etag, head.modified, body.headers.clone())
        })
    }
}

/// Returns the error for an operation that archived objects do not support.
fn archived_error(action: &str) -> Error {
    let message = format!("An archived object cannot be {action}. Copy it to another storage class first.");
    Error::with(ErrorCode::InvalidObjectState, message)
}

/// Returns the version id for a reply; `None` if the bucket was never versioned.
pub(super) fn public_version(bucket: &Bucket, version: VersionId) -> Result<Option<VersionId>, Error> {
    let versioning = bucket.record.versioning().map_err(crate::store::Error::from)?;
    Ok((versioning != Versioning::Never).then_some(version))
}

/// Storage classes that clients can use. They are stored and returned. Objects of some classes are moved to
/// the archive, but all objects can be read immediately.
const STORAGE_CLASSES: [&str; 8] = [
    "STANDARD",
    "REDUCED_REDUNDANCY",
    "STANDARD_IA",
    "ONEZONE_IA",
    "INTELLIGENT_TIERING",
    "GLACIER",
    "GLACIER_IR",
    "DEEP_ARCHIVE",
];

/// Returns the storage class as rows contain it: empty for `STANDARD`.
fn storage_class(requested: Option<&str>) -> Result<String, Error> {
    match requested {
        None | Some("STANDARD") => Ok(String::new()),
        Some(class) if STORAGE_CLASSES.contains(&class) => Ok(class.to_owned()),
        Some(class) => {
            Err(Error::new(ErrorCode::InvalidStorageClass).element("StorageClassRequested", class))
        }
    }
}

impl OperationContext<'_> {
    /// Checks the attributes of a new object and converts them for the store.
    pub(super) async fn new_object(
        &self,
        bucket: &Arc<Bucket>,
        attributes: NewObjectAttributes,
    ) -> Result<NewObject, Error> {
        let access_control = self.service.access_control(bucket).await?;
        let (owner, acl) = self.new_object_acl(&access_control, attributes.acl.as_ref()).await?;
        let retention = self.new_object_retention(bucket, attributes.retention, attributes.legal_hold)?;
        if retention.is_none() && self.original.is_some() {
            Box::pin(self.authorize_without_default_retention(bucket)).await?;
        }
        Ok(NewObject {
            storage_class: storage_class(attributes.storage_class.as_deref())?,
            headers: attributes.headers,
            user_metadata: attributes.user_metadata,
            owner,
            acl,
            tags: attributes.tags,
            retention,
            legal_hold: attributes.legal_hold,
            encryption: None,
            cause: self.cause(),
            known_current: self.buckets.borrow().current.clone(),
        })
    }

    /// Returns the metadata for GetObject and HeadObject. Tags, retention and legal hold are included only if
    /// the caller has the permission to read them.
    async fn object_info(
        &self,
        name: &ObjectRef,
        bucket: &Bucket,
        object: &records::Object,
    ) -> Result<Box<ObjectInfo>, Error> {
        let mut info = Box::new(ObjectInfo::of(bucket, object)?);
        let body = &object.body;
        if is_cold(&object.head) {
            info.restoration = Box::pin(self.restoration(bucket, &name.key, object)).await?;
        }
        if name.version.is_none() {
            let head = &object.head;
            info.expiration = self.expiration(bucket, &name.key, (head.size, head.modified), &body.tags)?;
        }
        if !body.tags.is_empty() && self.has_permission(Operation::GetObjectTagging, name).await? {
            info.tags_count = body.tags.len();
        }
        if body.retention.is_some() && self.has_permission(Operation::GetObjectRetention, name).await? {
            info.retention = body.retention;
        }
        if body.legal_hold.is_some() && self.has_permission(Operation::GetObjectLegalHold, name).await? {
            info.legal_hold = body.legal_hold;
        }
        Ok(info)
    }

    /// Returns when a lifecycle rule will delete a current object.
    pub(super) fn expiration(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        (size, modified): (u64, Timestamp),
        tags: &[(String, String)],
    ) -> Result<Option<Expiration>, Error> {
        let lifecycle = bucket.record.shared::<BucketLifecycle>().map_err(crate::store::Error::from)?;
        let Some(lifecycle) = lifecycle else { return Ok(None) };
        let version = VersionInfo { key: key.as_str(), size, tags, modified, storage_class: "" };
        let expiration = lifecycle.0.expiration(&version, VersionState::Current, self.store().calendar());
        Ok(expiration.map(|due| Expiration { at: due.at, rule: due.rule.to_owned() }))
    }

    /// Returns when a lifecycle rule will abort an upload.
    pub(super) fn abortion(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        initiated: Timestamp,
    ) -> Result<Option<Expiration>, Error> {
        let lifecycle = bucket.record.shared::<BucketLifecycle>().map_err(crate::store::Error::from)?;
        let Some(lifecycle) = lifecycle else { return Ok(None) };
        let abortion = lifecycle.0.abortion(key.as_str(), initiated, self.store().calendar());
        Ok(abortion.map(|(at, rule)| Expiration { at, rule: rule.to_owned() }))
    }

    /// Returns whether the caller is also allowed to run this operation on an object.
    async fn has_permission(&self, operation: Operation, name: &ObjectRef) -> Result<bool, Error> {
        let permission = name.permission(operation);
        let Some(version) = name.version else { return self.is_allowed(&permission).await };
        let buckets = self.buckets.borrow().clone();
        self.authorizer(&buckets).is_allowed_for_version(&permission, &version.to_string()).await
    }

    /// Returns the metadata that the part files of an object contain.
    pub(super) fn blob_owner(&self, bucket: &Bucket, key: &ObjectKey, new: &NewObject) -> BlobOwner {
        BlobOwner {
            bucket: bucket.record.id,
            bucket_name: bucket.record.name.clone(),
            key: key.as_str().to_owned(),
            part: None,
            begun: self.service.clock.now(),
            owner: new.owner.clone(),
            headers: new.headers.clone(),
            user_metadata: new.user_metadata.clone(),
            storage_class: new.storage_class.clone(),
            checksum: None,
            encryption: new.encryption.clone(),
        }
    }

    /// Returns the object, or `NoSuchBucket`, `NoSuchKey` or `NoSuchVersion`. A delete marker is
    /// `MethodNotAllowed`.
    pub(super) async fn object(&self, name: &ObjectRef) -> Result<(Arc<Bucket>, Object), Error> {
        loop {
            let row = self.bucket(&name.bucket).await?;
            let known = match name.version {
                None => self.buckets.borrow().current.take(self.store(), row.record.id, &name.key),
                Some(_) => None,
            };
            let found = match known {
                Some(object) => object,
                None => self.service.find_object(row.record.id, &name.key, name.version).await?,
            };
            let Some(object) = found else {
                return Err(Box::pin(self.no_such_object(&row, name)).await?);
            };
            let place = (row.record.id, &name.key, name.version);
            let authorized = self.buckets.borrow().authorized_revision(place);
            if !self.recheck_authorization(object.revision, authorized).await? {
                continue;
            }
            let head = &object.record.head;
            if self.authorized.caller().and_then(counted_at).is_some_and(|counted| counted < head.modified) {
                return Err(Error::with(
                    ErrorCode::AccessDenied,
                    "The file was changed after this download had begun.",
                ));
            }
            if head.is_delete_marker {
                return Err(Error::new(ErrorCode::MethodNotAllowed)
                    .element("ResourceType", "DeleteMarker")
                    .header("allow", "DELETE")
                    .header("last-modified", date::http(head.modified))
                    .header("x-amz-delete-marker", "true")
                    .header("x-amz-version-id", head.version.to_string()));
            }
            return Ok((row, object));
        }
    }

    /// Changes the metadata of an object; its content stays. If another request changes the object at the
    /// same time, `change` runs again with the new row. Returns the version id, unless the bucket was never
    /// versioned.
    pub(super) async fn update_metadata(
        &self,
        name: &ObjectRef,
        change: impl AsyncFn(&Arc<Bucket>, &mut Object) -> Result<(), Error>,
    ) -> Result<Option<VersionId>, Error> {
        for _ in 0..UPDATE_ATTEMPTS_MAX {
            let (bucket, object) = self.object(name).await?;
            self.check_version_header(object.record.head.version)?;
            let mut updated = object.clone();
            change(&bucket, &mut updated).await?;
            let cause = self.cause();
            let is_needed = |old: &crate::store::records::Object| cause.changes(old, &updated.record);
            if self.store().objects().update_if(&bucket, &name.key, &updated, &cause, is_needed).await? {
                return public_version(&bucket, object.record.head.version);
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Returns the source object of a copy, which must not be a delete marker.
    pub(super) async fn source(&self, name: &ObjectRef) -> Result<(Arc<Bucket>, Object), Error> {
        let is_marker = |error: &Error| error.code == ErrorCode::MethodNotAllowed;
        let message =
            "The source of a copy request may not specifically refer to a delete marker by version id.";
        let to_copy_error =
            |error| if is_marker(&error) { Error::with(ErrorCode::InvalidRequest, message) } else { error };
        let (bucket, object) = self.object(name).await.map_err(to_copy_error)?;
        self.check_restored(&bucket, &name.key, &object.record).await?;
        Ok((bucket, object))
    }

    /// Refuses a request whose `x-amz-version-id` names another version than it uses. An equal id is harmless: clients send
    /// the headers of a HEAD back.
    fn check_version_header(&self, used: VersionId) -> Result<(), Error> {
        let named = self.context.request.header("x-amz-version-id").filter(|id| !id.is_empty());
        let message =
            "x-amz-version-id is a header of replies. Name a version with ?versionId= after its key.";
        match named.is_none_or(|id| id == used.to_string()) {
            true => Ok(()),
            false => Err(Error::with(ErrorCode::InvalidRequest, message)),
        }
    }

    /// Checks the conditions on the source of a copy or rename.
    pub(super) fn check_source_conditions(
        &self,
        conditions: &Conditions,
        source: &ObjectHead,
    ) -> Result<(), Error> {
        self.check_version_header(source.version)?;
        conditions
            .at(|| self.service.clock.now())
            .copy_source(&source.etag, source.modified)
            .map_err(Error::precondition)
    }

    /// Returns the error for an object that does not exist. Its headers contain the delete marker, if there
    /// is one.
    async fn no_such_object(&self, bucket: &Bucket, name: &ObjectRef) -> Result<Error, Error> {
        self.look_elsewhere(bucket, name).await?;
        if self.reveals_absence {
            return Ok(Error::no_such_key(name.key.as_str()));
        }
        let buckets = self.buckets.borrow().clone();
        let error = self.authorizer(&buckets).no_such_object(&name.bucket, &name.key, name.version).await?;
        if error.code != ErrorCode::NoSuchKey {
            return Ok(error);
        }
        let marker = match public_version(bucket, VersionId::NULL)? {
            Some(_) => self.store().objects().delete_marker(bucket.record.id, &name.key).await?,
            None => None,
        };
        Ok(match marker {
            Some(marker) => error
                .header("x-amz-delete-marker", "true")
                .header("x-amz-version-id", marker.record.head.version.to_string()),
            None => error.header("x-amz-delete-marker", "false"),
        })
    }

    /// Refuses a conditional write that cannot succeed, before its body is read. The commit checks the
    /// conditions again.
    async fn check_conditions_early(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        conditions: &WriteConditions,
        elsewhere: Option<&ETag>,
    ) -> Result<(), Error> {
        if conditions.is_empty() {
            return Ok(());
        }
        let current = self.store().objects().get(bucket.record.id, key).await?;
        let current = current.as_ref().map(|current| &current.record.head);
        check_write_conditions(conditions, key, current, elsewhere)
    }
}

/// Checks the conditions of a write against the current object. `elsewhere` is the ETag of the object that counts if there is none
/// here, because it has not arrived from the old server yet.
pub(super) fn check_write_conditions(
    conditions: &WriteConditions,
    key: &ObjectKey,
    current: Option<&ObjectHead>,
    elsewhere: Option<&ETag>,
) -> Result<(), Error> {
    let to_error = |condition| Error::write_refusal(condition, key.as_str());
    conditions.write(current.map(|head| &head.etag).or(elsewhere)).map_err(to_error)
}
