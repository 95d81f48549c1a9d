//! Event notifications about objects
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html>).

use std::net::IpAddr;

use percent_encoding::AsciiSet;
use percent_encoding::NON_ALPHANUMERIC;
use percent_encoding::utf8_percent_encode;
use serde_json::Map;
use serde_json::Value;
use serde_json::json;

use super::HOST_ID;
use super::date;
use super::etag::ETag;
use super::notification::known_event;
use crate::base::RequestId;
use crate::base::Timestamp;
use crate::base::VersionId;

macro_rules! kinds {
    ($($kind:ident $name:literal;)*) => {
        /// Type of an event
        /// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-how-to-event-types-and-destinations.html>).
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum EventType {
            $(#[doc = concat!("`s3:", $name, "`.")] $kind,)*
        }

        impl EventType {
            /// Returns the name in the notification rules of a bucket.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$kind => concat!("s3:", $name),)* }
            }
        }
    };
}

kinds! {
    Put "ObjectCreated:Put";
    Post "ObjectCreated:Post";
    Copy "ObjectCreated:Copy";
    CompleteMultipartUpload "ObjectCreated:CompleteMultipartUpload";
    Delete "ObjectRemoved:Delete";
    DeleteMarkerCreated "ObjectRemoved:DeleteMarkerCreated";
    Expire "LifecycleExpiration:Delete";
    ExpireByDeleteMarker "LifecycleExpiration:DeleteMarkerCreated";
    PutTagging "ObjectTagging:Put";
    DeleteTagging "ObjectTagging:Delete";
    PutAcl "ObjectAcl:Put";
    Transition "LifecycleTransition";
    RestorePost "ObjectRestore:Post";
    RestoreCompleted "ObjectRestore:Completed";
    RestoreDelete "ObjectRestore:Delete";
    Get "ObjectAccessed:Get";
    Head "ObjectAccessed:Head";
    Test "TestEvent";
}

/// A change of an object, and the notification rule that matches it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    /// Type of the event.
    pub kind: EventType,
    /// Time of the event.
    pub at: Timestamp,
    /// Name of the bucket.
    pub bucket: String,
    /// Canonical id of the bucket owner.
    pub bucket_owner: String,
    /// Region of the bucket.
    pub region: String,
    /// Key of the object.
    pub key: String,
    /// Length in bytes and ETag; `None` if the object was deleted.
    pub content: Option<(u64, ETag)>,
    /// Version id, if the bucket has versioning.
    pub version: Option<VersionId>,
    /// Unique id of the principal that caused the event; `None` if the server did.
    pub principal: Option<String>,
    /// IP address of the client.
    pub address: Option<IpAddr>,
    /// Id of the request.
    pub request_id: Option<RequestId>,
    /// Id of the notification rule.
    pub rule: String,
    /// ARN of the target. It is part of the event, because the rule and the bucket may be deleted before
    /// the message is sent.
    pub receiver: String,
    /// `Content-Type`; `None` if the object was deleted.
    pub content_type: Option<String>,
    /// User metadata without the prefix `x-amz-meta-`; empty if the object was deleted.
    pub user_metadata: Vec<(String, String)>,
    /// For replication: id of the copy. For a version that was deleted, this is its version id at a target that has ids of its
    /// own, otherwise the upload that copies a large object.
    pub copy: Option<String>,
}

/// An event for a notification rule, with everything that its message contains.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DetailedEvent {
    pub event: Event,
    /// `None` in the events of earlier releases.
    pub details: Option<EventDetails>,
}

/// The part of a message that [`Event`] does not have.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EventDetails {
    /// The name in MinIO, if the rule has asked for it and the type has another one.
    pub minio_name: Option<String>,
    /// `true` if only MinIO has the event, so that the name of the type is wrong.
    pub has_no_type: bool,
    /// `true` if AWS would not send the event for this rule.
    pub is_implied: bool,
    /// Name of the caller in MinIO; `None` if the server caused the event.
    pub caller: Option<String>,
    pub user_agent: String,
    /// The header `Range` of a read.
    pub range: Option<String>,
    /// Number of bytes that a read has selected.
    pub length: Option<u64>,
    /// Headers of the object, without `Content-Type`.
    pub headers: Vec<(String, String)>,
    pub storage_class: String,
    /// Time until which an archived object is restored.
    pub restored_until: Option<Timestamp>,
    /// `true` if MinIO would not send the event for this rule.
    pub is_only_for_aws: bool,
}

