//! A connection that sends one request at a time and reads its reply.

use std::rc::Rc;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::io::Interest;
use tokio::net::TcpStream;

use super::Failure;
use super::endpoint::Endpoint;
use super::reply;
use super::reply::Framing;
use super::signer::Signed;
use super::signer::Signer;
use crate::cli::bench::content::Content;
use crate::cli::bench::content::SEGMENT_BYTES;
use holdall_core::base::Sha256Digest;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::os;
use holdall_core::tls::Connector;
use holdall_core::tls::Socket;

/// Size of a read. It fits a small object with its reply head. Most of a large body is not copied to user
/// space.
const BUFFER_BYTES: usize = 16 << 10;
/// Maximum size of a body that is sent in one call with the head.
const JOINED_BYTES_MAX: u64 = 256 << 10;

/// A request to send.
pub struct Call<'a> {
    /// HTTP method.
    pub method: &'a str,
    /// Percent-encoded path.
    pub path: &'a str,
    /// Percent-encoded query in canonical order, without `?`.
    pub query: &'a str,
    /// Request body.
    pub body: Body<'a>,
    /// Use of the reply body.
    pub keep: Keep,
}

impl<'a> Call<'a> {
    /// Returns a request without a body, whose reply body is discarded.
    pub(crate) const fn new(method: &'a str, path: &'a str, query: &'a str) -> Self {
        Self { method, path, query, body: Body::Empty, keep: Keep::Nothing }
    }
}

/// The body of a request.
#[derive(Clone, Copy)]
pub enum Body<'a> {
    /// No body.
    Empty,
    /// These bytes.
    Bytes(&'a [u8]),
    /// A body that is generated while it is sent.
    Generated {
        /// Id of the body, which determines its bytes.
        body_id: u64,
        /// Length in bytes.
        length: u64,
    },
}

impl Body<'_> {
    fn length(&self) -> u64 {
        match self {
            Body::Empty => 0,
            Body::Bytes(bytes) => bytes.len() as u64,
            Body::Generated { length, .. } => *length,
        }
    }
}

/// Use of the body of a successful reply. The body of an error is always stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keep {
    /// The body is discarded in the kernel.
    Nothing,
    /// The body is stored in [`Connection::body`].
    Body,
    /// The body is compared with the generated body of this id.
    Compare(u64),
}

/// A successful reply.
#[derive(Debug, Clone, Copy)]
pub struct Reply {
    /// Length of the body in bytes.
    pub body_bytes: u64,
}

/// Options of a connection.
#[derive(Clone)]
pub struct Options {
    /// Address of the server.
    pub endpoint: Rc<Endpoint>,
    /// Signs the SHA-256 of request bodies.
    pub sign_payload: bool,
    /// Acknowledges every TCP segment at once.
    pub quickack: bool,
    /// Content type of request bodies; `None` sends no header.
    pub content_type: Option<&'static str>,
    /// Opens TLS connections, if the endpoint uses TLS.
    pub tls: Option<Connector>,
}

/// A connection that is opened with the first request and then reused.
pub struct Connection {
    options: Options,
    signer: Option<Signer>,
    content: Content,
    stream: Option<Socket>,
    out: Vec<u8>,
    buffer: Vec<u8>,
    filled: usize,
    at: usize,
    body: Vec<u8>,
    etag: Vec<u8>,
    version: Vec<u8>,
    /// Buffer for calls that discard received bytes. The kernel never writes to it. It is empty until a body
    /// is discarded.
    spare: Vec<u8>,
    /// Number of bytes of the current body that have been compared.
    compare_at: u64,
    /// Number of TCP connections that were opened.
    pub connects: u64,
}

