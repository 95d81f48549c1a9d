//! The bucket of a replication target: S3 requests for copies, and what the answers mean.

use std::rc::Rc;
use std::sync::Arc;

use super::headers::different_header;
use super::transport::TargetTransport;
use super::watch::Sightings;
use crate::base::VersionId;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::ErrorReply;
use crate::client::HeaderList;
use crate::client::S3Endpoint;
use crate::client::S3Request;
use crate::client::UploadedPart;
use crate::client::text_header;
use crate::meta::records::TargetKind;
use crate::s3::date;
use crate::s3::etag::ETag;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::replication::ORIGINAL_HEADER;
use crate::s3::replication::POSITION_HEADER;
use crate::s3::replication::VIA_HEADER;
use crate::s3::tagging::Tags;
use crate::s3::version_list;
use crate::s3::version_list::ListedVersion;
use crate::s3::version_list::Marker;
use crate::s3::xml::read::Element;
use crate::s3::xml::read::parse;
use crate::store::Original;

/// Reason why a copy was not made.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CopyError {
    /// The target refuses this object. Others may work.
    #[error("{0}")]
    Refused(String),
    /// The target or this server cannot make any copy now. All copies wait.
    #[error("{0}")]
    Unavailable(String),
}

/// Codes of errors that are about the credentials or the bucket, and not about an object.
const GENERAL_ERRORS: [&str; 6] = [
    "InvalidAccessKeyId",
    "SignatureDoesNotMatch",
    "RequestTimeTooSkewed",
    "ExpiredToken",
    "NoSuchBucket",
    "QuotaExceeded",
];

/// Length of a segment of a key that MinIO takes.
const SEGMENT_BYTES_MAX: usize = 255;

/// Returns whether the target refuses only this request, so that others can succeed.
pub(super) fn is_refusal(error: &ClientError) -> bool {
    error.reply().is_some_and(|ErrorReply { code, response, .. }| {
        let is_general =
            matches!(response.status, 301 | 307 | 500..) || GENERAL_ERRORS.contains(&code.as_str());
        code == "NotImplemented" || !is_general && !error.is_transient()
    })
}

/// Error codes of MinIO for keys that it cannot store.
const INVALID_KEY: [&str; 2] = ["XMinioInvalidObjectName", "XMinioInvalidResourceName"];

/// Returns whether the target has refused a request because it does not have the version.
pub(super) fn is_missing(error: &ClientError) -> bool {
    matches!(error.code(), "NoSuchVersion" | "NoSuchKey")
}

/// Returns whether MinIO would take this key for that of another object.
pub(super) fn is_renamed_by_minio(key: &str) -> bool {
    key.starts_with('/') || key.ends_with("__XLDIR__")
}

/// Turns a refusal into `None`.
pub(super) fn unless_refused<T>(result: Result<T, ClientError>) -> Result<Option<T>, ClientError> {
    result.map(Some).or_else(|error| if is_refusal(&error) { Ok(None) } else { Err(error) })
}

impl From<ClientError> for CopyError {
    fn from(error: ClientError) -> Self {
        if is_refusal(&error) {
            Self::Refused(error.to_string())
        } else {
            Self::Unavailable(error.to_string())
        }
    }
}

/// Bucket of another server.
#[derive(Clone)]
pub(super) struct Remote {
    pub(super) connection: S3Endpoint,
    pub(super) bucket: String,
    pub(super) kind: TargetKind,
    pub(super) transport: Arc<dyn TargetTransport>,
    /// Ids of the sites that the requests have passed, for another Holdall.
    pub(super) via: Option<String>,
    pub(super) seen: Rc<Sightings>,
}

