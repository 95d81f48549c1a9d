//! Objects that have not arrived from the old server yet ([`crate::ops::old_server`]).
//!
//! Invariants:
//! - The caller is authorized here before anything is sent. Only the tags of an object are read earlier, if a policy depends on
//!   them.
//! - A delete is acknowledged when both servers have done it, the old one first. If that fails, nothing is deleted here.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use crate::base::VersionId;
use crate::client::ErrorReply;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::old_server::Answer;
use crate::ops::old_server::OldServer;
use crate::ops::old_server::OldServerRequest;
use crate::ops::old_server::OldServerResponse;
use crate::s3::condition::WriteConditions;
use crate::s3::date;
use crate::s3::document;
use crate::s3::encryption::AES256;
use crate::s3::encryption::CustomerKey;
use crate::s3::error_code::ErrorCode;
use crate::s3::etag::ETag;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::operation::Operation;
use crate::s3::tagging::Tags;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;

use super::ObjectRef;
use super::check_write_conditions;
use super::delete;
use super::get;
use super::get::Selection;
use super::object_lock::check_deletable;

/// Headers of a response that need another permission than to read the object.
const PROTECTED_HEADERS: [(Operation, &[&str]); 3] = [
    (Operation::GetObjectTagging, &["x-amz-tagging-count"]),
    (Operation::GetObjectRetention, &["x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date"]),
    (Operation::GetObjectLegalHold, &["x-amz-object-lock-legal-hold"]),
];

/// ETag of an object that exists but does not show its own. It is equal to no other.
pub(super) const UNKNOWN_ETAG: ETag = ETag::plain([0; 16]);

/// Returns whether an operation can read its object, or the source of a copy, from the old server. All others need it here.
const fn reads_through(operation: Operation) -> bool {
    matches!(
        operation,
        Operation::GetObject
            | Operation::HeadObject
            | Operation::GetObjectTagging
            | Operation::GetObjectRetention
            | Operation::GetObjectLegalHold
            | Operation::CopyObject
            | Operation::UploadPartCopy
    )
}

/// Returns the error for an operation on an object that is still on the old server only.
pub(super) fn not_arrived() -> Error {
    let message = "The object has not been imported yet. Try again when the import has copied it.";
    Error::with(ErrorCode::ServiceUnavailable, message).element("RetryAfterSeconds", "60")
}

/// Sends GetObject or HeadObject to the old server. `missing` is the error if the object does not exist there either.
pub(super) async fn read(
    call: &OperationContext<'_>,
    method: &'static str,
    input: &get::Input,
    missing: Error,
) -> Result<Box<OldServerResponse>, Error> {
    let Some(old_server) = call.service.old_server_for(call.context, &input.name).await? else {
        return Err(missing);
    };
    let parameter = match input.selection {
        Selection::Part(number) => Some(("partNumber", number.to_string())),
        Selection::Whole | Selection::Range(_) => None,
    };
    let request = OldServerRequest { method, object: Some(&input.name), parameter, headers: headers(input) };
    let mut response = existing(old_server.send(request).await?, missing)?;
    for (operation, names) in PROTECTED_HEADERS {
        let is_protected = |(name, _): &(String, _)| names.contains(&name.as_str());
        if response.headers.iter().any(is_protected) && !call.has_permission(operation, &input.name).await? {
            response.headers.retain(|header| !is_protected(header));
        }
    }
    Ok(Box::new(response))
}

/// Returns the response about an object that exists there.
pub(super) fn existing(answer: Answer, missing: Error) -> Result<OldServerResponse, Error> {
    match answer {
        Answer::Done(response) => Ok(response),
        Answer::Missing => Err(missing),
        Answer::Refused(refusal) => Err(read_error(&refusal)),
    }
}

fn headers(input: &get::Input) -> Vec<(&'static str, String)> {
    let mut headers = vec![("x-amz-checksum-mode", "ENABLED".to_owned())];
    if let Selection::Range(range) = &input.selection {
        headers.push(("range", range.clone()));
    }
    let conditions = &input.conditions;
    let optional = [
        ("if-match", conditions.if_match.clone()),
        ("if-none-match", conditions.if_none_match.clone()),
        ("if-modified-since", conditions.if_modified_since.map(date::http)),
        ("if-unmodified-since", conditions.if_unmodified_since.map(date::http)),
    ];
    headers.extend(optional.into_iter().filter_map(|(name, value)| Some((name, value?))));
    headers.extend(input.customer_key.iter().flat_map(key_headers));
    headers
}

