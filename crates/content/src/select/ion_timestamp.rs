//! Timestamps of S3 Select: a point in time with an offset and a precision, as in Amazon Ion
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-glacier-select-sql-reference-data-types.html>).

use std::cmp::Ordering;
use std::fmt;

use time::Date;
use time::Duration;
use time::Month;
use time::OffsetDateTime;
use time::PrimitiveDateTime;
use time::Time;
use time::UtcOffset;

use crate::base::Timestamp;

/// A timestamp with offset and precision.
#[derive(Debug, Clone, Copy)]
pub struct IonTimestamp {
    at: OffsetDateTime,
    precision: Precision,
}

/// The smallest unit that a timestamp contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precision {
    Year,
    Month,
    Day,
    Minute,
    /// Seconds with this number of fractional digits.
    Second(u8),
}

/// A date part, as an argument of date functions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// `year`.
    Year,
    /// `month`.
    Month,
    /// `day`.
    Day,
    /// `hour`.
    Hour,
    /// `minute`.
    Minute,
    /// `second`.
    Second,
    /// `timezone_hour`, only for EXTRACT.
    TimezoneHour,
    /// `timezone_minute`, only for EXTRACT.
    TimezoneMinute,
}

impl Part {
    /// Returns the part with this name, in any case.
    pub fn named(name: &str) -> Option<Self> {
        let parts = [
            ("year", Self::Year),
            ("month", Self::Month),
            ("day", Self::Day),
            ("hour", Self::Hour),
            ("minute", Self::Minute),
            ("second", Self::Second),
            ("timezone_hour", Self::TimezoneHour),
            ("timezone_minute", Self::TimezoneMinute),
        ];
        parts.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, part)| part)
    }
}

impl IonTimestamp {
    /// Converts a timestamp to UTC with milliseconds.
    pub fn utc(at: Timestamp) -> Option<Self> {
        Self::from_nanos(i128::from(at.as_millis()) * 1_000_000, 3)
    }

    /// Returns the timestamp `nanos` nanoseconds after 1970-01-01, with `digits` fractional digits of the
    /// second.
    pub fn from_nanos(nanos: i128, digits: u8) -> Option<Self> {
        let at = OffsetDateTime::from_unix_timestamp_nanos(nanos).ok()?;
        Some(Self { at, precision: Precision::Second(digits) })
    }

    /// Returns the date `days` days after 1970-01-01.
    pub fn from_days(days: i32) -> Option<Self> {
        let at = OffsetDateTime::UNIX_EPOCH.checked_add(Duration::days(days.into()))?;
        Some(Self { at, precision: Precision::Day })
    }

    /// Parses `2007T`, `2007-02T`, `2007-02-23`, `2007-02-23T12:14Z`, `2007-02-23T12:14:33.079-08:00`.
    pub fn parse(text: &str) -> Option<Self> {
        let mut rest = text.trim();
        let year: i32 = digits(&mut rest, 4)?.try_into().ok()?;
        let (mut month, mut day, mut precision) = (Month::January, 1, Precision::Year);
        if skip(&mut rest, '-') {
            month = Month::try_from(u8::try_from(digits(&mut rest, 2)?).ok()?).ok()?;
            precision = Precision::Month;
        }
        if precision == Precision::Month && skip(&mut rest, '-') {
            day = u8::try_from(digits(&mut rest, 2)?).ok()?;
            precision = Precision::Day;
        }
        let date = Date::from_calendar_date(year, month, day).ok()?;
        let has_time = skip(&mut rest, 'T');
        if rest.is_empty() {
            let is_whole = has_time || precision == Precision::Day;
            return is_whole.then_some(Self { at: date.midnight().assume_utc(), precision });
        }
        if !has_time || precision != Precision::Day {
            return None;
        }
        let (time, precision) = time_of_day(&mut rest)?;
        let offset = offset(rest)?;
        Some(Self { at: PrimitiveDateTime::new(date, time).assume_offset(offset), precision })
    }

    /// DATE_ADD. If the resulting month is too short for the day, the result is its last day.
    pub fn add(self, part: Part, quantity: i64) -> Option<Self> {
        let (at, precision) = match part {
            Part::Year => (self.add_months(quantity.checked_mul(12)?)?, Precision::Year),
            Part::Month => (self.add_months(quantity)?, Precision::Month),
            Part::Day => (self.at.checked_add(seconds(quantity, 86_400)?)?, Precision::Day),
            Part::Hour => (self.at.checked_add(seconds(quantity, 3600)?)?, Precision::Minute),
            Part::Minute => (self.at.checked_add(seconds(quantity, 60)?)?, Precision::Minute),
            Part::Second => (self.at.checked_add(seconds(quantity, 1)?)?, Precision::Second(0)),
            Part::TimezoneHour | Part::TimezoneMinute => return None,
        };
        Some(Self { at, precision: self.precision.max(precision) })
    }

    fn add_months(self, months: i64) -> Option<OffsetDateTime> {
        let months = self.months().checked_add(months)?;
        let year = i32::try_from(months.div_euclid(12)).ok()?;
        let month = Month::try_from(u8::try_from(months.rem_euclid(12)).ok()? + 1).ok()?;
        let date = Date::from_calendar_date(year, month, self.at.day().min(month.length(year))).ok()?;
        Some(self.at.replace_date(date))
    }

    /// Returns the number of months since the start of year 0.
    fn months(self) -> i64 {
        i64::from(self.at.year()) * 12 + i64::from(u8::from(self.at.month())) - 1
    }

