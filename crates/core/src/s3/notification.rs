//! Notification configuration of a bucket: destinations for events about its objects
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/EventNotifications.html>).

use std::borrow::Cow;

use super::document::root;
use super::xml::read::Element;
use super::xml::read::Malformed;

/// Beginning of the ARNs of targets that the administrator of this deployment has defined. MinIO uses the same ones.
pub const LOCAL_TARGET: &str = "arn:minio:sqs:";

/// Maximum number of rules of a bucket.
pub const RULES_MAX: usize = 100;
/// Maximum length of a prefix or suffix in bytes, the same as for keys.
const FILTER_BYTES_MAX: usize = 1024;

/// `NotificationConfiguration`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Notifications {
    /// Events and their destinations.
    pub rules: Vec<NotificationRule>,
    /// `EventBridgeConfiguration`: `true` if all events are also sent to the event bus.
    pub event_bus: bool,
}

/// One `TopicConfiguration`, `QueueConfiguration` or `CloudFunctionConfiguration`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NotificationRule {
    /// Id of the rule; empty if it has none.
    pub id: String,
    /// Type of the destination.
    pub receiver: DestinationType,
    /// ARN of the destination.
    pub arn: String,
    /// Names of the events, such as `s3:ObjectCreated:*`.
    pub events: Vec<String>,
    /// Only keys with this prefix match.
    pub prefix: Option<String>,
    /// Only keys with this suffix match.
    pub suffix: Option<String>,
}

/// Type of the destination that receives the events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DestinationType {
    /// An SNS topic.
    Topic,
    /// An SQS queue.
    Queue,
    /// A Lambda function.
    Function,
}

impl DestinationType {
    /// All types, in the order of replies.
    pub const ALL: [Self; 3] = [Self::Topic, Self::Queue, Self::Function];

    /// Returns the element of a rule, and the element in it that contains the ARN.
    pub const fn elements(self) -> (&'static str, &'static str) {
        match self {
            Self::Topic => ("TopicConfiguration", "Topic"),
            Self::Queue => ("QueueConfiguration", "Queue"),
            Self::Function => ("CloudFunctionConfiguration", "CloudFunction"),
        }
    }
}

/// The configuration is invalid. The messages are those of AWS.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidNotifications {
    /// The document does not match the schema.
    #[error("{0}")]
    Document(#[from] Malformed),
    /// The destination is not a valid ARN.
    #[error("The ARN could not be parsed")]
    Arn(DestinationType, String),
    /// There is no event with this name.
    #[error("A specified event is not supported for notifications.")]
    Event(String),
    /// A filter rule is neither a prefix nor a suffix.
    #[error("filter rule name must be either prefix or suffix")]
    FilterName(String),
    /// A filter contains two prefixes or two suffixes.
    #[error("Cannot specify more than one {0} rule in a filter.")]
    FilterTwice(&'static str),
    /// Two rules have the same id.
    #[error("Same ID used for multiple configurations. IDs must be unique")]
    SameId(String),
    /// Two rules match the same event of the same key, and do not both name a target of this deployment.
    #[error(
        "Configuration is ambiguously defined. Cannot have overlapping suffixes in two rules if the prefixes are \
         overlapping for the same event type."
    )]
    Overlap,
}

/// Parses `NotificationConfiguration`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketNotificationConfiguration.html>).
pub fn read(document: &[u8]) -> Result<Notifications, InvalidNotifications> {
    let root = root(document, "NotificationConfiguration")?;
    let mut rules: Vec<NotificationRule> = Vec::new();
    for receiver in DestinationType::ALL {
        for element in root.all(receiver.elements().0) {
            let new = rule(receiver, element)?;
            if let Some(same) = rules.iter().find(|old| !old.id.is_empty() && old.id == new.id) {
                return Err(InvalidNotifications::SameId(same.id.clone()));
            }
            if rules.iter().any(|old| old.overlaps(&new)) {
                return Err(InvalidNotifications::Overlap);
            }
            rules.push(new);
        }
    }
    let event_bus = root.child("EventBridgeConfiguration").is_some();
    let known = rules.len() + usize::from(event_bus);
    match rules.len() > RULES_MAX || known != root.children.len() {
        true => Err(Malformed.into()),
        false => Ok(Notifications { rules, event_bus }),
    }
}

/// Returns whether S3 or MinIO has an event with this name.
pub fn is_event(name: &str) -> bool {
    known_event(name).is_some()
}

/// Returns the constant for an event name of S3 or MinIO.
pub(super) fn known_event(name: &str) -> Option<&'static str> {
    AWS_EVENTS.iter().chain(&MINIO_EVENTS).copied().find(|known| *known == name)
}

fn rule(receiver: DestinationType, element: &Element) -> Result<NotificationRule, InvalidNotifications> {
    let arn = element.text_of(receiver.elements().1).ok_or(Malformed)?.trim().to_owned();
    let events: Vec<String> = element.all("Event").map(|event| event.text.trim().to_owned()).collect();
    if !is_arn(&arn) {
        return Err(InvalidNotifications::Arn(receiver, arn));
    }
    if events.is_empty() {
        return Err(Malformed.into());
    }
    if let Some(event) = events.iter().find(|event| !is_event(event)) {
        return Err(InvalidNotifications::Event(event.clone()));
    }
    let (mut prefix, mut suffix) = (None, None);
    let filter = element.child("Filter").and_then(|filter| filter.child("S3Key"));
    for one in filter.into_iter().flat_map(|filter| filter.all("FilterRule")) {
        let (name, value) = (one.text_of("Name").ok_or(Malformed)?, one.text_of("Value").ok_or(Malformed)?);
        let (place, known) = match name.trim().to_ascii_lowercase().as_str() {
            "prefix" => (&mut prefix, "prefix"),
            "suffix" => (&mut suffix, "suffix"),
            _ => return Err(InvalidNotifications::FilterName(name.to_owned())),
        };
        if place.replace(value.to_owned()).is_some() {
            return Err(InvalidNotifications::FilterTwice(known));
        }
        if value.len() > FILTER_BYTES_MAX {
            return Err(Malformed.into());
        }
    }
    let id = element.text_of("Id").unwrap_or_default().trim().to_owned();
    Ok(NotificationRule { id, receiver, arn, events, prefix, suffix })
}

