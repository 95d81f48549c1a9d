//! Writes access logs and inventories into buckets of users. Like AWS, the server writes them as a service
//! principal, which needs the permission of the target bucket: by its policy or its ACL
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/enable-server-access-logging.html>).

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;

use bytes::Bytes;

use super::report_grants::ReportGrants;
use crate::base::AccountId;
use crate::base::Identity;
use crate::base::MAIN_CANONICAL_ID;
use crate::meta::records;
use crate::meta::records::BlobOwner;
use crate::meta::records::BucketAcl;
use crate::meta::records::BucketOwnership;
use crate::meta::records::BucketPolicy;
use crate::policy;
use crate::policy::AccessRequest;
use crate::policy::ConditionContext;
use crate::policy::NoRequestValues;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::PrincipalPolicies;
use crate::policy::RequiredPermission;
use crate::policy::ResourcePolicies;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::acl::GranteeGroup;
use crate::s3::acl::Permission;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::ownership::ObjectOwnership;
use crate::store::BodyError;
use crate::store::Bucket;
use crate::store::ByteSource;
use crate::store::Cipher;
use crate::store::Error;
use crate::store::ExpectedDigests;
use crate::store::NewObject;
use crate::store::StageError;
use crate::store::StageOptions;
use crate::store::Store;
use crate::store::UpdateError;
use crate::store::identity_keys;
use crate::sys::clock::Clock;

/// Encrypts reports according to the default encryption of the target bucket.
pub trait ReportEncryption: Send + Sync {
    /// Returns the encryption section of the object row and the cipher for the content; `None` if the bucket
    /// has no default encryption.
    fn encrypt<'a>(&'a self, bucket: &'a Bucket) -> Encrypted<'a>;
}

/// Boxed future of [`ReportEncryption::encrypt`].
pub type Encrypted<'a> =
    Pin<Box<dyn Future<Output = Result<Option<(Box<records::Encryption>, Cipher)>, Error>> + 'a>>;

/// Writes reports as a service principal.
pub struct ReportWriter {
    pub store: Arc<Store>,
    pub clock: Arc<dyn Clock>,
    pub encrypt: Option<Arc<dyn ReportEncryption>>,
    /// Service principal, as bucket policies name it.
    pub service: &'static str,
    /// Group of the service, as ACLs name it.
    pub group: Option<GranteeGroup>,
    /// Region of the deployment, for policies.
    pub region: Option<String>,
}

/// A report to write.
pub struct ReportObject<'a> {
    /// The bucket that the report is about.
    pub source: &'a records::Bucket,
    /// Name of the target bucket.
    pub target: &'a str,
    /// Account that must own the target bucket. `None`: the owner of the source bucket must own it. This
    /// prevents writing into a bucket of the same name that belongs to another account.
    pub account: Option<AccountId>,
    /// Key of the report in the target bucket.
    pub key: &'a str,
    /// Grants in addition to those of the bucket owner. They only apply if ACLs are enabled in the target
    /// bucket.
    pub grants: &'a [Grant],
    /// `Content-Type` of the report.
    pub content_type: &'static str,
    /// Content of the report.
    pub body: Bytes,
}

/// Result of writing a report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReportOutcome {
    /// The report was written.
    Written,
    /// The report was written as a private object, because the target forbids its grants.
    WrittenWithoutGrants,
    /// The report cannot be written, for this reason.
    Refused(&'static str),
}

impl ReportWriter {
    /// Returns the sentence for the log and the status that a target has refused a report.
    pub fn describe_refusal(&self, source: &str, target: &str, reason: &str) -> String {
        format!(
            "{} has discarded a report about the bucket {source} for the target {target:?}: {reason}",
            self.service
        )
    }

