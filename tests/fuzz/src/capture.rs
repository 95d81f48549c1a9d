//! The capture date and the duration of a photo or film.

use std::io::Cursor;

use holdall_content::thumbnail::capture;

/// Seconds of 300 years. The timeline calculates with a date without checks for overflow.
const DISTANCE_MAX: u64 = 300 * 365 * 86_400;

pub fn run(input: &[u8]) -> bool {
    let found = capture::parse(&mut Cursor::new(input));
    assert!(found.time.is_none_or(|time| time.unsigned_abs() < DISTANCE_MAX), "{found:?}");
    assert_ne!(found.duration, Some(0));
    found.time.is_some()
}
