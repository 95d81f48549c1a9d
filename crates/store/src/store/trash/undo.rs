//! Undoes one change of a key, with a version from the trash or an older one. Restores and the tasks of the file layer use it.

use std::time::Duration;

use super::Trash;
use super::pages::PAGE;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::BucketObjectLock;
use crate::meta::records::Configuration as _;
use crate::meta::records::Empty;
use crate::meta::records::ObjectReplication;
use crate::meta::records::SiteHistory;
use crate::s3::acl::Grant;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Object;
use crate::store::Unthrottled;
use crate::store::UpdateError;
use crate::store::archive::restore::RetrievedParts;
use crate::store::blobs::blob_locks::BlobLock;
use crate::store::change::Cause;
use crate::store::change::KeyChange;
use crate::store::change::Provenance;
use crate::store::commit::StagedBlobs;
use crate::store::file_ids::keep_folder_creation;
use crate::store::file_tasks::TaskSender;
use crate::store::objects::object::PendingObject;
use crate::store::sharing::is_folder;
use crate::store::transfer::blob::read_whole;

/// The reason why a lost version does not take the place of an object.
pub(crate) const DAMAGED: &str =
    "its content is damaged; to restore it anyway, first rename or delete the current object";

const LOST: &str = "its content is damaged on the server; ask an administrator";

const WOULD_BE_LOST: &str =
    "the trash is off, so the current object would be lost; `holdall bucket trash` turns it on";

const HAS_CHANGED: &str = "the file has changed meanwhile";

/// A version as it was at the time of a restore.
#[derive(Debug, Clone)]
pub(crate) struct PastVersion {
    /// The version with the metadata of that time.
    pub(crate) record: records::Object,
    /// The row that has its content now: a version, or an entry of the trash.
    pub(crate) source: Object,
}

/// One commit of a restore.
#[derive(Debug, Clone)]
pub(crate) enum RestoreAction {
    /// Adds the version with its id and its date. Without versioning, it replaces the current object.
    PutBack(PastVersion),
    /// Makes a copy of the version the latest one.
    Copy(PastVersion),
    /// Gives an existing version its earlier metadata.
    Update(Object),
    /// Deletes a delete marker, which uncovers the version behind it.
    RemoveMarker(Object),
    /// Deletes the current object, as DeleteObject does.
    Delete,
}

/// The start of a running restore.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RestoreStart {
    pub(crate) at: Timestamp,
    /// `true` if all later trash entries show whether a client has caused them. Otherwise only new writes count as changes.
    pub(crate) marks_entries: bool,
}

/// The changes that clients have made to a key since a restore began.
#[derive(Default)]
pub(crate) struct ClientChanges {
    /// `true` if they have written its latest version, which can be a delete marker.
    has_written: bool,
    /// The versions that they have deleted, replaced, renamed or given other metadata.
    versions: Vec<VersionId>,
}

impl ClientChanges {
    /// Returns whether an action would undo one of the changes. Other versions can still return behind the latest one.
    pub(crate) fn are_undone_by(
        &self,
        action: &RestoreAction,
        latest: Option<&Object>,
        versioning: Versioning,
    ) -> bool {
        let is_changed =
            |version: &records::Object| self.versions.iter().any(|it| it.is_same(version.head.version));
        let has_any = self.has_written || !self.versions.is_empty();
        has_any && latest.is_none_or(|latest| action.displaces(latest, versioning))
            || action.version().is_some_and(is_changed)
    }
}

impl PastVersion {
    fn of(source: &Object) -> Self {
        Self { record: source.record.clone(), source: source.clone() }
    }

    /// Refuses a version that would share archived content with another key, or with a version that is not in the trash.
    fn check_archived(&self, (bucket, key): (BucketId, &str)) -> Result<(), String> {
        let advice = match TrashKey::of_entry(&self.source.row) {
            _ if self.record.body.archived.is_none() => return Ok(()),
            Some(entry) if entry.bucket == bucket && entry.key == key => return Ok(()),
            Some(_) => {
                "restore it to its own bucket and key, whose name must be free if it was deleted, and copy it with an S3 client"
            }
            None => "copy it with an S3 client",
        };
        Err(format!(
            "its version {} is archived, and cannot have a second place; {advice}",
            self.record.head.version
        ))
    }
}

