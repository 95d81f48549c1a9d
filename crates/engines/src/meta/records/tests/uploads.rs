//! Multipart uploads, their parts, and the owner section of part files.

use super::objects::crc32;
use super::objects::encryption;
use super::objects::grants;
use super::objects::headers;
use super::*;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::base::VersionId;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;

const ID: UploadId = UploadId::from_bytes([6; 16]);

#[test]
fn upload_with_all_fields() {
    let upload = Upload {
        id: ID,
        key: "key".to_owned(),
        initiated: Timestamp::from_millis(9),
        owner: "me".to_owned(),
        headers: headers(),
        user_metadata: vec![pair("a", "b")],
        storage_class: "GLACIER".to_owned(),
        checksum: Some((ChecksumAlgorithm::Crc32c, ChecksumType::Composite)),
        initiator: "arn".to_owned(),
        acl: Some(grants()),
        tags: vec![pair("t", "u")],
        retention: Some(Retention { mode: RetentionMode::Governance, until: Timestamp::from_millis(10) }),
        legal_hold: Some(false),
        encryption: encryption(),
        restoration: None,
    };
    let expected = "
        06*16 03 'key' 09 02 'me'     ; id, key, initiated, owner
        01 02 'h1' 01 02 'h2' 01 02 'h3' 01 02 'h4' 01 02 'h5' 01 02 'h6' 01 02 'h7'
        01 01 'a' 01 'b'              ; user_metadata
        07 'GLACIER'                  ; storage_class
        01 01 00                      ; checksum: algorithm, type
        03 'arn'                      ; initiator
        01 02 00 02 'ab' 02 01 02 01  ; acl
        01 01 't' 01 'u'              ; tags
        01 00 0a                      ; retention
        01 00                         ; legal_hold
        01 02 01 'k' 02 'cx' 02 d1 d2 ; encryption
        00                            ; reserved
    ";
    assert_row(&upload, 3, expected);
}

#[test]
fn upload_without_optional_fields() {
    let upload = Upload::new(ID, "k", Timestamp::from_millis(9), "me");
    assert_row(&upload, 3, "06*16 01 'k' 09 02 'me' 00*7 00*3 00*7");
    let headers = vec![("n".to_owned(), "v".to_owned())];
    let detailed =
        DetailedUpload { upload: upload.clone(), predecessor: Some(Predecessor::of(None)), headers };
    assert_row(&detailed, 5, "06*16 01 'k' 09 02 'me' 00*7 00*3 00*7 01 00 01 01 'n' 01 'v'");
    // Each of the two records reads the rows of the other.
    let key = keys::system("row");
    assert_eq!(codec::decode::<Upload>(&key, &codec::encode(&detailed)).unwrap().record, upload);
    let old = codec::decode::<DetailedUpload>(&key, &codec::encode(&upload)).unwrap().record;
    assert_eq!(old, DetailedUpload { predecessor: None, headers: Vec::new(), ..detailed });
}

#[test]
fn ended_uploads_with_and_without_headers_read_each_other() {
    let ended = EndedUpload { id: ID, at: Timestamp::from_millis(9), outcome: UploadOutcome::Aborted };
    let detailed = DetailedEndedUpload {
        ended: ended.clone(),
        initiator: "me".to_owned(),
        headers: vec![("n".to_owned(), "v".to_owned())],
        composite: None,
    };
    assert_row(&detailed, 5, "06*16 09 01 01 01 'n' 01 'v' 02 'me' 00");
    let key = keys::system("row");
    assert_eq!(codec::decode::<EndedUpload>(&key, &codec::encode(&detailed)).unwrap().record, ended);
    let old = codec::decode::<DetailedEndedUpload>(&key, &codec::encode(&ended)).unwrap().record;
    assert_eq!(old, DetailedEndedUpload { headers: Vec::new(), initiator: String::new(), ..detailed });
}

