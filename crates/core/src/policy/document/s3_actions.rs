//! Actions of S3 with the kind of resource they apply to. S3 rejects bucket policies in which action and
//! resource do not fit together
//! (<https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html#amazons3-actions-as-permissions>).

use std::sync::LazyLock;

use super::PolicyError;
use super::action::Actions;
use super::action::INVALID_ACTION;
use super::resource::ResourceKinds;
use crate::policy::pattern::Pattern;

/// Actions on a bucket.
const BUCKET_ACTIONS: [&str; 61] = [
    "CreateBucket",
    "CreateBucketMetadataTableConfiguration",
    "DeleteBucket",
    "DeleteBucketMetadataTableConfiguration",
    "DeleteBucketPolicy",
    "DeleteBucketWebsite",
    "GetAccelerateConfiguration",
    "GetAnalyticsConfiguration",
    "GetBucketAbac",
    "GetBucketAcl",
    "GetBucketCORS",
    "GetBucketLocation",
    "GetBucketLogging",
    "GetBucketMetadataTableConfiguration",
    "GetBucketNotification",
    "GetBucketObjectLockConfiguration",
    "GetBucketOwnershipControls",
    "GetBucketPolicy",
    "GetBucketPolicyStatus",
    "GetBucketPublicAccessBlock",
    "GetBucketRequestPayment",
    "GetBucketTagging",
    "GetBucketVersioning",
    "GetBucketWebsite",
    "GetEncryptionConfiguration",
    "GetIntelligentTieringConfiguration",
    "GetInventoryConfiguration",
    "GetLifecycleConfiguration",
    "GetMetricsConfiguration",
    "GetReplicationConfiguration",
    "ListBucket",
    "ListBucketMultipartUploads",
    "ListBucketVersions",
    "ListTagsForResource",
    // An action of MinIO.
    "ListenBucketNotification",
    "PauseReplication",
    "PutAccelerateConfiguration",
    "PutAnalyticsConfiguration",
    "PutBucketAbac",
    "PutBucketAcl",
    "PutBucketCORS",
    "PutBucketLogging",
    "PutBucketNotification",
    "PutBucketObjectLockConfiguration",
    "PutBucketOwnershipControls",
    "PutBucketPolicy",
    "PutBucketPublicAccessBlock",
    "PutBucketRequestPayment",
    "PutBucketTagging",
    "PutBucketVersioning",
    "PutBucketWebsite",
    "PutEncryptionConfiguration",
    "PutIntelligentTieringConfiguration",
    "PutInventoryConfiguration",
    "PutLifecycleConfiguration",
    "PutMetricsConfiguration",
    "PutReplicationConfiguration",
    "TagResource",
    "UntagResource",
    "UpdateBucketMetadataInventoryTableConfiguration",
    "UpdateBucketMetadataJournalTableConfiguration",
];

/// Actions on an object.
const OBJECT_ACTIONS: [&str; 35] = [
    "AbortMultipartUpload",
    "BypassGovernanceRetention",
    "DeleteObject",
    "DeleteObjectTagging",
    "DeleteObjectVersion",
    "DeleteObjectVersionTagging",
    "GetObject",
    "GetObjectAcl",
    "GetObjectAttributes",
    "GetObjectLegalHold",
    "GetObjectRetention",
    "GetObjectTagging",
    "GetObjectTorrent",
    "GetObjectVersion",
    "GetObjectVersionAcl",
    "GetObjectVersionAttributes",
    "GetObjectVersionForReplication",
    "GetObjectVersionTagging",
    "GetObjectVersionTorrent",
    "InitiateReplication",
    "ListMultipartUploadParts",
    "ObjectOwnerOverrideToBucketOwner",
    "PutObject",
    "PutObjectAcl",
    "PutObjectLegalHold",
    "PutObjectRetention",
    "PutObjectTagging",
    "PutObjectVersionAcl",
    "PutObjectVersionTagging",
    "ReplicateDelete",
    "ReplicateObject",
    "ReplicateTags",
    "RestoreObject",
    "UpdateObjectEncryption",
    // Missing in AWS's current table, but still in use.
    "DeleteObjectAcl",
];

/// Actions on an account. AWS's table has more, for resources that this server does not have.
const ACCOUNT_ACTIONS: [&str; 3] =
    ["GetAccountPublicAccessBlock", "ListAllMyBuckets", "PutAccountPublicAccessBlock"];

/// Every action in lower case, with the kinds of resources it applies to.
static ACTIONS: LazyLock<Vec<(String, ResourceKinds)>> = LazyLock::new(|| {
    let all = |names: &[&str], bucket, objects| {
        let name =
            |name: &&str| (format!("s3:{name}").to_ascii_lowercase(), ResourceKinds { bucket, objects });
        names.iter().map(name).collect::<Vec<_>>()
    };
    [
        all(&BUCKET_ACTIONS, true, false),
        all(&OBJECT_ACTIONS, false, true),
        all(&ACCOUNT_ACTIONS, false, false),
    ]
    .concat()
});

/// Returns the names of the actions that a statement applies to, in lower case and without the service.
pub(super) fn of_statement(
    actions: &Actions,
    resources: ResourceKinds,
) -> impl Iterator<Item = &'static str> {
    let applies =
        move |kind: &ResourceKinds| kind.bucket && resources.bucket || kind.objects && resources.objects;
    let included = ACTIONS.iter().filter(move |(name, kind)| applies(kind) && actions.include(name));
    included.filter_map(|(name, _)| name.strip_prefix("s3:"))
}

/// Returns an error if S3 does not have an action, or if an action applies to none of the resources.
pub(super) fn check(actions: &[Pattern], resources: ResourceKinds) -> Result<(), PolicyError> {
    for action in actions {
        let mut kinds =
            ACTIONS.iter().filter(|(name, _)| action.may_match(name)).map(|(_, kinds)| kinds).peekable();
        if kinds.peek().is_none() {
            return Err(PolicyError::with_message(INVALID_ACTION));
        }
        if !kinds.any(|kind| kind.bucket && resources.bucket || kind.objects && resources.objects) {
            return Err(PolicyError::with_message("Action does not apply to any resource(s) in statement"));
        }
    }
    Ok(())
}
