//! Reads the disks of a MinIO server that does not run any more.
//!
//! # Format
//!
//! Each disk is a folder. `.minio.sys/format.json` names the disk, and the erasure sets with the ids of all disks. An object belongs to one
//! set, and every disk of the set has a folder for it:
//!
//! ```text
//! BUCKET/KEY/xl.meta          all versions of the key, and this disk's shards of small ones
//! BUCKET/KEY/UUID/part.1      this disk's shard of a part of a large version
//! BUCKET/KEY/xl.json          metadata of an object from before June 2020, with its part files beside it
//! .minio.sys/buckets/BUCKET/.metadata.bin/xl.meta     settings, stored like an object
//! .minio.sys/config/iam/…/xl.meta                     users, groups and policies, too
//! ```
//!
//! A part is cut into blocks of 1 MiB (10 MiB before 2021). Each block is cut into data shards of equal length, and a Reed-Solomon code
//! adds parity shards. Each disk has one shard of each block, behind its checksum. A single disk has one data shard and no parity.
//!
//! # Path of a read
//!
//! `format_file` puts the disks in order. `listing` merges the keys of the erasure sets, which `walk` reads in order. `key_versions` merges
//! the metadata of a key, which `xl_meta` reads from each disk. `part_reader` checks the shards and restores lost ones.
//!
//! # Invariants
//!
//! - Nothing is written. `disk` opens all files, below the folder and without symbolic links.
//! - Names and lengths on the disks are data. They are checked before they are used.
//! - Wrong content is never returned: it is restored from other disks, or an error.

mod bucket_settings;
mod dare;
mod disk;
mod encryption;
mod error;
mod format_file;
mod identity_files;
pub(super) mod inspection;
mod key_versions;
mod listing;
mod message_pack;
mod old_record;
mod part_reader;
mod reader;
mod records;
mod reed_solomon;
mod shard_file;
mod source_object;
mod walk;
mod xl_meta;

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;

pub use error::DiskError;
pub use error::VersionName;
pub use reader::DiskReader;

use encryption::ServerKey;
use key_versions::ErasureSet;
use key_versions::KeyVersions;
use key_versions::Quorum;
use key_versions::StoredObject;
use key_versions::StoredVersion;
use listing::Listing;
use records::Uuid;

use super::identities::Identities;
use super::identities::KeyLogins;
use super::source::Loss;
use super::source::SourceBucket;
use super::source::SourceObject;
use super::source::SourceVersion;
use holdall_front::api::minio::canned_policies;

/// Bucket with the server's own data.
const SYSTEM: &str = ".minio.sys";

/// Listings that wait for their next page. Each has the names of a few folders.
const LISTINGS_MAX: usize = 16;

/// Number of versions after which a page ends with its key.
const VERSIONS_MAX: usize = 10_000;

/// Keys whose metadata stays in memory. A key can have thousands of versions, which are read one after the other.
const RECENT_MAX: usize = 64;

/// The disks of a MinIO server.
pub struct Disks {
    sets: Vec<Arc<ErasureSet>>,
    server_key: Option<ServerKey>,
    warnings: Mutex<Vec<String>>,
    losses: Mutex<Vec<Loss>>,
    listings: Mutex<VecDeque<Listing>>,
    recent: Mutex<VecDeque<RecentKey>>,
}

/// A key that was listed or read lately.
struct RecentKey {
    bucket: String,
    key: String,
    /// Metadata in each erasure set that has the key.
    metadata: Vec<Arc<KeyVersions>>,
}

impl Disks {
    /// Opens the disks, in any order. Some may be missing.
    pub fn open(folders: &[PathBuf]) -> Result<Self, DiskError> {
        let layout = format_file::arrange(folders)?;
        Ok(Self {
            sets: layout.sets.into_iter().map(Arc::new).collect(),
            server_key: None,
            warnings: Mutex::new(layout.warnings),
            losses: Mutex::default(),
            listings: Mutex::default(),
            recent: Mutex::default(),
        })
    }

    /// Decrypts with the key of the server, which has the form of its setting `MINIO_KMS_SECRET_KEY`: `NAME:BASE64`.
    pub fn with_kms_secret_key(mut self, setting: &str) -> Result<Self, DiskError> {
        self.server_key = Some(ServerKey::parse(setting).ok_or(DiskError::InvalidKey)?);
        Ok(self)
    }

    /// Returns what the operator should know: missing disks, and after `buckets` also buckets without readable settings.
    pub fn warnings(&self) -> Vec<String> {
        self.warnings.lock().clone()
    }

    /// Returns the warnings that stand for settings or identities which cannot be read.
    pub(super) fn losses(&self) -> Vec<Loss> {
        self.losses.lock().clone()
    }

    /// Returns the buckets with their settings, in the order of their names.
    pub fn buckets(&self) -> Result<Vec<SourceBucket>, DiskError> {
        let mut names = BTreeSet::new();
        for set in &self.sets {
            names.extend(self.bucket_names(set)?);
        }
        Ok(names.iter().map(|name| self.bucket(name)).collect())
    }

