//! Brings a version to a target as it is now: decides what must be sent, and records the result.

use std::cell::Cell;
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;

use super::bandwidth::Bandwidth;
use super::compare::CopyDifference;
use super::headers::ORIGINAL_VERSION;
use super::headers::content_headers;
use super::remote::CopyError;
use super::remote::Remote;
use super::remote::is_missing;
use super::remote::is_renamed_by_minio;
use super::remote::unless_refused;
use super::remote::version_id;
use crate::auth::Secret;
use crate::base::Timestamp;
use crate::client::ClientError;
use crate::client::text_header;
use crate::crypto::DataKey;
use crate::meta::RowKey;
use crate::meta::records;
use crate::meta::records::BucketReplication;
use crate::meta::records::ChangeNotes;
use crate::meta::records::CopyState;
use crate::meta::records::Encryption;
use crate::meta::records::Event;
use crate::meta::records::ObjectCopy;
use crate::meta::records::TargetKind;
use crate::s3::event::EventType;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::replication::ReplicationRule;
use crate::store::Bucket;
use crate::store::EXISTING;
use crate::store::Error;
use crate::store::Object;
use crate::store::Original;
use crate::store::ProcessedChange;
use crate::store::Store;
use crate::store::refused_queue;
use crate::store::removals_queue;
use crate::store::replication_queue;
use crate::store::skipped_queue;
use crate::sys::clock::Clock;

/// Size from which a copy is looked for before it is sent, because an earlier attempt may have succeeded.
const LOOK_FIRST_BYTES: u64 = 1 << 20;

/// Reason why an old version is not copied to a server with version ids of its own.
const OVERTAKEN: &str = "the target has a later version, and would make this older one the latest";

/// Reason why a key is not copied to MinIO.
const RENAMED_KEY: &str = "MinIO would drop the slash at the beginning of the key or read `__XLDIR__` at its end as a slash, \
                           and change another object";

/// Reason why a null version is not copied.
const OTHER_NULL: &str = "the target has another object from before versioning with this key. At one side, copy the \
                          version `null` by its id to a key of your choice, check the copy, and then delete that version";

/// Reason why a repair has no effect.
const NOT_REPLACED: &str = "the target keeps its different copy, although it has received this version \
                            again. Delete that version at the target, and repair again";

/// Boxed future of [`ContentKeys::data_key`].
pub type DataKeyFuture<'a> = Pin<Box<dyn Future<Output = Result<DataKey, String>> + 'a>>;

/// Opens what is sealed with the keys of this deployment.
pub trait ContentKeys: Send + Sync {
    /// Returns the data key of an object that is encrypted with SSE-S3 or SSE-KMS.
    fn data_key<'a>(&'a self, encryption: &'a Encryption) -> DataKeyFuture<'a>;

    /// Opens the secret key of the target with this ARN.
    fn secret(&self, sealed: &[u8], arn: &str) -> Result<Secret, String>;
}

/// Changes of one version, which are copied together.
pub(super) struct Change {
    pub(super) rows: Vec<RowKey>,
    /// The first change.
    pub(super) event: Event,
    /// The notes of all changes.
    pub(super) notes: ChangeNotes,
    /// `true` if the content may be missing at the target, `false` if only metadata has changed.
    pub(super) has_content: bool,
    /// `true` if an earlier attempt may have succeeded.
    pub(super) is_repeated: Cell<bool>,
    /// `true` if the target has refused it before, so that later changes of the object may have been copied.
    pub(super) was_refused: bool,
    /// Upload that copies a large object, and continues after an interruption.
    pub(super) upload: RefCell<Option<String>>,
}

/// Copies versions to one target.
#[derive(Clone)]
pub(super) struct Copier {
    pub(super) store: Arc<Store>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) keys: Arc<dyn ContentKeys>,
    pub(super) bandwidth: Rc<Bandwidth>,
    pub(super) remote: Remote,
    /// Id of the target.
    pub(super) id: String,
    pub(super) arn: String,
}

/// A version with what is needed to copy it.
pub(super) struct Source<'a> {
    pub(super) bucket: &'a Bucket,
    pub(super) key: &'a ObjectKey,
    pub(super) object: Object,
    pub(super) original: Original,
}

