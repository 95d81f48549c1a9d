//! Knowledge of whether a remote storage answers.
//!
//! ```text
//!              a request fails, or nothing                the probe fails, gets no answer in 5 s,
//!              is answered for 2 s                        or is throttled for 30 s
//!   answering ─────────────────────────────▶ probe ────────────────────────────────────────────▶ away
//!       ▲                                                                                          │
//!       └───────────────────────────── a probe or a request succeeds ──────────────────────────────┘
//! ```
//!
//! A storage that answers gets no probes. While it is away, requests fail within a second.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

use super::RemoteStorage;
use super::mark_object::DEPLOYMENT;
use crate::client::storage::StorageRefusal;
use crate::store::Error;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout;

/// Time without any answer after which a waiting request causes a probe. Stores answer in milliseconds.
const SILENCE_MAX: Duration = match cfg!(test) {
    true => Duration::from_millis(700),
    false => Duration::from_secs(2),
};

/// Maximum time of a probe. It is short, because the caller of a failed request waits for it.
const PROBE_MAX: Duration = match cfg!(test) {
    true => Duration::from_secs(1),
    false => Duration::from_secs(5),
};

/// Time after a failed probe until a check causes the next one.
const PROBE_AFTER: Duration = Duration::from_secs(2);

/// Time for which a request waits for a probe while the storage is away. So the first request after an outage succeeds.
const ADMISSION_MAX: Duration = Duration::from_secs(1);

/// Time after which a storage that throttles every request counts as away. A proxy gives the same reply for a dead server.
const BUSY_MAX: Duration = Duration::from_secs(30);

/// Purpose of a remote storage.
pub(super) enum StorageRole {
    /// Its requests are counted in these metrics.
    PartStore(Arc<Metrics>),
    Archive,
}

impl StorageRole {
    /// Returns the error for a failed request.
    pub(super) fn error(&self, reason: &str) -> Error {
        match StorageRefusal::of(reason) {
            Some(StorageRefusal::Full) => Error::NoSpace,
            _ => Error::unavailable(format!("{}: {reason}", self.name())),
        }
    }

    /// Records a request in the metrics.
    pub(super) fn count(&self, operation: &str, has_succeeded: bool, time: Duration) {
        if let Self::PartStore(metrics) = self {
            metrics.part_store_request(operation, has_succeeded, time.as_secs_f64());
        }
    }

    const fn name(&self) -> &'static str {
        match self {
            Self::PartStore(_) => "the part store",
            Self::Archive => "the archive",
        }
    }

    /// Returns the object that probes read. A key that may not list gets 403 for a missing one, so it exists if possible.
    const fn probed_name(&self) -> &'static str {
        match self {
            Self::PartStore(_) => DEPLOYMENT,
            Self::Archive => "none/none",
        }
    }
}

/// A storage, and the results of its latest requests. The asynchronous methods run on the threads of its connection.
pub(super) struct StorageHealth {
    pub(super) storage: Arc<dyn RemoteStorage>,
    role: StorageRole,
    findings: Mutex<StorageFindings>,
    /// The probe that is running holds this lock.
    probing: tokio::sync::Mutex<()>,
}

/// Results of requests and probes.
#[derive(Default)]
pub(super) struct StorageFindings {
    /// Reason why the storage is away.
    pub(super) outage: Option<String>,
    /// Time of the first of the probes that were all throttled.
    busy_since: Option<Instant>,
    /// Time of the latest success.
    answered: Option<Instant>,
    /// End of the latest probe.
    probed: Option<Instant>,
    /// Time when a check last caused a probe.
    claimed: Option<Instant>,
    write_failure: Option<String>,
    /// `true` if a request other than a write has failed although the storage answers probes.
    is_suspect: bool,
}

impl StorageFindings {
    fn record_success(&mut self, now: Instant) {
        (self.outage, self.busy_since, self.answered) = (None, None, Some(now));
    }

    /// Records the result of a probe that has begun at `begun`.
    pub(super) fn record_probe(&mut self, result: Result<(), String>, begun: Instant, now: Instant) {
        let previous = self.probed.replace(now);
        match result {
            Ok(()) => self.record_success(now),
            // Other requests succeed, so the storage or the network is only loaded.
            Err(_) if self.answered > Some(begun) => {}
            Err(reason) if StorageRefusal::of(&reason) == Some(StorageRefusal::Busy) => {
                let is_continued = previous.is_some_and(|previous| now - previous < BUSY_MAX);
                let since = self.busy_since.filter(|_| is_continued).unwrap_or(now);
                self.busy_since = Some(since);
                if now - since >= BUSY_MAX {
                    self.outage = Some(reason);
                }
            }
            Err(reason) => self.outage = Some(reason),
        }
    }
}

impl StorageHealth {
    pub(super) fn new(storage: Arc<dyn RemoteStorage>, role: StorageRole) -> Self {
        Self { storage, role, findings: Mutex::default(), probing: tokio::sync::Mutex::default() }
    }

    pub(super) const fn role(&self) -> &StorageRole {
        &self.role
    }

    /// Returns the reason why the storage is away, if it is.
    pub(super) fn outage(&self) -> Option<String> {
        self.findings.lock().outage.clone()
    }

    /// Returns the reason why writes fail although reads work, if they do.
    pub(super) fn write_failure(&self) -> Option<String> {
        self.findings.lock().write_failure.clone()
    }

