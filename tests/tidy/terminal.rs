//! All output for terminals passes the code that escapes control characters.

use crate::each_source;
use crate::report;

/// Files that write to standard output or standard error themselves: the output of commands, the log, and the pipe from
/// a child process to its server. A test also prints its seed.
const WRITERS: [&str; 4] =
    ["src/cli/terminal.rs", "src/server/telemetry.rs", "src/cli/children.rs", "src/sys/entropy.rs"];

/// Code that writes there. The first two also match the macros for standard error.
const WRITES: [&str; 5] = ["print!(", "println!(", ".println(", "stdout()", "stderr()"];

fn own_writes(path: &str, code: &str) -> Vec<String> {
    if !path.starts_with("src/") || WRITERS.contains(&path) {
        return Vec::new();
    }
    let code = code.replace("().is_terminal()", "");
    let found = WRITES.iter().filter(|write| code.contains(*write));
    found
        .map(|write| format!("{path}: `{write}` does not escape users' text; use src/cli/terminal.rs"))
        .collect()
}

#[test]
fn only_the_terminal_module_prints() {
    report(each_source(own_writes));
    assert_eq!(own_writes("src/cli/tag.rs", "eprintln!(); writeln!(io::stdout(), key)").len(), 2);
    assert!(own_writes("src/cli/tag.rs", "io::stderr().is_terminal()").is_empty());
}