impl RestoreAction {
    /// Returns the version that the action brings back.
    const fn version(&self) -> Option<&records::Object> {
        match self {
            Self::PutBack(past) | Self::Copy(past) => Some(&past.record),
            Self::Update(updated) => Some(&updated.record),
            Self::RemoveMarker(_) | Self::Delete => None,
        }
    }

    /// Refuses an action whose version cannot share its archived content with this key.
    pub(crate) fn check_archived(&self, place: (BucketId, &str)) -> Result<(), String> {
        let (Self::PutBack(past) | Self::Copy(past)) = self else { return Ok(()) };
        past.check_archived(place)
    }

    /// Refuses an action that would bring a lock into a bucket which does not enforce it. A failback can have undone that setting.
    pub(crate) fn check_lock(&self, bucket: &records::Bucket, now: Timestamp) -> Result<(), String> {
        let is_locked = self.version().is_some_and(|version| version.body.is_locked(now, false));
        match is_locked && !bucket.documents.contains_key(BucketObjectLock::SUB_RESOURCE) {
            true => Err(
                "it is locked, and the bucket has no object lock; turn on versioning and object lock first, \
                 with --into in the source bucket"
                    .to_owned(),
            ),
            false => Ok(()),
        }
    }

    /// Returns whether the action gives others than the owners access that none of these versions gives them.
    pub(crate) fn widens_access(&self, bucket_owner: &str, versions: &[Object]) -> bool {
        let Some(version) = self.version() else { return false };
        let is_own = |grant: &Grant| {
            [bucket_owner, &version.head.owner]
                .iter()
                .any(|owner| *grant == Grant::account(owner, grant.permission))
        };
        let is_in_force = |grant: &Grant| {
            versions.iter().any(|it| it.record.body.acl.iter().flatten().any(|it| it == grant))
        };
        version.body.acl.iter().flatten().any(|grant| !is_own(grant) && !is_in_force(grant))
    }

    /// Returns whether the action replaces, hides or changes the latest version of its key.
    fn displaces(&self, latest: &Object, versioning: Versioning) -> bool {
        let is_latest = |version: &records::Object| version.head.version.is_same(latest.record.head.version);
        match self {
            Self::PutBack(past) => versioning == Versioning::Never || is_latest(&past.record),
            Self::Update(updated) => is_latest(&updated.record),
            Self::Copy(_) | Self::RemoveMarker(_) | Self::Delete => true,
        }
    }

    /// Returns the request as which events and replication treat the action.
    fn origin(&self, sender: &TaskSender) -> ChangeOrigin {
        let operation = match self {
            Self::PutBack(past) | Self::Copy(past) if !past.record.head.is_delete_marker => {
                Operation::CopyObject
            }
            Self::PutBack(_) | Self::Copy(_) | Self::Delete | Self::RemoveMarker(_) => {
                Operation::DeleteObject
            }
            Self::Update(_) => Operation::PutObjectTagging,
        };
        sender.cause(operation)
    }
}

/// Returns the state of replication for a version that returns. Its copies may have stayed, with later tags or weaker locks, and take only
/// a change that is later than theirs.
fn renewed_dates(version: &records::Object, now: Timestamp) -> Option<Box<ObjectReplication>> {
    let (old, body) = (version.body.replication.as_ref()?, &version.body);
    let renewed = |changed: Timestamp, applies: bool| match applies && changed != Timestamp::default() {
        true => now.max(changed.plus(Duration::from_millis(1))),
        false => Timestamp::default(),
    };
    let new = ObjectReplication {
        tags_changed: renewed(old.tags_changed, true),
        retention_changed: renewed(old.retention_changed, body.retention.is_some()),
        legal_hold_changed: renewed(old.legal_hold_changed, body.legal_hold == Some(true)),
        ..ObjectReplication::default()
    };
    (new != ObjectReplication::default()).then(|| Box::new(new))
}

