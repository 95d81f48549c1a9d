//! One range of one object on its way from a remote storage. A response that breaks off is continued with another request.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use bytes::BytesMut;
use futures_util::StreamExt as _;
use tokio::sync::mpsc;
use tokio::sync::oneshot;

use super::RemoteStorage;
use super::connection::Connection;
use super::connection::Response;
use super::connection::limited;
use super::format::ObjectRange;
use crate::store::Error;
use crate::store::blobs::downloads::MemoryLoan;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

/// Number of responses in a row that may break off without a byte. Other requests have as many attempts.
const BREAKS_MAX: u32 = 3;

/// Pause before the first of these responses is requested again. It doubles for the next one.
const FIRST_PAUSE: Duration = Duration::from_millis(200);

/// Reason why bytes of a part cannot be read. Downloads that share a request each get a copy.
#[derive(Debug, Clone)]
pub(super) enum ReadFailure {
    Damaged(String),
    Unavailable(String),
}

impl ReadFailure {
    pub(super) fn missing(name: &str) -> Self {
        Self::Damaged(format!("the object {name} does not exist"))
    }

    pub(super) fn short(name: &str) -> Self {
        Self::Damaged(format!("the object {name} is too short"))
    }
}

impl From<Error> for ReadFailure {
    fn from(error: Error) -> Self {
        match error {
            Error::Unavailable { reason } => Self::Unavailable(reason),
            error => Self::Unavailable(error.to_string()),
        }
    }
}

/// Memory for the bytes of a transfer that have arrived and were not read yet.
pub(super) enum TransferMemory {
    /// There is memory for the complete range, so it arrives at the speed of the network. A short range needs no loan.
    Whole(Option<MemoryLoan>),
    /// There is memory for one chunk of this size. The storage waits until it is read.
    Chunk(u64),
}

/// Running transfer. It is cancelled when it is dropped.
pub(super) struct Transfer {
    /// The object, and the bytes of it that were not read yet.
    pub(super) unread: ObjectRange,
    pub(super) memory: TransferMemory,
    /// Gets a message when the response has begun. `None` after that was noticed.
    begun: Option<oneshot::Receiver<()>>,
    chunks: mpsc::Receiver<Bytes>,
    /// Rest of the latest chunk.
    chunk: Bytes,
    /// Has `false` if the object does not exist. `None` after it was read.
    result: Option<Response<bool>>,
}

impl Transfer {
    /// Sends the request.
    pub(super) fn start(connection: &Connection, unread: ObjectRange, memory: TransferMemory) -> Self {
        let (name, range) = (unread.name.clone(), unread.range.clone());
        let length = (range.end - range.start).max(1);
        // The channel allocates as it fills, and no range has more chunks than bytes.
        let (chunks_max, bytes_max) = match memory {
            TransferMemory::Whole(_) => (length as usize, length),
            TransferMemory::Chunk(bytes) => (1, bytes),
        };
        let ((sender, chunks), (begin, begun)) = (mpsc::channel(chunks_max), oneshot::channel());
        let result = connection.start_series(async move |storage: Arc<dyn RemoteStorage>| {
            receive(storage.as_ref(), (&name, range), bytes_max, begin, sender).await
        });
        Self { unread, memory, begun: Some(begun), chunks, chunk: Bytes::new(), result: Some(result) }
    }

    /// Waits until the response has begun.
    pub(super) async fn answered(&mut self) -> Result<(), ReadFailure> {
        match self.begun.take() {
            Some(begun) => match begun.await {
                Ok(()) => Ok(()),
                Err(_) => Err(self.failure().await),
            },
            None => Ok(()),
        }
    }

    /// Returns the next bytes: at least one, and at most `bytes_max`. The end of the object is an error.
    pub(super) async fn read(&mut self, bytes_max: u64) -> Result<Bytes, ReadFailure> {
        while self.chunk.is_empty() {
            match self.chunks.recv().await {
                Some(chunk) => self.chunk = chunk,
                None => return Err(self.failure().await),
            }
        }
        let bytes = self.chunk.split_to(self.chunk.len().min(bytes_max as usize));
        self.unread.range.start += bytes.len() as u64;
        Ok(bytes)
    }

    /// Adds the next bytes to `buffer`, up to this position in the object.
    pub(super) async fn read_until(&mut self, end: u64, buffer: &mut BytesMut) -> Result<(), ReadFailure> {
        buffer.reserve(end.saturating_sub(self.unread.range.start) as usize);
        while self.unread.range.start < end {
            buffer.extend_from_slice(&self.read(end - self.unread.range.start).await?);
        }
        Ok(())
    }

    /// Returns the reason why no more bytes arrive.
    async fn failure(&mut self) -> ReadFailure {
        let Some(result) = self.result.take() else {
            return ReadFailure::Unavailable("the transfer has already failed".to_owned());
        };
        match result.wait().await {
            Ok(true) => ReadFailure::short(&self.unread.name),
            Ok(false) => ReadFailure::missing(&self.unread.name),
            Err(error) => error.into(),
        }
    }
}

/// Receives a range until it or the object ends. Returns `false` if the object does not exist.
async fn receive(
    storage: &dyn RemoteStorage,
    (name, mut range): (&str, Range<u64>),
    bytes_max: u64,
    begin: oneshot::Sender<()>,
    sender: mpsc::Sender<Bytes>,
) -> Result<bool, String> {
    let (mut begin, mut breaks) = (Some(begin), 0);
    let mut backoff = Backoff::new(FIRST_PAUSE, FIRST_PAUSE * 2);
    loop {
        let response = limited(storage, storage.get_chunks(name, range.clone(), bytes_max)).await?;
        let Some(mut chunks) = response else { return Ok(false) };
        // The reader may not wait for this.
        let _ = begin.take().map(|begin| begin.send(()));
        let start = range.start;
        let reason = loop {
            // The next chunk is only received when there is memory for it.
            let Ok(place) = sender.reserve().await else { return Ok(true) };
            match limited(storage, async { chunks.next().await.transpose() }).await {
                Ok(Some(chunk)) => {
                    range.start += chunk.len() as u64;
                    place.send(chunk);
                }
                Ok(None) => return Ok(true),
                Err(reason) => break reason,
            }
            if range.is_empty() {
                return Ok(true);
            }
        };
        // A storage closes the connection of a slow download again and again, which is no failure.
        if range.start > start {
            breaks = 0;
            continue;
        }
        breaks += 1;
        if breaks >= BREAKS_MAX {
            return Err(reason);
        }
        timer::sleep(backoff.next_delay()).await;
    }
}