    /// DATE_DIFF: returns the number of complete parts from this timestamp to `other`.
    pub fn until(self, other: Self, part: Part) -> Option<i64> {
        let span = other.at - self.at;
        Some(match part {
            Part::Year => self.months_until(other) / 12,
            Part::Month => self.months_until(other),
            Part::Day => span.whole_days(),
            Part::Hour => span.whole_hours(),
            Part::Minute => span.whole_minutes(),
            Part::Second => span.whole_seconds(),
            Part::TimezoneHour | Part::TimezoneMinute => return None,
        })
    }

    fn months_until(self, other: Self) -> i64 {
        let other = Self { at: other.at.to_offset(self.at.offset()), ..other };
        let months = other.months() - self.months();
        let within = |timestamp: Self| (timestamp.at.day(), timestamp.at.time());
        match within(other).cmp(&within(self)) {
            Ordering::Less if months > 0 => months - 1,
            Ordering::Greater if months < 0 => months + 1,
            _ => months,
        }
    }

    /// EXTRACT, in the offset of the timestamp.
    pub fn extract(self, part: Part) -> i64 {
        let (hours, minutes, _) = self.at.offset().as_hms();
        match part {
            Part::Year => self.at.year().into(),
            Part::Month => u8::from(self.at.month()).into(),
            Part::Day => self.at.day().into(),
            Part::Hour => self.at.hour().into(),
            Part::Minute => self.at.minute().into(),
            Part::Second => self.at.second().into(),
            Part::TimezoneHour => hours.into(),
            Part::TimezoneMinute => minutes.into(),
        }
    }

    /// Returns date and time in the offset of the timestamp.
    pub const fn local(&self) -> OffsetDateTime {
        self.at
    }
}

impl PartialEq for IonTimestamp {
    fn eq(&self, other: &Self) -> bool {
        self.at == other.at
    }
}

impl PartialOrd for IonTimestamp {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.at.partial_cmp(&other.at)
    }
}

/// Writes the format that [`IonTimestamp::parse`] reads.
impl fmt::Display for IonTimestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (at, month) = (self.at, u8::from(self.at.month()));
        write!(f, "{:04}", at.year())?;
        match self.precision {
            Precision::Year => return write!(f, "T"),
            Precision::Month => return write!(f, "-{month:02}T"),
            Precision::Day => return write!(f, "-{month:02}-{:02}T", at.day()),
            Precision::Minute | Precision::Second(_) => {}
        }
        write!(f, "-{month:02}-{:02}T{:02}:{:02}", at.day(), at.hour(), at.minute())?;
        if let Precision::Second(digits) = self.precision {
            write!(f, ":{:02}", at.second())?;
            let fraction = format!("{:09}", at.nanosecond());
            if digits > 0 {
                write!(f, ".{}", &fraction[..usize::from(digits.min(9))])?;
            }
        }
        let (hours, minutes, _) = at.offset().as_hms();
        match (hours, minutes) {
            (0, 0) => write!(f, "Z"),
            _ => {
                let sign = if at.offset().is_negative() { '-' } else { '+' };
                write!(f, "{sign}{:02}:{:02}", hours.unsigned_abs(), minutes.unsigned_abs())
            }
        }
    }
}

fn seconds(quantity: i64, each: i64) -> Option<Duration> {
    quantity.checked_mul(each).map(Duration::seconds)
}

fn time_of_day(rest: &mut &str) -> Option<(Time, Precision)> {
    let hour = u8::try_from(digits(rest, 2)?).ok()?;
    if !skip(rest, ':') {
        return None;
    }
    let minute = u8::try_from(digits(rest, 2)?).ok()?;
    if !skip(rest, ':') {
        return Some((Time::from_hms(hour, minute, 0).ok()?, Precision::Minute));
    }
    let second = u8::try_from(digits(rest, 2)?).ok()?;
    let mut nanos = 0;
    let mut count = 0;
    if skip(rest, '.') {
        count = rest.bytes().take_while(u8::is_ascii_digit).count();
        let (fraction, behind) = rest.split_at(count);
        nanos = format!("{fraction:0<9}").get(..9)?.parse().ok().filter(|_| count > 0)?;
        *rest = behind;
    }
    let time = Time::from_hms_nano(hour, minute, second, nanos).ok()?;
    Some((time, Precision::Second(count.min(9) as u8)))
}

/// Parses `Z`, or a sign with hours and minutes. Nothing may follow.
fn offset(mut rest: &str) -> Option<UtcOffset> {
    if rest == "Z" {
        return Some(UtcOffset::UTC);
    }
    let sign = if skip(&mut rest, '-') { -1 } else { 1 };
    if sign == 1 && !skip(&mut rest, '+') {
        return None;
    }
    let hours = i8::try_from(digits(&mut rest, 2)?).ok()?;
    let minutes = skip(&mut rest, ':').then(|| digits(&mut rest, 2)).flatten()?;
    let minutes = i8::try_from(minutes).ok().filter(|_| rest.is_empty())?;
    UtcOffset::from_hms(sign * hours, sign * minutes, 0).ok()
}

fn digits(rest: &mut &str, count: usize) -> Option<u32> {
    let (number, behind) = rest.split_at_checked(count)?;
    let number = number.bytes().all(|byte| byte.is_ascii_digit()).then_some(number)?;
    *rest = behind;
    number.parse().ok()
}

fn skip(rest: &mut &str, expected: char) -> bool {
    let behind = rest.strip_prefix(expected);
    *rest = behind.unwrap_or(rest);
    behind.is_some()
}

#[cfg(test)]
#[path = "ion_timestamp_tests.rs"]
mod tests;
