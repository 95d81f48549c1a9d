//! Access control lists (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html>).
//!
//! There are two forms: [`RequestedAcl`] in requests, which can identify an account in several ways, and
//! [`Grant`] in stored lists, which always contains the canonical id.

/// The most grants of a list.
pub const GRANTS_MAX: usize = 100;

/// Permission of a grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Permission {
    /// Lists the bucket, or reads the object.
    Read,
    /// Writes objects into the bucket. It has no effect on an object.
    Write,
    /// Reads the access control list.
    ReadAcp,
    /// Changes the access control list.
    WriteAcp,
    /// All of these permissions.
    FullControl,
}

impl Permission {
    /// All permissions.
    pub const ALL: [Self; 5] = [Self::Read, Self::Write, Self::ReadAcp, Self::WriteAcp, Self::FullControl];

    /// Returns the name in XML documents.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Read => "READ",
            Self::Write => "WRITE",
            Self::ReadAcp => "READ_ACP",
            Self::WriteAcp => "WRITE_ACP",
            Self::FullControl => "FULL_CONTROL",
        }
    }

    /// Returns the header that grants this permission.
    pub const fn header(self) -> &'static str {
        match self {
            Self::Read => "x-amz-grant-read",
            Self::Write => "x-amz-grant-write",
            Self::ReadAcp => "x-amz-grant-read-acp",
            Self::WriteAcp => "x-amz-grant-write-acp",
            Self::FullControl => "x-amz-grant-full-control",
        }
    }

    /// Returns whether this permission includes `permission`.
    pub fn includes(self, permission: Self) -> bool {
        self == permission || self == Self::FullControl
    }
}

/// Predefined group of grantees.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GranteeGroup {
    /// Everyone, including anonymous requests.
    AllUsers,
    /// All authenticated callers of any account.
    AuthenticatedUsers,
    /// The service that writes access logs.
    LogDelivery,
}

impl GranteeGroup {
    const ALL: [Self; 3] = [Self::AllUsers, Self::AuthenticatedUsers, Self::LogDelivery];

    /// Returns the URI in documents and headers.
    pub const fn uri(self) -> &'static str {
        match self {
            Self::AllUsers => "http://acs.amazonaws.com/groups/global/AllUsers",
            Self::AuthenticatedUsers => "http://acs.amazonaws.com/groups/global/AuthenticatedUsers",
            Self::LogDelivery => "http://acs.amazonaws.com/groups/s3/LogDelivery",
        }
    }

    /// Returns whether the group contains a caller. `signs` is `true` for authenticated callers.
    pub const fn has(self, signs: bool) -> bool {
        match self {
            Self::AllUsers => true,
            Self::AuthenticatedUsers => signs,
            Self::LogDelivery => false,
        }
    }
}

/// Account or group that a grant applies to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Grantee {
    /// The account with this canonical id.
    Account(String),
    /// A group.
    Group(GranteeGroup),
}

/// Grant of a permission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grant {
    /// Account or group that gets the permission.
    pub grantee: Grantee,
    /// The granted permission.
    pub permission: Permission,
}

impl Grant {
    /// Grants a permission to an account.
    pub fn account(id: &str, permission: Permission) -> Self {
        Self { grantee: Grantee::Account(id.to_owned()), permission }
    }

    const fn group(group: GranteeGroup, permission: Permission) -> Self {
        Self { grantee: Grantee::Group(group), permission }
    }

    /// Returns whether the grant allows callers that the owner does not name.
    pub const fn is_public(&self) -> bool {
        matches!(self.grantee, Grantee::Group(GranteeGroup::AllUsers | GranteeGroup::AuthenticatedUsers))
    }
}

/// Returns the `x-amz-grant-…` headers of a request for these grants. Grants to `owners` are left out, because nearly every
/// stored ACL has one.
pub fn grant_headers(grants: &[Grant], owners: &[&str]) -> Vec<(&'static str, String)> {
    let grantee = |grant: &Grant| match &grant.grantee {
        Grantee::Account(id) => format!("id={id}"),
        Grantee::Group(group) => format!("uri={}", group.uri()),
    };
    let is_to_other =
        |grant: &&Grant| !matches!(&grant.grantee, Grantee::Account(id) if owners.contains(&id.as_str()));
    let header = |permission: Permission| {
        let grantees =
            grants.iter().filter(is_to_other).filter(|grant| grant.permission == permission).map(grantee);
        (permission.header(), Vec::from_iter(grantees).join(","))
    };
    Permission::ALL.into_iter().map(header).filter(|(_, grantees)| !grantees.is_empty()).collect()
}

/// A canned ACL: `x-amz-acl`. `aws-exec-read` is missing, because this server has no EC2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CannedAcl {
    /// The default: only the owner has full control.
    Private,
    /// Everyone can read.
    PublicRead,
    /// Everyone can read and write.
    PublicReadWrite,
    /// All authenticated callers can read.
    AuthenticatedRead,
    /// The bucket owner can read the object.
    BucketOwnerRead,
    /// The bucket owner has full control too.
    BucketOwnerFullControl,
    /// Access logs can be written to the bucket.
    LogDeliveryWrite,
}

