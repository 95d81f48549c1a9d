//! IAM and STS: accounts with their users, groups, roles, policies, access keys, identity providers and sessions
//! (<https://docs.aws.amazon.com/IAM/latest/APIReference/API_Operations.html>,
//! <https://docs.aws.amazon.com/STS/latest/APIReference/API_Operations.html>).
//!
//! There is one file for each kind of entity, with one function for each action. The query API (`api::iam`), the admin API
//! and setup files call the same functions. `ops` uses the callers and their policies from here.
//!
//! Invariants:
//! - Every function takes an [`IamContext`] and authorizes the call before it returns or changes anything. A change without
//!   authorization is not committed.
//! - Every change is one transaction. It fails if a row that it has read was changed since, so no change is lost.
//! - A row that depends on another one (an access key on its user, a user on its group, an attachment on its policy) is added
//!   in a transaction that also writes the other row. A concurrent deletion of that row then fails and is tried again.
//! - All row keys contain the account of the call. Only the trust policy of a role gives access to another account.
//! - A credential that derives from another one has a lineage, and ends with it (`lineage`).
//! - Policy documents are valid when they are stored, secrets are encrypted, and every change is in the audit log.
//!
//! This module does not use objects, HTTP or volumes. It reads buckets only to check that an account has none before its
//! deletion.

pub mod access_key;
pub mod account;
mod account_lookup;
mod assumable_role;
pub mod assume_role;
pub mod attachment;
pub mod audit;
pub mod aws_managed;
mod basic;
pub mod boundary;
mod caller_cache;
pub(crate) mod compromise;
pub mod console_session;
mod context;
mod derived_key;
mod document;
pub mod entity;
pub mod export;
pub mod external;
pub mod federation_token;
pub mod group;
pub mod handover;
pub mod home;
mod home_policy;
mod id;
pub mod import;
pub mod inline;
pub mod invitation;
mod key_uses;
mod lineage;
mod load_caller;
mod load_session;
mod login;
pub mod login_profile;
mod membership;
pub mod minio_name;
mod name;
mod namesakes;
pub mod oidc_provider;
pub mod own_session;
mod page;
mod password_attempts;
mod password_hasher;
pub mod password_policy;
pub mod people;
pub mod policy;
pub mod policy_version;
mod principal_ids;
mod provider_keys;
mod request_context;
pub mod revocation;
pub mod role;
pub mod session;
pub(crate) mod setup_key;
mod share;
mod share_change;
pub mod share_link;
pub mod share_offer;
pub mod sign_in;
pub mod simulation;
pub mod summary;
pub mod tag;
mod task_origin;
mod transaction;
mod upgrade;
pub mod user;
mod verified_caller;
pub mod web_identity;

use std::net::IpAddr;
use std::sync::Arc;

use crate::auth::Secret;
use crate::base::RequestId;
use crate::crypto::MasterKey;
use crate::policy::NoRequestValues;
use crate::store::Machine;
use crate::store::Store;
use crate::store::budget::Budget;
use crate::sys::clock::Clock;
use crate::sys::entropy::Entropy;

use caller_cache::CachedCaller;
use caller_cache::CallerCache;
use external::IdentitySources;
use password_attempts::PasswordAttempts;
use password_hasher::PasswordHasher;
use provider_keys::NoFetcher;
use provider_keys::ProviderKeyCache;
use share_link::PasswordChecks;

pub use crate::s3::error::Error;
pub use assumable_role::AssumedRole;
pub use caller_cache::ClaimedCaller;
pub use context::IamContext;
pub use name::Name;
pub use name::Path;
pub use page::Page;
pub use page::Paging;
pub use provider_keys::DocumentFetcher;
pub use provider_keys::FetchFuture;
pub use request_context::RequestContext;
pub use request_context::budget_holder;
pub use verified_caller::VerifiedCaller;

/// Credentials of the operator: the access key of the main account's root user, and the key that encrypts stored secrets.
pub struct RootCredentials {
    /// Access key id.
    pub access_key: String,
    /// Secret access key.
    pub secret_key: Secret,
    /// Key that encrypts the secrets of all other access keys.
    pub master_key: MasterKey,
}

/// State that all calls of IAM and STS share.
pub struct IamService {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    root: RootCredentials,
    root_caller: Arc<CachedCaller>,
    callers: CallerCache,
    key_uses: key_uses::KeyUses,
    people: basic::PeopleCache,
    provider_keys: ProviderKeyCache,
    sources: IdentitySources,
    passwords: PasswordHasher,
    password_attempts: PasswordAttempts,
    link_passwords: PasswordChecks,
    link_changes: Budget,
    /// Root users can call AssumeRole, as with a mock.
    pub(crate) root_assumes_roles: bool,
}

impl IamService {
    /// Creates the service. It cannot read the keys of identity providers until it gets a
    /// [fetcher](Self::with_fetcher).
    pub fn new(store: Arc<Store>, machine: &Machine, root: RootCredentials) -> Self {
        let clock = Arc::clone(&machine.clock);
        Self {
            store,
            entropy: Arc::clone(&machine.entropy),
            root_caller: Arc::new(CachedCaller::root(&root)),
            root,
            callers: CallerCache::new(),
            key_uses: key_uses::KeyUses::default(),
            people: basic::PeopleCache::new(),
            provider_keys: ProviderKeyCache::new(Arc::new(NoFetcher), Arc::clone(&clock)),
            sources: IdentitySources::default(),
            passwords: PasswordHasher::new(),
            password_attempts: PasswordAttempts::new(),
            clock,
            link_passwords: PasswordChecks::new(),
            link_changes: Budget::new(share_link::CREATIONS),
            root_assumes_roles: false,
        }
    }

    /// Sets the client that reads the keys of identity providers.
    #[must_use]
    pub fn with_fetcher(mut self, fetcher: Arc<dyn DocumentFetcher>) -> Self {
        self.provider_keys = ProviderKeyCache::new(fetcher, Arc::clone(&self.clock));
        self
    }

    /// Returns the key that encrypts stored secrets.
    #[doc(hidden)]
    pub const fn master_key(&self) -> &MasterKey {
        &self.root.master_key
    }

    /// Returns the id of the operator's access key.
    pub fn root_access_key(&self) -> &str {
        &self.root.access_key
    }

    /// Returns the context of a request that the operator sends as root user of the main account. Only for callers that have
    /// authenticated the operator.
    pub fn operator<'a>(&'a self, operation: &'a str, source_ip: Option<IpAddr>) -> RequestContext<'a> {
        let mut request_id = [0; 8];
        self.entropy.fill(&mut request_id);
        RequestContext {
            identity: &self.root_caller.identity,
            permissions: &self.root_caller.permissions,
            request: &NoRequestValues,
            source_ip,
            is_secure: false,
            signed: None,
            request_id: RequestId(u64::from_be_bytes(request_id)),
            operation,
        }
    }
}
