//! Writes inventories as Parquet files.

use std::sync::Arc;

use parquet::basic::Compression;
use parquet::basic::GzipLevel;
use parquet::data_type::BoolType;
use parquet::data_type::ByteArray;
use parquet::data_type::ByteArrayType;
use parquet::data_type::DataType;
use parquet::data_type::Int64Type;
use parquet::errors::ParquetError;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedColumnWriter;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;

use super::column::Column;
use super::column::ColumnType;
use super::column::Entry;
use super::column::Value;

/// Values passed to the library at once. More would only need more memory.
const BATCH: usize = 1000;

impl ColumnType {
    /// Returns the type and its annotation in a textual schema.
    const fn schema_type(self) -> (&'static str, &'static str) {
        match self {
            Self::Text => ("binary", " (UTF8)"),
            Self::Boolean => ("boolean", ""),
            Self::Number => ("int64", ""),
            Self::Timestamp => ("int64", " (TIMESTAMP_MILLIS)"),
        }
    }
}

/// Returns a Parquet file with these objects.
pub fn file(columns: &[&Column], entries: &[Entry<'_>]) -> Result<Vec<u8>, ParquetError> {
    let properties = WriterProperties::builder()
        .set_compression(Compression::GZIP(GzipLevel::default()))
        .set_created_by("Holdall".to_owned())
        .build();
    let schema = Arc::new(parse_message_type(&schema(columns))?);
    let mut file = SerializedFileWriter::new(Vec::new(), schema, Arc::new(properties))?;
    let mut rows = file.next_row_group()?;
    for column in columns {
        let Some(mut chunk) = rows.next_column()? else { break };
        match column.kind {
            ColumnType::Text => write::<ByteArrayType>(&mut chunk, column, entries, text),
            ColumnType::Boolean => write::<BoolType>(&mut chunk, column, entries, boolean),
            ColumnType::Number | ColumnType::Timestamp => {
                write::<Int64Type>(&mut chunk, column, entries, number)
            }
        }?;
        chunk.close()?;
    }
    rows.close()?;
    file.into_inner()
}

/// Writes the values of a column. `convert` returns `None` for null.
fn write<T: DataType>(
    chunk: &mut SerializedColumnWriter<'_>,
    column: &Column,
    entries: &[Entry<'_>],
    convert: fn(Value) -> Option<T::T>,
) -> Result<(), ParquetError> {
    for entries in entries.chunks(BATCH) {
        let values: Vec<Option<T::T>> = entries.iter().map(|entry| convert((column.value)(entry))).collect();
        let levels: Vec<i16> = values.iter().map(|value| i16::from(value.is_some())).collect();
        let levels = (!column.is_required).then_some(levels.as_slice());
        let values: Vec<T::T> = values.into_iter().flatten().collect();
        chunk.typed::<T>().write_batch(&values, levels, None)?;
    }
    Ok(())
}

fn text(value: Value) -> Option<ByteArray> {
    match value {
        Value::Text(text) => Some(text.into_bytes().into()),
        _ => None,
    }
}

fn boolean(value: Value) -> Option<bool> {
    match value {
        Value::Boolean(boolean) => Some(boolean),
        _ => None,
    }
}

fn number(value: Value) -> Option<i64> {
    match value {
        Value::Number(number) => Some(number as i64),
        Value::Timestamp(at) => Some(at.as_millis() as i64),
        _ => None,
    }
}

/// Returns the schema of the file, which is also the value of `fileSchema` in the manifest.
pub fn schema(columns: &[&Column]) -> String {
    let field = |column: &&Column| {
        let (kind, meaning) = column.kind.schema_type();
        let presence = if column.is_required { "required" } else { "optional" };
        format!("{presence} {kind} {}{meaning}; ", column.snake_name)
    };
    format!("message s3.inventory {{ {}}}", columns.iter().map(field).collect::<String>())
}

#[cfg(test)]
#[path = "parquet_tests.rs"]
mod tests;
