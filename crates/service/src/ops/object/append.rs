//! PutObject with `x-amz-write-offset-bytes`, which appends to an object
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/directory-buckets-objects-append.html>). AWS
//! supports this only in directory buckets. Here it works in every bucket.

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::inherited::Inheritance;
use crate::ops::authorization::inherited::inheritable;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::staging::BodyPlace;
use crate::s3::encryption::EncryptionRequest;
use crate::s3::encryption::key_name;
use crate::s3::error_code::ErrorCode;
use crate::s3::object_lock::Retention;
use crate::s3::operation::Operation;
use crate::store::AppendOutcome;
use crate::store::ByteSource;
use crate::store::CommittedObject;
use crate::store::NewObject;
use crate::store::StageOptions;
use crate::store::records;
use crate::store::records::BlobOwner;

use super::BODY_BYTES_MAX;
use super::ObjectRef;
use super::archived_error;
use super::check_write_conditions;
use super::put;
use super::put::Output;

/// Appends the body to the object, whose size must be `offset`.
pub async fn run(
    call: &OperationContext<'_>,
    input: put::Input,
    offset: u64,
    body: &mut dyn ByteSource,
) -> Result<Output, Error> {
    let bucket = call.bucket(&input.bucket).await?;
    let name = ObjectRef { bucket: input.bucket.clone(), key: input.key.clone(), version: None };
    let current = call.store().objects().get(bucket.record.id, &input.key).await?;
    if current.is_none() {
        call.look_elsewhere(&bucket, &name).await?;
    }
    let length = current.as_ref().map_or(0, |current| current.record.head.size);
    if length != offset {
        return Err(wrong_offset(call, &name, length).await?);
    }
    if current.is_some() && !input.attributes.user_metadata.is_empty() {
        let message =
            "Cannot specify both a write offset value and user-defined object metadata for existing objects.";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    if let (Some(current), EncryptionRequest::Managed { encryption, .. }) =
        (&current, &input.attributes.encryption)
        && !EncryptionInfo::of(current.record.body.encryption.as_deref(), None).is_some_and(
            |info| matches!(info, EncryptionInfo::Managed(existing, _) if existing.key_id().map(key_name) == encryption.key_id().map(key_name)),
        )
    {
        let message =
            "Appended data has the same encryption as the object. The request specifies another one.";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    // The existing object determines the checksum algorithm.
    let existing_checksum = current.as_ref().and_then(|current| current.record.head.checksum);
    let requested = input.attributes.encryption.clone();
    let has_acl = input.attributes.acl.is_some();
    let mut new = call.new_object(&bucket, input.attributes).await?;
    let cipher = match &current {
        Some(current) => {
            let has_acl = has_acl && call.service.access_control(&bucket).await?.acls_enabled();
            refuse_other_attributes(call, &current.record, &new, has_acl)?;
            Box::pin(authorize_kept(call, &name, &current.record, &new)).await?;
            new.encryption.clone_from(&current.record.body.encryption);
            call.cipher_for(&bucket, new.encryption.as_deref(), requested.customer_key()).await?
        }
        None => call.encrypt(&bucket, &mut new, &requested).await?,
    };
    let parts = current.as_ref().and_then(|current| current.record.body.layout.parts_count()).unwrap_or(0);
    let owner = continuing(call.blob_owner(&bucket, &input.key, &new), current.as_ref().map(|it| &it.record));
    // An append changes no tags.
    let tags = current.as_ref().map_or(&new.tags, |current| &current.record.body.tags).clone();
    let room = call.room_for(&bucket, BodyPlace::End(offset, parts), body.length()).await?;
    let algorithm = input.algorithm.or(existing_checksum.map(|(algorithm, _)| algorithm));
    let options = StageOptions { max_bytes: BODY_BYTES_MAX, algorithm, owner, cipher };
    let staged = room.stage(body, options).await?;
    if staged.size == 0 && offset > 0 {
        let message = "Request body cannot be empty when 'write offset' is specified.";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    let check_current = |now: Option<&records::Object>| {
        check_write_conditions(&input.conditions, &input.key, now.map(|now| &now.head), None)?;
        refuse_changed_attributes(current.as_ref().map(|current| &current.record), now)
    };
    let append_at = (&input.key, offset);
    match call.store().objects().append_object(&bucket, append_at, new, staged, check_current).await? {
        AppendOutcome::Done(CommittedObject { etag, modified, size, checksum, version, encryption }) => {
            call.announce_upload().await;
            let expiration = call.expiration(&bucket, &input.key, (size, modified), &tags)?;
            let encryption = EncryptionInfo::of(encryption.as_deref(), requested.customer_key());
            Ok(Output { etag, checksum, size, version, expiration, encryption })
        }
        AppendOutcome::OtherKey => Err(Error::new(ErrorCode::ConditionalRequestConflict)),
        AppendOutcome::WrongOffset(length) => Err(wrong_offset(call, &name, length).await?),
        AppendOutcome::Archived => Err(archived_error("appended to")),
        AppendOutcome::TooManyParts => Err(Error::new(ErrorCode::TooManyParts)),
    }
}

/// Authorizes the attributes of the longer object. It gets the stricter retention of the object and of the request.
async fn authorize_kept(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    current: &records::Object,
    new: &NewObject,
) -> Result<(), Error> {
    let mut longer = current.clone();
    longer.body.retention = Retention::stricter(current.body.retention, new.retention);
    call.require_inherited(&name.bucket, &name.key, &longer, Inheritance::All).await
}

/// Refuses the commit if the object no longer has the attributes that were authorized before the body was read.
fn refuse_changed_attributes<'a>(
    authorized: Option<&'a records::Object>,
    now: Option<&'a records::Object>,
) -> Result<(), Error> {
    match now.is_none() || authorized.map(inheritable) == now.map(inheritable) {
        true => Ok(()),
        false => Err(Error::with(
            ErrorCode::ConditionalRequestConflict,
            "The attributes of the object have changed during the append. Send it again.",
        )),
    }
}

/// Names the content that the new bytes continue in the owner section of their part file.
fn continuing(owner: BlobOwner, current: Option<&records::Object>) -> BlobOwner {
    let etag = current.filter(|current| current.head.size > 0).map(|current| current.head.etag);
    let id =
        etag.map(|etag| BlobOwner::append_id(owner.bucket, &owner.key, etag, owner.encryption.as_deref()));
    BlobOwner { part: id.map(|id| (id, 2)), ..owner }
}

/// Refuses attributes that differ from those of the object. An append keeps them, so it must not meet a policy with others.
fn refuse_other_attributes(
    call: &OperationContext<'_>,
    object: &records::Object,
    new: &NewObject,
    has_acl: bool,
) -> Result<(), Error> {
    let (body, redirect) = (&object.body, &new.headers.website_redirect);
    let has_class = call.context.request.header("x-amz-storage-class").is_some();
    let has_same_tags =
        new.tags.len() == body.tags.len() && new.tags.iter().all(|tag| body.tags.contains(tag));
    let differences = [
        ("ACL", has_acl && new.acl != body.acl),
        ("tags", !new.tags.is_empty() && !has_same_tags),
        ("storage class", has_class && new.storage_class != object.head.storage_class),
        ("redirect location", redirect.is_some() && *redirect != body.headers.website_redirect),
    ];
    match differences.into_iter().find(|(_, differs)| *differs) {
        Some((name, _)) => {
            let message = format!("An append cannot change the {name} of the object.");
            Err(Error::with(ErrorCode::InvalidRequest, message))
        }
        None => Ok(()),
    }
}

/// Returns the error for a wrong offset. It contains the object size if the caller is allowed to read the
/// object.
async fn wrong_offset(call: &OperationContext<'_>, name: &ObjectRef, length: u64) -> Result<Error, Error> {
    let error = Error::new(ErrorCode::InvalidWriteOffset);
    Ok(match call.has_permission(Operation::GetObject, name).await? {
        true => error.element("ActualObjectSize", length.to_string()),
        false => error,
    })
}
