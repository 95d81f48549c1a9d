//! The SQL of every statement. Each statement reads or writes rows by their primary key.
//!
//! A statement that checks an expectation returns the time of the transaction. If the expectation is not met, it
//! raises an error instead, which aborts the transaction: it converts a text that begins with [`REFUSED`] to a
//! number. The text contains a value that is only known at run time, because PostgreSQL evaluates constants
//! when it plans.

use bytes::BytesMut;
use tokio_postgres::types::IsNull;
use tokio_postgres::types::ToSql;
use tokio_postgres::types::Type;
use tokio_postgres::types::to_sql_checked;

use crate::meta::keys::ColumnFamily;
use crate::meta::records::Quota;

/// Beginning of the text in the error of a failed expectation.
pub(super) const REFUSED: &str = "holdall: ";

/// Start of the transaction in microseconds since 1970. The statement of an implicit transaction takes its
/// snapshot after this time. This is not so for `statement_timestamp()`, which the message `Execute` sets after
/// `Bind` has taken the snapshot.
const NOW: &str = "(extract(epoch FROM transaction_timestamp()) * 1000000)::bigint";

/// Advisory lock that a commit in a bucket shares, and that a change of the map of buckets takes alone.
pub(super) const MAP_LOCK: i64 = 0x0068_6f6c_646d_6170;

/// The revision in the value `v`.
const REVISION: &str = "substring(v FROM 2 FOR 8)";

/// Beginning of a query for the counters of buckets, each summed over its slots.
const SUMS: &str = "SELECT bucket, min(versioning), sum(objects)::bigint, sum(bytes)::bigint, max(objects_max), \
                    max(bytes_max) FROM holdall.usage";

/// The counters of a bucket are the sum of its slots.
const USAGE: &str = "SELECT min(versioning), sum(objects)::bigint, sum(bytes)::bigint, max(objects_max), \
     max(bytes_max) FROM holdall.usage WHERE bucket = $1::bigint";

/// A statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Statement {
    /// Begins a transaction.
    Begin,
    /// Begins a transaction whose statements see the same state.
    BeginSnapshot,
    /// Ends a transaction.
    Commit,
    /// Returns the time of the transaction.
    Time,
    /// Returns the generations and the time.
    Generations,
    /// Changes a row that nothing depends on.
    Probe,
    /// Marks cached data as outdated: `buckets, identities, hashes`.
    Outdate,
    /// Returns the generations, the time, and the entries of `invalidation` that follow a sum of the generations: `sum`.
    Outdated,
    /// Returns a value, the generations and the time: `key`.
    Get(ColumnFamily),
    /// The same for a current object, with the key and the value of its inline body: `key`.
    GetWithBody,
    /// Returns rows in the order of their keys: `from, end, limit`.
    Scan(ColumnFamily),
    /// Returns rows up to the end of the table: `from, limit`.
    ScanToEnd(ColumnFamily),
    /// Returns a row, then the first row behind its common prefix, and so on: `from, end, limit, first byte after the
    /// prefix, delimiter, successor of the delimiter`. Also returns where it looks for the next row.
    Seeks(ColumnFamily),
    /// Replaces a row that has this revision: `key, revision, value`.
    Replace(ColumnFamily),
    /// Deletes rows that have these revisions: `keys, revisions`, which are concatenated.
    Take(ColumnFamily),
    /// Locks rows that have these revisions against changes: `keys, revisions`.
    Hold(ColumnFamily),
    /// Inserts rows that do not exist: `keys, values`.
    Create(ColumnFamily),
    /// Writes rows, whether they exist or not: `keys, values`.
    Put(ColumnFamily),
    /// Deletes rows, whether they exist or not: `keys`.
    Delete(ColumnFamily),
    /// Expects that rows do not exist: `keys`.
    Missing(ColumnFamily),
    /// Inserts events: `prefixes, numbers, values`.
    Events,
    /// Takes advisory locks until the end of the transaction: `hashes`.
    Lock,
    /// Returns the counters of a bucket: `bucket`.
    Usage,
    /// Returns the counters of several buckets: `buckets`.
    Usages,
    /// Creates a slot for counters: `bucket, slot`.
    CreateSlot,
    /// Changes the counters of a slot, or creates it: `bucket, slot, objects, bytes`.
    AddToSlot,
    /// Changes the counters of a slot, and checks expectations of the bucket: `bucket, slot, objects, bytes,
    /// versioning, more objects, more bytes`. Also returns whether the bucket has a quota.
    Count,
    /// Locks the first slot against all other transactions: `bucket`.
    LockBucket,
    /// Locks all slots and checks expectations of the bucket: `bucket, versioning, is empty, more objects, more
    /// bytes`.
    CheckBucket,
    /// Combines all slots in the first one and changes it: `bucket, versioning, objects, bytes, sets quota,
    /// objects max, bytes max`.
    SetUsage,
    /// Deletes the counters of a bucket: `bucket`.
    DropUsage,
    /// Writes rows with the revisions that they have: `keys, values`.
    Copy(ColumnFamily),
    /// Returns some rows: `keys`.
    GetRows(ColumnFamily),
    /// Returns those blobs that have no reference: `blobs`.
    Unreferenced,
    /// Deletes and returns the names of changed rows, unless another copy owns the change log: `limit, owner`.
    TakeChanges,
    /// Returns the counters of all buckets.
    AllUsage,
    /// Deletes the counters of several buckets: `buckets`.
    DropUsages,
    /// Creates the counters of several buckets: `buckets, versioning, objects, bytes, objects max, bytes max`.
    CopyUsage,
    /// Returns the counters of a range of buckets: `first, last, limit`.
    UsagesBetween,
    /// Ends a transaction, and keeps it for a two-phase commit: `name`.
    Prepare,
    /// Returns the names and the ages of the prepared transactions.
    Prepared,
    /// Takes [`MAP_LOCK`] until the end of the transaction.
    LockMap { is_exclusive: bool },
    /// Expects the revision of a system row, without a lock: `key, revision`, which is empty for no row.
    CheckMap,
    /// Records whether the database is one of several: 1 or 0.
    SetFormat,
}