    /// Writes a report.
    ///
    /// # Errors
    /// The store failed; a later attempt may succeed.
    pub async fn write_report(&self, report: ReportObject<'_>) -> Result<ReportOutcome, Error> {
        let (Ok(name), Ok(key)) = (BucketName::new(report.target), ObjectKey::new(report.key)) else {
            return Ok(ReportOutcome::Refused(
                "the name of the target is invalid, or its prefix is too long",
            ));
        };
        let Some(target) = self.store.buckets().get(&name).await? else {
            return Ok(ReportOutcome::Refused("the target does not exist"));
        };
        let Some(account) = self.account(&report.source.owner).await? else {
            return Ok(ReportOutcome::Refused("the account of the bucket was deleted"));
        };
        let accounts = (account, report.account.unwrap_or(account));
        let is_expected = match report.account {
            Some(account) => self.account(&target.record.owner).await? == Some(account),
            None => target.record.owner == report.source.owner,
        };
        if !is_expected {
            return Ok(ReportOutcome::Refused("the target belongs to another account"));
        }
        let grants = match !report.grants.is_empty() && acls_enabled(&target.record)? {
            true => Some(ReportGrants::load(&self.store, &target.record, report.grants).await?),
            false => None,
        };
        let outcome = self.authorize(&target, (&name, &key), report.source, accounts, grants.as_ref())?;
        if matches!(outcome, ReportOutcome::Refused(_)) {
            return Ok(outcome);
        }
        let acl = (grants.is_some() && outcome == ReportOutcome::Written).then(|| report.grants.to_vec());
        Ok(match self.put(&target, &key, report, acl).await? {
            ReportOutcome::Written => outcome,
            refused => refused,
        })
    }

    async fn put(
        &self,
        target: &Bucket,
        key: &ObjectKey,
        report: ReportObject<'_>,
        acl: Option<Vec<Grant>>,
    ) -> Result<ReportOutcome, Error> {
        let encrypted = match &self.encrypt {
            Some(encrypt) => encrypt.encrypt(target).await?,
            None => None,
        };
        let (encryption, cipher) = encrypted.unzip();
        let new = NewObject {
            headers: records::ContentHeaders {
                content_type: Some(report.content_type.to_owned()),
                ..records::ContentHeaders::default()
            },
            owner: target.record.owner.clone(),
            acl,
            encryption,
            ..NewObject::default()
        };
        let owner = BlobOwner {
            bucket: target.record.id,
            bucket_name: target.record.name.clone(),
            key: key.as_str().to_owned(),
            part: None,
            begun: self.clock.now(),
            owner: new.owner.clone(),
            headers: new.headers.clone(),
            user_metadata: Vec::new(),
            storage_class: String::new(),
            checksum: None,
            encryption: new.encryption.clone(),
        };
        let options = StageOptions { max_bytes: u64::MAX, algorithm: None, owner, cipher };
        let staged = match self.store.blobs().stage(&mut BytesSource::new(report.body), options).await {
            Ok(staged) => staged,
            Err(StageError::Store(error)) => return Err(error),
            // The body has no expected digests and no length limit, so other errors do not occur.
            Err(_) => return Ok(ReportOutcome::Refused("its content was refused")),
        };
        let put =
            self.store.objects().put_object(target, key, new, staged, |_| Ok::<_, Infallible>(())).await;
        match put {
            Ok(_) => Ok(ReportOutcome::Written),
            Err(UpdateError::NoSuchBucket | UpdateError::OverQuota | UpdateError::CannotReplicate(_)) => {
                Ok(ReportOutcome::Refused("the target is full, was deleted, or cannot replicate it"))
            }
            Err(UpdateError::Store(error)) => Err(error),
            Err(UpdateError::Refused(never)) => match never {},
        }
    }

