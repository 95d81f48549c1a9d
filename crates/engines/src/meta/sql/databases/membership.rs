//! The changes that an operator asks for: add a database, spread the buckets, move one, and empty or remove a database.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::Mutex;
use sha2::Digest as _;

use super::Databases;
use super::bucket_rows::BATCH;
use super::bucket_rows::visit_rows;
use super::commit::FencedBranch;
use super::commit::repeated;
use super::connections::PREPARED_MAX;
use super::connections::id_of;
use super::map::BucketMap;
use super::map::BucketMove;
use super::map::DatabaseRole;
use super::map::FIRST;
use super::map::MappedDatabase;
use super::map::MovePhase;
use super::map::MovedBuckets;
use super::map::folded;
use super::moves::BucketMover;
use super::moves::MoveReport;
use super::moves::delete_log;
use super::split::Branch;
use crate::base::BucketId;
use crate::meta::CommitError;
use crate::meta::Error;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::home;
use crate::meta::records::Cursor;
use crate::meta::sql::SqlMetadataStore;
use crate::meta::sql::binding::mark_key;
use crate::meta::sql::changes::BranchOptions;
use crate::meta::sql::engine::failure;
use crate::meta::sql::schema::format_step;

/// Number of pinned buckets. Every server reads the whole map after a change.
const PINNED_MAX: usize = 4096;

fn refuse<T>(reason: impl Into<String>) -> Result<T, Error> {
    Err(Error::refused(reason.into()))
}

fn number_of(map: &BucketMap, name: &str) -> Result<u8, Error> {
    map.number_of(name).map_or_else(
        || refuse(format!("the deployment has no database {name}; see `holdall database list`")),
        Ok,
    )
}

/// Returns a row of an object or upload, if a database has any.
async fn any_data(database: &SqlMetadataStore) -> Result<Option<String>, Error> {
    for family in [ColumnFamily::Current, ColumnFamily::Version, ColumnFamily::Upload, ColumnFamily::BlobRef]
    {
        if let Some(row) = database.rows(family, None, None, 1).await?.pop() {
            return Ok(Some(row.key.describe()));
        }
    }
    Ok(None)
}

/// A database that cannot be used, with the map of that moment.
#[derive(PartialEq, Eq)]
pub struct LostDatabase {
    map: Arc<BucketMap>,
    number: u8,
}

impl LostDatabase {
    /// Returns whether any bucket can be in it.
    pub fn is_in_use(&self) -> bool {
        self.map.uses(self.number)
    }

    /// Returns whether a bucket is in it.
    pub fn has(&self, bucket: BucketId) -> bool {
        self.map.place(bucket).database == self.number
    }
}

impl Databases {
    /// Commits a change of the map in the first database and in `others`. `edit` gets the map with its next version.
    pub(super) async fn change_map(
        &self,
        others: &[u8],
        edit: impl Fn(&mut BucketMap) -> Result<(), Error>,
    ) -> Result<Arc<BucketMap>, Error> {
        let (numbers, changed) = (others.iter().copied().chain([FIRST]).collect(), Mutex::default());
        let attempt = || async {
            let map = self.fresh_map().await.map_err(CommitError::Unavailable)?;
            let mut next = BucketMap::clone(&map);
            next.version += 1;
            edit(&mut next).map_err(CommitError::Unavailable)?;
            let branches = self.map_branches(&mut next, &numbers).await.map_err(CommitError::Unavailable)?;
            *changed.lock() = next;
            self.commit_branches(&map, branches).await
        };
        repeated(attempt).await.map_err(CommitError::into_error)?;
        self.fresh_map().await?;
        Ok(Arc::new(changed.into_inner()))
    }

    /// Returns the branches that write a map to some databases.
    async fn map_branches(
        &self,
        map: &mut BucketMap,
        numbers: &BTreeSet<u8>,
    ) -> Result<Vec<FencedBranch>, Error> {
        numbers.iter().for_each(|number| map.databases[usize::from(*number)].version = map.version);
        let mut branches = Vec::new();
        for number in numbers {
            self.open(map, *number).await?.store.refresh().await?;
            let mut fenced = self.fenced((map, *number), Branch::default(), true).await?;
            fenced.branch.transaction.put(home::bucket_map(), &Cursor { position: map.encode() });
            fenced.options.steps.push(format_step(map.has_several()));
            branches.push(fenced);
        }
        Ok(branches)
    }