impl Statement {
    /// Returns whether it begins or ends a transaction. Such a statement is never prepared: it must not fail because
    /// the database does not know its name.
    pub(super) const fn is_boundary(self) -> bool {
        matches!(self, Self::Begin | Self::BeginSnapshot | Self::Commit | Self::Prepare)
    }

    /// Returns whether a scan can run it again when its connection was lost. The rows of the first attempt may be deleted
    /// already, and nobody got them.
    pub(super) const fn can_be_repeated(self) -> bool {
        !matches!(self, Self::TakeChanges)
    }

    /// Returns the SQL.
    pub(super) fn text(self) -> String {
        match self {
            // With READ WRITE it would fail on a standby, and each next statement would be a transaction of its own.
            Self::Begin => "BEGIN ISOLATION LEVEL READ COMMITTED".to_owned(),
            Self::BeginSnapshot => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY".to_owned(),
            Self::Commit => "COMMIT".to_owned(),
            Self::Time => format!("SELECT {NOW}"),
            Self::Generations => {
                format!("SELECT buckets, identities, {NOW} FROM holdall.generation WHERE id = 1")
            }
            Self::Probe => "UPDATE holdall.generation SET buckets = buckets + 1 WHERE id = 2".to_owned(),
            Self::Outdate => outdate(),
            Self::Outdated => outdated(),
            Self::Get(family) => format!(
                "SELECT (SELECT v FROM {} WHERE k = $1::bytea), buckets, identities, {NOW} \
                 FROM holdall.generation WHERE id = 1",
                table(family)
            ),
            Self::GetWithBody => with_body(),
            Self::Scan(family) => format!(
                "SELECT k, v FROM {} WHERE k >= $1::bytea AND k < $2::bytea ORDER BY k LIMIT $3::bigint",
                table(family)
            ),
            Self::ScanToEnd(family) => {
                format!("SELECT k, v FROM {} WHERE k >= $1::bytea ORDER BY k LIMIT $2::bigint", table(family))
            }
            Self::Seeks(family) => seeks(&table(family)),
            Self::Replace(family)
            | Self::Take(family)
            | Self::Hold(family)
            | Self::Create(family)
            | Self::Put(family)
            | Self::Delete(family)
            | Self::Missing(family) => self.row_text(table(family), family),
            Self::Events => format!(
                "INSERT INTO holdall.outbox SELECT n.p || int8send({NOW}) || n.k, {} \
                 FROM unnest($1::bytea[], $2::bytea[], $3::bytea[]) AS n(p, k, v)",
                stamped(ColumnFamily::Outbox)
            ),
            Self::Lock => {
                "SELECT count(pg_advisory_xact_lock(h)::text)::int FROM unnest($1::bigint[]) AS h".to_owned()
            }
            Self::GetRows(family) => {
                format!("SELECT k, v FROM {} WHERE k = ANY($1::bytea[])", table(family))
            }
            Self::Unreferenced => unreferenced(),
            Self::TakeChanges => "DELETE FROM holdall.changed WHERE ctid = ANY(ARRAY(SELECT ctid FROM holdall.changed LIMIT $1::bigint)) \
                 AND NOT EXISTS (SELECT FROM holdall.system WHERE k = 'migration/outgoing'::bytea AND position($2::bytea IN v) = 0) \
                 RETURNING f, k"
                .to_owned(),
            Self::Copy(family) => format!(
                "INSERT INTO {} SELECT n.k, n.v FROM unnest($1::bytea[], $2::bytea[]) AS n(k, v) \
                 ON CONFLICT (k) DO UPDATE SET v = excluded.v",
                table(family)
            ),
            Self::CreateSlot
            | Self::AddToSlot
            | Self::Usage
            | Self::Usages
            | Self::AllUsage
            | Self::DropUsages
            | Self::CopyUsage
            | Self::Count
            | Self::LockBucket
            | Self::CheckBucket
            | Self::SetUsage
            | Self::DropUsage => self.usage_text(),
            _ => self.text_for_several(),
        }
    }

