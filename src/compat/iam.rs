//! The released items of `iam`.

pub use holdall_service::iam::{
    AssumedRole, ClaimedCaller, DocumentFetcher, Error, FetchFuture, IamContext, IamService, Name, Page,
    Paging, Path, RequestContext, RootCredentials,
};

pub mod access_key {
    pub use holdall_service::iam::access_key::{
        AccessKeyChange, AccessKeyMetadata, CreateAccessKeyInput, CreatedAccessKey, TargetUser, check_import,
        create, delete, edit, get, last_used, list, matches, owner, update,
    };
}

pub mod account {
    pub use holdall_service::iam::account::{Names, create, delete, find, list, rename};
}

pub mod assume_role {
    pub use holdall_service::iam::assume_role::{AssumeRoleInput, assume};
}

pub mod attachment {
    pub use holdall_service::iam::attachment::{
        EntityFilter, PolicyEntity, PolicyUsage, attach, detach, entities, list,
    };
}

pub mod audit {
    pub use holdall_service::iam::audit::{AuditEntry, CHANGES, REFUSALS, logs_denials};
}

pub mod aws_managed {
    pub use holdall_service::iam::aws_managed::{
        ARN_PREFIX, AwsManaged, EVERYTHING, POLICIES, document, find,
    };
}

pub mod boundary {
    pub use holdall_service::iam::boundary::{delete, put};
}

pub mod console_session {
    pub use holdall_service::iam::console_session::{ConsoleSession, end_all, start};
}

pub mod entity {
    pub use holdall_service::iam::entity::{Entity, EntityInfo, HasBoundary, HasPolicies, HasTags, arn};
}

pub mod federation_token {
    pub use holdall_service::iam::federation_token::{FederationTokenInput, issue};
}

pub mod group {
    pub use holdall_service::iam::group::{
        add_user, create, delete, get, list, list_for_user, remove_user, set_disabled, update,
    };
}

pub mod home {
    pub use holdall_service::iam::home::{of, set};
}

pub mod inline {
    pub use holdall_service::iam::inline::{delete, get, list, put};
}

pub mod invitation {
    pub use holdall_service::iam::invitation::{
        InvitationInput, ListedInvitation, Registration, create, list, read, register, revoke,
    };
}

pub mod login_profile {
    pub use holdall_service::iam::login_profile::{
        LoginProfile, change_own, create, delete, exist, get, overview, update, user_and_login,
    };
}

pub mod oidc_provider {
    pub use holdall_service::iam::oidc_provider::{
        CreateProviderInput, add_client_id, create, delete, get, list, name_in_arn, remove_client_id,
        set_thumbprints,
    };
}

pub mod password_policy {
    pub use holdall_service::iam::password_policy::{delete, get, put};
}

pub mod policy {
    pub use holdall_service::iam::policy::{
        AttachablePolicy, CreatePolicyInput, PolicyFilter, arn_of, create, delete, get, list, name_in_arn,
    };
}

pub mod policy_version {
    pub use holdall_service::iam::policy_version::{
        VERSIONS_MAX, create, delete, get, list, put, set_default,
    };
}

pub mod role {
    pub use holdall_service::iam::role::{CreateRoleInput, create, delete, get, list, update, update_trust};
}

pub mod session {
    pub use holdall_service::iam::session::{SessionPolicies, TemporaryCredentials, issue_for_caller};
}

pub mod share_link {
    pub use holdall_service::iam::share_link::{
        ShareLinkInfo, ShareLinkPage, ShareLinkSettings, SharedResource, VISITOR_KEY, change, create,
        is_visitor, list_all, list_own, revoke,
    };
}

pub mod sign_in {
    pub use holdall_service::iam::sign_in::{Credentials, sign_in};
}

pub mod simulation {
    pub use holdall_service::iam::simulation::{
        DecidingStatement, SimulationInput, SimulationResult, simulate,
    };
}

pub mod summary {
    pub use holdall_service::iam::summary::{authorize, get};
}

pub mod tag {
    pub use holdall_service::iam::tag::{list, tag, untag};
}

pub mod user {
    pub use holdall_service::iam::user::{CreateUserInput, create, delete, get, list, set_disabled, update};
}

pub mod web_identity {
    pub use holdall_service::iam::web_identity::{WebIdentityInput, WebIdentityOutput, assume};
}
