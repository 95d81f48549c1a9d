//! The rows of one moment, on either engine. Backups and the copy to a standby read them.

use std::collections::HashMap;
use std::sync::mpsc;

use tokio::sync::oneshot;

use crate::meta::ColumnFamily;
use crate::meta::DatabasesSnapshot;
use crate::meta::ReplicaSnapshot;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::RowPage;
use crate::resources::blocking::PendingTask;
use crate::resources::blocking::ThreadPool;
use crate::store::Error;
use crate::store::Store;
use crate::store::engines::MetadataEngine;

/// Maximum number of rows and bytes of a page.
const PAGE: (usize, usize) = (1000, 2 << 20);

/// Maximum number of rows of a page in a shared database, if rows can be long. It cannot limit the bytes.
const LONG_ROWS: usize = 100;

type SnapshotRead = Box<dyn FnOnce(&ReplicaSnapshot<'_>) + Send>;

/// The rows of one moment. The engine keeps their old values until this is dropped.
pub(in crate::recovery) enum Snapshot {
    /// A thread owns the snapshot of RocksDB, and runs the reads.
    Local {
        reads: mpsc::Sender<SnapshotRead>,
        _thread: PendingTask<()>,
    },
    Shared(DatabasesSnapshot),
}

impl Snapshot {
    /// Returns a snapshot with all commits that have ended.
    pub(in crate::recovery) async fn of(store: &Store) -> Result<Self, Error> {
        let reader = match &store.metadata {
            MetadataEngine::Local(local) => local.store().reader()?,
            MetadataEngine::Shared(database) => return Ok(Self::Shared(database.snapshot().await?)),
        };
        let (reads, waiting) = mpsc::channel::<SnapshotRead>();
        let _thread = ThreadPool::new("snapshot", 1).start(move || {
            let snapshot = reader.rows_of_now();
            waiting.into_iter().for_each(|read| read(&snapshot));
        })?;
        // The first read ends after the thread has taken the snapshot.
        ask(&reads, |_| Ok(())).await?;
        Ok(Self::Local { reads, _thread })
    }

    /// Returns the next rows of the column family of `after`. With [`keys::all`](crate::meta::keys::all), it returns the first.
    pub(in crate::recovery) async fn rows_after(&self, after: &RowKey) -> Result<RowPage, Error> {
        let (family, after) = (after.family(), after.clone());
        match self {
            Self::Local { reads, .. } => {
                ask(reads, move |snapshot| snapshot.rows(family, Some(&after), PAGE)).await
            }
            Self::Shared(snapshot) => {
                let is_long = matches!(family, ColumnFamily::Inline | ColumnFamily::Bucket);
                Ok(snapshot.rows(after, if is_long { LONG_ROWS } else { PAGE.0 }).await?)
            }
        }
    }

    /// Returns those of the rows that exist.
    pub(in crate::recovery) async fn rows(&self, keys: Vec<RowKey>) -> Result<HashMap<RowKey, Row>, Error> {
        let rows = match self {
            _ if keys.is_empty() => Vec::new(),
            Self::Local { reads, .. } => ask(reads, move |snapshot| snapshot.existing_rows(&keys)).await?,
            Self::Shared(snapshot) => snapshot.existing_rows(&keys).await?,
        };
        Ok(rows.into_iter().map(|row| (row.key.clone(), row)).collect())
    }
}

async fn ask<T: Send + 'static>(
    reads: &mpsc::Sender<SnapshotRead>,
    read: impl FnOnce(&ReplicaSnapshot<'_>) -> Result<T, crate::meta::Error> + Send + 'static,
) -> Result<T, Error> {
    let (answer, answered) = oneshot::channel();
    // If the thread has ended, the sender of the answer is dropped.
    let _ = reads.send(Box::new(move |snapshot| drop(answer.send(read(snapshot)))));
    Ok(answered.await.map_err(|_| Error::internal("read a snapshot", "its thread has exited"))??)
}
