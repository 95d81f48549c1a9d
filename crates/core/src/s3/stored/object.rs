//! Parts of objects, uploads and events.

use std::net::IpAddr;

use serde::Deserialize;
use serde::Deserializer;
use serde::Serialize;
use serde::Serializer;
use serde::de::Error as _;

use super::stored;
use crate::base::Md5Digest;
use crate::base::RequestId;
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
use crate::s3::event::DetailedEvent;
use crate::s3::event::Event;
use crate::s3::event::EventDetails;
use crate::s3::event::EventType;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;

stored! {
    enum ChecksumAlgorithm {
        Crc32,
        Crc32c,
        Crc64Nvme,
        Sha1,
        Sha256,
        Sha512,
        Md5,
        Xxhash64,
        Xxhash3,
        Xxhash128,
    }

    enum ChecksumType { Composite, FullObject }

    struct ObjectChecksum { checksum: Checksum, kind: ChecksumType, parts: u16 }

    struct Grant { grantee: Grantee, permission: Permission }

    enum Grantee { Account(String), Group(GranteeGroup) }

    enum GranteeGroup { AllUsers, AuthenticatedUsers, LogDelivery }

    enum Permission { Read, Write, ReadAcp, WriteAcp, FullControl }

    struct Retention { mode: RetentionMode, until: Timestamp }

    enum RetentionMode { Governance, Compliance }

    struct Event {
        kind: EventType,
        at: Timestamp,
        bucket: String,
        bucket_owner: String,
        region: String,
        key: String,
        content: Option<(u64, ETag)>,
        version: Option<VersionId>,
        principal: Option<String>,
        address: Option<IpAddr>,
        request_id: Option<RequestId>,
        rule: String,
        receiver: String,
        content_type: Option<String>,
        user_metadata: Vec<(String, String)>,
        copy: Option<String>,
    }

    struct DetailedEvent { event: Event, details: Option<EventDetails> }

    struct EventDetails {
        minio_name: Option<String>,
        has_no_type: bool,
        is_implied: bool,
        caller: Option<String>,
        user_agent: String,
        range: Option<String>,
        length: Option<u64>,
        headers: Vec<(String, String)>,
        storage_class: String,
        restored_until: Option<Timestamp>,
        is_only_for_aws: bool,
    }

    enum EventType {
        Put,
        Post,
        Copy,
        CompleteMultipartUpload,
        Delete,
        DeleteMarkerCreated,
        Expire,
        ExpireByDeleteMarker,
        PutTagging,
        DeleteTagging,
        PutAcl,
        Transition,
        RestorePost,
        RestoreCompleted,
        RestoreDelete,
        Get,
        Head,
        Test,
    }
}

/// `ETag` has private fields, so it is converted here.
#[derive(Serialize, Deserialize)]
struct StoredETag {
    md5: Md5Digest,
    parts: u16,
}

impl Serialize for ETag {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        StoredETag { md5: self.md5(), parts: self.parts() }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ETag {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        StoredETag::deserialize(deserializer).map(|stored| Self::from_parts(stored.md5, stored.parts))
    }
}

/// `Checksum` has private fields, so it is converted here. `V` is borrowed when it is written.
#[derive(Serialize, Deserialize)]
struct StoredChecksum<V> {
    algorithm: ChecksumAlgorithm,
    value: V,
}

impl Serialize for Checksum {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        StoredChecksum { algorithm: self.algorithm(), value: self.value() }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Checksum {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let stored = StoredChecksum::<Vec<u8>>::deserialize(deserializer)?;
        let checksum = Self::new(stored.algorithm, stored.value);
        checksum.ok_or_else(|| D::Error::custom("a checksum has the wrong length"))
    }
}
