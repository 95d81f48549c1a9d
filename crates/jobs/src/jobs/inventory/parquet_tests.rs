#![allow(clippy::unwrap_used, reason = "tests")]

use bytes::Bytes;
use parquet::file::reader::FileReader as _;
use parquet::file::reader::SerializedFileReader;
use parquet::record::Field;

use super::*;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::jobs::inventory::column::columns;
use crate::jobs::inventory::column::needs_body;
use crate::meta::records::Encryption;
use crate::meta::records::KeyHolder;
use crate::meta::records::Layout;
use crate::meta::records::ObjectBody;
use crate::meta::records::ObjectHead;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::etag::ETag;
use crate::s3::inventory::Inventory;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;

fn inventory() -> Inventory {
    let fields = ["Size", "LastModifiedDate", "IsMultipartUploaded", "ChecksumAlgorithm"];
    Inventory {
        id: "i".to_owned(),
        is_enabled: true,
        is_weekly: false,
        bucket: "lists".to_owned(),
        account: None,
        prefix: String::new(),
        of: String::new(),
        has_versions: true,
        is_parquet: true,
        fields: fields.map(str::to_owned).to_vec(),
    }
}

fn head(size: u64) -> ObjectHead {
    ObjectHead {
        size,
        etag: ETag::plain([1; 16]),
        modified: Timestamp::from_millis(1_700_000_000_123),
        version: VersionId::NULL,
        is_delete_marker: false,
        storage_class: String::new(),
        checksum: (size % 2 == 1).then_some((ChecksumAlgorithm::Crc32, ChecksumType::FullObject)),
        owner: "o".to_owned(),
    }
}

/// Reads a file back and returns the values of each row.
fn rows(file: Vec<u8>) -> Vec<Vec<Field>> {
    let reader = SerializedFileReader::new(Bytes::from(file)).unwrap();
    let rows = reader.get_row_iter(None).unwrap();
    rows.map(|row| row.unwrap().into_columns().into_iter().map(|(_, value)| value).collect()).collect()
}

#[test]
fn a_file_has_the_schema_of_the_manifest_and_every_object() {
    // More objects than the library gets at once, and than one run of equal levels.
    let heads: Vec<ObjectHead> = (0..2 * BATCH as u64 + 1).map(head).collect();
    let keys: Vec<String> = heads.iter().map(|head| format!("ключ/{}", head.size)).collect();
    let mut entries = Vec::new();
    for (head, key) in heads.iter().zip(&keys) {
        let is_latest = head.size % 3 == 0;
        entries.push(Entry { bucket: "pics", key, head, is_latest, expires: None, body: None });
    }
    let columns = columns(&inventory());
    let file = file(&columns, &entries).unwrap();
    let reader = SerializedFileReader::new(Bytes::from(file.clone())).unwrap();
    let metadata = reader.metadata().file_metadata();
    assert_eq!(*metadata.schema(), parse_message_type(&schema(&columns)).unwrap());
    assert_eq!(metadata.created_by(), Some("Holdall"));
    let rows = rows(file);
    assert_eq!(rows.len(), entries.len());
    for (number, row) in rows.iter().enumerate() {
        let expected = [
            Field::Str("pics".to_owned()),
            Field::Str(format!("ключ/{number}")),
            Field::Null,
            Field::Bool(number % 3 == 0),
            Field::Bool(false),
            Field::Long(number as i64),
            Field::TimestampMillis(1_700_000_000_123),
            Field::Bool(false),
            if number % 2 == 0 { Field::Null } else { Field::Str("CRC32".to_owned()) },
        ];
        assert_eq!(row[..], expected);
    }
}

#[test]
fn an_empty_inventory_is_a_valid_file() {
    assert!(rows(file(&columns(&inventory()), &[]).unwrap()).is_empty());
}

/// Encryption and locks in an inventory are those of the version, not defaults.
#[test]
fn encryption_and_locks_are_those_of_the_version() {
    let fields = [
        "EncryptionStatus",
        "ObjectLockMode",
        "ObjectLockRetainUntilDate",
        "ObjectLockLegalHoldStatus",
        "BucketKeyStatus",
    ];
    let inventory =
        Inventory { has_versions: false, fields: fields.map(str::to_owned).to_vec(), ..inventory() };
    let (columns, head) = (columns(&inventory), head(1));
    assert!(needs_body(&columns));
    let plain = ObjectBody::new(Layout::Empty);
    let until = Timestamp::from_secs(9);
    let holder = KeyHolder::KeyService { key_id: "k".to_owned(), context: String::new(), bucket_key: true };
    let kept = ObjectBody {
        encryption: Some(Box::new(Encryption { holder, data_key: Vec::new() })),
        retention: Some(Retention { mode: RetentionMode::Governance, until }),
        legal_hold: Some(true),
        ..plain.clone()
    };
    let values = |body| {
        let entry =
            Entry { bucket: "pics", key: "k", head: &head, is_latest: true, expires: None, body: Some(body) };
        columns[2..].iter().map(|column| (column.value)(&entry)).collect::<Vec<_>>()
    };
    let text = |text: &str| Value::Text(text.to_owned());
    assert_eq!(values(&plain), [text("NOT-SSE"), Value::Null, Value::Null, Value::Null, text("DISABLED")]);
    assert_eq!(
        values(&kept),
        [text("SSE-KMS"), Value::Timestamp(until), text("GOVERNANCE"), text("ON"), text("ENABLED")]
    );
}
