//! The documents about the trash, restores, backups and the standby, as `docs/openapi.json` describes them.

use serde::Deserialize;
use serde::Serialize;

use crate::config::show_duration;
use crate::s3::date;
use crate::store::backup::target::BackupTarget;
use crate::store::records::BackupPlan;
use crate::store::records::BackupSummary;
use crate::store::records::RestoreCounts;
use crate::store::records::RestoreSource;
use crate::store::records::RestoreTask;
use crate::store::records::SiteRole;
use crate::store::standby::SiteStatus;

/// The part of the status that is about these subjects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct RecoveryReport {
    pub(crate) trash_entries: u64,
    pub(crate) trash_bytes: u64,
    pub(crate) backups: Vec<BackupPlanDocument>,
    pub(crate) site: Option<SiteDocument>,
}

/// A change of the trash of a bucket. What it does not name stays as it is.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TrashChange {
    /// A duration, `off` or `default`.
    pub(crate) keep: Option<String>,
    /// 0 removes the limit.
    pub(crate) bytes_max: Option<u64>,
    pub(crate) owner_may_empty: Option<bool>,
}

/// The trash of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TrashDocument {
    pub(crate) bucket: String,
    /// Time at which the bucket was deleted.
    pub(crate) deleted: Option<String>,
    /// The setting: a duration, `off` or `default`.
    pub(crate) keep: String,
    /// The time for which new entries are kept; null if the trash is off.
    pub(crate) keep_seconds: Option<u64>,
    pub(crate) bytes_max: Option<u64>,
    pub(crate) owner_may_empty: bool,
    pub(crate) entries: u64,
    pub(crate) bytes: u64,
    /// Earliest time to which the bucket can be restored.
    pub(crate) complete_since: Option<String>,
}

/// A page of the buckets that have a trash.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TrashList {
    pub(crate) buckets: Vec<TrashDocument>,
    pub(crate) next: Option<String>,
}

/// A version in the trash.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TrashedVersion {
    pub(crate) id: String,
    pub(crate) key: String,
    pub(crate) version: String,
    pub(crate) delete_marker: bool,
    /// `true` if the entry has only the tags, the ACL and the locks that the version had.
    pub(crate) metadata_only: bool,
    pub(crate) bytes: u64,
    pub(crate) modified: String,
    /// Time at which it was deleted or overwritten.
    pub(crate) deleted: String,
}

/// A page of the versions in a trash, by key and then oldest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TrashPage {
    pub(crate) entries: Vec<TrashedVersion>,
    pub(crate) next: Option<String>,
}

/// The result of one request to empty a trash.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct EmptiedTrash {
    pub(crate) entries: u64,
    pub(crate) bytes: u64,
    /// Entries after this time stay. The next request must name it.
    pub(crate) until: String,
    pub(crate) next: Option<String>,
}

/// The entry that must come back. Without an id, it is the last one of the key that is no delete marker.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct EntryChoice {
    pub(crate) key: String,
    pub(crate) id: Option<String>,
}

/// A restore to a time.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewRestore {
    /// A date, or a duration before now.
    pub(crate) to: String,
    #[serde(default)]
    pub(crate) prefix: String,
    pub(crate) into: Option<String>,
    #[serde(default)]
    pub(crate) settings: bool,
    /// Key after which a preview continues.
    pub(crate) after: Option<String>,
}

/// The effect that a restore would have on a page of keys.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RestorePreview {
    /// The time as a date.
    pub(crate) to: String,
    pub(crate) creates_bucket: bool,
    pub(crate) counts: RestoreCounts,
    /// The first keys that come back, and that lose their object.
    pub(crate) restored: Vec<String>,
    pub(crate) removed: Vec<String>,
    pub(crate) failures: Vec<String>,
    pub(crate) notes: Vec<String>,
    pub(crate) next: Option<String>,
}

/// A restore that runs or has run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RestoreDocument {
    pub(crate) id: String,
    pub(crate) bucket: String,
    /// The bucket with its prefix and the time, or the backup.
    pub(crate) source: String,
    /// `running`, `done` or `failed`.
    pub(crate) state: String,
    pub(crate) started: String,
    pub(crate) ended: Option<String>,
    pub(crate) counts: RestoreCounts,
    pub(crate) failures: Vec<String>,
    pub(crate) error: Option<String>,
}

/// The running restores, and the last ones that have ended.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RestoreList {
    pub(crate) restores: Vec<RestoreDocument>,
}

/// A request for a backup.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewBackup {
    pub(crate) target: BackupTarget,
    pub(crate) every: Option<String>,
    pub(crate) keep: Option<u32>,
    #[serde(default)]
    pub(crate) skip_read_back: bool,
    #[serde(default)]
    pub(crate) take_over: bool,
}

/// A request to restore one bucket of a backup.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewBucketRestore {
    pub(crate) target: BackupTarget,
    /// Id of the backup; null for the newest.
    pub(crate) backup: Option<String>,
    pub(crate) bucket: String,
    pub(crate) into: Option<String>,
}

/// The backups to one target.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct BackupPlanDocument {
    pub(crate) id: String,
    pub(crate) target: String,
    pub(crate) every: Option<String>,
    pub(crate) keep: Option<u32>,
    /// `true` until the backup that an operator has asked for has ended.
    pub(crate) requested: bool,
    pub(crate) next: Option<String>,
    pub(crate) last: Option<BackupDocument>,
    /// Reason why the last attempt has failed.
    pub(crate) error: Option<String>,
}

/// All targets of a server.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct BackupPlanList {
    pub(crate) plans: Vec<BackupPlanDocument>,
}

/// A complete backup.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct BackupDocument {
    pub(crate) id: String,
    pub(crate) time: String,
    pub(crate) buckets: u64,
    pub(crate) objects: u64,
    pub(crate) bytes: u64,
    pub(crate) archived: u64,
    pub(crate) written_bytes: u64,
    pub(crate) read_bytes: u64,
}

/// The role of a site.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct SiteDocument {
    pub(crate) role: SiteRole,
    pub(crate) term: u64,
    pub(crate) standby: Option<String>,
    /// `true` if the standby has got all data once.
    pub(crate) complete: bool,
    pub(crate) lag_seconds: Option<f64>,
}

/// A request to add a standby.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewStandby {
    pub(crate) url: String,
    #[serde(default)]
    pub(crate) force: bool,
}

/// The result of a request to promote a site.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct PromotionDocument {
    /// `false` while the primary hands over. The request must be repeated then.
    pub(crate) promoted: bool,
    /// The time whose changes this site may lack; null if it lacks none.
    pub(crate) missed_seconds: Option<f64>,
}

impl From<(String, RestoreTask)> for RestoreDocument {
    fn from((id, task): (String, RestoreTask)) -> Self {
        let RestoreTask { source, bucket, started, ended, counts, failures, error, .. } = task;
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
        Self {
            id: BackupPlan::id_of(&plan.name),
            every: plan.every.map(show_duration),
            keep: plan.keep,
            requested: plan.requested.is_some(),
            next: plan.next().map(date::iso),
            last: plan.last.map(Into::into),
            error: plan.failure.map(|(_, reason)| reason),
            target: plan.name,
        }
    }
}

impl From<SiteStatus> for SiteDocument {
    fn from(SiteStatus { state, is_complete, lag }: SiteStatus) -> Self {
        let (standby, lag_seconds) = (state.standby.clone(), lag.map(|lag| lag.as_secs_f64()));
        Self {
            role: state.role,
            term: state.term,
            standby,
            complete: is_complete && lag.is_some(),
            lag_seconds,
        }
    }
}