impl Trash<'_> {
    /// Copies the archived content of an entry to the volumes if it is to return under another key, because only the rows of one key
    /// share archived files. That takes long, so the caller must repeat its checks afterwards.
    pub async fn retrieve_for(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        entry: &Object,
    ) -> Result<Option<RetrievedParts>, UpdateError<String>> {
        if PastVersion::of(entry).check_archived((bucket.record.id, key.as_str())).is_ok() {
            return Ok(None);
        }
        let refusal = |reason: &str, error| match error {
            Error::Damaged { .. } => UpdateError::Refused(reason.to_owned()),
            error => UpdateError::Store(error),
        };
        let retrieved = Box::pin(self.store.archive_queue().retrieve(&entry.record, &Unthrottled)).await;
        let parts = retrieved.map_err(|error| refusal("its archived content is damaged", error))?;
        let parts = parts.ok_or_else(|| UpdateError::Refused(HAS_CHANGED.to_owned()))?;
        for blob in &parts.shared {
            let reason = "a copy of it on the volumes is damaged; the archive may still have it intact, so do not empty the trash";
            Box::pin(read_whole(self.store, *blob, &Unthrottled))
                .await
                .map_err(|error| refusal(reason, error))?;
        }
        Ok(Some(parts))
    }

    /// Makes the content of an entry the object of a key. With versioning, it becomes a new version. Retrieved content is archived
    /// again. Lost content is refused, because the callers cannot report that it has returned unreadable. A refusal has its reason.
    pub async fn put_back_as(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (entry, mut retrieved): (&Object, Option<RetrievedParts>),
        sender: &TaskSender,
    ) -> Result<(), UpdateError<String>> {
        if retrieved.is_none() && Box::pin(self.has_lost_content(&entry.record)).await? {
            return Err(UpdateError::Refused(LOST.to_owned()));
        }
        let mut past = PastVersion::of(entry);
        past.record.body.archived.take_if(|_| retrieved.is_some());
        let action = match bucket.record.versioning().map_err(Error::from)? {
            Versioning::Never => RestoreAction::PutBack(past),
            Versioning::Enabled | Versioning::Suspended => RestoreAction::Copy(past),
        };
        let mut blobs = retrieved.as_mut().map(|parts| std::mem::take(&mut parts.blobs)).unwrap_or_default();
        match self.undo_as(sender, (bucket, key), (&action, &mut blobs), None).await? {
            true => Ok(()),
            false => Err(UpdateError::Refused(HAS_CHANGED.to_owned())),
        }
    }

    /// Returns the changes that clients have made to a key after the start of a restore. A date in the future is that of a wrong
    /// clock, and proves nothing. The changes of lifecycle rules do not count, because the restore may have to undo them.
    pub(crate) async fn client_changes(
        self,
        (bucket, key): (BucketId, &str),
        latest: Option<&Object>,
        started: Option<RestoreStart>,
    ) -> Result<ClientChanges, Error> {
        let Some(RestoreStart { at: started, marks_entries }) = started else {
            return Ok(ClientChanges::default());
        };
        let is_later = |time: Timestamp| started < time && time <= self.store.clock.now();
        let has_written =
            latest.is_some_and(|it| is_later(it.record.head.modified) && !it.record.is_marker_of_rule());
        let (mut versions, mut after) =
            (Vec::new(), marks_entries.then(|| trash::entries_until(bucket, key, started)));
        while after.is_some() {
            let mut entries = self.scan(trash::entries_of(bucket, key), after, PAGE).await?;
            after = entries.get(PAGE - 1).map(|last| last.name.entry());
            entries.retain(|it| {
                is_later(it.name.id.at) && it.name.id.kind != TrashKind::Purged && !it.is_by_server()
            });
            versions.extend(entries.iter().map(|it| it.version.record.head.version));
        }
        Ok(ClientChanges { has_written, versions })
    }

    /// Commits an action of a restore that has begun at `started`. Returns `false` if the key has changed, and must be read again.
    /// A refusal has its reason.
    pub(crate) async fn undo(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        action: &RestoreAction,
        started: Option<RestoreStart>,
    ) -> Result<bool, UpdateError<String>> {
        self.undo_as(&TaskSender::root(), (bucket, key), (action, &mut StagedBlobs::default()), started).await
    }

    async fn undo_as(
        self,
        sender: &TaskSender,
        (bucket, key): (&Bucket, &ObjectKey),
        (action, blobs): (&RestoreAction, &mut StagedBlobs),
        started: Option<RestoreStart>,
    ) -> Result<bool, UpdateError<String>> {
        action.check_archived((bucket.record.id, key.as_str())).map_err(UpdateError::Refused)?;
        let _lock = self.secure_archived_files(action).await?;
        let action = &self.without_blocked_grants(&bucket.record, action.clone()).await?;
        let plan = async |change: KeyChange<'_>, _: &mut ()| match change.follows_conflict() {
            true => Ok(false),
            false => self.plan_undo(change, action, started).await,
        };
        let key = self.store.objects().versioned_key(bucket, key).await?;
        self.store.objects().change(key, Cause::Restore(&action.origin(sender)), blobs, &mut (), plan).await
    }

    /// Returns an action without the public grants that the bucket blocks now.
    pub(crate) async fn without_blocked_grants(
        self,
        bucket: &records::Bucket,
        mut action: RestoreAction,
    ) -> Result<RestoreAction, Error> {
        let version = match &mut action {
            RestoreAction::PutBack(past) | RestoreAction::Copy(past) => &mut past.record,
            RestoreAction::Update(updated) => &mut updated.record,
            RestoreAction::RemoveMarker(_) | RestoreAction::Delete => return Ok(action),
        };
        if let Some(grants) = &mut version.body.acl
            && self.store.blocks_grants(bucket, grants).await?
        {
            grants.retain(|grant| !grant.is_public());
        }
        Ok(action)
    }

    /// Keeps the archived files of an action from being deleted until the lock is dropped, and refuses it if they are gone. An entry
    /// that only this site has had does not protect them from the deletions of the other one.
    async fn secure_archived_files(
        self,
        action: &RestoreAction,
    ) -> Result<Option<BlobLock>, UpdateError<String>> {
        let (RestoreAction::PutBack(past) | RestoreAction::Copy(past)) = action else { return Ok(None) };
        let (Some(archived), Some(entry)) =
            (&past.record.body.archived, TrashKey::of_entry(&past.source.row))
        else {
            return Ok(None);
        };
        let lock = self.store.guards.blob_locks.share(archived.id).await?;
        let history = self.store.metadata.get::<SiteHistory>(&SystemRow::SiteHistory.row()).await?;
        let is_unprotected = entry.id.has(TrashFlags::COMPARED)
            || history.is_some_and(|history| entry.id.at <= history.record.own_until)
            || self.store.metadata.get::<Empty>(&keys::archive_delete_task(archived.id)).await?.is_some();
        if is_unprotected {
            let gone = "the other site has deleted its content from the archive";
            self.verify_archived(&past.source.record, gone).await?;
        }
        Ok(Some(lock))
    }

    /// Returns whether the content of a version is known to be lost. Only suspect content is read.
    pub async fn has_lost_content(self, version: &records::Object) -> Result<bool, Error> {
        let (maintenance, archive) = (self.store.maintenance(), self.store.archive_queue());
        let archived = version.body.archived.as_ref().filter(|_| !version.body.is_on_volumes());
        for blob in self.store.objects().blobs_of(version).await?.unwrap_or_default() {
            let verified = match archived {
                Some(archived) if archive.is_suspect(archived.id) => {
                    Box::pin(archive.verify_part((archived.id, blob), true, &Unthrottled)).await.map(drop)
                }
                Some(_) => return Ok(false),
                None => maintenance.verify_if_suspect(blob).await,
            };
            // An unreachable volume or archive has lost nothing.
            if matches!(verified, Err(Error::Damaged { .. })) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Refuses a version with `reason` if it lacks files in the archive, or has known damage. An unreachable archive fails this version, and no other.
    async fn verify_archived(
        self,
        version: &records::Object,
        reason: &str,
    ) -> Result<(), UpdateError<String>> {
        let Some(archived) = &version.body.archived else { return Ok(()) };
        let reads_all = self.store.archive_queue().is_suspect(archived.id);
        for blob in self.store.objects().blobs_of(version).await?.unwrap_or_default() {
            let verified =
                self.store.archive_queue().verify_part((archived.id, blob), reads_all, &Unthrottled);
            Box::pin(verified).await.map_err(|error| match error {
                Error::Damaged { .. } => UpdateError::Refused(reason.to_owned()),
                error => UpdateError::Refused(format!(
                    "its archived content cannot be verified ({error}); try again later"
                )),
            })?;
        }
        Ok(())
    }

    async fn plan_undo(
        self,
        mut change: KeyChange<'_>,
        action: &RestoreAction,
        started: Option<RestoreStart>,
    ) -> Result<bool, UpdateError<String>> {
        let (key, latest) = (change.key, change.latest().await?);
        let changes = self.client_changes((key.bucket, key.key.as_str()), latest.as_ref(), started).await?;
        if changes.are_undone_by(action, latest.as_ref(), key.versioning) {
            return Ok(false);
        }
        if started.is_some() {
            change.attribute_to_server();
        }
        if key.versioning != Versioning::Enabled && latest.is_some() && self.keep_of(key.bucket())?.is_none()
        {
            return Err(UpdateError::Refused(WOULD_BE_LOST.to_owned()));
        }
        action.check_lock(key.bucket(), self.store.now()).map_err(UpdateError::Refused)?;
        let replaces = latest.as_ref().is_some_and(|latest| {
            !latest.record.head.is_delete_marker && action.displaces(latest, key.versioning)
        });
        match action {
            RestoreAction::PutBack(past) => {
                let Some(mut pending) = self.content_of(change.rows(), past, replaces).await? else {
                    return Ok(false);
                };
                if key.versioning == Versioning::Never {
                    pending.object.head.version = VersionId::NULL;
                }
                pending.object.body.replication = renewed_dates(&past.record, self.store.now());
                change.insert(latest, &mut pending, Provenance::Earlier).await?;
            }
            RestoreAction::Copy(past) => {
                let Some(mut pending) = self.content_of(change.rows(), past, replaces).await? else {
                    return Ok(false);
                };
                if is_folder(key.key.as_str()) {
                    keep_folder_creation(&mut pending.object);
                }
                pending.object.head.modified = self.store.clock.now();
                change.write(&mut pending, Provenance::Dated, &|_| Ok(())).await?;
            }
            RestoreAction::Update(updated) => {
                let Some(old) = self.store.objects().reread(updated).await? else { return Ok(false) };
                change.update(old, updated.record.clone()).await?;
            }
            RestoreAction::RemoveMarker(marker) => {
                let Some(marker) = self.store.objects().reread(marker).await? else { return Ok(false) };
                change.remove(marker).await?;
            }
            RestoreAction::Delete if latest.is_none() => {}
            RestoreAction::Delete => drop(change.delete(latest, &key.bucket().owner, None).await?),
        }
        Ok(true)
    }

    /// Returns a new version that shares the content of an earlier one, or `None` if that is gone. Lost content is refused if it
    /// `replaces` an object.
    async fn content_of(
        self,
        transaction: &mut Transaction,
        past: &PastVersion,
        replaces: bool,
    ) -> Result<Option<PendingObject>, UpdateError<String>> {
        let (objects, source, mut object) = (self.store.objects(), &past.source, past.record.clone());
        object.body.replication = None;
        transaction.expect(Expect::Revision(source.row.clone(), source.revision));
        let pending = if let Some(id) = object.body.archived.as_ref().map(|archived| archived.id) {
            // A deletion of the entry that has found no other user of the archived files must have a conflict.
            transaction.put(source.row.clone(), &source.record);
            // A handover can have brought a deletion from the other site.
            transaction.delete(keys::archive_delete_task(id));
            objects.layout_within_key(&source.record).await?.map(|(layout, parts, inline)| {
                object.body.layout = layout;
                PendingObject { parts, inline, ..PendingObject::without_content(object) }
            })
        } else {
            // The caller has retrieved the content of an archived source.
            let mut on_volumes = source.record.clone();
            on_volumes.body.archived = None;
            objects.sharing_content(&on_volumes, object).await?
        };
        let Some(pending) = pending else { return Ok(None) };
        if !replaces {
            return Ok(Some(pending));
        }
        if !source.record.body.is_on_volumes() {
            return self.verify_archived(&source.record, DAMAGED).await.map(|()| Some(pending));
        }
        match self.store.maintenance().verify_reused(&pending).await {
            Err(Error::Damaged { .. }) => Err(UpdateError::Refused(DAMAGED.to_owned())),
            verified => Ok(verified.map(|()| Some(pending))?),
        }
    }
}
