//! Finds the rows that use files in the archive, and releases the files when there are none.
//!
//! Archived files have no references. Only the versions and the trash entries of one key can share them, so those rows are their users. A
//! restore from the trash adds a user. It rewrites its entry, so that a concurrent deletion of the entry has a conflict.

use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::trash;
use crate::meta::records;
use crate::meta::records::ArchiveDeleteTask;
use crate::meta::records::Empty;
use crate::s3::versioning::Versioning;
use crate::store::ArchiveQueue;
use crate::store::Error;
use crate::store::Object;

impl ArchiveQueue<'_> {
    /// Leaves the archived files of a version to the job that deletes them, unless another row of its key uses them. `is_leaving` selects
    /// the rows that the transaction removes.
    pub(in crate::store) async fn release(
        self,
        transaction: &mut Transaction,
        (key, version): ((BucketId, &str), &records::Object),
        is_leaving: impl Fn(&RowKey) -> bool,
    ) -> Result<(), Error> {
        let Some(archived) = &version.body.archived else { return Ok(()) };
        let versions = self.consistent_versions(transaction, key).await?;
        match self.other_user((key, versions), archived.id, is_leaving).await? {
            // Otherwise two commits could each leave the files to the row that the other one deletes.
            Some(user) => transaction.expect(Expect::Revision(user.row, user.revision)),
            None => transaction.put(
                keys::archive_delete_task(archived.id),
                &ArchiveDeleteTask { at: self.store.clock.now() },
            ),
        }
        Ok(())
    }

    /// Returns all versions that a key had at one moment.
    ///
    /// A version that becomes the latest one during the reads is missed. So they count only if they have found a latest version, and it has
    /// not changed. Otherwise that becomes a condition of the commit. It is the last resort, since a write to the key then fails a whole batch.
    async fn consistent_versions(
        self,
        transaction: &mut Transaction,
        (bucket, key): (BucketId, &str),
    ) -> Result<Vec<Object>, Error> {
        const READS_MAX: usize = 20;
        let (objects, rows) =
            (self.store.objects(), [keys::current(bucket, key), keys::delete_marker(bucket, key)]);
        let mut versions = Vec::new();
        for _ in 0..READS_MAX {
            versions = objects.all_versions(bucket, key).await?;
            let Some(latest) = versions.iter().find(|version| rows.contains(&version.row)) else { break };
            if objects.read_row(latest.row.clone()).await?.is_some_and(|now| now.revision == latest.revision)
            {
                return Ok(versions);
            }
        }
        // Without versioning, a key has one row, which one read shows.
        if self.store.metadata.usage(bucket).await?.is_some_and(|usage| usage.versioning != Versioning::Never)
        {
            for row in rows {
                let revision =
                    versions.iter().find(|version| version.row == row).map(|version| version.revision);
                transaction.expect_unchanged(row, revision);
            }
        }
        Ok(versions)
    }

    /// Returns the id of archived files that have a blob, if that is a retrieved copy.
    pub(crate) async fn origin_of(self, blob: BlobId) -> Result<Option<BlobId>, Error> {
        let objects = self.store.objects();
        for (reference, _) in
            self.store.metadata.scan::<Empty>(keys::blobrefs(blob), None, super::BATCH).await?
        {
            let Some(ParsedKey::BlobRef(_, owner)) = reference.parse() else { continue };
            let versions = match (keys::bucket_of_object(&owner), keys::object_key(&owner)) {
                _ if trash::is_entry(&owner) => Vec::from_iter(objects.read_row(owner).await?),
                (Some(bucket), Some(key)) => objects.all_versions(bucket, &key).await?,
                _ => continue,
            };
            for Object { record, .. } in &versions {
                if let Some(archived) = &record.body.archived
                    && objects.referenced_blobs(record).await?.contains(&blob)
                {
                    return Ok(Some(archived.id));
                }
            }
        }
        Ok(None)
    }

    /// Returns a user of the files among the versions of a key, or else in its trash. The versions were read first, so one that moves to
    /// the trash meanwhile is found twice, and not missed.
    async fn other_user(
        self,
        ((bucket, key), versions): ((BucketId, &str), Vec<Object>),
        id: BlobId,
        is_leaving: impl Fn(&RowKey) -> bool,
    ) -> Result<Option<Object>, Error> {
        let is_user = |other: &Object| {
            other.record.body.archived.as_ref().is_some_and(|archived| archived.id == id)
                && !is_leaving(&other.row)
        };
        let mut user = versions.into_iter().find(is_user);
        let mut after = None;
        while user.is_none() {
            let entries =
                self.store.trash().scan(trash::entries_of(bucket, key), after, super::BATCH).await?;
            after = entries.get(super::BATCH - 1).map(|last| last.name.entry());
            user = entries.into_iter().map(|entry| entry.version).find(is_user);
            if after.is_none() {
                break;
            }
        }
        Ok(user)
    }
}
