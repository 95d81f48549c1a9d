//! Thumbnails of files. Each request is a GetObject, so a thumbnail needs the permissions and the key of its file. Thumbnails
//! are never stored on a disk: the server keeps small ones in memory, and browsers keep the others.

use std::time::Duration;

use bytes::Bytes;
use futures_util::stream;
use quick_cache::Weighter;
use quick_cache::sync::Cache;
use sha2::Digest as _;
use sha2::Sha256;

use super::AccessValues;
use super::FileAccess;
use super::check_requester_pays;
use super::invalid;
use super::object_key;
use crate::ops::Error;
use crate::ops::OperationRequest;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::object::ObjectRef;
use crate::ops::object::get;
use crate::s3::condition::Conditions;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::store::ObjectReader;
use crate::store::OpenError;
use crate::store::budget::Budget;
use crate::store::budget::BudgetLimits;
use crate::thumbnail::ThumbnailSize;
use crate::thumbnail::child;

/// Memory for small thumbnails in bytes: about 2,000 of photos.
const CACHE_BYTES: u64 = 32 << 20;

/// Part of every tag. A new number makes browsers replace the thumbnails of earlier releases.
const RENDERING: u8 = 2;

/// State of the thumbnails of a server.
pub(in crate::ops) struct Thumbnails {
    /// Thumbnails by their tags. An empty one stands for a file that has none.
    cache: Cache<String, Bytes, ThumbnailWeight>,
    children: Budget,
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
            children: Budget::new(BudgetLimits {
                total: child::at_once(),
                share: child::at_once(),
                requests: 64,
                wait: Duration::from_secs(30),
                refusal: "Too many thumbnails are being made. Try again.",
            }),
        }
    }
}

/// A request for a thumbnail.
pub struct ThumbnailRequest<'a> {
    pub bucket: BucketName,
    pub key: &'a str,
    pub size: ThumbnailSize,
    /// Value of `If-None-Match`.
    pub known: &'a str,
}

impl Service {
    /// Returns the entity tag of a thumbnail, and the JPEG unless the caller has it.
    #[doc(hidden)]
    pub async fn thumbnail(
        &self,
        context: &RequestContext<'_>,
        request: &ThumbnailRequest<'_>,
    ) -> Result<(String, Option<Bytes>), Error> {
        let (tag, ..) = self.open_picture(context, request, get::Selection::Whole).await?;
        if request.known.contains(&tag) {
            return Ok((tag, None));
        }
        let (tag, jpeg) = match self.thumbnails.cache.get(&tag) {
            Some(jpeg) => (tag, jpeg),
            None => self.make_thumbnail(context, request).await?,
        };
        match jpeg.is_empty() {
            true => Err(invalid(
                "The file is no picture or film that this server can read, is damaged, or is too large.",
            )),
            false => Ok((tag, Some(jpeg))),
        }
    }

    async fn make_thumbnail(
        &self,
        context: &RequestContext<'_>,
        request: &ThumbnailRequest<'_>,
    ) -> Result<(String, Bytes), Error> {
        let _turn = self.thumbnails.children.reserve(&context.budget_holder(), 1).await?;
        // A waiting request holds no file open.
        let (tag, file_bytes, reader) = self.open_picture(context, request, get::Selection::Whole).await?;
        if let Some(jpeg) = self.thumbnails.cache.get(&tag) {
            return Ok((tag, jpeg));
        }
        let content = |mut reader: ObjectReader| {
            stream::poll_fn(move |task| reader.poll_next(task).map_err(Error::from))
        };
        let reopen = async |offset| {
            let rest = get::Selection::Range(format!("bytes={offset}-"));
            let (current, _, reader) = self.open_picture(context, request, rest).await?;
            if current == tag { Ok(content(reader)) } else { Err(OpenError::Changed.into()) }
        };
        let jpeg = Box::pin(child::run(content(reader), reopen, file_bytes, request.size))
            .await?
            .unwrap_or_default();
        let jpeg = Bytes::from(jpeg.into_boxed_slice());
        if request.size == ThumbnailSize::Small || jpeg.is_empty() {
            self.thumbnails.cache.insert(tag.clone(), jpeg.clone());
        }
        Ok((tag, jpeg))
    }

    /// Runs GetObject. Returns the tag of the thumbnail, the size of the file and its content.
    async fn open_picture(
        &self,
        context: &RequestContext<'_>,
        request: &ThumbnailRequest<'_>,
        selection: get::Selection,
    ) -> Result<(String, u64, ObjectReader), Error> {
        let name = ObjectRef { bucket: request.bucket.clone(), key: object_key(request.key)?, version: None };
        let access = FileAccess::Object(Operation::GetObject, request.key);
        let values = AccessValues { request: context.request, access };
        let context = RequestContext { request: &values, operation: Operation::GetObject.name(), ..*context };
        let buckets = self.request_buckets_for(&name.bucket, &name.key, true).await?;
        if let Some(bucket) = buckets.target() {
            check_requester_pays(context.identity, bucket, false)?;
        }
        let bucket = buckets.target().map(|bucket| bucket.record.id);
        let operation = OperationRequest::new(Operation::GetObject, &name.bucket, Some(&name.key));
        let call = self.call(&context, operation, buckets).await?;
        let conditions = Conditions::default();
        let input = get::Input { name: name.clone(), selection, conditions, customer_key: None };
        let get::Output::Found(info, _, reader) = Box::pin(get::run(&call, &input)).await? else {
            return Err(invalid("The file has not been imported yet."));
        };
        let version =
            format!("{:?}", (RENDERING, bucket, request.key, &info.etag, info.modified, request.size));
        Ok((format!("\"{}\"", hex::encode(&Sha256::digest(version)[..16])), info.size, reader))
    }
}
