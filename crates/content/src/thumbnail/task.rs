//! The work of a child process.

use std::io;
use std::io::BufRead as _;
use std::io::Read;
use std::io::Seek;
use std::io::SeekFrom;
use std::io::Write;
use std::ops::Range;
use std::path::PathBuf;

use serde::Deserialize;
use serde::Serialize;

use super::FILE_BYTES_MAX;
use super::ThumbnailSize;
use super::capture;
use super::program::Converter;
use super::render::render;
use crate::sys::confine;
use crate::sys::exit;
use crate::sys::office;
use crate::sys::os;

/// CPU time of a child in seconds.
const CPU_SECONDS: u64 = 15;

/// The same for a document, which can have hundreds of pages.
const DOCUMENT_CPU_SECONDS: u64 = 45;

/// Memory that the allocator and LibreOffice reserve for any document, in bytes: 64 MiB each. The limit counts it even if unused.
const RESERVED_BYTES: u64 = 128 << 20;

/// Largest PNG of a program in bytes: 4,096 by 4,096 pixels of 8 bytes, and their framing.
pub(super) const CONVERTED_BYTES_MAX: u64 = 130 << 20;

/// Bytes that are read at each end of a film. The first frame is at the start, and the index, with some MB for each hour, at
/// either end.
const FILM_END_BYTES: u64 = 16 << 20;

/// The first line of a child's input.
#[derive(Serialize, Deserialize)]
pub(super) struct ThumbnailTask {
    pub(super) size: ThumbnailSize,
    /// 0 if unknown.
    pub(super) file_bytes: u64,
    pub(super) memory_bytes: u64,
    /// The program that replaces the child. The child first answers with a line: empty, or the reason why it has no sandbox.
    pub(super) program: Option<(Converter, PathBuf)>,
    /// The only directory in which LibreOffice can write.
    pub(super) scratch: Option<PathBuf>,
}

impl ThumbnailTask {
    /// Returns the range of the file that the child does not get. It is empty and at the end, except for a long film.
    pub(super) fn gap(&self) -> Range<u64> {
        match self.program {
            Some((Converter::Ffmpeg, _)) if self.file_bytes > 2 * FILM_END_BYTES => {
                FILM_END_BYTES..self.file_bytes - FILM_END_BYTES
            }
            _ => self.file_bytes..self.file_bytes,
        }
    }

    /// Returns the part of the memory that is for the scratch directory, in bytes.
    pub(super) const fn scratch_bytes(&self) -> u64 {
        self.memory_bytes / 4
    }

    /// Returns the limit of the child's CPU time.
    pub(super) const fn cpu_seconds(&self) -> u64 {
        if self.scratch.is_some() { DOCUMENT_CPU_SECONDS } else { CPU_SECONDS }
    }

    /// Returns the number of bytes that the child gets.
    pub(super) fn input_bytes(&self) -> u64 {
        self.file_bytes - (self.gap().end - self.gap().start)
    }
}

/// Does the task on standard input in this process, which is the child. `output` leads to the server.
pub fn serve(mut output: impl Write) -> io::Result<()> {
    let (mut input, mut line) = (io::stdin().lock(), String::new());
    input.read_line(&mut line)?;
    if line == capture::GREETING {
        return capture::serve(input, output);
    }
    let task: ThumbnailTask = serde_json::from_str(&line)?;
    let mut input = input.take(CONVERTED_BYTES_MAX);
    if let Some((converter, path)) = &task.program {
        let sandbox = os::check_sandbox(task.scratch.is_some())
            .and_then(|()| if task.scratch.is_some() { office::check_executable_memory() } else { Ok(()) });
        writeln!(output, "{}", sandbox.as_ref().err().map(ToString::to_string).unwrap_or_default())?;
        output.flush().and(sandbox)?;
        let Some(mut command) = converter.command(path, task.size) else {
            // The threads of LibreOffice run until the process ends.
            std::mem::forget(exit::StaticsGuard::default());
            let scratch = task.scratch.as_ref().ok_or(io::ErrorKind::InvalidInput)?;
            let memory_bytes = task.memory_bytes - task.scratch_bytes() + RESERVED_BYTES;
            let mut pdf =
                office::convert_in_sandbox(path, input, scratch, memory_bytes, DOCUMENT_CPU_SECONDS)?;
            return io::copy(&mut pdf, &mut output).and_then(|_| output.flush());
        };
        let file = filled(os::memory_file()?, input, task.gap())?;
        let memory_bytes = task.memory_bytes.saturating_sub(task.input_bytes());
        match os::exec_in_sandbox(command.stdin(file), memory_bytes, CPU_SECONDS)? {}
    }
    let mut file = Vec::with_capacity(task.file_bytes.min(FILE_BYTES_MAX) as usize);
    input.read_to_end(&mut file)?;
    confine::limit_this_process(task.memory_bytes, CPU_SECONDS)?;
    output.write_all(&render(&file, task.size).unwrap_or_default())?;
    output.flush()
}

/// Writes the input around the gap, so that every byte has its original offset.
fn filled<F: Write + Seek>(mut file: F, mut input: impl Read, gap: Range<u64>) -> io::Result<F> {
    io::copy(&mut input.by_ref().take(gap.start), &mut file)?;
    file.seek(SeekFrom::Start(gap.end))?;
    io::copy(&mut input, &mut file)?;
    file.rewind()?;
    Ok(file)
}

#[cfg(test)]
#[path = "task_tests.rs"]
mod tests;
