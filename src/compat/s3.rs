//! The released items of `s3`.

pub use holdall_core::s3::HOST_ID;

pub mod access_log {
    pub use holdall_core::s3::access_log::{AccessLogEntry, name};
}

pub mod acl {
    pub use holdall_core::s3::acl::{
        CannedAcl, GRANTS_MAX, Grant, Grantee, GranteeGroup, InvalidAcl, Permission, RequestedAcl,
        RequestedGrantee,
    };
}

pub mod checksum {
    pub use holdall_core::s3::checksum::{Checksum, ChecksumAlgorithm, ChecksumType, Hasher, ObjectChecksum};
}

pub mod condition {
    pub use holdall_core::s3::condition::{
        Conditions, ReadConditionResult, WriteConditionError, WriteConditions,
    };
}

pub mod configuration {
    pub use holdall_core::s3::configuration::{INVENTORY_FIELDS, Kind, acceleration, request_payment};
}

pub mod continuation_token {
    pub use holdall_core::s3::continuation_token::{decode, encode};
}

pub mod cors {
    pub use holdall_core::s3::cors::{CorsMatch, CorsRequest, CorsRule, InvalidCors, allowed, read};
}

pub mod date {
    pub use holdall_core::s3::date::{amz, http, iso, log, parse_amz, parse_http, parse_iso, write_iso};
}

pub mod document {
    pub use holdall_core::s3::document::{
        AccessControlPolicy, CompletedPart, CreateBucketConfiguration, DELETE_OBJECTS_MAX, Delete,
        DeletedObject, RestoreRequest, access_control_policy, complete_multipart_upload,
        create_bucket_configuration, delete, ownership_controls, public_access_block, restore_request,
        tag_resource, tagging, versioning_configuration,
    };
}

pub mod encryption {
    pub use holdall_core::s3::encryption::{
        AES256, BucketEncryption, CustomerKey, DEFAULT_KMS_KEY, EncryptionRequest, InvalidCustomerKey,
        InvalidEncryption, KMS, ManagedEncryption, UNSUPPORTED_ALGORITHMS, object_encryption,
    };
}

pub mod error_code {
    pub use holdall_core::s3::error_code::ErrorCode;
}

pub mod etag {
    pub use holdall_core::s3::etag::{ETag, ForeignETag};
}

pub mod event {
    pub use holdall_core::s3::event::{Event, EventType, MessageFormat};
}

pub mod host {
    pub use holdall_core::s3::host::{bucket_of, name_of_host};
}

pub mod inventory {
    pub use holdall_core::s3::inventory::{InvalidInventory, Inventory};
}

pub mod lifecycle {
    pub use holdall_core::s3::lifecycle::{
        Action, Calendar, Expiration, Filter, FilterForm, InvalidLifecycle, LifecycleConfiguration,
        LifecycleRule, MinimumSize, Noncurrent, NoncurrentTransition, ScheduledAction, Transition,
        TransitionTime, VersionInfo, VersionState, read, write,
    };
}

pub mod logging {
    pub use holdall_core::s3::logging::{KeyFormat, LogKeySource, Logging, LoggingRequest, read};
}

pub mod name {
    pub use holdall_core::s3::name::{
        BucketName, InvalidBucketName, InvalidKey, KEY_BYTES_MAX, ObjectKey, in_url,
    };
}

pub mod notification {
    pub use holdall_core::s3::notification::{
        DestinationType, InvalidNotifications, LOCAL_TARGET, NotificationRule, Notifications, includes,
        is_event, read,
    };
}

pub mod object_lock {
    pub use holdall_core::s3::object_lock::{
        DefaultRetention, InvalidObjectLock, ObjectLock, Period, Retention, RetentionMode, is_on, legal_hold,
    };
}

pub mod operation {
    pub use holdall_core::s3::operation::Operation;
}

pub mod ownership {
    pub use holdall_core::s3::ownership::ObjectOwnership;
}

pub mod public_access {
    pub use holdall_core::s3::public_access::PublicAccessBlock;
}

pub mod range {
    pub use holdall_core::s3::range::{ResolvedRange, parse_exact, resolve};
}

pub mod replication {
    pub use holdall_core::s3::replication::{
        InvalidReplication, NewRule, ORIGINAL_HEADER, Replication, ReplicationRule, TARGET_ARN, of, read,
    };
}

pub mod schema {
    pub use holdall_core::s3::schema::{Content, Field, optional, required, several};
}

pub mod tagging {
    pub use holdall_core::s3::tagging::{
        BUCKET_TAGS_MAX, InvalidTags, OBJECT_TAGS_MAX, Tags, checked, of_new_object,
    };
}

pub mod version_list {
    pub use holdall_core::s3::version_list::{ListedVersion, Marker, read};
}

pub mod versioning {
    pub use holdall_core::s3::versioning::Versioning;
}

pub mod website {
    pub use holdall_core::s3::website::{Host, InvalidWebsite, KeyReplacement, RoutingRule, Website, read};
}

pub mod xml {
    pub mod read {
        pub use holdall_core::s3::xml::read::{Element, Malformed, parse};
    }

    pub mod write {
        pub use holdall_core::s3::xml::write::{NAMESPACE, Writer};
    }
}
