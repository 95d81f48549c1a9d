//! CompleteMultipartUpload (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_CompleteMultipartUpload.html>).

use std::collections::HashMap;

use crate::base::UploadId;
use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::encryption::check_completion;
use crate::ops::encryption::refuse_blocked;
use crate::ops::object;
use crate::ops::object::Expiration;
use crate::ops::object::OBJECT_BYTES_MAX;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::condition::WriteConditions;
use crate::s3::document::CompletedPart;
use crate::s3::encryption::CustomerKey;
use crate::s3::error_code::ErrorCode;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::CommittedObject;
use crate::store::CompleteOutcome;
use crate::store::Completion;
use crate::store::PARTS_MAX;
use crate::store::UpdateError;
use crate::store::records;
use crate::store::records::BucketLifecycle;
use crate::store::records::Configuration as _;
use crate::store::records::Part;
use crate::store::records::PartEntry;
use crate::store::records::Predecessor;
use crate::store::records::Upload;

use super::UploadRef;
use super::other_algorithm;
use super::sent_checksums::SentChecksums;

/// Minimum size of every part except the last: 5 MiB.
pub const PART_BYTES_MIN: u64 = 5 << 20;

/// Input of CompleteMultipartUpload.
#[derive(Debug, Clone)]
pub struct Input {
    /// The upload that the request names.
    pub target: UploadRef,
    /// Parts of the new object, as the request lists them.
    pub parts: Vec<CompletedPart>,
    /// `x-amz-checksum-…`: algorithm and value. Composite checksums can end in `-N`, the number of parts.
    pub checksum: Option<(ChecksumAlgorithm, String)>,
    /// `x-amz-checksum-type`.
    pub checksum_type: Option<ChecksumType>,
    /// `x-amz-mp-object-size`.
    pub object_size: Option<u64>,
    /// `If-Match`, `If-None-Match`.
    pub conditions: WriteConditions,
    /// SSE-C key that the upload was created with.
    pub customer_key: Option<CustomerKey>,
}

/// Output of CompleteMultipartUpload.
#[derive(Debug, Clone)]
pub struct Output {
    /// Entity tag.
    pub etag: ETag,
    /// Checksum.
    pub checksum: Option<ObjectChecksum>,
    /// Version id; `None` if the bucket was never versioned.
    pub version: Option<VersionId>,
    /// Date on which a lifecycle rule will delete the object, if there is one.
    pub expiration: Option<Expiration>,
    /// Encryption headers of the reply.
    pub encryption: Option<EncryptionInfo>,
}

