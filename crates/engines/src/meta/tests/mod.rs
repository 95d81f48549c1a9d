#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod commits;
mod damage;
mod deletions;
#[cfg(feature = "failpoints")]
mod faults;
mod garbage;
mod listing;
mod listing_cost;
mod memory;
pub(in crate::meta) mod notation;
mod offline;
mod replicas;
#[cfg(feature = "failpoints")]
mod votes;

use std::sync::Arc;

use tempfile::TempDir;

use super::db::Database;
use super::records::Layout;
use super::records::Object;
use super::records::ObjectBody;
use super::records::ObjectHead;
use super::*;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::s3::etag::ETag;
use crate::sys::clock::SystemClock;

const BUCKET: BucketId = BucketId(1);

fn options() -> Options {
    Options {
        durability: Durability::Relaxed,
        cache_bytes: 4 << 20,
        write_buffer_bytes: 4 << 20,
        voters: 1,
        open_files: None,
    }
}

fn open(directory: &TempDir) -> MetadataStore {
    let metrics = Arc::new(Metrics::new().unwrap());
    MetadataStore::open(
        &[ReplicaPlace::new("one", directory.path().join("meta"))],
        &options(),
        metrics,
        &SystemClock,
    )
    .unwrap()
}

/// Returns the database of the leader.
fn database(meta: &MetadataStore) -> Arc<Database> {
    meta.reader().unwrap().database
}

fn object(size: u64) -> Object {
    Object {
        head: ObjectHead {
            size,
            etag: ETag::plain([size as u8; 16]),
            modified: Timestamp::from_secs(1),
            version: VersionId::NULL,
            is_delete_marker: false,
            storage_class: String::new(),
            checksum: None,
            owner: "owner".to_owned(),
        },
        body: ObjectBody::new(Layout::Empty),
    }
}

fn put(key: &str, size: u64) -> Transaction {
    let mut transaction = Transaction::new();
    transaction.put(keys::current(BUCKET, key), &object(size));
    transaction
}
