//! Keeps a restore from giving people files that were never shared with them.
//!
//! Links and shares belong to a name. If another file or folder had that name at the time of the restore, it comes back under them.

use super::Restores;
use super::keys::RestoreScope;
use super::refuse;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::keys;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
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
pub(super) struct RestoredShares {
    /// Their names belonged to other files or folders at that time, or to none.
    pub(super) ending: Vec<String>,
    staying: Vec<String>,
}

impl RestoredShares {
    /// Returns the sentences for the administrator.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let note = |(paths, effect): (&Vec<String>, &str)| {
            let named: Vec<_> = paths.iter().take(NAMED).map(|path| format!("{path:?}")).collect();
            let more = if paths.len() > NAMED {
                format!(" and {} more", paths.len() - NAMED)
            } else {
                String::new()
            };
            (!paths.is_empty())
                .then(|| format!("the links and shares of {}{more} {effect}", named.join(", ")))
        };
        let ending = (&self.ending, "end for good, because these were renamed or replaced since then");
        [ending, (&self.staying, "show the content of that time, or end if there was none")]
            .into_iter()
            .filter_map(note)
    }
}

impl Restores<'_> {
    /// Returns whether the links and shares of a key may have been made for another file than the one that it had at a time.
    async fn had_other_file(self, (bucket, key): (BucketId, &str), at: Timestamp) -> Result<bool, Error> {
        let moves = self.store.sharing().get(bucket, key).await?.moves;
        Ok(moves.iter().any(|last| last.at > at)
            || self.store.trash().has_changed_hands(bucket, key, at).await?)
    }

    /// Refuses to restore a deleted file into a folder with links or shares that has got its name after the deletion.
    pub async fn refuse_newer_shared_folder(
        self,
        bucket: &Bucket,
        TrashEntry { name: entry, version }: &TrashEntry,
    ) -> Result<(), RecoveryError> {
        let last_seen = match bucket.record.versioning()? {
            _ if !entry.id.kind.has_content() => return Ok(()),
            Versioning::Never if self.is_of_current_file(entry).await? => return Ok(()),
            Versioning::Never => entry.id.at,
            // A delete marker can have hidden the version long before it went to the trash.
            Versioning::Enabled | Versioning::Suspended => version.record.head.modified,
        };
        for folder in entry.key.match_indices('/').map(|(at, _)| &entry.key[..=at]) {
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
        let (sharing, before) =
            (self.store.sharing(), Timestamp::from_millis(entry.id.at.as_millis().saturating_sub(1)));
        let is_shared = sharing.get(entry.bucket, &entry.key).await? != SharedPath::default();
        if is_shared
            && entry.id.kind.has_content()
            && self.had_other_file((entry.bucket, &entry.key), before).await?
        {
            tracing::warn!(
                key = entry.key,
                "the links and shares of this key end, because another file is restored to it"
            );
            sharing.follow_path(entry.bucket, &entry.key, None).await?;
        }
        Ok(())
    }

    /// Finds the links and shares inside the prefix of a restore, and those of the folders above it.
    pub(super) async fn shares_in(self, scope: &RestoreScope) -> Result<RestoredShares, Error> {
        let (bucket, mut shares) = (scope.target.record.id, RestoredShares::default());
        let is_concerned =
            |key: &String| key.starts_with(&scope.prefix) || is_folder(key) && scope.prefix.starts_with(key);
        // The empty key has the members of a team folder.
        for key in self
            .store
            .sharing()
            .keys(bucket, "")
            .await?
            .into_iter()
            .filter(|key| !key.is_empty())
            .filter(is_concerned)
        {
            match bucket != scope.source || self.had_other_file((bucket, &key), scope.to).await? {
                true => shares.ending.push(key),
                false => shares.staying.push(key),
            }
        }
        Ok(shares)
    }
}
