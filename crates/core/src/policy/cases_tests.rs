//! Runs `cases/*.txt`: decisions, invalid documents and public policies as AWS's documentation describes
//! them.
//!
//! A file names documentation pages and their sections by anchor. Policies follow, and then requests with the
//! expected result:
//!
//! ```text
//! page https://docs.aws.amazon.com/…/reference_policies_elements_condition_operators.html
//! # Conditions_String
//! identity {"Effect":"Allow","Action":"s3:ListBucket","Resource":"*","Condition":{"StringLike":{"s3:prefix":"home/*"}}}
//! allow user/ann s3:ListBucket photos ?prefix=home/ann
//! deny  user/ann s3:ListBucket photos ?prefix=work
//! ```
//!
//! Policies are `identity`, `boundary`, `session`, `bucket NAME` and `trust`. Each is followed by a
//! statement, a list of statements or a document. `owner ACCOUNT`, `acl` and `restricted` describe the
//! resource. The first policy after a request starts a new set of policies.
//!
//! A request consists of caller, action, resource and attributes.
//!
//! - Callers: `anonymous`, `root`, `user/PATH/NAME`, `role/PATH/NAME/SESSION`, `federated/NAME@ISSUER`,
//!   `service/NAME` and `provider/NAME`. `ACCOUNT:` in front selects an account other than the default one.
//! - Resources: an ARN, `BUCKET/KEY`, `iam:NAME` in the default account, or `-` for none.
//! - Attributes: `?name=value` is a query parameter, `name=value` a header, and `service:key=value` a
//!   condition key that the server sets. `ip`, `time`, `tls` and `issued` (for temporary credentials) set
//!   these values. Tags are `sets/` for the request, `has/` for the object, `on/` for the resource and
//!   `caller/` for the caller. `claim/…` is a claim of an identity provider.
//!
//! `accept TYPE {…}` and `refuse TYPE {…} => message` test whether a document is valid. `public` and
//! `private` test whether a bucket policy is public. `--` begins a comment.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::collections::HashSet;
use std::fs;
use std::sync::Arc;

use super::AccessRequest;
use super::InvalidPolicy;
use super::PolicyDocument;
use super::PolicyType;
use super::PrincipalPolicies;
use super::RequiredPermission;
use super::ResourcePolicies;
use super::evaluate;
use super::fixture::ACCOUNT;
use super::fixture::TestRequest;
use super::fixture::canonical_id;
use crate::base::AccountId;
use crate::s3::name::BucketName;

/// Lower bound of the number of decisions, so that none gets lost unnoticed.
const DECISIONS_MIN: usize = 600;

#[test]
fn decisions_are_those_of_aws() {
    let (mut decisions, mut tested, mut wrong) = (0, HashSet::new(), Vec::new());
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/src/policy/cases");
    for file in fs::read_dir(folder).unwrap() {
        let path = file.unwrap().path();
        let text = fs::read_to_string(&path).unwrap();
        let (mut page, mut section, mut policies) = (String::new(), String::new(), Policies::default());
        for (number, line) in text.lines().enumerate().map(|(index, line)| (index + 1, line.trim())) {
            let place = format!("{}:{number}", path.file_name().unwrap().to_string_lossy());
            let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
            let rest = rest.trim();
            match word {
                "" | "--" => {}
                "page" => (page, section) = (rest.to_owned(), String::new()),
                "#" => (section, policies) = (rest.to_owned(), Policies::default()),
                "allow" | "deny" => {
                    assert!(
                        page.starts_with("https://") && !section.is_empty(),
                        "{place}: no page or section before this line"
                    );
                    assert!(
                        tested.insert(format!("{} {rest}", policies.text)),
                        "{place}: duplicate decision"
                    );
                    decisions += 1;
                    policies.is_used = true;
                    wrong.extend(
                        policies
                            .evaluate(rest, word == "allow")
                            .map(|why| format!("{place}: {why}\n    {line}")),
                    );
                }
                "accept" | "refuse" | "public" | "private" => {
                    wrong.extend(check_document(word, rest).map(|why| format!("{place}: {why}\n    {line}")));
                }
                _ => policies.add(word, rest).unwrap_or_else(|error| panic!("{place}: {error}")),
            }
        }
    }
    assert!(wrong.is_empty(), "{} of {decisions} are wrong:\n{}", wrong.len(), wrong.join("\n"));
    assert!(decisions >= DECISIONS_MIN, "there are {decisions} decisions");
}

