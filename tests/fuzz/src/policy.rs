//! Policy documents of clients, and requests that are checked against them. Input: a line each with an action, a resource
//! and a value for every condition key, then the document. Whatever the documents contain, a denial is a denial.

use std::borrow::Cow;
use std::str::from_utf8;
use std::sync::Arc;

use holdall::base::Caller;
use holdall::base::Identity;
use holdall::base::SignatureInfo;
use holdall::base::Timestamp;
use holdall::policy::AccessRequest;
use holdall::policy::ConditionContext;
use holdall::policy::PolicyDocument;
use holdall::policy::PolicyType;
use holdall::policy::PrincipalPolicies;
use holdall::policy::RequestValues;
use holdall::policy::RequiredPermission;
use holdall::policy::ResourcePolicies;
use holdall::policy::evaluate;
use holdall::s3::name::BucketName;

use super::split_line;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

const DENY_ALL: &str = r#"{"Statement":{"Effect":"Deny","Action":"*","Resource":"*"}}"#;

/// A request that has the same value in every header and parameter.
struct SameValue<'a>(&'a str);

impl RequestValues for SameValue<'_> {
    fn header(&self, _: &str) -> Option<Cow<'_, str>> {
        Some(Cow::Borrowed(self.0))
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        Some(self.0)
    }
}

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let Some((action, rest)) = split_line(input) else { return false };
    let Some((resource, rest)) = split_line(rest) else { return false };
    let Some((value, rest)) = split_line(rest) else { return false };
    let Ok(text) = from_utf8(rest) else { return false };

    let bucket = BucketName::new("bucket").expect("this is a name");
    let granted = PolicyDocument::parse(text, PolicyType::Identity).ok().map(Arc::new);
    let trust = PolicyDocument::parse(text, PolicyType::Trust).ok();
    let policy = PolicyDocument::parse(text, PolicyType::Bucket(&bucket)).ok().or(trust);
    let denial = Arc::new(PolicyDocument::parse(DENY_ALL, PolicyType::Identity).expect("this is a policy"));

    let caller = Caller::main_root("ROOT");
    let owner = Arc::clone(&caller.canonical_id);
    let tags = [(value.to_owned(), value.to_owned())];
    let conditions = ConditionContext {
        now: NOW,
        source_ip: value.parse().ok(),
        is_secure: true,
        signed: Some(SignatureInfo::version4("REST-HEADER", NOW)),
        request: &SameValue(value),
        existing_tags: &tags,
        request_tags: &tags,
        resource_tags: &tags,
        others: &[("sts:ExternalId", value.to_owned())],
    };
    let is_allowed = |identity: &Identity, identity_policies: Vec<Arc<PolicyDocument>>| {
        let permissions = PrincipalPolicies { identity_policies, ..PrincipalPolicies::default() };
        let permission = RequiredPermission::named(action, resource.to_owned());
        let resource =
            ResourcePolicies { owner: &owner, policy: policy.as_ref(), restrict_public: false, acl: true };
        evaluate(&AccessRequest {
            identity,
            permissions: &permissions,
            permission,
            resource_policies: Some(resource),
            conditions: &conditions,
        })
        .is_allowed
    };
    for identity in [Identity::Anonymous, Identity::Authenticated(Arc::new(caller))] {
        is_allowed(&identity, granted.iter().cloned().collect());
        assert!(!is_allowed(&identity, granted.iter().cloned().chain([Arc::clone(&denial)]).collect()));
    }
    granted.is_some() || policy.is_some()
}