/// All canned ACLs with their names.
pub const CANNED_ACLS: [(&str, CannedAcl); 7] = [
    ("private", CannedAcl::Private),
    ("public-read", CannedAcl::PublicRead),
    ("public-read-write", CannedAcl::PublicReadWrite),
    ("authenticated-read", CannedAcl::AuthenticatedRead),
    ("bucket-owner-read", CannedAcl::BucketOwnerRead),
    ("bucket-owner-full-control", CannedAcl::BucketOwnerFullControl),
    ("log-delivery-write", CannedAcl::LogDeliveryWrite),
];

impl CannedAcl {
    /// Returns the canned ACL with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        CANNED_ACLS.into_iter().find_map(|(known, acl)| (known == name).then_some(acl))
    }

    /// Returns the grants for a resource of `owner` in a bucket of `bucket_owner`. For a bucket, both are the
    /// same account. The ACLs for the bucket owner then add no grant.
    pub fn grants(self, owner: &str, bucket_owner: &str) -> Vec<Grant> {
        let (all_users, authenticated_users) = (GranteeGroup::AllUsers, GranteeGroup::AuthenticatedUsers);
        let mut grants = match self {
            Self::Private => Vec::new(),
            Self::PublicRead => vec![Grant::group(all_users, Permission::Read)],
            Self::PublicReadWrite => {
                vec![Grant::group(all_users, Permission::Read), Grant::group(all_users, Permission::Write)]
            }
            Self::AuthenticatedRead => vec![Grant::group(authenticated_users, Permission::Read)],
            Self::BucketOwnerRead | Self::BucketOwnerFullControl if owner == bucket_owner => Vec::new(),
            Self::BucketOwnerRead => vec![Grant::account(bucket_owner, Permission::Read)],
            Self::BucketOwnerFullControl => vec![Grant::account(bucket_owner, Permission::FullControl)],
            Self::LogDeliveryWrite => vec![
                Grant::group(GranteeGroup::LogDelivery, Permission::Write),
                Grant::group(GranteeGroup::LogDelivery, Permission::ReadAcp),
            ],
        };
        grants.push(Grant::account(owner, Permission::FullControl));
        grants
    }
}

/// A grantee as a request identifies it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RequestedGrantee {
    /// Canonical id or account id (twelve digits).
    Id(String),
    /// E-mail address of an account.
    Email(String),
    /// A group.
    Group(GranteeGroup),
}

/// An account that gets a grant, as conditions see it.
#[derive(Debug, Clone)]
pub struct GranteeAccount {
    /// Every name by which an ACL can identify the account.
    pub names: Vec<RequestedGrantee>,
    /// `true` if the account owns the bucket, or the object that the ACL is for.
    pub is_owner: bool,
}

impl GranteeAccount {
    /// Returns whether a grantee identifies this account.
    pub fn has_name(&self, grantee: &RequestedGrantee) -> bool {
        self.names.iter().any(|name| match (name, grantee) {
            (RequestedGrantee::Email(known), RequestedGrantee::Email(given)) => {
                known.eq_ignore_ascii_case(given)
            }
            _ => name == grantee,
        })
    }
}

/// The access control list is invalid. The messages are those of AWS.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidAcl {
    /// The XML document does not match the schema.
    #[error("The XML you provided was not well-formed or did not validate against our published schema")]
    Document,
    /// There is no group with this URI.
    #[error("Invalid group uri")]
    Group(String),
    /// The header does not contain grantees.
    #[error("Argument format not recognized")]
    Header(String),
}

impl RequestedGrantee {
    /// Returns the group with this URI.
    pub fn group(uri: &str) -> Result<Self, InvalidAcl> {
        let group = GranteeGroup::ALL.into_iter().find(|group| group.uri() == uri);
        group.map(Self::Group).ok_or_else(|| InvalidAcl::Group(uri.to_owned()))
    }

    /// Parses the grantees in a header: `id="…", uri="…", emailAddress="…"`, with or without quotes.
    pub fn in_header(text: &str) -> Result<Vec<Self>, InvalidAcl> {
        let one = |grantee: &str| {
            let unknown = || InvalidAcl::Header(text.to_owned());
            let (kind, name) = grantee.split_once('=').ok_or_else(unknown)?;
            let name = name.trim();
            let name = name.strip_prefix('"').and_then(|name| name.strip_suffix('"')).unwrap_or(name);
            match kind.trim().to_ascii_lowercase().as_str() {
                "id" => Ok(Self::Id(name.to_owned())),
                "emailaddress" => Ok(Self::Email(name.to_owned())),
                "uri" => Self::group(name),
                _ => Err(unknown()),
            }
        };
        text.split(',').map(one).collect()
    }
}

/// The access control list in a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RequestedAcl {
    /// A canned ACL.
    Canned(CannedAcl),
    /// Individual grants.
    Grants(Vec<(RequestedGrantee, Permission)>),
}

#[cfg(test)]
#[path = "acl_tests.rs"]
mod tests;
