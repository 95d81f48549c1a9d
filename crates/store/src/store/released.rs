//! Released types that have an internal counterpart, and the released methods that take them. The server uses none of this.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::base::Identity;
use crate::base::RequestId;
use crate::base::UploadId;
use crate::base::VersionId;
use crate::meta::MetadataStore;
use crate::meta::records;
use crate::meta::records::ContentHeaders;
use crate::meta::records::Encryption;
use crate::meta::records::ObjectHead;
use crate::meta::records::Part;
use crate::meta::records::Upload;
use crate::s3::acl::Grant;
use crate::s3::event::EventType;
use crate::s3::event_match::EventName;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::s3::operation::Operation;
use crate::s3::tagging::Tags;
use crate::store;
use crate::store::AppendOutcome;
use crate::store::Bucket;
use crate::store::CommittedObject;
use crate::store::CompleteOutcome;
use crate::store::Completion;
use crate::store::CopyOutcome;
use crate::store::CurrentRow;
use crate::store::DeleteOutcome;
use crate::store::Error;
use crate::store::JobState;
use crate::store::Machine;
use crate::store::Object;
use crate::store::ObjectIndex;
use crate::store::ObjectRead;
use crate::store::Original;
use crate::store::PrivateFile;
use crate::store::Settings;
use crate::store::Staged;
use crate::store::Store;
use crate::store::UpdateError;
use crate::store::UploadTable;
use crate::store::has_event_rules;
use crate::sys::disk::Disk;
use crate::volume::Volume;
use crate::volume::released::Roster;

/// Origin of a change of an object.
#[derive(Debug, Clone, Default)]
pub enum ChangeOrigin {
    /// The server itself, for example a lifecycle rule or the delivery of a report.
    #[default]
    Server,
    /// A client's request.
    Request {
        /// S3 operation of the request.
        operation: Operation,
        /// Identity of the client.
        identity: Identity,
        /// IP address of the client.
        address: Option<IpAddr>,
        /// Id of the request.
        id: RequestId,
        /// The original, if the request copies a version of another server.
        original: Option<Box<Original>>,
    },
}

impl ChangeOrigin {
    fn internal(&self) -> store::ChangeOrigin {
        match self.clone() {
            Self::Server => store::ChangeOrigin::Server,
            Self::Request { operation, identity, address, id, original } => {
                store::ChangeOrigin::Request { operation, identity, address, id, original, user_agent: None }
            }
        }
    }

    /// Returns the original if this change copies one of another server.
    pub fn original(&self) -> Option<&Original> {
        match self {
            Self::Request { original, .. } => original.as_deref(),
            Self::Server => None,
        }
    }

    /// Returns whether this deletes an imported version that its source no longer has, and a user has written `current` here instead.
    pub fn is_outdated_import(&self, current: &records::Object) -> bool {
        self.internal().is_outdated_import(current)
    }

    /// Returns whether a change of an object's metadata is newer than that of this server.
    pub fn supersedes(&self, old: &records::Object, new: &records::Object) -> bool {
        self.internal().supersedes(old, new)
    }
}

/// Metadata of a new object.
#[derive(Debug, Clone, Default)]
pub struct NewObject {
    /// `Content-Type` and the other content headers.
    pub headers: ContentHeaders,
    /// `x-amz-meta-…` headers: names without the prefix, in the order in which they were sent.
    pub user_metadata: Vec<(String, String)>,
    /// `x-amz-storage-class`.
    pub storage_class: String,
    /// Canonical id of the owner.
    pub owner: String,
    /// Access control list. Without one, only the owner has access, which is full control.
    pub acl: Option<Vec<Grant>>,
    /// `x-amz-tagging`.
    pub tags: Tags,
    /// Object lock retention.
    pub retention: Option<Retention>,
    /// Object lock legal hold.
    pub legal_hold: Option<bool>,
    /// Encryption of the content.
    pub encryption: Option<Box<Encryption>>,
    /// The request that writes the object, for event notifications.
    pub cause: ChangeOrigin,
    /// Current object of the key, if the request has read it. The commit finds out whether it is outdated.
    pub known_current: CurrentRow,
}

impl NewObject {
    fn internal(self) -> store::NewObject {
        store::NewObject {
            headers: self.headers,
            user_metadata: self.user_metadata,
            storage_class: self.storage_class,
            owner: self.owner,
            acl: self.acl,
            tags: self.tags,
            retention: self.retention,
            legal_hold: self.legal_hold,
            encryption: self.encryption,
            cause: self.cause.internal(),
            known_current: self.known_current,
        }
    }
}

/// Input of [`ObjectIndex::rename`].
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

