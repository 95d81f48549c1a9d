//! Copies changes of tags and locks, and deletions.
//!
//! A lock at the target may be its own, and the last protection of the data. So a request bypasses a retention there only as
//! far as a user has bypassed it here, and lifts a legal hold only because a user has lifted it here.

use std::time::Duration;

use super::copier::Change;
use super::copier::Copier;
use super::copier::Source;
use super::remote::CopyError;
use super::remote::is_missing;
use super::remote::is_refusal;
use super::remote::unless_refused;
use crate::base::Timestamp;
use crate::client::ClientError;
use crate::client::HeaderList;
use crate::client::s3_documents;
use crate::client::text_header;
use crate::meta::records;
use crate::meta::records::ChangeNotes;
use crate::meta::records::ObjectBody;
use crate::meta::records::RetentionBypass;
use crate::meta::records::TargetKind;
use crate::s3::date;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::store::Original;

/// Length of a retention that stands for none. It must end in the future, also by the clock of the target.
const RETENTION_MIN: Duration = Duration::from_secs(5);

/// A copy at the target, and the version that it belongs to.
struct CopyName<'a> {
    key: &'a str,
    id: &'a str,
    original: Original,
}

/// Returns whether a retention protects a version at least as well as `wanted`. Some servers store only seconds.
pub(super) fn covers(retention: Option<Retention>, wanted: Option<Retention>) -> bool {
    let Some(wanted) = wanted else { return true };
    retention.is_some_and(|retention| {
        let is_strict =
            retention.mode == RetentionMode::Compliance || wanted.mode == RetentionMode::Governance;
        is_strict && retention.until.as_secs() >= wanted.until.as_secs()
    })
}

/// Returns whether a request may bypass the retention of a copy: if `wanted` is not shorter, or if a user has bypassed at
/// least as much.
fn may_bypass(retention: Retention, wanted: Option<Retention>, bypass: Option<RetentionBypass>) -> bool {
    let limit = wanted.map(|wanted| wanted.until).max(bypass.map(|bypass| bypass.before));
    retention.mode == RetentionMode::Governance
        && limit.is_some_and(|limit| retention.until.as_secs() <= limit.as_secs())
}

fn bypass_header() -> HeaderList {
    vec![text_header("x-amz-bypass-governance-retention", "true")]
}

impl Copier {
    /// Returns the retention of a version. A retention that has ended would be refused.
    pub(super) fn active_retention(&self, body: &ObjectBody) -> Option<Retention> {
        body.retention.filter(|retention| retention.holds(self.clock.now()))
    }

    /// Returns whether the target may have ignored the tags and locks of a new copy. Ceph does for multipart uploads.
    pub(super) fn may_drop_metadata(&self, object: &records::Object) -> bool {
        self.remote.kind == TargetKind::Other && object.body.layout.parts_count().is_some()
    }

    /// Sends what has changed since the version was written: tags, retention and legal hold. If the target refuses one of them,
    /// it still gets the others.
    pub(super) async fn copy_metadata(
        &self,
        source: &Source<'_>,
        id: &str,
        notes: &ChangeNotes,
    ) -> Result<(), ClientError> {
        let body = &source.object.record.body;
        let Some(replication) = &body.replication else { return Ok(()) };
        let sends_all = notes.forces || self.may_drop_metadata(&source.object.record);
        // Another Holdall takes a change only if it is later than its own.
        let copy = |changed: Timestamp, is_forced: bool| {
            let modified = if is_forced {
                self.clock.now().max(changed.plus(Duration::from_millis(1)))
            } else {
                changed
            };
            let original = Original { modified, ..source.original.clone() };
            (modified != Timestamp::default()).then_some(CopyName { key: source.key.as_str(), id, original })
        };
        let mut results = Vec::new();
        if let Some(copy) = copy(replication.tags_changed, notes.forces || sends_all && !body.tags.is_empty())
        {
            results.push(self.put(&copy, "tagging", s3_documents::tagging(&body.tags), Vec::new()).await);
        }
        let retention = self.active_retention(body);
        if let Some(copy) = copy(replication.retention_changed, sends_all && retention.is_some())
            && (retention.is_some() || notes.bypass.is_some())
        {
            // If the retention has changed since, that change follows in the queue, and says what it may bypass.
            let result = self.put_retention(&copy, retention, notes.bypass).await;
            let is_early =
                |error: &ClientError| notes.keeps_retention && is_refusal(error) && !is_missing(error);
            results.push(result.or_else(|error| if is_early(&error) { Ok(()) } else { Err(error) }));
        }
        if let Some(is_on) = body.legal_hold
            && let Some(copy) = copy(replication.legal_hold_changed, sends_all && is_on)
            && (is_on || notes.lifts_hold || self.remote.kind == TargetKind::Holdall)
        {
            results.push(self.put(&copy, "legal-hold", s3_documents::legal_hold(is_on), Vec::new()).await);
        }
        results.into_iter().collect()
    }

    /// Refuses to replace a copy that has locks of its own. MinIO would replace the locks together with the content.
    pub(super) async fn check_replaceable(&self, source: &Source<'_>, id: &str) -> Result<(), CopyError> {
        if self.remote.kind != TargetKind::Minio {
            return Ok(());
        }
        let (key, body) = (source.key.as_str(), &source.object.record.body);
        // A bucket without object lock refuses these requests.
        let theirs = unless_refused(self.remote.retention(key, id).await)?.flatten();
        let is_held = unless_refused(self.remote.is_held(key, id).await)? == Some(true);
        let is_covered = covers(body.retention, theirs.filter(|theirs| theirs.holds(self.clock.now())));
        match is_covered && (!is_held || body.legal_hold == Some(true)) {
            true => Ok(()),
            false => Err(CopyError::Refused("the copy is different, and has a lock of its own".to_owned())),
        }
    }

