//! GetBucketReplication, PutBucketReplication and DeleteBucketReplication
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketReplication.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketReplication.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketReplication.html>).

use std::collections::BTreeSet;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::Service;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::replication::NewRule;
use crate::s3::replication::Replication;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::records;
use crate::store::records::BucketReplication;
use crate::store::records::DuePass;
use crate::store::records::ReplicationScan;
use crate::store::records::ReplicationTarget;

use super::configured;

/// Returns the replication rules.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Replication, Error> {
    let replication = configured::<BucketReplication>(&call.bucket(bucket).await?.record)?;
    Ok(replication.ok_or_else(|| Error::new(ErrorCode::ReplicationConfigurationNotFoundError))?.0)
}

/// Replaces the replication rules. Their destinations are targets that an administrator has added to the bucket.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    replication: Replication,
) -> Result<(), Error> {
    call.service.set_replication(bucket, replication).await
}

/// Deletes the replication rules. Changes that wait are still copied.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.forget::<BucketReplication>()).await
}

impl Service {
    /// Returns the replication rules of a bucket, if it has any.
    ///
    /// # Errors
    /// `NoSuchBucket`.
    pub async fn replication(&self, bucket: &BucketName) -> Result<Option<Replication>, Error> {
        let configured = configured::<BucketReplication>(&self.bucket(bucket).await?.record)?;
        Ok(configured.map(|replication| replication.0))
    }

    /// Sets the replication rules of a bucket. Rules that copy existing objects begin a pass over the bucket, unless an earlier
    /// rule has done that.
    ///
    /// # Errors
    /// A rule names an unknown target, or the bucket has no versioning.
    pub async fn set_replication(
        &self,
        name: &BucketName,
        mut replication: Replication,
    ) -> Result<(), Error> {
        let (bucket, mut targets) =
            (self.bucket(name).await?, self.store.job_state().replication_targets().await?);
        targets.retain(|target| target.record.belongs_to(&bucket.record));
        let (mut passes, mut changed) = (Vec::<String>::new(), Vec::<String>::new());
        let before = self.replication(name).await?.unwrap_or_default();
        for rule in &mut replication.rules {
            let is_named = |target: &ReplicationTarget| {
                target.arn() == rule.destination
                    || Some(target.remote_bucket.as_str()) == rule.destination_bucket()
            };
            let target = targets.iter().find(|target| is_named(&target.record));
            let target = &target.ok_or_else(|| unknown_target(&rule.destination))?.record;
            rule.destination = target.arn();
            let was_copied = before.rules.contains(rule);
            if rule.is_enabled && rule.copies_existing && !was_copied && !passes.contains(&target.id) {
                passes.push(target.id.clone());
            }
            if rule.is_enabled && !was_copied && !changed.contains(&target.id) {
                changed.push(target.id.clone());
            }
        }
        // The pass waits for the rules. In the other order, a crash could leave older objects without copies.
        for id in passes {
            self.begin_replication_pass(&id).await?;
        }
        let replication = BucketReplication(replication);
        let change = |row: &mut records::Bucket| {
            check_versioning(row)?;
            row.configure(&replication);
            Ok::<_, Error>(())
        };
        self.store.buckets().change(&bucket, change).await?;
        for arn in losing_deletes(&before, &replication.0) {
            tracing::warn!(
                bucket = name.as_str(),
                arn,
                "the new replication rules no longer copy permanent deletions to this target. AWS SDKs drop DeleteReplication; \
                 `mc replicate update --replicate` sets it again"
            );
        }
        for id in changed {
            self.catch_up(&id).await?;
        }
        Ok(())
    }

    /// Lets the job look for changes that earlier rules of a target did not copy.
    #[doc(hidden)]
    pub async fn catch_up(&self, target: &str) -> Result<(), Error> {
        Ok(self
            .store
            .job_state()
            .change_replication_state(target, |state, _| state.demand(DuePass::Rules))
            .await?)
    }

    /// Adds a rule that copies to a target, unless there is one.
    ///
    /// # Errors
    /// The bucket does not exist, or has no versioning.
    pub async fn add_replication_rule(
        &self,
        name: &BucketName,
        target: &ReplicationTarget,
        rule: &NewRule<'_>,
    ) -> Result<(), Error> {
        if rule.copies_existing {
            self.begin_replication_pass(&target.id).await?;
        }
        let change = |row: &mut records::Bucket| {
            check_versioning(row)?;
            let mut rules = configured::<BucketReplication>(row)?.map(|rules| rules.0).unwrap_or_default();
            if !rules.has_destination(&target.arn()) {
                rules.add(&target.arn(), rule);
                row.configure(&BucketReplication(rules));
            }
            Ok::<_, Error>(())
        };
        Ok(self.store.buckets().change(&*self.bucket(name).await?, change).await?)
    }

    /// Returns the position of a bucket in its history, for a site that copies to it.
    #[doc(hidden)]
    pub async fn site_position(&self, bucket: &Bucket) -> Result<Option<String>, Error> {
        Ok(self.store.site_position(&bucket.record).await?.map(|position| position.to_string()))
    }

    async fn begin_replication_pass(&self, target: &str) -> Result<(), Error> {
        let scan = ReplicationScan { begun: self.clock.now(), ..ReplicationScan::default() };
        Ok(self.store.job_state().put_replication_scan(target, &scan).await?)
    }

    /// Deletes the replication rules of a bucket that name a target.
    ///
    /// # Errors
    /// The store failed.
    pub async fn forget_replication_rules(&self, name: &BucketName, arn: &str) -> Result<(), Error> {
        let change = |row: &mut records::Bucket| {
            let Some(BucketReplication(mut replication)) = configured::<BucketReplication>(row)? else {
                return Ok(());
            };
            replication.forget_destination(arn);
            match replication.rules.is_empty() {
                true => row.forget::<BucketReplication>(),
                false => row.configure(&BucketReplication(replication)),
            }
            Ok::<_, Error>(())
        };
        Ok(self.store.buckets().change(&*self.bucket(name).await?, change).await?)
    }
}

/// Returns the targets that keep a rule, but lose the setting for permanent deletions. It is not carried over, because a client
/// that does not know the setting could then never stop the deletions.
fn losing_deletes<'a>(before: &'a Replication, after: &Replication) -> BTreeSet<&'a str> {
    let deleting = before.rules.iter().filter(|rule| rule.copies_deletes);
    let still_deletes =
        |arn: &str| after.rules.iter().any(|rule| rule.copies_deletes && rule.destination == arn);
    deleting
        .map(|rule| rule.destination.as_str())
        .filter(|arn| after.has_destination(arn) && !still_deletes(arn))
        .collect()
}

fn check_versioning(row: &records::Bucket) -> Result<(), Error> {
    match row.versioning().map_err(crate::store::Error::from)? {
        Versioning::Enabled => Ok(()),
        Versioning::Never | Versioning::Suspended => Err(Error::with(
            ErrorCode::InvalidRequest,
            "Versioning must be 'Enabled' on the bucket to apply a replication configuration",
        )),
    }
}

fn unknown_target(arn: &str) -> Error {
    let message = format!(
        "Destination bucket must exist: {arn} is not a replication target of this bucket. An administrator \
         can add it with `holdall replication add`."
    );
    Error::with(ErrorCode::InvalidRequest, message)
}

#[cfg(test)]
#[path = "replication_tests.rs"]
mod tests;
