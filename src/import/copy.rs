//! Copies one version to the target, with its id, date, metadata, tags and locks.

use std::rc::Rc;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use futures_util::StreamExt as _;

use super::checksum::SourceChecksum;
use super::server::Request;
use super::server::RequestError;
use super::server::Server;
use super::server::header;
use super::source::Content;
use super::source::Part;
use super::source::SourceObject;
use super::source::SourceVersion;
use super::sources::Source;
use holdall_core::base::Md5Digest;
use holdall_core::base::Timestamp;
use holdall_core::base::VersionId;
use holdall_core::client::BodyStream;
use holdall_core::client::HeaderList;
use holdall_core::client::OutgoingBody;
use holdall_core::client::StreamedResponse;
use holdall_core::client::UploadedPart;
use holdall_core::client::s3_documents;
use holdall_core::client::text_header;
use holdall_core::s3::date;
use holdall_core::s3::encryption::AES256;
use holdall_core::s3::encryption::KMS;
use holdall_core::s3::etag::ETag;
use holdall_core::s3::replication::ORIGINAL_HEADER;
use holdall_core::sys::clock::Clock;
use holdall_jobs::jobs::Bandwidth;
use holdall_store::store::Original;

/// Headers that a copy has, too.
const KEPT_HEADERS: [&str; 7] = [
    "content-type",
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "expires",
    "x-amz-website-redirect-location",
];

/// Headers that a copy with SSE-KMS has, too.
const KMS_HEADERS: [&str; 2] =
    ["x-amz-server-side-encryption-aws-kms-key-id", "x-amz-server-side-encryption-context"];

/// Storage classes that the target knows. Others are names of MinIO's tiers.
const STORAGE_CLASSES: [&str; 7] = [
    "REDUCED_REDUNDANCY",
    "STANDARD_IA",
    "ONEZONE_IA",
    "INTELLIGENT_TIERING",
    "GLACIER",
    "GLACIER_IR",
    "DEEP_ARCHIVE",
];

/// Largest object that can be sent in one request.
const BODY_BYTES_MAX: u64 = 5 << 30;

/// Size of the parts of an object if the source does not tell them.
const PART_BYTES: u64 = 64 << 20;

/// Copies versions from the source to the target.
pub struct Copier {
    /// Server or disks with the originals.
    pub source: Rc<Source>,
    /// Server that gets the copies.
    pub target: Rc<Server>,
    /// Limit of all copies together.
    pub bandwidth: Rc<Bandwidth>,
    /// Clock that decides which retention has ended.
    pub clock: Arc<dyn Clock>,
    /// `true` if a pass deletes imported versions that the source has deleted.
    pub deletes: bool,
}

/// Result of deleting a version at the target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeletionOutcome {
    /// It is deleted.
    Deleted,
    /// A user has written it at the target, or has changed it since the import.
    NotImported,
    /// A retention or a legal hold protects it.
    Locked,
}

/// Returns the header that gives a copy the identity of its original.
fn identity(version: &SourceVersion, id: VersionId, etag: Option<ETag>) -> (String, Vec<u8>) {
    let original = Original { version: id, modified: version.modified, etag, is_import: true };
    text_header(ORIGINAL_HEADER, original.to_string())
}

impl Copier {
    /// Copies a version.
    ///
    /// # Errors
    /// One of the servers cannot be reached or refuses a request, or the content does not match its ETag.
    pub async fn copy(
        &self,
        bucket: &str,
        version: &SourceVersion,
        id: VersionId,
    ) -> Result<(), RequestError> {
        if version.is_delete_marker {
            let request = Request::new("DELETE", bucket, &version.key);
            let request = request.with_headers([identity(version, id, None)]);
            return self.target.send(request).await.map(drop);
        }
        let parts = version.etag.rsplit_once('-').and_then(|(_, count)| count.parse().ok());
        let sizes = match parts {
            Some(count) => self.source.parts(bucket, version, count).await?,
            None => None,
        };
        match sizes {
            Some(sizes) => self.copy_parts(bucket, version, id, &sizes).await,
            None => self.copy_whole(bucket, version, id).await,
        }
    }

