//! UploadPartCopy (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_UploadPartCopy.html>).

use std::ops::Range;

use crate::base::Timestamp;
use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::object::BODY_BYTES_MAX;
use crate::ops::object::copy::CopySource;
use crate::ops::object::copy_not_arrived;
use crate::ops::object::public_version;
use crate::ops::staging::BodyPlace;
use crate::s3::checksum::Checksum;
use crate::s3::encryption::CustomerKey;
use crate::s3::error_code::ErrorCode;
use crate::s3::etag::ETag;
use crate::s3::range;
use crate::store::ByteSource;
use crate::store::OpenError;
use crate::store::StageOptions;

use super::UploadRef;
use super::part_number;
use super::upload_part;

/// Input of UploadPartCopy.
#[derive(Debug, Clone)]
pub struct Input {
    /// The upload that the request names.
    pub target: UploadRef,
    /// `partNumber`.
    pub number: i64,
    /// The source object.
    pub source: CopySource,
    /// `x-amz-copy-source-range`; `None` copies all content.
    pub range: Option<String>,
    /// SSE-C key that the upload was created with.
    pub customer_key: Option<CustomerKey>,
}

/// Output of UploadPartCopy.
#[derive(Debug, Clone)]
pub struct Output {
    /// Entity tag.
    pub etag: ETag,
    /// Upload time of the part.
    pub modified: Timestamp,
    /// Checksum.
    pub checksum: Checksum,
    /// Version id of the source; `None` if its bucket was never versioned.
    pub source_version: Option<VersionId>,
    /// Encryption headers of the reply.
    pub encryption: Option<EncryptionInfo>,
}

/// Attempts to open a source that other requests overwrite at the same time.
const ATTEMPTS_MAX: usize = 16;

/// Copies a byte range of an object into a part.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let number = part_number(input.number)?;
    let open = call.open_upload(&input.target).await?;
    let cipher = call.part_cipher(&open.bucket, &open.upload, input.customer_key.as_ref()).await?;
    let (mut reader, source_version) = open_source(call, input).await?;
    let room = call.room_for(&open.bucket, BodyPlace::Part(&open.id, number), reader.length()).await?;
    let owner = call.part_blob_owner(&open, &input.target.key, number);
    let algorithm = open.upload.checksum.map(|(algorithm, _)| algorithm);
    let options = StageOptions { max_bytes: BODY_BYTES_MAX, algorithm, owner, cipher };
    let staged = room.stage(reader.as_mut(), options).await?;
    let (etag, checksum) = (ETag::plain(staged.digests.md5), staged.digests.checksum.clone());
    let modified = upload_part::commit(call, &open, &input.target, number, (staged, None)).await?;
    let encryption = EncryptionInfo::of(open.upload.encryption.as_deref(), input.customer_key.as_ref());
    Ok(Output { etag, modified, checksum, source_version, encryption })
}

/// Opens the source range. All bytes come from one version, whose id is returned too.
async fn open_source(
    call: &OperationContext<'_>,
    input: &Input,
) -> Result<(Box<dyn ByteSource>, Option<VersionId>), Error> {
    let source = &input.source;
    for _ in 0..ATTEMPTS_MAX {
        let (bucket, object) = match call.source(&source.name).await {
            Err(missing) if call.may_be_elsewhere.get() => {
                let selected = copy_not_arrived::open(call, source, input.range.as_deref(), missing).await?;
                // The other server does not refuse a range that ends behind the source.
                copy_range(input.range.as_deref(), selected.object.head.size)?;
                return Ok((Box::new(selected.content), selected.version));
            }
            result => result?,
        };
        let head = &object.record.head;
        call.check_source_conditions(&source.conditions, head)?;
        let range = copy_range(input.range.as_deref(), head.size)?;
        let encryption = object.record.body.encryption.as_deref();
        let data_key = call.data_key(encryption, source.customer_key.as_ref()).await?;
        match call.store().blobs().open_for_reply(&bucket, &object, range, data_key.as_ref()).await {
            Ok(reader) => return Ok((Box::new(reader), public_version(&bucket, head.version)?)),
            Err(OpenError::Changed) => {}
            Err(OpenError::Store(error)) => return Err(error.into()),
        }
    }
    Err(OpenError::Changed.into())
}

/// Parses the copy range, which must have a start and an end inside the source.
fn copy_range(header: Option<&str>, size: u64) -> Result<Range<u64>, Error> {
    let Some(header) = header else { return Ok(0..size) };
    let range = range::parse_exact(header).ok_or_else(|| {
        Error::invalid_argument(
            "x-amz-copy-source-range",
            header,
            "The x-amz-copy-source-range value must be of the form bytes=first-last where first and last are the \
             zero-based offsets of the first and last bytes to copy",
        )
    })?;
    if range.start >= size {
        let message = "The specified copy range is invalid for the source object size";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    if range.end > size {
        let message = format!("Range specified is not valid for source object of size: {size}");
        return Err(Error::invalid_argument("x-amz-copy-source-range", header, message));
    }
    Ok(range)
}
