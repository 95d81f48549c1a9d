//! Maps a request to an S3 operation with its bucket and key. The inputs are method, host, path, query and
//! one header.
//!
//! The operations of all sub-resources are in two tables. The S3 Control API has paths of its own. The path
//! is decoded once, byte for byte, and the same key is authorized and stored. `//`, `.` and `..` are ordinary
//! parts of a key; they are never resolved.

use crate::base::UploadId;
use crate::gateway::query::Query;
use crate::gateway::query::decoded;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::bucket_of;
use crate::s3::name::BucketName;
use crate::s3::name::InvalidKey;
use crate::s3::name::KEY_BYTES_MAX;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;

pub use crate::s3::target::Route;
pub use crate::s3::target::Target;

/// Parts of a request that routing depends on. The query is passed separately.
#[derive(Debug, Clone, Copy)]
pub struct RequestLine<'a> {
    /// Method, as sent.
    pub method: &'a str,
    /// Value of the `Host` header, which may contain a port.
    pub host: Option<&'a str>,
    /// Path as sent, still percent-encoded.
    pub path: &'a str,
    /// True if `x-amz-copy-source` was sent.
    pub copies: bool,
    /// True if `x-amz-account-id` was sent. Every request of the S3 Control API has this header, and no other request.
    pub is_control: bool,
    /// True if `Authorization` was sent. Browsers and caches, which add parameters of their own, do not send it.
    pub is_signed_in_header: bool,
}

/// Operations of a sub-resource `?name`, by method. `None` returns 405.
struct SubResource {
    name: &'static str,
    get: Option<Operation>,
    put: Option<Operation>,
    post: Option<Operation>,
    delete: Option<Operation>,
}

/// Builds a table with one row for each sub-resource: `name: get, put, post, delete`. A `-` means that there
/// is no such operation.
macro_rules! sub_resources {
    ($table:ident { $($name:literal: $get:tt $put:tt $post:tt $delete:tt;)* }) => {
        const $table: &[SubResource] = &[$(SubResource {
            name: $name,
            get: sub_resources!(@ $get),
            put: sub_resources!(@ $put),
            post: sub_resources!(@ $post),
            delete: sub_resources!(@ $delete),
        },)*];
    };
    (@ -) => { None };
    (@ $operation:ident) => { Some(Operation::$operation) };
}

sub_resources! { BUCKET_SUB_RESOURCES {
    // name                     GET                                PUT                                POST           DELETE
    "abac":                     BucketAbac                         BucketAbac                         -              -;
    "accelerate":               GetBucketAccelerateConfiguration   PutBucketAccelerateConfiguration   -              -;
    "acl":                      GetBucketAcl                       PutBucketAcl                       -              -;
    "analytics":                ListBucketAnalyticsConfigurations PutBucketAnalyticsConfiguration - DeleteBucketAnalyticsConfiguration;
    "cors":                     GetBucketCors                      PutBucketCors                      -              DeleteBucketCors;
    "default-storage-class":    BucketDefaultStorageClass          BucketDefaultStorageClass          -              -;
    "delete":                   -                                  -                                  DeleteObjects  -;
    "encryption":               GetBucketEncryption                PutBucketEncryption                -              DeleteBucketEncryption;
    "intelligent-tiering":      ListBucketIntelligentTieringConfigurations PutBucketIntelligentTieringConfiguration - DeleteBucketIntelligentTieringConfiguration;
    "inventory":                ListBucketInventoryConfigurations PutBucketInventoryConfiguration - DeleteBucketInventoryConfiguration;
    "lifecycle":                GetBucketLifecycleConfiguration    PutBucketLifecycleConfiguration    -              DeleteBucketLifecycle;
    "location":                 GetBucketLocation                  -                                  -              -;
    "logging":                  GetBucketLogging                   PutBucketLogging                   -              -;
    "metadataAnnotationTable":  -                                  BucketMetadata                     -              -;
    "metadataConfiguration":    BucketMetadata                     -                                  BucketMetadata BucketMetadata;
    "metadataInventoryTable":   -                                  BucketMetadata                     -              -;
    "metadataJournalTable":     -                                  BucketMetadata                     -              -;
    "metadataTable":            BucketMetadata                     -                                  BucketMetadata BucketMetadata;
    "metrics":                  ListBucketMetricsConfigurations PutBucketMetricsConfiguration - DeleteBucketMetricsConfiguration;
    "notification":             GetBucketNotificationConfiguration PutBucketNotificationConfiguration -              -;
    "object-lock":              GetObjectLockConfiguration         PutObjectLockConfiguration         -              -;
    "ownershipControls":        GetBucketOwnershipControls         PutBucketOwnershipControls         -              DeleteBucketOwnershipControls;
    "policy":                   GetBucketPolicy                    PutBucketPolicy                    -              DeleteBucketPolicy;
    "policyStatus":             GetBucketPolicyStatus              -                                  -              -;
    "publicAccessBlock":        GetPublicAccessBlock               PutPublicAccessBlock               -              DeletePublicAccessBlock;
    "replication":              GetBucketReplication               PutBucketReplication               -              DeleteBucketReplication;
    "requestPayment":           GetBucketRequestPayment            PutBucketRequestPayment            -              -;
    "session":                  CreateSession                      -                                  -              -;
    "tagging":                  GetBucketTagging                   PutBucketTagging                   -              DeleteBucketTagging;
    "uploads":                  ListMultipartUploads               -                                  -              -;
    "versioning":               GetBucketVersioning                PutBucketVersioning                -              -;
    "versions":                 ListObjectVersions                 -                                  -              -;
    "website":                  GetBucketWebsite                   PutBucketWebsite                   -              DeleteBucketWebsite;
}}

