//! CopyObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_CopyObject.html>).
//!
//! Objects can share blobs, so a copy takes the same time at any size, and the limit of 5 GiB that S3 has is
//! not enforced. The content is only read and written again if the request specifies a checksum that the
//! source does not have, if the copy needs another encryption of the content, if the source is archived, or if
//! it is a small multipart object.

use std::mem::discriminant;
use std::sync::Arc;

use crate::base::Timestamp;
use crate::base::VersionId;
use crate::crypto::DataKey;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::RequestedChange;
use crate::ops::authorization::inherited::Inheritance;
use crate::ops::bucket::configured;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::staging::BodyPlace;
use crate::policy::RequiredPermission;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::condition::Conditions;
use crate::s3::condition::WriteConditions;
use crate::s3::encryption::CustomerKey;
use crate::s3::encryption::EncryptionRequest;
use crate::s3::error_code::ErrorCode;
use crate::s3::etag::ETag;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::tagging::Tags;
use crate::store::Bucket;
use crate::store::ByteSource;
use crate::store::CommittedObject;
use crate::store::CopyOutcome;
use crate::store::NewObject;
use crate::store::Object;
use crate::store::OpenError;
use crate::store::StageOptions;
use crate::store::authors::client_metadata;
use crate::store::records;
use crate::store::records::BucketEncryption;

use super::Expiration;
use super::NewObjectAttributes;
use super::OBJECT_BYTES_MAX;
use super::ObjectRef;
use super::check_write_conditions;
use super::copy_not_arrived;
use super::copy_plan::CopyContent;
use super::copy_plan::CopyPlan;
use super::copy_plan::CopyStyle;
use super::public_version;

/// `x-amz-copy-source` and its conditions.
#[derive(Debug, Clone)]
pub struct CopySource {
    /// The source object.
    pub name: ObjectRef,
    /// `x-amz-copy-source-if-…`.
    pub conditions: Conditions,
    /// SSE-C key that the source is encrypted with.
    pub customer_key: Option<CustomerKey>,
}

/// Input of CopyObject.
#[derive(Debug, Clone)]
pub struct Input {
    /// The source object.
    pub source: CopySource,
    /// Name of the destination bucket.
    pub bucket: BucketName,
    /// Key of the new object.
    pub key: ObjectKey,
    /// `x-amz-metadata-directive: REPLACE`: the copy gets the metadata of the request, not of the source.
    pub replace_metadata: bool,
    /// `x-amz-tagging-directive: REPLACE`: the copy gets the tags of the request, not of the source.
    pub replace_tags: bool,
    /// Metadata in the request. Its storage class, website redirect and ACL apply with both directives.
    pub attributes: NewObjectAttributes,
    /// `If-Match` and `If-None-Match`, compared with the current object at the destination.
    pub conditions: WriteConditions,
    /// `x-amz-checksum-algorithm`.
    pub algorithm: Option<ChecksumAlgorithm>,
}

impl Input {
    /// Returns whether the copy replaces its source, to change its metadata. Such a copy shares the stored data, because its
    /// commit then requires that nobody has replaced the object in the meantime.
    fn is_onto_itself(&self) -> bool {
        self.source.name.bucket == self.bucket && self.source.name.key == self.key
    }

    fn plan<'a>(&self, source: &'a records::Object) -> CopyPlan<'a> {
        let style = CopyStyle::S3 {
            replaces_tags: self.replace_tags,
            algorithm: self.algorithm,
            is_onto_itself: self.is_onto_itself(),
        };
        CopyPlan { source, style }
    }
}

/// Output of CopyObject.
#[derive(Debug, Clone)]
pub struct Output {
    /// Entity tag of the copy.
    pub etag: ETag,
    /// Creation time of the copy.
    pub modified: Timestamp,
    /// Checksum of the copy.
    pub checksum: Option<ObjectChecksum>,
    /// Version id; `None` if the bucket was never versioned.
    pub version: Option<VersionId>,
    /// Version id of the source; `None` if its bucket was never versioned.
    pub source_version: Option<VersionId>,
    /// Date on which a lifecycle rule will delete the copy, if there is one.
    pub expiration: Option<Expiration>,
    /// Encryption headers of the reply.
    pub encryption: Option<EncryptionInfo>,
}

/// Attempts to open a source that other requests overwrite at the same time.
const ATTEMPTS_MAX: usize = 64;

