use std::borrow::Cow;
use std::collections::BTreeSet;

use super::ConditionKey;
use super::KEYS;
use crate::policy::AccessRequest;
use crate::policy::ConditionContext;
use crate::policy::EvaluationContext;
use crate::policy::PrincipalPolicies;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::policy::evaluation_context::action_and_arn;
use crate::policy::fixture::TestRequest;

/// A request that has every header and every parameter, each with a value that its condition key accepts.
struct ConstantValues;

const VALUE: &str = "2027-01-01T00:00:00Z";

impl RequestValues for ConstantValues {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        Some(Cow::Borrowed(if name == "if-none-match" { "*" } else { VALUE }))
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        Some(VALUE)
    }
}

/// Returns the keys whose value changes if the request contains every header and every parameter.
fn forgeable(test_request: &TestRequest<'_>) -> BTreeSet<&'static str> {
    let (permissions, conditions) = (PrincipalPolicies::default(), test_request.conditions());
    let forged = ConditionContext { request: &ConstantValues, ..test_request.conditions() };
    let value = |name: &str, conditions: &ConditionContext<'_>| {
        let permission = RequiredPermission::new("s3:GetObject", None, None);
        let request = AccessRequest {
            identity: &test_request.identity,
            permissions: &permissions,
            permission,
            resource_policies: None,
            conditions,
        };
        let permission = action_and_arn(&request.permission);
        let key =
            ConditionKey::parse(&format!("{name}{}", if name.ends_with('/') { "tag" } else { "" })).unwrap();
        format!("{:?}", key.values(&EvaluationContext::new(&request, &permission)))
    };
    KEYS.iter()
        .map(|(name, _)| *name)
        .filter(|name| value(name, &conditions) != value(name, &forged))
        .collect()
}

/// Conditions on the caller or its address must not read values that the caller can choose.
#[test]
fn a_request_cannot_set_what_the_server_derives() {
    let expected = BTreeSet::from([
        "aws:Referer",
        "aws:UserAgent",
        "s3:delimiter",
        "s3:if-match",
        "s3:if-none-match",
        "s3:max-keys",
        "s3:object-lock-legal-hold",
        "s3:object-lock-mode",
        "s3:object-lock-remaining-retention-days",
        "s3:object-lock-retain-until-date",
        "s3:prefix",
        "s3:versionid",
        "s3:x-amz-acl",
        "s3:x-amz-bucket-namespace",
        "s3:x-amz-content-sha256",
        "s3:x-amz-copy-source",
        "s3:x-amz-grant-full-control",
        "s3:x-amz-grant-read",
        "s3:x-amz-grant-read-acp",
        "s3:x-amz-grant-write",
        "s3:x-amz-grant-write-acp",
        "s3:x-amz-metadata-directive",
        "s3:x-amz-object-ownership",
        "s3:x-amz-server-side-encryption",
        "s3:x-amz-server-side-encryption-aws-kms-key-id",
        "s3:x-amz-server-side-encryption-customer-algorithm",
        "s3:x-amz-storage-class",
        "s3:x-amz-website-redirect-location",
    ]);
    for caller in ["anonymous", "root", "user/ann", "role/reader/s", "federated/guest@user/ann"] {
        assert_eq!(forgeable(&TestRequest::parse(caller, [])), expected, "{caller}");
    }
}

#[test]
fn server_values_take_precedence_over_request_values() {
    let test_request = TestRequest::parse("user/ann", ["s3:x-amz-acl=private", "x-amz-acl=public-read"]);
    let key = ConditionKey::parse("s3:X-Amz-Acl").unwrap();
    let value = test_request.with_context(RequiredPermission::new("s3:PutObject", None, None), |context| {
        key.values(context).into_one().map(|value| value.into_text().into_owned())
    });
    assert_eq!(value.as_deref(), Some("private"));
}

#[test]
fn key_names_are_unique() {
    let names: BTreeSet<String> = KEYS.iter().map(|(name, _)| name.to_ascii_lowercase()).collect();
    assert_eq!(names.len(), KEYS.len());
}
