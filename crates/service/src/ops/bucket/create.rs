//! CreateBucket (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html>).

use std::sync::Arc;

use crate::base::AccountId;
use crate::base::Caller;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::Service;
use crate::ops::authorization::RequestedChange;
use crate::ops::authorization::required_permissions;
use crate::policy::RequiredPermission;
use crate::s3::acl::Grant;
use crate::s3::acl::RequestedAcl;
use crate::s3::error_code::ErrorCode;
use crate::s3::is_minio_client;
use crate::s3::name::BucketName;
use crate::s3::object_lock::ObjectLock;
use crate::s3::operation::Operation;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::tagging::Tags;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::identity_keys;
use crate::store::records;
use crate::store::records::BucketAcl;
use crate::store::records::BucketIsLocal;
use crate::store::records::BucketObjectLock;
use crate::store::records::BucketOwnership;
use crate::store::records::BucketPublicAccess;
use crate::store::records::BucketTags;
use crate::store::records::BucketVersioning;

use super::acl::set_acl;
use super::configured;
use super::tagging::tags_of;

/// Input of CreateBucket.
#[derive(Debug, Clone)]
pub struct Input {
    /// Name of the new bucket.
    pub bucket: BucketName,
    /// `LocationConstraint`, if the request contains one.
    pub location: Option<String>,
    /// Tags of the new bucket.
    pub tags: Tags,
    /// `x-amz-object-ownership`.
    pub ownership: Option<ObjectOwnership>,
    /// `x-amz-acl` or `x-amz-grant-…`.
    pub acl: Option<RequestedAcl>,
    /// `x-amz-bucket-object-lock-enabled`.
    pub object_lock: bool,
}

/// Output of CreateBucket.
#[derive(Debug, Clone)]
pub struct Output {
    /// Path of the bucket, for the `Location` header.
    pub location: String,
}

/// Maximum length of a location constraint, in bytes. All names of regions are shorter.
const LOCATION_BYTES_MAX: usize = 64;

/// Creates a bucket that the caller owns.
pub async fn run(call: &OperationContext<'_>, input: Input) -> Result<Output, Error> {
    authorize(call, &input).await?;
    let region = region(call, input.location)?;
    let acl = new_bucket_acl(call, input.acl.as_ref(), input.ownership).await?;
    let mut record = new_record(call.service, &input.bucket, call.owner(), region, input.ownership);
    set_acl(&mut record, acl.as_ref());
    if !input.tags.is_empty() {
        record.configure(&BucketTags(input.tags.clone()));
    }
    if call.service.is_new_bucket_local(call.context, &input.bucket) {
        record.configure(&BucketIsLocal);
    }
    if input.object_lock {
        record.configure(&BucketVersioning(Versioning::Enabled));
        record.configure(&BucketObjectLock(ObjectLock::default()));
    }
    let account = call.authorized.caller().map(|caller| caller.account).filter(|id| *id != AccountId::MAIN);
    match call.store().buckets().create(record, account.map(identity_keys::account).as_ref()).await? {
        Ok(()) => Ok(Output { location: format!("/{}", input.bucket) }),
        Err(existing) => {
            let is_own = existing.record.owner == call.authorized.canonical_id();
            // In `us-east-1`, AWS returns success if the caller already owns the bucket, and resets its ACL. The tags
            // stay, so the request must not ask for others.
            let has_tags = input.tags.is_empty() || tags_of(&existing.record)? == input.tags;
            // Nor does the bucket get object lock.
            let has_lock = !input.object_lock || configured::<BucketObjectLock>(&existing.record)?.is_some();
            let is_same = is_own && has_tags && has_lock;
            if is_same && !expects_conflict(call) && existing.record.region == "us-east-1" {
                reset_acl(call, &input.bucket, existing, input.acl.as_ref()).await?;
                return Ok(Output { location: format!("/{}", input.bucket) });
            }
            let code = match is_own {
                true => ErrorCode::BucketAlreadyOwnedByYou,
                false => ErrorCode::BucketAlreadyExists,
            };
            Err(Error::new(code).element("BucketName", input.bucket.as_str()))
        }
    }
}

/// Returns whether the client expects an error for a bucket that it already owns. Programs for MinIO take success for a new, empty bucket.
fn expects_conflict(call: &OperationContext<'_>) -> bool {
    let header = |name| call.context.request.header(name);
    header("user-agent").is_some_and(|agent| is_minio_client(&agent))
        && header("x-minio-force-create").is_none_or(|value| value != "true")
}

/// Creates a bucket for the account of `owner`, with a quota and with the settings that `configure` adds. Returns `false` and changes nothing
/// if the account has the bucket already.
pub(in crate::ops) async fn for_account(
    service: &Service,
    name: &BucketName,
    owner: &Caller,
    quota: Option<records::Quota>,
    configure: impl FnOnce(&mut records::Bucket) -> Result<(), Error>,
) -> Result<bool, Error> {
    let mut record =
        new_record(service, name, owner.canonical_id.to_string(), service.settings.region.clone(), None);
    configure(&mut record)?;
    let account = Some(owner.account).filter(|id| *id != AccountId::MAIN).map(identity_keys::account);
    match service.store.buckets().create_with_quota(record, account.as_ref(), quota).await? {
        Err(existing) if *existing.record.owner != *owner.canonical_id => {
            Err(Error::new(ErrorCode::BucketAlreadyExists))
        }
        created => Ok(created.is_ok()),
    }
}

