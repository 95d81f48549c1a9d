//! SelectObjectContent (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_SelectObjectContent.html>).
//!
//! Queries run on a small thread pool. The stream that sends the reply also reads the object: the query
//! requests byte ranges and waits for their content. A slow client therefore delays only its own query, and
//! the query ends if the client disconnects. `turns` keeps one caller from taking all threads.

#[path = "select_turns.rs"]
mod turns;

use std::io;
use std::io::Read;
use std::ops::Range;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;
use std::time::Duration;

use bytes::Buf as _;
use bytes::Bytes;
use futures_util::Stream;
use futures_util::StreamExt as _;
use tokio::sync::mpsc;

use super::ObjectRef;
use crate::crypto::DataKey;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::encryption::CustomerKey;
use crate::s3::error_code::ErrorCode;
use crate::select;
use crate::select::Request;
use crate::store::Bucket;
use crate::store::Object;
use crate::store::OpenError;
use crate::store::PendingTask;
use crate::store::Store;
use crate::store::ThreadPool;
use crate::sys::peer::Peer;
use crate::sys::timer;

/// Number of concurrent queries. Each uses a full core, unless its client is slow.
const QUERIES_MAX: usize = 4;

/// Maximum time that a request waits for its query to start.
const START_WAIT_MAX: Duration = Duration::from_secs(30);

/// Time between two looks at the connection while a query is silent.
const PROBE_INTERVAL: Duration = Duration::from_millis(250);

/// Maximum number of buffered chunks of the object, and of buffered messages for the client.
const BUFFERED_MAX: usize = 2;

/// Input of SelectObjectContent.
#[derive(Debug, Clone)]
pub struct Input {
    /// The object that the request names.
    pub name: ObjectRef,
    /// The query and its formats.
    pub request: Request,
    /// SSE-C key that the object is encrypted with.
    pub customer_key: Option<CustomerKey>,
}

/// Creates the thread pool that queries run on.
pub fn threads() -> ThreadPool {
    ThreadPool::new("select", QUERIES_MAX).with_stacks(select::STACK_BYTES)
}

/// Starts a query. An error before the first message is an error of the operation. Later errors are sent as a
/// message.
pub async fn run(call: &OperationContext<'_>, input: Input) -> Result<SelectReply, Error> {
    select::check_length(&input.request.expression)
        .map_err(|error| Error::with(error.code, error.message))?;
    let (bucket, object) = call.object(&input.name).await?;
    call.check_restored(&bucket, &input.name.key, &object.record).await?;
    let encryption = object.record.body.encryption.as_deref();
    let data_key = call.data_key(encryption, input.customer_key.as_ref()).await?;
    let deadline = timer::now() + START_WAIT_MAX;
    let processes = select::child::limits_for(&input.request).map(|limits| limits.processes);
    let turn = timer::timeout_at(deadline, turns::take(call.context.identity, processes)).await;
    let turn = turn.map_err(|_| Error::new(ErrorCode::Busy))??;
    let (requests, range_requests) = mpsc::unbounded_channel();
    let (messages, answer) = mpsc::channel(BUFFERED_MAX);
    let source: Arc<dyn select::Source> = Arc::new(ObjectSource { size: object.record.head.size, requests });
    let (request, now) = (input.request, call.service.clock.now());
    let query = call.service.query_threads.start_wanted(move || {
        let _turn = turn;
        let mut client = MessageChannel(messages.clone());
        if let Err(error) =
            select::run_guarded(&request, &source, &mut client, now, &|| !messages.is_closed())
        {
            // Sending fails only if the client has disconnected.
            let _ = messages.blocking_send(Err(error));
        }
    })?;
    let reading =
        Box::pin(serve_ranges(Arc::clone(&call.service.store), (bucket, object, data_key), range_requests));
    let probe = Peer::current().map(|peer| (peer, Box::pin(timer::sleep(PROBE_INTERVAL))));
    let mut answer =
        SelectReply { messages: answer, reading: Some(reading), first: None, probe, _query: query };
    match timer::timeout_at(deadline, answer.next()).await {
        Ok(Some(Ok(first))) => answer.first = Some(first),
        Ok(Some(Err(error))) => return Err(Error::with(error.code, error.message)),
        Ok(None) => return Err(Error::new(ErrorCode::InternalError)),
        Err(_) => return Err(Error::new(ErrorCode::Busy)),
    }
    Ok(answer)
}

