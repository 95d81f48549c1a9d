//! Applies the buckets of a setup file, and their settings. Each setting passes the checks of its operation of S3.

use std::sync::Arc;
use std::time::Duration;

use super::SetupRun;
use crate::base::Caller;
use crate::base::Identity;
use crate::config::TRASH_SECONDS_MAX;
use crate::config::parse_duration;
use crate::config::setup_file::BucketEntry;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::OperationRequest;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::account;
use crate::ops::bucket;
use crate::ops::bucket::acl::NewAcl;
use crate::s3::acl::RequestedAcl;
use crate::s3::configuration;
use crate::s3::configuration::Kind;
use crate::s3::cors;
use crate::s3::document;
use crate::s3::encryption::BucketEncryption;
use crate::s3::encryption::InvalidEncryption;
use crate::s3::error_code::ErrorCode;
use crate::s3::logging;
use crate::s3::name::BucketName;
use crate::s3::notification;
use crate::s3::object_lock::ObjectLock;
use crate::s3::operation::Operation;
use crate::s3::tagging;
use crate::s3::website;
use crate::store::identity_keys;
use crate::store::records;
use crate::store::records::AccountPublicAccess;
use crate::store::records::BucketLifecycle;
use crate::store::records::BucketTrash;
use crate::store::records::Quota;

/// The settings in the order in which they are applied, each after those that it needs. Configurations with an id follow them,
/// as `inventory/ID`.
pub(crate) const BUCKET_SETTINGS: [(&str, Operation); 15] = [
    ("ownershipControls", Operation::PutBucketOwnershipControls),
    ("publicAccessBlock", Operation::PutPublicAccessBlock),
    ("versioning", Operation::PutBucketVersioning),
    ("object-lock", Operation::PutObjectLockConfiguration),
    ("encryption", Operation::PutBucketEncryption),
    ("acl", Operation::PutBucketAcl),
    ("tagging", Operation::PutBucketTagging),
    ("cors", Operation::PutBucketCors),
    ("website", Operation::PutBucketWebsite),
    ("lifecycle", Operation::PutBucketLifecycleConfiguration),
    ("requestPayment", Operation::PutBucketRequestPayment),
    ("accelerate", Operation::PutBucketAccelerateConfiguration),
    ("notification", Operation::PutBucketNotificationConfiguration),
    ("logging", Operation::PutBucketLogging),
    ("policy", Operation::PutBucketPolicy),
];

/// Reads the time for which a trash keeps entries: a duration, `off` for zero, or `default` for none.
pub fn parse_keep(text: &str) -> Result<Option<Duration>, Error> {
    let invalid = || {
        Error::with(
            ErrorCode::InvalidArgument,
            format!("{text:?} is neither off, default, nor a time from 1s to 3650d, such as 7d"),
        )
    };
    match text {
        "default" => Ok(None),
        "off" => Ok(Some(Duration::ZERO)),
        _ => parse_duration(text)
            .filter(|keep| (1..=TRASH_SECONDS_MAX).contains(&keep.as_secs()))
            .map(Some)
            .ok_or_else(invalid),
    }
}

/// Returns the text that [`parse_keep`] reads.
pub fn show_keep(keep: Option<Duration>) -> String {
    match keep {
        None => "default".to_owned(),
        Some(Duration::ZERO) => "off".to_owned(),
        Some(keep) => crate::config::show_duration(keep),
    }
}

