//! Makes the rows of buckets agree with their counters, after databases were restored to different times.

use super::Error;
use super::databases::SharedEngineCalls;
use crate::base::BucketId;
use crate::base::MAIN_CANONICAL_ID;
use crate::meta::Databases;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::BucketVersioning;
use crate::meta::records::Empty;
use crate::meta::records::RestoreTask;
use crate::meta::records::Usage;
use crate::s3::versioning::Versioning;

impl SharedEngineCalls<'_> {
    /// Gives each bucket its counters, and all objects a bucket. Returns one sentence for each change.
    pub(super) async fn reconcile_buckets(self, databases: &Databases) -> Result<Vec<String>, Error> {
        let (mut unclaimed, mut changes, mut region) = (databases.all_usage().await?, Vec::new(), None);
        let reconcile = async |buckets: &[records::Bucket]| {
            for bucket in buckets {
                region.get_or_insert_with(|| bucket.region.clone());
                unclaimed.remove(&keys::trash::counters(bucket.id).0);
                changes.extend(self.reconcile_counters(bucket, unclaimed.remove(&bucket.id.0)).await?);
            }
            Ok(())
        };
        self.visit_buckets(reconcile).await?;
        // Objects without any bucket are a broken restore, which the check of the rows reports.
        let Some(region) = region else { return Ok(changes) };
        // A restore writes the row of its bucket last.
        let restores = self
            .store
            .metadata
            .scan::<RestoreTask>(keys::recovery::restore(""), None, usize::MAX >> 1)
            .await?;
        for (_, task) in restores.into_iter().filter(|(_, task)| task.record.ended.is_none()) {
            unclaimed.remove(&task.record.bucket_id.0);
        }
        for (id, usage) in unclaimed {
            changes.extend(self.recover_bucket(BucketId(id), &usage, &region).await?);
        }
        Ok(changes)
    }

    async fn has_versions(self, bucket: BucketId) -> Result<bool, Error> {
        let has = async |prefix| {
            self.store.metadata.scan::<Empty>(prefix, None, 1).await.map(|rows| !rows.is_empty())
        };
        Ok(has(keys::objects(bucket)).await? || has(keys::versions_from(bucket, "")).await?)
    }

    async fn reconcile_counters(
        self,
        bucket: &records::Bucket,
        usage: Option<Usage>,
    ) -> Result<Option<String>, Error> {
        let (versioning, mut transaction) = (bucket.versioning()?, Transaction::new());
        let change = match usage {
            Some(usage) if usage.versioning == versioning => return Ok(None),
            Some(_) => "had another versioning state in its database; that of the first database applies",
            // Objects without counters are a broken restore, too.
            None if self.has_versions(bucket.id).await? => return Ok(None),
            None => "is unknown to its database; it is empty now, and has no quota",
        };
        transaction.set_versioning(bucket.id, versioning);
        self.store.try_commit(transaction).await?;
        Ok(Some(format!("the bucket {} {change}", bucket.name)))
    }

    /// Creates a private bucket of the main account for objects that have none.
    async fn recover_bucket(
        self,
        id: BucketId,
        usage: &Usage,
        region: &str,
    ) -> Result<Option<String>, Error> {
        if !self.has_versions(id).await? {
            // With counters, a deleted bucket in the trash would count as restored.
            let mut transaction = Transaction::new();
            transaction.expect(Expect::NoObjects(id));
            transaction.drop_usage(id);
            return self.store.try_commit(transaction).await.map(|_| None);
        }
        let name = format!("recovered-{:016x}", id.0);
        let mut bucket = records::Bucket {
            id,
            name: name.clone(),
            owner: MAIN_CANONICAL_ID.to_owned(),
            created: self.store.clock.now(),
            region: region.to_owned(),
            documents: records::Documents::default(),
        };
        if usage.versioning != Versioning::Never {
            bucket.configure(&BucketVersioning(usage.versioning));
        }
        self.store
            .buckets()
            .create(bucket, None)
            .await?
            .map_err(|_| Error::unavailable(format!("the name {name} is taken")))?;
        Ok(Some(format!(
            "the objects of a bucket that the first database does not know are in the new bucket {name}"
        )))
    }
}
