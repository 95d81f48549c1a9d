//! Keeps a restore from giving people files that were never shared with them.
//!
//! Links and shares belong to a name. If another file or folder had that name at the time of the restore, it comes back under them.
//! So does content that its owner removed before sharing the rest.

use super::Restores;
use super::keys::RestoreScope;
use super::plan;
use super::refuse;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::keys;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records::RestoreSource;
use crate::meta::records::SharedPath;
use crate::recovery::RecoveryError;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::sharing::is_folder;
use crate::store::trash::entries::TrashEntry;

/// Number of paths that a note names.
const NAMED: usize = 10;

/// The shared paths that a restore concerns.
#[derive(Debug, Default)]
struct RestoredShares {
    /// Their names belonged to other files or folders at that time, or to none.
    ending: Vec<String>,
    /// Content returns to them that was removed at this time, so their links and shares from then on have never shown it.
    exposing: Vec<(String, Timestamp)>,
    staying: Vec<String>,
}

impl RestoredShares {
    /// Returns the sentences for the administrator.
    fn notes(&self) -> Vec<String> {
        let note = |(paths, effect): (&Vec<String>, &str)| {
            let named: Vec<_> = paths.iter().take(NAMED).map(|path| describe(path)).collect();
            let more = if paths.len() > NAMED {
                format!(" and {} more", paths.len() - NAMED)
            } else {
                String::new()
            };
            (!paths.is_empty())
                .then(|| format!("the links and shares of {}{more} {effect}", named.join(", ")))
        };
        let ending =
            (&self.ending, "are permanently revoked, because these were renamed or replaced since then");
        let exposing = Vec::from_iter(self.exposing.iter().map(|(key, _)| key.clone()));
        let later = (
            &exposing,
            "are permanently revoked if they were made after the removal of content that now returns",
        );
        [ending, later, (&self.staying, "show the content of that time, or are revoked if there was none")]
            .into_iter()
            .filter_map(note)
            .collect()
    }
}

fn describe(path: &str) -> String {
    if path.is_empty() { "the whole bucket".to_owned() } else { format!("{path:?}") }
}

fn folders_of(key: &str) -> impl Iterator<Item = &str> {
    key.match_indices('/').map(|(at, _)| &key[..=at])
}

/// Returns whether the restore of a prefix can change a file or folder.
fn concerns(prefix: &str, path: &str) -> bool {
    path.starts_with(prefix) || is_folder(path) && prefix.starts_with(path)
}

