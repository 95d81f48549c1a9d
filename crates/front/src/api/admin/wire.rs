//! JSON documents of the admin API, as `docs/openapi.json` describes them. The command line reads them too.
//! Client and server may have different releases, so clients ignore unknown fields in replies.

use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

/// Health of the deployment, with its volumes and jobs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// Release of the server.
    pub version: String,
    /// True if `reasons` is empty.
    pub healthy: bool,
    /// Problems, one sentence each. Empty if the server is healthy.
    pub reasons: Vec<String>,
    /// Numbers of copies, damaged blobs and pending repairs.
    pub redundancy: Redundancy,
    /// All volumes of the deployment.
    pub volumes: Vec<Volume>,
    /// All jobs.
    pub jobs: Vec<Job>,
    /// Targets of event notifications. Servers of earlier releases do not have them here.
    #[serde(default)]
    pub event_targets: Vec<EventTarget>,
}

/// List of volumes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Volumes {
    /// Volumes in the order in which they were added.
    pub volumes: Vec<Volume>,
}

/// A volume.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Volume {
    /// Volume id: 32 hexadecimal digits.
    pub id: String,
    /// Path where the volume is, or was last, mounted.
    pub path: String,
    /// Requested state: active or draining.
    pub state: String,
    /// Health: healthy, suspect, read_only, failed, probing or absent.
    pub health: String,
    /// Time since which the volume is present or absent.
    pub since: Option<String>,
    /// Reason why the volume is absent.
    pub reason: Option<String>,
    /// True if the volume is absent for so long that its copies are made on other volumes.
    pub replaced_elsewhere: bool,
    /// Size of the disk in bytes.
    pub capacity_bytes: u64,
    /// Free space of the disk in bytes; null if the disk does not report it.
    pub available_bytes: Option<u64>,
    /// The metadata replica on this volume.
    pub metadata: Option<Replica>,
    /// Progress of a change of this volume, such as a drain.
    pub progress: Option<Progress>,
}

/// A metadata replica.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Replica {
    /// Role: leader, follower, lagging, rebuilding, failed or absent.
    pub role: String,
    /// True if the replica counts for the majority of a commit.
    pub voter: bool,
    /// Number of the newest commit that the replica has on disk.
    pub commit: u64,
    /// Number of commits that a lagging replica lacks.
    pub behind: Option<u64>,
    /// Bytes that a rebuild has copied.
    pub done_bytes: Option<u64>,
    /// Bytes that a rebuild copies in total.
    pub total_bytes: Option<u64>,
    /// Reason why the replica failed.
    pub reason: Option<String>,
}

/// Progress of a change of a volume.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Name of the job that makes the change.
    pub job: String,
    /// State of the job: idle, running, paused or failed.
    pub state: String,
    /// True if all copies are where they belong.
    pub done: bool,
    /// Bytes moved so far.
    pub done_bytes: u64,
    /// Remaining bytes, if known.
    pub left_bytes: Option<u64>,
    /// Remaining time in seconds at the speed so far, if known.
    pub eta_seconds: Option<u64>,
}

/// List of jobs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Jobs {
    /// Jobs in the order in which they were started.
    pub jobs: Vec<Job>,
}

/// Status of a background job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// Name of the job.
    pub name: String,
    /// State: idle, running, paused or failed.
    pub state: String,
    /// Limit for reading and writing in bytes per second; 0 for no limit.
    pub rate_bytes_per_second: u64,
    /// Bytes done in this pass.
    pub done_bytes: u64,
    /// Total bytes of this pass; 0 if unknown.
    pub total_bytes: u64,
    /// Files, blobs or rows done in this pass.
    pub done_items: u64,
    /// Total files, blobs or rows of this pass; 0 if unknown.
    pub total_items: u64,
    /// Start time of the current pass, or of the last one if none is running.
    pub started: Option<String>,
    /// Remaining time in seconds at the speed so far, if known.
    pub eta_seconds: Option<u64>,
    /// End time of the last complete pass.
    pub last_finished: Option<String>,
    /// Error of the last failed step.
    pub last_error: Option<String>,
}

/// Targets of event notifications.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EventTargets {
    /// The targets: first those of the settings, then those that were added at run time.
    pub targets: Vec<EventTarget>,
}

/// URL of a target of event notifications. There is no `Debug`, because it can contain a password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EventTargetUrl {
    /// The URL, as in the settings.
    pub url: Zeroizing<String>,
}

