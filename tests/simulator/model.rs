//! What the manual promises about buckets, objects and rights. It uses no code of the server.

use std::collections::BTreeMap;

use crate::plan::Write;

/// Number of buckets that can exist at the same time.
pub const SLOTS: usize = 3;

pub const KEYS: [&str; 4] = ["a", "b", "folder/c", "tmp/d"];

/// Prefix of the keys that the lifecycle rule of a bucket deletes after a day.
pub const EXPIRING: &str = "tmp/";

/// Users without a policy. Only a membership gives them access.
pub const USERS: [&str; 2] = ["ann", "bob"];

/// A body that its number and length determine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Piece {
    pub number: usize,
    pub length: usize,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Object {
    pub pieces: Vec<Piece>,
    pub tag: Option<usize>,
}

pub type Objects = BTreeMap<&'static str, Object>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    None,
    Read,
    Change,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BucketKind {
    Plain,
    Versioned,
    /// With versions, and copied to the replication target.
    Replicated,
    Team,
}

#[derive(Debug, Clone, Copy)]
pub struct BucketSettings {
    pub kind: BucketKind,
    pub has_trash: bool,
    pub expires: bool,
    pub notifies: bool,
}

#[derive(Debug, Clone)]
pub struct Bucket {
    pub name: String,
    pub settings: BucketSettings,
    pub objects: Objects,
    pub members: BTreeMap<&'static str, Access>,
    /// Name of its copy at the replication target.
    pub copy: Option<String>,
    /// Key and id of the version that the last write has added, and the objects without it.
    pub last_version: Option<(&'static str, String, Objects)>,
    /// `true` once its trash was emptied.
    pub was_emptied: bool,
    /// Times in RFC 3339 with the objects that the bucket had then, oldest first.
    pub history: Vec<(String, Objects)>,
}

#[derive(Debug, Default)]
pub struct Model {
    pub buckets: [Option<Bucket>; SLOTS],
    /// The name that each slot had last. A new bucket takes it again.
    pub names: [Option<String>; SLOTS],
    /// The folder of the last backup, and the buckets in it.
    pub backup: Option<(String, [Option<Bucket>; SLOTS])>,
    /// `true` once a version of a replicated bucket was deleted. Only a handover passes on such a deletion while it waits.
    pub has_deleted_version: bool,
    /// `true` after a promotion without a handover. Each site then empties its earlier trash itself.
    pub has_taken_over: bool,
    /// Ids of the requests that must have caused an event, by bucket and key, oldest first.
    pub notified: BTreeMap<(String, &'static str), Vec<String>>,
}

impl Piece {
    pub fn bytes(self) -> Vec<u8> {
        format!("{} ", self.number).repeat(self.length).as_bytes()[..self.length].to_vec()
    }
}

impl Object {
    pub fn bytes(&self) -> Vec<u8> {
        self.pieces.iter().map(|piece| piece.bytes()).collect::<Vec<_>>().concat()
    }
}

impl Bucket {
    pub const fn new(name: String, settings: BucketSettings) -> Self {
        Self {
            name,
            settings,
            objects: Objects::new(),
            members: BTreeMap::new(),
            copy: None,
            last_version: None,
            was_emptied: false,
            history: Vec::new(),
        }
    }

    /// Returns the bucket that a restore from a backup creates. It has neither members nor a replication target.
    pub fn restored(&self) -> Self {
        Self { objects: self.objects.clone(), ..Self::new(self.name.clone(), self.settings) }
    }

    /// Returns the objects after a write, or `None` if the write does not apply to them.
    pub fn after(&self, write: Write) -> Option<Objects> {
        let mut objects = self.objects.clone();
        match write {
            Write::Put(key, piece) | Write::Upload(key, piece) => {
                objects.insert(key, Object { pieces: vec![piece], tag: None });
            }
            Write::Append(key, piece) => objects.entry(key).or_default().pieces.push(piece),
            // A renamed object keeps its date, so a rule could delete it at any time.
            Write::Rename { to, .. } if to.starts_with(EXPIRING) => return None,
            Write::Copy { from, to } | Write::Rename { from, to } if from == to => return None,
            Write::Copy { from, to } => drop(objects.insert(to, objects.get(from)?.clone())),
            Write::Rename { from, to } => {
                let object = objects.remove(from)?;
                objects.insert(to, object);
            }
            Write::Tag(key, tag) => objects.get_mut(key)?.tag = Some(tag),
            Write::Delete(key) => drop(objects.remove(key)?),
        }
        Some(objects)
    }

    /// Applies the lifecycle rule after more than two days.
    pub fn expire(&mut self) {
        self.last_version = None;
        self.objects.retain(|key, _| !(self.settings.expires && key.starts_with(EXPIRING)));
    }

    pub fn access_of(&self, user: &str) -> Access {
        self.members.get(user).copied().unwrap_or(Access::None)
    }
}
