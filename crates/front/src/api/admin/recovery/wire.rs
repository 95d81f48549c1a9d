//! The documents about the trash, restores, backups and the standby, as `docs/openapi.json` describes them.

use serde::Deserialize;
use serde::Serialize;

use crate::config::show_duration;
use crate::recovery::backup::target::BackupTarget;
use crate::recovery::standby::SiteStatus;
use crate::s3::date;
use crate::store::records::BackupPlan;
use crate::store::records::BackupSummary;
use crate::store::records::RestoreCounts;
use crate::store::records::RestoreSource;
use crate::store::records::RestoreTask;
use crate::store::records::SiteRole;
use crate::sys::disk::StorageHazard;

/// The part of the status that is about these subjects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RecoveryReport {
    pub trash_entries: u64,
    pub trash_bytes: u64,
    pub backups: Vec<BackupPlanDocument>,
    pub site: Option<SiteDocument>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holds: Vec<HoldDocument>,
}

/// Jobs that the server has paused by itself.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HoldDocument {
    pub reason: String,
    pub jobs: Vec<String>,
    /// Expiry date; null if only an operator ends the hold.
    pub until: Option<String>,
}

/// A change of the trash of a bucket. What it does not name stays as it is.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TrashChange {
    /// A duration, `off` or `default`.
    pub keep: Option<String>,
    /// 0 removes the limit.
    pub bytes_max: Option<u64>,
    pub owner_may_empty: Option<bool>,
}

/// The trash of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TrashDocument {
    pub bucket: String,
    /// Time at which the bucket was deleted.
    pub deleted: Option<String>,
    /// The setting: a duration, `off` or `default`.
    pub keep: String,
    /// The time for which new entries are kept; null if the trash is off.
    pub keep_seconds: Option<u64>,
    pub bytes_max: Option<u64>,
    pub owner_may_empty: bool,
    pub entries: u64,
    pub bytes: u64,
    /// Earliest time to which the bucket can be restored.
    pub complete_since: Option<String>,
}

/// A page of the buckets that have a trash.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TrashList {
    pub buckets: Vec<TrashDocument>,
    pub next: Option<String>,
}

/// A version in the trash.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TrashedVersion {
    pub id: String,
    pub key: String,
    pub version: String,
    pub delete_marker: bool,
    /// `true` if the entry has only the tags, the ACL and the locks that the version had.
    pub metadata_only: bool,
    pub bytes: u64,
    pub modified: String,
    /// Time at which it was deleted or overwritten.
    pub deleted: String,
    #[serde(default)]
    pub etag: String,
    /// After its restore, `true` if a lifecycle rule can delete it again within a day.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expiring: bool,
    /// After its restore, `true` if its content is known to be lost.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub damaged: bool,
}

/// A version in a bucket that is not the current object of its key.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NoncurrentVersionDocument {
    pub key: String,
    pub version: String,
}

/// A page of the versions in a trash, by key and then oldest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TrashPage {
    pub entries: Vec<TrashedVersion>,
    /// Only a search by ETags finds these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub noncurrent: Vec<NoncurrentVersionDocument>,
    pub next: Option<String>,
}

/// The result of one request to empty a trash.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EmptiedTrash {
    pub entries: u64,
    pub bytes: u64,
    /// Entries after this time stay. The next request must name it.
    pub until: String,
    pub next: Option<String>,
}

/// The entry that must come back. Without an id, it is the last one of the key that is no delete marker.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EntryChoice {
    pub key: String,
    pub id: Option<String>,
}

/// A restore to a time.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewRestore {
    /// A date, or a duration before now.
    pub to: String,
    #[serde(default)]
    pub prefix: String,
    pub into: Option<String>,
    #[serde(default)]
    pub settings: bool,
    /// Key after which a preview continues.
    pub after: Option<String>,
}

/// The effect that a restore would have on a page of keys.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RestorePreview {
    /// The time as a date.
    pub to: String,
    pub creates_bucket: bool,
    pub counts: RestoreCounts,
    /// The first keys that come back, and that lose their object.
    pub restored: Vec<String>,
    pub removed: Vec<String>,
    pub failures: Vec<String>,
    pub notes: Vec<String>,
    /// Versions that come back, and that a lifecycle rule can delete again within a day.
    #[serde(default)]
    pub expiring: u64,
    /// Versions that come back although their content is known to be lost.
    #[serde(default)]
    pub damaged: u64,
    pub next: Option<String>,
}

/// A restore that runs or has run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RestoreDocument {
    pub id: String,
    pub bucket: String,
    /// The bucket with its prefix and the time, or the backup.
    pub source: String,
    /// `running`, `done` or `failed`.
    pub state: String,
    pub started: String,
    pub ended: Option<String>,
    pub counts: RestoreCounts,
    pub failures: Vec<String>,
    pub error: Option<String>,
    /// Keys that were not restored, or only in part, because a client had changed them since the start.
    #[serde(default)]
    pub kept: u64,
    /// Restored versions that a lifecycle rule can delete again within a day.
    #[serde(default)]
    pub expiring: u64,
    /// Restored versions whose content is known to be lost.
    #[serde(default)]
    pub damaged: u64,
}

/// The running restores, and the last ones that have ended.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RestoreList {
    pub restores: Vec<RestoreDocument>,
}

