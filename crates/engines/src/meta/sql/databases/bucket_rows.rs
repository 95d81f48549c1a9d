//! Finds all rows of the buckets that move, in a snapshot of their source.
//!
//! The keys of parts, inline bodies and references do not begin with a bucket, so they are found through the rows that own them.
//! An owned row always comes before its owner. So a deletion in this order can be interrupted and repeated.

use std::ops::RangeInclusive;

use super::map::BucketMap;
use crate::base::BucketId;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::ParsedKey;
use crate::meta::keys::home;
use crate::meta::keys::home::RowHome;
use crate::meta::records;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::meta::sql::snapshot::SqlSnapshot;

/// Number of rows that are read, copied or deleted at once.
pub(super) const BATCH: usize = 500;

/// Calls `visit` with the keys of all rows and counters of the moving buckets, some at a time.
pub(super) async fn visit_rows(
    snapshot: &SqlSnapshot,
    map: &BucketMap,
    visit: impl AsyncFn(Vec<RowKey>) -> Result<(), Error>,
) -> Result<(), Error> {
    let is_moving = |row: &Row| matches!(home::home_of(&row.key), RowHome::Bucket(bucket) if map.move_of(bucket).is_some());
    let mut keys = Vec::new();
    for ids in map.moving.iter().flat_map(|moving| moving.ranges()) {
        for (mut from, last) in key_ranges(&ids) {
            loop {
                let rows = snapshot.range(&from, &last, BATCH).await?;
                for row in rows.iter().filter(|row| is_moving(row)) {
                    add_owned_rows(snapshot, row, &mut keys).await?;
                    keys.push(row.key.clone());
                    if keys.len() >= BATCH {
                        visit(std::mem::take(&mut keys)).await?;
                    }
                }
                let Some(end) = rows.get(BATCH - 1) else { break };
                from = end.key.next();
            }
        }
        keys.extend(snapshot.counters_between(&ids).await?.into_iter().filter(is_moving).map(|row| row.key));
    }
    visit(keys).await
}

/// Returns the prefixes of the first and of the last bucket, for each kind of row.
fn key_ranges(ids: &RangeInclusive<u64>) -> impl Iterator<Item = (RowKey, RowKey)> {
    home::prefixes_of(BucketId(*ids.start())).zip(home::prefixes_of(BucketId(*ids.end())))
}

async fn add_owned_rows(snapshot: &SqlSnapshot, row: &Row, keys: &mut Vec<RowKey>) -> Result<(), Error> {
    if matches!(row.key.family(), ColumnFamily::Current | ColumnFamily::Version) {
        return add_content(snapshot, row, keys).await;
    }
    if let Some(ParsedKey::OpenUpload(_, _, id) | ParsedKey::EndedUpload(_, _, id)) = row.key.parse() {
        for part in snapshot.range(&keys::parts(&id), &keys::parts(&id), usize::MAX).await? {
            keys.extend(row_of_body(part.decode::<records::Part>()?.record.body, &part.key));
            keys.push(part.key);
        }
    }
    Ok(())
}

/// Adds the inline bodies and the references of a version, or of an entry of the trash.
async fn add_content(snapshot: &SqlSnapshot, row: &Row, keys: &mut Vec<RowKey>) -> Result<(), Error> {
    let object = row.decode::<records::Object>()?.record;
    let owner = match row.key.parse() {
        Some(ParsedKey::Current(bucket, key) | ParsedKey::Version(bucket, key, _)) => {
            keys::owner(bucket, &key, object.head.version)
        }
        _ => row.key.clone(),
    };
    let bodies = match object.body.layout {
        Layout::Empty => Vec::new(),
        Layout::Inline(id) => vec![PartBody::Inline(id)],
        Layout::Blob(id) => vec![PartBody::Blob(id)],
        Layout::Parts(parts) => parts.iter().map(|part| part.body).collect(),
        Layout::Manifest { id, .. } => {
            // An interrupted deletion may have reached the manifest, but not its object.
            let Some(manifest) = snapshot.existing_rows(&[keys::inline(id)]).await?.pop() else {
                return Ok(());
            };
            records::decode_manifest(&manifest.inline()?)?
                .iter()
                .map(|part| part.body)
                .chain([PartBody::Inline(id)])
                .collect()
        }
    };
    keys.extend(bodies.into_iter().filter_map(|body| row_of_body(body, &owner)));
    Ok(())
}

fn row_of_body(body: PartBody, owner: &RowKey) -> Option<RowKey> {
    match body {
        PartBody::Empty => None,
        PartBody::Inline(id) => Some(keys::inline(id)),
        PartBody::Blob(id) => Some(keys::blobref(id, owner)),
    }
}
