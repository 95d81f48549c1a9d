//! Lists, reads and restores the earlier versions of a file in a home or team folder.
//!
//! The versions from before a move to another bucket are those of the old one. Only callers who can use its trash get them.

use std::cmp::Reverse;
use std::rc::Rc;

use futures_util::future::join_all;
use serde::Serialize;

use super::AccessValues;
use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::authors::AuthorNames;
use super::authors::ShownAuthor;
use super::list::FileFacts;
use super::object_key;
use super::trash::has_versions;
use crate::base::Timestamp;
use crate::meta::keys::trash::TrashKind;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::RequestContext;
use crate::ops::authorization::Authorizer;
use crate::ops::object::ObjectRef;
use crate::ops::object::get;
use crate::ops::object::readable::ReadableVersion;
use crate::ops::staging::require_room_in_trash;
use crate::policy::RequiredPermission;
use crate::s3::date::iso;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::Object;
use crate::store::UpdateError;
use crate::store::authors::AuthorRole;
use crate::store::records;
use crate::store::records::FileTaskKind;
use crate::store::trash::entries::TrashEntry;
use crate::store::trash::history::VERSIONS_MAX;
use crate::store::trash::moves::MoveOrigin;

/// The earlier versions of a file, newest first.
#[derive(Serialize)]
pub struct EarlierVersions {
    versions: Vec<EarlierVersion>,
    /// `false` if the versions in a place that the file has left cannot be read.
    complete: bool,
}

/// An earlier version of a file, as the list shows it.
#[derive(Serialize)]
struct EarlierVersion {
    id: String,
    size: u64,
    date: String,
    replaced: String,
    author: Option<ShownAuthor>,
}

/// An earlier version, and the bucket that keeps it.
#[derive(Clone)]
struct PlacedVersion {
    bucket: Rc<OpenBucket>,
    entry: TrashEntry,
    /// The time by which the lists of several buckets are merged. It keeps the order of each.
    order: Timestamp,
}

impl PlacedVersion {
    fn all_in(bucket: &Rc<OpenBucket>, entries: Vec<TrashEntry>) -> Vec<Self> {
        let mut earliest = None::<Timestamp>;
        let placed = |entry: TrashEntry| {
            let order = *earliest.insert(earliest.map_or(entry.name.id.at, |at| at.min(entry.name.id.at)));
            Self { bucket: Rc::clone(bucket), entry, order }
        };
        entries.into_iter().map(placed).collect()
    }
}

