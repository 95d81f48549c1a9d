//! Moves the data out of a database that servers use: triggers record the keys of changed rows, and a lock pauses all writes at
//! the end. Both are in the database, because any server may write.
//!
//! A key leaves the change log when it is read, so the log serves one copy. The newest one owns it, and the others cannot finish.

use std::sync::Arc;
use std::time::Duration;

use super::SqlMetadataStore;
use super::column;
use super::engine::failure;
use super::link::Link;
use super::link::Step;
use super::schema;
use super::schema::RETIRED;
use super::statements::Param;
use super::statements::Statement;
use super::statements::table;
use crate::meta::Error;
use crate::meta::Transaction;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::RowKey;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::sys::timer;

/// Function of the triggers.
const FUNCTION: &str = "CREATE TABLE IF NOT EXISTS holdall.changed (f text NOT NULL, k bytea NOT NULL); \
     CREATE OR REPLACE FUNCTION holdall.record_change() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN \
     IF TG_TABLE_NAME = 'usage' THEN \
     INSERT INTO holdall.changed VALUES (TG_TABLE_NAME, int8send(coalesce(NEW.bucket, OLD.bucket))); \
     ELSIF TG_OP = 'DELETE' THEN INSERT INTO holdall.changed VALUES (TG_TABLE_NAME, OLD.k); \
     ELSE INSERT INTO holdall.changed VALUES (TG_TABLE_NAME, NEW.k); END IF; RETURN NULL; END $$";

/// Owner of a change log that is being dropped. No copy has that id.
const CANCELLED: &[u8] = b"cancelled";

/// Attempts to drop the change log, and the pause between two. They outlast the commits of a busy server, but no dump.
const DROP_ATTEMPTS: usize = 10;
const DROP_PAUSE: Duration = Duration::from_millis(500);

/// Pause of all writes to the database. It ends when this is dropped, or when the process ends.
pub struct PausedWrites {
    store: SqlMetadataStore,
    link: Arc<Link>,
}

/// Returns the column families. Commits change the counters last, so they are locked last.
fn families() -> impl Iterator<Item = ColumnFamily> {
    ColumnFamily::ALL
        .iter()
        .copied()
        .filter(|family| *family != ColumnFamily::Usage)
        .chain([ColumnFamily::Usage])
}

impl SqlMetadataStore {
    /// Makes the copy with this id the owner of the change log, and records the changes from now on.
    #[doc(hidden)]
    pub async fn begin_outgoing(&self, id: &[u8]) -> Result<(), Error> {
        self.set_outgoing(Some(id)).await?;
        self.record_changes().await
    }

    /// Returns the id of the copy that owns the change log.
    #[doc(hidden)]
    pub async fn outgoing(&self) -> Result<Option<Vec<u8>>, Error> {
        Ok(self.get::<Cursor>(&SystemRow::Outgoing.row()).await?.map(|row| row.record.position))
    }

    /// Drops the change log and its triggers, if there are any. A copy that still runs cannot finish afterwards.
    #[doc(hidden)]
    pub async fn cancel_outgoing(&self) -> Result<(), Error> {
        self.set_outgoing(Some(CANCELLED)).await?;
        // Readers of a table queue behind a statement that waits for it, so each one waits only briefly.
        let triggers = families().map(|family| {
            format!(
                "SET LOCAL lock_timeout = '200ms'; DROP TRIGGER IF EXISTS record_change ON {}",
                table(family)
            )
        });
        let log = "DROP FUNCTION IF EXISTS holdall.record_change; DROP TABLE IF EXISTS holdall.changed";
        let (steps, mut attempts) = (Vec::from_iter(triggers.chain([log.to_owned()])), 1..DROP_ATTEMPTS);
        while let Err(error) = self.run_singly("drop the change log", steps.clone()).await {
            attempts.next().ok_or(error)?;
            timer::sleep(DROP_PAUSE).await;
        }
        self.set_outgoing(None).await
    }

    async fn set_outgoing(&self, id: Option<&[u8]>) -> Result<(), Error> {
        let (row, mut transaction) = (SystemRow::Outgoing.row(), Transaction::new());
        match id {
            Some(id) => transaction.put(row, &Cursor { position: id.to_vec() }),
            None => transaction.delete(row),
        }
        let committed = self.commit(transaction).await;
        committed
            .map(drop)
            .map_err(|error| Error::database("write", "the owner of the change log", &error.to_string()))
    }

    /// Runs each statement in its own transaction, so that it waits for the running commits of one table only.
    async fn run_singly(&self, action: &'static str, steps: Vec<String>) -> Result<(), Error> {
        self.run(|engine| async move {
            let link = engine.connect().await?;
            for step in steps {
                link.batch(&step).await.map_err(|error| failure(action, &error))?;
            }
            Ok(())
        })
        .await
    }