sub_resources! { OBJECT_SUB_RESOURCES {
    // name         GET                  PUT                    POST                    DELETE
    "acl":          GetObjectAcl         PutObjectAcl           -                       -;
    "annotation":   ObjectAnnotation     ObjectAnnotation       -                       ObjectAnnotation;
    "annotations":  ObjectAnnotation     -                      -                       -;
    "attributes":   GetObjectAttributes  -                      -                       -;
    "encryption":   -                    UpdateObjectEncryption -                       -;
    "legal-hold":   GetObjectLegalHold   PutObjectLegalHold     -                       -;
    "renameObject": -                    RenameObject           -                       -;
    "restore":      -                    -                      RestoreObject           -;
    "retention":    GetObjectRetention   PutObjectRetention     -                       -;
    "select":       -                    -                      SelectObjectContent     -;
    "tagging":      GetObjectTagging     PutObjectTagging       -                       DeleteObjectTagging;
    "torrent":      GetObjectTorrent     -                      -                       -;
    "uploadId":     ListParts            UploadPart             CompleteMultipartUpload AbortMultipartUpload;
    "uploads":      -                    -                      CreateMultipartUpload   -;
}}

/// Parameters without a sub-resource of their own. All others that have no value name a sub-resource.
const PARAMETERS: &[&str] = &[
    "AWSAccessKeyId",
    "Action",
    "Expires",
    "Signature",
    "Version",
    "bucket-region",
    "continuation-token",
    "delimiter",
    "encoding-type",
    "fetch-owner",
    "id",
    "key-marker",
    "list-type",
    "marker",
    "max-buckets",
    "max-keys",
    "max-parts",
    "max-uploads",
    "metadata",
    "part",
    "part-number-marker",
    "partNumber",
    "prefix",
    "replication-metrics",
    "select-type",
    "start-after",
    "suffix",
    "upload-id-marker",
    "version-id-marker",
    "versionId",
    "x-id",
];

/// Returns the operation and target of a request. Subdomains of `domains`, which are in lower case, are
/// bucket names.
pub fn route(line: &RequestLine<'_>, query: &Query<'_>, domains: &[String]) -> Result<Route, Error> {
    if line.is_control
        && let Some(path) = line.path.strip_prefix(CONTROL_PATH)
    {
        return control_route(line.method, path);
    }
    if (line.method, line.path) == ("POST", "/WriteGetObjectResponse") {
        // No bucket has this name, because buckets have no capital letters.
        return Err(Error::with(ErrorCode::NotImplemented, "Holdall does not have Object Lambda"));
    }
    let target = target(line, domains)?;
    refuse_unknown_sub_resource(line, query, target.key.is_some())?;
    let operation = match (&target.bucket, &target.key) {
        _ if line.method == "OPTIONS" => Operation::Preflight,
        (None, _) => service_operation(line.method, query)?,
        (Some(_), None) => bucket_operation(line.method, query)?,
        (Some(_), Some(_)) => object_operation(line, query)?,
    };
    refuse_misspelt_parameter(operation, query)?;
    Ok(Route { operation, target })
}

