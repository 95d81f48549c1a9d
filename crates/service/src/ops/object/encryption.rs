//! UpdateObjectEncryption (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_UpdateObjectEncryption.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::attributes::RequestedAttribute;
use crate::s3::error_code::ErrorCode;
use crate::store::records::KeyHolder;

use super::ObjectRef;
use super::object_lock::check_deletable;

/// Seals the data key of an object with another key of the key service. The content is not written again, and
/// no other metadata changes. `bucket_key` is `true` if the object gets an S3 Bucket Key.
pub async fn update(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    (key_id, bucket_key): (&str, bool),
) -> Result<(), Error> {
    let changed = call.set_attribute(name, RequestedAttribute::Key(key_id), async |_, object| {
        // The owner of the new key could make the object unreadable. Locked objects must therefore keep their
        // key.
        check_deletable(&object.record, call.service.clock.now(), false)?;
        let encryption = object.record.body.encryption.as_deref();
        let unsupported = match encryption.map(|encryption| &encryption.holder) {
            Some(KeyHolder::Deployment { .. } | KeyHolder::KeyService { .. }) => None,
            Some(KeyHolder::Customer) => Some("source objects with the encryption type SSE-C"),
            None => Some("unencrypted source objects"),
        };
        if let Some(source) = unsupported {
            let message = format!(
                "The UpdateObjectEncryption operation doesn't support {source}. Only source objects encrypted with SSE-S3 \
                 or SSE-KMS are supported."
            );
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        if let Some(key) = call.data_key(encryption, None).await? {
            let holder =
                KeyHolder::KeyService { key_id: key_id.to_owned(), context: String::new(), bucket_key };
            object.record.body.encryption = Some(call.seal_data_key(holder, &key, None).await?);
        }
        Ok(())
    });
    changed.await
}
