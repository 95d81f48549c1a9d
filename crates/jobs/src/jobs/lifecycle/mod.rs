//! The lifecycle job: checks each key when an action of a rule may be due, takes the actions, and schedules
//! the next check. Versions that are locked or wait for replication are kept, and checked again on the next day.

mod actions;
mod preview;

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::Timestamp;
use crate::meta::records;
use crate::meta::records::BucketLifecycle;
use crate::meta::records::ObjectHead;
use crate::s3::lifecycle;
use crate::s3::lifecycle::VersionState;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::DueLifecycleTask;
use crate::store::Error;
use crate::store::ListVersionsQuery;
use crate::store::Object;
use crate::store::Shard;
use crate::store::Store;
use crate::store::UpdateError;
use crate::store::UploadQuery;
use crate::store::VersionItem;
use crate::sys::clock::Clock;

use actions::ActionKind;
use actions::ActionPlanner;
use actions::LifecycleAction;
use actions::next_action_later;

pub use preview::Preview;
pub use preview::PreviewOptions;
pub use preview::PreviewedAction;
pub use preview::preview;
pub use preview::preview_with_keys;

/// Tasks handled in one step.
const BATCH: usize = 64;

/// Versions, uploads or keys read at once.
const PAGE: usize = 1000;

/// Sleep when no task is due.
const PAUSE: Duration = Duration::from_secs(60);

/// Handles due lifecycle tasks, the longest overdue first.
pub struct LifecycleJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    /// `true` while objects are read through from the source of an import. Only a delete marker hides an object that is still there.
    keeps_markers: bool,
}

/// A bucket with its lifecycle rules.
struct BucketWithRules {
    bucket: Arc<Bucket>,
    rules: lifecycle::LifecycleConfiguration,
    /// Actions of the rules that delete whole keys.
    keys: Vec<lifecycle::KeyExpiration>,
}

/// Reason why an expiration was skipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SkipReason {
    Changed,
    Locked,
}

/// Last key of a page of a bucket scan, and the times at which its keys must be checked again.
type ScannedPage = (Option<String>, Vec<(Timestamp, String)>);

/// Result of an action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ActionOutcome {
    /// The action is complete.
    Done,
    /// The rules must be checked again on the next day.
    CheckAgain,
}

impl LifecycleJob {
    /// Creates the job.
    pub fn new(store: Arc<Store>, clock: Arc<dyn Clock>) -> Self {
        Self { store, clock, keeps_markers: false }
    }

    /// Sets whether the server has an import source, so that no delete marker expires.
    #[doc(hidden)]
    #[must_use]
    pub fn with_import_source(self, has_source: bool) -> Self {
        Self { keeps_markers: has_source, ..self }
    }

    async fn advance(&self, control: &JobControl) -> Result<Step, Error> {
        let tasks = self.next_tasks(control.shard()).await?;
        let lag = tasks.first().map_or(Duration::ZERO, |task| self.clock.now().since(task.since));
        self.store.metrics().lifecycle_lag_seconds.set(lag.as_secs() as i64);
        if tasks.is_empty() {
            return Ok(Step::Idle);
        }
        if control.status().state != super::State::Running {
            control.begin(Progress::default());
        }
        for task in &tasks {
            self.handle(task).await?;
            control.advance(0, 1);
        }
        Ok(Step::Busy)
    }

    /// Returns the oldest tasks of this server that are due.
    async fn next_tasks(&self, shard: Shard) -> Result<Vec<DueLifecycleTask>, Error> {
        let mut last: Option<DueLifecycleTask> = None;
        loop {
            let mut tasks = self.store.job_state().due(last.as_ref(), BATCH).await?;
            last = tasks.last().cloned();
            tasks.retain(|task| task.is_in(shard));
            // Tasks of other servers may come first.
            if !tasks.is_empty() || last.is_none() {
                return Ok(tasks);
            }
        }
    }

    async fn handle(&self, task: &DueLifecycleTask) -> Result<(), Error> {
        let Some(bucket_rules) = self.load_rules(task).await? else {
            return self.store.job_state().finish_lifecycle_task(task, &[], None).await;
        };
        if task.key.is_empty() {
            return self.scan_bucket(&bucket_rules, task).await;
        }
        let next_check = self.apply_rules(&bucket_rules, &task.key).await?;
        let next_tasks: Vec<_> = next_check.into_iter().map(|at| (at, task.key.clone())).collect();
        self.store.job_state().finish_lifecycle_task(task, &next_tasks, None).await
    }

