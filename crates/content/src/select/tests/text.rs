//! Queries over CSV and JSON with all their options.

use std::io::Write as _;

use super::code;
use super::csv;
use super::json;
use super::select;
use super::select_messages;
use crate::s3::error_code::ErrorCode;

const PEOPLE: &str = "name,age\nAnn,30\n\"Bo \"\"B\"\" O\",25\nCy,\n";

#[test]
fn the_first_record_is_data_names_or_ignored() {
    let with = |header: &str, sql: &str, output| {
        let input = format!("<CSV><FileHeaderInfo>{header}</FileHeaderInfo></CSV>");
        select(sql, PEOPLE.as_bytes(), &input, output, "")
    };
    assert_eq!(with("NONE", "select _1 from s3object limit 1", "CSV").unwrap(), "name\n");
    assert_eq!(with("IGNORE", "select _1 from s3object limit 1", "CSV").unwrap(), "Ann\n");
    assert_eq!(with("USE", "select s.Name from s3object s where age > 26", "CSV").unwrap(), "Ann\n");
    assert_eq!(
        with("USE", "select * from s3object limit 1", "JSON").unwrap(),
        "{\"name\":\"Ann\",\"age\":\"30\"}\n"
    );
    assert_eq!(
        with("IGNORE", "select * from s3object limit 1", "JSON").unwrap(),
        "{\"_1\":\"Ann\",\"_2\":\"30\"}\n"
    );
    assert_eq!(code(with("USE", "select \"Name\" from s3object", "CSV")), ErrorCode::MissingHeaders);
    assert_eq!(with("NONE", "select * from s3object", "CSV").unwrap(), PEOPLE);
}

#[test]
fn delimiters_can_be_configured() {
    let input = "<CSV><RecordDelimiter>\t</RecordDelimiter><FieldDelimiter>|</FieldDelimiter>\
                 <QuoteCharacter>'</QuoteCharacter><QuoteEscapeCharacter>\\</QuoteEscapeCharacter></CSV>";
    let answer = select("select _2 from s3object", b"a|'b|\\'c'\td|e", input, "CSV", "");
    assert_eq!(answer.unwrap(), "b|'c\ne\n");
    assert_eq!(csv("select _2 from s3object", "a,b\r\nc,d\r\n").unwrap(), "b\nd\n");
    let comments = "<CSV><Comments>#</Comments></CSV>";
    assert_eq!(select("select * from s3object", b"#\"no\na\n#no", comments, "CSV", "").unwrap(), "a\n");

    let quoted = b"a,\"b\nc\"\n";
    assert_eq!(
        code(select("select * from s3object", quoted, "<CSV/>", "CSV", "")),
        ErrorCode::CSVEscapingRecordDelimiter
    );
    let allowed = "<CSV><AllowQuotedRecordDelimiter>TRUE</AllowQuotedRecordDelimiter></CSV>";
    assert_eq!(select("select _2 from s3object", quoted, allowed, "CSV", "").unwrap(), "\"b\nc\"\n");
}

#[test]
fn compressed_objects_are_decompressed() {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(PEOPLE.as_bytes()).unwrap();
    let mut gzip = gzip.finish().unwrap();
    let mut bzip2 = bzip2::write::BzEncoder::new(Vec::new(), bzip2::Compression::fast());
    bzip2.write_all(PEOPLE.as_bytes()).unwrap();
    let bzip2 = bzip2.finish().unwrap();
    let count = "select count(*) from s3object";
    let input = |name: &str| format!("<CompressionType>{name}</CompressionType><CSV/>");
    assert_eq!(select(count, &gzip, &input("GZIP"), "CSV", "").unwrap(), "4\n");
    assert_eq!(select(count, &bzip2, &input("BZIP2"), "CSV", "").unwrap(), "4\n");
    assert_eq!(code(select(count, &bzip2, &input("GZIP"), "CSV", "")), ErrorCode::InvalidCompressionFormat);
    gzip.truncate(30);
    assert_eq!(code(select(count, &gzip, &input("GZIP"), "CSV", "")), ErrorCode::TruncatedInput);
}

