//! Client of other S3 servers, for replication and imports. Bodies are streams in both directions.

use std::cell::Cell;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use actix_web::body::SizedStream;
use actix_web::http::Method;
use actix_web::http::header;
use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;
use bytes::Bytes;
use bytes::BytesMut;
use futures_util::StreamExt as _;

use super::http::Client;
use super::http::Fetcher;
use crate::auth::RequestHead;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::sign_head;
use crate::client::message::BodyStream;
use crate::client::message::Connection;
use crate::client::message::TargetBody;
use crate::client::message::TargetRequest;
use crate::client::message::TargetResponse;
use crate::sys::clock::Clock;

/// Time after which a request in which nothing moves ends. A request has no other time limit, because objects can be large and
/// networks slow.
const IDLE_MAX: Duration = Duration::from_secs(120);

/// Maximum size of a response in bytes. The largest is a page of versions.
const RESPONSE_BYTES_MAX: usize = 16 << 20;

/// Signs and sends requests to S3 servers.
pub struct S3Client {
    fetcher: Fetcher,
    clock: Arc<dyn Clock>,
}

/// Response whose body has not been read.
pub struct StreamedResponse {
    /// HTTP status.
    pub status: u16,
    /// Names in lower case, and values.
    pub headers: Vec<(String, Vec<u8>)>,
    /// Body. It ends with an error if nothing arrives for a while.
    pub body: BodyStream,
}

impl S3Client {
    /// Creates the client. It sends no request.
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self { fetcher: Fetcher::default(), clock }
    }

    /// Returns the HTTP client of this thread.
    fn client(&self) -> Result<Client, String> {
        thread_local!(static CLIENT: RefCell<Option<Client>> = const { RefCell::new(None) });
        CLIENT.with_borrow_mut(|client| match client {
            Some(client) => Ok(client.clone()),
            None => Ok(client.insert(self.fetcher.client(None)?).clone()),
        })
    }

    /// Sends a request once. It ends with an error if nothing moves for a while.
    ///
    /// # Errors
    /// The server cannot be reached, or the connection ended.
    pub async fn send(
        &self,
        connection: &Connection,
        request: TargetRequest,
    ) -> Result<StreamedResponse, String> {
        let progress = Rc::new(Cell::new(Instant::now()));
        let watch = async {
            while progress.get().elapsed() < IDLE_MAX {
                tokio::time::sleep(IDLE_MAX.saturating_sub(progress.get().elapsed())).await;
            }
        };
        let response = tokio::select! {
            response = self.send_watched(connection, request, Rc::clone(&progress)) => response,
            () = watch => Err("the server did not answer".to_owned()),
        };
        response.map_err(|reason| format!("{}: {reason}", connection.endpoint))
    }

    async fn send_watched(
        &self,
        connection: &Connection,
        request: TargetRequest,
        progress: Rc<Cell<Instant>>,
    ) -> Result<StreamedResponse, String> {
        let TargetRequest { method, path, query, headers, body } = request;
        let host =
            connection.endpoint.split_once("://").map_or(connection.endpoint.as_str(), |(_, host)| host);
        let payload = match &body {
            TargetBody::Bytes(bytes) => SignedPayload::of(bytes),
            TargetBody::Stream(..) => SignedPayload::Unsigned,
        };
        let mut signed: Vec<(&str, &[u8])> = vec![("host", host.as_bytes())];
        let is_signed = |name: &str| name.starts_with("x-") || name == "content-md5";
        signed.extend(
            headers
                .iter()
                .filter(|(name, _)| is_signed(name))
                .map(|(name, value)| (name.as_str(), value.as_slice())),
        );
        let head = RequestHead { method, path: &path, query: &query, headers: &signed };
        let signature = sign_head(&connection.credentials, &head, payload, self.clock.now());
        let separator = if query.is_empty() { "" } else { "?" };
        let url = format!("{}{path}{separator}{query}", connection.endpoint);
        let has_body = method != "HEAD";
        let method = Method::from_bytes(method.as_bytes()).map_err(|error| error.to_string())?;
        let mut sent = self.client()?.request(method, url).no_decompress();
        sent = sent.insert_header((header::HOST, host)).insert_header((header::USER_AGENT, "Holdall"));
        for header in signature.headers {
            sent = sent.insert_header(header);
        }
        for (name, value) in headers {
            let name =
                HeaderName::from_bytes(name.as_bytes()).map_err(|_| format!("{name:?} is not a header"))?;
            let value =
                HeaderValue::from_bytes(&value).map_err(|_| format!("the value of {name} is not valid"))?;
            sent = sent.insert_header((name, value));
        }
        let response = match body {
            TargetBody::Bytes(bytes) => sent.send_body(bytes).await,
            TargetBody::Stream(length, stream) => {
                let stream = stream.inspect(move |_| progress.set(Instant::now()));
                sent.send_body(SizedStream::new(length, stream)).await
            }
        };
        let response = response.map_err(|error| error.to_string())?;
        let length = response.headers().get(header::CONTENT_LENGTH).filter(|_| has_body);
        let length: Option<u64> = length.and_then(|length| length.to_str().ok()?.parse().ok());
        let headers = response.headers().iter();
        let headers = headers.map(|(name, value)| (name.as_str().to_owned(), value.as_bytes().to_vec()));
        let (status, headers) = (response.status().as_u16(), headers.collect());
        // The client takes a closed connection for the end of the body.
        let body = futures_util::stream::try_unfold((response, length), async |(mut response, missing)| {
            let next = tokio::time::timeout(IDLE_MAX, response.next()).await;
            match next.map_err(|_| "the server sends nothing".to_owned())? {
                Some(chunk) => {
                    let chunk = chunk.map_err(|error| error.to_string())?;
                    let missing = missing.map(|missing| missing.saturating_sub(chunk.len() as u64));
                    Ok(Some((chunk, (response, missing))))
                }
                None if missing.is_some_and(|missing| missing > 0) => {
                    Err("the connection ended before the response was complete".to_owned())
                }
                None => Ok(None),
            }
        });
        Ok(StreamedResponse { status, headers, body: Box::pin(body) })
    }
}

impl StreamedResponse {
    /// Reads the body into memory.
    ///
    /// # Errors
    /// The connection ended, or the body is too long.
    pub async fn read(mut self) -> Result<TargetResponse, String> {
        let mut received = BytesMut::new();
        while let Some(chunk) = self.body.next().await {
            received.extend_from_slice(&chunk?);
            if received.len() > RESPONSE_BYTES_MAX {
                return Err("the response is too long".to_owned());
            }
        }
        let text = |value: Vec<u8>| String::from_utf8_lossy(&value).into_owned();
        Ok(TargetResponse {
            status: self.status,
            headers: self.headers.into_iter().map(|(name, value)| (name, text(value))).collect(),
            body: Bytes::from(received),
        })
    }
}
