//! Rows of Apache Parquet files. The footer contains the positions of the columns, and only the pages of the
//! required columns are read.

use std::io::Cursor;
use std::io::Read as _;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use parquet::errors::ParquetError;
use parquet::file::metadata::RowGroupMetaData;
use parquet::file::reader::ChunkReader;
use parquet::file::reader::FileReader as _;
use parquet::file::reader::Length;
use parquet::file::serialized_reader::SerializedFileReader;
use parquet::record::Field;
use parquet::record::reader::RowIter;
use parquet::schema::types::Type;

use super::Error;
use super::RowVisitor;
use super::expression::Name;
use super::expression::Row;
use super::ion_timestamp::IonTimestamp;
use super::source::CountingReader;
use super::source::Meter;
use super::source::Source;
use super::value::Number;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

/// Minimum size of a read. Page headers are small, and so are most pages of files with many columns.
const WINDOW_BYTES: usize = 64 << 10;

/// Number of cached windows. The columns of a row group are read in parallel positions, so each needs its
/// own.
const WINDOWS_MAX: usize = 64;

/// Maximum size of a page or footer.
const READ_BYTES_MAX: usize = 64 << 20;

/// Calls `visit` for each row of the row groups that begin within `range`. Rows contain only `fields`.
pub fn each(
    fields: Option<&[Name]>,
    source: &Arc<dyn Source>,
    range: &Range<u64>,
    meter: &Arc<Meter>,
    visit: RowVisitor<'_>,
) -> Result<(), Error> {
    let parse_error = |error: ParquetError| {
        let code = match &error {
            ParquetError::NYI(_) => ErrorCode::ParquetUnsupportedCompressionCodec,
            _ => ErrorCode::ParquetParsingError,
        };
        meter.read_error_or(code, error)
    };
    let pages =
        WindowCache { source: Arc::clone(source), meter: Arc::clone(meter), windows: Mutex::default() };
    let file = SerializedFileReader::new(pages).map_err(parse_error)?;
    let schema = projection(file.metadata().file_metadata().schema(), fields).map_err(parse_error)?;
    for index in 0..file.num_row_groups() {
        if !range.contains(&begin(file.metadata().row_group(index))) {
            continue;
        }
        let group = file.get_row_group(index).map_err(parse_error)?;
        for row in RowIter::from_row_group(Some(schema.clone()), group.as_ref()).map_err(parse_error)? {
            let row = Value::from(Field::Group(row.map_err(parse_error)?));
            if !visit(Row::Value(&row))? {
                return Ok(());
            }
        }
    }
    Ok(())
}

fn begin(group: &RowGroupMetaData) -> u64 {
    group.columns().iter().map(|column| column.byte_range().0).min().unwrap_or(0)
}

/// Removes unused fields from the schema. One field always remains, because without any field the rows could
/// not be counted.
fn projection(schema: &Type, fields: Option<&[Name]>) -> Result<Type, ParquetError> {
    let Some(fields) = fields else { return Ok(schema.clone()) };
    let all = schema.get_fields();
    let mut kept: Vec<_> =
        all.iter().filter(|field| fields.iter().any(|name| name.is(field.name()))).cloned().collect();
    if kept.is_empty() {
        kept.extend(all.first().cloned());
    }
    Type::group_type_builder(schema.name()).with_fields(kept).build()
}

/// Random access to the object for the Parquet library, with a cache of recently read windows.
struct WindowCache {
    source: Arc<dyn Source>,
    meter: Arc<Meter>,
    windows: Mutex<Vec<(u64, Bytes)>>,
}

impl Length for WindowCache {
    fn len(&self) -> u64 {
        self.source.size()
    }
}

impl ChunkReader for WindowCache {
    type T = Cursor<Bytes>;

