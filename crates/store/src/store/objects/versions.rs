//! Versions of a key: the latest version, the noncurrent versions, and the moves between them.
//!
//! ```text
//!                     latest                     noncurrent
//!   an object         row `current` ───────────▶ row `version`, in the order of version ids;
//!   a delete marker   row `delete_marker` ─────▶ the null version has a fixed key
//!                                         ◀───── the newest, when the latest version is deleted permanently
//! ```
//!
//! Invariants:
//! - A key has one latest version, in one of two rows. If there is no latest version, the key has no versions at all.
//! - Every transaction that changes which version is the latest requires that the row of the previous latest version is unchanged. So these changes are serialized for each key, and noncurrent versions need few other preconditions.
//! - The content and the references of a version never move: only its row moves.
//! - Every commit requires that the versioning state of the bucket is the state that the transaction was built for.

use std::sync::atomic::Ordering;

use super::object::Object;
use super::versioned_key::VersionedKey;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::ListVersionsQuery;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::VersionPage;
use crate::meta::keys;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::Layout;
use crate::meta::records::ObjectBody;
use crate::meta::records::ObjectHead;
use crate::meta::records::ObjectReplication;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::ObjectIndex;
use crate::store::UpdateError;
use crate::store::buckets::Bucket;
use crate::store::commit::CommitOutcome;
use crate::store::commit::StagedBlobs;
use crate::store::commit::versioned_transaction;
use crate::store::jobs::events::ObjectChange;

/// Number of versions that a search reads at a time.
const VERSIONS_PER_PAGE: usize = 1000;

/// Result of a delete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeleteOutcome {
    /// `true` if an object or a version was deleted.
    pub existed: bool,
    /// The version that was deleted permanently, or the delete marker that was created.
    pub version: Option<VersionId>,
    /// `true` if `version` is a delete marker.
    pub is_delete_marker: bool,
}

/// Effect of a new latest version on its key and its bucket.
pub(super) struct LatestChange {
    /// Id of the new version.
    version: VersionId,
    /// Date of the new version, which is not before that of the previous latest version.
    modified: Timestamp,
    /// Version that the new one replaces, if it does not become noncurrent.
    removed: Option<records::Object>,
    /// Change of the bucket's counters.
    usage: UsageDelta,
}

impl LatestChange {
    /// Returns the effect of a version of this size, which replaces `removed`.
    pub(super) fn new(size: u64, removed: Option<records::Object>) -> Self {
        let usage = match &removed {
            Some(old) => UsageDelta::new(0, size as i64 - old.head.size as i64),
            None => UsageDelta::new(1, size as i64),
        };
        Self { version: VersionId::NULL, modified: Timestamp::default(), removed, usage }
    }

    /// Returns whether the new version replaces one with the same id.
    pub(super) const fn replaces(&self) -> bool {
        self.removed.is_some()
    }

    /// Sets version id and date of the new version.
    pub(super) const fn stamp(&self, head: &mut ObjectHead) {
        head.version = self.version;
        head.modified = self.modified;
    }
}

impl<'a> ObjectIndex<'a> {
    /// Returns the current object of `key`.
    pub async fn get(self, bucket: BucketId, key: &ObjectKey) -> Result<Option<Object>, Error> {
        self.read_row(keys::current(bucket, key.as_str())).await
    }

    /// Returns the delete marker that is the latest version of `key`.
    pub async fn delete_marker(self, bucket: BucketId, key: &ObjectKey) -> Result<Option<Object>, Error> {
        self.read_row(keys::delete_marker(bucket, key.as_str())).await
    }