    /// Makes a database of the setting a member without a share, unless it is a member.
    pub async fn add(&self, name: &str) -> Result<(), Error> {
        let (map, role) = (self.fresh_map().await?, DatabaseRole::Reserved);
        if map.number_of(name).is_some() {
            return Ok(());
        }
        let Ok(number) = u8::try_from(map.databases.len()) else {
            return refuse("255 databases were added, which is the limit");
        };
        if self.first().outgoing().await?.is_some() {
            return refuse(
                "a migration to volumes is unfinished; finish it, or run `holdall migrate --cancel`",
            );
        }
        self.further(name)?;
        let id = self.initialise(name, number).await.map_err(|error| error.in_database(name))?;
        let add = |map: &mut BucketMap| {
            if map.databases.len() != usize::from(number) {
                return refuse("another database was added meanwhile");
            }
            map.databases.push(MappedDatabase { name: name.to_owned(), id: id.clone(), role, version: 0 });
            Ok(())
        };
        self.change_map(&[], add).await.map(drop)
    }

    /// Gives an empty database its tables and its mark, and returns its id. An interrupted call can be repeated.
    async fn initialise(&self, name: &str, number: u8) -> Result<String, Error> {
        let (Some(deployment), Some(marks)) = (id_of(self.first()).await?, self.0.marks.get()) else {
            return refuse("the first database is empty");
        };
        let id = sha2::Sha256::digest(format!("{deployment}/{number}/{name}"))[..16].to_vec();
        let database = self.connect_further(&self.further(name)?.setting).await?;
        let known = id_of(&database).await?;
        if known.as_ref().is_some_and(|known| *known != hex::encode(&id))
            || any_data(&database).await?.is_some()
        {
            return refuse("it is in use, or was in use before; name an empty database");
        }
        if !allows_prepared(&database).await? {
            return refuse(format!(
                "its max_prepared_transactions is below {PREPARED_MAX}; set it to the value of max_connections, and restart PostgreSQL"
            ));
        }
        if known.is_none() {
            marks(name)
                .write(id.clone())
                .await
                .map_err(|reason| Error::database("write", "the fencing token", &reason))?;
            let mut transaction = Transaction::new();
            transaction.expect(Expect::Absent(mark_key()));
            transaction.put(mark_key(), &Cursor { position: id.clone() });
            let options = BranchOptions { steps: vec![format_step(true)], ..BranchOptions::default() };
            database.commit_branch(transaction, options).await.map_err(CommitError::into_error)?;
        }
        database.bind_further(marks(name)).await?;
        Ok(hex::encode(id))
    }

    /// Decides whether [`Self::balance`] gives a database a share.
    pub async fn set_balanced(&self, name: &str, is_balanced: bool) -> Result<(), Error> {
        self.set_role(name, if is_balanced { DatabaseRole::Balanced } else { DatabaseRole::Reserved }).await
    }

    async fn set_role(&self, name: &str, role: DatabaseRole) -> Result<(), Error> {
        let set = |map: &mut BucketMap| {
            let number = number_of(map, name)?;
            map.databases[usize::from(number)].role = role;
            match role {
                _ if map.balanced().is_empty() => refuse(format!(
                    "no other database than {name} takes a share of the buckets; add one first"
                )),
                DatabaseRole::Removed if map.uses(number) || map.moving.is_some() => {
                    refuse("another command has moved buckets meanwhile")
                }
                _ => Ok(()),
            }
        };
        self.change_map(&[], set).await.map(drop)
    }

    /// Ends a move that was interrupted, and then does those that `plan` returns.
    async fn run_moves(
        &self,
        plan: impl Fn(&BucketMap) -> Option<BucketMove>,
        report: &dyn Fn(MoveReport),
    ) -> Result<(), Error> {
        loop {
            let map = self.fresh_map().await?;
            let Some(next) = map.moving.clone().or_else(|| plan(&map)) else { return Ok(()) };
            report(BucketMover::begin(self, &map, next).await?.run().await?);
        }
    }

    /// Moves buckets until the databases have their shares.
    pub async fn balance(&self, report: &dyn Fn(MoveReport)) -> Result<(), Error> {
        self.run_moves(BucketMap::next_move, report).await
    }

    /// Moves one bucket, and keeps it there.
    pub async fn pin(&self, bucket: BucketId, name: &str, report: &dyn Fn(MoveReport)) -> Result<(), Error> {
        let map = self.fresh_map().await?;
        let (to, pinned) = (number_of(&map, name)?, MovedBuckets::Pin(folded(bucket)));
        if map.pinned.len() >= PINNED_MAX && !map.pinned.contains_key(&folded(bucket)) {
            return refuse(format!(
                "{PINNED_MAX} buckets are pinned, which is the limit; draining a database releases its own"
            ));
        }
        let plan = |map: &BucketMap| {
            Some(BucketMove::new(pinned.clone(), map.place(bucket).database, to))
                .filter(|next| next.from != to)
        };
        self.run_moves(plan, report).await?;
        if self.known_map().pinned.contains_key(&folded(bucket)) {
            return Ok(());
        }
        let pin = |map: &mut BucketMap| map.check_at_rest().map(|()| map.assign(&pinned, map.place(bucket)));
        self.change_map(&[], pin).await.map(drop)
    }

