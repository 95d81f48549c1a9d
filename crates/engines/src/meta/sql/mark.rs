//! The mark that binds a database and a part store to each other, and the decision whether they do. Pure.
//!
//! The row `deployment` of the database and the object `deployment` of the part store have the same bytes: the id of the
//! deployment, then a JSON document. After changes, a server writes the next mark to the database first and to the part store
//! second. So the database always contains the mark of the part store, unless it is a copy or has gone back in time.

use serde::Deserialize;
use serde::Serialize;

use super::instance::DatabaseId;
use super::instance::DatabaseInstance;
use super::instance::PrimaryRun;

/// Length of the id of a deployment. Releases before format 5 stored nothing else.
const ID_BYTES: usize = 16;

/// Newest format of the document.
const FORMAT: u32 = 1;

/// Length of the lists in a mark. The oldest entries are dropped.
const RUNS_MAX: usize = 32;
const NAMES_MAX: usize = 64;

/// State of a deployment at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(super) struct Mark {
    #[serde(skip)]
    pub(super) deployment: Vec<u8>,
    format: u32,
    pub(super) database: DatabaseId,
    /// Number of this mark. It is 0 until the first server binds the engines.
    pub(super) sequence: u64,
    /// Highest number that a server has read from the part store.
    published: u64,
    /// The runs of the primary that have written marks, from the oldest to the newest.
    runs: Vec<MarkedRun>,
    /// Hosts in the URLs of the servers, as `host:port/database`.
    hosts: Vec<String>,
    /// URLs under which servers use the part store.
    stores: Vec<String>,
    /// No part is deleted before this time, in microseconds since 1970 by the clock of the database.
    pub(super) delete_from: u64,
    /// No orphan is deleted before this time.
    pub(super) sweep_from: u64,
    /// Parts may be missing until a scrub has ended that began after this time.
    pub(super) verify_from: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct MarkedRun {
    #[serde(flatten)]
    run: PrimaryRun,
    /// Number of the last mark of this run.
    last: u64,
}

/// Reason why a database and a part store must not be used together.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Mismatch {
    #[error("the database and the part store belong to different deployments; check both URLs")]
    OtherDeployment,
    #[error(
        "the database has no tables of Holdall: its data has moved to volumes, or it is another database"
    )]
    NoTables,
    #[error("the object `deployment` is missing in the part store, or is damaged")]
    NoMark,
    #[error("a later release has written the object `deployment` in the part store; upgrade this server")]
    NewerFormat,
    #[error("this database ({found}) is a copy: the part store belongs to another one ({bound})")]
    Copy { found: DatabaseId, bound: DatabaseId },
    #[error(
        "this database is on timeline {found}, but the part store was used with timeline {bound}: it is a former primary, \
         which must be stopped or become a standby. Start the newer primary, because only it has the later writes"
    )]
    OlderTimeline { found: i64, bound: i64 },
    #[error(
        "this database lacks changes that the deployment has acknowledged: it was restored to an earlier time, has lost \
         commits in a failover, or is a second primary. If another database has these changes, use that one"
    )]
    LacksChanges,
    #[error(
        "the deployment has never used a database at this address, so it may be a copy of one that still runs"
    )]
    UnknownHost,
    #[error(
        "the part store is older than the database: it was restored from a backup, or is an outdated copy. If the original exists, stop all servers and copy it again, with its object `deployment`"
    )]
    OlderStore,
    #[error("the running servers use another part store than this one, which is a copy")]
    SecondStore,
}

impl Mismatch {
    /// Returns the reason together with the ways to go on.
    pub(super) fn with_advice(&self) -> String {
        match self {
            Self::OtherDeployment | Self::NoTables | Self::NewerFormat => self.to_string(),
            _ => format!(
                "{self}. Nothing was changed. If this is a mistake, correct storage.engines. To look at \
                 this data read-only, run `holdall serve --trial`. To use it permanently, stop all servers \
                 and run `holdall engines adopt`"
            ),
        }
    }
}

/// Returns the id of the deployment in the bytes of a mark.
pub fn deployment_of(mark: &[u8]) -> &[u8] {
    mark.get(..ID_BYTES).unwrap_or(mark)
}

/// Returns the time of the last adoption in the bytes of a mark, or 0.
pub fn adoption_of(mark: &[u8]) -> u64 {
    Mark::decode(mark).map_or(0, |mark| mark.verify_from)
}

impl Mark {
    pub(super) fn decode(bytes: &[u8]) -> Result<Self, Mismatch> {
        #[derive(Deserialize)]
        struct Versioned {
            format: u32,
        }
        let (id, document) = bytes.split_at_checked(ID_BYTES).ok_or(Mismatch::NoMark)?;
        if document.is_empty() {
            return Ok(Self::unbound(id));
        }
        if serde_json::from_slice(document).is_ok_and(|Versioned { format }| format > FORMAT) {
            return Err(Mismatch::NewerFormat);
        }
        let mark: Self = serde_json::from_slice(document).map_err(|_| Mismatch::NoMark)?;
        Ok(Self { deployment: id.to_vec(), ..mark })
    }

