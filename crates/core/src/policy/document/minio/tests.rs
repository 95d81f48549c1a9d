//! Decisions that a MinIO server makes too: `conformance/permissions/suite.py` compares many more with a real one.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::sync::Arc;

use super::*;
use crate::policy::AccessRequest;
use crate::policy::PrincipalPolicies;
use crate::policy::RequiredPermission;
use crate::policy::ResourcePolicies;
use crate::policy::authorize_one;
use crate::policy::fixture::ACCOUNT;
use crate::policy::fixture::TestRequest;
use crate::policy::fixture::canonical_id;
use crate::s3::name::BucketName;

/// Returns a statement from `EFFECT ACTIONS RESOURCE [CONDITION]`.
fn statement(line: &str) -> Value {
    let words: Vec<&str> = line.splitn(4, ' ').collect();
    let condition: Value = serde_json::from_str(words.get(3).unwrap_or(&"{}")).unwrap();
    serde_json::json!({
        "Sid": "any text", "Effect": words[0], "Principal": { "AWS": ["*"] }, "Action": words[1].split(',').collect::<Vec<_>>(),
        "Resource": format!("arn:aws:s3:::{}", words[2]), "Condition": condition,
    })
}

fn document(lines: &[&str], policy_type: PolicyType<'_>) -> PolicyDocument {
    let statements: Vec<Value> = lines.iter().copied().map(statement).collect();
    let text = serde_json::json!({ "Version": VERSION, "Statement": statements }).to_string();
    PolicyDocument::parse(&mark(&text), policy_type).unwrap()
}

/// Decides `CALLER OPERATION ACTION RESOURCE ATTRIBUTES…`, with the statements as the caller's policy and as that of the bucket.
fn decide(own: &[&str], of_bucket: &[&str], line: &str) -> bool {
    let words: Vec<&str> = line.split(' ').collect();
    let request = TestRequest::parse(words[0], words[4..].iter().copied());
    let identity_policies = vec![Arc::new(document(own, PolicyType::Identity))];
    let policy = document(of_bucket, PolicyType::Bucket(&BucketName::new("data").unwrap()));
    let owner = canonical_id(ACCOUNT.parse().unwrap());
    let access = AccessRequest {
        identity: &request.identity,
        permissions: &PrincipalPolicies { identity_policies, ..PrincipalPolicies::default() },
        permission: RequiredPermission::named(
            words[2],
            format!("arn:aws:s3:::{}", words[3].trim_matches('-')),
        ),
        resource_policies: Some(ResourcePolicies {
            owner: &owner,
            policy: Some(&policy),
            restrict_public: false,
            acl: false,
        }),
        conditions: &request.conditions(),
    };
    authorize_one(&access, words[1]).unwrap().is_some()
}

fn check(own: &[&str], allowed: &[&str], denied: &[&str]) {
    for (lines, expected) in [(allowed, true), (denied, false)] {
        lines.iter().for_each(|line| assert_eq!(decide(own, &[], line), expected, "{own:?}: {line}"));
    }
}

#[test]
fn plain_actions_cover_versions() {
    let (get, delete) = (
        "user/ann GetObject s3:GetObjectVersion data/a",
        "user/ann DeleteObject s3:DeleteObjectVersion data/a",
    );
    let list = "user/ann ListObjectVersions s3:ListBucketVersions data";
    check(&["Allow s3:GetObject,s3:DeleteObject,s3:ListBucket data/*"], &[get, delete, list], &[]);
    check(&["Allow s3:* *", "Deny s3:GetObject,s3:DeleteObject *"], &[list], &[get, delete]);
    check(
        &["Allow s3:* *", "Deny s3:DeleteObjectVersion *"],
        &["user/ann DeleteObject s3:DeleteObject data/a"],
        &[delete],
    );
    check(&["Allow s3:DeleteObjectVersion,s3:GetObjectVersion *"], &[get], &[delete]);
}

#[test]
fn an_upload_with_tags_needs_only_the_upload() {
    let tag = |operation| format!("user/ann {operation} s3:PutObjectTagging data/a");
    check(&["Allow s3:PutObject data/*"], &[&tag("PutObject")], &[&tag("PutObjectTagging")]);
}

#[test]
fn what_minio_lacks_is_not_gained() {
    let (acl, website) = (
        "user/ann PutObjectAcl s3:PutObjectAcl data/a",
        "user/ann PutBucketWebsite s3:PutBucketWebsite data",
    );
    check(&["Allow s3:* *", "Deny s3:PutBucketPolicy data"], &[], &[acl, website]);
    check(&["Allow s3:PutBucketWebsite data"], &[website], &[acl]);
    let others =
        ["user/ann - iam:CreateUser -", "user/ann - holdall:SetQuota data", "user/ann - sts:AssumeRole -"];
    check(&["Allow * *"], &[acl, "user/ann - admin:ServerInfo -"], &others);
}

#[test]
fn variables_have_the_names_of_minio_and_no_wildcards() {
    let get =
        |caller: &str, key: &str, more: &str| format!("{caller} GetObject s3:GetObject data/{key}/a{more}");
    let allowed = [get("user/ann", "ann", ""), get("user/%41nn", "Ann", "")];
    let denied = [get("user/%41nn", "ann", ""), get("user/a%2A", "ann", "")];
    check(
        &["Allow s3:GetObject data/${aws:userid}/*"],
        &[&allowed[0], &allowed[1]],
        &[&denied[0], &denied[1]],
    );
    for name in ["jwt:preferred_username", "ldap:username", "ldap:user", "ldap:groups"] {
        let with = |value| get("role/staff/session", "ann", &format!(" claim/{name}={value}"));
        let statement = format!("Allow s3:GetObject data/${{{name}}}/*");
        check(
            &[&statement],
            &[&with("ann")],
            &[&with("ben"), &with("*"), &get("role/staff/session", "ann", "")],
        );
    }
}