    /// Returns the bytes from a position on. The library reads page headers this way, and they fit into one
    /// window.
    fn get_read(&self, start: u64) -> Result<Cursor<Bytes>, ParquetError> {
        let length = self.source.size().saturating_sub(start).min(WINDOW_BYTES as u64);
        self.get_bytes(start, length as usize).map(Cursor::new)
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes, ParquetError> {
        let size = self.source.size();
        if start.checked_add(length as u64).is_none_or(|end| end > size) {
            return Err(ParquetError::EOF("the file refers to bytes after its end".to_owned()));
        }
        if length > READ_BYTES_MAX {
            self.meter.record_error(Error::new(ErrorCode::OverMaxParquetBlockSize));
            return Err(ParquetError::General("too large".to_owned()));
        }
        let mut windows = self.windows.lock();
        let cached = windows.iter().find_map(|(begin, bytes)| {
            let skipped = usize::try_from(start.checked_sub(*begin)?).ok()?;
            (skipped + length <= bytes.len()).then(|| bytes.slice(skipped..skipped + length))
        });
        if let Some(bytes) = cached {
            return Ok(bytes);
        }
        let end = size.min(start + length.max(WINDOW_BYTES) as u64);
        let mut bytes = Vec::with_capacity((end - start) as usize);
        CountingReader::new(self.source.as_ref(), start..end, &self.meter).read_to_end(&mut bytes)?;
        let bytes = Bytes::from(bytes);
        if bytes.len() < length {
            return Err(ParquetError::EOF("the file ended early".to_owned()));
        }
        if bytes.len() <= WINDOW_BYTES {
            if windows.len() == WINDOWS_MAX {
                windows.remove(0);
            }
            windows.push((start, bytes.clone()));
        }
        Ok(bytes.slice(..length))
    }
}

impl From<Field> for Value {
    fn from(field: Field) -> Self {
        let timestamp = |timestamp: Option<IonTimestamp>| timestamp.map_or(Self::Null, Self::IonTimestamp);
        match field {
            Field::Null => Self::Null,
            Field::Bool(value) => Self::Boolean(value),
            Field::Byte(number) => Self::integer(number.into()),
            Field::Short(number) => Self::integer(number.into()),
            Field::Int(number) => Self::integer(number.into()),
            Field::Long(number) => Self::integer(number),
            Field::UByte(number) => Self::integer(number.into()),
            Field::UShort(number) => Self::integer(number.into()),
            Field::UInt(number) => Self::integer(number.into()),
            Field::Float(number) => Self::Number(Number::Float(number.into())),
            Field::Double(number) => Self::Number(Number::Float(number)),
            Field::ULong(_) | Field::Float16(_) | Field::Decimal(_) => {
                Number::parse(&field.to_string()).map_or(Self::Null, Self::Number)
            }
            Field::Str(text) => Self::Text(text),
            Field::Bytes(bytes) => Self::Text(String::from_utf8_lossy(bytes.data()).into_owned()),
            Field::Date(days) => timestamp(IonTimestamp::from_days(days)),
            Field::TimestampMillis(millis) => {
                timestamp(IonTimestamp::from_nanos(i128::from(millis) * 1_000_000, 3))
            }
            Field::TimestampMicros(micros) => {
                timestamp(IonTimestamp::from_nanos(i128::from(micros) * 1000, 6))
            }
            Field::TimeMillis(number) => Self::integer(number.into()),
            Field::TimeMicros(number) => Self::integer(number),
            Field::Group(row) => Self::Struct(
                row.into_columns().into_iter().map(|(name, field)| (name, field.into())).collect(),
            ),
            Field::ListInternal(list) => {
                Self::List(list.elements().iter().cloned().map(Self::from).collect())
            }
            Field::MapInternal(map) => {
                let text = |key: &Field| match key {
                    Field::Str(text) => text.clone(),
                    other => other.to_string(),
                };
                Self::Struct(
                    map.entries().iter().map(|(key, value)| (text(key), value.clone().into())).collect(),
                )
            }
        }
    }
}
