#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::base::AccountId;
use crate::base::BucketId;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::ops::authorization::bucket_access_cache::BucketAccessCache;
use crate::s3::acl::CannedAcl;
use crate::s3::etag::ETag;
use crate::store::Stored;
use crate::store::records;
use crate::store::records::BucketAcl;
use crate::store::records::BucketOwnership;
use crate::store::records::BucketPolicy;
use crate::store::records::BucketPublicAccess;

const TENANT: &str = "1111111111111111111111111111111111111111111111111111111111111111";
const POLICY: &str = r#"{"Version":"2012-10-17","Statement":[
    {"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/*"},
    {"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/secret"}]}"#;

/// Returns the access settings of a bucket of the main account, after `configure`.
fn access_control(configure: impl Fn(&mut records::Bucket)) -> BucketAccessControl {
    let mut record = records::Bucket {
        id: BucketId(1),
        name: "bkt".to_owned(),
        created: Timestamp::default(),
        owner: MAIN_CANONICAL_ID.to_owned(),
        region: String::new(),
        documents: records::Documents::default(),
    };
    configure(&mut record);
    let bucket = Arc::new(Stored { revision: 1, record });
    let settings = BucketAccessCache::new().get(&bucket).unwrap();
    BucketAccessControl::new(bucket, settings, PublicAccessBlock::default())
}

/// Enables ACLs and allows public access.
fn enable_acls(row: &mut records::Bucket) {
    row.configure(&BucketOwnership(Some(ObjectOwnership::ObjectWriter)));
    row.configure(&BucketPublicAccess(None));
}

fn with_acl(canned: CannedAcl) -> BucketAccessControl {
    access_control(|row| {
        enable_acls(row);
        row.configure(&BucketAcl(canned.grants(MAIN_CANONICAL_ID, MAIN_CANONICAL_ID)));
    })
}

fn object_of(owner: &str, acl: Option<Vec<Grant>>) -> AccessTargetState {
    let record = records::Object {
        head: records::ObjectHead {
            size: 0,
            etag: ETag::plain([0; 16]),
            modified: Timestamp::default(),
            version: VersionId::NULL,
            is_delete_marker: false,
            storage_class: String::new(),
            checksum: None,
            owner: owner.to_owned(),
        },
        body: records::ObjectBody { acl, ..records::ObjectBody::new(records::Layout::Empty) },
    };
    AccessTargetState { object: Some(record), ..AccessTargetState::default() }
}

fn tenant() -> Caller {
    Caller::root(AccountId::new(7).unwrap(), TENANT.into(), "key")
}

fn main_user() -> Caller {
    let principal = Principal::User { name: "u".into(), path: "/".into(), id: "AIDA".into() };
    Caller { principal, ..Caller::main_root("key") }
}

fn acl_allows(
    access_control: &BucketAccessControl,
    action: &str,
    target: AccessTarget,
    caller: Option<&Caller>,
    state: &AccessTargetState,
) -> bool {
    access_control.resource_policies(action, target, caller, state).acl
}

#[test]
fn only_the_owner_has_access_to_a_bucket_without_documents() {
    let access_control = access_control(|_| {});
    assert!(
        !access_control.acls_enabled()
            && access_control.block() == PublicAccessBlock::ALL
            && !access_control.is_public()
    );
    let public = Some(CannedAcl::PublicRead.grants(TENANT, MAIN_CANONICAL_ID));
    let state = object_of(TENANT, public);
    let policies = access_control.resource_policies("s3:GetObject", AccessTarget::Object, None, &state);
    assert_eq!((policies.owner, policies.acl, policies.policy.is_some()), (MAIN_CANONICAL_ID, false, false));
}

#[test]
fn a_bucket_acl_allows_the_actions_of_its_grants() {
    let (anonymous, tenant) = (None, tenant());
    let none = AccessTargetState::default();
    for (canned, action, caller, expected) in [
        (CannedAcl::Private, "s3:ListBucket", Some(&tenant), false),
        (CannedAcl::PublicRead, "s3:ListBucket", anonymous, true),
        (CannedAcl::PublicRead, "s3:ListBucketMultipartUploads", anonymous, true),
        (CannedAcl::PublicRead, "s3:PutObject", anonymous, false),
        (CannedAcl::PublicRead, "s3:GetBucketAcl", anonymous, false),
        (CannedAcl::PublicRead, "s3:GetBucketPolicy", anonymous, false),
        (CannedAcl::PublicReadWrite, "s3:PutObject", anonymous, true),
        (CannedAcl::AuthenticatedRead, "s3:ListBucket", anonymous, false),
        (CannedAcl::AuthenticatedRead, "s3:ListBucket", Some(&tenant), true),
        (CannedAcl::LogDeliveryWrite, "s3:PutObject", Some(&tenant), false),
    ] {
        let allowed = acl_allows(&with_acl(canned), action, AccessTarget::Bucket, caller, &none);
        assert_eq!(allowed, expected, "{canned:?} {action}");
    }
}

