//! Data keys of objects: created for new objects, opened to read, and sealed again if the key holder changes.

use std::sync::atomic::Ordering;

use crate::crypto::DataKey;
use crate::crypto::MasterKey;
use crate::crypto::UnsealError;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::Service;
use crate::ops::bucket::configured;
use crate::s3::encryption::CustomerKey;
use crate::s3::encryption::EncryptionRequest;
use crate::s3::encryption::ManagedEncryption;
use crate::s3::error_code::ErrorCode;
use crate::store::Bucket;
use crate::store::Cipher;
use crate::store::KEY_FILE;
use crate::store::NewObject;
use crate::store::records::BucketEncryption;
use crate::store::records::Encryption;
use crate::store::records::KeyHolder;
use crate::store::records::Upload;

use super::KeyError;

/// Context that binds sealed data keys to SSE-C.
const CUSTOMER_CONTEXT: &str = "sse-c";

impl Service {
    /// Creates and seals a data key for an object that the server itself writes, such as a report. Returns
    /// `None` if neither the bucket nor the deployment has a default encryption.
    ///
    /// # Errors
    /// The key service failed.
    pub async fn encrypt_own(&self, bucket: &Bucket) -> Result<Option<(Box<Encryption>, Cipher)>, Error> {
        let Some(holder) = self.default_key_holder(bucket, None)? else { return Ok(None) };
        let Some((key_service, id)) = self.key_service_for(&holder) else { return Ok(None) };
        let key = DataKey::random(self.entropy.as_ref());
        let (data_key, hides_md5) = (key_service.seal(id, &key).await?, hides_md5(&holder));
        Ok(Some((Box::new(Encryption { holder, data_key }), Cipher { key, hides_md5 })))
    }

    /// Opens a data key that the deployment or its key service has sealed.
    ///
    /// # Errors
    /// The key service failed, or only the client has the key.
    pub async fn open_own(&self, encryption: &Encryption) -> Result<DataKey, Error> {
        let (key_service, id) = self.key_service_for(&encryption.holder).ok_or_else(missing_key)?;
        let opened = key_service.open(id, &encryption.data_key).await;
        if matches!(opened, Err(KeyError::Damaged)) {
            self.undecryptable_reads.fetch_add(1, Ordering::Relaxed);
        }
        Ok(opened?)
    }

    /// Returns a sentence for the status, if a read since the start has met a data key that no key of the server opens.
    #[doc(hidden)]
    pub fn decryption_problem(&self) -> Option<String> {
        let reads = self.undecryptable_reads.load(Ordering::Relaxed);
        (reads > 0).then(|| {
            format!(
                "encrypted objects cannot be decrypted (failed reads since the start: {reads}): restore {KEY_FILE} or the key \
                 of the key service, or delete these objects; then restart the server (docs/guides/encryption.md)"
            )
        })
    }

    /// Returns the key holder of new objects if the request does not specify an encryption: the default of
    /// the bucket, else that of the deployment.
    pub(in crate::ops) fn default_key_holder(
        &self,
        bucket: &Bucket,
        bucket_key: Option<bool>,
    ) -> Result<Option<KeyHolder>, Error> {
        let configured = configured::<BucketEncryption>(&bucket.record)?.map(|configured| configured.0);
        let bucket_key = bucket_key.or(configured.as_ref().and_then(|configured| configured.bucket_key));
        let bucket_default = configured.and_then(|configured| configured.default);
        let default = bucket_default.as_ref().or(self.settings.encryption.default.as_ref());
        Ok(default.map(|managed| self.managed_key_holder(managed, "", bucket_key)))
    }

    fn managed_key_holder(
        &self,
        managed: &ManagedEncryption,
        context: &str,
        bucket_key: Option<bool>,
    ) -> KeyHolder {
        match managed {
            ManagedEncryption::S3 => {
                let key_id = self.settings.encryption.s3_key.clone().unwrap_or_default();
                KeyHolder::Deployment { key_id }
            }
            ManagedEncryption::Kms(id) => {
                let (context, bucket_key) = (context.to_owned(), bucket_key.unwrap_or(false));
                KeyHolder::KeyService { key_id: id.clone(), context, bucket_key }
            }
        }
    }
}

