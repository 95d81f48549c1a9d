//! The list of the rows of a backup.
//!
//! Rows are in packs, which many backups share. A segment is a range of keys in one column family. It names the packs with
//! its rows, each with a bitmap of the rows that this backup has. So a deleted row costs one bit, and a new row its bytes.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::Serialize;

use super::description::DESCRIPTION;
use super::description::SPARE;
use super::repository::OWNER;
use super::repository::damaged;
use super::target::TargetFiles;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::ColumnFamily;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::records::BackupSummary;
use crate::meta::records::FencingToken;
use crate::recovery::RecoveryError;
use crate::recovery::backup::repository::Repository;
use crate::s3::date;
use crate::store::Error;

/// Folder of the manifests.
pub(super) const MANIFESTS: &str = "backups";

/// Folders of the files whose names are ids.
pub(super) const PAGES: &str = "pages";
pub(super) const PACKS: &str = "packs";
pub(super) const DIGESTS: &str = "digests";

/// Name of the list of pages of a backup that has not ended. The next attempt needs not write their rows again.
pub(super) const CHECKPOINT: &str = "checkpoint";

/// Maximum number of segments in a page.
const PAGE_SEGMENTS: usize = 256;

/// The root of a backup.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct BackupManifest {
    pub summary: BackupSummary,
    /// The files with the segments, in order.
    pub(super) pages: Vec<BlobId>,
    /// Sequencers of later events must be higher than this.
    pub(super) sequencer: u64,
    pub(super) key_fingerprint: u64,
    /// The master key as its row has it, which may be sealed with the operator's key.
    pub stored_master_key: Vec<u8>,
    /// The file with the root credentials, sealed with the master key, if the server had generated them.
    pub generated_root: Option<Vec<u8>>,
    #[serde(deserialize_with = "default_at_end")]
    pub(super) origin: BackupOrigin,
}

/// The place of a backup in history, and its gaps. Manifests before format 14 end without it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct BackupOrigin {
    /// Id of the deployment.
    pub(super) deployment: String,
    /// Increases whenever an old snapshot of the deployment takes the target over, or buckets are given up.
    pub(super) branch: u32,
    pub(super) token: FencingToken,
    /// If the schedule has repeated a failed attempt: the time of the first backup in the same interval.
    pub(super) repeats: Option<Timestamp>,
    /// Blobs that rows reference, but that the server could not read.
    pub(super) omitted: BTreeSet<BlobId>,
    /// `true` if the backup was made with archived content. A new plan for its target continues that.
    #[serde(deserialize_with = "default_at_end")]
    pub(super) includes_archived: bool,
    /// Identifies the keys of the deployment. If it is empty, there was only the first.
    #[serde(deserialize_with = "default_at_end")]
    pub(super) key_ids: Vec<u64>,
}

/// The checksum of the file was verified, so an error can only mean that the field is absent.
fn default_at_end<'de, D: serde::Deserializer<'de>, T: Deserialize<'de> + Default>(
    input: D,
) -> Result<T, D::Error> {
    Ok(T::deserialize(input).unwrap_or_default())
}

impl BackupManifest {
    /// Returns the number of parts that the server could not read for this backup.
    pub fn omitted_parts(&self) -> u64 {
        self.origin.omitted.len() as u64
    }

    /// Returns a time that this backup shares only with its repetitions.
    pub(super) fn interval(&self) -> Timestamp {
        self.origin.repeats.unwrap_or(self.summary.time)
    }
}

/// Returns the id of a backup. It sorts after the newest one, also if that is from a clock that was ahead.
pub(super) fn next_id(newest: &str, time: Timestamp) -> String {
    let id = date::iso(time).replace(['-', ':'], "").replace('.', "-");
    if id.as_str() > newest {
        return id;
    }
    let mut fields = newest.split('_');
    let (base, count) =
        (fields.next().unwrap_or_default(), fields.next().and_then(|count| count.parse::<u32>().ok()));
    format!("{base}_{:08}_{id}", count.unwrap_or(0).saturating_add(1))
}

/// Returns whether a backup has an earlier date than one before it.
pub(super) fn is_out_of_order(id: &str) -> bool {
    id.contains('_')
}

/// Returns whether a name ends with a date as [`next_id`] writes it.
pub(super) fn is_backup_id(name: &str) -> bool {
    name.replace(|letter: char| letter.is_ascii_digit(), "0").ends_with("00000000T000000-000Z")
}

impl TargetFiles {
    /// Returns the ids of the complete backups, the oldest first.
    pub(super) async fn backup_ids(&self) -> Result<Vec<String>, Error> {
        let mut ids = self.list(MANIFESTS).await?;
        ids.retain(|id| is_backup_id(id));
        ids.sort();
        Ok(ids)
    }

    /// Returns whether the target has any file that a repository would take for its own.
    pub(super) async fn is_used(&self) -> Result<bool, Error> {
        let mut is_used = !self.backup_ids().await?.is_empty();
        for name in [DESCRIPTION, SPARE, OWNER] {
            is_used = is_used || self.has(name).await?;
        }
        for folder in [PAGES, PACKS, DIGESTS] {
            is_used = is_used || self.list(folder).await?.iter().any(|name| name.parse::<BlobId>().is_ok());
        }
        Ok(is_used || self.has_slices().await?)
    }
}

