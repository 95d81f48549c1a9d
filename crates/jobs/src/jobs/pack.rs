//! Merges small blobs into packs, and rewrites packs to free the space of deleted ones.
//!
//! A pass reads the rows of all packs, so it runs only after the metadata has changed, and once a day.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::Progress;
use super::backup::CountingThrottle;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::BlobId;
use crate::store::Error;
use crate::store::PackEffort;
use crate::store::PackPass;
use crate::store::PackReport;
use crate::store::Store;
use crate::sys::timer;

/// Limits of the time between two passes, which is [`SEARCH_COST_MAX`] times as long as the last search.
const PAUSE_MIN: Duration = Duration::from_secs(5);
const PAUSE_MAX: Duration = Duration::from_secs(60);
const SEARCH_COST_MAX: u32 = 20;

/// Time for which content waits for more, so that its pack becomes larger.
const WAIT_MAX: Duration = Duration::from_secs(30);

/// Time after which a pass runs without any change, because garbage also becomes due by its age.
const IDLE_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// Time after which unreadable content is tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(600);

/// Packs small blobs.
pub struct PackJob {
    store: Arc<Store>,
    pass: Option<PackPass>,
    /// The newest commit at the start of the last pass, and the time from which the next one is due without a newer commit.
    last: Option<(u64, Instant)>,
    /// The newest commit at an operator's request, until a pass has removed all that was deleted up to it. It survives a restart.
    request: Option<u64>,
    /// `true` if the running pass has begun after the reclaim of those deletions.
    completes_request: bool,
    /// Time from which such a pass is repeated, if it has left work.
    request_due: Instant,
    /// Time that the last pass has spent on reading rows.
    search: Duration,
    /// Time since which enough content for a small pack has been waiting.
    waiting_since: Option<Instant>,
    /// Sources that could not be read, and the time of the next attempt.
    postponed: (HashSet<BlobId>, Instant),
    /// The reason why the last pass for the request has not completed it.
    request_error: Option<String>,
    /// Packs that have kept erased content in the last pass.
    with_erased: HashSet<BlobId>,
    /// `true` while the status shows the job as running. Most passes find nothing to do.
    is_begun: bool,
}

impl PackJob {
    pub fn new(store: Arc<Store>) -> Self {
        let postponed = (HashSet::new(), timer::now());
        Self {
            store,
            pass: None,
            last: None,
            request: None,
            completes_request: false,
            request_due: timer::now(),
            search: Duration::ZERO,
            waiting_since: None,
            postponed,
            request_error: None,
            with_erased: HashSet::new(),
            is_begun: false,
        }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let is_requested = self.is_requested(control).await?;
        if is_requested {
            self.show_running(control);
        }
        let Some(mut pass) = self.pass.take().or_else(|| self.begin(is_requested)) else {
            // A requested pass is missing only if there are no packs.
            self.request.take_if(|_| is_requested);
            self.is_begun = false;
            return Ok(Step::Idle);
        };
        // If the step fails or is dropped, the next one begins another pass.
        let last = self.last.take();
        loop {
            let (begun, is_writing) = (timer::now(), pass.is_writing());
            if is_writing {
                self.show_running(control);
            }
            let continues = pass.step(self.store.maintenance(), &CountingThrottle(control)).await?;
            self.search += if is_writing { Duration::ZERO } else { timer::since(begun) };
            if !continues {
                self.end_request(&pass.report);
                let has_new_erased = self.report_obstacle(&pass.report, control);
                return self.end(pass, last.filter(|_| !has_new_erased));
            }
            // A pass without work is one step, so that the job stays idle.
            if self.is_begun {
                control.advance(0, u64::from(is_writing));
                (self.pass, self.last) = (Some(pass), last);
                return Ok(Step::Busy);
            }
        }
    }

    /// Returns whether a requested pass begins. A deleted blob is garbage only after its reclaim, so a second pass can follow that.
    async fn is_requested(&mut self, control: &JobControl) -> Result<bool, Error> {
        let is_new = control.take_request();
        if is_new {
            (self.request, self.request_due, self.pass) =
                (Some(self.store.newest_commit()), timer::now(), None);
        }
        let Some(commit) = self.request.filter(|_| self.pass.is_none()) else { return Ok(false) };
        self.completes_request = timer::now() >= self.request_due
            && !self.store.maintenance().has_deleted_members_until(commit).await?;
        Ok(is_new || self.completes_request)
    }

