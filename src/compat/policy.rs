//! The released items of `policy`.

pub use holdall_core::policy::{
    ANONYMOUS_CANONICAL_ID, AccessRequest, Authorized, ConditionContext, DOCUMENT_BYTES_MAX, Decision,
    Denied, IdentityReference, InvalidPolicy, NoRequestValues, PolicyDocument, PolicySource, PolicyType,
    PrincipalPolicies, Reason, RequestValues, RequiredPermission, Resource, ResourcePolicies, TextPosition,
    authorize, defer_authorization, evaluate, missing_condition_keys, statement_position,
};