    /// Returns all versions of up to `keys_max` keys after the key `after`, in the order of S3: by key, the newest version first. The last
    /// page is followed by an empty one.
    ///
    /// A key without readable metadata is a version `null`, which cannot be read either.
    pub fn versions(
        &self,
        bucket: &str,
        after: Option<&str>,
        keys_max: usize,
    ) -> Result<Vec<SourceVersion>, DiskError> {
        let mut listing = self.listing(bucket, after.unwrap_or_default())?;
        let mut page = Vec::new();
        for _ in 0..keys_max {
            let Some((key, found)) = listing.next()? else { break };
            let first = page.len();
            let stored = found.iter().flat_map(|key| &key.versions);
            page.extend(
                stored.map(|stored| source_object::version(self.server_key.as_ref(), bucket, &key, stored)),
            );
            // Two server pools can have versions of a key.
            page[first..].sort_by_key(|version| std::cmp::Reverse(version.modified));
            page[first].is_latest = true;
            self.remember(bucket, &key, found);
            if page.len() > VERSIONS_MAX {
                break;
            }
        }
        if !page.is_empty() {
            let mut listings = self.listings.lock();
            listings.push_back(listing);
            if listings.len() > LISTINGS_MAX {
                listings.pop_front();
            }
        }
        Ok(page)
    }

    /// Returns the metadata of a version.
    pub fn object(&self, bucket: &str, version: &SourceVersion) -> Result<SourceObject, DiskError> {
        let (_, object) = self.find(bucket, &version.key, &version.id)?;
        // Without the key, the content cannot be read either, and that is reported.
        let secret = encryption::object_key(self.server_key.as_ref(), &object.record, bucket, &version.key);
        Ok(source_object::object(&object.record, secret.ok().flatten().as_ref()))
    }

    /// Reads the content of a version, or of the part with this index in `SourceObject::parts`.
    pub fn read(
        &self,
        bucket: &str,
        version: &SourceVersion,
        part: Option<usize>,
    ) -> Result<DiskReader, DiskError> {
        let (key, object) = self.find(bucket, &version.key, &version.id)?;
        let name = VersionName { bucket: bucket.into(), key: version.key.clone(), id: version.id.clone() };
        let secret = encryption::object_key(self.server_key.as_ref(), &object.record, bucket, &version.key);
        let secret = secret.map_err(|reason| DiskError::Unreadable { version: name.clone(), reason })?;
        DiskReader::new(key, object, name, secret, part)
    }

    /// Returns users, groups, policies and service accounts; `None` if there are none. Files that cannot be read become warnings, unless
    /// all of them cannot.
    pub fn identities(&self) -> Result<Option<Identities>, DiskError> {
        Ok(self.identities_and_logins()?.map(|(identities, _)| identities))
    }

    /// Like [`Self::identities`], with the login names of service accounts.
    pub(super) fn identities_and_logins(&self) -> Result<Option<(Identities, KeyLogins)>, DiskError> {
        let mut logins = KeyLogins::new();
        // Every server has these policies without a file.
        let mut identities = Identities { policies: canned_policies::documents(), ..Identities::default() };
        let (mut is_empty, mut failure, mut lost) = (true, None, Vec::new());
        let mut listing = Listing::new(&self.sets, SYSTEM, identity_files::FOLDER)?;
        while let Some((key, _)) = listing.next()? {
            let Some(path) = key.strip_prefix(identity_files::FOLDER) else { break };
            // Sessions end with their server.
            if path.starts_with("sts/") {
                continue;
            }
            let unreadable = |reason| DiskError::Unreadable { version: system_name(&key), reason };
            let added = self.system_file(&key).and_then(|content| {
                let content =
                    identity_files::decrypt(self.server_key.as_ref(), &key, content).map_err(unreadable)?;
                logins.extend(identity_files::login(path, &content));
                identity_files::add(&mut identities, path, &content).map_err(unreadable)
            });
            match added {
                Ok(()) => is_empty = false,
                Err(error) => {
                    self.lose("", error.to_string());
                    failure.get_or_insert(error);
                    lost.push(path.to_owned());
                }
            }
        }
        lost.iter().for_each(|path| identity_files::replace_lost(&mut identities, path));
        match failure {
            Some(error) if is_empty => Err(error),
            _ => Ok((!is_empty).then_some((identities, logins))),
        }
    }

    /// Returns the buckets of an erasure set. A disk that was away can have a deleted bucket, or lack a new one.
    fn bucket_names(&self, set: &ErasureSet) -> Result<Vec<String>, DiskError> {
        let mut found: BTreeMap<String, usize> = BTreeMap::new();
        let (mut known, mut failure) = (0, None);
        for disk in set.iter().flatten() {
            match disk.folders(".").and_then(|folders| Ok((folders, disk.links(".")?))) {
                Ok((folders, links)) => {
                    known += 1;
                    folders
                        .into_iter()
                        .filter(|name| is_bucket(name))
                        .for_each(|name| *found.entry(name).or_default() += 1);
                    for name in links.iter().filter(|name| is_bucket(name)) {
                        self.warn(format!(
                            "{} is a symbolic link and is left out",
                            disk.folder().join(name).display()
                        ));
                    }
                }
                Err(error) => {
                    self.warn(error.to_string());
                    failure = Some(error);
                }
            }
        }
        if let (0, Some(error)) = (known, failure) {
            return Err(error);
        }
        let quorum = Quorum { total: set.len(), known };
        found.retain(|_, present| quorum.is_possible(*present, quorum.of_marker()));
        Ok(found.into_keys().collect())
    }

