//! Verified reads of a part in the remote storage.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use bytes::BytesMut;

use super::connection::Connection;
use super::connection::Response;
use super::format::Header;
use super::format::Layout;
use super::format::last_name;
use crate::base::BlobId;
use crate::store::Error;
use crate::sys::metrics::Metrics;
use crate::volume::PartTail;

/// Number of bytes that are read to open a part. They contain a small part completely, and the tail of all but the largest.
const OPENING_BYTES: u64 = 512 << 10;

/// Open part.
pub struct RemotePart {
    blob: BlobId,
    connection: Arc<Connection>,
    metrics: Arc<Metrics>,
    layout: Layout,
    /// Complete payload of a small part, which was read with the tail.
    payload: Option<Bytes>,
    /// Read of the next range, which was started before the range is requested.
    read_ahead: Option<(Range<u64>, StartedRead)>,
}

/// Requests for the blocks that contain a range.
struct StartedRead {
    responses: Vec<(u64, Response<Option<Bytes>>)>,
}

impl RemotePart {
    /// Opens a part. Returns `None` if it does not exist.
    pub(super) async fn open(
        blob: BlobId,
        connection: Arc<Connection>,
        metrics: Arc<Metrics>,
    ) -> Result<Option<Self>, Error> {
        let mut length = OPENING_BYTES;
        let (layout, object) = loop {
            let name = last_name(blob);
            let object = connection.start(async move |storage| storage.get(&name, Some(0..length)).await);
            let Some(object) = object.wait().await? else { return Ok(None) };
            let damaged = |reason| damaged(blob, &metrics, reason);
            let header = Header::decode(&object).map_err(damaged)?;
            let needed = header.payload_at() as u64;
            // The tail of a very large part is longer than the first read.
            if needed > length {
                length = needed;
                continue;
            }
            break (Layout::decode(blob, header, &object).map_err(damaged)?, object);
        };
        let payload = object.slice(layout.payload_at() as usize..);
        let is_complete = layout.last_start() == 0 && payload.len() as u64 == layout.tail.footer().length;
        let payload = is_complete.then_some(payload);
        Ok(Some(Self { blob, connection, metrics, layout, payload, read_ahead: None }))
    }

    /// Returns the end of the part file, without the payload.
    pub const fn tail(&self) -> &PartTail {
        &self.layout.tail
    }

    /// Returns the length of the payload.
    pub const fn length(&self) -> u64 {
        self.layout.tail.footer().length
    }

    /// Reads and verifies a range.
    pub async fn read(&mut self, range: Range<u64>) -> Result<Bytes, Error> {
        if let Some(bytes) = self.read_at_once(&range) {
            return Ok(bytes);
        }
        let ahead = self.read_ahead.take().filter(|(ahead, _)| *ahead == range).map(|(_, read)| read);
        let first = match ahead {
            Some(started) => started,
            None => self.start(&range)?,
        };
        let read = match self.finish(first, &range).await {
            // A copy of the other system may be damaged while its others are not.
            Err(Error::Damaged { .. }) => self.finish(self.start(&range)?, &range).await,
            read => read,
        };
        self.metrics.copies_bad.inc_by(u64::from(matches!(read, Err(Error::Damaged { .. }))));
        read
    }

    /// Returns a range if the payload is in memory and the checksums are right.
    pub fn read_at_once(&self, range: &Range<u64>) -> Option<Bytes> {
        let payload =
            self.payload.as_ref().filter(|_| range.start <= range.end && range.end <= self.length())?;
        let blocks = self.layout.tail.blocks_of(range);
        let is_sound =
            self.layout.tail.is_sound(&payload[blocks.start as usize..blocks.end as usize], blocks.start);
        is_sound.then(|| payload.slice(range.start as usize..range.end as usize))
    }

    /// Starts to read the next range. Returns `false` if this is not useful, because the range is in memory.
    pub fn read_ahead(&mut self, range: Range<u64>) -> bool {
        if self.payload.is_some() {
            return false;
        }
        self.read_ahead = self.start(&range).ok().map(|started| (range, started));
        self.read_ahead.is_some()
    }

    /// Starts to read the blocks that contain a range.
    fn start(&self, range: &Range<u64>) -> Result<StartedRead, Error> {
        if range.start > range.end || range.end > self.length() {
            return Err(damaged(self.blob, &self.metrics, "the range is outside the payload".to_owned()));
        }
        let located = self.layout.locate(self.blob, &self.layout.tail.blocks_of(range));
        let get = |object: super::format::ObjectRange| {
            let length = object.range.end - object.range.start;
            let get = async move |storage: Arc<dyn super::RemoteStorage>| {
                storage.get(&object.name, Some(object.range)).await
            };
            (length, self.connection.start(get))
        };
        Ok(StartedRead { responses: located.into_iter().map(get).collect() })
    }

    /// Waits for the blocks, verifies them, and returns the range.
    async fn finish(&self, started: StartedRead, range: &Range<u64>) -> Result<Bytes, Error> {
        let damaged = |reason: &str| Error::Damaged { blob: self.blob, reason: reason.to_owned() };
        let mut pieces = Vec::with_capacity(started.responses.len());
        for (length, response) in started.responses {
            let piece = response.wait().await?.ok_or_else(|| damaged("a piece does not exist"))?;
            if piece.len() as u64 != length {
                return Err(damaged("a piece is too short"));
            }
            pieces.push(piece);
        }
        let read = concat(pieces);
        let blocks = self.layout.tail.blocks_of(range);
        match self.layout.tail.is_sound(&read, blocks.start) {
            true => {
                Ok(read.slice((range.start - blocks.start) as usize..(range.end - blocks.start) as usize))
            }
            false => Err(damaged("the checksum of a block is wrong")),
        }
    }
}

/// Joins pieces. A single piece is not copied.
fn concat(mut pieces: Vec<Bytes>) -> Bytes {
    if pieces.len() <= 1 {
        return pieces.pop().unwrap_or_default();
    }
    let mut all = BytesMut::with_capacity(pieces.iter().map(Bytes::len).sum());
    pieces.iter().for_each(|piece| all.extend_from_slice(piece));
    all.freeze()
}

fn damaged(blob: BlobId, metrics: &Metrics, reason: String) -> Error {
    metrics.copies_bad.inc();
    Error::Damaged { blob, reason }
}
