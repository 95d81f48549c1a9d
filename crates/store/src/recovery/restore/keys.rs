//! Restores the keys of a bucket from its versions and its trash, a page at a time.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::stream;

use super::damage::LostContent;
use super::expiry::ExpiryRules;
use super::plan;
use super::plan::LaterChanges;
use super::refuse;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::RestoreCounts;
use crate::recovery::RecoveryError;
use crate::recovery::restore::Restores;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Object;
use crate::store::sharing::is_folder;
use crate::store::trash::undo::DAMAGED;
use crate::store::trash::undo::PastVersion;
use crate::store::trash::undo::RestoreAction;
use crate::store::trash::undo::RestoreStart;

/// Rows that are read at once.
const PAGE: usize = 1000;

/// Keys that are restored at the same time, so that their commits share syncs.
const PARALLEL: usize = 64;

/// Number of times that a key is read again because a client has changed it meanwhile.
const ATTEMPTS_MAX: usize = 8;

/// The keys, the time and the buckets of a restore.
#[derive(Debug, Clone)]
pub struct RestoreScope {
    pub source: BucketId,
    /// In a preview, this can be a bucket that does not exist yet.
    pub target: Arc<Bucket>,
    pub prefix: String,
    pub to: Timestamp,
    /// `true` if an earlier restore began at that time. It has taken changes with a date in the future for later ones, although a
    /// fast clock had made them before.
    pub(super) is_undo: bool,
    /// Start of the restore, after which the changes of clients stay. A preview has none.
    pub(super) started: Option<RestoreStart>,
    pub(super) rules: ExpiryRules,
}

/// The result of one page of keys.
#[derive(Debug, Default)]
pub struct RestorePage {
    pub counts: RestoreCounts,
    /// The keys that change, with `true` for those that lose their object.
    pub changes: Vec<(String, bool)>,
    pub failures: Vec<String>,
    /// The keys whose earlier ACL gives others access that they do not have now. Only a preview finds them.
    pub widened: Vec<String>,
    /// Keys that are not restored, or only in part, because a client has changed them since the start.
    pub(super) kept: u64,
    /// Restored versions that a lifecycle rule can delete again within a day.
    pub expiring: u64,
    /// Restored versions whose content is known to be lost.
    pub damaged: u64,
    /// Key after which the next page begins.
    pub next: Option<String>,
}

/// The work for one key.
#[derive(Default)]
struct KeyRestore {
    actions: Vec<RestoreAction>,
    /// `true` if something does not return, because it would undo the change of a client.
    is_kept: bool,
    expiring: u64,
    /// The versions for which the actions are planned.
    now: Vec<Object>,
    /// Versions with lost content. Only [`Restores::restore_key`] counts them.
    damaged: u64,
}

/// Keys in order, with `true` for those that may have changed since the time of the restore.
#[derive(Default)]
struct KeyPage {
    keys: BTreeMap<String, bool>,
    /// Last key of the page, if more may follow.
    end: Option<String>,
}

impl KeyPage {
    /// Adds the keys of a page of rows.
    fn add(&mut self, rows: Vec<(String, bool)>) {
        let last = rows.get(PAGE - 1).map(|(key, _)| key.clone());
        // The last key may have further rows.
        for (key, has_changed) in rows.into_iter().chain(last.clone().map(|key| (key, true))) {
            *self.keys.entry(key).or_default() |= has_changed;
        }
        self.end = self.end.take().into_iter().chain(last).min();
    }
}

