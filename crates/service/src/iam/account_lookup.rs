//! Accounts by the names that requests use: canonical id, account number or e-mail address. Other identities by the names
//! that bucket policies use.

use std::sync::Arc;

use super::Error;
use super::IamService;
use super::entity::Entity;
use crate::base::AccountId;
use crate::base::MAIN_CANONICAL_ID;
use crate::policy::IdentityReference;
use crate::store::identity_keys;
use crate::store::records::Account;
use crate::store::records::AccountName;
use crate::store::records::OidcProvider;
use crate::store::records::Role;
use crate::store::records::User;

impl IamService {
    /// Returns the canonical id of an account. `None` if the account does not exist.
    pub(crate) async fn canonical_id(&self, account: AccountId) -> Result<Option<Arc<str>>, Error> {
        if account == AccountId::MAIN {
            return Ok(Some(MAIN_CANONICAL_ID.into()));
        }
        Ok(self.record::<Account>(&identity_keys::account(account)).await?.map(|row| row.canonical_id.into()))
    }

    /// Returns the canonical id of the account with this canonical id or this number of twelve digits.
    pub(crate) async fn account_by_id(&self, id: &str) -> Result<Option<Arc<str>>, Error> {
        if id == MAIN_CANONICAL_ID {
            return Ok(Some(MAIN_CANONICAL_ID.into()));
        }
        match id.parse::<AccountId>() {
            Ok(account) => self.canonical_id(account).await,
            Err(_) => Ok(self.account_by_name(id).await?.filter(|found| **found == *id)),
        }
    }

    /// Returns the canonical id of the account with this e-mail address.
    pub(crate) async fn account_by_email(&self, email: &str) -> Result<Option<Arc<str>>, Error> {
        if email.contains('@') { self.account_by_name(email).await } else { Ok(None) }
    }

    /// Returns whether an identity exists that a bucket policy names. `owner` is the canonical id of the bucket owner.
    pub(crate) async fn has_identity(
        &self,
        identity: IdentityReference<'_>,
        owner: &str,
    ) -> Result<bool, Error> {
        let (account, resource) = match identity {
            IdentityReference::CanonicalUser(id) => return Ok(self.account_by_id(id).await?.is_some()),
            IdentityReference::Account(account) => (account, ""),
            IdentityReference::Arn(account, resource) => (account, resource),
            // Providers with a domain can belong to another account.
            IdentityReference::Claims(provider) if provider.contains('.') => return Ok(true),
            IdentityReference::Claims(provider) => {
                let Some(owner) = self.account_of(owner).await? else { return Ok(false) };
                // The server sets these keys for people of the main account.
                let is_own = owner == AccountId::MAIN && ["jwt", "ldap"].contains(&provider);
                return Ok(is_own || self.has_provider(owner, provider).await?);
            }
        };
        let account = match account {
            Some(account) => Some(account),
            None => self.account_of(owner).await?,
        };
        let Some(account) = account else { return Ok(false) };
        if self.canonical_id(account).await?.is_none() {
            // Policies that were written for AWS name accounts of AWS, for example those that deliver logs.
            return Ok(true);
        }
        let (kind, name) = resource.split_once('/').unwrap_or_default();
        match kind {
            "user" => self.has_entity::<User>(account, resource).await,
            "role" => self.has_entity::<Role>(account, resource).await,
            "assumed-role" => {
                let name = name.split('/').next().unwrap_or_default();
                let role = self.store.identities().get::<Role>(&identity_keys::role(account, name)).await?;
                Ok(role.is_some_and(|role| role.record.name == name))
            }
            "oidc-provider" => self.has_provider(account, name).await,
            // Accounts, and federated users, who have no row.
            _ => Ok(true),
        }
    }

    /// Returns whether an account has the user or role with this ARN. Policies compare path and name exactly.
    async fn has_entity<E: Entity>(&self, account: AccountId, resource: &str) -> Result<bool, Error> {
        let name = resource.rsplit('/').next().unwrap_or_default();
        let row = self.store.identities().get::<E>(&E::KEY(account, name)).await?;
        let expected = format!("arn:aws:iam::{account}:{resource}");
        Ok(row.is_some_and(|row| row.record.arn(account) == expected))
    }

    async fn has_provider(&self, account: AccountId, url: &str) -> Result<bool, Error> {
        let key = identity_keys::oidc_provider(account, url);
        Ok(self.store.identities().get::<OidcProvider>(&key).await?.is_some())
    }

    /// Returns the id of the account with this canonical id.
    pub(crate) async fn account_of(&self, canonical_id: &str) -> Result<Option<AccountId>, Error> {
        if canonical_id == MAIN_CANONICAL_ID {
            return Ok(Some(AccountId::MAIN));
        }
        self.account_named(canonical_id).await
    }

    /// Returns the id of the account with this name, e-mail address or canonical id, except the main one.
    pub(super) async fn account_named(&self, name: &str) -> Result<Option<AccountId>, Error> {
        Ok(self.record::<AccountName>(&identity_keys::account_name(name)).await?.map(|row| row.account))
    }

    async fn account_by_name(&self, name: &str) -> Result<Option<Arc<str>>, Error> {
        match self.account_named(name).await? {
            Some(account) => self.canonical_id(account).await,
            None => Ok(None),
        }
    }
}
