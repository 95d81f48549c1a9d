//! Deletes old backups, and the files that no other backup needs.

use std::collections::HashMap;
use std::collections::HashSet;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::archived::ArchivedBlobs;
use super::catalog::CHECKPOINT;
use super::catalog::DIGESTS;
use super::catalog::MANIFESTS;
use super::catalog::PACKS;
use super::catalog::PAGES;
use super::catalog::PackUse;
use super::catalog::is_out_of_order;
use super::parts::PARALLEL;
use super::parts::folder;
use super::parts::parse_name;
use super::parts::referenced_by;
use super::retention;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::keys;
use crate::meta::records::BackupPlan;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::backup::catalog::BackupManifest;
use crate::recovery::backup::repository::Repository;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::Store;

/// Name of the empty file that exists from the deletion of a backup until its files are deleted too.
const GARBAGE: &str = "garbage";

/// The files that the remaining backups name.
#[derive(Default)]
struct UsedFiles {
    /// Pages and packs.
    ids: HashSet<BlobId>,
    /// Packs of references, each with the first folder of parts that it can name, and all rows that any backup uses.
    references: HashMap<BlobId, (u8, PackUse)>,
}

impl Repository {
    /// Deletes the backups that neither a plan keeps nor a restore reads. Returns the earliest time of the
    /// others, or 0 if their dates are out of order, or if deletions are suspended.
    /// No backup may be running.
    pub(super) async fn prune(&self, plan: &BackupPlan, store: &Store) -> Result<Timestamp, RecoveryError> {
        if plan.unconfirmed.is_some() {
            return Ok(Timestamp::default());
        }
        let mut ids = self.backup_ids().await?;
        let is_in_order = !ids.iter().any(|id| is_out_of_order(id));
        if plan.keep.is_none() && plan.periods == [0; 4] {
            ids.truncate(1);
        }
        let (mut backups, mut unreadable) = (Vec::<BackupManifest>::new(), Vec::new());
        for id in ids.into_iter().rev() {
            match self.get(&format!("{MANIFESTS}/{id}")).await {
                Err(RecoveryError::Damaged { .. }) => unreadable.push(id),
                manifest => backups.push(manifest?),
            }
        }
        let restored = store.restores().backups_in_use().await?;
        let (mut kept, mut old) = (retention::kept(plan, &backups), Vec::new());
        kept.extend((0..backups.len()).filter(|at| restored.contains(&backups[*at].summary.id)));
        old.extend(
            (0..backups.len()).filter(|at| !kept.contains(at)).map(|at| backups[at].summary.id.clone()),
        );
        // A manifest that cannot be read expires together with a later backup.
        unreadable.retain(|id| old.first().is_some_and(|expired| id < expired));
        old.append(&mut unreadable);
        self.delete_backups(&old).await?;
        Ok(kept
            .into_iter()
            .map(|at| backups[at].summary.time)
            .min()
            .filter(|_| is_in_order)
            .unwrap_or_default())
    }

    /// Deletes the manifests of backups. That is safe beside a running backup. The next one deletes their other files.
    pub async fn delete_backups(&self, ids: &[String]) -> Result<(), RecoveryError> {
        if ids.is_empty() {
            return Ok(());
        }
        // A full target may take the marker only afterwards. On a pool, the tombstones replace it.
        let marked = if self.files.is_pooled().await? { Ok(()) } else { self.note_garbage().await };
        for id in ids {
            self.files.delete_manifest(id).await?;
        }
        self.files.sync(MANIFESTS).await?;
        Ok(if marked.is_ok() { marked } else { self.note_garbage().await }?)
    }

    /// Records that the target may have unused files.
    pub(super) async fn note_garbage(&self) -> Result<(), Error> {
        self.files.put(GARBAGE, Bytes::new()).await
    }

