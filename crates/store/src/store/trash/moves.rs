//! Leads from a file that has moved to another home or team folder, or was renamed with versioning, to the versions that it had before.
//!
//! Those versions stay in the trash or among the noncurrent versions of the old place, under its budgets and permissions. The file
//! has a list of the places that it has left, which each new version inherits with the id. That list grants nothing.

use std::cmp::Reverse;

use serde::Deserialize;
use serde::Serialize;

use super::Trash;
use super::entries::TrashEntry;
use super::key_history::FileAt;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::s3::versioning::Versioning;
use crate::store::Error;

/// Name of the user metadata with the origins of a file.
const MOVED_FROM: &str = ":moved";

/// Number of origins that a file keeps, and their size. Each version has them, and no quota counts them.
const ORIGINS_MAX: usize = 8;
const BYTES_MAX: usize = 2048;

/// The version that a move or rename has taken from its key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveOrigin {
    pub bucket: String,
    key: String,
    /// Date of that version, in milliseconds.
    written: u64,
    /// Time of the move, in milliseconds.
    moved: u64,
}

impl MoveOrigin {
    /// Returns the origins of the file that has this version, newest first.
    pub fn all_of(version: &records::Object) -> Vec<Self> {
        Self::read(&version.body.user_metadata)
    }

    fn read(metadata: &[(String, String)]) -> Vec<Self> {
        let note = metadata.iter().find(|(name, _)| name == MOVED_FROM);
        note.and_then(|(_, text)| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    /// Removes the origins from the user metadata of a copy, which is another file.
    pub(in crate::store) fn clear(metadata: &mut Vec<(String, String)>) {
        metadata.retain(|(name, _)| name != MOVED_FROM);
    }

    /// Adds origins to those in the user metadata of a version.
    pub(in crate::store) fn add(mut origins: Vec<Self>, metadata: &mut Vec<(String, String)>) {
        if origins.is_empty() {
            return;
        }
        let known = Self::read(metadata);
        origins.retain(|origin| !known.contains(origin));
        origins.extend(known);
        origins.sort_by_key(|origin| Reverse(origin.moved));
        Self::clear(metadata);
        let lengths = (1..=origins.len().min(ORIGINS_MAX)).rev();
        let mut texts = lengths.filter_map(|length| serde_json::to_string(&origins[..length]).ok());
        metadata.extend(texts.find(|text| text.len() <= BYTES_MAX).map(|text| (MOVED_FROM.to_owned(), text)));
    }
}

impl Trash<'_> {
    /// Returns the earlier versions of a file in its own bucket, with or without versioning, newest first.
    pub async fn earlier_versions(
        self,
        bucket: &records::Bucket,
        key: &str,
    ) -> Result<Vec<TrashEntry>, Error> {
        match bucket.versioning()? {
            Versioning::Never => self.versions(bucket.id, key).await,
            Versioning::Enabled | Versioning::Suspended => self.versions_of_key(bucket.id, key).await,
        }
    }

    /// Returns the origin that a file gets by leaving its key with this version, or `None` if it had no other content there.
    pub(in crate::store) async fn origin_of(
        self,
        (bucket, key): (&records::Bucket, &str),
        version: &records::Object,
    ) -> Option<MoveOrigin> {
        let origin = MoveOrigin {
            bucket: bucket.name.clone(),
            key: key.to_owned(),
            written: version.head.modified.as_millis(),
            moved: self.store.now().as_millis(),
        };
        let differs = |entry: &TrashEntry| entry.version.record.head.etag != version.head.etag;
        // Unreadable versions must not stop the move. The list of versions reports them later.
        let has_none = self.earlier_versions(bucket, key).await.is_ok_and(|all| !all.iter().any(differs));
        (!has_none).then_some(origin)
    }

    /// Returns the versions that a file had in the bucket of `origin` when it left. One can appear twice.
    pub async fn versions_before(
        self,
        bucket: &records::Bucket,
        MoveOrigin { key, written, moved, .. }: &MoveOrigin,
    ) -> Result<Vec<TrashEntry>, Error> {
        let date = |entry: &TrashEntry| entry.version.record.head.modified.as_millis();
        let mut versions = Vec::new();
        if bucket.versioning()? != Versioning::Never {
            versions = self.versions_of_key(bucket.id, key).await?;
            versions.retain(|entry| date(entry) <= *written);
        }
        // The file may have left before versioning was enabled. People can restore and delete the same version before and after the move.
        let is_departure = |entry: &TrashEntry| {
            entry.name.id.kind == TrashKind::Deleted
                && date(entry) == *written
                && entry.name.id.at.as_millis() >= *moved
        };
        if let Some(departure) = self.last_entries(bucket.id, key).await?.into_iter().find(is_departure) {
            versions
                .extend(self.versions_of(bucket.id, (key.clone(), FileAt::Entry(departure.name.id))).await?);
        }
        Ok(versions)
    }
}
