//! Compares a version with its copy in everything that is copied. The content is compared by its size and ETag.

use super::copier::Copier;
use super::headers::content_headers;
use super::headers::different_header;
use super::metadata::covers;
use super::remote::is_refusal;
use crate::base::Timestamp;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::meta::records;
use crate::s3::date;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::version_list::ListedVersion;

/// The most serious difference between a version and its copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum CopyDifference {
    Missing,
    /// The copy is equal, but listings of the target lack it.
    Unlisted,
    /// The copy must be replaced. Contains what is different.
    Content(String),
    /// Tags or locks must be sent again. Contains what is different.
    Metadata(String),
    /// The copy has a lock that was weakened here. It may be a lock of the target, so it stays. Contains what else is different.
    StricterLock(Option<String>),
}

impl Copier {
    /// Compares a version with the copy in a listing of the target.
    pub(super) async fn compare(
        &self,
        (object, is_latest): (&records::Object, bool),
        copy: Option<&ListedVersion>,
    ) -> Result<Option<CopyDifference>, ClientError> {
        let Some(copy) = copy else { return Ok(Some(CopyDifference::Missing)) };
        let (head, keeps_versions) = (&object.head, self.remote.kind.keeps_versions());
        let listed = match () {
            () if head.is_delete_marker != copy.is_delete_marker => "kind",
            () if is_latest && !copy.is_latest && !keeps_versions => "latest version",
            () if head.is_delete_marker => return Ok(None),
            () if head.size != copy.size => "size",
            // Servers with version ids of their own can have other ETags, too.
            () if keeps_versions && head.etag.to_string() != copy.etag => "ETag",
            () => {
                return match self.compare_metadata(object, copy).await {
                    Err(error) if is_refusal(&error) => Ok(Some(CopyDifference::Metadata(format!(
                        "metadata, which cannot be read ({error})"
                    )))),
                    result => result,
                };
            }
        };
        Ok(Some(CopyDifference::Content(listed.to_owned())))
    }

    async fn compare_metadata(
        &self,
        object: &records::Object,
        copy: &ListedVersion,
    ) -> Result<Option<CopyDifference>, ClientError> {
        let (body, (key, id)) = (&object.body, (copy.key.as_str(), copy.id.as_str()));
        let response = self.remote.head(key, id).await?;
        if let Some(name) = different_header(&content_headers(body, self.remote.kind), &response) {
            return Ok(Some(CopyDifference::Content(name.to_owned())));
        }
        if body.encryption.is_some() && response.header("x-amz-server-side-encryption").is_none() {
            return Ok(Some(CopyDifference::Content("encryption".to_owned())));
        }
        let changes = body.replication.as_deref().cloned().unwrap_or_default();
        let (wanted, listed) = (self.active_retention(body), retention_in(&response));
        let is_longer = !covers(wanted, listed.filter(|retention| retention.holds(self.clock.now())));
        let was_shortened = is_longer && changes.retention_changed != Timestamp::default();
        let is_held = response.header("x-amz-object-lock-legal-hold") == Some("ON");
        let was_lifted =
            is_held && body.legal_hold == Some(false) && changes.legal_hold_changed != Timestamp::default();
        let is_stricter = was_shortened || was_lifted;
        let mut different = Vec::new();
        // Not all servers count the tags in the response to HEAD.
        let has_tags = response.header("x-amz-tagging-count").is_some_and(|count| count != "0");
        if has_tags || !body.tags.is_empty() || changes.tags_changed != Timestamp::default() {
            let (mut ours, mut theirs) = (body.tags.clone(), self.remote.tags(key, id).await?);
            ours.sort_unstable();
            theirs.sort_unstable();
            if ours != theirs {
                different.push("tags");
            }
        }
        // Without the permission to read locks, the response has none. The other requests then fail with that reason.
        if !covers(listed, wanted) && !covers(self.remote.retention(key, id).await?, wanted) {
            different.push("retention");
        }
        if body.legal_hold == Some(true) && !is_held && !self.remote.is_held(key, id).await? {
            different.push("legal hold");
        }
        let what = (!different.is_empty()).then(|| different.join(" and "));
        Ok(if is_stricter {
            Some(CopyDifference::StricterLock(what))
        } else {
            what.map(CopyDifference::Metadata)
        })
    }
}

fn retention_in(response: &BufferedResponse) -> Option<Retention> {
    let mode = RetentionMode::from_name(response.header("x-amz-object-lock-mode")?)?;
    Some(Retention { mode, until: date::parse_iso(response.header("x-amz-object-lock-retain-until-date")?)? })
}