    /// Returns whether a read or a deletion has failed since the last call, although the storage answers.
    pub(super) fn take_suspicion(&self) -> bool {
        std::mem::take(&mut self.findings.lock().is_suspect)
    }

    /// Returns whether the latest probe has failed and the next one is due. Only one caller is told so.
    pub(super) fn claim_probe(&self) -> bool {
        let mut findings = self.findings.lock();
        let is_due = (findings.outage.is_some() || findings.busy_since.is_some())
            && findings.probed.max(findings.claimed).is_none_or(|at| timer::since(at) >= PROBE_AFTER);
        if is_due {
            findings.claimed = Some(timer::now());
        }
        is_due
    }

    /// Sends a request, unless the storage is away. One request can fail although the storage answers others, so a probe
    /// decides after a failure. Counts a failure; for a success, it returns the time that the caller must count.
    pub(super) async fn send<T>(
        self: &Arc<Self>,
        operation: &'static str,
        request: impl Future<Output = Result<T, String>>,
    ) -> Result<(T, Duration), String> {
        let begun = timer::now();
        if self.outage().is_some() {
            // The probe goes on after this time, and its result counts for later requests.
            let _ = timeout(ADMISSION_MAX, self.probe()).await;
        }
        let result = match self.outage() {
            Some(reason) => Err(reason),
            None => self.watch(request).await,
        };
        let time = timer::since(begun);
        if result.is_ok() {
            self.change(|findings| findings.record_success(timer::now()));
        } else {
            self.role.count(operation, false, time);
            if self.outage().is_none() {
                self.probe().await;
                let mut findings = self.findings.lock();
                findings.is_suspect |= operation != "put" && findings.outage.is_none();
            }
        }
        result.map(|answer| (answer, time))
    }

    /// Waits for an answer, or until the storage turns out to be away.
    pub(super) async fn watch<T>(
        self: &Arc<Self>,
        answer: impl Future<Output = Result<T, String>>,
    ) -> Result<T, String> {
        let outage = async {
            loop {
                sleep(SILENCE_MAX).await;
                let is_silent =
                    self.findings.lock().answered.is_none_or(|at| timer::since(at) >= SILENCE_MAX);
                if is_silent && self.outage().is_none() {
                    self.probe().await;
                }
                if let Some(reason) = self.outage() {
                    return reason;
                }
            }
        };
        let answer = tokio::select! {
            biased;
            answer = answer => answer?,
            reason = outage => return Err(reason),
        };
        // This does not end an outage: the bytes of a response can come from the buffer of a dead connection.
        self.findings.lock().answered = Some(timer::now());
        Ok(answer)
    }

    /// Probes if nothing was answered since a request began whose caller has given up.
    pub(super) async fn follow_up(self: &Arc<Self>, begun: Instant) {
        let is_silent = || self.findings.lock().answered < Some(begun);
        if is_silent() {
            sleep(SILENCE_MAX.saturating_sub(timer::since(begun))).await;
            if is_silent() && self.outage().is_none() {
                self.probe().await;
            }
        }
    }

    /// Records the result of a write, after the probe that a failure causes.
    pub(super) fn record_write(&self, name: &str, result: Result<(), &String>) {
        // The mark is so small that a full storage may take it, and it is written after deletions, too.
        if name == DEPLOYMENT {
            return;
        }
        let mut findings = self.findings.lock();
        let is_lasting = |reason: &str| StorageRefusal::of(reason) != Some(StorageRefusal::Busy);
        match result {
            Ok(()) => findings.write_failure = None,
            Err(reason) if findings.outage.is_none() && is_lasting(reason) => {
                if findings.write_failure.replace(reason.clone()).is_none() {
                    tracing::warn!(reason, "{} refuses writes", self.role.name());
                }
            }
            Err(_) => {}
        }
    }

    /// Asks the storage whether it answers, or waits for the probe that is running. It goes on if the caller gives up.
    pub(super) async fn probe(self: &Arc<Self>) {
        let (health, asked) = (Arc::clone(self), timer::now());
        let probe = tokio::task::spawn_local(async move {
            let _turn = health.probing.lock().await;
            if health.findings.lock().probed > Some(asked) {
                return;
            }
            let (storage, begun) = (health.storage.as_ref(), timer::now());
            let result = timeout(PROBE_MAX, storage.probe(health.role.probed_name())).await;
            let result = result.unwrap_or_else(|_| Err(no_response(storage)));
            health.role.count("get", result.is_ok(), timer::since(begun));
            health.change(|findings| findings.record_probe(result, begun, timer::now()));
        });
        // A panic of the probe is already in the log.
        let _ = probe.await;
    }

    /// Changes the findings, and logs the beginning and the end of an outage.
    fn change(&self, change: impl FnOnce(&mut StorageFindings)) {
        let mut findings = self.findings.lock();
        let was_away = findings.outage.is_some();
        change(&mut findings);
        match (was_away, &findings.outage) {
            (false, Some(reason)) => tracing::warn!(reason, "{} is not available", self.role.name()),
            (true, None) => tracing::info!("{} is available again", self.role.name()),
            _ => {}
        }
    }
}

/// Returns the reason for a request without a response.
pub(super) fn no_response(storage: &dyn RemoteStorage) -> String {
    format!("{}: no response in time", storage.place())
}
