//! Access control in requests: ACLs, object ownership and tags.

use super::attributes::Source;
use super::not_implemented;
use crate::gateway::request::Request;
use crate::ops::bucket::acl::NewAcl;
use crate::s3::acl::CannedAcl;
use crate::s3::acl::Permission;
use crate::s3::acl::RequestedAcl;
use crate::s3::acl::RequestedGrantee;
use crate::s3::document;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::tagging;
use crate::s3::tagging::Tags;

/// Parses the ACL in `x-amz-acl` or `x-amz-grant-…`. Returns `None` if the request has neither.
pub fn acl(source: &impl Source) -> Result<Option<RequestedAcl>, Error> {
    // Most requests have neither header. One pass over all names is cheaper than six lookups. Forms use the
    // name `acl`.
    if !source.names().any(|name| name.ends_with("acl") || name.starts_with("x-amz-grant-")) {
        return Ok(None);
    }
    let mut grants = Vec::new();
    for permission in Permission::ALL {
        if let Some(text) = source.single_value(permission.header())? {
            grants.extend(RequestedGrantee::in_header(&text)?.into_iter().map(|named| (named, permission)));
        }
    }
    let Some(name) = source.single_value("x-amz-acl")? else {
        return Ok((!grants.is_empty()).then_some(RequestedAcl::Grants(grants)));
    };
    if !grants.is_empty() {
        let message = "Specifying both Canned ACLs and Header Grants is not allowed";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    match CannedAcl::from_name(&name) {
        Some(canned) => Ok(Some(RequestedAcl::Canned(canned))),
        None if name == "aws-exec-read" => Err(not_implemented("Header", "x-amz-acl")),
        None => Err(Error::invalid_argument("x-amz-acl", &name, "The canned ACL is not known")),
    }
}

/// Parses the ACL that PutBucketAcl or PutObjectAcl sets, from headers or from the document.
pub fn new_acl(request: &Request<'_>, document: &[u8]) -> Result<NewAcl, Error> {
    match (acl(request)?, document.trim_ascii().is_empty()) {
        (Some(acl), true) => Ok(NewAcl { owner: None, acl }),
        (Some(_), false) => Err(Error::new(ErrorCode::UnexpectedContent)),
        (None, true) => {
            Err(Error::new(ErrorCode::MissingSecurityHeader).element("MissingHeaderName", "x-amz-acl"))
        }
        (None, false) => {
            let policy = document::access_control_policy(document)?;
            Ok(NewAcl { owner: policy.owner, acl: RequestedAcl::Grants(policy.grants) })
        }
    }
}

/// Parses `x-amz-object-ownership`.
pub fn ownership(request: &Request<'_>) -> Result<Option<ObjectOwnership>, Error> {
    let Some(name) = request.text("x-amz-object-ownership")? else { return Ok(None) };
    let unknown =
        || Error::invalid_argument("x-amz-object-ownership", name, "Invalid x-amz-object-ownership header");
    ObjectOwnership::from_name(name).map(Some).ok_or_else(unknown)
}

/// Parses the tags of a new object from `x-amz-tagging`.
pub fn tags(source: &impl Source) -> Result<Tags, Error> {
    match source.single_value("x-amz-tagging")? {
        Some(text) if source.copies_original() => Ok(tagging::of_copy(&text)?),
        Some(text) => Ok(tagging::of_new_object(&text)?),
        None => Ok(Tags::new()),
    }
}

/// Parses the tags that PutObjectTagging sets.
pub fn new_object_tags(request: &Request<'_>, document: &[u8]) -> Result<Tags, Error> {
    match request.copies_original() {
        true => Ok(tagging::checked_of_copy(document::tagging(document)?)?),
        false => new_tags(document, tagging::OBJECT_TAGS_MAX),
    }
}

/// Parses the tags that PutObjectTagging or PutBucketTagging sets, at most `max`.
pub fn new_tags(document: &[u8], max: usize) -> Result<Tags, Error> {
    Ok(tagging::checked(document::tagging(document)?, max)?)
}

/// Parses the tags that TagResource adds.
pub fn added_tags(document: &[u8]) -> Result<Tags, Error> {
    Ok(tagging::checked(document::tag_resource(document)?, tagging::BUCKET_TAGS_MAX)?)
}

/// Returns the keys of the tags that UntagResource removes.
pub fn removed_tag_keys<'a>(request: &'a Request<'_>) -> Result<Vec<&'a str>, Error> {
    let keys: Vec<&str> = request.query.all("tagKeys").collect();
    match keys.is_empty() {
        true => Err(Error::with(ErrorCode::InvalidRequest, "The query must contain tagKeys")),
        false => Ok(keys),
    }
}

#[cfg(test)]
#[path = "access_tests.rs"]
mod tests;
