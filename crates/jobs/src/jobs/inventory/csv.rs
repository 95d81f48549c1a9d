//! Writes inventories as CSV: all values in quotes, keys percent-encoded, no header line.

use std::io;
use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;

use super::column::Column;
use super::column::Entry;
use super::column::Value;
use crate::s3::date;
use crate::s3::name::in_url;

/// Returns a compressed CSV file with these objects.
pub fn file(columns: &[&Column], entries: &[Entry<'_>]) -> io::Result<Vec<u8>> {
    let mut file = GzEncoder::new(Vec::new(), Compression::default());
    let mut line = String::new();
    for entry in entries {
        line.clear();
        for (number, column) in columns.iter().enumerate() {
            let text = match (column.value)(entry) {
                Value::Null => String::new(),
                Value::Text(text) if column.name == "Key" => in_url(&text).into_owned(),
                Value::Text(text) => text.replace('"', "\"\""),
                Value::Boolean(boolean) => boolean.to_string(),
                Value::Number(number) => number.to_string(),
                Value::Timestamp(at) => date::iso(at),
            };
            line.push_str(if number == 0 { "\"" } else { ",\"" });
            line.push_str(&text);
            line.push('"');
        }
        line.push('\n');
        file.write_all(line.as_bytes())?;
    }
    file.finish()
}

/// Returns the value of `fileSchema` in the manifest.
pub fn schema(columns: &[&Column]) -> String {
    columns.iter().map(|column| column.name).collect::<Vec<&str>>().join(", ")
}