    /// Returns the SQL of a statement that only several databases need.
    fn text_for_several(self) -> String {
        match self {
            Self::UsagesBetween => {
                format!(
                    "{SUMS} WHERE bucket BETWEEN $1::bigint AND $2::bigint GROUP BY bucket ORDER BY bucket LIMIT $3::bigint"
                )
            }
            Self::Prepare => "PREPARE TRANSACTION".to_owned(),
            Self::Prepared => format!(
                "SELECT gid, {NOW} - (extract(epoch FROM prepared) * 1000000)::bigint FROM pg_prepared_xacts \
                 WHERE database = current_database()"
            ),
            Self::LockMap { is_exclusive: true } => format!("SELECT pg_advisory_xact_lock({MAP_LOCK})"),
            Self::LockMap { is_exclusive: false } => {
                format!("SELECT pg_advisory_xact_lock_shared({MAP_LOCK})")
            }
            Self::CheckMap => checked(
                &format!("SELECT {REVISION} AS r FROM holdall.system WHERE k = $1::bytea"),
                "coalesce(string_agg(r, ''::bytea), ''::bytea) = $2::bytea",
            ),
            _ => super::schema::set_format(),
        }
    }

    /// Returns the SQL of a statement that changes or checks rows.
    fn row_text(self, table: String, family: ColumnFamily) -> String {
        let same = "string_agg(r, ''::bytea ORDER BY k) = $2::bytea";
        match self {
            Self::Replace(_) => checked(
                &format!(
                    "UPDATE {table} SET v = overlay($3::bytea PLACING int8send({NOW}) FROM 2 FOR 8) \
                     WHERE k = $1::bytea AND {REVISION} = $2::bytea RETURNING 1"
                ),
                "count(*) = 1",
            ),
            Self::Take(_) => checked(
                &format!("DELETE FROM {table} WHERE k = ANY($1::bytea[]) RETURNING k, {REVISION} AS r"),
                same,
            ),
            Self::Hold(_) => checked(
                &format!(
                    "SELECT k, {REVISION} AS r FROM {table} WHERE k = ANY($1::bytea[]) ORDER BY k FOR SHARE"
                ),
                same,
            ),
            Self::Create(_) => checked(
                &format!(
                    "INSERT INTO {table} SELECT n.k, {} FROM unnest($1::bytea[], $2::bytea[]) AS n(k, v) \
                     ON CONFLICT DO NOTHING RETURNING 1",
                    stamped(family)
                ),
                "count(*) = cardinality($1::bytea[])",
            ),
            Self::Put(_) => format!(
                "INSERT INTO {table} SELECT n.k, {} FROM unnest($1::bytea[], $2::bytea[]) AS n(k, v) \
                 ON CONFLICT (k) DO UPDATE SET v = excluded.v",
                stamped(family)
            ),
            Self::Delete(_) => format!("DELETE FROM {table} WHERE k = ANY($1::bytea[])"),
            _ => checked(&format!("SELECT 1 FROM {table} WHERE k = ANY($1::bytea[])"), "count(*) = 0"),
        }
    }