fn check_document(word: &str, rest: &str) -> Option<String> {
    let bucket = BucketName::new("bucket").unwrap();
    if matches!(word, "public" | "private") {
        let is_public = PolicyDocument::parse(&document(rest), PolicyType::Bucket(&bucket))
            .map(|policy| policy.is_public());
        return (is_public != Ok(word == "public")).then(|| format!("{is_public:?}"));
    }
    let (policy_type, text) = rest.split_once(' ').unwrap();
    let (text, expected) = text.split_once(" => ").unwrap_or((text, ""));
    let policy_type = match policy_type {
        "identity" => PolicyType::Identity,
        "bucket" => PolicyType::Bucket(&bucket),
        "trust" => PolicyType::Trust,
        other => panic!("unknown policy type {other}"),
    };
    let parsed = PolicyDocument::parse(text, policy_type).and_then(|document| {
        let is_bucket = matches!(policy_type, PolicyType::Bucket(_));
        if is_bucket { document.check_new(&bucket).map(|()| document) } else { Ok(document) }
    });
    match parsed {
        Ok(_) => (word == "refuse").then(|| "the document is valid".to_owned()),
        Err(InvalidPolicy { message })
            if word == "refuse" && message.starts_with(expected) && !message.is_empty() =>
        {
            None
        }
        Err(InvalidPolicy { message }) => Some(message),
    }
}

/// Returns a complete policy document for a statement or a list of statements.
fn document(text: &str) -> String {
    match text.contains("\"Statement\"") {
        true => text.to_owned(),
        false => format!(r#"{{"Version":"2012-10-17","Statement":{text}}}"#),
    }
}

/// Policies and properties of the resource that the next requests are evaluated with.
#[derive(Default)]
struct Policies {
    text: String,
    /// `true` if a request has used these policies, so that the next policy starts a new set.
    is_used: bool,
    permissions: PrincipalPolicies,
    resource: Option<PolicyDocument>,
    owner: Option<AccountId>,
    acl: bool,
    restricted: bool,
}

impl Policies {
    fn add(&mut self, word: &str, rest: &str) -> Result<(), InvalidPolicy> {
        if self.is_used {
            *self = Self::default();
        }
        self.text += word;
        self.text += rest;
        let identity = |text| PolicyDocument::parse(&document(text), PolicyType::Identity).map(Arc::new);
        match word {
            "identity" => self.permissions.identity_policies.push(identity(rest)?),
            "boundary" => self.permissions.boundary = Some(identity(rest)?),
            "session" if rest == "none" => self.permissions.sessions.push(Vec::new()),
            "session" => self.permissions.sessions.push(vec![identity(rest)?]),
            "bucket" => {
                let (name, rest) = rest.split_once(' ').unwrap();
                let name = BucketName::new(name).unwrap();
                let policy = PolicyDocument::parse(&document(rest), PolicyType::Bucket(&name))?;
                policy.check_new(&name)?;
                self.resource = Some(policy);
            }
            "trust" => self.resource = Some(PolicyDocument::parse(&document(rest), PolicyType::Trust)?),
            "owner" => self.owner = Some(rest.parse().unwrap()),
            "acl" => self.acl = true,
            "restricted" => self.restricted = true,
            other => panic!("unknown line type {other}"),
        }
        Ok(())
    }

    /// Evaluates a request. Returns the decision if it is not the expected one.
    fn evaluate(&self, request: &str, is_allowed: bool) -> Option<String> {
        let mut words = request.split_whitespace();
        let (caller, action, resource) =
            (words.next().unwrap(), words.next().unwrap(), words.next().unwrap());
        let test_request = TestRequest::parse(caller, words);
        let resource = match resource {
            "-" => None,
            arn if arn.starts_with("arn:") => Some(arn.to_owned()),
            name if name.starts_with("iam:") => Some(format!("arn:aws:iam::{ACCOUNT}:{}", &name[4..])),
            path => Some(format!("arn:aws:s3:::{path}")),
        };
        let owner = canonical_id(self.owner.unwrap_or_else(|| ACCOUNT.parse().unwrap()));
        let has_rules = self.resource.is_some() || self.owner.is_some() || self.acl;
        let access_request = AccessRequest {
            identity: &test_request.identity,
            permissions: &self.permissions,
            permission: resource.map_or_else(
                || RequiredPermission::new(action, None, None),
                |arn| RequiredPermission::named(action, arn),
            ),
            resource_policies: has_rules.then_some(ResourcePolicies {
                owner: &owner,
                policy: self.resource.as_ref(),
                restrict_public: self.restricted,
                acl: self.acl,
            }),
            conditions: &test_request.conditions(),
        };
        let decision = evaluate(&access_request);
        (decision.is_allowed != is_allowed).then(|| decision.to_string())
    }
}
