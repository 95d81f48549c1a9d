//! Queries over Parquet files. The library that reads them also writes them here.

use std::sync::Arc;

use parquet::data_type::ByteArray;
use parquet::data_type::ByteArrayType;
use parquet::data_type::Int64Type;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;

use super::code;
use super::select;
use crate::s3::error_code::ErrorCode;

/// Returns a file with two row groups of three rows: `id`, `name`, and `day` in microseconds.
fn file() -> Vec<u8> {
    let schema = "message people { required int64 id; optional binary name (UTF8); \
                  required int64 day (TIMESTAMP_MICROS); }";
    let schema = Arc::new(parse_message_type(schema).unwrap());
    let compression = parquet::basic::Compression::SNAPPY;
    let properties = Arc::new(WriterProperties::builder().set_compression(compression).build());
    let mut writer = SerializedFileWriter::new(Vec::new(), schema, properties).unwrap();
    for group in 0..2 {
        let mut rows = writer.next_row_group().unwrap();
        let mut column = rows.next_column().unwrap().unwrap();
        column
            .typed::<Int64Type>()
            .write_batch(&[group * 3, group * 3 + 1, group * 3 + 2], None, None)
            .unwrap();
        column.close().unwrap();
        let mut column = rows.next_column().unwrap().unwrap();
        let names = [ByteArray::from("Ann"), ByteArray::from("Bo")];
        column.typed::<ByteArrayType>().write_batch(&names, Some(&[1, 0, 1]), None).unwrap();
        column.close().unwrap();
        let mut column = rows.next_column().unwrap().unwrap();
        column.typed::<Int64Type>().write_batch(&[0, 1_000_000, 2_000_000], None, None).unwrap();
        column.close().unwrap();
        rows.close().unwrap();
    }
    writer.into_inner().unwrap()
}

#[test]
fn parquet_columns_have_names_and_types() {
    let file = file();
    let select = |sql, output| select(sql, &file, "<Parquet/>", output, "");
    assert_eq!(select("select s.id, NAME from s3object s where id > 3", "CSV").unwrap(), "4,\n5,Bo\n");
    assert_eq!(select("select count(*), sum(id) from s3object", "CSV").unwrap(), "6,15\n");
    assert_eq!(select("select count(*) from s3object", "CSV").unwrap(), "6\n");
    let first = "{\"id\":0,\"name\":\"Ann\",\"day\":\"1970-01-01T00:00:00.000000Z\"}\n";
    assert_eq!(select("select * from s3object limit 1", "JSON").unwrap(), first);
    assert_eq!(select("select extract(second from day) from s3object limit 2", "CSV").unwrap(), "0\n1\n");
}

#[test]
fn a_scan_range_selects_the_row_groups_that_begin_in_it() {
    let file = file();
    let range =
        |range: &str| select("select count(*) from s3object", &file, "<Parquet/>", "CSV", range).unwrap();
    assert_eq!(range("<ScanRange><Start>0</Start><End>10</End></ScanRange>"), "3\n");
    assert_eq!(range("<ScanRange><Start>10</Start></ScanRange>"), "3\n");
}

#[test]
fn truncated_parquet_files_return_an_error() {
    let file = file();
    let query = "select * from s3object";
    for length in (0..file.len()).step_by(7) {
        assert_eq!(
            code(select(query, &file[..length], "<Parquet/>", "JSON", "")),
            ErrorCode::ParquetParsingError
        );
    }
}