impl FileLayer<'_> {
    /// Returns the earlier versions of a file.
    pub async fn versions(&self, bucket: &str, key: &str) -> Result<EarlierVersions, Error> {
        let (mut names, mut versions) = (AuthorNames::default(), Vec::new());
        let (current, mut all) = self.own_versions(&Rc::new(self.open_trash(bucket).await?), key).await?;
        let complete = match self.add_former_versions(&mut all, &current).await {
            Err(error) if error.code.status() < 500 => return Err(error),
            added => added.is_ok(),
        };
        for PlacedVersion { entry: TrashEntry { name, version }, .. } in self.shown(&current, &all).await? {
            versions.push(EarlierVersion {
                id: name.id.to_string(),
                size: version.record.head.size,
                date: iso(FileFacts::of(&version.record).date),
                replaced: iso(name.id.at),
                author: names.of(self, AuthorRole::Writer.read(&version.record)).await?,
            });
        }
        Ok(EarlierVersions { versions, complete })
    }

    /// Returns a file that the caller may read, and the earlier versions that it has in its own bucket.
    async fn own_versions(
        &self,
        bucket: &Rc<OpenBucket>,
        key: &str,
    ) -> Result<(records::Object, Vec<PlacedVersion>), Error> {
        self.require(bucket, FileAccess::Object(Operation::GetObject, key)).await?;
        let current = self.store().objects().get(bucket.id(), &object_key(key)?).await?;
        let current = current.ok_or_else(|| Error::no_such_key(key))?.record;
        let entries = self.store().trash().earlier_versions(&bucket.row.record, key).await?;
        Ok((current, PlacedVersion::all_in(bucket, entries)))
    }

    /// Adds the versions from before the moves of a file. After an error, those of the other buckets are added nevertheless.
    async fn add_former_versions(
        &self,
        all: &mut Vec<PlacedVersion>,
        file: &records::Object,
    ) -> Result<(), Error> {
        let (origins, mut result) = (MoveOrigin::all_of(file), Ok(()));
        for found in join_all(origins.iter().map(|origin| self.versions_before(origin))).await {
            result = result.and(found.map(|versions| all.extend(versions)));
        }
        all.sort_by_key(|kept| Reverse(kept.order));
        result
    }

    /// Returns the versions from before one move, if the caller can use the trash that has them.
    async fn versions_before(&self, origin: &MoveOrigin) -> Result<Vec<PlacedVersion>, Error> {
        match self.find(&origin.bucket).await? {
            Some(former) if self.has_trash(&former).await? => {
                let entries = self.store().trash().versions_before(&former.row.record, origin).await?;
                Ok(PlacedVersion::all_in(&Rc::new(former), entries))
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Selects the versions that the caller may read, and that differ from the file and from each other.
    async fn shown<'a>(
        &self,
        current: &records::Object,
        all: &'a [PlacedVersion],
    ) -> Result<Vec<&'a PlacedVersion>, Error> {
        let mut shown = Vec::<&PlacedVersion>::new();
        for kept @ PlacedVersion { bucket, entry, .. } in all {
            if shown.len() < VERSIONS_MAX
                && entry.version.record.head.etag != current.head.etag
                && !shown.iter().any(|later| repeats(&later.entry, entry))
                && self.allows(bucket, FileAccess::Object(Operation::GetObject, &entry.name.key)).await?
            {
                shown.push(kept);
            }
        }
        Ok(shown)
    }

    /// Returns the size of a file that the caller may replace, and one of its earlier versions that the caller may read.
    async fn restorable_version(
        &self,
        bucket: &Rc<OpenBucket>,
        key: &str,
        id: &str,
    ) -> Result<(u64, PlacedVersion), Error> {
        self.require(bucket, FileAccess::Object(Operation::PutObject, key)).await?;
        let (current, mut all) = self.own_versions(bucket, key).await?;
        let is_wanted = |kept: &PlacedVersion| kept.entry.name.id.to_string() == id;
        // An unreachable bucket matters only if no other one has the version.
        let added = if all.iter().any(is_wanted) {
            Ok(())
        } else {
            self.add_former_versions(&mut all, &current).await
        };
        let gone = || Error::with(ErrorCode::NoSuchEntity, "This version does not exist any more.");
        let kept = self.shown(&current, &all).await?.into_iter().find(|kept| is_wanted(kept)).cloned();
        let kept = kept.ok_or_else(|| added.err().unwrap_or_else(gone))?;
        // The file may have been renamed or moved since.
        for file in [(kept.bucket.as_ref(), kept.entry.name.key.as_str()), (bucket.as_ref(), key)] {
            self.require_version(file, &kept.entry.version.record).await?;
        }
        Ok((current.head.size, kept))
    }

    /// Requires the permission to read an earlier version of a file.
    async fn require_version(
        &self,
        (bucket, key): (&OpenBucket, &str),
        version: &records::Object,
    ) -> Result<(), Error> {
        let operation = Operation::GetObject;
        let values =
            AccessValues { request: self.context.request, access: FileAccess::Object(operation, key) };
        let context = RequestContext { request: &values, operation: operation.name(), ..*self.context };
        let authorizer = Authorizer { service: self.service, context: &context, buckets: &bucket.buckets };
        let key = object_key(key)?;
        let permission = RequiredPermission::new(operation.action(), Some(&bucket.name), Some(&key));
        authorizer.require_for_version(&permission, version).await.map(drop)
    }

    /// Opens the version with an id from [`Self::versions`].
    pub async fn read_version(
        &self,
        file: (&str, &str),
        id: &str,
        selection: &get::Selection,
    ) -> Result<get::Output, Error> {
        self.with_version(file, id, async |call, version| version.get(call, selection).await).await
    }

    /// Calls `read` with an earlier version. Only a caller who could restore it and then read it may do so.
    pub(super) async fn with_version<T>(
        &self,
        (bucket, key): (&str, &str),
        id: &str,
        read: impl AsyncFnOnce(&OperationContext<'_>, ReadableVersion) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let present = Rc::new(self.open_trash(bucket).await?);
        let (_, PlacedVersion { bucket, entry, .. }) = self.restorable_version(&present, key, id).await?;
        // The audit log and the events name the bucket whose content is read.
        let key = if bucket.id() == present.id() { key } else { &entry.name.key };
        let name = ObjectRef { bucket: bucket.name.clone(), key: object_key(key)?, version: None };
        self.operate(&bucket, Operation::GetObject, key, async |call| {
            read(call, ReadableVersion::new(call, &name, (bucket.row.clone(), entry.version)).await?).await
        })
        .await
    }

    /// Makes an earlier version the content of a file. The present content becomes an earlier version.
    pub async fn restore_version(&self, name: &str, key: &str, id: &str) -> Result<(), Error> {
        let (trash, file) = (self.store().trash(), object_key(key)?);
        let (mut bucket, mut version) = self.admit_version(name, key, id).await?;
        let retrieved = trash.retrieve_for(&bucket.row, &file, &version).await.map_err(not_restored)?;
        if retrieved.is_some() {
            (bucket, version) = self.admit_version(name, key, id).await?;
        }
        trash
            .put_back_as(&bucket.row, &file, (&version, retrieved), &self.sender())
            .await
            .map_err(not_restored)
    }

    /// Returns an earlier version of a file if the caller may restore it, and it fits.
    async fn admit_version(
        &self,
        bucket: &str,
        key: &str,
        id: &str,
    ) -> Result<(Rc<OpenBucket>, Object), Error> {
        let bucket = Rc::new(self.open_trash(bucket).await?);
        let (size, kept) = self.restorable_version(&bucket, key, id).await?;
        let version = match kept.bucket.id() == bucket.id() {
            true => kept.entry.version,
            false => Box::pin(self.as_copy(kept, (&bucket, key))).await?,
        };
        self.require(&bucket, FileAccess::Place(key, &version.record)).await?;
        // With versioning, the present content stays and counts.
        let (objects, replaced) = if has_versions(&bucket)? { (1, 0) } else { (0, size) };
        self.check_quota(&bucket, objects, version.record.head.size.saturating_sub(replaced)).await?;
        require_room_in_trash(self.store(), &bucket.row).await?;
        Ok((bucket, version))
    }

    /// Authorizes the copy of a version from another bucket, and gives it the owner, the ACL and the locks of a new file in `target`.
    async fn as_copy(
        &self,
        kept: PlacedVersion,
        (target, key): (&OpenBucket, &str),
    ) -> Result<Object, Error> {
        let PlacedVersion { bucket, entry: TrashEntry { name, mut version }, .. } = kept;
        // Unlike a task, a restore retrieves archived content.
        let archived = version.record.body.archived.take();
        self.check_file(FileTaskKind::Copy, (&bucket, &name.key), (target, key), &version).await?;
        let records::Object { head, body } = &mut version.record;
        head.owner = self.caller.canonical_id.to_string();
        (body.archived, body.acl, body.legal_hold) = (archived, None, None);
        body.retention = target.default_retention(self.store().now())?;
        Ok(version)
    }
}

fn not_restored(error: UpdateError<String>) -> Error {
    match error {
        UpdateError::Store(error) => error.into(),
        UpdateError::Refused(reason) => {
            Error::with(ErrorCode::InvalidObjectState, format!("The version was not restored: {reason}."))
        }
        _ => Error::new(ErrorCode::NoSuchBucket),
    }
}

/// Returns whether a later version has the content of an earlier one because that was restored or moved. A rename changes the date.
fn repeats(later: &TrashEntry, earlier: &TrashEntry) -> bool {
    let (one, other) = (&later.version.record.head, &earlier.version.record.head);
    let has_left = earlier.name.id.kind == TrashKind::Deleted || earlier.name.bucket != later.name.bucket;
    one == other || has_left && one.etag == other.etag
}
