//! Metadata: rows in RocksDB, with replicas on several volumes. Rows only change in transactions.
//!
//! Invariants:
//! - A [`Transaction`] is atomic. Its expectations are checked in commit order, against the result of all
//!   transactions before it.
//! - Commits are numbered without gaps. A row contains the number of the commit that wrote it: its revision.
//! - A commit is acknowledged when it is durable ([`Durability::Strict`]) in the leader and in a majority of
//!   the voters. If a write does not reach a majority, its outcome is unknown. Before the next commit, a new
//!   leader is elected under a new epoch, from what is durable.
//! - All replicas have the same history. A replica with another history is rebuilt.
//! - Usage counters are exact, because they change in the same commits as the rows they count.
//! - Only [`keys`] builds and parses key bytes. Records contain a format number, and newer formats are
//!   refused.
//!
//! `sequencer` commits. `replica_members` and `election` decide which replicas take part. `replica` is the
//! thread of each replica, `catch_up` and `rebuild` bring a replica up to date, and `verify` checks all of
//! its data. This module is synchronous. It is independent of volumes, and uses S3 only for names and types.
//! No RocksDB type appears in its public interface.

mod blob_gc;
mod catch_up;
mod changed_rows;
mod codec;
mod committer;
mod cursor;
mod db;
mod election;
mod error;
mod event;
mod files;
mod gathering;
mod inline;
pub mod invalidation;
pub mod keys;
mod list;
mod logs;
mod migration;
mod offline;
mod rebuild;
pub mod records;
mod redo;
mod replica;
mod replica_members;
mod replica_set;
mod row_cache;
mod sequencer;
mod space;
mod sql;
mod status;
mod tombstones;
mod transaction;
pub mod transfer;
mod upkeep;
mod uploads;
mod vacancy;
mod verify;
mod versions;
mod view;
mod vote;
mod wal;
mod write_group;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use rocksdb::Env;

use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::DeploymentId;
use crate::meta::keys::SystemRow;
use crate::sys::clock::Clock;
use crate::sys::metrics::Metrics;
use crate::sys::timer;

use committer::Committer;
use committer::Start;
use db::Setup;
use error::ReplicaFault;
use event::ReplicaEvent;
use records::Record;
use records::Usage;
use replica_set::ReplicaSet;

pub use changed_rows::ChangedRows;
pub use changed_rows::Changes;
pub use codec::Stored;
pub use db::Durability;
pub use db::Options;
pub use error::CommitError;
pub use error::Error;
pub use files::is_blank_replica;
pub use keys::ColumnFamily;
pub use keys::ParsedKey;
pub use keys::RowKey;
pub use list::ListItem;
pub use list::ListPage;
pub use list::ListQuery;
pub use migration::ReplicaSnapshot;
pub use migration::RowPage;
pub use offline::OfflineDatabase;
pub use offline::Row;
pub use offline::Rows;
pub use offline::awaits_rebuild;
pub use offline::discard;
pub use sql::DatabaseState;
pub use sql::Garbage;
pub use sql::MarkStore;
pub use sql::SqlMetadataStore;
pub use sql::adoption_of;
pub use sql::databases::Coverage;
pub use sql::databases::DatabaseSummary;
pub use sql::databases::Databases;
pub use sql::databases::DatabasesSnapshot;
pub use sql::databases::MarkStores;
pub use sql::databases::MoveReport;
pub use sql::deployment_of;
pub use status::ReplicaPlace;
pub use status::ReplicaStatus;
pub use status::Role;
pub use transaction::Expect;
pub use transaction::RowScope;
pub use transaction::Transaction;
pub use transaction::UsageDelta;
pub use uploads::UploadPage;
pub use uploads::UploadQuery;
pub use verify::Verified;
pub use versions::ListVersionsQuery;
pub use versions::VersionItem;
pub use versions::VersionPage;
pub use view::Lookup;
pub use view::ReadLevel;
pub use view::ReplicaReader;

