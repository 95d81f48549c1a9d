//! Output of all commands. No other file writes to standard output or standard error (`tests/tidy/terminal.rs`).
//!
//! Invariant: text reaches the terminal only as [`Lines`], which escape the control characters in each line. So a key,
//! a name or the message of a server can neither send commands to the terminal nor forge a line. JSON stays exact.

use std::fmt;
use std::io;
use std::io::Write as _;
use std::ops::Deref;
use std::sync::LazyLock;

use anyhow::Context as _;
use indicatif::MultiProgress;
use indicatif::ProgressBar;
use serde::Serialize;

use super::exit_codes::CLOSED_PIPE;
use super::exit_codes::FAILURE;
use holdall_core::base::printable;

/// The progress bars on standard error. They are cleared while other text is printed, and drawn again below it.
static BARS: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);

/// Prints one line to standard output. The arguments are those of `format!`.
macro_rules! say {
    ($($argument:tt)*) => {
        $crate::cli::terminal::print(format!($($argument)*))
    };
}

/// Prints one line to standard error. The arguments are those of `format!`.
macro_rules! say_aside {
    ($($argument:tt)*) => {
        $crate::cli::terminal::print_aside(format!($($argument)*))
    };
}

pub(super) use say;
pub(super) use say_aside;

/// Text whose only control characters are the ends of its lines. A `String` converts to a single line.
#[derive(Debug, Default)]
pub(super) struct Lines(String);

impl Lines {
    /// Splits a text at its line ends. Use it only for text in which users and servers cannot place a line end.
    pub(super) fn of_own_text(text: &str) -> Self {
        text.lines().collect()
    }

    /// Adds one line.
    pub(super) fn push(&mut self, line: impl fmt::Display) {
        self.0.push_str(&printable(line));
        self.0.push('\n');
    }

    /// Adds an empty line.
    pub(super) fn gap(&mut self) {
        self.0.push('\n');
    }

    /// Adds several lines.
    pub(super) fn append(&mut self, lines: &Self) {
        self.0.push_str(lines);
    }
}

impl From<String> for Lines {
    fn from(line: String) -> Self {
        Self::from_iter([line])
    }
}

impl<Line: fmt::Display> FromIterator<Line> for Lines {
    fn from_iter<All: IntoIterator<Item = Line>>(all: All) -> Self {
        let mut lines = Self::default();
        for line in all {
            lines.push(line);
        }
        lines
    }
}

impl Deref for Lines {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

/// Prints to standard output.
pub(super) fn print(lines: impl Into<Lines>) {
    write_or_exit(&lines.into());
}

/// Prints to standard error. Errors are ignored, because there is no place to report them.
pub(super) fn print_aside(lines: impl Into<Lines>) {
    write_aside(&lines.into());
}

/// Prints to standard output. Errors are ignored, because the reader may have closed the pipe.
pub(super) fn print_if_open(lines: impl Into<Lines>) {
    write_if_open(&lines.into());
}

/// Prints a question to standard error, and leaves the cursor after it.
pub(super) fn prompt(question: &str) {
    write_aside(&printable(question));
}

/// Shows a progress bar, if standard error is a terminal.
pub(super) fn attach(bar: ProgressBar) -> ProgressBar {
    BARS.add(bar)
}

/// Prints a document as JSON.
pub(super) fn print_json(document: &impl Serialize) -> anyhow::Result<()> {
    write_or_exit(&(pretty_json(document)? + "\n"));
    Ok(())
}

/// Like [`print_json`], but ignores errors of the pipe.
pub(super) fn print_json_if_open(document: &impl Serialize) -> anyhow::Result<()> {
    write_if_open(&(pretty_json(document)? + "\n"));
    Ok(())
}

/// Prints a document as one line of JSON.
pub(super) fn print_json_line(document: &impl Serialize) -> anyhow::Result<()> {
    write_or_exit(&(serde_json::to_string(document).context(NO_JSON)? + "\n"));
    Ok(())
}

/// Like [`print_json_line`], but returns errors of the pipe.
pub(super) fn try_print_json_line(document: &serde_json::Value) -> io::Result<()> {
    write_out(&format!("{document}\n"))
}

const NO_JSON: &str = "the document cannot be written as JSON";

fn pretty_json(document: &impl Serialize) -> anyhow::Result<String> {
    serde_json::to_string_pretty(document).context(NO_JSON)
}

fn write_aside(text: &str) {
    let _ = BARS.suspend(|| io::stderr().write_all(text.as_bytes()));
}

fn write_if_open(text: &str) {
    let _ = write_out(text);
}

/// Writes to standard output, or ends the command if that fails.
fn write_or_exit(text: &str) {
    match write_out(text) {
        Ok(()) => {}
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
            holdall_core::sys::exit::with(CLOSED_PIPE.into())
        }
        Err(error) => {
            print_aside(format!("holdall: cannot write to standard output: {error}"));
            holdall_core::sys::exit::with(FAILURE.into());
        }
    }
}

fn write_out(text: &str) -> io::Result<()> {
    BARS.suspend(|| {
        let mut out = io::stdout().lock();
        out.write_all(text.as_bytes()).and_then(|()| out.flush())
    })
}

#[cfg(test)]
#[path = "terminal_tests.rs"]
mod tests;
