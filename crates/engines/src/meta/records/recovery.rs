//! Records of backups and of the standby.

use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;
use sha2::Digest as _;
use sha2::Sha256;

use super::Record;
use crate::base::Timestamp;
use crate::s3::date;
use crate::sys::disk::FileSystemId;
use crate::sys::disk::PoolWitnesses;
use crate::sys::disk::StorageHazard;

/// The backups to one target.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupPlan {
    /// Folder or URL, without secrets.
    pub name: String,
    /// The target with its keys and its passphrase, sealed with the master key.
    pub target: Vec<u8>,
    /// Time between two backups. `None` if they are only made on request.
    pub every: Option<Duration>,
    /// Number of newest backups that stay. Without it and without `periods`, all stay.
    pub keep: Option<u32>,
    /// `true` if each new file is read again.
    pub reads_back: bool,
    /// Time of a request that no backup has answered yet.
    pub requested: Option<Timestamp>,
    /// Time at which the plan was created.
    pub created: Timestamp,
    /// The last backup.
    pub last: Option<BackupSummary>,
    /// Time and reason of a failure since then.
    pub failure: Option<(Timestamp, String)>,
    /// Numbers of hours, days, weeks and months whose newest backup stays too.
    pub periods: [u32; 4],
    /// Id of the repository that the last request has found at the target.
    pub repository: String,
    /// Description of the objects or the locks that the last backup lacks. Another attempt at once would not help.
    pub omission: Option<String>,
    /// `true` if the next backup does not descend from the newest one, because an old snapshot has taken the target over.
    pub begins_branch: bool,
    /// `None` unless the target is a bucket with object lock.
    pub locks: Option<BackupLocks>,
    /// `true` if the backups have the content of archived versions.
    pub includes_archived: bool,
    /// Time of the last backup that the schedule has read completely, if it was sound.
    pub verified: Option<Timestamp>,
    /// The reason why the folder of the last backup would be lost together with the deployment.
    pub hazard: Option<StorageHazard>,
    /// The mount points and file systems of the pool that had that folder, if any. In a container, its paths on the branches.
    pub disks: Vec<(String, Option<FileSystemId>)>,
    /// The ids of the backups that a folder on a pool had, in order. It is empty for other targets.
    pub pooled: Vec<String>,
    /// The reason why that pool may lack a disk. Nothing is deleted there until an operator has confirmed that it does not.
    pub unconfirmed: Option<String>,
    /// `true` if the request has that confirmation, which includes the branches that its backup reaches.
    pub confirms_disks: bool,
    /// The witnesses of the branches that have the folder.
    pub witnesses: PoolWitnesses,
    /// The problem that the last examination has found in the target, as the predicate of a sentence.
    pub finding: Option<String>,
    /// Id of the repository that has the last backup. It is empty if that is unknown.
    pub last_repository: String,
    /// `true` if the server has read a damaged file of the target since the last backup began.
    pub has_damage: bool,
}

/// The times of the backups in one repository. The archive keeps the content that they reference.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupSpan {
    /// Folder or URL of the target.
    pub target: String,
    /// No backup is earlier. It is 0 if that is unknown.
    pub oldest: Timestamp,
    /// No backup that has begun is later.
    pub newest: Timestamp,
}

impl Record for BackupSpan {}

/// The object locks in a backup target, by its clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupLocks {
    pub until: Timestamp,
    /// The files from before this time have that expiry date.
    pub written_before: Timestamp,
}

impl Record for BackupPlan {
    const FORMAT: u8 = 7;

    fn added_since(format: u8) -> usize {
        match format {
            ..2 => 19,
            2 => 11,
            3 => 9,
            4 => 5,
            5 => 3,
            6 => 1,
            _ => 0,
        }
    }
}

/// The figures of a complete backup.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct BackupSummary {
    pub id: String,
    /// The moment that the backup shows.
    pub time: Timestamp,
    pub buckets: u64,
    /// Number of versions, without the trash.
    pub objects: u64,
    /// Size of these versions.
    pub bytes: u64,
    /// Number of versions whose content is only in the archive, and not in the backup.
    pub archived: u64,
    /// Bytes that this backup has written to the target.
    pub written: u64,
    /// Bytes that it has read from the target.
    pub read: u64,
}