/// Format of messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageFormat {
    /// That of AWS.
    Aws,
    /// That of MinIO.
    Minio,
    /// That of MinIO for clients that listen: without the first two fields, and with keys as they are.
    Listening,
}

/// Principal and source address of events that the server caused.
const SERVICE: &str = "s3.amazonaws.com";

/// ETag that AWS gives a delete marker: the MD5 of no bytes.
const EMPTY_ETAG: &str = "d41d8cd98f00b204e9800998ecf8427e";

/// Characters of a key that are not percent-encoded. Spaces become `+`.
const UNENCODED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'_').remove(b'.').remove(b'*').remove(b' ');

/// Characters that MinIO does not encode.
const UNENCODED_BY_MINIO: &AsciiSet = &UNENCODED.add(b'/').add(b'*').remove(b'~');

impl DetailedEvent {
    /// Returns whether a target with this format gets the event.
    pub fn is_sent_in(&self, format: MessageFormat) -> bool {
        self.details.as_ref().is_none_or(|details| match format {
            MessageFormat::Aws => !details.is_implied,
            MessageFormat::Minio | MessageFormat::Listening => !details.is_only_for_aws,
        })
    }

    /// Returns the name of the event in a format, with `s3:`.
    pub fn name(&self, format: MessageFormat) -> &'static str {
        self.event.name(self.details.as_ref(), format)
    }

    /// Like [`Event::message`].
    pub fn message(&self, sequencer: u64, format: MessageFormat) -> String {
        self.event.detailed_message(self.details.as_ref(), sequencer, format)
    }
}

impl Event {
    /// Returns an event whose other fields are empty.
    #[doc(hidden)]
    pub const fn without_object(kind: EventType, at: Timestamp) -> Self {
        Self {
            kind,
            at,
            bucket: String::new(),
            bucket_owner: String::new(),
            region: String::new(),
            key: String::new(),
            content: None,
            version: None,
            principal: None,
            address: None,
            request_id: None,
            rule: String::new(),
            receiver: String::new(),
            content_type: None,
            user_metadata: Vec::new(),
            copy: None,
        }
    }

    /// Returns the message as JSON. Of two events of one key, the later one has the greater `sequencer`.
    pub fn message(&self, sequencer: u64, format: MessageFormat) -> String {
        self.detailed_message(None, sequencer, format)
    }

