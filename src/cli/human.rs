//! Formatting of sizes, durations, dates and tables for people.

use std::time::Duration;

use super::terminal::Lines;
use holdall_core::base::Timestamp;
use holdall_core::base::printable;
use holdall_core::s3::date;

pub(super) use holdall_core::config::about_size as size;

/// Formats the rate limit of a job.
pub(super) fn rate(bytes_per_second: u64) -> String {
    match bytes_per_second {
        0 => "unlimited".to_owned(),
        rate => format!("{}/s", size(rate)),
    }
}

/// Formats a duration in its two largest units.
pub(super) fn duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    let units = [("d", 86_400), ("h", 3600), ("m", 60), ("s", 1)];
    let first = units.iter().position(|(_, length)| seconds >= *length).unwrap_or(3);
    let (unit, length) = units[first];
    let whole = format!("{}{unit}", seconds / length);
    match units.get(first + 1) {
        Some((unit, part)) if seconds % length >= *part => {
            format!("{whole} {}{unit}", seconds % length / part)
        }
        _ => whole,
    }
}

/// Formats a date of the admin API as the time since then.
pub(super) fn ago(text: &str, now: Timestamp) -> String {
    match date::parse_iso(text) {
        // The clocks of the server and of this machine can differ a little.
        Some(at) if at.since(now) > Duration::from_secs(60) => {
            format!("{} in the future", duration(at.since(now)))
        }
        Some(at) if now.since(at) < Duration::from_secs(1) => "just now".to_owned(),
        Some(at) => format!("{} ago", duration(now.since(at))),
        None => text.to_owned(),
    }
}

/// Like [`ago`], for a cell of a table that may have no date.
pub(super) fn ago_or_dash(text: Option<&str>, now: Timestamp) -> String {
    text.map_or_else(|| "-".to_owned(), |text| ago(text, now))
}

/// Formats a number with the singular or plural of a word.
pub(super) fn count(number: u64, one: &str, many: &str) -> String {
    format!("{number} {}", if number == 1 { one } else { many })
}

/// Formats a table. Columns are two spaces apart, and numbers are aligned to the right.
pub(super) fn table(titles: &[&str], rows: &[Vec<String>]) -> Lines {
    let rows: Vec<Vec<String>> = rows.iter().map(|row| row.iter().map(printable).collect()).collect();
    let width = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count());
        cells.chain([titles[column].chars().count()]).max().unwrap_or_default()
    };
    let widths: Vec<usize> = (0..titles.len()).map(width).collect();
    let is_number = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column)).filter(|cell| cell.as_str() != "-");
        let is_number = |cell: &String| cell.starts_with(|first: char| first.is_ascii_digit());
        column > 1 && cells.clone().count() > 0 && cells.into_iter().all(is_number)
    };
    let right: Vec<bool> = (0..titles.len()).map(is_number).collect();
    let line = |cells: Vec<&str>| {
        let cell = |(column, text): (usize, &str)| match right[column] {
            true => format!("{text:>width$}", width = widths[column]),
            false => format!("{text:<width$}", width = widths[column]),
        };
        let cells: Vec<String> = cells.into_iter().enumerate().map(cell).collect();
        cells.join("  ").trim_end().to_owned()
    };
    let rows = rows.iter().map(|row| line(row.iter().map(String::as_str).collect()));
    [line(titles.to_vec())].into_iter().chain(rows).collect()
}

#[cfg(test)]
#[path = "human_tests.rs"]
mod tests;