/// Result of an attempt that the target has not refused.
enum Attempt {
    /// The target had the content. Contains the version id of the copy.
    Found(Option<String>),
    /// The content was sent. Contains the version id of the copy.
    Sent(Option<String>),
    /// The version cannot be copied, for this reason.
    Skipped(&'static str),
}

impl From<Error> for CopyError {
    fn from(error: Error) -> Self {
        Self::Unavailable(error.to_string())
    }
}

impl Change {
    /// Returns the row for the log of removals, if this change deletes a version or weakens a lock. It names no sites, because the
    /// target may need it even if it came from there.
    fn removal(&self, receiver: String, at: Timestamp) -> Option<Event> {
        let ChangeNotes { bypass, lifts_hold, ref copy, .. } = self.notes;
        let (kind, own_id) = match self.event.kind {
            EventType::Delete => (EventType::Delete, self.event.copy.clone()),
            _ if bypass.is_some() || lifts_hold => (EventType::PutTagging, None),
            _ => return None,
        };
        let notes = ChangeNotes { bypass, lifts_hold, copy: copy.clone(), ..ChangeNotes::default() };
        Some(notes.attach(Event {
            kind,
            at,
            receiver,
            copy: own_id,
            rule: String::new(),
            ..self.event.clone()
        }))
    }

    /// Returns one row that stands for all joined changes.
    pub(super) fn joined(&self, reason: Option<&str>) -> Event {
        let kind = if self.has_content { EventType::Put } else { self.event.kind };
        let (upload, reason) = (self.upload.borrow().clone(), reason.map(str::to_owned));
        // In other changes, this field has an upload of an older release, which was aborted.
        let copy = self.event.copy.clone().filter(|_| kind == EventType::Delete);
        ChangeNotes { upload, reason, ..self.notes.clone() }.attach(Event {
            kind,
            copy,
            ..self.event.clone()
        })
    }
}

impl Copier {
    /// Copies a change, and notes the result in the metadata. Returns the number of bytes that were sent, or `None` if the
    /// change was not for the target.
    pub(super) async fn copy(&self, change: &Change) -> Result<Option<u64>, CopyError> {
        let event = &change.event;
        let bucket = match BucketName::new(&event.bucket) {
            Ok(name) => self.store.buckets().get(&name).await?,
            Err(_) => None,
        };
        let (Some(bucket), Ok(key)) = (bucket, ObjectKey::new(&event.key)) else {
            self.store.job_state().forget_events(change.rows.clone()).await?;
            return Ok(None);
        };
        let object = self.store.job_state().changed_version(event).await?;
        if self.has_passed_target(&bucket, change).await? {
            let object = object.filter(|_| event.kind != EventType::Delete);
            return self.finish(change, &key, object.as_ref(), None).await.map(|_| None);
        }
        let copier = self.sending_via(&bucket, change.notes.via.as_deref().unwrap_or_default()).await?;
        let result = match (event.kind, object) {
            (EventType::Delete, None) => copier.copy_deletion(change, &bucket, &key).await.map(|()| Some(0)),
            // Another site has changed the version meanwhile, and has sent it again.
            (EventType::Delete, Some(_)) => self.finish(change, &key, None, None).await.map(|_| None),
            (_, None) => copier.give_up(change, &key).await.map(|()| Some(0)),
            (_, Some(object)) => {
                let head = &object.record.head;
                let (version, etag) = (head.version, Some(head.etag));
                let original = Original { version, modified: head.modified, etag, is_import: false };
                copier.copy_version(change, &Source { bucket: &bucket, key: &key, object, original }).await
            }
        };
        if let Err(CopyError::Refused(_)) = result {
            // The parts would cost space at the target, and may be the reason of the refusal.
            copier.abort_upload(change).await?;
        }
        result
    }

    /// Returns a copier whose requests say that they have passed these sites and this bucket.
    pub(super) async fn sending_via(&self, bucket: &Bucket, sites: &[String]) -> Result<Self, Error> {
        let own = self.store.site(&bucket.record).await?;
        let via = [sites, &[own]].concat().join(",");
        Ok(Self { remote: Remote { via: Some(via), ..self.remote.clone() }, ..self.clone() })
    }

