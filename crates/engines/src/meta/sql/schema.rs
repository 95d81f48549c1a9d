//! Tables of the schema `holdall`. Each column family is a table of keys and values, with the bytes that RocksDB
//! would have.

use super::SqlMetadataStore;
use super::engine::Engine;
use super::engine::failure;
use super::link::Link;
use super::link::Step;
use super::statements::Param;
use super::statements::Statement;
use super::statements::table;
use crate::base::DATA_FORMAT;
use crate::meta::Error;
use crate::meta::error::MetadataErrorKind;
use crate::meta::keys::ColumnFamily;
use tokio_postgres::error::SqlState;

/// Added to the format of a database that is one of several. A server that saw only this one would delete the parts of the
/// others.
const ONE_OF_SEVERAL: i32 = 1000;

/// The value that releases up to format 13 store in a database that is one of several. In any other they store 1.
const OLD_ONE_OF_SEVERAL: i32 = 2;

/// Settings of the role in this database.
///
/// Every statement finds its rows with the primary key. While a table is small, PostgreSQL may still plan to read
/// all of it, and keep such a plan when the table grows. So it is told not to.
///
/// The timeouts end the transaction of a server that has vanished, and the wait of others for its locks. Neither
/// ends a commit that waits for a standby.
///
/// With its own `synchronous_commit`, the role does not follow a later change for the whole database.
///
/// PostgreSQL reports a commit whose wait for a standby was cancelled as a success. Only a warning tells the difference.
const SETTINGS: [(&str, &str); 8] = [
    ("client_min_messages", "notice"),
    ("synchronous_commit", "on"),
    ("enable_seqscan", "off"),
    ("enable_bitmapscan", "off"),
    ("enable_sort", "off"),
    ("jit", "off"),
    ("idle_in_transaction_session_timeout", "30s"),
    ("lock_timeout", "10s"),
];

const SYNCHRONOUS: &str = "synchronous_commit";

/// Name of the schema after the data has moved out. No server uses it.
pub(super) const RETIRED: &str = "holdall_moved";

/// Advisory lock of the server that creates the tables. Others wait.
const CREATING: i64 = 0x0068_6f6c_6461_6c6c;

/// Creates the tables if there are none, and checks their format.
pub(super) async fn open(engine: &Engine) -> Result<(), Error> {
    // If pgbouncer does not track prepared statements, the second connection has that of the first one, and fails.
    let first = engine.connect().await?;
    first.rows(&Step::new(Statement::Time, [])).await.map_err(|error| failure("open", &error))?;
    let link = engine.connect().await?;
    match format(&link).await? {
        Some(_) => check_format(engine, &link).await.and(check_keys(&link).await)?,
        None if engine.is_read_only => {}
        // New tables would be an empty deployment for servers that still run.
        None if is_retired(&link).await? => {
            engine.health.answered();
            return Ok(());
        }
        None => link.batch(&definition()).await.map_err(|error| failure("create the tables", &error))?,
    }
    if !engine.is_read_only {
        link.batch(&invalidation_table()).await.map_err(|error| failure("create the tables", &error))?;
    }
    let mut found = unsafe_settings(&link).await?;
    if engine.is_read_only {
        // A server corrects this setting at its start.
        found.retain(|setting| !setting.starts_with(SYNCHRONOUS));
    } else {
        found = configure(engine, &link, &found).await?;
    }
    *engine.unsafe_settings.lock() = found;
    engine.health.answered();
    Ok(())
}

/// Refuses a database in which a table or its primary key is missing.
async fn check_keys(link: &Link) -> Result<(), Error> {
    let families = ColumnFamily::ALL.iter().filter(|family| **family != ColumnFamily::Usage);
    let names: Vec<String> = families
        .map(|family| family.name())
        .chain(["usage", "generation"])
        .map(|name| format!("'{name}'"))
        .collect();
    let query = format!(
        "SELECT name FROM unnest(ARRAY[{}]) AS name WHERE NOT EXISTS (SELECT FROM pg_index \
         WHERE indrelid = to_regclass('holdall.' || quote_ident(name)) AND indisprimary)",
        names.join(", ")
    );
    let missing = link.texts(&query).await.map_err(|error| failure("open", &error))?.join(", ");
    let reason = format!(
        "it is incomplete, as after an interrupted restore; these tables or their primary keys are missing: {missing}"
    );
    if missing.is_empty() { Ok(()) } else { Err(Error::database("open", "the database", &reason)) }
}