/// Time limit for a detached replica to close. Before that, the remaining voters have the same time to get
/// every commit.
const DETACH_MAX: Duration = Duration::from_secs(15);

/// Maximum number of replicas at the same time, learners included. This is also the number of threads for
/// flushes and compactions. If some of them hang on a dead disk, each other replica still has a thread.
const REPLICAS_MAX: i32 = 6;

/// The metadata of a deployment.
pub struct MetadataStore {
    set: Arc<ReplicaSet>,
    committer: Committer,
}

impl MetadataStore {
    /// Opens or creates the replicas at `places`, whose volumes are present. Of the `options.voters` voters,
    /// others may be absent. Returns when reads work, and commits too if a majority is present and valid.
    ///
    /// # Errors
    /// Fails if too few replicas are valid to determine which commits were acknowledged. Of three voters, two
    /// are needed, and of two voters one. The message names the missing ones. Without a majority, reads work
    /// and commits are refused.
    pub fn open(
        places: &[ReplicaPlace],
        options: &Options,
        metrics: Arc<Metrics>,
        clock: &dyn Clock,
    ) -> Result<Self, Error> {
        let mut threads = Env::new().map_err(|error| Error::rocksdb("open", "", &error))?;
        threads.set_background_threads(REPLICAS_MAX);
        threads.set_high_priority_background_threads(REPLICAS_MAX);
        let (sender, events) = crossbeam_channel::unbounded();
        let set = Arc::new(ReplicaSet::new(sender, options.row_cache_bytes()));
        let setup = Setup::new(options, places.len().max(options.voters), clock.now());
        let (voters, shared) = (options.voters, Arc::clone(&set));
        let committer = Committer::start(Start { places, voters, setup, metrics, set: shared, events })?;
        Ok(Self { set, committer })
    }

    /// Returns the status of all replicas that were attached in this process. Only the roster lists the
    /// others.
    pub fn replicas(&self) -> Vec<ReplicaStatus> {
        let (leader, newest) = (self.set.leader().map(|leader| leader.slot), self.newest_commit());
        self.set.replicas().iter().map(|replica| replica.status(leader, newest)).collect()
    }

    /// Returns the reason why a replica does not release the space of old logs or deleted rows.
    #[doc(hidden)]
    pub fn upkeep_failure(&self) -> Option<String> {
        self.set.replicas().iter().find_map(|replica| replica.upkeep_failure.lock().clone())
    }

    /// Adds a replica, which is updated or built in the background. `voter` means that it is one of
    /// `Options::voters` and returns; otherwise it is a learner until it is promoted. Attaching a known
    /// replica again at the same place has no effect, because it looks for its disk itself.
    pub fn attach(&self, place: ReplicaPlace, voter: bool) -> Result<(), Error> {
        if let Some(known) = self.set.replica(&place.name) {
            let is_same = known.place == place && (known.voter.load(Ordering::Relaxed) || !voter);
            let error =
                || Error::stopped(format!("the replica {} is already attached at another path", place.name));
            return is_same.then_some(()).ok_or_else(error);
        }
        self.set.send(ReplicaEvent::Attach(place, voter));
        Ok(())
    }

    /// Makes a learner a voter from the next commit on, which increases the number of voters by one. Call
    /// this when the roster contains the new voter.
    pub fn promote(&self, name: &str) -> Result<(), Error> {
        if self.set.replica(name).is_none() {
            return Err(Error::stopped(format!("there is no replica {name}")));
        }
        self.set.send(ReplicaEvent::Promote(name.to_owned()));
        Ok(())
    }

