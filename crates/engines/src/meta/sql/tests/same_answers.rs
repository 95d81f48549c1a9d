//! The same random transactions and listings, in RocksDB and in the database.

use std::sync::Arc;

use proptest::prelude::*;

use super::*;
use crate::base::UploadId;
use crate::meta::MetadataStore;
use crate::meta::ReadLevel;
use crate::meta::ReplicaPlace;
use crate::meta::records::Event;
use crate::meta::records::Quota;
use crate::meta::records::Upload;
use crate::s3::event::EventType;
use crate::s3::versioning::Versioning;
use crate::sys::clock::SystemClock;
use crate::sys::metrics::Metrics;

const OTHER: BucketId = BucketId(u64::MAX - 6);
const KEYS: [&str; 13] =
    ["\0", "a", "a\0", "a\0b", "a/", "a/b", "a/b/c", "a/\u{10FFFF}", "a0", "b", "b/x", "b/y", "\u{10FFFF}"];

#[derive(Debug, Clone)]
enum Change {
    Put(usize, u64),
    Delete(usize),
    Count(BucketId, i64, i64),
    Versioning(BucketId, Versioning),
    Quota(BucketId, Option<u64>, Option<u64>),
    Drop(BucketId),
    Event(u64),
    Upload(usize, u8),
}

#[derive(Debug, Clone)]
enum Condition {
    Absent(usize),
    Current(usize),
    Stale(usize),
    Bucket(Expect),
}

fn versions() -> [VersionId; 4] {
    [VersionId::new(1, 0), VersionId::new(2, 0), VersionId::new(1, 7).to_null(), VersionId::NULL]
}

/// Returns the key and the content of a row.
fn row(index: usize, size: u64) -> (RowKey, Object) {
    let (name, place) = (KEYS[index % KEYS.len()], index / KEYS.len());
    let version = versions()[place % 4];
    let mut object = object(size);
    object.head.version = version;
    let key = match place {
        0 | 1 => keys::current(BUCKET, name),
        2 | 3 => keys::version(BUCKET, name, version),
        4 => keys::delete_marker(BUCKET, name),
        5 => keys::version(BUCKET, name, versions()[0]),
        _ => keys::current(OTHER, name),
    };
    if place == 5 {
        object.head.version = versions()[0];
    }
    (key, object)
}

const ROWS: usize = KEYS.len() * 7;

fn transactions() -> impl Strategy<Value = Vec<(Vec<Condition>, Vec<Change>)>> {
    let bucket = || prop_oneof![3 => Just(BUCKET), 1 => Just(OTHER)];
    let state =
        || prop_oneof![Just(Versioning::Never), Just(Versioning::Enabled), Just(Versioning::Suspended)];
    let max = || prop::option::of(0_u64..12);
    let condition = prop_oneof![
        6 => (0..ROWS).prop_map(Condition::Absent),
        6 => (0..ROWS).prop_map(Condition::Current),
        1 => (0..ROWS).prop_map(Condition::Stale),
        3 => bucket().prop_map(|bucket| Condition::Bucket(Expect::BucketExists(bucket))),
        3 => (bucket(), state()).prop_map(|(bucket, state)| Condition::Bucket(Expect::Versioning(bucket, state))),
        1 => bucket().prop_map(|bucket| Condition::Bucket(Expect::NoObjects(bucket))),
        3 => (bucket(), -3_i64..5, -3_i64..5).prop_map(|(bucket, objects, bytes)| {
            Condition::Bucket(Expect::Quota(bucket, UsageDelta::new(objects, bytes)))
        }),
    ];
    let change = prop_oneof![
        20 => (0..ROWS, 0_u64..9).prop_map(|(row, size)| Change::Put(row, size)),
        6 => (0..ROWS).prop_map(Change::Delete),
        8 => (bucket(), -2_i64..4, -2_i64..4).prop_map(|(bucket, objects, bytes)| Change::Count(bucket, objects, bytes)),
        2 => (bucket(), state()).prop_map(|(bucket, state)| Change::Versioning(bucket, state)),
        2 => (bucket(), max(), max()).prop_map(|(bucket, objects, bytes)| Change::Quota(bucket, objects, bytes)),
        1 => bucket().prop_map(Change::Drop),
        2 => (0_u64..9).prop_map(Change::Event),
        4 => (0..KEYS.len(), 0_u8..3).prop_map(|(name, id)| Change::Upload(name, id)),
    ];
    let transaction = (prop::collection::vec(condition, 0..4), prop::collection::vec(change, 0..12));
    prop::collection::vec(transaction, 1..25)
}

