//! Records of share links: addresses that let people without an account read a file or folder, or upload into a folder.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use super::Tags;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::keys::identity;

/// A share link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareLink {
    /// Token in the address, sealed with the master key. The row key contains its digest.
    pub token: Vec<u8>,
    /// Account of the owner.
    pub account: AccountId,
    /// The link has the permissions that its owner has when it is used.
    pub owner: ShareLinkOwner,
    /// Name of the bucket.
    pub bucket: String,
    /// Key of a file, or prefix of a folder: empty or with a slash at its end.
    pub key: String,
    /// Permission that the link gives.
    pub access: SharedAccess,
    /// Time of creation.
    pub created: Timestamp,
    /// Time from which the link cannot be used.
    pub expires: Option<Timestamp>,
    /// Hash of the password in PHC format.
    pub password: Option<String>,
    /// Number of downloads after which the link has ended.
    pub downloads_max: Option<u64>,
}

impl Record for ShareLink {}

impl ShareLink {
    /// Returns whether the link leads to a folder.
    pub fn is_folder(&self) -> bool {
        self.key.is_empty() || self.key.ends_with('/')
    }

    /// Returns the keys of all rows of the link with this id.
    #[doc(hidden)]
    pub fn rows(&self, id: &str) -> [RowKey; 4] {
        let of_owner = identity::share_link_of(self.account, &self.owner.id(), id);
        [identity::share_link(id), identity::share_link_use(id), identity::share_link_state(id), of_owner]
    }
}

/// Owner of a share link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShareLinkOwner {
    /// The root user of the account.
    Root,
    /// A user.
    User {
        /// Name of the user.
        name: String,
        /// Unique id. A later user with the same name does not own the link.
        id: String,
    },
    /// A person who has a session of a role.
    Role {
        /// Name of the role.
        name: String,
        /// Unique id of the role.
        id: String,
        /// Name of the session.
        session: String,
        /// Session tags.
        tags: Tags,
        /// Claims of an identity provider about the person.
        claims: Tags,
    },
}

impl ShareLinkOwner {
    /// Returns the unique id in row keys.
    #[doc(hidden)]
    pub fn id(&self) -> String {
        match self {
            Self::Root => String::new(),
            Self::User { id, .. } => id.clone(),
            Self::Role { id, session, .. } => format!("{id}:{session}"),
        }
    }
}

/// Permission that a share link gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SharedAccess {
    /// List and read.
    Read,
    /// Upload new files, and nothing else.
    Upload,
}

/// Uses of a share link: downloads, or visits if it is for uploads.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareLinkUse {
    /// Number of uses.
    pub count: u64,
    /// Time of the last use.
    pub last: Timestamp,
    /// Recent downloads by curl and similar programs, which can continue them: digest of the client, and the time.
    pub recent: Vec<([u8; 8], Timestamp)>,
}

impl Record for ShareLinkUse {}

impl ShareLink {
    /// Returns the ARN of the link with this id, for policies and the audit log.
    #[doc(hidden)]
    pub fn arn(&self, id: &str) -> String {
        format!("arn:aws:iam::{}:share-link/{id}", self.account)
    }
}