    /// Removes a replica and closes it. If it was a voter, the number of voters decreases by one. An unknown
    /// name counts as that of an absent voter. Fails for the only replica that can lead.
    pub fn detach(&self, name: &str) -> Result<(), Error> {
        let (answer, detached) = crossbeam_channel::bounded(1);
        self.set.send(ReplicaEvent::Detach(name.to_owned(), answer));
        let detached = timer::receive_within(&detached, DETACH_MAX);
        let thread = detached.map_err(|_| Error::stopped("the committer does not answer"))??;
        match thread.is_none_or(|thread| replica_members::join_within(thread, DETACH_MAX)) {
            true => Ok(()),
            false => Err(Error::stopped(format!(
                "the replica {name} was removed, but its disk does not let it close"
            ))),
        }
    }

    /// Queues a transaction. `done` gets the result on the committer's thread, and must not block it.
    pub fn submit(
        &self,
        transaction: Transaction,
        done: impl FnOnce(Result<u64, CommitError>) + Send + 'static,
    ) {
        self.committer.submit(transaction, Box::new(done));
    }

    /// Commits a transaction and waits for the result. This is for jobs without an async runtime, and for
    /// tests.
    pub fn commit(&self, transaction: Transaction) -> Result<u64, CommitError> {
        let (outcome, decided) = std::sync::mpsc::channel();
        self.submit(transaction, move |result| {
            let _ = outcome.send(result);
        });
        decided
            .recv()
            .unwrap_or_else(|_| Err(CommitError::Unavailable(Error::stopped("the committer has stopped"))))
    }

    /// Returns a reader of the leader.
    pub fn reader(&self) -> Result<ReplicaReader, Error> {
        self.check_open()?;
        self.leader()
    }

    /// Returns whether a read that has found no leader can succeed in a moment.
    #[doc(hidden)]
    pub fn expects_leader(&self) -> bool {
        self.set.expects_leader()
    }

    /// Returns a reader of another replica that is as current, if there is one.
    pub fn other_reader(&self, than: &ReplicaReader) -> Option<ReplicaReader> {
        self.set.another(than.replica()).map(|database| ReplicaReader { database })
    }

    /// Reports that this replica did not answer for a second, while another one did.
    pub fn report_silence(&self, replica: u64) {
        self.set.send(ReplicaEvent::Silent(replica));
    }

    /// Reads from the leader. If its data is damaged or its disk fails, reads from another replica, and the
    /// failed one is rebuilt.
    pub fn read<T>(&self, read: impl Fn(&ReplicaReader) -> Result<T, Error>) -> Result<T, Error> {
        let reader = self.reader()?;
        let outcome = read(&reader);
        let Err(error) = outcome else { return outcome };
        let Some(other) = self.other_after(&reader, &error) else { return Err(error) };
        let Ok(answer) = read(&other) else { return Err(error) };
        self.report_fault(reader.replica(), error);
        Ok(answer)
    }

    /// Returns a reader of another replica if this error means that the data is damaged or the disk fails.
    pub fn other_after(&self, reader: &ReplicaReader, error: &Error) -> Option<ReplicaReader> {
        self.other_reader(reader).filter(|_| error.fault() != ReplicaFault::None)
    }

    /// Reports that this replica returned such an error, while another one returned the data. A lack of file
    /// descriptors or memory is no fault of the replica, so its data stays.
    pub fn report_fault(&self, replica: u64, error: Error) {
        tracing::warn!(%error, "a metadata replica failed, and another one answered");
        if error.fault() != ReplicaFault::Exhausted {
            self.set.send(ReplicaEvent::Damaged(replica, error));
        }
    }

    /// Reads a row.
    pub fn get<R: Record>(&self, key: &RowKey, level: ReadLevel) -> Result<Lookup<Stored<R>>, Error> {
        // Other reads can be answered by a follower, whose rows the cache must not contain.
        let versioned = (level == ReadLevel::Cached).then(|| self.set.rows.begin_read(key)).flatten();
        let Some(versioned) = versioned else { return self.read(|reader| reader.get(key, level)) };
        self.check_open()?;
        if let Some(row) = self.set.rows.get(&versioned, |row| codec::decode(key, row)) {
            return row.map(Lookup::Found);
        }
        self.reader()?.read(key, level, |row| {
            codec::decode(key, row).inspect(|_| self.set.rows.insert(&versioned, row))
        })
    }