fn transaction(
    (conditions, changes): &(Vec<Condition>, Vec<Change>),
    revision: impl Fn(&RowKey) -> Option<u64>,
) -> Transaction {
    let mut transaction = Transaction::new();
    for condition in conditions {
        transaction.expect(match condition {
            Condition::Absent(index) => Expect::Absent(row(*index, 0).0),
            Condition::Current(index) => {
                let key = row(*index, 0).0;
                // Otherwise most transactions would be refused.
                revision(&key).map_or(Expect::Absent(key.clone()), |revision| Expect::Revision(key, revision))
            }
            Condition::Stale(index) => Expect::Revision(row(*index, 0).0, 7 << 60),
            Condition::Bucket(expect) => expect.clone(),
        });
    }
    for change in changes {
        match change {
            Change::Put(index, size) => {
                let (key, object) = row(*index, *size);
                transaction.put(key, &object);
            }
            Change::Delete(index) => transaction.delete(row(*index, 0).0),
            Change::Count(bucket, objects, bytes) => {
                transaction.count(*bucket, UsageDelta::new(*objects, *bytes));
            }
            Change::Versioning(bucket, versioning) => transaction.set_versioning(*bucket, *versioning),
            Change::Quota(bucket, objects, bytes) => {
                transaction.set_quota(*bucket, Quota { objects: *objects, bytes: *bytes });
            }
            Change::Drop(bucket) => transaction.drop_usage(*bucket),
            Change::Event(time) => transaction.add_event(&event(*time)),
            Change::Upload(name, id) => {
                let id = UploadId::from_bytes([*id; 16]);
                let upload = Upload::new(id, KEYS[*name], Timestamp::from_secs(1), "owner");
                transaction.put(keys::open_upload(BUCKET, KEYS[*name], &id), &upload);
            }
        }
    }
    transaction
}

fn event(time: u64) -> Event {
    Event {
        kind: EventType::Put,
        at: Timestamp::from_secs(time),
        bucket: "bucket".to_owned(),
        bucket_owner: String::new(),
        region: String::new(),
        key: "key".to_owned(),
        content: None,
        version: None,
        principal: None,
        address: None,
        request_id: None,
        rule: String::new(),
        receiver: String::new(),
        content_type: None,
        user_metadata: Vec::new(),
        copy: None,
    }
}

fn rocks(directory: &tempfile::TempDir) -> MetadataStore {
    let options = crate::meta::Options {
        durability: crate::meta::Durability::Relaxed,
        cache_bytes: 4 << 20,
        write_buffer_bytes: 4 << 20,
        voters: 1,
        open_files: None,
    };
    let place = ReplicaPlace::new("one", directory.path().join("meta"));
    MetadataStore::open(&[place], &options, Arc::new(Metrics::new().unwrap()), &SystemClock).unwrap()
}

/// A question about a listing: prefix, delimiter, marker, marker of a version and limit.
type Question = (String, Option<String>, Option<String>, Option<usize>, usize);

fn questions() -> impl Strategy<Value = Vec<Question>> {
    let prefix = prop::sample::select(vec!["", "", "a", "a/", "b", "\0", "\u{10FFFF}", "zz"]);
    let delimiter = prop::option::of(prop::sample::select(vec!["/", "/", "\0", "b", "//", ""]));
    let marker = prop::option::of(prop::sample::select(KEYS.to_vec()));
    let question = (prefix, delimiter, marker, prop::option::of(0_usize..5), 1_usize..9);
    let owned = |(prefix, delimiter, marker, version, limit): (&str, Option<&str>, Option<&str>, _, _)| {
        (prefix.to_owned(), delimiter.map(str::to_owned), marker.map(str::to_owned), version, limit)
    };
    prop::collection::vec(question.prop_map(owned), 1..12)
}

struct Both {
    rocks: MetadataStore,
    sql: SqlMetadataStore,
}

