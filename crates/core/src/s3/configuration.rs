//! Smaller configurations of buckets. A bucket can have several configurations of each [`Kind`], each with an
//! id. They are stored as the client sent them.

use super::document::choice;
use super::document::root;
use super::schema::Content;
use super::schema::optional;
use super::schema::required;
use super::schema::several;
use super::xml::read::Element;
use super::xml::read::Malformed;

/// A kind of configuration that a bucket may have several of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Analysis of how often objects are used
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_AnalyticsConfiguration.html>).
    Analytics,
    /// Archiving of objects that are not used
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_IntelligentTieringConfiguration.html>).
    IntelligentTiering,
    /// Scheduled lists of objects
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_InventoryConfiguration.html>).
    Inventory,
    /// Separate metrics for some of the requests
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_MetricsConfiguration.html>).
    Metrics,
}

impl Kind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Analytics, Self::IntelligentTiering, Self::Inventory, Self::Metrics];

    /// Returns the query parameter of requests for this kind.
    pub const fn sub_resource(self) -> &'static str {
        match self {
            Self::Analytics => "analytics",
            Self::IntelligentTiering => "intelligent-tiering",
            Self::Inventory => "inventory",
            Self::Metrics => "metrics",
        }
    }

    /// Returns the root element of the documents.
    pub const fn element(self) -> &'static str {
        match self {
            Self::Analytics => "AnalyticsConfiguration",
            Self::IntelligentTiering => "IntelligentTieringConfiguration",
            Self::Inventory => "InventoryConfiguration",
            Self::Metrics => "MetricsConfiguration",
        }
    }

    /// Parses a document of this kind. It always has an `Id`.
    pub fn read(self, document: &[u8]) -> Result<Element, Malformed> {
        let schema = match self {
            Self::Analytics => ANALYTICS,
            Self::IntelligentTiering => INTELLIGENT_TIERING,
            Self::Inventory => INVENTORY,
            Self::Metrics => METRICS,
        };
        schema.conforming(&root(document, self.element())?)
    }
}

/// Prefixes, ARNs and bucket names. They are at most as long as the longest key.
const TEXT: Content = Content::Text(|text| text.len() <= 1024);
const BOOLEAN: Content = Content::Text(|text| ["true", "false"].contains(&text));
/// Maximum number of tags in one filter.
const TAGS_MAX: usize = 10;
const TAG: Content = Content::All(&[required("Key", TEXT), required("Value", TEXT)]);
const FILTER: Content = Content::One(&[
    optional("Prefix", TEXT),
    optional("Tag", TAG),
    optional("And", Content::All(&[optional("Prefix", TEXT), several("Tag", (0, TAGS_MAX), TAG)])),
]);

const METRICS: Content = Content::All(&[
    required("Id", TEXT),
    optional(
        "Filter",
        Content::One(&[
            optional("Prefix", TEXT),
            optional("Tag", TAG),
            optional("AccessPointArn", TEXT),
            optional(
                "And",
                Content::All(&[
                    optional("Prefix", TEXT),
                    several("Tag", (0, TAGS_MAX), TAG),
                    optional("AccessPointArn", TEXT),
                ]),
            ),
        ]),
    ),
]);

const ANALYTICS: Content = Content::All(&[
    required("Id", TEXT),
    optional("Filter", FILTER),
    required(
        "StorageClassAnalysis",
        Content::All(&[optional(
            "DataExport",
            Content::All(&[
                required("OutputSchemaVersion", Content::Text(|text| text == "V_1")),
                required(
                    "Destination",
                    Content::All(&[required(
                        "S3BucketDestination",
                        Content::All(&[
                            required("Format", Content::Text(|text| text == "CSV")),
                            optional("BucketAccountId", TEXT),
                            required("Bucket", TEXT),
                            optional("Prefix", TEXT),
                        ]),
                    )]),
                ),
            ]),
        )]),
    ),
]);

const INTELLIGENT_TIERING: Content = Content::All(&[
    required("Id", TEXT),
    optional("Filter", FILTER),
    required("Status", Content::Text(|text| ["Enabled", "Disabled"].contains(&text))),
    several(
        "Tiering",
        (1, 2),
        Content::All(&[
            required("Days", Content::Text(|text| text.parse().is_ok_and(|days| (90..=730).contains(&days)))),
            required(
                "AccessTier",
                Content::Text(|text| ["ARCHIVE_ACCESS", "DEEP_ARCHIVE_ACCESS"].contains(&text)),
            ),
        ]),
    ),
]);

const INVENTORY: Content = Content::All(&[
    required(
        "Destination",
        Content::All(&[required(
            "S3BucketDestination",
            Content::All(&[
                optional("AccountId", TEXT),
                required("Bucket", TEXT),
                required("Format", Content::Text(|text| ["CSV", "ORC", "Parquet"].contains(&text))),
                optional("Prefix", TEXT),
                optional(
                    "Encryption",
                    Content::One(&[
                        optional("SSE-S3", Content::All(&[])),
                        optional("SSE-KMS", Content::All(&[required("KeyId", TEXT)])),
                    ]),
                ),
            ]),
        )]),
    ),
    required("IsEnabled", BOOLEAN),
    optional("Filter", Content::All(&[required("Prefix", TEXT)])),
    required("Id", TEXT),
    required("IncludedObjectVersions", Content::Text(|text| ["All", "Current"].contains(&text))),
    optional(
        "OptionalFields",
        Content::All(&[several(
            "Field",
            (0, INVENTORY_FIELDS.len()),
            Content::Text(|text| INVENTORY_FIELDS.contains(&text)),
        )]),
    ),
    required(
        "Schedule",
        Content::All(&[required("Frequency", Content::Text(|text| ["Daily", "Weekly"].contains(&text)))]),
    ),
]);

/// Optional fields of an inventory, in addition to the key.
pub const INVENTORY_FIELDS: [&str; 19] = [
    "Size",
    "LastModifiedDate",
    "StorageClass",
    "ETag",
    "IsMultipartUploaded",
    "ReplicationStatus",
    "EncryptionStatus",
    "ObjectLockRetainUntilDate",
    "ObjectLockMode",
    "ObjectLockLegalHoldStatus",
    "IntelligentTieringAccessTier",
    "BucketKeyStatus",
    "ChecksumAlgorithm",
    "ObjectAccessControlList",
    "ObjectOwner",
    "LifecycleExpirationDate",
    "IntelligentTieringReferenceDate",
    "ObjectLockEventHoldStatus",
    "ObjectLockEventHoldDuration",
];

/// Parses `RequestPaymentConfiguration`. Returns whether the requester pays
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketRequestPayment.html>).
pub fn request_payment(document: &[u8]) -> Result<bool, Malformed> {
    choice(&root(document, "RequestPaymentConfiguration")?, "Payer", ["BucketOwner", "Requester"])
}

/// Parses `AccelerateConfiguration`. Returns whether transfer acceleration is enabled
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketAccelerateConfiguration.html>).
pub fn acceleration(document: &[u8]) -> Result<bool, Malformed> {
    choice(&root(document, "AccelerateConfiguration")?, "Status", ["Suspended", "Enabled"])
}

#[cfg(test)]
#[path = "configuration_tests.rs"]
mod tests;
