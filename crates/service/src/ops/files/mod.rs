//! The file layer: buckets as files and folders, for people. A folder is a prefix, and an empty folder is its marker `name/`.
//!
//! Invariants:
//! - Each call asks the policy engine for the permissions of the S3 operations that would do the same.
//! - A change of many files is checked completely before the first file changes, and is finished after a crash.
//! - Folders are never merged, and a file is only replaced if the caller has named it.

mod authors;
pub mod change;
mod details;
pub mod drive;
mod earlier_version;
mod links;
pub mod list;
pub mod names;
mod net_disk;
mod notices;
mod photos;
pub(crate) mod places;
mod restore_guard;
pub mod search;
pub(crate) mod shares;
mod task_sender;
mod teams;
pub mod thumbnail;
mod thumbnail_queue;
pub mod trash;

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use super::Error;
use super::OperationContext;
use super::OperationRequest;
use super::RequestBuckets;
use super::RequestContext;
use super::Service;
use super::authorization::Authorizer;
use super::authorization::RequestedChange;
use super::bucket::configured;
use super::bucket::request_payment::check_requester_pays;
use super::object::NewObjectAttributes;
use super::object::put;
use crate::base::BucketId;
use crate::base::Caller;
use crate::base::Timestamp;
use crate::ops::authorization::inherited::Inheritance;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::condition::WriteConditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::s3::operation::Operation;
use crate::store::Bucket;
use crate::store::ObjectReader;
use crate::store::Store;
use crate::store::authors::IMPLIED_MARKER;
use crate::store::budget::BudgetLimits;
use crate::store::budget::BudgetUnits;
use crate::store::file_tasks::TaskSender;
use crate::store::records;
use crate::store::records::BucketFiles;

/// Limits of the calls that run at the same time. Each can read a whole bucket.
pub(super) const CALLS: BudgetLimits = BudgetLimits {
    total: 64,
    share: 4,
    requests: 1024,
    wait: Duration::from_secs(15),
    refusal: "Too many calls about files are running. Try again.",
};

/// One call of the file layer.
pub struct FileLayer<'a> {
    service: &'a Service,
    context: &'a RequestContext<'a>,
    caller: &'a Caller,
    /// `None` for the transfers of a drive, which last as long as their clients want.
    _turn: Option<BudgetUnits>,
}

/// A bucket that a call names.
struct OpenBucket {
    name: BucketName,
    row: Arc<Bucket>,
    buckets: RequestBuckets,
    files: BucketFiles,
}

/// An operation of S3 whose permission a call needs.
#[derive(Clone, Copy)]
enum FileAccess<'a> {
    /// Lists one folder.
    List(&'a str),
    /// Lists a folder with its subfolders.
    ListAll(&'a str),
    /// An operation on the object with this key.
    Object(Operation, &'a str),
    /// An operation on the copy that gets this key. Policies see its source and its tags, as they do for CopyObject.
    Copy(Operation, &'a str, CopyOrigin<'a>),
    /// Writes an existing version, with all its attributes, to this key.
    Place(&'a str, &'a records::Object),
}

impl<'a> FileAccess<'a> {
    /// Returns the version whose attributes a write keeps.
    const fn inheritance(self) -> Option<(&'a records::Object, Inheritance)> {
        match self {
            Self::Copy(Operation::PutObject, _, source) => Some((source.object, Inheritance::Storage)),
            Self::Place(_, source) => Some((source, Inheritance::All)),
            _ => None,
        }
    }
}

/// The object that a copy is made of.
#[derive(Clone, Copy)]
struct CopyOrigin<'a> {
    /// The value of `x-amz-copy-source`.
    header: &'a str,
    object: &'a records::Object,
}

/// The values that policies see: those of a plain S3 request. Other headers of the call have no effect, so they must not count.
struct AccessValues<'a> {
    request: &'a dyn RequestValues,
    access: FileAccess<'a>,
}

impl RequestValues for AccessValues<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        match (name, self.access) {
            ("x-amz-copy-source", FileAccess::Copy(_, _, source)) => Some(source.header.into()),
            ("user-agent" | "referer" | "expect", _) => self.request.header(name),
            _ => None,
        }
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        match (name, self.access) {
            ("prefix", FileAccess::List(folder) | FileAccess::ListAll(folder)) => Some(folder),
            ("delimiter", FileAccess::List(_)) => Some("/"),
            _ => None,
        }
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.request.endpoint()
    }
}