    /// Returns a version of a key, which can be the latest version and can be a delete marker.
    pub async fn version(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        mut id: VersionId,
    ) -> Result<Option<Object>, Error> {
        if id.needs_position() {
            // Boxed, because its future would enlarge that of every request.
            match Box::pin(self.imported(bucket, key, id)).await? {
                Some(found) => id = found,
                None => return Ok(None),
            }
        }
        let places = [keys::current(bucket, key.as_str()), keys::delete_marker(bucket, key.as_str())];
        let mut before = None;
        loop {
            let [current, marker] = places.clone();
            let latest = match self.read_row(current).await? {
                Some(current) => Some(current),
                None => self.read_row(marker).await?,
            };
            let revision = latest.as_ref().map(|latest| latest.revision);
            if latest.as_ref().is_some_and(|latest| latest.record.head.version.is_same(id)) {
                return Ok(latest);
            }
            if let Some(version) = self.read_row(keys::version(bucket, key.as_str(), id)).await? {
                return Ok(Some(version));
            }
            // The version may have moved between the two rows after the first read. It has not if the latest
            // version is still the same.
            if before == Some(revision) {
                return Ok(None);
            }
            before = Some(revision);
        }
    }

    /// Returns the complete id of an imported version that a client has named by its UUID. This reads the heads of
    /// the newer versions of the key: another row for each version would have to be kept for ever, and few keys have many versions.
    async fn imported(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: VersionId,
    ) -> Result<Option<VersionId>, Error> {
        let (key, mut version_marker) = (key.as_str().to_owned(), Some(VersionId::LAST));
        loop {
            let query = ListVersionsQuery {
                prefix: key.clone(),
                key_marker: Some(key.clone()),
                version_marker,
                limit: VERSIONS_PER_PAGE,
                ..ListVersionsQuery::default()
            };
            let page = self.store.metadata.list_versions(bucket, query).await?;
            let mut last = None;
            for head in page.items.into_iter().map_while(|item| item.into_head_of(&key)) {
                if head.version.uuid() == id.uuid() {
                    return Ok(Some(head.version));
                }
                last = Some(head.version);
            }
            match last.filter(|_| page.truncated) {
                Some(last) => version_marker = Some(last),
                None => return Ok(None),
            }
        }
    }

    /// Lists a page of all versions in a bucket, by key and then newest first.
    pub async fn list_versions(
        self,
        bucket: BucketId,
        mut query: ListVersionsQuery,
    ) -> Result<VersionPage, Error> {
        let marker = query.version_marker.filter(VersionId::needs_position);
        if let (Some(marker), Some(Ok(key))) = (marker, query.key_marker.as_deref().map(ObjectKey::new)) {
            // All versions of the key are listed again if this one no longer exists, so that the listing omits none.
            query.version_marker = self.imported(bucket, &key, marker).await?.or(Some(VersionId::LAST));
        }
        self.store.metadata.list_versions(bucket, query).await
    }

    /// Returns all versions of a key, with the current object first.
    pub(in crate::store) async fn all_versions(
        self,
        bucket: BucketId,
        key: &str,
    ) -> Result<Vec<Object>, Error> {
        let mut versions = Vec::from_iter(self.read_row(keys::current(bucket, key)).await?);
        let mut after = None;
        loop {
            let rows =
                self.store.metadata.scan(keys::versions_of(bucket, key), after, VERSIONS_PER_PAGE).await?;
            after = rows.get(VERSIONS_PER_PAGE - 1).map(|(row, _)| row.clone());
            versions.extend(rows.into_iter().map(|(row, found)| Object {
                row,
                revision: found.revision,
                record: found.record,
            }));
            if after.is_none() {
                return Ok(versions);
            }
        }
    }

    pub(in crate::store) async fn read_row(self, row: RowKey) -> Result<Option<Object>, Error> {
        let found = self.store.metadata.get::<records::Object>(&row).await?;
        Ok(found.map(|found| Object { row, revision: found.revision, record: found.record }))
    }

    /// Returns the latest version, which can be a delete marker.
    pub(in crate::store) async fn latest(
        self,
        versioned_key: &VersionedKey<'_>,
    ) -> Result<Option<Object>, Error> {
        let current =
            match versioned_key.known_current.take(self.store, versioned_key.bucket, versioned_key.key) {
                Some(current) => current,
                None => self.read_row(versioned_key.current()).await?,
            };
        match versioned_key.versioning {
            Versioning::Enabled | Versioning::Suspended if current.is_none() => {
                self.read_row(versioned_key.delete_marker()).await
            }
            _ => Ok(current),
        }
    }

