//! The server's side of the child processes that make a thumbnail.

use std::io;
use std::sync::OnceLock;
use std::time::Duration;

use bytes::Bytes;
use futures_util::Stream;
use futures_util::StreamExt as _;
use futures_util::stream;
use tokio::io::AsyncBufReadExt as _;
use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe;

use super::FILE_BYTES_MAX;
use super::ThumbnailSize;
use super::process::AnsweringChild;
use super::process::spawn;
use super::program::Converter;
use super::program::SIGNATURE_BYTES;
use super::task::CONVERTED_BYTES_MAX;
use super::task::ThumbnailTask;
pub use super::task::serve;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::sys::scratch;
use crate::sys::scratch::ScratchDirectory;
use crate::sys::timer;

/// Name of the hidden subcommand that calls [`serve`].
pub const SUBCOMMAND: &str = "thumbnail-child";

/// Time for reading the file, and again for making its thumbnail.
pub(super) const TIME_MAX: Duration = Duration::from_secs(60);

/// Largest answer of a child in bytes.
const ANSWER_BYTES_MAX: u64 = 32 << 20;

/// Time between two measurements of a scratch directory.
const WATCH_INTERVAL: Duration = Duration::from_millis(20);

/// Memory of the machine in bytes.
static MACHINE_BYTES: OnceLock<u64> = OnceLock::new();

/// The result of an attempt to make a thumbnail.
pub enum Rendering {
    Made(Vec<u8>),
    /// The file is damaged, has an unknown format or exceeds a limit.
    BadFile,
    /// This server lacks a program, the sandbox or resources. Another server, or this one after a restart, may succeed.
    Unsupported,
    /// A child was killed from outside, which says nothing about its file.
    Killed,
}