    /// Moves all buckets out of a database.
    pub async fn drain(&self, name: &str, report: &dyn Fn(MoveReport)) -> Result<(), Error> {
        self.set_role(name, DatabaseRole::Reserved).await?;
        let from = number_of(&self.known_map(), name)?;
        let unpin = |map: &BucketMap| {
            let (id, _) = map.pinned.iter().find(|(_, place)| place.database == from)?;
            Some(BucketMove::new(MovedBuckets::Unpin(*id), from, map.place_of_group(*id).database))
                .filter(|next| next.to != from)
        };
        self.run_moves(|map| map.next_move().or_else(|| unpin(map)), report).await
    }

    /// Drains a database, gives its events and tasks to the first one, and ends its use.
    pub async fn remove(&self, name: &str, report: &dyn Fn(MoveReport)) -> Result<(), Error> {
        let map = self.fresh_map().await?;
        let database = self.open(&map, number_of(&map, name)?).await?;
        if database.number == FIRST {
            return refuse(
                "the first database has the users and the names of all buckets, so it can only be drained",
            );
        }
        self.drain(name, report).await?;
        if let Some(row) = any_data(&database.store).await? {
            return refuse(format!("the database {name} still has the row {row}; run `holdall check`"));
        }
        for family in [ColumnFamily::Outbox, ColumnFamily::Due] {
            let mut after = Some(keys::all(family));
            while after.is_some() {
                let (rows, mut transaction) =
                    (database.store.rows(family, after.as_ref(), None, BATCH).await?, Transaction::new());
                after = rows.get(BATCH - 1).map(|last| last.key.clone());
                rows.into_iter().for_each(|row| transaction.copy_row(row));
                self.first().commit(transaction).await.map_err(CommitError::into_error)?;
            }
        }
        self.set_role(name, DatabaseRole::Removed).await
    }

    /// Checks that a database cannot be used.
    pub async fn lost(&self, name: &str) -> Result<LostDatabase, Error> {
        let map = self.fresh_map().await?;
        let number = number_of(&map, name)?;
        if self.is_reachable(&map, number) {
            return refuse(format!("the database {name} answers, so remove it without --lost"));
        }
        Ok(LostDatabase { map, number })
    }

    /// Ends the use of a lost database, and a move that it is part of. The rows of its buckets must be gone from the first database.
    pub async fn remove_lost(&self, LostDatabase { map, number }: LostDatabase) -> Result<(), Error> {
        let ended = map.moving.as_ref().filter(|moving| [moving.from, moving.to].contains(&number));
        let source = ended.map(|moving| moving.from).filter(|from| *from != number);
        if let Some(ended) = ended
            && (ended.phase == MovePhase::Cleaning) == (ended.to == number)
        {
            // The lost database had the moving buckets, and the other one has copies of some of their rows.
            let other = &self.open(&map, source.unwrap_or(ended.to)).await?.store;
            visit_rows(&other.snapshot().await?, &map, async |keys| other.delete_rows(keys).await).await?;
        }
        let since = self.first().time().await?;
        let remove = |next: &mut BucketMap| {
            next.vacate(number, since);
            next.databases[usize::from(number)].role = DatabaseRole::Removed;
            next.moving.take_if(|_| ended.is_some());
            if next.balanced().is_empty() {
                next.databases[usize::from(FIRST)].role = DatabaseRole::Balanced;
            }
            if next.version == map.version + 1 {
                Ok(())
            } else {
                refuse("the databases have changed meanwhile")
            }
        };
        self.change_map(source.as_slice(), remove).await?;
        match source.zip(ended) {
            Some((source, ended)) => delete_log(&self.open(&map, source).await?.store, ended.id).await,
            None => Ok(()),
        }
    }

    /// Ends a move that has not ended. Returns whether its buckets stay in their source, or `None` if there is no move.
    pub async fn cancel_move(&self) -> Result<Option<bool>, Error> {
        let map = self.fresh_map().await?;
        let Some(moving) = map.moving.clone() else { return Ok(None) };
        BucketMover::begin(self, &map, moving).await?.cancel().await.map(Some)
    }
}

/// Returns whether a database allows the prepared transactions of at least one server.
pub(super) async fn allows_prepared(database: &SqlMetadataStore) -> Result<bool, Error> {
    let limit = database.run(|engine| async move {
        let limit =
            engine.connect().await?.number("SELECT current_setting('max_prepared_transactions')::int").await;
        limit.map_err(|error| failure("read", &error))
    });
    Ok(limit.await?.is_some_and(|limit| limit >= PREPARED_MAX as i32))
}
