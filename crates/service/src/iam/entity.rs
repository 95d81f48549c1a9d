//! Common properties of users, groups, roles, managed policies and identity providers: a name that is unique
//! in its account, a path and an ARN
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_identifiers.html>).

use crate::base::AccountId;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::EntityPolicies;
use crate::store::records::Group;
use crate::store::records::ManagedPolicy;
use crate::store::records::OidcProvider;
use crate::store::records::Record;
use crate::store::records::Role;
use crate::store::records::Tags;
use crate::store::records::User;

/// An entity with a name in an account.
pub trait Entity: Record {
    /// Kind of the entity in ARNs and messages.
    const KIND: &'static str;
    /// Returns the key of the row with this name.
    const KEY: fn(AccountId, &str) -> RowKey;
    /// Returns the prefix of all rows of this kind.
    const ALL: fn(AccountId) -> RowKey;

    /// Returns the properties that policies can use.
    fn info(&self) -> EntityInfo<'_>;

    /// Returns the ARN.
    fn arn(&self, account: AccountId) -> String {
        let EntityInfo { path, name, .. } = self.info();
        arn(account, Self::KIND, path, name)
    }
}

/// Properties of an entity that policies can use.
#[derive(Debug, Clone, Copy)]
pub struct EntityInfo<'a> {
    /// Path.
    pub path: &'a str,
    /// Name, with the case that it was created with.
    pub name: &'a str,
    /// Tags.
    pub tags: &'a [(String, String)],
    /// ARN of the permissions boundary.
    pub boundary: Option<&'a str>,
}

/// Returns the ARN of an entity.
pub fn arn(account: AccountId, kind: &str, path: &str, name: &str) -> String {
    format!("arn:aws:iam::{account}:{kind}{path}{name}")
}

/// Returns the ARN of the root user of an account.
pub(super) fn root_arn(account: AccountId) -> String {
    format!("arn:aws:iam::{account}:root")
}

/// An entity that can have policies.
pub trait HasPolicies: Entity {
    /// Characters of all inline policies together, without white space.
    const INLINE_CHARS_MAX: usize;

    /// Policies of the entity.
    fn policies(&self) -> &EntityPolicies;

    /// Policies of the entity, for changes.
    fn policies_mut(&mut self) -> &mut EntityPolicies;
}

/// An entity that can have a permissions boundary.
pub trait HasBoundary: HasPolicies {
    /// ARN of the permissions boundary, for changes.
    fn boundary_mut(&mut self) -> &mut Option<String>;
}

/// An entity that can have tags.
pub trait HasTags: Entity {
    /// Tags, for changes.
    fn tags_mut(&mut self) -> &mut Tags;
}

impl Entity for User {
    const KIND: &'static str = "user";
    const KEY: fn(AccountId, &str) -> RowKey = identity_keys::user;
    const ALL: fn(AccountId) -> RowKey = identity_keys::users;

    fn info(&self) -> EntityInfo<'_> {
        let Self { path, name, tags, boundary, .. } = self;
        EntityInfo { path, name, tags, boundary: boundary.as_deref() }
    }
}

impl Entity for Group {
    const KIND: &'static str = "group";
    const KEY: fn(AccountId, &str) -> RowKey = identity_keys::group;
    const ALL: fn(AccountId) -> RowKey = identity_keys::groups;

    fn info(&self) -> EntityInfo<'_> {
        EntityInfo { path: &self.path, name: &self.name, tags: &[], boundary: None }
    }
}

impl Entity for Role {
    const KIND: &'static str = "role";
    const KEY: fn(AccountId, &str) -> RowKey = identity_keys::role;
    const ALL: fn(AccountId) -> RowKey = identity_keys::roles;

    fn info(&self) -> EntityInfo<'_> {
        let Self { path, name, tags, boundary, .. } = self;
        EntityInfo { path, name, tags, boundary: boundary.as_deref() }
    }
}

impl Entity for ManagedPolicy {
    const KIND: &'static str = "policy";
    const KEY: fn(AccountId, &str) -> RowKey = identity_keys::policy;
    const ALL: fn(AccountId) -> RowKey = identity_keys::policies;

    fn info(&self) -> EntityInfo<'_> {
        EntityInfo { path: &self.path, name: &self.name, tags: &self.tags, boundary: None }
    }
}

/// The name of a provider is its URL without the scheme.
impl Entity for OidcProvider {
    const KIND: &'static str = "oidc-provider";
    const KEY: fn(AccountId, &str) -> RowKey = identity_keys::oidc_provider;
    const ALL: fn(AccountId) -> RowKey = identity_keys::oidc_providers;

    fn info(&self) -> EntityInfo<'_> {
        EntityInfo { path: "/", name: &self.url, tags: &self.tags, boundary: None }
    }
}

// <https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html#reference_iam-quotas-entity-length>
impl HasPolicies for User {
    const INLINE_CHARS_MAX: usize = 2048;

    fn policies(&self) -> &EntityPolicies {
        &self.policies
    }

    fn policies_mut(&mut self) -> &mut EntityPolicies {
        &mut self.policies
    }
}

impl HasPolicies for Group {
    const INLINE_CHARS_MAX: usize = 5120;

    fn policies(&self) -> &EntityPolicies {
        &self.policies
    }

    fn policies_mut(&mut self) -> &mut EntityPolicies {
        &mut self.policies
    }
}

impl HasPolicies for Role {
    const INLINE_CHARS_MAX: usize = 10_240;

    fn policies(&self) -> &EntityPolicies {
        &self.policies
    }

    fn policies_mut(&mut self) -> &mut EntityPolicies {
        &mut self.policies
    }
}

impl HasBoundary for User {
    fn boundary_mut(&mut self) -> &mut Option<String> {
        &mut self.boundary
    }
}

impl HasBoundary for Role {
    fn boundary_mut(&mut self) -> &mut Option<String> {
        &mut self.boundary
    }
}

impl HasTags for User {
    fn tags_mut(&mut self) -> &mut Tags {
        &mut self.tags
    }
}

impl HasTags for Role {
    fn tags_mut(&mut self) -> &mut Tags {
        &mut self.tags
    }
}

impl HasTags for ManagedPolicy {
    fn tags_mut(&mut self) -> &mut Tags {
        &mut self.tags
    }
}

impl HasTags for OidcProvider {
    fn tags_mut(&mut self) -> &mut Tags {
        &mut self.tags
    }
}
