//! The state of a replication target and of the pass over its bucket, and what the lifecycle and DeleteBucket must wait for.

use super::replication::is_unreadable;
use super::replication::refused_queue;
use super::replication::replication_queue;
use super::replication::scan_key;
use super::replication::skipped_queue;
use super::replication::target_key;
use super::replication_outbox::RuleEffect;
use super::replication_outbox::rule_effect;
use crate::base::Timestamp;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::BucketReplication;
use crate::meta::records::CopyState;
use crate::meta::records::Cursor;
use crate::meta::records::DuePass;
use crate::meta::records::PassState;
use crate::meta::records::ReplicationScan;
use crate::meta::records::ReplicationState;
use crate::meta::records::ReplicationTarget;
use crate::s3::event::EventType;
use crate::s3::replication::Replication;
use crate::store::Error;
use crate::store::JobState;

/// Number of changes in a queue among which a request looks for a deletion. A longer queue counts as having one.
const SEARCHED_MAX: usize = 1000;

/// Returns the key of the row with the state of a target.
pub(super) fn state_key(id: &str) -> RowKey {
    SystemRow::ReplicationState.key(id)
}

pub(super) fn state_row(state: &ReplicationState) -> Cursor {
    // Numbers and strings always have a JSON form.
    Cursor { position: serde_json::to_vec(state).unwrap_or_default() }
}

/// Decodes the state of a target. Only targets of older releases have no row.
fn state_of(row: Option<&Stored<Cursor>>) -> Result<ReplicationState, Error> {
    let Some(row) = row else {
        return Ok(ReplicationState { due: vec![DuePass::Upgrade], ..ReplicationState::default() });
    };
    serde_json::from_slice(&row.record.position)
        .map_err(|error| Error::internal("read the state of a replication target", error.to_string()))
}

/// Returns whether the rule that copies a version to a target is disabled. Enabling it begins a pass that finds the version.
fn has_disabled_rule(
    rules: &Replication,
    target: &ReplicationTarget,
    key: &str,
    object: &records::Object,
) -> bool {
    let arn = target.arn();
    let matching =
        rules.rules.iter().filter(|rule| rule.destination == arn && rule.matches(key, &object.body.tags));
    matching.max_by_key(|rule| (rule.is_enabled, rule.priority)).is_some_and(|rule| {
        !rule.is_enabled
            && (rule.copies_existing || object.head.modified >= target.added)
            && rule_effect(rules, rule, object) != RuleEffect::Excludes
    })
}

