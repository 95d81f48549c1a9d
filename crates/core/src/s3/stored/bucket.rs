//! Configuration documents of buckets.

use super::stored;
use crate::s3::acl::Grant;
use crate::s3::configuration::Kind;
use crate::s3::cors::CorsRule;
use crate::s3::encryption::BucketEncryption;
use crate::s3::encryption::ManagedEncryption;
use crate::s3::logging::KeyFormat;
use crate::s3::logging::Logging;
use crate::s3::notification::DestinationType;
use crate::s3::notification::NotificationRule;
use crate::s3::notification::Notifications;
use crate::s3::object_lock::DefaultRetention;
use crate::s3::object_lock::ObjectLock;
use crate::s3::object_lock::Period;
use crate::s3::object_lock::RetentionMode;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::public_access::PublicAccessBlock;
use crate::s3::versioning::Versioning;
use crate::s3::website::Host;
use crate::s3::website::KeyReplacement;
use crate::s3::website::RoutingRule;
use crate::s3::website::Website;
use crate::s3::xml::read::Element;

stored! {
    enum Versioning { Never, Enabled, Suspended }

    enum ObjectOwnership { BucketOwnerEnforced, BucketOwnerPreferred, ObjectWriter }

    struct PublicAccessBlock {
        block_acls: bool,
        ignore_acls: bool,
        block_policy: bool,
        restrict_buckets: bool,
    }

    struct ObjectLock { default: Option<DefaultRetention> }

    struct DefaultRetention { mode: RetentionMode, period: Period }

    enum Period { Days(u32), Years(u32) }

    struct BucketEncryption {
        default: Option<ManagedEncryption>,
        bucket_key: Option<bool>,
        blocks_customer_keys: Option<bool>,
    }

    enum ManagedEncryption { S3, Kms(String) }

    struct CorsRule {
        id: Option<String>,
        origins: Vec<String>,
        methods: Vec<String>,
        headers: Vec<String>,
        exposed: Vec<String>,
        max_age: Option<u32>,
    }

    enum Website {
        RedirectAllRequests(Host),
        Pages { index: String, error: Option<String>, rules: Vec<RoutingRule> },
    }

    struct RoutingRule {
        prefix: Option<String>,
        error: Option<u16>,
        host: Host,
        key: KeyReplacement,
        status: Option<u16>,
    }

    struct Host { name: Option<String>, protocol: Option<String> }

    enum KeyReplacement { Same, Other(String), Prefix(String) }

    struct Logging { bucket: String, prefix: String, grants: Vec<Grant>, format: Option<KeyFormat> }

    enum KeyFormat { Simple, ByDeliveryTime, ByEventTime }

    struct Notifications { rules: Vec<NotificationRule>, event_bus: bool }

    struct NotificationRule {
        id: String,
        receiver: DestinationType,
        arn: String,
        events: Vec<String>,
        prefix: Option<String>,
        suffix: Option<String>,
    }

    enum DestinationType { Topic, Queue, Function }

    enum Kind { Analytics, IntelligentTiering, Inventory, Metrics }

    struct Element { name: String, text: String, children: Vec<Element> }
}
