//! The state of the further databases, and the operations on their marks.

use std::time::Duration;

use futures_util::future::join_all;

use super::Databases;
use super::MarkStores;
use super::map::BucketMap;
use super::map::DatabaseRole;
use super::map::FIRST;
use super::map::GROUPS;
use super::membership::allows_prepared;
use super::read_map;
use crate::base::BucketId;
use crate::meta::DatabaseState;
use crate::meta::Error;
use crate::meta::Garbage;
use crate::meta::sql::SqlMetadataStore;
use crate::sys::timer::timeout;

/// Time limit for a database while an operator waits for the status.
const PROBE_MAX: Duration = Duration::from_secs(4);

/// Largest difference between the clocks of two databases, in microseconds. The age of a reclaim row is wrong by as much.
const CLOCK_SKEW_MAX: u64 = 1_000_000;

/// A database of the deployment.
#[derive(Debug, Clone)]
pub struct DatabaseSummary {
    pub number: u8,
    pub name: String,
    /// Its share of the buckets that are not pinned, from 0 to 1.
    pub share: f64,
    pub pinned: usize,
    /// `false` if it only gets pinned buckets.
    pub is_balanced: bool,
    pub state: DatabaseState,
}

impl BucketMap {
    /// Fails while buckets move.
    pub(super) fn check_at_rest(&self) -> Result<(), Error> {
        let Some(moving) = &self.moving else { return Ok(()) };
        let [from, to] = [moving.from, moving.to].map(|number| &self.database(number).name);
        Err(Error::refused(format!(
            "buckets are moving from the database {from} to {to}: wait for the command, or resolve an \
             interrupted move with `holdall database balance` or `holdall database cancel`"
        )))
    }
}

impl Databases {
    /// Returns whether a database has answered recently.
    pub(super) fn is_reachable(&self, map: &BucketMap, number: u8) -> bool {
        self.opened(map, number).is_none_or(|opened| opened.is_ok_and(|open| open.store.is_reachable()))
    }

    /// Returns whether all databases have answered recently.
    pub fn are_reachable(&self) -> bool {
        let map = self.known_map();
        map.members().into_iter().all(|number| self.is_reachable(&map, number))
    }

    /// Returns whether the database of a bucket can acknowledge commits now.
    pub fn accepts_commits(&self, bucket: BucketId) -> bool {
        let map = self.known_map();
        self.opened(&map, map.place(bucket).database)
            .is_none_or(|opened| opened.is_ok_and(|open| !open.store.has_stopped()))
    }

    /// Returns whether a new bucket with this id would be in a database that serves all writes.
    pub fn accepts_new(&self, bucket: BucketId) -> bool {
        let map = self.known_map();
        self.summary(&map, map.place(bucket).database).state.serves_writes()
    }

    /// Describes the move that has not ended, as far as this server knows.
    pub fn unfinished_move(&self) -> Option<String> {
        self.known_map().check_at_rest().err().map(|error| error.to_string())
    }

    /// Fails while buckets move. Otherwise returns a number that changes with the next move.
    pub async fn check_at_rest(&self) -> Result<u64, Error> {
        let map = self.fresh_map().await?;
        map.check_at_rest().map(|()| map.version)
    }

    /// Returns what this server knows of each database. Sends no statement.
    pub fn summaries(&self) -> Vec<DatabaseSummary> {
        let map = self.known_map();
        map.members().into_iter().map(|number| self.summary(&map, number)).collect()
    }

    fn summary(&self, map: &BucketMap, number: u8) -> DatabaseSummary {
        let failed =
            |error: Error| DatabaseState { failure: Some(error.to_string()), ..DatabaseState::default() };
        DatabaseSummary {
            number,
            name: map.database(number).name.clone(),
            share: map.groups_in(number).len() as f64 / GROUPS as f64,
            pinned: map.pinned.values().filter(|place| place.database == number).count(),
            is_balanced: map.database(number).role == DatabaseRole::Balanced,
            state: self
                .opened(map, number)
                .map(|opened| opened.map_or_else(failed, |open| open.store.state()))
                .unwrap_or_default(),
        }
    }

