//! Keeps the credentials of one source, and renews them before they expire and after a server has refused them.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use super::IssuedKeys;
use super::source::KeyIssuer;
use crate::base::Timestamp;
use crate::client::ClientError;
use crate::sys::clock::Clock;

/// Time before their end at which credentials are renewed, unless it is more than half of their life. It
/// covers an outage of STS, and a clock that is wrong by as much as signatures allow.
const MARGIN: Duration = Duration::from_secs(15 * 60);

/// Minimum time between two fetches that have the same reason. A file is read again after this time.
const PAUSE_MIN: Duration = Duration::from_secs(1);

/// Maximum time after which a failed renewal is repeated while the old credentials are valid. The request that
/// repeats it has to wait.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Time for which credentials without an end are used after their source has failed. It covers a program that
/// rewrites the file.
const GRACE: Duration = Duration::from_secs(60);

/// Minimum time between two renewals after a [`Doubt::Possible`]. Most of these errors have other reasons.
const SUSPICION_PAUSE: Duration = Duration::from_secs(60);

/// Reason to think that credentials are not valid any more.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::client) enum Doubt {
    /// The error code is about the credentials.
    Certain,
    /// The error has no code, as in a response to HEAD.
    Possible,
}

/// The credentials of one source.
pub(in crate::client) struct CredentialCache {
    source: KeyIssuer,
    state: Mutex<RenewalState>,
    /// Held during a fetch. Only requests without valid credentials wait for it.
    renewal: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct RenewalState {
    /// Credentials, and the end of their use.
    keys: Option<(Arc<IssuedKeys>, Timestamp)>,
    /// Error of the last fetch.
    failure: Option<ClientError>,
    /// Time of the last fetch, and the pause after it.
    fetched: Option<(Timestamp, Duration)>,
    /// Time of the last fetch after a refusal.
    forced: Option<Timestamp>,
}

/// Returns whether a pause is over. After the clock was set back, it is.
fn is_over(begun: Timestamp, pause: Duration, now: Timestamp) -> bool {
    now < begun || now.since(begun) >= pause
}

impl RenewalState {
    fn valid(&self, now: Timestamp) -> Option<Arc<IssuedKeys>> {
        self.keys.as_ref().filter(|(_, end)| now < *end).map(|(keys, _)| Arc::clone(keys))
    }

    /// Returns the result for a request; `None` if a fetch is due.
    fn answer(&self, now: Timestamp) -> Option<Result<Arc<IssuedKeys>, ClientError>> {
        self.fetched.filter(|(at, pause)| !is_over(*at, *pause, now))?;
        self.valid(now).map(Ok).or_else(|| self.failure.clone().map(Err))
    }

    /// Notes an attempt that has brought no new credentials.
    fn postpone(&mut self, now: Timestamp) {
        let rest = self.keys.as_ref().and_then(|(keys, _)| keys.expires).map(|end| end.since(now));
        self.fetched = Some((now, (rest.unwrap_or_default() / 4).clamp(PAUSE_MIN, PAUSE_MAX)));
    }
}

impl CredentialCache {
    pub(super) fn new(source: KeyIssuer) -> Self {
        Self { source, state: Mutex::default(), renewal: tokio::sync::Mutex::new(()) }
    }

    /// Returns the source, for messages.
    pub(in crate::client) fn origin(&self) -> String {
        self.source.to_string()
    }

    /// Returns valid credentials.
    pub(in crate::client) async fn current(&self, clock: &dyn Clock) -> Result<Arc<IssuedKeys>, ClientError> {
        let valid = {
            let (state, now) = (self.state.lock(), clock.now());
            if let Some(answer) = state.answer(now) {
                return answer;
            }
            state.valid(now)
        };
        let _renewal = match (self.renewal.try_lock(), valid) {
            (Ok(renewal), _) => renewal,
            (Err(_), Some(keys)) => return Ok(keys),
            (Err(_), None) => self.renewal.lock().await,
        };
        if let Some(answer) = self.state.lock().answer(clock.now()) {
            return answer;
        }
        self.fetch(clock).await.or_else(|error| self.state.lock().valid(clock.now()).ok_or(error))
    }

    /// Returns other credentials than those that a server has refused; `None` if the source has no others.
    pub(in crate::client) async fn replace(
        &self,
        refused: &IssuedKeys,
        doubt: Doubt,
        clock: &dyn Clock,
    ) -> Result<Option<Arc<IssuedKeys>>, ClientError> {
        let _renewal = self.renewal.lock().await;
        {
            let (mut state, now) = (self.state.lock(), clock.now());
            if let Some(newer) = state.valid(now).filter(|keys| !keys.is_same(refused)) {
                return Ok(Some(newer));
            }
            let pause = if doubt == Doubt::Certain { PAUSE_MIN } else { SUSPICION_PAUSE };
            if state.forced.is_some_and(|at| !is_over(at, pause, now)) {
                return state.failure.clone().map_or(Ok(None), Err);
            }
            state.forced = Some(now);
        }
        let fetched = self.fetch(clock).await;
        // The requests that have waited meanwhile share this result.
        self.state.lock().forced = Some(clock.now());
        Ok(Some(fetched?).filter(|keys| !keys.is_same(refused)))
    }

    /// Asks the source. The caller holds `renewal`.
    async fn fetch(&self, clock: &dyn Clock) -> Result<Arc<IssuedKeys>, ClientError> {
        // If the request is cancelled meanwhile, the next one must not wait for a source that hangs.
        self.state.lock().postpone(clock.now());
        let fetched = Box::pin(self.source.fetch()).await;
        let (mut state, now, source) = (self.state.lock(), clock.now(), &self.source);
        let fetched = fetched.and_then(|keys| match keys.expires.filter(|end| *end <= now) {
            None => Ok(Arc::new(keys)),
            Some(_) => Err(ClientError::Unavailable(format!(
                "the credentials from {source} have expired already; check the clock of this machine"
            ))),
        });
        match &fetched {
            Ok(keys) => {
                if state.keys.is_none() || state.failure.is_some() {
                    tracing::info!("requests to S3 servers use the credentials from {source}");
                }
                let life = keys.expires.map(|end| end.since(now));
                let pause = life.map(|life| life.saturating_sub(MARGIN).max(life / 2));
                state.fetched = Some((now, pause.unwrap_or_default().max(PAUSE_MIN)));
                state.keys = Some((Arc::clone(keys), keys.expires.unwrap_or_else(|| now.plus(GRACE))));
            }
            Err(error) => {
                // Without valid credentials, the caller reports the error.
                if state.failure.is_none() && state.valid(now).is_some() {
                    tracing::warn!(%error, "the credentials cannot be renewed; the previous ones stay in use");
                }
                state.postpone(now);
            }
        }
        state.failure = fetched.as_ref().err().cloned();
        fetched
    }
}
