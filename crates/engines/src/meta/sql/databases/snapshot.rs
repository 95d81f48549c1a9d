//! The rows of all databases at one moment. Commits wait while the snapshots of the databases begin.

use std::sync::Arc;

use futures_util::future::try_join_all;

use super::Databases;
use super::map::BucketMap;
use super::map::FIRST;
use super::read::merge;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::RowPage;
use crate::meta::keys::ColumnFamily;
use crate::meta::sql::snapshot::SqlSnapshot;
use crate::meta::sql::statements::MAP_LOCK;

/// The rows of one moment. The transactions end when this is dropped.
pub struct DatabasesSnapshot {
    map: Arc<BucketMap>,
    snapshots: Vec<(u8, SqlSnapshot)>,
}

impl Databases {
    /// Returns a snapshot with all commits that have ended.
    pub async fn snapshot(&self) -> Result<DatabasesSnapshot, Error> {
        if self.is_single() {
            return Ok(DatabasesSnapshot {
                map: self.known_map(),
                snapshots: vec![(FIRST, self.first().snapshot().await?)],
            });
        }
        loop {
            let map = self.fresh_map().await?;
            let snapshots = self.begin_snapshots(&map).await?;
            if self.fresh_map().await?.version == map.version {
                return Ok(DatabasesSnapshot { map, snapshots });
            }
        }
    }

    async fn begin_snapshots(&self, map: &BucketMap) -> Result<Vec<(u8, SqlSnapshot)>, Error> {
        let mut numbers = map.members();
        // As in a commit, the first database is locked last.
        numbers.rotate_left(1);
        let connect = |number: u8| async move {
            let store = &self.open(map, number).await?.store;
            let connected = tokio::try_join!(SqlSnapshot::connect(store), SqlSnapshot::connect(store));
            let (lock, snapshot) =
                connected.map_err(|error| error.in_database(&map.database(number).name))?;
            Ok::<_, Error>((lock, (number, snapshot)))
        };
        let (locks, snapshots): (Vec<_>, Vec<_>) =
            try_join_all(numbers.into_iter().map(connect)).await?.into_iter().unzip();
        let pause = format!(
            "BEGIN; SET LOCAL lock_timeout = '4s'; SET LOCAL idle_in_transaction_session_timeout = '4s'; \
             SELECT pg_advisory_xact_lock({MAP_LOCK})"
        );
        for lock in &locks {
            lock.batch(pause.clone()).await?;
        }
        try_join_all(snapshots.iter().map(|(_, snapshot)| snapshot.begin())).await?;
        // This fails if a lock has ended early.
        try_join_all(locks.iter().map(|lock| lock.batch("COMMIT".to_owned()))).await?;
        Ok(snapshots)
    }
}

impl DatabasesSnapshot {
    /// Returns the next rows of the column family of `after`, up to `limit` from each database.
    pub async fn rows(&self, mut after: RowKey, limit: usize) -> Result<RowPage, Error> {
        let family = after.family();
        // The keys of these rows do not show which of their copies count.
        if matches!(family, ColumnFamily::Part | ColumnFamily::Inline | ColumnFamily::BlobRef) {
            self.map.check_at_rest()?;
        }
        loop {
            let pages = try_join_all(
                self.snapshots.iter().map(|(_, snapshot)| snapshot.rows(family, Some(&after), limit)),
            )
            .await?;
            match merge(&self.map, self.snapshots.iter().map(|(number, _)| *number).zip(pages).collect()) {
                (rows, Some(end)) if rows.is_empty() => after = end,
                (rows, end) => return Ok(RowPage { rows, is_last: end.is_none() }),
            }
        }
    }

    /// Returns those of the rows that exist, in any order.
    pub async fn existing_rows(&self, keys: &[RowKey]) -> Result<Vec<Row>, Error> {
        let mut rows = Vec::new();
        for (number, snapshot) in &self.snapshots {
            rows.extend(
                snapshot
                    .existing_rows(keys)
                    .await?
                    .into_iter()
                    .filter(|row| self.map.counts(&row.key, *number)),
            );
        }
        Ok(rows)
    }
}
