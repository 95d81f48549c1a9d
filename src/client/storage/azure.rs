//! Client of a container of Azure Blob Storage, for part files.

use std::ops::Range;
use std::sync::Arc;

use actix_web::http::Method;
use actix_web::http::StatusCode;
use bytes::Bytes;

use super::http::StorageRequest;
use super::http::StorageRequests;
use super::http::content_md5;
use super::http::delete_object;
use super::http::length;
use super::http::read_object;
use super::http::unexpected_status;
use super::s3::PARTS_LIMIT;
use crate::auth::azure::AzureAccount;
use crate::auth::azure::AzureRequest;
use crate::client::http::Fetcher;
use crate::client::storage::RemoteFuture;
use crate::client::storage::RemoteStorage;
use crate::s3::date;
use crate::sys::clock::Clock;

/// Version of the protocol.
const VERSION: &str = "2021-08-06";

/// Client of one container.
pub struct AzureClient {
    account: AzureAccount,
    /// Path of all blobs: the container and the prefix, ends with a slash.
    path: String,
    requests: StorageRequests,
    clock: Arc<dyn Clock>,
}

impl AzureClient {
    /// Creates the client. It sends no request. `endpoint` is scheme and host, and `path` is the beginning of the paths of all
    /// blobs, with a slash at both ends.
    pub fn new(account: AzureAccount, endpoint: String, path: String, clock: Arc<dyn Clock>) -> Self {
        let requests = StorageRequests { endpoint, fetcher: Fetcher::default(), limit: PARTS_LIMIT };
        Self { account, path, requests, clock }
    }

    /// Signs and sends a request. Returns status and body of the response.
    async fn send(
        &self,
        method: Method,
        name: &str,
        range: Option<&Range<u64>>,
        body: &[Bytes],
    ) -> Result<(StatusCode, Bytes), String> {
        let path = format!("{}{name}", self.path);
        let md5 = if method == Method::PUT { content_md5(body).await } else { String::new() };
        let sign = || {
            let mut headers = Vec::with_capacity(6);
            if method == Method::PUT {
                headers.push(("x-ms-blob-type", "BlockBlob".to_owned()));
            }
            if let Some(range) = range {
                let last = range.end.saturating_sub(1);
                headers.push(("x-ms-range", format!("bytes={}-{last}", range.start)));
            }
            headers.push(("x-ms-version", VERSION.to_owned()));
            // Without this header, the HTTP client adds one that the signature does not cover.
            let date = date::http(self.clock.now());
            let request = AzureRequest {
                method: method.as_str(),
                path: &path,
                length: length(body),
                md5: &md5,
                date: &date,
                headers: &headers,
            };
            let authorization = self.account.authorization(&request);
            if method == Method::PUT {
                headers.push(("content-md5", md5.clone()));
            }
            headers.push(("date", date));
            headers.push(("authorization", authorization));
            headers
        };
        let response_bytes = range.map_or(0, |range| range.end - range.start);
        let request = StorageRequest { method: method.clone(), target: &path, body, response_bytes };
        self.requests.send(request, sign).await
    }
}

impl RemoteStorage for AzureClient {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        Box::pin(async move {
            match self.send(Method::PUT, name, None, &body).await? {
                (StatusCode::CREATED, _) => Ok(()),
                (status, body) => unexpected_status(status, &body),
            }
        })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(async move {
            let response = self.send(Method::GET, name, range.as_ref(), &[]).await?;
            read_object(response, range, "BlobNotFound")
        })
    }

    fn place(&self) -> String {
        self.requests.endpoint.clone()
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(
            async move { delete_object(self.send(Method::DELETE, name, None, &[]).await?, "BlobNotFound") },
        )
    }
}
