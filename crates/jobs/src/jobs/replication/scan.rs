//! Passes over all versions of a bucket: copy those that are older than the rules, or compare both sides and repair.

use std::collections::BTreeMap;
use std::collections::HashSet;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;

use super::compare::CopyDifference;
use super::copier::Copier;
use super::pass::RunningPass;
use super::remote::acceptable_marker;
use crate::base::Timestamp;
use crate::jobs::consumer::PassError;
use crate::jobs::consumer::QueueConsumer;
use crate::meta::records;
use crate::meta::records::BucketReplication;
use crate::meta::records::ChangeNotes;
use crate::meta::records::CopyState;
use crate::meta::records::DuePass;
use crate::meta::records::KeyHolder;
use crate::meta::records::PassState;
use crate::meta::records::ReplicationScan;
use crate::meta::records::ReplicationState;
use crate::meta::records::ReplicationTarget;
use crate::meta::records::TargetKind;
use crate::s3::event::EventType;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::replication::Replication;
use crate::s3::version_list::ListedVersion;
use crate::store::ExistingVersion;
use crate::store::ListVersionsQuery;
use crate::store::Object;
use crate::store::RuleEffect;
use crate::store::VersionItem;
use crate::store::matching_rules;
use crate::store::removals_queue;
use crate::store::rule_effect;
use crate::sys::timer;

/// Number of versions that are read at once.
const PAGE: usize = if cfg!(test) { 3 } else { 500 };

/// Number of versions that are compared at the same time.
const PARALLEL: usize = 16;

/// Number of changes in the queue from which a pass waits, so that it does not fill the metadata.
const QUEUE_MAX: usize = 5000;

/// Time after the begin of a pass in which the rules for it are set.
const RULES_MAX: Duration = Duration::from_secs(60);

/// Time between two looks for a pass, and for room in the queue.
const PAUSE: Duration = Duration::from_secs(1);

/// Description of a difference that a repair leaves, because this side has gone back in time.
const MAYBE_NEWER: &str = "different tags or locks, which a repair keeps because they may be newer than this restored \
                           side; replicate back from the target, or discard the differences and repair again";

/// Passes over the bucket of a target.
pub(super) struct Scanner<'a> {
    pub(super) copier: &'a Copier,
    pub(super) consumer: &'a QueueConsumer,
    pub(super) target: &'a ReplicationTarget,
    pub(super) bucket: &'a BucketName,
}

/// A version of the bucket, and what the rules do with it.
struct ScannedVersion {
    key: ObjectKey,
    object: Object,
    is_latest: bool,
    effect: RuleEffect,
}

fn failed(error: impl ToString) -> PassError {
    PassError::Failed(error.to_string())
}

