//! Columns of an inventory, in the order of the AWS documentation
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory.html#storage-inventory-contents>).

use crate::base::Timestamp;
use crate::meta::records::KeyHolder;
use crate::meta::records::ObjectBody;
use crate::meta::records::ObjectHead;
use crate::s3::inventory::Inventory;
use crate::s3::object_lock::Retention;

/// A version of an object: one row of an inventory.
pub struct Entry<'a> {
    pub bucket: &'a str,
    pub key: &'a str,
    pub head: &'a ObjectHead,
    pub is_latest: bool,
    /// Date at which a lifecycle rule deletes the current version.
    pub expires: Option<Timestamp>,
    /// Data that listings do not contain. `None` if no column [needs](needs_body) it, or if the version was
    /// deleted meanwhile.
    pub body: Option<&'a ObjectBody>,
}

/// Value of a column.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    Null,
    Text(String),
    Boolean(bool),
    Number(u64),
    Timestamp(Timestamp),
}

/// Type of a column. Every value has this type or is [`Value::Null`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ColumnType {
    Text,
    Boolean,
    Number,
    Timestamp,
}

/// A column of an inventory.
pub struct Column {
    /// Name in configurations and in CSV.
    pub name: &'static str,
    /// Name in Parquet.
    pub snake_name: &'static str,
    pub kind: ColumnType,
    /// True if the column has a value for every object.
    pub is_required: bool,
    pub value: fn(&Entry<'_>) -> Value,
}

const fn column(
    name: &'static str,
    snake_name: &'static str,
    kind: ColumnType,
    value: fn(&Entry<'_>) -> Value,
) -> Column {
    Column { name, snake_name, kind, is_required: false, value }
}

#[rustfmt::skip] // One table: a column a line.
static COLUMNS: [Column; 21] = [
    Column { is_required: true, ..column("Bucket", "bucket", ColumnType::Text, |entry| Value::Text(entry.bucket.to_owned())) },
    Column { is_required: true, ..column("Key", "key", ColumnType::Text, |entry| Value::Text(entry.key.to_owned())) },
    column("VersionId", "version_id", ColumnType::Text, version),
    column("IsLatest", "is_latest", ColumnType::Boolean, |entry| Value::Boolean(entry.is_latest)),
    column("IsDeleteMarker", "is_delete_marker", ColumnType::Boolean, |entry| Value::Boolean(entry.head.is_delete_marker)),
    column("Size", "size", ColumnType::Number, |entry| Value::Number(entry.head.size)),
    column("LastModifiedDate", "last_modified_date", ColumnType::Timestamp, |entry| Value::Timestamp(entry.head.modified)),
    column("ETag", "e_tag", ColumnType::Text, |entry| Value::Text(entry.head.etag.to_string())),
    column("StorageClass", "storage_class", ColumnType::Text, storage_class),
    column("IsMultipartUploaded", "is_multipart_uploaded", ColumnType::Boolean, |entry| Value::Boolean(entry.head.etag.to_string().contains('-'))),
    column("ReplicationStatus", "replication_status", ColumnType::Text, replication),
    column("EncryptionStatus", "encryption_status", ColumnType::Text, encryption),
    column("ObjectLockRetainUntilDate", "object_lock_retain_until_date", ColumnType::Timestamp, |entry| retention(entry).map_or(Value::Null, |kept| Value::Timestamp(kept.until))),
    column("ObjectLockMode", "object_lock_mode", ColumnType::Text, |entry| retention(entry).map_or(Value::Null, |kept| Value::Text(kept.mode.name().to_owned()))),
    column("ObjectLockLegalHoldStatus", "object_lock_legal_hold_status", ColumnType::Text, legal_hold),
    column("IntelligentTieringAccessTier", "intelligent_tiering_access_tier", ColumnType::Text, |_| Value::Null),
    column("BucketKeyStatus", "bucket_key_status", ColumnType::Text, bucket_key),
    column("ChecksumAlgorithm", "checksum_algorithm", ColumnType::Text, checksum),
    column("ObjectOwner", "object_owner", ColumnType::Text, |entry| Value::Text(entry.head.owner.clone())),
    column("LifecycleExpirationDate", "lifecycle_expiration_date", ColumnType::Timestamp, |entry| entry.expires.map_or(Value::Null, Value::Timestamp)),
    column("IntelligentTieringReferenceDate", "intelligent_tiering_reference_date", ColumnType::Timestamp, |_| Value::Null),
];

/// Returns the version id; the null version has none.
fn version(entry: &Entry<'_>) -> Value {
    let version = entry.head.version;
    if version.is_null() { Value::Null } else { Value::Text(version.to_string()) }
}

fn storage_class(entry: &Entry<'_>) -> Value {
    let class = entry.head.storage_class.as_str();
    Value::Text(if class.is_empty() { "STANDARD" } else { class }.to_owned())
}

fn checksum(entry: &Entry<'_>) -> Value {
    entry.head.checksum.map_or(Value::Null, |(algorithm, _)| Value::Text(algorithm.name().to_owned()))
}

fn encryption(entry: &Entry<'_>) -> Value {
    let Some(body) = entry.body else { return Value::Null };
    let status = match body.encryption.as_ref().map(|encryption| &encryption.holder) {
        None => "NOT-SSE",
        Some(KeyHolder::Customer) => "SSE-C",
        Some(KeyHolder::Deployment { .. }) => "SSE-S3",
        Some(KeyHolder::KeyService { .. }) => "SSE-KMS",
    };
    Value::Text(status.to_owned())
}

fn replication(entry: &Entry<'_>) -> Value {
    let status =
        entry.body.and_then(|body| body.replication.as_ref()).and_then(|replication| replication.status());
    status.map_or(Value::Null, |status| Value::Text(status.to_owned()))
}

fn bucket_key(entry: &Entry<'_>) -> Value {
    let holder = entry.body.and_then(|body| body.encryption.as_ref()).map(|encryption| &encryption.holder);
    let is_enabled = matches!(holder, Some(KeyHolder::KeyService { bucket_key: true, .. }));
    Value::Text(if is_enabled { "ENABLED" } else { "DISABLED" }.to_owned())
}

fn retention(entry: &Entry<'_>) -> Option<Retention> {
    entry.body?.retention
}

fn legal_hold(entry: &Entry<'_>) -> Value {
    let legal_hold = entry.body.and_then(|body| body.legal_hold);
    legal_hold
        .map_or(Value::Null, |is_legal_hold| Value::Text(if is_legal_hold { "ON" } else { "OFF" }.to_owned()))
}

/// Returns whether a column needs data that listings do not contain.
pub fn needs_body(columns: &[&Column]) -> bool {
    let is_in_body = |column: &&Column| {
        matches!(column.name, "BucketKeyStatus" | "EncryptionStatus" | "LifecycleExpirationDate")
            || column.name.starts_with("ObjectLock")
    };
    columns.iter().any(is_in_body)
}

/// Returns the columns that an inventory contains.
pub fn columns(inventory: &Inventory) -> Vec<&'static Column> {
    let is_included = |column: &&Column| match column.name {
        "VersionId" | "IsLatest" | "IsDeleteMarker" => inventory.has_versions,
        name => column.is_required || inventory.fields.iter().any(|field| field == name),
    };
    COLUMNS.iter().filter(is_included).collect()
}
