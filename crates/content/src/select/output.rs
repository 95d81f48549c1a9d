//! Records of the result, as CSV or JSON.

use super::Error;
use super::request::Output;
use super::value::Number;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

/// Writer that appends one record to `out`.
pub struct Record<'a> {
    output: &'a Output,
    out: &'a mut Vec<u8>,
    begin: usize,
    is_first: bool,
}

impl<'a> Record<'a> {
    /// Begins a record.
    pub fn begin(output: &'a Output, out: &'a mut Vec<u8>) -> Self {
        if matches!(output, Output::Json { .. }) {
            out.push(b'{');
        }
        let begin = out.len();
        Self { output, out, begin, is_first: true }
    }

    /// Returns the length of the record so far in bytes.
    pub const fn len(&self) -> usize {
        self.out.len() - self.begin
    }

    /// Adds a field.
    pub fn value(&mut self, name: &str, value: &Value) -> Result<(), Error> {
        match (self.output, value) {
            // In JSON, a missing value is a missing field.
            (Output::Json { .. }, Value::Missing) => {}
            (Output::Json { .. }, _) => {
                self.name(name);
                json(value, self.out);
            }
            (Output::Csv { .. }, Value::Text(text)) => self.text(name, text),
            (Output::Csv { .. }, Value::Missing | Value::Null) => self.text(name, ""),
            (Output::Csv { .. }, Value::Boolean(value)) => {
                self.text(name, if *value { "true" } else { "false" })
            }
            (Output::Csv { .. }, Value::Number(number)) => self.text(name, &number.to_string()),
            (Output::Csv { .. }, Value::IonTimestamp(timestamp)) => self.text(name, &timestamp.to_string()),
            (Output::Csv { .. }, Value::List(_) | Value::Struct(_)) => {
                let message = "CSV output cannot contain lists and objects. Choose JSON output.";
                return Err(Error::with(ErrorCode::InvalidDataType, message));
            }
        }
        Ok(())
    }

    /// Adds a text field.
    pub fn text(&mut self, name: &str, text: &str) {
        let Output::Csv { field_delimiter, record_delimiter, quote, quote_escape, quotes_always } =
            self.output
        else {
            self.name(name);
            return json_text(text, self.out);
        };
        if !std::mem::take(&mut self.is_first) {
            self.out.extend_from_slice(field_delimiter.as_bytes());
        }
        let needs_quotes = || {
            text.contains(*quote)
                || text.contains(field_delimiter.as_str())
                || text.contains(record_delimiter.as_str())
                || text.contains(['\n', '\r'])
        };
        if !*quotes_always && !needs_quotes() {
            return self.out.extend_from_slice(text.as_bytes());
        }
        let mut buffer = [0; 4];
        self.out.extend_from_slice(quote.encode_utf8(&mut buffer).as_bytes());
        for symbol in text.chars() {
            if symbol == *quote || symbol == *quote_escape {
                self.out.extend_from_slice(quote_escape.encode_utf8(&mut buffer).as_bytes());
            }
            self.out.extend_from_slice(symbol.encode_utf8(&mut buffer).as_bytes());
        }
        self.out.extend_from_slice(quote.encode_utf8(&mut buffer).as_bytes());
    }

    /// Ends the record.
    pub fn end(self) {
        let (Output::Csv { record_delimiter, .. } | Output::Json { record_delimiter }) = self.output;
        if matches!(self.output, Output::Json { .. }) {
            self.out.push(b'}');
        }
        self.out.extend_from_slice(record_delimiter.as_bytes());
    }

    /// Writes the name of a JSON field, after a comma if needed.
    fn name(&mut self, name: &str) {
        if !std::mem::take(&mut self.is_first) {
            self.out.push(b',');
        }
        json_text(name, self.out);
        self.out.push(b':');
    }
}

fn json(value: &Value, out: &mut Vec<u8>) {
    match value {
        Value::Missing | Value::Null => out.extend_from_slice(b"null"),
        // JSON has no representation of infinity and NaN.
        Value::Number(Number::Float(number)) if !number.is_finite() => out.extend_from_slice(b"null"),
        Value::Number(number) => out.extend_from_slice(number.to_string().as_bytes()),
        Value::Boolean(value) => out.extend_from_slice(if *value { b"true" } else { b"false" }),
        Value::Text(text) => json_text(text, out),
        Value::IonTimestamp(timestamp) => json_text(&timestamp.to_string(), out),
        Value::List(elements) => {
            out.push(b'[');
            for (index, element) in elements.iter().enumerate() {
                if index > 0 {
                    out.push(b',');
                }
                json(element, out);
            }
            out.push(b']');
        }
        Value::Struct(fields) => {
            out.push(b'{');
            for (index, (name, field)) in fields.iter().enumerate() {
                if index > 0 {
                    out.push(b',');
                }
                json_text(name, out);
                out.push(b':');
                json(field, out);
            }
            out.push(b'}');
        }
    }
}

fn json_text(text: &str, out: &mut Vec<u8>) {
    // Writing text to a vector cannot fail.
    let _ = serde_json::to_writer(out, text);
}

#[cfg(test)]
#[path = "output_tests.rs"]
mod tests;