    /// Returns whether a change came from the target, directly or through other sites.
    async fn has_passed_target(&self, bucket: &Bucket, change: &Change) -> Result<bool, CopyError> {
        let Some(via) = change.notes.via.as_ref().filter(|_| self.remote.kind == TargetKind::Holdall) else {
            return Ok(false);
        };
        // The position of the target must include the changes that came from there, because a restore can lose them, too.
        let now = self.clock.now();
        if self.remote.seen.site().is_none() || self.remote.seen.asked.get() <= change.event.at {
            self.sending_via(bucket, &[]).await?.remote.setting("versioning", "Status").await?;
            self.remote.seen.asked.set(now);
        }
        self.save_positions(true).await?;
        if change.event.at <= self.remote.seen.restarted.get() {
            // No position covers this change, so the target may have lost it at its start.
            return Ok(false);
        }
        // An older release has no id, and names no sites in its changes.
        Ok(self.remote.seen.site().map_or(via.is_empty(), |site| via.contains(&site)))
    }

    /// Notes that the target has refused a change.
    pub(super) async fn refuse(&self, change: &Change, reason: &str) -> Result<(), CopyError> {
        if change.was_refused {
            let refused = change.joined(Some(reason));
            return Ok(self.store.job_state().renew_refusal(&change.rows, &refused).await?);
        }
        self.fail(change, refused_queue(&self.arn), reason).await
    }

    /// Moves a change to the queue of refused changes or of skipped versions.
    async fn fail(&self, change: &Change, receiver: String, reason: &str) -> Result<(), CopyError> {
        let Ok(key) = ObjectKey::new(&change.event.key) else { return Ok(()) };
        tracing::warn!(target = self.arn, key = key.as_str(), reason, "a change was not copied");
        let object = self.store.job_state().changed_version(&change.event).await?;
        let rows = change.rows.clone();
        let processed =
            ProcessedChange { target: &self.arn, rows, key: &key, object: object.as_ref(), copy: None };
        let failed = Event { receiver, ..change.joined(Some(reason)) };
        Ok(self.store.job_state().fail_copy(processed, failed).await?)
    }

    async fn finish(
        &self,
        change: &Change,
        key: &ObjectKey,
        object: Option<&Object>,
        copy: Option<String>,
    ) -> Result<bool, CopyError> {
        let processed = ProcessedChange { target: &self.arn, rows: change.rows.clone(), key, object, copy };
        self.save_positions(true).await?;
        let logged = change.removal(removals_queue(&self.arn), self.clock.now());
        Ok(self.store.job_state().finish_and_log(processed, logged.as_ref()).await?)
    }

    /// Deletes the copy of a version that was deleted permanently.
    async fn copy_deletion(
        &self,
        change: &Change,
        bucket: &Bucket,
        key: &ObjectKey,
    ) -> Result<(), CopyError> {
        let jobs = self.store.job_state();
        self.delete_copy(change).await?;
        if let Some(object) = jobs.changed_version(&change.event).await? {
            // The version has come back from another site while its copy was deleted.
            jobs.copy_existing(&bucket.record, &self.arn, &[(key.clone(), object.record.head.version)])
                .await?;
        }
        self.finish(change, key, None, None).await.map(drop)
    }

    /// Ends a change of a version that was deleted before it was copied.
    async fn give_up(&self, change: &Change, key: &ObjectKey) -> Result<(), CopyError> {
        self.abort_upload(change).await?;
        self.unlock_copy(change).await?;
        self.finish(change, key, None, None).await.map(drop)
    }

    async fn copy_version(&self, change: &Change, source: &Source<'_>) -> Result<Option<u64>, CopyError> {
        let (bytes, copy) = match self.attempt(change, source).await? {
            Attempt::Found(copy) => (None, copy),
            Attempt::Sent(copy) => (Some(source.object.record.head.size), copy),
            Attempt::Skipped(reason) => {
                self.abort_upload(change).await?;
                let earlier = change
                    .notes
                    .reason
                    .as_ref()
                    .map(|earlier| format!(" (it was refused before: {earlier})"));
                let reason = format!("{reason}{}", earlier.unwrap_or_default());
                return self.fail(change, skipped_queue(&self.arn), &reason).await.map(|()| None);
            }
        };
        let own_id = copy.clone().filter(|_| !self.remote.kind.keeps_versions());
        let exists = self.finish(change, source.key, Some(&source.object), own_id.clone()).await?;
        let copies_deletes = || self.rule(source).is_some_and(|rule| rule.copies_deletes);
        match (bytes, copy) {
            (Some(_), Some(_)) if exists => self.remote.seen.note_copy(source, self.clock.now()),
            // The version was deleted while it was copied. The deletion lacks the id of the copy, or came from the target.
            (Some(_), Some(copy)) if own_id.is_some() || copies_deletes() => {
                let identity = self.remote.change_identity(&source.original);
                self.remote.delete(source.key.as_str(), &copy, identity).await?;
            }
            _ => {}
        }
        Ok(bytes.or(Some(0)))
    }

