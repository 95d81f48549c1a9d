//! Brings data of earlier formats to the present one, at the first start. Each step can be repeated, and the last one marks
//! the upgrade as complete.

use futures_util::TryFutureExt as _;

use super::Error;
use super::Service;
use super::bucket::configured;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::recovery::Recovery as _;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::records;
use crate::store::records::BucketPolicy;
use crate::store::records::PrincipalIds;

/// Buckets that are read at once.
const BATCH: usize = 1000;

impl Service {
    /// Adds the rows that earlier formats lack.
    #[doc(hidden)]
    pub async fn upgrade(&self) -> Result<(), Error> {
        let earlier = self.upgrade_to_format_4().and_then(|()| self.upgrade_files()).await;
        let sites = self.store.sites();
        if !sites.needs_format_14().await? {
            return earlier;
        }
        // The name of a share that ends before this step could go to another owner, so no failure of another step may delay it.
        earlier.and(self.record_place_names().await)?;
        self.iam.index_claims().await?;
        sites.upgrade_to_format_14().await?;
        Ok(sites.finish_format_14().await?)
    }

    /// Binds stored policies to unique ids, charges open uploads to their quotas, and gives home folders their limits.
    async fn upgrade_to_format_4(&self) -> Result<(), Error> {
        if self.iam.is_upgraded().await? {
            return Ok(());
        }
        let mut after: Option<String> = None;
        loop {
            let (buckets, has_more) = self.store.buckets().list(after.as_deref(), "", BATCH).await?;
            for bucket in &buckets {
                skip_deleted(self.upgrade_bucket(bucket).await)?;
            }
            after = buckets.into_iter().next_back().map(|bucket| bucket.name);
            if !has_more {
                break;
            }
        }
        self.iam.upgrade_accounts().await?;
        for home in self.iam.home_buckets().await? {
            skip_deleted(self.limit_home(&home, |bytes| bytes).await)?;
        }
        self.iam.finish_upgrade().await
    }

    async fn upgrade_bucket(&self, row: &records::Bucket) -> Result<(), Error> {
        if self.store.buckets().usage(row.id).await?.quota.bytes.is_some() {
            self.store.charges().charge_open_uploads(row.id).await?;
        }
        let (Some(text), Ok(name)) = (configured::<BucketPolicy>(row)?, BucketName::new(&row.name)) else {
            return Ok(());
        };
        // A policy that cannot be parsed denies everything.
        let Ok(policy) = PolicyDocument::parse(&text.0, PolicyType::Bucket(&name)) else { return Ok(()) };
        let ids = self.iam.bucket_principal_ids(&policy, &row.owner).await?;
        if ids.0.is_empty() {
            return Ok(());
        }
        let bind = |row: &mut records::Bucket| {
            if configured::<PrincipalIds>(row)?.is_none() {
                row.configure(&ids);
            }
            Ok::<_, Error>(())
        };
        Ok(self.store.buckets().change(&*self.bucket_by_name(&row.name).await?, bind).await?)
    }
}

/// Treats a bucket that does not exist as upgraded.
fn skip_deleted(result: Result<(), Error>) -> Result<(), Error> {
    result.or_else(|error| if error.code == ErrorCode::NoSuchBucket { Ok(()) } else { Err(error) })
}