    /// Reads an inline body.
    pub fn get_inline(&self, blob: BlobId, level: ReadLevel) -> Result<Lookup<Bytes>, Error> {
        self.read(|reader| reader.get_inline(blob, level))
    }

    /// Returns the exact counters of a bucket. This reads memory or one block.
    pub fn usage(&self, bucket: BucketId) -> Result<Usage, Error> {
        self.read(|reader| reader.usage(bucket))
    }

    /// Returns up to `limit` rows whose keys begin with `prefix` and are greater than `after`, in order.
    pub fn scan<R: Record>(
        &self,
        prefix: &RowKey,
        after: Option<&RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        self.read(|reader| reader.scan(prefix, after, limit))
    }

    /// Returns a page of the bucket's current objects.
    pub fn list(&self, bucket: BucketId, query: &ListQuery) -> Result<ListPage, Error> {
        self.read(|reader| reader.list(bucket, query))
    }

    /// Returns a page of the bucket's open uploads.
    pub fn list_uploads(&self, bucket: BucketId, query: &UploadQuery) -> Result<UploadPage, Error> {
        self.read(|reader| reader.list_uploads(bucket, query))
    }

    /// Returns the deployment that this database belongs to. Returns `None` for a new database.
    pub fn deployment(&self) -> Result<Option<DeploymentId>, Error> {
        let key = SystemRow::Deployment.row();
        let row = self.get::<records::Cursor>(&key, ReadLevel::Any)?.into_option();
        let Some(row) = row else { return Ok(None) };
        let id = row.record.position.try_into().map_err(|_| Error::corrupt(key.describe(), "not an id"))?;
        Ok(Some(DeploymentId::from_bytes(id)))
    }

    /// Stores the deployment that this database belongs to. The row is durable with either [`Durability`].
    /// Otherwise, after a power cut in the first minutes of a relaxed server, the next start would find no
    /// row and report lost metadata.
    pub fn bind(&self, deployment: DeploymentId) -> Result<(), CommitError> {
        let mut transaction = Transaction::new();
        let position = deployment.as_bytes().to_vec();
        transaction.put(SystemRow::Deployment.row(), &records::Cursor { position });
        self.commit(transaction)?;
        let reader = self.reader().map_err(CommitError::Unavailable)?;
        reader.database.sync().map_err(CommitError::Unavailable)
    }

    /// Returns the number of the newest commit that is visible to reads.
    pub fn newest_commit(&self) -> u64 {
        self.set.newest()
    }

    /// Returns the number of the newest commit that no election can undo. It is lower than [`Self::newest_commit`] while a new
    /// leader lacks a majority.
    #[doc(hidden)]
    pub fn settled_commit(&self) -> u64 {
        self.set.settled()
    }

    /// Returns a counter that increases after a commit to bucket rows has become visible.
    pub fn bucket_generation(&self) -> u64 {
        self.set.bucket_generation()
    }

    /// Returns a counter that increases after a commit to accounts, users, access keys or policies has become
    /// visible.
    pub fn identity_generation(&self) -> u64 {
        self.set.identity_generation()
    }

    /// Returns the last changes of the rows that are cached.
    #[doc(hidden)]
    pub fn invalidations(&self) -> &invalidation::Invalidations {
        &self.set.invalidations
    }

    /// Returns whether no commit can be acknowledged now: a write failed and the replicas have not recovered,
    /// too few replicas are present, or the committer has stopped.
    pub fn has_stopped(&self) -> bool {
        self.set.has_stopped()
    }

    /// Returns a number that changes whenever commits that reads have seen may have been undone.
    #[doc(hidden)]
    pub fn read_epoch(&self) -> u64 {
        self.set.read_epoch()
    }
}

#[cfg(any(test, feature = "testing"))]
pub use sql::fixture::TestDatabase;

#[cfg(test)]
mod tests;
