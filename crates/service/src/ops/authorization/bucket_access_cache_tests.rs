#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

const ALLOW: &str =
    r#"{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/*"}"#;
const DENY: &str =
    r#"{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/*"}"#;

fn policy(statement: &str) -> String {
    format!(r#"{{"Version":"2012-10-17","Statement":{statement}}}"#)
}

#[test]
fn deny_statements_are_separated_from_a_policy() {
    let remaining = |statement: &str| deny_statements(&policy(statement));
    assert_eq!(remaining(ALLOW), None);
    assert_eq!(remaining(&format!("[{ALLOW}]")), None);
    for both in [DENY.to_owned(), format!("[{ALLOW},{DENY}]")] {
        let remaining = remaining(&both).unwrap();
        assert!(remaining.contains("Deny") && !remaining.contains("Allow"), "{remaining}");
        assert!(
            PolicyDocument::parse(&remaining, PolicyType::Bucket(&BucketName::new("bkt").unwrap())).is_ok()
        );
    }
}

/// A later release can reject policies that an earlier release accepted and stored.
#[test]
fn a_policy_that_cannot_be_read_keeps_everybody_out() {
    assert!(
        PolicyDocument::parse(&deny_all_policy("bkt"), PolicyType::Bucket(&BucketName::new("bkt").unwrap()))
            .is_ok()
    );
    let policy = CompiledPolicy::read("not a policy", "bkt").unwrap();
    assert!(policy.deny_statements.is_some());
}
