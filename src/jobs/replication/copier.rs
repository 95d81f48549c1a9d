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
use super::remote::Headers;
use super::remote::Remote;
use super::remote::header;
use super::transport::BodyStream;
use super::transport::TargetBody;
use crate::auth::Secret;
use crate::auth::sign::encoded;
use crate::base::Timestamp;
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
use crate::s3::date;
use crate::s3::event::EventType;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::replication::ReplicationRule;
use crate::s3::xml::write::Writer;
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
    pub(super) is_late: bool,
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

fn unavailable(error: &Error) -> CopyError {
    CopyError::Unavailable(error.to_string())
}

impl Copier {
    /// Copies a change, and notes the result in the metadata. Returns the number of bytes that were sent.
    pub(super) async fn copy(&self, change: &Change) -> Result<u64, CopyError> {
        let event = &change.event;
        let (Ok(name), Ok(key)) = (BucketName::new(&event.bucket), ObjectKey::new(&event.key)) else {
            let forgotten = self.store.job_state().forget_events(change.rows.clone()).await;
            return forgotten.map(|()| 0).map_err(|error| unavailable(&error));
        };
        if event.kind == EventType::Delete {
            self.delete_copy(event).await?;
            return self.finish(change, &key, None, None).await.map(|_| 0);
        }
        let bucket = self.store.buckets().get(&name).await.map_err(|error| unavailable(&error))?;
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
        if change.is_late && !self.remote.kind.keeps_versions() && !self.is_latest(&source).await? {
            // It would become the latest version there.
            tracing::warn!(
                target = self.arn,
                key = event.key,
                "an old version is not copied, because a later one was"
            );
            let forgotten = self.store.job_state().forget_events(change.rows.clone()).await;
            return forgotten.map(|()| 0).map_err(|error| unavailable(&error));
        }
        let (bytes, copy) = self.copy_version(change, &source).await.map_err(|error| match error {
            CopyError::Refused(reason) => CopyError::Refused(format!("{}: {reason}", event.key)),
            error => error,
        })?;
        let exists = self.finish(change, &key, Some(&source.object), copy.clone()).await?;
        if let Some(copy) = copy.filter(|_| !exists) {
            // The version was deleted while it was copied, and nobody else knows the id of its copy.
            let query = format!("versionId={}", encoded(&copy));
            self.remote.delete(key.as_str(), query, Vec::new()).await?;
        }
        Ok(bytes)
    }

    /// Notes that the target has refused a change.
    pub(super) async fn refuse(&self, change: &Change) -> Result<(), CopyError> {
        let event = &change.event;
        let (Ok(name), Ok(key)) = (BucketName::new(&event.bucket), ObjectKey::new(&event.key)) else {
            return Ok(());
        };
        let bucket = self.store.buckets().get(&name).await.map_err(|error| unavailable(&error))?;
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
        let refused = self.store.job_state().refuse_copy(processed, &event).await;
        refused.map_err(|error| unavailable(&error))
    }

    async fn version(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        event: &Event,
    ) -> Result<Option<Object>, CopyError> {
        let Some(version) = event.version else { return Ok(None) };
        let found = self.store.objects().version(bucket.record.id, key, version).await;
        found.map_err(|error| unavailable(&error))
    }

