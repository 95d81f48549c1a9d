//! Brings a version to a target as it is now.

use std::cell::Cell;
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;

use super::bandwidth::Bandwidth;
use super::remote::CopyError;
use super::remote::Remote;
use super::remote::is_missing;
use super::remote::unless_refused;
use super::remote::version_id;
use crate::auth::Secret;
use crate::base::Timestamp;
use crate::client::ClientError;
use crate::client::HeaderList;
use crate::client::OutgoingBody;
use crate::client::UploadedPart;
use crate::client::s3_documents;
use crate::client::text_header;
use crate::crypto::DataKey;
use crate::meta::RowKey;
use crate::meta::records::BucketReplication;
use crate::meta::records::Encryption;
use crate::meta::records::Event;
use crate::meta::records::KeyHolder;
use crate::meta::records::PartEntry;
use crate::meta::records::TargetKind;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::date;
use crate::s3::event::EventType;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::replication::ReplicationRule;
use crate::store::Bucket;
use crate::store::EXISTING;
use crate::store::Error;
use crate::store::Object;
use crate::store::ObjectReader;
use crate::store::OpenError;
use crate::store::Original;
use crate::store::ProcessedChange;
use crate::store::Store;
use crate::store::replication_queue;
use crate::sys::clock::Clock;

/// Metadata of copies at servers with version ids of their own: the id of the original. It shows whether an attempt without an
/// answer has succeeded.
const ORIGINAL_VERSION: &str = "x-amz-meta-holdall-version";

/// Size from which a copy is looked for before it is sent, because an earlier attempt may have succeeded.
const LOOK_FIRST_BYTES: u64 = 1 << 20;

/// Number of bytes that are sent at once.
const PIECE_BYTES: usize = 64 << 10;

/// Attempts to open an object that other requests move at the same time.
const OPEN_ATTEMPTS: usize = 8;

/// Boxed future of [`ContentKeys::data_key`].
pub type DataKeyFuture<'a> = Pin<Box<dyn Future<Output = Result<DataKey, String>> + 'a>>;

/// Opens what is sealed with the keys of this deployment.
pub trait ContentKeys: Send + Sync {
    /// Returns the data key of an object that is encrypted with SSE-S3 or SSE-KMS.
    fn data_key<'a>(&'a self, encryption: &'a Encryption) -> DataKeyFuture<'a>;

    /// Opens the secret key of the target with this ARN.
    fn secret(&self, sealed: &[u8], arn: &str) -> Result<Secret, String>;
}

/// Changes of one version, which are copied together.
pub(super) struct Change {
    pub(super) rows: Vec<RowKey>,
    /// The first change.
    pub(super) event: Event,
    /// `true` if the content may be missing at the target, `false` if only metadata has changed.
    pub(super) has_content: bool,
    /// `true` if an earlier attempt may have succeeded.
    pub(super) is_repeated: Cell<bool>,
    /// `true` if the target has refused it before, so that later changes of the object may have been copied.
    pub(super) was_refused: bool,
    /// Upload that copies a large object, and continues after an interruption.
    pub(super) upload: RefCell<Option<String>>,
}

/// Copies versions to one target.
#[derive(Clone)]
pub(super) struct Copier {
    pub(super) store: Arc<Store>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) keys: Arc<dyn ContentKeys>,
    pub(super) bandwidth: Rc<Bandwidth>,
    pub(super) remote: Remote,
    pub(super) arn: String,
}

/// A version with what is needed to copy it.
struct Source<'a> {
    bucket: &'a Bucket,
    key: &'a ObjectKey,
    object: Object,
    original: Original,
}

impl From<Error> for CopyError {
    fn from(error: Error) -> Self {
        Self::Unavailable(error.to_string())
    }
}

fn changed_meanwhile() -> CopyError {
    CopyError::Unavailable("the object changes while it is copied".to_owned())
}

