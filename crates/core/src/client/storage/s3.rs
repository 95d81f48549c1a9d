//! A bucket of any S3-compatible server, for the archive and for part files.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use md5::Md5;
use sha2::Sha256;
use tokio::sync::mpsc::Sender;

use super::RemoteChunks;
use super::RemoteFuture;
use super::RemoteStorage;
use super::http;
use super::http::digest;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::S3Client;
use crate::client::S3Endpoint;
use crate::client::S3Request;
use crate::client::StreamedResponse;
use crate::client::byte_range;
use crate::client::text_header;
use crate::s3::xml::read::parse;
use crate::sys::clock::Clock;

/// Minimum transfer rate of an archive in bytes per second. It may be slow and far away.
const ARCHIVE_RATE_MIN: u64 = 128 << 10;

/// Minimum rate of an upload to a backup target in bytes per second. Several of them share the uplink of a home.
const BACKUP_RATE_MIN: u64 = 8 << 10;

/// Error code for an object that does not exist.
const MISSING: &str = "NoSuchKey";

/// A bucket of another server, and the credentials for it.
pub struct RemoteBucket {
    /// Scheme and host, optionally with a port: `https://s3.example.com`.
    pub endpoint: String,
    /// Name of the bucket.
    pub bucket: String,
    /// Prefix of all object names; empty, or ends with a slash.
    pub prefix: String,
    /// Credentials that sign the requests.
    pub credentials: Credentials,
}

/// Storage in a bucket.
pub struct BucketClient {
    pub(super) client: S3Client,
    pub(super) server: S3Endpoint,
    bucket: String,
    prefix: String,
    rate_min: u64,
    /// `true` if objects are sent with their MD5. Buckets with a default retention require it, and some
    /// servers do not verify the SHA-256 in the signature.
    sends_md5: bool,
    /// Storage class of new objects; `None` for the default of the bucket.
    storage_class: Option<String>,
    /// `true` if an object of this class has been read back.
    is_class_readable: AtomicBool,
}

impl BucketClient {
    /// Creates the client of an archive. It sends no request.
    pub fn new(bucket: RemoteBucket, clock: Arc<dyn Clock>) -> Self {
        let RemoteBucket { endpoint, bucket, prefix, credentials } = bucket;
        let (client, server) = (S3Client::new(clock), S3Endpoint { endpoint, credentials });
        let (storage_class, is_class_readable) = (None, AtomicBool::new(false));
        Self {
            client,
            server,
            bucket,
            prefix,
            rate_min: ARCHIVE_RATE_MIN,
            sends_md5: true,
            storage_class,
            is_class_readable,
        }
    }

    /// Creates the client of a bucket for part files, which has no retention. It sends no request.
    pub fn for_parts(bucket: RemoteBucket, clock: Arc<dyn Clock>) -> Self {
        Self { rate_min: http::PARTS_RATE_MIN, sends_md5: false, ..Self::new(bucket, clock) }
    }

    /// Creates the client of a backup target. It sends no request.
    #[doc(hidden)]
    pub fn for_backups(bucket: RemoteBucket, clock: Arc<dyn Clock>) -> Self {
        Self { rate_min: BACKUP_RATE_MIN, ..Self::new(bucket, clock) }
    }

    /// Returns the name of the bucket and the prefix of all keys.
    #[doc(hidden)]
    pub fn location(&self) -> (&str, &str) {
        (&self.bucket, &self.prefix)
    }

    /// Sends objects with their MD5.
    #[must_use]
    pub fn with_md5(self) -> Self {
        Self { sends_md5: true, ..self }
    }

    /// Gives new objects a storage class.
    #[doc(hidden)]
    pub fn with_storage_class(self, class: Option<&str>) -> Self {
        Self { storage_class: class.map(str::to_owned), ..self }
    }