/// Messages of the reply. If there is an error, it is the last item.
pub struct SelectReply {
    messages: mpsc::Receiver<Result<Bytes, select::Error>>,
    /// Reads the object for the query. It runs while the stream is polled.
    reading: Option<Pin<Box<dyn Future<Output = ()>>>>,
    first: Option<Bytes>,
    /// The client, and the time of the next look at its connection.
    probe: Option<(Rc<Peer>, Pin<Box<timer::Sleep>>)>,
    /// Cancels a query that has not started when the stream is dropped.
    _query: PendingTask<()>,
}

impl Stream for SelectReply {
    type Item = Result<Bytes, select::Error>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if let Some(first) = self.first.take() {
            return Poll::Ready(Some(Ok(first)));
        }
        if self.reading.as_mut().is_some_and(|reading| reading.as_mut().poll(cx).is_ready()) {
            self.reading = None;
        }
        let message = self.messages.poll_recv(cx);
        while let (Poll::Pending, Some((peer, timer))) = (&message, &mut self.probe)
            && timer.as_mut().poll(cx).is_ready()
        {
            timer.as_mut().reset(timer::now() + PROBE_INTERVAL);
            // Only a write shows whether a client that has closed its sending side is still there.
            if peer.has_closed() {
                return Poll::Ready(Some(Ok(select::keep_alive().into())));
            }
        }
        message
    }
}

/// A byte range that the query requests, and the channel for its content.
struct RangeRequest {
    range: Range<u64>,
    chunks: mpsc::Sender<Result<Bytes, select::Error>>,
}

/// Reads the requested ranges, one after the other.
async fn serve_ranges(
    store: Arc<Store>,
    (bucket, object, data_key): (Arc<Bucket>, Object, Option<DataKey>),
    mut range_requests: mpsc::UnboundedReceiver<RangeRequest>,
) {
    while let Some(RangeRequest { range, chunks }) = range_requests.recv().await {
        let mut reader = match store.blobs().open_for_reply(&bucket, &object, range, data_key.as_ref()).await
        {
            Ok(reader) => reader,
            Err(error) => {
                let code = match error {
                    // The object was overwritten after the query started. The client must send the query
                    // again.
                    OpenError::Changed => ErrorCode::Busy,
                    OpenError::Store(error) => Error::from(error).code,
                };
                let _ = chunks.send(Err(select::Error::new(code))).await;
                continue;
            }
        };
        while let Some(chunk) = std::future::poll_fn(|cx| reader.poll_next(cx)).await {
            let chunk = chunk.map_err(|error| select::Error::new(Error::from(error).code));
            // Sending fails if the query does not need the rest of the range.
            if chunks.send(chunk).await.is_err() {
                break;
            }
        }
    }
}

/// The object as a source of the query.
struct ObjectSource {
    size: u64,
    requests: mpsc::UnboundedSender<RangeRequest>,
}

impl select::Source for ObjectSource {
    fn size(&self) -> u64 {
        self.size
    }

    fn open(&self, range: Range<u64>) -> Box<dyn Read + Send> {
        let (chunks, chunks_receiver) = mpsc::channel(BUFFERED_MAX);
        let request = (!range.is_empty()).then(|| (self.requests.clone(), RangeRequest { range, chunks }));
        Box::new(RangeReader { request, chunks_receiver, chunk: Bytes::new() })
    }
}

/// Reader of a byte range. The range is requested on the first read.
struct RangeReader {
    request: Option<(mpsc::UnboundedSender<RangeRequest>, RangeRequest)>,
    chunks_receiver: mpsc::Receiver<Result<Bytes, select::Error>>,
    chunk: Bytes,
}

impl Read for RangeReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if let Some((requests, request)) = self.request.take() {
            requests.send(request).map_err(|_| io::Error::other("the client has disconnected"))?;
        }
        if self.chunk.is_empty() {
            match self.chunks_receiver.blocking_recv() {
                Some(chunk) => self.chunk = chunk.map_err(io::Error::other)?,
                None => return Ok(0),
            }
        }
        let length = buffer.len().min(self.chunk.len());
        self.chunk.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}

/// Channel to the client.
struct MessageChannel(mpsc::Sender<Result<Bytes, select::Error>>);

impl select::MessageSink for MessageChannel {
    fn send(&mut self, message: &[u8]) -> Result<(), select::Error> {
        let message = Bytes::copy_from_slice(message);
        self.0.blocking_send(Ok(message)).map_err(|_| select::Error::new(ErrorCode::InternalError))
    }
}