impl Copier {
    /// Copies a change, and notes the result in the metadata. Returns the number of bytes that were sent.
    pub(super) async fn copy(&self, change: &Change) -> Result<u64, CopyError> {
        let event = &change.event;
        let (Ok(name), Ok(key)) = (BucketName::new(&event.bucket), ObjectKey::new(&event.key)) else {
            self.store.job_state().forget_events(change.rows.clone()).await?;
            return Ok(0);
        };
        if event.kind == EventType::Delete {
            self.delete_copy(event).await?;
            return self.finish(change, &key, None, None).await.map(|_| 0);
        }
        let bucket = self.store.buckets().get(&name).await?;
        let object = match &bucket {
            Some(bucket) => self.version(bucket, &key, event).await?,
            None => None,
        };
        let Some((bucket, object)) = bucket.zip(object) else {
            // It was deleted before it was copied.
            self.abort_upload(change).await?;
            return self.finish(change, &key, None, None).await.map(|_| 0);
        };
        let head = &object.record.head;
        let (version, etag) = (head.version, Some(head.etag));
        let original = Original { version, modified: head.modified, etag, is_import: false };
        let source = Source { bucket: &bucket, key: &key, object, original };
        if change.was_refused && !self.remote.kind.keeps_versions() && !self.is_latest(&source).await? {
            // It would become the latest version there.
            tracing::warn!(
                target = self.arn,
                key = event.key,
                "an old version is not copied, because a later one was"
            );
            self.store.job_state().forget_events(change.rows.clone()).await?;
            return Ok(0);
        }
        let (bytes, copy) = self.copy_version(change, &source).await.map_err(|error| match error {
            CopyError::Refused(reason) => CopyError::Refused(format!("{}: {reason}", event.key)),
            error => error,
        })?;
        let exists = self.finish(change, &key, Some(&source.object), copy.clone()).await?;
        if let Some(copy) = copy.filter(|_| !exists) {
            // The version was deleted while it was copied, and nobody else knows the id of its copy.
            self.remote.delete(key.as_str(), &copy, Vec::new()).await?;
        }
        Ok(bytes)
    }

    /// Notes that the target has refused a change.
    pub(super) async fn refuse(&self, change: &Change) -> Result<(), CopyError> {
        let event = &change.event;
        let (Ok(name), Ok(key)) = (BucketName::new(&event.bucket), ObjectKey::new(&event.key)) else {
            return Ok(());
        };
        let bucket = self.store.buckets().get(&name).await?;
        let object = match &bucket {
            Some(bucket) => self.version(bucket, &key, event).await?,
            None => None,
        };
        let rows = change.rows.clone();
        let processed =
            ProcessedChange { target: &self.arn, rows, key: &key, object: object.as_ref(), copy: None };
        // Changes were joined: the content may be missing, although the first one was about metadata.
        let kind = if change.has_content { EventType::Put } else { event.kind };
        let event = Event { kind, copy: change.upload.borrow().clone(), ..event.clone() };
        Ok(self.store.job_state().refuse_copy(processed, &event).await?)
    }

    async fn version(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        event: &Event,
    ) -> Result<Option<Object>, CopyError> {
        let Some(version) = event.version else { return Ok(None) };
        Ok(self.store.objects().version(bucket.record.id, key, version).await?)
    }

    async fn finish(
        &self,
        change: &Change,
        key: &ObjectKey,
        object: Option<&Object>,
        copy: Option<String>,
    ) -> Result<bool, CopyError> {
        let processed = ProcessedChange { target: &self.arn, rows: change.rows.clone(), key, object, copy };
        Ok(self.store.job_state().finish_copy(processed).await?)
    }

