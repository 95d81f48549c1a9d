//! Decides which rows the versions of a key get: the latest version, the noncurrent versions, and the moves between them.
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
//! - Every transaction that changes which version is the latest requires that the row of the previous latest version is unchanged.
//!   So these changes are serialized for each key, and noncurrent versions need few other preconditions.
//! - The content and the references of a version never move: only its row moves.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::AddedVersion;
use super::KeptVersion;
use super::KeyChange;
use super::Provenance;
use super::VersionTransition;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::ObjectHead;
use crate::meta::records::ObjectReplication;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Object;
use crate::store::UpdateError;
use crate::store::authors::AuthorRole;
use crate::store::objects::object::PendingObject;

/// A write gets no earlier date than its predecessor, unless that is further ahead than this. Such a date is from a wrong clock,
/// and every later write would inherit it. Signatures allow the same difference.
const DATE_LEAD_MAX: Duration = Duration::from_secs(15 * 60);

/// Name of the user metadata in which the delete marker of a lifecycle rule has the position of the version that has expired.
const EXPIRED: &str = ":expired";

/// Returns whether the latest version is a delete marker that a lifecycle rule has written after the version with this id, for an older one.
fn hides_by_rule(latest: &Object, id: VersionId) -> bool {
    let records::Object { head, body } = &latest.record;
    let expired = || body.user_metadata.iter().find(|(name, _)| name == EXPIRED)?.1.parse::<u128>().ok();
    latest.record.is_marker_of_rule()
        && !id.is_null()
        && expired().is_some_and(|expired| expired < id.position() && id.position() < head.version.position())
}