/// Refuses another spelling of a parameter that would have narrowed a deletion or a write. As an unknown parameter,
/// `versionid` would delete the current object, and `Tagging` would replace it with a document of tags.
fn refuse_misspelt_parameter(operation: Operation, query: &Query<'_>) -> Result<(), Error> {
    use Operation as O;
    let (parameters, table): (&[&str], &[SubResource]) = match operation {
        O::DeleteBucket => (&[], BUCKET_SUB_RESOURCES),
        O::DeleteObject | O::CopyObject | O::RenameObject => {
            (&["versionId", "partNumber"], OBJECT_SUB_RESOURCES)
        }
        O::PutObject => (&["partNumber"], OBJECT_SUB_RESOURCES),
        _ if changes_version(operation) => (&["versionId"], &[]),
        _ => return Ok(()),
    };
    let is_deletion = matches!(operation, O::DeleteBucket | O::DeleteObject);
    for (name, value) in query.parameters() {
        let narrows = |row: &&SubResource| match row.put {
            _ if is_deletion => true,
            // Applications add an `upload_id` of their own to URLs.
            Some(O::UploadPart) => value.parse::<UploadId>().is_ok(),
            put => put.is_some(),
        };
        let mut known = parameters.iter().copied().chain(table.iter().filter(narrows).map(|row| row.name));
        if let Some(meant) =
            known.find(|known| letters(known).eq(letters(name)) && query.peek(known).is_none())
        {
            return Err(Error::invalid_argument(
                meant,
                value,
                format!("The parameter {name} must be spelt {meant}."),
            ));
        }
    }
    Ok(())
}

/// Returns whether an operation changes the versions that it names, or else the current ones.
const fn changes_version(operation: Operation) -> bool {
    use Operation as O;
    matches!(
        operation,
        O::DeleteObject
            | O::DeleteObjects
            | O::DeleteObjectTagging
            | O::PutObjectTagging
            | O::PutObjectAcl
            | O::PutObjectRetention
            | O::PutObjectLegalHold
            | O::UpdateObjectEncryption
            | O::RestoreObject
    )
}

/// Iterates over the letters of a name in lower case. A URL that was copied from HTML has `amp;` before its names.
fn letters(name: &str) -> impl Iterator<Item = u8> {
    name.trim_start_matches("amp;")
        .bytes()
        .filter(u8::is_ascii_alphabetic)
        .map(|letter| letter.to_ascii_lowercase())
}

/// Returns 501 for a sub-resource that is in neither table. AWS adds new ones, and without this check `PUT /bucket?new`
/// would create a bucket. Reads of objects without an `Authorization` header are exempt: browsers and caches add names to
/// their URLs. So are names that begin with a digit, such as the time.
fn refuse_unknown_sub_resource(
    line: &RequestLine<'_>,
    query: &Query<'_>,
    is_object: bool,
) -> Result<(), Error> {
    let is_read = matches!(line.method, "GET" | "HEAD");
    if (is_object && is_read && !line.is_signed_in_header) || line.method == "OPTIONS" || query.has("Action")
    {
        return Ok(());
    }
    let is_known = |name: &str| {
        name.starts_with(|first: char| first.is_ascii_digit())
            || PARAMETERS.contains(&name)
            || name.starts_with("response-")
            || name.get(..6).is_some_and(|start| start.eq_ignore_ascii_case("x-amz-"))
            || row(BUCKET_SUB_RESOURCES, name).is_some()
            || row(OBJECT_SUB_RESOURCES, name).is_some()
    };
    match query.parameters().find(|(name, value)| value.is_empty() && !is_known(name)) {
        Some((name, _)) => {
            let instead = match name.starts_with("replication-") {
                true => {
                    ". `holdall replication check` tries a target, and `holdall replication verify --repair` copies again"
                }
                false => "",
            };
            let message = format!("Holdall does not have the sub-resource {name}{instead}");
            Err(Error::with(ErrorCode::NotImplemented, message).element("ResourceType", name))
        }
        None => Ok(()),
    }
}

/// Start of all paths of the S3 Control API. Terraform sends these requests to the endpoint of S3. `v20180820` is also a
/// valid name of a bucket, so the path alone does not identify them. Their host name can begin with an account id, which
/// is not a bucket.
pub(super) const CONTROL_PATH: &str = "/v20180820/";

