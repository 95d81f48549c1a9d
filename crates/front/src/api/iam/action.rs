//! The actions of IAM and STS that this server supports, by their names in the parameter `Action`.

use std::str::FromStr;

/// The parameter `Action` names no action of the service, or one that this server does not support.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnknownAction;

macro_rules! actions {
    ($(#[$doc:meta])* $service:ident: $($action:ident)*) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum $service {
            $(#[doc = concat!("`", stringify!($action), "`")] $action,)*
        }

        impl $service {
            /// Every action, in the order of the table.
            pub const ALL: &[Self] = &[$(Self::$action,)*];

            /// The name in requests and in AWS's documentation.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$action => stringify!($action),)* }
            }
        }

        impl FromStr for $service {
            type Err = UnknownAction;

            fn from_str(name: &str) -> Result<Self, UnknownAction> {
                Self::ALL.iter().copied().find(|action| action.name() == name).ok_or(UnknownAction)
            }
        }
    };
}

actions! {
    /// An action of IAM (<https://docs.aws.amazon.com/IAM/latest/APIReference/API_Operations.html>).
    IamAction:

    CreateUser GetUser ListUsers UpdateUser DeleteUser
    CreateAccessKey ListAccessKeys UpdateAccessKey DeleteAccessKey GetAccessKeyLastUsed
    CreateGroup GetGroup ListGroups ListGroupsForUser UpdateGroup DeleteGroup AddUserToGroup RemoveUserFromGroup
    CreateRole GetRole ListRoles UpdateRole UpdateRoleDescription UpdateAssumeRolePolicy DeleteRole

    CreatePolicy GetPolicy ListPolicies DeletePolicy ListEntitiesForPolicy
    CreatePolicyVersion GetPolicyVersion ListPolicyVersions SetDefaultPolicyVersion DeletePolicyVersion

    AttachUserPolicy AttachGroupPolicy AttachRolePolicy
    DetachUserPolicy DetachGroupPolicy DetachRolePolicy
    ListAttachedUserPolicies ListAttachedGroupPolicies ListAttachedRolePolicies
    PutUserPolicy PutGroupPolicy PutRolePolicy
    GetUserPolicy GetGroupPolicy GetRolePolicy
    DeleteUserPolicy DeleteGroupPolicy DeleteRolePolicy
    ListUserPolicies ListGroupPolicies ListRolePolicies
    PutUserPermissionsBoundary PutRolePermissionsBoundary
    DeleteUserPermissionsBoundary DeleteRolePermissionsBoundary

    TagUser TagRole TagPolicy TagOpenIDConnectProvider
    UntagUser UntagRole UntagPolicy UntagOpenIDConnectProvider
    ListUserTags ListRoleTags ListPolicyTags ListOpenIDConnectProviderTags

    CreateOpenIDConnectProvider GetOpenIDConnectProvider ListOpenIDConnectProviders DeleteOpenIDConnectProvider
    AddClientIDToOpenIDConnectProvider RemoveClientIDFromOpenIDConnectProvider
    UpdateOpenIDConnectProviderThumbprint

    GetAccountSummary ListAccountAliases
    ListInstanceProfiles ListInstanceProfilesForRole GetInstanceProfile
    ListMFADevices ListVirtualMFADevices
    ListSigningCertificates ListSSHPublicKeys ListServiceSpecificCredentials ListServerCertificates ListSAMLProviders

    CreateLoginProfile GetLoginProfile UpdateLoginProfile DeleteLoginProfile ChangePassword
    GetAccountPasswordPolicy UpdateAccountPasswordPolicy DeleteAccountPasswordPolicy

    SimulateCustomPolicy SimulatePrincipalPolicy
}

actions! {
    /// An action of STS (<https://docs.aws.amazon.com/STS/latest/APIReference/API_Operations.html>).
    StsAction:

    AssumeRole AssumeRoleWithWebIdentity GetCallerIdentity GetFederationToken GetSessionToken
}

#[cfg(test)]
#[path = "action_tests.rs"]
mod tests;