    /// Returns the SQL of a statement that changes or checks the counters of a bucket.
    fn usage_text(self) -> String {
        // As `Quota::objects_max`.
        let objects_max = format!(
            "coalesce(objects_max, CASE WHEN bytes_max IS NOT NULL THEN greatest(bytes_max / {}, {}) END)",
            Quota::BYTES_PER_OBJECT,
            Quota::OBJECTS_MIN
        );
        match self {
            Self::Usage => USAGE.to_owned(),
            Self::AddToSlot => add_to_slot(),
            Self::CreateSlot => "INSERT INTO holdall.usage (bucket, slot, versioning, objects, bytes) \
                 SELECT bucket, $2::int, versioning, 0, 0 FROM holdall.usage \
                 WHERE bucket = $1::bigint AND slot = 0 AND objects_max IS NULL AND bytes_max IS NULL \
                 FOR KEY SHARE ON CONFLICT DO NOTHING"
                .to_owned(),
            Self::Count => format!(
                "WITH w AS (UPDATE holdall.usage SET objects = objects + $3::bigint, bytes = bytes + $4::bigint \
                 WHERE bucket = $1::bigint AND slot = $2::int AND versioning = coalesce($5::int, versioning) \
                 AND ($6::bigint <= 0 OR coalesce($6::bigint <= {objects_max} - objects, true)) \
                 AND ($7::bigint <= 0 OR bytes_max IS NULL OR $7::bigint <= bytes_max - bytes) \
                 RETURNING objects_max IS NOT NULL OR bytes_max IS NOT NULL AS has_quota) \
                 SELECT CASE count(*) WHEN 1 THEN {NOW} ELSE ('{REFUSED}' || coalesce((SELECT {} \
                 FROM holdall.usage WHERE bucket = $1::bigint AND slot = 0), ''))::bigint END, bool_or(has_quota) FROM w",
                state("versioning", "objects", "bytes", "objects_max", "bytes_max")
            ),
            Self::LockBucket => {
                "SELECT 1 FROM holdall.usage WHERE bucket = $1::bigint AND slot = 0 FOR UPDATE".to_owned()
            }
            Self::CheckBucket => format!(
                "WITH w AS (SELECT * FROM holdall.usage WHERE bucket = $1::bigint ORDER BY slot FOR UPDATE) \
                 SELECT CASE WHEN count(*) > 0 AND min(versioning) = coalesce($2::int, min(versioning)) \
                 AND (NOT $3::boolean OR sum(objects) = 0) \
                 AND ($4::bigint <= 0 OR coalesce($4::bigint <= max({objects_max}) - sum(objects), true)) \
                 AND ($5::bigint <= 0 OR max(bytes_max) IS NULL OR $5::bigint <= max(bytes_max) - sum(bytes)) \
                 THEN {NOW} ELSE ('{REFUSED}' || CASE count(*) WHEN 0 THEN '' ELSE {} END)::bigint END FROM w",
                state("min(versioning)", "sum(objects)", "sum(bytes)", "max(objects_max)", "max(bytes_max)")
            ),
            Self::SetUsage => "WITH w AS (DELETE FROM holdall.usage WHERE bucket = $1::bigint AND slot > 0 \
                 RETURNING objects, bytes) \
                 INSERT INTO holdall.usage AS u (bucket, slot, versioning, objects, bytes, objects_max, bytes_max) \
                 SELECT $1::bigint, 0, coalesce($2::int, 0), coalesce(sum(objects), 0) + $3::bigint, \
                 coalesce(sum(bytes), 0) + $4::bigint, $6::bigint, $7::bigint FROM w \
                 ON CONFLICT (bucket, slot) DO UPDATE SET versioning = coalesce($2::int, u.versioning), \
                 objects = u.objects + excluded.objects, bytes = u.bytes + excluded.bytes, \
                 objects_max = CASE WHEN $5::boolean THEN $6::bigint ELSE u.objects_max END, \
                 bytes_max = CASE WHEN $5::boolean THEN $7::bigint ELSE u.bytes_max END"
                .to_owned(),
            Self::Usages => format!("{SUMS} WHERE bucket = ANY($1::bigint[]) GROUP BY bucket"),
            Self::AllUsage => format!("{SUMS} GROUP BY bucket"),
            Self::DropUsages => "DELETE FROM holdall.usage WHERE bucket = ANY($1::bigint[])".to_owned(),
            Self::CopyUsage => "INSERT INTO holdall.usage (bucket, slot, versioning, objects, bytes, objects_max, \
                 bytes_max) SELECT b, 0, v::int, o, s, nullif(om, -1), nullif(sm, -1) FROM unnest($1::bigint[], \
                 $2::bigint[], $3::bigint[], $4::bigint[], $5::bigint[], $6::bigint[]) AS n(b, v, o, s, om, sm) \
                 ON CONFLICT (bucket, slot) DO UPDATE SET versioning = excluded.versioning, \
                 objects = excluded.objects, bytes = excluded.bytes, objects_max = excluded.objects_max, \
                 bytes_max = excluded.bytes_max"
                .to_owned(),
            _ => "DELETE FROM holdall.usage WHERE bucket = $1::bigint".to_owned(),
        }
    }
}

