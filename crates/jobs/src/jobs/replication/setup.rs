//! Adds and removes replication targets. What the other server can do is found out before anything is copied there.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::remote::CopyError;
use super::remote::Remote;
use super::remote::is_refusal;
use super::remote::version_id;
use super::transport::TargetTransport;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::client::S3Endpoint;
use crate::client::text_header;
use crate::meta::records::TargetKind;
use crate::s3::date;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::s3::replication::PROBE;
use crate::store::Original;
use crate::store::Store;
use crate::sys::timer;

/// Retention of the probe in a bucket that would keep it for longer.
const PROBE_RETENTION: Duration = Duration::from_secs(3);

/// Bucket that will be copied.
pub struct ProbeSource<'a> {
    /// Store of this server.
    pub store: &'a Store,
    /// Id of the bucket.
    pub bucket: BucketId,
    /// `true` if the bucket has object lock.
    pub has_lock: bool,
    /// Current time.
    pub now: Timestamp,
}

/// Finds out whether the bucket of a target can take copies, and what it does with their version ids.
///
/// # Errors
/// The server does not answer, refuses the credentials, or has no versioning or object lock in this bucket.
pub async fn probe_target(
    transport: &Arc<dyn TargetTransport>,
    connection: S3Endpoint,
    bucket: &str,
    source: ProbeSource<'_>,
) -> Result<TargetKind, CopyError> {
    let transport = Arc::clone(transport);
    let (bucket_name, kind) = (bucket.to_owned(), TargetKind::Other);
    let mut remote =
        Remote { connection, bucket: bucket_name, kind, transport, via: None, seen: Rc::default() };
    if remote.setting("versioning", "Status").await?.as_deref() != Some("Enabled") {
        let reason = format!("the bucket {bucket} at the target has no versioning; enable it first");
        return Err(CopyError::Refused(reason));
    }
    let has_lock = remote.setting("object-lock", "ObjectLockEnabled").await?.as_deref() == Some("Enabled");
    if source.has_lock && !has_lock {
        let reason = format!(
            "the bucket {bucket} at the target has no object lock, but the bucket that is copied has it"
        );
        return Err(CopyError::Refused(reason));
    }
    for kind in [TargetKind::Holdall, TargetKind::Minio] {
        remote.kind = kind;
        if remote.keeps_version(has_lock, &source).await? {
            return Ok(kind);
        }
    }
    Ok(TargetKind::Other)
}

impl Remote {
    /// Writes a version with an id of ours and deletes it. Returns whether it kept the id.
    async fn keeps_version(&self, has_lock: bool, source: &ProbeSource<'_>) -> Result<bool, CopyError> {
        let now = source.now;
        // A Holdall recognizes the probe by its key, its size and the count of 0, and does not copy it on.
        let version = VersionId::new(now.as_millis() * 1000, 0);
        let original = Original { version, modified: now, etag: None::<ETag>, is_import: false };
        let mut headers = Vec::new();
        if has_lock {
            let until = now.plus(PROBE_RETENTION);
            headers.push(text_header("x-amz-object-lock-mode", "GOVERNANCE"));
            headers.push(text_header("x-amz-object-lock-retain-until-date", date::iso(until)));
        }
        // AWS demands the MD5 of the body for a locked object.
        let request = self.request("PUT", PROBE).with_headers(headers).with_document(Vec::new());
        let response = match self.create(request, &original).await {
            Ok(response) => response,
            Err(error) if !is_refusal(&error) => return Err(error.into()),
            // AWS refuses a PUT with a version id. A missing permission is a refusal, too, and the next attempt shows it.
            Err(reason) if self.kind == TargetKind::Holdall => {
                return Err(CopyError::Refused(format!("the target takes no copies: {reason}")));
            }
            Err(_) => return Ok(false),
        };
        let created = version_id(&response).unwrap_or_default();
        let is_own = match ObjectKey::new(PROBE) {
            Ok(key) => source.store.objects().version(source.bucket, &key, version).await,
            Err(_) => Ok(None),
        };
        if has_lock {
            timer::sleep(PROBE_RETENTION + Duration::from_secs(1)).await;
        }
        self.delete(PROBE, &created, Vec::new()).await?;
        match is_own {
            Ok(Some(_)) => Err(CopyError::Refused("a bucket cannot be copied to itself".to_owned())),
            Ok(None) => Ok(created == self.version_text(version)),
            Err(error) => Err(CopyError::Unavailable(error.to_string())),
        }
    }
}
