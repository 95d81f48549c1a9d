//! Async access to the metadata in RocksDB. Cached rows are read on the calling thread, all others on a pool.
//!
//! Each replica has its own pool, so a disk that hangs only blocks the threads of its replica. If a read
//! takes longer than half a second, it also runs on another replica, and the first result is used.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::CommitError;
use crate::meta::ListPage;
use crate::meta::ListQuery;
use crate::meta::ListVersionsQuery;
use crate::meta::Lookup;
use crate::meta::MetadataStore;
use crate::meta::ReadLevel;
use crate::meta::ReplicaReader;
use crate::meta::ReplicaStatus;
use crate::meta::Role;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UploadPage;
use crate::meta::UploadQuery;
use crate::meta::Verified;
use crate::meta::VersionPage;
use crate::meta::keys;
use crate::meta::records::Record;
use crate::meta::records::Usage;
use crate::resources::Error;
use crate::resources::blocking::PendingTask;
use crate::resources::blocking::ThreadPool;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout;

/// Time after which a commit or a read fails, so that the client tries again. It is longer than the queue of
/// a disk that works, and shorter than the timeouts of clients.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Time after which a read also runs on another replica.
const HEDGE_AFTER: Duration = Duration::from_millis(500);

/// Number of attempts of a read while the process has no free file descriptor, and the pause between them.
const READ_ATTEMPTS: u32 = 50;
const READ_PAUSE: Duration = Duration::from_millis(10);

/// Maximum number of pools. There are never as many replicas at the same time, but a server that runs for a
/// long time may have had more.
const POOLS_MAX: usize = 8;

/// Metadata of this machine. Cloning it is cheap.
#[derive(Clone)]
pub(crate) struct LocalMetadata {
    meta: Arc<MetadataStore>,
    /// Pool of each replica, by the number of the replica.
    pools: Arc<Mutex<BTreeMap<u64, Arc<ThreadPool>>>>,
    threads: usize,
}

/// A read that keeps its result. The code that runs it is then compiled once, and not for each kind of result.
trait ReplicaRead: Send + Sync {
    fn run(&self, reader: &ReplicaReader) -> Result<(), crate::meta::Error>;
}

/// A function that reads, and its result. If two replicas answer, either result is current.
struct KeptRead<F, T> {
    read: F,
    result: Mutex<Option<T>>,
}

impl<F, T> ReplicaRead for KeptRead<F, T>
where
    F: Fn(&ReplicaReader) -> Result<T, crate::meta::Error> + Send + Sync,
    T: Send,
{
    fn run(&self, reader: &ReplicaReader) -> Result<(), crate::meta::Error> {
        let result = (self.read)(reader)?;
        self.result.lock().get_or_insert(result);
        Ok(())
    }
}

/// Result of a read from one replica.
enum ReplicaAnswer<T> {
    /// The replica returned the data.
    Read(T),
    /// The replica returned an error, for example because its data is damaged.
    Unreadable(crate::meta::Error),
    /// The pool did not return a result, because its queue is full or the read panicked.
    PoolFailed(Error),
}

impl<T> ReplicaAnswer<T> {
    fn into_result(self) -> Result<T, Error> {
        match self {
            Self::Read(value) => Ok(value),
            Self::Unreadable(error) => Err(error.into()),
            Self::PoolFailed(error) => Err(error),
        }
    }
}

/// Waits for two reads of the same data. Returns the data of the replica that answers first, or the error of
/// `first` if both replicas return one. The second value is `true` if `second` returned the data before
/// `first` answered.
async fn hedge<T>(
    mut first: impl Future<Output = ReplicaAnswer<T>> + Unpin,
    mut second: impl Future<Output = ReplicaAnswer<T>> + Unpin,
) -> (ReplicaAnswer<T>, bool) {
    tokio::select! {
        answer = &mut first => match answer {
            ReplicaAnswer::Unreadable(error) => match second.await {
                ReplicaAnswer::Unreadable(_) => (ReplicaAnswer::Unreadable(error), false),
                answer => (answer, false),
            },
            answer => (answer, false),
        },
        answer = &mut second => match answer {
            ReplicaAnswer::Read(value) => (ReplicaAnswer::Read(value), true),
            // `first` may still answer.
            ReplicaAnswer::Unreadable(_) | ReplicaAnswer::PoolFailed(_) => (first.await, false),
        },
    }
}

/// Runs `read`, and again if it found no free file descriptor for a table. Part files are open for a moment only.
async fn retry_without_descriptors<T, F>(mut read: impl FnMut() -> F) -> Result<T, Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let mut attempts = 1;
    loop {
        match read().await {
            Err(Error::Metadata(error)) if error.is_too_many_files() && attempts < READ_ATTEMPTS => {
                attempts += 1
            }
            result => return result,
        }
        sleep(READ_PAUSE).await;
    }
}