/// Refuses tables that a later release has changed, and one of several databases without the others.
pub(super) async fn check_format(engine: &Engine, link: &Link) -> Result<(), Error> {
    let Some(stored) = format(link).await? else { return Ok(()) };
    let format = (stored % ONE_OF_SEVERAL) as u16;
    if format > DATA_FORMAT {
        return Err(Error::new("open", "the schema holdall", MetadataErrorKind::Newer(format)));
    }
    if (stored >= ONE_OF_SEVERAL || stored == OLD_ONE_OF_SEVERAL) && !engine.knows_others {
        return Err(Error::refused(
            "the metadata is in several databases: a server needs the others in storage.engines.databases, and `holdall migrate` \
             needs a single database; see `holdall database remove`"
                .to_owned(),
        ));
    }
    Ok(())
}

/// Returns the statement that records whether a database is one of several.
pub(super) fn format_step(has_others: bool) -> Step {
    Step::new(Statement::SetFormat, [Param::Small(Some(has_others.into()))])
}

/// Returns the SQL of [`format_step`]. It keeps the format, because a command may be newer than the running servers.
pub(super) fn set_format() -> String {
    format!(
        "UPDATE holdall.generation SET format = CASE WHEN format <= {OLD_ONE_OF_SEVERAL} THEN 1 + $1::int \
         ELSE format % {ONE_OF_SEVERAL} + {ONE_OF_SEVERAL} * $1::int END WHERE id = 1"
    )
}

impl SqlMetadataStore {
    /// Records the format of this release. Servers of earlier releases then stop using the database, and no longer start.
    #[doc(hidden)]
    pub async fn raise_format(&self) -> Result<(), Error> {
        let raise = format!(
            "UPDATE holdall.generation SET format = {DATA_FORMAT} + CASE WHEN format = {OLD_ONE_OF_SEVERAL} OR \
             format >= {ONE_OF_SEVERAL} THEN {ONE_OF_SEVERAL} ELSE 0 END WHERE id = 1 AND format % {ONE_OF_SEVERAL} < {DATA_FORMAT}"
        );
        self.run(|engine| async move {
            let link = engine.connect().await?;
            // Only the first start after an upgrade writes, so later ones also work while commits wait for a standby.
            match format(&link).await? {
                Some(stored) if stored % ONE_OF_SEVERAL < DATA_FORMAT.into() => {
                    link.batch(&raise).await.map_err(|error| failure("upgrade", &error))
                }
                _ => Ok(()),
            }
        })
        .await
    }
}

/// Returns the settings of a session with which a crash or a failover loses acknowledged writes, as `name = value`.
pub(super) async fn unsafe_settings(link: &Link) -> Result<Vec<String>, Error> {
    let query = "SELECT name || ' = ' || current_setting(name) \
                 FROM unnest(ARRAY['fsync', 'full_page_writes', 'synchronous_commit']) AS name \
                 WHERE current_setting(name) IN ('off', 'local')";
    link.texts(query).await.map_err(|error| failure("read", &error))
}

/// Gives the role its settings, and makes the database sync each of its commits. `found` are the unsafe settings before. Returns
/// those that only the operator of the database can change.
async fn configure(engine: &Engine, link: &Link, found: &[String]) -> Result<Vec<String>, Error> {
    link.batch(&settings()).await.map_err(|error| failure("configure", &error))?;
    let asynchronous =
        |found: &[String]| found.iter().find(|setting| setting.starts_with(SYNCHRONOUS)).cloned();
    let Some(setting) = asynchronous(found) else { return Ok(found.to_vec()) };
    tracing::warn!(
        "the database has {setting}, which can lose acknowledged writes; it is turned on for this role"
    );
    let set = format!(
        "BEGIN; SELECT pg_advisory_xact_lock({CREATING}); SET LOCAL synchronous_commit TO on; DO $$ BEGIN EXECUTE \
         format('ALTER ROLE CURRENT_USER IN DATABASE %I SET synchronous_commit TO on', current_database()); END $$; COMMIT"
    );
    link.batch(&set).await.map_err(|error| failure("configure", &error))?;
    let left = unsafe_settings(&engine.connect().await?).await?;
    let reason = "synchronous_commit stays off; remove it from the options of the URL, or restart pgbouncer";
    match asynchronous(&left) {
        Some(_) => Err(Error::database("open", "the database", reason)),
        None => Ok(left),
    }
}

