//! The action that MinIO checks where AWS checks another one. All actions are in lower case.

use std::borrow::Cow;

use crate::policy::EvaluationContext;

/// Actions of S3 that both have under the same name, without `s3:`.
const SHARED: [&str; 47] = [
    "getobject",
    "putobject",
    "listbucket",
    "deleteobject",
    "abortmultipartupload",
    "bypassgovernanceretention",
    "createbucket",
    "deletebucket",
    "deletebucketpolicy",
    "deleteobjecttagging",
    "forcedeletebucket",
    "getbucketcors",
    "getbucketlocation",
    "getbucketnotification",
    "getbucketobjectlockconfiguration",
    "getbucketpolicy",
    "getbucketpolicystatus",
    "getbuckettagging",
    "getbucketversioning",
    "getencryptionconfiguration",
    "getlifecycleconfiguration",
    "getobjectattributes",
    "getobjectlegalhold",
    "getobjectretention",
    "getobjecttagging",
    "getobjectversionattributes",
    "getreplicationconfiguration",
    "listallmybuckets",
    "listbucketmultipartuploads",
    "listbucketversions",
    "listenbucketnotification",
    "listennotification",
    "listmultipartuploadparts",
    "putbucketcors",
    "putbucketnotification",
    "putbucketobjectlockconfiguration",
    "putbucketpolicy",
    "putbuckettagging",
    "putbucketversioning",
    "putencryptionconfiguration",
    "putlifecycleconfiguration",
    "putobjectlegalhold",
    "putobjectretention",
    "putobjecttagging",
    "putreplicationconfiguration",
    "resetbucketreplicationstate",
    "restoreobject",
];

/// The actions that the statements are asked about for one permission.
pub(super) struct Question<'a> {
    /// The action that must be allowed.
    pub action: &'a str,
    /// Another action that must not be denied.
    pub also_denied_by: Option<&'a str>,
    /// An action that MinIO does not have. It is about the bucket, and a statement can also name it in full.
    pub foreign: Option<&'a str>,
}

impl<'a> Question<'a> {
    /// Returns the question for an action of AWS, which an operation needs. MinIO has a second way to allow a list of versions.
    pub fn new(action: &'a str, operation: &str, is_second_attempt: bool) -> Self {
        let ask = |action| Self { action, also_denied_by: None, foreign: None };
        let Some(name) = action.strip_prefix("s3:") else { return ask(action) };
        match (name, operation) {
            ("getobjectversion", "GetObjectAttributes") => ask(action),
            ("getobjectversion" | "getobjecttorrent" | "getobjectversiontorrent", _)
            | ("getobjecttagging" | "getobjectversiontagging", "GetObject" | "HeadObject" | "CopyObject") => {
                ask("s3:getobject")
            }
            ("deleteobjectversion", _) => Self { also_denied_by: Some(action), ..ask("s3:deleteobject") },
            ("getobjectversiontagging", _) => ask("s3:getobjecttagging"),
            ("putobjectversiontagging", _) => ask("s3:putobjecttagging"),
            ("deleteobjectversiontagging", _) => ask("s3:deleteobjecttagging"),
            ("putobjecttagging", _) if is_upload(operation) => ask("s3:putobject"),
            ("putbuckettagging", "CreateBucket") => ask("s3:createbucket"),
            ("putbucketcors", "DeleteBucketCors") => ask("s3:deletebucketcors"),
            ("listbucketversions", _) if is_second_attempt => ask("s3:listbucket"),
            _ if SHARED.contains(&name) || name.starts_with("replicate") => ask(action),
            // ACLs, websites and the like can open a bucket as its policy can. MinIO checks the same for those that it answers.
            _ if name.starts_with("get") => Self { foreign: Some(action), ..ask("s3:getbucketpolicy") },
            _ => Self { foreign: Some(action), ..ask("s3:putbucketpolicy") },
        }
    }

    /// Returns the text that resources are compared with. For policies of users, a bucket ends with a slash, so `photos/*`
    /// includes the bucket itself. An action without a bucket has only the slash.
    pub fn path<'c>(&self, context: &EvaluationContext<'c>, is_of_bucket: bool) -> Cow<'c, str> {
        let path = if context.resource.service == "s3" { context.resource.resource } else { "" };
        let bucket = match path.split_once('/') {
            Some(_) if self.foreign.is_none() => return Cow::Borrowed(path),
            Some((bucket, _)) => bucket,
            None => path,
        };
        if is_of_bucket { Cow::Borrowed(bucket) } else { Cow::Owned([bucket, "/"].concat()) }
    }
}

/// Returns whether an operation creates an object that can have tags.
pub(super) fn is_upload(operation: &str) -> bool {
    matches!(operation, "PutObject" | "PostObject" | "CopyObject" | "CreateMultipartUpload")
}