/// Creates an object from the parts. If the request is repeated, the result is the same.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let target = &input.target;
    let (bucket, id) = call.named_upload(target).await?;
    if input.parts.is_empty() {
        call.open_upload(target).await?;
        return Err(Error::with(ErrorCode::InvalidRequest, "You must specify at least one part"));
    }
    check_order(&input.parts)?;
    let sent = SentChecksums::read(call, input, bucket.record.id, &id).await?;
    let input = &*sent.without_disregarded(input);
    let plan = |upload: &Upload, parts: &[Part]| {
        refuse_blocked(&bucket, upload.encryption.as_deref())?;
        plan_completion(input, upload, &sent.applied_to(input, parts)?)
    };
    let elsewhere = call.current_elsewhere(&bucket, (&target.bucket, &target.key), &input.conditions).await?;
    let predecessor = required_predecessor(call, input, &bucket, &id).await?;
    let check_current = |current: Option<&_>| {
        object::check_write_conditions(&input.conditions, &target.key, current, elsewhere.as_ref())?;
        match predecessor {
            Some(predecessor) if predecessor != Predecessor::of(current) => Err(conflict(&target.key)),
            _ => Ok(()),
        }
    };
    let upload = (&target.key, &id);
    let (uploads, cause) = (call.store().uploads(), call.cause());
    let mut result = uploads.complete_upload(&bucket, upload, &cause, plan, check_current).await;
    // Another completion may have ended the upload after this one read it, and taken its parts or created the object that the
    // conditions exclude. Then both get the same reply.
    if matches!(result, Err(UpdateError::Refused(_) | UpdateError::OverQuota))
        && uploads.get(bucket.record.id, &target.key, &id).await?.is_none()
    {
        result = uploads.complete_upload(&bucket, upload, &cause, plan, check_current).await;
    }
    let (done, is_repeated) = match result? {
        CompleteOutcome::Done(done) => (done, false),
        CompleteOutcome::Already(done) => (done, true),
        CompleteOutcome::NoSuchUpload => return Err(Error::no_such_upload(&target.upload_id)),
    };
    if !is_repeated {
        call.announce_upload().await;
    }
    // The object that another server copies has the ETag of its original.
    if is_repeated && call.original.is_none() {
        let ended = uploads.detailed_ended(bucket.record.id, &target.key, &id).await?;
        check_repetition(input, &done, ended.and_then(|ended| ended.composite))?;
    }
    // Only the row has the tags, which lifecycle rules can depend on, and the encryption after an earlier completion.
    let is_needed = is_repeated || bucket.record.documents.get(BucketLifecycle::SUB_RESOURCE).is_some();
    let stored = if is_needed { stored_object(call, &bucket, &target.key, &done).await? } else { None };
    let expiration = match &stored {
        Some(object) => {
            call.expiration(&bucket, &target.key, (done.size, done.modified), &object.body.tags)?
        }
        None => None,
    };
    let encryption = done.encryption.or(stored.and_then(|object| object.body.encryption));
    let encryption = EncryptionInfo::of(encryption.as_deref(), input.customer_key.as_ref());
    Ok(Output { etag: done.etag, checksum: done.checksum, version: done.version, expiration, encryption })
}

/// Returns what the key was when the upload began, if the completion has a condition and therefore requires that it still is.
async fn required_predecessor(
    call: &OperationContext<'_>,
    input: &Input,
    bucket: &Bucket,
    id: &UploadId,
) -> Result<Option<Predecessor>, Error> {
    // The arrival of an object from the old server is no change of its key.
    if input.conditions.is_empty() || call.is_like_minio() || call.service.has_old_server() {
        return Ok(None);
    }
    Ok(call.store().uploads().predecessor(bucket.record.id, &input.target.key, id).await?)
}

fn conflict(key: &ObjectKey) -> Error {
    let message =
        "The conditional request cannot succeed due to a conflicting operation against this resource.";
    Error::with(ErrorCode::ConditionalRequestConflict, message).element("Key", key.as_str())
}

/// Checks that a completion of an upload that has ended describes the object that was created from it. `composite` is the
/// composite of the checksums that were sent with its parts, if the object has not got it.
fn check_repetition(input: &Input, done: &CommittedObject, composite: Option<Checksum>) -> Result<(), Error> {
    let digests: Vec<_> =
        listed_parts(input).map_while(|part| Some(part.etag.parse::<ETag>().ok()?.md5())).collect();
    if ETag::multipart(digests.into_iter()) != done.etag
        || input.object_size.is_some_and(|size| size != done.size)
    {
        let error = Error::no_such_upload(&input.target.upload_id);
        return Err(Error { message: "The upload was already completed with other parts.".into(), ..error });
    }
    match composite_checksum(input).zip(composite) {
        Some((sent, first)) if sent == (first.algorithm(), &first.to_base64()) => Ok(()),
        Some(((algorithm, _), _)) => Err(bad_digest(algorithm)),
        // A type without a checksum says nothing about the content.
        None if input.checksum.is_none() => Ok(()),
        None => check_checksum(input, done.checksum.as_ref()),
    }
}

/// Returns algorithm and digest, if the checksum of a completion ends with a number of parts. AWS accepts that also if the
/// upload has no algorithm.
pub(super) fn composite_checksum(input: &Input) -> Option<(ChecksumAlgorithm, &str)> {
    let (algorithm, text) = input.checksum.as_ref()?;
    let (digest, parts) = text.split_once('-')?;
    parts.parse::<u16>().is_ok().then_some((*algorithm, digest))
}

