//! Shortens the trace of a failed run to the necessary steps.

use std::time::Duration;
use std::time::Instant;

/// Maximum time for shortening.
const TIME_MAX: Duration = Duration::from_secs(90);

/// Step and reason of a failure.
#[derive(Debug)]
pub(super) struct RunFailure {
    pub(super) at: usize,
    pub(super) message: String,
}

/// Returns the shortest trace found that still fails in any way, and its error message.
pub(super) fn shrink<S: Clone>(
    steps: &[S],
    failure: &RunFailure,
    run: impl Fn(&[S]) -> Result<(), RunFailure>,
) -> (Vec<S>, String) {
    let (mut trace, mut message) = (steps[..=failure.at].to_vec(), failure.message.clone());
    let begun = Instant::now();
    let mut width = trace.len().div_ceil(2);
    while width > 0 && begun.elapsed() < TIME_MAX {
        let mut from = 0;
        while from < trace.len() && begun.elapsed() < TIME_MAX {
            let mut shorter = trace.clone();
            shorter.drain(from..(from + width).min(trace.len()));
            match run(&shorter) {
                Err(failure) => {
                    shorter.truncate(failure.at + 1);
                    (trace, message) = (shorter, failure.message);
                }
                Ok(()) => from += width,
            }
        }
        width /= 2;
    }
    (trace, message)
}
