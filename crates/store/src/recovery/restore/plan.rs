//! Finds the versions that a key had at a time, and the changes that bring them back. Pure.

use std::collections::BTreeMap;

use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::versioning::Versioning;
use crate::store::Object;
use crate::store::authors::client_metadata;
use crate::store::file_ids::folder_creation;
use crate::store::sharing::is_folder;
use crate::store::trash::entries::TrashEntry;
use crate::store::trash::entries::with_metadata;
use crate::store::trash::undo::PastVersion;
use crate::store::trash::undo::RestoreAction;

/// The first changes of a key's versions after the time of a restore. Later ones do not matter.
#[derive(Default)]
pub(super) struct LaterChanges(BTreeMap<u128, FirstChanges>);

#[derive(Default)]
struct FirstChanges {
    metadata: Option<records::Object>,
    /// `Some(None)` if the version has arrived later.
    content: Option<Option<Object>>,
}

/// Returns the value that all ids of the same version have.
const fn identity(version: VersionId) -> u128 {
    if version.is_null() { 0 } else { version.position() }
}

impl LaterChanges {
    /// Adds the next entry of the trash. Entries must come oldest first.
    pub(super) fn add(&mut self, TrashEntry { name, version }: TrashEntry) {
        // The primary has emptied its own entry, so the change was before the horizon.
        if name.id.has(TrashFlags::PROVISIONAL | TrashFlags::UNDATED) {
            return;
        }
        let changes = self.0.entry(identity(version.record.head.version)).or_default();
        match name.id.kind {
            _ if changes.content.is_some() => {}
            TrashKind::Removed | TrashKind::Renamed | TrashKind::Deleted => {
                changes.content = Some(Some(version))
            }
            TrashKind::Purged => {}
            TrashKind::Added => changes.content = Some(None),
            TrashKind::Changed => drop(changes.metadata.get_or_insert(version.record)),
        }
    }

    /// Returns the versions at the time of the restore, oldest first. `live` are those that exist now.
    pub(super) fn undo(
        mut self,
        live: &[Object],
        is_earlier: impl Fn(Timestamp) -> bool,
    ) -> Vec<PastVersion> {
        for version in live {
            let changes = self.0.entry(identity(version.record.head.version)).or_default();
            changes.content.get_or_insert_with(|| Some(version.clone()));
        }
        let past = |FirstChanges { metadata, content }| {
            let source: Object =
                content.flatten().filter(|source: &Object| is_earlier(source.record.head.modified))?;
            let record = with_metadata(source.record.clone(), metadata.as_ref().unwrap_or(&source.record));
            Some(PastVersion { record, source })
        };
        let mut versions: Vec<PastVersion> = self.0.into_values().filter_map(past).collect();
        versions.sort_by_key(|version| version.record.head.version.position());
        versions
    }
}

/// Returns the actions that give a key its versions `past`, oldest first. `now` are the versions that the key has in the target.
pub(super) fn actions(
    key: &str,
    past: &[PastVersion],
    now: &[Object],
    versioning: Versioning,
) -> Vec<RestoreAction> {
    let wanted = past.last().filter(|latest| !latest.record.head.is_delete_marker);
    // The markers of all folders have the same content, but that of a later folder must not stay above the files of an earlier one.
    let is_other_folder = |wanted: &records::Object, latest: &records::Object| {
        is_folder(key)
            && folder_creation(wanted) != folder_creation(latest)
            && (versioning == Versioning::Never || is_deleted_since(wanted, now))
    };
    let is_in_place = |wanted: &records::Object, latest: &records::Object| {
        has_same_content(wanted, latest) && !is_other_folder(wanted, latest)
    };
    if versioning == Versioning::Never {
        return match (wanted, now.first()) {
            (None, None) => Vec::new(),
            (None, Some(_)) => vec![RestoreAction::Delete],
            (Some(wanted), Some(now)) if is_in_place(&wanted.record, &now.record) => {
                update(now, &wanted.record).map(RestoreAction::Update).into_iter().collect()
            }
            (Some(wanted), _) => vec![RestoreAction::PutBack(wanted.clone())],
        };
    }
    let mut after: BTreeMap<u128, Object> =
        now.iter().map(|now| (identity(now.record.head.version), now.clone())).collect();
    let mut actions = Vec::new();
    for version in past {
        let id = identity(version.record.head.version);
        match after.get_mut(&id) {
            None => {
                after.insert(id, Object { record: version.record.clone(), ..version.source.clone() });
                actions.push(RestoreAction::PutBack(version.clone()));
            }
            Some(now) if has_same_content(&version.record, &now.record) => {
                if let Some(updated) = update(now, &version.record) {
                    now.clone_from(&updated);
                    actions.push(RestoreAction::Update(updated));
                }
            }
            // A later null version has its place, and may be locked.
            Some(_) => {}
        }
    }
    let latest =
        after.values().map(|version| &version.record).max_by_key(|record| record.head.version.position());
    match (wanted, latest.filter(|latest| !latest.head.is_delete_marker)) {
        (None, None) => {}
        (None, Some(_)) => actions.push(RestoreAction::Delete),
        (Some(wanted), Some(latest))
            if is_in_place(&wanted.record, latest) && has_same_access(&wanted.record, latest) => {}
        (Some(wanted), _) => actions.extend(make_latest(wanted, &after)),
    }
    actions
}