    /// Copies a version, or only its metadata.
    async fn attempt(&self, change: &Change, source: &Source<'_>) -> Result<Attempt, CopyError> {
        if is_renamed_by_minio(source.key.as_str()) && self.remote.is_minio().await? {
            return Ok(Attempt::Skipped(RENAMED_KEY));
        }
        let headers = content_headers(&source.object.record.body, self.remote.kind);
        if self.remote.has_other_null(source.key.as_str(), &source.original, &headers).await? {
            return Ok(Attempt::Skipped(OTHER_NULL));
        }
        let is_marker = source.object.record.head.is_delete_marker;
        let known = self.copy_id(&source.object.record);
        if let Some(id) = known.as_deref().filter(|_| !change.has_content && !is_marker) {
            match self.copy_metadata(source, id, &change.notes).await {
                // The copy was deleted at the target. If the change came from another site, a deletion may follow it on its
                // way here, and a new copy would bring the version back everywhere.
                Err(error) if is_missing(&error) => {
                    if change.notes.via.is_some() && self.remote.kind == TargetKind::Holdall {
                        return Ok(Attempt::Found(known.clone()));
                    }
                }
                result => return Ok(result.map(|()| Attempt::Found(known.clone()))?),
            }
        }
        if self.may_exist(change, source)
            && let Some(id) = self.find(source, known.as_deref()).await?
        {
            self.abort_upload(change).await?;
            if !is_marker {
                self.copy_metadata(source, &id, &change.notes).await?;
                self.check_found_copy(change, source, &id).await?;
            }
            return Ok(Attempt::Found(Some(id)));
        }
        if self.is_overtaken(source).await? {
            return Ok(Attempt::Skipped(OVERTAKEN));
        }
        if is_marker {
            return Ok(Attempt::Sent(self.copy_marker(source).await?));
        }
        if let Some(id) = known.as_deref().filter(|_| change.notes.replaces) {
            self.check_replaceable(source, id).await?;
        }
        // An upload that is continued has the tags and locks from its beginning.
        let is_continued = change.upload.borrow().is_some();
        let id = self.copy_content(change, source).await?;
        // If another Holdall had this version, it has kept its own metadata.
        if is_continued
            || self.remote.kind == TargetKind::Holdall
            || self.may_drop_metadata(&source.object.record)
        {
            self.copy_metadata(source, id.as_deref().unwrap_or_default(), &change.notes).await?;
        }
        if let Some(id) = id.as_deref().filter(|_| change.notes.replaces)
            && let Some(CopyDifference::Content(_)) = self.difference(source, id).await?
        {
            return Ok(Attempt::Skipped(NOT_REPLACED));
        }
        Ok(Attempt::Sent(id))
    }

    /// Refuses a copy that the target had already, if it differs from a version that came from another site. That site
    /// may have changed the tags and locks, and this one does not know when. So only an operator can say which side is right.
    async fn check_found_copy(
        &self,
        change: &Change,
        source: &Source<'_>,
        id: &str,
    ) -> Result<(), CopyError> {
        let replication = source.object.record.body.replication.as_ref();
        // Another Holdall can have newer changes of a new replica, which are still on their way here.
        let is_checked = change.event.rule == EXISTING || self.remote.kind != TargetKind::Holdall;
        if !is_checked || !replication.is_some_and(|of| of.is_replica || of.is_imported) {
            return Ok(());
        }
        match self.difference(source, id).await? {
            Some(CopyDifference::Content(what) | CopyDifference::Metadata(what)) => {
                Err(CopyError::Refused(format!(
                    "the target had this version already, with different {what}; `holdall replication verify {} --repair` sends it again",
                    self.id
                )))
            }
            _ => Ok(()),
        }
    }

    /// Compares a version with the copy that has this id.
    async fn difference(&self, source: &Source<'_>, id: &str) -> Result<Option<CopyDifference>, ClientError> {
        let copy = self.remote.version(source.key.as_str(), id).await?;
        self.compare((&source.object.record, false), copy.as_ref()).await
    }

