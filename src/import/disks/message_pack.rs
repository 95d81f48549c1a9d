//! MessagePack values that are read from a file one by one. rmp-serde reads the records, but needs them in memory.

use std::io;
use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read;
use std::io::Seek;

/// Type and length of a value, which follows.
#[derive(Debug, PartialEq, Eq)]
pub enum Head {
    /// Text of so many bytes.
    Text(u64),
    /// Bytes.
    Binary(u64),
    /// So many pairs of a key and a value.
    Map(u64),
    /// A number, which is complete.
    Number(u64),
}

/// Reads values, and never beyond the end of the file, whatever lengths it contains.
pub struct Values<R> {
    file: BufReader<R>,
    position: u64,
    length: u64,
}

impl<R: Read + Seek> Values<R> {
    /// Reads a file of this length from its beginning.
    pub fn new(file: R, length: u64) -> Self {
        Self { file: BufReader::new(file), position: 0, length }
    }

    /// Returns the offset of the next byte.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Returns `true` at the end of the file.
    pub fn is_at_end(&mut self) -> io::Result<bool> {
        Ok(self.position >= self.length || self.file.fill_buf()?.is_empty())
    }

    /// Skips bytes.
    pub fn skip(&mut self, count: u64) -> io::Result<()> {
        self.advance(count)?;
        self.file.seek_relative(count.cast_signed())
    }

    /// Reads bytes.
    pub fn bytes(&mut self, count: u64) -> io::Result<Vec<u8>> {
        self.advance(count)?;
        let mut bytes = Vec::new();
        self.file.by_ref().take(count).read_to_end(&mut bytes)?;
        if bytes.len() as u64 == count { Ok(bytes) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
    }

    /// Reads all bytes up to the end of the file.
    pub fn rest(&mut self) -> io::Result<Vec<u8>> {
        self.bytes(self.length - self.position)
    }

    /// Reads the beginning of a value.
    pub fn head(&mut self) -> io::Result<Head> {
        let tag = self.number(1)?;
        Ok(match tag {
            0x00..=0x7f => Head::Number(tag),
            0x80..=0x8f => Head::Map(tag & 0x0f),
            0xa0..=0xbf => Head::Text(tag & 0x1f),
            0xc4..=0xc6 => Head::Binary(self.number(1 << (tag - 0xc4))?),
            0xcc..=0xce => Head::Number(self.number(1 << (tag - 0xcc))?),
            0xd9..=0xdb => Head::Text(self.number(1 << (tag - 0xd9))?),
            0xde..=0xdf => Head::Map(self.number(2 << (tag - 0xde))?),
            _ => return Err(damaged("a value has an unexpected type")),
        })
    }

    fn number(&mut self, width: u64) -> io::Result<u64> {
        Ok(self.bytes(width)?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    fn advance(&mut self, count: u64) -> io::Result<()> {
        if count > self.length.saturating_sub(self.position) {
            return Err(damaged("a length points past the end of the file"));
        }
        self.position += count;
        Ok(())
    }
}

/// Returns the error of a file with wrong content.
pub fn damaged(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("the file is damaged: {reason}"))
}
