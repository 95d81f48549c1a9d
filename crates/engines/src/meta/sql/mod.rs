//! Metadata in a shared PostgreSQL database. It has the rows of RocksDB, and the same meaning
//! of transactions.
//!
//! - A revision is the start of the transaction in microseconds, by the clock of the database.
//! - The engine has a runtime of its own. A commit runs to its end even if its caller does not wait.
//! - A server caches buckets and identities under a generation. Every read also returns the generations, so data
//!   in a cache is as fresh as the read.
//!
//! `changes` and `usage` turn a transaction into `statements`, and `commit` sends them. `primary` chooses the host, and
//! `binding` makes sure that its database belongs to the part store. `databases` joins several such engines.

mod address;
mod binding;
mod bound;
mod capture;
mod changes;
mod commit;
mod copying;
pub(super) mod databases;
mod engine;
mod freshness;
mod health;
mod instance;
mod link;
mod listing;
mod mark;
mod prefetched;
mod primary;
mod schema;
mod snapshot;
mod statements;
mod usage;

use std::collections::HashMap;
use std::future::Future;
use std::sync::Arc;

use bytes::Bytes;
use tokio::runtime::Runtime;
use tokio_postgres::Row;

use crate::base::BlobId;
use crate::base::BucketId;
use crate::sys::metrics::Metrics;

use super::CommitError;
use super::Error;
use super::ListPage;
use super::ListQuery;
use super::ListVersionsQuery;
use super::RowKey;
use super::RowPage;
use super::Stored;
use super::Transaction;
use super::UploadPage;
use super::UploadQuery;
use super::VersionPage;
use super::codec;
use super::inline;
use super::keys;
use super::list;
use super::records::Record;
use super::records::Usage;
use super::uploads;
use super::versions;

use address::Address;
use changes::BranchOptions;
use engine::Engine;
use engine::failure;
use link::Step;
use listing::Session;
use statements::Param;
use statements::Statement;

pub use binding::MarkStore;
pub use bound::DatabaseState;
pub use bound::Garbage;
pub use mark::adoption_of;
pub use mark::deployment_of;

/// The metadata of a deployment in shared mode.
#[derive(Clone)]
pub struct SqlMetadataStore {
    engine: Arc<Engine>,
    runtime: Arc<OwnRuntime>,
}

/// Runtime that can be dropped by asynchronous code.
struct OwnRuntime(Option<Runtime>);

impl Drop for OwnRuntime {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

impl SqlMetadataStore {
    /// Connects to the database, and creates the tables if there are none. Blocks the thread.
    ///
    /// # Errors
    /// The URL is wrong, the database does not answer, or a later release has created the tables.
    pub fn connect(url: &str) -> Result<Self, Error> {
        Self::open(Engine::new(Address::parse(url)?, false))
    }

    /// Connects like [`Self::connect`], also to a standby, and changes nothing in the database. Every commit fails.
    #[cfg(any(test, feature = "testing"))]
    #[doc(hidden)]
    pub fn connect_read_only(url: &str) -> Result<Self, Error> {
        Self::open(Engine::new(Address::parse(url)?, true))
    }

    fn open(engine: Engine) -> Result<Self, Error> {
        let (store, (answer, opened)) = (Self::start(engine)?, std::sync::mpsc::channel());
        let engine = Arc::clone(&store.engine);
        store.spawn(async move { drop(answer.send(engine.open().await)) });
        opened.recv().unwrap_or_else(|_| Err(stopped())).map(|()| store)
    }

    /// Starts the runtime of an engine, without a connection.
    fn start(engine: Engine) -> Result<Self, Error> {
        let threads = std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(8));
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(threads)
            .thread_name("metadata")
            .enable_all()
            .build()
            .map_err(|error| Error::database("open", "the runtime", &error.to_string()))?;
        Ok(Self { engine: Arc::new(engine), runtime: Arc::new(OwnRuntime(Some(runtime))) })
    }