    /// Copies a version, or only its metadata. Returns the number of bytes that were sent, and the version id of the copy if the
    /// target has ids of its own.
    async fn copy_version(
        &self,
        change: &Change,
        source: &Source<'_>,
    ) -> Result<(u64, Option<String>), CopyError> {
        let keeps_versions = self.remote.kind.keeps_versions();
        if source.object.record.head.is_delete_marker {
            return Ok((0, self.copy_marker(change, source).await?));
        }
        let size = source.object.record.head.size;
        if !change.has_content {
            match self.copy_metadata(source, self.copy_id(source)).await {
                // The copy was deleted at the target.
                Err(error) if is_missing(&error) => {}
                result => return Ok(result.map(|()| (0, None))?),
            }
        }
        let replication = source.object.record.body.replication.as_ref();
        // The copy may exist: from an earlier attempt, or because this version came from the target.
        let is_probable = change.is_repeated.get()
            || change.event.rule == EXISTING
            || replication.is_some_and(|of| of.is_replica);
        if (is_probable || keeps_versions && size >= LOOK_FIRST_BYTES)
            && let Some(version) = self.find(source).await?
        {
            self.copy_metadata(source, version.clone()).await?;
            return Ok((0, Some(version).filter(|_| !keeps_versions)));
        }
        let version = match source.object.record.body.layout.parts_count() {
            Some(_) => self.copy_parts(change, source).await?,
            None => self.copy_whole(source).await?,
        };
        // If the target had this version, it has kept its own metadata.
        self.copy_metadata(source, version.clone().unwrap_or_default()).await?;
        Ok((size, version.filter(|_| !keeps_versions)))
    }

    async fn is_latest(&self, source: &Source<'_>) -> Result<bool, CopyError> {
        let (objects, bucket) = (self.store.objects(), source.bucket.record.id);
        let current = objects.get(bucket, source.key).await?;
        let latest = match current {
            Some(current) => Some(current),
            None => objects.delete_marker(bucket, source.key).await?,
        };
        Ok(latest.is_some_and(|latest| latest.record.head.version == source.original.version))
    }

    /// Returns the version id of an earlier copy.
    fn copy_id(&self, source: &Source<'_>) -> String {
        if self.remote.kind.keeps_versions() {
            return self.remote.version_text(source.original.version);
        }
        let replication = source.object.record.body.replication.as_ref();
        let copy = replication.and_then(|replication| replication.copy(replication_queue(&self.arn)));
        copy.and_then(|copy| copy.version.clone()).unwrap_or_default()
    }

    /// Looks for a copy from an earlier attempt. Returns its version id.
    async fn find(&self, source: &Source<'_>) -> Result<Option<String>, CopyError> {
        let keeps_versions = self.remote.kind.keeps_versions();
        let id = self.remote.version_text(source.original.version);
        let request = self.remote.request("HEAD", source.key.as_str());
        let request = if keeps_versions { request.with("versionId", &id) } else { request };
        // A refusal means that there is no such version, or that the credentials may not look for it.
        let Some(found) = unless_refused(self.remote.send(request).await)? else { return Ok(None) };
        let is_same = match keeps_versions {
            true => found.header("etag").map(|etag| etag.parse().ok()) == Some(source.original.etag),
            false => found.header(ORIGINAL_VERSION) == Some(id.as_str()),
        };
        Ok(is_same.then(|| version_id(&found).unwrap_or_default()))
    }

    async fn copy_marker(&self, change: &Change, source: &Source<'_>) -> Result<Option<String>, CopyError> {
        let is_probable = change.is_repeated.get() || change.event.rule == EXISTING;
        if is_probable
            && !self.remote.kind.keeps_versions()
            && let Some(marker) = self.remote.latest_marker(source.key.as_str()).await?
        {
            return Ok(Some(marker));
        }
        let is_minio = self.remote.kind == TargetKind::Minio;
        let header = is_minio.then(|| text_header("x-minio-source-deletemarker", "true"));
        let request = self.remote.request("DELETE", source.key.as_str()).with_headers(header);
        let response = self.remote.create(request, &source.original).await?;
        Ok(version_id(&response).filter(|_| !self.remote.kind.keeps_versions()))
    }

    /// Deletes the copy of a version that was deleted permanently.
    async fn delete_copy(&self, event: &Event) -> Result<(), CopyError> {
        let Some(version) = event.version else { return Ok(()) };
        let etag = event.content.as_ref().map(|(_, etag)| *etag);
        let original = Original { version, modified: event.at, etag, is_import: false };
        let (id, mut headers) = match (self.remote.kind.keeps_versions(), &event.copy) {
            (true, _) => (self.remote.version_text(original.version), self.remote.identity(&original)),
            (false, Some(copy)) => (copy.clone(), Vec::new()),
            // It was never copied.
            (false, None) => return Ok(()),
        };
        headers.push(text_header("x-amz-bypass-governance-retention", "true"));
        Ok(self.remote.delete(&event.key, &id, headers).await?)
    }

