//! The work of the child process.

use std::io;
use std::io::BufRead;
use std::io::Read;
use std::io::Seek;
use std::io::SeekFrom;
use std::io::Write;
use std::ops::Range;

use time::macros::datetime;

use super::BLOCK_BYTES;
use super::CPU_SECONDS;
use super::Capture;
use super::ParserMessage;
use super::block_at;
use super::film;
use super::photo;
use crate::sys::confine;
use crate::thumbnail::FILE_BYTES_MAX;
use crate::thumbnail::program::Converter;
use crate::thumbnail::program::SIGNATURE_BYTES;

/// Memory of the child in bytes. The library reads a TIFF completely.
const MEMORY_BYTES: u64 = 160 << 20;

/// Plausible capture dates. Scans of old prints can be dated long before 1970.
const TIMES: Range<i64> =
    datetime!(1800-01-01 0:00 UTC).unix_timestamp()..datetime!(2200-01-01 0:00 UTC).unix_timestamp();

/// Returns the capture of a file of any format.
pub fn parse(file: &mut (impl BufRead + Seek)) -> Capture {
    let mut signature = [0; SIGNATURE_BYTES];
    let capture = match file.read_exact(&mut signature).and_then(|()| file.rewind()) {
        Ok(()) if signature.starts_with(film::MATROSKA) => film::matroska(file),
        Ok(()) if Converter::for_file(&signature) == Some(Converter::Ffmpeg) => film::quicktime(file),
        Ok(()) => photo::capture(file),
        Err(_) => None,
    };
    let capture = capture.unwrap_or_default();
    Capture { time: capture.time.filter(|time| TIMES.contains(time)), ..capture }
}

/// Answers the server until it closes the input.
pub(in crate::thumbnail) fn serve(mut input: impl BufRead, mut output: impl Write) -> io::Result<()> {
    confine::limit_this_process(MEMORY_BYTES, CPU_SECONDS)?;
    while let Some(line) = input.by_ref().lines().next() {
        let capture = parse(&mut ServedFile {
            input: &mut input,
            output: &mut output,
            bytes: line?.parse().map_err(io::Error::other)?,
            position: 0,
            range: 0..0,
            block: Vec::new(),
            blocks_left: FILE_BYTES_MAX / BLOCK_BYTES,
        });
        send(&mut output, &ParserMessage::Done(capture))?;
    }
    Ok(())
}

fn send(output: &mut dyn Write, message: &ParserMessage) -> io::Result<()> {
    output.write_all((serde_json::to_string(message)? + "\n").as_bytes())?;
    output.flush()
}

/// A file whose blocks come from the server.
struct ServedFile<'a> {
    input: &'a mut dyn Read,
    output: &'a mut dyn Write,
    bytes: u64,
    position: u64,
    /// The place of `block` in the file.
    range: Range<u64>,
    block: Vec<u8>,
    blocks_left: u64,
}

impl BufRead for ServedFile<'_> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.position >= self.bytes {
            return Ok(&[]);
        }
        if !self.range.contains(&self.position) {
            self.blocks_left = self.blocks_left.checked_sub(1).ok_or(io::ErrorKind::FileTooLarge)?;
            self.range = block_at(self.position / BLOCK_BYTES * BLOCK_BYTES, self.bytes);
            self.block = vec![0; (self.range.end - self.range.start) as usize];
            send(self.output, &ParserMessage::Block(self.range.start))?;
            self.input.read_exact(&mut self.block)?;
        }
        Ok(&self.block[(self.position - self.range.start) as usize..])
    }

    fn consume(&mut self, length: usize) {
        self.position += length as u64;
    }
}

impl Read for ServedFile<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.fill_buf()?.read(buffer)?;
        self.consume(length);
        Ok(length)
    }
}

impl Seek for ServedFile<'_> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::Current(distance) => self.position.checked_add_signed(distance),
            SeekFrom::End(distance) => self.bytes.checked_add_signed(distance),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}
