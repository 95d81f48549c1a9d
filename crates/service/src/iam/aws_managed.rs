//! AWS managed policies: policies that every account has, with the ARNs of AWS
//! (<https://docs.aws.amazon.com/aws-managed-policy/latest/reference/policy-list.html>).

use super::policy::AttachablePolicy;
use crate::base::Timestamp;
use crate::store::records::ManagedPolicy;
use crate::store::records::PolicyVersion;

/// An AWS managed policy.
pub struct AwsManaged {
    /// Name.
    pub name: &'static str,
    /// Description, for people.
    pub description: &'static str,
    /// The policy document.
    pub document: &'static str,
}

/// Start of all ARNs of AWS managed policies.
pub const ARN_PREFIX: &str = "arn:aws:iam::aws:policy/";

macro_rules! allows {
    ($($action:literal),+) => {
        concat!(
            r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["#,
            allows!(@ $($action),+),
            r#"],"Resource":"*"}]}"#
        )
    };
    (@ $first:literal $(, $rest:literal)*) => { concat!("\"", $first, "\"" $(, ",\"", $rest, "\"")*) };
}

/// Policy document that allows everything, as the root user of an account is allowed.
pub const EVERYTHING: &str = allows!("*");

/// Returns whether a policy is [`EVERYTHING`], in any spelling.
pub fn allows_everything(policy: &str) -> bool {
    let parsed = |text: &str| {
        serde_json::from_str::<serde_json::Value>(&text.replace("[\"*\"]", "\"*\"")).unwrap_or_default()
    };
    parsed(policy) == parsed(EVERYTHING)
}

/// All AWS managed policies, sorted by name.
pub const POLICIES: &[AwsManaged] = &[
    AwsManaged {
        name: "AdministratorAccess",
        description: "Everything in the account.",
        document: EVERYTHING,
    },
    AwsManaged {
        name: "AmazonS3FullAccess",
        description: "Every action on every bucket and object.",
        document: allows!("s3:*"),
    },
    AwsManaged {
        name: "AmazonS3ReadOnlyAccess",
        description: "Reading and listing of every bucket and object.",
        document: allows!("s3:Get*", "s3:List*", "s3:Describe*"),
    },
    AwsManaged {
        name: "IAMFullAccess",
        description: "Every action on users, groups, roles and policies.",
        document: allows!("iam:*"),
    },
    AwsManaged {
        name: "IAMReadOnlyAccess",
        description: "Reading and listing of users, groups, roles and policies.",
        document: allows!("iam:Get*", "iam:List*", "iam:Generate*", "iam:Simulate*"),
    },
];

/// 2015-02-06T18:40:00Z, the date of most of these policies at AWS.
const CREATED: Timestamp = Timestamp::from_secs(1_423_248_000);

impl AwsManaged {
    /// Returns the policy in the form of customer managed policies.
    pub fn managed(&self) -> AttachablePolicy {
        let version = PolicyVersion { number: 1, document: self.document.to_owned(), created: CREATED };
        // Names are unique. Ids of AWS contain only letters and digits.
        let id = format!("ANPA{}", self.name.to_ascii_uppercase());
        let record = ManagedPolicy {
            id,
            name: self.name.to_owned(),
            path: "/".to_owned(),
            created: CREATED,
            updated: CREATED,
            description: self.description.to_owned(),
            tags: Vec::new(),
            versions: vec![version],
            default_version: 1,
            newest_version: 1,
        };
        AttachablePolicy { arn: format!("{ARN_PREFIX}{}", self.name), record, is_aws: true }
    }
}

/// Returns the AWS managed policy with this ARN.
pub fn find(arn: &str) -> Option<&'static AwsManaged> {
    let name = arn.strip_prefix(ARN_PREFIX)?;
    POLICIES.iter().find(|policy| policy.name == name)
}

/// Returns the document of the AWS managed policy with this ARN.
pub fn document(arn: &str) -> Option<&'static str> {
    find(arn).map(|policy| policy.document)
}
