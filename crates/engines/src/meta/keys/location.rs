//! Keys of the system rows that describe the volumes of one machine. They never move to a shared database.

use super::RowKey;
use super::SystemRow;
use crate::base::BlobId;

/// Returns the key of the location of a blob.
pub fn location(blob: BlobId) -> RowKey {
    SystemRow::Location.key(blob)
}

/// Returns the prefix of all locations.
pub fn locations() -> RowKey {
    SystemRow::Location.row()
}

/// Returns the prefix of the locations of the blobs whose ids begin with this byte.
pub fn locations_in(directory: u8) -> RowKey {
    SystemRow::Location.key(format_args!("{directory:02x}"))
}

/// Returns the key of a blob in the recode queue.
pub fn recode(blob: BlobId) -> RowKey {
    SystemRow::Recode.key(blob)
}

/// Returns the prefix of the recode queue.
pub fn recodes() -> RowKey {
    SystemRow::Recode.row()
}

/// Returns the blob in the key of a system row that is named after one blob, such as its location.
pub fn blob_of_system_row(key: &RowKey) -> Option<BlobId> {
    std::str::from_utf8(key.bytes()).ok()?.split_once('/')?.1.parse().ok()
}

/// Returns the key of the labels of all volumes.
pub fn volume_labels() -> RowKey {
    SystemRow::VolumeLabels.row()
}
