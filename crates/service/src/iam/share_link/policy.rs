//! Session policy of the visitors of a share link.
//!
//! Bucket policies can allow an owner by name, or everyone in the owner's account, without regard to session policies. So this
//! policy also denies everything that the link does not give. A Deny always wins.

use serde_json::Value;
use serde_json::json;

use crate::store::records::ShareLink;
use crate::store::records::SharedAccess;
use crate::store::sharing::is_folder;

/// Returns the policy of a visitor. `download` is the key or folder of a download that has been counted.
pub(in crate::iam) fn visitor_policy(link: &ShareLink, download: Option<&str>) -> String {
    let bucket = format!("arn:aws:s3:::{}", link.bucket);
    let objects = |key: &str| {
        let end = if is_folder(key) { "*" } else { "" };
        format!("{bucket}/{}{end}", literal(key))
    };
    let mut policy = Limits::default();
    match link.access {
        SharedAccess::Read => {
            // Each download from a link with a limit is counted before it gets its own credentials.
            let readable = download.or_else(|| link.downloads_max.is_none().then_some(link.key.as_str()));
            if let Some(key) = readable {
                policy.allow(&["s3:GetObject"], &objects(key));
            }
            if link.is_folder() {
                policy.allow(&["s3:ListBucket"], &bucket);
                let prefix = json!({ "StringNotLike": { "s3:prefix": format!("{}*", literal(&link.key)) } });
                policy.deny(&["s3:ListBucket"], prefix);
            }
        }
        SharedAccess::Upload => {
            let parts = ["s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"];
            policy.allow(&["s3:PutObject", parts[0], parts[1]], &objects(&link.key));
            // Whatever creates an object must refuse to replace one.
            let overwrites = json!({
                "StringNotEquals": { "s3:if-none-match": "*" },
                "Bool": { "s3:ObjectCreationOperation": "true" },
            });
            policy.deny(&["s3:PutObject"], overwrites);
        }
    }
    policy.finish()
}

/// Statements that allow some actions, and deny the same actions elsewhere.
#[derive(Default)]
struct Limits {
    statements: Vec<Value>,
    actions: Vec<String>,
}

impl Limits {
    fn allow(&mut self, actions: &[&str], resource: &str) {
        self.statements.push(json!({ "Effect": "Allow", "Action": actions, "Resource": resource }));
        self.statements.push(json!({ "Effect": "Deny", "Action": actions, "NotResource": resource }));
        self.actions.extend(actions.iter().map(|action| (*action).to_owned()));
    }

    #[expect(clippy::needless_pass_by_value, reason = "the value becomes part of the policy")]
    fn deny(&mut self, actions: &[&str], condition: Value) {
        let statement =
            json!({ "Effect": "Deny", "Action": actions, "Resource": "*", "Condition": condition });
        self.statements.push(statement);
    }

    fn finish(mut self) -> String {
        let others = match self.actions.is_empty() {
            true => json!({ "Effect": "Deny", "Action": "*", "Resource": "*" }),
            false => json!({ "Effect": "Deny", "NotAction": self.actions, "Resource": "*" }),
        };
        self.statements.push(others);
        json!({ "Version": "2012-10-17", "Statement": self.statements }).to_string()
    }
}

/// Returns a key as a pattern that matches nothing else.
pub(in crate::iam) fn literal(key: &str) -> String {
    let mut pattern = String::with_capacity(key.len());
    for char in key.chars() {
        match char {
            '*' | '?' | '$' => pattern.extend(["${", char.encode_utf8(&mut [0; 4]), "}"]),
            _ => pattern.push(char),
        }
    }
    pattern
}

#[cfg(test)]
#[path = "policy_tests.rs"]
mod tests;
