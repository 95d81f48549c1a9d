//! Authorization: evaluates IAM policies, bucket policies and access control lists for a request.
//!
//! ```text
//!   policy text ──▶ document ──▶ statements ──┐
//!                                             ├──▶ decision ──▶ Authorized or Denied
//!   access request ──▶ evaluation context ────┘        └──▶ reason, for operators and logs
//! ```
//!
//! Invariants: an [`Authorized`] exists only for a caller that is authenticated and allowed, because nothing
//! else can create one. A request that no policy allows is denied. An explicit deny always wins. All
//! permissions of an operation are checked before it changes anything. The module is pure: no I/O, no clock.
//!
//! `ops` calls this module. The module does not depend on HTTP requests, signatures or stored objects.
//! `docs/reference/policies.md` lists the differences from AWS. A document that came from MinIO keeps MinIO's meaning (`document::minio`).

mod access_request;
mod arn;
mod authorized;
mod condition;
mod condition_context;
mod decision;
mod document;
mod evaluation_context;
mod pattern;
mod permission;
mod simulation;

use evaluation_context::EvaluationContext;

pub use access_request::AccessRequest;
pub use access_request::PrincipalPolicies;
pub use access_request::ResourcePolicies;
pub use authorized::ANONYMOUS_CANONICAL_ID;
pub use authorized::Authorized;
pub use authorized::Denied;
pub use authorized::authorize;
pub use authorized::authorize_one;
pub use authorized::defer_authorization;
pub use condition::requested_grants;
pub use condition_context::ConditionContext;
pub use condition_context::NoRequestValues;
pub use condition_context::RequestEndpoint;
pub use condition_context::RequestValues;
pub use decision::Decision;
pub use decision::PolicySource;
pub use decision::Reason;
pub use decision::bucket_prefixes;
pub use decision::evaluate;
pub use decision::forbids_acl;
pub use decision::is_not_denied;
pub use decision::is_not_denied_in;
pub use decision::may_deny_below;
pub use document::DOCUMENT_BYTES_MAX;
pub use document::IdentityReference;
pub use document::InvalidPolicy;
pub use document::PolicyDocument;
pub use document::PolicyType;
pub use document::binding;
pub use document::minio;
pub use permission::RequiredPermission;
pub use permission::Resource;
pub use simulation::TextPosition;
pub use simulation::missing_condition_keys;
pub use simulation::statement_position;

#[cfg(test)]
mod cases_tests;
#[cfg(test)]
mod fixture;