    async fn copy_whole(
        &self,
        bucket: &str,
        version: &SourceVersion,
        id: VersionId,
    ) -> Result<(), RequestError> {
        if version.size > BODY_BYTES_MAX {
            return self.copy_parts(bucket, version, id, &even_parts(version.size)).await;
        }
        let content = self.source.open(bucket, version, None).await?;
        let object = &content.object;
        let mut headers = new_headers(object, self.clock.now());
        let md5 = hex::decode(&version.etag).ok().filter(|md5| md5.len() == 16 && has_plain_etag(object));
        headers.extend(md5.map(|md5| text_header("content-md5", BASE64.encode(md5))));
        let checksum = SourceChecksum::of(object, &version.etag).filter(SourceChecksum::fits_one_piece);
        headers.extend(checksum.as_ref().map(SourceChecksum::header));
        headers.push(identity(version, id, version.etag.parse().ok()));
        let request = Request::new("PUT", bucket, &version.key).with_headers(headers);
        self.send_content(request, content).await.map(drop)
    }

    /// Copies a multipart object with the same parts, so that its ETag proves its content. After an interruption, it continues with
    /// the next part: the target returns the same upload for the same version.
    async fn copy_parts(
        &self,
        bucket: &str,
        version: &SourceVersion,
        id: VersionId,
        sizes: &[u64],
    ) -> Result<(), RequestError> {
        let key = version.key.as_str();
        let object = self.source.metadata(bucket, version).await?;
        let etag = version.etag.parse::<ETag>().ok();
        let upload_of = identity(version, id, etag);
        let has_same_parts = has_parts(&version.etag, sizes.len());
        let checksum =
            SourceChecksum::of(&object, &version.etag).filter(|sum| sum.fits_parts(has_same_parts));
        let headers = new_headers(&object, self.clock.now()).into_iter().chain([upload_of]);
        let headers = headers.chain(checksum.iter().flat_map(SourceChecksum::upload_headers));
        let request = Request::new("POST", bucket, key).with("uploads", "").with_headers(headers);
        let created = self.target.document(request).await?;
        let upload = created.text_of("UploadId").unwrap_or_default();
        let mut parts =
            UploadedPart::list(bucket, key, upload, async |page| self.target.document(page).await).await?;
        let mut start = 0;
        for ((number, index), size) in (1_u16..).zip(0..).zip(sizes) {
            if !parts.iter().any(|part| part.number == number) {
                let part = Part { index, range: start..start + size };
                parts.push(self.copy_part(bucket, version, upload, number, &part).await?);
            }
            start += size;
        }
        parts.sort_unstable_by_key(|part| part.number);
        // Without an ETag, the target computes it from the content.
        let given = etag.filter(|_| !has_plain_etag(&object));
        if given.is_none() && has_same_parts {
            self.check_parts(bucket, version, upload, &parts).await?;
        }
        let request = Request::complete_upload(bucket, key, upload, &parts);
        let headers = checksum.iter().map(SourceChecksum::header).chain([identity(version, id, given)]);
        let answer = match self.target.document(request.with_headers(headers)).await {
            // The parts do not have the checksum, so the next run must read all of them again.
            Err(error) if error.has_code("BadDigest") || error.has_code("InvalidRequest") => {
                self.target.send(Request::new("DELETE", bucket, key).with("uploadId", upload)).await?;
                return Err(error);
            }
            answer => answer?,
        };
        match answer.text_of("ETag") {
            Some(_) => Ok(()),
            // The status is 200 before the server knows the result.
            None => Err(RequestError::Unavailable(answer.text_of("Message").unwrap_or_default().to_owned())),
        }
    }

    /// Checks that the parts have the ETag of the original. If they do not, the upload is aborted, so that the next attempt reads all parts
    /// again.
    async fn check_parts(
        &self,
        bucket: &str,
        version: &SourceVersion,
        upload: &str,
        parts: &[UploadedPart],
    ) -> Result<(), RequestError> {
        let digest = |part: &UploadedPart| part.etag.parse::<ETag>().map(|etag| etag.md5()).ok();
        let digests: Vec<Md5Digest> = parts.iter().filter_map(digest).collect();
        let found = ETag::multipart(digests.into_iter()).to_string();
        if found == version.etag {
            return Ok(());
        }
        let abort = Request::new("DELETE", bucket, &version.key).with("uploadId", upload);
        self.target.send(abort).await?;
        Err(RequestError::Damaged { expected: version.etag.clone(), found })
    }