    async fn finish(
        &self,
        change: &Change,
        key: &ObjectKey,
        object: Option<&Object>,
        copy: Option<String>,
    ) -> Result<bool, CopyError> {
        let processed = ProcessedChange { target: &self.arn, rows: change.rows.clone(), key, object, copy };
        self.store.job_state().finish_copy(processed).await.map_err(|error| unavailable(&error))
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
                Err(CopyError::Refused(reason)) if is_missing(&reason) => {}
                result => return result.map(|()| (0, None)),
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
        let current = objects.get(bucket, source.key).await.map_err(|error| unavailable(&error))?;
        let latest = match current {
            Some(current) => Some(current),
            None => objects.delete_marker(bucket, source.key).await.map_err(|error| unavailable(&error))?,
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
        let query = if keeps_versions { format!("versionId={}", encoded(&id)) } else { String::new() };
        let sent =
            self.remote.send("HEAD", source.key.as_str(), query, Vec::new(), TargetBody::Bytes(Bytes::new()));
        let found = match sent.await {
            Ok(found) => found,
            // There is no such version, or nobody may look for it.
            Err(CopyError::Refused(_)) => return Ok(None),
            Err(error) => return Err(error),
        };
        let version = found.header("x-amz-version-id").unwrap_or_default().to_owned();
        let is_same = match keeps_versions {
            true => found.header("etag").map(|etag| etag.parse().ok()) == Some(source.original.etag),
            false => found.header(ORIGINAL_VERSION) == Some(id.as_str()),
        };
        Ok(is_same.then_some(version))
    }

    async fn copy_marker(&self, change: &Change, source: &Source<'_>) -> Result<Option<String>, CopyError> {
        let is_probable = change.is_repeated.get() || change.event.rule == EXISTING;
        if is_probable
            && !self.remote.kind.keeps_versions()
            && let Some(marker) = self.remote.latest_marker(source.key.as_str()).await?
        {
            return Ok(Some(marker));
        }
        let (query, mut headers) = self.remote.identity(&source.original);
        if self.remote.kind == TargetKind::Minio {
            headers.push(header("x-minio-source-deletemarker", "true"));
        }
        let body = TargetBody::Bytes(Bytes::new());
        let response = self.remote.send("DELETE", source.key.as_str(), query, headers, body).await?;
        let version = response.header("x-amz-version-id").map(str::to_owned);
        Ok(version.filter(|_| !self.remote.kind.keeps_versions()))
    }

    /// Deletes the copy of a version that was deleted permanently.
    async fn delete_copy(&self, event: &Event) -> Result<(), CopyError> {
        let Some(version) = event.version else { return Ok(()) };
        let etag = event.content.as_ref().map(|(_, etag)| *etag);
        let original = Original { version, modified: event.at, etag, is_import: false };
        let (id, mut headers) = match (self.remote.kind.keeps_versions(), &event.copy) {
            (true, _) => (self.remote.version_text(original.version), self.remote.identity(&original).1),
            (false, Some(copy)) => (copy.clone(), Vec::new()),
            // It was never copied.
            (false, None) => return Ok(()),
        };
        headers.push(header("x-amz-bypass-governance-retention", "true"));
        self.remote.delete(&event.key, format!("versionId={}", encoded(&id)), headers).await
    }

    /// Ends the upload of an object that no longer exists.
    async fn abort_upload(&self, change: &Change) -> Result<(), CopyError> {
        let Some(upload) = change.upload.borrow().clone() else { return Ok(()) };
        let query = format!("uploadId={}", encoded(&upload));
        let body = TargetBody::Bytes(Bytes::new());
        match self.remote.send("DELETE", &change.event.key, query, Vec::new(), body).await {
            Err(CopyError::Refused(_)) => Ok(()),
            result => result.map(drop),
        }
    }

    /// Sends what has changed since the version was written: tags, retention and legal hold.
    async fn copy_metadata(&self, source: &Source<'_>, version: String) -> Result<(), CopyError> {
        let (body, key) = (&source.object.record.body, source.key.as_str());
        let Some(replication) = &body.replication else { return Ok(()) };
        let changed = |at: Timestamp| {
            let original = Original { modified: at, ..source.original.clone() };
            (at != Timestamp::default()).then(|| self.remote.identity(&original).1)
        };
        if let Some(headers) = changed(replication.tags_changed) {
            let mut writer = Writer::document("Tagging", 256);
            writer.open("TagSet");
            for (name, value) in &body.tags {
                writer.open("Tag").text("Key", name).text("Value", value).close("Tag");
            }
            writer.close("TagSet");
            let document = writer.finish("Tagging");
            self.remote.put_metadata(key, ("tagging", &version), headers, document).await?;
        }
        if let Some(mut headers) = changed(replication.retention_changed) {
            // It may be shorter than before.
            headers.push(header("x-amz-bypass-governance-retention", "true"));
            let mut writer = Writer::document("Retention", 256);
            if let Some(retention) = body.retention.filter(|retention| retention.until > self.clock.now()) {
                writer.text("Mode", retention.mode.name()).date("RetainUntilDate", retention.until);
            }
            let document = writer.finish("Retention");
            self.remote.put_metadata(key, ("retention", &version), headers, document).await?;
        }
        if let (Some(headers), Some(hold)) = (changed(replication.legal_hold_changed), body.legal_hold) {
            let mut writer = Writer::document("LegalHold", 128);
            writer.text("Status", if hold { "ON" } else { "OFF" });
            let document = writer.finish("LegalHold");
            self.remote.put_metadata(key, ("legal-hold", &version), headers, document).await?;
        }
        Ok(())
    }

    /// Returns the headers with the metadata of a new copy.
    fn headers(&self, source: &Source<'_>) -> Headers {
        let body = &source.object.record.body;
        let content = &body.headers;
        let mut headers: Headers = Vec::new();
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
        if !body.tags.is_empty() {
            let tag = |(name, value): &(String, String)| format!("{}={}", encoded(name), encoded(value));
            headers.push(header("x-amz-tagging", body.tags.iter().map(tag).collect::<Vec<_>>().join("&")));
        }
        // A retention that has ended would be refused.
        if let Some(retention) = body.retention.filter(|retention| retention.until > self.clock.now()) {
            headers.push(header("x-amz-object-lock-mode", retention.mode.name()));
            headers.push(header("x-amz-object-lock-retain-until-date", date::iso(retention.until)));
        }
        if body.legal_hold == Some(true) {
            headers.push(header("x-amz-object-lock-legal-hold", "ON"));
        }
        if self.remote.kind == TargetKind::Other {
            headers.push(header(ORIGINAL_VERSION, source.original.version.to_string()));
        }
        let rules = source.bucket.record.shared::<BucketReplication>().ok().flatten();
        let matching = rules.as_ref().map(|rules| rules.0.matching(source.key.as_str(), &body.tags));
        let rule = matching.into_iter().flatten().find(|rule| rule.destination == self.arn);
        self.add_settings(&mut headers, source, rule);
        headers
    }

    /// Adds storage class and encryption, which a rule can choose.
    fn add_settings(&self, headers: &mut Headers, source: &Source<'_>, rule: Option<&ReplicationRule>) {
        let own_class = Some(&source.object.record.head.storage_class)
            .filter(|class| !class.is_empty() && self.remote.kind == TargetKind::Holdall);
        let class = rule.and_then(|rule| rule.storage_class.as_ref()).or(own_class);
        headers.extend(class.map(|class| header("x-amz-storage-class", class.as_str())));
        // The target encrypts copies with keys of its own.
        match source.object.record.body.encryption.as_ref().map(|encryption| &encryption.holder) {
            Some(KeyHolder::Deployment { .. }) => {
                headers.push(header("x-amz-server-side-encryption", "AES256"));
            }
            Some(KeyHolder::KeyService { .. }) => {
                headers.push(header("x-amz-server-side-encryption", "aws:kms"));
                let key = rule.and_then(|rule| rule.kms_key.as_ref());
                headers.extend(
                    key.map(|key| header("x-amz-server-side-encryption-aws-kms-key-id", key.as_str())),
                );
            }
            Some(KeyHolder::Customer) | None => {}
        }
    }

    /// Returns the content of a range of the object.
    async fn open(&self, source: &Source<'_>, range: std::ops::Range<u64>) -> Result<TargetBody, CopyError> {
        let encryption = source.object.record.body.encryption.as_deref();
        let data_key = match encryption {
            Some(encryption) => Some(self.keys.data_key(encryption).await.map_err(CopyError::Refused)?),
            None => None,
        };
        let mut object = source.object.clone();
        for _ in 0..OPEN_ATTEMPTS {
            match self.store.blobs().open_with(&object, range.clone(), data_key.as_ref()).await {
                Ok(reader) => return Ok(self.body(reader)),
                Err(OpenError::Store(error)) => return Err(unavailable(&error)),
                // A newer version has moved the row.
                Err(OpenError::Changed) => {
                    let id = (source.bucket.record.id, source.key, source.original.version);
                    let found = self.store.objects().version(id.0, id.1, id.2).await;
                    let Some(found) = found.map_err(|error| unavailable(&error))? else { break };
                    object = found;
                }
            }
        }
        Err(CopyError::Unavailable("the object changes while it is copied".to_owned()))
    }

    fn body(&self, mut reader: ObjectReader) -> TargetBody {
        let (length, bandwidth) = (reader.length(), Rc::clone(&self.bandwidth));
        let stream = async_stream_of(move |cx| reader.poll_next(cx), bandwidth);
        TargetBody::Stream(length, stream)
    }

    /// Returns the headers that let the target verify the content.
    fn digests(
        &self,
        source: &Source<'_>,
        md5: [u8; 16],
        checksum: Option<&crate::s3::checksum::Checksum>,
    ) -> Headers {
        let body = &source.object.record.body;
        let is_hidden = matches!(
            body.encryption.as_ref().map(|encryption| &encryption.holder),
            Some(KeyHolder::KeyService { .. } | KeyHolder::Customer)
        );
        let is_replica = body.replication.as_ref().is_some_and(|replication| replication.is_replica);
        let mut headers = Vec::new();
        if !is_hidden && !is_replica {
            headers.push(header("content-md5", BASE64.encode(md5)));
        }
        if let Some(checksum) = checksum.filter(|checksum| self.knows(checksum.algorithm())) {
            headers.push(header(checksum.algorithm().header(), checksum.to_base64()));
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
        let (query, identity) = self.remote.identity(&source.original);
        let mut headers = self.headers(source);
        headers.extend(identity);
        let checksum = object.body.checksum.as_ref().map(|checksum| &checksum.checksum);
        headers.extend(self.digests(source, object.head.etag.md5(), checksum));
        let body = self.open(source, 0..object.head.size).await?;
        let response = self.remote.send("PUT", source.key.as_str(), query, headers, body).await?;
        Ok(response.header("x-amz-version-id").map(str::to_owned))
    }

    /// Copies a multipart object with the same parts, so that its ETag stays the same. After an interruption it continues with the
    /// next part.
    async fn copy_parts(&self, change: &Change, source: &Source<'_>) -> Result<Option<String>, CopyError> {
        let key = source.key.as_str();
        let parts =
            self.store.blobs().parts_of(&source.object.record).await.map_err(|error| match error {
                OpenError::Store(error) => unavailable(&error),
                OpenError::Changed => {
                    CopyError::Unavailable("the object changes while it is copied".to_owned())
                }
            })?;
        let upload = change.upload.borrow().clone();
        let earlier = match upload {
            Some(upload) => self.remote.parts(key, &upload).await?.map(|parts| (upload, parts)),
            None => None,
        };
        let (upload, mut done) = match earlier {
            Some(earlier) => earlier,
            None => (self.begin_upload(change, source).await?, Vec::new()),
        };
        let mut start = 0;
        for part in &parts {
            if !done.iter().any(|(number, _)| *number == part.number) {
                let etag = self.copy_part(source, (&upload, part), start).await?;
                done.push((part.number, etag));
            }
            start += part.size;
        }
        done.sort_unstable();
        let identity = self.remote.identity(&source.original).1;
        let response = self.remote.complete_upload(key, &upload, identity, &done).await?;
        Ok(response.header("x-amz-version-id").map(str::to_owned))
    }

    async fn begin_upload(&self, change: &Change, source: &Source<'_>) -> Result<String, CopyError> {
        let mut headers = self.headers(source);
        if let Some(checksum) = &source.object.record.body.checksum {
            let (algorithm, kind) = (checksum.checksum.algorithm(), checksum.kind);
            // Without these headers, the target computes the default.
            let is_default = (algorithm, kind) == (ChecksumAlgorithm::Crc64Nvme, ChecksumType::FullObject);
            if !is_default && self.knows(algorithm) {
                headers.push(header("x-amz-checksum-algorithm", algorithm.name()));
                headers.push(header("x-amz-checksum-type", kind.name()));
            }
        }
        let upload = self.remote.create_upload(source.key.as_str(), &source.original, headers).await?;
        if let Some(row) = change.rows.first() {
            change.upload.replace(Some(upload.clone()));
            let event = Event { copy: Some(upload.clone()), ..change.event.clone() };
            let noted = self.store.job_state().note_upload(row, &event).await;
            noted.map_err(|error| unavailable(&error))?;
        }
        Ok(upload)
    }

    async fn copy_part(
        &self,
        source: &Source<'_>,
        (upload, part): (&str, &PartEntry),
        start: u64,
    ) -> Result<String, CopyError> {
        let query = format!("partNumber={}&uploadId={}", part.number, encoded(upload));
        let headers = self.digests(source, part.md5, part.checksum.as_ref());
        let body = self.open(source, start..start + part.size).await?;
        let response = self.remote.send("PUT", source.key.as_str(), query, headers, body).await?;
        let etag = response.header("etag").map(|etag| etag.trim_matches('"').to_owned());
        etag.ok_or_else(|| CopyError::Unavailable("the response has no ETag".to_owned()))
    }
}

/// Returns the stream of a reader, which waits for the bandwidth limit.
fn async_stream_of(
    read: impl FnMut(&mut std::task::Context<'_>) -> std::task::Poll<Option<Result<Bytes, Error>>> + 'static,
    bandwidth: Rc<Bandwidth>,
) -> BodyStream {
    let begin = (read, bandwidth, Bytes::new());
    Box::pin(futures_util::stream::unfold(begin, async |(mut read, bandwidth, mut rest)| {
        if rest.is_empty() {
            match std::future::poll_fn(&mut read).await? {
                Ok(chunk) => rest = chunk,
                Err(error) => return Some((Err(error.to_string()), (read, bandwidth, rest))),
            }
        }
        // Small pieces, so that a low limit does not look like a connection that has died.
        let piece = rest.split_to(rest.len().min(PIECE_BYTES));
        bandwidth.take(piece.len() as u64).await;
        Some((Ok(piece), (read, bandwidth, rest)))
    }))
}

/// Returns whether the target has refused a request because it does not have the version.
fn is_missing(reason: &str) -> bool {
    ["NoSuchVersion", "NoSuchKey"].iter().any(|code| reason.contains(code))
}

/// Returns the bytes of a header value, which has one `char` for each byte.
fn latin1(value: &str) -> Vec<u8> {
    value.chars().map(|letter| letter as u8).collect()
}
