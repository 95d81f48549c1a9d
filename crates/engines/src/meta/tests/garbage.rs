use bytes::Bytes;

use super::*;
use crate::base::BlobId;
use crate::sys::timer;

const COUNT: u32 = 1600;
const BODY_BYTES: usize = 128 << 10;

/// Ids in the order of time, as the store creates them.
fn id(number: u32) -> BlobId {
    let mut bytes = [number as u8; 16];
    bytes[..4].copy_from_slice(&number.to_be_bytes());
    BlobId::from_bytes(bytes)
}

fn body(number: u32) -> Bytes {
    Bytes::from(vec![number as u8; BODY_BYTES])
}

fn blob_file_bytes(database: &Database) -> u64 {
    let family = database.family(ColumnFamily::Inline).unwrap();
    database.db.property_int_value_cf(family, "rocksdb.total-blob-file-size").unwrap().unwrap()
}

fn flush(database: &Database) {
    database.db.flush_cf(database.family(ColumnFamily::Inline).unwrap()).unwrap();
}

/// New bodies are written without rewriting old ones, and the space of deleted bodies is reclaimed
/// automatically.
#[test]
fn bodies_are_written_once_and_the_space_of_deleted_ones_is_reclaimed() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    for number in 0..COUNT {
        let mut transaction = Transaction::default();
        transaction.put_inline(id(number), &body(number));
        meta.commit(transaction).unwrap();
    }
    let database = database(&meta);
    flush(&database);
    let written = u64::from(COUNT) * BODY_BYTES as u64;
    assert!(blob_file_bytes(&database) < written * 11 / 10, "{} of {written}", blob_file_bytes(&database));

    // Two of three bodies are deleted, so that each file keeps some.
    for number in (0..COUNT).filter(|number| number % 3 != 0) {
        let mut transaction = Transaction::default();
        transaction.delete(keys::inline(id(number)));
        meta.commit(transaction).unwrap();
    }
    flush(&database);
    let began = timer::now();
    while blob_file_bytes(&database) > written / 2 {
        let waited = timer::since(began);
        assert!(waited < Duration::from_secs(120), "{} of {written}", blob_file_bytes(&database));
        timer::block_for(Duration::from_millis(100));
    }
    for number in 0..COUNT {
        let expected = if number % 3 == 0 { Lookup::Found(body(number)) } else { Lookup::Absent };
        assert_eq!(meta.get_inline(id(number), ReadLevel::Any).unwrap(), expected, "{number}");
    }
}

/// Each flush of bodies starts a blob file, and a store keeps them all.
#[test]
fn most_of_the_memory_for_writes_is_for_bodies() {
    const BODIES: u32 = 20;
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let bytes = u64::from(BODIES) * BODY_BYTES as u64;
    assert!(bytes > options().write_buffer_bytes as u64 / 2);
    for number in 0..BODIES {
        let mut transaction = Transaction::default();
        transaction.put_inline(id(number), &body(number));
        meta.commit(transaction).unwrap();
    }
    let database = database(&meta);
    let family = database.family(ColumnFamily::Inline).unwrap();
    let in_memory = database.db.property_int_value_cf(family, "rocksdb.cur-size-active-mem-table");
    assert!(in_memory.unwrap().unwrap() >= bytes);
}
