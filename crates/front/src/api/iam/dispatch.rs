//! The function that answers each action of IAM. The match names every action, so an action without a function does not
//! compile.

use std::future::Future;
use std::pin::Pin;

use super::IamRequest;
use super::access_keys;
use super::account;
use super::action::IamAction;
use super::attached_policies;
use super::groups;
use super::inline_policies;
use super::login_profiles;
use super::oidc_providers;
use super::policies;
use super::policy_versions;
use super::roles;
use super::simulation;
use super::tags;
use super::users;
use crate::s3::error::Error;
use crate::store::records::Group;
use crate::store::records::ManagedPolicy;
use crate::store::records::OidcProvider;
use crate::store::records::Role;
use crate::store::records::User;

/// A reply in progress.
type ReplyFuture<'a> = Pin<Box<dyn Future<Output = Result<(), Error>> + 'a>>;

impl<'a> IamRequest<'a> {
    /// Passes the request to the function that answers it. The future is boxed here and not in the match, because an
    /// unoptimized build would reserve stack for the futures of all actions there.
    fn answer<F: Future<Output = Result<(), Error>> + 'a>(
        self,
        answer: impl FnOnce(Self) -> F,
    ) -> ReplyFuture<'a> {
        Box::pin(answer(self))
    }
}

/// Answers a request: writes the elements of its reply.
#[rustfmt::skip] // One line for each action.
#[expect(clippy::too_many_lines, reason = "one line for each action")]
pub fn answer(action: IamAction, request: IamRequest<'_>) -> ReplyFuture<'_> {
    use IamAction as A;
    match action {
        A::CreateUser => request.answer(users::create),
        A::GetUser => request.answer(users::get),
        A::ListUsers => request.answer(users::list),
        A::UpdateUser => request.answer(users::update),
        A::DeleteUser => request.answer(users::delete),

        A::CreateAccessKey => request.answer(access_keys::create),
        A::ListAccessKeys => request.answer(access_keys::list),
        A::UpdateAccessKey => request.answer(access_keys::update),
        A::DeleteAccessKey => request.answer(access_keys::delete),
        A::GetAccessKeyLastUsed => request.answer(access_keys::last_used),

        A::CreateGroup => request.answer(groups::create),
        A::GetGroup => request.answer(groups::get),
        A::ListGroups => request.answer(groups::list),
        A::ListGroupsForUser => request.answer(groups::list_for_user),
        A::UpdateGroup => request.answer(groups::update),
        A::DeleteGroup => request.answer(groups::delete),
        A::AddUserToGroup => request.answer(groups::add_user),
        A::RemoveUserFromGroup => request.answer(groups::remove_user),

        A::CreateRole => request.answer(roles::create),
        A::GetRole => request.answer(roles::get),
        A::ListRoles => request.answer(roles::list),
        A::UpdateRole => request.answer(roles::update),
        A::UpdateRoleDescription => request.answer(roles::update_description),
        A::UpdateAssumeRolePolicy => request.answer(roles::update_trust_policy),
        A::DeleteRole => request.answer(roles::delete),

        A::CreatePolicy => request.answer(policies::create),
        A::GetPolicy => request.answer(policies::get),
        A::ListPolicies => request.answer(policies::list),
        A::DeletePolicy => request.answer(policies::delete),
        A::ListEntitiesForPolicy => request.answer(policies::list_entities),
        A::CreatePolicyVersion => request.answer(policy_versions::create),
        A::GetPolicyVersion => request.answer(policy_versions::get),
        A::ListPolicyVersions => request.answer(policy_versions::list),
        A::SetDefaultPolicyVersion => request.answer(policy_versions::set_default),
        A::DeletePolicyVersion => request.answer(policy_versions::delete),

        A::AttachUserPolicy => request.answer(attached_policies::attach::<User>),
        A::AttachGroupPolicy => request.answer(attached_policies::attach::<Group>),
        A::AttachRolePolicy => request.answer(attached_policies::attach::<Role>),
        A::DetachUserPolicy => request.answer(attached_policies::detach::<User>),
        A::DetachGroupPolicy => request.answer(attached_policies::detach::<Group>),
        A::DetachRolePolicy => request.answer(attached_policies::detach::<Role>),
        A::ListAttachedUserPolicies => request.answer(attached_policies::list::<User>),
        A::ListAttachedGroupPolicies => request.answer(attached_policies::list::<Group>),
        A::ListAttachedRolePolicies => request.answer(attached_policies::list::<Role>),

        A::PutUserPolicy => request.answer(inline_policies::put::<User>),
        A::PutGroupPolicy => request.answer(inline_policies::put::<Group>),
        A::PutRolePolicy => request.answer(inline_policies::put::<Role>),
        A::GetUserPolicy => request.answer(inline_policies::get::<User>),
        A::GetGroupPolicy => request.answer(inline_policies::get::<Group>),
        A::GetRolePolicy => request.answer(inline_policies::get::<Role>),
        A::DeleteUserPolicy => request.answer(inline_policies::delete::<User>),
        A::DeleteGroupPolicy => request.answer(inline_policies::delete::<Group>),
        A::DeleteRolePolicy => request.answer(inline_policies::delete::<Role>),
        A::ListUserPolicies => request.answer(inline_policies::list::<User>),
        A::ListGroupPolicies => request.answer(inline_policies::list::<Group>),
        A::ListRolePolicies => request.answer(inline_policies::list::<Role>),

        A::PutUserPermissionsBoundary => request.answer(attached_policies::put_boundary::<User>),
        A::PutRolePermissionsBoundary => request.answer(attached_policies::put_boundary::<Role>),
        A::DeleteUserPermissionsBoundary => request.answer(attached_policies::delete_boundary::<User>),
        A::DeleteRolePermissionsBoundary => request.answer(attached_policies::delete_boundary::<Role>),

        A::TagUser => request.answer(tags::tag::<User>),
        A::TagRole => request.answer(tags::tag::<Role>),
        A::TagPolicy => request.answer(tags::tag::<ManagedPolicy>),
        A::TagOpenIDConnectProvider => request.answer(tags::tag::<OidcProvider>),
        A::UntagUser => request.answer(tags::untag::<User>),
        A::UntagRole => request.answer(tags::untag::<Role>),
        A::UntagPolicy => request.answer(tags::untag::<ManagedPolicy>),
        A::UntagOpenIDConnectProvider => request.answer(tags::untag::<OidcProvider>),
        A::ListUserTags => request.answer(tags::list::<User>),
        A::ListRoleTags => request.answer(tags::list::<Role>),
        A::ListPolicyTags => request.answer(tags::list::<ManagedPolicy>),
        A::ListOpenIDConnectProviderTags => request.answer(tags::list::<OidcProvider>),

        A::CreateOpenIDConnectProvider => request.answer(oidc_providers::create),
        A::GetOpenIDConnectProvider => request.answer(oidc_providers::get),
        A::ListOpenIDConnectProviders => request.answer(oidc_providers::list),
        A::DeleteOpenIDConnectProvider => request.answer(oidc_providers::delete),
        A::AddClientIDToOpenIDConnectProvider => request.answer(oidc_providers::add_client_id),
        A::RemoveClientIDFromOpenIDConnectProvider => request.answer(oidc_providers::remove_client_id),
        A::UpdateOpenIDConnectProviderThumbprint => request.answer(oidc_providers::set_thumbprints),

        A::GetAccountSummary => request.answer(account::summary),
        A::ListAccountAliases => request.answer(|r| account::empty_list(r, "AccountAliases")),
        A::ListInstanceProfiles => request.answer(|r| account::empty_list(r, "InstanceProfiles")),
        A::ListInstanceProfilesForRole => request.answer(|r| account::empty_list(r, "InstanceProfiles")),
        A::ListMFADevices => request.answer(|r| account::empty_list(r, "MFADevices")),
        A::ListVirtualMFADevices => request.answer(|r| account::empty_list(r, "VirtualMFADevices")),
        A::ListSigningCertificates => request.answer(|r| account::empty_list(r, "Certificates")),
        A::ListSSHPublicKeys => request.answer(|r| account::empty_list(r, "SSHPublicKeys")),
        A::ListServiceSpecificCredentials => request.answer(|r| account::empty_list(r, "ServiceSpecificCredentials")),
        A::ListServerCertificates => request.answer(|r| account::empty_list(r, "ServerCertificateMetadataList")),
        A::ListSAMLProviders => request.answer(|r| account::empty_list(r, "SAMLProviderList")),
        A::GetInstanceProfile => request.answer(|r| account::no_such(r, "InstanceProfile")),

        A::CreateLoginProfile => request.answer(login_profiles::create),
        A::GetLoginProfile => request.answer(login_profiles::get),
        A::UpdateLoginProfile => request.answer(login_profiles::update),
        A::DeleteLoginProfile => request.answer(login_profiles::delete),
        A::ChangePassword => request.answer(login_profiles::change_password),
        A::GetAccountPasswordPolicy => request.answer(login_profiles::get_policy),
        A::UpdateAccountPasswordPolicy => request.answer(login_profiles::put_policy),
        A::DeleteAccountPasswordPolicy => request.answer(login_profiles::delete_policy),

        A::SimulateCustomPolicy => request.answer(simulation::simulate_custom),
        A::SimulatePrincipalPolicy => request.answer(simulation::simulate_principal),
    }
}