    /// Asks each further database whether it answers. Returns the summaries of all databases, and the mistakes in their setup.
    pub async fn probe(&self) -> Result<(Vec<DatabaseSummary>, Vec<String>), Error> {
        let map = &if self.is_single() { self.known_map() } else { self.fresh_map().await? };
        let probe = |number| async move {
            let silent = |_| Err(Error::database("read", "the database", "no answer"));
            let mistake = timeout(PROBE_MAX, self.setup_mistake(map, number)).await.unwrap_or_else(silent);
            let mut summary = self.summary(map, number);
            summary.state.failure = summary.state.failure.or(mistake.as_ref().err().map(ToString::to_string));
            let mistake =
                mistake.ok().flatten().map(|mistake| format!("the database {} {mistake}", summary.name));
            (summary, mistake)
        };
        let (summaries, mistakes): (_, Vec<_>) =
            join_all(map.members().into_iter().map(probe)).await.into_iter().unzip();
        Ok((summaries, mistakes.into_iter().flatten().collect()))
    }

    async fn setup_mistake(&self, map: &BucketMap, number: u8) -> Result<Option<&'static str>, Error> {
        if number == FIRST {
            return Ok(None);
        }
        let database = &self.open(map, number).await?.store;
        database.refresh_mark().await?;
        database.probe_first_commit().await?;
        let (before, time, after) =
            (self.first().time().await?, database.time().await?, self.first().time().await?);
        if time + CLOCK_SKEW_MAX < before || time > after + CLOCK_SKEW_MAX {
            return Ok(Some("has another time than the first one; synchronise their clocks"));
        }
        let mistake = "allows too few prepared transactions, so new buckets, shares and copies fail; raise max_prepared_transactions";
        Ok((!allows_prepared(database).await?).then_some(mistake))
    }

    /// Returns all further databases with their names. Fails if one cannot be opened.
    async fn all_further(&self) -> Result<Vec<(String, SqlMetadataStore)>, Error> {
        let (map, mut further) =
            (if self.is_single() { self.known_map() } else { self.map().await? }, Vec::new());
        for number in map.members().into_iter().skip(1) {
            further.push((map.database(number).name.clone(), self.open(&map, number).await?.store.clone()));
        }
        Ok(further)
    }

    /// Returns whether each database allows the deletion of parts now. The first one has the hold.
    pub async fn may_delete(&self, garbage: Garbage) -> Result<bool, Error> {
        for (_, database) in self.all_further().await? {
            if !database.may_delete(garbage).await? {
                return Ok(false);
            }
        }
        self.first().may_delete(garbage).await
    }

    /// Writes the marks that cover the changes of this server.
    pub async fn mark_last_changes(&self) -> Result<(), Error> {
        let all = self.open_further().chain([self.0.first.clone()]);
        join_all(all.map(|open| async move { open.store.mark_last_changes().await }))
            .await
            .into_iter()
            .collect()
    }

    /// Returns the reason why a server would refuse a further database.
    pub async fn further_mismatch(&self, marks: &MarkStores) -> Result<Option<String>, Error> {
        for (name, database) in self.all_further().await? {
            if let Some(mismatch) = database.mismatch(marks(&name)).await? {
                return Ok(Some(format!("the database {name}: {mismatch}")));
            }
        }
        Ok(None)
    }

    /// Refuses databases between whose states buckets have moved: the map would point to rows that are not there.
    pub async fn check_same_map(&self) -> Result<(), Error> {
        let (map, _) = read_map(self.first()).await?;
        for (name, database) in self.all_further().await? {
            if map.number_of(&name).map(|number| map.database(number).version)
                != Some(read_map(&database).await?.0.version)
            {
                return Err(Error::refused(format!(
                    "the database {name} and the first one are from different times, between which buckets have moved; restore all \
                     databases to the same time"
                )));
            }
        }
        Ok(())
    }

    /// Makes each further database and the part store belong to each other.
    pub async fn adopt_further(&self, marks: &MarkStores) -> Result<(), Error> {
        for (name, database) in self.all_further().await? {
            database
                .adopt(marks(&name), Some(Duration::ZERO))
                .await
                .map_err(|error| error.in_database(&name))?;
        }
        Ok(())
    }
}
