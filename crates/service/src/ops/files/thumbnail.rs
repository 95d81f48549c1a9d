//! Thumbnails of files. Each request is authorized as a GetObject, so a thumbnail needs the permissions and the key of its file.
//! It comes from memory, from the store, or from a child process. The store is a cache, so its failures fail no request.

use std::borrow::Cow;
use std::fmt::Display;
use std::time::Duration;
use std::time::Instant;

use bytes::Bytes;
use futures_util::stream;
use parking_lot::Mutex;
use quick_cache::Weighter;
use quick_cache::sync::Cache;

use super::AccessValues;
use super::FileAccess;
use super::check_requester_pays;
use super::invalid;
use super::object_key;
use super::photos::library::PhotoLibraries;
use super::thumbnail_queue::ThumbnailQueue;
use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationRequest;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::object::ObjectRef;
use crate::ops::object::readable::ReadableVersion;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::store::previews::PREVIEW_BYTES_MAX;
use crate::store::previews::PreviewName;
use crate::store::previews::PreviewSubject;
use crate::sys::timer;
use crate::thumbnail::ThumbnailSize;
use crate::thumbnail::child;
use crate::thumbnail::child::Rendering;

/// Memory for small thumbnails in bytes: about 2,000 of photos.
const CACHE_BYTES: u64 = 32 << 20;

/// Part of every tag. A new number makes browsers replace the thumbnails of earlier releases.
const RENDERING: u8 = 3;

/// Time after which a bad file is tried again. The server may have another decoder or more memory by then.
const BAD_FILE_TIME: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Time for which all but the small thumbnails are stored. They take 30 times the space, and are seldom needed again.
pub(super) const LARGE_TIME: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// Longest wait for the commit of a thumbnail.
const COMMIT_WAIT: Duration = Duration::from_secs(2);

/// Files whose numbers the server remembers: some screens of a gallery for each of many people.
const NUMBERED_FILES: usize = 20_000;

/// Time between two warnings about previews that cannot be stored. One screen of a gallery would cause a hundred.
const WARNING_PAUSE: Duration = Duration::from_secs(60);

/// Killed children after which a file is not tried again until a restart. It may be the reason why the kernel lacks memory.
const KILLS_MAX: u8 = 3;

/// State of the thumbnails of a server.
pub(in crate::ops) struct Thumbnails {
    /// Thumbnails by their ids. An empty one stands for a failure that is not stored.
    cache: Cache<String, Bytes, ThumbnailWeight>,
    queue: ThumbnailQueue,
    /// Bucket and key of a file, by a caller and the number that sync clients know it by.
    pub(super) numbered: Cache<(String, u64), (String, String)>,
    pub(super) libraries: PhotoLibraries,
    /// Numbers of killed children, by the ids of their thumbnails.
    kills: Cache<String, u8>,
    last_warning: Mutex<Option<Instant>>,
}

#[derive(Clone)]
struct ThumbnailWeight;

impl Weighter<String, Bytes> for ThumbnailWeight {
    fn weight(&self, _: &String, jpeg: &Bytes) -> u64 {
        jpeg.len() as u64 + 256
    }
}

impl Thumbnails {
    pub(in crate::ops) fn new() -> Self {
        Self {
            cache: Cache::with_weighter(2000, CACHE_BYTES, ThumbnailWeight),
            numbered: Cache::new(NUMBERED_FILES),
            libraries: PhotoLibraries::new(),
            kills: Cache::new(1000),
            last_warning: Mutex::new(None),
            queue: ThumbnailQueue::new(),
        }
    }

    /// Warns that a preview or a batch of capture dates was not stored.
    pub(super) fn report_unstored(&self, error: &dyn Display) {
        let mut last = self.last_warning.lock();
        if last.is_none_or(|last| timer::since(last) >= WARNING_PAUSE) {
            *last = Some(timer::now());
            tracing::warn!(%error, "previews or capture dates cannot be stored, so they are computed repeatedly");
        }
    }