    /// Returns the key of a write with the current row of its bucket. `bucket` can be older, if a long
    /// request read it at its start.
    pub(in crate::store) async fn versioned_key<'k, R>(
        self,
        bucket: &Bucket,
        key: &'k ObjectKey,
    ) -> Result<VersionedKey<'k>, UpdateError<R>> {
        let row = self.store.buckets().get_by_name(&bucket.record.name).await?;
        // A new bucket with the same name is not the bucket of the caller.
        let row = row.filter(|row| row.record.id == bucket.record.id).ok_or(UpdateError::NoSuchBucket)?;
        Ok(VersionedKey::new(row, key)?)
    }

    /// Makes the latest version noncurrent because a new version with this `head` follows. If the new version
    /// replaces it instead, or replaces the null version, that row is deleted. The caller applies the returned
    /// change: it [stamps](LatestChange::stamp) the new version and calls [`Self::apply_latest_change`].
    pub(super) async fn demote_latest(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        latest: Option<Object>,
        head: &ObjectHead,
    ) -> Result<LatestChange, Error> {
        let version = match versioned_key.versioning {
            Versioning::Never => VersionId::NULL,
            Versioning::Enabled => self.new_version(latest.as_ref()),
            Versioning::Suspended => self.new_version(latest.as_ref()).to_null(),
        };
        // A later write must not have an earlier date, even if the clock was set back.
        let earliest = latest.as_ref().map_or(head.modified, |latest| latest.record.head.modified);
        let modified = head.modified.max(earliest);
        self.demote(transaction, versioned_key, latest, (version, modified, head.size)).await
    }

    /// The same for a new version with this id, date and size.
    pub(super) async fn demote(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        latest: Option<Object>,
        (version, modified, size): (VersionId, Timestamp, u64),
    ) -> Result<LatestChange, Error> {
        let mut removed = None;
        match latest {
            None => {
                transaction.expect(Expect::Absent(versioned_key.current()));
                if versioned_key.versioning != Versioning::Never {
                    transaction.expect(Expect::Absent(versioned_key.delete_marker()));
                }
            }
            Some(Object { row, revision, record }) => {
                if versioned_key.versioning != Versioning::Never {
                    transaction.delete(row.clone());
                }
                transaction.expect(Expect::Revision(row, revision));
                if record.head.version.is_same(version) {
                    removed = Some(record);
                } else {
                    transaction.put(versioned_key.noncurrent(record.head.version), &record);
                }
            }
        }
        if versioned_key.versioning != Versioning::Never
            && version.is_null()
            && removed.is_none()
            // Only while versioning is suspended. The future of this read would enlarge that of every request.
            && let Some(null) = Box::pin(self.read_row(versioned_key.noncurrent(VersionId::NULL))).await?
        {
            transaction.expect(Expect::Revision(null.row.clone(), null.revision));
            transaction.delete(null.row);
            removed = Some(null.record);
        }
        Ok(LatestChange { version, modified, ..LatestChange::new(size, removed) })
    }

    /// Releases the content of the removed version, updates the counters of the bucket and schedules the
    /// lifecycle check of the key.
    pub(super) async fn apply_latest_change(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        change: &LatestChange,
    ) -> Result<(), Error> {
        if let Some(removed) = &change.removed {
            self.release(transaction, versioned_key, removed, TrashKind::Removed).await?;
        }
        transaction.count(versioned_key.bucket, change.usage);
        self.store.outbox().schedule_lifecycle_task(transaction, versioned_key)
    }

    /// Returns a version id that is higher than that of the latest version and of all versions that this
    /// process has created.
    fn new_version(self, latest: Option<&Object>) -> VersionId {
        // A replica can return a row that is newer than the newest commit of a majority. If the clock of a shared database
        // was set back, the latest version is newer than its commit.
        let minimum = latest.map_or(0, |latest| latest.revision.max(latest.record.head.version.number() + 1));
        // Servers that copy from each other have different numbers of commits, but the same time.
        let now = self.store.clock.now().as_millis() * 1000;
        let count = self.store.version_counter.fetch_add(1, Ordering::Relaxed);
        VersionId::new(self.store.metadata.newest_commit().max(minimum).max(now), count)
    }

    /// Deletes the current object of a key. Without versioning it is deleted permanently, otherwise a delete
    /// marker of `owner` becomes the latest version. `check` gets the current object and can refuse.
    #[doc(hidden)]
    pub async fn delete_object<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (owner, cause): (&str, &ChangeOrigin),
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        let mut versioned_key = self.versioned_key(bucket, key).await?;
        let mut retry = self.store.commit_retry(&versioned_key.lock());
        loop {
            retry.next_attempt().await?;
            let latest = self.latest(&versioned_key).await?;
            let current = latest.as_ref().filter(|latest| !latest.record.head.is_delete_marker);
            check(current.map(|current| &current.record.head)).map_err(UpdateError::Refused)?;
            let mut transaction = versioned_transaction(&versioned_key);
            let existed = current.is_some();
            let mut removes_version = true;
            let deleted = match (versioned_key.versioning, latest) {
                (Versioning::Never, None) => {
                    self.store.confirm_unchanged(Some(versioned_key.bucket)).await?;
                    return Ok(DeleteOutcome { existed, version: None, is_delete_marker: false });
                }
                (Versioning::Never, Some(current)) => {
                    self.delete_version_row(&mut transaction, &versioned_key, current, cause).await?;
                    DeleteOutcome { existed, version: None, is_delete_marker: false }
                }
                (Versioning::Enabled | Versioning::Suspended, latest) => {
                    let marker;
                    (marker, removes_version) = self
                        .put_delete_marker(&mut transaction, &versioned_key, latest, (owner, cause))
                        .await?;
                    // A full bucket allows deletions, but no markers that delete nothing.
                    if !existed {
                        transaction.expect_quota(versioned_key.bucket);
                    }
                    DeleteOutcome { existed, version: Some(marker), is_delete_marker: true }
                }
            };
            match self.store.commit_with_blobs(transaction, &mut StagedBlobs::default()).await? {
                CommitOutcome::Committed => {
                    if removes_version {
                        self.store.audit_delete(&versioned_key, VersionId::NULL, cause);
                    }
                    return Ok(deleted);
                }
                CommitOutcome::BucketChanged => versioned_key = self.versioned_key(bucket, key).await?,
                CommitOutcome::Conflict => {}
                CommitOutcome::OverQuota => return Err(UpdateError::OverQuota),
            }
        }
    }

    /// Deletes a version permanently. If it is the latest version, the newest noncurrent version becomes the
    /// latest. `check` gets the version, or `None` if it does not exist, and can refuse.
    #[doc(hidden)]
    pub async fn delete_object_version<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        id: VersionId,
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.delete_one_version(bucket, key, (id, true), cause, check).await
    }

    /// Deletes a version permanently, but only if it is not the latest version.
    #[doc(hidden)]
    pub async fn delete_noncurrent_version<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        id: VersionId,
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.delete_one_version(bucket, key, (id, false), cause, check).await
    }

    async fn delete_one_version<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (id, may_be_latest): (VersionId, bool),
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        let mut versioned_key = self.versioned_key(bucket, key).await?;
        let mut retry = self.store.commit_retry(&versioned_key.lock());
        loop {
            retry.next_attempt().await?;
            let found = self.version(versioned_key.bucket, key, id).await?;
            check(found.as_ref().map(|version| &version.record)).map_err(UpdateError::Refused)?;
            let Some(version) = found else {
                self.store.confirm_unchanged(Some(versioned_key.bucket)).await?;
                return Ok(DeleteOutcome { existed: false, version: Some(id), is_delete_marker: false });
            };
            let mut transaction = versioned_transaction(&versioned_key);
            let is_delete_marker = version.record.head.is_delete_marker;
            let noncurrent = versioned_key.noncurrent(version.record.head.version);
            let is_latest = versioned_key.versioning != Versioning::Never && version.row != noncurrent;
            if is_latest && !may_be_latest {
                return Ok(DeleteOutcome { existed: false, version: Some(id), is_delete_marker });
            }
            self.delete_version_row(&mut transaction, &versioned_key, version, cause).await?;
            if is_latest {
                self.promote_noncurrent(&mut transaction, &versioned_key).await?;
            }
            self.store.outbox().schedule_lifecycle_task(&mut transaction, &versioned_key)?;
            match self.store.commit_with_blobs(transaction, &mut StagedBlobs::default()).await? {
                CommitOutcome::Committed => {
                    self.store.audit_delete(&versioned_key, id, cause);
                    return Ok(DeleteOutcome { existed: true, version: Some(id), is_delete_marker });
                }
                CommitOutcome::BucketChanged => versioned_key = self.versioned_key(bucket, key).await?,
                CommitOutcome::Conflict | CommitOutcome::OverQuota => {}
            }
        }
    }

    /// Deletes the row of a version and releases its content.
    pub(in crate::store) async fn delete_version_row(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        Object { row, revision, record }: Object,
        cause: &ChangeOrigin,
    ) -> Result<(), Error> {
        self.store.note_change(transaction, &row);
        if !cause.is_rename() && row.family() == ColumnFamily::Current {
            self.store.sharing().follow(transaction, versioned_key, None).await?;
        }
        transaction.delete(row.clone());
        transaction.expect(Expect::Revision(row, revision));
        let kind = if cause.is_rename() { TrashKind::Renamed } else { TrashKind::Removed };
        self.release(transaction, versioned_key, &record, kind).await?;
        transaction.count(versioned_key.bucket, UsageDelta::new(-1, -(record.head.size as i64)));
        self.store.outbox().replicate_delete(transaction, versioned_key, cause, &record)?;
        self.store.outbox().record_event(transaction, versioned_key, (ObjectChange::Removed, cause), &record)
    }

    /// Makes the newest noncurrent version the latest.
    async fn promote_noncurrent(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
    ) -> Result<(), Error> {
        let prefix = keys::versions_of(versioned_key.bucket, versioned_key.key.as_str());
        let marker = versioned_key.delete_marker();
        // The scan starts after the row of the latest delete marker. The first two rows are the null version
        // and the newest of the other versions.
        let rows = self.store.metadata.scan::<records::Object>(prefix, Some(marker.clone()), 2).await?;
        let newest = rows.into_iter().max_by_key(|(_, version)| version.record.head.version.position());
        let Some((row, version)) = newest else { return Ok(()) };
        transaction.expect(Expect::Revision(row.clone(), version.revision));
        transaction.delete(row);
        let place = if version.record.head.is_delete_marker { marker } else { versioned_key.current() };
        transaction.put(place, &version.record);
        Ok(())
    }

    /// Makes a new delete marker of `owner` the latest version. Returns its id, and whether it replaces the null version.
    pub(in crate::store) async fn put_delete_marker(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        latest: Option<Object>,
        (owner, cause): (&str, &ChangeOrigin),
    ) -> Result<(VersionId, bool), Error> {
        if !cause.is_rename() {
            self.store.sharing().follow(transaction, versioned_key, None).await?;
        }
        let mut marker = self.new_delete_marker(owner);
        let change = self.demote_latest(transaction, versioned_key, latest, &marker.head).await?;
        change.stamp(&mut marker.head);
        self.apply_latest_change(transaction, versioned_key, &change).await?;
        if matches!(cause, ChangeOrigin::Server) {
            // No rule copies it, because rules of the lifecycle run on the other side, too.
            marker.body.replication =
                Some(Box::new(ObjectReplication { is_local: true, ..ObjectReplication::default() }));
        }
        self.store.outbox().replicate(transaction, versioned_key, cause, &mut marker)?;
        transaction.put(versioned_key.delete_marker(), &marker);
        self.store.outbox().record_event(
            transaction,
            versioned_key,
            (ObjectChange::DeleteMarkerCreated, cause),
            &marker,
        )?;
        Ok((marker.head.version, change.replaces()))
    }

    /// Returns a delete marker without a version id.
    pub(in crate::store) fn new_delete_marker(self, owner: &str) -> records::Object {
        records::Object {
            head: ObjectHead {
                size: 0,
                etag: ETag::plain([0; 16]),
                modified: self.store.clock.now(),
                version: VersionId::NULL,
                is_delete_marker: true,
                storage_class: String::new(),
                checksum: None,
                owner: owner.to_owned(),
            },
            body: ObjectBody::new(Layout::Empty),
        }
    }
}
