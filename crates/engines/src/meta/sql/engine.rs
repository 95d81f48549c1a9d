//! Connections to the database. Reads are pipelined over a few shared ones. A transaction or a listing has one of
//! its own, from a pool.

use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tokio_postgres::Row;
use tokio_postgres::error::SqlState;

use super::address::Address;
use super::binding::EngineBinding;
use super::freshness::Freshness;
use super::health::Health;
use super::link::Link;
use super::link::Step;
use super::link::Unreached;
use super::prefetched::Prefetched;
use super::primary::Trust;
use super::primary::Trusted;
use super::statements::Param;
use super::statements::Statement;
use super::usage::Slots;
use crate::meta::Error;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout_at;

/// Number of connections for reads.
const SHARED: usize = 4;

/// Number of connections for transactions.
const COMMITS: usize = 16;

/// Number of connections for listings and scans.
const SCANS: usize = 4;

/// Time limit for a new connection, while the database restarts or another host takes over.
const CONNECT_MAX: Duration = Duration::from_secs(5);

/// Time limit for a read, a new connection included.
pub(super) const READ_MAX: Duration = Duration::from_secs(10);

/// Pause between two attempts to connect.
const PAUSE: Duration = Duration::from_millis(100);

/// Interval between two checks of the database, if no request reaches it.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the generations and the time in the columns of an answer, from `column` on.
fn freshness_in(rows: &[Row], column: usize) -> Result<([i64; 2], u64), Error> {
    let row = rows.first().ok_or_else(|| Error::corrupt("holdall.generation", "the row is missing"))?;
    let number = |index| row.try_get::<_, i64>(column + index).map_err(|error| failure("read", &error));
    Ok(([number(0)?, number(1)?], number(2)? as u64))
}

/// All connections, and what this server knows of the database.
pub(super) struct Engine {
    pub(super) address: Address,
    /// `true` if the engine changes nothing. It then also uses a standby.
    pub(super) is_read_only: bool,
    /// `true` if the settings name further databases. Otherwise one of several databases is refused.
    pub(super) knows_others: bool,
    /// Name of a further database.
    pub(super) name: Option<String>,
    pub(super) trust: Trust,
    /// It is set when the server has checked its part store.
    pub(super) binding: OnceLock<EngineBinding>,
    /// `true` after a commit that the next mark must cover.
    pub(super) has_changes: AtomicBool,
    /// Settings of the database with which a crash loses acknowledged writes.
    pub(super) unsafe_settings: Mutex<Vec<String>>,
    shared: [AsyncMutex<Option<Arc<Link>>>; SHARED],
    next: AtomicUsize,
    commits: Pool,
    scans: Pool,
    refreshed: AsyncMutex<Refreshed>,
    /// Number of refreshes that have begun.
    refreshes: AtomicUsize,
    pub(super) metrics: OnceLock<Arc<Metrics>>,
    pub(super) freshness: Freshness,
    pub(super) health: Health,
    pub(super) slots: Slots,
    pub(super) prefetched: Prefetched,
}

/// A commit that shows whether commits are acknowledged, and the database that it was sent to.
type WriteProbe = (Option<Trusted>, JoinHandle<Result<(), Error>>);

/// The last refresh that has ended.
#[derive(Default)]
struct Refreshed {
    number: usize,
    error: Option<Error>,
}

/// Connections that one task at a time uses.
struct Pool {
    size: usize,
    free: Mutex<Vec<Link>>,
    /// There is a permit for each connection in use, and for each session that has not ended without one.
    permits: Mutex<Arc<Semaphore>>,
}

/// A connection from a pool. Unless it is given back, it is closed.
pub(super) struct Lease<'a> {
    pool: &'a Pool,
    link: Option<Link>,
    permit: Option<OwnedSemaphorePermit>,
}

impl Pool {
    fn new(size: usize) -> Self {
        Self { size, free: Mutex::default(), permits: Mutex::new(Arc::new(Semaphore::new(size))) }
    }

