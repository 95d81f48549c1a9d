//! Adds the changes of requests to the [queues of replication](super::replication), in their own transactions.

use std::time::Duration;

use super::replication::change_of;
use super::replication::is_unreadable;
use super::replication::replication_queue;
use super::replication::skipped_queue;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Transaction;
use crate::meta::records;
use crate::meta::records::BucketReplication;
use crate::meta::records::ChangeNotes;
use crate::meta::records::CopyState;
use crate::meta::records::Event;
use crate::meta::records::KeyHolder;
use crate::meta::records::ObjectReplication;
use crate::meta::records::RetentionBypass;
use crate::s3::event::EventType;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::replication::PROBE;
use crate::s3::replication::Replication;
use crate::s3::replication::ReplicationRule;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Outbox;
use crate::store::objects::replica::changed_at;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::site::passed_sites;

/// Reason why a version with SSE-C has no copy.
const CUSTOMER_KEY: &str = "it is encrypted with SSE-C, so only its owner can read it";

/// Reason why a version with SSE-KMS has no copy.
const WITHOUT_KMS: &str = "it is encrypted with SSE-KMS, and the rule has no SseKmsEncryptedObjects; enable or disable that setting";

/// Effect of a rule on a version that matches its filter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RuleEffect {
    Copies,
    /// The rule is about this version, but cannot copy it for this reason. Operators must know that.
    Skips(&'static str),
    /// The rule leaves the version out on purpose.
    Excludes,
}

/// Returns the enabled rules that match a version: one for each target.
pub fn matching_rules<'a>(
    rules: &'a Replication,
    key: &str,
    object: &records::Object,
) -> Vec<&'a ReplicationRule> {
    if is_probe(key, object) { Vec::new() } else { rules.matching(key, &object.body.tags) }
}

/// Returns whether another server has written this version to test this one as a target. It is not copied on, because its
/// deletion may not follow. An object of a user can have the same key.
fn is_probe(key: &str, object: &records::Object) -> bool {
    let head = &object.head;
    key == PROBE
        && object.body.replication.as_ref().is_some_and(|replication| replication.is_replica)
        && (head.size, head.is_delete_marker) == (0, false)
        && head.version == VersionId::new(head.version.number(), 0)
}

/// Returns what a rule does with a version that matches its filter.
pub fn rule_effect(rules: &Replication, rule: &ReplicationRule, object: &records::Object) -> RuleEffect {
    let is_local = object.body.replication.as_ref().is_some_and(|replication| replication.is_local);
    match object.body.encryption.as_ref().map(|encryption| &encryption.holder) {
        // Rules of the lifecycle run on the other side, too.
        _ if object.head.is_delete_marker && (is_local || !rule.copies_markers) => RuleEffect::Excludes,
        Some(KeyHolder::Customer) => RuleEffect::Skips(CUSTOMER_KEY),
        Some(KeyHolder::KeyService { .. }) if !rule.copies_kms => match rules.disables_kms(rule) {
            true => RuleEffect::Excludes,
            false => RuleEffect::Skips(WITHOUT_KMS),
        },
        _ => RuleEffect::Copies,
    }
}

/// Returns the notes that all changes with this cause have. An import is a change of this site.
fn notes_of(cause: &ChangeOrigin) -> ChangeNotes {
    let is_copy = cause.original().is_some_and(|original| !original.is_import);
    ChangeNotes { via: is_copy.then(passed_sites), ..ChangeNotes::default() }
}

/// Returns the bypass of a retention, if only a bypass can have replaced `old` by `new`.
fn bypass(old: Option<Retention>, new: Option<Retention>, now: Timestamp) -> Option<RetentionBypass> {
    let old =
        old.filter(|old| old.mode == RetentionMode::Governance && old.holds(now) && !old.allows(new))?;
    Some(RetentionBypass { before: old.until, after: new.map(|new| new.until) })
}

/// Returns the version id of the copy at the target of a rule, if the target has version ids of its own.
fn copy_id(object: &records::Object, rule: &ReplicationRule) -> Option<String> {
    object.body.replication.as_ref()?.copy(replication_queue(&rule.destination))?.version.clone()
}