/// Checks the permissions to create the bucket. Authorization was deferred until the body was read, because a policy
/// condition can depend on the tags.
async fn authorize(call: &OperationContext<'_>, input: &Input) -> Result<(), Error> {
    let mut permissions =
        required_permissions::required_permissions(&call.operation_request, call.context.request);
    if !input.tags.is_empty() {
        let action = Operation::PutBucketTagging.action();
        permissions.push(RequiredPermission::new(action, Some(&input.bucket), None));
    }
    let of_body = input.location.as_deref().map(|location| ("s3:LocationConstraint", location));
    call.require(
        &permissions,
        RequestedChange { tags: &input.tags, is_new: true, of_body: of_body.as_slice(), owner: None },
    )
    .await
    .map(drop)
}

/// Sets the ACL of an existing bucket, like PutBucketAcl. The caller needs the permission for it if the ACL
/// changes.
async fn reset_acl(
    call: &OperationContext<'_>,
    name: &BucketName,
    existing: Bucket,
    requested: Option<&RequestedAcl>,
) -> Result<(), Error> {
    let access_control = call.service.access_control(&Arc::new(existing)).await?;
    let acl = match requested {
        Some(requested) => {
            call.checked_acl(&access_control, requested, access_control.owner()).await?.map(BucketAcl)
        }
        None => None,
    };
    if !access_control.acls_enabled() || acl == configured::<BucketAcl>(&access_control.bucket().record)? {
        return Ok(());
    }
    let reset = RequiredPermission::new(Operation::PutBucketAcl.action(), Some(name), None);
    call.require(&[reset], RequestedChange::default()).await?;
    call.configure(name, |row| set_acl(row, acl.as_ref())).await
}

/// Returns the row of a new bucket. It contains the ownership and the public access block if they differ from
/// the default.
pub(super) fn new_record(
    service: &Service,
    name: &BucketName,
    owner: String,
    region: String,
    ownership: Option<ObjectOwnership>,
) -> records::Bucket {
    let mut record = records::Bucket {
        id: service.store.new_bucket_id(),
        name: name.as_str().to_owned(),
        created: service.clock.now(),
        owner,
        region,
        documents: records::Documents::default(),
    };
    let settings = &service.settings;
    match (ownership, settings.object_ownership) {
        (Some(ObjectOwnership::BucketOwnerEnforced), _) | (None, ObjectOwnership::BucketOwnerEnforced) => {}
        (None, ObjectOwnership::ObjectWriter) => record.configure(&BucketOwnership(None)),
        (Some(ownership), _) | (None, ownership) => record.configure(&BucketOwnership(Some(ownership))),
    }
    if !settings.block_public_access {
        record.configure(&BucketPublicAccess(None));
    }
    record
}

/// Returns the ACL of the new bucket. It must agree with the ownership and public access settings that the
/// bucket gets.
async fn new_bucket_acl(
    call: &OperationContext<'_>,
    requested: Option<&RequestedAcl>,
    ownership: Option<ObjectOwnership>,
) -> Result<Option<BucketAcl>, Error> {
    let (settings, owner) = (&call.service.settings, call.authorized.canonical_id());
    let Some(requested) = requested else { return Ok(None) };
    let Some(grants) = call.resolve_acl(requested, owner, owner).await? else { return Ok(None) };
    if ownership.unwrap_or(settings.object_ownership) == ObjectOwnership::BucketOwnerEnforced {
        return Err(Error::new(ErrorCode::InvalidBucketAclWithObjectOwnership));
    }
    let is_blocked = settings.block_public_access || call.service.account_block(owner).await?.block_acls;
    if is_blocked && grants.iter().any(Grant::is_public) {
        return Err(Error::new(ErrorCode::InvalidBucketAclWithBlockPublicAccessError));
    }
    Ok(Some(BucketAcl(grants)))
}

/// Checks the location constraint and returns the region of the bucket.
fn region(call: &OperationContext<'_>, location: Option<String>) -> Result<String, Error> {
    let settings = &call.service.settings;
    let Some(location) = location else {
        return Ok(settings.region.clone());
    };
    let is_valid = location.len() <= LOCATION_BYTES_MAX
        && location.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if !is_valid {
        return Err(Error::new(ErrorCode::InvalidLocationConstraint).element("LocationConstraint", location));
    }
    if location != settings.region && !settings.any_region {
        let message = format!(
            "The {location} location constraint is incompatible for the region specific endpoint this request was \
             sent to."
        );
        return Err(Error::with(ErrorCode::IllegalLocationConstraintException, message));
    }
    Ok(location)
}
