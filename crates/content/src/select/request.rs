//! Request document of SelectObjectContent
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_SelectObjectContent.html>).

use super::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::xml::read::Element;
use crate::s3::xml::read::parse;

/// A SelectObjectContent request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    /// The query.
    pub expression: String,
    /// Sends progress messages to the client.
    pub progress_enabled: bool,
    /// Compression of the object.
    pub compression: Compression,
    /// Format of the object.
    pub input: Format,
    /// Format of the result.
    pub output: Output,
    /// The range in which rows may begin; `None` for the complete object.
    pub scan_range: Option<ScanRange>,
}

/// Compression of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compression {
    /// Uncompressed.
    None,
    /// gzip.
    Gzip,
    /// bzip2.
    Bzip2,
}

/// Format of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Format {
    /// CSV records.
    Csv(Csv),
    /// A sequence of JSON values; `true` if each value is on its own line.
    Json(bool),
    /// Apache Parquet.
    Parquet,
}

/// Options of the CSV format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Csv {
    /// Meaning of the first record.
    pub header: Header,
    /// Delimiter of records; `None` for a line feed with or without a carriage return.
    pub record_delimiter: Option<u8>,
    /// Delimiter of fields.
    pub field_delimiter: u8,
    /// Quotation mark around fields that contain delimiters.
    pub quote: u8,
    /// Escape character before a quotation mark inside a field.
    pub quote_escape: u8,
    /// First character of comment lines, which are skipped.
    pub comment: Option<u8>,
    /// Allows the record delimiter in quoted fields.
    pub quoted_record_delimiter: bool,
}

/// Meaning of the first CSV record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Header {
    /// Data.
    None,
    /// Column names that are ignored.
    Ignore,
    /// Column names that the query can use.
    Use,
}

/// Format of the result.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Output {
    /// CSV.
    Csv {
        /// Written after each record.
        record_delimiter: String,
        /// Written between fields.
        field_delimiter: String,
        /// Quotation mark around fields that need it.
        quote: char,
        /// Escape character before a quotation mark inside a field.
        quote_escape: char,
        /// Puts all fields in quotation marks.
        quotes_always: bool,
    },
    /// JSON objects.
    Json {
        /// Written after each record.
        record_delimiter: String,
    },
}

/// The bytes of the object in which rows may begin. Both ends are inclusive. Without a start, it is the last
/// `end` bytes of the object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ScanRange {
    /// First byte.
    pub start: Option<u64>,
    /// Last byte, or the number of bytes if there is no start.
    pub end: Option<u64>,
}

impl Request {
    /// Parses the request document.
    pub fn read(document: &[u8]) -> Result<Self, Error> {
        let root = parse(document).map_err(|_| Error::new(ErrorCode::MalformedXML))?;
        if !["SelectObjectContentRequest", "SelectRequest"].contains(&root.name.as_str()) {
            return Err(Error::new(ErrorCode::MalformedXML));
        }
        let missing = Error::new(ErrorCode::MissingRequiredParameter);
        let required = |name| root.child(name).ok_or(missing.clone());
        if required("ExpressionType")?.text.trim() != "SQL" {
            return Err(Error::new(ErrorCode::InvalidExpressionType));
        }
        let input = required("InputSerialization")?;
        let compression = match trimmed_text(input, "CompressionType") {
            "" | "NONE" => Compression::None,
            "GZIP" => Compression::Gzip,
            "BZIP2" => Compression::Bzip2,
            _ => return Err(Error::new(ErrorCode::InvalidCompressionFormat)),
        };
        let request = Self {
            expression: required("Expression")?.text.clone(),
            progress_enabled: root
                .child("RequestProgress")
                .map_or(Ok(false), |progress| boolean(progress, "Enabled"))?,
            compression,
            input: format(input)?,
            output: output(required("OutputSerialization")?)?,
            scan_range: root.child("ScanRange").map(scan_range).transpose()?,
        };
        request.check()?;
        Ok(request)
    }

    /// Rejects combinations of options that are not supported.
    fn check(&self) -> Result<(), Error> {
        if self.input == Format::Parquet && self.compression != Compression::None {
            let message = "Parquet files contain their own compression, so CompressionType must be NONE.";
            return Err(Error::with(ErrorCode::InvalidCompressionFormat, message));
        }
        let needs_complete_object = match &self.input {
            Format::Csv(csv) => csv.quoted_record_delimiter,
            Format::Json(has_lines) => !has_lines,
            Format::Parquet => false,
        };
        match self.scan_range.is_some() && (needs_complete_object || self.compression != Compression::None) {
            true => Err(Error::new(ErrorCode::UnsupportedScanRangeInput)),
            false => Ok(()),
        }
    }
}

