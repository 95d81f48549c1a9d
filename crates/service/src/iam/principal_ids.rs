//! Finds the unique ids of the users and roles that bucket policies and trust policies name
//! ([`binding`](crate::policy::binding)).
//!
//! A trust policy can name a user or role before it exists. Its id is chosen then, and goes to the first entity of that
//! name that an administrator creates. A person who registers the name gets another id.

use std::collections::BTreeMap;

use super::Error;
use super::IamService;
use super::entity::Entity;
use super::id;
use super::transaction::IamTransaction;
use crate::base::AccountId;
use crate::policy::IdentityReference;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::binding;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::AwaitedId;
use crate::store::records::PrincipalIds;
use crate::store::records::Role;
use crate::store::records::User;

/// A user, role or session of a role in a policy.
struct NamedPrincipal<'a> {
    /// Key in [`PrincipalIds`].
    key: String,
    account: AccountId,
    /// Last field of the ARN.
    resource: &'a str,
}

impl<'a> NamedPrincipal<'a> {
    /// Returns the principals of a policy. ARNs without an account belong to `owner`.
    fn all(policy: &'a PolicyDocument, owner: AccountId) -> Vec<Self> {
        let named = policy.identities().filter_map(|identity| match identity {
            IdentityReference::Arn(account, resource) => Some(Self::new(account, resource, owner)),
            _ => None,
        });
        named.filter(|named| matches!(named.kind(), "user" | "role" | "assumed-role")).collect()
    }

    fn new(account: Option<AccountId>, resource: &'a str, owner: AccountId) -> Self {
        Self { key: binding::key(account, resource), account: account.unwrap_or(owner), resource }
    }

    fn kind(&self) -> &'a str {
        self.resource.split('/').next().unwrap_or_default()
    }

    /// Returns the names of the role and of the session, if the principal is a session.
    fn session(&self) -> Option<(&'a str, &'a str)> {
        self.resource.strip_prefix("assumed-role/")?.split_once('/')
    }

    /// Returns the key of the row with the id that the user or role will get.
    fn awaited(&self) -> RowKey {
        let role = self.session().map(|(role, _)| format!("role/{role}"));
        identity_keys::awaited_id(self.account, role.as_deref().unwrap_or(self.resource))
    }

    /// Returns the unique id of the principal from that of its user or role.
    fn id(&self, entity: &str) -> String {
        self.session().map_or_else(|| entity.to_owned(), |(_, session)| format!("{entity}:{session}"))
    }
}

impl IamService {
    /// Returns the id of the user or role that has the name of a principal now.
    async fn current_id(&self, named: &NamedPrincipal<'_>) -> Result<Option<String>, Error> {
        let account = named.account;
        if let Some((name, _)) = named.session() {
            return Ok(self
                .entity::<Role>(account, name)
                .await?
                .filter(|role| role.name == name)
                .map(|role| role.id));
        }
        let name = named.resource.rsplit('/').next().unwrap_or_default();
        let found = match named.kind() {
            "user" => self.entity::<User>(account, name).await?.map(|user| (user.arn(account), user.id)),
            _ => self.entity::<Role>(account, name).await?.map(|role| (role.arn(account), role.id)),
        };
        let expected = format!("arn:aws:iam::{account}:{}", named.resource);
        Ok(found.filter(|(arn, _)| *arn == expected).map(|(_, id)| id))
    }

    fn new_id(&self, named: &NamedPrincipal<'_>) -> String {
        id::unique(if named.kind() == "user" { "AIDA" } else { "AROA" }, self.entropy.as_ref())
    }

    /// Returns the ids for a policy of this account. A principal that does not exist gets an id that none will have.
    pub(super) async fn principal_ids(
        &self,
        policy: &PolicyDocument,
        owner: AccountId,
    ) -> Result<PrincipalIds, Error> {
        let mut ids = BTreeMap::new();
        for named in NamedPrincipal::all(policy, owner) {
            // Policies that were written for AWS name accounts of AWS.
            if self.canonical_id(named.account).await?.is_some() {
                let id = self.current_id(&named).await?.unwrap_or_else(|| {
                    let id = self.new_id(&named);
                    tracing::warn!(
                        principal = named.key,
                        id,
                        "a policy names a user or role that does not exist; it now has this unused id"
                    );
                    id
                });
                ids.insert(named.key.clone(), named.id(&id));
            }
        }
        Ok(PrincipalIds(ids))
    }

