//! S3 operations, without HTTP and files.
//!
//! There is one file for each operation, with its `Input`, its `Output` and `run`. Every operation takes an
//! [`OperationContext`]. This contains an [`Authorized`], the proof that the caller is authenticated and
//! allowed. Nothing else creates one, so an operation without authorization does not compile.
//!
//! Invariants:
//! - A denied or failed operation has changed nothing.
//! - An error of the client has a status of 400 to 499.
//! - Failures of the store are logged here, once, with their cause. The client receives only the error code.
//!
//! `http` calls this module. It has no access to jobs, volumes or RocksDB, and uses [`Store`] for all data.

pub mod account;
mod acl;
pub mod administration;
pub mod authorization;
pub mod bucket;
mod compression;
pub mod encryption;
pub mod event_target;
mod events;
pub mod files;
mod home;
mod import_source;
mod lasting_access;
pub mod multipart;
pub mod object;
pub mod old_server;
mod original;
mod plus_sign;
pub mod quota;
pub mod released;
mod request_buckets;
pub mod server_info;
pub mod setup;
mod share_link;
mod staging;
mod totals;
mod upgrade;
mod usage_history;

use std::cell::Cell;
use std::cell::RefCell;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use crate::auth::UnverifiedCredentials;
use crate::config::EventTarget;
use crate::config::TemporarySettings;
use crate::iam::DocumentFetcher;
use crate::iam::IamService;
use crate::policy::Authorized;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::ownership::ObjectOwnership;
use crate::store::Bucket;
use crate::store::Machine;
use crate::store::Original;
use crate::store::Store;
use crate::store::budget::Budget;
use crate::sys::clock::Clock;
use crate::sys::entropy::Entropy;

use authorization::Authorizer;
use authorization::RequestedChange;
use authorization::account_access_cache::AccountAccessCache;
use authorization::bucket_access_cache::BucketAccessCache;
use encryption::KeyService;
use encryption::LocalKeyService;
use event_target::CheckEventTarget;
use old_server::OldServer;

pub use crate::iam::ClaimedCaller;
pub use crate::iam::Error;
pub use crate::iam::RequestContext;
pub use crate::iam::RootCredentials;
pub use lasting_access::LastingAccess;
pub use original::copies_original;

pub use authorization::required_permissions::OperationRequest;
pub use authorization::required_permissions::SourceObject;
pub use request_buckets::RequestBuckets;
pub use share_link::LinkStanding;

/// Settings of S3 operations.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Region of this server.
    pub region: String,
    /// Accept every location constraint for new buckets. Clients can then use any region name.
    pub any_region: bool,
    /// Default object ownership of new buckets.
    pub object_ownership: ObjectOwnership,
    /// Block public access to new buckets.
    pub block_public_access: bool,
    /// Encryption of objects.
    pub encryption: encryption::Settings,
    /// Targets of event notifications that the settings define.
    pub event_targets: Vec<EventTarget>,
}

/// State that all operations share.
pub struct Service {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    iam: IamService,
    account_access_cache: AccountAccessCache,
    bucket_access_cache: BucketAccessCache,
    /// Contains the keys of SSE-S3.
    local_key_service: LocalKeyService,
    /// Number of reads that have failed because no key opens their data key.
    undecryptable_reads: AtomicU64,
    /// Contains the keys of SSE-KMS.
    key_service: Arc<dyn KeyService>,
    check_event_target: CheckEventTarget,
    /// Has the objects that have not been imported yet.
    old_server: Option<Box<OldServer>>,
    settings: Settings,
    is_like_minio: bool,
    /// Cold objects cannot be read before they are restored.
    requires_restore: bool,
    bodies_in_transit: Budget,
    archive_memory: Budget,
    file_calls: Budget,
    thumbnails: files::thumbnail::Thumbnails,
    #[cfg(feature = "select")]
    query_threads: crate::store::ThreadPool,
}

/// Context of an authorized operation. Created by [`Service::call`].
pub struct OperationContext<'a> {
    /// The service that runs the operation.
    service: &'a Service,
    /// Proof that the caller is allowed to run the operation.
    authorized: Authorized,
    /// The request, for authorizations during the operation.
    context: &'a RequestContext<'a>,
    /// The operation that was authorized.
    operation_request: OperationRequest<'a>,
    /// Rows of the buckets that the request names, as the authorization used them.
    buckets: RefCell<RequestBuckets>,
    /// The original, if the request copies a version or a change of another server.
    original: Option<Box<Original>>,
    /// `true` after the operation has found that its object does not exist here, but may be on the old server.
    may_be_elsewhere: Cell<bool>,
    /// `true` if the caller learns that an object is missing without the permission to list the bucket.
    reveals_absence: bool,
    /// The service and the credentials, for operations that outlast their handler. The gateway sets them.
    sender: Option<(&'a Arc<Service>, &'a ClaimedCaller)>,
}

