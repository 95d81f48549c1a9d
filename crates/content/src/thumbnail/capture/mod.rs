//! Reads the capture date of a photo or film, and the duration of a film.
//!
//! The parsers run in a child process, as decoders do. One child serves many files, and asks the server for the blocks that it needs:
//!
//! ```text
//!   server: size of the file, on a line     child: {"Block":OFFSET}     server: the block     …     child: {"Done":CAPTURE}
//! ```

mod film;
mod parser;
mod photo;

use std::io;
use std::ops::Range;

use serde::Deserialize;
use serde::Serialize;
use tokio::io::AsyncBufReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe;

use super::child;
use super::child::ThumbnailError;
use super::process;
use super::process::AnsweringChild;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::sys::timer;

pub use parser::parse;
pub(super) use parser::serve;

/// The first line of the child's input.
pub(super) const GREETING: &str = "captures\n";

/// Bytes of a block. Part files have a checksum for this many, and the EXIF data of a JPEG is no longer.
const BLOCK_BYTES: u64 = 64 << 10;

/// CPU time of a child in seconds. A file takes less than a millisecond.
const CPU_SECONDS: u64 = 5;

/// The capture date of a photo or film, and the duration of a film.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Capture {
    /// Seconds since 1970.
    pub time: Option<i64>,
    /// `true` if `time` is the local time of the camera, and `false` for UTC.
    pub is_local: bool,
    /// Duration in milliseconds.
    pub duration: Option<u32>,
}

/// A line of the child's output.
#[derive(Serialize, Deserialize)]
enum ParserMessage {
    Block(u64),
    Done(Capture),
}

/// Reads the files of one request. The child starts with the first one.
#[derive(Default)]
pub struct CaptureReader(Option<(AnsweringChild, pipe::Sender)>);

fn block_at(offset: u64, file_bytes: u64) -> Range<u64> {
    offset.min(file_bytes)..offset.saturating_add(BLOCK_BYTES).min(file_bytes)
}

impl CaptureReader {
    /// Returns the capture of a file, which is empty for a damaged one. `read` returns a range of the file.
    pub async fn read(
        &mut self,
        file_bytes: u64,
        read: impl AsyncFn(Range<u64>) -> Result<Vec<u8>, Error>,
    ) -> Result<Capture, Error> {
        if !child::is_enabled() {
            // The program of the unit tests has no subcommands.
            #[cfg(any(test, feature = "testing"))]
            return Ok(parse(&mut io::Cursor::new(read(0..file_bytes).await?)));
            #[cfg(not(any(test, feature = "testing")))]
            return Err(Error::with(ErrorCode::NotImplemented, "This program cannot read capture dates."));
        }
        let answered = timer::timeout(child::TIME_MAX, self.ask(file_bytes, read)).await;
        match answered.unwrap_or(Err(ThumbnailError::Exhausted)) {
            Ok(capture) => Ok(capture),
            // The parser has the same memory on every machine.
            Err(ThumbnailError::BadFile | ThumbnailError::NoMemory) => Ok(Capture::default()),
            Err(ThumbnailError::Storage(error)) => Err(error),
            Err(error) => {
                Err(Error::with(ErrorCode::ServiceUnavailable, format!("The parser has failed: {error}.")))
            }
        }
    }

    /// Only a child that has answered gets the next file.
    async fn ask(
        &mut self,
        file_bytes: u64,
        read: impl AsyncFn(Range<u64>) -> Result<Vec<u8>, Error>,
    ) -> Result<Capture, ThumbnailError> {
        let (mut child, mut input) = match self.0.take() {
            Some(running) => running,
            None => process::spawn(GREETING, CPU_SECONDS).await?,
        };
        input.write_all(format!("{file_bytes}\n").as_bytes()).await?;
        while let Some(line) = (&mut child.output).lines().next_line().await? {
            match serde_json::from_str(&line).map_err(io::Error::from)? {
                ParserMessage::Block(offset) => {
                    let block = read(block_at(offset, file_bytes)).await.map_err(ThumbnailError::Storage)?;
                    input.write_all(&block).await?;
                }
                ParserMessage::Done(capture) => {
                    self.0 = Some((child, input));
                    return Ok(capture);
                }
            }
        }
        child.process.check_exit().await?;
        Err(ThumbnailError::BadFile)
    }
}