impl Outbox<'_> {
    /// Adds a new version to the queues of the targets that replication rules name, and records the state of its copies.
    pub(in crate::store) fn replicate(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        cause: &ChangeOrigin,
        object: &mut records::Object,
    ) -> Result<(), Error> {
        let Some(rules) = versioned_key.bucket().shared::<BucketReplication>()? else { return Ok(()) };
        if versioned_key.versioning != Versioning::Enabled {
            return Ok(());
        }
        let notes = notes_of(cause);
        for rule in matching_rules(&rules.0, versioned_key.key.as_str(), object) {
            if notes.via.is_none() || rule.copies_replica_changes {
                let change = self.change(versioned_key, EventType::Put, object, rule);
                enqueue(transaction, object, rule_effect(&rules.0, rule, object), (change, notes.clone()));
            }
        }
        Ok(())
    }

    /// Adds a change of the metadata of a version to the queues. Returns the version with the time of the change, if it has copies
    /// or is one.
    pub(in crate::store) fn replicate_change(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        cause: &ChangeOrigin,
        (old, new): (&records::Object, &records::Object),
    ) -> Result<Option<records::Object>, Error> {
        let ChangeOrigin::Request { operation, original, .. } = cause else { return Ok(None) };
        let rules = versioned_key.bucket().shared::<BucketReplication>()?;
        if rules.is_none() && new.body.replication.is_none() && original.is_none() {
            return Ok(None);
        }
        let (mut object, now) = (new.clone(), self.store.clock.now());
        let replication = object.body.replication.get_or_insert_default();
        let is_replica = replication.is_replica;
        let Some(changed) = changed_at(replication, *operation) else { return Ok(None) };
        *changed = match original {
            // A stricter retention also wins if it is older.
            Some(original) => original.modified.max(*changed),
            // Turning off a hold that was never on must not lift one of another site, so each real change is later.
            None if (old.body.legal_hold, new.body.legal_hold) == (None, Some(false)) => {
                Timestamp::from_millis(1)
            }
            // The clock may be behind that of the server that made the last change.
            None => now.max(changed.plus(Duration::from_millis(1))),
        };
        let Some(rules) = rules else { return Ok(Some(object)) };
        let notes = ChangeNotes {
            bypass: bypass(old.body.retention, new.body.retention, now),
            lifts_hold: old.body.legal_hold == Some(true) && new.body.legal_hold != Some(true),
            keeps_retention: old.body.retention == new.body.retention,
            ..notes_of(cause)
        };
        for rule in matching_rules(&rules.0, versioned_key.key.as_str(), new) {
            let state = object.body.replication.as_ref().and_then(|replication| state_at(replication, rule));
            let effect = rule_effect(&rules.0, rule, &object);
            let is_known = matches!(effect, RuleEffect::Skips(_)) && state.is_some();
            if is_known || (is_replica || notes.via.is_some()) && !rule.copies_replica_changes {
                continue;
            }
            // The target may not have a version that is older than the rule, or that it has refused.
            let kind = match state {
                Some(CopyState::Pending | CopyState::Completed) => EventType::PutTagging,
                Some(CopyState::Failed) | None => EventType::Put,
            };
            let change = self.change(versioned_key, kind, &object, rule);
            let keeps_retention = notes.keeps_retention && kind != EventType::Put;
            let notes = ChangeNotes { copy: copy_id(&object, rule), keeps_retention, ..notes.clone() };
            enqueue(transaction, &mut object, effect, (change, notes));
        }
        Ok(Some(object))
    }

    /// Adds the permanent deletion of a version to the queues, if the rules copy deletions.
    pub(in crate::store) fn replicate_delete(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        cause: &ChangeOrigin,
        object: &records::Object,
    ) -> Result<(), Error> {
        let Some(rules) = versioned_key.bucket().shared::<BucketReplication>()? else { return Ok(()) };
        if matches!(cause, ChangeOrigin::Server) || versioned_key.versioning == Versioning::Never {
            return Ok(());
        }
        let bypass = bypass(object.body.retention, None, self.store.clock.now());
        let notes = ChangeNotes { bypass, ..notes_of(cause) };
        for rule in matching_rules(&rules.0, versioned_key.key.as_str(), object) {
            if rule.copies_deletes
                && (notes.via.is_none() || rule.copies_replica_changes)
                && !is_unreadable(object)
            {
                let change = self.change(versioned_key, EventType::Delete, object, rule);
                transaction.add_event(&notes.attach(Event { copy: copy_id(object, rule), ..change }));
            }
        }
        Ok(())
    }

    fn change(
        self,
        versioned_key: &VersionedKey<'_>,
        kind: EventType,
        object: &records::Object,
        rule: &ReplicationRule,
    ) -> Event {
        let (bucket, key) = (versioned_key.bucket(), versioned_key.key.as_str());
        change_of(bucket, key, (kind, self.store.clock.now()), object, &rule.destination)
    }
}

fn state_at(replication: &ObjectReplication, rule: &ReplicationRule) -> Option<CopyState> {
    replication.copy(replication_queue(&rule.destination)).map(|copy| copy.state)
}

/// Adds a change to the queue that the effect of its rule demands, and sets the state of the copy in the version.
pub(super) fn enqueue(
    transaction: &mut Transaction,
    object: &mut records::Object,
    effect: RuleEffect,
    (mut change, mut notes): (Event, ChangeNotes),
) {
    let queue = replication_queue(&change.receiver);
    let state = match effect {
        RuleEffect::Excludes => return,
        RuleEffect::Copies => CopyState::Pending,
        RuleEffect::Skips(reason) => {
            (change.receiver, notes.reason) = (skipped_queue(&change.receiver), Some(reason.to_owned()));
            CopyState::Failed
        }
    };
    object.body.replication.get_or_insert_default().set_state(queue, state);
    transaction.add_event(&notes.attach(change));
}
