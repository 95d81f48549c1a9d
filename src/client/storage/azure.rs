//! A container of Azure Blob Storage, for part files.

use std::ops::Range;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use md5::Md5;

use super::RemoteFuture;
use super::RemoteStorage;
use super::http;
use crate::auth::azure::AzureAccount;
use crate::auth::azure::AzureRequest;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;
use crate::client::byte_range;
use crate::client::text_header;
use crate::s3::date;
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

    /// Signs and sends a request for a blob.
    async fn send(
        &self,
        method: &'static str,
        name: &str,
        range: Option<&Range<u64>>,
        body: &[Bytes],
    ) -> Result<BufferedResponse, ClientError> {
        let (path, length) = (format!("{}{name}", self.path), http::transferred(body, None));
        let (mut signed, mut md5) = (Vec::new(), String::new());
        if method == "PUT" {
            signed.push(("x-ms-blob-type", "BlockBlob".to_owned()));
            md5 = BASE64.encode(http::digest::<Md5>(body).await);
        }
        signed.extend(range.map(|range| ("x-ms-range", byte_range(range))));
        signed.push(("x-ms-version", VERSION.to_owned()));
        let attempt = async || {
            // Without this header, the HTTP client adds one that the signature does not cover.
            let date = date::http(self.clock.now());
            let request =
                AzureRequest { method, path: &path, length, md5: &md5, date: &date, headers: &signed };
            let authorization = self.account.authorization(&request);
            let others = [("content-md5", md5.clone()), ("date", date), ("authorization", authorization)];
            let headers = signed.iter().cloned().chain(others).filter(|(_, value)| !value.is_empty());
            let headers = headers.map(|(name, value)| text_header(name, value)).collect();
            let (path, body) = (path.clone(), http::segments(body));
            let request = OutgoingRequest { method, path, query: String::new(), headers, body };
            self.client.request(&self.endpoint, request).await
        };
        http::send(http::transferred(body, range) / http::PARTS_RATE_MIN, attempt).await
    }
}

impl RemoteStorage for AzureClient {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        http::described(self, async move { http::stored(self.send("PUT", name, None, &body).await?, 201) })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        http::described(self, async move {
            http::read_object(self.send("GET", name, range.as_ref(), &[]).await, range, MISSING)
        })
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
