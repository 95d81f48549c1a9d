//! Metadata in several PostgreSQL databases. The store sees one ordered map of rows, as with one database.
//!
//! The rows of a bucket are in one database (`keys::home`). The first database also has identities, the names and settings of all
//! buckets, and the [map](map) that says where each bucket is.
//!
//! Invariants:
//! - A change of the map is committed in each database that it concerns. A commit checks this copy under a shared lock, and a read
//!   checks it afterwards. So a server with an outdated map neither writes nor reads a bucket that has moved.
//! - A transaction with rows in several databases is a two-phase commit, which a row in the first database decides.
//! - The revisions of a bucket increase, also when it moves.
//! - No part is deleted while a database is away, a commit is in doubt, or buckets move.
//!
//! Without the setting `storage.engines.databases`, every call goes straight to the first database.

mod bucket_rows;
mod commit;
mod connections;
mod map;
mod membership;
mod moves;
mod read;
mod resolver;
mod snapshot;
mod split;
mod status;

use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use parking_lot::RwLock;

use super::MarkStore;
use super::SqlMetadataStore;
use super::address::Address;
use super::engine::Engine;
use crate::base::BucketId;
use crate::config::NamedDatabase;
use crate::meta::Error;
use crate::meta::invalidation;
use crate::meta::invalidation::Dependencies;
use crate::meta::keys::home;
use crate::meta::records::Cursor;
use crate::sys::entropy::Entropy as _;
use crate::sys::entropy::SystemEntropy;

use connections::FurtherDatabase;
use connections::OpenDatabase;
use map::BucketMap;
use map::FIRST;

pub use moves::MoveReport;
pub use read::Coverage;
pub use snapshot::DatabasesSnapshot;
pub use status::DatabaseSummary;

/// Returns the object of the part store that has the mark of the further database with this name.
pub type MarkStores = Box<dyn Fn(&str) -> Box<dyn MarkStore> + Send + Sync>;

/// All databases of a deployment. Cloning it is cheap.
#[derive(Clone)]
pub struct Databases(Arc<DatabasesState>);

struct DatabasesState {
    first: Arc<OpenDatabase>,
    /// The databases of the setting, also those that the map does not have.
    further: Vec<FurtherDatabase>,
    /// `true` if a database that can lose acknowledged commits is refused.
    is_strict: bool,
    /// The newest map that any database has returned.
    map: RwLock<Arc<BucketMap>>,
    /// It is set when the first database is bound to the part store.
    marks: OnceLock<MarkStores>,
    /// The earliest time of the further databases before the last refresh of the first one.
    refreshed_after: AtomicU64,
    /// The last time at which all databases have answered, and nothing was in doubt or moving.
    settled: AtomicU64,
}

impl From<SqlMetadataStore> for Databases {
    fn from(first: SqlMetadataStore) -> Self {
        Self::new(first, &[], false)
    }
}

/// Returns 32 random hexadecimal digits.
fn random_id() -> String {
    let mut bytes = [0; 16];
    SystemEntropy.fill(&mut bytes);
    hex::encode(bytes)
}

impl Databases {
    /// Connects to the first database, and blocks the thread for that. The others are opened when they are needed.
    pub fn connect(
        first: &str,
        further: &[NamedDatabase],
        is_read_only: bool,
        is_strict: bool,
    ) -> Result<Self, Error> {
        let mut engine = Engine::new(Address::parse(first)?, is_read_only);
        engine.knows_others = !further.is_empty();
        Ok(Self::new(SqlMetadataStore::open(engine)?, further, is_strict))
    }

    fn new(first: SqlMetadataStore, further: &[NamedDatabase], is_strict: bool) -> Self {
        Self(Arc::new(DatabasesState {
            first: Arc::new(OpenDatabase::new(FIRST, first)),
            further: further.iter().cloned().map(FurtherDatabase::new).collect(),
            is_strict,
            map: RwLock::default(),
            marks: OnceLock::new(),
            refreshed_after: AtomicU64::new(0),
            settled: AtomicU64::new(0),
        }))
    }