/// Returns the table of a column family. Some names are also words of SQL.
pub(super) fn table(family: ColumnFamily) -> String {
    format!("holdall.\"{}\"", family.name())
}

/// Returns the SQL that increases generations, and adds the entry of the commit to `invalidation`. Generations follow the time, so the
/// entries that it deletes are about ten minutes old.
fn outdate() -> String {
    format!(
        "WITH locked AS (SELECT buckets + identities AS before FROM holdall.generation WHERE id = 1 FOR UPDATE), \
         changed AS (UPDATE holdall.generation SET \
         buckets = CASE WHEN $1::boolean THEN greatest(buckets + 1, {NOW}) ELSE buckets END, \
         identities = CASE WHEN $2::boolean THEN greatest(identities + 1, {NOW}) ELSE identities END \
         FROM locked WHERE id = 1 RETURNING before, buckets + identities AS after), \
         expired AS (DELETE FROM holdall.invalidation WHERE after < (SELECT before FROM changed) - 1200000000) \
         INSERT INTO holdall.invalidation SELECT after, before, $3::bytea FROM changed \
         ON CONFLICT (after) DO UPDATE SET before = excluded.before, hashes = ''"
    )
}

/// Returns the SQL of [`Statement::Outdated`].
fn outdated() -> String {
    format!(
        "SELECT buckets, identities, {NOW}, ARRAY(SELECT int8send(before) || int8send(after) || hashes FROM holdall.invalidation \
         WHERE after > $1::bigint ORDER BY after LIMIT 2000) FROM holdall.generation WHERE id = 1"
    )
}

/// Returns the SQL for a current object and its inline body.
///
/// In the row of an object without ACL, tags, lock, encryption and archive, the id of the body is followed by seven zeros. For other rows,
/// this finds no body, and it is read with its own statement.
fn with_body() -> String {
    format!(
        "SELECT c.v, g.buckets, g.identities, {NOW}, i.k, i.v FROM holdall.generation AS g \
         LEFT JOIN holdall.current AS c ON c.k = $1::bytea \
         LEFT JOIN holdall.inline AS i ON i.k = substr(c.v, length(c.v) - 22, 16) WHERE g.id = 1"
    )
}

