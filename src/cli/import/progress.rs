//! Runs the passes of an import, and shows how far they are.

use std::fmt;
use std::time::Duration;
use std::time::Instant;

use crate::cli::human;
use crate::cli::terminal::say;
use crate::cli::terminal::say_aside;
use crate::import::compare::KeyChanges;
use crate::import::copy::Copier;
use crate::import::pass::Progress;
use crate::import::server::RequestError;
use crate::import::source::SourceBucket;
use crate::import::space::SpaceNeed;
use holdall_core::sys::timer;

/// Time between two updates of the progress bar.
const INTERVAL: Duration = Duration::from_millis(500);

/// Time between two lines if there is no terminal.
const LINE_INTERVAL: Duration = Duration::from_secs(30);

/// Time that a version takes in addition to its bytes, as a number of bytes. It makes the estimate right for small objects, too.
const VERSION_COST: u64 = 128 << 10;

/// Size of the source when an import begins.
#[derive(Debug, Default)]
pub(super) struct Totals {
    buckets: u64,
    versions: u64,
    markers: u64,
    bytes: u64,
    /// Size of what is not here yet.
    pub(super) need: SpaceNeed,
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { buckets, versions, markers, bytes, .. } = self;
        let buckets = human::count(*buckets, "bucket", "buckets");
        let versions = human::count(*versions, "version", "versions");
        let markers = human::count(*markers, "delete marker", "delete markers");
        write!(f, "{buckets} with {versions} and {markers}, {}.", human::size(*bytes))
    }
}

impl Totals {
    /// Counts the versions of a bucket of the source.
    pub(super) async fn add(&mut self, copier: &Copier, bucket: &str) -> Result<(), RequestError> {
        let count = |changes: KeyChanges| {
            let KeyChanges { missing, different, other_tags, deleted, newer, equal, .. } = &changes;
            for (version, _) in [missing, different, other_tags, deleted, newer, equal].into_iter().flatten()
            {
                *if version.is_delete_marker { &mut self.markers } else { &mut self.versions } += 1;
                self.bytes += version.size;
            }
            missing.iter().chain(different).for_each(|(version, _)| self.need.add(version.size));
        };
        copier.verify(bucket, count).await?;
        self.buckets += 1;
        Ok(())
    }

    const fn cost(&self) -> u64 {
        self.bytes + (self.versions + self.markers) * VERSION_COST
    }
}

/// Repeats passes over all buckets until nothing is new. Returns the number of versions that could not be copied, and a
/// sentence for each bucket whose last pass has stopped.
pub(super) async fn passes(
    copier: &Copier,
    buckets: &[SourceBucket],
    totals: &Totals,
) -> Result<(u64, Vec<String>), RequestError> {
    let mut before = u64::MAX;
    for number in 1_u32.. {
        let (progress, began) = (Progress::default(), timer::now());
        let run = async {
            let mut stopped = Vec::new();
            for bucket in buckets {
                match copier.pass(&bucket.name, bucket.has_locks(), &progress).await {
                    Err(error @ RequestError::Unavailable(_)) => return Err(error),
                    result => stopped.extend(result.err().map(|error| format!("{}: {error}", bucket.name))),
                }
            }
            Ok(stopped)
        };
        let stopped = tokio::select! {
            result = run => result?,
            () = show(&progress, totals, began, number == 1) => Vec::new(),
        };
        let (copied, bytes) = (progress.copied.get(), progress.bytes.get());
        say!(
            "Pass {number}: {} copied ({}), {} updated, {} deleted, {} compared, {}.",
            human::count(copied, "version", "versions"),
            human::size(bytes),
            progress.updated.get(),
            progress.deleted.get(),
            progress.compared.get(),
            human::duration(timer::since(began)),
        );
        let changes = progress.changes();
        let failed = progress.failed.get();
        if changes > 0 && changes < before {
            before = changes;
            continue;
        }
        progress.failures.borrow().iter().for_each(|failure| say!("Not copied: {failure}"));
        print_kept(&progress, copier.source.proves_deletes());
        match changes {
            0 if failed == 0 && stopped.is_empty() => say!("Nothing is new."),
            0 => say!("Nothing else is new."),
            _ => say!(
                "Clients still write to the source. After the switch, run the command again with --objects-only."
            ),
        }
        return Ok((failed, stopped));
    }
    Ok((0, Vec::new()))
}

/// Prints how many versions are only here.
fn print_kept(progress: &Progress, can_delete: bool) {
    let (kept, locked) = (progress.kept.get(), progress.locked.get());
    if kept > 0 {
        let hint = if can_delete { " --delete deletes those that were imported." } else { "" };
        say!("Kept: {} that the source does not have.{hint}", human::count(kept, "version", "versions"));
    }
    if locked > 0 {
        let versions = human::count(locked, "version", "versions");
        say!("Not deleted, because of a retention or legal hold: {versions}.");
    }
}

/// Shows the progress until the pass ends.
async fn show(progress: &Progress, totals: &Totals, began: Instant, is_first: bool) {
    let bar = crate::cli::progress::bar(totals.versions + totals.markers, "{wide_bar} {pos}/{len} {msg}");
    let mut last_line = timer::now();
    loop {
        timer::sleep(INTERVAL).await;
        let (compared, bytes) = (progress.compared.get(), progress.bytes.get());
        let elapsed = timer::since(began);
        let rate = bytes as f64 / elapsed.as_secs_f64();
        let done = bytes + compared * VERSION_COST;
        let left = elapsed.mul_f64(totals.cost().saturating_sub(done) as f64 / done.max(1) as f64);
        let mut text = format!("{} copied", human::size(bytes));
        if rate >= 1.0 {
            text.push_str(&format!(", {}", human::rate(rate as u64)));
        }
        if is_first && done > 0 {
            text.push_str(&format!(", about {} left", human::duration(left)));
        }
        bar.set_position(compared);
        bar.set_message(text.clone());
        if bar.is_hidden() && timer::since(last_line) >= LINE_INTERVAL {
            say_aside!("{compared} of {} versions, {text}", totals.versions + totals.markers);
            last_line = timer::now();
        }
    }
}
