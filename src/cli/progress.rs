//! Progress bars. They appear only on a terminal, so that logs and pipes stay clean, and disappear when they are dropped.

use std::borrow::Cow;
use std::time::Duration;

use indicatif::ProgressBar;
use indicatif::ProgressFinish;
use indicatif::ProgressStyle;

use super::terminal;
use holdall_core::base::printable;

/// Time between two frames of a spinner.
const FRAME: Duration = Duration::from_millis(200);

const UNKNOWN_TOTAL: &str = "{spinner} {prefix}  {msg}  {elapsed}";
const KNOWN_TOTAL: &str = "{prefix} {wide_bar} {percent:>3} %  {msg}  {elapsed}";

/// Returns a bar with `length` steps and a template of indicatif.
pub(super) fn bar(length: u64, template: &str) -> ProgressBar {
    let bar = terminal::attach(ProgressBar::hidden().with_finish(ProgressFinish::AndClear));
    set_template(&bar, template);
    bar.set_length(length);
    bar
}

fn set_template(bar: &ProgressBar, template: &str) {
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar.set_style(style);
    }
}

/// The display of long work: a spinner, and a bar while the amount of work is known.
pub(super) struct ProgressLine(ProgressBar);

impl ProgressLine {
    /// Shows `label`, such as "Restoring", until the value is dropped.
    pub(super) fn start(label: impl Into<Cow<'static, str>>) -> Self {
        let bar = bar(0, UNKNOWN_TOTAL).with_prefix(label);
        if !bar.is_hidden() {
            bar.enable_steady_tick(FRAME);
        }
        Self(bar)
    }

    /// Describes the work that is done.
    pub(super) fn report(&self, text: &str) {
        self.0.set_message(printable(text));
    }

    /// Like [`Self::report`], with a bar unless `total` is 0.
    pub(super) fn report_share(&self, done: u64, total: u64, text: &str) {
        set_template(&self.0, if total == 0 { UNKNOWN_TOTAL } else { KNOWN_TOTAL });
        self.0.set_length(total.max(done));
        self.0.set_position(done);
        self.report(text);
    }
}

/// Runs work that reports no progress, with a spinner.
pub(super) fn during<T>(label: &'static str, work: impl FnOnce() -> T) -> T {
    let _line = ProgressLine::start(label);
    work()
}
