//! Finds parts that cannot be read, and names the objects that they belong to.

use std::collections::HashMap;
use std::fmt;

use serde::Deserialize;
use serde::Serialize;

use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::UploadId;
use crate::base::VersionId;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::ParsedKey;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::TrashKey;
use crate::store::Unthrottled;
use crate::store::objects::object::PendingObject;
use crate::store::transfer::blob::read_whole;

/// Maximum number of objects that are named for one part. Copies of an object share its parts.
const OWNERS_MAX: usize = 100;

/// Rows read at once in the search for the name of a bucket or an upload.
const BATCH: usize = 1000;

/// A part that cannot be read, and one object that needs it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DamagedPart {
    /// Name of the part in the part store.
    pub part: String,
    pub bucket: String,
    pub key: String,
    /// Id of the version, or `null` as in S3. `None` for an unfinished upload.
    pub version: Option<String>,
    /// Id of the unfinished upload.
    pub upload: Option<String>,
}

impl fmt::Display for DamagedPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { part, bucket, key, version, upload } = self;
        write!(f, "the part {part} is missing or damaged: bucket {bucket}, key {key:?}")?;
        version.iter().try_for_each(|version| write!(f, ", version {version}"))?;
        upload.iter().try_for_each(|upload| write!(f, ", unfinished upload {upload}"))
    }
}