/// Returns a statement that changes counters without settings. Its result has the columns of [`Statement::Count`].
fn add_to_slot() -> String {
    format!(
        "INSERT INTO holdall.usage AS u (bucket, slot, versioning, objects, bytes) \
         VALUES ($1::bigint, $2::int, 0, $3::bigint, $4::bigint) ON CONFLICT (bucket, slot) \
         DO UPDATE SET objects = u.objects + excluded.objects, bytes = u.bytes + excluded.bytes RETURNING {NOW}, false"
    )
}

/// Returns a query with one seek for each blob. The key of a reference continues with the name of a column family.
fn unreferenced() -> String {
    format!(
        "SELECT b FROM unnest($1::bytea[]) AS b \
         WHERE (SELECT 1 FROM {} WHERE k > b AND k < b || '\\xff'::bytea ORDER BY k LIMIT 1) IS NULL",
        table(ColumnFamily::BlobRef)
    )
}

/// Returns a query that reads one row for each common prefix, with one seek in the index for each.
fn seeks(table: &str) -> String {
    let found = "position($5::bytea IN substr(k, $4::int))";
    let next = format!(
        "CASE {found} WHEN 0 THEN k || '\\x00'::bytea ELSE substr(k, 1, $4::int + {found} - 2) || $6::bytea END"
    );
    let first = |from: &str| {
        format!("SELECT k, v FROM {table} WHERE k >= {from} AND k < $2::bytea ORDER BY k LIMIT 1")
    };
    format!(
        "WITH RECURSIVE w(k, v, next, n) AS ( \
         SELECT k, v, {next}, 1 FROM ({}) AS f \
         UNION ALL SELECT f.*, w.n + 1 FROM w, LATERAL (SELECT k, v, {next} FROM ({}) AS f) AS f \
         WHERE w.n < $3::bigint) SELECT k, v, next FROM w ORDER BY n",
        first("$1::bytea"),
        first("w.next")
    )
}

/// Returns the expression for the value `n.v` with the revision of this transaction. Inline values have none.
fn stamped(family: ColumnFamily) -> String {
    match family {
        ColumnFamily::Inline => "n.v".to_owned(),
        _ => format!("overlay(n.v PLACING int8send({NOW}) FROM 2 FOR 8)"),
    }
}

/// Returns a statement that raises an error unless `condition` is true for the rows of `query`.
fn checked(query: &str, condition: &str) -> String {
    format!(
        "WITH w AS ({query}) \
         SELECT CASE WHEN {condition} THEN {NOW} ELSE ('{REFUSED}another commit was first, ' || count(*))::bigint END \
         FROM w"
    )
}

/// Returns the expression for the counters in an error. `usage::parse` reads it.
fn state(versioning: &str, objects: &str, bytes: &str, objects_max: &str, bytes_max: &str) -> String {
    format!(
        "concat_ws(' ', {versioning}, {objects}, {bytes}, coalesce({objects_max}, -1), coalesce({bytes_max}, -1))"
    )
}

/// A parameter of a statement.
#[derive(Debug)]
pub(super) enum Param {
    Bytes(Vec<u8>),
    List(Vec<Vec<u8>>),
    Numbers(Vec<i64>),
    Number(i64),
    Small(Option<i32>),
    Limit(Option<i64>),
    Flag(bool),
    /// Letters, digits and hyphens, which become part of the SQL.
    Name(String),
}

impl ToSql for Param {
    fn to_sql(
        &self,
        kind: &Type,
        out: &mut BytesMut,
    ) -> Result<IsNull, Box<dyn std::error::Error + Sync + Send>> {
        match self {
            Self::Bytes(bytes) => bytes.to_sql(kind, out),
            Self::List(list) => list.to_sql(kind, out),
            Self::Numbers(numbers) => numbers.to_sql(kind, out),
            Self::Number(number) => number.to_sql(kind, out),
            Self::Small(number) => number.to_sql(kind, out),
            Self::Limit(number) => number.to_sql(kind, out),
            Self::Name(name) => name.to_sql(kind, out),
            Self::Flag(flag) => flag.to_sql(kind, out),
        }
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    to_sql_checked!();
}
