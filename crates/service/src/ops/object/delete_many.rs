//! DeleteObjects (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObjects.html>).

use futures_util::StreamExt as _;
use futures_util::stream;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::RequestedChange;
use crate::s3::document::Delete;
use crate::s3::document::DeletedObject;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::InvalidKey;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::DeleteOutcome;

use super::ObjectRef;
use super::delete;

/// Number of concurrent deletions. They are enough to share the syncs of commits, and few enough not to delay
/// other requests.
const CONCURRENT_DELETIONS: usize = 128;

/// Number of concurrent deletions that go to the old server of an import first.
const CONCURRENT_FORWARDED_DELETIONS: usize = 16;

/// Result for one object of the request.
pub struct DeleteResult {
    /// The object as the request names it.
    pub object: DeletedObject,
    /// Outcome or error of the deletion.
    pub result: Result<DeleteOutcome, Error>,
}

/// Deletes all listed objects. The results are in the order of the request.
///
/// `bypass_governance` is `x-amz-bypass-governance-retention`.
pub async fn run(
    call: &OperationContext<'_>,
    name: &BucketName,
    mut delete: Delete,
    bypass_governance: bool,
) -> Result<Vec<DeleteResult>, Error> {
    if let Some(condition) = delete.unknown_condition {
        return Err(Error::not_implemented("Parameter", condition));
    }
    let bucket = call.bucket(name).await?;
    // An empty version id means "none". With suspended versioning, that could destroy another version than
    // the one whose id was lost.
    if bucket.record.versioning().map_err(crate::store::Error::from)? != Versioning::Suspended {
        for object in &mut delete.objects {
            object.version.take_if(|version| version.is_empty());
        }
    }
    let delete_next = |object: DeletedObject| async {
        let result = delete_one(call, &bucket, name, &object, bypass_governance).await;
        DeleteResult { object, result }
    };
    let concurrent = match call.service.has_old_server() {
        true => CONCURRENT_FORWARDED_DELETIONS,
        false => CONCURRENT_DELETIONS,
    };
    Ok(stream::iter(delete.objects).map(delete_next).buffered(concurrent).collect().await)
}

async fn delete_one(
    call: &OperationContext<'_>,
    bucket: &Bucket,
    name: &BucketName,
    object: &DeletedObject,
    bypass_governance: bool,
) -> Result<DeleteOutcome, Error> {
    let key = ObjectKey::new(object.key.as_str()).map_err(|error| match error {
        InvalidKey::TooLong => Error::new(ErrorCode::KeyTooLongError),
        InvalidKey::Empty => Error::with(ErrorCode::MalformedXML, "A key must not be empty."),
    })?;
    let version = object.version.as_deref().map(str::parse).transpose();
    let version = version.map_err(|_| Error::new(ErrorCode::NoSuchVersion))?;
    let name = ObjectRef { bucket: name.clone(), key, version };
    // A thousand denials would hold the worker, because none of them waits for anything.
    tokio::task::coop::consume_budget().await;
    // Authorization was deferred until the body was read, because the body names the objects.
    let of_body = object.etag.as_deref().map(|etag| ("s3:if-match", etag));
    let change = RequestedChange { of_body: of_body.as_slice(), ..RequestedChange::default() };
    call.require(&[name.permission(Operation::DeleteObject)], change).await?;
    let input = delete::Input { name, if_match: object.etag.clone(), bypass_governance };
    delete::delete_object(call, bucket, &input).await
}