/// Returns the route of an S3 Control request
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_Operations_AWS_S3_Control.html>).
fn control_route(method: &str, path: &str) -> Result<Route, Error> {
    if path == "configuration/publicAccessBlock" {
        let operation = match method {
            "GET" => Operation::GetAccountPublicAccessBlock,
            "PUT" => Operation::PutAccountPublicAccessBlock,
            "DELETE" => Operation::DeleteAccountPublicAccessBlock,
            _ => return Err(not_allowed(method, "PUBLIC_ACCESS_BLOCK")),
        };
        return Ok(Route { operation, target: Target::default() });
    }
    let Some(arn) = path.strip_prefix("tags/") else {
        let message = format!("{method} {path} is not supported in S3 Control");
        return Err(Error::with(ErrorCode::NotImplemented, message));
    };
    let arn = decoded(arn)?;
    let operation = match method {
        "GET" => Operation::ListTagsForResource,
        "POST" => Operation::TagResource,
        "DELETE" => Operation::UntagResource,
        _ => return Err(not_allowed(method, "TAGS")),
    };
    let parts: Vec<&str> = arn.splitn(6, ':').collect();
    let ["arn", _, "s3", "", "", bucket] = parts[..] else {
        let message =
            format!("Only buckets have tags here, with an ARN such as arn:aws:s3:::photos, not {arn}");
        return Err(Error::with(ErrorCode::NotImplemented, message));
    };
    Ok(Route { operation, target: Target { bucket: Some(bucket_name(bucket)?), key: None } })
}

fn service_operation(method: &str, query: &Query<'_>) -> Result<Operation, Error> {
    if let Some(name) = query.names().find(|name| row(BUCKET_SUB_RESOURCES, name).is_some()) {
        return Err(not_allowed(method, name));
    }
    match method {
        "POST" => Ok(Operation::Iam),
        "GET" if query.has("Action") => Ok(Operation::Iam),
        "GET" if query.has("events") => Ok(Operation::ListenBucketNotification),
        "GET" => Ok(Operation::ListBuckets),
        _ => Err(not_allowed(method, "SERVICE")),
    }
}

fn bucket_operation(method: &str, query: &Query<'_>) -> Result<Operation, Error> {
    if let Some(operation) =
        sub_resource_operation(method, query, BUCKET_SUB_RESOURCES, OBJECT_SUB_RESOURCES)?
    {
        return Ok(if query.has("id") { single_configuration(operation) } else { operation });
    }
    match method {
        // Extensions of MinIO. AWS ignores these parameters.
        "GET" if query.has("events") => Ok(Operation::ListenBucketNotification),
        "GET" if query.has("replication-metrics") => Ok(Operation::GetBucketReplication),
        "GET" => match query.get("list-type") {
            None => Ok(Operation::ListObjects),
            Some("2") => Ok(Operation::ListObjectsV2),
            Some(other) => {
                Err(Error::invalid_argument("list-type", other, "Invalid List Type specified in Request"))
            }
        },
        "HEAD" => Ok(Operation::HeadBucket),
        "PUT" => Ok(Operation::CreateBucket),
        "POST" => Ok(Operation::PostObject),
        "DELETE" => Ok(Operation::DeleteBucket),
        _ => Err(not_allowed(method, "BUCKET")),
    }
}

/// Returns the operation for one configuration, given the operation that lists all of them.
const fn single_configuration(operation: Operation) -> Operation {
    match operation {
        Operation::ListBucketAnalyticsConfigurations => Operation::GetBucketAnalyticsConfiguration,
        Operation::ListBucketIntelligentTieringConfigurations => {
            Operation::GetBucketIntelligentTieringConfiguration
        }
        Operation::ListBucketInventoryConfigurations => Operation::GetBucketInventoryConfiguration,
        Operation::ListBucketMetricsConfigurations => Operation::GetBucketMetricsConfiguration,
        operation => operation,
    }
}