    /// Counts a killed child. Returns whether the client should try again.
    fn note_kill(&self, id: String) -> bool {
        let kills = self.kills.get(&id).unwrap_or(0).saturating_add(1);
        tracing::warn!(kills, "the process for a preview was killed; the machine may lack memory");
        self.kills.insert(id, kills);
        kills < KILLS_MAX
    }
}

/// A version of a file.
#[derive(Clone, Copy)]
pub enum ShownVersion<'a> {
    /// The current one, or one of a bucket with versioning.
    Object(Option<VersionId>),
    /// One from the history of a home or team folder, by its id.
    Earlier(&'a str),
}

/// A request for a thumbnail.
pub struct ThumbnailRequest<'a> {
    pub bucket: BucketName,
    pub key: &'a str,
    pub version: ShownVersion<'a>,
    pub size: ThumbnailSize,
    /// Value of `If-None-Match`.
    pub known: &'a str,
}

impl Service {
    /// Returns the entity tag of a thumbnail, and its content unless the caller has it.
    #[doc(hidden)]
    pub async fn thumbnail(
        &self,
        context: &RequestContext<'_>,
        request: &ThumbnailRequest<'_>,
    ) -> Result<(String, Option<Bytes>), Error> {
        let file =
            Box::pin(self.readable_file(context, &request.bucket, request.key, request.version)).await?;
        let variant = format!("{RENDERING} {:?}", request.size);
        let subject = PreviewSubject { version: &file.version, data_key: file.data_key.as_ref(), variant };
        let tag = format!("\"{}\"", subject.id());
        if request.known.contains(&tag) {
            return Ok((tag, None));
        }
        let content = match self.kept_thumbnail(&subject, request.size).await {
            Some(content) => content,
            None => {
                // A waiting request holds no file open.
                let _turn = self.thumbnails.queue.turn(&context.budget_holder(), request.size).await?;
                Box::pin(self.make_thumbnail(&file, &subject, request.size)).await?
            }
        };
        match content.is_empty() {
            true => Err(invalid(
                "The file is no picture, film or document that this server can read, is damaged, or is too large.",
            )),
            false => Ok((tag, Some(content))),
        }
    }

    /// Returns a thumbnail that was made before. It is empty if that has failed.
    async fn kept_thumbnail(&self, subject: &PreviewSubject<'_>, size: ThumbnailSize) -> Option<Bytes> {
        let id = subject.id();
        if let Some(content) = self.thumbnails.cache.get(&id) {
            return Some(content);
        }
        let content = match self.stored_preview(subject.into()).await {
            Some(content) => content,
            None => self.stored_preview((&bad_file_record(subject)).into()).await?,
        };
        let content = Bytes::from(content.into_boxed_slice());
        if size == ThumbnailSize::Small && !content.is_empty() {
            self.thumbnails.cache.insert(id, content.clone());
        }
        Some(content)
    }

    pub(super) async fn stored_preview(&self, name: PreviewName<'_>) -> Option<Vec<u8>> {
        let stored = self.store.previews().get(name).await;
        stored.inspect_err(|error| tracing::warn!(%error, "a stored preview cannot be read")).ok()?
    }

