#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::meta::codec;
use crate::s3::acl::Grantee;
use crate::s3::acl::GranteeGroup;
use crate::s3::acl::Permission;

fn object() -> Object {
    Object {
        head: ObjectHead {
            size: 3,
            etag: ETag::plain([7; 16]),
            modified: Timestamp::from_millis(9),
            version: VersionId::NULL,
            is_delete_marker: false,
            storage_class: String::new(),
            checksum: None,
            owner: "me".to_owned(),
        },
        body: ObjectBody::new(Layout::Empty),
    }
}

/// A record of the first format, byte by byte. Such rows are still stored on disks.
#[test]
fn records_of_format_1_end_with_the_layout() {
    let mut bytes = vec![3];
    bytes.extend_from_slice(&[7; 16]);
    bytes.extend_from_slice(&[0, 9, 0, 0, 0, 0, 2, b'm', b'e']);
    bytes.extend_from_slice(&[0; 7]);
    bytes.extend_from_slice(&[0, 0, 0]);
    assert_eq!(codec::read(1, &bytes), Some(object()));
    assert_eq!(codec::read::<Object>(2, &bytes), None, "the second format has more");
    bytes.pop();
    assert_eq!(codec::read::<Object>(1, &bytes), None, "a record that was cut off is not made up");
}

#[test]
fn grants_and_tags_follow_the_layout() {
    let mut object = object();
    let grant = Grant { grantee: Grantee::Group(GranteeGroup::AllUsers), permission: Permission::Read };
    object.body.acl = Some(vec![grant]);
    object.body.tags = vec![("k".to_owned(), "v".to_owned())];
    let bytes = postcard::to_vec(&object).unwrap();
    assert!(bytes.ends_with(&[1, 1, 1, 0, 0, 1, 1, b'k', 1, b'v', 0, 0, 0, 0, 0]));
    assert_eq!(codec::read(2, &bytes), Some(object));
}
