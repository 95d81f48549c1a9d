//! Readiness of a server for reads and writes, and the state of its shared engines.

use super::Error;
use super::Store;
use super::blobs::damaged::DamagedPart;
use super::servers::KnownServer;
use super::servers::differing_settings;
use super::servers::unusable_databases;
use crate::meta::DatabaseState;
use crate::meta::DatabaseSummary;
use crate::sys::metrics::EngineFigures;

/// Number of damaged parts that a status names.
const DAMAGED_SHOWN: usize = 10;

const TRIAL: &str = "this server is a read-only trial";
const UNVERIFIED: &str = "an engine was restored or has moved, and the scrub has not yet verified that the part store has all parts";
const COMMITS_WAIT: &str = "the database acknowledges no commits: it waits for a synchronous standby, is read-only, or is overloaded";

/// State of the database and the part store, as one server sees it.
#[derive(Debug, Clone, Default)]
pub struct EngineHealth {
    pub is_trial: bool,
    pub database: DatabaseState,
    /// The databases besides the first one, and the mistakes in their setup.
    pub further: Vec<DatabaseSummary>,
    pub setup_mistakes: Vec<String>,
    /// Reason why the part store does not answer.
    pub part_store_failure: Option<String>,
    /// Reason why the part store has refused the last write, although it answers.
    pub write_failure: Option<String>,
    /// Reason why a trial part was not written, read and deleted, if neither of those explains it.
    pub trial_failure: Option<String>,
    /// `true` until a scrub has read all parts after a restore or a move.
    pub is_unverified: bool,
    pub servers: Vec<KnownServer>,
    /// The failures of the jobs that other servers run for the deployment.
    pub failed_jobs: Vec<String>,
    /// The first parts that are missing or damaged.
    pub damaged: Vec<DamagedPart>,
}

/// The subject of a problem of a deployment in shared mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EnginePart<'a> {
    Deployment,
    /// The database with this name, which is empty for the first one.
    Database(&'a str),
    PartStore,
    Data,
}

/// Returns the promises that do not hold in a further database.
fn problems_of(DatabaseSummary { name, state, .. }: &DatabaseSummary) -> impl Iterator<Item = String> {
    let failure =
        state.failure.iter().map(|why| format!("its buckets are unavailable, and no part is deleted: {why}"));
    let waits = (state.failure.is_none() && state.commits_wait).then(|| COMMITS_WAIT.to_owned());
    failure.chain(waits).chain(dangers_of(state)).map(move |problem| format!("database {name}: {problem}"))
}

/// Returns the failed writes of a database, the doubts about it, its unreachable hosts, and its unsafe settings.
fn dangers_of(database: &DatabaseState) -> impl Iterator<Item = String> {
    let unsafe_setting = |setting| format!("the database has {setting}, so it can lose acknowledged writes");
    let doubts = database.doubts.iter().map(|doubt| format!("{doubt}; no part is deleted until then"));
    let unmarked = database.mark_failure.iter().filter(|_| database.serves_writes()).map(|why| {
        format!("the part store cannot record the state of the database, so an old copy of it would not be refused: {why}")
    });
    let unreachable = database.unreachable_hosts.iter().map(|host| {
        format!("the database host {host} is unreachable: bring it back, or remove it from the URL")
    });
    write_failure_of(database)
        .into_iter()
        .chain(unmarked)
        .chain(doubts)
        .chain(unreachable)
        .chain(database.unsafe_settings.iter().map(unsafe_setting))
}

fn write_failure_of(database: &DatabaseState) -> Option<String> {
    database
        .write_failure
        .as_ref()
        .map(|why| format!("the database has refused a write in the last minute: {why}"))
}

impl EngineHealth {
    /// Returns whether all databases can be read.
    pub fn is_readable(&self) -> bool {
        self.database.failure.is_none() && self.further.iter().all(|further| further.state.failure.is_none())
    }

    /// Returns the promises that do not hold now, one sentence each.
    pub fn problems(&self) -> Vec<String> {
        self.problems_by_part().into_iter().map(|(_, problem)| problem).collect()
    }

    /// Returns the same problems with their subjects.
    pub fn problems_by_part(&self) -> Vec<(EnginePart<'_>, String)> {
        let (database, first) = (&self.database, EnginePart::Database(""));
        let mut problems = Vec::new();
        let mut add = |part, found: Vec<String>| problems.extend(found.into_iter().map(|it| (part, it)));
        add(EnginePart::Deployment, Vec::from_iter(self.is_trial.then(|| TRIAL.to_owned())));
        let waits = || database.commits_wait.then(|| COMMITS_WAIT.to_owned());
        add(first, Vec::from_iter(database.failure.clone().or_else(waits)));
        let refused =
            self.write_failure.iter().map(|why| format!("the part store has refused the last write: {why}"));
        add(EnginePart::PartStore, self.part_store_failure.iter().cloned().chain(refused).collect());
        let failed = |why| format!("a trial part could not be written, read and deleted: {why}");
        add(EnginePart::PartStore, self.trial_failure.iter().map(failed).collect());
        add(first, dangers_of(database).collect());
        for further in &self.further {
            add(EnginePart::Database(&further.name), problems_of(further).collect());
        }
        add(EnginePart::Deployment, self.setup_mistakes.clone());
        add(EnginePart::Data, Vec::from_iter(self.is_unverified.then(|| UNVERIFIED.to_owned())));
        add(EnginePart::Deployment, differing_settings(&self.servers));
        add(EnginePart::Deployment, self.failed_jobs.clone());
        add(
            EnginePart::Deployment,
            unusable_databases(&self.servers).filter(|_| self.is_readable()).collect(),
        );
        add(EnginePart::Data, self.damaged.iter().map(ToString::to_string).collect());
        problems
    }
}