#[test]
fn ended_uploads() {
    let checksum = ObjectChecksum { checksum: crc32(), kind: ChecksumType::FullObject, parts: 0 };
    let full = UploadOutcome::Completed {
        etag: "07070707070707070707070707070707-2".parse().unwrap(),
        size: 300,
        modified: Timestamp::from_millis(10),
        checksum: Some(checksum),
        version: Some(VersionId::new(0, 3)),
    };
    let bare = UploadOutcome::Completed {
        etag: ETag::plain([7; 16]),
        size: 1,
        modified: Timestamp::from_millis(2),
        checksum: None,
        version: None,
    };
    let ended = |outcome| EndedUpload { id: ID, at: Timestamp::from_millis(9), outcome };
    let bytes_of_full = "06*16 09 00 07*16 02 ac 02 0a 01 00 04 c1 c2 c3 c4 01 00 01 03";
    assert_row(&ended(full), 3, bytes_of_full);
    assert_row(&ended(bare.clone()), 3, "06*16 09 00 07*16 00 01 02 00 00");
    assert_row(&ended(UploadOutcome::Aborted), 3, "06*16 09 01");
    assert_variants(&[(bare, "00 07*16 00 01 02 00 00"), (UploadOutcome::Aborted, "01")]);
}

#[test]
fn parts() {
    let part = Part {
        number: 300,
        size: 2,
        md5: [3; 16],
        modified: Timestamp::from_millis(4),
        checksum: Some(crc32()),
        body: PartBody::Blob(BlobId::from_bytes([8; 16])),
        is_encrypted: true,
    };
    assert_row(&part, 2, "ac 02 02 03*16 04 01 00 04 c1 c2 c3 c4 02 08*16 01");
    let bare = Part { checksum: None, body: PartBody::Empty, is_encrypted: false, ..part };
    assert_row(&bare, 2, "ac 02 02 03*16 04 00 00 00");
    let detailed = DetailedPart { part: bare.clone(), sent_checksum: Some(crc32()) };
    assert_row(&detailed, 3, "ac 02 02 03*16 04 00 00 00 01 00 04 c1 c2 c3 c4");
    // Each of the two records reads the rows of the other.
    let key = keys::system("row");
    assert_eq!(codec::decode::<Part>(&key, &codec::encode(&detailed)).unwrap().record, bare);
    let old = codec::decode::<DetailedPart>(&key, &codec::encode(&bare)).unwrap().record;
    assert_eq!(old, DetailedPart { sent_checksum: None, ..detailed });
}

#[test]
fn owner_sections() {
    let owner = BlobOwner {
        bucket: BucketId(7),
        bucket_name: "bkt".to_owned(),
        key: "key".to_owned(),
        part: Some((ID, 5)),
        begun: Timestamp::from_millis(9),
        owner: "me".to_owned(),
        headers: headers(),
        user_metadata: vec![pair("a", "b")],
        storage_class: "GLACIER".to_owned(),
        checksum: Some(crc32()),
        encryption: encryption(),
    };
    let expected = "
        03                            ; format
        07 03 'bkt' 03 'key'          ; bucket, bucket_name, key
        01 06*16 05                   ; part
        09 02 'me'                    ; begun, owner
        01 02 'h1' 01 02 'h2' 01 02 'h3' 01 02 'h4' 01 02 'h5' 01 02 'h6' 01 02 'h7'
        01 01 'a' 01 'b'              ; user_metadata
        07 'GLACIER'                  ; storage_class
        01 00 04 c1 c2 c3 c4          ; checksum
        01 02 01 'k' 02 'cx' 02 d1 d2 ; encryption
    ";
    assert_bytes(&owner.encode(), expected);
    assert_eq!(BlobOwner::decode(&owner.encode()), Some(owner.clone()));
    let bare = BlobOwner {
        part: None,
        headers: ContentHeaders::default(),
        user_metadata: Vec::new(),
        storage_class: String::new(),
        checksum: None,
        encryption: None,
        ..owner
    };
    assert_bytes(&bare.encode(), "03 07 03 'bkt' 03 'key' 00 09 02 'me' 00*7 00 00 00 00");
}