    async fn permit(&self) -> OwnedSemaphorePermit {
        loop {
            let permits = Arc::clone(&self.permits.lock());
            if let Ok(permit) = permits.acquire_owned().await {
                return permit;
            }
        }
    }

    /// Forgets all connections. Those to a host that hangs may never end.
    fn renew(&self) {
        let permits = Arc::new(Semaphore::new(self.size));
        // Those who wait for a permit then take a new one.
        std::mem::replace(&mut *self.permits.lock(), permits).close();
        self.free.lock().clear();
    }
}

impl Lease<'_> {
    /// Makes the connection available for others. It must not be in a transaction.
    pub(super) fn give_back(mut self) {
        if let Some(link) = self.link.take_if(|link| link.is_usable()) {
            self.pool.free.lock().push(link);
        }
    }
}

impl Drop for Lease<'_> {
    /// The session of a connection that is not given back may still wait, for example for a standby.
    fn drop(&mut self) {
        if let (Some(link), Some(permit)) = (&self.link, self.permit.take()) {
            link.occupy(permit);
        }
    }
}

impl std::ops::Deref for Lease<'_> {
    type Target = Link;

    #[expect(
        clippy::expect_used,
        reason = "only `give_back` takes the connection, and it consumes the lease"
    )]
    fn deref(&self) -> &Link {
        self.link.as_ref().expect("a connection")
    }
}

impl Engine {
    pub(super) fn new(address: Address, is_read_only: bool) -> Self {
        Self {
            address,
            is_read_only,
            knows_others: false,
            name: None,
            trust: Trust::default(),
            binding: OnceLock::new(),
            has_changes: AtomicBool::new(false),
            unsafe_settings: Mutex::default(),
            shared: Default::default(),
            next: AtomicUsize::new(0),
            commits: Pool::new(COMMITS),
            scans: Pool::new(SCANS),
            refreshed: AsyncMutex::default(),
            refreshes: AtomicUsize::new(0),
            metrics: OnceLock::new(),
            freshness: Freshness::default(),
            prefetched: Prefetched::default(),
            health: Health::new(),
            slots: Slots::new(),
        }
    }

    /// Creates or checks the tables, and starts to watch the database.
    pub(super) async fn open(self: Arc<Self>) -> Result<(), Error> {
        super::schema::open(&self).await?;
        tokio::spawn(self.watch());
        Ok(())
    }

    /// Opens a connection. Tries again for some time, unless the database has been away for longer.
    pub(super) async fn connect(&self) -> Result<Link, Error> {
        let deadline = timer::now() + CONNECT_MAX;
        loop {
            let unreached =
                |failure: &Unreached| Error::database("connect", "to the database", &failure.reason);
            let error = match timeout_at(deadline, self.open_primary()).await {
                Ok(Ok(link)) => return Ok(link),
                Ok(Err(failure)) if failure.is_refusal => {
                    self.health.refused(&failure.reason);
                    return Err(Error::refused(failure.reason));
                }
                Ok(Err(failure)) if failure.is_final => return Err(unreached(&failure)),
                Ok(Err(failure)) => unreached(&failure),
                Err(_) => Error::database("connect", "to the database", "no answer"),
            };
            self.health.failed(&error.to_string());
            if self.health.is_away() || timer::now() + PAUSE >= deadline {
                return Err(error);
            }
            sleep(PAUSE).await;
        }
    }

    /// Forgets the connections of the pools.
    pub(super) fn renew_pools(&self) {
        self.commits.renew();
        self.scans.renew();
    }

    /// Records a change that the next mark must cover.
    pub(super) fn note_change(&self) {
        self.has_changes.store(true, Ordering::Release);
    }

    fn may_use(&self, link: &Link) -> bool {
        link.is_usable() && self.trust.covers(link)
    }