pub(super) fn key_headers(key: &CustomerKey) -> [(&'static str, String); 3] {
    [
        ("x-amz-server-side-encryption-customer-algorithm", AES256.to_owned()),
        ("x-amz-server-side-encryption-customer-key", BASE64.encode(key.expose())),
        ("x-amz-server-side-encryption-customer-key-md5", key.md5()),
    ]
}

/// Returns the error of a read that the old server refuses.
pub(super) fn read_error(refusal: &ErrorReply) -> Error {
    match refusal.response.status {
        405 => ["allow", "last-modified", "x-amz-delete-marker", "x-amz-version-id"].into_iter().fold(
            Error::new(ErrorCode::MethodNotAllowed),
            |error, name| match refusal.response.header(name) {
                Some(value) => error.header(name, value),
                None => error,
            },
        ),
        412 => Error::new(ErrorCode::PreconditionFailed),
        416 => {
            let size =
                refusal.response.header("content-range").and_then(|range| range.strip_prefix("bytes */"));
            let error = Error::new(ErrorCode::InvalidRange);
            size.map_or(error.clone(), |size| error.element("ActualObjectSize", size))
        }
        _ if refusal.message.is_empty() => Error::new(ErrorCode::InvalidRequest),
        _ => Error::with(ErrorCode::InvalidRequest, refusal.message.clone()),
    }
}

/// Returns the tags of an object on the old server, and its version id if it has one.
pub(super) async fn tags(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    missing: Error,
) -> Result<(Tags, Option<VersionId>), Error> {
    let Some(old_server) = call.service.old_server_for(call.context, name).await? else {
        return Err(missing);
    };
    read_tags(old_server, name).await?.ok_or(missing)
}

async fn read_tags(
    old_server: &OldServer,
    name: &ObjectRef,
) -> Result<Option<(Tags, Option<VersionId>)>, Error> {
    let parameter = Some(("tagging", String::new()));
    let request = OldServerRequest { method: "GET", object: Some(name), parameter, headers: Vec::new() };
    match old_server.send(request).await? {
        Answer::Done(response) => {
            let version = response.header("x-amz-version-id").and_then(|version| version.parse().ok());
            let document =
                response.document().await.map_err(|reason| old_server.unreadable(reason.to_string()))?;
            let tags = document::tagging(&document.body);
            let tags = tags.map_err(|_| old_server.unreadable("its tags are not a valid document"))?;
            Ok(Some((tags, version)))
        }
        Answer::Missing => Ok(None),
        Answer::Refused(refusal) => Err(read_error(&refusal)),
    }
}

/// Returns the retention of a version on the old server.
pub(super) async fn retention(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    missing: Error,
) -> Result<Option<Retention>, Error> {
    let head = head(call, name, missing).await?;
    let mode = head.header("x-amz-object-lock-mode").and_then(RetentionMode::from_name);
    let until = head.header("x-amz-object-lock-retain-until-date").and_then(date::parse_iso);
    Ok(mode.zip(until).map(|(mode, until)| Retention { mode, until }))
}

/// Returns the legal hold of a version on the old server.
pub(super) async fn legal_hold(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    missing: Error,
) -> Result<Option<bool>, Error> {
    let head = head(call, name, missing).await?;
    Ok(head.header("x-amz-object-lock-legal-hold").and_then(object_lock::is_on))
}

async fn head(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    missing: Error,
) -> Result<OldServerResponse, Error> {
    let Some(old_server) = call.service.old_server_for(call.context, name).await? else {
        return Err(missing);
    };
    existing(old_server.send(head_request(name)).await?, missing)
}

const fn head_request(name: &ObjectRef) -> OldServerRequest<'_> {
    OldServerRequest { method: "HEAD", object: Some(name), parameter: None, headers: Vec::new() }
}

/// Returns the ETag of an object on the old server; `None` if the object does not exist there.
async fn etag(old_server: &OldServer, name: &ObjectRef) -> Result<Option<ETag>, Error> {
    match old_server.send(head_request(name)).await? {
        Answer::Done(response) => {
            Ok(Some(response.header("etag").and_then(|etag| etag.parse().ok()).unwrap_or(UNKNOWN_ETAG)))
        }
        // The request names the version of a delete marker.
        Answer::Refused(refusal) if refusal.response.status == 405 => Ok(None),
        // The object is encrypted with a key of the client.
        Answer::Refused(_) => Ok(Some(UNKNOWN_ETAG)),
        Answer::Missing => Ok(None),
    }
}

/// Refuses to rename an object that the old server has too, unless a delete marker will hide its old key. Reads would find it there,
/// and the next import would bring it back.
pub(super) async fn check_rename(
    call: &OperationContext<'_>,
    bucket: &Bucket,
    from: &ObjectRef,
) -> Result<(), Error> {
    if bucket.record.versioning().map_err(crate::store::Error::from)? == Versioning::Never
        && let Some(old_server) = call.service.old_server_for(call.context, from).await?
        && etag(old_server, from).await?.is_some()
    {
        let message =
            "The source of the import still has this object. Copy and delete it instead of renaming it.";
        return Err(Error::with(ErrorCode::InvalidBucketState, message));
    }
    Ok(())
}

