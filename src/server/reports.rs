//! Connects the jobs that write access logs and inventories with the encryption of S3 objects, which `ops`
//! implements.

use std::sync::Arc;

use holdall_jobs::jobs::Encrypted;
use holdall_jobs::jobs::ReportEncryption;
use holdall_service::ops::Service;
use holdall_store::store::Bucket;
use holdall_store::store::Error;

/// Encrypts reports with the default encryption of their target bucket.
pub struct ReportEncryptor(pub Arc<Service>);

impl ReportEncryption for ReportEncryptor {
    fn encrypt<'a>(&'a self, bucket: &'a Bucket) -> Encrypted<'a> {
        Box::pin(async {
            let encrypted = self.0.encrypt_own(bucket).await;
            encrypted.map_err(|error| Error::Unavailable {
                reason: format!("a log or inventory cannot be encrypted: {error}"),
            })
        })
    }
}