fn format(input: &Element) -> Result<Format, Error> {
    let formats = [input.child("CSV"), input.child("JSON"), input.child("Parquet")];
    match formats {
        [Some(element), None, None] => csv(element).map(Format::Csv),
        [None, Some(element), None] => match trimmed_text(element, "Type") {
            "DOCUMENT" => Ok(Format::Json(false)),
            "LINES" => Ok(Format::Json(true)),
            _ => Err(Error::new(ErrorCode::InvalidJsonType)),
        },
        [None, None, Some(_)] => Ok(Format::Parquet),
        [None, None, None] => Err(Error::new(ErrorCode::InvalidDataSource)),
        _ => Err(Error::new(ErrorCode::ObjectSerializationConflict)),
    }
}

fn csv(element: &Element) -> Result<Csv, Error> {
    let header = match trimmed_text(element, "FileHeaderInfo") {
        "" | "NONE" => Header::None,
        "IGNORE" => Header::Ignore,
        "USE" => Header::Use,
        _ => return Err(Error::new(ErrorCode::InvalidFileHeaderInfo)),
    };
    let record_delimiter = match element.text_of("RecordDelimiter") {
        None | Some("" | "\n" | "\r\n") => None,
        Some(_) => byte(element, "RecordDelimiter")?,
    };
    Ok(Csv {
        header,
        record_delimiter,
        field_delimiter: byte(element, "FieldDelimiter")?.unwrap_or(b','),
        quote: byte(element, "QuoteCharacter")?.unwrap_or(b'"'),
        quote_escape: byte(element, "QuoteEscapeCharacter")?.unwrap_or(b'"'),
        comment: byte(element, "Comments")?,
        quoted_record_delimiter: boolean(element, "AllowQuotedRecordDelimiter")?,
    })
}

fn output(element: &Element) -> Result<Output, Error> {
    let text = |element: &Element, name, default: &str| match element.text_of(name) {
        None | Some("") => default.to_owned(),
        Some(text) => text.to_owned(),
    };
    match (element.child("CSV"), element.child("JSON")) {
        (Some(csv), None) => Ok(Output::Csv {
            record_delimiter: text(csv, "RecordDelimiter", "\n"),
            field_delimiter: text(csv, "FieldDelimiter", ","),
            quote: character(csv, "QuoteCharacter")?.unwrap_or('"'),
            quote_escape: character(csv, "QuoteEscapeCharacter")?.unwrap_or('"'),
            quotes_always: match trimmed_text(csv, "QuoteFields") {
                "" | "ASNEEDED" => false,
                "ALWAYS" => true,
                _ => return Err(Error::new(ErrorCode::InvalidQuoteFields)),
            },
        }),
        (None, Some(json)) => Ok(Output::Json { record_delimiter: text(json, "RecordDelimiter", "\n") }),
        (None, None) => Err(Error::new(ErrorCode::MissingRequiredParameter)),
        (Some(_), Some(_)) => Err(Error::new(ErrorCode::ObjectSerializationConflict)),
    }
}

fn scan_range(element: &Element) -> Result<ScanRange, Error> {
    let number = |name| {
        let text = element.text_of(name).map(str::trim).filter(|text| !text.is_empty());
        text.map(|text| text.parse().map_err(|_| Error::new(ErrorCode::InvalidScanRange))).transpose()
    };
    let range = ScanRange { start: number("Start")?, end: number("End")? };
    match (range.start, range.end) {
        (None, None) => Err(Error::new(ErrorCode::InvalidScanRange)),
        (Some(start), Some(end)) if start > end => Err(Error::new(ErrorCode::InvalidScanRange)),
        _ => Ok(range),
    }
}

fn trimmed_text<'a>(element: &'a Element, name: &str) -> &'a str {
    element.text_of(name).unwrap_or_default().trim()
}

fn boolean(element: &Element, name: &str) -> Result<bool, Error> {
    match trimmed_text(element, name).to_ascii_lowercase().as_str() {
        "" | "false" => Ok(false),
        "true" => Ok(true),
        _ => Err(invalid(name)),
    }
}

/// Returns the single character that an element contains.
fn character(element: &Element, name: &str) -> Result<Option<char>, Error> {
    let mut characters = element.text_of(name).unwrap_or_default().chars();
    match (characters.next(), characters.next()) {
        (character, None) => Ok(character),
        _ => Err(invalid(name)),
    }
}

/// Returns the single character as a byte. Input formats support ASCII only.
fn byte(element: &Element, name: &str) -> Result<Option<u8>, Error> {
    let character = character(element, name)?;
    character
        .map(|character| u8::try_from(character).ok().filter(u8::is_ascii).ok_or(invalid(name)))
        .transpose()
}

fn invalid(name: &str) -> Error {
    Error::with(ErrorCode::InvalidRequestParameter, format!("The value of {name} is not valid."))
}

#[cfg(test)]
#[path = "request_tests.rs"]
mod tests;
