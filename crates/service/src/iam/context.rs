//! Context of a call of IAM or STS: the caller, the account and the action. Authorizes the call.

use super::Error;
use super::IamService;
use super::RequestContext;
use super::entity::root_arn;
use super::external::minio_key_action;
use super::share_link::is_visitor;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Principal;
use crate::policy;
use crate::policy::AccessRequest;
use crate::policy::Authorized;
use crate::policy::ConditionContext;
use crate::policy::Denied;
use crate::policy::RequiredPermission;
use crate::policy::ResourcePolicies;
use crate::s3::error_code::ErrorCode;

/// Actions of MinIO's admin API that read, with the actions of IAM that show the same. A Deny for these also denies the
/// former. Changes name their action of IAM themselves: `IamTransaction::does`.
const IAM_EQUIVALENTS: [(&str, &str); 7] = [
    ("admin:ListUsers", "iam:ListUsers"),
    ("admin:GetUser", "iam:GetUser"),
    ("admin:ListGroups", "iam:ListGroups"),
    ("admin:GetGroup", "iam:GetGroup"),
    ("admin:GetPolicy", "iam:GetPolicy"),
    ("admin:ListUserPolicies", "iam:ListPolicies"),
    ("admin:ListServiceAccounts", "iam:ListAccessKeys"),
];

/// Actions that MinIO allows only for its own users and groups. Its policies therefore give them to people who must not change those
/// of a directory or provider.
const FOR_LOCAL_IDENTITIES: [&str; 5] =
    ["admin:CreateUser", "admin:DeleteUser", "admin:EnableUser", "admin:AddUserToGroup", "admin:EnableGroup"];

/// Parts of the ARNs of users and groups that stand for those of a directory or provider.
const EXTERNAL_PATHS: [&str; 4] = [":user/ldap/", ":user/openid/", ":group/ldap/", ":group/openid/"];

/// An authenticated call of IAM or STS.
pub struct IamContext<'a> {
    pub(super) service: &'a IamService,
    pub(super) context: &'a RequestContext<'a>,
    pub(super) caller: &'a Caller,
    /// Account whose users, groups, roles and policies the call is about.
    pub(super) account: AccountId,
    /// The action in policies, such as `iam:CreateUser`.
    pub(super) action: &'a str,
}

/// Values of condition keys that depend on the input of the call.
#[derive(Debug, Clone, Default)]
pub(super) struct ConditionKeys<'a> {
    /// Tags in the request: `aws:RequestTag/…`.
    pub tags: &'a [(String, String)],
    /// Other condition keys, such as `iam:PolicyARN`, with their values.
    pub keys: Vec<(&'a str, String)>,
}

impl<'a> ConditionKeys<'a> {
    pub(super) const fn tags(tags: &'a [(String, String)]) -> Self {
        Self { tags, keys: Vec::new() }
    }

    pub(super) fn key(key: &'a str, value: impl Into<String>) -> Self {
        Self::default().and(key, Some(value))
    }

    /// Adds a value, if there is one. A key can have several values.
    #[must_use]
    pub(super) fn and(mut self, key: &'a str, value: Option<impl Into<String>>) -> Self {
        self.keys.extend(value.map(|value| (key, value.into())));
        self
    }

    fn has(&self, key: &str) -> bool {
        self.keys.iter().any(|(known, _)| *known == key)
    }

    /// Adds the permissions boundary of the entity, unless the call sets another one.
    pub(super) fn with_boundary(&self, boundary: Option<&str>) -> Self {
        let key = "iam:PermissionsBoundary";
        self.clone().and(key, boundary.filter(|_| !self.has(key)))
    }
}

impl<'a> IamContext<'a> {
    /// Creates the context of a call about the caller's own account.
    ///
    /// # Errors
    /// The request is anonymous, or its credentials cannot be used for this action.
    pub fn new(
        service: &'a IamService,
        context: &'a RequestContext<'a>,
        action: &'a str,
    ) -> Result<Self, Error> {
        let caller = context.require_caller()?;
        // Even GetCallerIdentity would tell a visitor the name of the link's owner.
        if is_visitor(caller) {
            return Err(Error::with(ErrorCode::AccessDenied, "Visitors of a share link cannot do this."));
        }
        // Temporary credentials of a user must not create access keys, which would outlive them. People who have signed in
        // themselves may.
        let is_borrowed = caller.session.as_ref().is_some_and(|session| session.sign_in.is_none())
            && !matches!(caller.principal, Principal::AssumedRole { .. });
        if is_borrowed && ["iam:", "admin:"].iter().any(|service| action.starts_with(service)) {
            let message = "Credentials of GetSessionToken and GetFederationToken cannot be used for IAM";
            return Err(Error::with(ErrorCode::AccessDenied, message));
        }
        // Credentials of federated users must not issue others, because their session policies would not
        // limit those.
        let is_federated = matches!(caller.principal, Principal::FederatedUser { .. });
        if is_federated && action.starts_with("sts:") && action != "sts:GetCallerIdentity" {
            let message =
                "Credentials of GetFederationToken can be used for no more of STS than GetCallerIdentity";
            return Err(Error::with(ErrorCode::AccessDenied, message));
        }
        Ok(Self { service, context, caller, account: caller.account, action })
    }

    /// Changes the account that the call is about. Only the operator is allowed to do this.
    ///
    /// # Errors
    /// `AccessDenied` for all other callers.
    pub fn about(self, account: AccountId) -> Result<Self, Error> {
        match self.caller.is_operator() {
            true => Ok(Self { account, ..self }),
            false => Err(self.deny(self.action, &root_arn(account))),
        }
    }

