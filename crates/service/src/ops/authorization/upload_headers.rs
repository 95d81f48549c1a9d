//! Policies that require attributes of new objects, and multipart uploads. Clients send encryption, ACL, storage class, tags and
//! locks only with CreateMultipartUpload, so the parts and the completion are authorized with the headers of that request.

use std::borrow::Cow;

use super::Authorizer;
use super::LoadedTarget;
use super::RequestedChange;
use super::requested_tags;
use crate::base::Caller;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::policy::Authorized;
use crate::policy::PolicyDocument;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::records::CreationHeaders;
use crate::store::records::Upload;

/// The headers that decide the attributes of an upload when it is created, and that condition keys read. None contains a secret.
const OF_CREATION: [&str; 15] = [
    "x-amz-acl",
    "x-amz-storage-class",
    "x-amz-server-side-encryption",
    "x-amz-server-side-encryption-customer-algorithm",
    "x-amz-server-side-encryption-aws-kms-key-id",
    "x-amz-object-lock-legal-hold",
    "x-amz-object-lock-mode",
    "x-amz-object-lock-retain-until-date",
    "x-amz-grant-full-control",
    "x-amz-grant-read",
    "x-amz-grant-read-acp",
    "x-amz-grant-write",
    "x-amz-grant-write-acp",
    "x-amz-website-redirect-location",
    "x-amz-tagging",
];

/// The condition key whose value at the creation is stored with them. Otherwise a slow upload would fall below a minimum.
const RETENTION_DAYS: &str = "s3:object-lock-remaining-retention-days";

/// The headers whose values the quota counts as attributes of the upload. Each has a limit of its own.
const COUNTED: [&str; 3] =
    ["x-amz-server-side-encryption-aws-kms-key-id", "x-amz-website-redirect-location", "x-amz-tagging"];

/// Maximum length of the other values together. Only padding can exceed it.
const BYTES_MAX: usize = 4096;

/// Further length for each grant, which suffices for a canonical id or an e-mail address.
const GRANT_BYTES_MAX: usize = 128;

/// Returns the headers to store with a new upload.
///
/// # Errors
/// `MetadataTooLarge`. A header that was left out would escape a later Deny.
pub(in crate::ops) fn creation_headers(
    request: &dyn RequestValues,
    upload: &Upload,
) -> Result<CreationHeaders, Error> {
    let stored = |name: &str| {
        let value = match name {
            "x-amz-tagging" => tagging_header(&upload.tags),
            _ => request.header(name)?.into_owned(),
        };
        (!value.is_empty()).then(|| (name.to_owned(), value))
    };
    let mut headers: CreationHeaders = OF_CREATION.into_iter().filter_map(stored).collect();
    let uncounted = headers.iter().filter(|(name, _)| !COUNTED.contains(&name.as_str()));
    let limit = BYTES_MAX + upload.acl.as_ref().map_or(0, Vec::len) * GRANT_BYTES_MAX;
    if uncounted.map(|(_, value)| value.len()).sum::<usize>() > limit {
        let message = format!("The headers for the ACL and the lock of this upload exceed {limit} bytes.");
        return Err(Error::with(ErrorCode::MetadataTooLarge, message));
    }
    let until =
        request.header("x-amz-object-lock-retain-until-date").and_then(|until| date::parse_iso(&until));
    let days = until.map(|until| until.since(upload.initiated).as_secs().div_ceil(86_400));
    headers.extend(days.map(|days| (RETENTION_DAYS.to_owned(), days.to_string())));
    Ok(headers)
}

/// Returns the `x-amz-tagging` of these tags, with only the escapes that its parser needs.
pub(super) fn tagging_header(tags: &[(String, String)]) -> String {
    let escaped = |text: &str| {
        let escape =
            |text: String, special: char| text.replace(special, &format!("%{:X}", u32::from(special)));
        "%&=+<".chars().fold(text.to_owned(), escape)
    };
    Vec::from_iter(tags.iter().map(|(key, value)| format!("{}={}", escaped(key), escaped(value)))).join("&")
}

impl Authorizer<'_> {
    /// Returns whether a permission is that to write a part of a multipart upload, or to complete it.
    pub(super) fn continues_upload(&self, permission: &RequiredPermission<'_>) -> bool {
        matches!(self.context.operation, "UploadPart" | "UploadPartCopy" | "CompleteMultipartUpload")
            && permission.action == Operation::PutObject.action()
    }

    /// Evaluates such a permission. `None` is a denial. A part reads its upload only if the policies deny a request without
    /// attributes. The completion makes the attributes take effect, so it must also meet a policy that denies them.
    pub(super) async fn evaluate_for_upload(
        &self,
        permission: &RequiredPermission<'_>,
        target: &LoadedTarget<'_>,
        change: RequestedChange<'_>,
    ) -> Result<Option<Authorized>, Error> {
        // The new object belongs to the account that has started the upload, so another caller must not count as its owner.
        let owner =
            match target.key.filter(|_| self.any_policy(Some(&target.bucket), PolicyDocument::uses_grants)) {
                Some(key) if !self.is_initiator(&target.bucket, key).await? => Some(target.bucket.owner()),
                _ => None,
            };
        let evaluate = async |headers: CreationHeaders| {
            let request = AsCreated { request: self.context.request, headers: &headers };
            let (context, tags) =
                (RequestContext { request: &request, ..*self.context }, requested_tags(&request));
            let days = headers.iter().find(|(name, _)| name == RETENTION_DAYS);
            let of_body = days.map(|(_, days)| (RETENTION_DAYS, days.as_str()));
            let change = RequestedChange { tags: &tags, of_body: of_body.as_slice(), owner, ..change };
            Authorizer { context: &context, ..*self }.evaluate(permission, Some(target), change).await
        };
        let has_no_policy = target.bucket.is_private()
            && self.context.identity.caller().is_some_and(Caller::is_root)
            && self.context.permissions.sessions.is_empty();
        if (has_no_policy || self.context.operation != "CompleteMultipartUpload")
            && let Some(authorized) = evaluate(Vec::new()).await?
        {
            return Ok(Some(authorized));
        }
        let id = self.context.request.parameter("uploadId");
        let (Some(key), Some(Ok(id))) = (target.key, id.map(str::parse)) else {
            return evaluate(Vec::new()).await;
        };
        let bucket = target.bucket.bucket().record.id;
        match self.service.store.uploads().creation_headers(bucket, key, &id).await? {
            Some(headers) => evaluate(headers).await,
            // An upload that was open during the upgrade goes on under the rule of its release.
            None => self.evaluate(permission, Some(target), change).await,
        }
    }
}

/// The request with the attributes of its upload. Its own have no effect, so they do not count.
struct AsCreated<'a> {
    request: &'a dyn RequestValues,
    headers: &'a [(String, String)],
}

impl RequestValues for AsCreated<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        if !OF_CREATION.contains(&name) {
            return self.request.header(name);
        }
        self.headers.iter().find(|(stored, _)| stored == name).map(|(_, value)| Cow::Borrowed(value.as_str()))
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.request.endpoint()
    }
}