impl Scanner<'_> {
    /// Runs the passes that an operator begins and those that are due, until the task is aborted.
    pub(super) async fn run(self) {
        loop {
            if let Err(PassError::Failed(reason)) = self.continue_pass().await {
                tracing::debug!(
                    target = self.copier.arn,
                    reason,
                    "a pass over a replicated bucket was interrupted"
                );
                let note = |state: &mut ReplicationState, _: &mut _| state.pass.error = Some(reason.clone());
                // If the metadata has failed, the status shows that.
                let _ = self.copier.store.job_state().change_replication_state(&self.target.id, note).await;
            }
            timer::sleep(PAUSE).await;
        }
    }

    async fn continue_pass(&self) -> Result<(), PassError> {
        let (jobs, id) = (self.copier.store.job_state(), &self.target.id);
        self.consumer.check().await?;
        jobs.begin_due_pass(id).await?;
        while let Some(scan) = jobs.replication_scan(id).await?.filter(ReplicationScan::is_running) {
            let state = jobs.replication_state(id).await?;
            // A comparison must not clear differences that it cannot mend.
            let is_suspicious = state.pass.cause.is_some() || state.differences > 0;
            // Only an operator can let a repair delete. The purpose of a restore may be to get deleted data back.
            let removes = scan.repairs && state.pass.cause.is_none();
            let unlocks = state.was_restored || state.due.contains(&DuePass::Repair);
            let log = removals_queue(&self.copier.arn);
            let lacks_removals = !removes && !jobs.events_for(&log, None, 1).await?.is_empty();
            // If the target has all logged deletions, it has newer versions for other reasons.
            let doubtful_until =
                is_suspicious.then_some(if lacks_removals { scan.begun } else { state.logged_from });
            let (is_behind, state) = (state.rolled_back.is_some(), PassState { error: None, ..state.pass });
            let mut pass =
                RunningPass { scan: scan.clone(), state, is_suspicious, doubtful_until, is_behind };
            if scan.compares && scan.cursor.is_empty() {
                if removes {
                    self.repeat_removals(&mut pass, unlocks).await?;
                }
                self.note_revived(&mut pass).await?;
            }
            self.page(&mut pass).await?;
            let save = |state: &mut ReplicationState, stored: &mut Option<ReplicationScan>| {
                // An operator may have begun another pass.
                if stored.as_ref() == Some(&scan) {
                    pass.save(state, stored);
                }
            };
            jobs.change_replication_state(id, save).await?;
            let queue = std::slice::from_ref(&self.copier.arn);
            while pass.scan.copies() && jobs.waiting_events(queue).await?.0 >= QUEUE_MAX {
                timer::sleep(PAUSE).await;
            }
            self.consumer.check().await?;
        }
        Ok(())
    }

    /// Sends the logged deletions again, and waits until the target has them. With `unlocks`, it also weakens locks
    /// again. That needs a known restore, because the target may have set its own locks since.
    async fn repeat_removals(&self, pass: &mut RunningPass, unlocks: bool) -> Result<(), PassError> {
        let (jobs, arn, begun) = (self.copier.store.job_state(), &self.copier.arn, pass.scan.begun);
        // The pass must show that it cannot go on if the target is away.
        self.check_target().await?;
        self.note_deletions(pass).await?;
        jobs.repeat_removals(arn, begun, unlocks).await?;
        self.await_changes(begun).await
    }

    async fn check_target(&self) -> Result<(), PassError> {
        self.copier.remote.setting("versioning", "Status").await.map(drop).map_err(failed)
    }

    /// Returns whether the queue has a change from this time or earlier.
    async fn has_changes(&self, until: Timestamp) -> Result<bool, PassError> {
        let first = self.copier.store.job_state().events_for(&self.copier.arn, None, 1).await?.pop();
        Ok(first.is_some_and(|(_, change)| change.record.at <= until))
    }

    /// Waits until the changes up to this time have left the queue.
    async fn await_changes(&self, until: Timestamp) -> Result<(), PassError> {
        while self.has_changes(until).await? {
            timer::sleep(PAUSE).await;
            self.consumer.check().await?;
            self.check_target().await?;
        }
        Ok(())
    }

    /// Names the versions at the target that a repair is about to delete. The log has all of them, because examples are few.
    async fn note_deletions(&self, pass: &mut RunningPass) -> Result<(), PassError> {
        let (jobs, log, mut after) = (self.copier.store.job_state(), removals_queue(&self.copier.arn), None);
        loop {
            let rows = jobs.events_for(&log, after, PAGE).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            after = Some(last.clone());
            let copies = futures_util::stream::iter(&rows).map(|(_, row)| self.undeleted_copy(&row.record));
            let copies: Vec<_> = copies.buffered(PARALLEL).try_collect().await?;
            for ListedVersion { key, id, .. } in copies.into_iter().flatten() {
                tracing::warn!(
                    target = self.copier.arn,
                    key,
                    version = id,
                    "a repair repeats a deletion at the target"
                );
                pass.note("was deleted here, and the repair deletes it at the target", &key, &id);
            }
        }
    }

    /// Returns the copy that the target still has of a version with a logged deletion.
    async fn undeleted_copy(&self, event: &records::Event) -> Result<Option<ListedVersion>, PassError> {
        let (jobs, remote) = (self.copier.store.job_state(), &self.copier.remote);
        if event.kind != EventType::Delete || jobs.changed_version(event).await?.is_some() {
            return Ok(None);
        }
        let id = match remote.kind.keeps_versions() {
            true => event.version.map(|version| remote.version_text(version)),
            false => event.copy.clone(),
        };
        let Some(id) = id else { return Ok(None) };
        remote.version(&event.key, &id).await.map_err(failed)
    }

    /// Counts the deleted versions that exist here again. A restored target sends the versions that waited in its backup.
    async fn note_revived(&self, pass: &mut RunningPass) -> Result<(), PassError> {
        let (jobs, log, mut after) = (self.copier.store.job_state(), removals_queue(&self.copier.arn), None);
        while pass.is_suspicious {
            let rows = jobs.events_for(&log, after, PAGE).await?;
            let Some((last, _)) = rows.last() else { break };
            after = Some(last.clone());
            for event in
                rows.iter().map(|(_, event)| &event.record).filter(|event| event.kind == EventType::Delete)
            {
                if let Some(object) =
                    jobs.changed_version(event).await?.filter(|object| !object.record.head.version.is_null())
                {
                    pass.state.differences += 1;
                    pass.note(
                        "was deleted, and has come back",
                        &event.key,
                        &object.record.head.version.to_string(),
                    );
                }
            }
        }
        Ok(())
    }

    /// Processes the next keys.
    async fn page(&self, pass: &mut RunningPass) -> Result<(), PassError> {
        let (store, arn) = (&self.copier.store, &self.copier.arn);
        let Some(bucket) = store.buckets().get(self.bucket).await? else {
            pass.scan.ended = self.copier.clock.now();
            return Ok(());
        };
        let rules = bucket.record.shared::<BucketReplication>().map_err(failed)?;
        let rules = rules.map(|rules| rules.0.clone()).unwrap_or_default();
        if !rules.has_destination(arn) && self.copier.clock.now().since(pass.scan.begun) < RULES_MAX {
            // The rules follow in another commit.
            return Err(failed("no replication rule names the target"));
        }
        let copies_deletes = rules.rules.iter().any(|rule| rule.destination == *arn && rule.copies_deletes);
        pass.doubtful_until.take_if(|_| !copies_deletes);
        let (versions, last) = self.versions(&bucket.record, &rules, pass).await?;
        let excluded = versions.iter().filter(|version| version.effect == RuleEffect::Excludes).count();
        pass.state.excluded += excluded as u64;
        pass.scan.checked += (versions.len() - excluded) as u64;
        let mut chosen = match pass.scan.compares {
            true => self.compare_settled(pass, &versions, last.as_deref()).await?,
            false => versions
                .iter()
                .filter(|version| self.is_uncopied(pass, version))
                .map(|version| ExistingVersion { is_unqueued: pass.follows_promotion(), ..version.queued() })
                .collect(),
        };
        if pass.scan.copies() {
            // Older versions come first.
            chosen.reverse();
            pass.scan.queued += store.job_state().enqueue_existing(&bucket.record, arn, &chosen).await?;
        }
        match last {
            Some(last) => pass.scan.cursor = last,
            None => pass.scan.ended = self.copier.clock.now(),
        }
        Ok(())
    }

    /// Returns all versions of the next keys, and the last of these keys; `None` at the end of the bucket.
    async fn versions(
        &self,
        bucket: &records::Bucket,
        rules: &Replication,
        pass: &RunningPass,
    ) -> Result<(Vec<ScannedVersion>, Option<String>), PassError> {
        let objects = self.copier.store.objects();
        let (mut found, mut marker, mut version_marker) = (Vec::new(), pass.scan.cursor.clone(), None);
        loop {
            let key_marker = (!marker.is_empty()).then(|| marker.clone());
            let query =
                ListVersionsQuery { key_marker, version_marker, limit: PAGE, ..ListVersionsQuery::default() };
            let page = objects.list_versions(bucket.id, query).await?;
            for item in page.items {
                let VersionItem::Version { key, head, is_latest } = item else { continue };
                // A page ends with all versions of its last key.
                if found.len() >= PAGE && key != marker {
                    return Ok((found, Some(marker)));
                }
                version_marker = Some(head.version);
                marker.clone_from(&key);
                let Ok(key) = ObjectKey::new(key) else { continue };
                let Some(object) = objects.version(bucket.id, &key, head.version).await? else { continue };
                let effect = self.effect(rules, pass, (&key, &object.record, is_latest));
                found.push(ScannedVersion { key, object, is_latest, effect });
            }
            if !page.truncated {
                return Ok((found, None));
            }
        }
    }

    /// Returns what the rules do with a version in this pass.
    fn effect(
        &self,
        rules: &Replication,
        pass: &RunningPass,
        (key, object, is_latest): (&ObjectKey, &records::Object, bool),
    ) -> RuleEffect {
        let matching = matching_rules(rules, key.as_str(), object);
        let Some(rule) = matching.into_iter().find(|rule| rule.destination == self.copier.arn) else {
            return RuleEffect::Excludes;
        };
        let copies_existing = rule.copies_existing
            || !pass.scan.compares && matches!(pass.state.cause, None | Some(DuePass::Copy));
        let is_too_old = !copies_existing && object.head.modified < self.target.added;
        // A server that gives copies new ids would make an older version the latest.
        let is_overtaken = !is_latest && !self.copier.remote.kind.keeps_versions();
        match self.copier.state(object) {
            None if is_too_old || is_overtaken => RuleEffect::Excludes,
            _ => rule_effect(rules, rule, object),
        }
    }

    /// Returns whether a pass that copies puts a version into a queue.
    fn is_uncopied(&self, pass: &RunningPass, version: &ScannedVersion) -> bool {
        let record = &version.object.record;
        let holder = record.body.encryption.as_ref().map(|encryption| &encryption.holder);
        let has_kms = matches!(holder, Some(KeyHolder::KeyService { .. }));
        let is_replica = record.body.replication.as_ref().is_some_and(|replication| replication.is_replica);
        let has_changed =
            record.body.replication.as_ref().is_some_and(|replication| replication.has_changes());
        let is_upgrade = pass.state.cause == Some(DuePass::Upgrade);
        match (version.effect, self.copier.state(record).map(|copy| copy.state)) {
            (RuleEffect::Excludes, _) => false,
            (_, Some(CopyState::Pending | CopyState::Failed)) if pass.follows_promotion() => true,
            (_, Some(CopyState::Pending)) => false,
            (_, Some(CopyState::Completed)) => pass.state.cause == Some(DuePass::Rules) && has_changed,
            (RuleEffect::Skips(_), None) => true,
            (RuleEffect::Copies, None) => !is_upgrade || has_kms && !is_replica,
            // An earlier rule may have skipped it.
            (RuleEffect::Copies, Some(CopyState::Failed)) => has_kms,
            // Older releases have no queue of skipped versions.
            (RuleEffect::Skips(_), Some(CopyState::Failed)) => is_upgrade && !has_kms,
        }
    }

    /// Compares like [`Self::compare`]. A version whose deletion waits in the queue looks like one that the target has wrongly kept, so
    /// such differences count only if they outlast the changes that were waiting.
    async fn compare_settled(
        &self,
        pass: &mut RunningPass,
        versions: &[ScannedVersion],
        last: Option<&str>,
    ) -> Result<Vec<ExistingVersion>, PassError> {
        let (listed, before) = (self.copier.clock.now(), pass.clone());
        let is_unsettled = pass.doubtful_until.is_some() && self.has_changes(listed).await?;
        let repairs = self.compare(pass, versions, last).await?;
        if !is_unsettled
            || pass.scan.extra == before.scan.extra
            || pass.state.differences == before.state.differences
        {
            return Ok(repairs);
        }
        self.await_changes(listed).await?;
        *pass = before;
        self.compare(pass, versions, last).await
    }

    /// Compares versions with those of the target. Returns the ones to copy again.
    async fn compare(
        &self,
        pass: &mut RunningPass,
        versions: &[ScannedVersion],
        last: Option<&str>,
    ) -> Result<Vec<ExistingVersion>, PassError> {
        let keeps_versions = self.copier.remote.kind.keeps_versions();
        let keys: HashSet<&str> = versions.iter().map(|version| version.key.as_str()).collect();
        let mut there = BTreeMap::new();
        // Keys that only the target has can be many, so they are not kept.
        self.remote_versions(&pass.scan.cursor.clone(), last, |version| match keys.contains(&*version.key) {
            true => drop(there.insert((version.key.clone(), version.id.clone()), version)),
            false if keeps_versions => pass.note_extra(&version),
            false => {}
        })
        .await?;
        let pairs = versions.iter().map(|version| (version, self.take_copy(&mut there, version)));
        let is_pending = |version: &ScannedVersion| {
            self.copier.state(&version.object.record).is_some_and(|copy| copy.state == CopyState::Pending)
        };
        // A version that waits in the queue is not missing.
        let pairs: Vec<_> = pairs
            .filter(|(version, _)| version.effect != RuleEffect::Excludes && !is_pending(version))
            .collect();
        let compared =
            futures_util::stream::iter(&pairs).map(|(version, copy)| self.difference(version, copy.as_ref()));
        let differences: Vec<_> = compared.buffered(PARALLEL).try_collect().await?;
        let mut repairs = Vec::new();
        for ((version, _), difference) in pairs.iter().zip(differences) {
            repairs.extend(difference.and_then(|difference| self.note(pass, version, difference)));
        }
        if keeps_versions {
            there.values().for_each(|version| pass.note_extra(version));
        }
        Ok(repairs)
    }

    /// Takes the copy of a version from a listing. If its id is not known, that is the latest version of the key.
    fn take_copy(
        &self,
        there: &mut BTreeMap<(String, String), ListedVersion>,
        version: &ScannedVersion,
    ) -> Option<ListedVersion> {
        let key = version.key.as_str().to_owned();
        let id = self.copier.copy_id(&version.object.record).or_else(|| {
            let listed = there.range((key.clone(), String::new())..).map(|(_, listed)| listed);
            let latest = listed.take_while(|listed| listed.key == key).find(|listed| listed.is_latest);
            latest.filter(|_| version.is_latest).map(|listed| listed.id.clone())
        })?;
        there.remove(&(key, id))
    }

    /// Returns the difference between a version and its copy, unless the version has changed during the comparison.
    async fn difference(
        &self,
        version: &ScannedVersion,
        copy: Option<&ListedVersion>,
    ) -> Result<Option<CopyDifference>, PassError> {
        let (record, store) = (&version.object.record, &self.copier.store);
        // MinIO does not list `a/b` while it has an object `a`.
        let hidden = match self
            .copier
            .copy_id(record)
            .filter(|_| copy.is_none() && self.copier.remote.kind == TargetKind::Minio)
        {
            Some(id) => self.copier.remote.version(version.key.as_str(), &id).await.map_err(failed)?,
            None => None,
        };
        let compared = self.copier.compare((record, version.is_latest), copy.or(hidden.as_ref()));
        let difference = compared.await.map_err(failed)?.or(hidden.map(|_| CopyDifference::Unlisted));
        let Some(bucket) = store.buckets().get(self.bucket).await?.filter(|_| difference.is_some()) else {
            return Ok(None);
        };
        let now = store.objects().version(bucket.record.id, &version.key, record.head.version).await?;
        Ok(difference.filter(|_| now.is_some_and(|now| now.revision == version.object.revision)))
    }

    /// Counts a difference. Returns the change that mends it, if there is one.
    fn note(
        &self,
        pass: &mut RunningPass,
        version: &ScannedVersion,
        difference: CopyDifference,
    ) -> Option<ExistingVersion> {
        let (key, id) = (version.key.as_str(), version.object.record.head.version.to_string());
        let state = self.copier.state(&version.object.record).map(|copy| copy.state);
        let mut notes = ChangeNotes { forces: pass.state.cause.is_none(), ..ChangeNotes::default() };
        let what = match difference {
            CopyDifference::Metadata(_) | CopyDifference::StricterLock(Some(_))
                if notes.forces && pass.is_behind =>
            {
                pass.scan.different += 1;
                pass.state.differences += 1;
                pass.note(MAYBE_NEWER, key, &id);
                return None;
            }
            CopyDifference::StricterLock(other) => {
                pass.state.differences += u64::from(pass.is_suspicious);
                pass.note("keeps a stricter lock at the target", key, &id);
                pass.scan.different += u64::from(other.is_some());
                format!("different {}", other?)
            }
            CopyDifference::Unlisted => {
                pass.note("equal, but MinIO does not list it, because its folder is an object", key, &id);
                return None;
            }
            CopyDifference::Missing if !version.is_latest && !self.copier.remote.kind.keeps_versions() => {
                // No repair mends a lost copy of an older version, so it stays a difference.
                let is_lost = self.copier.copy_id(&version.object.record).is_some();
                pass.state.excluded += u64::from(!is_lost);
                pass.state.differences += u64::from(is_lost);
                pass.scan.missing += u64::from(is_lost);
                pass.note(
                    "missing, and not copied again, because the target would make it the latest",
                    key,
                    &id,
                );
                return None;
            }
            CopyDifference::Missing => {
                pass.scan.missing += 1;
                "missing".to_owned()
            }
            CopyDifference::Content(what) => {
                (pass.scan.different, notes.replaces) = (pass.scan.different + 1, true);
                format!("different {what}")
            }
            CopyDifference::Metadata(what) => {
                pass.scan.different += 1;
                format!("different {what}")
            }
        };
        pass.note(&what, key, &id);
        // The queues of the target show the versions that have failed.
        let has_failed = state == Some(CopyState::Failed);
        pass.state.differences += u64::from(!pass.scan.repairs && !has_failed);
        (version.effect == RuleEffect::Copies || !has_failed)
            .then(|| ExistingVersion { notes, ..version.queued() })
    }

    /// Visits the versions at the target after one key, up to another one or to the end.
    async fn remote_versions(
        &self,
        after: &str,
        last: Option<&str>,
        mut visit: impl FnMut(ListedVersion),
    ) -> Result<(), PassError> {
        let first =
            if self.copier.remote.kind == TargetKind::Holdall { after } else { acceptable_marker(after) };
        let mut marker = (!first.is_empty()).then(|| (first.to_owned(), String::new()));
        loop {
            let page = self.copier.remote.list_versions(marker.as_ref()).await.map_err(failed)?;
            for version in page.0.into_iter().filter(|version| version.key.as_str() > after) {
                if last.is_some_and(|last| version.key.as_str() > last) {
                    return Ok(());
                }
                visit(version);
            }
            match page.1 {
                Some(next) if Some(&next) != marker.as_ref() => marker = Some(next),
                _ => return Ok(()),
            }
        }
    }
}

impl ScannedVersion {
    fn queued(&self) -> ExistingVersion {
        let (key, version) = (self.key.clone(), self.object.record.head.version);
        ExistingVersion {
            key,
            version,
            effect: self.effect,
            notes: ChangeNotes::default(),
            is_unqueued: false,
        }
    }
}
