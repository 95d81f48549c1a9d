//! Writes a part to the remote storage while its body arrives.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;

use super::connection::Connection;
use super::connection::Response;
use super::format::Header;
use super::format::last_name;
use super::format::piece_name;
use crate::base::BlobId;
use crate::store::Error;
use crate::volume::Tail;

/// Payload bytes of a piece, if enough buffers are free.
pub(super) const PIECE_BYTES: usize = 4 << 20;

/// Maximum number of pieces of an upload that are sent at the same time, while the next one is collected.
const SENDING_MAX: usize = 2;

/// Writer of one part. If it is dropped before it is finished, the pieces that were sent stay until the part is removed.
pub struct RemoteSink {
    blob: BlobId,
    connection: Arc<Connection>,
    /// Buffers of the next piece.
    held: Vec<Bytes>,
    /// Offset of the next byte.
    offset: u64,
    /// End of each piece whose sending has begun.
    ends: Vec<u64>,
    sending: VecDeque<Response<()>>,
}

impl RemoteSink {
    pub(super) const fn new(blob: BlobId, connection: Arc<Connection>) -> Self {
        Self { blob, connection, held: Vec::new(), offset: 0, ends: Vec::new(), sending: VecDeque::new() }
    }

    /// Returns the id of the blob.
    pub const fn id(&self) -> BlobId {
        self.blob
    }

    /// Adds the next buffer, which begins at `offset`. If the buffers before it are a complete piece, the piece is sent.
    pub fn write(&mut self, buffer: Bytes, offset: u64) {
        debug_assert_eq!(offset, self.offset, "buffers arrive in order");
        // A complete piece is only sent when more follows. Otherwise it is part of the last object, which saves a request.
        if self.held.iter().map(Bytes::len).sum::<usize>() >= PIECE_BYTES {
            self.send_held();
        }
        self.offset += buffer.len() as u64;
        self.held.push(buffer);
    }

    /// Starts to send the buffers that are held, however few they are. An upload must call this before it waits for a buffer.
    pub fn send_held(&mut self) {
        if self.held.is_empty() {
            return;
        }
        let (name, body) = (piece_name(self.blob, self.ends.len()), std::mem::take(&mut self.held));
        self.ends.push(self.offset);
        self.sending.push_back(self.connection.start(async move |storage| storage.put(&name, body).await));
    }

    /// Waits until the storage has accepted enough pieces to continue.
    pub async fn settle(&mut self) -> Result<(), Error> {
        self.wait(SENDING_MAX).await
    }

    /// Sends all buffers that are held, and waits until the upload uses none.
    pub async fn release(&mut self) -> Result<(), Error> {
        self.send_held();
        self.wait(0).await
    }

    /// Writes the last object. When this returns, the part is durable. Returns the number of missing copies, which is always
    /// 0: the storage keeps its own copies.
    pub async fn finish(self, tail: Tail) -> Result<usize, Error> {
        let (rest, tail) = tail.into_rest_and_tail();
        self.write_last(rest, tail).await?;
        Ok(0)
    }

    /// Writes the last object of a copy, whose payload is complete. `tail` is that of the original part file.
    pub async fn finish_copy(self, tail: Bytes) -> Result<(), Error> {
        self.write_last(Bytes::new(), tail).await
    }

    async fn write_last(mut self, rest: Bytes, tail: Bytes) -> Result<(), Error> {
        self.wait(0).await?;
        let mut body = vec![Header::encode(&self.ends, tail.len()), tail];
        body.append(&mut self.held);
        body.push(rest);
        let name = last_name(self.blob);
        self.connection.start(async move |storage| storage.put(&name, body).await).wait().await
    }

    /// Waits until at most `left` pieces are being sent.
    async fn wait(&mut self, left: usize) -> Result<(), Error> {
        while self.sending.len() > left
            && let Some(sent) = self.sending.pop_front()
        {
            sent.wait().await?;
        }
        Ok(())
    }
}