    async fn copy_part(
        &self,
        bucket: &str,
        version: &SourceVersion,
        upload: &str,
        number: u16,
        part: &Part,
    ) -> Result<UploadedPart, RequestError> {
        let content = self.source.open(bucket, version, Some(part)).await?;
        let number_text = number.to_string();
        let request = Request::new("PUT", bucket, &version.key)
            .with("partNumber", &number_text)
            .with("uploadId", upload);
        let response = self.send_content(request, content).await?;
        let etag = response.header("etag").map(|etag| UploadedPart::new(number, etag));
        etag.ok_or_else(|| RequestError::Unavailable("the response has no ETag".to_owned()))
    }

    /// Sends content of the source to the target.
    async fn send_content(
        &self,
        mut request: Request<'_>,
        content: Content,
    ) -> Result<StreamedResponse, RequestError> {
        request.body = OutgoingBody::Stream(content.length, self.limited(content.body));
        let result = self.target.send(request).await;
        content.error.take().map_or(result, |reason| Err(RequestError::Disk(reason)))
    }

    /// Sets the tags of a copy to those of the source.
    ///
    /// # Errors
    /// The target cannot be reached, or refuses the tags.
    pub async fn copy_tags(
        &self,
        bucket: &str,
        version: &SourceVersion,
        id: VersionId,
    ) -> Result<(), RequestError> {
        self.put_document(bucket, version, id, "tagging", s3_documents::tagging(&version.tags)).await
    }

    /// Sets retention and legal hold of a copy to those of the source, if they have changed there.
    ///
    /// # Errors
    /// One of the servers cannot be reached, or the target refuses the change.
    pub async fn copy_locks(
        &self,
        bucket: &str,
        version: &SourceVersion,
        id: VersionId,
    ) -> Result<bool, RequestError> {
        if version.is_delete_marker {
            return Ok(false);
        }
        let now = self.clock.now();
        let there = Locks::of(&self.source.metadata(bucket, version).await?.headers, now);
        let here = self.locks_here(bucket, &version.key, &id.to_string(), now).await?;
        if there.retention != here.retention {
            let retention = there.retention.as_ref().map(|(mode, until)| (mode.as_str(), *until));
            self.put_document(bucket, version, id, "retention", s3_documents::retention(retention)).await?;
        }
        if there.has_hold != here.has_hold {
            let document = s3_documents::legal_hold(there.has_hold);
            self.put_document(bucket, version, id, "legal-hold", document).await?;
        }
        Ok(there != here)
    }

    /// Returns retention and legal hold of a version at the target.
    async fn locks_here(
        &self,
        bucket: &str,
        key: &str,
        id: &str,
        now: Timestamp,
    ) -> Result<Locks, RequestError> {
        let request = Request::new("HEAD", bucket, key).with("versionId", id);
        Ok(Locks::of(&self.target.send(request).await?.headers, now))
    }

    async fn put_document(
        &self,
        bucket: &str,
        version: &SourceVersion,
        id: VersionId,
        setting: &'static str,
        document: Vec<u8>,
    ) -> Result<(), RequestError> {
        // The retention may be shorter than before.
        let headers = [identity(version, id, None), text_header("x-amz-bypass-governance-retention", "true")];
        let id = id.to_string();
        let request = Request::new("PUT", bucket, &version.key).with(setting, "").with("versionId", &id);
        self.target.send(request.with_headers(headers).with_document(document)).await.map(drop)
    }

    /// Deletes a version that the source no longer has, if it was imported. Retention is never bypassed.
    ///
    /// # Errors
    /// The target cannot be reached, or refuses the request.
    pub async fn delete(
        &self,
        bucket: &str,
        version: &SourceVersion,
    ) -> Result<DeletionOutcome, RequestError> {
        let request = Request::new("DELETE", bucket, &version.key).with("versionId", &version.id);
        let request = request.with_headers([identity(version, VersionId::NULL, None)]);
        match self.target.send(request).await {
            Ok(_) => Ok(DeletionOutcome::Deleted),
            Err(error) if error.has_status(412) => Ok(DeletionOutcome::NotImported),
            // A lock is not the only reason for this status.
            Err(error) if error.has_status(403) => {
                let locks = self.locks_here(bucket, &version.key, &version.id, self.clock.now()).await?;
                if locks.protect() { Ok(DeletionOutcome::Locked) } else { Err(error) }
            }
            Err(error) => Err(error),
        }
    }