    /// Starts a task that ends with the engine at the latest.
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        if let Some(runtime) = &self.runtime.0 {
            runtime.spawn(task);
        }
    }

    /// Reads a row. Afterwards the generations are those of this read or newer.
    pub async fn get<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        decoded_value(key, self.value(key).await?)
    }

    /// Reads the row of a current object like [`Self::get`]. If its body is inline, the next call of [`Self::inline`] needs no
    /// statement.
    pub async fn get_with_body<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        decoded_value(key, self.value_with_body(key).await?)
    }

    /// Like [`Self::get_with_body`], but does not decode the row.
    async fn value_with_body(&self, key: &RowKey) -> Result<Option<Vec<u8>>, Error> {
        let Some(row) = self.row(key, Statement::GetWithBody).await? else { return Ok(None) };
        if let (Some(blob), Some(body)) =
            (column::<Option<&[u8]>>(&row, 4)?, column::<Option<Vec<u8>>>(&row, 5)?)
            && let Ok(blob) = blob.try_into()
        {
            self.engine.prefetched.put(BlobId::from_bytes(blob), body);
        }
        column(&row, 0)
    }

    /// Reads several different rows, with one statement for each column family.
    #[doc(hidden)]
    pub async fn get_all<R: Record>(&self, keys: &[RowKey]) -> Result<Vec<Option<Stored<R>>>, Error> {
        decoded_values(keys, self.values(keys).await?)
    }

    /// Like [`Self::get_all`], but does not decode the rows.
    async fn values(&self, keys: &[RowKey]) -> Result<Vec<Option<Vec<u8>>>, Error> {
        let rows = self.existing_rows(keys).await?;
        let mut values: HashMap<RowKey, Vec<u8>> = rows.into_iter().map(super::Row::into_parts).collect();
        Ok(keys.iter().map(|key| values.remove(key)).collect())
    }

    /// Reads an inline body.
    pub async fn inline(&self, blob: BlobId) -> Result<Option<Bytes>, Error> {
        let key = keys::inline(blob);
        let value = match self.engine.prefetched.take(blob) {
            Some(value) => Some(value),
            None => self.value(&key).await?,
        };
        value.map(|value| inline::decode(&key, &value)).transpose()
    }

    /// Returns up to `limit` rows whose keys begin with `prefix` and are greater than `after`, in order.
    pub async fn scan<R: Record>(
        &self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        decoded(self.page(&prefix, after.as_ref(), limit).await?.rows)
    }

    /// Like [`Self::scan`], but does not decode the rows.
    async fn page(&self, prefix: &RowKey, after: Option<&RowKey>, limit: usize) -> Result<RowPage, Error> {
        let from = after
            .filter(|after| after.bytes() >= prefix.bytes())
            .map_or_else(|| prefix.clone(), RowKey::next);
        let step = copying::range_step(&from, prefix, limit);
        let rows = self.run(|engine| async move { engine.scan(&step).await }).await?;
        Ok(RowPage { is_last: rows.len() < limit, rows: copying::rows_in(prefix.family(), &rows)? })
    }

    /// Returns those of the blobs that no row references.
    #[doc(hidden)]
    pub async fn unreferenced(&self, blobs: &[BlobId]) -> Result<Vec<BlobId>, Error> {
        let ids = blobs.iter().map(|blob| blob.as_bytes().to_vec()).collect();
        let step = Step::new(Statement::Unreferenced, [Param::List(ids)]);
        let rows = self.run(|engine| async move { engine.scan(&step).await }).await?;
        let blob = |row: &Row| {
            let id = column::<&[u8]>(row, 0)?.try_into();
            id.map(BlobId::from_bytes).map_err(|_| Error::corrupt("a blob id", "its length is wrong"))
        };
        rows.iter().map(blob).collect()
    }

    /// Returns the exact counters of a bucket, or `None` if it does not exist.
    pub async fn usage(&self, bucket: BucketId) -> Result<Option<Usage>, Error> {
        let step = Step::new(Statement::Usage, [Param::Number(bucket.0 as i64)]);
        let rows = self.run(|engine| async move { engine.read(&step).await }).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        let Some(versioning) = column::<Option<i32>>(row, 0)? else { return Ok(None) };
        let max = [column(row, 3)?, column(row, 4)?];
        Ok(Some(usage::usage(i64::from(versioning), column(row, 1)?, column(row, 2)?, max)))
    }

    /// Returns a page of the bucket's current objects.
    pub async fn list(&self, bucket: BucketId, query: ListQuery) -> Result<ListPage, Error> {
        let list = move |session: &Session<'_>| {
            let range = keys::current(bucket, &query.prefix);
            let delimiter = query.delimiter.as_deref().unwrap_or_default().as_bytes();
            list::list(session.cursor(&range, delimiter, query.limit), bucket, &query)
        };
        self.run(|engine| engine.list(false, list)).await
    }

    /// Returns a page of all versions in a bucket.
    pub async fn list_versions(
        &self,
        bucket: BucketId,
        query: ListVersionsQuery,
    ) -> Result<VersionPage, Error> {
        let list = move |session: &Session<'_>| {
            let [current, others] = versions::starts(bucket, &query);
            let delimiter = query.delimiter.as_deref().unwrap_or_default();
            let cursors = [
                session.cursor(&current, delimiter.as_bytes(), query.limit),
                session.cursor(&others, &keys::escaped(delimiter), query.limit),
            ];
            versions::list(cursors, bucket, &query)
        };
        self.run(|engine| engine.list(true, list)).await
    }

    /// Returns a page of the bucket's open uploads.
    pub async fn list_uploads(&self, bucket: BucketId, query: UploadQuery) -> Result<UploadPage, Error> {
        let list = move |session: &Session<'_>| {
            let range = keys::open_uploads_from(bucket, &query.prefix);
            let delimiter = keys::escaped(query.delimiter.as_deref().unwrap_or_default());
            uploads::list(session.cursor(&range, &delimiter, query.limit), bucket, &query)
        };
        self.run(|engine| engine.list(false, list)).await
    }

    /// Commits a transaction and returns its revision. It runs to its end even if the caller stops waiting.
    pub async fn commit(&self, transaction: Transaction) -> Result<u64, CommitError> {
        self.commit_branch(transaction, BranchOptions::default()).await
    }

    /// Commits or prepares the share of this database in a transaction.
    async fn commit_branch(
        &self,
        transaction: Transaction,
        options: BranchOptions,
    ) -> Result<u64, CommitError> {
        let engine = Arc::clone(&self.engine);
        let Some(runtime) = &self.runtime.0 else { return Err(CommitError::Unavailable(stopped())) };
        let committed = runtime.spawn(async move { engine.commit_branch(transaction, options).await }).await;
        match committed {
            Ok(Err(CommitError::Unavailable(error))) => Err(CommitError::Unavailable(self.named(error))),
            Ok(outcome) => outcome,
            Err(_) => Err(CommitError::Unavailable(stopped())),
        }
    }

    /// Starts a commit whose result nobody needs. It may be lost.
    pub fn start_commit(&self, transaction: Transaction) {
        let engine = Arc::clone(&self.engine);
        self.spawn(async move { drop(engine.commit(transaction).await) });
    }

    /// Reads the generations and the time of the database, as they are at this call or later.
    pub async fn refresh(&self) -> Result<(), Error> {
        self.run(|engine| async move { engine.refresh().await }).await
    }

    /// Reads the time of the database in microseconds.
    async fn time(&self) -> Result<u64, Error> {
        let rows =
            self.run(|engine| async move { engine.read(&Step::new(Statement::Time, [])).await }).await?;
        rows.first().map_or_else(|| Err(stopped()), |row| column::<i64>(row, 0).map(i64::unsigned_abs))
    }

    /// Returns a counter that is greater after a commit to bucket rows, as far as reads have seen it.
    pub fn bucket_generation(&self) -> u64 {
        self.engine.freshness.buckets()
    }

    /// Returns a counter that is greater after a commit to accounts, users, access keys or policies, as far as
    /// reads have seen it.
    pub fn identity_generation(&self) -> u64 {
        self.engine.freshness.identities()
    }

    /// Returns the last changes of the rows that are cached, as far as reads have seen them.
    #[doc(hidden)]
    pub fn invalidations(&self) -> &crate::meta::invalidation::Invalidations {
        &self.engine.freshness.invalidations
    }

    /// Returns the time of the newest read in microseconds, by the clock of the database. All commits that were
    /// acknowledged before this time are visible, and their revisions are lower.
    pub fn newest_commit(&self) -> u64 {
        self.engine.freshness.newest()
    }

    /// Returns whether the database has answered recently.
    pub fn is_reachable(&self) -> bool {
        !self.engine.health.is_away()
    }

    /// Counts the commits in these metrics from now on.
    #[doc(hidden)]
    pub fn report_to(&self, metrics: &Arc<Metrics>) {
        let _ = self.engine.metrics.set(Arc::clone(metrics));
    }

    /// Returns whether the database was opened read-only.
    #[doc(hidden)]
    pub fn is_read_only(&self) -> bool {
        self.engine.is_read_only
    }

    /// Returns whether the database has the tables of a deployment. Only a read-only engine does not create them.
    #[doc(hidden)]
    pub fn has_tables(&self) -> bool {
        !self.is_read_only()
            || self.engine.trust.current().is_some_and(|trusted| trusted.instance.id.tables != 0)
    }

    /// Returns whether no commit can be acknowledged now.
    pub fn has_stopped(&self) -> bool {
        self.engine.health.is_away() || self.engine.health.is_refusing()
    }

    /// Reads a value together with the generations.
    async fn value(&self, key: &RowKey) -> Result<Option<Vec<u8>>, Error> {
        let row = self.row(key, Statement::Get(key.family())).await?;
        row.map_or(Ok(None), |row| column(&row, 0))
    }

    /// Runs a statement that returns one row with the generations.
    async fn row(&self, key: &RowKey, statement: Statement) -> Result<Option<Row>, Error> {
        let step = Step::new(statement, [Param::Bytes(key.bytes().to_vec())]);
        let read = |engine: Arc<Engine>| async move {
            let rows = engine.read(&step).await?;
            engine.record_freshness(&rows).await?;
            Ok(rows)
        };
        Ok(self.run(read).await?.into_iter().next())
    }

    /// Runs a task on the runtime of the engine. So a connection never waits for a caller that is busy.
    async fn run<T, F>(&self, task: impl FnOnce(Arc<Engine>) -> F) -> Result<T, Error>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Error>> + Send + 'static,
    {
        let Some(runtime) = &self.runtime.0 else { return Err(stopped()) };
        let result = runtime.spawn(task(Arc::clone(&self.engine))).await.unwrap_or_else(|_| Err(stopped()));
        result.map_err(|error| self.named(error))
    }

    /// Adds the name of a further database to an error.
    fn named(&self, error: Error) -> Error {
        match &self.engine.name {
            Some(name) => error.in_database(name),
            None => error,
        }
    }
}

