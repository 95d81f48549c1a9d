//! Authorization of S3 requests.
//!
//! [`required_permissions`] lists the IAM actions that an operation needs, and their resources. For each, [`Authorizer`] collects
//! the policies of the caller, the settings of the bucket ([`bucket_access`]) and the values of the condition keys. `policy`
//! decides, and returns an [`Authorized`] as proof.

pub(super) mod account_access_cache;
mod acl_headers;
pub(super) mod attributes;
pub(super) mod bucket_access;
pub(super) mod bucket_access_cache;
mod earlier_version;
mod grantees;
pub(super) mod inherited;
mod minio;
pub mod required_permissions;
pub(super) mod upload_headers;

use std::borrow::Cow;
use std::cell::Cell;
use std::cell::RefCell;
use std::sync::Arc;

use super::Error;
use super::OperationContext;
use super::RequestBuckets;
use super::RequestContext;
use super::Service;
use super::multipart::is_initiator;
use crate::base::AccountId;
use crate::base::BucketId;
use crate::base::Identity;
use crate::base::VersionId;
use crate::iam::share_link::is_visitor;
use crate::ops::original;
use crate::policy;
use crate::policy::AccessRequest;
use crate::policy::Authorized;
use crate::policy::ConditionContext;
use crate::policy::PolicyDocument;
use crate::policy::PrincipalPolicies;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::policy::Resource;
use crate::s3::acl::GranteeAccount;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::public_access::PublicAccessBlock;
use crate::s3::tagging;
use crate::store::Bucket;
use crate::store::Object;
use bucket_access::AccessTarget;
use bucket_access::AccessTargetState;
use bucket_access::BucketAccessControl;
use grantees::WithGrantees;
use required_permissions::OperationRequest;

/// Size from which a document is not read for a caller who has no permission for any of its items.
const LARGE_DOCUMENT_BYTES: u64 = 128 << 10;

/// Changes of the request that policy conditions can depend on.
#[derive(Clone, Copy, Default)]
pub(super) struct RequestedChange<'a> {
    /// Tags that the request sets.
    pub tags: &'a [(String, String)],
    /// `true` if the request creates the bucket or object that the permission is about.
    pub is_new: bool,
    /// Condition keys whose values are not in the head of the request. A key with several values is repeated.
    pub of_body: &'a [(&'static str, &'a str)],
    /// Canonical id of the owner of a new object, if that is not the caller.
    pub owner: Option<&'a str>,
}

/// Authorizes the accesses of one request.
pub(super) struct Authorizer<'a> {
    pub(super) service: &'a Service,
    pub(super) context: &'a RequestContext<'a>,
    pub(super) buckets: &'a RequestBuckets,
}

/// The existing resource that a permission is about, with the rows that the decision needs.
struct LoadedTarget<'a> {
    bucket_name: &'a BucketName,
    key: Option<&'a ObjectKey>,
    bucket: BucketAccessControl,
    kind: AccessTarget,
    state: AccessTargetState,
    /// The account that owns the bucket, if a policy reads it.
    account: Option<AccountId>,
}

impl Service {
    /// Authorizes an operation and returns its context.
    ///
    /// # Errors
    /// `NoSuchBucket`, `AccessDenied` without a reason, and `NoSuchKey` for callers that are allowed to list
    /// the bucket.
    pub async fn call<'a>(
        &'a self,
        context: &'a RequestContext<'a>,
        operation_request: OperationRequest<'a>,
        buckets: RequestBuckets,
    ) -> Result<OperationContext<'a>, Error> {
        self.refuse_loop(context)?;
        let authorizer = Authorizer { service: self, context, buckets: &buckets };
        let authorized = authorizer.authorize(&operation_request).await?;
        let original = original::read(operation_request.operation, context.request)?;
        if let Some(original) = &original {
            original.check_date(self.clock.now())?;
        }
        let (buckets, may_be_elsewhere) = (RefCell::new(buckets), Cell::new(false));
        Ok(OperationContext {
            service: self,
            authorized,
            context,
            operation_request,
            buckets,
            original,
            may_be_elsewhere,
            reveals_absence: false,
            sender: None,
        })
    }

    /// Returns the current object, or the named version.
    pub(super) async fn find_object(
        &self,
        bucket: BucketId,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<Option<Object>, Error> {
        Ok(match version {
            // Boxed, because its future would enlarge that of requests without a version id.
            Some(version) => Box::pin(self.store.objects().version(bucket, key, version)).await?,
            None => self.store.objects().get(bucket, key).await?,
        })
    }

    /// Returns a bucket with its compiled access settings.
    pub(super) async fn access_control(&self, bucket: &Arc<Bucket>) -> Result<BucketAccessControl, Error> {
        let settings = self.bucket_access_cache.get(bucket)?;
        let account_block = match settings.block {
            PublicAccessBlock::ALL => PublicAccessBlock::default(),
            _ => self.account_block(&bucket.record.owner).await?,
        };
        Ok(BucketAccessControl::new(Arc::clone(bucket), settings, account_block))
    }
}

