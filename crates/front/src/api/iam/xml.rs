//! XML elements of replies: users, roles, policies, and lists of them
//! (<https://docs.aws.amazon.com/IAM/latest/APIReference/API_Types.html>).

use crate::auth::sign::encoded;
use crate::base::AccountId;
use crate::iam::Page;
use crate::iam::access_key::AccessKeyMetadata;
use crate::iam::attachment::PolicyUsage;
use crate::iam::entity::Entity;
use crate::iam::policy::AttachablePolicy;
use crate::s3::xml::write::Writer;
use crate::store::records::AccessKeyOwner;
use crate::store::records::Group;
use crate::store::records::PolicyVersion;
use crate::store::records::Role;
use crate::store::records::User;

/// Writes an element that contains others.
pub fn within(xml: &mut Writer, name: &str, write: impl FnOnce(&mut Writer)) {
    xml.open(name);
    write(xml);
    xml.close(name);
}

/// Writes a list.
pub fn list<'a, T: 'a>(
    xml: &mut Writer,
    name: &str,
    items: impl IntoIterator<Item = &'a T>,
    write: impl Fn(&mut Writer, &T),
) {
    within(xml, name, |xml| {
        for item in items {
            within(xml, "member", |xml| write(xml, item));
        }
    });
}

/// Writes one page of a list, and the marker of the next one.
pub fn page<T>(xml: &mut Writer, name: &str, page: &Page<T>, write: impl Fn(&mut Writer, &T)) {
    list(xml, name, &page.items, write);
    xml.boolean("IsTruncated", page.next.is_some()).optional("Marker", page.next.as_deref());
}

/// Writes a text as element of a list.
pub fn text(xml: &mut Writer, text: &impl AsRef<str>) {
    xml.content(text.as_ref());
}

/// Writes a tag.
pub fn tag(xml: &mut Writer, (key, value): &(String, String)) {
    xml.text("Key", key).text("Value", value);
}

/// Writes the tags, if there are any.
fn tags(xml: &mut Writer, tags: &[(String, String)]) {
    if !tags.is_empty() {
        list(xml, "Tags", tags, tag);
    }
}

fn boundary(xml: &mut Writer, arn: Option<&str>) {
    if let Some(arn) = arn {
        within(xml, "PermissionsBoundary", |xml| {
            xml.text("PermissionsBoundaryType", "Policy").text("PermissionsBoundaryArn", arn);
        });
    }
}

/// Writes a user.
pub fn user(xml: &mut Writer, account: AccountId, user: &User) {
    xml.text("Path", &user.path).text("UserName", &user.name).text("UserId", &user.id);
    xml.text("Arn", &user.arn(account)).date("CreateDate", user.created);
    boundary(xml, user.boundary.as_deref());
    tags(xml, &user.tags);
}

/// Writes a group.
pub fn group(xml: &mut Writer, account: AccountId, group: &Group) {
    xml.text("Path", &group.path).text("GroupName", &group.name).text("GroupId", &group.id);
    xml.text("Arn", &group.arn(account)).date("CreateDate", group.created);
}

/// Writes a role.
pub fn role(xml: &mut Writer, account: AccountId, role: &Role) {
    xml.text("Path", &role.path).text("RoleName", &role.name).text("RoleId", &role.id);
    xml.text("Arn", &role.arn(account)).date("CreateDate", role.created);
    xml.text("AssumeRolePolicyDocument", &encoded(&role.trust));
    xml.optional("Description", Some(role.description.as_str()).filter(|text| !text.is_empty()));
    xml.number("MaxSessionDuration", u64::from(role.session_seconds_max));
    boundary(xml, role.boundary.as_deref());
    tags(xml, &role.tags);
}

/// Writes a managed policy.
pub fn policy(xml: &mut Writer, policy: &AttachablePolicy, usage: PolicyUsage) {
    let AttachablePolicy { arn, record, .. } = policy;
    xml.text("PolicyName", &record.name).text("PolicyId", &record.id).text("Arn", arn);
    xml.text("Path", &record.path).text("DefaultVersionId", &format!("v{}", record.default_version));
    xml.number("AttachmentCount", usage.attached).number("PermissionsBoundaryUsageCount", usage.bounds);
    xml.boolean("IsAttachable", true);
    xml.optional("Description", Some(record.description.as_str()).filter(|text| !text.is_empty()));
    xml.date("CreateDate", record.created).date("UpdateDate", record.updated);
    tags(xml, &record.tags);
}

/// Writes a version of a managed policy.
pub fn version(xml: &mut Writer, version: &PolicyVersion, is_default: bool) {
    xml.text("Document", &encoded(&version.document)).text("VersionId", &format!("v{}", version.number));
    xml.boolean("IsDefaultVersion", is_default).date("CreateDate", version.created);
}

/// Writes an access key. Only the reply of CreateAccessKey contains the secret.
pub fn access_key(xml: &mut Writer, key: &AccessKeyMetadata, secret: Option<&str>) {
    let owner = match &key.record.holder {
        AccessKeyOwner::User(name) => Some(name.as_str()),
        AccessKeyOwner::Root => None,
    };
    xml.optional("UserName", owner).text("AccessKeyId", &key.id);
    xml.text("Status", if key.record.is_active { "Active" } else { "Inactive" });
    xml.optional("SecretAccessKey", secret).date("CreateDate", key.record.created);
}
