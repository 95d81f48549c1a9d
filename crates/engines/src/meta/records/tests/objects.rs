//! Objects: the head, the body, and everything inside them.

use super::*;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::acl::GranteeGroup;
use crate::s3::acl::Permission;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;

pub(super) fn grants() -> Vec<Grant> {
    let reader = Grant { grantee: Grantee::Account("ab".to_owned()), permission: Permission::ReadAcp };
    let public = Grant { grantee: Grantee::Group(GranteeGroup::LogDelivery), permission: Permission::Write };
    vec![reader, public]
}

pub(super) fn crc32() -> Checksum {
    Checksum::new(ChecksumAlgorithm::Crc32, vec![0xc1, 0xc2, 0xc3, 0xc4]).unwrap()
}

pub(super) fn headers() -> ContentHeaders {
    ContentHeaders {
        content_type: some("h1"),
        cache_control: some("h2"),
        content_disposition: some("h3"),
        content_encoding: some("h4"),
        content_language: some("h5"),
        expires: some("h6"),
        website_redirect: some("h7"),
    }
}

pub(super) fn encryption() -> Option<Box<Encryption>> {
    let holder =
        KeyHolder::KeyService { key_id: "k".to_owned(), context: "cx".to_owned(), bucket_key: false };
    Some(Box::new(Encryption { holder, data_key: vec![0xd1, 0xd2] }))
}

fn empty() -> Object {
    Object {
        head: ObjectHead {
            size: 0,
            etag: ETag::plain([7; 16]),
            modified: Timestamp::from_millis(1),
            version: VersionId::NULL,
            is_delete_marker: false,
            storage_class: String::new(),
            checksum: None,
            owner: String::new(),
        },
        body: ObjectBody::new(Layout::Empty),
    }
}

#[test]
fn object_with_all_fields() {
    let checksum = ObjectChecksum { checksum: crc32(), kind: ChecksumType::Composite, parts: 2 };
    let object = Object {
        head: ObjectHead {
            size: 300,
            etag: "07070707070707070707070707070707-5".parse().unwrap(),
            modified: Timestamp::from_millis(9),
            version: VersionId::new(1, 2),
            is_delete_marker: true,
            storage_class: "GLACIER".to_owned(),
            checksum: Some((ChecksumAlgorithm::Sha1, ChecksumType::FullObject)),
            owner: "me".to_owned(),
        },
        body: ObjectBody {
            headers: headers(),
            user_metadata: vec![pair("a", "b"), pair("c", "d")],
            checksum: Some(checksum),
            layout: Layout::Blob(BlobId::from_bytes([8; 16])),
            acl: Some(grants()),
            tags: vec![pair("t", "u")],
            retention: Some(Retention { mode: RetentionMode::Compliance, until: Timestamp::from_millis(10) }),
            legal_hold: Some(true),
            encryption: encryption(),
            archived: Some(Box::new(Archived {
                id: BlobId::from_bytes([9; 16]),
                restoration: Some(Restoration::Until(Timestamp::from_millis(11))),
            })),
            replication: Some(Box::new(ObjectReplication {
                is_replica: true,
                copies: vec![ObjectCopy { queue: 12, state: CopyState::Failed, version: some("v") }],
                tags_changed: Timestamp::from_millis(13),
                retention_changed: Timestamp::from_millis(14),
                legal_hold_changed: Timestamp::from_millis(15),
                is_local: true,
                is_imported: true,
            })),
        },
    };
    let expected = "
        ac 02                       ; size
        07*16 05                    ; etag: MD5, parts
        09                          ; modified
        82 80*8 02                  ; version: 1 << 64 | 2
        01                          ; is_delete_marker
        07 'GLACIER'                ; storage_class
        01 03 01                    ; checksum: algorithm, type
        02 'me'                     ; owner
        01 02 'h1' 01 02 'h2' 01 02 'h3' 01 02 'h4' 01 02 'h5' 01 02 'h6' 01 02 'h7'
        02 01 'a' 01 'b' 01 'c' 01 'd' ; user_metadata
        01 00 04 c1 c2 c3 c4 00 02  ; checksum: algorithm, value, type, parts
        02 08*16                    ; layout
        01 02 00 02 'ab' 02 01 02 01 ; acl
        01 01 't' 01 'u'            ; tags
        01 01 0a                    ; retention
        01 01                       ; legal_hold
        01 02 01 'k' 02 'cx' 02 d1 d2 ; encryption: holder, data key
        01 09*16 01 01 0b           ; archived: id, restoration
        01 01 01 0c 02 01 01 'v' 0d 0e 0f 01 01 ; replication: is_replica, copies, times, is_local, is_imported
    ";
    assert_row(&object, 5, expected);
}