    fn name(&self, details: Option<&EventDetails>, format: MessageFormat) -> &'static str {
        let details = details.filter(|details| format != MessageFormat::Aws || details.has_no_type);
        details.and_then(|details| known_event(details.minio_name.as_deref()?)).unwrap_or(self.kind.name())
    }

    fn detailed_message(
        &self,
        details: Option<&EventDetails>,
        sequencer: u64,
        format: MessageFormat,
    ) -> String {
        if self.kind == EventType::Test {
            return self.test_message();
        }
        let (name, mut record) = (self.name(details, format), self.record(sequencer, format));
        let is_aws = format == MessageFormat::Aws;
        record["eventName"] = json!(if is_aws { name.trim_start_matches("s3:") } else { name });
        match details {
            Some(details) if is_aws => self.add_for_aws(&mut record, details),
            Some(details) => self.add_for_minio(&mut record, details),
            None => {}
        }
        let message = match format {
            MessageFormat::Aws | MessageFormat::Listening => json!({"Records": [record]}),
            MessageFormat::Minio => {
                json!({"EventName": name, "Key": format!("{}/{}", self.bucket, self.key), "Records": [record]})
            }
        };
        message.to_string()
    }

    fn add_for_aws(&self, record: &mut Value, details: &EventDetails) {
        match (self.kind, details.restored_until) {
            (EventType::RestoreCompleted, Some(until)) => {
                record["glacierEventData"] = json!({"restoreEventData": {
                    "lifecycleRestorationExpiryTime": date::iso(until),
                    "lifecycleRestoreStorageClass": details.storage_class,
                }});
            }
            (EventType::DeleteMarkerCreated, _) => record["s3"]["object"]["eTag"] = json!(EMPTY_ETAG),
            (EventType::Transition, _) => {
                record["lifecycleEventData"] =
                    json!({"transitionEventData": {"destinationStorageClass": details.storage_class}});
            }
            _ => {}
        }
    }

    fn add_for_minio(&self, record: &mut Value, details: &EventDetails) {
        record["source"]["userAgent"] = json!(details.user_agent);
        if let Some(caller) = &details.caller {
            record["userIdentity"]["principalId"] = json!(caller);
            record["requestParameters"]["principalId"] = json!(caller);
            record["requestParameters"]["region"] = json!(self.region);
        }
        if let Some(range) = &details.range {
            record["requestParameters"]["range"] = json!(range);
        }
        if let Some(length) = details.length {
            record["responseElements"]["content-length"] = json!(length.to_string());
        }
        if self.content.is_some() {
            let object = &mut record["s3"]["object"];
            let content_type = self.content_type.as_deref().unwrap_or("binary/octet-stream");
            object["contentType"] = json!(content_type);
            object["userMetadata"]["content-type"] = json!(content_type);
            for (name, value) in &details.headers {
                object["userMetadata"][name] = json!(value);
            }
        }
    }

    fn record(&self, sequencer: u64, format: MessageFormat) -> Value {
        let is_minio = format != MessageFormat::Aws;
        let address = self.address.map_or_else(|| SERVICE.to_owned(), |address| address.to_string());
        let mut record = json!({
            "eventVersion": if is_minio { "2.0" } else { "2.5" },
            "eventSource": if is_minio { "minio:s3" } else { "aws:s3" },
            "awsRegion": self.region,
            "eventTime": date::iso(self.at),
            "userIdentity": {"principalId": self.principal.as_deref().unwrap_or(SERVICE)},
            "requestParameters": {"sourceIPAddress": address},
            "responseElements": {
                "x-amz-request-id": self.request_id.map(|id| id.to_string()).unwrap_or_default(),
                "x-amz-id-2": HOST_ID,
            },
            "s3": {
                "s3SchemaVersion": "1.0",
                "configurationId": self.rule,
                "bucket": {
                    "name": self.bucket,
                    "ownerIdentity": {"principalId": self.bucket_owner},
                    "arn": format!("arn:aws:s3:::{}", self.bucket),
                },
                "object": self.object(sequencer, format),
            },
        });
        if is_minio {
            record["source"] = json!({"host": address, "port": "", "userAgent": ""});
        }
        record
    }

    fn object(&self, sequencer: u64, format: MessageFormat) -> Value {
        let is_minio = format != MessageFormat::Aws;
        let encoded = |unencoded| utf8_percent_encode(&self.key, unencoded).to_string().replace(' ', "+");
        let key = match format {
            MessageFormat::Aws => encoded(UNENCODED),
            MessageFormat::Minio => encoded(UNENCODED_BY_MINIO),
            MessageFormat::Listening => self.key.clone(),
        };
        let mut object = json!({"key": key, "sequencer": format!("{sequencer:016X}")});
        if let Some((size, etag)) = &self.content {
            object["size"] = json!(size);
            object["eTag"] = json!(etag.to_string());
        }
        if let Some(version) = self.version {
            object["versionId"] = json!(version.to_string());
        }
        if is_minio && let Some(content_type) = &self.content_type {
            object["contentType"] = json!(content_type);
        }
        if is_minio && self.content.is_some() {
            let named = |(name, value): &(String, String)| {
                (format!("X-Amz-Meta-{}", capitalized(name)), json!(value))
            };
            let mut metadata: Map<String, Value> = self.user_metadata.iter().map(named).collect();
            metadata.extend(self.content_type.iter().map(|value| ("content-type".to_owned(), json!(value))));
            object["userMetadata"] = Value::Object(metadata);
        }
        object
    }

    /// Returns the message that AWS sends to a new target.
    fn test_message(&self) -> String {
        let message = json!({
            "Service": "Amazon S3",
            "Event": "s3:TestEvent",
            "Time": date::iso(self.at),
            "Bucket": self.bucket,
            "RequestId": self.request_id.map(|id| id.to_string()).unwrap_or_default(),
            "HostId": HOST_ID,
        });
        message.to_string()
    }
}

/// Returns the name of a header with a capital letter after each hyphen.
fn capitalized(name: &str) -> String {
    let word = |word: &str| {
        let mut letters = word.chars();
        letters
            .next()
            .map_or_else(String::new, |first| first.to_ascii_uppercase().to_string() + letters.as_str())
    };
    name.split('-').map(word).collect::<Vec<String>>().join("-")
}

#[cfg(test)]
#[path = "event_tests.rs"]
mod tests;