/// A grant to the owner's own account gives nothing to its users: they need a policy.
#[test]
fn a_grant_to_the_owners_account_does_not_apply_to_its_users() {
    let grants = vec![
        Grant::account(MAIN_CANONICAL_ID, Permission::FullControl),
        Grant::account(TENANT, Permission::FullControl),
    ];
    let access_control = access_control(|row| {
        enable_acls(row);
        row.configure(&BucketAcl(grants.clone()));
    });
    let none = AccessTargetState::default();
    assert!(!acl_allows(&access_control, "s3:ListBucket", AccessTarget::Bucket, Some(&main_user()), &none));
    assert!(acl_allows(&access_control, "s3:ListBucket", AccessTarget::Bucket, Some(&tenant()), &none));
    assert!(acl_allows(&access_control, "s3:PutBucketAcl", AccessTarget::Bucket, Some(&tenant()), &none));
}

#[test]
fn write_permission_allows_deletion_of_own_objects_only() {
    let (access_control, tenant) = (with_acl(CannedAcl::PublicReadWrite), tenant());
    let delete = |state: &AccessTargetState| {
        acl_allows(&access_control, "s3:DeleteObject", AccessTarget::Deletion, Some(&tenant), state)
    };
    assert!(delete(&object_of(TENANT, None)));
    assert!(!delete(&object_of(MAIN_CANONICAL_ID, None)));
    assert!(!delete(&AccessTargetState::default()));
}

#[test]
fn objects_of_other_accounts_use_their_acl_and_only_the_deny_statements() {
    let access_control = access_control(|row| {
        enable_acls(row);
        row.configure(&BucketPolicy(POLICY.to_owned()));
    });
    let own = object_of(MAIN_CANONICAL_ID, None);
    let own_policies = access_control.resource_policies("s3:GetObject", AccessTarget::Object, None, &own);
    let policy = access_control.settings.policy.as_ref().unwrap();
    assert!(std::ptr::eq(own_policies.policy.unwrap(), &policy.document));
    assert_eq!((own_policies.owner, own_policies.acl), (MAIN_CANONICAL_ID, false));
    let public = object_of(TENANT, Some(CannedAcl::PublicRead.grants(TENANT, MAIN_CANONICAL_ID)));
    let other_policies =
        access_control.resource_policies("s3:GetObject", AccessTarget::Object, None, &public);
    assert_eq!((other_policies.owner, other_policies.acl), (TENANT, true));
    assert!(std::ptr::eq(other_policies.policy.unwrap(), policy.deny_statements.as_ref().unwrap()));
    assert!(!acl_allows(&access_control, "s3:GetObjectAcl", AccessTarget::Object, None, &public));
}

#[test]
fn public_acls_can_be_ignored() {
    let ignores_acls = access_control(|row| {
        enable_acls(row);
        row.configure(&BucketAcl(CannedAcl::PublicReadWrite.grants(MAIN_CANONICAL_ID, MAIN_CANONICAL_ID)));
        let block = PublicAccessBlock { ignore_acls: true, ..PublicAccessBlock::default() };
        row.configure(&BucketPublicAccess(Some(block)));
    });
    assert!(!ignores_acls.is_public() && with_acl(CannedAcl::PublicReadWrite).is_public());
    assert!(!acl_allows(
        &ignores_acls,
        "s3:ListBucket",
        AccessTarget::Bucket,
        None,
        &AccessTargetState::default()
    ));
    let public = object_of(MAIN_CANONICAL_ID, Some(CannedAcl::PublicRead.grants("x", "x")));
    assert!(!acl_allows(&ignores_acls, "s3:GetObject", AccessTarget::Object, Some(&tenant()), &public));
}

#[test]
fn writers_set_acl_and_tags_and_bucket_owners_set_object_lock() {
    let (enabled, enforced, tenant) = (access_control(enable_acls), access_control(|_| {}), tenant());
    let none = AccessTargetState::default();
    let owner = |access_control: &BucketAccessControl, action: &str| {
        access_control
            .resource_policies(action, AccessTarget::NewObject, Some(&tenant), &none)
            .owner
            .to_owned()
    };
    assert_eq!(owner(&enabled, "s3:PutObjectTagging"), TENANT);
    assert_eq!(owner(&enabled, "s3:PutObjectRetention"), MAIN_CANONICAL_ID);
    assert_eq!(owner(&enabled, "s3:PutObjectLegalHold"), MAIN_CANONICAL_ID);
    assert_eq!(owner(&enforced, "s3:PutObjectTagging"), MAIN_CANONICAL_ID);
    assert_eq!(owner(&enforced, "s3:PutObjectAcl"), TENANT);
    assert!(acl_allows(&enabled, "s3:PutObjectAcl", AccessTarget::NewObject, None, &none));
}

#[test]
fn actions_have_the_right_target() {
    for (action, is_new, target) in [
        ("s3:PutObject", true, AccessTarget::Bucket),
        ("s3:PutObjectTagging", true, AccessTarget::NewObject),
        ("s3:PutObjectTagging", false, AccessTarget::Tags),
        ("s3:GetObject", false, AccessTarget::Object),
        ("s3:DeleteObjectVersion", false, AccessTarget::Deletion),
        ("s3:ListMultipartUploadParts", false, AccessTarget::Upload),
    ] {
        assert_eq!(AccessTarget::object(action, is_new), target, "{action}");
    }
}
