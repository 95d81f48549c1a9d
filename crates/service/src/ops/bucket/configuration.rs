//! Analytics, intelligent tiering, inventory and metrics configurations. A bucket can have several of each
//! kind, each with an id: GetBucketMetricsConfiguration, PutBucketMetricsConfiguration,
//! DeleteBucketMetricsConfiguration, ListBucketMetricsConfigurations and the same operations for the other
//! kinds (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketMetricsConfiguration.html>).

use std::collections::BTreeMap;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::RequestedChange;
use crate::policy::RequiredPermission;
use crate::s3::configuration::Kind;
use crate::s3::error_code::ErrorCode;
use crate::s3::inventory::InvalidInventory;
use crate::s3::inventory::Inventory;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::s3::xml::read::Element;
use crate::store::records;
use crate::store::records::BucketConfigurations;
use crate::store::records::Configuration as _;

use super::configured;

/// Maximum number of configurations of one kind for each bucket.
const CONFIGURATIONS_MAX: usize = 1000;

/// Maximum stored size of all configurations of a bucket together, in bytes. They are in the bucket row, which is cached in
/// memory.
const BYTES_MAX: usize = 256 << 10;
/// Maximum length of an id, in bytes.
const ID_BYTES_MAX: usize = 64;

/// Returns a configuration.
pub async fn get(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    kind: Kind,
    id: &str,
) -> Result<Element, Error> {
    let all = all(&call.bucket(bucket).await?.record)?;
    all.0.get(&(kind, id.to_owned())).cloned().ok_or_else(missing)
}

/// Creates or replaces a configuration.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    kind: Kind,
    id: &str,
    configuration: &Element,
) -> Result<(), Error> {
    if call.operation_request.operation == Operation::PutBucketInventoryConfiguration {
        authorize_inventory(call, bucket, configuration).await?;
    }
    let is_valid = (1..=ID_BYTES_MAX).contains(&id.len())
        && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if !is_valid {
        return Err(Error::invalid_argument("id", id, "The specified configuration ID is invalid."));
    }
    if configuration.text_of("Id") != Some(id) {
        return Err(Error::new(match kind {
            Kind::Analytics | Kind::IntelligentTiering => ErrorCode::MalformedXML,
            Kind::Inventory | Kind::Metrics => ErrorCode::IdMismatch,
        }));
    }
    if kind == Kind::Inventory {
        check_inventory(configuration)?;
    }
    call.try_configure(bucket, |row| {
        let mut all = all(row)?;
        all.0.insert((kind, id.to_owned()), configuration.clone());
        if all.0.keys().filter(|(other, _)| *other == kind).count() > CONFIGURATIONS_MAX {
            return Err(Error::new(ErrorCode::TooManyConfigurations));
        }
        row.configure(&all);
        let document = row.documents.get(BucketConfigurations::SUB_RESOURCE);
        match document.is_some_and(|document| document.len() > BYTES_MAX) {
            true => Err(Error::new(ErrorCode::TooManyConfigurations)),
            false => Ok(()),
        }
    })
    .await
}

/// Deletes a configuration.
pub async fn delete(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    kind: Kind,
    id: &str,
) -> Result<(), Error> {
    call.try_configure(bucket, |row| {
        let mut all = all(row)?;
        all.0.remove(&(kind, id.to_owned())).ok_or_else(missing)?;
        match all.0.is_empty() {
            true => row.forget::<BucketConfigurations>(),
            false => row.configure(&all),
        }
        Ok(())
    })
    .await
}

/// Returns all configurations of one kind, sorted by id.
pub async fn list(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    kind: Kind,
) -> Result<Vec<Element>, Error> {
    let all = all(&call.bucket(bucket).await?.record)?;
    let of_kind = all.0.into_iter().filter(|((other, _), _)| *other == kind);
    Ok(of_kind.map(|(_, configuration)| configuration).collect())
}

/// Authorizes an inventory configuration with its optional fields, which a policy can restrict.
async fn authorize_inventory(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    configuration: &Element,
) -> Result<(), Error> {
    let fields = configuration.child("OptionalFields").into_iter().flat_map(|fields| &fields.children);
    let of_body =
        &Vec::from_iter(fields.map(|field| ("s3:InventoryAccessibleOptionalFields", field.text.as_str())));
    let permission =
        RequiredPermission::new(Operation::PutBucketInventoryConfiguration.action(), Some(bucket), None);
    call.require(&[permission], RequestedChange { of_body, ..RequestedChange::default() }).await.map(drop)
}

/// Refuses an inventory configuration that the server cannot run.
fn check_inventory(configuration: &Element) -> Result<(), Error> {
    match Inventory::read(configuration) {
        Ok(inventory) if BucketName::new(&inventory.bucket).is_ok() => Ok(()),
        Ok(_) | Err(InvalidInventory::Destination) => Err(Error::new(ErrorCode::InvalidS3DestinationBucket)),
        Err(InvalidInventory::Unsupported(element)) => Err(Error::not_implemented("Element", element)),
    }
}

fn all(row: &records::Bucket) -> Result<BucketConfigurations, Error> {
    Ok(configured::<BucketConfigurations>(row)?.unwrap_or_else(|| BucketConfigurations(BTreeMap::new())))
}

fn missing() -> Error {
    Error::new(ErrorCode::NoSuchConfiguration)
}