impl Restores<'_> {
    /// Finds the changes that the keys after `after` need, and makes them if `applies`.
    pub async fn page(
        self,
        scope: &RestoreScope,
        after: Option<&str>,
        applies: bool,
    ) -> Result<RestorePage, RecoveryError> {
        let KeyPage { keys, end } = self.keys_after(scope, after).await?;
        let mut page = RestorePage { next: end, ..RestorePage::default() };
        page.counts.keys = keys.len() as u64;
        let changed = keys.into_iter().filter_map(|(key, has_changed)| has_changed.then_some(key));
        let restore = async |key: String| {
            let actions = self.restore_key(scope, &key, applies).await;
            (key, actions)
        };
        let mut results = stream::iter(changed).map(restore).buffered(PARALLEL);
        while let Some((key, actions)) = results.next().await {
            match actions {
                Ok(KeyRestore { actions, is_kept, expiring, damaged, .. }) => {
                    page.kept += u64::from(is_kept);
                    page.expiring += expiring;
                    page.damaged += damaged;
                    if !applies && self.widens_access(scope, &key, &actions).await? {
                        page.widened.push(key.clone());
                    }
                    page.count(key, &actions);
                }
                Err(RecoveryError::Store(error)) => return Err(error.into()),
                Err(reason) => {
                    page.counts.failed += 1;
                    page.failures.push(format!("{key}: {reason}"));
                }
            }
        }
        Ok(page)
    }

    /// Returns the earliest time at which a file or folder has lost content that a restore brings back.
    pub(super) async fn first_removal(
        self,
        scope: &RestoreScope,
        path: &str,
    ) -> Result<Option<Timestamp>, Error> {
        if !is_folder(path) {
            return self.removal_of(scope, path).await;
        }
        // One of the two prefixes begins with the other.
        let inner = RestoreScope { prefix: path.max(&scope.prefix).to_owned(), ..scope.clone() };
        let (mut first, mut after) = (None, None::<String>);
        loop {
            let KeyPage { keys, end } = self.keys_after(&inner, after.as_deref()).await?;
            for (key, _) in keys.iter().filter(|(key, has_changed)| **has_changed && !is_folder(key)) {
                first = self.removal_of(scope, key).await?.into_iter().chain(first).min();
            }
            after = end;
            if after.is_none() {
                return Ok(first);
            }
        }
    }

    /// Returns when the content that a restore brings back to a key was replaced or deleted, or `None` if none returns.
    async fn removal_of(self, scope: &RestoreScope, key: &str) -> Result<Option<Timestamp>, Error> {
        let now = self.store.objects().all_versions(scope.target.record.id, key).await?;
        let shows_nothing = |action: &RestoreAction| match action {
            RestoreAction::Delete | RestoreAction::Update(_) => true,
            RestoreAction::PutBack(past) => plan::stays_hidden(&past.record, &now),
            RestoreAction::Copy(_) | RestoreAction::RemoveMarker(_) => false,
        };
        if self.plan_key(scope, key).await?.actions.iter().all(shows_nothing) {
            return Ok(None);
        }
        let later = Some(trash::entries_until(scope.source, key, scope.to));
        let entries = self.store.trash().scan(trash::entries_of(scope.source, key), later, PAGE).await?;
        let versions = self.store.objects().all_versions(scope.source, key).await?;
        let written = versions.iter().chain(entries.iter().map(|entry| &entry.version));
        let removed = entries.iter().filter(|entry| entry.name.id.kind != TrashKind::Changed);
        let times = written
            .map(|version| version.record.head.modified)
            .chain(removed.chain(entries.get(PAGE - 1)).map(|entry| entry.name.id.at));
        Ok(Some(times.filter(|time| *time > scope.to).min().unwrap_or(scope.to)))
    }

    async fn widens_access(
        self,
        scope: &RestoreScope,
        key: &str,
        actions: &[RestoreAction],
    ) -> Result<bool, Error> {
        let target = &scope.target.record;
        for action in actions.iter().filter(|action| action.widens_access(&target.owner, &[])) {
            let action = self.store.trash().without_blocked_grants(target, action.clone()).await?;
            let current = self.store.objects().read_row(keys::current(target.id, key)).await?;
            if action.widens_access(&target.owner, current.as_slice()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the next keys that have a version or an entry of the trash in the source, or an object in the target.
    async fn keys_after(self, scope: &RestoreScope, after: Option<&str>) -> Result<KeyPage, Error> {
        let (source, target, prefix) = (scope.source, scope.target.record.id, scope.prefix.as_str());
        let current = |bucket| (keys::current(bucket, prefix), after.map(|key| keys::current(bucket, key)));
        let behind =
            |of_key: fn(BucketId, &str) -> RowKey| after.map(|key| trash::behind(of_key(source, key)));
        let mut ranges =
            vec![current(source), (keys::versions_from(source, prefix), behind(keys::versions_of))];
        ranges.extend((target != source).then(|| current(target)));
        let mut page = KeyPage::default();
        for (prefix, after) in ranges {
            let rows = self.store.metadata.scan::<records::Object>(prefix, after, PAGE).await?;
            let key = |(row, version): (RowKey, Stored<records::Object>)| {
                Some((keys::object_key(&row)?, target != source || version.record.head.modified > scope.to))
            };
            page.add(rows.into_iter().filter_map(key).collect());
        }
        let entries = self
            .store
            .trash()
            .scan(trash::entries_from(source, prefix), behind(trash::entries_of), PAGE)
            .await?;
        page.add(entries.into_iter().map(|entry| (entry.name.key, entry.name.id.at > scope.to)).collect());
        page.keys.retain(|key, _| page.end.as_ref().is_none_or(|end| key <= end));
        Ok(page)
    }

    /// Returns the actions that a key needs, after it has done them if `applies`.
    async fn restore_key(
        self,
        scope: &RestoreScope,
        key: &str,
        applies: bool,
    ) -> Result<KeyRestore, RecoveryError> {
        let name = ObjectKey::new(key).or_else(|error| refuse(error.to_string()))?;
        let mut done = KeyRestore::default();
        'attempts: for _ in 0..ATTEMPTS_MAX {
            let KeyRestore { actions, is_kept, expiring, now, .. } = self.plan_key(scope, key).await?;
            let lost = LostContent::of(self.store, &actions, &now, scope.target.record.versioning()?).await?;
            // An earlier attempt can have restored some of the versions.
            done.expiring = if done.actions.is_empty() { expiring } else { expiring.max(done.expiring) };
            done.damaged = lost.versions.max(done.damaged);
            done.is_kept = is_kept;
            actions
                .iter()
                .try_for_each(|action| {
                    action.check_archived((scope.target.record.id, key))?;
                    action.check_lock(&scope.target.record, self.store.now())
                })
                .or_else(refuse)?;
            for (index, action) in actions.into_iter().enumerate() {
                if lost.refused == Some(index) {
                    let others = ". Its other versions are restored, and one of them can become current";
                    return refuse(format!("{DAMAGED}{}", if index > 0 { others } else { "" }));
                }
                if applies && !self.store.trash().undo(&scope.target, &name, &action, scope.started).await? {
                    continue 'attempts;
                }
                done.actions.push(action);
            }
            return Ok(done);
        }
        refuse("clients change it all the time")
    }

    async fn plan_key(self, scope: &RestoreScope, key: &str) -> Result<KeyRestore, Error> {
        // A version that moves to the trash between the two reads is found twice. In the other order, it would be missed.
        let live = self.store.objects().all_versions(scope.source, key).await?;
        let (mut changes, mut after) =
            (LaterChanges::default(), Some(trash::entries_until(scope.source, key, scope.to)));
        let is_earlier = |time: Timestamp| time <= scope.to || scope.is_undo && time > self.store.now();
        while after.is_some() {
            let entries = self.store.trash().scan(trash::entries_of(scope.source, key), after, PAGE).await?;
            after = entries.get(PAGE - 1).map(|last| last.name.entry());
            entries
                .into_iter()
                .filter(|entry| !is_earlier(entry.name.id.at))
                .for_each(|entry| changes.add(entry));
        }
        let (past, target) = (changes.undo(&live, is_earlier), &scope.target.record);
        let now = match target.id == scope.source {
            true => live,
            false => self.store.objects().all_versions(target.id, key).await?,
        };
        let (versioning, trash) = (target.versioning()?, self.store.trash());
        let latest = now.iter().max_by_key(|version| version.record.head.version.position());
        let mut actions = plan::actions(key, &past, &now, versioning);
        if actions.is_empty() {
            return Ok(KeyRestore::default());
        }
        let later = trash.client_changes((target.id, key), latest, scope.started).await?;
        let mut is_kept = false;
        actions.retain(|action| {
            let undoes = later.are_undone_by(action, latest, versioning);
            // A key that had no object at that time lacks nothing.
            is_kept |= undoes && !matches!(action, RestoreAction::Delete);
            !undoes
        });
        let expiring = scope.rules.due_after(key, &now, &actions);
        Ok(KeyRestore { actions, is_kept, expiring, now, damaged: 0 })
    }

    /// Brings back the version or the metadata in one entry of the trash. With versioning, it takes its old place among the versions.
    /// Returns whether a lifecycle rule can delete it again within a day.
    pub async fn restore_entry(self, bucket: &Bucket, name: &TrashKey) -> Result<bool, RecoveryError> {
        let key = ObjectKey::new(name.key.as_str()).or_else(|error| refuse(error.to_string()))?;
        for _ in 0..ATTEMPTS_MAX {
            let entry =
                self.store.trash().entry(name).await?.filter(|entry| entry.name.id.kind.is_restorable());
            let entry = entry.ok_or_else(|| {
                RecoveryError::Unknown(format!("the trash has no entry {} of {:?}", name.id, name.key))
            })?;
            let past = PastVersion { record: entry.version.record.clone(), source: entry.version };
            let now = self.store.objects().all_versions(bucket.record.id, &name.key).await?;
            let same = now.iter().find(|now| now.record.head.version.is_same(past.record.head.version));
            let action = match bucket.record.versioning()? {
                _ if name.id.kind == TrashKind::Changed => {
                    let Some(same) = same.filter(|same| same.record.head.modified <= name.id.at) else {
                        return refuse(
                            "the version that had this metadata is not in the bucket; restore it first",
                        );
                    };
                    let Some(updated) = plan::update(same, &past.record) else { return Ok(false) };
                    RestoreAction::Update(updated)
                }
                Versioning::Never => RestoreAction::PutBack(past),
                _ if same.is_none() => RestoreAction::PutBack(past),
                _ if past.record.head.version.is_null() && !past.record.head.is_delete_marker => {
                    RestoreAction::Copy(past)
                }
                _ => return refuse("this version is in the bucket already"),
            };
            // The refusals come first, because the shares of the present object end for good.
            action.check_lock(&bucket.record, self.store.now()).or_else(refuse)?;
            let lost =
                LostContent::of(self.store, std::slice::from_ref(&action), &now, bucket.record.versioning()?);
            if lost.await?.refused.is_some() {
                return refuse(DAMAGED);
            }
            self.end_shares_of_successor(name).await?;
            if self.store.trash().undo(bucket, &key, &action, None).await? {
                return Ok(
                    ExpiryRules::of(self.store, &bucket.record).due_after(&name.key, &now, &[action]) > 0
                );
            }
        }
        refuse("clients keep changing the key")
    }
}

impl RestorePage {
    fn count(&mut self, key: String, actions: &[RestoreAction]) {
        let Some(last) = actions.last() else { return };
        let is_removed = matches!(last, RestoreAction::Delete);
        self.counts.removed += u64::from(is_removed);
        self.counts.restored += u64::from(!is_removed);
        for action in actions {
            if let RestoreAction::PutBack(past) | RestoreAction::Copy(past) = action {
                self.counts.bytes += past.record.head.size;
            }
        }
        self.changes.push((key, is_removed));
    }
}
