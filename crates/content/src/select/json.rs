//! JSON values, read as a stream. At most one row is in memory, whatever the size of the document.

use std::fmt;
use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::ops::Range;
use std::sync::Arc;

use serde::Deserialize;
use serde::Deserializer;
use serde::de::DeserializeSeed;
use serde::de::IgnoredAny;
use serde::de::MapAccess;
use serde::de::SeqAccess;
use serde::de::Visitor;

use super::Error;
use super::RowVisitor;
use super::expression::Row;
use super::parse::PathStep;
use super::request::Compression;
use super::source::DecompressingReader;
use super::source::Meter;
use super::source::Source;
use super::source::open;
use super::value::Number;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

const BUFFER_BYTES: usize = 64 << 10;

/// The bytes with which Windows programs begin UTF-8.
const BYTE_ORDER_MARK: [u8; 3] = [0xef, 0xbb, 0xbf];

/// Calls `visit` for each row: the values at the end of `path` in the documents that begin within `range`.
pub fn each(
    path: &[PathStep],
    (source, compression): (&dyn Source, Compression),
    range: Range<u64>,
    meter: &Arc<Meter>,
    visit: RowVisitor<'_>,
) -> Result<(), Error> {
    // A value that begins exactly at the start has its line end one byte earlier.
    let begin = range.start.saturating_sub(1);
    let bytes = open(source, begin..source.size(), compression, meter);
    let mut bytes = BufReader::with_capacity(BUFFER_BYTES, bytes);
    let parse_error = |error: &dyn fmt::Display| meter.read_error_or(ErrorCode::JSONParsingError, error);
    if range.start > 0 {
        meter.begin_record();
        bytes.skip_until(b'\n').map_err(|error| parse_error(&error))?;
    }
    let mark_bytes = if range.start == 0 {
        skip_byte_order_mark(&mut bytes).map_err(|error| parse_error(&error))?
    } else {
        0
    };
    let mut rows = RowEmitter { visit, meter, end: None };
    loop {
        meter.begin_record();
        let has_value = skip_space(&mut bytes).map_err(|error| parse_error(&error))?;
        let at = begin + meter.processed() - bytes.buffer().len() as u64;
        // The mark belongs to the first value, because a range that begins inside the mark skips that line.
        let at = if at == mark_bytes { 0 } else { at };
        if !has_value || compression == Compression::None && at >= range.end {
            return Ok(());
        }
        let mut value = serde_json::Deserializer::from_reader(&mut bytes);
        let result = PathWalker { path, rows: &mut rows }.deserialize(&mut value);
        if let Some(end) = rows.end {
            return end;
        }
        result.map_err(|error| parse_error(&error))?;
    }
}

/// Skips a byte order mark. Returns its length, or 0 if there is none.
fn skip_byte_order_mark(bytes: &mut BufReader<DecompressingReader>) -> std::io::Result<u64> {
    if bytes.fill_buf()?.first() != BYTE_ORDER_MARK.first() {
        return Ok(0);
    }
    let mut mark = [0; BYTE_ORDER_MARK.len()];
    bytes.read_exact(&mut mark)?;
    if mark == BYTE_ORDER_MARK {
        Ok(mark.len() as u64)
    } else {
        Err(std::io::Error::other("expected a value"))
    }
}

/// Skips white space. Returns whether anything follows.
fn skip_space(bytes: &mut BufReader<DecompressingReader>) -> std::io::Result<bool> {
    loop {
        let ahead = bytes.fill_buf()?;
        let (length, space) =
            (ahead.len(), ahead.iter().take_while(|byte| byte.is_ascii_whitespace()).count());
        bytes.consume(space);
        if space < length || length == 0 {
            return Ok(length > 0);
        }
    }
}

/// The row callback, and the result if it ended the query: an error, or `Ok` if no more rows are needed.
struct RowEmitter<'a, 'v> {
    visit: RowVisitor<'v>,
    meter: &'a Meter,
    end: Option<Result<(), Error>>,
}

impl RowEmitter<'_, '_> {
    fn emit<E: serde::de::Error>(&mut self, row: &Value) -> Result<(), E> {
        self.meter.begin_record();
        self.end = match (self.visit)(Row::Value(row)) {
            Ok(true) => return Ok(()),
            Ok(false) => Some(Ok(())),
            Err(error) => Some(Err(error)),
        };
        Err(E::custom("no more rows are needed"))
    }
}