impl Restores<'_> {
    /// Returns whether an unfinished restore to a time can bring content back to a file or folder.
    pub async fn is_restoring(self, bucket: &str, path: &str) -> Result<bool, Error> {
        Ok(self.list().await?.iter().any(|(_, task)| {
            task.bucket == bucket
                && task.ended.is_none()
                && task.error.is_none()
                && matches!(&task.source, RestoreSource::History { prefix, .. } if concerns(prefix, path))
        }))
    }

    /// Returns whether the links and shares of a key may have been made for another file than the one that it had at a time.
    async fn had_other_file(self, (bucket, key): (BucketId, &str), at: Timestamp) -> Result<bool, Error> {
        let moves = self.store.sharing().get(bucket, key).await?.moves;
        Ok(moves.iter().any(|last| last.at > at)
            || self.store.trash().has_changed_hands(bucket, key, at).await?)
    }

    /// Refuses to restore content under a later link or share, or into a shared folder that has got its name since the deletion.
    pub async fn refuse_newer_shared_folder(
        self,
        bucket: &Bucket,
        TrashEntry { name: entry, version }: &TrashEntry,
    ) -> Result<(), RecoveryError> {
        let last_seen = match bucket.record.versioning()? {
            _ if !entry.id.kind.has_content() => return Ok(()),
            Versioning::Never => entry.id.at,
            // A delete marker can have hidden the version long before it went to the trash.
            Versioning::Enabled | Versioning::Suspended => version.record.head.modified,
        };
        if !plan::stays_hidden(
            &version.record,
            &self.store.objects().all_versions(entry.bucket, &entry.key).await?,
        ) {
            self.refuse_later_share(entry, last_seen).await?;
        }
        if bucket.record.versioning()? == Versioning::Never && self.is_of_current_file(entry).await? {
            return Ok(());
        }
        for folder in folders_of(&entry.key) {
            let shared = self.store.sharing().get(entry.bucket, folder).await?;
            let has_moved = shared.moves.iter().any(|last| last.at > last_seen);
            if shared != SharedPath::default()
                && (has_moved || self.store.trash().is_newer_folder(entry.bucket, folder, last_seen).await?)
            {
                return refuse(format!(
                    "the shared folder {folder:?} may be newer than this file, and its links and shares would show \
                     it; rename that folder first, or use `holdall trash restore --force`"
                ));
            }
        }
        Ok(())
    }

    /// Refuses if the key of an entry, or a folder above it, has got a link or share after its content was last visible.
    async fn refuse_later_share(self, entry: &TrashKey, last_seen: Timestamp) -> Result<(), RecoveryError> {
        let later = Timestamp::from_millis(last_seen.as_millis() + 1);
        // Those of another file end with the restore.
        let own = (!self.has_successor(entry).await?).then_some(entry.key.as_str());
        for path in folders_of(&entry.key).chain([""]).chain(own) {
            if self.store.sharing().readers_since(entry.bucket, path, later).await? != SharedPath::default() {
                return refuse(format!(
                    "{} has a link or share that may never have shown this content; revoke it first, or use \
                     `holdall trash restore --force`",
                    describe(path)
                ));
            }
        }
        Ok(())
    }

    /// Returns whether the key of an entry may belong to another file now.
    async fn has_successor(self, entry: &TrashKey) -> Result<bool, Error> {
        let before = Timestamp::from_millis(entry.id.at.as_millis().saturating_sub(1));
        self.had_other_file((entry.bucket, &entry.key), before).await
    }

    /// Returns whether an entry has an earlier version of the file that has its key now.
    async fn is_of_current_file(self, entry: &TrashKey) -> Result<bool, Error> {
        // Only the entries of homes and team folders tell an overwrite from a deletion.
        let is_overwrite = entry.id.kind == TrashKind::Removed && entry.id.flags == TrashFlags::CHARGED;
        Ok(is_overwrite
            && self.store.objects().read_row(keys::current(entry.bucket, &entry.key)).await?.is_some()
            && !self.had_other_file((entry.bucket, &entry.key), entry.id.at).await?)
    }

    /// Ends the links and shares of a key before an entry with the content of another file returns to it.
    pub(super) async fn end_shares_of_successor(self, entry: &TrashKey) -> Result<(), Error> {
        let sharing = self.store.sharing();
        let is_shared = sharing.get(entry.bucket, &entry.key).await? != SharedPath::default();
        if is_shared && entry.id.kind.has_content() && self.has_successor(entry).await? {
            tracing::warn!(
                key = entry.key,
                "the links and shares of this key are revoked, because another file is restored to it"
            );
            sharing.follow_path(entry.bucket, &entry.key, None).await?;
        }
        Ok(())
    }

    /// Returns the sentences that tell the administrator what a restore does to links and shares.
    pub async fn notes_on_shares(self, scope: &RestoreScope) -> Result<Vec<String>, RecoveryError> {
        Ok(self.shares_in(scope).await?.notes())
    }

    /// Ends the links and shares through which a restore would show content that they were not made for.
    pub(super) async fn end_exposing_shares(self, scope: &RestoreScope) -> Result<(), RecoveryError> {
        let (bucket, shares) = (scope.target.record.id, self.shares_in(scope).await?);
        for key in &shares.ending {
            self.store.sharing().follow_path(bucket, key, None).await?;
        }
        for (key, removed) in &shares.exposing {
            self.store.sharing().end_since(bucket, key, *removed).await?;
        }
        let is_later = |entry: &TrashKey| entry.id.at > scope.to && concerns(&scope.prefix, &entry.key);
        Ok(self.store.sharing().end_suspended(bucket, is_later).await?)
    }

    /// Ends the links and shares that have come into a running restore: by a rename, or at the moment of its start.
    pub(super) async fn end_shares_since_start(
        self,
        scope: &RestoreScope,
        started: Timestamp,
    ) -> Result<(), Error> {
        let (sharing, bucket) = (self.store.sharing(), scope.target.record.id);
        let later = Timestamp::from_millis(started.as_millis() + 1);
        for key in sharing.keys(bucket, "").await?.iter().filter(|key| concerns(&scope.prefix, key)) {
            let has_moved = sharing.get(bucket, key).await?.moves.iter().any(|last| last.at >= later);
            let since = if has_moved { Timestamp::default() } else { later };
            // They end even if nothing more returns, because an earlier page can have restored content there.
            if sharing.readers_since(bucket, key, since).await? != SharedPath::default() {
                tracing::warn!(
                    key,
                    "links and shares of this key are revoked, because a restore can bring earlier content \
                     to it"
                );
                sharing.end_since(bucket, key, since).await?;
            }
        }
        Ok(())
    }

    /// Finds the links and shares inside the prefix of a restore, and those of the folders above it.
    async fn shares_in(self, scope: &RestoreScope) -> Result<RestoredShares, RecoveryError> {
        let (bucket, mut shares) = (scope.target.record.id, RestoredShares::default());
        let is_concerned = |key: &String| concerns(&scope.prefix, key);
        for key in self.store.sharing().keys(bucket, "").await?.into_iter().filter(is_concerned) {
            // The empty key also has the members of a team folder, who stay.
            if !key.is_empty()
                && (bucket != scope.source || self.had_other_file((bucket, &key), scope.to).await?)
            {
                shares.ending.push(key);
            } else if let Some(removed) = self.removal_before_share(scope, &key).await? {
                shares.exposing.push((key, removed));
            } else if !key.is_empty() {
                shares.staying.push(key);
            }
        }
        Ok(shares)
    }

    /// Returns when a file or folder first lost content that a restore brings back, if it has got a link or share since then.
    async fn removal_before_share(
        self,
        scope: &RestoreScope,
        key: &str,
    ) -> Result<Option<Timestamp>, RecoveryError> {
        let (sharing, bucket, none) = (self.store.sharing(), scope.target.record.id, SharedPath::default());
        if sharing.readers_since(bucket, key, scope.to).await? == none {
            return Ok(None);
        }
        let Some(removed) = self.first_removal(scope, key).await? else { return Ok(None) };
        Ok((sharing.readers_since(bucket, key, removed).await? != none).then_some(removed))
    }
}
