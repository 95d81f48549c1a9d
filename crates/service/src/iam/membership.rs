//! The one answer to "in which groups is this user": those of IAM, and those that stand for groups of a directory or provider.

use serde_json::Value;

use super::Error;
use super::IamService;
use super::external::mapping::key_in;
use super::load_caller::PolicySet;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Principal;
use crate::store::records::EntityPolicies;
use crate::store::records::Group;
use crate::store::records::User;

/// Returns a policy with only its Deny statements, or `None` if it has none.
fn denials(text: &str, is_of_directory: bool) -> Result<Option<String>, Error> {
    // On MinIO, a disabled group of its own takes all permissions from its members instead.
    if PolicySet::of(text)?.documents.iter().any(|document| document.is_minio()) && !is_of_directory {
        return Ok(None);
    }
    let mut document: Value = serde_json::from_str(text).unwrap_or_default();
    let mut statements = match document["Statement"].take() {
        Value::Array(statements) => statements,
        statement => vec![statement],
    };
    statements.retain(|statement| statement["Effect"] == "Deny");
    let has_denials = !statements.is_empty();
    document["Statement"] = statements.into();
    Ok(has_denials.then(|| document.to_string()))
}

impl IamService {
    /// Returns all groups of a user, also the disabled ones.
    pub(super) async fn memberships(&self, account: AccountId, user: &User) -> Result<Vec<Group>, Error> {
        let mut groups = Vec::new();
        for name in &user.groups {
            groups.extend(self.entity::<Group>(account, name).await?);
        }
        let mut mapped = self.external_groups(&user.id).await?;
        mapped.retain(|group| groups.iter().all(|known| known.id != group.id));
        groups.extend(mapped);
        Ok(groups)
    }

    /// Returns the enabled groups of a caller.
    pub(crate) async fn groups_of(&self, caller: &Caller) -> Result<Vec<Group>, Error> {
        let Principal::User { name, .. } = &caller.principal else { return Ok(Vec::new()) };
        self.enabled_groups(caller.account, name).await
    }

    /// Returns the enabled groups of the user with this name.
    pub(super) async fn enabled_groups(&self, account: AccountId, name: &str) -> Result<Vec<Group>, Error> {
        let Some(user) = self.entity::<User>(account, name).await? else { return Ok(Vec::new()) };
        let mut groups = self.memberships(account, &user).await?;
        groups.retain(|group| !group.is_disabled);
        Ok(groups)
    }

    /// Returns the policies that a group gives its members. A disabled group only denies, so disabling it never widens access.
    pub(super) async fn policies_in_force(
        &self,
        account: AccountId,
        group: &Group,
    ) -> Result<EntityPolicies, Error> {
        if !group.is_disabled {
            return Ok(group.policies.clone());
        }
        let (mut texts, mut policies) = (group.policies.inline.clone(), EntityPolicies::default());
        for arn in &group.policies.attached {
            texts.extend(self.managed_policy(account, arn).await?.map(|text| (arn.clone(), text)));
        }
        for (name, text) in texts {
            policies.inline.extend(denials(&text, key_in(&group.path).is_some())?.map(|text| (name, text)));
        }
        Ok(policies)
    }
}