impl OperationContext<'_> {
    /// Creates a data key for a new object and stores it in `new`, sealed by the key holder. Returns `None`
    /// if the object is not encrypted.
    pub(in crate::ops) async fn encrypt(
        &self,
        bucket: &Bucket,
        new: &mut NewObject,
        requested: &EncryptionRequest,
    ) -> Result<Option<Cipher>, Error> {
        let Some(holder) = self.key_holder_for(bucket, requested)? else { return Ok(None) };
        let key = DataKey::random(self.service.entropy.as_ref());
        let hides_md5 = hides_md5(&holder);
        new.encryption = Some(self.seal_data_key(holder, &key, requested.customer_key()).await?);
        Ok(Some(Cipher { key, hides_md5 }))
    }

    /// Returns the key holder of a new object, from the request, the bucket default or the deployment
    /// default. `None` means that the object is not encrypted.
    pub(in crate::ops) fn key_holder_for(
        &self,
        bucket: &Bucket,
        requested: &EncryptionRequest,
    ) -> Result<Option<KeyHolder>, Error> {
        let configured =
            || Ok::<_, Error>(configured::<BucketEncryption>(&bucket.record)?.map(|configured| configured.0));
        match requested {
            EncryptionRequest::Customer(key) => {
                require_customer_keys(bucket)?;
                self.require_tls(key)?;
                Ok(Some(KeyHolder::Customer))
            }
            EncryptionRequest::Managed { encryption, context, bucket_key } => {
                let bucket_key = match bucket_key {
                    Some(bucket_key) => Some(*bucket_key),
                    None => configured()?.and_then(|configured| configured.bucket_key),
                };
                Ok(Some(self.service.managed_key_holder(encryption, context, bucket_key)))
            }
            EncryptionRequest::Default { bucket_key } => self.service.default_key_holder(bucket, *bucket_key),
        }
    }

    /// Seals a data key with the key of its new key holder.
    pub(in crate::ops) async fn seal_data_key(
        &self,
        holder: KeyHolder,
        key: &DataKey,
        customer: Option<&CustomerKey>,
    ) -> Result<Box<Encryption>, Error> {
        let data_key = match (self.service.key_service_for(&holder), customer) {
            (Some((key_service, id)), _) => key_service.seal(id, key).await?,
            (None, Some(customer)) => {
                key.seal(&master_key(customer), CUSTOMER_CONTEXT, self.service.entropy.as_ref())
            }
            (None, None) => return Err(missing_key()),
        };
        Ok(Box::new(Encryption { holder, data_key }))
    }

    /// Opens the data key of an object; `None` if the object is not encrypted. For SSE-C, the request must
    /// contain the right key.
    pub(in crate::ops) async fn data_key(
        &self,
        encryption: Option<&Encryption>,
        customer: Option<&CustomerKey>,
    ) -> Result<Option<DataKey>, Error> {
        if let Some(customer) = customer {
            self.require_tls(customer)?;
        }
        let Some(encryption) = encryption else {
            return customer.map_or(Ok(None), |_| Err(not_applicable()));
        };
        match (self.service.key_service_for(&encryption.holder), customer) {
            (Some(_), Some(_)) => Err(not_applicable()),
            (Some(_), None) => self.service.open_own(encryption).await.map(Some),
            (None, None) => Err(missing_key()),
            (None, Some(customer)) => match unseal_with(customer, encryption)? {
                Some(key) => Ok(Some(key)),
                None => Err(Error::new(ErrorCode::AccessDenied)),
            },
        }
    }

    /// Checks the SSE-C key of a request that returns no content. Data keys of SSE-S3 and SSE-KMS are not
    /// opened for this.
    pub(in crate::ops) async fn check_key(
        &self,
        encryption: Option<&Encryption>,
        customer: Option<&CustomerKey>,
    ) -> Result<(), Error> {
        let is_sse_c = encryption.is_some_and(|encryption| encryption.holder == KeyHolder::Customer);
        match is_sse_c || customer.is_some() {
            true => self.data_key(encryption, customer).await.map(drop),
            false => Ok(()),
        }
    }

    /// Returns the cipher of a part. All parts have the encryption that the upload was created with.
    pub(in crate::ops) async fn part_cipher(
        &self,
        bucket: &Bucket,
        upload: &Upload,
        customer: Option<&CustomerKey>,
    ) -> Result<Option<Cipher>, Error> {
        let encryption = upload.encryption.as_deref();
        check_upload_key(encryption, customer)?;
        self.cipher_for(bucket, encryption, customer).await
    }

    /// Returns the cipher for new content of an existing object or upload.
    pub(in crate::ops) async fn cipher_for(
        &self,
        bucket: &Bucket,
        encryption: Option<&Encryption>,
        customer: Option<&CustomerKey>,
    ) -> Result<Option<Cipher>, Error> {
        refuse_blocked(bucket, encryption)?;
        let key = self.data_key(encryption, customer).await?;
        Ok(key.zip(encryption).map(|(key, of)| Cipher { key, hides_md5: hides_md5(&of.holder) }))
    }

    /// Requires TLS for requests with an SSE-C key. Without TLS, the key could be read on the network
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerSideEncryptionCustomerKeys.html>).
    fn require_tls(&self, _: &CustomerKey) -> Result<(), Error> {
        match self.context.is_secure || self.service.settings.encryption.customer_keys_without_tls {
            true => Ok(()),
            false => Err(Error::with(
                ErrorCode::InvalidRequest,
                "Requests specifying Server Side Encryption with Customer provided keys must be made over a secure \
                 connection.",
            )),
        }
    }
}

