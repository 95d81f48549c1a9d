//! Time and random numbers come from `sys`, so that a test can move the clock and repeat a run by its seed.

use super::each_source;
use super::report;

/// Calls that read or wait for time, each with its replacement in `sys::timer`.
const CALLS: [(&str, &str); 10] = [
    ("Instant::now", "now"),
    (".elapsed()", "since"),
    ("Instant::elapsed", "since"),
    ("tokio::time", "sleep or timeout"),
    ("actix_rt::time", "sleep or timeout"),
    ("::rt::time", "sleep or timeout"),
    ("thread::sleep", "block_for"),
    ("park_timeout", "block_for"),
    (".recv_timeout(", "receive_within"),
    (".recv_deadline(", "receive_by"),
];

#[test]
fn time_comes_from_the_timer() {
    report(each_source(calls));
}

#[test]
fn fixtures_have_a_seed() {
    let files = super::tree(&super::root(), &["rs"]);
    let unseeded =
        files.iter().filter(|(path, text)| super::is_unit_test(path) && text.contains("SystemEntropy"));
    report(unseeded.map(|(path, _)| format!("{path}: use sys::entropy::seeded")).collect());
}

#[test]
fn the_rule_can_fail() {
    let code = "let begun = std::time::Instant::now();";
    assert_eq!(calls("src/store/commit.rs", code).len(), 1);
    assert!(calls("src/sys/timer/mod.rs", code).is_empty());
}

fn calls(path: &str, code: &str) -> Vec<String> {
    let found = CALLS.iter().filter(|(call, _)| code.contains(call) && !path.contains("src/sys/timer/"));
    found.map(|(call, replacement)| format!("{path}: replace {call} by sys::timer::{replacement}")).collect()
}