#[test]
fn a_scan_range_selects_the_records_that_begin_in_it() {
    let letters = b"A,B\nC,D\nD,E\nE,F\nG,H\nI,J\n";
    let lines = b"{\"a\":1}\n{\"a\":2}\n{\"a\":3}\n";
    let range = |start, end| format!("<ScanRange><Start>{start}</Start><End>{end}</End></ScanRange>");
    let csv = |range: &str| select("select * from s3object", letters, "<CSV/>", "CSV", range);
    // Example of the AWS documentation.
    assert_eq!(csv(&range(1, 4)).unwrap(), "C,D\n");
    assert_eq!(csv(&range(0, 0)).unwrap(), "A,B\n");
    assert_eq!(csv("<ScanRange><End>5</End></ScanRange>").unwrap(), "I,J\n");
    assert_eq!(csv("<ScanRange><Start>16</Start></ScanRange>").unwrap(), "G,H\nI,J\n");
    assert_eq!(code(csv(&range(24, 30))), ErrorCode::InvalidScanRange);
    let json = |range: &str| {
        select("select a from s3object", lines, "<JSON><Type>LINES</Type></JSON>", "CSV", range)
    };
    assert_eq!(json(&range(1, 8)).unwrap(), "2\n");
    // Adjacent ranges return each record exactly once.
    let mut all = String::new();
    for start in (0..letters.len()).step_by(3) {
        all += &csv(&range(start, start + 2)).unwrap();
    }
    assert_eq!(all.as_bytes(), letters);
}

#[test]
fn json_keeps_order_types_and_digits() {
    let object = r#"{"b":1.10,"a":[true,null,"x"],"c":18446744073709551615} {"d":0.1}"#;
    let answer = json("select * from s3object", object).unwrap();
    assert_eq!(answer, "{\"b\":1.1,\"a\":[true,null,\"x\"],\"c\":18446744073709551615}\n{\"d\":0.1}\n");
    assert_eq!(json("select sum(b) from s3object", "{\"b\":0.1}\n{\"b\":0.2}").unwrap(), "{\"_1\":0.3}\n");
    assert_eq!(code(json("select * from s3object", "{\"a\":")), ErrorCode::JSONParsingError);
}

#[test]
fn progress_and_stats_messages_contain_byte_counts() {
    let progress = "<RequestProgress><Enabled>true</Enabled></RequestProgress>";
    let messages =
        select_messages("select _1 from s3object", b"a,b\nc,d\n", "<CSV/>", "CSV", progress).unwrap();
    let kinds: Vec<&str> = messages.0.iter().map(|(kind, _)| kind.as_str()).collect();
    assert_eq!(kinds, ["Records", "Progress", "Stats", "End"]);
    let stats = String::from_utf8(messages.0[2].1.clone()).unwrap();
    let counts =
        "<BytesScanned>8</BytesScanned><BytesProcessed>8</BytesProcessed><BytesReturned>4</BytesReturned>";
    assert!(stats.contains(counts), "{stats}");
}

#[test]
fn json_can_begin_with_a_byte_order_mark() {
    let lines = "\u{feff}{\"a\":1}\n{\"a\":2}\n";
    assert_eq!(json("select * from s3object", lines).unwrap(), &lines[3..]);
    assert_eq!(json("select * from s3object", "\u{feff}").unwrap(), "");
    assert_eq!(code(json("select * from s3object", "\u{ff21}1")), ErrorCode::JSONParsingError);
    let byte = |at| {
        let range = format!("<ScanRange><Start>{at}</Start><End>{at}</End></ScanRange>");
        select("select a from s3object", lines.as_bytes(), "<JSON><Type>LINES</Type></JSON>", "CSV", &range)
    };
    assert_eq!((0..lines.len()).map(|at| byte(at).unwrap()).collect::<String>(), "1\n2\n");
}

#[test]
fn a_field_that_is_no_number_fails_a_comparison_with_one() {
    for condition in
        ["_2 > 50", "50 <> _2", "_2 between 50 and 70", "_2 in (60)", "case _2 when 60 then true end"]
    {
        let error = csv(&format!("select _1 from s3object where {condition}"), "a,60\nb,n/a\n").unwrap_err();
        assert_eq!(error.code, ErrorCode::CastFailed, "{condition}");
        assert!(error.message.contains("'n/a'"), "{error}");
    }
    assert_eq!(csv("select _1 from s3object where _2 > 50", "a,60\nb,\nc, \nd\n").unwrap(), "a\n");
    assert_eq!(csv("select _1 from s3object where _2 <> 'n/a' and _2 > 50", "a,60\nb,n/a\n").unwrap(), "a\n");
    // JSON has types, so there a text is unequal to a number.
    assert_eq!(
        json("select a from s3object where a > 50", r#"{"a":"n/a"} {"a":60}"#).unwrap(),
        "{\"a\":60}\n"
    );
}

#[test]
fn the_error_for_an_unknown_column_lists_the_columns() {
    let input = "<CSV><FileHeaderInfo>USE</FileHeaderInfo></CSV>";
    let message = |header: &str| {
        select("select sum from s3object", header.as_bytes(), input, "CSV", "").unwrap_err().message
    };
    assert_eq!(message("id;sum"), r#"The file has no column sum. Its only column is "id;sum"."#);
    assert_eq!(message("id, sum"), r#"The file has no column sum. Its columns are "id", " sum"."#);
    let long = message(&("x".repeat(5000) + ",").repeat(100));
    assert!(long.len() < 5000 && long.ends_with("and 81 more."), "{long}");
}