/// Returns whether the text has the form `arn:partition:service:region:account:resource`.
fn is_arn(text: &str) -> bool {
    let parts: Vec<&str> = text.splitn(6, ':').collect();
    parts.len() == 6 && parts[0] == "arn" && [1, 2, 5].iter().all(|&at| !parts[at].is_empty())
}

impl Notifications {
    /// Returns the rules that match this event of this key, one for each target.
    pub fn matching(&self, event: &str, key: &str) -> Vec<&NotificationRule> {
        let mut matching: Vec<&NotificationRule> = Vec::new();
        for rule in self.rules.iter().filter(|rule| rule.matches(event, key)) {
            if matching.iter().all(|other| other.target() != rule.target()) {
                matching.push(rule);
            }
        }
        matching
    }
}

impl NotificationRule {
    /// Returns the ARN of the target. Those of this deployment are in no region, although some clients name one.
    pub fn target(&self) -> Cow<'_, str> {
        match self.arn.strip_prefix(LOCAL_TARGET).and_then(|rest| rest.split_once(':')) {
            Some((region, name)) if !region.is_empty() => format!("{LOCAL_TARGET}:{name}").into(),
            _ => self.arn.as_str().into(),
        }
    }

    fn matches(&self, event: &str, key: &str) -> bool {
        self.events.iter().any(|one| includes(one, event))
            && self.prefix.as_ref().is_none_or(|prefix| key.starts_with(prefix))
            && self.suffix.as_ref().is_none_or(|suffix| key.ends_with(suffix))
    }

    /// Returns whether an event of any key matches both rules.
    fn overlaps(&self, other: &Self) -> bool {
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        let (prefix, suffix) = (text(&self.prefix), text(&self.suffix));
        let (others_prefix, others_suffix) = (text(&other.prefix), text(&other.suffix));
        let shares =
            |event: &String| other.events.iter().any(|one| includes(event, one) || includes(one, event));
        // As in MinIO, rules for targets of this deployment can overlap. A target gets an event once.
        let are_local = self.arn.starts_with(LOCAL_TARGET) && other.arn.starts_with(LOCAL_TARGET);
        !are_local
            && (prefix.starts_with(&others_prefix) || others_prefix.starts_with(&prefix))
            && (suffix.ends_with(&others_suffix) || others_suffix.ends_with(&suffix))
            && self.events.iter().any(shares)
    }
}

/// Returns whether an event name is equal to another one, or includes it by a `*` at its end.
pub fn includes(event: &str, other: &str) -> bool {
    event == other || event.strip_suffix('*').is_some_and(|start| other.starts_with(start))
}

/// Event names that only MinIO has.
const MINIO_EVENTS: [&str; 22] = [
    "s3:BucketCreated:*",
    "s3:BucketRemoved:*",
    "s3:LifecycleDelMarkerExpiration:Delete",
    "s3:ObjectAccessed:*",
    "s3:ObjectAccessed:Attributes",
    "s3:ObjectAccessed:Get",
    "s3:ObjectAccessed:GetLegalHold",
    "s3:ObjectAccessed:GetRetention",
    "s3:ObjectAccessed:Head",
    "s3:ObjectCreated:DeleteTagging",
    "s3:ObjectCreated:PutLegalHold",
    "s3:ObjectCreated:PutRetention",
    "s3:ObjectCreated:PutTagging",
    "s3:ObjectRemoved:DeleteAllVersions",
    "s3:ObjectRemoved:NoOP",
    "s3:ObjectTransition:*",
    "s3:ObjectTransition:Complete",
    "s3:ObjectTransition:Failed",
    "s3:Replication:OperationCompletedReplication",
    "s3:Scanner:BigPrefix",
    "s3:Scanner:LargeVersions",
    "s3:Scanner:ManyVersions",
];

/// All event names of S3.
pub(super) const AWS_EVENTS: [&str; 27] = [
    "s3:IntelligentTiering",
    "s3:LifecycleExpiration:*",
    "s3:LifecycleExpiration:Delete",
    "s3:LifecycleExpiration:DeleteMarkerCreated",
    "s3:LifecycleTransition",
    "s3:ObjectAcl:Put",
    "s3:ObjectCreated:*",
    "s3:ObjectCreated:CompleteMultipartUpload",
    "s3:ObjectCreated:Copy",
    "s3:ObjectCreated:Post",
    "s3:ObjectCreated:Put",
    "s3:ObjectRemoved:*",
    "s3:ObjectRemoved:Delete",
    "s3:ObjectRemoved:DeleteMarkerCreated",
    "s3:ObjectRestore:*",
    "s3:ObjectRestore:Completed",
    "s3:ObjectRestore:Delete",
    "s3:ObjectRestore:Post",
    "s3:ObjectTagging:*",
    "s3:ObjectTagging:Delete",
    "s3:ObjectTagging:Put",
    "s3:ReducedRedundancyLostObject",
    "s3:Replication:*",
    "s3:Replication:OperationFailedReplication",
    "s3:Replication:OperationMissedThreshold",
    "s3:Replication:OperationNotTracked",
    "s3:Replication:OperationReplicatedAfterThreshold",
];

#[cfg(test)]
#[path = "notification_tests.rs"]
mod tests;