    /// Returns the database of identities and of the names of buckets.
    pub fn first(&self) -> &SqlMetadataStore {
        &self.0.first.store
    }

    /// Returns whether the settings name only one database.
    pub fn is_single(&self) -> bool {
        self.0.further.is_empty()
    }

    /// Returns the names of the further databases in the settings.
    pub fn configured(&self) -> Vec<String> {
        self.0.further.iter().map(|further| further.setting.name.clone()).collect()
    }

    /// Returns the newest map that this server has read. Sends no statement.
    fn known_map(&self) -> Arc<BucketMap> {
        Arc::clone(&self.0.map.read())
    }

    /// Returns a map that is at least as new as the cached rows of buckets.
    async fn map(&self) -> Result<Arc<BucketMap>, Error> {
        self.follow_map(&self.0.first).await?;
        Ok(self.known_map())
    }

    /// Returns a map that is at least as new as this call.
    async fn fresh_map(&self) -> Result<Arc<BucketMap>, Error> {
        self.first().refresh().await?;
        self.map().await
    }

    /// Reads the copy of the map in a database, if the answers of this database show that it has changed. Returns its revision.
    async fn follow_map(&self, database: &OpenDatabase) -> Result<Option<u64>, Error> {
        let invalidations = database.store.invalidations();
        if let Some((revision, _)) =
            database.map_row.lock().as_ref().filter(|(_, read)| invalidations.is_valid(read))
        {
            return Ok(*revision);
        }
        let hashes = invalidation::hash_of_row(&home::bucket_map()).map(|hash| [hash].into());
        let read = Dependencies { checked_at: invalidations.last().into(), hashes };
        let (map, revision) = Box::pin(read_map(&database.store)).await?;
        let mut known = self.0.map.write();
        if map.version > known.version {
            *known = Arc::new(map);
        }
        *database.map_row.lock() = Some((revision, read));
        Ok(revision)
    }

    /// Returns the number of the database that has a bucket, as far as this server knows.
    pub fn database_of(&self, bucket: BucketId) -> u8 {
        self.known_map().place(bucket).database
    }

    /// Returns a revision that is higher than all from before the last move of a bucket, and lower than all later ones.
    pub fn arrival_of(&self, bucket: BucketId) -> u64 {
        self.known_map().place(bucket).since
    }

    /// Reads the generations of the first database, like [`SqlMetadataStore::refresh`].
    pub async fn refresh(&self) -> Result<(), Error> {
        let earliest = self
            .open_further()
            .filter(|open| open.store.is_reachable())
            .map(|open| open.store.newest_commit())
            .min();
        self.first().refresh().await?;
        self.0.refreshed_after.store(earliest.unwrap_or(u64::MAX), Ordering::Release);
        Ok(())
    }

    /// Returns a revision up to which the rows of every database are older than the cached permissions, whatever its clock says.
    pub fn newest_in_all(&self) -> u64 {
        self.newest_up_to(&self.0.refreshed_after)
    }

    /// Returns the time by which the age of reclaim rows is measured. It stands still while a reference could be overlooked.
    pub fn settled_time(&self) -> u64 {
        self.newest_up_to(&self.0.settled)
    }

    fn newest_up_to(&self, limit: &AtomicU64) -> u64 {
        self.first().newest_commit().min(if self.is_single() {
            u64::MAX
        } else {
            limit.load(Ordering::Acquire)
        })
    }
}

/// Reads the copy of the map in a database, and its revision.
async fn read_map(database: &SqlMetadataStore) -> Result<(BucketMap, Option<u64>), Error> {
    match database.get::<Cursor>(&home::bucket_map()).await? {
        Some(row) => Ok((BucketMap::decode(&row.record.position)?, Some(row.revision))),
        None => Ok((BucketMap::default(), None)),
    }
}
