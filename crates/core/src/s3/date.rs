//! Date formats of S3.

use time::Date;
use time::Month;
use time::OffsetDateTime;
use time::PrimitiveDateTime;
use time::format_description::well_known::Rfc2822;
use time::macros::format_description;

use crate::base::Timestamp;

fn at(timestamp: Timestamp) -> OffsetDateTime {
    // Years after 9999 cannot be formatted. They become 1970, which shows that the clock is wrong.
    let seconds = i64::try_from(timestamp.as_secs()).unwrap_or(0);
    OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(OffsetDateTime::UNIX_EPOCH)
}

const DAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Formats an HTTP date, in seconds: `Tue, 24 Nov 2026 15:16:42 GMT` (RFC 9110, section 5.6.7).
pub fn http(timestamp: Timestamp) -> String {
    let at = at(timestamp);
    let mut text = *b"Ddd, 00 Mmm 0000 00:00:00 GMT";
    text[0..3].copy_from_slice(DAYS[usize::from(at.weekday().number_days_from_monday())].as_bytes());
    digits(&mut text[5..7], u32::from(at.day()));
    text[8..11].copy_from_slice(MONTHS[usize::from(u8::from(at.month())) - 1].as_bytes());
    digits(&mut text[12..16], u32::try_from(at.year()).unwrap_or(0));
    digits(&mut text[17..19], u32::from(at.hour()));
    digits(&mut text[20..22], u32::from(at.minute()));
    digits(&mut text[23..25], u32::from(at.second()));
    String::from_utf8(text.to_vec()).unwrap_or_default()
}

/// Formats a date for server access logs: `24/Nov/2026:15:16:42 +0000`.
pub fn log(timestamp: Timestamp) -> String {
    let at = at(timestamp);
    let month = MONTHS[usize::from(u8::from(at.month())) - 1];
    let (day, year) = (at.day(), at.year());
    format!("{day:02}/{month}/{year:04}:{:02}:{:02}:{:02} +0000", at.hour(), at.minute(), at.second())
}

/// Writes a date for XML documents, in milliseconds: `2026-11-24T15:16:42.123Z` (ISO 8601). Does not
/// allocate.
pub fn write_iso(timestamp: Timestamp, out: &mut Vec<u8>) {
    let at = at(timestamp);
    let mut text = *b"0000-00-00T00:00:00.000Z";
    let year = u32::try_from(at.year()).unwrap_or(0);
    digits(&mut text[0..4], year);
    digits(&mut text[5..7], u32::from(u8::from(at.month())));
    digits(&mut text[8..10], u32::from(at.day()));
    digits(&mut text[11..13], u32::from(at.hour()));
    digits(&mut text[14..16], u32::from(at.minute()));
    digits(&mut text[17..19], u32::from(at.second()));
    digits(&mut text[20..23], (timestamp.as_millis() % 1000) as u32);
    out.extend_from_slice(&text);
}

/// As [`write_iso`], but returns a string.
pub fn iso(timestamp: Timestamp) -> String {
    let mut text = Vec::with_capacity(24);
    write_iso(timestamp, &mut text);
    String::from_utf8(text).unwrap_or_default()
}

fn digits(place: &mut [u8], mut value: u32) {
    for digit in place.iter_mut().rev() {
        *digit = b'0' + (value % 10) as u8;
        value /= 10;
    }
}

/// Formats a date for Signature Version 4: `20261124T151642Z`.
pub fn amz(timestamp: Timestamp) -> String {
    let iso = iso(timestamp);
    format!("{}{}{}T{}{}{}Z", &iso[0..4], &iso[5..7], &iso[8..10], &iso[11..13], &iso[14..16], &iso[17..19])
}

/// Parses a date of Signature Version 4. Every signed request has one, so this does not use the general parser.
pub fn parse_amz(text: &str) -> Option<Timestamp> {
    let text: &[u8; 16] = text.as_bytes().try_into().ok()?;
    if text[8] != b'T' || text[15] != b'Z' {
        return None;
    }
    let pair = |at: usize| number(&text[at..at + 2]);
    let month = Month::try_from(pair(4)?).ok()?;
    let year = i32::from(pair(0)?) * 100 + i32::from(pair(2)?);
    let day = Date::from_calendar_date(year, month, pair(6)?).ok()?;
    from_primitive(day.with_hms(pair(9)?, pair(11)?, pair(13)?).ok()?)
}

/// Parses two digits.
fn number(digits: &[u8]) -> Option<u8> {
    digits.iter().try_fold(0, |number, digit| digit.is_ascii_digit().then(|| number * 10 + (digit - b'0')))
}

/// Parses the date in an HTTP header: the current format, one of the two obsolete formats, or RFC 2822 with
/// an offset.
pub fn parse_http(text: &str) -> Option<Timestamp> {
    let text = text.trim();
    let fixed = format_description!(
        "[weekday repr:short], [day] [month repr:short] [year] [hour]:[minute]:[second] GMT"
    );
    let asctime = format_description!(
        "[weekday repr:short] [month repr:short] [day padding:space] [hour]:[minute]:[second] [year]"
    );
    PrimitiveDateTime::parse(text, fixed)
        .or_else(|_| PrimitiveDateTime::parse(text, asctime))
        .ok()
        .and_then(from_primitive)
        .or_else(|| from_offset(OffsetDateTime::parse(text, &Rfc2822).ok()?))
}

/// Parses an ISO 8601 date, with or without a time or fractions of a second, as in POST policies and XML
/// documents.
pub fn parse_iso(text: &str) -> Option<Timestamp> {
    let rfc3339 = time::format_description::well_known::Rfc3339;
    if let Ok(at) = OffsetDateTime::parse(text.trim(), &rfc3339) {
        return from_offset(at);
    }
    let day = Date::parse(text.trim(), format_description!("[year]-[month]-[day]")).ok()?;
    from_primitive(day.midnight())
}

fn from_primitive(at: PrimitiveDateTime) -> Option<Timestamp> {
    from_offset(at.assume_utc())
}

fn from_offset(at: OffsetDateTime) -> Option<Timestamp> {
    let millis = at.unix_timestamp() * 1000 + i64::from(at.millisecond());
    Some(Timestamp::from_millis(u64::try_from(millis).ok()?))
}

#[cfg(test)]
#[path = "date_tests.rs"]
mod tests;