/// Iterates over the parts of a request. It can list a part several times if the part was uploaded again; the last entry counts.
pub(super) fn listed_parts(input: &Input) -> impl Iterator<Item = &CompletedPart> {
    input.parts.chunk_by(|one, next| one.number == next.number).filter_map(<[_]>::last)
}

/// Returns the object that a completion created, if it is still there.
async fn stored_object(
    call: &OperationContext<'_>,
    bucket: &Bucket,
    key: &ObjectKey,
    done: &CommittedObject,
) -> Result<Option<records::Object>, Error> {
    let object = call.service.find_object(bucket.record.id, key, done.version).await?;
    let is_same =
        |object: &records::Object| (object.head.etag, object.head.modified) == (done.etag, done.modified);
    Ok(object.map(|object| object.record).filter(is_same))
}

fn check_order(parts: &[CompletedPart]) -> Result<(), Error> {
    if parts.len() > PARTS_MAX {
        return Err(Error::new(ErrorCode::MalformedXML));
    }
    match parts.is_sorted_by_key(|part| part.number) {
        true => Ok(()),
        false => Err(Error::new(ErrorCode::InvalidPartOrder)),
    }
}

/// Selects the parts and computes ETag and checksum of the object. Has no side effects.
fn plan_completion(input: &Input, upload: &Upload, parts: &[Part]) -> Result<Completion, Error> {
    let by_number: HashMap<i64, &Part> = parts.iter().map(|part| (i64::from(part.number), part)).collect();
    let mut selected = Vec::with_capacity(input.parts.len());
    for requested in listed_parts(input) {
        check_algorithm(upload, requested)?;
        let part = by_number.get(&requested.number).copied().filter(|part| matches_request(part, requested));
        selected.push(part.ok_or_else(|| invalid_part(input, requested))?);
    }
    check_sizes(input, &selected)?;
    check_completion(upload, input.customer_key.as_ref())?;
    let etag = ETag::multipart(selected.iter().map(|part| part.md5));
    let checksum = checksum(upload, &selected);
    check_checksum(input, checksum.as_ref())?;
    let entries = selected.into_iter().map(|part| PartEntry {
        number: part.number,
        size: part.size,
        md5: part.md5,
        checksum: part.checksum.clone(),
        body: part.body,
    });
    Ok(Completion { etag, checksum, parts: entries.collect() })
}

/// Checks that the checksum of a part in the request has the algorithm of the upload, if that has one.
fn check_algorithm(upload: &Upload, requested: &CompletedPart) -> Result<(), Error> {
    let expected = upload.checksum.map(|(algorithm, _)| algorithm);
    match (expected, requested.checksum.as_ref().map(Checksum::algorithm)) {
        (Some(expected), Some(sent)) if sent != expected => {
            let (sent, number) = (sent.name().to_lowercase(), requested.number);
            let message =
                format!("The {sent} you specified for part {number} did not match what we received.");
            Err(Error::with(ErrorCode::BadDigest, message))
        }
        _ => Ok(()),
    }
}

fn matches_request(part: &Part, requested: &CompletedPart) -> bool {
    let has_same_etag = requested.etag.parse() == Ok(ETag::plain(part.md5));
    // The upload has no algorithm if the request has another one than the part. Then only the ETag can be compared.
    let has_other_checksum = requested
        .checksum
        .as_ref()
        .zip(part.checksum.as_ref())
        .is_some_and(|(requested, part)| requested.algorithm() == part.algorithm() && requested != part);
    has_same_etag && !has_other_checksum
}

pub(super) fn invalid_part(input: &Input, requested: &CompletedPart) -> Error {
    Error::new(ErrorCode::InvalidPart)
        .element("UploadId", input.target.upload_id.as_str())
        .element("PartNumber", requested.number.to_string())
        .element("ETag", requested.etag.as_str())
}