    /// Ends the upload of an object that no longer exists.
    async fn abort_upload(&self, change: &Change) -> Result<(), CopyError> {
        let Some(upload) = change.upload.borrow().clone() else { return Ok(()) };
        let request = self.remote.request("DELETE", &change.event.key).with("uploadId", &upload);
        Ok(unless_refused(self.remote.send(request).await).map(drop)?)
    }

    /// Sends what has changed since the version was written: tags, retention and legal hold.
    async fn copy_metadata(&self, source: &Source<'_>, version: String) -> Result<(), ClientError> {
        let body = &source.object.record.body;
        let Some(replication) = &body.replication else { return Ok(()) };
        let put = async |resource, changed: Timestamp, document| {
            if changed == Timestamp::default() {
                return Ok(());
            }
            let mut headers =
                self.remote.identity(&Original { modified: changed, ..source.original.clone() });
            if resource == "retention" {
                // It may be shorter than before.
                headers.push(text_header("x-amz-bypass-governance-retention", "true"));
            }
            let request = self.remote.request("PUT", source.key.as_str()).with(resource, "");
            let request = request.with_optional("versionId", &version).with_headers(headers);
            self.remote.send(request.with_document(document)).await.map(drop)
        };
        put("tagging", replication.tags_changed, s3_documents::tagging(&body.tags)).await?;
        let retention = body.retention.filter(|retention| retention.until > self.clock.now());
        let retention =
            s3_documents::retention(retention.map(|retention| (retention.mode.name(), retention.until)));
        put("retention", replication.retention_changed, retention).await?;
        let Some(is_on) = body.legal_hold else { return Ok(()) };
        put("legal-hold", replication.legal_hold_changed, s3_documents::legal_hold(is_on)).await
    }

    /// Returns the headers with the metadata of a new copy.
    fn headers(&self, source: &Source<'_>) -> HeaderList {
        let body = &source.object.record.body;
        let content = &body.headers;
        let mut headers: HeaderList = Vec::new();
        for (name, value) in [
            ("content-type", &content.content_type),
            ("cache-control", &content.cache_control),
            ("content-disposition", &content.content_disposition),
            ("content-encoding", &content.content_encoding),
            ("content-language", &content.content_language),
            ("expires", &content.expires),
            ("x-amz-website-redirect-location", &content.website_redirect),
        ] {
            headers.extend(value.as_ref().map(|value| (name.to_owned(), latin1(value))));
        }
        for (name, value) in &body.user_metadata {
            headers.push((format!("x-amz-meta-{name}"), latin1(value)));
        }
        headers.extend(s3_documents::tagging_header(&body.tags));
        // A retention that has ended would be refused.
        if let Some(retention) = body.retention.filter(|retention| retention.until > self.clock.now()) {
            headers.push(text_header("x-amz-object-lock-mode", retention.mode.name()));
            headers.push(text_header("x-amz-object-lock-retain-until-date", date::iso(retention.until)));
        }
        if body.legal_hold == Some(true) {
            headers.push(text_header("x-amz-object-lock-legal-hold", "ON"));
        }
        if self.remote.kind == TargetKind::Other {
            headers.push(text_header(ORIGINAL_VERSION, source.original.version.to_string()));
        }
        let rules = source.bucket.record.shared::<BucketReplication>().ok().flatten();
        let matching = rules.as_ref().map(|rules| rules.0.matching(source.key.as_str(), &body.tags));
        let rule = matching.into_iter().flatten().find(|rule| rule.destination == self.arn);
        self.add_settings(&mut headers, source, rule);
        headers
    }

