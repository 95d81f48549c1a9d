//! Finds the end of a request body (RFC 9112 sections 6 and 7.1).
//!
//! This parser runs in addition to the decoder of actix and is at least as strict. So bytes after the end of
//! a body can never be parsed as another request before the first one is answered.

/// Maximum number of bytes in the chunk extensions and trailers of a body. S3 clients do not send any.
const OVERHEAD_BYTES_MAX: u32 = 1024;

/// Length from which the handler reads a body from the socket itself. actix reads at most 8 KiB at first and copies what it has
/// whenever its buffer grows, which takes a quarter of the CPU time of a large upload.
const DIRECT_FROM_BYTES: u64 = 16 << 10;

/// Rest of a request body.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Framing {
    /// The body is complete. The next bytes belong to the next request.
    Complete,
    /// Number of bytes left.
    Length(u64),
    /// Chunked body.
    Chunked(Chunks),
}

/// State of the parser for chunked bodies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Chunks {
    position: ChunkPosition,
    size: u64,
    /// Bytes of extensions and trailers so far.
    overhead: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ChunkPosition {
    SizeFirst,
    Size,
    Extension,
    SizeLf,
    Data,
    DataCr,
    DataLf,
    LineStart,
    Trailer,
    TrailerLf,
    EndLf,
    End,
}

/// The chunked encoding is invalid, so the meaning of all further bytes is undefined.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct InvalidFraming;

impl Framing {
    /// Creates the state at the beginning of a chunked body.
    pub(super) fn chunked() -> Self {
        Self::Chunked(Chunks { position: ChunkPosition::SizeFirst, size: 0, overhead: 0 })
    }

    /// Returns how many of `bytes` belong to the body, and advances by them. If the encoding is invalid, the
    /// number of valid bytes before the error is returned with it.
    pub(super) fn follow(&mut self, bytes: &[u8]) -> (usize, Result<(), InvalidFraming>) {
        let (taken, result) = match self {
            Self::Complete => (0, Ok(())),
            Self::Length(left) => {
                let taken = (bytes.len() as u64).min(*left);
                *left -= taken;
                (taken as usize, Ok(()))
            }
            Self::Chunked(chunks) => chunks.follow(bytes),
        };
        if matches!(self, Self::Length(0) | Self::Chunked(Chunks { position: ChunkPosition::End, .. })) {
            *self = Self::Complete;
        }
        (taken, result)
    }

    /// Returns whether the handler reads this body from the socket itself.
    pub(super) fn is_direct(&self) -> bool {
        matches!(self, Self::Length(length) if *length >= DIRECT_FROM_BYTES)
    }

    /// Returns the number of bytes left, if it is known.
    pub(super) fn left(&self) -> Option<u64> {
        match self {
            Self::Complete => Some(0),
            Self::Length(left) => Some(*left),
            Self::Chunked(_) => None,
        }
    }
}

impl Chunks {
    fn follow(&mut self, bytes: &[u8]) -> (usize, Result<(), InvalidFraming>) {
        let mut taken = 0;
        while taken < bytes.len() && self.position != ChunkPosition::End {
            if self.position == ChunkPosition::Data {
                let skipped = ((bytes.len() - taken) as u64).min(self.size);
                self.size -= skipped;
                taken += skipped as usize;
                if self.size == 0 {
                    self.position = ChunkPosition::DataCr;
                }
                continue;
            }
            match self.step(bytes[taken]) {
                Ok(next) => self.position = next,
                Err(error) => return (taken, Err(error)),
            }
            taken += 1;
        }
        (taken, Ok(()))
    }

    fn step(&mut self, byte: u8) -> Result<ChunkPosition, InvalidFraming> {
        Ok(match (self.position, byte) {
            (ChunkPosition::SizeFirst, _) => {
                self.size = digit(byte)?;
                ChunkPosition::Size
            }
            (ChunkPosition::Size, b'\r') => ChunkPosition::SizeLf,
            (ChunkPosition::Size, b';') => self.count_overhead(ChunkPosition::Extension)?,
            (ChunkPosition::Size, _) => {
                // A sixteenth digit could overflow. No real body is that long.
                if self.size >> 56 != 0 {
                    return Err(InvalidFraming);
                }
                self.size = self.size << 4 | digit(byte)?;
                ChunkPosition::Size
            }
            (ChunkPosition::Extension, b'\r') => ChunkPosition::SizeLf,
            (ChunkPosition::Extension, b'\t' | b' '..=b'~') => {
                self.count_overhead(ChunkPosition::Extension)?
            }
            (ChunkPosition::SizeLf, b'\n') if self.size > 0 => ChunkPosition::Data,
            (ChunkPosition::SizeLf, b'\n') => ChunkPosition::LineStart,
            (ChunkPosition::DataCr, b'\r') => ChunkPosition::DataLf,
            (ChunkPosition::DataLf, b'\n') => ChunkPosition::SizeFirst,
            (ChunkPosition::LineStart, b'\r') => ChunkPosition::EndLf,
            (ChunkPosition::Trailer, b'\r') => ChunkPosition::TrailerLf,
            (ChunkPosition::LineStart | ChunkPosition::Trailer, b'\t' | b' '..=b'~') => {
                self.count_overhead(ChunkPosition::Trailer)?
            }
            (ChunkPosition::TrailerLf, b'\n') => ChunkPosition::LineStart,
            (ChunkPosition::EndLf, b'\n') => ChunkPosition::End,
            _ => return Err(InvalidFraming),
        })
    }

    fn count_overhead(&mut self, next: ChunkPosition) -> Result<ChunkPosition, InvalidFraming> {
        self.overhead += 1;
        if self.overhead > OVERHEAD_BYTES_MAX { Err(InvalidFraming) } else { Ok(next) }
    }
}

fn digit(byte: u8) -> Result<u64, InvalidFraming> {
    (byte as char).to_digit(16).map(u64::from).ok_or(InvalidFraming)
}

#[cfg(test)]
#[path = "framing_tests.rs"]
mod tests;
