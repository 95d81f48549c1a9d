//! Finds the content of an erased key under other keys. A move between buckets, a rename with versioning and a restore leave no
//! link to the former key, so the search reads all noncurrent versions and all entries of a bucket, a page at a time.

use super::Trash;
use super::entries::TrashEntry;
use super::pages::PAGE;
use crate::base::BucketId;
use crate::base::VersionId;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::transfer;
use crate::s3::etag::ETag;
use crate::store::Error;
use crate::store::Object;

/// The matches in one page of rows.
#[derive(Debug, Default)]
pub struct SameContent {
    pub noncurrent: Vec<(String, VersionId)>,
    pub entries: Vec<TrashEntry>,
    /// Position of the next page.
    pub next: Option<String>,
}

impl Trash<'_> {
    /// Searches one page for these ETags. Returns `None` if `after` is no position in this bucket.
    pub async fn with_etags(
        self,
        bucket: BucketId,
        etags: &[ETag],
        after: Option<&str>,
    ) -> Result<Option<SameContent>, Error> {
        let ranges = [keys::versions_from(bucket, ""), trash::entries_from(bucket, "")];
        let after = match after {
            Some(text) => hex::decode(text).ok().and_then(|bytes| transfer::decode::<RowKey>(&bytes)),
            None => Some(ranges[0].clone()),
        };
        let Some(after) = after else { return Ok(None) };
        let index = ranges
            .iter()
            .position(|it| it.family() == after.family() && after.bytes().starts_with(it.bytes()));
        let Some(index) = index else { return Ok(None) };
        let after = (after != ranges[index]).then_some(after);
        let rows = self.store.metadata.scan::<records::Object>(ranges[index].clone(), after, PAGE).await?;
        let next = rows.get(PAGE - 1).map(|(row, _)| row).or(ranges.get(index + 1));
        let mut found = SameContent {
            next: next.map(|row| hex::encode(transfer::encode(row))),
            ..SameContent::default()
        };
        for (row, Stored { revision, record }) in rows {
            if record.head.is_delete_marker || !etags.contains(&record.head.etag) {
                continue;
            }
            match TrashKey::of_entry(&row) {
                Some(name) => {
                    found.entries.push(TrashEntry { name, version: Object { row, revision, record } })
                }
                None => found.noncurrent.extend(keys::object_key(&row).map(|key| (key, record.head.version))),
            }
        }
        Ok(Some(found))
    }
}