    /// Returns the outcome that the target bucket permits, if the service writes this object on behalf of the source bucket.
    fn authorize(
        &self,
        target: &Bucket,
        (bucket, key): (&BucketName, &ObjectKey),
        source: &records::Bucket,
        (source_account, target_account): (AccountId, AccountId),
        grants: Option<&ReportGrants>,
    ) -> Result<ReportOutcome, Error> {
        const DENIED: ReportOutcome =
            ReportOutcome::Refused("the target does not allow this service to write");
        let row = &target.record;
        let policy = match row.configuration::<BucketPolicy>()? {
            Some(policy) => match PolicyDocument::parse(&policy.0, PolicyType::Bucket(bucket)) {
                Ok(policy) => Some(policy),
                // A policy that cannot be parsed may deny the access.
                Err(_) => return Ok(DENIED),
            },
            None => None,
        };
        let acl = row.configuration::<BucketAcl>()?.map(|acl| acl.0).unwrap_or_default();
        let grants_write = |grant: &Grant| {
            let is_service = self.group.is_some_and(|group| grant.grantee == Grantee::Group(group));
            is_service && grant.permission.includes(Permission::Write)
        };
        let mut values = vec![
            ("aws:PrincipalServiceName", self.service.to_owned()),
            ("aws:SourceArn", format!("arn:aws:s3:::{}", source.name)),
            ("aws:SourceAccount", source_account.to_string()),
            ("aws:ResourceAccount", target_account.to_string()),
            ("s3:ResourceAccount", target_account.to_string()),
            // The target bucket's owner owns the report. Policies check this with the condition key
            // `s3:x-amz-acl`.
            ("s3:x-amz-acl", "bucket-owner-full-control".to_owned()),
        ];
        values.extend(self.region.clone().map(|region| ("aws:RequestedRegion", region)));
        let conditions = ConditionContext {
            now: self.clock.now(),
            source_ip: None,
            is_secure: true,
            signed: None,
            request: &NoRequestValues,
            existing_tags: &[],
            request_tags: &[],
            resource_tags: &[],
            others: &values,
        };
        let resource_policies = ResourcePolicies {
            owner: &row.owner,
            policy: policy.as_ref(),
            restrict_public: false,
            acl: acls_enabled(row)? && acl.iter().any(grants_write),
        };
        let request = AccessRequest {
            identity: &Identity::Anonymous,
            permissions: &PrincipalPolicies::default(),
            permission: RequiredPermission::new("s3:PutObject", Some(bucket), Some(key)),
            resource_policies: Some(resource_policies),
            conditions: &conditions,
        };
        let outcome = match grants.is_some_and(|grants| grants.are_forbidden(&request)) {
            true => ReportOutcome::WrittenWithoutGrants,
            false => ReportOutcome::Written,
        };
        Ok(if policy::authorize(&[request]).is_ok() { outcome } else { DENIED })
    }

    /// Returns the account with this canonical id, or `None` if it was deleted.
    pub async fn account(&self, canonical_id: &str) -> Result<Option<AccountId>, Error> {
        if canonical_id == MAIN_CANONICAL_ID {
            return Ok(Some(AccountId::MAIN));
        }
        let row = self
            .store
            .identities()
            .get::<records::AccountName>(&identity_keys::account_name(canonical_id))
            .await?;
        Ok(row.map(|row| row.record.account))
    }
}

/// Returns whether ACLs are enabled in a bucket.
fn acls_enabled(row: &records::Bucket) -> Result<bool, Error> {
    let ownership = row.configuration::<BucketOwnership>()?;
    Ok(ownership.is_some_and(|set| set.0 != Some(ObjectOwnership::BucketOwnerEnforced)))
}

/// A request body that is already in memory.
struct BytesSource {
    unread: Option<Bytes>,
    length: u64,
}

impl BytesSource {
    const fn new(body: Bytes) -> Self {
        Self { length: body.len() as u64, unread: Some(body) }
    }
}

impl ByteSource for BytesSource {
    fn poll_chunk(&mut self, _: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        Poll::Ready(self.unread.take().map(Ok))
    }

    fn length(&self) -> Option<u64> {
        Some(self.length)
    }

    fn expected_digests(&self) -> ExpectedDigests {
        ExpectedDigests::default()
    }
}
