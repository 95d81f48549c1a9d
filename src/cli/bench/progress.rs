//! Progress bar of a benchmark.

use indicatif::ProgressBar;

use crate::cli::progress;

/// Returns a progress bar with `length` steps and a label. It is hidden without a terminal, and if `quiet` is
/// set.
pub fn bar(length: u64, label: &str, quiet: bool) -> ProgressBar {
    if quiet {
        return ProgressBar::hidden();
    }
    progress::bar(length, "{prefix:>28} {wide_bar} {msg}").with_prefix(label.to_owned())
}
