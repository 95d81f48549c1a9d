//! Inventories: scheduled lists of the objects in a bucket
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory.html>).

use super::xml::read::Element;
use crate::base::AccountId;

/// An `InventoryConfiguration` with supported settings only.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inventory {
    /// Id of the configuration.
    pub id: String,
    /// `true` if the inventory is enabled.
    pub is_enabled: bool,
    /// `true` for an inventory every Sunday, `false` for one every day.
    pub is_weekly: bool,
    /// Destination bucket.
    pub bucket: String,
    /// Account of the destination bucket, if the configuration contains it.
    pub account: Option<AccountId>,
    /// Prefix of the keys in the destination bucket.
    pub prefix: String,
    /// Only objects with this key prefix are listed.
    pub of: String,
    /// `true` if all versions are listed, `false` for current versions only.
    pub has_versions: bool,
    /// `true` for Parquet, `false` for CSV.
    pub is_parquet: bool,
    /// Optional fields of each object.
    pub fields: Vec<String>,
}

/// Optional fields that inventories here do not have.
const UNSUPPORTED_FIELDS: [&str; 3] =
    ["ObjectAccessControlList", "ObjectLockEventHoldStatus", "ObjectLockEventHoldDuration"];

/// The inventory cannot be created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InvalidInventory {
    /// The destination is not the ARN of a bucket, or its account is invalid.
    Destination,
    /// The configuration requires this unsupported feature.
    Unsupported(&'static str),
}

impl Inventory {
    /// Reads a configuration that has been validated against its schema.
    pub fn read(configuration: &Element) -> Result<Self, InvalidInventory> {
        let text = |element: &Element, name: &str| element.text_of(name).unwrap_or_default().to_owned();
        let destination = configuration.child("Destination").and_then(|one| one.child("S3BucketDestination"));
        let destination = destination.ok_or(InvalidInventory::Destination)?;
        let bucket = text(destination, "Bucket");
        let bucket = bucket.strip_prefix("arn:aws:s3:::").ok_or(InvalidInventory::Destination)?.to_owned();
        let account = destination.text_of("AccountId").map(str::parse).transpose();
        let account = account.map_err(|_| InvalidInventory::Destination)?;
        let fields = configuration.child("OptionalFields").map(|fields| fields.children.as_slice());
        let fields: Vec<String> = fields.unwrap_or_default().iter().map(|field| field.text.clone()).collect();
        if destination.child("Encryption").is_some() {
            return Err(InvalidInventory::Unsupported("Encryption"));
        }
        if let Some(name) = UNSUPPORTED_FIELDS.iter().find(|name| fields.iter().any(|field| field == **name))
        {
            return Err(InvalidInventory::Unsupported(name));
        }
        let format = text(destination, "Format");
        if format == "ORC" {
            return Err(InvalidInventory::Unsupported("ORC"));
        }
        let schedule = configuration.child("Schedule").map(|schedule| text(schedule, "Frequency"));
        Ok(Self {
            id: text(configuration, "Id"),
            is_enabled: text(configuration, "IsEnabled") == "true",
            is_weekly: schedule.as_deref() == Some("Weekly"),
            bucket,
            account,
            prefix: text(destination, "Prefix"),
            of: configuration.child("Filter").map(|filter| text(filter, "Prefix")).unwrap_or_default(),
            has_versions: text(configuration, "IncludedObjectVersions") == "All",
            is_parquet: format == "Parquet",
            fields,
        })
    }
}
