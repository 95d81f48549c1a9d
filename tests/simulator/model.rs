//! What the manual promises about buckets, objects and rights. It uses no code of the server.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use crate::photos::film_header;
use crate::step::Write;

/// Number of buckets that can exist at the same time.
pub const SLOTS: usize = 3;

pub const KEYS: [&str; 5] = ["a", "b", "folder/c.mov", "other/c.mov", "tmp/d.mov"];

/// Two folders with one key each.
pub const FOLDERS: [&str; 2] = ["folder/c.mov", "other/c.mov"];

/// Prefix of the keys that the lifecycle rule of a bucket deletes after a day.
pub const EXPIRING: &str = "tmp/";

pub const USERS: [&str; 2] = ["ann", "bob"];

/// A body that its number and length determine. It begins like a film, unless it is too short.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Piece {
    pub number: usize,
    pub length: usize,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Object {
    pub pieces: Vec<Piece>,
    pub tag: Option<usize>,
    /// `true` if its storage class belongs into the archive.
    pub is_cold: bool,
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

/// The options of a bucket that is created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BucketSettings {
    pub kind: BucketKind,
    pub has_trash: bool,
    pub expires: bool,
    pub notifies: bool,
    pub encrypts: bool,
    /// `true` if it has a quota, which is never reached, from the beginning.
    pub has_quota: bool,
    /// `true` if some of its objects get a class of the archive.
    pub archives: bool,
}

#[derive(Debug, Clone)]
pub struct Bucket {
    pub name: String,
    pub settings: BucketSettings,
    pub objects: Objects,
    pub members: BTreeMap<&'static str, Access>,
    /// The number in each document that it has, by sub-resource.
    pub documents: BTreeMap<&'static str, usize>,
    /// Name of its copy at the replication target.
    pub copy: Option<String>,
    /// Key and id of the version that the last write has added, and the objects without it.
    pub last_version: Option<(&'static str, String, Objects)>,
    /// The multipart upload that has its part, and waits for its completion.
    pub upload: Option<OpenUpload>,
    /// `true` if a site may still have an upload that the client has given up.
    pub has_stray_upload: bool,
    /// The content that each file had before its last change, if that was a save.
    pub earlier: Objects,
    /// Ids of the versions that were deleted since its last restore.
    pub deleted_versions: Vec<String>,
    /// A time before entries that were emptied from its trash.
    pub forgotten: Option<String>,
    /// `true` once its trash was emptied.
    pub was_emptied: bool,
    /// Times in RFC 3339 with the objects that the bucket had then, oldest first.
    pub history: Vec<(String, Objects)>,
}

#[derive(Debug, Clone)]
pub struct OpenUpload {
    pub key: &'static str,
    pub piece: Piece,
    /// Target and body of the request that completes it.
    pub completion: (String, String),
}

/// A way in which a user may list all buckets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Grant {
    InlinePolicy,
    ManagedPolicy,
    Group,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Validity {
    Active,
    Inactive,
    Ended,
}

/// An access key, or a session that derives from one.
#[derive(Debug, Clone)]
pub struct Credential {
    pub user: &'static str,
    pub id: String,
    pub secret: String,
    /// The token of a session, and the id of its key.
    pub session: Option<(String, String)>,
    pub validity: Validity,
    /// `true` if its user was revoked after it was issued.
    pub is_leaked: bool,
}

#[derive(Debug, Clone)]
pub struct ShareLink {
    pub id: String,
    pub token: String,
    pub bucket: String,
    /// `None` after the link has ended.
    pub key: Option<&'static str>,
    /// Its key, if the last change of its bucket has deleted that.
    pub suspended: Option<&'static str>,
}

#[derive(Debug, Default)]
pub struct Model {
    pub buckets: [Option<Bucket>; SLOTS],
    /// The bucket that each slot had before it was deleted, unless it has had another one since.
    pub deleted: [Option<Bucket>; SLOTS],
    /// The name that each slot had last. A new bucket takes it again.
    pub names: [Option<String>; SLOTS],
    /// The folder of the last backup, and the buckets in it.
    pub backup: Option<(String, [Option<Bucket>; SLOTS])>,
    /// All credentials and links that were ever issued.
    pub credentials: Vec<Credential>,
    pub links: Vec<ShareLink>,
    pub grants: BTreeSet<(&'static str, Grant)>,
    /// `true` once a version of a replicated bucket was deleted. Only a handover passes on such a deletion while it waits.
    pub has_deleted_version: bool,
    /// `true` after a promotion without a handover. Each site then empties its earlier trash itself.
    pub has_taken_over: bool,
    /// `true` once the clock was behind. Only a comparison removes the provisional entries that a standby has written meanwhile.
    pub had_slow_clock: bool,
    /// `true` once the deployment was restored from a backup.
    pub was_restored: bool,
    /// Number of lines of `chores.txt` that were played in the present round.
    pub chores_done: usize,
    pub chores_round: usize,
    /// Number of times that some days have passed.
    pub jumps: usize,
    /// Ids of the requests that must have caused an event, by bucket and key, oldest first.
    pub notified: BTreeMap<(String, &'static str), Vec<String>>,
}

impl Piece {
    pub fn bytes(self) -> Vec<u8> {
        let word = format!("{} ", self.number);
        let mut bytes =
            Some(film_header(self.number)).filter(|header| header.len() < self.length).unwrap_or_default();
        bytes.extend_from_slice(word.repeat(self.length / word.len() + 1).as_bytes());
        bytes.truncate(self.length);
        bytes
    }
}

impl Object {
    pub fn of(piece: Piece) -> Self {
        Self { pieces: vec![piece], ..Self::default() }
    }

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
            documents: BTreeMap::new(),
            copy: None,
            last_version: None,
            upload: None,
            has_stray_upload: false,
            earlier: Objects::new(),
            deleted_versions: Vec::new(),
            forgotten: None,
            was_emptied: false,
            history: Vec::new(),
        }
    }

