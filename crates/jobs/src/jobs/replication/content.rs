//! Sends the content of a version, in one request or in parts.
//!
//! Every request has the MD5 of its body. AWS demands it for locked objects, and the signature does not cover a stream.

use std::ops::Range;
use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;

use super::copier::Change;
use super::copier::Copier;
use super::copier::Source;
use super::new_upload::NewUpload;
use super::parts::SentPart;
use super::parts::plan;
use super::remote::CopyError;
use super::remote::is_refusal;
use super::remote::version_id;
use crate::client::ClientError;
use crate::client::HeaderList;
use crate::client::OutgoingBody;
use crate::client::UploadedPart;
use crate::client::text_header;
use crate::meta::records::KeyHolder;
use crate::meta::records::TargetKind;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::Hasher;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::event::EventType;
use crate::store::ObjectReader;
use crate::store::OpenError;

/// Number of bytes that are sent at once.
const PIECE_BYTES: usize = 64 << 10;

/// Attempts to open an object that other requests move at the same time.
const OPEN_ATTEMPTS: usize = 8;

/// Guesses of an attempt. If the target refuses one, the next attempt does without it.
#[derive(Clone, Copy)]
struct Guesses {
    /// The ETag is the MD5 of the content. It is not after SSE-KMS, here or at the server that the object came from.
    has_md5: bool,
    /// The target has a key with the same name as that of the original.
    has_key: bool,
    /// The target reads the body before it answers. MinIO closes the connection when it refuses a large one, which hides the reason.
    /// The next attempt then waits for `100 Continue`.
    reads_body: bool,
}

/// Reason why an attempt has failed.
enum UploadFailure {
    Target(ClientError),
    Source(CopyError),
}

impl From<ClientError> for UploadFailure {
    fn from(error: ClientError) -> Self {
        Self::Target(error)
    }
}

impl From<CopyError> for UploadFailure {
    fn from(error: CopyError) -> Self {
        Self::Source(error)
    }
}

fn changed_meanwhile() -> CopyError {
    CopyError::Unavailable("the object changes while it is copied".to_owned())
}

impl Copier {
    /// Sends the content of a version with its metadata. Returns the version id of the copy.
    pub(super) async fn copy_content(
        &self,
        change: &Change,
        source: &Source<'_>,
    ) -> Result<Option<String>, CopyError> {
        let body = &source.object.record.body;
        let has_kms =
            matches!(body.encryption.as_ref().map(|of| &of.holder), Some(KeyHolder::KeyService { .. }));
        let is_foreign = body.replication.as_ref().is_some_and(|of| of.is_replica || of.is_imported);
        let mut guesses = Guesses { has_md5: !has_kms && !is_foreign, has_key: has_kms, reads_body: true };
        let may_ask_first = self.remote.kind == TargetKind::Minio
            && body.layout.parts_count().is_none()
            && source.object.record.head.size > 0;
        loop {
            let sent = match body.layout.parts_count() {
                Some(_) => self.copy_parts(change, source, guesses).await,
                None => self.copy_whole(source, guesses).await,
            };
            match sent {
                Ok(version) => return Ok(version),
                Err(UploadFailure::Target(error)) if guesses.has_md5 && error.code() == "BadDigest" => {
                    guesses.has_md5 = false
                }
                Err(UploadFailure::Target(error)) if guesses.has_key && error.code().starts_with("KMS.") => {
                    guesses.has_key = false
                }
                Err(UploadFailure::Target(ClientError::Unavailable(_)))
                    if guesses.reads_body && may_ask_first =>
                {
                    guesses.reads_body = false
                }
                // Not all servers say that the encryption is the reason.
                Err(UploadFailure::Target(error)) if body.encryption.is_some() && is_refusal(&error) => {
                    return Err(CopyError::Refused(format!(
                        "{error} (the copy must be encrypted, like its original)"
                    )));
                }
                Err(UploadFailure::Target(error)) => return Err(error.into()),
                Err(UploadFailure::Source(error)) => return Err(error),
            }
        }
    }

    /// Ends the upload of a change, if it has one.
    pub(super) async fn abort_upload(&self, change: &Change) -> Result<(), CopyError> {
        // Older releases have divided objects in another way, so their uploads are not continued.
        let old = change.event.copy.clone().filter(|_| change.event.kind != EventType::Delete);
        let own = change.upload.borrow().clone();
        for upload in own.iter().chain(&old) {
            self.remote.abort_upload(&change.event.key, upload).await?;
        }
        change.upload.replace(None);
        Ok(())
    }

    async fn copy_whole(
        &self,
        source: &Source<'_>,
        guesses: Guesses,
    ) -> Result<Option<String>, UploadFailure> {
        let object = &source.object.record;
        let checksum = object.body.checksum.as_ref().map(|checksum| checksum.checksum.clone());
        let algorithm = checksum.as_ref().map(Checksum::algorithm).filter(|algorithm| self.knows(*algorithm));
        let whole =
            SentPart { number: 0, range: 0..object.head.size, md5: Some(object.head.etag.md5()), checksum };
        let (md5, checksum) = self.digests(source, &whole, guesses, algorithm).await?;
        let request = self
            .remote
            .request("PUT", source.key.as_str())
            .with_headers(self.headers(source, guesses.has_key));
        let expect = (!guesses.reads_body).then(|| text_header("expect", "100-continue"));
        let mut request = request.with_headers(digest_headers(&md5, checksum.as_ref())).with_headers(expect);
        request.body = self.body(self.open(source, whole.range).await?);
        Ok(version_id(&self.remote.create(request, &source.original).await?))
    }