    /// Returns the mark of a deployment whose engines are not bound yet.
    pub(super) fn unbound(deployment: &[u8]) -> Self {
        Self { deployment: deployment.to_vec(), ..Self::default() }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        // Numbers and strings always have a JSON form.
        [self.deployment.clone(), serde_json::to_vec(self).unwrap_or_default()].concat()
    }

    /// Returns the run of the primary that has written this mark.
    pub(super) fn run(&self) -> Option<PrimaryRun> {
        self.runs.last().map(|last| last.run)
    }

    /// Checks that a database, whose own mark is `self`, belongs to the part store that has the mark `stored`. `host` is the
    /// address of the database.
    pub(super) fn judge(
        &self,
        stored: &Self,
        instance: &DatabaseInstance,
        host: &str,
    ) -> Result<(), Mismatch> {
        if self.deployment != stored.deployment {
            return Err(Mismatch::OtherDeployment);
        }
        if let Some(other) =
            [stored, self].iter().find(|it| it.sequence > 0 && !it.database.matches(instance.id))
        {
            return Err(Mismatch::Copy { found: instance.id, bound: other.database });
        }
        let (found, bound) = (instance.run.timeline, stored.run().map_or(0, |run| run.timeline));
        if found != 0 && found < bound {
            return Err(Mismatch::OlderTimeline { found, bound });
        }
        if !self.contains(stored) {
            return Err(Mismatch::LacksChanges);
        }
        // A copy of the files of a quiet database differs from the original only in its address.
        let is_other_run = self.run().is_some_and(|run| run != instance.run);
        match is_other_run && !self.hosts.iter().any(|known| known == host) {
            true => Err(Mismatch::UnknownHost),
            false => Ok(()),
        }
    }

    /// Returns whether `earlier` is this mark or one before it in the same history.
    fn contains(&self, earlier: &Self) -> bool {
        let Some(run) = earlier.run() else { return true };
        self.runs.iter().any(|own| own.run == run && own.last >= earlier.sequence)
    }

    /// Returns whether the part store lacks a mark that it is known to have had.
    pub(super) const fn has_lost(&self, stored: &Self) -> bool {
        stored.sequence < self.published
    }

    /// Returns whether a server has used the part store under this URL.
    pub(super) fn knows_store(&self, store: &str) -> bool {
        self.stores.iter().any(|known| known == store)
    }

    /// Returns whether the deployment has moved on to another part store than the one with this URL and the mark `stored`.
    pub(super) fn has_left(&self, stored: &Self, store: &str) -> bool {
        self.sequence > stored.sequence && !self.knows_store(store)
    }

    /// Forgets the URLs of the part store. A new URL that no running server has confirmed may be that of a copy, which then
    /// replaces the original and may be incomplete.
    pub(super) fn move_store(&mut self, now: u64) {
        self.stores.clear();
        self.verify_from = now;
    }

    /// Returns whether the next mark would differ only in its number.
    pub(super) fn describes(&self, instance: &DatabaseInstance, hosts: &[String], store: &str) -> bool {
        let knows_hosts = hosts.iter().all(|host| self.hosts.contains(host));
        self.run() == Some(instance.run) && knows_hosts && self.knows_store(store)
    }

    /// Returns the mark after this one. `stored` is the mark of the part store.
    pub(super) fn next(
        &self,
        stored: &Self,
        instance: &DatabaseInstance,
        hosts: &[String],
        store: &str,
    ) -> Self {
        let sequence = self.sequence.max(stored.sequence) + 1;
        let published = self.published.max(stored.sequence);
        let mut next = Self { format: FORMAT, database: instance.id, sequence, published, ..self.clone() };
        next.runs.retain(|own| own.run != instance.run);
        push_bounded(&mut next.runs, MarkedRun { run: instance.run, last: sequence }, RUNS_MAX);
        hosts.iter().for_each(|host| push_bounded(&mut next.hosts, host.clone(), NAMES_MAX));
        push_bounded(&mut next.stores, store.to_owned(), NAMES_MAX);
        next
    }

    /// Returns this mark without its history, so that the next one matches no other database.
    pub(super) fn without_history(&self) -> Self {
        Self { sequence: self.sequence, ..Self::unbound(&self.deployment) }
    }
}

/// Moves or adds an entry to the end of a list.
fn push_bounded<T: PartialEq>(list: &mut Vec<T>, entry: T, length_max: usize) {
    list.retain(|other| *other != entry);
    list.push(entry);
    list.drain(..list.len().saturating_sub(length_max));
}

#[cfg(test)]
#[path = "mark_tests.rs"]
mod tests;
