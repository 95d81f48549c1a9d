//! Messages of an event stream
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/RESTSelectObjectAppendix.html>):
//!
//! ```text
//!   4  length of the message      4  length of its headers      4  CRC-32 of both
//!   …  headers: 1 length, name, 7 for text, 2 length, value
//!   …  payload                    4  CRC-32 of all before
//! ```
//!
//! Numbers are big-endian.

use crate::s3::xml::write::Writer;

use super::Error;
use super::source::Meter;

/// Length of the message, length of the headers, and two checksums.
const OVERHEAD_BYTES: usize = 16;

/// Header type for text.
const TEXT: u8 = 7;

/// Returns a message with records of the result.
pub fn records(payload: &[u8]) -> Vec<u8> {
    event("Records", Some("application/octet-stream"), payload)
}

/// Returns a keep-alive message.
pub fn keep_alive() -> Vec<u8> {
    event("Cont", None, b"")
}

/// Returns a message with the progress of the query.
pub fn progress(meter: &Meter, returned: u64) -> Vec<u8> {
    event("Progress", Some("text/xml"), &counts("Progress", meter, returned))
}

/// Returns a message with the final statistics of the query.
pub fn stats(meter: &Meter, returned: u64) -> Vec<u8> {
    event("Stats", Some("text/xml"), &counts("Stats", meter, returned))
}

/// Returns the last message of a complete result.
pub fn end() -> Vec<u8> {
    event("End", None, b"")
}

/// Returns the message for an error after the reply has begun. It is the last message.
pub fn error(error: &Error) -> Vec<u8> {
    let headers = [
        (":error-code", error.code.as_str()),
        (":error-message", &error.message),
        (":message-type", "error"),
    ];
    message(&headers, b"")
}

fn counts(root: &str, meter: &Meter, returned: u64) -> Vec<u8> {
    let mut writer = Writer::bare(256);
    writer.open(root);
    writer.number("BytesScanned", meter.scanned()).number("BytesProcessed", meter.processed());
    writer.number("BytesReturned", returned);
    writer.finish(root)
}

fn event(kind: &str, content_type: Option<&str>, payload: &[u8]) -> Vec<u8> {
    let mut headers = vec![(":event-type", kind), (":message-type", "event")];
    headers.extend(content_type.map(|content_type| (":content-type", content_type)));
    message(&headers, payload)
}

fn message(headers: &[(&str, &str)], payload: &[u8]) -> Vec<u8> {
    let mut encoded = Vec::new();
    for (name, value) in headers {
        // Header names are constants and short. Longer values are cut to the maximum length.
        let value = &value.as_bytes()[..value.len().min(usize::from(u16::MAX))];
        encoded.push(name.len() as u8);
        encoded.extend_from_slice(name.as_bytes());
        encoded.push(TEXT);
        encoded.extend_from_slice(&(value.len() as u16).to_be_bytes());
        encoded.extend_from_slice(value);
    }
    let length = OVERHEAD_BYTES + encoded.len() + payload.len();
    let mut message = Vec::with_capacity(length);
    message.extend_from_slice(&(length as u32).to_be_bytes());
    message.extend_from_slice(&(encoded.len() as u32).to_be_bytes());
    message.extend_from_slice(&crc32fast::hash(&message).to_be_bytes());
    message.extend_from_slice(&encoded);
    message.extend_from_slice(payload);
    message.extend_from_slice(&crc32fast::hash(&message).to_be_bytes());
    message
}

#[cfg(test)]
#[path = "message_tests.rs"]
mod tests;