/// Refuses new content with an encryption that the bucket blocks, also for an upload or an object from before the block.
pub(in crate::ops) fn refuse_blocked(bucket: &Bucket, encryption: Option<&Encryption>) -> Result<(), Error> {
    match encryption.map(|encryption| &encryption.holder) {
        Some(KeyHolder::Customer) => require_customer_keys(bucket),
        _ => Ok(()),
    }
}

fn require_customer_keys(bucket: &Bucket) -> Result<(), Error> {
    if configured::<BucketEncryption>(&bucket.record)?
        .is_some_and(|rule| rule.0.blocks_customer_keys == Some(true))
    {
        let message = "The bucket blocks server-side encryption with customer-provided keys";
        return Err(Error::with(ErrorCode::AccessDenied, message));
    }
    Ok(())
}

/// Checks the SSE-C key of a CompleteMultipartUpload request. The key is required if the client chose a
/// checksum for the upload, and optional otherwise
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_CompleteMultipartUpload.html>).
pub(in crate::ops) fn check_completion(upload: &Upload, customer: Option<&CustomerKey>) -> Result<(), Error> {
    match customer.is_some() || upload.checksum.is_some() {
        true => check_upload_key(upload.encryption.as_deref(), customer),
        false => Ok(()),
    }
}

/// Checks that the request has the same SSE-C key as the request that created the upload, or none if that had
/// none.
fn check_upload_key(encryption: Option<&Encryption>, customer: Option<&CustomerKey>) -> Result<(), Error> {
    let sse_c = encryption.filter(|encryption| encryption.holder == KeyHolder::Customer);
    let message = match (sse_c, customer) {
        (None, None) => return Ok(()),
        (Some(encryption), Some(customer)) => match unseal_with(customer, encryption)? {
            Some(_) => return Ok(()),
            None => "The provided encryption parameters did not match the ones used originally.",
        },
        (Some(_), None) => {
            "The multipart upload initiate requested encryption. Subsequent part requests must include the appropriate \
             encryption parameters."
        }
        (None, Some(_)) => {
            "The multipart upload initiate did not request encryption. Please resend the request without sending \
             encryption parameters."
        }
    };
    Err(Error::with(ErrorCode::InvalidRequest, message))
}

/// Opens a data key with an SSE-C key; `None` if it is the wrong key.
fn unseal_with(customer: &CustomerKey, encryption: &Encryption) -> Result<Option<DataKey>, KeyError> {
    match DataKey::open(&encryption.data_key, &master_key(customer), CUSTOMER_CONTEXT) {
        Ok(key) => Ok(Some(key)),
        Err(UnsealError::OtherKey) => Ok(None),
        Err(UnsealError::Damaged) => Err(KeyError::Damaged),
    }
}

fn master_key(customer: &CustomerKey) -> MasterKey {
    MasterKey::new(*customer.expose())
}

/// Returns whether the ETag must not be the MD5 of the content. Among encrypted objects, it is the MD5 only
/// with SSE-S3 (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_Object.html>).
const fn hides_md5(holder: &KeyHolder) -> bool {
    !matches!(holder, KeyHolder::Deployment { .. })
}

fn missing_key() -> Error {
    Error::with(
        ErrorCode::InvalidRequest,
        "The object was stored using a form of Server Side Encryption. The correct parameters must be provided to \
         retrieve the object.",
    )
}

fn not_applicable() -> Error {
    Error::with(ErrorCode::InvalidRequest, "The encryption parameters are not applicable to this object.")
}
