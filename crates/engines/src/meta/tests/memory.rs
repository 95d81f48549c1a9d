use bytes::Bytes;

use super::*;
use crate::base::BlobId;

fn body(number: u8) -> (BlobId, Bytes) {
    (BlobId::from_bytes([number; 16]), Bytes::from(vec![number; 20_000]))
}

fn write(meta: &MetadataStore, numbers: std::ops::Range<u8>) {
    for number in numbers {
        let (id, bytes) = body(number);
        let mut transaction = put(&format!("k{number}"), 1);
        transaction.put_inline(id, &bytes);
        meta.commit(transaction).unwrap();
    }
}

fn flush(meta: &MetadataStore) {
    let database = database(meta);
    for family in ColumnFamily::ALL {
        database.db.flush_cf(database.family(*family).unwrap()).unwrap();
    }
}

/// New rows are read from the memtable, without a disk read.
#[test]
fn new_rows_and_bodies_are_in_memory() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    write(&meta, 0..10);
    for number in 0..10 {
        let (id, bytes) = body(number);
        assert_eq!(meta.get_inline(id, ReadLevel::Cached).unwrap(), Lookup::Found(bytes));
        let row =
            meta.get::<Object>(&keys::current(BUCKET, &format!("k{number}")), ReadLevel::Cached).unwrap();
        assert!(matches!(row, Lookup::Found(_)));
    }
}

/// The first cached read of a row in a file returns `WouldBlock`. After a read from the disk, the row is in
/// the cache.
#[test]
fn the_first_disk_read_fills_the_cache() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    write(&meta, 0..20);
    flush(&meta);
    drop(meta);
    let meta = open(&directory);
    for number in 0..20 {
        let (id, bytes) = body(number);
        let key = keys::current(BUCKET, &format!("k{number}"));
        assert_eq!(meta.get_inline(id, ReadLevel::Cached).unwrap(), Lookup::WouldBlock);
        for level in [ReadLevel::Any, ReadLevel::Cached] {
            assert_eq!(
                meta.get_inline(id, level).unwrap(),
                Lookup::Found(bytes.clone()),
                "{number} {level:?}"
            );
            assert!(
                matches!(meta.get::<Object>(&key, level).unwrap(), Lookup::Found(_)),
                "{number} {level:?}"
            );
        }
        let absent = keys::current(BUCKET, &format!("k{number}x"));
        assert_eq!(
            meta.get::<Object>(&absent, ReadLevel::Cached).unwrap(),
            Lookup::Absent,
            "the filter knows"
        );
    }
}
