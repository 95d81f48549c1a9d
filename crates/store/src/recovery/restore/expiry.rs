//! Counts the restored versions that lifecycle rules can delete again at once, because they keep their dates.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::BTreeSet;

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::ColumnFamily;
use crate::meta::Row;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::BucketLifecycle;
use crate::recovery::RecoveryError;
use crate::s3::lifecycle::Calendar;
use crate::s3::lifecycle::KeyExpiration;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::VersionInfo;
use crate::s3::lifecycle::VersionState;
use crate::store::Object;
use crate::store::Store;
use crate::store::trash::undo::RestoreAction;

/// The lifecycle rules of a bucket at one moment.
#[derive(Debug, Clone)]
pub(in crate::recovery) struct ExpiryRules {
    lifecycle: LifecycleConfiguration,
    keys: Vec<KeyExpiration>,
    calendar: Calendar,
    now: Timestamp,
}

/// The versions of a key, newest first, with `true` for the restored ones.
type RestoredVersions = Vec<(records::Object, bool)>;

impl ExpiryRules {
    /// Rules that cannot be read delete nothing, and must not prevent a restore.
    pub(in crate::recovery) fn of(store: &Store, bucket: &records::Bucket) -> Self {
        let rules = bucket.configuration::<BucketLifecycle>().ok().flatten();
        let lifecycle = rules.map(|rules| rules.0).unwrap_or_default();
        let keys = bucket.key_expirations(&lifecycle).unwrap_or_default();
        Self { lifecycle, keys, calendar: store.calendar(), now: store.now() }
    }

    /// Counts the versions that actions bring back to a key with the versions `before`, and that are due.
    pub(super) fn due_after(&self, key: &str, before: &[Object], actions: &[RestoreAction]) -> u64 {
        if self.lifecycle.rules.is_empty() {
            return 0;
        }
        let mut versions: RestoredVersions = before.iter().map(|it| (it.record.clone(), false)).collect();
        let (mut copy, mut uncovers) = (None, false);
        for action in actions {
            let (version, stays) = match action {
                RestoreAction::PutBack(past) => (&past.record, true),
                RestoreAction::Update(updated) => (&updated.record, true),
                RestoreAction::RemoveMarker(marker) => (&marker.record, false),
                RestoreAction::Copy(past) => {
                    copy = Some(past.record.clone());
                    continue;
                }
                RestoreAction::Delete => continue,
            };
            versions.retain(|(other, _)| !other.head.version.is_same(version.head.version));
            versions.extend(stays.then(|| (version.clone(), true)));
            uncovers |= !stays;
        }
        versions.sort_by_key(|(version, _)| Reverse(version.head.version.position()));
        if let Some((_, is_restored)) = versions.first_mut() {
            *is_restored |= uncovers;
        }
        if let Some(mut copy) = copy {
            copy.head.modified = self.now;
            versions.insert(0, (copy, true));
        }
        self.count_due(key, &versions)
    }

    /// Counts the rows of a backup that are due in the bucket to which they were written. Newer versions must be there already.
    pub(in crate::recovery) async fn due_among(
        &self,
        store: &Store,
        bucket: BucketId,
        rows: &[Row],
    ) -> Result<u64, RecoveryError> {
        if self.lifecycle.rules.is_empty() {
            return Ok(0);
        }
        let (mut count, mut noncurrent) = (0, BTreeMap::<String, BTreeSet<u128>>::new());
        for row in rows {
            let Some(key) = keys::object_key(&row.key) else { continue };
            let version = row.decode::<records::Object>()?.record;
            if row.key.family() == ColumnFamily::Current {
                count += self.count_due(&key, &[(version, true)]);
            } else {
                noncurrent.entry(key).or_default().insert(version.head.version.position());
            }
        }
        for (key, restored) in noncurrent {
            let mut versions = RestoredVersions::new();
            for Object { record, .. } in store.objects().all_versions(bucket, &key).await? {
                let is_restored = restored.contains(&record.head.version.position());
                versions.push((record, is_restored));
            }
            versions.sort_by_key(|(version, _)| Reverse(version.head.version.position()));
            count += self.count_due(&key, &versions);
        }
        Ok(count)
    }

    /// Rules act at midnight, so all versions count that are due within a day.
    fn count_due(&self, key: &str, versions: &[(records::Object, bool)]) -> u64 {
        let until = self.now.plus(self.calendar.day);
        let (mut replaced, mut loses_all, mut count) = (None, false, 0);
        for (index, (records::Object { head, body }, is_restored)) in versions.iter().enumerate() {
            let state = match replaced.replace(head.modified) {
                None if head.is_delete_marker => VersionState::DeleteMarker { is_alone: versions.len() == 1 },
                None => VersionState::Current,
                Some(since) => VersionState::Noncurrent { since, newer: index as u32 - 1 },
            };
            let (size, modified) = (head.size, head.modified);
            let info =
                VersionInfo { key, size, tags: &body.tags, modified, storage_class: &head.storage_class };
            loses_all |= self
                .keys
                .iter()
                .any(|rule| rule.due(&info, state, self.calendar).is_some_and(|at| at <= until));
            let is_due =
                self.lifecycle.expiration(&info, state, self.calendar).is_some_and(|due| due.at <= until);
            let can_be_lost = *is_restored && !head.is_delete_marker && !body.is_locked(until, false);
            count += u64::from(can_be_lost && (is_due || loses_all));
        }
        count
    }
}