/// Returns whether the data has moved out of the database.
pub(super) async fn is_retired(link: &Link) -> Result<bool, Error> {
    let query = format!(
        "SELECT count(*) FILTER (WHERE nspname = '{RETIRED}')::int - count(*) FILTER (WHERE nspname = 'holdall')::int \
         FROM pg_namespace"
    );
    let found = link.number(&query).await.map_err(|error| failure("open", &error))?;
    Ok(found == Some(1))
}

/// Returns the format of the tables, or `None` if there are none.
async fn format(link: &Link) -> Result<Option<i32>, Error> {
    match link.number("SELECT format FROM holdall.generation WHERE id = 1").await {
        Ok(format) => Ok(format),
        Err(error) if matches!(error.code(), Some(code) if *code == SqlState::UNDEFINED_TABLE || *code == SqlState::INVALID_SCHEMA_NAME) => {
            Ok(None)
        }
        Err(error) => Err(failure("open", &error)),
    }
}

/// Returns the SQL that creates all tables, in one transaction. If another server was first, it changes nothing.
/// `CREATE SCHEMA IF NOT EXISTS` would need the permission to create a schema even if there is one.
fn definition() -> String {
    let mut sql = format!(
        "BEGIN; SELECT pg_advisory_xact_lock({CREATING}); \
         DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'holdall') THEN CREATE SCHEMA holdall; END IF; END $$; \
         CREATE TABLE IF NOT EXISTS holdall.usage (bucket bigint, slot int, versioning int NOT NULL, \
         objects bigint NOT NULL, bytes bigint NOT NULL, objects_max bigint, bytes_max bigint, \
         PRIMARY KEY (bucket, slot)) WITH (fillfactor = 20); \
         CREATE TABLE IF NOT EXISTS holdall.generation (id int PRIMARY KEY, format int NOT NULL, \
         buckets bigint NOT NULL, identities bigint NOT NULL) WITH (fillfactor = 10); \
         INSERT INTO holdall.generation VALUES (1, {DATA_FORMAT}, 1, 1), (2, 0, 0, 0) ON CONFLICT DO NOTHING; "
    );
    for family in ColumnFamily::ALL.iter().filter(|family| **family != ColumnFamily::Usage) {
        let table = table(*family);
        sql += &format!("CREATE TABLE IF NOT EXISTS {table} (k bytea PRIMARY KEY, v bytea NOT NULL); ");
    }
    // Bodies of clients are often compressed already.
    sql + "ALTER TABLE holdall.inline ALTER v SET STORAGE EXTERNAL; COMMIT"
}

/// Returns the SQL that creates the table `invalidation`, which the databases of earlier releases lack. It has no data of users.
fn invalidation_table() -> String {
    format!(
        "BEGIN; SELECT pg_advisory_xact_lock({CREATING}); DO $$ BEGIN IF to_regclass('holdall.invalidation') IS NULL THEN \
         CREATE TABLE holdall.invalidation (after bigint PRIMARY KEY, before bigint NOT NULL, hashes bytea NOT NULL); END IF; END $$; COMMIT"
    )
}

/// Returns the SQL that sets what this role does not have yet in this database. A setting of a connection would be
/// lost behind pgbouncer. The present session gets them too, because pgbouncer keeps it. `synchronous_commit` is the exception:
/// its value here must show whether other pooled sessions are unsafe.
fn settings() -> String {
    format!(
        "BEGIN; SELECT pg_advisory_xact_lock({CREATING}); \
         DO $$ DECLARE s text[]; BEGIN FOREACH s SLICE 1 IN ARRAY ARRAY[{}] LOOP \
         IF NOT EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) AS c \
         WHERE setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database()) \
         AND setrole = (SELECT oid FROM pg_roles WHERE rolname = current_user) AND starts_with(c, s[1] || '=')) \
         THEN EXECUTE format('ALTER ROLE CURRENT_USER IN DATABASE %I SET %I TO %L', current_database(), s[1], s[2]); \
         PERFORM set_config(s[1], s[2], false) WHERE s[1] <> '{SYNCHRONOUS}'; \
         END IF; END LOOP; END $$; COMMIT",
        SETTINGS.map(|(name, value)| format!("['{name}', '{value}']")).join(", ")
    )
}