impl Service {
    /// Begins a call of the file layer.
    #[doc(hidden)]
    pub async fn files<'a>(&'a self, context: &'a RequestContext<'a>) -> Result<FileLayer<'a>, Error> {
        let caller = context.identity.caller().ok_or_else(|| Error::new(ErrorCode::AccessDenied))?;
        let turn = self.file_calls.reserve(&context.budget_holder(), 1).await?;
        Ok(FileLayer { service: self, context, caller, _turn: Some(turn) })
    }

    /// Reads a bucket for the file layer, or returns `None` if it does not exist.
    async fn find_for_files(&self, name: &str) -> Result<Option<OpenBucket>, Error> {
        let Ok(name) = BucketName::new(name) else { return Ok(None) };
        let buckets = self.request_buckets(Some(&name)).await?;
        let Some(row) = buckets.target().cloned() else { return Ok(None) };
        let files = configured::<BucketFiles>(&row.record)?.unwrap_or_default();
        Ok(Some(OpenBucket { name, row, buckets, files }))
    }
}

fn object_key(key: &str) -> Result<ObjectKey, Error> {
    ObjectKey::new(key).map_err(|_| {
        if key.is_empty() { invalid("A name is missing.") } else { Error::new(ErrorCode::KeyTooLongError) }
    })
}

fn invalid(message: &'static str) -> Error {
    Error::with(ErrorCode::InvalidRequest, message)
}

fn check_folder(folder: &str) -> Result<(), Error> {
    match folder {
        "" => Ok(()),
        _ if folder.ends_with('/') => object_key(folder).map(drop),
        _ => Err(invalid("The key of a folder ends with a slash.")),
    }
}

impl OpenBucket {
    fn id(&self) -> BucketId {
        self.row.record.id
    }

    /// Returns the retention that a file gets if it is written at this time.
    fn default_retention(&self, now: Timestamp) -> Result<Option<Retention>, Error> {
        let lock = configured::<records::BucketObjectLock>(&self.row.record)?;
        Ok(lock.and_then(|lock| lock.0.default).map(|default| default.from(now)))
    }
}