fn check_sizes(input: &Input, selected: &[&Part]) -> Result<(), Error> {
    let last = selected.len().saturating_sub(1);
    if let Some(small) = selected.iter().take(last).find(|part| part.size < PART_BYTES_MIN) {
        return Err(Error::new(ErrorCode::EntityTooSmall)
            .element("ProposedSize", small.size.to_string())
            .element("MinSizeAllowed", PART_BYTES_MIN.to_string())
            .element("PartNumber", small.number.to_string())
            .element("ETag", ETag::plain(small.md5).to_string()));
    }
    let size: u64 = selected.iter().map(|part| part.size).sum();
    if size > OBJECT_BYTES_MAX {
        return Err(
            Error::new(ErrorCode::EntityTooLarge).element("MaxSizeAllowed", OBJECT_BYTES_MAX.to_string())
        );
    }
    match input.object_size {
        Some(expected) if expected != size => Err(Error::with(
            ErrorCode::InvalidRequest,
            "The provided 'x-amz-mp-object-size' header value does not match what was computed.",
        )),
        _ => Ok(()),
    }
}

/// Returns the checksum of the object, with the algorithm and type of the upload. If the upload has none,
/// this is a full object checksum with the algorithm of the parts, which is CRC64NVME unless the completion names
/// another.
fn checksum(upload: &Upload, selected: &[&Part]) -> Option<ObjectChecksum> {
    let of_parts = selected.first()?.checksum.as_ref()?.algorithm();
    let (algorithm, kind) = upload.checksum.unwrap_or((of_parts, ChecksumType::FullObject));
    let sums = selected.iter().map(|part| part.checksum.as_ref().map(|checksum| (checksum, part.size)));
    let sums: Vec<_> = sums.collect::<Option<_>>()?;
    ObjectChecksum::of_parts(algorithm, kind, &sums)
}

fn check_checksum(input: &Input, computed: Option<&ObjectChecksum>) -> Result<(), Error> {
    if let (Some(kind), Some(computed)) = (input.checksum_type, computed)
        && computed.kind != kind
        && !has_disregarded_digests(input, computed)
    {
        let message = format!(
            "The upload was created using the {} checksum mode. The complete request must use the same checksum mode.",
            computed.kind.name()
        );
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    let Some((algorithm, text)) = &input.checksum else {
        return Ok(());
    };
    // A checksum that cannot be compared must not be accepted.
    let expected = computed.map(|computed| computed.checksum.algorithm());
    if expected != Some(*algorithm) {
        return Err(other_algorithm(expected, *algorithm));
    }
    match computed.is_some_and(|computed| matches_text(computed, text)) {
        true => Ok(()),
        false => Err(bad_digest(*algorithm)),
    }
}

fn bad_digest(algorithm: ChecksumAlgorithm) -> Error {
    let message = format!("The {} you specified did not match the calculated checksum.", algorithm.name());
    Error::with(ErrorCode::BadDigest, message)
}

/// Returns whether the parts of a request have SHA digests although the upload has no algorithm. Their type is disregarded with them.
fn has_disregarded_digests(input: &Input, computed: &ObjectChecksum) -> bool {
    computed.kind == ChecksumType::FullObject
        && input.parts.iter().any(|part| part.checksum.as_ref().is_some_and(is_digest))
}

/// Returns whether a checksum of a part cannot be combined into one of the whole content.
pub(super) fn is_digest(checksum: &Checksum) -> bool {
    !matches!(
        checksum.algorithm(),
        ChecksumAlgorithm::Crc32 | ChecksumAlgorithm::Crc32c | ChecksumAlgorithm::Crc64Nvme
    )
}

/// Clients send composite checksums with or without the number of parts.
fn matches_text(computed: &ObjectChecksum, text: &str) -> bool {
    text == computed.to_text() || text == computed.checksum.to_base64()
}

#[cfg(test)]
#[path = "complete_tests.rs"]
mod tests;