fn decoded_value<R: Record>(key: &RowKey, value: Option<Vec<u8>>) -> Result<Option<Stored<R>>, Error> {
    value.map(|value| codec::decode(key, &value)).transpose()
}

fn decoded_values<R: Record>(
    keys: &[RowKey],
    values: Vec<Option<Vec<u8>>>,
) -> Result<Vec<Option<Stored<R>>>, Error> {
    keys.iter().zip(values).map(|(key, value)| decoded_value(key, value)).collect()
}

fn decoded<R: Record>(rows: Vec<super::Row>) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
    rows.into_iter().map(|row| row.decode().map(|stored| (row.key, stored))).collect()
}

/// Returns a column of a row.
fn column<'a, T: tokio_postgres::types::FromSql<'a>>(row: &'a Row, index: usize) -> Result<T, Error> {
    row.try_get(index).map_err(|error| failure("read", &error))
}

fn stopped() -> Error {
    Error::stopped("the connection to the database is closed")
}

/// Returns an error with its cause. Errors of the library only name their kind.
fn describe(error: &tokio_postgres::Error) -> String {
    match (error.as_db_error(), std::error::Error::source(error)) {
        (Some(cause), _) => format!("{} (SQLSTATE {})", cause.message(), cause.code().code()),
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    }
}

#[cfg(any(test, feature = "testing"))]
pub(super) mod fixture;
#[cfg(test)]
mod tests;