    /// Returns the bucket of a task with its rules, or `None` if the bucket was deleted or has no rules any
    /// more.
    async fn load_rules(&self, task: &DueLifecycleTask) -> Result<Option<BucketWithRules>, Error> {
        let Ok(name) = BucketName::new(task.bucket_name()) else { return Ok(None) };
        let bucket = self.store.buckets().get(&name).await?.filter(|bucket| bucket.record.id == task.bucket);
        let Some(bucket) = bucket else { return Ok(None) };
        let Some(BucketLifecycle(rules)) = bucket.record.configuration()? else { return Ok(None) };
        let keys = bucket.record.key_expirations(&rules)?;
        Ok(Some(BucketWithRules { bucket, rules, keys }))
    }

    /// Applies new rules to the next page of keys of a bucket: first to keys with versions, then to those
    /// with uploads.
    async fn scan_bucket(
        &self,
        bucket_rules: &BucketWithRules,
        task: &DueLifecycleTask,
    ) -> Result<(), Error> {
        let cursor = ScanCursor::parse(task.cursor().unwrap_or_default());
        let (last_key, next_tasks) = match cursor.phase {
            ScanPhase::Versions => self.scan_versions(bucket_rules, cursor.after).await?,
            ScanPhase::Uploads => self.scan_uploads(bucket_rules, cursor.after).await?,
        };
        let next_cursor = cursor.phase.cursor_after(last_key.as_ref());
        self.store.job_state().finish_lifecycle_task(task, &next_tasks, next_cursor).await
    }

    /// Handles the next page of versions. The listing shows for most keys that nothing is due, so they cost no further read.
    async fn scan_versions(
        &self,
        bucket_rules: &BucketWithRules,
        key_marker: Option<String>,
    ) -> Result<ScannedPage, Error> {
        let query = ListVersionsQuery { key_marker, limit: PAGE, ..ListVersionsQuery::default() };
        let page = self.store.objects().list_versions(bucket_rules.bucket.record.id, query).await?;
        let mut keys: Vec<(String, Vec<ObjectHead>)> = Vec::new();
        for item in page.items {
            match item {
                VersionItem::Version { key, head, .. } => match keys.last_mut() {
                    Some((last, heads)) if *last == key => heads.push(head),
                    _ => keys.push((key, vec![head])),
                },
                VersionItem::CommonPrefix(_) => {}
            }
        }
        let last_key = keys.last().map(|(key, _)| key.clone());
        let now = (self.store.calendar(), self.clock.now());
        let mut next_tasks = Vec::new();
        for (key, heads) in keys {
            // More versions of the last key can be on the next page.
            let is_complete = !page.truncated || last_key.as_ref() != Some(&key);
            let listed = is_complete.then(|| next_action_later(bucket_rules, (&key, &heads), now)).flatten();
            let next_check = match listed {
                Some(next_check) => next_check,
                None => self.apply_rules(bucket_rules, &key).await?,
            };
            next_tasks.extend(next_check.map(|at| (at, key)));
        }
        Ok((last_key, next_tasks))
    }

    /// Handles the keys of the next page of uploads.
    async fn scan_uploads(
        &self,
        bucket_rules: &BucketWithRules,
        key_marker: Option<String>,
    ) -> Result<ScannedPage, Error> {
        let query = UploadQuery { key_marker, limit: PAGE, ..UploadQuery::default() };
        let page = self.store.uploads().list(bucket_rules.bucket.record.id, query).await?;
        let mut keys: Vec<String> = page.uploads.into_iter().map(|upload| upload.key).collect();
        keys.dedup();
        let last_key = keys.last().cloned();
        let mut next_tasks = Vec::new();
        for key in keys {
            next_tasks.extend(self.apply_rules(bucket_rules, &key).await?.map(|at| (at, key)));
        }
        Ok((last_key, next_tasks))
    }

    /// Takes all actions that are due for a key. Returns the time at which the key must be checked again, if
    /// it must.
    async fn apply_rules(
        &self,
        bucket_rules: &BucketWithRules,
        key: &str,
    ) -> Result<Option<Timestamp>, Error> {
        let Ok(key) = ObjectKey::new(key) else { return Ok(None) };
        let now = self.clock.now();
        let mut planner = ActionPlanner::new(bucket_rules, &key);
        let mut next_check = None;
        while let Some(actions) = planner.next_batch(&self.store, now).await? {
            let (due, later): (Vec<_>, Vec<_>) = actions.into_iter().partition(|action| action.at <= now);
            let mut checks: Vec<Timestamp> = later.iter().map(|action| action.at).collect();
            for action in &due {
                // A page of keys takes long, and the rule may have been removed to stop it.
                if !self.is_current(&bucket_rules.bucket).await? {
                    return Ok(Some(now));
                }
                if self.run(bucket_rules, &key, action).await? == ActionOutcome::CheckAgain {
                    checks.push(self.store.calendar().next_day(self.clock.now()));
                }
            }
            next_check = checks.into_iter().chain(next_check).min();
        }
        Ok(next_check)
    }

