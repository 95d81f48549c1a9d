//! GetAccountSummary: numbers of entities in the account, and their quotas.

use super::Error;
use super::context::ConditionKeys;
use super::context::IamContext;
use crate::base::AccountId;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::Empty;

/// Value of a quota that this server does not limit.
const ANY: u64 = i32::MAX as u64;

/// Checks that the caller is allowed this action on the account.
pub fn authorize(call: &IamContext<'_>) -> Result<(), Error> {
    call.authorize("*", &[], &ConditionKeys::default()).map(drop)
}

/// Returns the entries of the reply. Counts all users, roles and policies of the account, so it is too slow
/// for frequent calls.
pub async fn get(call: &IamContext<'_>) -> Result<Vec<(&'static str, u64)>, Error> {
    authorize(call)?;
    let root_keys = count(call, identity_keys::keys_of(call.account, "")).await?;
    let has_root_key = root_keys > 0 || call.account == AccountId::MAIN;
    Ok(vec![
        ("Users", count(call, identity_keys::users(call.account)).await?),
        ("Groups", count(call, identity_keys::groups(call.account)).await?),
        ("Roles", count(call, identity_keys::roles(call.account)).await?),
        ("Policies", count(call, identity_keys::policies(call.account)).await?),
        ("Providers", count(call, identity_keys::oidc_providers(call.account)).await?),
        ("AccountAccessKeysPresent", u64::from(has_root_key)),
        ("AccountMFAEnabled", 0),
        ("MFADevices", 0),
        ("InstanceProfiles", 0),
        ("ServerCertificates", 0),
        ("UsersQuota", ANY),
        ("GroupsQuota", ANY),
        ("RolesQuota", ANY),
        ("PoliciesQuota", ANY),
        ("AccessKeysPerUserQuota", 2),
        ("GroupsPerUserQuota", 10),
        ("VersionsPerPolicyQuota", 5),
        ("AttachedPoliciesPerUserQuota", 20),
        ("AttachedPoliciesPerGroupQuota", 20),
        ("AttachedPoliciesPerRoleQuota", 20),
        ("UserPolicySizeQuota", 2048),
        ("GroupPolicySizeQuota", 5120),
        ("RolePolicySizeQuota", 10_240),
        ("PolicySizeQuota", 6144),
        ("AssumeRolePolicySizeQuota", 8192),
    ])
}

async fn count(call: &IamContext<'_>, prefix: RowKey) -> Result<u64, Error> {
    let mut count = 0;
    call.service.for_each_row(prefix, |_, _: Empty| count += 1).await?;
    Ok(count)
}