    /// Adds storage class and encryption, which a rule can choose.
    fn add_settings(&self, headers: &mut HeaderList, source: &Source<'_>, rule: Option<&ReplicationRule>) {
        let own_class = Some(&source.object.record.head.storage_class)
            .filter(|class| !class.is_empty() && self.remote.kind == TargetKind::Holdall);
        let class = rule.and_then(|rule| rule.storage_class.as_ref()).or(own_class);
        headers.extend(class.map(|class| text_header("x-amz-storage-class", class.as_str())));
        // The target encrypts copies with keys of its own.
        match source.object.record.body.encryption.as_ref().map(|encryption| &encryption.holder) {
            Some(KeyHolder::Deployment { .. }) => {
                headers.push(text_header("x-amz-server-side-encryption", "AES256"));
            }
            Some(KeyHolder::KeyService { .. }) => {
                headers.push(text_header("x-amz-server-side-encryption", "aws:kms"));
                let key = rule.and_then(|rule| rule.kms_key.as_ref());
                headers.extend(
                    key.map(|key| text_header("x-amz-server-side-encryption-aws-kms-key-id", key.as_str())),
                );
            }
            Some(KeyHolder::Customer) | None => {}
        }
    }

    /// Returns the content of a range of the object.
    async fn open(
        &self,
        source: &Source<'_>,
        range: std::ops::Range<u64>,
    ) -> Result<OutgoingBody, CopyError> {
        let encryption = source.object.record.body.encryption.as_deref();
        let data_key = match encryption {
            Some(encryption) => Some(self.keys.data_key(encryption).await.map_err(CopyError::Refused)?),
            None => None,
        };
        let mut object = source.object.clone();
        for _ in 0..OPEN_ATTEMPTS {
            match self.store.blobs().open_with(&object, range.clone(), data_key.as_ref()).await {
                Ok(reader) => return Ok(self.body(reader)),
                Err(OpenError::Store(error)) => return Err(error.into()),
                // A newer version has moved the row.
                Err(OpenError::Changed) => {
                    let (bucket, version) = (source.bucket.record.id, source.original.version);
                    let Some(found) = self.store.objects().version(bucket, source.key, version).await? else {
                        break;
                    };
                    object = found;
                }
            }
        }
        Err(changed_meanwhile())
    }

    /// Returns the content of a reader as a stream that waits for the bandwidth limit.
    fn body(&self, reader: ObjectReader) -> OutgoingBody {
        let (length, begin) = (reader.length(), (reader, Rc::clone(&self.bandwidth), Bytes::new()));
        let stream = futures_util::stream::try_unfold(begin, async |(mut reader, bandwidth, mut rest)| {
            if rest.is_empty() {
                let Some(chunk) = std::future::poll_fn(|cx| reader.poll_next(cx)).await else {
                    return Ok(None);
                };
                rest = chunk.map_err(|error| error.to_string())?;
            }
            // Small pieces, so that a low limit does not look like a connection that has died.
            let piece = rest.split_to(rest.len().min(PIECE_BYTES));
            bandwidth.take(piece.len() as u64).await;
            Ok(Some((piece, (reader, bandwidth, rest))))
        });
        OutgoingBody::Stream(length, Box::pin(stream))
    }

    /// Returns the headers that let the target verify the content.
    fn digests(
        &self,
        source: &Source<'_>,
        md5: [u8; 16],
        checksum: Option<&crate::s3::checksum::Checksum>,
    ) -> HeaderList {
        let body = &source.object.record.body;
        let is_hidden = matches!(
            body.encryption.as_ref().map(|encryption| &encryption.holder),
            Some(KeyHolder::KeyService { .. } | KeyHolder::Customer)
        );
        let is_replica = body.replication.as_ref().is_some_and(|replication| replication.is_replica);
        let mut headers = Vec::new();
        if !is_hidden && !is_replica {
            headers.push(text_header("content-md5", BASE64.encode(md5)));
        }
        if let Some(checksum) = checksum.filter(|checksum| self.knows(checksum.algorithm())) {
            headers.push(text_header(checksum.algorithm().header(), checksum.to_base64()));
        }
        headers
    }

    /// Returns whether the target knows a checksum algorithm. Not all servers have the newer ones.
    fn knows(&self, algorithm: ChecksumAlgorithm) -> bool {
        use ChecksumAlgorithm as A;
        self.remote.kind == TargetKind::Holdall
            || matches!(algorithm, A::Crc32 | A::Crc32c | A::Sha1 | A::Sha256)
    }

