//! Dates in policies: seconds since 1970, or ISO 8601 with a precision from months to fractions of a second
//! (<https://www.w3.org/TR/NOTE-datetime>).

use crate::base::Timestamp;
use crate::s3::date;

/// Parses a date. Without a time zone it is in UTC.
pub(in crate::policy) fn parse(text: &str) -> Option<Timestamp> {
    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse().ok().map(Timestamp::from_secs);
    }
    let Some((day, time)) = text.split_once('T') else {
        let is_month = text.len() == "2026-11".len();
        return if is_month { date::parse_iso(&format!("{text}-01")) } else { date::parse_iso(text) };
    };
    let (clock, zone) = time.split_at(time.find(['Z', '+', '-']).unwrap_or(time.len()));
    let seconds = if clock.len() == "15:16".len() { ":00" } else { "" };
    let zone = match zone.split_at_checked(3) {
        _ if zone.is_empty() => "Z".to_owned(),
        // The basic format of ISO 8601: `+0100` or `+01`.
        Some((hours, minutes)) if matches!(minutes.len(), 0 | 2) => format!("{hours}:{minutes:0>2}"),
        _ => zone.to_owned(),
    };
    date::parse_iso(&format!("{day}T{clock}{seconds}{zone}"))
}