    /// Returns whether the row of a bucket is unchanged.
    async fn is_current(&self, bucket: &Bucket) -> Result<bool, Error> {
        let Ok(name) = BucketName::new(bucket.record.name.as_str()) else { return Ok(false) };
        Ok(self.store.buckets().get(&name).await?.is_some_and(|now| now.revision == bucket.revision))
    }

    async fn run(
        &self,
        bucket_rules: &BucketWithRules,
        key: &ObjectKey,
        action: &LifecycleAction,
    ) -> Result<ActionOutcome, Error> {
        let (name, outcome) = match &action.kind {
            ActionKind::Expire(head, _) | ActionKind::ExpireKey(head)
                if self.keeps_markers && head.is_delete_marker =>
            {
                return Ok(ActionOutcome::CheckAgain);
            }
            ActionKind::Expire(head, state) => {
                let Some(object) = self.replicated(bucket_rules, key, head).await? else {
                    return Ok(ActionOutcome::CheckAgain);
                };
                ("expire", self.expire(bucket_rules, key, &object.record, *state).await)
            }
            ActionKind::ExpireKey(head) => {
                let Some(object) = self.replicated(bucket_rules, key, head).await? else {
                    return Ok(ActionOutcome::CheckAgain);
                };
                ("expire", self.expire_last_version(&bucket_rules.bucket, key, &object.record).await)
            }
            ActionKind::Transition(head, class) => {
                let Some(object) = self.replicated(bucket_rules, key, head).await? else {
                    return Ok(ActionOutcome::CheckAgain);
                };
                let outcome = self.change_class(bucket_rules, key, object, class).await;
                // A transition to the next class may be due on another day.
                ("transition", outcome.map(|()| ActionOutcome::CheckAgain))
            }
            ActionKind::Abort(upload) => {
                let outcome = self.store.uploads().abort(bucket_rules.bucket.record.id, key, upload).await;
                ("abort", outcome.map(|_| ActionOutcome::Done))
            }
        };
        self.store.metrics().lifecycle_action(name, outcome.is_ok());
        let (bucket, key, rule) = (&bucket_rules.bucket.record.name, key.as_str(), &action.rule);
        tracing::debug!(bucket, key, rule, action = name, "applied a lifecycle rule");
        outcome
    }

    /// Returns the version with this head, unless it has changed, or a replication target must still get it.
    async fn replicated(
        &self,
        bucket_rules: &BucketWithRules,
        key: &ObjectKey,
        head: &ObjectHead,
    ) -> Result<Option<Object>, Error> {
        let bucket = &bucket_rules.bucket.record;
        let found = self.store.objects().version(bucket.id, key, head.version).await?;
        let Some(object) = found.filter(|object| object.record.head == *head) else { return Ok(None) };
        let is_awaited = self.store.job_state().awaits_copy(bucket, key.as_str(), &object.record).await?;
        Ok((!is_awaited).then_some(object))
    }

    async fn expire(
        &self,
        bucket_rules: &BucketWithRules,
        key: &ObjectKey,
        read: &records::Object,
        state: VersionState,
    ) -> Result<ActionOutcome, Error> {
        let (store, bucket, now) = (&self.store, &bucket_rules.bucket, self.clock.now());
        let head = &read.head;
        let deleted = match state {
            VersionState::Current => {
                let is_unchanged = |current: Option<&ObjectHead>| match current == Some(head) {
                    true => Ok(()),
                    false => Err(SkipReason::Changed),
                };
                let by = (bucket.record.owner.as_str(), &ChangeOrigin::Server);
                store.objects().delete_object(bucket, key, by, is_unchanged).await
            }
            VersionState::DeleteMarker { .. } => {
                store
                    .objects()
                    .delete_object_version(bucket, key, head.version, &ChangeOrigin::Server, |_| Ok(()))
                    .await
            }
            VersionState::Noncurrent { .. } => {
                let is_unlocked = |object: Option<&records::Object>| check_expirable(object, read, now);
                // The version may have become the latest again, because a client deleted the newer version or
                // delete marker. Then `delete_noncurrent` keeps it.
                store
                    .objects()
                    .delete_noncurrent_version(bucket, key, head.version, &ChangeOrigin::Server, is_unlocked)
                    .await
            }
        };
        expiration_outcome(deleted)
    }

