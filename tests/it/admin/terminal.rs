//! Users' text in the output of commands and in the text log.

use serde_json::Value;

use crate::harness::process::Process;

/// A key that clears the screen, forges a line and reverses the rest.
const KEY: &str = "a\x1b[2J\r\nforged\u{9b}\u{202e}z";
const ENCODED: &str = "a%1B%5B2J%0D%0Aforged%C2%9B%E2%80%AEz";
const ESCAPED: &str = r"a\u{1b}[2J\r\nforged\u{9b}\u{202e}z";

#[test]
fn keys_are_escaped_in_text_and_exact_in_json() {
    let process = Process::start(1, &[]);
    let client = process.s3();
    client.put("/bucket", "");
    assert_eq!(client.put(&format!("/bucket/{ENCODED}"), "x").status, 200);
    let rules = "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter/>\
                 <Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>";
    assert_eq!(client.put("/bucket?lifecycle", rules).status, 200);
    let text = process.run_ok(&["bucket", "lifecycle", "bucket", "--days", "5"]);
    assert!(text.contains(ESCAPED) && text.lines().count() == 2, "{text:?}");
    let json = process.run_ok(&["bucket", "lifecycle", "bucket", "--days", "5", "--json"]);
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap()["key"], KEY);
}

#[test]
fn errors_are_escaped() {
    let process = Process::start(1, &[]);
    let error = process.run(&["volume", "drain", KEY]).err;
    assert!(error.contains(ESCAPED) && error.lines().count() == 1, "{error:?}");
}