impl BlobMaintenance<'_> {
    /// Returns the first objects whose parts are in the repair queue.
    pub(crate) async fn damaged_parts(self, limit: usize) -> Result<Vec<DamagedPart>, Error> {
        let blobs: Vec<BlobId> =
            self.repairs(None, limit).await?.iter().map(|(_, row)| row.record.blob).collect();
        let mut damaged = self.owners_of(&blobs).await?;
        damaged.truncate(limit);
        Ok(damaged)
    }

    /// Lists all volumes that respond now, and returns a blob that cannot be read from them. Only doubtful blobs are read.
    pub(in crate::store) async fn find_unreadable_blob(self) -> Result<Option<BlobId>, Error> {
        let mut census = self.begin_census();
        for shard in 0..=u8::MAX {
            self.census_shard(&mut census, shard).await?;
            for &blob in &census.doubtful {
                if read_whole(self.store, blob, &Unthrottled).await.is_err() && self.needs_files(blob).await?
                {
                    return Ok(Some(blob));
                }
            }
        }
        Ok(None)
    }

    /// Reads those blobs of a new version that are known to be damaged, so that lost content neither is acknowledged nor replaces
    /// a sound object. A blob that only lacks some copies is not read.
    pub(in crate::store) async fn verify_reused(self, pending: &PendingObject) -> Result<(), Error> {
        let whole = match pending.object.body.layout {
            Layout::Blob(blob) => PartBody::Blob(blob),
            _ => PartBody::Empty,
        };
        for body in pending.parts.iter().map(|part| part.body).chain([whole]) {
            if let PartBody::Blob(blob) = body {
                self.verify_if_suspect(blob).await?;
            }
        }
        Ok(())
    }

    /// The same for one blob.
    pub(in crate::store) async fn verify_if_suspect(self, blob: BlobId) -> Result<(), Error> {
        if self.may_be_lost(blob).await?
            && let Err(error) = Box::pin(read_whole(self.store, blob, &Unthrottled)).await
            // Otherwise its owner has changed, and the commit has a conflict.
            && self.is_referenced(blob).await?
        {
            return Err(error);
        }
        Ok(())
    }

    async fn may_be_lost(self, blob: BlobId) -> Result<bool, Error> {
        let blob = self.store.local_volumes.container_of(blob).await?;
        let suspects = &self.store.inspection.suspect_blobs;
        let is_suspect = suspects.contains(blob) || suspects.is_queued(blob);
        // A shared database would get a statement for each part.
        if self.store.is_shared() && !is_suspect {
            return Ok(false);
        }
        let row = self.store.metadata.get::<records::RepairTask>(&keys::repair(blob)).await?;
        Ok(row.is_some_and(|row| is_suspect || usize::from(row.record.missing) >= self.store.replicas()))
    }

    /// Returns the objects and uploads that reference these blobs, or the first unreadable members of those that are packs.
    #[doc(hidden)]
    pub async fn owners_of(self, blobs: &[BlobId]) -> Result<Vec<DamagedPart>, Error> {
        let (mut owners, mut contents) = (Vec::new(), Vec::new());
        for blob in blobs {
            let limit = OWNERS_MAX.saturating_sub(contents.len()).max(1);
            contents.extend(Box::pin(self.unreadable_in(*blob, limit)).await?);
        }
        for blob in &contents {
            for (reference, _) in
                self.store.metadata.scan::<Empty>(keys::blobrefs(*blob), None, OWNERS_MAX).await?
            {
                let Some(ParsedKey::BlobRef(_, owner)) = reference.parse() else { continue };
                owners.extend(self.describe_owner(*blob, &owner).await?);
            }
        }
        let names = self.bucket_names(owners.iter().map(|(bucket, _)| *bucket).collect()).await?;
        let named = |(id, owner): (BucketId, DamagedPart)| {
            // Uploads outlive their bucket for a while.
            DamagedPart {
                bucket: names.get(&id.0).cloned().unwrap_or_else(|| "(deleted)".to_owned()),
                ..owner
            }
        };
        Ok(owners.into_iter().map(named).collect())
    }

    /// Describes the row that references a blob, without the name of its bucket.
    async fn describe_owner(
        self,
        blob: BlobId,
        owner: &RowKey,
    ) -> Result<Option<(BucketId, DamagedPart)>, Error> {
        let described = |key, version, upload| DamagedPart {
            part: blob.to_string(),
            bucket: String::new(),
            key,
            version,
            upload,
        };
        if let Some(TrashKey { bucket, key, id }) = TrashKey::of_entry(owner) {
            return Ok(Some((bucket, described(key, Some(format!("{id} in the trash")), None))));
        }
        let (bucket, key, id) = match owner.parse() {
            Some(ParsedKey::Current(bucket, key)) => (bucket, key, VersionId::NULL),
            Some(ParsedKey::Version(bucket, key, id)) => (bucket, key, id),
            Some(ParsedKey::Part(upload, _)) => {
                let found = self.find_upload(upload).await?;
                return Ok(
                    found.map(|(bucket, key)| (bucket, described(key, None, Some(upload.to_string()))))
                );
            }
            _ => return Ok(None),
        };
        // The key of a row lacks a part of the id of an imported version.
        let shown = self.version_of_owner(owner).await?.unwrap_or(id);
        Ok(Some((bucket, described(key, Some(shown.to_string()), None))))
    }

    /// Returns the id of the version that references blobs with this key, if the version exists.
    pub(super) async fn version_of_owner(self, owner: &RowKey) -> Result<Option<VersionId>, Error> {
        Ok(self.object_of_owner(owner).await?.map(|object| object.head.version))
    }

    /// Returns the version that references blobs with this key.
    pub(super) async fn object_of_owner(self, owner: &RowKey) -> Result<Option<records::Object>, Error> {
        let (bucket, key, id) = match owner.parse() {
            Some(ParsedKey::Current(bucket, key)) => (bucket, key, VersionId::NULL),
            Some(ParsedKey::Version(bucket, key, id)) => (bucket, key, id),
            _ if keys::trash::is_entry(owner) => {
                return Ok(self.store.metadata.get(owner).await?.map(|entry| entry.record));
            }
            _ => return Ok(None),
        };
        for row in [keys::current(bucket, &key), keys::version(bucket, &key, id)] {
            let found = self.store.metadata.get::<records::Object>(&row).await?;
            if let Some(object) = found.filter(|object| object.record.head.version.is_same(id)) {
                return Ok(Some(object.record));
            }
        }
        Ok(None)
    }

    async fn find_upload(self, wanted: UploadId) -> Result<Option<(BucketId, String)>, Error> {
        let mut after = None;
        loop {
            let rows =
                self.store.metadata.scan::<records::Upload>(keys::all_open_uploads(), after, BATCH).await?;
            let found = rows.iter().find(|(_, row)| row.record.id == wanted).and_then(|(key, _)| key.parse());
            if let Some(ParsedKey::OpenUpload(bucket, key, _)) = found {
                return Ok(Some((bucket, key)));
            }
            let Some((last, _)) = rows.into_iter().last() else { return Ok(None) };
            after = Some(last);
        }
    }

    /// Returns the names of some buckets by their ids.
    pub(crate) async fn bucket_names(self, mut wanted: Vec<BucketId>) -> Result<HashMap<u64, String>, Error> {
        let (mut names, mut after, mut has_more) = (HashMap::new(), None::<String>, true);
        while has_more && !wanted.is_empty() {
            let buckets;
            (buckets, has_more) = self.store.buckets().list(after.as_deref(), "", BATCH).await?;
            after = buckets.last().map(|bucket| bucket.name.clone());
            names.extend(
                buckets.into_iter().filter(|it| wanted.contains(&it.id)).map(|it| (it.id.0, it.name)),
            );
            wanted.retain(|id| !names.contains_key(&id.0));
        }
        Ok(names)
    }
}
