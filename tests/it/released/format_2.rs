//! Rows of format 2 (commit 96cc3bb), which has no fixture.
//!
//! Only Object and Event have a number in it that neither 644ea6e nor ebf53def writes. The bytes are those that the
//! tests of that commit expect.

use std::sync::Arc;

use holdall::base::VersionId;
use holdall::meta::Durability;
use holdall::meta::MetadataStore;
use holdall::meta::Options;
use holdall::meta::ReadLevel;
use holdall::meta::ReplicaPlace;
use holdall::meta::Transaction;
use holdall::meta::keys;
use holdall::meta::records::Event;
use holdall::meta::records::Object;
use holdall::meta::records::Record;
use holdall::sys::clock::SystemClock;
use holdall::sys::metrics::Metrics;
use serde::Deserialize;
use serde::Serialize;
use serde::Serializer;
use serde::ser::SerializeTuple as _;

/// An object with every field before `replication`.
const OBJECT: &str = "ac02070707070707070707070707070707070509828080808080808080020107474c4143494552010301026d65010268\
    31010268320102683301026834010268350102683601026837020161016201630164010004c1c2c3c400020208080808\
    08080808080808080808080801020002616202010201010174017501010a01010102016b02637802d1d2010909090909\
    090909090909090909090901010b";

/// An event with every field.
const EVENT: &str = "020903626b74026d65026575036b657901ac0207070707070707070707070707070707000103010270720100c0000201\
    010502726c0361726e01026374010161016201026370";

/// Bytes that are stored as they are, as a record with this format number.
#[derive(Deserialize)]
struct OldRecord<const NUMBER: u8>(Vec<u8>);

impl<const NUMBER: u8> Record for OldRecord<NUMBER> {
    const FORMAT: u8 = NUMBER;
}

impl<const NUMBER: u8> Serialize for OldRecord<NUMBER> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut tuple = serializer.serialize_tuple(self.0.len())?;
        self.0.iter().try_for_each(|byte| tuple.serialize_element(byte))?;
        tuple.end()
    }
}

/// Stores a row with these bytes and this format number, and reads it as the current record.
fn read<const NUMBER: u8, R: Record>(digits: &str) -> R {
    let directory = tempfile::tempdir().unwrap();
    let options = Options {
        durability: Durability::Relaxed,
        cache_bytes: 1 << 20,
        write_buffer_bytes: 1 << 20,
        voters: 1,
        open_files: None,
    };
    let place = ReplicaPlace::new("replica", directory.path().join("meta"));
    let meta =
        MetadataStore::open(&[place], &options, Arc::new(Metrics::new().unwrap()), &SystemClock).unwrap();
    let mut transaction = Transaction::new();
    transaction.put(keys::system("row"), &OldRecord::<NUMBER>(hex::decode(digits).unwrap()));
    meta.commit(transaction).unwrap();
    meta.get::<R>(&keys::system("row"), ReadLevel::Any).unwrap().into_option().unwrap().record
}

#[test]
fn objects_are_read() {
    let Object { head, body } = read::<4, _>(&format!("{OBJECT}00"));
    assert_eq!((head.size, head.version, head.owner.as_str()), (300, VersionId::new(1, 2), "me"));
    assert!(body.archived.is_some() && body.replication.is_none());
}

#[test]
fn events_are_read() {
    let event: Event = read::<3, _>(EVENT);
    assert_eq!((event.key.as_str(), event.version), ("key", Some(VersionId::new(0, 3))));
    assert_eq!(event.copy.as_deref(), Some("cp"));
}

/// `is_local` and `is_imported` were both appended after that commit.
#[test]
fn replicated_objects_are_read() {
    let object: Object = read::<4, _>(&format!("{OBJECT}0101010c020101760d0e0f"));
    let replication = object.body.replication.unwrap();
    assert_eq!(replication.copies[0].version.as_deref(), Some("v"));
    assert_eq!(replication.legal_hold_changed.as_millis(), 15);
    assert!(replication.is_replica && !replication.is_local && !replication.is_imported);
}