    /// Reads back the first object with the storage class. The caller deletes its own copy after a write, so a class
    /// that needs a restore must fail the write.
    async fn check_storage_class(&self, name: &str) -> Result<(), ClientError> {
        let Some(class) =
            self.storage_class.as_ref().filter(|_| !self.is_class_readable.load(Ordering::Relaxed))
        else {
            return Ok(());
        };
        self.send("GET", name, Some(&(0..1)), &[]).await.map_err(|error| match error.code() {
            "InvalidObjectState" => ClientError::Setup(format!(
                "objects of the class {class} cannot be read immediately; change \
                 archive.remote_storage_class"
            )),
            _ => error,
        })?;
        self.is_class_readable.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Sends a request for an object.
    async fn send(
        &self,
        method: &'static str,
        name: &str,
        range: Option<&Range<u64>>,
        body: &[Bytes],
    ) -> Result<BufferedResponse, ClientError> {
        let key = format!("{}{name}", self.prefix);
        let payload = SignedPayload::Sha256(digest::<Sha256>(body).await.into());
        let mut headers = Vec::from_iter(range.map(|range| text_header("range", byte_range(range))));
        if method == "PUT" && self.sends_md5 {
            headers.push(text_header("content-md5", BASE64.encode(digest::<Md5>(body).await)));
        }
        let class = self.storage_class.as_ref().filter(|_| method == "PUT");
        headers.extend(class.map(|class| text_header("x-amz-storage-class", class)));
        let attempt = async || {
            let mut request = S3Request::new(method, &self.bucket, &key).with_headers(headers.clone());
            request.body = http::segments(body);
            self.client.request_with_digest(&self.server, request.encode(), payload).await
        };
        match (method, range) {
            ("GET", None) => http::fetch(attempt).await,
            _ => http::send(http::transferred(body, range) / self.rate_min, attempt).await,
        }
    }

    /// Sends a GET for a range once.
    async fn request_range(&self, name: &str, range: &Range<u64>) -> Result<StreamedResponse, ClientError> {
        let key = format!("{}{name}", self.prefix);
        let request =
            S3Request::new("GET", &self.bucket, &key).with_headers([text_header("range", byte_range(range))]);
        self.client.request(&self.server, request.encode()).await
    }

    /// Returns the names on the first page that has any.
    async fn list_names(&self, prefix: &str) -> Result<Vec<String>, ClientError> {
        let mut token = String::new();
        loop {
            match self.list_page(prefix, &token).await? {
                (names, Some(next)) if names.is_empty() => token = next,
                (names, _) => return Ok(names),
            }
        }
    }

    /// Returns the names of all objects that begin with `folder`, without it.
    #[doc(hidden)]
    pub fn list_folder<'a>(&'a self, folder: &'a str) -> RemoteFuture<'a, Vec<String>> {
        http::described(self, async move {
            let (mut all, mut token) = (Vec::new(), Some(String::new()));
            while let Some(next) = token {
                let names;
                (names, token) = self.list_page(folder, &next).await?;
                all.extend(names.iter().filter_map(|name| name.strip_prefix(folder)).map(str::to_owned));
            }
            Ok(all)
        })
    }

    /// Returns the names on a page, and the token of the next page.
    async fn list_page(&self, prefix: &str, token: &str) -> Result<http::NamePage, ClientError> {
        let prefix = format!("{}{prefix}", self.prefix);
        let attempt = async || {
            let request = S3Request::new("GET", &self.bucket, "").with("list-type", "2");
            let request = request.with("prefix", &prefix).with_optional("continuation-token", token);
            self.client.request(&self.server, request.encode()).await
        };
        let page = parse(&http::send(0, attempt).await?.body);
        let page = page.map_err(|error| ClientError::Unavailable(error.to_string()))?;
        let keys = page.all("Contents").filter_map(|object| object.text_of("Key"));
        let names = keys.filter_map(|key| Some(key.strip_prefix(&self.prefix)?.to_owned())).collect();
        if page.text_of("IsTruncated") != Some("true") {
            return Ok((names, None));
        }
        let next = page.text_of("NextContinuationToken").filter(|next| *next != token);
        let stuck = || ClientError::Unavailable("the listing never finishes".to_owned());
        Ok((names, Some(next.ok_or_else(stuck)?.to_owned())))
    }
}

impl RemoteStorage for BucketClient {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        http::described_write(self, async move {
            http::stored(self.send("PUT", name, None, &body).await?, 200)?;
            self.check_storage_class(name).await
        })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        http::described(self, async move {
            http::read_object(self.send("GET", name, range.as_ref(), &[]).await, range, MISSING)
        })
    }

    fn get_chunks<'a>(
        &'a self,
        name: &'a str,
        range: Range<u64>,
        bytes_max: u64,
    ) -> RemoteFuture<'a, Option<RemoteChunks<'a>>> {
        http::described(self, async move {
            let attempt = async || self.request_range(name, &range).await;
            http::get_chunks(self, (&range, bytes_max), MISSING, attempt).await
        })
    }

    fn probe<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        http::described(self, http::probe(MISSING, async move || self.request_range(name, &(0..1)).await))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> RemoteFuture<'a, Vec<String>> {
        http::described(self, self.list_names(prefix))
    }

    fn list_all(&self, pages: Sender<Vec<String>>) -> RemoteFuture<'_, ()> {
        http::described(self, http::send_pages(pages, async |token: &str| self.list_page("", token).await))
    }

    fn has_version<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, bool> {
        http::described(self, async move {
            match self.send("GET", name, Some(&(0..1)), &[]).await {
                Ok(reply) => Ok(reply.header("x-amz-version-id").is_some_and(|id| id != "null")),
                Err(error) => http::if_missing(error, MISSING).map(|()| false),
            }
        })
    }

    fn place(&self) -> String {
        self.server.endpoint.clone()
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        http::described(self, async move {
            let deleted = self.send("DELETE", name, None, &[]).await;
            deleted.map(drop).or_else(|error| http::if_missing(error, MISSING))
        })
    }
}

#[cfg(test)]
#[path = "s3_tests.rs"]
mod tests;
