//! Client of a bucket on any S3-compatible server, for the archive and for part files.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use actix_web::http::Method;
use actix_web::http::StatusCode;
use bytes::Bytes;
use sha2::Digest as _;
use sha2::Sha256;

use super::http::StorageRequest;
use super::http::StorageRequests;
use super::http::TimeLimit;
use super::http::content_md5;
use super::http::delete_object;
use super::http::read_object;
use super::http::unexpected_status;
use crate::auth::RequestHead;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::encoded;
use crate::auth::sign::sign_head;
use crate::base::Sha256Digest;
use crate::client::http::Fetcher;
use crate::client::storage::RemoteFuture;
use crate::client::storage::RemoteStorage;
use crate::s3::xml::read::parse;
use crate::sys::clock::Clock;

/// Time limit of requests to an archive, which may be slow and far away.
const ARCHIVE_LIMIT: TimeLimit = TimeLimit { base: Duration::from_secs(10), bytes_per_second_min: 128 << 10 };

/// Time limit of requests for part files. Clients wait for them.
pub(super) const PARTS_LIMIT: TimeLimit =
    TimeLimit { base: Duration::from_secs(10), bytes_per_second_min: 1 << 20 };

/// Bucket and the credentials for it.
pub struct Bucket {
    /// Scheme and host, optionally with a port: `https://s3.example.com`.
    pub endpoint: String,
    /// Name of the bucket.
    pub bucket: String,
    /// Prefix of all object names; empty, or ends with a slash.
    pub prefix: String,
    /// Credentials that sign the requests.
    pub credentials: Credentials,
}

/// S3 client of one bucket.
pub struct BucketClient {
    bucket: String,
    prefix: String,
    credentials: Credentials,
    requests: StorageRequests,
    clock: Arc<dyn Clock>,
    /// `true` if objects are sent with their MD5. Buckets with a default retention require it, and some servers do not verify the
    /// SHA-256 in the signature.
    sends_md5: bool,
}

/// Request to the bucket, with everything that its signature covers.
struct BucketRequest<'a> {
    method: Method,
    path: String,
    query: String,
    range: Option<Range<u64>>,
    body: &'a [Bytes],
}

impl BucketClient {
    /// Creates the client of an archive. It sends no request.
    pub fn new(bucket: Bucket, clock: Arc<dyn Clock>) -> Self {
        let Bucket { endpoint, bucket, prefix, credentials } = bucket;
        let requests = StorageRequests { endpoint, fetcher: Fetcher::default(), limit: ARCHIVE_LIMIT };
        Self { bucket, prefix, credentials, requests, clock, sends_md5: true }
    }

    /// Creates the client of a bucket for part files, which has no retention. It sends no request.
    pub fn for_parts(bucket: Bucket, clock: Arc<dyn Clock>) -> Self {
        let mut client = Self { sends_md5: false, ..Self::new(bucket, clock) };
        client.requests.limit = PARTS_LIMIT;
        client
    }

    /// Sends objects with their MD5.
    #[must_use]
    pub fn with_md5(self) -> Self {
        Self { sends_md5: true, ..self }
    }

    fn object(&self, name: &str) -> String {
        format!("/{}/{}{name}", self.bucket, self.prefix)
    }

    /// Signs and sends a request. Returns status and body of the response.
    async fn send(&self, request: BucketRequest<'_>) -> Result<(StatusCode, Bytes), String> {
        let BucketRequest { method, path, query, range, body } = request;
        let digest = sha256(body).await;
        let md5 = match method == Method::PUT && self.sends_md5 {
            true => Some(("content-md5", content_md5(body).await)),
            false => None,
        };
        let bytes = range
            .as_ref()
            .map(|range| ("range", format!("bytes={}-{}", range.start, range.end.saturating_sub(1))));
        let sign = || {
            let headers = [("host", self.requests.host().as_bytes())];
            let head = RequestHead { method: method.as_str(), path: &path, query: &query, headers: &headers };
            let payload = SignedPayload::Sha256(digest);
            let signed = sign_head(&self.credentials, &head, payload, self.clock.now());
            signed.headers.into_iter().chain(md5.clone()).chain(bytes.clone()).collect()
        };
        let separator = if query.is_empty() { "" } else { "?" };
        let target = &format!("{path}{separator}{query}");
        let response_bytes = range.map_or(0, |range| range.end - range.start);
        let request = StorageRequest { method: method.clone(), target, body, response_bytes };
        self.requests.send(request, sign).await
    }

    /// Lists the page with this token, or the first one.
    async fn list_page(&self, prefix: &str, token: Option<&str>) -> Result<Page, String> {
        let base_prefix = &self.prefix;
        // The signature needs the parameters in the order of their names.
        let token = token.map(|token| format!("continuation-token={}&", encoded(token))).unwrap_or_default();
        let query = format!("{token}list-type=2&prefix={}", encoded(&format!("{base_prefix}{prefix}")));
        let path = format!("/{}", self.bucket);
        match self.send(BucketRequest { method: Method::GET, path, query, range: None, body: &[] }).await? {
            (StatusCode::OK, body) => {
                let listing = parse(&body).map_err(|error| error.to_string())?;
                let keys = listing.all("Contents").filter_map(|object| object.text_of("Key"));
                let names = keys.filter_map(|key| key.strip_prefix(base_prefix.as_str())).map(str::to_owned);
                let is_truncated = listing.text_of("IsTruncated") == Some("true");
                let next = listing.text_of("NextContinuationToken").filter(|_| is_truncated);
                match (is_truncated, next) {
                    (true, None) => Err("the server returned an incomplete listing".to_owned()),
                    _ => Ok((names.collect(), next.map(str::to_owned))),
                }
            }
            (status, body) => unexpected_status(status, &body),
        }
    }
}

/// Returns the SHA-256 of a body. Other requests of this thread continue between the segments.
async fn sha256(body: &[Bytes]) -> Sha256Digest {
    let mut digest = Sha256::new();
    for segment in body {
        digest.update(segment);
        tokio::task::yield_now().await;
    }
    digest.finalize().into()
}

/// Names of objects, and the token of the next page if there is one.
type Page = (Vec<String>, Option<String>);

impl RemoteStorage for BucketClient {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        Box::pin(async move {
            let (path, query) = (self.object(name), String::new());
            let request = BucketRequest { method: Method::PUT, path, query, range: None, body: &body };
            match self.send(request).await? {
                (StatusCode::OK, _) => Ok(()),
                (status, body) => unexpected_status(status, &body),
            }
        })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(async move {
            let (path, query) = (self.object(name), String::new());
            let request = BucketRequest { method: Method::GET, path, query, range: range.clone(), body: &[] };
            read_object(self.send(request).await?, range, "NoSuchKey")
        })
    }

    fn list<'a>(&'a self, prefix: &'a str) -> RemoteFuture<'a, Vec<String>> {
        Box::pin(async move {
            let mut token = None;
            loop {
                let (names, next) = self.list_page(prefix, token.as_deref()).await?;
                // A page without names is not the end if another one follows.
                if !names.is_empty() || next.is_none() {
                    return Ok(names);
                }
                if next == token {
                    return Err("the server lists the same page again and again".to_owned());
                }
                token = next;
            }
        })
    }

    fn place(&self) -> String {
        self.requests.endpoint.clone()
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(async move {
            let (path, query) = (self.object(name), String::new());
            let request = BucketRequest { method: Method::DELETE, path, query, range: None, body: &[] };
            delete_object(self.send(request).await?, "NoSuchKey")
        })
    }
}

#[cfg(test)]
#[path = "s3_tests.rs"]
mod tests;
