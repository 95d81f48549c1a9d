#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod commits;
mod invalidation;
mod outages;
mod plans;
mod races;
mod same_answers;
mod settings;

use super::fixture::TestDatabase;

use super::*;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::UsageDelta;
use crate::meta::records::Layout;
use crate::meta::records::Object;
use crate::meta::records::ObjectBody;
use crate::meta::records::ObjectHead;
use crate::s3::etag::ETag;

const BUCKET: BucketId = BucketId(u64::MAX - 7);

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

fn expecting(mut transaction: Transaction, expects: impl IntoIterator<Item = Expect>) -> Transaction {
    expects.into_iter().for_each(|expect| transaction.expect(expect));
    transaction
}

fn counted(objects: i64, bytes: i64) -> Transaction {
    let mut transaction = Transaction::new();
    transaction.count(BUCKET, UsageDelta::new(objects, bytes));
    transaction
}
