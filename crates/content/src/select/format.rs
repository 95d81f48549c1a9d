//! TO_STRING: formats a timestamp with a pattern
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-glacier-select-sql-reference-date.html>).

use std::fmt::Write as _;

use super::Error;
use super::ion_timestamp::IonTimestamp;
use crate::s3::error_code::ErrorCode;

/// Formats a timestamp with `pattern`. Text in single quotation marks is literal; two single quotation marks
/// give one.
pub fn format(timestamp: &IonTimestamp, pattern: &str) -> Result<String, Error> {
    let mut out = String::new();
    let mut rest = pattern;
    while let Some(symbol) = rest.chars().next() {
        if let Some(behind) = rest.strip_prefix('\'') {
            rest = quoted(behind, &mut out)?;
            continue;
        }
        let length = rest.chars().take_while(|next| *next == symbol).count();
        rest = &rest[length * symbol.len_utf8()..];
        if symbol.is_ascii_alphabetic() {
            field(timestamp, symbol, length, &mut out)?;
        } else {
            out.extend(std::iter::repeat_n(symbol, length));
        }
    }
    Ok(out)
}

/// Copies text up to the closing quotation mark and returns the rest after it.
fn quoted<'a>(rest: &'a str, out: &mut String) -> Result<&'a str, Error> {
    let end = rest
        .find('\'')
        .ok_or_else(|| Error::new(ErrorCode::EvaluatorUnterminatedTimestampFormatPatternToken))?;
    out.push_str(if end == 0 { "'" } else { &rest[..end] });
    Ok(&rest[end + 1..])
}

fn field(timestamp: &IonTimestamp, symbol: char, length: usize, out: &mut String) -> Result<(), Error> {
    let at = timestamp.local();
    let month = u8::from(at.month());
    let name = || at.month().to_string();
    let hour = (at.hour() + 11) % 12 + 1;
    let mut padded = |number: u32, width: usize| {
        let _ = write!(out, "{number:0width$}");
    };
    match (symbol, length) {
        ('y', 2) => padded(at.year().unsigned_abs() % 100, 2),
        ('y', 1 | 4) => padded(at.year().unsigned_abs(), length),
        ('M', 1 | 2) => padded(month.into(), length),
        ('d', 1 | 2) => padded(at.day().into(), length),
        ('h', 1 | 2) => padded(hour.into(), length),
        ('H', 1 | 2) => padded(at.hour().into(), length),
        ('m', 1 | 2) => padded(at.minute().into(), length),
        ('s', 1 | 2) => padded(at.second().into(), length),
        ('S', 1..=9) => padded(at.nanosecond() / 10_u32.pow(9 - length as u32), length),
        ('n', 1) => padded(at.nanosecond(), 1),
        ('M', 3) => out.push_str(&name()[..3]),
        ('M', 4) => out.push_str(&name()),
        ('M', 5) => out.push_str(&name()[..1]),
        ('a', 1) => out.push_str(if at.hour() < 12 { "AM" } else { "PM" }),
        ('X', 1..=5) if at.offset().is_utc() => out.push('Z'),
        ('X' | 'x', 1..=5) => {
            let (hours, minutes, _) = at.offset().as_hms();
            let sign = if at.offset().is_negative() { '-' } else { '+' };
            let _ = write!(out, "{sign}{:02}", hours.unsigned_abs());
            let colon = if length % 2 == 1 { ":" } else { "" };
            if length > 1 {
                let _ = write!(out, "{colon}{:02}", minutes.unsigned_abs());
            }
        }
        _ => return Err(Error::new(ErrorCode::EvaluatorInvalidTimestampFormatPattern)),
    }
    Ok(())
}
