#![allow(clippy::unwrap_used, reason = "tests")]

use super::super::format::format;
use super::*;

fn timestamp(text: &str) -> IonTimestamp {
    IonTimestamp::parse(text).unwrap()
}

#[test]
fn a_timestamp_keeps_the_precision_of_its_text() {
    for text in [
        "2007T",
        "2007-02T",
        "2007-02-23T",
        "2007-02-23T12:14Z",
        "2007-02-23T12:14:33Z",
        "2007-02-23T12:14:33.079-08:00",
        "2017-01-02T03:04:05+07:08",
    ] {
        assert_eq!(timestamp(text).to_string(), text);
    }
    assert_eq!(timestamp("2007-02-23").to_string(), "2007-02-23T");
    for wrong in
        ["", "2007", "2007-13T", "2007-02-30", "2007-02-23T12:14", "2007-02-23T12Z", "20070223T121433Z", "x"]
    {
        assert!(IonTimestamp::parse(wrong).is_none(), "{wrong}");
    }
}

/// Examples of the AWS documentation.
#[test]
fn date_functions_follow_the_documentation() {
    for (part, quantity, from, to) in [
        (Part::Year, 5, "2010-01-01T", "2015-01-01T"),
        (Part::Month, 1, "2010T", "2010-02T"),
        (Part::Month, 13, "2010T", "2011-02T"),
        (Part::Month, 1, "2010-01-31", "2010-02-28T"),
        (Part::Day, -1, "2017-01-10T", "2017-01-09T"),
        (Part::Hour, 1, "2017T", "2017-01-01T01:00Z"),
        (Part::Hour, 1, "2017-01-02T03:04Z", "2017-01-02T04:04Z"),
        (Part::Minute, 1, "2017-01-02T03:04:05.006Z", "2017-01-02T03:05:05.006Z"),
        (Part::Second, 1, "2017-01-02T03:04:05.006Z", "2017-01-02T03:04:06.006Z"),
    ] {
        assert_eq!(timestamp(from).add(part, quantity).unwrap().to_string(), to);
    }
    for (part, one, other, difference) in [
        (Part::Year, "2010-01-01T", "2011-01-01T", 1),
        (Part::Year, "2010-12T", "2011-01T", 0),
        (Part::Month, "2010T", "2010-05T", 4),
        (Part::Month, "2010T", "2011T", 12),
        (Part::Month, "2011T", "2010T", -12),
        (Part::Day, "2010-01-01T23:00Z", "2010-01-02T01:00Z", 0),
    ] {
        assert_eq!(timestamp(one).until(timestamp(other), part), Some(difference), "{one} {other}");
    }
    assert_eq!(timestamp("2017-01-02T03:04:05+07:08").extract(Part::TimezoneMinute), 8);
    assert!(timestamp("2010T").add(Part::Year, i64::MAX).is_none());
}

/// Examples of the AWS documentation.
#[test]
fn timestamps_are_formatted_with_patterns() {
    for (at, pattern, text) in [
        ("1969-07-20T20:18Z", "MMMM d, y", "July 20, 1969"),
        ("1969-07-20T20:18Z", "MMM d, yyyy", "Jul 20, 1969"),
        ("1969-07-20T20:18Z", "M-d-yy", "7-20-69"),
        ("1969-07-20T20:18Z", "MM-d-y", "07-20-1969"),
        ("1969-07-20T20:18Z", "MMMM d, y h:m a", "July 20, 1969 8:18 PM"),
        ("1969-07-20T20:18Z", "y-MM-dd'T'H:m:ssX", "1969-07-20T20:18:00Z"),
        ("1969-07-20T20:18+08:00", "y-MM-dd'T'H:m:ssXXXX", "1969-07-20T20:18:00+0800"),
        ("1969-07-20T20:18+08:00", "y-MM-dd'T'H:m:ssXXXXX", "1969-07-20T20:18:00+08:00"),
    ] {
        assert_eq!(format(&timestamp(at), pattern).unwrap(), text);
    }
    for wrong in ["b", "MMMMMM", "'open"] {
        assert!(format(&timestamp("2010T"), wrong).is_err(), "{wrong}");
    }
}