impl JobState<'_> {
    /// Returns the pass over the bucket of a target.
    pub async fn replication_scan(self, id: &str) -> Result<Option<ReplicationScan>, Error> {
        Ok(self.store.metadata.get(&scan_key(id)).await?.map(|row| row.record))
    }

    /// Saves the state of a pass, or begins one. The work of a pass that it replaces is done afterwards.
    pub async fn put_replication_scan(self, id: &str, scan: &ReplicationScan) -> Result<(), Error> {
        let begin = |state: &mut ReplicationState, stored: &mut Option<ReplicationScan>| {
            let replaced = stored.replace(scan.clone());
            if replaced.as_ref().is_some_and(|replaced| replaced.begun == scan.begun) {
                return;
            }
            let cause = std::mem::take(&mut state.pass).cause;
            match replaced.filter(|replaced| replaced.is_running() && cause.is_none()) {
                Some(old) if !old.compares && scan.compares => state.demand(DuePass::Copy),
                Some(old) if old.repairs && !scan.repairs => state.demand(DuePass::Repair),
                _ => {}
            }
        };
        self.change_replication_state(id, begin).await
    }

    /// Returns the state of a target.
    #[doc(hidden)]
    pub async fn replication_state(self, id: &str) -> Result<ReplicationState, Error> {
        state_of(self.store.metadata.get::<Cursor>(&state_key(id)).await?.as_ref())
    }

    /// Changes the state of a target and its pass in one commit. After a conflict, `change` runs again with the new rows.
    #[doc(hidden)]
    pub async fn change_replication_state(
        self,
        id: &str,
        change: impl Fn(&mut ReplicationState, &mut Option<ReplicationScan>),
    ) -> Result<(), Error> {
        let metadata = &self.store.metadata;
        loop {
            let state_stored = metadata.get::<Cursor>(&state_key(id)).await?;
            let scan_stored = metadata.get::<ReplicationScan>(&scan_key(id)).await?;
            let old = (state_of(state_stored.as_ref())?, scan_stored.as_ref().map(|row| row.record.clone()));
            let (mut state, mut scan) = old.clone();
            change(&mut state, &mut scan);
            if (&state, &scan) == (&old.0, &old.1) {
                return Ok(());
            }
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(state_key(id), state_stored.map(|row| row.revision));
            transaction.expect_unchanged(scan_key(id), scan_stored.map(|row| row.revision));
            // The job can end after its target was removed.
            if metadata.get::<ReplicationTarget>(&target_key(id)).await?.is_some() {
                transaction.put(state_key(id), &state_row(&state));
            }
            if let Some(scan) = scan.as_ref().filter(|_| scan != old.1) {
                transaction.put(scan_key(id), scan);
            }
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Returns the state of a target as a row for the next primary. An unfinished comparison is due again in it.
    pub(crate) async fn replication_findings(self, id: &str) -> Result<Row, Error> {
        let mut state = self.replication_state(id).await?;
        let scan = self.replication_scan(id).await?.filter(ReplicationScan::is_running);
        if let Some(scan) = scan.filter(|_| state.pass.cause.is_none()) {
            state.demand(match (scan.compares, scan.repairs) {
                (_, true) => DuePass::Repair,
                (true, false) => DuePass::Compare,
                (false, false) => DuePass::Copy,
            });
        }
        Ok(Row::of(state_key(id), &state_row(&state)))
    }

    /// Takes over what the former primary has found at a target, and the passes that it has not ended.
    pub(crate) async fn adopt_replication_findings(self, row: &Row) -> Result<(), Error> {
        let targets = self.replication_targets().await?;
        let Some(target) = targets.iter().find(|target| state_key(&target.record.id) == row.key) else {
            return Ok(());
        };
        let found = state_of(Some(&row.decode()?))?;
        let adopt = |state: &mut ReplicationState, _: &mut Option<ReplicationScan>| {
            (state.differences, state.was_restored) = (found.differences, found.was_restored);
            state.rolled_back = found.rolled_back;
            found.due.iter().for_each(|pass| state.demand(*pass));
        };
        self.change_replication_state(&target.record.id, adopt).await
    }

    /// Begins the first pass that is due, unless a pass runs.
    #[doc(hidden)]
    pub async fn begin_due_pass(self, id: &str) -> Result<(), Error> {
        let begun = self.store.clock.now();
        let begin = |state: &mut ReplicationState, scan: &mut Option<ReplicationScan>| {
            let is_free = !scan.as_ref().is_some_and(ReplicationScan::is_running);
            if let Some(&cause) = state.due.first().filter(|_| is_free) {
                let (compares, repairs) =
                    (matches!(cause, DuePass::Compare | DuePass::Repair), cause == DuePass::Repair);
                *scan = Some(ReplicationScan { compares, repairs, begun, ..ReplicationScan::default() });
                state.pass = PassState { cause: Some(cause), ..PassState::default() };
            }
        };
        self.change_replication_state(id, begin).await
    }

    /// Records that this deployment has lost its latest changes, which its targets may have.
    pub(crate) async fn note_rollback(self) -> Result<(), Error> {
        let now = self.store.clock.now();
        for target in self.replication_targets().await? {
            self.change_replication_state(&target.record.id, |state, _| state.rolled_back = Some(now))
                .await?;
        }
        Ok(())
    }

    /// Returns the id of a target that must still get deletions of a bucket, and the time of the oldest change in their queue.
    #[doc(hidden)]
    pub async fn uncopied_deletions(
        self,
        bucket: &records::Bucket,
    ) -> Result<Option<(String, Timestamp)>, Error> {
        let targets = self.replication_targets().await?.into_iter().map(|row| row.record);
        for target in targets.filter(|target| target.belongs_to(bucket)) {
            for queue in [target.arn(), refused_queue(&target.arn())] {
                let rows = self.events_for(&queue, None, SEARCHED_MAX + 1).await?;
                let has_deletion = rows.len() > SEARCHED_MAX
                    || rows.iter().any(|(_, event)| event.record.kind == EventType::Delete);
                if let Some((_, oldest)) = rows.first().filter(|_| has_deletion) {
                    return Ok(Some((target.id, oldest.record.at)));
                }
            }
        }
        Ok(None)
    }

    /// Returns whether a target must still get this version, or a change of it. The lifecycle then leaves the version alone.
    /// Only versions with SSE-C never wait, because nothing that an operator does can copy them.
    #[doc(hidden)]
    pub async fn awaits_copy(
        self,
        bucket: &records::Bucket,
        key: &str,
        object: &records::Object,
    ) -> Result<bool, Error> {
        let copies = object.body.replication.as_deref();
        let rules = bucket.shared::<BucketReplication>()?;
        if is_unreadable(object) || rules.is_none() && copies.is_none_or(|of| of.copies.is_empty()) {
            return Ok(false);
        }
        let targets = self.replication_targets().await?.into_iter().map(|row| row.record);
        for target in targets.filter(|target| target.bucket == bucket.name) {
            let arn = target.arn();
            // A state without a change in a queue will stay as it is.
            let queues = match copies.and_then(|of| of.copy(replication_queue(&arn))).map(|copy| copy.state) {
                Some(CopyState::Pending) => vec![arn.clone(), refused_queue(&arn)],
                Some(CopyState::Failed) => vec![refused_queue(&arn), skipped_queue(&arn)],
                None if rules
                    .as_ref()
                    .is_some_and(|rules| has_disabled_rule(&rules.0, &target, key, object)) =>
                {
                    return Ok(true);
                }
                Some(CopyState::Completed) | None => Vec::new(),
            };
            for queue in queues {
                if !self.events_for(&queue, None, 1).await?.is_empty() {
                    return Ok(true);
                }
            }
            // A pass may still put the version into the queue, and a comparison may have found that the target has lost it.
            let (scan, state) =
                (self.replication_scan(&target.id).await?, self.replication_state(&target.id).await?);
            let is_passing =
                scan.is_some_and(|scan| scan.is_running() && (scan.copies() || state.pass.differences > 0));
            if is_passing || !state.due.is_empty() || state.differences > 0 {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