impl Both {
    fn revision(&self, key: &RowKey) -> Option<u64> {
        self.rocks.get::<Object>(key, ReadLevel::Any).unwrap().into_option().map(|row| row.revision)
    }

    async fn commit(&self, change: &(Vec<Condition>, Vec<Change>)) {
        let expected = self.rocks.commit(transaction(change, |key| self.revision(key)));
        let mut revisions = std::collections::HashMap::new();
        for index in 0..ROWS {
            let key = row(index, 0).0;
            if let Some(row) = self.sql.get::<Object>(&key).await.unwrap() {
                revisions.insert(key, row.revision);
            }
        }
        let committed = self.sql.commit(transaction(change, |key| revisions.get(key).copied())).await;
        match (expected, committed) {
            (Ok(_), Ok(_)) => {}
            (Err(CommitError::Conflict { .. }), Err(CommitError::Conflict { which })) => {
                if let Condition::Bucket(expect) = &change.0[which] {
                    let alone = expecting(Transaction::new(), [expect.clone()]);
                    assert!(self.rocks.commit(alone).is_err(), "{expect:?} is met");
                }
            }
            (expected, committed) => panic!("{expected:?}, but {committed:?}"),
        }
    }

    async fn compare(&self) {
        for index in 0..ROWS {
            let key = row(index, 0).0;
            let expected = self.rocks.get::<Object>(&key, ReadLevel::Any).unwrap().into_option();
            let found = self.sql.get::<Object>(&key).await.unwrap();
            assert_eq!(found.map(|row| row.record), expected.map(|row| row.record), "{}", key.describe());
        }
        for bucket in [BUCKET, OTHER] {
            let expected = self.rocks.get::<Usage>(&keys::usage(bucket), ReadLevel::Any).unwrap();
            assert_eq!(self.sql.usage(bucket).await.unwrap(), expected.into_option().map(|row| row.record));
        }
        let expected = self.rocks.scan::<Event>(&keys::events(), None, 1000).unwrap();
        let events = self.sql.scan::<Event>(keys::events(), None, 1000).await.unwrap();
        let times =
            |events: Vec<(RowKey, Stored<Event>)>| events.into_iter().map(|(_, event)| event.record.at);
        assert!(times(events).eq(times(expected)));
    }

    async fn ask(&self, (prefix, delimiter, marker, version, limit): Question) {
        let query =
            ListQuery { prefix: prefix.clone(), delimiter: delimiter.clone(), after: marker.clone(), limit };
        let expected = self.rocks.list(BUCKET, &query).unwrap();
        assert_eq!(self.sql.list(BUCKET, query.clone()).await.unwrap(), expected, "{query:?}");
        let query = ListVersionsQuery {
            prefix: prefix.clone(),
            delimiter: delimiter.clone(),
            key_marker: marker.clone(),
            version_marker: version.map(|index| versions()[index % 4]),
            limit,
        };
        let expected = self.rocks.read(|reader| reader.list_versions(BUCKET, &query)).unwrap();
        assert_eq!(self.sql.list_versions(BUCKET, query.clone()).await.unwrap(), expected, "{query:?}");
        let upload_marker = version.map(|id| UploadId::from_bytes([id as u8; 16]));
        let query = UploadQuery { prefix, delimiter, key_marker: marker, upload_marker, limit };
        let expected = format!("{:?}", self.rocks.list_uploads(BUCKET, &query).unwrap());
        let page = self.sql.list_uploads(BUCKET, query.clone()).await.unwrap();
        assert_eq!(format!("{page:?}"), expected, "{query:?}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn random_transactions_and_listings_have_the_same_results() {
    let database = TestDatabase::create("same");
    let sql = database.connect();
    let config = ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(40) };
    proptest!(config, |(changes in transactions(), questions in questions())| {
        let directory = tempfile::tempdir().unwrap();
        let tables = ["current", "version", "upload", "outbox", "usage"].map(|name| format!("holdall.{name}"));
        database.sql(&format!("TRUNCATE {}", tables.join(", ")));
        let both = Both { rocks: rocks(&directory), sql: sql.clone() };
        database.run(async {
            for change in &changes {
                both.commit(change).await;
            }
            both.compare().await;
            for question in questions {
                both.ask(question).await;
            }
        });
    });
}
