//! The inline policy for a home folder. The policies of all people differ only in their bucket, so the server parses one of them.

use std::sync::LazyLock;

use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::s3::name::BucketName;

/// Length of a policy text that needs as much memory as the result of [`compiled`].
pub(super) const WEIGHT_BYTES: u64 = 224;

/// The actions that the owner of a home is allowed.
pub(super) const ACTIONS: [&str; 8] = [
    "s3:GetObject*",
    "s3:PutObject*",
    "s3:DeleteObject*",
    "s3:AbortMultipartUpload",
    "s3:ListMultipartUploadParts",
    "s3:ListBucket*",
    "s3:GetBucket*",
    "s3:GetLifecycleConfiguration",
];

/// The parsed policy, and its text before, between and after the two names of the bucket.
static TEMPLATE: LazyLock<Option<(PolicyDocument, [String; 3])>> = LazyLock::new(|| {
    const BUCKET: &str = "placeholder";
    let text = text(BUCKET);
    let pieces: Vec<String> = text.split(BUCKET).map(str::to_owned).collect();
    Some((PolicyDocument::parse(&text, PolicyType::Identity).ok()?, pieces.try_into().ok()?))
});

/// Returns the policy for a home folder: all work with objects, and nothing that changes the bucket itself. Users can also
/// manage their own access keys, for programs.
pub(super) fn text(bucket: &str) -> String {
    serde_json::json!({
        "Version": "2012-10-17",
        "Statement": [
            {
                "Sid": "Home",
                "Effect": "Allow",
                "Action": ACTIONS,
                "Resource": [format!("arn:aws:s3:::{bucket}"), format!("arn:aws:s3:::{bucket}/*")],
            },
            {
                "Sid": "OwnKeys",
                "Effect": "Allow",
                "Action": ["iam:GetUser", "iam:*AccessKey*"],
                "Resource": "arn:aws:iam::*:user/${aws:username}",
            },
        ],
    })
    .to_string()
}

/// Returns the document of a policy, if the policy is exactly the [`text`] for a bucket.
pub(super) fn compiled(policy: &str) -> Option<PolicyDocument> {
    let (document, [before, between, after]) = TEMPLATE.as_ref()?;
    let names = policy.strip_prefix(before)?.strip_suffix(after)?;
    let (bucket, _) = names.split_once(between).filter(|(first, second)| first == second)?;
    Some(document.for_bucket(&BucketName::new(bucket).ok()?))
}

#[cfg(test)]
#[path = "home_policy_tests.rs"]
mod tests;
