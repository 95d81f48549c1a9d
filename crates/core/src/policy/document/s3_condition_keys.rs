//! Condition keys that only some actions of S3 have. S3 rejects bucket policies with a key that no action of the statement
//! has, because the statement then does something else than its author expects
//! (<https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html#amazons3-actions-as-permissions>).

use super::PolicyError;
use super::action::Actions;
use super::resource::ResourceKinds;
use super::s3_actions;
use crate::policy::condition::ConditionKey;

const LISTINGS: &[&str] = &["ListBucket", "ListBucketVersions"];
const NEW_OBJECTS: &[&str] = &["BypassGovernanceRetention", "PutObject"];
const NEW_TAGS: &[&str] =
    &["BypassGovernanceRetention", "PutObject", "PutObjectTagging", "PutObjectVersionTagging"];
const EXISTING_TAGS: &[&str] = &[
    "DeleteObjectTagging",
    "DeleteObjectVersionTagging",
    "GetObject",
    "GetObjectAcl",
    "GetObjectAttributes",
    "GetObjectTagging",
    "GetObjectVersion",
    "GetObjectVersionAcl",
    "GetObjectVersionAttributes",
    "GetObjectVersionTagging",
    "PutObjectAcl",
    "PutObjectTagging",
    "PutObjectVersionAcl",
    "PutObjectVersionTagging",
];
const RETENTIONS: &[&str] = &["PutObject", "PutObjectRetention"];
const ACLS: &[&str] = &[
    "BypassGovernanceRetention",
    "CreateBucket",
    "PutBucketAcl",
    "PutObject",
    "PutObjectAcl",
    "PutObjectVersionAcl",
];
const ENCRYPTIONS: &[&str] =
    &["BypassGovernanceRetention", "PutObject", "ReplicateObject", "UpdateObjectEncryption"];
const VERSIONS: &[&str] = &[
    "DeleteObjectVersion",
    "DeleteObjectVersionTagging",
    "GetObjectVersion",
    "GetObjectVersionAcl",
    "GetObjectVersionAttributes",
    "GetObjectVersionTagging",
    "GetObjectVersionTorrent",
    "PutObjectVersionAcl",
    "PutObjectVersionTagging",
];

/// The keys with their actions. All other keys apply to every action. A name that ends in `/` is followed by a tag key.
const KEYS: [(&str, &[&str]); 28] = [
    ("s3:delimiter", LISTINGS),
    ("s3:max-keys", LISTINGS),
    ("s3:prefix", LISTINGS),
    ("s3:ExistingObjectTag/", EXISTING_TAGS),
    ("s3:RequestObjectTag/", NEW_TAGS),
    ("s3:RequestObjectTagKeys", NEW_TAGS),
    ("s3:if-match", &["DeleteObject", "PutObject"]),
    ("s3:if-none-match", &["PutObject"]),
    ("s3:ObjectCreationOperation", &["PutObject"]),
    ("s3:LocationConstraint", &["CreateBucket"]),
    ("s3:x-amz-object-ownership", &["CreateBucket"]),
    ("s3:object-lock-legal-hold", &["PutObject", "PutObjectLegalHold"]),
    ("s3:object-lock-mode", RETENTIONS),
    ("s3:object-lock-remaining-retention-days", RETENTIONS),
    ("s3:object-lock-retain-until-date", RETENTIONS),
    ("s3:versionid", VERSIONS),
    ("s3:x-amz-acl", ACLS),
    ("s3:x-amz-grant-full-control", ACLS),
    ("s3:x-amz-grant-read", ACLS),
    ("s3:x-amz-grant-read-acp", ACLS),
    ("s3:x-amz-grant-write", ACLS),
    ("s3:x-amz-grant-write-acp", ACLS),
    ("s3:x-amz-copy-source", NEW_OBJECTS),
    ("s3:x-amz-metadata-directive", NEW_OBJECTS),
    ("s3:x-amz-website-redirect-location", NEW_OBJECTS),
    ("s3:x-amz-server-side-encryption", ENCRYPTIONS),
    ("s3:x-amz-server-side-encryption-aws-kms-key-id", ENCRYPTIONS),
    ("s3:x-amz-server-side-encryption-customer-algorithm", ENCRYPTIONS),
];

/// Returns an error if no action of a statement has this condition key.
pub(super) fn check(
    key: &ConditionKey,
    actions: &Actions,
    resources: ResourceKinds,
) -> Result<(), PolicyError> {
    let Some((_, known)) = KEYS.iter().find(|(name, _)| key.is(name)) else { return Ok(()) };
    let has_key = |action: &str| known.iter().any(|known| known.eq_ignore_ascii_case(action));
    match s3_actions::of_statement(actions, resources).any(has_key) {
        true => Ok(()),
        false => {
            let message = "Conditions do not apply to combination of actions and resources in statement";
            Err(PolicyError::with_message(message))
        }
    }
}