impl LocalMetadata {
    pub(crate) fn new(meta: Arc<MetadataStore>, threads: usize) -> Self {
        Self { meta, pools: Arc::default(), threads }
    }

    /// Returns the synchronous metadata.
    pub(crate) const fn store(&self) -> &Arc<MetadataStore> {
        &self.meta
    }

    /// Returns the names of the replicas that are open or opening. Only these can be verified.
    pub(crate) fn open_replicas(&self) -> Vec<String> {
        let is_open = |replica: &ReplicaStatus| {
            matches!(replica.role, Role::Leader | Role::Follower | Role::Lagging { .. })
        };
        self.meta.replicas().into_iter().filter(is_open).map(|replica| replica.name).collect()
    }

    /// Waits while a replica opens its database, but no longer than a read would.
    pub(crate) async fn await_opening(&self, name: &str) {
        let opening = async {
            while self.meta.is_opening(name) {
                sleep(READ_PAUSE).await;
            }
        };
        // The next use of the replica reports that it is not open.
        let _ = timeout(TIMEOUT, opening).await;
    }

    /// Returns whether a replica has data to verify: it has not been removed, and is not being copied from another one.
    pub(crate) fn needs_verification(&self, name: &str) -> bool {
        self.meta.replicas().iter().any(|it| it.name == name && !matches!(it.role, Role::Rebuilding { .. }))
    }

    /// Starts to read and verify all data of a replica. This uses a separate thread, so that no request waits
    /// for it.
    pub(crate) fn verify(
        &self,
        name: String,
        pace: impl Fn(u64) + Send + 'static,
    ) -> Result<PendingTask<Result<Verified, crate::meta::Error>>, Error> {
        let meta = Arc::clone(&self.meta);
        ThreadPool::new("verify", 1).start(move || meta.verify(&name, &pace))
    }

