//! Parses the XML documents of requests into types.

use super::acl::GRANTS_MAX;
use super::acl::InvalidAcl;
use super::acl::Permission;
use super::acl::RequestedGrantee;
use super::checksum::Checksum;
use super::checksum::ChecksumAlgorithm;
use super::error::Error;
use super::error_code::ErrorCode;
use super::outline;
use super::ownership::ObjectOwnership;
use super::public_access::PublicAccessBlock;
use super::tagging::Tags;
use super::versioning::Versioning;
use super::xml::read::Element;
use super::xml::read::Malformed;
use super::xml::read::parse;
use super::xml::read::parse_request;

/// A part in a CompleteMultipartUpload request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompletedPart {
    /// Part number as sent. The operation checks its range.
    pub number: i64,
    /// ETag as sent, with or without quotes.
    pub etag: String,
    /// Checksum that the client expects for the part.
    pub checksum: Option<Checksum>,
}

/// Parses `CompleteMultipartUpload`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_CompleteMultipartUpload.html>). A request without
/// parts is malformed.
pub fn complete_multipart_upload(document: &[u8]) -> Result<Vec<CompletedPart>, Malformed> {
    let root = root(document, "CompleteMultipartUpload")?;
    let parts: Vec<CompletedPart> = root.all("Part").map(completed_part).collect::<Result<_, _>>()?;
    if parts.is_empty() { Err(Malformed) } else { Ok(parts) }
}

fn completed_part(part: &Element) -> Result<CompletedPart, Malformed> {
    let number = part.number("PartNumber")?.ok_or(Malformed)?;
    let etag = part.text_of("ETag").ok_or(Malformed)?.trim().to_owned();
    let mut checksum = None;
    for algorithm in ChecksumAlgorithm::ALL {
        if let Some(text) = part.text_of(algorithm.element()) {
            checksum = Some(Checksum::from_base64(algorithm, text).ok_or(Malformed)?);
        }
    }
    Ok(CompletedPart { number, etag, checksum })
}

/// An object in a DeleteObjects request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeletedObject {
    /// Key as sent.
    pub key: String,
    /// Version id, if the request contains one.
    pub version: Option<String>,
    /// Deletes the object only if it has this ETag.
    pub etag: Option<String>,
}

/// A DeleteObjects request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delete {
    /// `true` if the reply should contain only errors.
    pub quiet: bool,
    /// Objects to delete, in order.
    pub objects: Vec<DeletedObject>,
    /// Name of an unsupported condition on one of the objects. The request must be rejected, because deleting
    /// without the condition could delete an object that the client wants to keep.
    pub unknown_condition: Option<&'static str>,
}

/// Conditions that only directory buckets support.
const UNKNOWN_CONDITIONS: [&str; 2] = ["LastModifiedTime", "Size"];

/// Maximum number of objects in a DeleteObjects request.
pub const DELETE_OBJECTS_MAX: usize = 1000;

/// Parses `Delete` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObjects.html>).
pub fn delete(document: &[u8]) -> Result<Delete, Malformed> {
    deletion(&root(document, "Delete")?)
}

/// Parses a DeleteObjects request like [`delete`]. The error for too many objects names the limit.
pub fn limited_delete(document: &[u8]) -> Result<Delete, Error> {
    let root = root(document, "Delete")?;
    let count = root.all("Object").count();
    if count > DELETE_OBJECTS_MAX {
        let message = format!("The request names {count} objects. At most {DELETE_OBJECTS_MAX} are allowed.");
        return Err(Error::with(ErrorCode::MalformedXML, message));
    }
    Ok(deletion(&root)?)
}

fn deletion(root: &Element) -> Result<Delete, Malformed> {
    let objects: Vec<DeletedObject> = root.all("Object").map(deleted_object).collect::<Result<_, _>>()?;
    if objects.is_empty() || objects.len() > DELETE_OBJECTS_MAX {
        return Err(Malformed);
    }
    let has = |name: &&str| root.all("Object").any(|object| object.child(name).is_some());
    Ok(Delete {
        quiet: root.text_of("Quiet").is_some_and(|text| text.trim() == "true"),
        objects,
        unknown_condition: UNKNOWN_CONDITIONS.into_iter().find(has),
    })
}

fn deleted_object(object: &Element) -> Result<DeletedObject, Malformed> {
    let key = object.text_of("Key").ok_or(Malformed)?.to_owned();
    let given = |name| object.text_of(name).map(|text| text.trim().to_owned());
    Ok(DeletedObject { key, version: given("VersionId"), etag: given("ETag") })
}