    /// Records the keys of all rows that change after this call.
    pub async fn record_changes(&self) -> Result<(), Error> {
        let trigger = |family| {
            format!(
                "CREATE OR REPLACE TRIGGER record_change AFTER INSERT OR UPDATE OR DELETE ON {} \
                 FOR EACH ROW EXECUTE FUNCTION holdall.record_change()",
                table(family)
            )
        };
        let steps = std::iter::once(FUNCTION.to_owned()).chain(families().map(trigger));
        self.run_singly("record changes", steps.collect()).await
    }

    /// Returns up to `limit` keys of changed rows, and forgets them. After an error, some may be lost, and only a comparison
    /// finds their rows.
    pub async fn take_changes(&self, limit: usize) -> Result<Vec<RowKey>, Error> {
        self.take_changes_of(&[], limit).await
    }

    /// The same for the copy with this id. It gets no key while another one owns the change log.
    #[doc(hidden)]
    pub async fn take_changes_of(&self, id: &[u8], limit: usize) -> Result<Vec<RowKey>, Error> {
        let step =
            Step::new(Statement::TakeChanges, [Param::Number(limit as i64), Param::Bytes(id.to_vec())]);
        let rows = self.run(|engine| async move { engine.scan(&step).await }).await?;
        let mut changed = Vec::with_capacity(rows.len());
        for row in &rows {
            let name: String = column(row, 0)?;
            let family = families().find(|family| family.name() == name);
            let family = family.ok_or_else(|| Error::corrupt("holdall.changed", "an unknown table"))?;
            changed.push(RowKey::from_parts(family, column(row, 1)?));
        }
        Ok(changed)
    }

    /// Returns the number of changes that [`Self::take_changes`] has not returned yet.
    pub async fn count_changes(&self) -> Result<usize, Error> {
        let count = self.run(|engine| async move {
            let link = engine.connect().await?;
            let count = link.number("SELECT count(*)::int FROM holdall.changed").await;
            count.map_err(|error| failure("count the changes", &error))
        });
        Ok(count.await?.and_then(|count| usize::try_from(count).ok()).unwrap_or_default())
    }

    /// Waits for the running commits of all servers, and lets no other begin.
    pub async fn pause_writes(&self) -> Result<PausedWrites, Error> {
        let tables: Vec<String> = families().map(table).collect();
        let lock =
            format!("BEGIN; SET LOCAL lock_timeout = '5s'; LOCK TABLE {} IN SHARE MODE", tables.join(", "));
        let link = self.run(|engine| async move {
            let link = engine.connect().await?;
            link.batch(&lock).await.map_err(|error| failure("pause writes", &error))?;
            Ok(Arc::new(link))
        });
        Ok(PausedWrites { link: link.await?, store: self.clone() })
    }

    /// Returns whether the data of a deployment has moved out of the database, so that no server can use it.
    pub async fn is_retired(&self) -> Result<bool, Error> {
        self.run(|engine| async move { schema::is_retired(&engine.connect().await?).await }).await
    }

    /// Returns whether the data of this deployment has moved out of the database.
    pub async fn has_moved_out(&self, deployment: &[u8]) -> Result<bool, Error> {
        let id: String = deployment.iter().map(|byte| format!("{byte:02x}")).collect();
        let query = format!(
            "SELECT count(*)::int FROM {RETIRED}.system WHERE k = 'deployment'::bytea AND encode(v, 'hex') LIKE '%{id}%'"
        );
        let found = self.run(|engine| async move {
            let link = engine.connect().await?;
            // Without the schema, the query fails.
            Ok(link.number(&query).await.ok().flatten())
        });
        Ok(found.await?.is_some_and(|count| count > 0))
    }

    /// Returns whether another copy than the one with this id has retired the tables. Earlier releases did not record the id.
    #[doc(hidden)]
    pub async fn has_moved_elsewhere(&self, id: &[u8]) -> Result<bool, Error> {
        let query = format!(
            "SELECT count(*)::int FROM {RETIRED}.system WHERE k = 'migration/outgoing'::bytea AND position('\\x{}'::bytea IN v) = 0",
            hex::encode(id)
        );
        self.run(|engine| async move {
            let count = engine.connect().await?.number(&query).await;
            Ok(count
                .map_err(|error| failure("read the retired tables", &error))?
                .is_some_and(|count| count > 0))
        })
        .await
    }
}

impl PausedWrites {
    /// Ends the use of the tables by all servers, and the pause. The data stays in the schema `holdall_moved`.
    pub async fn retire_tables(self) -> Result<(), Error> {
        let Self { store, link } = self;
        store
            .run(|engine| async move {
                // A database that was added during the copy has buckets that the copy lacks.
                schema::check_format(&engine, &link).await?;
                let retired = link.batch(&format!("ALTER SCHEMA holdall RENAME TO {RETIRED}; COMMIT")).await;
                retired.map_err(|error| failure("retire the tables", &error))
            })
            .await
    }
}