    /// Ends the request if a pass has completed it. Otherwise the status shows its error until the pass is repeated.
    fn end_request(&mut self, report: &PackReport) {
        if !std::mem::take(&mut self.completes_request) {
            return;
        }
        // Full volumes, which the status reports, would fail each repetition.
        let error = report.error.as_ref().filter(|error| !matches!(error, Error::NoSpace));
        self.request_error = error.map(ToString::to_string);
        self.request.take_if(|_| error.is_none() && !report.has_skipped);
        self.request_due = timer::now() + PAUSE_MAX;
    }

    /// Shows a failed request in the status, or erased content that two passes in a row have left: a single one can have met a lock.
    /// Returns whether a pack has kept such content for the first time.
    fn report_obstacle(&mut self, report: &PackReport, control: &JobControl) -> bool {
        let before = std::mem::replace(&mut self.with_erased, report.with_erased.iter().copied().collect());
        let kept = self.with_erased.intersection(&before).count();
        control.set_obstacle(
            self.request_error.clone().or_else(|| (kept > 0).then(|| erased_content_stays(kept))),
        );
        kept < self.with_erased.len()
    }

    fn show_running(&mut self, control: &JobControl) {
        if !std::mem::replace(&mut self.is_begun, true) {
            control.begin(Progress::default());
        }
    }

    /// Begins a pass if one is due.
    fn begin(&mut self, is_requested: bool) -> Option<PackPass> {
        let (now, commit) = (timer::now(), self.store.newest_commit());
        let has_waited = self.waiting_since.is_some_and(|since| now >= since + WAIT_MAX);
        let retries = !self.postponed.0.is_empty() && now >= self.postponed.1;
        let effort = match (is_requested, has_waited) {
            (true, _) => PackEffort::Everything,
            (false, true) => PackEffort::Waiting,
            _ if retries || self.last.is_none_or(|(seen, due)| seen != commit || now >= due) => {
                PackEffort::Full
            }
            _ => return None,
        };
        if is_requested || retries {
            self.postponed.0.clear();
        }
        (self.last, self.search) = (Some((commit, now + IDLE_INTERVAL)), Duration::ZERO);
        self.store.maintenance().begin_packing(effort, self.postponed.0.clone())
    }

    fn end(
        &mut self,
        PackPass { report, .. }: PackPass,
        last: Option<(u64, Instant)>,
    ) -> Result<Step, Error> {
        let now = timer::now();
        self.waiting_since = report.has_waiting.then(|| self.waiting_since.unwrap_or(now));
        if self.postponed.0.is_empty() {
            self.postponed.1 = now + RETRY_INTERVAL;
        }
        self.postponed.0.extend(report.unreadable);
        // Work that is left is tried again even if nothing else changes.
        self.last = last.filter(|_| report.error.is_none() && !report.has_uncounted && !report.has_skipped);
        self.is_begun = false;
        report.error.map_or(Ok(Step::Idle), Err)
    }
}

fn erased_content_stays(packs: usize) -> String {
    let packs = if packs == 1 { "1 pack".to_owned() } else { format!("{packs} packs") };
    format!(
        "erased content may remain in {packs} that cannot be rewritten. If objects are lost, restore them, or delete them and \
         empty their trash entries; otherwise check that all volumes are available and have room, and that storage.parity is set. Then run `holdall job start pack`"
    )
}

impl Job for PackJob {
    fn name(&self) -> &'static str {
        "pack"
    }

    fn pause(&self) -> Duration {
        (self.search * SEARCH_COST_MAX).clamp(PAUSE_MIN, PAUSE_MAX)
    }

    fn yields(&self) -> u32 {
        2
    }

    fn cursor(&self) -> Vec<u8> {
        self.request.into_iter().flat_map(u64::to_be_bytes).collect()
    }

    fn has_news_since(&self, saved: &[u8]) -> bool {
        self.cursor() != saved
    }

    fn resume(&mut self, cursor: &[u8]) {
        self.request = cursor.try_into().ok().map(u64::from_be_bytes);
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}

#[cfg(test)]
#[path = "pack_tests.rs"]
mod tests;