    /// Returns the ids for the policy of a bucket. `owner` is the canonical id of its owner.
    pub(crate) async fn bucket_principal_ids(
        &self,
        policy: &PolicyDocument,
        owner: &str,
    ) -> Result<PrincipalIds, Error> {
        match self.account_of(owner).await? {
            Some(owner) => self.principal_ids(policy, owner).await,
            None => Ok(PrincipalIds::default()),
        }
    }

    /// Returns the policy of a bucket for a client. Principals that were deleted or renamed appear as their ids.
    pub(crate) async fn show_bucket_policy(
        &self,
        text: String,
        ids: &PrincipalIds,
        owner: &str,
    ) -> Result<String, Error> {
        match self.account_of(owner).await? {
            Some(owner) => self.show_policy(text, ids, owner).await,
            None => Ok(text),
        }
    }

    /// Returns a role for a client, in the same way.
    pub(super) async fn show_role(&self, account: AccountId, mut role: Role) -> Result<Role, Error> {
        role.trust =
            self.show_policy(role.trust.clone(), &self.trusted_ids(account, &role).await?, account).await?;
        Ok(role)
    }

    async fn show_policy(&self, text: String, ids: &PrincipalIds, owner: AccountId) -> Result<String, Error> {
        let mut outdated = BTreeMap::new();
        for (key, id) in &ids.0 {
            let Some((account, resource)) = key.split_once(':') else { continue };
            let named = NamedPrincipal::new(account.parse().ok(), resource, owner);
            let awaited = self.record::<AwaitedId>(&named.awaited()).await?.map(|awaited| awaited.0);
            let current = self.current_id(&named).await?.or(awaited);
            if current.map(|current| named.id(&current)).as_ref() != Some(id) {
                outdated.insert(key.clone(), id.clone());
            }
        }
        Ok(binding::show_ids(text, &outdated))
    }

    /// Reads the ids for the trust policy of a role.
    pub(super) async fn trusted_ids(&self, account: AccountId, role: &Role) -> Result<PrincipalIds, Error> {
        Ok(self.record(&identity_keys::trusted_ids(account, &role.id)).await?.unwrap_or_default())
    }
}

/// Writes the ids for the trust policy of a role, which has been checked.
pub(super) async fn bind_trust(transaction: &mut IamTransaction<'_>, role: &Role) -> Result<(), Error> {
    let (service, account) = (transaction.call.service, transaction.call.account);
    let Ok(policy) = PolicyDocument::parse(&role.trust, PolicyType::Trust) else { return Ok(()) };
    let mut ids = BTreeMap::new();
    // The ids that this transaction has chosen, beginning with that of the role itself.
    let mut chosen = vec![(awaited_key::<Role>(account, (&role.path, &role.name)), role.id.clone())];
    for named in NamedPrincipal::all(&policy, account) {
        if service.canonical_id(named.account).await?.is_none() {
            continue;
        }
        let key = named.awaited();
        let known = chosen.iter().find(|(chosen, _)| *chosen == key).map(|(_, id)| id.clone());
        let id = if let Some(id) = known.or(service.current_id(&named).await?) {
            id
        } else {
            let awaited =
                transaction.read(key.clone()).await?.unwrap_or_else(|| AwaitedId(service.new_id(&named)));
            transaction.put_row(key.clone(), &awaited);
            chosen.push((key, awaited.0.clone()));
            awaited.0
        };
        ids.insert(named.key.clone(), named.id(&id));
    }
    transaction.put_row(identity_keys::trusted_ids(account, &role.id), &PrincipalIds(ids));
    Ok(())
}

fn awaited_key<E: Entity>(account: AccountId, (path, name): (&str, &str)) -> RowKey {
    identity_keys::awaited_id(account, &format!("{}{path}{name}", E::KIND))
}

/// Replaces the id of a new user or role with this path and name, if a trust policy already names it.
pub(super) async fn take_awaited<E: Entity>(
    transaction: &mut IamTransaction<'_>,
    place: (&str, &str),
    id: &mut String,
) -> Result<(), Error> {
    let key = awaited_key::<E>(transaction.call.account, place);
    if let Some(AwaitedId(awaited)) = transaction.read(key.clone()).await? {
        *id = awaited;
        transaction.delete(key);
    }
    Ok(())
}
