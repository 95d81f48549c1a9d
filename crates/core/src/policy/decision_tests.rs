use std::sync::Arc;

use proptest::prelude::*;

use super::evaluate;
use crate::policy::AccessRequest;
use crate::policy::ConditionContext;
use crate::policy::Denied;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::PrincipalPolicies;
use crate::policy::RequiredPermission;
use crate::policy::ResourcePolicies;
use crate::policy::authorize;
use crate::policy::fixture::ACCOUNT;
use crate::policy::fixture::TestRequest;
use crate::policy::fixture::canonical_id;
use crate::s3::name::BucketName;

fn policy(statements: &str) -> Arc<PolicyDocument> {
    let text = format!(r#"{{"Statement":{statements}}}"#);
    Arc::new(PolicyDocument::parse(&text, PolicyType::Identity).unwrap())
}

fn statement(effect: &str, action: &str) -> Arc<PolicyDocument> {
    policy(&format!(r#"{{"Effect":"{effect}","Action":"{action}","Resource":"*"}}"#))
}

fn allowing(action: &str) -> Arc<PolicyDocument> {
    statement("Allow", action)
}

fn access_request<'a>(
    request: &'a TestRequest<'_>,
    permissions: &'a PrincipalPolicies,
    action: &'a str,
    conditions: &'a ConditionContext<'a>,
) -> AccessRequest<'a> {
    let permission = RequiredPermission::named(action, "arn:aws:s3:::docs/a".to_owned());
    AccessRequest {
        identity: &request.identity,
        permissions,
        permission,
        resource_policies: None,
        conditions,
    }
}

/// Policies that must allow a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    Identity,
    Boundary,
    Session,
    Resource,
}

/// Result of the policies of one kind. `Missing` stands for a caller without a boundary or without session
/// policies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Allow,
    ImplicitDeny,
    ExplicitDeny,
    Missing,
}

impl Outcome {
    const ALL: [Self; 4] = [Self::Allow, Self::ImplicitDeny, Self::ExplicitDeny, Self::Missing];

    /// A policy with this result for `s3:GetObject` and `sts:AssumeRole`.
    fn document(self) -> Option<Arc<PolicyDocument>> {
        match self {
            Self::Allow => Some(allowing("*")),
            Self::ImplicitDeny => Some(allowing("s3:ListBucket")),
            Self::ExplicitDeny => Some(statement("Deny", "*")),
            Self::Missing => None,
        }
    }
}

const OWN: &str = ACCOUNT;
const OTHER: &str = "444455556666";

/// Caller, owner of the resource, principal that the resource-based policy allows, and the policies that must
/// allow the request.
type Row = (&'static str, &'static str, Option<&'static str>, &'static [Source]);

/// The decision table of `decision.rs`.
const TABLE: [Row; 26] = {
    use Source::Boundary as B;
    use Source::Identity as I;
    use Source::Resource as R;
    use Source::Session as S;
    const USER: &str = "arn:aws:iam::111122223333:user/ann";
    const ROLE: &str = "arn:aws:iam::111122223333:role/reader";
    const SESSION: &str = "arn:aws:sts::111122223333:assumed-role/reader/monday";
    const FEDERATED: &str = "arn:aws:sts::111122223333:federated-user/guest";
    [
        ("anonymous", OWN, Some("*"), &[R]),
        ("anonymous", OWN, Some(ACCOUNT), &[R]),
        ("anonymous", OWN, None, &[R]),
        ("user/ann", OTHER, Some("*"), &[I, B, S, R]),
        ("user/ann", OTHER, Some(USER), &[I, B, S, R]),
        ("user/ann", OTHER, Some(ACCOUNT), &[I, B, S, R]),
        ("user/ann", OTHER, None, &[I, B, S, R]),
        ("role/reader/monday", OTHER, Some(SESSION), &[I, B, S, R]),
        ("federated/guest@user/ann", OTHER, Some(FEDERATED), &[I, B, S, R]),
        ("root", OTHER, Some(ACCOUNT), &[B, S, R]),
        ("root", OTHER, None, &[B, S, R]),
        ("role/reader/monday", OWN, Some(SESSION), &[R]),
        ("role/reader/monday", OWN, Some("*"), &[R]),
        ("federated/guest@user/ann", OWN, Some(FEDERATED), &[R]),
        ("user/ann", OWN, Some(USER), &[S, R]),
        ("user/ann", OWN, Some("*"), &[S, R]),
        ("root", OWN, Some("*"), &[S, R]),
        ("role/reader/monday", OWN, Some(ROLE), &[B, S, R]),
        ("federated/guest@user/ann", OWN, Some(USER), &[B, S, R]),
        ("user/ann", OWN, Some(ACCOUNT), &[I, B, S]),
        ("user/ann", OWN, None, &[I, B, S]),
        ("role/reader/monday", OWN, Some(ACCOUNT), &[I, B, S]),
        ("role/reader/monday", OWN, None, &[I, B, S]),
        ("federated/guest@user/ann", OWN, None, &[I, B, S]),
        ("root", OWN, Some(ACCOUNT), &[B, S]),
        ("root", OWN, None, &[B, S]),
    ]
};

