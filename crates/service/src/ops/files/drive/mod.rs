//! The places of a caller as one tree of files and folders, for WebDAV.
//!
//! ```text
//!   a person:        the home, and in it `Shared with me`, `Team folders` and `Buckets`
//!   an access key:   its buckets
//! ```
//!
//! `mounts` turns a path into a place, `entry`, `listing` and `search` read, `content`, `change`, `chunks` and `properties` write, and
//! `conditions` and `locks` guard the writes.
//!
//! Invariants:
//! - A listing is complete or an error.
//! - A key that is no path is not shown, and no call replaces or deletes it. Neither is a file that has the name of a folder.
//! - The path of a share or team folder never leads to the place of another owner later.
//! - A condition on the ETag of a file is checked in the commit.
//!
//! `api::webdav` calls this module. It knows neither HTTP nor XML.

pub mod change;
mod chunks;
pub mod conditions;
pub mod content;
pub mod entry;
pub mod listing;
pub mod locks;
mod mounts;
pub mod numbers;
mod place_names;
pub mod properties;
pub mod search;

use super::FileLayer;
use super::OpenBucket;
use super::names;
use super::object_key;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::target::Target;
use crate::store::Object;

/// Element of an error with the name of the condition of WebDAV that it violates.
pub const CONDITION: &str = "Condition";

/// A path in a drive.
#[derive(Clone, Default)]
pub struct DrivePath {
    names: Vec<String>,
    /// `true` in the tree of sync clients. It has no list of buckets, whose folders do not show their changes.
    is_sync: bool,
    /// In place of names: the number of a picture, and the fingerprint that it depends on.
    number: Option<(u64, String)>,
}

impl DrivePath {
    /// Returns the path with these names, or an error if one of them cannot be the name of a file.
    pub fn new(names: Vec<String>, is_sync: bool) -> Result<Self, Error> {
        match names.iter().all(|name| names::is_valid(name)) {
            true => Ok(Self { names, is_sync, number: None }),
            false => Err(super::invalid(
                "A name is not blank, `.` or `..`, and has no slash, control character, U+FFFE or U+FFFF.",
            )),
        }
    }
}

/// A folder that lists places.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PlaceList {
    Top,
    Shared,
    Teams,
    Buckets,
}

/// A file or folder in a bucket, which need not exist.
#[derive(Clone, PartialEq, Eq)]
struct BucketPath {
    bucket: String,
    /// Its key without a slash at the end.
    stem: String,
}

/// The meaning of a path for one caller.
#[derive(Clone)]
pub struct DriveLocation {
    path: DrivePath,
    is_person: bool,
    stored: Option<BucketPath>,
    /// The top of a person with a home is both stored and a list.
    list: Option<PlaceList>,
    /// `true` for the top of a place, which cannot be moved or deleted here.
    is_mount: bool,
}

impl DriveLocation {
    /// Returns bucket and key, for the access log.
    pub fn target(&self) -> Option<Target> {
        let BucketPath { bucket, stem } = self.stored.as_ref()?;
        Some(Target {
            bucket: BucketName::new(bucket.as_str()).ok(),
            key: ObjectKey::new(stem.as_str()).ok(),
        })
    }

    fn stored(&self) -> Result<&BucketPath, Error> {
        let refusal =
            || Error::with(ErrorCode::AccessDenied, "This folder lists places. Only the console changes it.");
        self.stored.as_ref().ok_or_else(refusal)
    }

    /// Returns the path of something that can be created, moved and deleted.
    fn member(&self) -> Result<&BucketPath, Error> {
        let message = "A home, a share, a team folder or a bucket cannot be moved, replaced or deleted here.";
        if self.is_mount { Err(Error::with(ErrorCode::AccessDenied, message)) } else { self.stored() }
    }
}

impl BucketPath {
    /// Returns its key as a folder.
    fn folder(&self) -> String {
        if self.stem.is_empty() { String::new() } else { format!("{}/", self.stem) }
    }

    /// Returns the key of the folder that contains it.
    fn parent(&self) -> &str {
        names::split(&self.stem).0
    }
}

/// The file or folder at a path of a bucket.
enum Occupant {
    File(Object),
    /// A folder, with its marker if it has one.
    Folder(Option<Object>),
}

/// The drive of one caller, for one request.
pub struct Drive<'a> {
    files: FileLayer<'a>,
}

impl Service {
    /// Opens the drive of the caller.
    #[doc(hidden)]
    pub fn drive<'a>(&'a self, context: &'a RequestContext<'a>) -> Result<Drive<'a>, Error> {
        let caller = context.identity.caller().ok_or_else(|| Error::new(ErrorCode::AccessDenied))?;
        Ok(Drive { files: FileLayer { service: self, context, caller, _turn: None } })
    }
}

fn conflict(message: impl Into<String>) -> Error {
    Error::with(ErrorCode::ConditionalRequestConflict, message.into())
}

fn not_found() -> Error {
    Error::with(ErrorCode::NoSuchKey, "There is no such file or folder.")
}

/// Returns whether a path is inside a folder. Neither has a slash at its end.
fn is_inside(path: &str, folder: &str) -> bool {
    path.strip_prefix(folder)
        .is_some_and(|rest| if folder.is_empty() { !rest.is_empty() } else { rest.starts_with('/') })
}

impl Drive<'_> {
    /// Returns the time by which locks expire.
    pub fn now(&self) -> Timestamp {
        self.files.store().now()
    }

    /// Returns what is at a path. This needs no permission.
    async fn occupant(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<Option<Occupant>, Error> {
        let (store, folder) = (self.files.store(), path.folder());
        self.files.check_arrived([bucket, bucket], if folder.is_empty() { "/" } else { &path.stem }).await?;
        if folder.is_empty() {
            return Ok(Some(Occupant::Folder(None)));
        }
        Ok(match store.current_objects((bucket.id(), &folder), None, 1).await?.pop() {
            Some((key, first)) => Some(Occupant::Folder((key == folder).then_some(first))),
            None => store.objects().get(bucket.id(), &object_key(&path.stem)?).await?.map(Occupant::File),
        })
    }

    /// Requires the folder in which something new is created.
    async fn require_parent(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<(), Error> {
        let parent = path.parent();
        let has_marker = async || {
            Ok::<_, Error>(
                self.files.store().objects().get(bucket.id(), &object_key(parent)?).await?.is_some(),
            )
        };
        match parent.is_empty() || has_marker().await? || self.files.exists(bucket, parent).await? {
            true => Ok(()),
            false => Err(conflict("The folder for this name does not exist.")),
        }
    }
}