/// Follows a path and emits the values at its end as rows. A path without a match emits one MISSING row.
struct PathWalker<'w, 'a, 'v> {
    path: &'w [PathStep],
    rows: &'w mut RowEmitter<'a, 'v>,
}

impl<'de> DeserializeSeed<'de> for PathWalker<'_, '_, '_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        match self.path {
            [] => self.rows.emit(&Value::deserialize(deserializer)?),
            _ => deserializer.deserialize_any(self),
        }
    }
}

impl PathWalker<'_, '_, '_> {
    fn emit_missing<E: serde::de::Error>(self) -> Result<(), E> {
        self.rows.emit(&Value::Missing)
    }
}

impl<'de> Visitor<'de> for PathWalker<'_, '_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        let Some((step, rest)) = self.path.split_first() else { return self.emit_missing() };
        let mut has_match = false;
        while let Some(name) = fields.next_key::<String>()? {
            let is_match = match step {
                PathStep::Name(wanted) => wanted.is(&name),
                PathStep::Fields => true,
                PathStep::Elements | PathStep::Index(_) => false,
            };
            if is_match {
                has_match = true;
                fields.next_value_seed(PathWalker { path: rest, rows: self.rows })?;
            } else {
                fields.next_value::<IgnoredAny>()?;
            }
        }
        if has_match { Ok(()) } else { self.emit_missing() }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<(), A::Error> {
        let Some((step, rest)) = self.path.split_first() else { return self.emit_missing() };
        let mut has_match = false;
        for index in 0.. {
            let is_match = match step {
                PathStep::Elements => true,
                PathStep::Index(wanted) => *wanted == index,
                PathStep::Name(_) | PathStep::Fields => false,
            };
            let next = match is_match {
                true => elements.next_element_seed(PathWalker { path: rest, rows: self.rows })?,
                false => elements.next_element::<IgnoredAny>()?.map(|_| ()),
            };
            if next.is_none() {
                break;
            }
            has_match |= is_match;
        }
        if has_match { Ok(()) } else { self.emit_missing() }
    }

    fn visit_bool<E: serde::de::Error>(self, _: bool) -> Result<(), E> {
        self.emit_missing()
    }

    fn visit_i64<E: serde::de::Error>(self, _: i64) -> Result<(), E> {
        self.emit_missing()
    }

    fn visit_u64<E: serde::de::Error>(self, _: u64) -> Result<(), E> {
        self.emit_missing()
    }

    fn visit_f64<E: serde::de::Error>(self, _: f64) -> Result<(), E> {
        self.emit_missing()
    }

    fn visit_str<E: serde::de::Error>(self, _: &str) -> Result<(), E> {
        self.emit_missing()
    }

    fn visit_unit<E: serde::de::Error>(self) -> Result<(), E> {
        self.emit_missing()
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ValueVisitor)
    }
}

/// Frees the spare room of a vector with one element. A record of deeply nested lists would otherwise take 64
/// times its length in memory.
fn compact<T>(mut all: Vec<T>) -> Vec<T> {
    if all.len() == 1 {
        all.shrink_to_fit();
    }
    all
}

/// Deserializes a complete value.
struct ValueVisitor;

impl<'de> Visitor<'de> for ValueVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Value, A::Error> {
        let mut all = Vec::new();
        while let Some(field) = fields.next_entry()? {
            all.push(field);
        }
        Ok(Value::Struct(compact(all)))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Value, A::Error> {
        let mut all = Vec::new();
        while let Some(element) = elements.next_element()? {
            all.push(element);
        }
        Ok(Value::List(compact(all)))
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(Value::Boolean(value))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
        Ok(Value::integer(number))
    }

    fn visit_u64<E: serde::de::Error>(self, number: u64) -> Result<Value, E> {
        let number = i64::try_from(number).map_or(Number::Decimal(number.into()), Number::Integer);
        Ok(Value::Number(number))
    }

    fn visit_f64<E>(self, number: f64) -> Result<Value, E> {
        Ok(Value::Number(Number::shortest(number)))
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(Value::Text(text.to_owned()))
    }

    fn visit_string<E>(self, text: String) -> Result<Value, E> {
        Ok(Value::Text(text))
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }
}