/// A reason why there is no thumbnail.
#[derive(Debug, thiserror::Error)]
pub(super) enum ThumbnailError {
    #[error("the file is damaged, has an unknown format or exceeds a limit")]
    BadFile,
    #[error("it has run out of time or of temporary space")]
    Exhausted,
    #[error("the conversion needs more memory than this machine can spare")]
    NoMemory,
    #[error("its process was killed")]
    Killed,
    #[error("{} is too small for the document, or another program is filling it", scratch::PARENT)]
    Crowded,
    #[error("no directory can be created in {parent}: {0}", parent = scratch::PARENT)]
    NoScratch(io::Error),
    #[error("the program {0} is not installed")]
    NoProgram(&'static str),
    #[error("programs run only in a sandbox, and {0}")]
    NoSandbox(String),
    #[error("the file cannot be read")]
    Storage(Error),
    #[error(transparent)]
    Process(#[from] io::Error),
}

/// Allows thumbnails, with a quarter of the machine's memory for all children. The running program must have [`SUBCOMMAND`].
pub fn enable(machine_memory_bytes: u64) {
    MACHINE_BYTES.get_or_init(|| machine_memory_bytes);
}

pub(super) fn is_enabled() -> bool {
    MACHINE_BYTES.get().is_some()
}

/// Returns how many previews fit into memory at the same time. On a small machine, one photo or film needs the whole quarter.
pub fn at_once() -> u32 {
    if MACHINE_BYTES.get().is_some_and(|&bytes| bytes < 3 << 30) { 1 } else { 2 }
}

/// Returns the memory that one child may use, in bytes.
pub fn memory_bytes() -> u64 {
    (MACHINE_BYTES.get().unwrap_or(&0) / 4 / u64::from(at_once())).clamp(128 << 20, 768 << 20)
}

/// Makes the thumbnail of a file. `reopen` returns the file from an offset on.
pub async fn run<S: Stream<Item = Result<Bytes, Error>> + Unpin>(
    file: S,
    reopen: impl AsyncFnOnce(u64) -> Result<S, Error>,
    file_bytes: u64,
    size: ThumbnailSize,
) -> Result<Rendering, Error> {
    if !is_enabled() {
        // The program of the unit tests has no subcommands.
        #[cfg(any(test, feature = "testing"))]
        return Ok(super::render::render(
            &file.map(Result::unwrap_or_default).collect::<Vec<_>>().await.concat(),
            size,
        )
        .map_or(Rendering::BadFile, Rendering::Made));
        #[cfg(not(any(test, feature = "testing")))]
        return Err(Error::with(ErrorCode::NotImplemented, "This program cannot make thumbnails."));
    }
    let memory_bytes = memory_bytes();
    match make(file, reopen, ThumbnailTask { size, file_bytes, memory_bytes, program: None, scratch: None })
        .await
    {
        Ok(content) => Ok(Rendering::Made(content)),
        Err(ThumbnailError::BadFile) => Ok(Rendering::BadFile),
        Err(ThumbnailError::Killed) => Ok(Rendering::Killed),
        Err(ThumbnailError::Exhausted | ThumbnailError::NoProgram(_)) => Ok(Rendering::Unsupported),
        Err(error @ (ThumbnailError::NoSandbox(_) | ThumbnailError::NoScratch(_))) => {
            static WARNING: std::sync::Once = std::sync::Once::new();
            WARNING.call_once(|| tracing::warn!(%error, "some formats get no previews"));
            Ok(Rendering::Unsupported)
        }
        Err(error @ ThumbnailError::NoMemory) => {
            tracing::warn!(%error, memory_bytes, "a file gets no preview until the server is restarted");
            Ok(Rendering::Unsupported)
        }
        Err(error @ ThumbnailError::Crowded) => {
            tracing::warn!(%error, "the conversion of a document was cancelled");
            Err(Error::new(ErrorCode::ServiceUnavailable))
        }
        Err(ThumbnailError::Storage(error)) => Err(error),
        Err(ThumbnailError::Process(error)) => {
            tracing::error!(%error, "the process for a thumbnail has failed");
            Err(Error::new(ErrorCode::ServiceUnavailable))
        }
    }
}

/// Makes a thumbnail. After slow storage the client can try again, but not after a slow decoder.
pub(super) async fn make<S: Stream<Item = Result<Bytes, Error>> + Unpin>(
    file: S,
    reopen: impl AsyncFnOnce(u64) -> Result<S, Error>,
    mut task: ThumbnailTask,
) -> Result<Vec<u8>, ThumbnailError> {
    // It is deleted after the child was killed.
    let scratch = (task.size == ThumbnailSize::Document).then(ScratchDirectory::create).transpose().map_err(
        |error| match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ThumbnailError::Crowded,
            _ => ThumbnailError::NoScratch(error),
        },
    )?;
    task.scratch = scratch.as_ref().map(|scratch| scratch.path().to_owned());
    let child =
        timer::timeout(TIME_MAX, deliver(file, reopen, &mut task)).await.map_err(io::Error::from)??;
    let bytes_max = task.scratch_bytes();
    tokio::select! {
        answered = timer::timeout(TIME_MAX, answer(child, task)) => answered.map_err(|_| ThumbnailError::Exhausted)?,
        error = overflow(scratch.as_ref(), bytes_max) => Err(error),
    }
}

/// Returns when the file system of a directory has grown too much. If other processes may be the cause, the file is tried again.
async fn overflow(scratch: Option<&ScratchDirectory>, bytes_max: u64) -> ThumbnailError {
    let Some(scratch) = scratch else { return std::future::pending().await };
    while scratch.growth().is_ok_and(|bytes| bytes <= bytes_max) {
        timer::sleep(WATCH_INTERVAL).await;
    }
    if scratch.has_more_than(bytes_max / 2) { ThumbnailError::Exhausted } else { ThumbnailError::Crowded }
}

/// Selects the program of the task, and passes the file to a new child.
async fn deliver<S: Stream<Item = Result<Bytes, Error>> + Unpin>(
    mut file: S,
    reopen: impl AsyncFnOnce(u64) -> Result<S, Error>,
    task: &mut ThumbnailTask,
) -> Result<AnsweringChild, ThumbnailError> {
    let mut head = Vec::new();
    while (head.len() as u64) < task.file_bytes.min(SIGNATURE_BYTES as u64) {
        head.extend_from_slice(&next_bytes(&mut file).await?);
    }
    let converter = Converter::for_file(&head);
    if (converter == Some(Converter::Office)) != (task.size == ThumbnailSize::Document) {
        return Err(ThumbnailError::BadFile);
    }
    if let Some(converter) = converter {
        task.program =
            Some((converter, converter.find().ok_or(ThumbnailError::NoProgram(converter.name()))?));
    }
    if task.input_bytes() > FILE_BYTES_MAX {
        return Err(ThumbnailError::BadFile);
    }
    let (child, mut input) = start(task).await?;
    let gap = task.gap();
    match send(stream::iter([Ok(head.into())]).chain(file), gap.start, &mut input).await {
        // The exit status says whether the document did not fit into the scratch directory.
        Err(ThumbnailError::Process(error))
            if task.scratch.is_some() && error.kind() == io::ErrorKind::BrokenPipe =>
        {
            return Ok(child);
        }
        sent => sent?,
    }
    if !gap.is_empty() {
        let end = reopen(gap.end).await.map_err(ThumbnailError::Storage)?;
        send(end, task.file_bytes - gap.end, &mut input).await?;
    }
    Ok(child)
}

async fn next_bytes(
    file: &mut (impl Stream<Item = Result<Bytes, Error>> + Unpin),
) -> Result<Bytes, ThumbnailError> {
    file.next().await.ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?.map_err(ThumbnailError::Storage)
}

/// Writes the first `length` bytes of a file, and closes it.
async fn send(
    mut file: impl Stream<Item = Result<Bytes, Error>> + Unpin,
    mut length: u64,
    input: &mut pipe::Sender,
) -> Result<(), ThumbnailError> {
    while length > 0 {
        let mut bytes = next_bytes(&mut file).await?;
        bytes.truncate(length as usize);
        input.write_all(&bytes).await?;
        length -= bytes.len() as u64;
    }
    Ok(())
}

/// Returns a child that waits for its file, and its standard input.
async fn start(task: &ThumbnailTask) -> Result<(AnsweringChild, pipe::Sender), ThumbnailError> {
    let line = serde_json::to_string(task).map_err(io::Error::from)? + "\n";
    let (mut child, input) = spawn(&line, task.cpu_seconds()).await?;
    if task.program.is_some() {
        // A filter of the service manager can kill the child for its attempt.
        let line = (&mut child.output).lines().next_line().await?;
        let refusal = line.unwrap_or_else(|| "the attempt to create one crashed the process".to_owned());
        if !refusal.is_empty() {
            child.process.check_exit().await?;
            return Err(ThumbnailError::NoSandbox(refusal));
        }
    }
    Ok((child, input))
}

/// Waits for the thumbnail. The picture of a program goes through a second child, so only its pixels can reach a client.
async fn answer(mut child: AnsweringChild, task: ThumbnailTask) -> Result<Vec<u8>, ThumbnailError> {
    let is_document = task.size == ThumbnailSize::Document;
    if task.program.is_some() && !is_document {
        let (second, mut input) = start(&ThumbnailTask { file_bytes: 0, program: None, ..task }).await?;
        tokio::io::copy_buf(&mut child.output.take(CONVERTED_BYTES_MAX), &mut input).await?;
        child.process.check_exit().await?;
        child = second;
    }
    let mut content = Vec::new();
    child.output.take(ANSWER_BYTES_MAX).read_to_end(&mut content).await?;
    // A child that has died at a limit has not written the marker at the end.
    let end: &[u8] = if is_document { b"%%EOF" } else { &[0xff, 0xd9] };
    if content.trim_ascii_end().ends_with(end) {
        return Ok(content);
    }
    child.process.check_exit().await?;
    Err(ThumbnailError::BadFile)
}
