//! Waiting for the end of a drain or rebalance: a progress bar on a terminal, otherwise lines of text.

use std::io::IsTerminal as _;
use std::time::Duration;
use std::time::Instant;

use indicatif::ProgressBar;
use indicatif::ProgressStyle;

use crate::api::admin::labels::LabelledVolume;
use crate::api::admin::wire::Progress;
use crate::base::printable;
use crate::cli::human;
use crate::cli::remote::AdminClient;
use crate::cli::terminal::say_aside;

/// Time between two requests for the progress.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Time between two lines of text without a terminal.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

/// Shows progress until the server has moved all copies, and returns the volume after that. Ending the
/// command does not stop the server's work.
pub(super) fn until_done(
    remote: &mut AdminClient,
    mut labelled: LabelledVolume,
    is_quiet: bool,
) -> anyhow::Result<LabelledVolume> {
    let mut display = ProgressDisplay::new(is_quiet);
    let path = format!("/admin/v1/volumes/{}", labelled.volume.id);
    while let Some(progress) = labelled.volume.progress.as_ref().filter(|progress| !progress.done) {
        display.show(progress);
        std::thread::sleep(POLL_INTERVAL);
        labelled = remote.get(&path)?;
    }
    display.end();
    Ok(labelled)
}

struct ProgressDisplay {
    bar: Option<ProgressBar>,
    is_quiet: bool,
    line: Option<Instant>,
}

impl ProgressDisplay {
    fn new(is_quiet: bool) -> Self {
        let bar = (!is_quiet && std::io::stderr().is_terminal()).then(|| {
            let bar = ProgressBar::new(0);
            let form = "{prefix} {wide_bar} {bytes} of {total_bytes}  {bytes_per_sec}  {msg}";
            if let Ok(style) = ProgressStyle::with_template(form) {
                bar.set_style(style);
            }
            bar
        });
        Self { bar, is_quiet, line: None }
    }

    fn show(&mut self, progress: &Progress) {
        match &self.bar {
            Some(bar) => {
                bar.set_prefix(printable(&progress.job));
                bar.set_length(progress.done_bytes + progress.left_bytes.unwrap_or_default());
                bar.set_position(progress.done_bytes);
                bar.set_message(printable(note(progress)));
            }
            None if !self.is_quiet && self.line.is_none_or(|line| line.elapsed() >= LINE_INTERVAL) => {
                say_aside!("{}", line_of(progress));
                self.line = Some(Instant::now());
            }
            None => {}
        }
    }

    fn end(self) {
        if let Some(bar) = self.bar {
            bar.finish_and_clear();
        }
    }
}

/// Returns the reason for a delay, or the remaining time.
fn note(progress: &Progress) -> String {
    match progress.state.as_str() {
        "paused" => return format!("paused; `holdall job resume {}` continues it", progress.job),
        "failed" => return "a step failed and will be tried again".to_owned(),
        _ => {}
    }
    let duration = progress.eta_seconds.map(|seconds| human::duration(Duration::from_secs(seconds)));
    duration.map(|duration| format!("about {duration} left")).unwrap_or_default()
}

/// Formats the progress as one line.
fn line_of(progress: &Progress) -> String {
    let mut text = format!("{}: {} done", progress.job, human::size(progress.done_bytes));
    if let Some(left) = progress.left_bytes {
        text.push_str(&format!(", {} left", human::size(left)));
    }
    let note = note(progress);
    if note.is_empty() { text } else { format!("{text}, {note}") }
}

#[cfg(test)]
#[path = "wait_tests.rs"]
mod tests;
