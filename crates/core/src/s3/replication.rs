//! Replication configuration of a bucket: rules that copy its objects to other buckets
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication-add-config.html>).

use std::collections::HashSet;

use super::document::is_enabled;
use super::document::root;
use super::document::tag;
use super::tagging::Tags;
use super::xml::read::Element;
use super::xml::read::Malformed;

/// Beginning of the ARNs of replication targets. MinIO uses the same ones.
pub const TARGET_ARN: &str = "arn:minio:replication:";

/// Header of a request that copies a version of another server: its id, date and ETag. It must be signed.
pub const ORIGINAL_HEADER: &str = "x-holdall-original";

/// Header of all requests of replication to another Holdall: the ids of the sites that the change has passed.
pub const VIA_HEADER: &str = "x-holdall-via";

/// Header of the responses to these requests: the id of the site, and its position in its history.
pub const POSITION_HEADER: &str = "x-holdall-position";

/// Key of the object that a source writes and deletes to find out what its target does with version ids.
pub const PROBE: &str = ".holdall-replication-probe";

/// Beginning of the ARN of a bucket, which AWS has in `Destination`.
const BUCKET_ARN: &str = "arn:aws:s3:::";

/// Maximum number of rules of a bucket.
pub const RULES_MAX: usize = 1000;

/// Maximum length of a rule's id in bytes.
const ID_BYTES_MAX: usize = 255;

/// `ReplicationConfiguration`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Replication {
    /// The document as the client sent it.
    pub document: Element,
    /// Rules, in the order of the document.
    pub rules: Vec<ReplicationRule>,
}

/// `Rule`: which changes are copied where.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReplicationRule {
    /// Id of the rule; empty if it has none.
    pub id: String,
    /// Of two rules for one target, the one with the higher priority decides.
    pub priority: i64,
    /// `true` if the rule is enabled.
    pub is_enabled: bool,
    /// Only keys with this prefix match.
    pub prefix: String,
    /// Only objects with these tags match.
    pub tags: Tags,
    /// Keys with one of these prefixes do not match, …
    pub excluded_prefixes: Vec<String>,
    /// … nor objects with one of these tags.
    pub excluded_tags: Tags,
    /// Copies delete markers that users create.
    pub copies_markers: bool,
    /// Deletes copies of versions that users delete permanently. MinIO has this setting.
    pub copies_deletes: bool,
    /// Copies objects that are older than the rule.
    pub copies_existing: bool,
    /// Copies replicas on, and changes of their metadata.
    pub copies_replica_changes: bool,
    /// Copies objects with SSE-KMS.
    pub copies_kms: bool,
    /// ARN of the replication target. In a new document, it can be that of the target's bucket, as on AWS.
    pub destination: String,
    /// Storage class of the copies; that of the source if it is `None`.
    pub storage_class: Option<String>,
    /// Key that encrypts copies of objects with SSE-KMS.
    pub kms_key: Option<String>,
}

/// Settings of a rule that [`Replication::add`] creates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NewRule<'a> {
    /// Id of the rule.
    pub id: &'a str,
    /// Only keys with this prefix are copied.
    pub prefix: &'a str,
    /// Deletes copies of versions that users delete permanently.
    pub copies_deletes: bool,
    /// Copies objects that exist already.
    pub copies_existing: bool,
}