/// The rows after the previous segment of the same column family, up to and including `last`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RowSegment {
    pub(super) last: RowKey,
    pub(super) packs: Vec<PackUse>,
}

/// The rows of a pack that a segment has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PackUse {
    pub(super) id: BlobId,
    /// Number of rows in the pack.
    pub(super) rows: u32,
    /// One bit for each row, the lowest bit first.
    pub(super) bitmap: Vec<u8>,
}

impl PackUse {
    /// Returns a use of none of the rows.
    pub(super) fn unused(id: BlobId, rows: usize) -> Self {
        Self { id, rows: rows as u32, bitmap: vec![0; rows.div_ceil(8)] }
    }

    pub(super) fn insert(&mut self, row: usize) {
        self.bitmap[row / 8] |= 1 << (row % 8);
    }

    pub(super) fn contains(&self, row: usize) -> bool {
        self.bitmap.get(row / 8).is_some_and(|byte| byte & 1 << (row % 8) != 0)
    }

    /// Returns the number of rows that are used.
    pub(super) fn count(&self) -> u32 {
        self.bitmap.iter().map(|byte| byte.count_ones()).sum()
    }
}

/// Returns the column families in the order of a backup. Buckets are first, so that messages can name them, and then the
/// references, so that parts need protection only for a short time.
pub(super) fn families() -> impl Iterator<Item = ColumnFamily> {
    let first = [ColumnFamily::Bucket, ColumnFamily::BlobRef];
    first.into_iter().chain(ColumnFamily::ALL.iter().copied().filter(move |family| !first.contains(family)))
}

/// Compares two keys in the order of a backup.
pub(super) fn order(one: &RowKey, other: &RowKey) -> std::cmp::Ordering {
    let rank = |row: &RowKey| families().position(|family| family == row.family());
    if one.family() == other.family() { one.order(other) } else { rank(one).cmp(&rank(other)) }
}

/// Returns the name of a file in one of the folders with ids.
pub(super) fn file(folder: &str, id: BlobId) -> String {
    format!("{folder}/{id}")
}

impl Repository {
    /// Returns the ids of the complete backups, oldest first.
    pub async fn backup_ids(&self) -> Result<Vec<String>, RecoveryError> {
        Ok(self.files.backup_ids().await?)
    }

    /// Returns the manifest of a backup, or of the newest one.
    pub async fn manifest(&self, id: Option<&str>) -> Result<BackupManifest, RecoveryError> {
        let ids = self.backup_ids().await?;
        match ids.iter().rfind(|known| id.is_none_or(|id| id == *known)) {
            Some(id) => self.get(&format!("{MANIFESTS}/{id}")).await,
            None => Err(RecoveryError::Unknown(match id {
                Some(id) => {
                    format!("there is no complete backup {id:?}; `holdall backup list` shows the ids")
                }
                None => "the target has no complete backup; the first one has not finished".to_owned(),
            })),
        }
    }

    /// Returns the newest manifest that is not damaged, or an empty one.
    pub(super) async fn newest_sound_manifest(&self) -> Result<BackupManifest, RecoveryError> {
        for id in self.backup_ids().await?.iter().rev() {
            match self.get(&format!("{MANIFESTS}/{id}")).await {
                Err(RecoveryError::Damaged { .. }) => {}
                manifest => return manifest,
            }
        }
        Ok(BackupManifest::default())
    }

    /// Reads the segments in these pages.
    pub(super) async fn segments(&self, pages: &[BlobId]) -> Result<Vec<RowSegment>, RecoveryError> {
        let mut segments = Vec::new();
        for page in pages {
            segments.extend(self.get::<Vec<RowSegment>>(&file(PAGES, *page)).await?);
        }
        Ok(segments)
    }

    /// Writes segments, and returns their pages.
    pub(super) async fn put_segments(&self, segments: &[RowSegment]) -> Result<Vec<BlobId>, RecoveryError> {
        let mut pages = Vec::new();
        for page in segments.chunks(PAGE_SEGMENTS) {
            let id = self.new_id();
            self.put(&file(PAGES, id), page.to_vec()).await?;
            pages.push(id);
        }
        Ok(pages)
    }

    /// Reads the used rows of a pack.
    pub(super) async fn pack_rows(&self, pack: &PackUse) -> Result<Vec<Row>, RecoveryError> {
        let name = file(PACKS, pack.id);
        let rows: Vec<Row> = self.get(&name).await?;
        if rows.len() != pack.rows as usize {
            return Err(damaged(&name));
        }
        Ok(rows
            .into_iter()
            .enumerate()
            .filter_map(|(index, row)| pack.contains(index).then_some(row))
            .collect())
    }

    /// Reads the rows of a segment, in the order of their keys.
    pub(super) async fn rows(&self, segment: &RowSegment) -> Result<Vec<Row>, RecoveryError> {
        let mut rows = Vec::new();
        for pack in &segment.packs {
            rows.extend(self.pack_rows(pack).await?);
        }
        rows.sort_by(|one, other| one.key.order(&other.key));
        Ok(rows)
    }
}