/// Returns the reason of an error without its kind.
fn reason(error: Error) -> String {
    match error {
        Error::Unavailable { reason } => reason,
        other => other.to_string(),
    }
}

/// The readiness of a store.
#[derive(Clone, Copy)]
pub struct StoreHealth<'a> {
    pub(crate) store: &'a Store,
}

impl Store {
    /// Makes the store refuse all changes.
    #[doc(hidden)]
    #[must_use]
    pub const fn with_trial(mut self, is_trial: bool) -> Self {
        self.rules.is_trial = is_trial;
        self
    }

    /// Returns the checks of readiness.
    #[doc(hidden)]
    pub const fn health(&self) -> StoreHealth<'_> {
        StoreHealth { store: self }
    }

    /// Checks whether writes can be acknowledged now. It uses the results of recent requests and reads no
    /// disk.
    ///
    /// # Errors
    /// Metadata accepts no commits, or fewer volumes than the write quorum respond.
    pub fn check_ready(&self) -> Result<(), Error> {
        self.health().check_readable()?;
        match self.engines().shared_engines() {
            _ if self.health().is_trial() => Err(Error::unavailable(TRIAL)),
            Some(_) if self.metadata.has_stopped() => Err(Error::unavailable(COMMITS_WAIT)),
            _ => self.health().check_majority().and_then(|()| self.parts.check_ready()),
        }
    }
}