    /// Copies a multipart object. After an interruption it continues with the next part.
    async fn copy_parts(
        &self,
        change: &Change,
        source: &Source<'_>,
        guesses: Guesses,
    ) -> Result<Option<String>, UploadFailure> {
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
            None => (self.begin_upload(change, source, guesses).await?, Vec::new()),
        };
        let algorithm = self.announced_checksum(source).map(|checksum| checksum.checksum.algorithm());
        let mut listed = Vec::new();
        for part in plan(&parts, self.remote.kind == TargetKind::Holdall) {
            let known = part.checksum.clone().filter(|checksum| Some(checksum.algorithm()) == algorithm);
            let (etag, checksum) = match done.iter().find(|done| done.number == part.number) {
                Some(done) if known.is_some() || algorithm.is_none() => (done.etag.clone(), known),
                Some(done) => (done.etag.clone(), self.digests(source, &part, guesses, algorithm).await?.1),
                None => {
                    let (md5, checksum) = self.digests(source, &part, guesses, algorithm).await?;
                    let headers = digest_headers(&md5, checksum.as_ref());
                    (self.copy_part(source, &upload, &part, headers).await?, checksum)
                }
            };
            listed.push(UploadedPart { checksum, ..UploadedPart::new(part.number, &etag) });
        }
        let version = self.remote.complete_upload(key, &upload, &source.original, &listed).await?;
        change.upload.replace(None);
        Ok(version)
    }

    /// Returns whether the target knows a checksum algorithm. Not all servers have the newer ones.
    fn knows(&self, algorithm: ChecksumAlgorithm) -> bool {
        use ChecksumAlgorithm as A;
        self.remote.kind == TargetKind::Holdall
            || matches!(algorithm, A::Crc32 | A::Crc32c | A::Sha1 | A::Sha256)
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

    async fn begin_upload(
        &self,
        change: &Change,
        source: &Source<'_>,
        guesses: Guesses,
    ) -> Result<String, UploadFailure> {
        self.abort_upload(change).await?;
        let mut headers = self.headers(source, guesses.has_key);
        if let Some(checksum) = self.announced_checksum(source) {
            headers.push(text_header("x-amz-checksum-algorithm", checksum.checksum.algorithm().name()));
            headers.push(text_header("x-amz-checksum-type", checksum.kind.name()));
        }
        let upload =
            NewUpload::begin(&self.remote, source.key.as_str(), source.original.clone(), headers).await?;
        change.upload.replace(Some(upload.id.clone()));
        if let Some(row) = change.rows.first() {
            let noted = change.joined(change.notes.reason.as_deref());
            self.store.job_state().note_upload(row, &noted).await.map_err(CopyError::from)?;
        }
        Ok(upload.keep())
    }

    async fn copy_part(
        &self,
        source: &Source<'_>,
        upload: &str,
        part: &SentPart,
        headers: HeaderList,
    ) -> Result<String, UploadFailure> {
        let number = part.number.to_string();
        let request = self.remote.request("PUT", source.key.as_str()).with("partNumber", &number);
        let mut request = request.with("uploadId", upload).with_headers(headers);
        request.body = self.body(self.open(source, part.range.clone()).await?);
        let etag = self.remote.send(request).await?.header("etag").map(str::to_owned);
        Ok(etag.ok_or_else(|| CopyError::Unavailable("the response has no ETag".to_owned()))?)
    }

    /// Returns the MD5 of a part, and its checksum with this algorithm. If one of them is not known, the part is read for that.
    async fn digests(
        &self,
        source: &Source<'_>,
        part: &SentPart,
        guesses: Guesses,
        algorithm: Option<ChecksumAlgorithm>,
    ) -> Result<(Vec<u8>, Option<Checksum>), CopyError> {
        let known = part.checksum.clone().filter(|checksum| Some(checksum.algorithm()) == algorithm);
        let mut other = algorithm.filter(|_| known.is_none()).map(Hasher::new);
        if let Some(md5) = part.md5.filter(|_| guesses.has_md5 && other.is_none()) {
            return Ok((md5.to_vec(), known));
        }
        let (mut reader, mut md5) =
            (self.open(source, part.range.clone()).await?, Hasher::new(ChecksumAlgorithm::Md5));
        while let Some(chunk) = std::future::poll_fn(|cx| reader.poll_next(cx)).await {
            let chunk = chunk.map_err(|error| CopyError::Unavailable(error.to_string()))?;
            other.iter_mut().chain([&mut md5]).for_each(|hasher| hasher.update(&chunk));
            // All jobs share this thread.
            tokio::task::yield_now().await;
        }
        Ok((md5.finish().value().to_vec(), known.or(other.map(Hasher::finish))))
    }

    /// Opens a range of the object.
    async fn open(&self, source: &Source<'_>, range: Range<u64>) -> Result<ObjectReader, CopyError> {
        let data_key = match source.object.record.body.encryption.as_deref() {
            Some(encryption) => Some(self.keys.data_key(encryption).await.map_err(CopyError::Refused)?),
            None => None,
        };
        let mut object = source.object.clone();
        for _ in 0..OPEN_ATTEMPTS {
            match self.store.blobs().open_with(&object, range.clone(), data_key.as_ref()).await {
                Ok(reader) => return Ok(reader),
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
}

/// Returns the headers that let the target verify the content.
fn digest_headers(md5: &[u8], checksum: Option<&Checksum>) -> HeaderList {
    let checksum = checksum.map(|checksum| text_header(checksum.algorithm().header(), checksum.to_base64()));
    [text_header("content-md5", BASE64.encode(md5))].into_iter().chain(checksum).collect()
}
