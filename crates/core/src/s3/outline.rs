//! The elements of the documents that decide what is deleted, protected or sent elsewhere.
//!
//! A parser looks elements up by name. It would miss a misspelt, misplaced or repeated one, and so apply a rule without its
//! restriction. Such a document is refused before its parser reads it.

use std::collections::HashMap;

use super::xml::read::Element;
use super::xml::read::Malformed;

/// Elements with the names of their children. A child with `*` can be repeated. One without an entry of its own has only text.
type Outline = &'static [(&'static str, &'static str)];

/// The children of an element whose parser checks their names, or in which other names have no effect.
const ANY: &str = "…";

const TAG: (&str, &str) = ("Tag", "Key Value");

const LIFECYCLE: Outline = &[
    ("LifecycleConfiguration", "Rule* ExpiryUpdatedAt"),
    ("BucketLifecycleConfiguration", "Rule* ExpiryUpdatedAt"),
    (
        "Rule",
        "ID Status Prefix Filter Expiration NoncurrentVersionExpiration AbortIncompleteMultipartUpload Transition* \
        NoncurrentVersionTransition* DelMarkerExpiration AllVersionsExpiration",
    ),
    ("Filter", "And Prefix Tag* Tags ObjectSizeGreaterThan ObjectSizeLessThan"),
    ("And", "Prefix Tag* Tags ObjectSizeGreaterThan ObjectSizeLessThan"),
    ("Tags", "Tag*"),
    TAG,
    ("Expiration", "Days Date ExpiredObjectDeleteMarker ExpiredObjectAllVersions"),
    ("NoncurrentVersionExpiration", "NoncurrentDays NewerNoncurrentVersions"),
    ("AbortIncompleteMultipartUpload", "DaysAfterInitiation"),
    ("Transition", "Days Date StorageClass"),
    ("NoncurrentVersionTransition", "NoncurrentDays NewerNoncurrentVersions StorageClass"),
    ("DelMarkerExpiration", "Days"),
    ("AllVersionsExpiration", ANY),
];

const DELETE: Outline = &[
    ("Delete", "Object* Quiet"),
    // Programs send the entries of a listing back. Its other fields restrict nothing.
    (
        "Object",
        "Key VersionId ETag LastModifiedTime Size LastModified IsLatest StorageClass ChecksumAlgorithm* ChecksumType Owner",
    ),
    ("Owner", ANY),
];

const ENCRYPTION: Outline = &[
    ("ServerSideEncryptionConfiguration", "Rule"),
    ("Rule", "ApplyServerSideEncryptionByDefault BucketKeyEnabled BlockedEncryptionTypes"),
    ("ApplyServerSideEncryptionByDefault", "SSEAlgorithm KMSMasterKeyID"),
    ("BlockedEncryptionTypes", ANY),
];

const REPLICATION: Outline = &[
    ("ReplicationConfiguration", "Role Rule*"),
    (
        "Rule",
        "ID Priority Status Prefix Filter Destination SourceSelectionCriteria DeleteMarkerReplication DeleteReplication \
        ExistingObjectReplication",
    ),
    ("Filter", "And Not Prefix Tag"),
    ("And", "Not Prefix Tag*"),
    ("Not", "Or Prefix Tag"),
    ("Or", "Prefix* Tag*"),
    TAG,
    (
        "Destination",
        "Bucket Account StorageClass AccessControlTranslation EncryptionConfiguration ReplicationTime Metrics",
    ),
    ("AccessControlTranslation", "Owner"),
    ("EncryptionConfiguration", "ReplicaKmsKeyID UseSourceMultiRegionKey"),
    ("UseSourceMultiRegionKey", ANY),
    ("ReplicationTime", "Status Time"),
    ("Time", "Minutes"),
    // minio-py writes the threshold as `Time`.
    ("Metrics", "Status EventThreshold Time"),
    ("EventThreshold", ANY),
    ("SourceSelectionCriteria", "SseKmsEncryptedObjects ReplicaModifications"),
    ("SseKmsEncryptedObjects", "Status"),
    ("ReplicaModifications", "Status"),
    ("DeleteMarkerReplication", "Status"),
    ("DeleteReplication", "Status"),
    ("ExistingObjectReplication", "Status"),
];

const NOTIFICATION: Outline = &[
    (
        "NotificationConfiguration",
        "TopicConfiguration* QueueConfiguration* CloudFunctionConfiguration* EventBridgeConfiguration",
    ),
    ("TopicConfiguration", "Id Topic Event* Filter"),
    ("QueueConfiguration", "Id Queue Event* Filter"),
    ("CloudFunctionConfiguration", "Id CloudFunction InvocationRole Event* Filter"),
    ("EventBridgeConfiguration", ANY),
    ("Filter", "S3Key"),
    ("S3Key", "FilterRule*"),
    ("FilterRule", "Name Value"),
];

const OUTLINES: [Outline; 10] = [
    REPLICATION,
    NOTIFICATION,
    LIFECYCLE,
    DELETE,
    ENCRYPTION,
    &[("CompleteMultipartUpload", "Part*"), ("Part", ANY)],
    &[("Tagging", "TagSet"), ("TagSet", "Tag*"), ("TagResourceRequest", "Tags"), ("Tags", "Tag*"), TAG],
    &[(
        "PublicAccessBlockConfiguration",
        "BlockPublicAcls IgnorePublicAcls BlockPublicPolicy RestrictPublicBuckets",
    )],
    &[
        ("ObjectLockConfiguration", "ObjectLockEnabled Rule"),
        ("Rule", "DefaultRetention"),
        ("DefaultRetention", ANY),
    ],
    &[("LegalHold", "Status"), ("Retention", ANY)],
];

/// Refuses a document that has an outline and does not follow it.
pub(super) fn check(root: &Element) -> Result<(), Malformed> {
    match OUTLINES.into_iter().find(|outline| children_of(outline, root).is_some()) {
        Some(outline) if !follows(outline, root) => Err(Malformed),
        _ => Ok(()),
    }
}

fn children_of(outline: Outline, element: &Element) -> Option<&'static str> {
    outline.iter().find(|(name, _)| *name == element.name).map(|(_, children)| *children)
}

fn follows(outline: Outline, element: &Element) -> bool {
    let names = match children_of(outline, element) {
        None => return element.children.is_empty(),
        Some(ANY) => return is_unambiguous(element, ANY),
        Some(names) => names,
    };
    let is_blank = |element: &Element| element.text.trim().is_empty();
    // Some clients write an empty element for each setting that they know.
    let is_read =
        |child: &Element| match names.split(' ').any(|name| name.trim_end_matches('*') == child.name) {
            true => follows(outline, child),
            false => child.children.is_empty() && is_blank(child),
        };
    is_blank(element) && element.children.iter().all(is_read) && is_unambiguous(element, names)
}

/// Returns whether children with the same name are equal, unless `names` allows a list of them.
fn is_unambiguous(element: &Element, names: &str) -> bool {
    let is_listed =
        |child: &Element| names.split(' ').any(|name| name.strip_suffix('*') == Some(&child.name));
    let mut first = HashMap::new();
    element
        .children
        .iter()
        .all(|child| is_listed(child) || *first.entry(&child.name).or_insert(child) == child)
}

#[cfg(test)]
#[path = "outline_tests.rs"]
mod tests;