/// A CreateBucket request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CreateBucketConfiguration {
    /// `LocationConstraint`, if the request contains one.
    pub location: Option<String>,
    /// Tags of the new bucket. [`super::tagging::checked`] validates them.
    pub tags: Tags,
    /// Name of an unsupported element, for another type of bucket.
    pub unknown: Option<&'static str>,
}

/// Parses `CreateBucketConfiguration`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html>). An empty body is an empty
/// configuration.
pub fn create_bucket_configuration(document: &[u8]) -> Result<CreateBucketConfiguration, Malformed> {
    if document.trim_ascii().is_empty() {
        return Ok(CreateBucketConfiguration::default());
    }
    let root = root(document, "CreateBucketConfiguration")?;
    let location = root.text_of("LocationConstraint").map(|text| text.trim().to_owned());
    let tags = root.child("Tags").map_or(Ok(Tags::new()), |list| tags(Some(list)))?;
    let unknown = ["Bucket", "Location"].into_iter().find(|name| root.child(name).is_some());
    Ok(CreateBucketConfiguration { location: location.filter(|text| !text.is_empty()), tags, unknown })
}

/// A RestoreObject request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RestoreRequest {
    /// Number of days for which the restored copy is kept, from 1.
    pub days: u32,
    /// Name of an unsupported element: a SELECT request, whose result is written to a bucket.
    pub unknown: Option<&'static str>,
}

/// Parses `RestoreRequest` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html>). The
/// retrieval tier is ignored.
pub fn restore_request(document: &[u8]) -> Result<RestoreRequest, Malformed> {
    let root = root(document, "RestoreRequest")?;
    let unknown =
        ["Type", "SelectParameters", "OutputLocation"].into_iter().find(|name| root.child(name).is_some());
    let days = root.text_of("Days").and_then(|days| days.trim().parse().ok()).filter(|days| *days > 0);
    // SELECT requests have no `Days`.
    let days = days.or(unknown.map(|_| 0)).ok_or(Malformed)?;
    Ok(RestoreRequest { days, unknown })
}

/// Parses `OwnershipControls`, which must contain one rule
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketOwnershipControls.html>).
pub fn ownership_controls(document: &[u8]) -> Result<ObjectOwnership, Malformed> {
    let root = root(document, "OwnershipControls")?;
    match root.children.as_slice() {
        [rule] if rule.name == "Rule" => {
            let name = rule.text_of("ObjectOwnership").ok_or(Malformed)?;
            ObjectOwnership::from_name(name.trim()).ok_or(Malformed)
        }
        _ => Err(Malformed),
    }
}

/// Parses `PublicAccessBlockConfiguration`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutPublicAccessBlock.html>). Missing settings are
/// off.
pub fn public_access_block(document: &[u8]) -> Result<PublicAccessBlock, Malformed> {
    let root = root(document, "PublicAccessBlockConfiguration")?;
    let switch = |name| flag(&root, name).map(Option::unwrap_or_default);
    Ok(PublicAccessBlock {
        block_acls: switch("BlockPublicAcls")?,
        ignore_acls: switch("IgnorePublicAcls")?,
        block_policy: switch("BlockPublicPolicy")?,
        restrict_buckets: switch("RestrictPublicBuckets")?,
    })
}

/// Parses `VersioningConfiguration`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketVersioning.html>). Returns the state, if
/// the document contains one, and whether MFA delete is enabled, if the document says so.
pub fn versioning_configuration(document: &[u8]) -> Result<(Option<Versioning>, Option<bool>), Malformed> {
    let root = root(document, "VersioningConfiguration")?;
    let versioning = match root.text_of("Status").map(str::trim) {
        None => None,
        Some("Enabled") => Some(Versioning::Enabled),
        Some("Suspended") => Some(Versioning::Suspended),
        Some(_) => return Err(Malformed),
    };
    match root.text_of("MfaDelete").or_else(|| root.text_of("MFADelete")).map(str::trim) {
        None => Ok((versioning, None)),
        Some("Disabled") => Ok((versioning, Some(false))),
        Some("Enabled") => Ok((versioning, Some(true))),
        Some(_) => Err(Malformed),
    }
}

/// Parses `Tagging` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectTagging.html>).
/// [`super::tagging::checked`] validates the tags.
pub fn tagging(document: &[u8]) -> Result<Tags, Malformed> {
    let root = root(document, "Tagging")?;
    if root.children.is_empty() { Ok(Tags::new()) } else { tags(root.child("TagSet")) }
}