impl Service {
    /// Creates the service. It contacts no other servers until it gets a [fetcher](Self::fetching).
    #[doc(hidden)]
    pub fn with_settings(
        store: Arc<Store>,
        machine: &Machine,
        root: RootCredentials,
        settings: Settings,
    ) -> Self {
        let (clock, entropy) = (Arc::clone(&machine.clock), Arc::clone(&machine.entropy));
        let new_key_service = || LocalKeyService::new(&root.master_key, Arc::clone(&entropy));
        let (local_key_service, key_service) = (new_key_service(), Arc::new(new_key_service()));
        Self {
            iam: IamService::new(Arc::clone(&store), machine, root),
            store,
            clock,
            entropy,
            account_access_cache: AccountAccessCache::new(),
            bucket_access_cache: BucketAccessCache::new(),
            local_key_service,
            undecryptable_reads: AtomicU64::new(0),
            key_service,
            check_event_target: Box::new(|_| Ok(())),
            old_server: None,
            settings,
            is_like_minio: false,
            requires_restore: false,
            bodies_in_transit: Budget::new(staging::BODIES_IN_TRANSIT),
            archive_memory: Budget::new(object::zip::MEMORY),
            thumbnails: files::thumbnail::Thumbnails::new(),
            file_calls: Budget::new(files::CALLS),
            #[cfg(feature = "select")]
            query_threads: object::select::threads(),
        }
    }

    /// Sets the client that reads the keys of identity providers.
    #[must_use]
    pub fn fetching(mut self, fetcher: Arc<dyn DocumentFetcher>) -> Self {
        self.iam = self.iam.with_fetcher(fetcher);
        self
    }

    /// Lets the people of a directory and of identity providers sign in.
    #[must_use]
    #[doc(hidden)]
    pub fn admitting(mut self, sources: crate::iam::external::IdentitySources) -> Self {
        self.iam = self.iam.with_sources(sources);
        self
    }

    /// Sets whether the server replaces a MinIO server, and in which ways it behaves like a mock.
    #[must_use]
    #[doc(hidden)]
    pub fn emulating(mut self, is_like_minio: bool, mock: &TemporarySettings) -> Self {
        (self.is_like_minio, self.requires_restore) = (is_like_minio, mock.require_restore);
        self.iam.root_assumes_roles = mock.root_assumes_roles;
        self
    }

    /// Returns whether the server answers as MinIO does where that differs from AWS.
    #[doc(hidden)]
    pub const fn is_like_minio(&self) -> bool {
        self.is_like_minio
    }

    /// Accounts, users, policies and access keys.
    pub const fn iam(&self) -> &IamService {
        &self.iam
    }

    /// Returns the queue of outgoing mail.
    #[doc(hidden)]
    pub fn mail_queue(&self) -> crate::store::mail::MailQueue<'_> {
        self.store.mail()
    }

    /// Returns the context of a request that the operator sends: [`IamService::operator`].
    pub fn operator<'a>(&'a self, operation: &'a str, source_ip: Option<IpAddr>) -> RequestContext<'a> {
        self.iam.operator(operation, source_ip)
    }

    /// Loads the caller whose access key a request names: [`IamService::look_up_caller`].
    ///
    /// # Errors
    /// The store failed.
    pub async fn look_up_caller(
        &self,
        claimed: Option<UnverifiedCredentials<'_>>,
    ) -> Result<ClaimedCaller, Error> {
        self.iam.look_up_caller(claimed).await
    }

    /// Records that a request was signed with an access key: [`IamService::record_key_use`].
    pub fn record_key_use(&self, caller: &ClaimedCaller, service: &str, region: &str) {
        self.iam.record_key_use(caller, service, region);
    }

    /// Checks `x-amz-expected-bucket-owner`: the canonical id or the number of the bucket owner's account.
    ///
    /// # Errors
    /// `AccessDenied` if the bucket has another owner, `InvalidArgument` if the text is no id.
    pub async fn check_expected_owner(&self, bucket: &Bucket, expected: &str) -> Result<(), Error> {
        let owner = &bucket.record.owner;
        let is_owner = expected == owner
            || match expected.parse() {
                Ok(account) => self.iam.canonical_id(account).await?.as_deref() == Some(owner),
                Err(_) => false,
            };
        match is_owner {
            true => Ok(()),
            false if acl::is_account_id(expected) => Err(Error::new(ErrorCode::AccessDenied)),
            false => {
                let message = format!(
                    "The value of the expected bucket owner parameter must be an AWS Account ID... [{expected}]"
                );
                Err(Error::with(ErrorCode::InvalidArgument, message)
                    .with_exact_code("InvalidBucketOwnerAWSAccountID"))
            }
        }
    }

    /// Checks whether writes can be acknowledged now: [`Store::check_ready`].
    ///
    /// # Errors
    /// Metadata accepts no commits, or too few volumes respond.
    pub fn check_ready(&self) -> Result<(), Error> {
        Ok(self.store.check_ready()?)
    }

    /// Checks that a majority of the metadata replicas accepts commits.
    #[doc(hidden)]
    pub fn check_majority(&self) -> Result<(), Error> {
        Ok(self.store.health().check_majority()?)
    }

    /// Returns the epoch of the rows that a request reads from now on.
    #[doc(hidden)]
    pub fn read_epoch(&self) -> crate::store::ReadEpoch {
        self.store.read_epoch()
    }

    /// Checks that a change may be refused for the rows that it has read in this epoch.
    #[doc(hidden)]
    pub async fn confirm_refusal(&self, epoch: crate::store::ReadEpoch) -> Result<(), Error> {
        Ok(self.store.confirm_refusal(epoch).await?)
    }

    /// Refuses all but the operator on a retired site, until it has caught up as a standby. It does not know which access the other site
    /// has taken away.
    #[doc(hidden)]
    pub fn check_not_retired(&self, identity: &crate::base::Identity) -> Result<(), Error> {
        let message = match self.store.role() {
            role if role.is_retired() => "This site is retired. Use the site that has taken over.",
            role if role.is_outdated() => "This standby has not caught up yet. Use the primary.",
            _ => return Ok(()),
        };
        match identity.caller().is_some_and(crate::base::Caller::is_operator) {
            true => Ok(()),
            false => Err(Error::with(ErrorCode::AccessDenied, message)),
        }
    }

    /// Returns whether so few volumes have failed that every blob can still be read.
    #[doc(hidden)]
    pub fn has_read_quorum(&self) -> bool {
        self.store.health().has_read_quorum()
    }

    /// Returns whether the metadata can be read, and whether a load balancer should send requests here.
    #[doc(hidden)]
    pub fn reads_and_serves(&self) -> (bool, bool) {
        (self.store.health().check_readable().is_ok(), self.store.health().check_serving().is_ok())
    }

    /// Region of this server.
    pub fn region(&self) -> &str {
        &self.settings.region
    }

    /// The wall clock. Dates of requests are compared with it.
    pub fn clock(&self) -> &dyn Clock {
        self.clock.as_ref()
    }
}

