//! UploadPart (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_UploadPart.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::object::BODY_BYTES_MAX;
use crate::ops::staging::BodyPlace;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::encryption::CustomerKey;
use crate::s3::etag::ETag;
use crate::store::ByteSource;
use crate::store::PutPartOutcome;
use crate::store::StageOptions;
use crate::store::Staged;

use super::OpenUpload;
use super::UploadRef;
use super::other_algorithm;
use super::part_number;

/// Input of UploadPart.
#[derive(Debug, Clone)]
pub struct Input {
    /// The upload that the request names.
    pub target: UploadRef,
    /// `partNumber`.
    pub number: i64,
    /// Algorithm of the checksum that the client sends with the body.
    pub algorithm: Option<ChecksumAlgorithm>,
    /// SSE-C key that the upload was created with.
    pub customer_key: Option<CustomerKey>,
}

/// Output of UploadPart.
#[derive(Debug, Clone)]
pub struct Output {
    /// Entity tag.
    pub etag: ETag,
    /// Checksum.
    pub checksum: Checksum,
    /// Encryption headers of the reply.
    pub encryption: Option<EncryptionInfo>,
}

/// Stores the body as a part of the upload.
pub async fn run(
    call: &OperationContext<'_>,
    input: Input,
    body: &mut dyn ByteSource,
) -> Result<Output, Error> {
    let number = part_number(input.number)?;
    let open = call.open_upload(&input.target).await?;
    let algorithm = algorithm(&open, input.algorithm)?;
    let cipher = call.part_cipher(&open.bucket, &open.upload, input.customer_key.as_ref()).await?;
    let room = call.room_for(&open.bucket, BodyPlace::Part(&open.id, number), body.length()).await?;
    let owner = call.part_blob_owner(&open, &input.target.key, number);
    let options = StageOptions { max_bytes: BODY_BYTES_MAX, algorithm, owner, cipher };
    let staged = room.stage(body, options).await?;
    let sent = body.expected_digests().checksum.filter(|sent| *sent != staged.digests.checksum);
    let (etag, checksum) =
        (ETag::plain(staged.digests.md5), sent.as_ref().unwrap_or(&staged.digests.checksum).clone());
    commit(call, &open, &input.target, number, (staged, sent)).await?;
    let encryption = EncryptionInfo::of(open.upload.encryption.as_deref(), input.customer_key.as_ref());
    Ok(Output { etag, checksum, encryption })
}

/// Returns the checksum algorithm of the part. If the upload has one, the part must have the same. Otherwise it is CRC64NVME,
/// so that the checksum of the object does not depend on those that an SDK adds to its parts.
fn algorithm(
    open: &OpenUpload,
    requested: Option<ChecksumAlgorithm>,
) -> Result<Option<ChecksumAlgorithm>, Error> {
    match (open.upload.checksum, requested) {
        (Some((upload_algorithm, _)), Some(requested)) if upload_algorithm != requested => {
            Err(other_algorithm(Some(upload_algorithm), requested))
        }
        (Some((upload_algorithm, _)), _) => Ok(Some(upload_algorithm)),
        (None, _) => Ok(Some(ChecksumAlgorithm::Crc64Nvme)),
    }
}

/// Adds staged content to the upload as a part, with the checksum of the client if the part keeps another one.
pub(super) async fn commit(
    call: &OperationContext<'_>,
    open: &OpenUpload,
    target: &UploadRef,
    number: u16,
    (staged, sent_checksum): (Staged, Option<Checksum>),
) -> Result<crate::base::Timestamp, Error> {
    match call
        .store()
        .uploads()
        .put_part_within_quota(open.bucket.record.id, (&target.key, &open.id), number, staged, sent_checksum)
        .await?
    {
        PutPartOutcome::Done { modified } => Ok(modified),
        PutPartOutcome::NoSuchUpload => Err(Error::no_such_upload(&target.upload_id)),
    }
}