impl Service {
    /// Runs an operation as the root user of an account. The policies of the operator's access key still apply.
    pub(crate) async fn as_owner<T>(
        &self,
        (operator, account): (&RequestContext<'_>, &records::Account),
        (operation, bucket): (Operation, Option<&BucketName>),
        run: impl AsyncFnOnce(&OperationContext<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let identity = Identity::Authenticated(Arc::new(Caller::root(
            account.id,
            account.canonical_id.as_str().into(),
            "",
        )));
        let context = RequestContext { identity: &identity, ..*operator };
        let request = OperationRequest { operation, bucket, key: None, source: None };
        run(&self.call(&context, request, self.request_buckets(bucket).await?).await?).await
    }
}

impl SetupRun<'_> {
    /// Creates a bucket, and sets its quota, its compression and its trash.
    pub(super) async fn bucket(&mut self, wanted: &BucketEntry) -> Result<(), Error> {
        let (service, account, name) =
            (self.service, self.find_account(&wanted.account).await?, bucket_name(wanted)?);
        match service.store.buckets().get(&name).await? {
            Some(current) if current.record.owner == account.canonical_id => {}
            Some(_) => {
                return Err(Error::new(ErrorCode::BucketAlreadyExists).element("BucketName", &wanted.name));
            }
            None => {
                let input = bucket::create::Input {
                    bucket: name.clone(),
                    location: None,
                    tags: Vec::new(),
                    ownership: None,
                    acl: None,
                    object_lock: false,
                };
                let create = async |call: &OperationContext<'_>| bucket::create::run(call, input).await;
                service
                    .as_owner((self.operator, &account), (Operation::CreateBucket, Some(&name)), create)
                    .await?;
                self.add_change("bucket", &wanted.name, "created");
            }
        }
        let current = service.bucket_by_name(&wanted.name).await?;
        let old = service.store.buckets().usage(current.record.id).await?.quota;
        let quota =
            Quota { objects: wanted.quota_objects.or(old.objects), bytes: wanted.quota_bytes.or(old.bytes) };
        if quota != old {
            service.set_quota(&wanted.name, quota).await?;
            self.add_change("bucket", &wanted.name, "quota set");
        }
        if wanted.compression.is_some()
            && wanted.compression != service.bucket_compression(&wanted.name).await?
        {
            service.set_bucket_compression(&wanted.name, wanted.compression).await?;
            self.add_change("bucket", &wanted.name, "compression set");
        }
        let old = bucket::configured::<BucketTrash>(&current.record)?.unwrap_or_default();
        let trash = BucketTrash {
            keep: wanted.trash.as_deref().map_or(Ok(old.keep), parse_keep)?,
            bytes_max: wanted.trash_bytes.or(old.bytes_max),
            owner_may_empty: wanted.owner_may_empty_trash.unwrap_or(old.owner_may_empty),
            since: old.since,
        };
        if trash != old {
            service
                .store
                .trash()
                .configure(&current, trash)
                .await
                .map_err(crate::store::UpdateError::into_store_error)?;
            self.add_change("bucket", &wanted.name, "trash set");
        }
        Ok(())
    }

    /// Applies the documents of a bucket. If one is refused, the others are still applied.
    pub(super) async fn bucket_settings(&mut self, wanted: &BucketEntry) -> Result<(), Error> {
        let mut settings: Vec<_> = wanted.settings.iter().collect();
        settings.sort_by_key(|(name, _)| {
            BUCKET_SETTINGS.iter().position(|(known, _)| known == name).unwrap_or(usize::MAX)
        });
        let (mut code, mut refusals) = (None, Vec::new());
        for (setting, text) in settings {
            let (account, name) = (self.find_account(&wanted.account).await?, bucket_name(wanted)?);
            let known = BUCKET_SETTINGS.iter().find(|(known, _)| known == setting);
            let operation =
                known.map_or(Operation::PutBucketInventoryConfiguration, |(_, operation)| *operation);
            let before = self.service.bucket_by_name(&wanted.name).await?;
            let put =
                async |call: &OperationContext<'_>| put_setting(call, &name, setting, text.as_bytes()).await;
            let put = self.service.as_owner((self.operator, &account), (operation, Some(&name)), put).await;
            if let Err(error) = put {
                code = code.or(Some(error.code));
                refusals.push(format!("The setting {setting} of the bucket {name}: {}", error.message));
            }
            if self.service.bucket_by_name(&wanted.name).await?.record != before.record {
                self.add_change("bucket", &wanted.name, &format!("{setting} set"));
            }
        }
        code.map_or(Ok(()), |code| Err(Error::with(code, refusals.join("; "))))
    }

    /// Sets the block of public access of an account, if the file has one.
    pub(super) async fn account_public_access(
        &mut self,
        owner: &records::Account,
        text: Option<&str>,
    ) -> Result<(), Error> {
        let Some(block) = text.map(|text| document::public_access_block(text.as_bytes())).transpose()? else {
            return Ok(());
        };
        let current = self
            .service
            .store
            .identities()
            .get::<AccountPublicAccess>(&identity_keys::public_access(&owner.canonical_id))
            .await?;
        if current.is_none_or(|current| current.record.0 != block) {
            let put = async |call: &OperationContext<'_>| {
                account::set_public_access(call, Some(owner.id), Some(block)).await
            };
            self.service
                .as_owner((self.operator, owner), (Operation::PutAccountPublicAccessBlock, None), put)
                .await?;
            self.add_change("account", &owner.name, "public access block set");
        }
        Ok(())
    }
}

