//! Buckets of home folders: [`home`].

use super::Error;
use super::RequestContext;
use super::Service;
use super::bucket::configured;
use super::bucket::create;
use crate::base::Caller;
use crate::base::MAIN_CANONICAL_ID;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::home;
use crate::iam::login_profile;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::lifecycle::Filter;
use crate::s3::lifecycle::FilterForm;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::LifecycleRule;
use crate::s3::lifecycle::MinimumSize;
use crate::s3::name::BucketName;
use crate::store::records;
use crate::store::records::BucketLifecycle;
use crate::store::records::HomeFolder;
use crate::store::records::Quota;

/// Objects of a home folder, unless its quota on bytes implies fewer.
const OBJECTS_MAX: u64 = 1_000_000;

/// Days after which an upload into a home folder is aborted.
const ABORT_DAYS: u32 = 7;

/// Returns the quota of a home folder with this limit on bytes.
fn home_quota(bytes: Option<u64>) -> Quota {
    let implied = Quota { objects: None, bytes }.objects_max();
    Quota { objects: Some(implied.unwrap_or(OBJECTS_MAX).min(OBJECTS_MAX)), bytes }
}

impl Service {
    /// Returns the home folder of a caller, if there is one. Creates its bucket and sets the quota, unless this was done before.
    pub async fn home_folder(&self, caller: &Caller) -> Result<Option<String>, Error> {
        let Some(home) = home::of(self.iam(), caller).await? else { return Ok(None) };
        if !home.is_created {
            self.create_home(caller, &home).await?;
        }
        Ok(Some(home.bucket))
    }

    /// Gives a user a home folder, or changes its quota. Only callers who may set quotas can change one. Returns the bucket.
    #[doc(hidden)]
    pub async fn set_home(
        &self,
        context: &RequestContext<'_>,
        user: &Name,
        quota: Option<u64>,
    ) -> Result<Option<String>, Error> {
        let call = IamContext::new(self.iam(), context, "iam:PutUserPolicy")?;
        if let Some(home) = login_profile::overview(&call, user).await?.home {
            let name = bucket_name(&home)?;
            let current = match self.store.buckets().get(&name).await? {
                Some(bucket) => self.store.buckets().usage(bucket.record.id).await?.quota.bytes,
                None => home.quota,
            };
            if current != quota {
                let permission = RequiredPermission::new("holdall:SetQuota", Some(&name), None);
                self.authorize_administration(context, &permission, MAIN_CANONICAL_ID)?;
            }
        }
        self.home_folder(&home::set(&call, user, quota).await?).await
    }

    async fn create_home(&self, caller: &Caller, home: &HomeFolder) -> Result<(), Error> {
        let configure = |row: &mut records::Bucket| {
            self.configure_net_disk(row, (None, home.quota))?;
            add_abort_rule(row)
        };
        let quota = Some(home_quota(home.quota));
        if !create::for_account(self, &bucket_name(home)?, caller, quota, configure).await? {
            self.limit_home(&home.bucket, |_| home.quota).await?;
        }
        home::confirm(self.iam(), caller, home).await
    }

    /// Gives the bucket of a home folder its quota, its trash, and a rule that aborts old uploads. `bytes` gets the present limit on
    /// bytes and returns the new one. A limit on objects that an operator has chosen stays.
    pub(super) async fn limit_home(
        &self,
        name: &str,
        bytes: impl FnOnce(Option<u64>) -> Option<u64>,
    ) -> Result<(), Error> {
        let bucket = self.bucket_by_name(name).await?;
        let old = self.store.buckets().usage(bucket.record.id).await?.quota;
        let new = home_quota(bytes(old.bytes));
        let chosen = old.objects.filter(|_| old != home_quota(old.bytes));
        self.set_quota(name, Quota { objects: chosen.or(new.objects), ..new }).await?;
        self.make_net_disk(&bucket, (old.bytes, new.bytes)).await?;
        Ok(self.store.buckets().change(&bucket, add_abort_rule).await?)
    }
}

fn bucket_name(home: &HomeFolder) -> Result<BucketName, Error> {
    BucketName::new(&home.bucket).map_err(|_| Error::new(ErrorCode::InvalidBucketName))
}

/// Adds the rule that aborts old uploads, unless an administrator has written one.
fn add_abort_rule(row: &mut records::Bucket) -> Result<(), Error> {
    let none = || LifecycleConfiguration { rules: Vec::new(), minimum: MinimumSize::default() };
    let mut lifecycle = configured::<BucketLifecycle>(row)?.map_or_else(none, |lifecycle| lifecycle.0);
    if lifecycle.rules.iter().all(|rule| rule.abort_days.is_none()) {
        lifecycle.rules.push(LifecycleRule {
            id: "holdall-abort-old-uploads".to_owned(),
            is_enabled: true,
            filter: Filter { form: FilterForm::Single, prefix: Some(String::new()), ..Filter::default() },
            expiration: None,
            noncurrent: None,
            abort_days: Some(ABORT_DAYS),
            transitions: Vec::new(),
            noncurrent_transitions: Vec::new(),
        });
        row.configure(&BucketLifecycle(lifecycle));
    }
    Ok(())
}