/// Deletes an object or version on the old server, if the delete here is permanent. A delete marker here is enough to hide what
/// arrives later. Returns the ETag that [`OperationContext::etag_elsewhere`] returns.
pub(super) async fn delete(
    call: &OperationContext<'_>,
    bucket: &Bucket,
    input: &delete::Input,
) -> Result<Option<ETag>, Error> {
    let Some(old_server) = call.service.old_server_for(call.context, &input.name).await? else {
        return Ok(None);
    };
    let name = &input.name;
    // Conditions and locks here must refuse the delete before the other server deletes anything.
    let here = call.service.find_object(bucket.record.id, &name.key, name.version).await?;
    let conditions = WriteConditions { if_match: input.if_match.clone(), if_none_match: None };
    let elsewhere = match &here {
        Some(_) => None,
        None => call.etag_elsewhere(bucket, name, &conditions).await?,
    };
    let head = here.as_ref().map(|here| &here.record.head);
    check_write_conditions(&conditions, &name.key, head, elsewhere.as_ref())?;
    let version = match (name.version, bucket.record.versioning().map_err(crate::store::Error::from)?) {
        (Some(version), _) => Some(version),
        (None, Versioning::Never) => None,
        (None, Versioning::Suspended) => Some(VersionId::NULL),
        (None, Versioning::Enabled) => return Ok(elsewhere),
    };
    let may_bypass = call.may_bypass_governance(name, input.bypass_governance, None).await?;
    if let Some(here) = here.filter(|_| name.version.is_some()) {
        check_deletable(&here.record, call.service.clock.now(), may_bypass)?;
    }
    let headers = match may_bypass {
        true => vec![("x-amz-bypass-governance-retention", "true".to_owned())],
        false => Vec::new(),
    };
    call.store().role().check_primary().await?;
    let name = ObjectRef { version, ..name.clone() };
    let request = OldServerRequest { method: "DELETE", object: Some(&name), parameter: None, headers };
    match old_server.send(request).await? {
        Answer::Done(_) | Answer::Missing => Ok(elsewhere),
        Answer::Refused(refusal) => {
            let message = format!("The old server does not delete the object: {}", refusal.message);
            Err(Error::with(ErrorCode::AccessDenied, message))
        }
    }
}

impl Service {
    /// Returns the tags that an object has on the old server, for policies that depend on them.
    pub(in crate::ops) async fn tags_elsewhere(
        &self,
        context: &RequestContext<'_>,
        (name, key, version): (&BucketName, &ObjectKey, Option<VersionId>),
    ) -> Result<Tags, Error> {
        let name = ObjectRef { bucket: name.clone(), key: key.clone(), version };
        let Some(old_server) = self.old_server_for(context, &name).await? else {
            return Ok(Vec::new());
        };
        Ok(read_tags(old_server, &name).await?.map(|(tags, _)| tags).unwrap_or_default())
    }
}

impl OperationContext<'_> {
    /// Notes that an object does not exist here but may be on the old server, if the operation can read it from there. For other
    /// operations, returns an error if it is there.
    pub(super) async fn look_elsewhere(&self, bucket: &Bucket, name: &ObjectRef) -> Result<(), Error> {
        let old_server = self.service.old_server_of(self.context, bucket, name).await?;
        let Some(old_server) = old_server else { return Ok(()) };
        if reads_through(self.operation_request.operation) {
            let place = (bucket.record.id, &name.key, name.version);
            let authorized = self.buckets.borrow().authorized_revision(place);
            if authorized.is_some() {
                // The authorization used the ACL or the tags of an object here, which was deleted since.
                self.authorize_again(0).await?;
            }
            self.may_be_elsewhere.set(true);
            return Ok(());
        }
        match old_server.send(head_request(name)).await? {
            Answer::Missing => Ok(()),
            Answer::Done(_) | Answer::Refused(_) => Err(not_arrived()),
        }
    }

    /// Returns the ETag of an object that is only on the old server, if the conditions of a write depend on it.
    pub(in crate::ops) async fn etag_elsewhere(
        &self,
        bucket: &Bucket,
        name: &ObjectRef,
        conditions: &WriteConditions,
    ) -> Result<Option<ETag>, Error> {
        if conditions.is_empty()
            || self.service.find_object(bucket.record.id, &name.key, name.version).await?.is_some()
        {
            return Ok(None);
        }
        match self.service.old_server_of(self.context, bucket, name).await? {
            Some(old_server) => etag(old_server, name).await,
            None => Ok(None),
        }
    }

    /// Returns the ETag of the current object of a key, like [`Self::etag_elsewhere`]. This costs nothing without an old server.
    pub(in crate::ops) async fn current_elsewhere(
        &self,
        bucket: &Bucket,
        (name, key): (&BucketName, &ObjectKey),
        conditions: &WriteConditions,
    ) -> Result<Option<ETag>, Error> {
        if conditions.is_empty() || !self.service.has_old_server() {
            return Ok(None);
        }
        let name = ObjectRef { bucket: name.clone(), key: key.clone(), version: None };
        // Rare, and large enough to enlarge the future of every write.
        Box::pin(self.etag_elsewhere(bucket, &name, conditions)).await
    }
}

#[cfg(test)]
#[path = "not_arrived_tests.rs"]
mod tests;
