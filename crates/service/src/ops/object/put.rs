//! PutObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html>). PostObject uses this
//! code too.

use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::staging::BodyPlace;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::condition::WriteConditions;
use crate::s3::etag::ETag;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::ByteSource;
use crate::store::CommittedObject;
use crate::store::StageOptions;

use super::BODY_BYTES_MAX;
use super::Expiration;
use super::NewObjectAttributes;
use super::check_write_conditions;

/// Input of PutObject.
#[derive(Debug, Clone)]
pub struct Input {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Key of the new object.
    pub key: ObjectKey,
    /// Metadata of the new object.
    pub attributes: NewObjectAttributes,
    /// `If-Match`, `If-None-Match`.
    pub conditions: WriteConditions,
    /// Checksum algorithm that the server uses if the client sends no checksum.
    pub algorithm: Option<ChecksumAlgorithm>,
}

/// Output of PutObject.
#[derive(Debug, Clone)]
pub struct Output {
    /// Entity tag.
    pub etag: ETag,
    /// Checksum. The server computes one if the client sent none.
    pub checksum: Option<ObjectChecksum>,
    /// Length in bytes.
    pub size: u64,
    /// Version id; `None` if the bucket was never versioned.
    pub version: Option<VersionId>,
    /// Date on which a lifecycle rule will delete the object, if there is one.
    pub expiration: Option<Expiration>,
    /// Encryption headers of the reply.
    pub encryption: Option<EncryptionInfo>,
}

/// Stores the body as the current object of the key.
pub async fn run(
    call: &OperationContext<'_>,
    input: Input,
    body: &mut dyn ByteSource,
) -> Result<Output, Error> {
    let bucket = call.bucket(&input.bucket).await?;
    let requested = input.attributes.encryption.clone();
    let mut new = call.new_object(&bucket, input.attributes).await?;
    let tags = new.tags.clone();
    let elsewhere = call.current_elsewhere(&bucket, (&input.bucket, &input.key), &input.conditions).await?;
    call.check_conditions_early(&bucket, &input.key, &input.conditions, elsewhere.as_ref()).await?;
    let cipher = call.encrypt(&bucket, &mut new, &requested).await?;
    let room = call.room_for(&bucket, BodyPlace::Object(&input.key), body.length()).await?;
    let owner = call.blob_owner(&bucket, &input.key, &new);
    let options = StageOptions { max_bytes: BODY_BYTES_MAX, algorithm: input.algorithm, owner, cipher };
    let staged = room.stage(body, options).await?;
    let check_current = |current: Option<&_>| {
        check_write_conditions(&input.conditions, &input.key, current, elsewhere.as_ref())
    };
    let committed =
        call.store().objects().put_object(&bucket, &input.key, new, staged, check_current).await?;
    call.announce_upload().await;
    let CommittedObject { etag, modified, size, checksum, version, encryption } = committed;
    let encryption = EncryptionInfo::of(encryption.as_deref(), requested.customer_key());
    let expiration = call.expiration(&bucket, &input.key, (size, modified), &tags)?;
    Ok(Output { etag, checksum, size, version, expiration, encryption })
}