/// The configuration is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidReplication {
    /// The document does not match the schema.
    #[error(transparent)]
    Document(#[from] Malformed),
    /// Settings contradict each other, or one is missing.
    #[error("{0}")]
    Request(&'static str),
    /// The server does not have this feature.
    #[error("{0}")]
    NotImplemented(&'static str),
}

type Read<T> = Result<T, InvalidReplication>;

/// Parses `ReplicationConfiguration`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketReplication.html>).
pub fn read(document: &[u8]) -> Read<Replication> {
    let replication = of(root(document, "ReplicationConfiguration")?)?;
    // Beside a filter, a prefix has no effect. Stored configurations can have both.
    let drops_prefix = |(element, rule): (&Element, &ReplicationRule)| {
        element.text_of("Prefix").is_some_and(|prefix| !rule.prefix.starts_with(prefix))
    };
    if replication.document.all("Rule").zip(&replication.rules).any(drops_prefix) {
        return Err(InvalidReplication::Request("A rule with Filter must have its Prefix in the Filter"));
    }
    Ok(replication)
}

/// Returns the configuration in a document.
pub fn of(document: Element) -> Read<Replication> {
    let rules: Vec<ReplicationRule> = document.all("Rule").map(rule).collect::<Read<_>>()?;
    if rules.is_empty() || rules.len() > RULES_MAX {
        return Err(Malformed.into());
    }
    let mut ids = HashSet::new();
    if !rules.iter().filter(|rule| !rule.id.is_empty()).all(|rule| ids.insert(&rule.id)) {
        return Err(InvalidReplication::Request(
            "Rule ID must be unique. Found same ID for more than one rule",
        ));
    }
    let mut priorities = HashSet::new();
    let has_filter = |rule: &&Element| rule.child("Filter").is_some();
    if !document
        .all("Rule")
        .zip(&rules)
        .filter(|(element, _)| has_filter(element))
        .all(|(_, rule)| priorities.insert((&rule.destination, rule.priority)))
    {
        return Err(InvalidReplication::Request(
            "Rule priority must be unique. Found same priority for more than one rule of a destination",
        ));
    }
    drop((ids, priorities));
    Ok(Replication { document, rules })
}

impl Replication {
    /// Returns the enabled rules that match an object: one for each destination.
    pub fn matching(&self, key: &str, tags: &[(String, String)]) -> Vec<&ReplicationRule> {
        let mut matching: Vec<&ReplicationRule> = Vec::new();
        for rule in self.rules.iter().filter(|rule| rule.is_enabled && rule.matches(key, tags)) {
            match matching.iter_mut().find(|other| other.destination == rule.destination) {
                Some(other) if other.priority < rule.priority => *other = rule,
                Some(_) => {}
                None => matching.push(rule),
            }
        }
        matching
    }

    /// Returns whether a rule has this destination.
    pub fn has_destination(&self, arn: &str) -> bool {
        self.rules.iter().any(|rule| rule.destination == arn)
    }

    /// Returns whether one of these rules says that it does not copy objects with SSE-KMS, and does not merely lack the setting.
    #[doc(hidden)]
    pub fn disables_kms(&self, rule: &ReplicationRule) -> bool {
        let element = self.document.all("Rule").zip(&self.rules).find(|(_, other)| *other == rule);
        let selection = element.and_then(|(element, _)| element.child("SourceSelectionCriteria"));
        !rule.copies_kms
            && selection.is_some_and(|selection| selection.child("SseKmsEncryptedObjects").is_some())
    }

    /// Deletes the rules with this destination.
    pub fn forget_destination(&mut self, arn: &str) {
        let mut is_kept = self.rules.iter().map(|rule| rule.destination != arn);
        self.document.children.retain(|child| child.name != "Rule" || is_kept.next().unwrap_or(true));
        drop(is_kept);
        self.rules.retain(|rule| rule.destination != arn);
    }

    /// Adds a rule that copies everything with a prefix to a target.
    pub fn add(&mut self, target: &str, options: &NewRule<'_>) {
        let text = |name: &str, text: &str| Element {
            name: name.to_owned(),
            text: text.to_owned(),
            children: Vec::new(),
        };
        let of = |name: &str, children: Vec<Element>| Element { children, ..text(name, "") };
        let status = |name: &str, is_on: bool| {
            of(name, vec![text("Status", if is_on { "Enabled" } else { "Disabled" })])
        };
        if self.document.child("Role").is_none() {
            // Clients expect the role that AWS requires. The target has credentials instead.
            self.document.children.insert(0, text("Role", ""));
        }
        let priority = self.rules.iter().map(|rule| rule.priority).max().unwrap_or_default() + 1;
        let rule = of(
            "Rule",
            vec![
                text("ID", options.id),
                text("Priority", &priority.to_string()),
                text("Status", "Enabled"),
                of("Filter", vec![text("Prefix", options.prefix)]),
                status("DeleteMarkerReplication", true),
                status("DeleteReplication", options.copies_deletes),
                status("ExistingObjectReplication", options.copies_existing),
                of("SourceSelectionCriteria", vec![status("ReplicaModifications", true)]),
                of("Destination", vec![text("Bucket", target)]),
            ],
        );
        self.rules.push(ReplicationRule {
            id: options.id.to_owned(),
            priority,
            is_enabled: true,
            prefix: options.prefix.to_owned(),
            copies_markers: true,
            copies_deletes: options.copies_deletes,
            copies_existing: options.copies_existing,
            copies_replica_changes: true,
            copies_kms: true,
            destination: target.to_owned(),
            ..ReplicationRule::default()
        });
        self.document.children.push(rule);
    }
}

impl ReplicationRule {
    /// Returns whether the filter of the rule matches an object, even if the rule is disabled.
    #[doc(hidden)]
    pub fn matches(&self, key: &str, tags: &[(String, String)]) -> bool {
        let is_excluded = self.excluded_prefixes.iter().any(|prefix| key.starts_with(prefix))
            || self.excluded_tags.iter().any(|tag| tags.contains(tag));
        key.starts_with(&self.prefix) && self.tags.iter().all(|tag| tags.contains(tag)) && !is_excluded
    }

    /// Returns the bucket, if the destination is one as on AWS.
    pub fn destination_bucket(&self) -> Option<&str> {
        self.destination.strip_prefix(BUCKET_ARN)
    }
}

fn rule(element: &Element) -> Read<ReplicationRule> {
    let id = element.text_of("ID").unwrap_or_default().trim().to_owned();
    if id.len() > ID_BYTES_MAX {
        return Err(InvalidReplication::Request("ID length should not exceed allowed limit of 255"));
    }
    let status = |parent: &Element, name: &str| parent.child(name).map(is_enabled).transpose();
    let filter = element.child("Filter");
    let conditions = match filter {
        Some(filter) => conditions(filter)?,
        None => {
            let prefix = element.text_of("Prefix").ok_or(Malformed)?.to_owned();
            ReplicationRule { prefix, ..ReplicationRule::default() }
        }
    };
    let markers = status(element, "DeleteMarkerReplication")?;
    if filter.is_some() && (markers.is_none() || element.child("Priority").is_none()) {
        return Err(InvalidReplication::Request(
            "Priority and DeleteMarkerReplication must be specified for a rule with Filter",
        ));
    }
    if markers == Some(true) && !(conditions.tags.is_empty() && conditions.excluded_tags.is_empty()) {
        return Err(InvalidReplication::Request(
            "Delete marker replication is not supported if any Tag filter is specified",
        ));
    }
    let selection = element.child("SourceSelectionCriteria");
    let selects = |name| selection.map_or(Ok(None), |selection| status(selection, name));
    let selects_kms = selects("SseKmsEncryptedObjects")?;
    // MinIO copies these objects without a setting. AWS does not, and does not know this element.
    let copies_kms = selects_kms.unwrap_or(element.child("DeleteReplication").is_some());
    let destination = element.child("Destination").ok_or(Malformed)?;
    let encryption = destination.child("EncryptionConfiguration");
    let kms_key = encryption.and_then(|encryption| encryption.text_of("ReplicaKmsKeyID"));
    if selects_kms == Some(true) && kms_key.is_none() {
        return Err(InvalidReplication::Request(
            "ReplicaKmsKeyID must be specified if SseKmsEncryptedObjects tag is Enabled",
        ));
    }
    Ok(ReplicationRule {
        id,
        priority: element.number("Priority")?.unwrap_or(0),
        is_enabled: is_enabled(element)?,
        // The first version of the schema has no setting for them, and copies them.
        copies_markers: markers.unwrap_or(true),
        copies_deletes: status(element, "DeleteReplication")?.unwrap_or(false),
        copies_existing: status(element, "ExistingObjectReplication")?.unwrap_or(false),
        copies_replica_changes: selects("ReplicaModifications")?.unwrap_or(false),
        copies_kms,
        destination: arn(destination)?,
        storage_class: destination.text_of("StorageClass").map(|class| class.trim().to_owned()),
        kms_key: kms_key.map(|key| key.trim().to_owned()),
        ..conditions
    })
}

/// Returns a `Filter` as AWS defines it. Clients of MinIO send every kind of condition, and leave those empty that they do not use.
fn without_unused(filter: &Element) -> Element {
    let is_empty = |child: &Element| child.children.is_empty() && child.text.trim().is_empty();
    let is_of_minio = filter.children.iter().any(|child| child.name != "Prefix" && is_empty(child));
    let mut filter = filter.clone();
    if is_of_minio {
        filter.children.retain(|child| !is_empty(child));
    }
    filter
}

/// Reads the conditions of a `Filter` into a rule.
fn conditions(filter: &Element) -> Result<ReplicationRule, Malformed> {
    let filter = &without_unused(filter);
    let all = match filter.child("And") {
        Some(and) if filter.children.len() == 1 && !and.children.is_empty() => and,
        Some(_) => return Err(Malformed),
        None if filter.children.len() > 1 => return Err(Malformed),
        None => filter,
    };
    let (prefixes, tags) = prefixes_and_tags(all, &["Not"])?;
    let (excluded_prefixes, excluded_tags) = match all.child("Not") {
        Some(not) => match not.child("Or") {
            Some(or) if not.children.len() == 1 => prefixes_and_tags(or, &[])?,
            _ if not.children.len() == 1 => prefixes_and_tags(not, &[])?,
            _ => return Err(Malformed),
        },
        None => Default::default(),
    };
    if prefixes.len() > 1 {
        return Err(Malformed);
    }
    let prefix = prefixes.into_iter().next().unwrap_or_default();
    Ok(ReplicationRule { prefix, tags, excluded_prefixes, excluded_tags, ..ReplicationRule::default() })
}

/// Reads all `Prefix` and `Tag`. An unknown condition would apply the rule to other objects than the client wants.
fn prefixes_and_tags(element: &Element, others: &[&str]) -> Result<(Vec<String>, Tags), Malformed> {
    let is_known = |child: &Element| {
        matches!(child.name.as_str(), "Prefix" | "Tag") || others.contains(&child.name.as_str())
    };
    if !element.children.iter().all(is_known) {
        return Err(Malformed);
    }
    let prefixes = element.all("Prefix").map(|prefix| prefix.text.clone()).collect();
    Ok((prefixes, element.all("Tag").map(tag).collect::<Result<_, _>>()?))
}

/// Refuses settings that nothing here would follow.
fn check_destination(destination: &Element) -> Read<()> {
    let has = |setting, part| destination.child(setting).is_some_and(|setting| setting.child(part).is_some());
    let time = destination.child("ReplicationTime").map(|time| time.text_of("Status").unwrap_or_default());
    let message = match () {
        () if time.is_some_and(|status| status.trim() != "Disabled") => {
            "ReplicationTime is not supported: changes are always copied at once, without a guaranteed time"
        }
        () if has("Metrics", "EventThreshold") => {
            "EventThreshold is not supported: the metrics of the server show the delay"
        }
        () if has("EncryptionConfiguration", "UseSourceMultiRegionKey") => {
            "UseSourceMultiRegionKey is not supported; name a key"
        }
        () => return Ok(()),
    };
    Err(InvalidReplication::NotImplemented(message))
}

/// Reads the ARN in `Destination`.
fn arn(destination: &Element) -> Read<String> {
    check_destination(destination)?;
    let arn = destination.text_of("Bucket").ok_or(Malformed)?.trim();
    match arn.starts_with(TARGET_ARN) || arn.strip_prefix(BUCKET_ARN).is_some_and(|bucket| !bucket.is_empty())
    {
        true => Ok(arn.to_owned()),
        false => Err(InvalidReplication::Request("Invalid bucket ARN.")),
    }
}

#[cfg(test)]
#[path = "replication_tests.rs"]
mod tests;