    /// Account whose users, groups, roles and policies the call is about.
    pub const fn account(&self) -> AccountId {
        self.account
    }

    /// The caller.
    pub const fn caller(&self) -> &Caller {
        self.caller
    }

    /// Returns whether this is a call of MinIO's admin API. It has higher quotas, because MinIO has none.
    pub(super) fn is_of_minio(&self) -> bool {
        self.action.starts_with("admin:")
    }

    /// Checks that the caller is allowed this action on a resource with these tags.
    pub(super) fn authorize(
        &self,
        resource: &str,
        tags: &[(String, String)],
        conditions: &ConditionKeys<'_>,
    ) -> Result<Authorized, Error> {
        let access = RequiredPermission::named(self.action, resource.to_owned());
        let result = authorize(self.service, self.context, access, tags, conditions, None);
        let authorized = result.map_err(|_| self.deny(self.action, resource))?;
        let equivalents = IAM_EQUIVALENTS.iter().filter(|(minio, _)| *minio == self.action);
        for action in equivalents.map(|(_, action)| *action).chain(minio_key_action(self.caller, self.action))
        {
            if !(IamContext { action, ..*self }).is_not_denied(resource, tags, conditions) {
                return Err(self.deny(action, resource));
            }
        }
        let is_external = || EXTERNAL_PATHS.iter().any(|path| resource.contains(path));
        // With a directory, MinIO creates no users of its own. They would outlast the person who has made them.
        let bypasses_directory =
            self.action == "admin:CreateUser" && self.service.has_directory() && resource != self.caller.arn;
        if bypasses_directory || FOR_LOCAL_IDENTITIES.contains(&self.action) && is_external() {
            let action = if resource.contains(":group/") { "iam:UpdateGroup" } else { "iam:UpdateUser" };
            IamContext { action, ..*self }.authorize(resource, tags, conditions)?;
        }
        Ok(authorized)
    }

    /// Refuses a caller whose policies do not mention the action, before the work that it takes to learn the resource.
    #[doc(hidden)]
    pub fn require_possible(&self) -> Result<(), Error> {
        match self.context.may_be_allowed(self.action) {
            true => Ok(()),
            false => Err(self.deny(self.action, "*")),
        }
    }

    /// Checks that the caller is not denied what a new home folder needs: a bucket, and a quota other than the default.
    #[doc(hidden)]
    pub fn authorize_new_home(&self, quota: Option<u64>, default_quota: Option<u64>) -> Result<(), Error> {
        let check = |action| {
            IamContext { action, ..*self }
                .require_no_deny_below("arn:aws:s3:::home-", &ConditionKeys::default())
        };
        check("s3:CreateBucket")?;
        if quota == default_quota { Ok(()) } else { check("holdall:SetQuota") }
    }

    /// Checks that no policy denies the action for some of the resources whose ARNs begin with `prefix`.
    pub(super) fn require_no_deny_below(
        &self,
        prefix: &str,
        conditions: &ConditionKeys<'_>,
    ) -> Result<(), Error> {
        match self.with_request(prefix, &[], conditions, policy::may_deny_below) {
            true => Err(self.deny(self.action, &format!("{prefix}*"))),
            false => Ok(()),
        }
    }

    /// Returns whether nothing forbids the action, although nothing has to allow it.
    pub(super) fn allows_unless_denied(&self, resource: &str, tags: &[(String, String)]) -> bool {
        self.is_not_denied(resource, tags, &ConditionKeys::default())
    }

    pub(super) fn is_not_denied(
        &self,
        resource: &str,
        tags: &[(String, String)],
        conditions: &ConditionKeys<'_>,
    ) -> bool {
        self.with_request(resource, tags, conditions, policy::is_not_denied)
    }

    fn with_request<T>(
        &self,
        resource: &str,
        tags: &[(String, String)],
        conditions: &ConditionKeys<'_>,
        decide: impl FnOnce(&AccessRequest<'_>) -> T,
    ) -> T {
        let permission = RequiredPermission::named(self.action, resource.to_owned());
        let base = self.context.conditions(self.service.clock.now());
        let conditions = &ConditionContext { resource_tags: tags, others: &conditions.keys, ..base };
        let RequestContext { identity, permissions, .. } = *self.context;
        decide(&AccessRequest { identity, permissions, permission, resource_policies: None, conditions })
    }

    /// Logs a denied call and returns its error. The message is that of AWS and contains nothing that the
    /// caller did not send.
    pub(super) fn deny(&self, action: &str, resource: &str) -> Error {
        let code = ErrorCode::AccessDenied;
        self.context.entry(action, resource).refused(code.as_str(), None);
        let arn = &self.caller.arn;
        let message = format!("User: {arn} is not authorized to perform: {action} on resource: {resource}");
        Error::with(code, message)
    }
}

/// Evaluates the policies of the caller for one action on a resource. `resource_policies` are the policies of the
/// resource.
pub(super) fn authorize(
    service: &IamService,
    context: &RequestContext<'_>,
    permission: RequiredPermission<'_>,
    tags: &[(String, String)],
    conditions: &ConditionKeys<'_>,
    resource_policies: Option<ResourcePolicies<'_>>,
) -> Result<Authorized, Denied> {
    let conditions = &ConditionContext {
        request_tags: conditions.tags,
        resource_tags: tags,
        others: &conditions.keys,
        ..context.conditions(service.clock.now())
    };
    let RequestContext { identity, permissions, .. } = *context;
    policy::authorize(&[AccessRequest { identity, permissions, permission, resource_policies, conditions }])
}
