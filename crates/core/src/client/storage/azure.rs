//! A container of Azure Blob Storage, for part files.

use std::ops::Range;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use md5::Md5;
use tokio::sync::mpsc::Sender;

use super::RemoteChunks;
use super::RemoteFuture;
use super::RemoteStorage;
use super::http;
use crate::auth::azure::AzureAccount;
use crate::auth::azure::AzureRequest;
use crate::auth::sign::encoded;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;
use crate::client::StreamedResponse;
use crate::client::byte_range;
use crate::client::text_header;
use crate::s3::date;
use crate::s3::xml::read::parse;
use crate::sys::clock::Clock;

/// Version of the protocol.
const VERSION: &str = "2021-08-06";

/// Error code for a blob that does not exist.
const MISSING: &str = "BlobNotFound";

/// Storage in a container.
pub struct AzureClient {
    client: HttpClient,
    account: AzureAccount,
    endpoint: String,
    path: String,
    clock: Arc<dyn Clock>,
}

impl AzureClient {
    /// Creates the client. It sends no request. `endpoint` is scheme and host, and `path` is the beginning of
    /// the paths of all blobs, with a slash at both ends.
    pub fn new(account: AzureAccount, endpoint: String, path: String, clock: Arc<dyn Clock>) -> Self {
        Self { client: HttpClient::default(), account, endpoint, path, clock }
    }

    /// Sends a request for a blob, and repeats it after transient errors.
    async fn send(
        &self,
        method: &'static str,
        name: &str,
        range: Option<&Range<u64>>,
        body: &[Bytes],
    ) -> Result<BufferedResponse, ClientError> {
        let md5 = match method {
            "PUT" => BASE64.encode(http::digest::<Md5>(body).await),
            _ => String::new(),
        };
        let attempt = async || self.request(method, name, range, body, &md5).await;
        http::send(http::transferred(body, range) / http::PARTS_RATE_MIN, attempt).await
    }

    /// Sends a GET for a range once.
    async fn request_range(&self, name: &str, range: &Range<u64>) -> Result<StreamedResponse, ClientError> {
        self.request("GET", name, Some(range), &[], "").await
    }

    /// Signs a request for a blob, and sends it once. `md5` is that of the body of a PUT, and otherwise empty.
    async fn request(
        &self,
        method: &'static str,
        name: &str,
        range: Option<&Range<u64>>,
        body: &[Bytes],
        md5: &str,
    ) -> Result<StreamedResponse, ClientError> {
        let (path, length) = (format!("{}{name}", self.path), http::transferred(body, None));
        let mut signed = Vec::new();
        if method == "PUT" {
            signed.push(("x-ms-blob-type", "BlockBlob".to_owned()));
        }
        signed.extend(range.map(|range| ("x-ms-range", byte_range(range))));
        signed.push(("x-ms-version", VERSION.to_owned()));
        // Without this header, the HTTP client adds one that the signature does not cover.
        let date = date::http(self.clock.now());
        let request = AzureRequest { method, path: &path, length, md5, date: &date, headers: &signed };
        let authorization = self.account.authorization(&request);
        let others = [("content-md5", md5.to_owned()), ("date", date), ("authorization", authorization)];
        let headers = signed.into_iter().chain(others).filter(|(_, value)| !value.is_empty());
        let headers = headers.map(|(name, value)| text_header(name, value)).collect();
        let request =
            OutgoingRequest { method, path, query: String::new(), headers, body: http::segments(body) };
        self.client.request(&self.endpoint, request).await
    }

    /// Returns the names on a page of the listing, and the marker of the next page.
    async fn list_page(&self, marker: &str) -> Result<http::NamePage, ClientError> {
        // The emulator has the account in the path, and Azure has it in the host name.
        let segments =
            if self.endpoint.contains(&format!("//{}.blob.", self.account.name())) { 1 } else { 2 };
        let end = self.path.match_indices('/').nth(segments).map_or(0, |(at, _)| at);
        let (path, prefix) = (&self.path[..end], &self.path[end + 1..]);
        // The signature covers the parameters in the order of their names.
        let parameters = [
            ("comp", "list"),
            ("marker", marker),
            ("maxresults", "1000"),
            ("prefix", prefix),
            ("restype", "container"),
        ];
        let parameters = parameters.iter().filter(|(_, value)| !value.is_empty());
        let resource =
            parameters.clone().fold(path.to_owned(), |all, (name, value)| format!("{all}\n{name}:{value}"));
        let query: Vec<String> =
            parameters.map(|(name, value)| format!("{name}={}", encoded(value))).collect();
        let attempt = async || {
            let (date, signed) = (date::http(self.clock.now()), [("x-ms-version", VERSION.to_owned())]);
            let request = AzureRequest {
                method: "GET",
                path: &resource,
                length: 0,
                md5: "",
                date: &date,
                headers: &signed,
            };
            let others = [("authorization", self.account.authorization(&request)), ("date", date.clone())];
            let headers =
                signed.into_iter().chain(others).map(|(name, value)| text_header(name, value)).collect();
            let (path, query, body) = (path.to_owned(), query.join("&"), http::segments(&[]));
            self.client
                .request(&self.endpoint, OutgoingRequest { method: "GET", path, query, headers, body })
                .await
        };
        let page = parse(&http::send(0, attempt).await?.body);
        let page = page.map_err(|error| ClientError::Unavailable(error.to_string()))?;
        let blobs = page.all("Blobs").flat_map(|blobs| blobs.all("Blob"));
        let names =
            blobs.filter_map(|blob| Some(blob.text_of("Name")?.strip_prefix(prefix)?.to_owned())).collect();
        Ok((names, page.text_of("NextMarker").filter(|next| !next.is_empty()).map(str::to_owned)))
    }
}

impl RemoteStorage for AzureClient {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        http::described_write(
            self,
            async move { http::stored(self.send("PUT", name, None, &body).await?, 201) },
        )
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        http::described(self, async move {
            http::read_object(self.send("GET", name, range.as_ref(), &[]).await, range, MISSING)
        })
    }

    fn list_all(&self, pages: Sender<Vec<String>>) -> RemoteFuture<'_, ()> {
        http::described(self, http::send_pages(pages, async |marker: &str| self.list_page(marker).await))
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

    fn place(&self) -> String {
        self.endpoint.clone()
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        http::described(self, async move {
            let deleted = self.send("DELETE", name, None, &[]).await;
            deleted.map(drop).or_else(|error| http::if_missing(error, MISSING))
        })
    }
}