/// A target of event notifications, and its queue.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EventTarget {
    /// Id of the target.
    pub id: String,
    /// ARN for notification rules.
    pub arn: String,
    /// Hosts of the target.
    pub hosts: Vec<String>,
    /// Setting or variable that defines the target; null if it was added at run time.
    #[serde(default)]
    pub setting: Option<String>,
    /// Number of events that wait; 10,000 for each ARN also if there are more.
    pub waiting: u64,
    /// Time of the oldest event that waits.
    pub oldest: Option<String>,
    /// Number of events that the server which delivers to the target has delivered since it started, or since the target was
    /// changed.
    pub delivered: u64,
    /// Number of events per second that were delivered in the last minute.
    #[serde(default)]
    pub rate: f64,
    /// Time of the last delivery.
    pub last_delivered: Option<String>,
    /// Error of the last attempt; null if it succeeded.
    pub last_error: Option<String>,
}

/// Replication targets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationTargets {
    /// The targets.
    pub targets: Vec<ReplicationTarget>,
}

/// Bucket of another server that gets copies of a bucket, and its queue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationTarget {
    /// Id of the target.
    pub id: String,
    /// ARN for replication rules.
    pub arn: String,
    /// Name of the bucket that is copied.
    pub bucket: String,
    /// URL of the bucket that gets the copies.
    pub url: String,
    /// True if copies have the version ids and dates of their originals.
    pub exact: bool,
    /// Number of changes that wait; 10,000 also if there are more.
    pub waiting: u64,
    /// Size of the objects that wait, in bytes.
    pub waiting_bytes: u64,
    /// Number of changes among them that the target has refused.
    pub refused: u64,
    /// Time of the oldest change that waits.
    pub oldest: Option<String>,
    /// Number of changes that this server has copied since it started.
    pub copied: u64,
    /// Number of bytes that it has sent.
    pub copied_bytes: u64,
    /// Time of this server's last copy.
    pub last_copied: Option<String>,
    /// Error of this server's last attempt.
    pub last_error: Option<String>,
    /// The last pass over the bucket.
    pub pass: Option<ReplicationPass>,
}

/// Pass over all versions of a replicated bucket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationPass {
    /// True if both sides are compared, false if missing copies are made.
    pub compare: bool,
    /// True if differences are repaired.
    pub repair: bool,
    /// Time at which the pass began.
    pub begun: String,
    /// Time at which it ended; null while it runs.
    pub ended: Option<String>,
    /// Last key that is done.
    pub position: String,
    /// Number of versions that were checked.
    pub checked: u64,
    /// Number of versions that were put into the queue.
    pub queued: u64,
    /// Number of versions that the target does not have.
    pub missing: u64,
    /// Number of versions whose copy is different.
    pub different: u64,
    /// Number of versions that only the target has.
    pub extra: u64,
    /// Some of the keys with differences.
    pub examples: Vec<String>,
}

/// A replication target to add.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewReplicationTarget {
    /// Name of the bucket to copy.
    pub bucket: String,
    /// URL of the bucket that gets the copies, such as `https://s3.example.com/backup`.
    pub url: String,
    /// Access key id for the other server.
    pub access_key: String,
    /// Secret key for the other server.
    pub secret_key: String,
    /// Region of the other server; null for us-east-1.
    #[serde(default)]
    pub region: Option<String>,
    /// Only keys with this prefix are copied; null for all.
    #[serde(default)]
    pub prefix: Option<String>,
    /// True if copies of permanently deleted versions are deleted, too.
    #[serde(default)]
    pub deletes: bool,
    /// True if objects that exist already are not copied.
    #[serde(default)]
    pub new_only: bool,
}

/// A pass over a replicated bucket to begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewReplicationPass {
    /// True to compare both sides, false to copy what was never copied.
    pub compare: bool,
    /// True to repair differences.
    #[serde(default)]
    pub repair: bool,
}

