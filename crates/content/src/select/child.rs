//! Queries over Parquet in a child process with limited memory and CPU time.
//!
//! The Parquet library allocates what a file announces: in the footer, in page headers, and inside compressed
//! pages. A failed allocation ends the process, so that process must not be the server.
//!
//! The server writes a [`ChildTask`] as one line of JSON to the standard input of the child. The child answers with
//! frames on its standard output: one byte for the kind, four for the length, and the content.

use std::io;
use std::io::BufReader;
use std::io::Read;
use std::io::Write;
use std::ops::Range;
use std::os::unix::process::ExitStatusExt as _;
use std::process::Child;
use std::process::ExitStatus;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::OnceLock;
use std::time::Duration;

use parking_lot::Mutex;
use serde::Deserialize;
use serde::Serialize;

use super::Client;
use super::Error;
use super::MessageSink;
use super::Request;
use super::Source;
use super::request::Compression;
use super::request::Format;
use super::request::Output;
use super::request::ScanRange;
use super::source::CountingReader;
use super::source::Meter;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::sys::confine;
use crate::sys::confine::FatalLimit;
use crate::sys::timer;

/// Name of the hidden subcommand that calls [`serve`].
pub const SUBCOMMAND: &str = "select-child";

/// Lowest and highest memory limit of one child, in bytes.
const MEMORY_BYTES: Range<u64> = 128 << 20..1 << 30;

/// Stack size of the query in a child, in bytes. The schema of a file can fill all of it.
const STACK_BYTES: usize = 16 << 20;

/// CPU time that every child may use, in seconds.
const CPU_SECONDS: u64 = 20;

/// Size of the object that adds one second of CPU time.
const BYTES_PER_CPU_SECOND: u64 = 64 << 10;

/// Time between two frames of the kind [`TICK`].
const TICK_INTERVAL: Duration = Duration::from_millis(100);

/// Maximum length of a frame in bytes.
const FRAME_BYTES_MAX: usize = 16 << 20;

/// Frame with a byte range as JSON. The server answers with the bytes of that range.
const READ: u8 = b'r';
/// Frame with a message for the client.
const MESSAGE: u8 = b'm';
/// Empty frame, which lets the server look after the client while the child computes.
const TICK: u8 = b't';
/// Last frame: code and message of the error as JSON, or `null`.
const END: u8 = b'e';

static LIMITS: OnceLock<ChildLimits> = OnceLock::new();

/// Limits of the children of this process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChildLimits {
    /// Maximum number of children at the same time.
    pub processes: usize,
    memory_bytes: u64,
}

impl ChildLimits {
    /// Divides a quarter of the machine's memory among the children. Two callers can always run at once.
    fn of_machine(memory_bytes: u64) -> Self {
        let processes = (memory_bytes / 4 / MEMORY_BYTES.start).clamp(2, 4);
        let memory_bytes = (memory_bytes / 4 / processes).clamp(MEMORY_BYTES.start, MEMORY_BYTES.end);
        Self { processes: processes as usize, memory_bytes }
    }
}

/// A query for a child.
#[derive(Serialize, Deserialize)]
struct ChildTask {
    expression: String,
    progress_enabled: bool,
    output: Output,
    scan_range: Option<ScanRange>,
    now: Timestamp,
    object_bytes: u64,
    memory_bytes: u64,
}

/// Moves all later queries over Parquet to child processes. The running program must have [`SUBCOMMAND`].
pub fn enable(machine_memory_bytes: u64) {
    LIMITS.get_or_init(|| ChildLimits::of_machine(machine_memory_bytes));
}

/// Returns the limits if the query runs in a child process.
pub fn limits_for(request: &Request) -> Option<ChildLimits> {
    LIMITS.get().copied().filter(|_| request.input == Format::Parquet)
}

const fn cpu_seconds(object_bytes: u64) -> u64 {
    CPU_SECONDS + object_bytes / BYTES_PER_CPU_SECOND
}

/// Runs a query in a child process, and passes on its reads and messages.
pub(super) fn run(
    limits: ChildLimits,
    request: &Request,
    source: &dyn Source,
    client: &mut Client<'_>,
    now: Timestamp,
) -> Result<(), Error> {
    let task = ChildTask {
        expression: request.expression.clone(),
        progress_enabled: request.progress_enabled,
        output: request.output.clone(),
        scan_range: request.scan_range,
        now,
        object_bytes: source.size(),
        memory_bytes: limits.memory_bytes,
    };
    let mut child = confine::start_child(SUBCOMMAND, Stdio::null()).map_err(|error| {
        tracing::error!(%error, "cannot start the process for a query over Parquet");
        Error::new(ErrorCode::Busy)
    })?;
    let result = relay(&mut child, &task, source, client);
    // A child that has died keeps its own status.
    let _ = child.kill();
    let status = child.wait();
    result.unwrap_or_else(|_| Err(cause_of_death(status.ok(), &task)))
}

