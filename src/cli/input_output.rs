//! Input and output that several commands share: files, options, replies and errors.

use std::io::IsTerminal as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use serde::Serialize;

use super::remote::RemoteArgs;
use super::terminal;
use super::terminal::Lines;
use super::terminal::print_json;
use holdall_core::config;
use holdall_core::sys::disk::read_text_file;

impl RemoteArgs {
    /// Prints a reply of the admin API: the document with `--json`, otherwise the text. A `String` is one line.
    pub(super) fn print(&self, document: &impl Serialize, text: impl Into<Lines>) -> anyhow::Result<()> {
        if self.json {
            return print_json(document);
        }
        terminal::print(text);
        Ok(())
    }
}

/// Reads a text file that the command line names.
pub(super) fn read_file(path: &Path) -> anyhow::Result<String> {
    read_text_file(path).with_context(|| format!("cannot read {}", path.display()))
}

/// Returns the query for the option `--force`.
pub(super) const fn force_query(force: bool) -> &'static str {
    if force { "force=true" } else { "" }
}

/// Prints an error with all its causes, and returns the exit code.
pub(super) fn fail(error: &anyhow::Error, code: u8) -> ExitCode {
    let text = format!("holdall: {error:#}");
    // The problems of the operator's own settings have one line each.
    match error.chain().any(|cause| cause.downcast_ref::<config::Error>().is_some()) {
        true => terminal::print_aside(Lines::of_own_text(&text)),
        false => terminal::print_aside(text),
    }
    ExitCode::from(code)
}

/// Asks the operator to type a confirmation. Without a terminal, the answer is no.
pub(super) fn is_confirmed(confirmation: &str) -> bool {
    let mut answer = String::new();
    std::io::stdin().is_terminal() && {
        terminal::prompt(&format!("Type \"{confirmation}\" to continue: "));
        std::io::stdin().read_line(&mut answer).is_ok() && answer.trim() == confirmation
    }
}

/// Shows a warning, if there is one, and fails unless the operator confirms or has given `--yes`.
pub(super) fn confirm(yes: bool, confirmation: &str, warning: &str) -> anyhow::Result<()> {
    if !yes && !warning.is_empty() {
        terminal::print_aside(warning.to_owned());
    }
    anyhow::ensure!(yes || is_confirmed(confirmation), "nothing was changed; use --yes to confirm");
    Ok(())
}

/// Replaces the line of progress on a terminal.
pub(super) fn show_progress(line: &str) {
    if std::io::stderr().is_terminal() {
        terminal::print_progress(line);
    }
}
