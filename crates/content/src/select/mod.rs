//! SQL queries over a single object (SelectObjectContent). No other module evaluates queries.
//!
//! ```text
//!   request ─▶ parse ─▶ bind ─▶ reply ─▶ messages of an event stream
//!                                 ▲
//!   source ─▶ csv · json · parquet ┘  one row at a time
//! ```
//!
//! Invariants: an object of any size is read in small pieces, and at most one record of it is in memory.
//! Memory and work are bounded, whatever the query and the object contain: `tokens` and `parse` limit the text,
//! `fuel` the evaluation, and `child` the Parquet library. Values have types; names and columns have none,
//! because the rows of an object can differ.
//!
//! `ops` runs queries on a dedicated thread. This module uses neither the store nor the identity of the
//! caller: it reads through [`Source`] and writes through [`MessageSink`]. docs/internals/decisions/select.md explains
//! why this is not a database engine.

mod aggregate;
mod bind;
mod call;
mod cast;
pub mod child;
mod client;
mod csv;
mod error;
mod expression;
mod format;
mod fuel;
mod functions;
mod ion_timestamp;
mod json;
mod like;
pub mod message;
mod output;
mod parquet;
mod parse;
mod reply;
mod request;
mod source;
mod tokens;
mod value;

use std::ops::Range;
use std::panic::AssertUnwindSafe;
use std::panic::catch_unwind;
use std::sync::Arc;

use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;

use bind::Names;
use bind::bind;
use client::Client;
use expression::Row;
use ion_timestamp::IonTimestamp;
use reply::QueryReply;
use request::Format;
use request::ScanRange;
use source::Meter;

pub use error::Error;
pub use message::keep_alive;
pub use request::Request;
pub use source::Source;
pub use tokens::check_length;

/// Stack size of a thread that runs a query, in bytes. Expressions are evaluated recursively, and a long
/// expression can be as deep as it is long.
pub const STACK_BYTES: usize = 64 << 20;

/// Receiver of the event stream messages.
pub trait MessageSink {
    /// Sends one message. An error ends the query, because the client can no longer be reached.
    fn send(&mut self, message: &[u8]) -> Result<(), Error>;
}

/// Callback for each row. Returns false when no more rows are needed.
type RowVisitor<'v> = &'v mut dyn FnMut(Row<'_>) -> Result<bool, Error>;

/// Runs a query and sends its result. After an error, the client has received a part of the result, or
/// nothing.
pub fn run(
    request: &Request,
    source: &Arc<dyn Source>,
    client: &mut dyn MessageSink,
    now: Timestamp,
) -> Result<(), Error> {
    run_here(request, source, &mut Client::new(client, &|| true), now)
}

/// Like [`run`], for a server: the query ends soon after `is_wanted` returns false, and a panic becomes an error.
/// Parquet is read in a child process if [`child::enable`] was called.
pub fn run_guarded(
    request: &Request,
    source: &Arc<dyn Source>,
    client: &mut dyn MessageSink,
    now: Timestamp,
    is_wanted: &dyn Fn() -> bool,
) -> Result<(), Error> {
    let mut client = Client::new(client, is_wanted);
    if let Some(limits) = child::limits_for(request) {
        return child::run(limits, request, source.as_ref(), &mut client, now);
    }
    // The Parquet library panics on some malformed files.
    let is_parquet = request.input == Format::Parquet;
    let code = if is_parquet { ErrorCode::ParquetParsingError } else { ErrorCode::InternalError };
    catch_unwind(AssertUnwindSafe(|| run_here(request, source, &mut client, now)))
        .unwrap_or(Err(Error::new(code)))
}

fn run_here(
    request: &Request,
    source: &Arc<dyn Source>,
    client: &mut Client<'_>,
    now: Timestamp,
) -> Result<(), Error> {
    let statement = parse::parse(&request.expression)?;
    let range = resolve_scan_range(request.scan_range, source.size())?;
    let now = IonTimestamp::utc(now).ok_or(Error::new(ErrorCode::InternalError))?;
    let meter = Arc::new(Meter::default());
    if !statement.from.path.is_empty() && !matches!(request.input, Format::Json(_)) {
        return Err(Error::new(ErrorCode::ParseInvalidPathComponent));
    }
    let bytes = (source.as_ref(), request.compression);
    match &request.input {
        Format::Csv(csv) => {
            let mut records = csv::Records::open(*csv, bytes, range, &meter)?;
            let names = records.headers.take().map_or(Names::Numbers, Names::Headers);
            let query = bind(&statement, &names, now)?;
            let mut reply = QueryReply::new((query, &names), request, client, meter, source.size());
            records.each(&mut |row| reply.row(row))?;
            reply.end()
        }
        Format::Json(_) => {
            let query = bind(&statement, &Names::Fields, now)?;
            let mut reply =
                QueryReply::new((query, &Names::Fields), request, client, Arc::clone(&meter), source.size());
            json::each(&statement.from.path, bytes, range, &meter, &mut |row| reply.row(row))?;
            reply.end()
        }
        Format::Parquet => {
            let query = bind(&statement, &Names::Fields, now)?;
            let fields = query.fields.clone();
            let mut reply =
                QueryReply::new((query, &Names::Fields), request, client, Arc::clone(&meter), source.size());
            parquet::each(fields.as_deref(), source, &range, &meter, &mut |row| {
                // A few stored bytes can decode to many large rows.
                if let Row::Value(value) = row {
                    reply.add_steps(value.heap_bytes());
                }
                reply.row(row)
            })?;
            reply.end()
        }
    }
}

/// Returns the range of the object in which rows may begin.
fn resolve_scan_range(range: Option<ScanRange>, size: u64) -> Result<Range<u64>, Error> {
    let range = match range {
        // Without a scan range there is no end: a compressed object can contain more bytes than its size.
        None => return Ok(0..u64::MAX),
        Some(ScanRange { start: None, end: Some(length) }) => size.saturating_sub(length)..size,
        Some(ScanRange { start, end }) => {
            start.unwrap_or(0)..end.map_or(size, |end| size.min(end.saturating_add(1)))
        }
    };
    // No row can begin after the end of the object.
    if range.start >= size && size > 0 { Err(Error::new(ErrorCode::InvalidScanRange)) } else { Ok(range) }
}

#[cfg(test)]
mod tests;
