//! CreateMultipartUpload (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateMultipartUpload.html>).

use twox_hash::XxHash3_128;

use crate::base::UploadId;
use crate::iam::share_link::link_header;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::upload_headers::creation_headers;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::object::Expiration;
use crate::ops::object::NewObjectAttributes;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::records::DetailedUpload;
use crate::store::records::Predecessor;
use crate::store::records::Upload;

use super::initiator;

/// Input of CreateMultipartUpload.
#[derive(Debug, Clone)]
pub struct Input {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Key of the new object.
    pub key: ObjectKey,
    /// Metadata of the new object.
    pub attributes: NewObjectAttributes,
    /// `x-amz-checksum-algorithm`.
    pub algorithm: Option<ChecksumAlgorithm>,
    /// `x-amz-checksum-type`.
    pub checksum_type: Option<ChecksumType>,
}

/// The upload that the request names.
#[derive(Debug, Clone)]
pub struct Output {
    /// Id of the upload.
    pub upload_id: UploadId,
    /// Algorithm and type of the checksum, if the client specified one.
    pub checksum: Option<(ChecksumAlgorithm, ChecksumType)>,
    /// Date on which a lifecycle rule will abort the upload, if there is one.
    pub abortion: Option<Expiration>,
    /// Encryption headers of the reply.
    pub encryption: Option<EncryptionInfo>,
}

/// Creates a multipart upload.
pub async fn run(call: &OperationContext<'_>, input: Input) -> Result<Output, Error> {
    let bucket = call.bucket(&input.bucket).await?;
    let checksum = checksum(input.algorithm, input.checksum_type)?;
    let requested = input.attributes.encryption.clone();
    let mut new = call.new_object(&bucket, input.attributes).await?;
    call.encrypt(&bucket, &mut new, &requested).await?;
    let initiator = initiator(call.authorized.caller());
    let (id, existing) = upload_id(call, &bucket, &input.key).await?;
    if let Some(upload) = existing {
        let encryption = EncryptionInfo::of(upload.encryption.as_deref(), requested.customer_key());
        return Ok(Output { upload_id: id, checksum: upload.checksum, abortion: None, encryption });
    }
    let current = match new.known_current.take(call.store(), bucket.record.id, &input.key) {
        Some(current) => current,
        None => call.store().objects().get(bucket.record.id, &input.key).await?,
    };
    let predecessor = Predecessor::of(current.as_ref().map(|current| &current.record.head));
    let upload = Upload {
        id,
        key: input.key.as_str().to_owned(),
        initiated: call.service.clock.now(),
        initiator: if initiator == new.owner { String::new() } else { initiator.to_owned() },
        owner: new.owner,
        headers: new.headers,
        user_metadata: new.user_metadata,
        storage_class: new.storage_class,
        checksum,
        acl: new.acl,
        tags: new.tags,
        retention: new.retention,
        legal_hold: new.legal_hold,
        encryption: new.encryption,
        restoration: None,
    };
    let mut headers = creation_headers(call.context.request, &upload)?;
    headers.extend(link_header(call.authorized.caller()).cloned());
    let detailed = DetailedUpload { upload, predecessor: Some(predecessor), headers };
    call.store().uploads().create_detailed(&bucket, &detailed).await?;
    let upload = detailed.upload;
    let encryption = EncryptionInfo::of(upload.encryption.as_deref(), requested.customer_key());
    let abortion = call.abortion(&bucket, &input.key, upload.initiated)?;
    Ok(Output { upload_id: upload.id, checksum, abortion, encryption })
}

/// Returns the id of the new upload. An import that was interrupted continues its own upload, so the same version always has the same
/// id: then the upload is returned, too.
async fn upload_id(
    call: &OperationContext<'_>,
    bucket: &Bucket,
    key: &ObjectKey,
) -> Result<(UploadId, Option<Upload>), Error> {
    let cause = call.cause();
    let Some(original) = cause.original().filter(|original| original.is_import) else {
        return Ok((call.store().new_ordered_upload_id(), None));
    };
    let name = format!("{}/{}/{original}", bucket.record.id.0, key.as_str());
    let id = UploadId::from_bytes(XxHash3_128::oneshot(name.as_bytes()).to_be_bytes());
    let found = call.store().uploads().get(bucket.record.id, key, &id).await?;
    Ok((id, found.map(|found| found.record)))
}

fn checksum(
    algorithm: Option<ChecksumAlgorithm>,
    kind: Option<ChecksumType>,
) -> Result<Option<(ChecksumAlgorithm, ChecksumType)>, Error> {
    match (algorithm, kind) {
        (None, None) => Ok(None),
        (None, Some(_)) => Err(Error::with(
            ErrorCode::InvalidRequest,
            "The x-amz-checksum-type header can only be used with the x-amz-checksum-algorithm header.",
        )),
        (Some(algorithm), kind) => {
            let kind = kind.unwrap_or(algorithm.default_type());
            if !algorithm.allows(kind) {
                let (kind, algorithm) = (kind.name(), algorithm.name().to_lowercase());
                let message = format!(
                    "The {kind} checksum type cannot be used with the {algorithm} checksum algorithm."
                );
                return Err(Error::with(ErrorCode::InvalidRequest, message));
            }
            Ok(Some((algorithm, kind)))
        }
    }
}
