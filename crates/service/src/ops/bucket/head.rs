//! HeadBucket and GetBucketLocation. Both return the region of a bucket
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadBucket.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketLocation.html>).

use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::name::BucketName;

/// Properties of a bucket.
#[derive(Debug, Clone)]
pub struct Output {
    /// Region that the bucket was created in.
    pub region: String,
    /// Canonical id of the bucket owner.
    pub owner: String,
    /// Creation time.
    pub created: Timestamp,
}

/// Returns the properties of a bucket.
pub async fn run(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Output, Error> {
    let bucket = call.bucket(bucket).await?;
    let record = &bucket.record;
    Ok(Output { region: record.region.clone(), owner: record.owner.clone(), created: record.created })
}

/// Returns the region of a location constraint. `EU` is the old name of a region.
pub fn region_of(location: &str) -> &str {
    if location == "EU" { "eu-west-1" } else { location }
}
