//! Keys of the system rows about packs. Like locations, they describe the volumes of one machine.

use super::RowKey;
use super::SystemRow;
use crate::base::BlobId;

/// Returns the key of a pack.
pub fn pack(pack: BlobId) -> RowKey {
    SystemRow::Pack.key(pack)
}

/// Returns the key of the position of a blob in its pack.
pub fn packed(blob: BlobId) -> RowKey {
    SystemRow::Packed.key(blob)
}

/// Returns the key that lists a blob among the members of a pack.
pub fn member(pack: BlobId, blob: BlobId) -> RowKey {
    SystemRow::PackMember.key(format_args!("{pack}/{blob}"))
}

/// Returns the prefix of the members of a pack.
pub fn members(pack: BlobId) -> RowKey {
    SystemRow::PackMember.key(format_args!("{pack}/"))
}

/// Returns the key of a blob that has left a pack, and that the row of the pack still counts.
pub fn garbage(pack: BlobId, blob: BlobId) -> RowKey {
    SystemRow::PackGarbage.key(format_args!("{pack}/{blob}"))
}

/// Returns the key of a blob that waits for a pack.
pub fn queued(blob: BlobId) -> RowKey {
    SystemRow::PackQueue.key(blob)
}

/// Returns the prefix of the rows of a kind whose first id begins with this byte.
pub fn in_directory(kind: SystemRow, directory: u8) -> RowKey {
    kind.key(format_args!("{directory:02x}"))
}

/// Returns the pack and the blob in a key of [`member`] or [`garbage`].
pub fn pack_and_blob(key: &RowKey) -> Option<(BlobId, BlobId)> {
    let mut ids = std::str::from_utf8(key.bytes()).ok()?.split('/').skip(1);
    Some((ids.next()?.parse().ok()?, ids.next()?.parse().ok()?))
}