    async fn copy_whole(&self, source: &Source<'_>) -> Result<Option<String>, CopyError> {
        let object = &source.object.record;
        let mut request = self.remote.request("PUT", source.key.as_str()).with_headers(self.headers(source));
        let checksum = object.body.checksum.as_ref().map(|checksum| &checksum.checksum);
        request.headers.extend(self.digests(source, object.head.etag.md5(), checksum));
        request.body = self.open(source, 0..object.head.size).await?;
        Ok(version_id(&self.remote.create(request, &source.original).await?))
    }

    /// Copies a multipart object with the same parts, so that its ETag stays the same. After an interruption it continues with the
    /// next part.
    async fn copy_parts(&self, change: &Change, source: &Source<'_>) -> Result<Option<String>, CopyError> {
        let key = source.key.as_str();
        let parts =
            self.store.blobs().parts_of(&source.object.record).await.map_err(|error| match error {
                OpenError::Store(error) => error.into(),
                OpenError::Changed => changed_meanwhile(),
            })?;
        let upload = change.upload.borrow().clone();
        let earlier = match upload {
            Some(upload) => self.remote.parts(key, &upload).await?.map(|parts| (upload, parts)),
            None => None,
        };
        let (upload, done) = match earlier {
            Some(earlier) => earlier,
            None => (self.begin_upload(change, source).await?, Vec::new()),
        };
        let algorithm = self.announced_checksum(source).map(|checksum| checksum.checksum.algorithm());
        let (mut listed, mut start) = (Vec::new(), 0);
        for part in &parts {
            let etag = match done.iter().find(|done| done.number == part.number) {
                Some(done) => done.etag.clone(),
                None => self.copy_part(source, &upload, part, start).await?,
            };
            let checksum = part.checksum.clone().filter(|checksum| Some(checksum.algorithm()) == algorithm);
            listed.push(UploadedPart { checksum, ..UploadedPart::new(part.number, &etag) });
            start += part.size;
        }
        Ok(self.remote.complete_upload(key, &upload, &source.original, &listed).await?)
    }

    /// Returns the checksum whose algorithm and type an upload names at its beginning.
    fn announced_checksum<'a>(&self, source: &'a Source<'_>) -> Option<&'a ObjectChecksum> {
        let checksum = source.object.record.body.checksum.as_ref()?;
        let algorithm = checksum.checksum.algorithm();
        // The target computes the default by itself.
        let is_default =
            (algorithm, checksum.kind) == (ChecksumAlgorithm::Crc64Nvme, ChecksumType::FullObject);
        (!is_default && self.knows(algorithm)).then_some(checksum)
    }

    async fn begin_upload(&self, change: &Change, source: &Source<'_>) -> Result<String, CopyError> {
        let mut headers = self.headers(source);
        if let Some(checksum) = self.announced_checksum(source) {
            headers.push(text_header("x-amz-checksum-algorithm", checksum.checksum.algorithm().name()));
            headers.push(text_header("x-amz-checksum-type", checksum.kind.name()));
        }
        let upload = self.remote.create_upload(source.key.as_str(), &source.original, headers).await?;
        if let Some(row) = change.rows.first() {
            change.upload.replace(Some(upload.clone()));
            let event = Event { copy: Some(upload.clone()), ..change.event.clone() };
            self.store.job_state().note_upload(row, &event).await?;
        }
        Ok(upload)
    }

    async fn copy_part(
        &self,
        source: &Source<'_>,
        upload: &str,
        part: &PartEntry,
        start: u64,
    ) -> Result<String, CopyError> {
        let number = part.number.to_string();
        let request = self.remote.request("PUT", source.key.as_str()).with("partNumber", &number);
        let mut request = request.with("uploadId", upload);
        request.headers = self.digests(source, part.md5, part.checksum.as_ref());
        request.body = self.open(source, start..start + part.size).await?;
        let etag = self.remote.send(request).await?.header("etag").map(str::to_owned);
        etag.ok_or_else(|| CopyError::Unavailable("the response has no ETag".to_owned()))
    }
}

/// Returns the bytes of a header value, which has one `char` for each byte.
fn latin1(value: &str) -> Vec<u8> {
    value.chars().map(|letter| letter as u8).collect()
}
