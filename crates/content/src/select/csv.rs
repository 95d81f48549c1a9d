//! CSV records.

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read;
use std::ops::Range;
use std::sync::Arc;

use csv::ReaderBuilder;
use csv::StringRecord;
use csv::Terminator;

use super::Error;
use super::RowVisitor;
use super::expression::Row;
use super::request::Compression;
use super::request::Csv;
use super::request::Header;
use super::source::Meter;
use super::source::Source;
use super::source::open;
use crate::s3::error_code::ErrorCode;

const BUFFER_BYTES: usize = 64 << 10;

/// A CSV object after its header has been read.
pub struct Records {
    csv: Csv,
    reader: csv::Reader<Box<dyn Read>>,
    /// Position in the object where the reader began, and the end of the range in which records may begin.
    within: Range<u64>,
    meter: Arc<Meter>,
    /// Column names, if the query can use them.
    pub headers: Option<Vec<String>>,
}

impl Records {
    /// Opens the object at the first record that begins within `range`.
    pub fn open(
        csv: Csv,
        (source, compression): (&dyn Source, Compression),
        range: Range<u64>,
        meter: &Arc<Meter>,
    ) -> Result<Self, Error> {
        let bytes = |begin| open(source, begin..source.size(), compression, meter);
        let mut headers = None;
        let mut reader = reader(&csv, Box::new(bytes(0)));
        if csv.header != Header::None {
            let mut record = StringRecord::new();
            read(&mut reader, &mut record, &csv, meter)?;
            headers = (csv.header == Header::Use).then(|| record.iter().map(str::to_owned).collect());
        }
        let mut within = 0..range.end;
        if range.start > 0 {
            // A record that begins exactly at the start has its delimiter one byte earlier.
            let mut bytes = BufReader::with_capacity(BUFFER_BYTES, bytes(range.start - 1));
            meter.begin_record();
            let skipped = bytes.skip_until(csv.record_delimiter.unwrap_or(b'\n'));
            let skipped = skipped.map_err(|error| meter.read_error_or(ErrorCode::CSVParsingError, error))?;
            within.start = range.start - 1 + skipped as u64;
            reader = self::reader(&csv, Box::new(bytes));
        }
        Ok(Self { csv, reader, within, meter: Arc::clone(meter), headers })
    }

    /// Calls `visit` for each record until it returns false.
    pub fn each(mut self, visit: RowVisitor<'_>) -> Result<(), Error> {
        let mut record = StringRecord::new();
        while read(&mut self.reader, &mut record, &self.csv, &self.meter)? {
            let begin = self.within.start + record.position().map_or(0, csv::Position::byte);
            if begin >= self.within.end || !visit(Row::Record(&record))? {
                break;
            }
        }
        Ok(())
    }
}

fn reader(csv: &Csv, bytes: Box<dyn Read>) -> csv::Reader<Box<dyn Read>> {
    let is_doubled = csv.quote_escape == csv.quote;
    // The csv crate returns an empty record for a comment at the end without a line feed, so one is added.
    let bytes = if csv.comment.is_some() { Box::new(bytes.chain(&b"\n"[..])) } else { bytes };
    ReaderBuilder::new()
        .has_headers(false)
        .flexible(true)
        .buffer_capacity(BUFFER_BYTES)
        .terminator(csv.record_delimiter.map_or(Terminator::CRLF, Terminator::Any))
        .delimiter(csv.field_delimiter)
        .quote(csv.quote)
        .double_quote(is_doubled)
        .escape((!is_doubled).then_some(csv.quote_escape))
        .comment(csv.comment)
        .from_reader(bytes)
}

fn read(
    reader: &mut csv::Reader<Box<dyn Read>>,
    record: &mut StringRecord,
    csv: &Csv,
    meter: &Meter,
) -> Result<bool, Error> {
    meter.begin_record();
    let has_record = reader.read_record(record).map_err(|error| {
        let code = match error.kind() {
            csv::ErrorKind::Utf8 { .. } => ErrorCode::InvalidTextEncoding,
            _ => ErrorCode::CSVParsingError,
        };
        meter.read_error_or(code, error)
    })?;
    let delimiter = csv.record_delimiter.unwrap_or(b'\n');
    if !csv.quoted_record_delimiter && record.iter().any(|field| field.as_bytes().contains(&delimiter)) {
        return Err(Error::new(ErrorCode::CSVEscapingRecordDelimiter));
    }
    Ok(has_record)
}