#[test]
fn conditions_are_those_of_minio() {
    let (plain, few) =
        ("user/ann ListObjects s3:ListBucket data", "user/ann ListObjects s3:ListBucket data ?max-keys=5");
    check(&[r#"Allow s3:* * {"NumericNotEquals":{"s3:max-keys":"10"}}"#], &[few], &[plain]);
    let member = "role/staff/session ListObjects s3:ListBucket data claim/jwt:groups=a claim/jwt:groups=b";
    check(&[r#"Allow s3:* * {"StringEquals":{"jwt:groups":"b"}}"#], &[member], &[plain]);
    check(&[r#"Allow s3:* * {"ForAllValues:StringNotEquals":{"jwt:groups":"b"}}"#], &[member], &[plain]);
}

#[test]
fn tags_of_a_request_do_not_open_the_source_of_a_copy() {
    let copy = "user/ann CopyObject s3:GetObject data/a x-amz-tagging=a sets/kind=open has/kind=secret";
    check(&[r#"Allow s3:* * {"StringEquals":{"s3:ExistingObjectTag/kind":"open"}}"#], &[], &[copy]);
    check(
        &["Allow s3:* *", r#"Deny s3:* * {"StringEquals":{"s3:ExistingObjectTag/kind":"secret"}}"#],
        &[],
        &[copy],
    );
}

#[test]
fn the_policy_of_a_bucket_is_only_for_anonymous_callers() {
    let of_bucket = ["Allow s3:* data/*", "Deny s3:GetObject data/secret"];
    assert!(decide(&[], &of_bucket, "anonymous GetObject s3:GetObjectVersion data/a"));
    assert!(!decide(&[], &of_bucket, "anonymous GetObject s3:GetObjectVersion data/secret"));
    assert!(!decide(&[], &of_bucket, "anonymous ListObjects s3:ListBucket data"));
    assert!(!decide(&[], &of_bucket, "user/ann GetObject s3:GetObject data/a"));
    assert!(decide(&["Allow s3:* *"], &of_bucket, "user/ann GetObject s3:GetObject data/secret"));
}

#[test]
fn only_documents_in_the_language_of_minio_get_the_mark() {
    let with = |statement: &str| {
        format!(r#"{{"Version":"2012-10-17","Statement":[{{"Effect":"Allow",{statement}}}]}}"#)
    };
    let of_minio = with(r#""Sid":"a-b","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::*"]"#);
    assert_ne!(adopt(&of_minio), of_minio);
    assert_eq!(unmark(&adopt(&of_minio)), of_minio);
    let of_aws = with(r#""Action":["iam:ListUsers"],"Resource":["*"]"#);
    assert_eq!(adopt(&of_aws), of_aws);
    let misspelt =
        with(r#""Action":["s3:*"],"Resource":["*"],"Conditon":{"Bool":{"aws:SecureTransport":true}}"#);
    assert!(PolicyDocument::parse(&adopt(&misspelt), PolicyType::Identity).is_err());
    assert!(PolicyDocument::parse(&mark(&of_minio), PolicyType::Trust).is_err());
}

#[test]
fn wildcards_match_bytes_within_a_limit() {
    for (pattern, text, expected) in [
        ("a*b*c", "aXbXbc", true),
        ("a*b", "abX", false),
        ("?", "ü", false),
        ("??", "ü", true),
        ("**", "", true),
    ] {
        assert_eq!(wildcard::is_match(pattern, text, |_| true), expected, "{pattern} {text}");
    }
    assert!(!wildcard::is_match("*b", "aab", |_| false));
}

#[test]
fn only_buckets_with_certain_prefixes_can_be_listed() {
    let prefixes = |of_minio: &[&str], resource: &str| {
        let of_aws = format!(
            r#"{{"Version":"2012-10-17","Statement":{{"Effect":"Allow","Action":"s3:List*",{resource}}}}}"#
        );
        let of_aws = PolicyDocument::parse(&of_aws, PolicyType::Identity).unwrap();
        let identity_policies = [document(of_minio, PolicyType::Identity), of_aws].map(Arc::new).into();
        let request = TestRequest::parse("user/ann", []);
        crate::policy::bucket_prefixes(&AccessRequest {
            identity: &request.identity,
            permissions: &PrincipalPolicies { identity_policies, ..PrincipalPolicies::default() },
            permission: RequiredPermission::new("s3:ListBucket", None, None),
            resource_policies: None,
            conditions: &request.conditions(),
        })
    };
    let own = [
        "Allow s3:* home-${aws:username}/*",
        "Allow s3:ListBucket lo?s*",
        "Allow s3:GetObject *",
        "Deny s3:* x",
    ];
    assert_eq!(prefixes(&own, r#""Resource":"arn:aws:s3:::team-*-x""#), ["home-ann", "lo", "team-"]);
    assert_eq!(prefixes(&["Allow s3:* *"], r#""NotResource":"arn:aws:s3:::x""#), ["", ""]);
}