fn object_operation(line: &RequestLine<'_>, query: &Query<'_>) -> Result<Operation, Error> {
    let method = line.method;
    if method == "GET" && query.get("part") == Some("") && query.has("uploadId") {
        return Ok(Operation::GetPart); // Its uploadId is a parameter, and not the sub-resource of ListParts.
    }
    if method == "DELETE" && query.has("partNumber") && !query.has("uploadId") {
        let number = query.get("partNumber").unwrap_or_default();
        return Err(Error::invalid_argument("partNumber", number, "A part of an object cannot be deleted"));
    }
    if method == "PUT" && query.has("partNumber") != query.has("uploadId") {
        let message = "partNumber and uploadId must be specified together";
        let (name, value) = match query.get("partNumber") {
            Some(number) => ("partNumber", number),
            None => ("uploadId", query.get("uploadId").unwrap_or_default()),
        };
        return Err(Error::invalid_argument(name, value, message));
    }
    if let Some(operation) =
        sub_resource_operation(method, query, OBJECT_SUB_RESOURCES, BUCKET_SUB_RESOURCES)?
    {
        return Ok(match operation {
            Operation::UploadPart if line.copies => Operation::UploadPartCopy,
            operation => operation,
        });
    }
    match method {
        "GET" => Ok(Operation::GetObject),
        "HEAD" => Ok(Operation::HeadObject),
        "PUT" if line.copies => Ok(Operation::CopyObject),
        "PUT" => Ok(Operation::PutObject),
        "DELETE" => Ok(Operation::DeleteObject),
        _ => Err(not_allowed(method, "OBJECT")),
    }
}

/// Returns the operation of the sub-resource in the query, if there is one. A sub-resource from the table
/// `others` exists for other targets only, so the method is not allowed.
fn sub_resource_operation(
    method: &str,
    query: &Query<'_>,
    table: &'static [SubResource],
    others: &'static [SubResource],
) -> Result<Option<Operation>, Error> {
    let mut sub_resource: Option<&SubResource> = None;
    for name in query.names() {
        match (row(table, name), sub_resource) {
            (Some(row), Some(first)) if row.name != first.name => {
                let message = format!("Conflicting query string parameters: {}, {}", first.name, row.name);
                return Err(Error::invalid_argument("ResourceType", first.name, message));
            }
            (Some(row), _) => sub_resource = Some(row),
            (None, _) if row(others, name).is_some() => return Err(not_allowed(method, name)),
            (None, _) => {}
        }
    }
    let Some(row) = sub_resource else { return Ok(None) };
    let operation = match method {
        "GET" => row.get,
        "PUT" => row.put,
        "POST" => row.post,
        "DELETE" => row.delete,
        _ => None,
    };
    operation.map(Some).ok_or_else(|| not_allowed(method, row.name))
}

fn row(table: &'static [SubResource], name: &str) -> Option<&'static SubResource> {
    table.iter().find(|row| row.name == name)
}

fn not_allowed(method: &str, resource: &str) -> Error {
    Error::new(ErrorCode::MethodNotAllowed)
        .element("Method", method)
        .element("ResourceType", resource.to_ascii_uppercase())
}

/// Reads bucket and key from host and path.
fn target(line: &RequestLine<'_>, domains: &[String]) -> Result<Target, Error> {
    let path = line.path.strip_prefix('/').ok_or_else(|| Error::new(ErrorCode::InvalidURI))?;
    if let Some(bucket) = line.host.and_then(|host| bucket_of(host, domains)) {
        return Ok(Target { bucket: Some(bucket_name(&bucket)?), key: object_key(path)? });
    }
    if path.is_empty() {
        return Ok(Target::default());
    }
    let (bucket, key) = path.split_once('/').unwrap_or((path, ""));
    Ok(Target { bucket: Some(bucket_name(&decoded(bucket)?)?), key: object_key(key)? })
}

/// Parses a bucket name. Returns `InvalidBucketName` if it is invalid.
pub fn bucket_name(name: &str) -> Result<BucketName, Error> {
    BucketName::new(name).map_err(|_| Error::new(ErrorCode::InvalidBucketName).element("BucketName", name))
}

/// Decodes the key in a path. Returns `None` if the key is empty.
fn object_key(path: &str) -> Result<Option<ObjectKey>, Error> {
    match ObjectKey::new(decoded(path)?) {
        Ok(key) => Ok(Some(key)),
        Err(InvalidKey::Empty) => Ok(None),
        Err(InvalidKey::TooLong) => Err(key_too_long(decoded(path)?.len())),
    }
}

/// Creates a `KeyTooLongError` with the sizes that AWS returns.
pub fn key_too_long(size: usize) -> Error {
    Error::new(ErrorCode::KeyTooLongError)
        .element("Size", size.to_string())
        .element("MaxSizeAllowed", KEY_BYTES_MAX.to_string())
}

#[cfg(test)]
#[path = "route_tests.rs"]
mod tests;