impl Authorizer<'_> {
    /// Authorizes an S3 operation. This happens before preconditions are checked and the body is read, so an error never reveals
    /// whether an object exists.
    pub(super) async fn authorize(
        &self,
        operation_request: &OperationRequest<'_>,
    ) -> Result<Authorized, Error> {
        match operation_request.operation {
            Operation::DeleteObjects
            | Operation::PutObjectTagging
            | Operation::PutObjectRetention
            | Operation::PutObjectLegalHold
            | Operation::UpdateObjectEncryption
            | Operation::PutBucketInventoryConfiguration
            | Operation::TagResource
            | Operation::UntagResource => {
                return self.defer(operation_request).await;
            }
            // The body contains the tags and the region of the new bucket, which policy conditions can depend on.
            Operation::CreateBucket if !self.is_hopeless(Operation::CreateBucket) => {
                return Ok(policy::defer_authorization(self.context.identity));
            }
            // With a policy from MinIO, the list has the caller's own buckets.
            Operation::ListBuckets if self.context.permissions.has_minio() => {
                return Ok(policy::defer_authorization(self.context.identity));
            }
            _ => {}
        }
        self.refuse_probes(operation_request.operation)?;
        let tags = requested_tags(self.context.request);
        let change = RequestedChange {
            tags: &tags,
            is_new: required_permissions::creates_resource(operation_request.operation),
            ..RequestedChange::default()
        };
        let permissions = required_permissions::required_permissions(operation_request, self.context.request);
        let authorized = self.require(&permissions, change).await?;
        if required_permissions::is_reserved_for_owner(operation_request.operation) {
            self.require_owner_account(operation_request).await?;
        }
        Ok(authorized)
    }

    /// Refuses the writes with which the visitor of an upload link could test guesses of a file's size or MD5.
    fn refuse_probes(&self, operation: Operation) -> Result<(), Error> {
        let has = |name| self.context.request.header(name).is_some();
        let is_probe = self.context.identity.caller().is_some_and(is_visitor)
            && !matches!(operation, Operation::GetObject | Operation::HeadObject)
            && (has("if-match") || has("x-amz-write-offset-bytes"));
        if is_probe { Err(Error::new(ErrorCode::AccessDenied)) } else { Ok(()) }
    }

    /// Refuses callers outside the bucket owner's account, whatever the bucket policy allows them. Otherwise a policy for `s3:*`
    /// would let them replace the policy itself.
    async fn require_owner_account(&self, operation_request: &OperationRequest<'_>) -> Result<(), Error> {
        let OperationRequest { operation, bucket: Some(name), .. } = *operation_request else {
            return Ok(());
        };
        let bucket = self.bucket(name).await?;
        if self.context.identity.caller().is_some_and(|caller| *caller.canonical_id == *bucket.record.owner) {
            return Ok(());
        }
        self.context.log_denial(&RequiredPermission::new(operation.action(), Some(name), None));
        let message = "Only identities of the account that owns the bucket can read or change its policy.";
        Err(Error::with(ErrorCode::MethodNotAllowed, message))
    }

    /// Returns whether a request is anonymous, or has a large document and a caller whose policies never allow the operation.
    fn is_hopeless(&self, operation: Operation) -> bool {
        let request = self.context.request;
        let length = request.header("content-length").and_then(|length| length.parse::<u64>().ok());
        let is_large = length.is_some_and(|length| length > LARGE_DOCUMENT_BYTES);
        let operation =
            if operation == Operation::DeleteObjects { Operation::DeleteObject } else { operation };
        let may_be_allowed =
            |is_version| self.context.may_be_allowed(required_permissions::action(operation, is_version));
        *self.context.identity == Identity::Anonymous
            || is_large && !may_be_allowed(false) && !may_be_allowed(true)
    }

    /// Defers authorization when the body names the objects, the tags or an attribute. Requests
    /// to private buckets are denied here, before the body is read, if they are anonymous, or large and cannot be allowed.
    async fn defer(&self, operation_request: &OperationRequest<'_>) -> Result<Authorized, Error> {
        if let Some(name) = operation_request.bucket.filter(|_| self.is_hopeless(operation_request.operation))
            && self.service.access_control(&self.bucket(name).await?).await?.is_private()
        {
            self.context.log_denial(&RequiredPermission::new(
                operation_request.operation.action(),
                operation_request.bucket,
                operation_request.key,
            ));
            return Err(Error::new(ErrorCode::AccessDenied));
        }
        Ok(policy::defer_authorization(self.context.identity))
    }

    /// Requires all of these permissions. A denial is written to the audit log.
    pub(super) async fn require(
        &self,
        permissions: &[RequiredPermission<'_>],
        change: RequestedChange<'_>,
    ) -> Result<Authorized, Error> {
        let mut all = None;
        for permission in permissions {
            let target = self
                .load_target(permission, change)
                .await
                .map_err(|error| self.hide_missing_bucket(error, permission))?;
            if self.is_for_ignored_acl(permission, target.as_ref(), change) {
                continue;
            }
            let authorized = match &target {
                // Boxed, because its future would enlarge that of every request.
                Some(target) if self.continues_upload(permission) => {
                    Box::pin(self.evaluate_for_upload(permission, target, change)).await?
                }
                _ => self.evaluate(permission, target.as_ref(), change).await?,
            };
            if authorized.is_some() {
                all = authorized;
                continue;
            }
            let error = match self.missing_object(permission, target.as_ref()).await? {
                None => Error::new(ErrorCode::AccessDenied),
                Some((bucket, key)) => self.no_such_object(bucket, key, permission.version).await?,
            };
            if error.code == ErrorCode::AccessDenied {
                self.context.log_denial(permission);
            }
            return Err(error);
        }
        // An operation without required permissions would be a bug. It must not run.
        all.ok_or_else(|| Error::new(ErrorCode::AccessDenied))
    }

    /// Returns whether the caller has a permission. A denial is not logged.
    pub(super) async fn is_allowed(&self, permission: &RequiredPermission<'_>) -> Result<bool, Error> {
        let change = RequestedChange::default();
        let target = self.load_target(permission, change).await?;
        Ok(self.evaluate(permission, target.as_ref(), change).await?.is_some())
    }

    /// Returns whether the caller has a permission for one version, as if the request named this version.
    pub(super) async fn is_allowed_for_version(
        &self,
        permission: &RequiredPermission<'_>,
        version: &str,
    ) -> Result<bool, Error> {
        let request = OtherParameter { request: self.context.request, name: "versionId", value: version };
        let context = RequestContext { request: &request, ..*self.context };
        Authorizer { context: &context, ..*self }.is_allowed(permission).await
    }

    /// Returns `NoSuchKey` or `NoSuchVersion` if the caller is allowed to list keys with this prefix, else
    /// `AccessDenied`. As on MinIO, a caller with one of its policies needs only the permission for the operation.
    pub(super) async fn no_such_object(
        &self,
        bucket: &BucketName,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<Error, Error> {
        let listing = OtherParameter { request: self.context.request, name: "prefix", value: key.as_str() };
        let is_minio = self.follows_minio(bucket);
        // For GetObjectAttributes, MinIO asks whether the caller may list the object itself.
        let context =
            if is_minio { *self.context } else { RequestContext { request: &listing, ..*self.context } };
        let list =
            RequiredPermission::new(Operation::ListObjects.action(), Some(bucket), is_minio.then_some(key));
        let authorizer = Authorizer { service: self.service, context: &context, buckets: self.buckets };
        let is_told = is_minio && self.context.operation != "GetObjectAttributes";
        Ok(match (is_told || authorizer.is_allowed(&list).await?, version) {
            (true, None) => Error::no_such_key(key.as_str()),
            (true, Some(version)) => Error::no_such_version(key.as_str(), version),
            (false, _) => Error::new(ErrorCode::AccessDenied),
        })
    }

    /// Loads the bucket of a permission, and the state of the object or upload. Returns `None` if no bucket takes part in the
    /// decision: it does not exist yet, or the permission is not about a bucket.
    async fn load_target<'p>(
        &self,
        permission: &RequiredPermission<'p>,
        change: RequestedChange<'_>,
    ) -> Result<Option<LoadedTarget<'p>>, Error> {
        let (bucket_name, key) = match permission.resource {
            Resource::Object(bucket, key) => (bucket, Some(key)),
            Resource::Bucket(bucket) if !change.is_new => (bucket, None),
            Resource::Bucket(_) | Resource::Any | Resource::Arn(_) => return Ok(None),
        };
        let bucket = self.service.access_control(&self.bucket(bucket_name).await?).await?;
        let (kind, state) = match key {
            None => (AccessTarget::Bucket, AccessTargetState::default()),
            Some(key) => {
                let kind = AccessTarget::object(permission.action, change.is_new);
                (kind, self.load_state(&bucket, kind, (bucket_name, key, permission.version)).await?)
            }
        };
        let account = match self.any_policy(Some(&bucket), PolicyDocument::uses_resource_account) {
            true => Box::pin(self.service.iam.account_of(bucket.owner())).await?,
            false => None,
        };
        Ok(Some(LoadedTarget { bucket_name, key, bucket, kind, state, account }))
    }

    /// Returns whether a policy of the caller or of the bucket has a property.
    fn any_policy(
        &self,
        bucket: Option<&BucketAccessControl>,
        property: fn(&PolicyDocument) -> bool,
    ) -> bool {
        let PrincipalPolicies { identity_policies, boundary, sessions } = self.context.permissions;
        let mut of_caller = identity_policies.iter().chain(boundary).chain(sessions.iter().flatten());
        bucket.and_then(BucketAccessControl::policy).is_some_and(property)
            || of_caller.any(|policy| property(policy))
    }

    /// Loads the object or upload if the decision depends on it, which is rare.
    async fn load_state(
        &self,
        bucket: &BucketAccessControl,
        target: AccessTarget,
        (name, key, version): (&BucketName, &ObjectKey, Option<VersionId>),
    ) -> Result<AccessTargetState, Error> {
        let uses_tags = || self.any_policy(Some(bucket), PolicyDocument::uses_existing_tags);
        let needs_object = match target {
            AccessTarget::Bucket | AccessTarget::NewObject => false,
            AccessTarget::Deletion => bucket.acls_enabled(),
            AccessTarget::Object => bucket.acls_enabled() || uses_tags(),
            AccessTarget::Tags => uses_tags(),
            AccessTarget::Upload => {
                let is_initiator = self.is_initiator(bucket, key).await?;
                return Ok(AccessTargetState { is_initiator, ..AccessTargetState::default() });
            }
        };
        let object = match needs_object {
            true => self.service.find_object(bucket.bucket().record.id, key, version).await?,
            false => None,
        };
        if let Some(object) = &object {
            self.buckets.note_authorized((bucket.bucket().record.id, key, version), object.revision);
        }
        let tags_elsewhere =
            match object.is_none() && needs_object && self.service.has_old_server() && uses_tags() {
                true => Box::pin(self.service.tags_elsewhere(self.context, (name, key, version))).await?,
                false => Vec::new(),
            };
        let object = object.map(|object| object.record);
        Ok(AccessTargetState { object, tags_elsewhere, is_initiator: false })
    }

    /// Returns whether the caller's account started the upload. The upload is not read for the bucket owner, who is allowed
    /// without that.
    async fn is_initiator(&self, bucket: &BucketAccessControl, key: &ObjectKey) -> Result<bool, Error> {
        let caller = self.context.identity.caller();
        if caller.is_some_and(|caller| *caller.canonical_id == *bucket.owner()) {
            return Ok(false);
        }
        let id = self.context.request.parameter("uploadId").and_then(|id| id.parse().ok());
        let Some(id) = id else { return Ok(false) };
        let initiator = self.service.store.uploads().initiator(bucket.bucket().record.id, key, &id).await?;
        Ok(initiator.is_some_and(|initiator| is_initiator(&initiator, caller)))
    }

    /// Evaluates the policies of the caller and of the target. `None` is a denial.
    async fn evaluate(
        &self,
        permission: &RequiredPermission<'_>,
        target: Option<&LoadedTarget<'_>>,
        change: RequestedChange<'_>,
    ) -> Result<Option<Authorized>, Error> {
        let grantees = self.grantees(permission, target, change.owner).await?;
        self.evaluate_with(permission, target, change, &grantees)
    }

    fn evaluate_with(
        &self,
        permission: &RequiredPermission<'_>,
        target: Option<&LoadedTarget<'_>>,
        change: RequestedChange<'_>,
        grantees: &[GranteeAccount],
    ) -> Result<Option<Authorized>, Error> {
        let decide = |request: &AccessRequest<'_>| policy::authorize_one(request, self.context.operation);
        self.with_request(permission, target, change, grantees, decide).map_err(|error| {
            self.context.log_denial(permission);
            Error::with(ErrorCode::AccessDenied, error.to_string())
        })
    }

    /// Calls `decide` with the policies and the values of condition keys that apply to a permission.
    fn with_request<T>(
        &self,
        permission: &RequiredPermission<'_>,
        target: Option<&LoadedTarget<'_>>,
        change: RequestedChange<'_>,
        grantees: &[GranteeAccount],
        decide: impl FnOnce(&AccessRequest<'_>) -> T,
    ) -> T {
        let RequestContext { identity, permissions, .. } = *self.context;
        let existing_tags = target.map_or(&[][..], |target| target.state.tags());
        let is_step =
            matches!(self.context.operation, "CreateMultipartUpload" | "UploadPart" | "UploadPartCopy");
        let step = is_step.then_some(("s3:ObjectCreationOperation", "false"));
        // The query does not have the version of a copy's source, or that of an item of DeleteObjects.
        let version = permission.version.map(|version| ("s3:versionid", version.to_string()));
        let others = step.iter().chain(change.of_body).map(|(key, value)| (*key, (*value).to_owned()));
        let mut others: Vec<_> = others.chain(version).collect();
        if let Some(account) = target.and_then(|target| target.account) {
            others
                .extend(["aws:ResourceAccount", "s3:ResourceAccount"].map(|key| (key, account.to_string())));
        }
        let conditions = ConditionContext {
            request: &WithGrantees { request: self.context.request, grantees },
            existing_tags,
            request_tags: change.tags,
            others: &others,
            ..self.context.conditions(self.service.clock.now())
        };
        let resource_policies = target.map(|target| {
            target.bucket.resource_policies(permission.action, target.kind, identity.caller(), &target.state)
        });
        let request = AccessRequest {
            identity,
            permissions,
            permission: permission.clone(),
            resource_policies,
            conditions: &conditions,
        };
        decide(&request)
    }

    /// Returns the object of a denied permission if it does not exist. Only callers that are allowed to list
    /// the bucket may learn this.
    async fn missing_object<'p>(
        &self,
        permission: &RequiredPermission<'_>,
        target: Option<&LoadedTarget<'p>>,
    ) -> Result<Option<(&'p BucketName, &'p ObjectKey)>, Error> {
        let Some(LoadedTarget { bucket_name, key: Some(key), bucket, kind, state, .. }) = target else {
            return Ok(None);
        };
        if !matches!(kind, AccessTarget::Object | AccessTarget::Tags)
            || state.object.is_some()
            || self.follows_minio(bucket_name)
        {
            return Ok(None);
        }
        let object = self.service.find_object(bucket.bucket().record.id, key, permission.version).await?;
        // It may be on the old server, which is not asked for a caller without the permission.
        Ok((object.is_none() && !self.service.has_old_server()).then_some((*bucket_name, *key)))
    }

    /// Returns the row of a bucket, or `NoSuchBucket`. Only buckets that the request does not name are read here.
    async fn bucket(&self, name: &BucketName) -> Result<Arc<Bucket>, Error> {
        match self.buckets.find(name) {
            Some(bucket) => Ok(Arc::clone(bucket)),
            None => self.service.bucket(name).await,
        }
    }
}

/// Returns the tags in the header of a request. Those that cannot be parsed are refused with the request.
fn requested_tags(request: &dyn RequestValues) -> tagging::Tags {
    let Some(text) = request.header("x-amz-tagging") else { return Vec::new() };
    tagging::of_new_object(&text).or_else(|_| tagging::of_copy(&text)).unwrap_or_default()
}

/// The request as if it had another value of a query parameter.
struct OtherParameter<'a> {
    request: &'a dyn RequestValues,
    name: &'static str,
    value: &'a str,
}

impl RequestValues for OtherParameter<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.request.header(name)
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        if name == self.name { Some(self.value) } else { self.request.parameter(name) }
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.request.endpoint()
    }
}
