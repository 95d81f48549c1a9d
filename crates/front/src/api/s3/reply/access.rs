//! Replies of operations on policies, ACLs, object ownership, public access and tags.

use super::list::write_owner;
use crate::http::reply::Reply;
use crate::ops::bucket::acl;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::public_access::PublicAccessBlock;
use crate::s3::xml::write::Writer;

/// Builds the reply to GetBucketAcl and GetObjectAcl.
pub fn acl(output: &acl::Output) -> Reply {
    let mut writer = Writer::document("AccessControlPolicy", 512 + output.grants.len() * 256);
    write_owner(&mut writer, "Owner", &output.owner);
    writer.open("AccessControlList");
    write_grants(&mut writer, &output.grants);
    writer.close("AccessControlList");
    Reply::document(writer.finish("AccessControlPolicy"))
}

/// Writes a `Grant` element for each grant.
pub(super) fn write_grants(writer: &mut Writer, grants: &[Grant]) {
    for grant in grants {
        writer.open("Grant");
        let (kind, id) = match &grant.grantee {
            Grantee::Account(id) => ("CanonicalUser", Some(id.as_str())),
            Grantee::Group(_) => ("Group", None),
        };
        let instance = "http://www.w3.org/2001/XMLSchema-instance";
        writer.open_with("Grantee", &format!("xmlns:xsi=\"{instance}\" xsi:type=\"{kind}\""));
        writer.optional("ID", id).optional("DisplayName", id);
        if let Grantee::Group(group) = &grant.grantee {
            writer.text("URI", group.uri());
        }
        writer.close("Grantee").text("Permission", grant.permission.name()).close("Grant");
    }
}

/// Builds the reply to GetBucketPolicy. The policy is returned as it was sent.
pub fn policy(text: String) -> Reply {
    Reply::bytes("application/json", text.into_bytes())
}

/// Builds the reply to GetBucketPolicyStatus.
pub fn policy_status(is_public: bool) -> Reply {
    let mut writer = Writer::document("PolicyStatus", 256);
    writer.boolean("IsPublic", is_public);
    Reply::document(writer.finish("PolicyStatus"))
}

/// Builds the reply to GetPublicAccessBlock.
pub fn public_access_block(block: PublicAccessBlock) -> Reply {
    let mut writer = Writer::document("PublicAccessBlockConfiguration", 512);
    writer.boolean("BlockPublicAcls", block.block_acls).boolean("IgnorePublicAcls", block.ignore_acls);
    writer.boolean("BlockPublicPolicy", block.block_policy);
    writer.boolean("RestrictPublicBuckets", block.restrict_buckets);
    Reply::document(writer.finish("PublicAccessBlockConfiguration"))
}

/// Builds the reply to GetBucketOwnershipControls.
pub fn ownership(ownership: ObjectOwnership) -> Reply {
    let mut writer = Writer::document("OwnershipControls", 256);
    writer.open("Rule").text("ObjectOwnership", ownership.name()).close("Rule");
    Reply::document(writer.finish("OwnershipControls"))
}

/// Builds the reply to GetBucketTagging and GetObjectTagging.
pub fn tags(tags: &[(String, String)]) -> Reply {
    let mut writer = Writer::document("Tagging", 256 + tags.len() * 64);
    write_tags(&mut writer, "TagSet", tags);
    Reply::document(writer.finish("Tagging"))
}

/// Builds the reply to ListTagsForResource, which has the namespace of S3 Control.
pub fn resource_tags(tags: &[(String, String)]) -> Reply {
    let mut writer = Writer::bare(256 + tags.len() * 64);
    writer.open_with(
        "ListTagsForResourceResult",
        "xmlns=\"http://awss3control.amazonaws.com/doc/2018-08-20/\"",
    );
    write_tags(&mut writer, "Tags", tags);
    Reply::document(writer.finish("ListTagsForResourceResult"))
}

fn write_tags(writer: &mut Writer, list: &str, tags: &[(String, String)]) {
    writer.open(list);
    for (key, value) in tags {
        writer.open("Tag").text("Key", key).text("Value", value).close("Tag");
    }
    writer.close(list);
}