/// The role of a site that has, had or is a standby.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteState {
    pub role: SiteRole,
    /// Each promotion increases this number. Of two primaries, the one with the higher term is valid.
    pub term: u64,
    /// Random id of the primary of this term.
    pub primary: u64,
    /// URL of the admin listener of this site's standby.
    pub standby: Option<String>,
    /// Fingerprint of the master key that the servers of this site must use.
    pub master_key: u64,
}

impl Record for SiteState {}

/// The role of a site.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SiteRole {
    /// It accepts writes.
    Primary,
    /// It gets all changes from a primary.
    Standby,
    /// It was a primary, and its standby has taken over. It refuses writes, and gets no changes.
    Retired,
}

/// The progress of the copy between two sites, as one of them knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct SiteProgress {
    /// `false` until a comparison has found all data on the standby.
    pub is_complete: bool,
    /// The standby has all changes up to this time. A primary uses it only until the copy is complete.
    pub equal_at: Timestamp,
    /// Time of the last message that a standby has received.
    pub contact: Timestamp,
}

impl Record for SiteProgress {}

/// The part of the history in the trash that a site does not share with the other one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteHistory {
    /// Up to this time, each site has its own entries.
    pub own_until: Timestamp,
    /// The term at whose end this site had sent all its changes.
    pub handed_over: Option<u64>,
}

impl Record for SiteHistory {}

/// The answer of a primary that cannot hand over.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclinedHandover {
    pub at: Timestamp,
    pub reason: String,
}

impl Record for DeclinedHandover {}

/// Longest time between a failure of a scheduled backup and the next attempt.
const RETRY_MAX: Duration = Duration::from_secs(300);

impl BackupPlan {
    /// Returns the id of the plan for a folder or a URL.
    pub fn id_of(name: &str) -> String {
        hex::encode(&Sha256::digest(name)[..8])
    }

    /// Returns the time of the next backup.
    pub fn next(&self) -> Option<Timestamp> {
        let scheduled = self.every.map(|every| match (&self.failure, &self.last) {
            (Some((failed, _)), _) => failed.plus(every.min(RETRY_MAX)),
            (None, Some(last)) => last.time.plus(every),
            (None, None) => self.created,
        });
        self.requested.or(scheduled)
    }

    /// Returns the time until the next backup. One is due at once if the dates of the plan are from a clock that was ahead.
    pub fn due_in(&self, now: Timestamp) -> Option<Duration> {
        let wait = self.next()?.since(now);
        let is_plausible =
            self.requested.is_none() && self.every.is_some_and(|every| wait <= every + RETRY_MAX);
        Some(if is_plausible { wait } else { Duration::ZERO })
    }

    /// Returns why the last attempt has not made a complete backup.
    pub fn error(&self) -> Option<&String> {
        self.failure.as_ref().map(|(_, reason)| reason).or(self.omission.as_ref())
    }

    /// Returns whether a backup of this time is the first one of its schedule in a week. Backups share their files, so only a
    /// verification finds out that an old one is damaged.
    pub fn is_verification_due(&self, time: Timestamp) -> bool {
        let week = |time: Timestamp| time.as_millis() / (7 * 86_400_000);
        self.every.is_some()
            && self.reads_back
            && self.last.as_ref().is_some_and(|last| week(last.time) != week(time))
    }

    /// Returns what the server has found wrong in the target, as the predicate of a sentence.
    pub fn target_problem(&self) -> Option<&str> {
        let damage = "has damaged files; run `holdall backup create` to write them again";
        self.has_damage.then_some(damage).or(self.finding.as_deref())
    }

    /// Returns the reason why the backups of this plan cannot be relied on.
    pub fn problem(&self, now: Timestamp) -> Option<String> {
        let name = &self.name;
        if let Some(reason) = self.error() {
            let remedy = "; repeat it, or run `holdall backup remove` if the target is no longer used";
            let remedy = if self.every.is_some() { "" } else { remedy };
            return Some(format!("the last backup to {name} has failed: {reason}{remedy}"));
        }
        if let Some(finding) = self.target_problem() {
            return Some(format!("the backup target {name} {finding}"));
        }
        let (every, last) = (self.every?, self.last.as_ref()?.time);
        let is_late = now.distance(last) > (every * 2).max(RETRY_MAX);
        is_late.then(|| {
            format!("the last backup to {name} is from {}, so the schedule is not kept", date::iso(last))
        })
    }
}