    /// Returns a stream that waits for the bandwidth limit.
    fn limited(&self, body: BodyStream) -> BodyStream {
        let bandwidth = Rc::clone(&self.bandwidth);
        Box::pin(body.then(move |chunk| {
            let bandwidth = Rc::clone(&bandwidth);
            async move {
                if let Ok(chunk) = &chunk {
                    bandwidth.take(chunk.len() as u64).await;
                }
                chunk
            }
        }))
    }
}

/// Retention that has not ended, and legal hold.
#[derive(Debug, PartialEq, Eq)]
struct Locks {
    retention: Option<(String, Timestamp)>,
    has_hold: bool,
}

impl Locks {
    fn of(headers: &[(String, Vec<u8>)], now: Timestamp) -> Self {
        let until = header(headers, "x-amz-object-lock-retain-until-date").and_then(date::parse_iso);
        let mode = header(headers, "x-amz-object-lock-mode").map(str::to_owned);
        Self {
            // A retention that has ended would be refused.
            retention: mode.zip(until.filter(|until| *until > now)),
            has_hold: header(headers, "x-amz-object-lock-legal-hold") == Some("ON"),
        }
    }

    const fn protect(&self) -> bool {
        self.retention.is_some() || self.has_hold
    }
}

/// Returns whether the ETag of an object depends on its content only.
fn has_plain_etag(object: &SourceObject) -> bool {
    header(&object.headers, "x-amz-server-side-encryption").is_none_or(|kind| kind == "AES256")
}

/// Returns whether an ETag is that of this number of parts.
fn has_parts(etag: &str, count: usize) -> bool {
    etag.rsplit_once('-').is_some_and(|(_, parts)| parts == count.to_string())
}

/// Returns parts for an object that is too large for one request.
fn even_parts(size: u64) -> Vec<u64> {
    let part = PART_BYTES.max(size.div_ceil(10_000));
    let full = (size / part) as usize;
    std::iter::repeat_n(part, full).chain(Some(size % part).filter(|rest| *rest > 0)).collect()
}

/// Returns the headers of a copy: metadata, tags and locks. It has the same kind of encryption, with keys of the target.
fn new_headers(object: &SourceObject, now: Timestamp) -> HeaderList {
    let is_kept = |name: &str| KEPT_HEADERS.contains(&name) || name.starts_with("x-amz-meta-");
    let is_class = |class: &&str| STORAGE_CLASSES.contains(class);
    let mut headers: HeaderList = object.headers.iter().filter(|(name, _)| is_kept(name)).cloned().collect();
    let class = header(&object.headers, "x-amz-storage-class").filter(is_class);
    headers.extend(class.map(|class| text_header("x-amz-storage-class", class)));
    let locks = Locks::of(&object.headers, now);
    if let Some((mode, until)) = locks.retention {
        headers.push(text_header("x-amz-object-lock-mode", mode));
        headers.push(text_header("x-amz-object-lock-retain-until-date", date::iso(until)));
    }
    if locks.has_hold {
        headers.push(text_header("x-amz-object-lock-legal-hold", "ON"));
    }
    match header(&object.headers, "x-amz-server-side-encryption") {
        Some(kind) if kind.starts_with(KMS) => {
            headers.push(text_header("x-amz-server-side-encryption", KMS));
            headers.extend(
                object.headers.iter().filter(|(name, _)| KMS_HEADERS.contains(&name.as_str())).cloned(),
            );
        }
        Some(_) => headers.push(text_header("x-amz-server-side-encryption", AES256)),
        None => {}
    }
    headers.extend(s3_documents::tagging_header(&object.tags));
    headers
}

#[cfg(test)]
#[path = "copy_tests.rs"]
mod tests;