impl KeyChange<'_> {
    /// Returns the latest version, which can be a delete marker.
    pub(in crate::store) fn latest(&self) -> impl Future<Output = Result<Option<Object>, Error>> {
        self.store.objects().latest(self.key)
    }

    /// Writes a new object. `check` gets the current object and can refuse. The copy of a version of another server keeps its id
    /// and its date; every other object becomes the latest version.
    pub(in crate::store) async fn write<R>(
        &mut self,
        version: &mut PendingObject,
        provenance: Provenance<'_>,
        check: &impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<(), UpdateError<R>> {
        let latest = self.latest().await?;
        let current = latest.as_ref().map(|latest| &latest.record.head).filter(|head| !head.is_delete_marker);
        check(current).map_err(UpdateError::Refused)?;
        // A version that keeps its date keeps its author.
        if provenance == Provenance::Dated {
            AuthorRole::Writer.write(&mut version.object, self.author().as_ref());
        }
        if let Some(original) = self.cause.origin().and_then(ChangeOrigin::original) {
            original.stamp(&mut version.object, self.key.versioning, self.store.clock.now())?;
            return Ok(Box::pin(self.insert_copy(latest, version)).await?);
        }
        // An append or a rename begins with the row of another version, whose copies are not those of the new one.
        version.object.body.replication = None;
        self.stamp(&mut version.object.head, latest.as_ref());
        Ok(self.add_latest(latest, version, provenance, None).await?)
    }

    /// Deletes the current object: permanently without versioning, or else with a delete marker of `owner`, whose id is returned.
    /// `heir` is the key that takes over its links and shares.
    pub(in crate::store) async fn delete(
        &mut self,
        latest: Option<Object>,
        owner: &str,
        heir: Option<&str>,
    ) -> Result<Option<VersionId>, Error> {
        match (self.key.versioning, latest) {
            (Versioning::Never, None) => Ok(None),
            (Versioning::Never, Some(current)) => {
                self.apply(VersionTransition {
                    removed: vec![current],
                    heir,
                    ..VersionTransition::default()
                })
                .await?;
                Ok(None)
            }
            (Versioning::Enabled | Versioning::Suspended, latest) => {
                let mut marker =
                    PendingObject::without_content(self.store.objects().new_delete_marker(owner));
                if let Some(ChangeOrigin::Server) = self.cause.origin() {
                    // No rule copies it, because rules of the lifecycle run on the other side, too.
                    let local = ObjectReplication { is_local: true, ..ObjectReplication::default() };
                    marker.object.body.replication = Some(Box::new(local));
                    let expired = latest.as_ref().map(|it| it.record.head.version.position().to_string());
                    marker
                        .object
                        .body
                        .user_metadata
                        .extend(expired.map(|position| (EXPIRED.to_owned(), position)));
                }
                AuthorRole::Writer.write(&mut marker.object, self.author().as_ref());
                self.leave_id(&mut marker.object, latest.as_ref());
                self.stamp(&mut marker.object.head, latest.as_ref());
                self.add_latest(latest, &mut marker, Provenance::Dated, heir).await?;
                Ok(Some(marker.object.head.version))
            }
        }
    }

    /// Deletes a version permanently. If it is the latest one, the newest noncurrent version takes its place.
    pub(in crate::store) async fn remove(&mut self, version: Object) -> Result<(), Error> {
        let promoted =
            if self.key.is_latest_of_many(&version) { self.newest_noncurrent().await? } else { None };
        let kept = promoted.map(|old| KeptVersion { row: self.latest_row(&old.record.head), old, new: None });
        self.apply(VersionTransition {
            removed: vec![version],
            kept: Vec::from_iter(kept),
            ..VersionTransition::default()
        })
        .await
    }

    /// Gives a version another record with the same content.
    pub(in crate::store) async fn update(&mut self, old: Object, new: records::Object) -> Result<(), Error> {
        let kept = vec![KeptVersion { row: old.row.clone(), old, new: Some(Box::new(new)) }];
        self.apply(VersionTransition { kept, ..VersionTransition::default() }).await
    }

    /// Adds the version of another server. If a lifecycle rule has expired the key here without knowing this newer version, its delete
    /// marker goes. The rule then applies to the new version, which would otherwise be hidden, and expire as a noncurrent one.
    async fn insert_copy(
        &mut self,
        latest: Option<Object>,
        version: &mut PendingObject,
    ) -> Result<(), Error> {
        let id = version.object.head.version;
        // A later delete marker of the other server can have arrived already.
        let is_older = |other: Object| other.record.head.version.position() < id.position();
        if latest.as_ref().is_some_and(|latest| hides_by_rule(latest, id))
            && self.newest_noncurrent().await?.is_none_or(is_older)
        {
            return self.add_latest(latest, version, Provenance::Earlier, None).await;
        }
        self.insert(latest, version, Provenance::Earlier).await
    }

    /// Adds a version that has its id and its date already. It becomes the latest version if no newer one exists.
    pub(in crate::store) async fn insert(
        &mut self,
        latest: Option<Object>,
        version: &mut PendingObject,
        provenance: Provenance<'_>,
    ) -> Result<(), Error> {
        let id = version.object.head.version;
        let is_newer = |latest: &Object| {
            let latest = latest.record.head.version;
            latest.position() >= id.position() && !latest.is_same(id)
        };
        let latest = match latest {
            Some(latest) if is_newer(&latest) => latest,
            latest => return self.add_latest(latest, version, provenance, None).await,
        };
        // The version stays noncurrent as long as the latest one is the same.
        self.rows().expect(Expect::Revision(latest.row, latest.revision));
        let row = self.key.noncurrent(id);
        let removed = self.store.objects().read_row(row.clone()).await?.filter(|_| id.is_null());
        if removed.is_none() {
            self.rows().expect(Expect::Absent(row.clone()));
        }
        let added = vec![AddedVersion { row, version, provenance }];
        self.apply(VersionTransition {
            removed: Vec::from_iter(removed),
            added,
            ..VersionTransition::default()
        })
        .await
    }

    /// Makes a version with its id the latest one. The previous one becomes noncurrent, unless it has the same id or is a later
    /// delete marker of a lifecycle rule.
    async fn add_latest(
        &mut self,
        latest: Option<Object>,
        version: &mut PendingObject,
        provenance: Provenance<'_>,
        heir: Option<&str>,
    ) -> Result<(), Error> {
        let (key, id) = (self.key, version.object.head.version);
        if self.assigns_id(&version.object) {
            // Its future would enlarge that of every request.
            Box::pin(self.assign_id(&mut version.object, latest.as_ref().map(|it| &it.record), provenance))
                .await?;
        }
        let mut transition = VersionTransition { heir, ..VersionTransition::default() };
        match latest {
            Some(old) if old.record.head.version.is_same(id) || hides_by_rule(&old, id) => {
                transition.removed = vec![old]
            }
            Some(old) => {
                transition.kept =
                    vec![KeptVersion { row: key.noncurrent(old.record.head.version), old, new: None }]
            }
            None => {
                self.rows().expect(Expect::Absent(key.current()));
                if key.versioning != Versioning::Never {
                    self.rows().expect(Expect::Absent(key.delete_marker()));
                }
            }
        }
        if key.versioning != Versioning::Never && id.is_null() && transition.removed.is_empty() {
            // Only while versioning is suspended. The future of this read would enlarge that of every request.
            transition.removed.extend(Box::pin(self.store.objects().read_row(key.noncurrent(id))).await?);
        }
        transition.added =
            vec![AddedVersion { row: self.latest_row(&version.object.head), version, provenance }];
        self.apply(transition).await
    }

    fn latest_row(&self, head: &ObjectHead) -> RowKey {
        if head.is_delete_marker { self.key.delete_marker() } else { self.key.current() }
    }

    /// Gives the version that follows `latest` its id and its date.
    fn stamp(&self, head: &mut ObjectHead, latest: Option<&Object>) {
        head.version = match self.key.versioning {
            Versioning::Never => VersionId::NULL,
            Versioning::Enabled => self.new_version(latest),
            Versioning::Suspended => self.new_version(latest).to_null(),
        };
        let previous = latest.map(|latest| latest.record.head.modified);
        if let Some(previous) = previous.filter(|previous| previous.since(head.modified) <= DATE_LEAD_MAX) {
            head.modified = head.modified.max(previous);
        }
    }

    /// Returns a version id that is higher than that of the latest version and of all versions that this process has created.
    fn new_version(&self, latest: Option<&Object>) -> VersionId {
        // A replica can return a row that is newer than the newest commit of a majority. If the clock of a shared database
        // was set back, the latest version is newer than its commit.
        let minimum = latest.map_or(0, |latest| latest.revision.max(latest.record.head.version.number() + 1));
        // Servers that copy from each other have different numbers of commits, but the same time.
        let now = self.store.clock.now().as_millis() * 1000;
        let count = self.store.commits.version_counter.fetch_add(1, Ordering::Relaxed);
        VersionId::new(self.store.metadata.newest_commit().max(minimum).max(now), count)
    }

    async fn newest_noncurrent(&self) -> Result<Option<Object>, Error> {
        let prefix = keys::versions_of(self.key.bucket, self.key.key.as_str());
        // The first two rows after that of the latest delete marker are the null version and the newest of the others.
        let rows =
            self.store.metadata.scan::<records::Object>(prefix, Some(self.key.delete_marker()), 2).await?;
        let newest = rows.into_iter().max_by_key(|(_, version)| version.record.head.version.position());
        Ok(newest.map(|(row, found)| Object { row, revision: found.revision, record: found.record }))
    }
}
