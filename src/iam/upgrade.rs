//! Adds the rows of format 4 to IAM data of earlier formats. `ops::upgrade` runs these steps once.

use super::Error;
use super::IamService;
use crate::base::AccountId;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::store::Expect;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::Account;
use crate::store::records::CredentialState;
use crate::store::records::Login;
use crate::store::records::Role;

impl IamService {
    /// Returns whether the upgrade is complete.
    pub(crate) async fn is_upgraded(&self) -> Result<bool, Error> {
        Ok(self.record::<CredentialState>(&identity_keys::root_state()).await?.is_some())
    }

    /// Binds all trust policies to the users and roles that have their names now. Returns the buckets of all home folders.
    pub(crate) async fn upgrade_accounts(&self) -> Result<Vec<String>, Error> {
        let (mut accounts, mut homes) = (vec![AccountId::MAIN], Vec::new());
        self.for_each_row(identity_keys::accounts(), |_, account: Account| accounts.push(account.id)).await?;
        for account in accounts {
            let add_home = |_: &_, login: Login| homes.extend(login.home.map(|home| home.bucket));
            self.for_each_row(identity_keys::logins(account), add_home).await?;
            let mut roles = Vec::new();
            self.for_each_row(identity_keys::roles(account), |_, role: Role| roles.push(role)).await?;
            for role in roles {
                let Ok(policy) = PolicyDocument::parse(&role.trust, PolicyType::Trust) else { continue };
                let (key, mut transaction) =
                    (identity_keys::trusted_ids(account, &role.id), Transaction::new());
                transaction.expect(Expect::Absent(key.clone()));
                transaction.put(key, &self.principal_ids(&policy, account).await?);
                self.store.identities().commit(transaction).await?;
            }
        }
        Ok(homes)
    }

    /// Completes the upgrade. Root sessions of earlier formats end when the root credentials differ from the present ones.
    pub(crate) async fn finish_upgrade(&self) -> Result<(), Error> {
        let state =
            CredentialState { lineage: self.root_caller.lineage.clone(), ..CredentialState::default() };
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Absent(identity_keys::root_state()));
        transaction.put(identity_keys::root_state(), &state);
        self.store.identities().commit(transaction).await?;
        Ok(())
    }
}