/// Parses `TagResourceRequest` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_control_TagResource.html>).
/// [`super::tagging::checked`] validates the tags.
pub fn tag_resource(document: &[u8]) -> Result<Tags, Malformed> {
    tags(root(document, "TagResourceRequest")?.child("Tags"))
}

fn tags(list: Option<&Element>) -> Result<Tags, Malformed> {
    list.ok_or(Malformed)?.all("Tag").map(tag).collect()
}

/// Parses a `Tag`.
pub(super) fn tag(tag: &Element) -> Result<(String, String), Malformed> {
    let text = |name| tag.text_of(name).map(str::to_owned).ok_or(Malformed);
    Ok((text("Key")?, text("Value")?))
}

/// Parses the `Status` of a rule or setting.
pub(super) fn is_enabled(element: &Element) -> Result<bool, Malformed> {
    choice(element, "Status", ["Disabled", "Enabled"])
}

/// Returns whether a child has the second of two allowed values.
pub(super) fn choice(parent: &Element, name: &str, values: [&str; 2]) -> Result<bool, Malformed> {
    let value = parent.text_of(name).map(str::trim);
    let position = values.iter().position(|one| value == Some(one)).ok_or(Malformed)?;
    Ok(position == 1)
}

/// Parses a child with `true` or `false` in any case.
pub(super) fn flag(parent: &Element, name: &str) -> Result<Option<bool>, Malformed> {
    let parse = |text: &str| text.trim().to_ascii_lowercase().parse().map_err(|_| Malformed);
    parent.text_of(name).map(parse).transpose()
}

/// A PutBucketAcl or PutObjectAcl request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessControlPolicy {
    /// Canonical id of the owner. A request cannot change it.
    pub owner: Option<String>,
    /// The grants, in order.
    pub grants: Vec<(RequestedGrantee, Permission)>,
}

/// Parses `AccessControlPolicy` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketAcl.html>).
/// The type of a grantee follows from the element that identifies it.
pub fn access_control_policy(document: &[u8]) -> Result<AccessControlPolicy, InvalidAcl> {
    let root = root(document, "AccessControlPolicy").map_err(|_| InvalidAcl::Document)?;
    let list = root.child("AccessControlList").ok_or(InvalidAcl::Document)?;
    let grants: Vec<(RequestedGrantee, Permission)> =
        list.all("Grant").map(grant).collect::<Result<_, _>>()?;
    if grants.len() > GRANTS_MAX {
        return Err(InvalidAcl::Document);
    }
    let owner = root.child("Owner").and_then(|owner| owner.text_of("ID"));
    Ok(AccessControlPolicy { owner: owner.map(|id| id.trim().to_owned()), grants })
}

pub(super) fn grant(grant: &Element) -> Result<(RequestedGrantee, Permission), InvalidAcl> {
    let permission = grant.text_of("Permission").map(str::trim);
    let permission = Permission::ALL.into_iter().find(|one| permission == Some(one.name()));
    let grantee = grant.child("Grantee").ok_or(InvalidAcl::Document)?;
    let text = |name| grantee.text_of(name).map(|text| text.trim().to_owned());
    let named = match (text("ID"), text("EmailAddress"), text("URI")) {
        (Some(id), _, _) => RequestedGrantee::Id(id),
        (None, Some(email), _) => RequestedGrantee::Email(email),
        (None, None, Some(uri)) => RequestedGrantee::group(&uri)?,
        (None, None, None) => return Err(InvalidAcl::Document),
    };
    Ok((named, permission.ok_or(InvalidAcl::Document)?))
}

/// Parses a document. Returns an error if its root has another name, or if it does not follow its outline.
pub(super) fn root(document: &[u8], name: &str) -> Result<Element, Malformed> {
    let root = parse_request(document)?;
    if root.name == name { outline::check(&root).map(|()| root) } else { Err(Malformed) }
}

/// Checks the number of rules in a configuration before they are compared with each other. The parser of the
/// configuration reports all other faults.
pub fn check_rule_count(document: &[u8], max: usize) -> Result<(), Error> {
    let is_rule = |child: &&Element| child.name.ends_with("Rule") || !child.children.is_empty();
    match parse(document).map_or(0, |root| root.children.iter().filter(is_rule).count()) {
        count if count > max => Err(Error::with(
            ErrorCode::MalformedXML,
            format!("The configuration has {count} rules. At most {max} are allowed."),
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
#[path = "document_tests.rs"]
mod tests;