    /// Returns a connection for a transaction that changes data.
    pub(super) async fn committing(&self) -> Result<Lease<'_>, Error> {
        self.lease(&self.commits, timer::now() + READ_MAX).await
    }

    /// Returns a connection for a listing or a scan.
    pub(super) async fn scanning(&self, deadline: Instant) -> Result<Lease<'_>, Error> {
        self.lease(&self.scans, deadline).await
    }

    async fn lease<'a>(&'a self, pool: &'a Pool, deadline: Instant) -> Result<Lease<'a>, Error> {
        let lease = async {
            self.check_presence()?;
            let permit = Some(pool.permit().await);
            let free = std::iter::from_fn(|| pool.free.lock().pop()).find(|link| self.may_use(link));
            let link = match free {
                Some(link) => link,
                None => self.connect().await?,
            };
            Ok(Lease { pool, link: Some(link), permit })
        };
        let busy = |_| Err(Error::database("connect", "to the database", "all connections are busy"));
        timeout_at(deadline, lease).await.unwrap_or_else(busy)
    }

    /// Fails while the database is known to be away. `watch` notices when it is back.
    fn check_presence(&self) -> Result<(), Error> {
        match self.health.is_away() {
            true => Err(self.health.refusal().map_or_else(
                || Error::database("connect", "to the database", "it does not answer"),
                Error::refused,
            )),
            false => Ok(()),
        }
    }

    /// Returns a connection that other reads use at the same time.
    async fn shared(&self) -> Result<Arc<Link>, Error> {
        let index = self.next.fetch_add(1, Ordering::Relaxed) % SHARED;
        let mut shared = self.shared[index].lock().await;
        self.check_presence()?;
        if let Some(link) = shared.as_ref().filter(|link| self.may_use(link)) {
            return Ok(Arc::clone(link));
        }
        let link = Arc::new(self.connect().await?);
        *shared = Some(Arc::clone(&link));
        Ok(link)
    }

    /// Reads rows. If the connection is lost, reads them with another one.
    pub(super) async fn read(&self, step: &Step) -> Result<Vec<Row>, Error> {
        let deadline = timer::now() + READ_MAX;
        let silent = || {
            self.health.failed("no answer to a read");
            Error::database("read", "the database", "no answer")
        };
        loop {
            let link = timeout_at(deadline, self.shared()).await.unwrap_or_else(|_| Err(silent()))?;
            match timeout_at(deadline, link.rows(step)).await {
                Ok(Ok(rows)) => {
                    self.health.answered();
                    return Ok(rows);
                }
                Ok(Err(error)) if is_lost(&error) && timer::now() < deadline => link.retire(),
                Ok(Err(error)) => return Err(failure("read", &error)),
                Err(_) => {
                    link.retire();
                    return Err(silent());
                }
            }
        }
    }

    /// Reads rows in the order of their keys. A long result does not delay other reads.
    pub(super) async fn scan(&self, step: &Step) -> Result<Vec<Row>, Error> {
        let deadline = timer::now() + READ_MAX;
        loop {
            let link = self.scanning(deadline).await?;
            match timeout_at(deadline, link.rows(step)).await {
                Ok(Ok(rows)) => {
                    self.health.answered();
                    link.give_back();
                    return Ok(rows);
                }
                Ok(Err(error))
                    if is_lost(&error) && step.statement.can_be_repeated() && timer::now() < deadline => {}
                Ok(Err(error)) => return Err(failure("scan", &error)),
                Err(_) => return Err(Error::database("scan", "the database", "no answer")),
            }
        }
    }

    /// Reads the generations and the time with a statement that begins after this call. Calls that wait at the
    /// same time share a statement.
    pub(super) async fn refresh(&self) -> Result<(), Error> {
        self.refresh_after(false).await
    }

    /// Refreshes. With `has_changed`, the caller has seen other generations already.
    async fn refresh_after(&self, has_changed: bool) -> Result<(), Error> {
        let begun = self.refreshes.load(Ordering::Acquire);
        let mut refreshed = self.refreshed.lock().await;
        if refreshed.number <= begun {
            let number = self.refreshes.fetch_add(1, Ordering::AcqRel) + 1;
            *refreshed = Refreshed { number, error: self.read_freshness(has_changed).await.err() };
        }
        refreshed.error.clone().map_or(Ok(()), Err)
    }

    /// Reads the generations, and which rows have changed if they differ. Only one task at a time does this.
    async fn read_freshness(&self, has_changed: bool) -> Result<(), Error> {
        if !has_changed || self.is_read_only {
            let (generations, now) =
                freshness_in(&self.read(&Step::new(Statement::Generations, [])).await?, 0)?;
            if self.is_read_only {
                // The database of an earlier release has no table `invalidation`.
                self.freshness.note(generations, now, &[]);
            }
            if self.freshness.note_unchanged(generations, now) {
                return Ok(());
            }
        }
        let rows = self.read(&Step::new(Statement::Outdated, [Param::Number(self.freshness.sum())])).await?;
        let (generations, now) = freshness_in(&rows, 0)?;
        let entries: Vec<Vec<u8>> = rows[0].try_get(3).map_err(|error| failure("read", &error))?;
        self.freshness.note(generations, now, &entries);
        Ok(())
    }

    /// Makes the caches at least as new as an answer, which has the generations and the time after its first column.
    pub(super) async fn record_freshness(&self, rows: &[Row]) -> Result<(), Error> {
        let (generations, now) = freshness_in(rows, 1)?;
        if self.freshness.note_unchanged(generations, now) {
            Ok(())
        } else {
            Box::pin(self.refresh_after(true)).await
        }
    }

    /// Reads with a new connection, while requests fail at once.
    async fn look(&self) -> Result<(), Error> {
        let (link, read) = (self.connect().await?, Step::new(Statement::Generations, []));
        if let Ok(Ok(_)) = timeout_at(timer::now() + READ_MAX, link.rows(&read)).await {
            self.health.admitted();
        }
        Ok(())
    }

    /// Checks the database while no request reaches it, so that the health is known.
    async fn watch(self: Arc<Self>) {
        let mut probe: Option<WriteProbe> = None;
        loop {
            sleep(CHECK_INTERVAL).await;
            if self.health.is_away() {
                let _ = self.look().await;
            }
            let is_silent = self.health.silence() > CHECK_INTERVAL;
            if is_silent && let Err(error) = self.refresh().await {
                self.health.failed(&error.to_string());
            } else if self.health.is_uncertain() {
                // While the health is bad, no client may send a commit that would show that it is good again. One
                // probe is enough while it waits, unless it waits for a host that was replaced.
                let host = self.trust.current();
                if probe.as_ref().is_none_or(|(old, running)| *old != host || running.is_finished()) {
                    let engine = Arc::clone(&self);
                    probe = Some((host, tokio::spawn(async move { engine.attempt_write().await })));
                }
            }
        }
    }
}

/// Returns whether the connection cannot be used any more, so that a read needs another one.
pub(super) fn is_lost(error: &tokio_postgres::Error) -> bool {
    let Some(code) = error.code() else { return true };
    [
        SqlState::ADMIN_SHUTDOWN,
        SqlState::CRASH_SHUTDOWN,
        SqlState::CANNOT_CONNECT_NOW,
        SqlState::IDLE_SESSION_TIMEOUT,
        SqlState::READ_ONLY_SQL_TRANSACTION,
        // Another server or pgbouncer has changed what was prepared.
        SqlState::INVALID_SQL_STATEMENT_NAME,
        SqlState::FEATURE_NOT_SUPPORTED,
    ]
    .contains(code)
}

/// Converts an error of the database, with its cause.
pub(super) fn failure(operation: &'static str, error: &tokio_postgres::Error) -> Error {
    let what = match operation {
        "open" | "read" | "scan" | "configure" => "the database",
        "commit" => "to the database",
        _ => "in the database",
    };
    Error::database(operation, what, &super::describe(error))
}