/// Returns the decision that the table requires, with its reason.
fn expected((caller, _, principal, required): Row, outcomes: [Outcome; 3], resource_denies: bool) -> String {
    let [identity, boundary, session] = outcomes;
    let resource = match principal {
        _ if resource_denies => Outcome::ExplicitDeny,
        Some(_) if !(caller == "anonymous" && principal == Some(ACCOUNT)) => Outcome::Allow,
        _ => Outcome::ImplicitDeny,
    };
    let sources = [
        (Source::Identity, identity, "identity-based policy 1"),
        (Source::Boundary, boundary, "the permissions boundary"),
        (Source::Session, session, "session policy 1"),
        (Source::Resource, resource, "the resource-based policy"),
    ];
    if let Some((.., name)) = sources.iter().find(|(_, outcome, _)| *outcome == Outcome::ExplicitDeny) {
        let number = if *name == "the resource-based policy" && principal.is_some() { 2 } else { 1 };
        return format!("denied by statement {number} of {name}");
    }
    for (source, outcome, name) in sources.iter().filter(|(source, ..)| required.contains(source)) {
        match (source, outcome) {
            (Source::Identity, Outcome::ImplicitDeny | Outcome::Missing) => {
                return "denied: no identity-based policy allows it".to_owned();
            }
            (_, Outcome::ImplicitDeny) => return format!("denied: {name} does not allow it"),
            _ => {}
        }
    }
    match (required.contains(&Source::Resource), caller) {
        (true, _) => "allowed by statement 1 of the resource-based policy".to_owned(),
        (false, "root") => "allowed to the root user of the account".to_owned(),
        (false, _) => "allowed by statement 1 of identity-based policy 1".to_owned(),
    }
}

