//! Adds the rows of later formats to IAM data of earlier ones. `ops::upgrade` runs these steps once.

use super::Error;
use super::IamService;
use super::lineage::entity_source;
use crate::base::AccountId;
use crate::base::EntityKind;
use crate::base::Lineage;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::store::Expect;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::Account;
use crate::store::records::CredentialState;
use crate::store::records::FileShare;
use crate::store::records::Invitation;
use crate::store::records::Login;
use crate::store::records::Record;
use crate::store::records::Role;
use crate::store::records::User;

impl IamService {
    /// Returns whether the upgrade is complete.
    pub(crate) async fn is_upgraded(&self) -> Result<bool, Error> {
        Ok(self.record::<CredentialState>(&identity_keys::root_state()).await?.is_some())
    }

    /// Returns the main account and all others.
    pub(crate) async fn all_accounts(&self) -> Result<Vec<AccountId>, Error> {
        let mut accounts = vec![AccountId::MAIN];
        self.for_each_row(identity_keys::accounts(), |_, account: Account| accounts.push(account.id)).await?;
        Ok(accounts)
    }

    /// Binds all trust policies to the users and roles that have their names now.
    pub(crate) async fn upgrade_accounts(&self) -> Result<(), Error> {
        for account in self.all_accounts().await? {
            let mut roles = Vec::new();
            self.for_each_row(identity_keys::roles(account), |_, role: Role| roles.push(role)).await?;
            for role in roles {
                let parsed = PolicyDocument::parse(&role.trust, PolicyType::Trust).inspect_err(|error| {
                    tracing::warn!(
                        %account,
                        role = role.name,
                        %error,
                        "a trust policy cannot be read; the role cannot be assumed until it gets a new one"
                    );
                });
                let Ok(policy) = parsed else { continue };
                self.add_row(
                    identity_keys::trusted_ids(account, &role.id),
                    &self.principal_ids(&policy, account).await?,
                )
                .await?;
            }
            self.upgrade_invitations(account).await?;
        }
        Ok(())
    }

    /// Returns the shares that releases before format 14 listed for a user, although they may give no access now, and then those of
    /// the user's disabled groups.
    pub(crate) async fn shares_at_upgrade(
        &self,
        account: AccountId,
        user: &User,
    ) -> Result<[Vec<(String, FileShare)>; 2], Error> {
        let (mut listed, mut hidden) = (self.drop_orphans(account, &user.id).await?, Vec::new());
        for group in self.memberships(account, user).await? {
            let shares = if group.is_disabled { &mut hidden } else { &mut listed };
            shares.extend(self.drop_orphans(account, &group.id).await?);
        }
        Ok([listed, hidden])
    }

    /// Returns the buckets of all home folders.
    pub(crate) async fn home_buckets(&self) -> Result<Vec<String>, Error> {
        let mut homes = Vec::new();
        let add = |_: &_, login: Login| homes.extend(login.home.map(|home| home.bucket));
        self.for_each_row(identity_keys::all_of(identity_keys::Kind::Login), add).await?;
        Ok(homes)
    }

    /// Makes the invitations of an account end with their creators.
    async fn upgrade_invitations(&self, account: AccountId) -> Result<(), Error> {
        let mut invitations = Vec::new();
        let add = |key: &RowKey, invitation: Invitation| {
            invitations.push((identity_keys::names(key).concat(), invitation.creator))
        };
        self.for_each_row(identity_keys::invitations(account), add).await?;
        for (id, creator) in invitations {
            let resource: Vec<&str> = creator.splitn(6, ':').last().unwrap_or_default().split('/').collect();
            let (kind, name) = match resource[..] {
                ["user", .., name] => (EntityKind::User, name),
                ["assumed-role", name, ..] => (EntityKind::Role, name),
                _ => (EntityKind::User, ""),
            };
            let lineage = match name {
                "" if account == AccountId::MAIN => self.root_caller.lineage.clone(),
                "" => continue,
                // An empty id belongs to no entity.
                name => {
                    let id = self.entity_id(account, kind, name).await?.unwrap_or_default();
                    Lineage::default().with(entity_source(account, kind, name, &id))
                }
            };
            self.add_row(
                identity_keys::invitation_state(account, &id),
                &CredentialState { lineage, ..CredentialState::default() },
            )
            .await?;
        }
        Ok(())
    }

    /// Completes the upgrade. Root sessions of earlier formats end when the root credentials differ from the present ones.
    pub(crate) async fn finish_upgrade(&self) -> Result<(), Error> {
        let state =
            CredentialState { lineage: self.root_caller.lineage.clone(), ..CredentialState::default() };
        self.add_row(identity_keys::root_state(), &state).await
    }

    /// Writes a row unless it exists.
    async fn add_row(&self, key: RowKey, record: &impl Record) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Absent(key.clone()));
        transaction.put(key, record);
        Ok(self.store.identities().commit(transaction).await.map(drop)?)
    }
}
