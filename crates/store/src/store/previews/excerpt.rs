//! The preview of a folder: a list of some of its files. The sweep removes the names of those that are gone.

use serde::Deserialize;
use serde::Serialize;

use super::PreviewName;
use super::PreviewStore;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys::ParsedKey;
use crate::meta::records::StoredPreview;
use crate::store::Error;
use crate::store::captures::content_id;

/// Precedes the version of the folder in the fingerprint of an excerpt that a sweep has checked.
const CHECKED: char = '/';

/// The content of an excerpt, with a description of the type `D` for each file. It is stored as JSON.
#[derive(Serialize, Deserialize)]
pub struct StoredExcerpt<D> {
    /// The state of the folder. `None` if capture dates were missing, or files were removed.
    pub state: Option<String>,
    /// The reader's offset from UTC, on which the order depends.
    pub zone: i64,
    pub rows: usize,
    pub is_complete: bool,
    /// Key, id of the content, and description.
    pub files: Vec<(Box<str>, u64, D)>,
}

pub(super) fn is_excerpt(preview: &StoredPreview) -> bool {
    preview.fingerprint.is_empty() || preview.fingerprint.starts_with(CHECKED)
}

impl PreviewStore<'_> {
    /// Removes the files that are gone from an excerpt, if its folder has changed. Returns `false` if the excerpt must be deleted.
    pub(super) async fn prune_excerpt(
        self,
        row: &RowKey,
        preview: Stored<StoredPreview>,
    ) -> Result<bool, Error> {
        let Some(ParsedKey::Current(bucket, folder)) = preview.record.source.parse() else {
            return Ok(false);
        };
        // On a standby, the versions of folders do not change.
        if !self.store.role().current().await?.is_primary() {
            return Ok(false);
        }
        let fingerprint = format!("{CHECKED}{}", self.store.folders().folder_version(bucket, &folder).await?);
        if fingerprint == preview.record.fingerprint {
            return Ok(true);
        }
        let json = self.content_or_warning(&preview.record).await;
        let Ok(mut excerpt) = serde_json::from_slice::<StoredExcerpt<serde_json::Value>>(&json) else {
            return Ok(false);
        };
        let keys = Vec::from_iter(excerpt.files.iter().map(|(key, ..)| &**key));
        let (count, mut objects) = (keys.len(), self.store.current_records(bucket, &keys).await?.into_iter());
        excerpt.files.retain(|(_, content, _)| {
            objects.next().flatten().is_some_and(|object| content_id(&object.head) == *content)
        });
        // An excerpt without files spares the listing of a place without photos, but it has the name of that folder.
        if self.store.current_objects((bucket, &folder), None, 1).await?.is_empty() {
            return Ok(false);
        }
        if excerpt.files.len() == count {
            let checked = StoredPreview { fingerprint, ..preview.record };
            return self.store.replace_row(row.clone(), Some(preview.revision), &checked).await.map(|_| true);
        }
        let Ok(json) = serde_json::to_vec(&StoredExcerpt { state: None, ..excerpt }) else {
            return Ok(false);
        };
        let lifetime = preview.record.expires.map(|expires| expires.since(self.store.now()));
        let name = PreviewName { fingerprint, ..PreviewName::of_folder(bucket, &folder) };
        self.put_over(Some(preview.record.salt), name, &json, lifetime).await
    }
}