fn bucket_name(wanted: &BucketEntry) -> Result<BucketName, Error> {
    BucketName::new(&wanted.name)
        .map_err(|_| Error::new(ErrorCode::InvalidBucketName).element("BucketName", &wanted.name))
}

async fn put_setting(
    call: &OperationContext<'_>,
    name: &BucketName,
    setting: &str,
    text: &[u8],
) -> Result<(), Error> {
    match (setting, text.is_empty()) {
        ("ownershipControls", true) => bucket::ownership::delete(call, name).await,
        ("publicAccessBlock", true) => bucket::public_access::delete(call, name).await,
        ("encryption", true) => bucket::encryption::delete(call, name).await,
        ("tagging", true) => bucket::tagging::delete(call, name).await,
        ("cors", true) => bucket::cors::delete(call, name).await,
        ("website", true) => bucket::website::delete(call, name).await,
        ("lifecycle", true) => bucket::lifecycle::delete(call, name).await,
        ("policy", true) => bucket::policy::delete(call, name).await,
        ("ownershipControls", _) => {
            bucket::ownership::put(call, name, document::ownership_controls(text)?).await
        }
        ("publicAccessBlock", _) => {
            bucket::public_access::put(call, name, document::public_access_block(text)?).await
        }
        ("versioning", _) => {
            let versioning = document::versioning_configuration(text)?.0;
            let versioning =
                versioning.ok_or_else(|| Error::new(ErrorCode::IllegalVersioningConfigurationException))?;
            bucket::versioning::put(call, name, versioning, None).await
        }
        ("object-lock", _) => bucket::object_lock::put(call, name, ObjectLock::read(text)?).await,
        ("encryption", _) => {
            let invalid =
                |error: InvalidEncryption| Error::with(ErrorCode::InvalidArgument, error.to_string());
            bucket::encryption::put(call, name, BucketEncryption::read(text).map_err(invalid)?).await
        }
        ("acl", _) => {
            let policy = document::access_control_policy(text)?;
            bucket::acl::put(
                call,
                name,
                &NewAcl { owner: policy.owner, acl: RequestedAcl::Grants(policy.grants) },
            )
            .await
        }
        ("tagging", _) => {
            bucket::tagging::put(
                call,
                name,
                tagging::checked(document::tagging(text)?, tagging::BUCKET_TAGS_MAX)?,
            )
            .await
        }
        ("cors", _) => bucket::cors::put(call, name, cors::read(text)?).await,
        ("website", _) => bucket::website::put(call, name, website::read(text)?).await,
        ("lifecycle", _) => {
            let old = bucket::configured::<BucketLifecycle>(
                &call.service.bucket_by_name(name.as_str()).await?.record,
            )?;
            bucket::lifecycle::put(call, name, text, old.map(|old| old.0.minimum).unwrap_or_default()).await
        }
        ("requestPayment", _) => {
            bucket::request_payment::put(call, name, configuration::request_payment(text)?).await
        }
        ("accelerate", _) => bucket::accelerate::put(call, name, configuration::acceleration(text)?).await,
        ("notification", _) => bucket::notification::put(call, name, notification::read(text)?).await,
        ("logging", _) => bucket::logging::put(call, name, logging::read(text)?).await,
        ("policy", _) => bucket::policy::put(call, name, text).await,
        _ => {
            let of_kind =
                |kind: Kind| Some((kind, setting.strip_prefix(kind.sub_resource())?.strip_prefix('/')?));
            let unknown = || Error::with(ErrorCode::InvalidArgument, "a setup file has no such setting");
            let (kind, id) = Kind::ALL.into_iter().find_map(of_kind).ok_or_else(unknown)?;
            bucket::configuration::put(call, name, kind, id, &kind.read(text)?).await
        }
    }
}
