//! Reads every file of a backup, and names those that are missing or damaged.

use std::collections::BTreeSet;
use std::collections::HashMap;

use futures_util::StreamExt as _;
use futures_util::stream;
use serde::Serialize;

use super::parts::PARALLEL;
use super::parts::PartFolder;
use super::parts::by_folder;
use super::parts::referenced_by;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::ParsedKey;
use crate::meta::Row;
use crate::meta::keys;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::recovery::RecoveryError;
use crate::recovery::backup::catalog::BackupManifest;
use crate::recovery::backup::repository::Repository;
use crate::recovery::refuse;

/// Number of damaged files that are named.
const PROBLEMS_MAX: usize = 100;

/// The result of a verification.
#[derive(Debug, Default, Serialize)]
pub struct BackupFindings {
    /// Number of files that are missing or damaged.
    pub damaged: u64,
    /// The first of them, one sentence each.
    pub problems: Vec<String>,
    /// Number of damaged files that were deleted.
    pub removed: u64,
    /// The first objects that the server could not read for this backup.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub omitted: BTreeSet<String>,
}

/// A running verification.
struct BackupCheck<'a> {
    repository: &'a Repository,
    removes: bool,
    omitted: &'a BTreeSet<BlobId>,
    buckets: HashMap<BucketId, String>,
    listed: Option<(u8, PartFolder)>,
    findings: BackupFindings,
}

impl Repository {
    /// Verifies a backup. With `removes`, damaged files are deleted, so that the next backup writes their content again.
    pub async fn verify(
        &self,
        manifest: &BackupManifest,
        removes: bool,
    ) -> Result<BackupFindings, RecoveryError> {
        let mut findings = self.read_all(manifest, removes).await?;
        if findings.damaged > 0 {
            self.mark_damaged().await;
        }
        if let Some(name) = self.bad_description {
            findings.damaged += 1;
            findings.problems.push(format!("{name} is missing or damaged; its second copy was used"));
        }
        Ok(findings)
    }

    async fn read_all(
        &self,
        manifest: &BackupManifest,
        removes: bool,
    ) -> Result<BackupFindings, RecoveryError> {
        let (buckets, findings) = (HashMap::new(), BackupFindings::default());
        let mut verification = BackupCheck {
            repository: self,
            removes,
            omitted: &manifest.origin.omitted,
            buckets,
            listed: None,
            findings,
        };
        for page in &manifest.pages {
            let segments = verification.note(self.segments(&[*page]).await, None).await?;
            for pack in segments.iter().flatten().flat_map(|segment| &segment.packs) {
                if let Some(rows) = verification.note(self.pack_rows(pack).await, None).await? {
                    verification.check_rows(&rows).await?;
                }
            }
        }
        Ok(verification.findings)
    }

    /// Deletes the damaged files of the newest backup, so that the next one writes them again. A damaged list of files can hide
    /// further ones, so that backup must be verified too.
    pub(super) async fn remove_damaged_files(&self) -> Result<(), RecoveryError> {
        match self.manifest(None).await {
            Ok(manifest) => self.read_all(&manifest, true).await.map(drop),
            Err(RecoveryError::Store(error)) => Err(error.into()),
            Err(_) => Ok(()),
        }
    }

    /// Fails if a backup has damaged files, and deletes them.
    pub(super) async fn verify_and_remove(&self, id: &str) -> Result<(), RecoveryError> {
        let findings = self.read_all(&self.manifest(Some(id)).await?, true).await?;
        findings
            .problems
            .first()
            .map_or(Ok(()), |first| refuse(format!("{first}. The next attempt writes all such files again")))
    }

    /// Deletes the manifests that cannot be read, and returns their names.
    pub async fn remove_damaged_manifests(&self) -> Result<Vec<String>, RecoveryError> {
        let mut removed = Vec::new();
        for id in self.backup_ids().await? {
            if let Err(RecoveryError::Damaged { name, .. }) = self.manifest(Some(&id)).await {
                if self.files.is_pooled().await? {
                    return refuse(format!(
                        "{name} is damaged, or belongs to a repository whose other disks are not in the pool. If all are mounted, \
                         remove it with `holdall backup delete --id {id}`"
                    ));
                }
                self.files.delete(&name).await?;
                removed.push(name);
            }
        }
        Ok(removed)
    }
}

impl BackupCheck<'_> {
    /// Remembers the names of buckets, and reads the parts that rows reference.
    async fn check_rows(&mut self, rows: &[Row]) -> Result<(), RecoveryError> {
        for row in rows.iter().filter(|row| matches!(row.parse(), Some(ParsedKey::Bucket(_)))) {
            let bucket = row.decode::<records::Bucket>()?.record;
            self.buckets.insert(bucket.id, bucket.name);
        }
        let repository = self.repository;
        for blobs in by_folder(&referenced_by(rows)) {
            let slices = &*repository.part_folder(&mut self.listed, blobs[0]).await?;
            let read = async |blob: &BlobId| {
                let count = match slices.count(*blob) {
                    Ok(count) => count,
                    Err(error) => return vec![(*blob, error)],
                };
                let mut errors = Vec::new();
                for number in 0..count {
                    errors.extend(
                        repository.slice(*blob, number, count).await.err().map(|error| (*blob, error)),
                    );
                }
                errors
            };
            for (blob, error) in stream::iter(blobs).map(read).buffered(PARALLEL).concat().await {
                let owner = rows.iter().find(|row| keys::blob_of_reference(&row.key) == Some(blob));
                let object = owner.and_then(|row| self.object_of(row));
                if !self.omitted.contains(&blob)
                    || !matches!(error, RecoveryError::Damaged { reason: "is missing", .. })
                {
                    self.note::<()>(Err(error), object).await?;
                } else if self.findings.omitted.len() < PROBLEMS_MAX {
                    self.findings.omitted.insert(object.unwrap_or_else(|| format!("the part {blob}")));
                }
            }
        }
        Ok(())
    }

    /// Returns the name of the object that a reference belongs to.
    fn object_of(&self, reference: &Row) -> Option<String> {
        let Some(ParsedKey::BlobRef(_, owner)) = reference.parse() else { return None };
        let (bucket, key) = match TrashKey::of_entry(&owner) {
            Some(entry) => (entry.bucket, format!("{} in the trash", entry.key)),
            None => (keys::bucket_of_object(&owner)?, keys::object_key(&owner)?),
        };
        Some(format!("{}/{key}", self.buckets.get(&bucket).map_or("?", String::as_str)))
    }

    /// Records the damage that a read has found. Other errors end the verification.
    async fn note<T>(
        &mut self,
        read: Result<T, RecoveryError>,
        object: Option<String>,
    ) -> Result<Option<T>, RecoveryError> {
        let Err(error @ RecoveryError::Damaged { name, reason }) = &read else { return read.map(Some) };
        self.findings.damaged += 1;
        if self.findings.problems.len() < PROBLEMS_MAX {
            self.findings.problems.push(
                object.map_or_else(|| error.to_string(), |object| format!("{error}; it belongs to {object}")),
            );
        }
        if self.removes && *reason != "is missing" {
            self.repository.files.delete(name).await?;
            self.findings.removed += 1;
        }
        Ok(None)
    }
}