impl OperationContext<'_> {
    /// Returns [`Service::is_like_minio`].
    #[doc(hidden)]
    pub const fn is_like_minio(&self) -> bool {
        self.service.is_like_minio
    }

    /// Lets the operation tell that an object is missing. The visitor of a website learns this for every key that is public.
    #[must_use]
    #[doc(hidden)]
    pub const fn revealing_absence(mut self) -> Self {
        self.reveals_absence = true;
        self
    }

    /// Returns the key of the copy source that was authorized.
    #[doc(hidden)]
    pub fn source_key(&self) -> Option<&crate::s3::name::ObjectKey> {
        self.operation_request.source.map(|source| source.key)
    }

    fn store(&self) -> &Store {
        &self.service.store
    }

    /// Requires further permissions of the caller.
    async fn require(
        &self,
        permissions: &[RequiredPermission<'_>],
        change: RequestedChange<'_>,
    ) -> Result<Authorized, Error> {
        let buckets = self.buckets.borrow().clone();
        self.authorizer(&buckets).require(permissions, change).await
    }

    /// Returns whether the caller also has this permission.
    async fn is_allowed(&self, permission: &RequiredPermission<'_>) -> Result<bool, Error> {
        let buckets = self.buckets.borrow().clone();
        self.authorizer(&buckets).is_allowed(permission).await
    }

    const fn authorizer<'a>(&'a self, buckets: &'a RequestBuckets) -> Authorizer<'a> {
        Authorizer { service: self.service, context: self.context, buckets }
    }

    /// Returns the bucket, or `NoSuchBucket`.
    async fn bucket(&self, name: &BucketName) -> Result<Arc<Bucket>, Error> {
        let bucket = self.buckets.borrow().find(name).cloned();
        match bucket {
            Some(bucket) => Ok(bucket),
            None => self.service.bucket(name).await,
        }
    }

    /// Authorizes again if an object row is newer than the bucket rows that the last authorization used,
    /// because its ACL or the bucket's policy may have changed since. Returns `false` in that case: read the
    /// row again. This ends, because each round needs another commit to the row.
    ///
    /// `authorized` is the revision of the row whose ACL or tags the last authorization used. In a shared database, another
    /// revision can become visible between the two reads without being newer than the bucket rows.
    async fn recheck_authorization(&self, revision: u64, authorized: Option<u64>) -> Result<bool, Error> {
        let is_same = authorized.is_none_or(|authorized| authorized == revision);
        if is_same && revision <= self.buckets.borrow().read_at {
            return Ok(true);
        }
        // Rare, and large enough to enlarge the future of every request.
        Box::pin(self.authorize_again(revision)).await?;
        Ok(false)
    }

    async fn authorize_again(&self, revision: u64) -> Result<(), Error> {
        let request = &self.operation_request;
        let buckets = self.service.request_buckets(request.bucket).await?;
        let mut buckets =
            self.service.with_source(buckets, request.source.map(|source| source.bucket)).await?;
        // A replica can return a row that is not committed by a majority yet, and possibly never will be. The
        // newest commit is then older than the row.
        buckets.read_at = buckets.read_at.max(revision);
        self.authorizer(&buckets).authorize(request).await?;
        self.buckets.replace(buckets);
        Ok(())
    }

    /// Canonical id of the caller, who owns everything that the operation creates.
    fn owner(&self) -> String {
        self.authorized.canonical_id().to_owned()
    }
}

#[cfg(test)]
mod tests;
