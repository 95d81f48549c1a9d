//! Groups that the directory no longer has under the name in their path. They were renamed, moved or deleted, and only an
//! administrator knows which. Until then their former members keep the Deny statements, and the job reports the group.

use super::directory::GROUPS_KEY;
use super::mapping::MappedGroups;
use super::mapping::dn_in;
use super::rights::values;
use crate::base::AccountId;
use crate::client::ldap::DirectorySession;
use crate::client::ldap::LdapError;
use crate::config::Dn;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::records::EntityPolicies;
use crate::store::records::Group;
use crate::store::records::Tags;

/// Claim with the name of a group whose policies only deny something to the person.
pub(super) const DENYING_KEY: &str = "holdall:DenyingGroup";

/// Returns the names of all groups in the claims of a person.
fn groups(claims: &Tags) -> Vec<Dn> {
    values(claims, GROUPS_KEY).chain(values(claims, DENYING_KEY)).filter_map(Dn::parse).collect()
}

/// Adds to the new claims of a person the mapped groups of the earlier claims that the directory no longer has.
pub(super) async fn keep(
    directory: &mut DirectorySession<'_>,
    mapped: &MappedGroups,
    before: &Tags,
    claims: &mut Tags,
) -> Result<(), LdapError> {
    let present: Vec<String> = groups(claims).iter().map(Dn::key).collect();
    for group in groups(before) {
        let key = group.key();
        if mapped.contains_key(&key) && !present.contains(&key) && directory.group_at(&group).await?.is_none()
        {
            claims.push((DENYING_KEY.to_owned(), group.ascii()));
        }
    }
    Ok(())
}

impl IamService {
    /// Returns a message about the first such group that denies something. Its new members escape that.
    pub(super) async fn lost_denial(
        &self,
        directory: &mut DirectorySession<'_>,
        mapped: &MappedGroups,
    ) -> Result<Option<String>, Error> {
        for group in mapped.values().flatten() {
            let Some(dn) = dn_in(&group.path) else { continue };
            let denying = Group { is_disabled: true, ..group.clone() };
            let denies =
                self.policies_in_force(AccountId::MAIN, &denying).await? != EntityPolicies::default();
            if denies && directory.group_at(&dn).await?.is_none() {
                let name = &group.name;
                return Ok(Some(format!(
                    "the group {name} has a Deny, but ldap.group_base has no {dn}: change the path of the group, or delete it"
                )));
            }
        }
        Ok(None)
    }
}