/// The policy of the bucket `docs`.
fn bucket_policy(principal: Option<&str>, denies: bool) -> Option<PolicyDocument> {
    let statement = |effect, principal: &str| {
        format!(
            r#"{{"Effect":"{effect}","Principal":{{"AWS":"{principal}"}},"Action":"s3:*","Resource":"arn:aws:s3:::docs/*"}}"#
        )
    };
    let allow = principal.map(|principal| statement("Allow", principal));
    let deny = denies.then(|| statement("Deny", "*"));
    let statements: Vec<String> = allow.into_iter().chain(deny).collect();
    let text = format!(r#"{{"Statement":[{}]}}"#, statements.join(","));
    let bucket = BucketName::new("docs").unwrap();
    (!statements.is_empty()).then(|| PolicyDocument::parse(&text, PolicyType::Bucket(&bucket)).unwrap())
}

#[test]
fn decisions_follow_the_table() {
    for row in TABLE {
        let (caller, owner, principal, _) = row;
        let (request, owner) = (TestRequest::parse(caller, []), canonical_id(owner.parse().unwrap()));
        let conditions = request.conditions();
        for number in 0..128_usize {
            let outcomes = [number, number / 4, number / 16].map(|index| Outcome::ALL[index % 4]);
            let resource_denies = number >= 64;
            let policy = bucket_policy(principal, resource_denies);
            let [identity, boundary, session] = outcomes.map(Outcome::document);
            let permissions = PrincipalPolicies {
                identity_policies: identity.into_iter().collect(),
                boundary,
                sessions: session.into_iter().map(|document| vec![document]).collect(),
            };
            let resource_policies = ResourcePolicies {
                owner: &owner,
                policy: policy.as_ref(),
                restrict_public: false,
                acl: false,
            };
            let access_request = AccessRequest {
                resource_policies: Some(resource_policies),
                ..access_request(&request, &permissions, "s3:GetObject", &conditions)
            };
            assert_eq!(
                evaluate(&access_request).to_string(),
                expected(row, outcomes, resource_denies),
                "{row:?} {outcomes:?}"
            );
        }
    }
}

#[test]
fn a_role_can_only_be_assumed_if_its_trust_policy_allows_it() {
    let permissions =
        PrincipalPolicies { identity_policies: vec![allowing("*")], ..PrincipalPolicies::default() };
    let request = TestRequest::parse("user/ann", []);
    let (conditions, owner) = (request.conditions(), canonical_id(ACCOUNT.parse().unwrap()));
    let decision = |principal: &str| {
        let text = format!(
            r#"{{"Statement":{{"Effect":"Allow","Principal":{{"AWS":"{principal}"}},"Action":"sts:AssumeRole"}}}}"#
        );
        let policy = PolicyDocument::parse(&text, PolicyType::Trust).unwrap();
        let resource_policies =
            ResourcePolicies { owner: &owner, policy: Some(&policy), restrict_public: false, acl: false };
        let access_request = AccessRequest {
            resource_policies: Some(resource_policies),
            ..access_request(&request, &permissions, "sts:AssumeRole", &conditions)
        };
        evaluate(&access_request).to_string()
    };
    assert_eq!(
        decision("arn:aws:iam::111122223333:user/bob"),
        "denied: the resource-based policy does not allow it"
    );
    assert_eq!(
        decision("arn:aws:iam::111122223333:user/ann"),
        "allowed by statement 1 of the resource-based policy"
    );
    assert_eq!(decision(ACCOUNT), "allowed by statement 1 of identity-based policy 1");
}

#[test]
fn decisions_name_the_policy_that_decided() {
    let statements = r#"[{"Effect":"Allow","Action":"s3:*","Resource":"*"},
        {"Sid":"NoDeletes","Effect":"Deny","Action":"s3:Delete*","Resource":"*"}]"#;
    let permissions = PrincipalPolicies {
        identity_policies: vec![allowing("iam:*"), policy(statements)],
        boundary: Some(allowing("s3:?etObject")),
        sessions: vec![vec![allowing("s3:*")], vec![allowing("s3:Get*"), allowing("s3:Delete*")]],
    };
    let decision = |caller, action| {
        let request = TestRequest::parse(caller, []);
        let conditions = request.conditions();
        evaluate(&access_request(&request, &permissions, action, &conditions)).to_string()
    };
    assert_eq!(decision("user/ann", "s3:GetObject"), "allowed by statement 1 of identity-based policy 2");
    assert_eq!(
        decision("user/ann", "s3:DeleteObject"),
        "denied by statement 2 (NoDeletes) of identity-based policy 2"
    );
    assert_eq!(decision("user/ann", "sqs:SendMessage"), "denied: no identity-based policy allows it");
    assert_eq!(decision("user/ann", "s3:PutObject"), "denied: the permissions boundary does not allow it");
    assert_eq!(decision("user/ann", "s3:SetObject"), "denied: session policy 2 does not allow it");
    assert_eq!(decision("root", "s3:GetObject"), "allowed to the root user of the account");
    assert_eq!(decision("anonymous", "s3:GetObject"), "denied: the resource-based policy does not allow it");
}