/// Returns whether a delete marker is later than a version.
fn is_deleted_since(version: &records::Object, all: &[Object]) -> bool {
    let mut heads = all.iter().map(|other| &other.record.head);
    heads.any(|other| other.is_delete_marker && other.version.position() > version.head.version.position())
}

/// Returns the actions that make an earlier version the latest of `all`. An archived one can be copied only from the trash, so the delete
/// markers that hide it go instead, the latest last.
fn make_latest(wanted: &PastVersion, all: &BTreeMap<u128, Object>) -> Vec<RestoreAction> {
    let position = |version: &&Object| version.record.head.version.position();
    let own = wanted.record.head.version.position();
    let mut later = Vec::from_iter(all.values().filter(|version| position(version) > own));
    later.sort_by_key(position);
    let is_hidden = all.values().any(|version| position(&version) == own)
        && later.iter().all(|version| version.record.head.is_delete_marker);
    match wanted.record.body.archived.is_some() && is_hidden && !later.is_empty() {
        true => later.into_iter().cloned().map(RestoreAction::RemoveMarker).collect(),
        false => vec![RestoreAction::Copy(wanted.clone())],
    }
}

/// Returns whether a version that returns among these shows nothing to those who can read only the latest one.
pub(super) fn stays_hidden(version: &records::Object, now: &[Object]) -> bool {
    let own = version.head.version;
    let mut others = now.iter().map(|other| other.record.head.version);
    version.head.is_delete_marker
        || others.any(|other| identity(other) != identity(own) && other.position() > own.position())
}

/// Returns whether a client would get the same bytes and headers from two versions.
fn has_same_content(one: &records::Object, other: &records::Object) -> bool {
    let head = |object: &records::Object| (object.head.etag, object.head.size, object.head.is_delete_marker);
    let (a, b) = (&one.body, &other.body);
    head(one) == head(other)
        && client_metadata(&a.user_metadata).eq(client_metadata(&b.user_metadata))
        && (&a.headers, &a.checksum, &a.encryption) == (&b.headers, &b.checksum, &b.encryption)
}

fn has_same_access(one: &records::Object, other: &records::Object) -> bool {
    (&one.body.tags, &one.body.acl) == (&other.body.tags, &other.body.acl)
}

/// Returns a version with its earlier metadata, or `None` if it has that already. Its lock is never weakened.
pub(super) fn update(now: &Object, past: &records::Object) -> Option<Object> {
    let mut record = with_metadata(now.record.clone(), past);
    // A mix of the two could be a compliance lock that lasts longer than anybody has asked for.
    let is_stricter = |past: &Retention| {
        now.record.body.retention.is_none_or(|now| {
            past.until >= now.until
                && (past.mode == RetentionMode::Compliance || now.mode == RetentionMode::Governance)
        })
    };
    record.body.retention = past.body.retention.filter(is_stricter).or(now.record.body.retention);
    record.body.legal_hold = now.record.body.legal_hold.max(past.body.legal_hold);
    (record != now.record).then(|| Object { record, row: now.row.clone(), revision: now.revision })
}