#[test]
fn object_without_optional_fields() {
    let expected = "
        00 07*16 00 01 00 00 00 00 00   ; head
        00*7 00 00 00 00 00 00 00 00 00 00 ; body
    ";
    assert_row(&empty(), 5, expected);
}

/// The first half of the UUID follows the number with the position.
#[test]
fn imported_version_ids() {
    for (id, expected) in [
        (VersionId::imported(1, 3 << 64 | 2), "82 80*8 82 80*8 01 03"),
        (VersionId::new(1, 2), "82 80*8 02"),
        (VersionId::NULL, "00"),
    ] {
        let stored = postcard::to_vec(&id).unwrap();
        assert_bytes(&stored, expected);
        assert_eq!(postcard::from_bytes::<VersionId>(&stored).unwrap(), id);
    }
}

#[test]
fn layouts_of_objects() {
    let id = BlobId::from_bytes([8; 16]);
    let part =
        PartEntry { number: 1, size: 2, md5: [3; 16], checksum: Some(crc32()), body: PartBody::Blob(id) };
    assert_variants(&[
        (Layout::Empty, "00"),
        (Layout::Inline(id), "01 08*16"),
        (Layout::Blob(id), "02 08*16"),
        (Layout::Parts(vec![part]), "03 01 01 02 03*16 01 00 04 c1 c2 c3 c4 02 08*16"),
        (Layout::Manifest { id, count: 17 }, "04 08*16 11"),
    ]);
}

#[test]
fn bodies_of_parts() {
    let id = BlobId::from_bytes([8; 16]);
    assert_variants(&[
        (PartBody::Empty, "00"),
        (PartBody::Inline(id), "01 08*16"),
        (PartBody::Blob(id), "02 08*16"),
    ]);
}

#[test]
fn manifests() {
    let id = BlobId::from_bytes([8; 16]);
    let parts = [
        PartEntry { number: 1, size: 2, md5: [3; 16], checksum: None, body: PartBody::Empty },
        PartEntry { number: 300, size: 4, md5: [5; 16], checksum: Some(crc32()), body: PartBody::Inline(id) },
    ];
    let manifest = encode_manifest(&parts);
    let expected = "01 02 01 02 03*16 00 00 ac 02 04 05*16 01 00 04 c1 c2 c3 c4 01 08*16";
    assert_bytes(&manifest, expected);
    assert_eq!(decode_manifest(&manifest).unwrap(), parts);
}

#[test]
fn key_holders() {
    let key_service =
        |bucket_key| KeyHolder::KeyService { key_id: "k".to_owned(), context: "cx".to_owned(), bucket_key };
    assert_variants(&[
        (KeyHolder::Customer, "00"),
        (KeyHolder::Deployment { key_id: "k".to_owned() }, "01 01 'k'"),
        (key_service(false), "02 01 'k' 02 'cx'"),
        (key_service(true), "03 01 'k' 02 'cx'"),
    ]);
}

#[test]
fn restorations() {
    assert_variants(&[
        (Restoration::Asked(3), "00 03"),
        (Restoration::Until(Timestamp::from_millis(4)), "01 04"),
    ]);
}

#[test]
fn checksums() {
    assert_variants(&[
        (ChecksumAlgorithm::Crc32, "00"),
        (ChecksumAlgorithm::Crc32c, "01"),
        (ChecksumAlgorithm::Crc64Nvme, "02"),
        (ChecksumAlgorithm::Sha1, "03"),
        (ChecksumAlgorithm::Sha256, "04"),
        (ChecksumAlgorithm::Sha512, "05"),
        (ChecksumAlgorithm::Md5, "06"),
        (ChecksumAlgorithm::Xxhash64, "07"),
        (ChecksumAlgorithm::Xxhash3, "08"),
        (ChecksumAlgorithm::Xxhash128, "09"),
    ]);
    assert_variants(&[(ChecksumType::Composite, "00"), (ChecksumType::FullObject, "01")]);
}

#[test]
fn grants_of_access_control_lists() {
    assert_variants(&[
        (Permission::Read, "00"),
        (Permission::Write, "01"),
        (Permission::ReadAcp, "02"),
        (Permission::WriteAcp, "03"),
        (Permission::FullControl, "04"),
    ]);
    assert_variants(&[
        (Grantee::Account("ab".to_owned()), "00 02 'ab'"),
        (Grantee::Group(GranteeGroup::AuthenticatedUsers), "01 01"),
    ]);
    assert_variants(&[
        (GranteeGroup::AllUsers, "00"),
        (GranteeGroup::AuthenticatedUsers, "01"),
        (GranteeGroup::LogDelivery, "02"),
    ]);
}

#[test]
fn retention_modes() {
    assert_variants(&[(RetentionMode::Governance, "00"), (RetentionMode::Compliance, "01")]);
}
