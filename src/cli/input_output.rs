//! Input and output that several commands share: files, options and replies.

use std::path::Path;

use anyhow::Context as _;
use serde::Serialize;

use super::remote::RemoteArgs;
use super::terminal;
use super::terminal::Lines;
use super::terminal::print_json;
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