#[test]
fn a_bucket_policy_is_named_before_the_access_control_list() {
    let name = BucketName::new("docs").unwrap();
    let text = r#"{"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::docs/*"}}"#;
    let bucket_policy = PolicyDocument::parse(text, PolicyType::Bucket(&name)).unwrap();
    let owner = canonical_id(ACCOUNT.parse().unwrap());
    let decision = |action, acl| {
        let (request, permissions) = (TestRequest::parse("anonymous", []), PrincipalPolicies::default());
        let conditions = request.conditions();
        let resource_policies =
            ResourcePolicies { owner: &owner, policy: Some(&bucket_policy), restrict_public: false, acl };
        let access_request = AccessRequest {
            resource_policies: Some(resource_policies),
            ..access_request(&request, &permissions, action, &conditions)
        };
        evaluate(&access_request).to_string()
    };
    assert_eq!(decision("s3:GetObject", true), "allowed by statement 1 of the resource-based policy");
    assert_eq!(decision("s3:PutObject", true), "allowed by the access control list");
}

#[test]
fn all_access_requests_must_be_allowed_and_have_the_same_caller() {
    let (ann, bob) = (TestRequest::parse("user/ann", []), TestRequest::parse("user/bob", []));
    let permissions = PrincipalPolicies {
        identity_policies: vec![allowing("s3:GetObject")],
        ..PrincipalPolicies::default()
    };
    let conditions = ann.conditions();
    let get = |request| access_request(request, &permissions, "s3:GetObject", &conditions);
    let put = access_request(&ann, &permissions, "s3:PutObject", &conditions);
    assert_eq!(authorize(&[get(&ann), get(&ann)]).unwrap().caller(), ann.identity.caller());
    assert_eq!(authorize(&[get(&ann), put]), Err(Denied));
    assert_eq!(authorize(&[get(&ann), get(&bob)]), Err(Denied));
    assert_eq!(authorize(&[]), Err(Denied));
}

const ACTIONS: [&str; 4] = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket"];

/// Documents that allow or deny one of the actions, or all of them.
fn documents() -> impl Strategy<Value = Vec<Arc<PolicyDocument>>> {
    let action = prop::sample::select(vec!["s3:*", ACTIONS[0], ACTIONS[1], ACTIONS[2]]);
    let document = (prop::bool::weighted(0.8), action)
        .prop_map(|(allows, action)| statement(if allows { "Allow" } else { "Deny" }, action));
    prop::collection::vec(document, 0..4)
}

proptest! {
    /// Additional session policies never extend the permissions of a caller.
    #[test]
    fn a_narrower_session_never_gains(
        caller in prop::sample::select(vec!["root", "user/ann", "role/reader/s", "federated/guest@user/ann"]),
        identity_policies in documents(),
        boundary in prop::option::of(documents()),
        sessions in prop::collection::vec(documents(), 0..3),
        narrower in documents(),
        resource in any::<Option<bool>>(),
        action in prop::sample::select(ACTIONS.to_vec()),
    ) {
        let boundary = boundary.and_then(|documents| documents.into_iter().next());
        let wide = PrincipalPolicies { identity_policies, boundary, sessions };
        let mut narrow = wide.clone();
        narrow.sessions.push(narrower);
        let request = TestRequest::parse(caller, []);
        let (conditions, owner) = (request.conditions(), canonical_id(ACCOUNT.parse().unwrap()));
        let is_allowed = |permissions| {
            let resource_policies = resource.map(|acl| ResourcePolicies { owner: &owner, policy: None, restrict_public: false, acl });
            evaluate(&AccessRequest { resource_policies, ..access_request(&request, permissions, action, &conditions) }).is_allowed
        };
        prop_assert!(is_allowed(&wide) || !is_allowed(&narrow));
    }
}
