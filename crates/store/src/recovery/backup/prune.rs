//! Deletes old backups, and the files that no other backup needs.

use std::collections::HashMap;
use std::collections::HashSet;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::catalog::DIGESTS;
use super::catalog::MANIFESTS;
use super::catalog::PACKS;
use super::catalog::PAGES;
use super::catalog::PackUse;
use super::parts::PARALLEL;
use super::parts::folder;
use super::parts::parse_name;
use super::parts::referenced_by;
use crate::base::BlobId;
use crate::meta::keys;
use crate::recovery::RecoveryError;
use crate::recovery::backup::catalog::BackupManifest;
use crate::recovery::backup::repository::Repository;
use crate::store::Error;
use crate::sys::failpoint::failpoint;

/// The files that the remaining backups name.
#[derive(Default)]
struct UsedFiles {
    /// Pages and packs.
    ids: HashSet<BlobId>,
    /// Packs of references, each with the first folder of parts that it can name, and all rows that any backup uses.
    references: HashMap<BlobId, (u8, PackUse)>,
}

impl Repository {
    /// Deletes all but the newest `keep` backups. Unused files are searched if a backup was deleted, or if `has_garbage`.
    /// No backup may be running, and none of the remaining ones may be damaged.
    pub(super) async fn prune(&self, keep: Option<u32>, has_garbage: bool) -> Result<(), RecoveryError> {
        let ids = self.backup_ids().await?;
        let (old, remaining) =
            ids.split_at(keep.map_or(0, |keep| ids.len().saturating_sub(keep.max(1) as usize)));
        if old.is_empty() && !has_garbage {
            return Ok(());
        }
        for id in old {
            self.files.delete(&format!("{MANIFESTS}/{id}")).await?;
        }
        self.files.sync(MANIFESTS).await?;
        failpoint!("store::backup::before_unlink");
        let mut used = UsedFiles::default();
        for id in remaining {
            self.add_used(&mut used, &self.get(&format!("{MANIFESTS}/{id}")).await?).await?;
        }
        self.delete_unused_parts(used.references.into_values().collect()).await?;
        for folder in [PAGES, PACKS, DIGESTS] {
            self.delete_unused(folder, |name| name.parse().is_ok_and(|id| !used.ids.contains(&id))).await?;
        }
        Ok(())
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
    async fn delete_unused_parts(&self, mut packs: Vec<(u8, PackUse)>) -> Result<(), RecoveryError> {
        packs.sort_by_key(|(first, _)| std::cmp::Reverse(*first));
        let mut referenced: HashSet<BlobId> = HashSet::new();
        for first in 0..=u8::MAX {
            while let Some((_, pack)) = packs.pop_if(|(start, _)| *start <= first) {
                referenced.extend(referenced_by(&self.pack_rows(&pack).await?));
            }
            self.delete_unused(&folder(first), |name| {
                parse_name(name).is_some_and(|(blob, ..)| !referenced.contains(&blob))
            })
            .await?;
            referenced.retain(|blob| blob.as_bytes()[0] > first);
        }
        Ok(())
    }

    /// Deletes the files of a folder that are unused, or whose write broke off. Files with other names stay.
    async fn delete_unused(&self, folder: &str, is_unused: impl Fn(&str) -> bool) -> Result<(), Error> {
        let mut names = self.files.list(folder).await?;
        names.retain(|name| is_unused(name) || name.ends_with(".new"));
        let delete = async |name: String| self.files.delete(&format!("{folder}/{name}")).await;
        stream::iter(names).map(delete).buffer_unordered(4 * PARALLEL).try_collect().await
    }
}
