//! Readers for the bytes of an object: they count, decompress, and limit the length of records.

use std::io;
use std::io::Read;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use parking_lot::Mutex;

use super::Error;
use super::request::Compression;
use crate::s3::error_code::ErrorCode;

/// Maximum length of a record in bytes. Buffered bytes of the next record can add to it.
const RECORD_BYTES_MAX: u64 = 1 << 20;

/// An object that can be read from any position. If an I/O error contains an [`Error`], the client receives
/// that error.
pub trait Source: Send + Sync {
    /// Returns the length in bytes.
    fn size(&self) -> u64;

    /// Returns a reader for a range, which must lie inside the object.
    fn open(&self, range: Range<u64>) -> Box<dyn Read + Send>;
}

/// Counters of the bytes read, and the first read error.
#[derive(Debug, Default)]
pub struct Meter {
    scanned: AtomicU64,
    processed: AtomicU64,
    record_begin: AtomicU64,
    error: Mutex<Option<Error>>,
}

impl Meter {
    /// Returns the number of bytes read from the object.
    pub fn scanned(&self) -> u64 {
        self.scanned.load(Relaxed)
    }

    /// Returns the number of bytes after decompression.
    pub fn processed(&self) -> u64 {
        self.processed.load(Relaxed)
    }

    /// Marks the current position as the start of a record.
    pub fn begin_record(&self) {
        self.record_begin.store(self.processed(), Relaxed);
    }

    /// Records a read error. Only the first one is kept.
    pub fn record_error(&self, error: Error) {
        self.error.lock().get_or_insert(error);
    }

    /// Returns the recorded read error. If there is none, returns an error with the code and message of the
    /// format parser.
    pub fn read_error_or(&self, code: ErrorCode, error: impl std::fmt::Display) -> Error {
        let read_error = self.error.lock().clone();
        read_error.unwrap_or_else(|| Error::with(code, format!("{} ({error})", code.message())))
    }

    fn count(&self, bytes: usize) {
        self.scanned.fetch_add(bytes as u64, Relaxed);
    }
}

/// Opens a range of the object and decompresses it.
pub fn open(
    source: &dyn Source,
    range: Range<u64>,
    compression: Compression,
    meter: &Arc<Meter>,
) -> DecompressingReader {
    let scanned = CountingReader { inner: source.open(range), meter: Arc::clone(meter) };
    let inner: Box<dyn Read> = match compression {
        Compression::None => Box::new(scanned),
        Compression::Gzip => Box::new(flate2::read::MultiGzDecoder::new(scanned)),
        Compression::Bzip2 => Box::new(bzip2::read::MultiBzDecoder::new(scanned)),
    };
    DecompressingReader { inner, meter: Arc::clone(meter) }
}

/// Reader that counts the stored bytes of the object.
pub struct CountingReader {
    inner: Box<dyn Read + Send>,
    meter: Arc<Meter>,
}

impl CountingReader {
    /// Opens a range of the object.
    pub fn new(source: &dyn Source, range: Range<u64>, meter: &Arc<Meter>) -> Self {
        Self { inner: source.open(range), meter: Arc::clone(meter) }
    }
}

impl Read for CountingReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.inner.read(buffer) {
            Ok(bytes) => {
                self.meter.count(bytes);
                Ok(bytes)
            }
            Err(error) => {
                let known = error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()).cloned();
                self.meter.record_error(known.unwrap_or(Error::new(ErrorCode::InternalError)));
                Err(error)
            }
        }
    }
}

/// Reader that returns decompressed bytes and limits the length of records.
pub struct DecompressingReader {
    inner: Box<dyn Read>,
    meter: Arc<Meter>,
}

impl Read for DecompressingReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = self.inner.read(buffer).inspect_err(|error| {
            self.meter.record_error(Error::new(match error.kind() {
                io::ErrorKind::UnexpectedEof => ErrorCode::TruncatedInput,
                _ => ErrorCode::InvalidCompressionFormat,
            }));
        })?;
        let processed = self.meter.processed.fetch_add(bytes as u64, Relaxed);
        let begin = self.meter.record_begin.load(Relaxed);
        if processed.saturating_sub(begin) > RECORD_BYTES_MAX {
            self.meter.record_error(Error::new(ErrorCode::OverMaxRecordSize));
            return Err(io::Error::other("the record does not end"));
        }
        Ok(bytes)
    }
}
