#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::SETTINGS;

/// `docs/reference/settings.md` contains a row for every setting, in this order. When this test fails, copy the rows that it prints
/// into that file.
#[test]
fn the_documentation_has_the_same_table() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/settings.md");
    let document = std::fs::read_to_string(path).expect("docs/reference/settings.md");
    let rows: Vec<String> = SETTINGS
        .iter()
        .map(|setting| {
            let flag = setting.flag.map_or(String::new(), |flag| format!("`{flag}`"));
            let default = if setting.default.is_empty() { "none" } else { setting.default };
            let (key, variable) = (setting.key, setting.variable);
            let (meaning, allowed) = (setting.meaning, setting.allowed);
            let live = if setting.is_live { " SIGHUP applies a change." } else { "" };
            format!("| `{key}` | `{variable}` | {flag} | {default} | {meaning}. Allowed: {allowed}.{live} |")
        })
        .collect();
    let shown: Vec<&str> = document.lines().filter(|line| line.contains("` | `HOLDALL_")).collect();
    assert!(shown == rows, "the table should be:\n{}", rows.join("\n"));
}