impl StoreHealth<'_> {
    /// Checks that a majority of the metadata replicas accepts commits. Shared engines have no such replicas.
    pub fn check_majority(self) -> Result<(), Error> {
        match !self.store.is_shared() && self.store.metadata.has_stopped() {
            true => {
                Err(Error::unavailable("metadata accepts no commits: too few of its replicas can be written"))
            }
            false => Ok(()),
        }
    }

    /// Checks whether clients can write now. A standby cannot, although its engines accept writes.
    pub fn check_writable(self) -> Result<(), Error> {
        if let Some(why) = self.store.engines().shared_engines().and_then(|(database, parts)| {
            write_failure_of(&database.state()).or_else(|| parts.write_refusal())
        }) {
            return Err(Error::unavailable(why));
        }
        self.store.check_ready().and_then(|()| self.store.site.role.check_last_known())
    }

    /// Returns which writes a server with volumes refuses now, why, and what its operator can do.
    pub fn write_refusal(self) -> Option<String> {
        let has_room = |()| if self.store.parts.has_room_for_rows() { Ok(()) } else { Err(Error::NoSpace) };
        Some(match self.store.check_ready().and_then(has_room).err()? {
            _ if self.is_trial() => format!("all writes fail: {TRIAL}"),
            Error::NoSpace => "uploads fail: the disks are full; delete objects, or add a volume".to_owned(),
            error => format!(
                "all writes fail: {}; bring the failed volumes back, or see docs/guides/recovery.md",
                reason(error)
            ),
        })
    }

    /// Returns whether the server is a read-only trial.
    pub fn is_trial(self) -> bool {
        self.store.rules.is_trial
            || self.store.engines().shared_engines().is_some_and(|(database, _)| database.is_read_only())
    }

    /// Checks whether the metadata can be read, which is enough for listings and small objects.
    pub fn check_readable(self) -> Result<(), Error> {
        match (self.store.engines().shared_engines(), self.store.metadata.local()) {
            (Some((database, _)), _) if !database.is_reachable() => {
                Err(Error::unavailable(database.state().failure.unwrap_or_default()))
            }
            (_, Some(local)) => Ok(local.store().check_readable()?),
            _ => Ok(()),
        }
    }

    /// Returns whether so few volumes have failed that every blob can still be read. Shared engines have no volumes.
    pub fn has_read_quorum(self) -> bool {
        self.store.local_volumes.members().has_read_quorum()
    }

    /// Checks whether a load balancer should send requests here. Commits to a shared database wait on all servers at once, so a
    /// server stays in service for its reads.
    pub fn check_serving(self) -> Result<(), Error> {
        match self.store.is_shared() || self.is_trial() {
            true => self.check_readable().and_then(|()| self.store.parts.check_ready()),
            false => self.store.check_ready(),
        }
    }

    /// Asks both engines whether they answer, and returns their state. `None` on volumes.
    pub async fn engine_health(self) -> Option<EngineHealth> {
        let ((database, parts), databases) =
            (self.store.engines().shared_engines()?, self.store.engines().databases()?);
        let is_trial = database.is_read_only();
        let rows = async {
            database.refresh_mark().await?;
            database.probe_first_commit().await?;
            // The rows of a trial describe the servers of the original.
            let servers = if is_trial { Vec::new() } else { self.store.engines().servers().await? };
            let (mut further, mistakes) = databases.probe().await?;
            further.remove(0);
            let damaged = match further.iter().all(|further| further.state.failure.is_none()) {
                true => self.store.maintenance().damaged_parts(DAMAGED_SHOWN).await?,
                false => Vec::new(),
            };
            Ok::<_, Error>((servers, damaged, further, mistakes))
        };
        let (probed, rows) = tokio::join!(parts.probe(), rows);
        let mut state = database.state();
        state.doubts.extend(databases.unfinished_move());
        let (servers, damaged, further, setup_mistakes) = rows.unwrap_or_else(|error| {
            state.failure.get_or_insert_with(|| format!("the database does not answer: {error}"));
            Default::default()
        });
        let (part_store_failure, write_failure) = (probed.err().map(reason), parts.write_failure());
        let scrubbed = self.store.inspection.last_scrub.read().map(|scrub| scrub.began);
        let is_unverified = state.failure.is_none()
            && state.verify_from.is_some_and(|from| scrubbed.is_none_or(|began| began < from));
        Some(EngineHealth {
            failed_jobs: self.store.engines().failed_jobs_of_others(&servers),
            trial_failure: parts
                .trial_failure()
                .filter(|_| part_store_failure.is_none() && write_failure.is_none()),
            is_unverified,
            is_trial,
            database: state,
            further,
            setup_mistakes,
            part_store_failure,
            write_failure,
            servers,
            damaged,
        })
    }

    /// Updates the metrics of the shared engines from the results of recent requests.
    pub fn update_engine_metrics(self, servers: &[KnownServer]) {
        let (Some((_, parts)), Some(databases)) =
            (self.store.engines().shared_engines(), self.store.engines().databases())
        else {
            return;
        };
        let (summaries, part_store_answers) = (databases.summaries(), parts.check().is_ok());
        let states = || summaries.iter().map(|summary| &summary.state);
        let all_answer = states().all(|state| state.failure.is_none());
        self.store.metrics.engines(&EngineFigures {
            database: [all_answer, states().all(DatabaseState::serves_writes)],
            part_store: [part_store_answers, part_store_answers && parts.write_failure().is_none()],
            doubts: states().flat_map(|state| &state.doubts).count(),
            is_moving: databases.unfinished_move().is_some(),
            unsafe_settings: states().flat_map(|state| &state.unsafe_settings).count(),
            differing_settings: differing_settings(servers).len(),
            servers: servers.iter().filter(|server| server.is_running).count(),
        });
    }

    /// Returns the primary of the shared database as `host:port/database`.
    pub fn primary_name(self) -> Option<String> {
        Some(self.store.engines().shared_engines()?.0.state().primary?.0)
    }

    /// Returns the settings of the shared database with which it can lose acknowledged writes.
    pub fn unsafe_database_settings(self) -> Vec<String> {
        self.store
            .engines()
            .shared_engines()
            .map(|(database, _)| database.state().unsafe_settings)
            .unwrap_or_default()
    }

    /// Proves that the part store can write, return and delete a part. The status shows a failure.
    #[doc(hidden)]
    pub async fn try_part_store(self) -> Result<(), Error> {
        let Some((_, parts)) = self.store.engines().shared_engines() else { return Ok(()) };
        parts.try_write(self.store.new_blob_id()).await
    }

    /// Repeats that trial after the part store has refused a request. A load balancer sends no write that could end the refusal.
    #[doc(hidden)]
    pub async fn retry_part_store(self) {
        if self.store.engines().shared_engines().is_some_and(|(_, parts)| parts.claim_trial()) {
            // The result is in the status.
            let _ = self.try_part_store().await;
        }
    }

    /// Returns problems of the shared engines that keep no server from working.
    pub async fn engine_warnings(self) -> Result<Vec<&'static str>, Error> {
        let Some((database, parts)) = self.store.engines().shared_engines() else { return Ok(Vec::new()) };
        let warnings = [
            (
                database.fails_over_unsafely().await?,
                "the database has several hosts, but no synchronous standby, so a failover loses acknowledged writes; set \
                 synchronous_standby_names, or synchronous_mode in Patroni",
            ),
            (
                parts.keeps_versions().await?,
                "the bucket of the part store has versioning, so deleted parts stay and cost money; suspend its versioning",
            ),
            (
                parts.list().next().await.is_err(),
                "the part store cannot be listed, so orphans are not found; allow its key s3:ListBucket",
            ),
            (
                database.outgoing().await?.is_some(),
                "a migration to volumes has not finished, and its change log grows with every write; unless it is running, repeat it, \
                 or run `holdall migrate --cancel`",
            ),
        ];
        Ok(warnings.into_iter().filter(|(applies, _)| *applies).map(|(_, warning)| warning).collect())
    }
}
