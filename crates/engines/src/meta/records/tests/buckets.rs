//! Buckets and their configuration documents. The contents of larger documents are in `documents.rs`.

use std::collections::BTreeMap;

use super::objects::grants;
use super::*;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::s3::configuration::Kind;
use crate::s3::encryption::BucketEncryption as Rule;
use crate::s3::encryption::ManagedEncryption;
use crate::s3::object_lock::DefaultRetention;
use crate::s3::object_lock::ObjectLock;
use crate::s3::object_lock::Period;
use crate::s3::object_lock::RetentionMode;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::public_access::PublicAccessBlock;
use crate::s3::versioning::Versioning;
use crate::s3::xml::read::Element;

fn bucket() -> Bucket {
    Bucket {
        id: BucketId(300),
        name: "bkt".to_owned(),
        created: Timestamp::from_millis(9),
        owner: "me".to_owned(),
        region: "eu".to_owned(),
        documents: Documents::default(),
    }
}

/// Checks the name, the format and the bytes of a document.
#[track_caller]
pub(super) fn assert_document<C>(document: &C, name: &str, format: u8, expected: &str)
where
    C: Configuration + PartialEq + Debug,
{
    let mut bucket = bucket();
    bucket.configure(document);
    let stored = &bucket.documents[name];
    assert_eq!(stored[0], format, "format");
    assert_bytes(&stored[1..], expected);
    assert_eq!(bucket.configuration::<C>().unwrap().as_ref(), Some(document));
}

#[test]
fn buckets() {
    let mut bucket = bucket();
    assert_row(&bucket, 1, "ac 02 03 'bkt' 09 02 'me' 02 'eu' 00");
    bucket.configure(&BucketVersioning(Versioning::Enabled));
    bucket.configure(&BucketPolicy("{}".to_owned()));
    let documents = "02 06 'policy' 04 01 02 '{}' 0a 'versioning' 02 01 01";
    assert_row(&bucket, 1, &format!("ac 02 03 'bkt' 09 02 'me' 02 'eu' {documents}"));
}

#[test]
fn documents_without_structure() {
    assert_document(&BucketPolicy("{}".to_owned()), "policy", 1, "02 '{}'");
    assert_document(&BucketTags(vec![pair("t", "u")]), "tagging", 1, "01 01 't' 01 'u'");
    assert_document(&BucketRequestPayment(true), "requestPayment", 1, "01");
    assert_document(&BucketAcceleration(true), "accelerate", 1, "01");
    assert_document(&BucketAcl(grants()), "acl", 1, "02 00 02 'ab' 02 01 02 01");
}

#[test]
fn object_ownership() {
    let enforced = ObjectOwnership::BucketOwnerEnforced;
    assert_document(&BucketOwnership(Some(enforced)), "ownershipControls", 1, "01 00");
    assert_document(&BucketOwnership(None), "ownershipControls", 1, "00");
    assert_variants(&[
        (enforced, "00"),
        (ObjectOwnership::BucketOwnerPreferred, "01"),
        (ObjectOwnership::ObjectWriter, "02"),
    ]);
}

/// Each setting alone, because all four have the same type.
#[test]
fn public_access_blocks() {
    assert_document(&BucketPublicAccess(None), "publicAccessBlock", 1, "00");
    let none = PublicAccessBlock::default();
    for (block, expected) in [
        (PublicAccessBlock { block_acls: true, ..none }, "01 01 00 00 00"),
        (PublicAccessBlock { ignore_acls: true, ..none }, "01 00 01 00 00"),
        (PublicAccessBlock { block_policy: true, ..none }, "01 00 00 01 00"),
        (PublicAccessBlock { restrict_buckets: true, ..none }, "01 00 00 00 01"),
    ] {
        assert_document(&BucketPublicAccess(Some(block)), "publicAccessBlock", 1, expected);
    }
}

#[test]
fn versioning() {
    assert_document(&BucketVersioning(Versioning::Suspended), "versioning", 1, "02");
    assert_document(&BucketMfaDelete(false), "mfaDelete", 1, "00");
    assert_variants(&[(Versioning::Never, "00"), (Versioning::Enabled, "01"), (Versioning::Suspended, "02")]);
}

#[test]
fn object_lock() {
    let default = DefaultRetention { mode: RetentionMode::Compliance, period: Period::Days(3) };
    assert_document(
        &BucketObjectLock(ObjectLock { default: Some(default) }),
        "object-lock",
        1,
        "01 01 00 03",
    );
    assert_document(&BucketObjectLock(ObjectLock { default: None }), "object-lock", 1, "00");
    assert_variants(&[(Period::Days(3), "00 03"), (Period::Years(4), "01 04")]);
}

#[test]
fn encryption() {
    let default = Some(ManagedEncryption::Kms("k".to_owned()));
    let rule = Rule { default, bucket_key: Some(true), blocks_customer_keys: Some(false) };
    assert_document(&BucketEncryption(rule), "encryption", 1, "01 01 01 'k' 01 01 01 00");
    assert_document(&BucketEncryption(Rule::default()), "encryption", 1, "00 00 00");
    assert_variants(&[(ManagedEncryption::S3, "00"), (ManagedEncryption::Kms("k".to_owned()), "01 01 'k'")]);
}

#[test]
fn configurations_with_ids() {
    let child = Element { name: "ch".to_owned(), text: "tx".to_owned(), children: Vec::new() };
    let root = Element { name: "rt".to_owned(), text: String::new(), children: vec![child] };
    let id = |kind| (kind, "id".to_owned());
    let configurations =
        BTreeMap::from([(id(Kind::Metrics), root), (id(Kind::Analytics), Element::default())]);
    // Ordered by kind, then by id.
    let expected = "02  00 02 'id' 00 00 00  03 02 'id' 02 'rt' 00 01 02 'ch' 02 'tx' 00";
    assert_document(&BucketConfigurations(configurations), "configurations", 1, expected);
    assert_variants(&[
        (Kind::Analytics, "00"),
        (Kind::IntelligentTiering, "01"),
        (Kind::Inventory, "02"),
        (Kind::Metrics, "03"),
    ]);
}