    /// Reads rows that may not be cached.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl Fn(&ReplicaReader) -> Result<T, crate::meta::Error> + Send + Sync + 'static,
    ) -> Result<T, Error> {
        let read = Arc::new(KeptRead { read, result: Mutex::new(None) });
        self.run(Arc::clone(&read) as _).await?;
        read.result.lock().take().ok_or_else(|| Error::internal("read metadata", "the read has no result"))
    }

    async fn run(&self, read: Arc<dyn ReplicaRead>) -> Result<(), Error> {
        let result =
            timeout(TIMEOUT, retry_without_descriptors(|| self.read_hedged(Arc::clone(&read)))).await;
        result.map_err(|_| Error::unavailable("metadata does not answer"))?
    }

    /// Returns a reader of the leader. After a failed write, all replicas can be closed for a moment.
    async fn leader(&self) -> Result<ReplicaReader, Error> {
        loop {
            match self.meta.reader() {
                Err(_) if self.meta.expects_leader() => sleep(READ_PAUSE).await,
                reader => return Ok(reader?),
            }
        }
    }

    /// Turns a read from memory that has found no leader into one that waits.
    fn or_wait<T>(&self, cached: Result<Lookup<T>, crate::meta::Error>) -> Result<Lookup<T>, Error> {
        match cached {
            Err(_) if self.meta.expects_leader() => Ok(Lookup::WouldBlock),
            cached => Ok(cached?),
        }
    }

    /// Reads from the leader. If this fails or takes too long, reads from another replica as well.
    async fn read_hedged(&self, read: Arc<dyn ReplicaRead>) -> Result<(), Error> {
        let leader = self.leader().await?;
        let mut first = pin!(self.ask(&leader, &read));
        let answered = timeout(HEDGE_AFTER, &mut first).await;
        match answered {
            Ok(ReplicaAnswer::Unreadable(error)) => {
                let Some(other) = self.meta.other_after(&leader, &error) else { return Err(error.into()) };
                match self.ask(&other, &read).await {
                    ReplicaAnswer::Read(value) => {
                        self.meta.report_fault(leader.replica(), error);
                        Ok(value)
                    }
                    ReplicaAnswer::Unreadable(_) => Err(error.into()),
                    ReplicaAnswer::PoolFailed(error) => Err(error),
                }
            }
            Ok(answer) => answer.into_result(),
            Err(_) => {
                let Some(other) = self.meta.other_reader(&leader) else { return first.await.into_result() };
                let second = pin!(self.ask(&other, &read));
                let (answer, is_leader_silent) = hedge(first, second).await;
                if is_leader_silent {
                    self.meta.report_silence(leader.replica());
                }
                answer.into_result()
            }
        }
    }

    /// Reads from one replica, on its pool.
    fn ask(
        &self,
        reader: &ReplicaReader,
        read: &Arc<dyn ReplicaRead>,
    ) -> impl Future<Output = ReplicaAnswer<()>> + use<> {
        let pool = self.pool(reader.replica());
        let (reader, read) = (reader.clone(), Arc::clone(read));
        async move {
            match pool.run(move || read.run(&reader)).await {
                Ok(Ok(value)) => ReplicaAnswer::Read(value),
                Ok(Err(error)) => ReplicaAnswer::Unreadable(error),
                Err(error) => ReplicaAnswer::PoolFailed(error),
            }
        }
    }

    fn pool(&self, replica: u64) -> Arc<ThreadPool> {
        let mut pools = self.pools.lock();
        if !pools.contains_key(&replica) && pools.len() >= POOLS_MAX {
            // Numbers of replicas are never reused, so the lowest one belongs to the oldest replica.
            pools.pop_first();
        }
        let pool = pools
            .entry(replica)
            .or_insert_with(|| Arc::new(ThreadPool::new(format!("metadata-{replica}"), self.threads)));
        Arc::clone(pool)
    }

    pub(crate) async fn get<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        match self.or_wait(self.meta.get::<R>(key, ReadLevel::Cached))? {
            Lookup::Found(row) => Ok(Some(row)),
            Lookup::Absent => Ok(None),
            Lookup::WouldBlock => {
                let key = key.clone();
                self.read(move |reader| reader.get::<R>(&key, ReadLevel::Any)).await.map(Lookup::into_option)
            }
        }
    }

    pub(crate) async fn get_all<R: Record>(
        &self,
        keys: Vec<RowKey>,
    ) -> Result<Vec<Option<Stored<R>>>, Error> {
        self.read(move |reader| {
            keys.iter().map(|key| reader.get::<R>(key, ReadLevel::Any).map(Lookup::into_option)).collect()
        })
        .await
    }

    pub(crate) async fn inline(&self, blob: BlobId) -> Result<Option<Bytes>, Error> {
        match self.or_wait(self.meta.get_inline(blob, ReadLevel::Cached))? {
            Lookup::Found(bytes) => Ok(Some(bytes)),
            Lookup::Absent => Ok(None),
            Lookup::WouldBlock => self
                .read(move |reader| reader.get_inline(blob, ReadLevel::Any))
                .await
                .map(Lookup::into_option),
        }
    }

    pub(crate) async fn scan<R: Record>(
        &self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        // Most callers have no shares, and a change of thread would be a large part of the time to load one.
        if keys::files::share_in(&prefix).is_some()
            && self.meta.reader().is_ok_and(|reader| reader.is_known_empty(&prefix))
        {
            return Ok(Vec::new());
        }
        self.read(move |reader| reader.scan::<R>(&prefix, after.as_ref(), limit)).await
    }

    pub(crate) async fn list(&self, bucket: BucketId, query: ListQuery) -> Result<ListPage, Error> {
        self.read(move |reader| reader.list(bucket, &query)).await
    }

    pub(crate) async fn list_versions(
        &self,
        bucket: BucketId,
        query: ListVersionsQuery,
    ) -> Result<VersionPage, Error> {
        self.read(move |reader| reader.list_versions(bucket, &query)).await
    }

    /// Commits a transaction. `conclude` gets the result on the thread of the committer, even if the caller no longer waits.
    pub(crate) async fn commit<T: Send + 'static>(
        &self,
        transaction: Transaction,
        conclude: impl FnOnce(Result<u64, CommitError>) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let (sender, receiver) = oneshot::channel();
        self.meta.submit(transaction, move |committed| drop(sender.send(conclude(committed))));
        let result = timeout(TIMEOUT, receiver).await;
        let result = result.map_err(|_| Error::unavailable("metadata does not answer"))?;
        result.map_err(|_| Error::unavailable("the committer has stopped"))?
    }

    pub(crate) async fn list_uploads(
        &self,
        bucket: BucketId,
        query: UploadQuery,
    ) -> Result<UploadPage, Error> {
        self.read(move |reader| reader.list_uploads(bucket, &query)).await
    }

    pub(crate) async fn usage(&self, bucket: BucketId) -> Result<Option<Usage>, Error> {
        Ok(self.get::<Usage>(&keys::usage(bucket)).await?.map(|row| row.record))
    }

    pub(crate) fn start_commit(&self, transaction: Transaction) {
        self.meta.submit(transaction, |_| {});
    }

    pub(crate) fn newest_commit(&self) -> u64 {
        self.meta.newest_commit()
    }

    pub(crate) fn bucket_generation(&self) -> u64 {
        self.meta.bucket_generation()
    }

    pub(crate) fn invalidations(&self) -> &crate::meta::invalidation::Invalidations {
        self.meta.invalidations()
    }

    pub(crate) fn identity_generation(&self) -> u64 {
        self.meta.identity_generation()
    }

    pub(crate) fn has_stopped(&self) -> bool {
        self.meta.has_stopped()
    }
}

#[cfg(test)]
#[path = "metadata_tests.rs"]
mod tests;