impl ObjectIndex<'_> {
    /// Makes `staged` the current object of `key`. `check` gets the current object and can refuse.
    pub fn put<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        new: NewObject,
        staged: Staged,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> impl Future<Output = Result<CommittedObject, UpdateError<R>>> {
        self.put_object(bucket, key, new.internal(), staged, check)
    }

    /// Makes the content of `source` the current object of `key` as well.
    pub async fn copy<R>(
        self,
        source: &Object,
        bucket: &Bucket,
        key: &ObjectKey,
        new: NewObject,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<CopyOutcome, UpdateError<R>> {
        self.copy_object(source, bucket, key, new.internal(), check).await
    }

    /// Appends `staged` to the object of a key, which must have the given length.
    pub async fn append<R>(
        self,
        bucket: &Bucket,
        end: (&ObjectKey, u64),
        new: NewObject,
        staged: Staged,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<AppendOutcome, UpdateError<R>> {
        self.append_object(bucket, end, new.internal(), staged, |current| {
            check(current.map(|object| &object.head))
        })
        .await
    }

    /// Gives an object another key, in one commit.
    pub async fn rename<R>(
        self,
        input: RenameInput<'_>,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<CopyOutcome, UpdateError<R>> {
        let RenameInput { bucket, from, source, to, retention, owner, cause } = input;
        let cause = &cause.internal();
        self.rename_object(store::RenameInput { bucket, from, source, to, retention, owner, cause }, check)
            .await
    }

    /// Replaces the metadata of a version. Returns `false` if the version has changed since it was read.
    pub async fn update(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        updated: &Object,
        cause: &ChangeOrigin,
    ) -> Result<bool, UpdateError<Infallible>> {
        self.update_object(bucket, key, updated, &cause.internal()).await
    }

    /// Deletes the current object of a key, or hides it by a delete marker if the bucket has versioning.
    pub async fn delete<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (owner, cause): (&str, &ChangeOrigin),
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.delete_object(bucket, key, (owner, &cause.internal()), check).await
    }

    /// Deletes a version permanently.
    pub async fn delete_version<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        id: VersionId,
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.delete_object_version(bucket, key, id, &cause.internal(), check).await
    }

    /// Deletes a version permanently, unless it is the latest.
    pub async fn delete_noncurrent<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        id: VersionId,
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.delete_noncurrent_version(bucket, key, id, &cause.internal(), check).await
    }

    /// Stores the copy of a delete marker of another server.
    pub async fn put_replicated_marker<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (owner, cause): (&str, &ChangeOrigin),
        original: &Original,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.put_replica_marker(bucket, key, (owner, &cause.internal()), original).await
    }
}

impl UploadTable<'_> {
    /// Makes the parts that `plan` chooses the current object of the key, and ends the upload.
    pub async fn complete<R>(
        self,
        bucket: &Bucket,
        upload: (&ObjectKey, &UploadId),
        cause: &ChangeOrigin,
        plan: impl Fn(&Upload, &[Part]) -> Result<Completion, R>,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<CompleteOutcome, UpdateError<R>> {
        self.complete_upload(bucket, upload, &cause.internal(), plan, check).await
    }
}

impl JobState<'_> {
    /// Records that a client has read an object, if a notification rule asks for it.
    pub fn note_read(
        self,
        (bucket, key): (&records::Bucket, &str),
        is_head: bool,
        cause: impl FnOnce() -> ChangeOrigin,
        object: &records::Object,
    ) -> Result<(), Error> {
        if !has_event_rules(bucket)? {
            return Ok(());
        }
        let name = EventName::Typed(if is_head { EventType::Head } else { EventType::Get });
        let read = ObjectRead { name, range: None, length: None };
        self.note_object_read((bucket, key), &read, &cause().internal(), object)
    }
}

/// Volumes of the deployment as the start of the server found them.
pub struct DiscoveredVolumes {
    /// Roster of the deployment.
    pub roster: Roster,
    /// Volumes whose disks are present. They are open and locked.
    pub present: Vec<Arc<Volume>>,
    /// File system of the volumes.
    pub disk: Arc<dyn Disk>,
    /// `true` if the operator chose the number of copies. Otherwise it follows the number of volumes.
    pub is_fixed: bool,
    /// Time after which the copies of an absent or failed volume are made again on other volumes.
    pub out_after: Duration,
    /// File in the root directory of every voting volume. Only the user of the server can read it.
    pub private_file: Option<PrivateFile>,
}

/// Creates a deployment of volumes that are all present. The first ones with metadata vote.
impl From<Vec<Arc<Volume>>> for DiscoveredVolumes {
    fn from(present: Vec<Arc<Volume>>) -> Self {
        let store::DiscoveredVolumes { roster, present, disk, is_fixed, out_after, private_file } =
            present.into();
        Self { roster: roster.into(), present, disk, is_fixed, out_after, private_file }
    }
}

impl Store {
    /// Joins metadata and volumes, which are open already and belong to the same deployment. Volumes of the
    /// deployment that are absent now can join later.
    pub fn new(
        meta: Arc<MetadataStore>,
        volumes: impl Into<DiscoveredVolumes>,
        machine: Machine,
        settings: Settings,
    ) -> Result<Self, Error> {
        let DiscoveredVolumes { roster, present, disk, is_fixed, out_after, private_file } = volumes.into();
        let roster = roster.with_labels_in(disk.as_ref(), present.iter().map(|volume| volume.root()));
        let volumes = store::DiscoveredVolumes { roster, present, disk, is_fixed, out_after, private_file };
        Self::on_volumes(meta, volumes, machine, settings)
    }
}
