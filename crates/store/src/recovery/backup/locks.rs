//! Extends the object locks in a bucket. A default retention only locks new files, but a backup also needs those of earlier ones.

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::catalog::DIGESTS;
use super::catalog::MANIFESTS;
use super::catalog::PACKS;
use super::catalog::PAGES;
use super::description::DESCRIPTION;
use super::description::SPARE;
use super::parts::PARALLEL;
use super::parts::folder;
use super::repository::OWNER;
use super::repository::Repository;
use super::target::TargetFiles;
use crate::base::Timestamp;
use crate::client::storage::s3::BucketClient;
use crate::meta::records::BackupLocks;

/// Locks last longer than needed by this fraction of the retention. So all files get a request only this many times in each period.
const RENEWALS: u32 = 4;

impl Repository {
    /// Locks all files for at least as long as the manifest of a new backup. Returns `None` if that has no lock. All times are
    /// those of the target, because a wrong clock here could lock files for years.
    pub(super) async fn extend_locks(
        &self,
        id: &str,
        known: Option<BackupLocks>,
    ) -> Result<Option<BackupLocks>, String> {
        let (TargetFiles::Bucket(bucket), manifest) = (&self.files, format!("{MANIFESTS}/{id}")) else {
            return Ok(None);
        };
        let Some((mode, needed)) = bucket.lock_of(&manifest).await? else { return Ok(None) };
        let now = bucket
            .versions(&manifest)
            .await?
            .first()
            .ok_or("the target does not list the new backup")?
            .modified;
        let BackupLocks { until, written_before } =
            known.filter(|known| known.until >= needed).unwrap_or(BackupLocks {
                until: Timestamp::from_secs(needed.plus(needed.since(now) / RENEWALS).as_secs() + 1),
                written_before: Timestamp::default(),
            });
        let folders = (0..=u8::MAX).map(folder).chain([PACKS, DIGESTS, PAGES, MANIFESTS].map(str::to_owned));
        for start in folders.map(|folder| folder + "/").chain([DESCRIPTION, SPARE, OWNER].map(str::to_owned))
        {
            let files = bucket.versions(&start).await?;
            let due = files.iter().filter(|file| file.is_latest && file.modified >= written_before);
            stream::iter(due)
                .map(|file| extend(bucket, &file.key, &mode, until))
                .buffer_unordered(4 * PARALLEL)
                .try_collect::<()>()
                .await?;
        }
        Ok(Some(BackupLocks { until, written_before: now }))
    }
}

/// Extends the lock of a file. The target refuses that if the file has a longer lock or a stricter mode, which then stays.
async fn extend(bucket: &BucketClient, name: &str, mode: &str, until: Timestamp) -> Result<(), String> {
    let Err(error) = bucket.lock(name, mode, until).await else { return Ok(()) };
    match bucket.lock_of(name).await? {
        Some((_, existing)) if existing >= until => Ok(()),
        Some((own, _)) if own != mode => bucket.lock(name, &own, until).await,
        _ => Err(error),
    }
}