impl FileLayer<'_> {
    fn store(&self) -> &Store {
        &self.service.store
    }

    /// Returns the caller as events and authors name it.
    fn sender(&self) -> TaskSender {
        TaskSender {
            identity: self.context.identity.clone(),
            address: self.context.source_ip,
            request: self.context.request_id,
        }
    }

    /// Reads a bucket, or returns `None` if it does not exist. This needs no permission.
    async fn find(&self, name: &str) -> Result<Option<OpenBucket>, Error> {
        self.service.find_for_files(name).await
    }

    async fn open(&self, name: &str) -> Result<OpenBucket, Error> {
        let bucket = self.find(name).await?.ok_or_else(|| Error::no_such_bucket(name))?;
        check_requester_pays(self.context.identity, &bucket.row, false)?;
        Ok(bucket)
    }

    /// Requires a permission. A denial is written to the audit log.
    async fn require(&self, bucket: &OpenBucket, access: FileAccess<'_>) -> Result<(), Error> {
        self.decide(bucket, access, true).await.map(drop)
    }

    async fn allows(&self, bucket: &OpenBucket, access: FileAccess<'_>) -> Result<bool, Error> {
        self.decide(bucket, access, false).await
    }

    /// Returns whether a view of `top` and all below it may name a key: the caller may read the key, and list the folder that shows
    /// it. A view of one file needs no listing, because the recipient of a shared file has none.
    async fn may_know(&self, bucket: &OpenBucket, top: &str, key: &str) -> Result<bool, Error> {
        Ok(self.allows(bucket, FileAccess::Object(Operation::GetObject, key)).await?
            && (key == top && !key.ends_with('/')
                || self.allows(bucket, FileAccess::List(names::listed_by(key))).await?))
    }

    async fn decide(
        &self,
        bucket: &OpenBucket,
        access: FileAccess<'_>,
        is_required: bool,
    ) -> Result<bool, Error> {
        // Thousands of decisions would hold the worker, because none of them waits for anything.
        tokio::task::coop::consume_budget().await;
        let (operation, key) = match access {
            FileAccess::List(_) | FileAccess::ListAll(_) => (Operation::ListObjectsV2, None),
            FileAccess::Object(operation, key) | FileAccess::Copy(operation, key, _) => {
                (operation, Some(object_key(key)?))
            }
            FileAccess::Place(key, _) => (Operation::PutObject, Some(object_key(key)?)),
        };
        let values = AccessValues { request: self.context.request, access };
        let context = RequestContext { request: &values, operation: operation.name(), ..*self.context };
        let authorizer = Authorizer { service: self.service, context: &context, buckets: &bucket.buckets };
        if let (Some(key), Some((source, inheritance))) = (&key, access.inheritance()) {
            return Box::pin(authorizer.require_inherited(&bucket.name, key, source, inheritance))
                .await
                .map(|()| true);
        }
        let permission = RequiredPermission::new(operation.action(), Some(&bucket.name), key.as_ref());
        let is_new = matches!(operation, Operation::PutObject | Operation::PutObjectTagging);
        let tags =
            if let FileAccess::Copy(_, _, source) = access { &source.object.body.tags[..] } else { &[] };
        match is_required {
            true => authorizer
                .require(&[permission], RequestedChange { is_new, tags, ..RequestedChange::default() })
                .await
                .map(|_| true),
            false => authorizer.is_allowed(&permission).await,
        }
    }

    /// Returns whether a file exists, or a folder has a marker or a file.
    async fn exists(&self, bucket: &OpenBucket, path: &str) -> Result<bool, Error> {
        let first = self.store().current_objects((bucket.id(), path), None, 1).await?;
        Ok(first.iter().any(|(key, _)| path.ends_with('/') || key == path))
    }

    /// Gives a folder of a home or team folder its marker, if the caller may write one. The folder then stays without files,
    /// and its links end when it is deleted through S3.
    async fn keep_folder(&self, bucket: &OpenBucket, folder: &str) -> Result<(), Error> {
        if bucket.files.is_net_disk { self.mark_folder(bucket, folder).await } else { Ok(()) }
    }

    /// The same in any bucket.
    async fn mark_folder(&self, bucket: &OpenBucket, folder: &str) -> Result<(), Error> {
        let access = FileAccess::Object(Operation::PutObject, folder);
        if !folder.ends_with('/') || !self.allows(bucket, access).await? {
            return Ok(());
        }
        let first = self.store().current_objects((bucket.id(), folder), None, 1).await?;
        if first.iter().all(|(key, _)| key == folder) {
            return Ok(());
        }
        let user_metadata =
            Vec::from_iter(bucket.files.is_net_disk.then(|| (IMPLIED_MARKER.to_owned(), String::new())));
        let input = put::Input {
            bucket: bucket.name.clone(),
            key: object_key(folder)?,
            attributes: NewObjectAttributes { user_metadata, ..NewObjectAttributes::default() },
            conditions: WriteConditions { if_match: None, if_none_match: Some("*".to_owned()) },
            algorithm: None,
        };
        let put = self.operate(bucket, Operation::PutObject, folder, async |call| {
            Ok(put::run(call, input, &mut ObjectReader::from_bytes(bytes::Bytes::new())).await)
        });
        match put.await? {
            // People must be able to delete files when the quota or the disk is full.
            Err(error) if error.code.status() >= 500 && error.code != ErrorCode::InsufficientStorage => {
                Err(error)
            }
            _ => Ok(()),
        }
    }

    /// Authorizes an operation of S3 on a key, and runs it.
    async fn operate<T>(
        &self,
        bucket: &OpenBucket,
        operation: Operation,
        key: &str,
        run: impl AsyncFnOnce(&OperationContext<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let values =
            AccessValues { request: self.context.request, access: FileAccess::Object(operation, key) };
        let (key, context) = (
            object_key(key)?,
            RequestContext { request: &values, operation: operation.name(), ..*self.context },
        );
        let request = OperationRequest::new(operation, &bucket.name, Some(&key));
        let call = self.service.call(&context, request, bucket.buckets.clone()).await?;
        Box::pin(run(&call)).await
    }
}