/// Serves a child. Returns the result of the query, or an I/O error if the child has died.
fn relay(
    child: &mut Child,
    task: &ChildTask,
    source: &dyn Source,
    client: &mut Client<'_>,
) -> io::Result<Result<(), Error>> {
    let (Some(input), Some(output)) = (&mut child.stdin, &mut child.stdout) else {
        return Err(io::ErrorKind::BrokenPipe.into());
    };
    input.write_all((serde_json::to_string(task)? + "\n").as_bytes())?;
    let mut output = BufReader::new(output);
    loop {
        let (kind, content) = read_frame(&mut output)?;
        let result = match kind {
            READ => copy_range(source, serde_json::from_slice(&content)?, input)?,
            MESSAGE => client.send(&content),
            TICK => client.keep_alive(),
            _ => {
                let error: Option<(String, String)> = serde_json::from_slice(&content)?;
                return Ok(
                    error.map_or(Ok(()), |(code, message)| Err(Error::with(code_named(&code), message)))
                );
            }
        };
        if result.is_err() {
            return Ok(result);
        }
    }
}

fn code_named(name: &str) -> ErrorCode {
    ErrorCode::ALL.iter().copied().find(|code| code.as_str() == name).unwrap_or(ErrorCode::InternalError)
}

/// Sends a range of the object to the child. The inner error is one of the object.
fn copy_range(
    source: &dyn Source,
    range: Range<u64>,
    input: &mut impl Write,
) -> io::Result<Result<(), Error>> {
    let (meter, length) = (Arc::new(Meter::default()), range.end.saturating_sub(range.start));
    let copied = io::copy(&mut CountingReader::new(source, range, &meter), input);
    match copied {
        Ok(copied) if copied == length => Ok(Ok(())),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Err(error),
        _ => Ok(Err(meter.read_error_or(ErrorCode::InternalError, "the object ended early"))),
    }
}

fn cause_of_death(status: Option<ExitStatus>, task: &ChildTask) -> Error {
    let limit = match status.and_then(|status| status.signal()).and_then(FatalLimit::of_signal) {
        Some(FatalLimit::Memory) => format!("{} MiB of memory", task.memory_bytes >> 20),
        Some(FatalLimit::CpuTime) => format!("{} seconds of CPU time", cpu_seconds(task.object_bytes)),
        None => {
            tracing::error!(?status, "the process for a Parquet query exited early");
            return Error::new(ErrorCode::Busy);
        }
    };
    let message = format!("The query needs more than the limit of {limit} to read the Parquet file.");
    Error::with(ErrorCode::OverMaxParquetBlockSize, message)
}

fn read_frame(output: &mut impl Read) -> io::Result<(u8, Vec<u8>)> {
    let mut head = [0; 5];
    output.read_exact(&mut head)?;
    let [kind, length @ ..] = head;
    let length = u32::from_be_bytes(length) as usize;
    if length > FRAME_BYTES_MAX {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut content = vec![0; length];
    output.read_exact(&mut content)?;
    Ok((kind, content))
}

/// Runs the query on standard input in this process, which is the child. `output` leads to the server.
pub fn serve(output: impl Write + Send + 'static) -> io::Result<()> {
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    let task: ChildTask = serde_json::from_str(&line)?;
    let server = ServerPipe { output: Arc::new(Mutex::new(output)), object_bytes: task.object_bytes };
    confine::limit_this_process(task.memory_bytes + STACK_BYTES as u64, cpu_seconds(task.object_bytes))?;
    let mut client = server.clone();
    let query = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(move || {
        let ChildTask { expression, progress_enabled, output, scan_range, now, .. } = task;
        let (compression, input) = (Compression::None, Format::Parquet);
        let request = Request { expression, progress_enabled, compression, input, output, scan_range };
        let source: Arc<dyn Source> = Arc::new(client.clone());
        let error = super::run_guarded(&request, &source, &mut client, now, &|| true).err();
        let error = error.as_ref().map(|error| (error.code.as_str(), &error.message));
        client.write_frame(END, &serde_json::to_vec(&error)?)
    })?;
    // A tick fails after the server has ended, so that no child outlives it.
    while !query.is_finished() {
        timer::block_for(TICK_INTERVAL);
        server.write_frame(TICK, b"")?;
    }
    Ok(())
}

/// The server as the child sees it: the source of the object, and the receiver of the messages.
#[derive(Clone)]
struct ServerPipe {
    output: Arc<Mutex<dyn Write + Send>>,
    object_bytes: u64,
}

impl ServerPipe {
    fn write_frame(&self, kind: u8, content: &[u8]) -> io::Result<()> {
        let mut output = self.output.lock();
        output.write_all(&[kind])?;
        output.write_all(&(content.len() as u32).to_be_bytes())?;
        output.write_all(content)?;
        output.flush()
    }
}

impl Source for ServerPipe {
    fn size(&self) -> u64 {
        self.object_bytes
    }

    /// All ranges arrive on one pipe, so the caller must read each to its end. `parquet` does that.
    fn open(&self, range: Range<u64>) -> Box<dyn Read + Send> {
        let asked = serde_json::to_vec(&range).is_ok_and(|range| self.write_frame(READ, &range).is_ok());
        Box::new(io::stdin().take(if asked { range.end - range.start } else { 0 }))
    }
}

impl MessageSink for ServerPipe {
    fn send(&mut self, message: &[u8]) -> Result<(), Error> {
        self.write_frame(MESSAGE, message).map_err(|_| Error::new(ErrorCode::InternalError))
    }
}

#[cfg(test)]
#[path = "child_tests.rs"]
mod tests;
