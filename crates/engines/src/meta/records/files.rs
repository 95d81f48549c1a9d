//! Records of the file layer: shares with people, and tasks that move, copy, delete or restore files.

use std::net::IpAddr;

use serde::Deserialize;
use serde::Serialize;

use super::Configuration;
use super::Object;
use super::Record;
use crate::base::AccountId;
use crate::base::BucketId;
use crate::base::Lineage;
use crate::base::Timestamp;
use crate::meta::Row;
use crate::meta::keys;
use crate::s3::object_lock::Retention;

/// The role of a bucket in the file layer. Only buckets with this document have rows of [`SharedPath`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketFiles {
    /// `true` for homes and team folders.
    pub is_net_disk: bool,
    /// Name that the members of a team folder see.
    pub team: Option<String>,
}

impl Record for BucketFiles {}

impl Configuration for BucketFiles {
    const SUB_RESOURCE: &'static str = "files";
}

/// Ids of the links and shares of one file or folder. Some of them may have been deleted with their users.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedPath {
    pub links: Vec<String>,
    pub shares: Vec<String>,
    /// Those of them that were made for another key, and have followed a rename.
    pub moves: Vec<GrantMove>,
}

impl Record for SharedPath {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// The last rename that a link or share has followed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrantMove {
    pub id: String,
    pub from: String,
    pub at: Timestamp,
    /// Time of the rename before that.
    pub earlier: Option<Timestamp>,
}

/// Access of a user or group to a file or folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileShare {
    pub bucket: String,
    /// Key of a file, or prefix of a folder: empty or with a slash at its end.
    pub key: String,
    pub may_change: bool,
    /// Name and unique id of the user who shares. `None` in a team folder.
    pub owner: Option<(String, String)>,
    /// Name that the recipient had when the share was written.
    pub recipient: String,
    pub is_group: bool,
    /// `true` if the recipient may make links. Without a value, those may who can change the files.
    pub may_publish: Option<bool>,
    /// The access keys with which the owner has made the share. It ends with them.
    pub lineage: Lineage,
    /// Time of its notice for the recipient. Zero if it needs none.
    pub announced: Timestamp,
    /// Zero if it is from before format 14, or gives the ownership of a home.
    pub created: Timestamp,
}

impl Record for FileShare {
    const FORMAT: u8 = 4;

    fn added_since(format: u8) -> usize {
        3 * usize::from(format < 2) + usize::from(format < 3) + usize::from(format < 4)
    }
}

impl FileShare {
    /// Returns the unique id of the user who shares.
    pub fn owner_id(&self) -> Option<&str> {
        self.owner.as_ref().map(|(_, id)| id.as_str())
    }

    /// Returns whether this makes its recipient the owner of a home that was handed over. No user can share a whole home.
    pub const fn is_ownership(&self) -> bool {
        self.owner.is_some() && self.key.is_empty()
    }

    /// Returns whether this makes its recipient a member of a whole team folder.
    pub const fn is_membership(&self) -> bool {
        self.owner.is_none() && self.key.is_empty()
    }

    /// Returns whether this shares a file or folder, or one of its parents.
    pub fn covers(&self, bucket: &str, key: &str) -> bool {
        let is_folder = self.key.is_empty() || self.key.ends_with('/');
        self.bucket == bucket && (self.key == key || is_folder && key.starts_with(&self.key))
    }

    /// Returns whether the recipient may pass the share on with a link.
    pub fn allows_links(&self) -> bool {
        self.may_publish.unwrap_or(self.may_change)
    }
}

/// The sender of a [`FileTask`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskOrigin {
    pub account: AccountId,
    pub arn: String,
    /// Name and unique id, if the sender is a user or a role.
    pub entity: Option<(String, String)>,
    /// Name of the session, if the sender is a role.
    pub role_session: Option<String>,
    /// The credentials of the request.
    pub lineage: Lineage,
    pub address: Option<IpAddr>,
    pub is_secure: bool,
    /// `true` if the policies of that entity have allowed the task without the session of its request, and so must go on allowing it.
    pub checks_policies: bool,
}

/// The work of a [`FileTask`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FileTaskKind {
    Move,
    Copy,
    Delete,
    Restore,
}

/// A file or folder of a task.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileTaskItem {
    /// Key of a file, or prefix of a folder.
    pub from: String,
    /// New key or prefix.
    pub to: String,
    /// `true` if the caller has agreed to replace the file with the new key.
    pub replaces: bool,
}

/// A change of many files that was authorized as a whole.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileTask {
    pub id: String,
    pub kind: FileTaskKind,
    pub source: (String, BucketId),
    pub target: (String, BucketId),
    pub items: Vec<FileTaskItem>,
    /// Canonical id of the caller, who owns copies and delete markers.
    pub owner: String,
    /// Default retention of the target.
    pub retention: Option<Retention>,
    /// Highest revision of the rows that were authorized. The task leaves newer rows alone, unless only a job has written them.
    pub checked: u64,
    /// A restore only takes files that were deleted from this time on.
    pub since: Timestamp,
    pub started: Timestamp,
    /// Time of the last step.
    pub advanced: Timestamp,
    /// Index of the next item, and the last key of this item that is done.
    pub position: (usize, Option<String>),
    pub total: u64,
    pub done: u64,
    pub failed: u64,
    /// The first keys that have failed.
    pub failures: Vec<String>,
    /// Sorted fingerprints of the newest authorized files whose rows replication or the archive can write again.
    pub unsettled: Vec<u64>,
    /// `None` for a task of an earlier format, which continues in the name of the root user.
    pub origin: Option<TaskOrigin>,
}

impl Record for FileTask {
    const FORMAT: u8 = 3;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2) + usize::from(format < 3)
    }
}

impl FileTask {
    /// Returns a digest of a file without the state that jobs keep in its row. Returns `None` if it has no such state.
    pub fn fingerprint(&self, key: &str, object: &Object) -> Option<u64> {
        if object.body.replication.is_none() && object.head.storage_class.is_empty() {
            return None;
        }
        let mut object = object.clone();
        (object.body.replication, object.body.archived) = (None, None);
        Some(Row::of(keys::current(self.source.1, key), &object).digest(self.id.as_bytes()))
    }

    /// Returns whether a file with this revision is still the one that was authorized.
    pub fn has_authorized(&self, key: &str, revision: u64, object: &Object) -> bool {
        revision <= self.checked
            || self
                .fingerprint(key, object)
                .is_some_and(|digest| self.unsettled.binary_search(&digest).is_ok())
    }

    /// Returns whether all items are done.
    pub const fn has_ended(&self) -> bool {
        self.position.0 >= self.items.len()
    }
}

/// A lock of WebDAV on a file or folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DriveLock {
    pub token: String,
    /// Key of the file or folder, without a slash at its end.
    pub path: String,
    /// `true` if it also locks everything in its folder.
    pub is_deep: bool,
    pub is_shared: bool,
    /// Unique id of the user who may use the token.
    pub holder: String,
    /// XML with which the client describes its user.
    pub owner: String,
    pub expires: Timestamp,
}

/// The locks of a bucket. They are one row, so one commit decides between locks that overlap.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DriveLocks(pub Vec<DriveLock>);

impl Record for DriveLocks {}

/// The restores of which the sync clients of a user were told.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToldRestores {
    pub count: u64,
    /// The buckets that the user could change at the last sync, each with the revision of its last restore.
    pub buckets: Vec<(String, u64)>,
}

impl Record for ToldRestores {}
