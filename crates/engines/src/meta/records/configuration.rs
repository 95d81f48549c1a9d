//! Configuration documents of a bucket, which are stored in its row. Each is encoded as `format (1) | record
//! (postcard)`.
//!
//! Defaults are not stored. A bucket without documents, such as each bucket of the first release, belongs to
//! its owner alone: ownership is enforced, and public access is blocked. A setting that a client deleted is
//! stored as `None`, which is different from the default.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use super::Tags;
use crate::s3::acl::Grant;
use crate::s3::configuration::Kind;
use crate::s3::cors;
use crate::s3::encryption::BucketEncryption as Rule;
use crate::s3::lifecycle::KeyExpiration;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::logging::Logging;
use crate::s3::notification::Notifications;
use crate::s3::object_lock::ObjectLock;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::public_access::PublicAccessBlock;
use crate::s3::replication;
use crate::s3::replication::InvalidReplication;
use crate::s3::replication::Replication;
use crate::s3::versioning::Versioning;
use crate::s3::website::Website;
use crate::s3::xml::read::Element;

/// A configuration document of a bucket.
pub trait Configuration: Record {
    /// Name in [`super::Bucket::documents`]. This is the name of the S3 sub-resource, if there is one.
    const SUB_RESOURCE: &'static str;
}

macro_rules! configurations {
    ($($(#[$doc:meta])* $name:ident($content:ty) $sub_resource:literal;)*) => {
        $(
            $(#[$doc])*
            #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
            pub struct $name(pub $content);

            impl Record for $name {}

            impl Configuration for $name {
                const SUB_RESOURCE: &'static str = $sub_resource;
            }
        )*
    };
}

configurations! {
    /// The bucket policy, as the client sent it.
    BucketPolicy(String) "policy";
    /// Object ownership. `None` means that the client deleted the setting, so the writer owns a new object.
    BucketOwnership(Option<ObjectOwnership>) "ownershipControls";
    /// Block of public access. `None` means that the client deleted the setting, so nothing is blocked.
    BucketPublicAccess(Option<PublicAccessBlock>) "publicAccessBlock";
    /// Access control list. Without one, the owner has full control and others have no access.
    BucketAcl(Vec<Grant>) "acl";
    /// Tags of the bucket.
    BucketTags(Tags) "tagging";
    /// Versioning state.
    BucketVersioning(Versioning) "versioning";
    /// `false` if a client disabled MFA delete. It cannot be enabled.
    BucketMfaDelete(bool) "mfaDelete";
    /// Object lock, and the default retention of new versions.
    BucketObjectLock(ObjectLock) "object-lock";
    /// CORS rules.
    BucketCors(Vec<cors::CorsRule>) "cors";
    /// Website configuration.
    BucketWebsite(Website) "website";
    /// Configuration of the server access logs.
    BucketLogging(Logging) "logging";
    /// `true` if the requester pays.
    BucketRequestPayment(bool) "requestPayment";
    /// `true` if transfer acceleration is enabled.
    BucketAcceleration(bool) "accelerate";
    /// Event notifications.
    BucketNotifications(Notifications) "notification";
    /// Rules of clients that listen to events. The id of a rule is the time at which it ends, in milliseconds.
    BucketListeners(Notifications) "listeners";
    /// Configurations of analytics, intelligent tiering, inventories and metrics, by kind and id.
    BucketConfigurations(BTreeMap<(Kind, String), Element>) "configurations";
    /// Default encryption.
    BucketEncryption(Rule) "encryption";
}

/// Marks a bucket that is not the old server's bucket of the same name, because an ordinary user has created it during an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketIsLocal;

impl Record for BucketIsLocal {}

impl Configuration for BucketIsLocal {
    const SUB_RESOURCE: &'static str = "local";
}

/// Names the server from which an import of all buckets has copied this one. An import from there may delete the bucket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketImportSource(pub String);

impl Record for BucketImportSource {}

impl Configuration for BucketImportSource {
    const SUB_RESOURCE: &'static str = "import-source";
}

/// Names the settings that imports have found at the source of the bucket. An import may remove only these.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketImportedSettings(pub Vec<String>);

impl Record for BucketImportedSettings {}

impl Configuration for BucketImportedSettings {
    const SUB_RESOURCE: &'static str = "imported-settings";
}

/// The actions of the lifecycle rules that delete whole keys. A server that does not know this document deletes less.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketKeyExpirations(pub Vec<KeyExpiration>);

impl Record for BucketKeyExpirations {}

impl Configuration for BucketKeyExpirations {
    const SUB_RESOURCE: &'static str = "key-expirations";
}

/// `true` if new bodies are compressed with zstd, and `false` if they are not. Without it, the server's setting applies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketCompression(pub bool);

impl Record for BucketCompression {}

impl Configuration for BucketCompression {
    const SUB_RESOURCE: &'static str = "compression";
}

/// Lifecycle rules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketLifecycle(pub LifecycleConfiguration);

impl Record for BucketLifecycle {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

impl Configuration for BucketLifecycle {
    const SUB_RESOURCE: &'static str = "lifecycle";
}

/// Replication rules. Each names a replication target of the bucket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "StoredReplication", try_from = "StoredReplication")]
pub struct BucketReplication(pub Replication);

/// The document as the client sent it, and the ARN of the target of each rule.
#[derive(Serialize, Deserialize)]
struct StoredReplication {
    document: Element,
    targets: Vec<String>,
}

impl From<BucketReplication> for StoredReplication {
    fn from(BucketReplication(replication): BucketReplication) -> Self {
        let targets = replication.rules.into_iter().map(|rule| rule.destination).collect();
        Self { document: replication.document, targets }
    }
}

impl TryFrom<StoredReplication> for BucketReplication {
    type Error = InvalidReplication;

    fn try_from(stored: StoredReplication) -> Result<Self, InvalidReplication> {
        let mut replication = replication::of(stored.document)?;
        for (rule, target) in replication.rules.iter_mut().zip(stored.targets) {
            rule.destination = target;
        }
        Ok(Self(replication))
    }
}

impl Record for BucketReplication {}

impl Configuration for BucketReplication {
    const SUB_RESOURCE: &'static str = "replication";
}