    /// Deletes the files that no backup needs, if there may be any. No backup may be running, and none may be damaged.
    pub(super) async fn collect_garbage(
        &self,
        plan: &BackupPlan,
        store: &Store,
    ) -> Result<(), RecoveryError> {
        if let Some(reason) = &plan.unconfirmed {
            return refuse(reason);
        }
        if !self.files.has(GARBAGE).await? && self.files.tombstones().await?.is_empty() {
            return Ok(());
        }
        let mut used = UsedFiles::default();
        for id in self.backup_ids().await? {
            let added =
                async { self.add_used(&mut used, &self.get(&format!("{MANIFESTS}/{id}")).await?).await };
            match added.await {
                Err(error @ RecoveryError::Damaged { .. }) => {
                    let target = &self.location;
                    return refuse(format!(
                        "{error}; remove it with `holdall backup delete {target} --id {id}`"
                    ));
                }
                added => added?,
            }
        }
        self.files.delete(CHECKPOINT).await?;
        let archived = ArchivedBlobs::new(store, plan.includes_archived);
        self.delete_unused_parts(used.references.into_values().collect(), store, archived).await?;
        for folder in [PAGES, PACKS, DIGESTS] {
            self.delete_unused(folder, async |name| Ok(name.parse().is_ok_and(|id| !used.ids.contains(&id))))
                .await?;
        }
        Ok(self.files.delete(GARBAGE).await?)
    }

    async fn add_used(&self, used: &mut UsedFiles, manifest: &BackupManifest) -> Result<(), RecoveryError> {
        used.ids.extend(&manifest.pages);
        let mut first = 0;
        for segment in self.segments(&manifest.pages).await? {
            used.ids.extend(segment.packs.iter().map(|pack| pack.id));
            let Some(last) = keys::blob_of_reference(&segment.last) else { continue };
            for pack in segment.packs {
                let (start, all) = used.references.entry(pack.id).or_insert_with(|| (first, pack.clone()));
                *start = first.min(*start);
                all.bitmap.iter_mut().zip(pack.bitmap).for_each(|(all, used)| *all |= used);
            }
            first = last.as_bytes()[0];
        }
        Ok(())
    }

    /// Deletes the parts that none of these packs references. Each pack is read once, before the first folder that it can name.
    /// Parts that the store references or has archived stay for the next backup, and can be its last sound copy.
    async fn delete_unused_parts(
        &self,
        mut packs: Vec<(u8, PackUse)>,
        store: &Store,
        mut archived: ArchivedBlobs<'_>,
    ) -> Result<(), RecoveryError> {
        packs.sort_by_key(|(first, _)| std::cmp::Reverse(*first));
        let mut referenced: HashSet<BlobId> = HashSet::new();
        for first in 0..=u8::MAX {
            while let Some((_, pack)) = packs.pop_if(|(start, _)| *start <= first) {
                referenced.extend(referenced_by(&self.pack_rows(&pack).await?));
            }
            referenced.extend(archived.up_to(first).await?);
            self.delete_unused(&folder(first), async |name| match parse_name(name) {
                Some((blob, ..)) if !referenced.contains(&blob) => {
                    Ok(!store.maintenance().is_referenced(blob).await?)
                }
                _ => Ok(false),
            })
            .await?;
            referenced.retain(|blob| blob.as_bytes()[0] > first);
        }
        Ok(())
    }

    /// Deletes the files of a folder that are unused, or whose write broke off. Files with other names stay.
    async fn delete_unused(
        &self,
        folder: &str,
        is_unused: impl AsyncFn(&str) -> Result<bool, Error>,
    ) -> Result<(), Error> {
        let names = self.files.list(folder).await?;
        let is_own = |name: &str| name.parse::<BlobId>().is_ok() || parse_name(name).is_some();
        let is_partial = |name: &str| name.strip_suffix(".new").is_some_and(is_own);
        let delete = async |name: String| match is_partial(&name) || is_unused(&name).await? {
            true => self.files.delete(&format!("{folder}/{name}")).await,
            false => Ok(()),
        };
        stream::iter(names).map(delete).buffer_unordered(4 * PARALLEL).try_collect().await
    }
}