/// Copies an object.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let bucket = call.bucket(&input.bucket).await?;
    let requested = call.new_object(&bucket, input.attributes.clone()).await?;
    let source = &input.source;
    for _ in 0..ATTEMPTS_MAX {
        let (source_bucket, object) = match call.source(&source.name).await {
            Err(missing) if call.may_be_elsewhere.get() => {
                return copy_not_arrived::run(call, input, &bucket, requested, missing).await;
            }
            result => result?,
        };
        let head = &object.record.head;
        call.check_source_conditions(&source.conditions, head)?;
        let new = attributes(input, &object.record, requested.clone());
        refuse_unchanged_copy(call, input, &bucket, &object.record)?;
        authorize_tags(call, input, &object.record).await?;
        let tags = new.tags.clone();
        if let CopyOutcome::Done(committed) =
            copy(call, input, (&source_bucket, &object), &bucket, new).await?
        {
            let source_version = public_version(&source_bucket, object.record.head.version)?;
            return output(call, input, (&bucket, committed, &tags), source_version);
        }
    }
    Err(OpenError::Changed.into())
}

pub(super) fn output(
    call: &OperationContext<'_>,
    input: &Input,
    (bucket, committed, tags): (&Bucket, CommittedObject, &Tags),
    source_version: Option<VersionId>,
) -> Result<Output, Error> {
    let CommittedObject { etag, modified, size, checksum, version, encryption } = committed;
    let expiration = call.expiration(bucket, &input.key, (size, modified), tags)?;
    let encryption = EncryptionInfo::of(encryption.as_deref(), input.attributes.encryption.customer_key());
    // While versioning is suspended, AWS names the null version in the reply to a copy, and to no other write.
    let version = version.or(public_version(bucket, VersionId::NULL)?);
    Ok(Output { etag, modified, checksum, version, source_version, expiration, encryption })
}

/// Returns the metadata of the copy: from the request where it replaces metadata or tags, else from the
/// source.
pub(super) fn attributes(input: &Input, source: &records::Object, mut new: NewObject) -> NewObject {
    if !input.replace_metadata {
        // The website redirect is never copied. The request can set a new one.
        let website_redirect = new.headers.website_redirect.take();
        new.headers = records::ContentHeaders { website_redirect, ..source.body.headers.clone() };
        new.user_metadata = client_metadata(&source.body.user_metadata).cloned().collect();
    }
    if !input.replace_tags {
        new.tags.clone_from(&source.body.tags);
    }
    new
}

/// Checks the permissions to copy tags: to read them at the source, and to set them at the destination.
pub(super) async fn authorize_tags(
    call: &OperationContext<'_>,
    input: &Input,
    source: &records::Object,
) -> Result<(), Error> {
    if !input.replace_tags && input.attributes.tags != source.body.tags {
        call.require_inherited(&input.bucket, &input.key, source, Inheritance::Tags).await?;
    }
    let Some((read, set)) = input.plan(source).tag_operations() else { return Ok(()) };
    call.require(&[input.source.name.permission(read)], RequestedChange::default()).await?;
    let set = RequiredPermission::new(set.action(), Some(&input.bucket), Some(&input.key));
    let change = RequestedChange { tags: &source.body.tags, is_new: true, ..RequestedChange::default() };
    call.require(&[set], change).await.map(drop)
}

/// Refuses a copy of an object onto itself that asks for no change.
pub(super) fn refuse_unchanged_copy(
    call: &OperationContext<'_>,
    input: &Input,
    bucket: &Bucket,
    source: &records::Object,
) -> Result<(), Error> {
    // A copy of an earlier version onto its own key is allowed: it makes that version the latest again.
    let onto_itself = input.is_onto_itself() && input.source.name.version.is_none();
    let changes = input.replace_metadata
        || input.attributes.storage_class.is_some()
        || input.attributes.headers.website_redirect.is_some()
        || source.body.headers.website_redirect.is_some()
        || input.algorithm.is_some()
        || input.attributes.encryption != EncryptionRequest::default();
    if onto_itself && !changes && !applies_default_encryption(call, bucket, source)? {
        return Err(Error::with(
            ErrorCode::InvalidRequest,
            "This copy request is illegal because it is trying to copy an object to itself without changing the \
             object's metadata, storage class, website redirect location or encryption attributes.",
        ));
    }
    Ok(())
}

