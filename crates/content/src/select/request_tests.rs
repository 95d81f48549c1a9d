#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn read(input: &str, output: &str, rest: &str) -> Result<Request, Error> {
    let document = format!(
        "<SelectObjectContentRequest xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Expression>select 1</Expression>\
         <ExpressionType>SQL</ExpressionType><InputSerialization>{input}</InputSerialization>\
         <OutputSerialization>{output}</OutputSerialization>{rest}</SelectObjectContentRequest>"
    );
    Request::read(document.as_bytes())
}

#[test]
fn omitted_elements_have_defaults() {
    let request = read("<CSV/>", "<JSON/>", "").unwrap();
    assert_eq!(request.expression, "select 1");
    let Format::Csv(csv) = request.input else { panic!("{request:?}") };
    assert_eq!((csv.header, csv.field_delimiter, csv.quote, csv.comment), (Header::None, b',', b'"', None));
    assert_eq!(request.output, Output::Json { record_delimiter: "\n".to_owned() });
    assert!(!request.progress_enabled);
}

#[test]
fn all_elements_are_parsed() {
    let input = "<CompressionType>GZIP</CompressionType><CSV><FileHeaderInfo>USE</FileHeaderInfo>\
                 <RecordDelimiter>\t</RecordDelimiter><FieldDelimiter>|</FieldDelimiter><Comments>#</Comments>\
                 <QuoteCharacter>'</QuoteCharacter><QuoteEscapeCharacter>\\</QuoteEscapeCharacter>\
                 <AllowQuotedRecordDelimiter>TRUE</AllowQuotedRecordDelimiter></CSV>";
    let output = "<CSV><QuoteFields>ALWAYS</QuoteFields><FieldDelimiter>; </FieldDelimiter></CSV>";
    let request = read(input, output, "<RequestProgress><Enabled>true</Enabled></RequestProgress>").unwrap();
    let csv = Csv {
        header: Header::Use,
        record_delimiter: Some(b'\t'),
        field_delimiter: b'|',
        quote: b'\'',
        quote_escape: b'\\',
        comment: Some(b'#'),
        quoted_record_delimiter: true,
    };
    assert_eq!((request.input, request.compression), (Format::Csv(csv), Compression::Gzip));
    assert!(request.progress_enabled);
    assert!(
        matches!(request.output, Output::Csv { field_delimiter, quotes_always: true, .. } if field_delimiter == "; ")
    );
}

#[test]
fn invalid_requests_return_the_documented_error_code() {
    let csv = "<CSV/>";
    for (input, output, rest, code) in [
        ("", csv, "", ErrorCode::InvalidDataSource),
        (csv, "", "", ErrorCode::MissingRequiredParameter),
        ("<CSV/><Parquet/>", csv, "", ErrorCode::ObjectSerializationConflict),
        (csv, "<CSV/><JSON/>", "", ErrorCode::ObjectSerializationConflict),
        ("<JSON/>", csv, "", ErrorCode::InvalidJsonType),
        ("<CompressionType>ZIP</CompressionType><CSV/>", csv, "", ErrorCode::InvalidCompressionFormat),
        ("<CompressionType>GZIP</CompressionType><Parquet/>", csv, "", ErrorCode::InvalidCompressionFormat),
        ("<CSV><FileHeaderInfo>YES</FileHeaderInfo></CSV>", csv, "", ErrorCode::InvalidFileHeaderInfo),
        ("<CSV><FieldDelimiter>ab</FieldDelimiter></CSV>", csv, "", ErrorCode::InvalidRequestParameter),
        (csv, "<CSV><QuoteFields>x</QuoteFields></CSV>", "", ErrorCode::InvalidQuoteFields),
        (csv, csv, "<ScanRange/>", ErrorCode::InvalidScanRange),
        (csv, csv, "<ScanRange><Start>5</Start><End>4</End></ScanRange>", ErrorCode::InvalidScanRange),
        (
            "<JSON><Type>DOCUMENT</Type></JSON>",
            csv,
            "<ScanRange><Start>5</Start></ScanRange>",
            ErrorCode::UnsupportedScanRangeInput,
        ),
    ] {
        assert_eq!(read(input, output, rest).unwrap_err().code, code, "{input} {output} {rest}");
    }
    assert_eq!(Request::read(b"<X/>").unwrap_err().code, ErrorCode::MalformedXML);
}
