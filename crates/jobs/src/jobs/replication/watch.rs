//! Watches a target, also while nothing is copied: whether it answers, and whether it has lost copies.
//!
//! Another Holdall names its position in every response, which shows exactly whether it has gone back in time. At other servers,
//! a recent copy is the witness: a restore from an earlier backup removes it. Only a position begins a repair, because a user
//! of the target may have deleted a witness on purpose.

use std::cell::Cell;
use std::cell::RefCell;
use std::time::Duration;
use std::time::Instant;

use super::copier::Copier;
use super::copier::Source;
use super::status::TargetStatus;
use crate::base::Timestamp;
use crate::client::ClientError;
use crate::client::within;
use crate::jobs::consumer::PassError;
use crate::jobs::consumer::QueueConsumer;
use crate::meta::records::CopyState;
use crate::meta::records::CopyWitness;
use crate::meta::records::DuePass;
use crate::meta::records::ReplicationState;
use crate::meta::records::SitePosition;
use crate::meta::records::TargetKind;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::Error;
use crate::sys::timer;

/// Time between two updates of the state of a target.
const TICK: Duration = Duration::from_secs(1);

/// Time between two requests to another Holdall, and to a target that has failed.
const HOLDALL_INTERVAL: Duration = Duration::from_secs(2);

/// Time between two checks of other servers, which may charge for requests.
const OTHER_INTERVAL: Duration = Duration::from_secs(10);

/// Time after which a target without a response is away.
const RESPONSE_MAX: Duration = Duration::from_secs(15);

/// Shortest time in which a target can be stopped, restored and started.
const RESTORE_MIN: Duration = Duration::from_millis(500);

/// Maximum number of witnesses that wait for a check. Twice as many as the gaps that fit between two checks.
const WITNESSES_MAX: usize = 40;

/// Age of a witness from which it is not checked again. Lifecycle rules at the target can delete it after a day.
const WITNESS_AGE_MAX: Duration = Duration::from_secs(20 * 3600);

/// Facts that the requests to a target have shown since its state was saved.
#[derive(Default)]
pub(super) struct Sightings {
    /// Id of a target that is a Holdall.
    site: RefCell<Option<String>>,
    /// Its positions, one for each run.
    positions: RefCell<Vec<SitePosition>>,
    /// `true` if changes were processed. Otherwise the position is not saved, so that idle servers write nothing.
    has_changes: Cell<bool>,
    /// Time at which a change from another site last made the server ask for the position.
    pub(super) asked: Cell<Timestamp>,
    /// Time at which this server last noticed a new run of the target.
    pub(super) restarted: Cell<Timestamp>,
    /// Lets one task at a time save the positions, so that they stay in order.
    saving: tokio::sync::Mutex<()>,
    /// Copies that no check has looked for yet: the last one, and the last before each gap in which the target may have been restored.
    copies: RefCell<Vec<CopyWitness>>,
}

impl Sightings {
    pub(super) fn site(&self) -> Option<String> {
        self.site.borrow().clone()
    }

    /// Records a position. `is_of_change` says that the response was about an object.
    pub(super) fn note_position(&self, position: SitePosition, is_of_change: bool) {
        self.has_changes.set(self.has_changes.get() || is_of_change);
        self.site.replace(Some(position.site.clone()));
        let mut positions = self.positions.borrow_mut();
        match positions.pop_if(|last| (&last.site, last.run) == (&position.site, position.run)) {
            Some(last) => positions.push(last.followed_by(position)),
            None => positions.push(position),
        }
    }

    pub(super) fn note_change(&self) {
        self.has_changes.set(true);
    }

    pub(super) fn note_copy(&self, source: &Source<'_>, copied: Timestamp) {
        if !source.object.record.head.is_delete_marker {
            let (key, version) = (source.key.as_str().to_owned(), source.original.version.to_string());
            let mut copies = self.copies.borrow_mut();
            let is_full = copies.len() >= WITNESSES_MAX;
            copies.pop_if(|last| is_full || copied.since(last.copied) < RESTORE_MIN);
            copies.push(CopyWitness { key, version, copied });
        }
    }
}

impl Copier {
    /// Saves the positions that the target has named. A change leaves its queue only afterwards, so the saved position includes
    /// every confirmed change, also after a crash.
    pub(super) async fn save_positions(&self, has_changes: bool) -> Result<(), Error> {
        let seen = &self.remote.seen;
        let _saving = seen.saving.lock().await;
        let positions = seen.positions.borrow().clone();
        if positions.is_empty() {
            return Ok(());
        }
        let has_changes = has_changes || seen.has_changes.get();
        let save = |state: &mut ReplicationState, _: &mut _| {
            if state
                .position
                .as_ref()
                .is_some_and(|saved| positions.iter().any(|position| position.run != saved.run))
            {
                seen.restarted.set(self.clock.now());
            }
            positions.iter().for_each(|position| follow(state, position, has_changes));
        };
        self.store.job_state().change_replication_state(&self.id, save).await?;
        seen.positions.borrow_mut().retain(|position| !positions.contains(position));
        Ok(())
    }
}

/// Keeps the state of a target up to date.
pub(super) struct TargetWatch<'a> {
    pub(super) copier: &'a Copier,
    pub(super) consumer: &'a QueueConsumer,
    pub(super) status: &'a TargetStatus,
    /// Id of the target.
    pub(super) id: &'a str,
    pub(super) bucket: &'a BucketName,
}

/// Result of the last check of a target.
struct TargetCheck {
    at: Instant,
    error: Option<String>,
    /// `true` if changes were processed after the check began.
    is_outdated: bool,
}