    /// Returns whether it is worth a request to look for the copy before it is sent.
    fn may_exist(&self, change: &Change, source: &Source<'_>) -> bool {
        let record = &source.object.record;
        let is_old = change.is_repeated.get() || change.was_refused || change.event.rule == EXISTING;
        let is_replica = record.body.replication.as_ref().is_some_and(|of| of.is_replica);
        let was_sent = !change.has_content || self.state(record).is_some_and(|copy| copy.version.is_some());
        let is_old = is_old || record.body.replication.as_ref().is_some_and(|of| of.has_changes());
        let may_exist = match (self.remote.kind, record.head.is_delete_marker) {
            // A second marker with the same id changes nothing at Holdall, but removes the first one at MinIO.
            (TargetKind::Holdall, true) => false,
            (TargetKind::Minio, true) => return true,
            (TargetKind::Other, _) => is_old || was_sent,
            (_, false) => is_old || is_replica || record.head.size >= LOOK_FIRST_BYTES,
        };
        may_exist && !change.notes.replaces
    }

    /// Returns whether the target would make this version the latest, although it has a copy of a later one.
    async fn is_overtaken(&self, source: &Source<'_>) -> Result<bool, CopyError> {
        if self.remote.kind.keeps_versions() {
            return Ok(false);
        }
        let (objects, bucket) = (self.store.objects(), source.bucket.record.id);
        let latest = match objects.get(bucket, source.key).await? {
            Some(current) => Some(current),
            None => objects.delete_marker(bucket, source.key).await?,
        };
        let later = latest.filter(|latest| latest.record.head.version != source.original.version);
        let is_copied = |copy: &ObjectCopy| copy.state == CopyState::Completed || copy.version.is_some();
        Ok(later.is_some_and(|later| self.state(&later.record).is_some_and(is_copied)))
    }

    /// Returns the state of the copy of a version at the target.
    pub(super) fn state<'a>(&self, object: &'a records::Object) -> Option<&'a ObjectCopy> {
        object.body.replication.as_ref()?.copy(replication_queue(&self.arn))
    }

    /// Returns the version id of the copy of a version, if it is known.
    pub(super) fn copy_id(&self, object: &records::Object) -> Option<String> {
        match self.remote.kind.keeps_versions() {
            true => Some(self.remote.version_text(object.head.version)),
            false => self.state(object)?.version.clone(),
        }
    }

    /// Returns the rule that copies a version to the target.
    pub(super) fn rule(&self, source: &Source<'_>) -> Option<ReplicationRule> {
        let rules = source.bucket.record.shared::<BucketReplication>().ok()??;
        let matching = rules.0.matching(source.key.as_str(), &source.object.record.body.tags);
        matching.into_iter().find(|rule| rule.destination == self.arn).cloned()
    }

    /// Looks for a copy from an earlier attempt, with the known version id or as the latest version. Returns its version id.
    async fn find(&self, source: &Source<'_>, known: Option<&str>) -> Result<Option<String>, CopyError> {
        let key = source.key.as_str();
        if source.object.record.head.is_delete_marker {
            return Ok(match known.filter(|_| self.remote.kind.keeps_versions()) {
                Some(id) => self.remote.version(key, id).await?.map(|marker| marker.id),
                None => self.remote.latest_marker(key).await?,
            });
        }
        // A refusal means that there is no such version, or that the credentials may not look for it.
        let found = unless_refused(self.remote.head(key, known.unwrap_or_default()).await)?;
        let Some(found) = found else { return Ok(None) };
        let is_same = match self.remote.kind.keeps_versions() {
            true => found.header("etag").map(|etag| etag.parse().ok()) == Some(source.original.etag),
            false => {
                known.is_some()
                    || found.header(ORIGINAL_VERSION) == Some(&source.original.version.to_string())
            }
        };
        Ok(is_same.then(|| known.map(str::to_owned).or_else(|| version_id(&found)).unwrap_or_default()))
    }

    async fn copy_marker(&self, source: &Source<'_>) -> Result<Option<String>, CopyError> {
        let is_minio = self.remote.kind == TargetKind::Minio;
        let header = is_minio.then(|| text_header("x-minio-source-deletemarker", "true"));
        let request = self.remote.request("DELETE", source.key.as_str()).with_headers(header);
        let created = version_id(&self.remote.create(request, &source.original).await?);
        // While its versioning is off, MinIO confirms a marker that it does not store.
        let id = self.remote.version_text(source.original.version);
        if is_minio && self.remote.version(source.key.as_str(), &id).await?.is_none() {
            return Err(CopyError::Refused(
                "the target has not stored the delete marker; it needs versioning".to_owned(),
            ));
        }
        Ok(created)
    }
}
