//! The row `system/roster`, which marks that the first start is complete.
//!
//! The first release wrote text into the row: a line for each volume with its id and its last path. Now
//! rosters are files on the volumes, and the row is empty. If the row exists, no volume may be formatted.

use std::path::Path;
use std::path::PathBuf;

use super::Error;
use holdall_core::base::VolumeId;
use holdall_core::sys::disk::Disk;
use holdall_engines::meta::CommitError;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::OfflineDatabase;
use holdall_engines::meta::ReadLevel;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::Cursor;
use holdall_engines::volume::VolumeIdentity;
use holdall_store::store::METADATA;

/// Memory for the blocks of one row.
const CACHE_BYTES: usize = 1 << 20;

/// Id and last path of a volume.
type FirstReleaseVolume = (VolumeId, PathBuf);

/// Returns whether the first start is complete.
pub(super) fn is_marked(meta: &MetadataStore) -> Result<bool, Error> {
    Ok(meta.get::<Cursor>(&SystemRow::Roster.row(), ReadLevel::Any)?.into_option().is_some())
}

/// Returns the volumes of the last start of the first release, or `None` if a server of a later release has used the volume at `root`. Nothing is
/// written, because a commit to one of several replicas would start another history.
pub(crate) fn read_first_release(
    disk: &dyn Disk,
    root: &Path,
) -> Result<Option<Vec<FirstReleaseVolume>>, Error> {
    let row =
        OfflineDatabase::open(&root.join(METADATA), CACHE_BYTES)?.get::<Cursor>(&SystemRow::Roster.row())?;
    Ok(match row {
        Some(_) if !VolumeIdentity::has_earlier_format(disk, root) => None,
        Some(row) => Some(parse(&row.record.position)).filter(|volumes| !volumes.is_empty()),
        // A program has created the volumes through the library, and no server has used them.
        None => Some(Vec::new()),
    })
}

/// Marks the first start as complete.
pub(crate) fn mark(meta: &MetadataStore) -> Result<(), Error> {
    let mut transaction = Transaction::new();
    transaction.put(SystemRow::Roster.row(), &Cursor { position: Vec::new() });
    meta.commit(transaction).map(|_| ()).map_err(|error| match error {
        CommitError::Unavailable(error) => Error::Metadata(error),
        other => Error::Other(other.to_string()),
    })
}

/// Parses the row of the first release. Skips invalid lines.
fn parse(bytes: &[u8]) -> Vec<FirstReleaseVolume> {
    let text = String::from_utf8_lossy(bytes);
    let place = |line: &str| {
        let (id, path) = line.split_once(' ')?;
        Some((id.parse().ok()?, PathBuf::from(path)))
    };
    text.lines().filter_map(place).collect()
}