impl Remote {
    /// Returns a request for an object of the bucket, or for the bucket if `key` is empty.
    pub(super) fn request<'a>(&'a self, method: &'static str, key: &'a str) -> S3Request<'a> {
        S3Request::new(method, &self.bucket, key)
    }

    /// Sends a request once. Answers that are no success are errors, and the queue repeats the copy.
    pub(super) async fn send(&self, request: S3Request<'_>) -> Result<BufferedResponse, ClientError> {
        let via = self.via.as_ref().filter(|_| self.kind == TargetKind::Holdall);
        let request = request.with_headers(via.map(|via| text_header(VIA_HEADER, via.as_str())));
        let is_of_change = !request.key.is_empty();
        let response = self.transport.send(&self.connection, request.encode()).await;
        let response = response.map_err(ClientError::Unavailable)?;
        if let Some(Ok(position)) = response.header(POSITION_HEADER).map(str::parse) {
            self.seen.note_position(position, is_of_change);
        }
        match response {
            response if (200..300).contains(&response.status) => Ok(response),
            response => Err(ClientError::from(ErrorReply::new(response)).after_pause().await),
        }
    }

    async fn document(&self, request: S3Request<'_>) -> Result<Element, ClientError> {
        document(&self.send(request).await?)
    }

    /// Sends a request that creates a copy. It gets the identity of its original, if the target can do that.
    pub(super) async fn create(
        &self,
        request: S3Request<'_>,
        original: &Original,
    ) -> Result<BufferedResponse, ClientError> {
        let version = (self.kind == TargetKind::Minio).then(|| self.version_text(original.version));
        let request = request.with_optional("versionId", version.as_deref().unwrap_or_default());
        self.send(request.with_headers(self.identity(original))).await
    }

    /// Returns the headers that describe the original of a copy.
    pub(super) fn identity(&self, original: &Original) -> HeaderList {
        match self.kind {
            TargetKind::Holdall => vec![text_header(ORIGINAL_HEADER, original.to_string())],
            TargetKind::Minio => {
                let mut headers = vec![
                    text_header("x-minio-source-mtime", date::iso(original.modified)),
                    text_header("x-minio-source-replication-request", "true"),
                    text_header("x-amz-replication-status", "REPLICA"),
                ];
                headers
                    .extend(original.etag.map(|etag| text_header("x-minio-source-etag", etag.to_string())));
                headers
            }
            TargetKind::Other => Vec::new(),
        }
    }

    /// Returns the headers of a request that changes or deletes a copy. MinIO must not take it for its own replication, for which
    /// it ignores locks.
    pub(super) fn change_identity(&self, original: &Original) -> HeaderList {
        if self.kind == TargetKind::Holdall { self.identity(original) } else { Vec::new() }
    }

    /// Returns the version id as the target writes it.
    pub(super) fn version_text(&self, version: VersionId) -> String {
        let id = version.to_string();
        match self.kind {
            // MinIO only takes UUIDs.
            TargetKind::Minio if id.len() == 32 => {
                format!("{}-{}-{}-{}-{}", &id[..8], &id[8..12], &id[12..16], &id[16..20], &id[20..])
            }
            _ => id,
        }
    }

    /// Returns the version id of a delete marker that is the latest version of an object.
    pub(super) async fn latest_marker(&self, key: &str) -> Result<Option<String>, ClientError> {
        let response = self.head(key, "").await.or_else(ClientError::into_response)?;
        let is_marker = response.status == 404 && response.header("x-amz-delete-marker") == Some("true");
        Ok(version_id(&response).filter(|_| is_marker))
    }

    /// Returns whether the server is a MinIO. Without the permissions of replication, it counts as another kind of target.
    pub(super) async fn is_minio(&self) -> Result<bool, ClientError> {
        if self.kind != TargetKind::Other {
            return Ok(self.kind == TargetKind::Minio);
        }
        let response = self.send(self.request("GET", "").with("versioning", "")).await?;
        Ok(response.header("server").is_some_and(|server| server.starts_with("MinIO")))
    }

    /// Returns a version as a listing would, if the target has it.
    pub(super) async fn version(&self, key: &str, id: &str) -> Result<Option<ListedVersion>, ClientError> {
        let response = match self.head(key, id).await {
            Err(error) if is_refusal(&error) => error.into_response()?,
            result => result?,
        };
        let is_delete_marker = response.header("x-amz-delete-marker") == Some("true");
        let has_id = version_id(&response).as_deref() == Some(id);
        let exists = if is_delete_marker {
            has_id || response.status == 405
        } else {
            has_id && response.status == 200
        };
        Ok(exists.then(|| ListedVersion {
            key: key.to_owned(),
            id: id.to_owned(),
            is_delete_marker,
            size: response.header("content-length").and_then(|size| size.parse().ok()).unwrap_or_default(),
            etag: response.header("etag").unwrap_or_default().trim_matches('"').to_owned(),
            ..ListedVersion::default()
        }))
    }

    /// Returns whether the target has an object of its own in the place of this version. All objects from the time before
    /// versioning have the same id, so a copy would replace that object, and a deletion would delete it. An object with the
    /// same content is another one, too, if it lacks one of these `headers`.
    pub(super) async fn has_other_null(
        &self,
        key: &str,
        original: &Original,
        headers: &HeaderList,
    ) -> Result<bool, ClientError> {
        if !original.version.is_null() || !self.kind.keeps_versions() {
            return Ok(false);
        }
        let has_status =
            |error: &ClientError, status| error.reply().is_some_and(|reply| reply.response.status == status);
        match self.head(key, "null").await {
            Ok(found) => Ok(found.header("etag").and_then(|etag| etag.parse().ok()) != original.etag
                || different_header(headers, &found).is_some()),
            // Only the original of a delete marker has this ETag.
            Err(error) if has_status(&error, 405) => Ok(original.etag != Some(ETag::plain([0; 16]))),
            Err(error) if has_status(&error, 404) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Returns the headers of a version, or of the latest one if `version` is empty.
    pub(super) async fn head(&self, key: &str, version: &str) -> Result<BufferedResponse, ClientError> {
        self.send(self.request("HEAD", key).with_optional("versionId", version)).await
    }

    /// Returns a document about a version, such as `tagging`. It is empty if the version has no such setting.
    async fn metadata(
        &self,
        key: &str,
        version: &str,
        resource: &'static str,
    ) -> Result<Element, ClientError> {
        let request = self.request("GET", key).with(resource, "").with_optional("versionId", version);
        let is_absent = |code: &str| {
            matches!(
                code,
                "NoSuchObjectLockConfiguration" | "ObjectLockConfigurationNotFoundError" | "NoSuchTagSet"
            )
        };
        match self.document(request).await {
            Err(error) if is_absent(error.code()) => Ok(Element::default()),
            result => result,
        }
    }

    pub(super) async fn tags(&self, key: &str, version: &str) -> Result<Tags, ClientError> {
        let document = self.metadata(key, version, "tagging").await?;
        let text = |tag: &Element, name| tag.text_of(name).unwrap_or_default().to_owned();
        let tags = document.child("TagSet").into_iter().flat_map(|set| set.all("Tag"));
        Ok(tags.map(|tag| (text(tag, "Key"), text(tag, "Value"))).collect())
    }

    pub(super) async fn retention(&self, key: &str, version: &str) -> Result<Option<Retention>, ClientError> {
        let document = self.metadata(key, version, "retention").await?;
        let mode = document.text_of("Mode").and_then(|mode| RetentionMode::from_name(mode.trim()));
        let until = document.text_of("RetainUntilDate").and_then(|until| date::parse_iso(until.trim()));
        Ok(mode.zip(until).map(|(mode, until)| Retention { mode, until }))
    }

    pub(super) async fn is_held(&self, key: &str, version: &str) -> Result<bool, ClientError> {
        Ok(self.metadata(key, version, "legal-hold").await?.text_of("Status").map(str::trim) == Some("ON"))
    }

    /// Deletes a version, if it exists.
    pub(super) async fn delete(
        &self,
        key: &str,
        version: &str,
        headers: HeaderList,
    ) -> Result<(), ClientError> {
        match self.send(self.request("DELETE", key).with("versionId", version).with_headers(headers)).await {
            // MinIO has no copy under a key that it does not allow.
            Err(error) if is_missing(&error) || INVALID_KEY.contains(&error.code()) => Ok(()),
            result => result.map(drop),
        }
    }

    /// Starts a multipart upload of an original, and returns its id.
    pub(super) async fn create_upload(
        &self,
        key: &str,
        original: &Original,
        headers: HeaderList,
    ) -> Result<String, ClientError> {
        let request = self.request("POST", key).with("uploads", "").with_headers(headers);
        let created = document(&self.create(request, original).await?)?;
        let upload = created.text_of("UploadId").map(|upload| upload.trim().to_owned());
        upload.ok_or_else(|| ClientError::Unavailable("the response has no UploadId".to_owned()))
    }

    /// Aborts an upload, unless it has ended, or the credentials may not abort it.
    pub(super) async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ClientError> {
        unless_refused(self.send(self.request("DELETE", key).with("uploadId", upload)).await).map(drop)
    }

    /// Returns the parts that an upload already has; `None` if the upload no longer exists.
    pub(super) async fn parts(
        &self,
        key: &str,
        upload: &str,
    ) -> Result<Option<Vec<UploadedPart>>, ClientError> {
        unless_refused(
            UploadedPart::list(&self.bucket, key, upload, async |page| self.document(page).await).await,
        )
    }

    /// Completes an upload from its parts. Returns the version id of the copy.
    pub(super) async fn complete_upload(
        &self,
        key: &str,
        upload: &str,
        original: &Original,
        parts: &[UploadedPart],
    ) -> Result<Option<String>, ClientError> {
        let request = S3Request::complete_upload(&self.bucket, key, upload, parts);
        let response = self.send(request.with_headers(self.identity(original))).await?;
        // The status is 200 before the server knows the result.
        match document(&response)?.name == "Error" {
            true => Err(ErrorReply::new(BufferedResponse { status: 500, ..response }).into()),
            false => Ok(version_id(&response)),
        }
    }

    /// Returns the state of a setting of the bucket, such as `Enabled` for `versioning`.
    pub(super) async fn setting(
        &self,
        resource: &'static str,
        name: &str,
    ) -> Result<Option<String>, CopyError> {
        match self.document(self.request("GET", "").with(resource, "")).await {
            Err(error) if error.code().contains("NotFound") => Ok(None),
            document => Ok(document?.text_of(name).map(str::to_owned)),
        }
    }

    /// Lists versions after a key, or after a version of it.
    pub(super) async fn list_versions(
        &self,
        after: Option<&Marker>,
    ) -> Result<(Vec<ListedVersion>, Option<Marker>), ClientError> {
        Ok(version_list::read(&self.document(S3Request::list_versions(&self.bucket, after)).await?))
    }
}

/// Returns a marker that is not after `key`, and that MinIO takes. It refuses paths with empty, long, `.` or `..` segments.
pub(super) fn acceptable_marker(key: &str) -> &str {
    let mut end = 0;
    for segment in key.split_inclusive(['/', '\\']) {
        let name = segment.strip_suffix(['/', '\\']).unwrap_or(segment);
        if matches!(name.trim(), "" | "." | "..") || name.len() > SEGMENT_BYTES_MAX {
            return key[..end].trim_end_matches(['/', '\\']);
        }
        end += segment.len();
    }
    key
}

/// Returns the version id in a response.
pub(super) fn version_id(response: &BufferedResponse) -> Option<String> {
    response.header("x-amz-version-id").map(str::to_owned)
}

fn document(response: &BufferedResponse) -> Result<Element, ClientError> {
    parse(&response.body)
        .map_err(|error| ClientError::Unavailable(format!("the response is not valid: {error}")))
}

#[cfg(test)]
#[path = "remote_tests.rs"]
mod tests;