/// Returns whether the owner has chosen a default encryption for the bucket, or that of the deployment is of another kind than the
/// encryption of the source.
fn applies_default_encryption(
    call: &OperationContext<'_>,
    bucket: &Bucket,
    source: &records::Object,
) -> Result<bool, Error> {
    let Some(holder) = call.service.default_key_holder(bucket, None)? else { return Ok(false) };
    let is_chosen =
        configured::<BucketEncryption>(&bucket.record)?.is_some_and(|chosen| chosen.0.default.is_some());
    Ok(is_chosen
        || source
            .body
            .encryption
            .as_ref()
            .is_none_or(|old| discriminant(&old.holder) != discriminant(&holder)))
}

/// Copies one version of the source. Blobs are shared if possible. Their data key is then sealed for the key
/// holder of the copy.
async fn copy(
    call: &OperationContext<'_>,
    input: &Input,
    (source_bucket, source): (&Arc<Bucket>, &Object),
    bucket: &Bucket,
    mut new: NewObject,
) -> Result<CopyOutcome, Error> {
    let data_key =
        call.data_key(source.record.body.encryption.as_deref(), input.source.customer_key.as_ref()).await?;
    let holder = call.key_holder_for(bucket, &input.attributes.encryption)?;
    if input.plan(&source.record).content(holder.as_ref()) == CopyContent::Rewritten {
        // Boxed, because this future is large and rare. Otherwise it would increase the size of every
        // request.
        return Box::pin(copy_content(call, input, (source_bucket, source, data_key), bucket, new)).await;
    }
    if let (Some(holder), Some(key)) = (holder, data_key) {
        new.encryption = Some(call.seal_data_key(holder, &key, None).await?);
    }
    copy_by_reference(call, input, source, bucket, new).await
}

async fn copy_by_reference(
    call: &OperationContext<'_>,
    input: &Input,
    source: &Object,
    bucket: &Bucket,
    new: NewObject,
) -> Result<CopyOutcome, Error> {
    let elsewhere = call.current_elsewhere(bucket, (&input.bucket, &input.key), &input.conditions).await?;
    let check_current = |current: Option<&_>| {
        check_write_conditions(&input.conditions, &input.key, current, elsewhere.as_ref())
    };
    Ok(call.store().objects().copy_object(source, bucket, &input.key, new, check_current).await?)
}

async fn copy_content(
    call: &OperationContext<'_>,
    input: &Input,
    (source_bucket, source, data_key): (&Arc<Bucket>, &Object, Option<DataKey>),
    bucket: &Bucket,
    new: NewObject,
) -> Result<CopyOutcome, Error> {
    let range = 0..source.record.head.size;
    let opened = call.store().blobs().open_for_reply(source_bucket, source, range, data_key.as_ref()).await;
    let mut reader = match opened {
        Ok(reader) => reader,
        Err(OpenError::Changed) => return Ok(CopyOutcome::SourceChanged),
        Err(OpenError::Store(error)) => return Err(error.into()),
    };
    // As on AWS, a copy has the checksum algorithm of its source unless the request names another.
    let source_checksum = source.record.body.checksum.as_ref();
    let algorithm = input.algorithm.or(source_checksum.map(|checksum| checksum.checksum.algorithm()));
    write(call, input, (&mut reader, algorithm), bucket, new).await.map(CopyOutcome::Done)
}

/// Writes the content of a copy.
pub(super) async fn write(
    call: &OperationContext<'_>,
    input: &Input,
    (content, algorithm): (&mut dyn ByteSource, Option<ChecksumAlgorithm>),
    bucket: &Bucket,
    mut new: NewObject,
) -> Result<CommittedObject, Error> {
    let cipher = call.encrypt(bucket, &mut new, &input.attributes.encryption).await?;
    let room = call.room_for(bucket, BodyPlace::Object(&input.key), content.length()).await?;
    let owner = call.blob_owner(bucket, &input.key, &new);
    let options = StageOptions { max_bytes: OBJECT_BYTES_MAX, algorithm, owner, cipher };
    let staged = room.stage(content, options).await?;
    let elsewhere = call.current_elsewhere(bucket, (&input.bucket, &input.key), &input.conditions).await?;
    let check_current = |current: Option<&_>| {
        check_write_conditions(&input.conditions, &input.key, current, elsewhere.as_ref())
    };
    Ok(call.store().objects().put_object(bucket, &input.key, new, staged, check_current).await?)
}
