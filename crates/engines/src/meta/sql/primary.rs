//! Chooses the primary among the hosts of the URL.
//!
//! A server trusts one running database at a time, and stays with it while it answers. Before the server trusts another
//! one, that database must belong to the part store. Connections to a database that is no longer trusted are not used again.

use std::cmp::Reverse;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;

use super::engine::Engine;
use super::instance::DatabaseInstance;
use super::link::Link;
use super::link::Unreached;
use crate::sys::timer;
use crate::sys::timer::timeout;
use crate::sys::timer::timeout_at;

/// Time for which other hosts may still answer after an unknown primary has. A dead host must not delay a failover.
const GRACE: Duration = Duration::from_secs(1);

/// A trusted database that has answered within this time is alive, so a new connection waits for it.
const ALIVE_WITHIN: Duration = Duration::from_secs(2);

/// Time limit for a host during the search for other primaries.
const SURVEY_MAX: Duration = Duration::from_secs(3);

/// The database that this server trusts.
#[derive(Default)]
pub(super) struct Trust {
    current: Mutex<Option<Trusted>>,
    /// One task at a time decides about a new primary.
    deciding: AsyncMutex<()>,
    /// Other hosts that accepted writes at the last survey.
    rivals: Mutex<Vec<String>>,
    /// Other hosts that accepted no connection at the last survey.
    unreachable: Mutex<Vec<String>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Trusted {
    pub(super) instance: DatabaseInstance,
    /// Index of the host in the URL.
    pub(super) host: usize,
}

impl Trust {
    pub(super) fn current(&self) -> Option<Trusted> {
        *self.current.lock()
    }

    /// Returns whether a connection leads to the trusted database.
    pub(super) fn covers(&self, link: &Link) -> bool {
        self.current().is_some_and(|trusted| trusted.instance.is_same(&link.instance))
    }

    pub(super) fn rivals(&self) -> Vec<String> {
        self.rivals.lock().clone()
    }

    pub(super) fn unreachable(&self) -> Vec<String> {
        self.unreachable.lock().clone()
    }
}

impl Engine {
    /// Connects to all hosts at once, so that a host that is dead or silent does not delay the others.
    pub(super) async fn open_primary(&self) -> Result<Link, Unreached> {
        let open = async |host| (host, Link::open(&self.address, host).await);
        let mut attempts: FuturesUnordered<_> = (0..self.address.count()).map(open).collect();
        let trusted = self.trust.current();
        let mut awaited = trusted.map(|trusted| trusted.host);
        let (mut candidates, mut failures, mut deadline) = (Vec::new(), Vec::new(), None);
        loop {
            let next = match deadline {
                Some(deadline) if awaited.is_none() || self.health.silence() > ALIVE_WITHIN => {
                    timeout_at(deadline, attempts.next()).await.ok().flatten()
                }
                _ => attempts.next().await,
            };
            let Some((host, attempt)) = next else { break };
            awaited = awaited.filter(|awaited| *awaited != host);
            match attempt {
                Ok(link) if self.trust.covers(&link) => return Ok(link),
                // The same server has other tables now.
                Ok(link)
                    if link.instance.accepts_writes
                        && trusted.is_some_and(|it| it.instance.run == link.instance.run) =>
                {
                    return self.choose(vec![link]).await;
                }
                Ok(link) if !link.instance.is_standby || self.is_read_only => {
                    deadline.get_or_insert_with(|| timer::now() + GRACE);
                    candidates.push(link);
                }
                Ok(_) => failures.push(Unreached::passing(format!(
                    "{} is a standby or in recovery, and was not promoted",
                    self.address.name(host)
                ))),
                Err(failure) => failures.push(failure),
            }
        }
        if candidates.is_empty() { Err(Unreached::all(&failures)) } else { self.choose(candidates).await }
    }

    /// Trusts the best of these databases that belongs to the part store.
    async fn choose(&self, mut candidates: Vec<Link>) -> Result<Link, Unreached> {
        let _deciding = self.trust.deciding.lock().await;
        if let Some(index) = candidates.iter().position(|link| self.trust.covers(link)) {
            return Ok(candidates.swap_remove(index));
        }
        candidates.sort_by_key(|link| {
            (Reverse((link.instance.run.timeline, link.instance.accepts_writes)), link.host)
        });
        let link = match self.binding.get() {
            Some(binding) => self.admit(binding, candidates).await?,
            None => candidates.swap_remove(0),
        };
        let former = self.trust.current.lock().replace(Trusted { instance: link.instance, host: link.host });
        if former.is_some_and(|former| former.instance.run != link.instance.run) {
            let (host, timeline) = (self.address.name(link.host), link.instance.run.timeline);
            tracing::info!(host, timeline, "the database has restarted, or another host has taken over");
            self.renew_pools();
        }
        Ok(link)
    }

    /// Ends the use of all connections. The next one must be admitted.
    pub(super) fn distrust(&self) {
        *self.trust.current.lock() = None;
        self.renew_pools();
    }

    /// Looks for other hosts that accept writes or are unreachable. Moves to a promoted one if the trusted database
    /// acknowledges no commits.
    pub(super) async fn survey(&self) {
        if self.address.count() < 2 {
            return;
        }
        let open = async |host| timeout(SURVEY_MAX, Link::open(&self.address, host)).await.ok()?.ok();
        let links = join_all((0..self.address.count()).map(open)).await;
        let Some(trusted) = self.trust.current() else { return };
        *self.trust.unreachable.lock() = (0..links.len())
            .filter(|&host| host != trusted.host && links[host].is_none())
            .map(|host| self.address.name(host))
            .collect();
        let is_rival =
            |link: &Link| link.instance.accepts_writes && link.instance.run != trusted.instance.run;
        let mut rivals: Vec<Link> = links.into_iter().flatten().filter(is_rival).collect();
        // The trusted host itself differs after a restart, which the next connection deals with.
        rivals.retain(|link| link.host != trusted.host);
        let names: Vec<String> = rivals.iter().map(|link| self.address.name(link.host)).collect();
        if std::mem::replace(&mut *self.trust.rivals.lock(), names.clone()) != names && !names.is_empty() {
            tracing::error!(
                hosts = names.join(", "),
                "a second primary accepts writes; no part is deleted meanwhile"
            );
        }
        rivals.retain(|link| link.instance.run.timeline > trusted.instance.run.timeline);
        if self.health.is_refusing()
            && !rivals.is_empty()
            && let Err(refusal) = self.choose(rivals).await
        {
            tracing::debug!(reason = refusal.reason, "the promoted host cannot take over");
        }
    }
}