impl TargetWatch<'_> {
    /// Watches the target until the task is aborted.
    pub(super) async fn run(self) {
        let mut last = None;
        loop {
            match self.update(&mut last).await {
                Ok(()) => {}
                // Another server may save later positions meanwhile.
                Err(PassError::Suspended) => drop((last.take(), self.copier.remote.seen.positions.take())),
                Err(PassError::Failed(reason)) => {
                    tracing::debug!(
                        target = self.copier.arn,
                        reason,
                        "the state of the target was not saved"
                    );
                }
            }
            timer::sleep(TICK).await;
        }
    }

    async fn update(&self, last: &mut Option<TargetCheck>) -> Result<(), PassError> {
        self.consumer.check().await?;
        let (jobs, seen) = (self.copier.store.job_state(), &self.copier.remote.seen);
        let Some(bucket) = self.copier.store.buckets().get(self.bucket).await? else { return Ok(()) };
        let state = jobs.replication_state(self.id).await?;
        if seen.site().is_none() {
            seen.site.replace(state.position.as_ref().map(|position| position.site.clone()));
        }
        let has_changes = seen.has_changes.take() || last.as_ref().is_none_or(|last| last.is_outdated);
        let is_holdall = self.copier.remote.kind == TargetKind::Holdall;
        let has_failed = last.as_ref().is_some_and(|last| last.error.is_some());
        let interval = if is_holdall || has_failed { HOLDALL_INTERVAL } else { OTHER_INTERVAL };
        let is_new = state.witness.is_none() && seen.site().is_none() && !seen.copies.borrow().is_empty();
        match last.as_mut().filter(|last| timer::since(last.at) < interval && (has_failed || !is_new)) {
            Some(last) => last.is_outdated = has_changes,
            None => {
                let error = within(RESPONSE_MAX, self.check(&bucket, &state))
                    .await
                    .err()
                    .map(|error| error.to_string());
                *last = Some(TargetCheck {
                    at: timer::now(),
                    is_outdated: has_changes && error.is_some(),
                    error,
                });
            }
        }
        let error = self.status.error().or_else(|| last.as_ref()?.error.clone());
        self.copier.save_positions(has_changes).await?;
        let save = |state: &mut ReplicationState, _: &mut _| {
            // Changes that failed at the beginning or the end of an outage may count as refused.
            state.retries += u64::from(state.error.is_some() && error.is_none());
            state.error.clone_from(&error);
        };
        Ok(jobs.change_replication_state(self.id, save).await?)
    }

    /// Asks the target whether it takes copies, and whether it has the witness.
    async fn check(&self, bucket: &Bucket, state: &ReplicationState) -> Result<(), ClientError> {
        let unavailable = |error: &dyn std::fmt::Display| ClientError::Unavailable(error.to_string());
        let copier = self.copier.sending_via(bucket, &[]).await.map_err(|error| unavailable(&error))?;
        let versioning =
            copier.remote.setting("versioning", "Status").await.map_err(|error| unavailable(&error))?;
        if versioning.as_deref() != Some("Enabled") {
            return Err(unavailable(&"the bucket at the target has no versioning any more; enable it again"));
        }
        if copier.remote.seen.site().is_some() {
            return Ok(());
        }
        let copies = copier.remote.seen.copies.borrow().clone();
        let mut is_lost = false;
        for witness in state.witness.iter().chain(&copies) {
            is_lost = is_lost || self.is_lost(bucket, witness).await?;
        }
        let is_young =
            |witness: &CopyWitness| !is_lost && copier.clock.now().since(witness.copied) < WITNESS_AGE_MAX;
        let witness = copies.last().cloned().or_else(|| state.witness.clone().filter(is_young));
        let save = |state: &mut ReplicationState, _: &mut _| {
            state.witness.clone_from(&witness);
            if is_lost {
                state.demand(DuePass::Compare);
            }
        };
        copier
            .store
            .job_state()
            .change_replication_state(self.id, save)
            .await
            .map_err(|error| unavailable(&error))?;
        copier.remote.seen.copies.borrow_mut().retain(|copy| !copies.contains(copy));
        Ok(())
    }

    /// Returns whether the target lacks a copy that it has confirmed, although the original exists.
    async fn is_lost(&self, bucket: &Bucket, witness: &CopyWitness) -> Result<bool, ClientError> {
        let (Ok(key), Ok(version)) = (ObjectKey::new(&witness.key), witness.version.parse()) else {
            return Ok(false);
        };
        let object = self.copier.store.objects().version(bucket.record.id, &key, version).await;
        let object =
            object.map_err(|error| ClientError::Unavailable(error.to_string()))?.map(|object| object.record);
        let copied = object.filter(|object| {
            self.copier.state(object).is_some_and(|copy| copy.state == CopyState::Completed)
        });
        let Some(id) = copied.and_then(|object| self.copier.copy_id(&object)) else { return Ok(false) };
        match self.copier.remote.head(&witness.key, &id).await {
            Ok(_) => Ok(false),
            Err(error) if error.is_transient() => Err(error),
            Err(error) => Ok(error.reply().is_some_and(|reply| reply.response.status == 404)),
        }
    }
}

/// Records a new position of a target, and demands a pass if the target may have lost copies.
fn follow(state: &mut ReplicationState, now: &SitePosition, has_changes: bool) {
    let Some(before) = state.position.clone() else {
        state.position = Some(now.clone());
        return;
    };
    if let Some(pass) = before.pass_after(now) {
        tracing::warn!(
            site = now.site,
            "a replication target may have gone back to an earlier state; both sides are compared"
        );
        state.demand(pass);
    }
    if has_changes || (&before.site, before.run, before.epoch) != (&now.site, now.run, now.epoch) {
        state.position = Some(before.followed_by(now.clone()));
    }
}