    fn bucket(&self, name: &str) -> SourceBucket {
        let without_settings = || SourceBucket { name: name.into(), ..SourceBucket::default() };
        let parsed = match self.system_file(&format!("buckets/{name}/.metadata.bin")) {
            Err(DiskError::NoVersion(_)) => Ok(without_settings()),
            Err(error) => Err(error.to_string()),
            Ok(content) => bucket_settings::parse(name, &content),
        };
        parsed.unwrap_or_else(|reason| {
            self.lose(name, format!("the settings of the bucket {name} are lost: {reason}"));
            without_settings()
        })
    }

    fn lose(&self, bucket: &str, text: String) {
        self.warn(text.clone());
        self.losses.lock().push(Loss { bucket: bucket.to_owned(), text });
    }

    fn warn(&self, warning: String) {
        let mut warnings = self.warnings.lock();
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }

    /// Returns the content of a small object of the server itself.
    fn system_file(&self, key: &str) -> Result<Vec<u8>, DiskError> {
        let (metadata, object) = self.find(SYSTEM, key, "null")?;
        let pieces: Result<Vec<_>, _> =
            DiskReader::new(metadata, object, system_name(key), None, None)?.collect();
        Ok(pieces?.concat())
    }

    /// Returns the listing whose last page ended with this key, or begins one.
    fn listing(&self, bucket: &str, after: &str) -> Result<Listing, DiskError> {
        let mut listings = self.listings.lock();
        let place = listings.iter().position(|listing| listing.bucket == bucket && listing.last == after);
        match place.and_then(|place| listings.remove(place)) {
            Some(listing) => Ok(listing),
            None => {
                drop(listings);
                Listing::new(&self.sets, bucket, after)
            }
        }
    }

    fn find(
        &self,
        bucket: &str,
        key: &str,
        id: &str,
    ) -> Result<(Arc<KeyVersions>, Arc<StoredObject>), DiskError> {
        let name = || VersionName { bucket: bucket.into(), key: key.into(), id: id.into() };
        let folder = walk::key_folder(bucket, key).ok_or_else(|| DiskError::NoVersion(name()))?;
        let metadata = self.recall(bucket, key).unwrap_or_else(|| {
            let sets = self.sets.iter().map(|set| KeyVersions::load(set, folder.clone()));
            self.remember(bucket, key, sets.filter(|found| !found.versions.is_empty()).collect())
        });
        let wanted = Uuid::from_version(id).ok_or_else(|| DiskError::NoVersion(name()))?;
        for metadata in metadata {
            match metadata.versions.iter().find(|version| version.id() == wanted) {
                Some(StoredVersion::Object(object)) => {
                    let object = Arc::clone(object);
                    return match object.record.contradiction() {
                        Some(reason) => Err(DiskError::Unreadable { version: name(), reason: reason.into() }),
                        None => Ok((metadata, object)),
                    };
                }
                Some(StoredVersion::Unreadable(reason)) => {
                    return Err(DiskError::Unreadable { version: name(), reason: reason.clone() });
                }
                Some(StoredVersion::Marker(_)) | None => {}
            }
        }
        Err(DiskError::NoVersion(name()))
    }

    fn recall(&self, bucket: &str, key: &str) -> Option<Vec<Arc<KeyVersions>>> {
        let recent = self.recent.lock();
        let found = recent.iter().find(|found| found.key == key && found.bucket == bucket);
        found.map(|found| found.metadata.clone())
    }

    fn remember(&self, bucket: &str, key: &str, metadata: Vec<KeyVersions>) -> Vec<Arc<KeyVersions>> {
        let metadata: Vec<_> = metadata.into_iter().map(Arc::new).collect();
        let mut recent = self.recent.lock();
        recent.push_back(RecentKey { bucket: bucket.into(), key: key.into(), metadata: metadata.clone() });
        if recent.len() > RECENT_MAX {
            recent.pop_front();
        }
        metadata
    }
}

fn system_name(key: &str) -> VersionName {
    VersionName { bucket: SYSTEM.into(), key: key.into(), id: "null".into() }
}

/// Returns whether a folder at the top of a disk can be a bucket: MinIO once allowed capitals and underscores.
fn is_bucket(name: &str) -> bool {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || b".-_:".contains(&byte);
    (3..=63).contains(&name.len()) && !name.starts_with('.') && name.bytes().all(is_valid)
}

#[cfg(test)]
mod tests;
