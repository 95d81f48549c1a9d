//! Creates the buckets of the setting `setup.buckets`.

use serde_json::json;

use super::create::new_record;
use crate::base::MAIN_CANONICAL_ID;
use crate::config::AnonymousAccess;
use crate::ops::Error;
use crate::ops::Service;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::records::BucketPolicy;
use crate::store::records::BucketPublicAccess;

/// Actions on the bucket and on its objects that `mc anonymous set download` allows.
const DOWNLOAD: [&[&str]; 2] = [&["s3:ListBucket"], &["s3:GetObject"]];

/// The same for `upload`.
const UPLOAD: [&[&str]; 2] = [
    &["s3:ListBucketMultipartUploads"],
    &["s3:AbortMultipartUpload", "s3:DeleteObject", "s3:ListMultipartUploadParts", "s3:PutObject"],
];

/// Creates a bucket of the main account together with its policy, in one commit. Returns `false` if the bucket exists; it then stays
/// as it is.
pub async fn create(service: &Service, name: &str, access: AnonymousAccess) -> Result<bool, Error> {
    let name = BucketName::new(name).map_err(|_| Error::new(ErrorCode::InvalidBucketName))?;
    if service.store.buckets().get(&name).await?.is_some() {
        return Ok(false);
    }
    let region = service.settings.region.clone();
    let mut record = new_record(service, &name, MAIN_CANONICAL_ID.to_owned(), region, None);
    if let Some(policy) = policy(&name, access) {
        record.configure(&BucketPublicAccess(None));
        record.configure(&BucketPolicy(policy));
    }
    Ok(service.store.buckets().create(record, None).await?.is_ok())
}

fn policy(name: &BucketName, access: AnonymousAccess) -> Option<String> {
    let allowed: &[[&[&str]; 2]] = match access {
        AnonymousAccess::Private => return None,
        AnonymousAccess::Download => &[DOWNLOAD],
        AnonymousAccess::Upload => &[UPLOAD],
        AnonymousAccess::Public => &[DOWNLOAD, UPLOAD],
    };
    let (mut on_bucket, mut on_objects) = (vec!["s3:GetBucketLocation"], Vec::new());
    for [bucket, objects] in allowed {
        on_bucket.extend_from_slice(bucket);
        on_objects.extend_from_slice(objects);
    }
    let statement = |actions: Vec<&str>, end: &str| {
        let resource = format!("arn:aws:s3:::{name}{end}");
        json!({ "Effect": "Allow", "Principal": { "AWS": ["*"] }, "Action": actions, "Resource": [resource] })
    };
    let statements = [statement(on_bucket, ""), statement(on_objects, "/*")];
    Some(json!({ "Version": "2012-10-17", "Statement": statements }).to_string())
}