    /// Weakens the locks of the copy of a deleted version, as a user did before the deletion.
    pub(super) async fn unlock_copy(&self, change: &Change) -> Result<(), ClientError> {
        let notes = &change.notes;
        let Some((id, original)) = self.deleted_copy(change, notes.copy.as_ref()) else { return Ok(()) };
        if notes.bypass.is_none() && !notes.lifts_hold
            || self.remote.has_other_null(&change.event.key, &original, &Vec::new()).await?
        {
            return Ok(());
        }
        let copy = CopyName { key: &change.event.key, id: &id, original };
        let unlock = async {
            if let Some(bypass) = notes.bypass {
                let until = bypass.after.filter(|until| *until > self.clock.now());
                let retention = until.map(|until| Retention { mode: RetentionMode::Governance, until });
                self.put_retention(&copy, retention, Some(bypass)).await?;
            }
            match notes.lifts_hold {
                true => self.put(&copy, "legal-hold", s3_documents::legal_hold(false), Vec::new()).await,
                false => Ok(()),
            }
        };
        unlock.await.or_else(|error| if is_missing(&error) { Ok(()) } else { Err(error) })
    }

    /// Deletes the copy of a version that was deleted permanently.
    pub(super) async fn delete_copy(&self, change: &Change) -> Result<(), CopyError> {
        let key = &change.event.key;
        let Some((id, original)) = self.deleted_copy(change, change.event.copy.as_ref()) else {
            return Ok(());
        };
        if self.remote.has_other_null(key, &original, &Vec::new()).await? {
            return Ok(());
        }
        let identity = self.remote.change_identity(&original);
        let refusal = match self.remote.delete(key, &id, identity.clone()).await {
            Err(error) if is_refusal(&error) => error,
            result => return Ok(result?),
        };
        match self.remote.retention(key, &id).await {
            Ok(Some(retention)) if may_bypass(retention, None, change.notes.bypass) => {
                Ok(self.remote.delete(key, &id, [identity, bypass_header()].concat()).await?)
            }
            Ok(Some(retention)) if retention.holds(self.clock.now()) => Err(CopyError::Refused(format!(
                "the version was deleted, but its copy has a retention until {}",
                date::iso(retention.until)
            ))),
            Err(error) if change.notes.bypass.is_some() || !is_refusal(&error) => {
                Err(unreadable(error).into())
            }
            _ => Err(CopyError::Refused(format!("the version was deleted, but its copy stays: {refusal}"))),
        }
    }

    /// Returns the version id of the copy of a deleted version, and its original. Returns `None` if it was never copied.
    fn deleted_copy(&self, change: &Change, own_id: Option<&String>) -> Option<(String, Original)> {
        let event = &change.event;
        let (version, etag) = (event.version?, event.content.as_ref().map(|(_, etag)| *etag));
        let id = if self.remote.kind.keeps_versions() {
            self.remote.version_text(version)
        } else {
            own_id?.clone()
        };
        Some((id, Original { version, modified: event.at, etag, is_import: false }))
    }

    /// Sets the retention of a copy, unless the copy has a stricter one of its own.
    async fn put_retention(
        &self,
        copy: &CopyName<'_>,
        wanted: Option<Retention>,
        bypass: Option<RetentionBypass>,
    ) -> Result<(), ClientError> {
        let refusal = match self.send_retention(copy, wanted, Vec::new()).await {
            Err(error) if is_refusal(&error) && !is_missing(&error) => error,
            result => return result,
        };
        match self.remote.retention(copy.key, copy.id).await.map_err(unreadable)? {
            theirs if covers(theirs, wanted) && covers(wanted, theirs) => Ok(()),
            Some(theirs) if may_bypass(theirs, wanted, bypass) => {
                match self.send_retention(copy, wanted, bypass_header()).await {
                    // Ceph cannot remove a retention, but can let it end.
                    Err(error) if wanted.is_none() && error.code() == "MalformedXML" => {
                        let ending = Retention { until: self.clock.now().plus(RETENTION_MIN), ..theirs };
                        self.send_retention(copy, Some(ending), bypass_header()).await
                    }
                    result => result,
                }
            }
            theirs if covers(theirs, wanted) => Ok(()),
            _ => Err(refusal),
        }
    }

    async fn send_retention(
        &self,
        copy: &CopyName<'_>,
        retention: Option<Retention>,
        headers: HeaderList,
    ) -> Result<(), ClientError> {
        let document =
            s3_documents::retention(retention.map(|retention| (retention.mode.name(), retention.until)));
        self.put(copy, "retention", document, headers).await
    }

    async fn put(
        &self,
        copy: &CopyName<'_>,
        resource: &'static str,
        document: Vec<u8>,
        headers: HeaderList,
    ) -> Result<(), ClientError> {
        let request =
            self.remote.request("PUT", copy.key).with(resource, "").with_optional("versionId", copy.id);
        let request = request.with_headers(self.remote.change_identity(&copy.original)).with_headers(headers);
        self.remote.send(request.with_document(document)).await.map(drop)
    }
}

/// Names the permission in the refusal to read a retention.
fn unreadable(mut error: ClientError) -> ClientError {
    if let ClientError::Status(reply) = &mut error
        && reply.response.status == 403
    {
        reply.message.push_str(" (the key needs s3:GetObjectRetention)");
    }
    error
}

#[cfg(test)]
#[path = "metadata_tests.rs"]
mod tests;
