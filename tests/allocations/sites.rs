//! Records which lines allocate: `HOLDALL_ALLOCATIONS=sites cargo test --test allocations -- --nocapture`.

use std::backtrace::Backtrace;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

static IS_RECORDING: AtomicBool = AtomicBool::new(false);
static RECORDED: Mutex<Vec<(usize, Backtrace)>> = Mutex::new(Vec::new());

/// Functions and files of the allocator and the standard library, which are skipped at the start of a
/// backtrace.
const SKIPPED_FUNCTIONS: [&str; 7] =
    ["std::", "core::", "alloc::", "<alloc::", "<core::", "__rust", "hashbrown::"];
const SKIPPED_FILES: [&str; 2] = ["at ./tests/", "at /rustc/"];

/// Source files that wrap all requests. They are only reported if there is no other line.
const WRAPPERS: [&str; 3] = ["http/guard/service.rs", "http/server.rs", "resources/blocking.rs"];

/// Starts or stops the recording.
pub fn set_recording(is_on: bool) {
    IS_RECORDING.store(is_on, Ordering::SeqCst);
}

/// Returns whether allocations are recorded.
pub fn are_recorded() -> bool {
    IS_RECORDING.load(Ordering::Relaxed)
}

/// Records an allocation. The caller must exclude the thread from counting during this call.
pub fn record(bytes: usize) {
    let trace = Backtrace::force_capture();
    RECORDED.lock().unwrap().push((bytes, trace));
}

/// Prints the lines recorded since the last call, with allocations and bytes per request.
pub fn print(requests: usize) {
    let mut places: BTreeMap<String, (usize, usize)> = BTreeMap::new();
    for (bytes, trace) in RECORDED.lock().unwrap().drain(..) {
        let place = places.entry(place(&trace.to_string())).or_default();
        *place = (place.0 + 1, place.1 + bytes);
    }
    let mut places: Vec<_> = places.into_iter().collect();
    places.sort_by_key(|(_, (count, _))| std::cmp::Reverse(*count));
    for (place, (count, bytes)) in places {
        println!("{:9.2} {:11.1}  {place}", count as f64 / requests as f64, bytes as f64 / requests as f64);
    }
}

/// Returns the innermost line in `src/`, and the function that it called for the allocation.
fn place(trace: &str) -> String {
    let mut called = None;
    let mut wrapper_line = None;
    let mut lines = trace.lines().peekable();
    while let Some(line) = lines.next() {
        let Some((_, function)) = line.trim_start().split_once(": ") else { continue };
        let file = lines.peek().map_or("", |line| line.trim_start());
        let is_below = SKIPPED_FUNCTIONS.iter().any(|below| function.starts_with(below))
            || SKIPPED_FILES.iter().any(|below| file.starts_with(below));
        match file.split_once("src/").filter(|_| file.starts_with("at ./") && !is_below).map(|(_, at)| at) {
            // The column number is removed.
            Some(at) => {
                let at = at.rsplit_once(':').map_or(at, |(line, _)| line);
                let text = format!("src/{at}  {}", called.unwrap_or(function));
                if WRAPPERS.iter().any(|wrapper| at.starts_with(wrapper)) {
                    wrapper_line = wrapper_line.or(Some(text));
                    continue;
                }
                return text;
            }
            None if called.is_none() && !is_below => called = Some(function),
            None => {}
        }
    }
    wrapper_line.unwrap_or_else(|| format!("-  {}", called.unwrap_or("?")))
}