    /// Deletes the latest version permanently, unless the key still has another one, which is locked or waits for replication.
    async fn expire_last_version(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        read: &records::Object,
    ) -> Result<ActionOutcome, Error> {
        let (objects, now) = (self.store.objects(), self.clock.now());
        let query = ListVersionsQuery { prefix: key.as_str().to_owned(), limit: 2, ..Default::default() };
        let page = objects.list_versions(bucket.record.id, query).await?;
        if page.items.into_iter().filter_map(|item| item.into_head_of(key.as_str())).count() > 1 {
            return Ok(ActionOutcome::CheckAgain);
        }
        let is_unlocked = |object: Option<&records::Object>| check_expirable(object, read, now);
        let deleted =
            objects.delete_object_version(bucket, key, read.head.version, &ChangeOrigin::Server, is_unlocked);
        expiration_outcome(deleted.await)
    }

    async fn change_class(
        &self,
        bucket_rules: &BucketWithRules,
        key: &ObjectKey,
        mut object: Object,
        class: &str,
    ) -> Result<(), Error> {
        class.clone_into(&mut object.record.head.storage_class);
        match self
            .store
            .objects()
            .update_object(&bucket_rules.bucket, key, &object, &ChangeOrigin::Server)
            .await
        {
            Err(UpdateError::Store(error)) => Err(error),
            _ => Ok(()),
        }
    }
}

/// Position of a bucket scan. The row of its task contains it as text: a letter for the phase, then the last
/// key.
#[derive(Debug, Clone, PartialEq, Eq)]
struct ScanCursor {
    phase: ScanPhase,
    /// Last key that was handled; `None` at the start of the phase.
    after: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ScanPhase {
    Versions,
    Uploads,
}

impl ScanCursor {
    /// Parses a cursor. An empty text is the start of a scan.
    fn parse(text: &str) -> Self {
        let (phase, after) = match text.strip_prefix(ScanPhase::Uploads.letter()) {
            Some(after) => (ScanPhase::Uploads, after),
            None => {
                (ScanPhase::Versions, text.strip_prefix(ScanPhase::Versions.letter()).unwrap_or_default())
            }
        };
        Self { phase, after: (!after.is_empty()).then(|| after.to_owned()) }
    }
}

impl ScanPhase {
    const fn letter(self) -> char {
        match self {
            Self::Versions => 'o',
            Self::Uploads => DueLifecycleTask::UPLOADS,
        }
    }

    /// Returns the text of the next cursor after a page with this last key, or `None` at the end of the scan.
    fn cursor_after(self, last_key: Option<&String>) -> Option<String> {
        match (last_key, self) {
            (Some(key), phase) => Some(format!("{}{key}", phase.letter())),
            (None, Self::Versions) => Some(Self::Uploads.letter().to_string()),
            (None, Self::Uploads) => None,
        }
    }
}

/// Checks that a version is not locked, and is still as it was read.
fn check_expirable(
    object: Option<&records::Object>,
    read: &records::Object,
    now: Timestamp,
) -> Result<(), SkipReason> {
    match object {
        Some(object) if object.body.is_locked(now, false) => Err(SkipReason::Locked),
        // A replication target may wait for the change.
        Some(object) if object != read => Err(SkipReason::Changed),
        _ => Ok(()),
    }
}

/// Converts the result of a deletion. A skipped version is checked again; in a deleted bucket nothing is left
/// to do.
fn expiration_outcome<T>(deleted: Result<T, UpdateError<SkipReason>>) -> Result<ActionOutcome, Error> {
    match deleted {
        Ok(_) | Err(UpdateError::NoSuchBucket | UpdateError::OverQuota | UpdateError::CannotReplicate(_)) => {
            Ok(ActionOutcome::Done)
        }
        Err(UpdateError::Refused(SkipReason::Changed | SkipReason::Locked)) => Ok(ActionOutcome::CheckAgain),
        Err(UpdateError::Store(error)) => Err(error),
    }
}

impl Job for LifecycleJob {
    fn name(&self) -> &'static str {
        "lifecycle"
    }

    fn sharing(&self) -> Sharing {
        Sharing::Shards
    }

    fn pause(&self) -> Duration {
        PAUSE.min(self.store.calendar().day / 4)
    }

    fn yields(&self) -> u32 {
        1
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}

#[cfg(test)]
mod key_tests;
#[cfg(test)]
mod tests;