    /// Returns the bucket that a restore from a backup creates. It has neither members nor a replication target.
    pub fn restored(&self) -> Self {
        let (objects, documents) = (self.objects.clone(), self.documents.clone());
        Self { objects, documents, ..Self::new(self.name.clone(), self.settings) }
    }

    /// Returns the objects after a write, or `None` if the write does not apply to them.
    pub fn after(&self, write: Write) -> Option<Objects> {
        let mut objects = self.objects.clone();
        let is_cold = |key| self.objects.get(key).is_some_and(|object| object.is_cold);
        match write {
            Write::Put(key, piece) | Write::Upload(key, piece) => {
                drop(objects.insert(key, Object::of(piece)))
            }
            Write::PutCold(key, piece) => {
                objects.insert(
                    key,
                    Object { is_cold: self.settings.archives.then_some(true)?, ..Object::of(piece) },
                );
            }
            Write::Append(key, _) | Write::Rename { from: key, .. } if is_cold(key) => return None,
            Write::Append(key, piece) => objects.entry(key).or_default().pieces.push(piece),
            // A renamed object keeps its date, so a rule could delete it at any time.
            Write::Rename { to, .. } if to.starts_with(EXPIRING) => return None,
            Write::Copy { from, to } | Write::Rename { from, to } if from == to => return None,
            Write::Copy { from, to } => {
                drop(objects.insert(to, Object { is_cold: false, ..objects.get(from)?.clone() }))
            }
            Write::CopyParts { from, to } => {
                objects.insert(to, Object { pieces: objects.get(from)?.pieces.clone(), ..Object::default() });
            }
            Write::Rename { from, to } => {
                let object = objects.remove(from)?;
                objects.insert(to, object);
            }
            Write::Tag(key, tag) => objects.get_mut(key)?.tag = tag,
            Write::Thaw(key) => is_cold(key).then_some(())?,
            Write::Abandon(..) => {}
            Write::Delete(key) => drop(objects.remove(key)?),
            Write::DeleteAll => objects.clear(),
        }
        Some(objects)
    }

    pub fn access_of(&self, user: &str) -> Access {
        self.members.get(user).copied().unwrap_or(Access::None)
    }
}

impl Model {
    /// Gives a bucket other objects. The links of a renamed key follow it, and those of a deleted one end.
    pub fn replace_objects(
        &mut self,
        slot: usize,
        objects: Objects,
        renamed: Option<(&str, &'static str)>,
    ) -> Objects {
        let bucket = self.buckets[slot].as_mut().unwrap();
        for link in self.links.iter_mut().filter(|link| link.bucket == bucket.name) {
            let followed = renamed.filter(|(from, _)| link.key == Some(from)).map(|(_, to)| to);
            let key = followed.or(link.key);
            link.key = key.filter(|key| objects.contains_key(key));
            link.suspended = key.filter(|_| link.key.is_none());
        }
        bucket.last_version = None;
        bucket.earlier.retain(|key, _| bucket.objects.get(key) == objects.get(key));
        std::mem::replace(&mut bucket.objects, objects)
    }

    /// Ends all sessions and applies the lifecycle rules, after more than two days.
    pub fn pass_days(&mut self) {
        self.jumps += 1;
        for slot in 0..SLOTS {
            let Some(Bucket { objects, settings, .. }) = &self.buckets[slot] else { continue };
            let mut objects = objects.clone();
            objects.retain(|key, _| !(settings.expires && key.starts_with(EXPIRING)));
            self.replace_objects(slot, objects, None);
        }
        // A team folder aborts its uploads after some days.
        for team in self.buckets.iter_mut().flatten().filter(|it| it.settings.kind == BucketKind::Team) {
            team.has_stray_upload |= team.upload.take().is_some();
        }
        self.end_credentials(|credential| credential.session.is_some());
    }

    pub fn end_credentials(&mut self, is_ended: impl Fn(&Credential) -> bool) {
        for credential in self.credentials.iter_mut().filter(|credential| is_ended(credential)) {
            credential.validity = Validity::Ended;
        }
    }

    /// Returns the access keys of a user that were not deleted.
    pub fn keys_of(&self, user: &str) -> impl Iterator<Item = &Credential> {
        let is_key = move |key: &&Credential| {
            key.user == user && key.session.is_none() && key.validity != Validity::Ended
        };
        self.credentials.iter().filter(is_key)
    }

    /// Returns what a credential may do in a bucket.
    pub fn access(&self, credential: &Credential, bucket: &Bucket) -> Access {
        let lists_all = self.grants.iter().any(|(user, _)| *user == credential.user);
        match bucket.access_of(credential.user) {
            _ if credential.validity != Validity::Active => Access::None,
            Access::None if lists_all => Access::Read,
            access => access,
        }
    }
}