impl Connection {
    /// Returns a connection that can generate bodies of up to `length_max` bytes. Without a signer, requests
    /// are anonymous.
    pub fn new(options: Options, signer: Option<Signer>, length_max: u64) -> Self {
        Self {
            options,
            signer,
            content: Content::new(length_max),
            stream: None,
            out: Vec::with_capacity(1024),
            buffer: vec![0; BUFFER_BYTES],
            filled: 0,
            at: 0,
            body: Vec::new(),
            etag: Vec::new(),
            version: Vec::new(),
            spare: Vec::new(),
            compare_at: 0,
            connects: 0,
        }
    }

    /// Sets the signer of the next requests. Without one, they are anonymous.
    pub(crate) fn sign_with(&mut self, signer: Option<Signer>) {
        self.signer = signer;
    }

    /// Returns the last stored reply body.
    pub fn body(&self) -> &[u8] {
        &self.body
    }

    /// Returns the ETag header of the last reply; empty if there was none.
    pub fn etag(&self) -> &[u8] {
        &self.etag
    }

    /// Returns the version id of the last reply; empty if there was none.
    pub fn version(&self) -> &[u8] {
        &self.version
    }

    /// Sends a request and reads the complete reply.
    ///
    /// # Errors
    /// The status is not 2xx, or there was no reply. In the second case, the next request opens a new
    /// connection.
    pub async fn send(&mut self, call: &Call<'_>) -> Result<Reply, Failure> {
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => self.connect().await?,
        };
        let (reply, close) = self.exchange(&mut stream, call).await?;
        if !close {
            self.stream = Some(stream);
        }
        reply
    }

    async fn connect(&mut self) -> Result<Socket, Failure> {
        let endpoint = &self.options.endpoint;
        let stream = TcpStream::connect(&endpoint.address).await?;
        stream.set_nodelay(true)?;
        self.connects += 1;
        Ok(match &self.options.tls {
            Some(tls) => tls.connect(endpoint.name(), stream).await?,
            None => Socket::Plain(stream),
        })
    }

    /// Sends a request and reads its reply. After an outer error, the connection cannot be reused.
    async fn exchange(
        &mut self,
        stream: &mut Socket,
        call: &Call<'_>,
    ) -> Result<(Result<Reply, Failure>, bool), Failure> {
        self.write_head(call);
        let written = self.write_body(stream, &call.body).await;
        self.filled = 0;
        self.at = 0;
        // A server can reject a request before it has read the complete body. Its reply is then more useful
        // than the write error.
        let head = match (self.read_head(stream, call.method == "HEAD").await, &written) {
            (Err(Failure::Tls(reason)), _) => return Err(Failure::Tls(reason)),
            (Err(_), Err(error)) => return Err(Failure::Connection(error.kind())),
            (head, _) => head?,
        };
        self.body.clear();
        self.compare_at = 0;
        let success = (200..300).contains(&head.status);
        let keep = if success { call.keep } else { Keep::Body };
        let body_bytes = match head.framing {
            Framing::Length(length) => self.read_length(stream, length, keep).await?,
            Framing::Chunked => self.read_chunks(stream, keep).await?,
        };
        let reply = if success { Ok(Reply { body_bytes }) } else { Err(self.status_error(head.status)) };
        Ok((reply, head.close || written.is_err() || self.at != self.filled))
    }

    fn write_head(&mut self, call: &Call<'_>) {
        let length = call.body.length();
        let digest: Option<Sha256Digest> = match call.body {
            _ if !self.options.sign_payload => None,
            Body::Empty => Some(sha256(b"")),
            Body::Bytes(bytes) => Some(sha256(bytes)),
            Body::Generated { body_id, length } => Some(self.content.sha256(body_id, length)),
        };
        let host = &self.options.endpoint.host;
        let out = &mut self.out;
        out.clear();
        for part in [call.method, " ", call.path] {
            out.extend_from_slice(part.as_bytes());
        }
        if !call.query.is_empty() {
            out.push(b'?');
            out.extend_from_slice(call.query.as_bytes());
        }
        for part in [" HTTP/1.1\r\nhost: ", host, "\r\n"] {
            out.extend_from_slice(part.as_bytes());
        }
        if let Some(content_type) = self.options.content_type.filter(|_| length > 0) {
            for part in ["content-type: ", content_type, "\r\n"] {
                out.extend_from_slice(part.as_bytes());
            }
        }
        if length > 0 || matches!(call.method, "PUT" | "POST") {
            out.extend_from_slice(b"content-length: ");
            out.extend_from_slice(itoa::Buffer::new().format(length).as_bytes());
            out.extend_from_slice(b"\r\n");
        }
        if let Some(signer) = &mut self.signer {
            let signed = Signed {
                method: call.method,
                path: call.path,
                query: call.query,
                host,
                payload: digest.as_ref(),
            };
            signer.sign(&signed, SystemClock.now(), out);
        }
        out.extend_from_slice(b"\r\n");
    }

    async fn write_body(&mut self, stream: &mut Socket, body: &Body<'_>) -> std::io::Result<()> {
        match *body {
            Body::Empty => {}
            Body::Bytes(bytes) => self.out.extend_from_slice(bytes),
            Body::Generated { body_id, length } if length <= JOINED_BYTES_MAX => {
                self.out.extend_from_slice(self.content.segment(body_id, length, 0));
            }
            Body::Generated { body_id, length } => {
                stream.write_all(&self.out).await?;
                let mut offset = 0;
                while offset < length {
                    let segment = self.content.segment(body_id, length, offset);
                    stream.write_all(segment).await?;
                    offset += segment.len() as u64;
                }
                return stream.flush().await;
            }
        }
        stream.write_all(&self.out).await?;
        stream.flush().await
    }

    async fn read_head(&mut self, stream: &mut Socket, to_head: bool) -> Result<reply::Head, Failure> {
        loop {
            let Some(head) = reply::parse(&self.buffer[..self.filled], to_head)? else {
                self.fill(stream).await?;
                continue;
            };
            // This is an interim reply; the final reply follows.
            if head.status < 200 {
                self.buffer.copy_within(head.length..self.filled, 0);
                self.filled -= head.length;
                continue;
            }
            self.at = head.length;
            for (kept, place) in [(&mut self.etag, head.etag), (&mut self.version, head.version)] {
                kept.clear();
                kept.extend_from_slice(place.map_or(&[], |(start, end)| &self.buffer[start..end]));
            }
            return Ok(head);
        }
    }

    /// Reads more bytes into the buffer.
    async fn fill(&mut self, stream: &mut Socket) -> Result<(), Failure> {
        if self.filled == self.buffer.len() {
            self.buffer.resize(self.filled * 2, 0);
        }
        if self.options.quickack {
            // The kernel returns to delayed acknowledgements by itself, so the option is set before each
            // read.
            os::acknowledge_at_once(stream.tcp())?;
        }
        match stream.read(&mut self.buffer[self.filled..]).await? {
            0 => Err(Failure::Connection(std::io::ErrorKind::UnexpectedEof)),
            read => {
                self.filled += read;
                Ok(())
            }
        }
    }

    /// Like [`Self::fill`], but discards the buffered bytes, which have all been used.
    async fn refill(&mut self, stream: &mut Socket) -> Result<(), Failure> {
        self.filled = 0;
        self.at = 0;
        self.fill(stream).await
    }

    async fn read_length(&mut self, stream: &mut Socket, length: u64, keep: Keep) -> Result<u64, Failure> {
        let mut remaining = length;
        loop {
            let here = (self.filled - self.at).min(usize::try_from(remaining).unwrap_or(usize::MAX));
            self.take(here, keep)?;
            remaining -= here as u64;
            if remaining == 0 {
                return Ok(length);
            }
            if let (Keep::Nothing, Socket::Plain(stream)) = (keep, &*stream) {
                self.filled = 0;
                self.at = 0;
                if self.options.quickack {
                    os::acknowledge_at_once(stream)?;
                }
                remaining -= drop_unread(stream, remaining, &mut self.spare).await?;
                if remaining == 0 {
                    return Ok(length);
                }
            } else {
                self.refill(stream).await?;
            }
        }
    }

    async fn read_chunks(&mut self, stream: &mut Socket, keep: Keep) -> Result<u64, Failure> {
        let mut total = 0;
        loop {
            let length = reply::parse_chunk_line(&self.read_line(stream).await?)?;
            if length == 0 {
                while !self.read_line(stream).await?.is_empty() {}
                return Ok(total);
            }
            total += length;
            let mut remaining = length;
            while remaining > 0 {
                if self.at == self.filled {
                    self.refill(stream).await?;
                }
                let here = (self.filled - self.at).min(usize::try_from(remaining).unwrap_or(usize::MAX));
                self.take(here, keep)?;
                remaining -= here as u64;
            }
            if !self.read_line(stream).await?.is_empty() {
                return Err(Failure::Malformed("chunk is longer than declared"));
            }
        }
    }

    /// Reads a line of the chunked framing, without the line end.
    async fn read_line(&mut self, stream: &mut Socket) -> Result<Vec<u8>, Failure> {
        let mut line = Vec::new();
        loop {
            if self.at == self.filled {
                self.refill(stream).await?;
            }
            let byte = self.buffer[self.at];
            self.at += 1;
            match byte {
                b'\n' => {
                    line.pop_if(|last| *last == b'\r');
                    return Ok(line);
                }
                _ if line.len() > 1024 => return Err(Failure::Malformed("chunk")),
                _ => line.push(byte),
            }
        }
    }

    /// Uses the next `count` buffered bytes as body.
    fn take(&mut self, count: usize, keep: Keep) -> Result<(), Failure> {
        let bytes = &self.buffer[self.at..self.at + count];
        self.at += count;
        match keep {
            Keep::Nothing => Ok(()),
            Keep::Body => {
                self.body.extend_from_slice(bytes);
                Ok(())
            }
            Keep::Compare(body_id) => {
                let mut rest = bytes;
                while !rest.is_empty() {
                    let within = (self.compare_at % SEGMENT_BYTES as u64) as usize;
                    let start = self.compare_at - within as u64;
                    let expected = &self.content.segment(body_id, u64::MAX, start);
                    let expected = expected.get(within..).unwrap_or_default();
                    let here = expected.len().min(rest.len());
                    if here == 0 || expected[..here] != rest[..here] {
                        return Err(Failure::Wrong("the bytes differ from the written ones"));
                    }
                    self.compare_at += here as u64;
                    rest = &rest[here..];
                }
                Ok(())
            }
        }
    }

    fn status_error(&self, status: u16) -> Failure {
        let code = holdall_core::s3::xml::read::parse(&self.body).ok();
        let code = code.as_ref().and_then(|error| error.text_of("Code")).unwrap_or_default();
        Failure::Status(status, code.to_owned())
    }
}

/// Discards up to `remaining` bytes of the socket without copying them to user space.
async fn drop_unread(stream: &TcpStream, remaining: u64, spare: &mut Vec<u8>) -> Result<u64, Failure> {
    if spare.len() < SEGMENT_BYTES {
        spare.resize(SEGMENT_BYTES, 0);
    }
    let most = spare.len().min(usize::try_from(remaining).unwrap_or(usize::MAX));
    let dropped =
        stream.async_io(Interest::READABLE, || os::discard_received(stream, &mut spare[..most])).await?;
    if dropped == 0 {
        return Err(Failure::Connection(std::io::ErrorKind::UnexpectedEof));
    }
    Ok(dropped as u64)
}

fn sha256(bytes: &[u8]) -> Sha256Digest {
    use sha2::Digest as _;
    sha2::Sha256::digest(bytes).into()
}