/// Numbers of copies, damaged blobs and pending repairs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
pub struct Redundancy {
    /// Copies that each blob should have.
    pub replicas: u64,
    /// Number of blobs by the number of their copies on reachable volumes, which is the index. Null before
    /// the first census.
    pub blobs_by_copies: Option<Vec<u64>>,
    /// Blobs in the repair queue.
    pub queued: u64,
    /// Blobs in the repair queue by the number of missing copies, which is the index.
    pub queue_by_missing: Vec<u64>,
    /// Blobs without a good copy on any reachable volume.
    pub lost: u64,
    /// Copies that were on the wrong volume at the last census.
    pub misplaced_copies: u64,
    /// Corrupt copies in quarantine.
    pub quarantined_files: u64,
    /// Time of the last census, which counts all copies.
    pub last_census: Option<String>,
    /// Result of the last complete scrub.
    pub last_scrub: Option<Scrub>,
}

/// Result of a scrub.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scrub {
    /// Start time.
    pub began: String,
    /// End time.
    pub ended: String,
    /// Number of files read.
    pub files: u64,
    /// Number of bytes read.
    pub bytes: u64,
    /// Number of corrupt copies.
    pub bad: u64,
    /// Number of files and volumes that could not be read because a volume did not respond.
    pub unread: u64,
}

/// Directory of a new volume.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Place {
    /// Absolute path on the server's machine.
    pub path: String,
}

/// Rate limit of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rate {
    /// Limit for reading and writing in bytes per second; 0 for no limit.
    pub bytes_per_second: u64,
}

/// Engines that a deployment moves to. There is no `Debug`, because some fields are secrets.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Engines {
    /// URL of the database, with its password.
    pub metadata: String,
    /// URL of the part store.
    pub parts: String,
    /// Access key of the part store, if it is an S3 bucket.
    #[serde(default)]
    pub access_key: Option<String>,
    /// Secret key of the part store, if it is an S3 bucket.
    #[serde(default)]
    pub secret_key: Option<String>,
    /// Region of the part store; null for us-east-1.
    #[serde(default)]
    pub region: Option<String>,
}

/// One page of the buckets of all accounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Buckets {
    /// Buckets in the order of their names.
    pub buckets: Vec<Bucket>,
    /// Marker of the next page; null if this is the last page.
    pub next: Option<String>,
}

/// A bucket with its usage and quota.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bucket {
    /// Name of the bucket.
    pub name: String,
    /// Canonical id of the owner.
    pub owner: String,
    /// Creation time.
    pub created: String,
    /// Number of objects, including all versions and delete markers.
    pub objects: u64,
    /// Total size of all versions in bytes.
    pub bytes: u64,
    /// Limits of the bucket.
    pub quota: Quota,
}

/// Limits of a bucket; null for no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Quota {
    /// Maximum number of objects, including all versions and delete markers.
    pub objects: Option<u64>,
    /// Maximum total size of all versions in bytes.
    pub bytes: Option<u64>,
}

/// Size of a bucket, or of many buckets together, over time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsageHistory {
    /// Sizes in the order of their days, at most 13 months.
    pub points: Vec<UsagePoint>,
}

/// Size on a day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsagePoint {
    /// The day in UTC, such as `2026-01-31`.
    pub day: String,
    /// Number of objects, including all versions and delete markers.
    pub objects: u64,
    /// Total size of all versions in bytes.
    pub bytes: u64,
}

/// Options of a preview of lifecycle rules.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LifecyclePreviewRequest {
    /// LifecycleConfiguration to try, as XML; null for the configuration of the bucket.
    #[serde(default)]
    pub configuration: Option<String>,
    /// Number of days to look ahead; 0 for actions that are due now.
    #[serde(default)]
    pub days: u32,
    /// Marker of the page; null for the first page.
    #[serde(default)]
    pub after: Option<String>,
}

/// One page of a preview of lifecycle rules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LifecyclePreview {
    /// Actions in the order of the keys.
    pub planned: Vec<PreviewedLifecycleAction>,
    /// Number of keys that were checked.
    pub keys: u64,
    /// Marker of the next page; null if this is the last page.
    pub next: Option<String>,
}

/// An action that a lifecycle rule would take.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewedLifecycleAction {
    /// Key of the object or upload.
    pub key: String,
    /// Version id, or the id of the upload.
    pub version: String,
    /// Size in bytes; 0 for an upload.
    pub bytes: u64,
    /// Action: expire, delete-marker, transition or abort.
    pub action: String,
    /// New storage class of a transition.
    pub storage_class: Option<String>,
    /// Id of the rule.
    pub rule: String,
    /// Earliest time of the action.
    pub at: String,
}

/// Error reply.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Error {
    /// Error code for programs.
    pub code: String,
    /// Message for operators: what was wrong, and what to do.
    pub message: String,
}
