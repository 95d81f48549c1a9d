//! The child process that makes one thumbnail, and the server's side of it.

use std::io;
use std::io::BufRead as _;
use std::io::Read as _;
use std::io::Write;
use std::process::Child;
use std::sync::OnceLock;
use std::time::Duration;

use bytes::Bytes;
use futures_util::Stream;
use futures_util::StreamExt as _;
use serde::Deserialize;
use serde::Serialize;
use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe;

use super::FILE_BYTES_MAX;
use super::ThumbnailSize;
use super::render::render;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::sys::confine;
use crate::sys::timer;

/// Name of the hidden subcommand that calls [`serve`].
pub const SUBCOMMAND: &str = "thumbnail-child";

/// Children that run at the same time.
pub const PROCESSES: u32 = 2;

/// CPU time of a child in seconds.
const CPU_SECONDS: u64 = 15;

/// Time for reading the file and making its thumbnail.
const TIME_MAX: Duration = Duration::from_secs(60);

/// Largest answer of a child in bytes.
const ANSWER_BYTES_MAX: u64 = 8 << 20;

/// Memory limit of a child in bytes.
static MEMORY_BYTES: OnceLock<u64> = OnceLock::new();

/// The first line of a child's input.
#[derive(Serialize, Deserialize)]
struct ThumbnailTask {
    size: ThumbnailSize,
    file_bytes: u64,
    memory_bytes: u64,
}

/// A child that ends when the request ends.
struct RunningChild(Child);

impl Drop for RunningChild {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Allows thumbnails, with a quarter of the machine's memory for all children. The running program must have [`SUBCOMMAND`].
pub fn enable(machine_memory_bytes: u64) {
    MEMORY_BYTES.get_or_init(|| (machine_memory_bytes / 4 / u64::from(PROCESSES)).clamp(96 << 20, 768 << 20));
}

/// Returns the thumbnail of a file, or `None` if the file is no picture or exceeds a limit.
pub async fn run(
    file: impl Stream<Item = Result<Bytes, Error>> + Unpin,
    file_bytes: u64,
    size: ThumbnailSize,
) -> Result<Option<Vec<u8>>, Error> {
    let Some(&memory_bytes) = MEMORY_BYTES.get() else {
        // The program of the unit tests has no subcommands.
        #[cfg(any(test, feature = "testing"))]
        return Ok(render(&file.map(Result::unwrap_or_default).collect::<Vec<_>>().await.concat(), size));
        #[cfg(not(any(test, feature = "testing")))]
        return Err(Error::with(ErrorCode::NotImplemented, "This program cannot make thumbnails."));
    };
    let task = ThumbnailTask { size, file_bytes, memory_bytes };
    let answer = timer::timeout(TIME_MAX, exchange(file, &task)).await.map_err(io::Error::from).flatten();
    answer.unwrap_or_else(|error| {
        tracing::error!(%error, "the process for a thumbnail has failed");
        Err(Error::new(ErrorCode::ServiceUnavailable))
    })
}

/// Passes the file to a new child. The inner error is one of the file.
async fn exchange(
    mut file: impl Stream<Item = Result<Bytes, Error>> + Unpin,
    task: &ThumbnailTask,
) -> io::Result<Result<Option<Vec<u8>>, Error>> {
    let mut child = RunningChild(confine::start_child(SUBCOMMAND)?);
    let (input, output) = child.0.stdin.take().zip(child.0.stdout.take()).ok_or(io::ErrorKind::BrokenPipe)?;
    let mut input = pipe::Sender::from_owned_fd(input.into())?;
    input.write_all((serde_json::to_string(task)? + "\n").as_bytes()).await?;
    while let Some(bytes) = file.next().await {
        match bytes {
            Ok(bytes) => input.write_all(&bytes).await?,
            Err(error) => return Ok(Err(error)),
        }
    }
    drop(input);
    let mut jpeg = Vec::new();
    pipe::Receiver::from_owned_fd(output.into())?.take(ANSWER_BYTES_MAX).read_to_end(&mut jpeg).await?;
    // A child that has died at a limit has not written the marker that ends a JPEG.
    Ok(Ok(jpeg.ends_with(&[0xff, 0xd9]).then_some(jpeg)))
}

/// Makes the thumbnail of the file on standard input in this process, which is the child. `output` leads to the server.
pub fn serve(mut output: impl Write) -> io::Result<()> {
    let (mut input, mut line) = (io::stdin().lock(), String::new());
    input.read_line(&mut line)?;
    let task: ThumbnailTask = serde_json::from_str(&line)?;
    let mut file = Vec::with_capacity(task.file_bytes.min(FILE_BYTES_MAX) as usize);
    input.take(FILE_BYTES_MAX).read_to_end(&mut file)?;
    confine::limit_this_process(task.memory_bytes, CPU_SECONDS)?;
    output.write_all(&render(&file, task.size).unwrap_or_default())?;
    output.flush()
}
