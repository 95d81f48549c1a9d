//! Progress bar of a check: stage, steps, bytes read and remaining time.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Instant;

use indicatif::ProgressBar;

use crate::check::ProgressReporter;
use crate::cli::human::size;
use crate::cli::progress;
use holdall_core::sys::timer;

/// The progress bar of a check.
pub(in crate::cli) struct Bar {
    bar: ProgressBar,
    begun: Instant,
    read: AtomicU64,
}

impl Bar {
    pub(in crate::cli) fn new() -> Self {
        let bar = progress::bar(0, "{prefix:>24} {wide_bar} {percent:>3} %  {msg}  {eta} left");
        Self { bar, begun: timer::now(), read: AtomicU64::new(0) }
    }
}

impl ProgressReporter for Bar {
    fn stage(&self, what: &str, total: u64) {
        self.bar.reset();
        self.bar.set_prefix(what.to_owned());
        self.bar.set_message("");
        self.bar.set_length(total.max(1));
    }

    fn advance(&self, steps: u64) {
        self.bar.inc(steps);
    }

    fn read(&self, bytes: u64) {
        let before = self.read.fetch_add(bytes, Ordering::Relaxed);
        // The text is updated only every 16 MiB, because formatting it for each small body would take longer
        // than reading the body.
        if before >> 24 != (before + bytes) >> 24 {
            let rate = (before + bytes) as f64 / timer::since(self.begun).as_secs_f64().max(0.001);
            self.bar.set_message(format!("{} read, {}/s", size(before + bytes), size(rate as u64)));
        }
    }
}