    async fn make_thumbnail(
        &self,
        file: &ReadableVersion,
        subject: &PreviewSubject<'_>,
        size: ThumbnailSize,
    ) -> Result<Bytes, Error> {
        if let Some(content) = self.kept_thumbnail(subject, size).await {
            return Ok(content);
        }
        let open = async |offset| {
            let mut reader = file.open(&self.store, offset).await?;
            Ok::<_, Error>(stream::poll_fn(move |task| reader.poll_next(task).map_err(Error::from)))
        };
        let is_small = size == ThumbnailSize::Small;
        let (is_stored, content) =
            match child::run(open(0).await?, open, file.version.record.head.size, size).await? {
                Rendering::Made(content) => (
                    self.store_preview(subject.into(), &content, (!is_small).then_some(LARGE_TIME)).await,
                    content,
                ),
                Rendering::BadFile => (
                    self.store_preview((&bad_file_record(subject)).into(), &[], Some(BAD_FILE_TIME)).await,
                    Vec::new(),
                ),
                // Only a person who opens a document asks for it, and can try again when the server is less busy.
                Rendering::Unsupported if size == ThumbnailSize::Document => return Ok(Bytes::new()),
                Rendering::Killed if self.thumbnails.note_kill(subject.id()) => {
                    return Err(Error::new(ErrorCode::ServiceUnavailable));
                }
                Rendering::Unsupported | Rendering::Killed => (false, Vec::new()),
            };
        let content = Bytes::from(content.into_boxed_slice());
        // The job deletes the records of bad files, so a stored one must have no copy in memory.
        let is_cached = if content.is_empty() { !is_stored } else { is_small };
        if is_cached {
            self.thumbnails.cache.insert(subject.id(), content.clone());
        }
        Ok(content)
    }

    /// Returns whether the preview was stored.
    pub(super) async fn store_preview(
        &self,
        name: PreviewName<'_>,
        content: &[u8],
        lifetime: Option<Duration>,
    ) -> bool {
        let stored = timer::timeout(COMMIT_WAIT, self.store.previews().put(name, content, lifetime)).await;
        match &stored {
            Ok(Ok(false)) if content.len() <= PREVIEW_BYTES_MAX => {
                self.thumbnails.report_unstored(
                    &"the previews have reached their size limit, or the disk is nearly full",
                );
            }
            Ok(Ok(_)) => {}
            Ok(Err(error)) => self.thumbnails.report_unstored(error),
            Err(_) => self.thumbnails.report_unstored(&"the commit has timed out"),
        }
        matches!(stored, Ok(Ok(true)))
    }

    /// Authorizes the read of the file.
    pub(super) async fn readable_file(
        &self,
        context: &RequestContext<'_>,
        bucket: &BucketName,
        key: &str,
        version: ShownVersion<'_>,
    ) -> Result<ReadableVersion, Error> {
        let version = match version {
            ShownVersion::Object(version) => version,
            ShownVersion::Earlier(id) => {
                let (files, file) = (self.files(context).await?, (bucket.as_str(), key));
                return Box::pin(files.with_version(file, id, async |_, version| Ok(version))).await;
            }
        };
        let name = ObjectRef { bucket: bucket.clone(), key: object_key(key)?, version };
        let id = version.map(|version| version.to_string());
        let access = FileAccess::Object(Operation::GetObject, key);
        let values = VersionValues { plain: AccessValues { request: context.request, access }, id };
        let context = RequestContext { request: &values, operation: Operation::GetObject.name(), ..*context };
        let buckets = self.request_buckets_for(&name.bucket, &name.key, true).await?;
        if let Some(bucket) = buckets.target() {
            check_requester_pays(context.identity, bucket, false)?;
        }
        let operation = OperationRequest::new(Operation::GetObject, &name.bucket, Some(&name.key));
        let call = self.call(&context, operation, buckets).await?;
        match call.object(&name).await {
            Err(_) if call.may_be_elsewhere.get() => Err(invalid("The file has not been imported yet.")),
            found => ReadableVersion::new(&call, &name, found?).await,
        }
    }
}

/// The values of a plain GetObject that can name a version. Its permission depends on that.
struct VersionValues<'a> {
    plain: AccessValues<'a>,
    id: Option<String>,
}

impl RequestValues for VersionValues<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.plain.header(name)
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.id.as_deref().filter(|_| name == "versionId")
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.plain.endpoint()
    }
}

/// Returns the record that a file has no preview. A decoder without memory can fail as with a damaged file, so the record holds only for
/// servers that allow as much memory, in steps of 16 MiB.
fn bad_file_record<'a>(subject: &PreviewSubject<'a>) -> PreviewSubject<'a> {
    PreviewSubject {
        variant: format!("{} fails within {}", subject.variant, child::memory_bytes() >> 24),
        ..*subject
    }
}