/// A request for a backup.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewBackup {
    pub target: BackupTarget,
    pub every: Option<String>,
    pub keep: Option<u32>,
    #[serde(default, skip_serializing_if = "KeptPeriods::is_empty")]
    pub keep_periods: KeptPeriods,
    #[serde(default)]
    pub skip_read_back: bool,
    #[serde(default)]
    pub take_over: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub confirm_disks: bool,
    /// Null changes nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub include_archived: Option<bool>,
}

/// The numbers of periods whose newest backup stays. In a request, null changes nothing, and 0 removes the rule.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeptPeriods {
    pub hourly: Option<u32>,
    pub daily: Option<u32>,
    pub weekly: Option<u32>,
    pub monthly: Option<u32>,
}

impl KeptPeriods {
    /// Returns the numbers from the shortest period to the longest.
    pub const fn counts(&self) -> [Option<u32>; 4] {
        [self.hourly, self.daily, self.weekly, self.monthly]
    }

    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A request to restore one bucket of a backup.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewBucketRestore {
    pub target: BackupTarget,
    /// Id of the backup; null for the newest.
    pub backup: Option<String>,
    pub bucket: String,
    pub into: Option<String>,
}

/// The backups to one target.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BackupPlanDocument {
    pub id: String,
    pub target: String,
    pub every: Option<String>,
    pub keep: Option<u32>,
    #[serde(default, skip_serializing_if = "KeptPeriods::is_empty")]
    pub keep_periods: KeptPeriods,
    /// `true` until the backup that an operator has asked for has ended.
    pub requested: bool,
    pub next: Option<String>,
    pub last: Option<BackupDocument>,
    /// Expiry date of the object locks in the target.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locked_until: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub include_archived: bool,
    /// Time of the last backup that the schedule has read completely.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verified: Option<String>,
    /// The reason why the last backup would be lost together with the deployment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hazard: Option<StorageHazard>,
    /// Reason why the last attempt has failed.
    pub error: Option<String>,
}

/// All targets of a server.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BackupPlanList {
    pub plans: Vec<BackupPlanDocument>,
}

/// A complete backup.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BackupDocument {
    pub id: String,
    pub time: String,
    pub buckets: u64,
    pub objects: u64,
    pub bytes: u64,
    pub archived: u64,
    pub written_bytes: u64,
    pub(crate) read_bytes: u64,
}

/// The role of a site.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SiteDocument {
    pub role: SiteRole,
    pub term: u64,
    pub standby: Option<String>,
    /// `true` if the standby has got all data once.
    pub complete: bool,
    pub lag_seconds: Option<f64>,
    /// One sentence for each bucket whose history the standby has only in part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<String>,
}

/// A request to add a standby.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewStandby {
    pub url: String,
    #[serde(default)]
    pub force: bool,
}

/// The result of a request to promote a site.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PromotionDocument {
    /// `false` while the primary hands over. The request must be repeated then.
    pub promoted: bool,
    /// The time whose changes this site may lack; null if it lacks none.
    pub missed_seconds: Option<f64>,
}

impl From<(String, RestoreTask)> for RestoreDocument {
    fn from((id, task): (String, RestoreTask)) -> Self {
        let RestoreTask {
            source,
            bucket,
            started,
            ended,
            counts,
            failures,
            error,
            kept,
            expiring,
            damaged,
            ..
        } = task;
        let source = match source {
            RestoreSource::History { name, prefix, to, .. } => {
                format!("{name}/{prefix} at {}", date::iso(to))
            }
            RestoreSource::Backup { backup, name, .. } => format!("{name} in the backup {backup}"),
        };
        let state = match ended {
            None => "running",
            Some(_) if error.is_some() || counts.failed > 0 => "failed",
            Some(_) => "done",
        };
        Self {
            id,
            bucket,
            source,
            state: state.to_owned(),
            started: date::iso(started),
            ended: ended.map(date::iso),
            counts,
            failures,
            error,
            kept,
            expiring,
            damaged,
        }
    }
}

impl From<BackupSummary> for BackupDocument {
    fn from(
        BackupSummary { id, time, buckets, objects, bytes, archived, written, read }: BackupSummary,
    ) -> Self {
        Self {
            id,
            time: date::iso(time),
            buckets,
            objects,
            bytes,
            archived,
            written_bytes: written,
            read_bytes: read,
        }
    }
}

impl From<BackupPlan> for BackupPlanDocument {
    fn from(plan: BackupPlan) -> Self {
        let [hourly, daily, weekly, monthly] = plan.periods.map(|count| (count > 0).then_some(count));
        Self {
            id: BackupPlan::id_of(&plan.name),
            every: plan.every.map(show_duration),
            keep: plan.keep,
            keep_periods: KeptPeriods { hourly, daily, weekly, monthly },
            requested: plan.requested.is_some(),
            next: plan.next().map(date::iso),
            error: plan
                .error()
                .cloned()
                .or_else(|| plan.target_problem().map(|finding| format!("the target {finding}"))),
            locked_until: plan.locks.map(|locks| date::iso(locks.until)),
            include_archived: plan.includes_archived,
            verified: plan.verified.map(date::iso),
            hazard: plan.hazard,
            last: plan.last.map(Into::into),
            target: plan.name,
        }
    }
}

impl From<SiteStatus> for SiteDocument {
    fn from(SiteStatus { state, is_complete, lag, gaps, .. }: SiteStatus) -> Self {
        let (standby, lag_seconds) = (state.standby.clone(), lag.map(|lag| lag.as_secs_f64()));
        Self {
            role: state.role,
            term: state.term,
            standby,
            complete: is_complete && lag.is_some(),
            lag_seconds,
            gaps,
        }
    }
}
