//! Ids by which sync clients know files and folders.
//!
//! An id is a digest of the key. A folder keeps its id when it moves, so that clients move their copy with the changes that they have not
//! sent yet. Two folders can then have the same id, which clients bear: they only assume a move if the old name is gone.
//!
//! A restore changes the ids of all folders of its bucket. If it undoes a move, clients would otherwise move their copy back, and so put
//! files that were added since into a place that may be shared.

use sha2::Digest as _;
use sha2::Sha256;

use super::folder_marks::FolderEpoch;
use crate::base::BucketId;
use crate::meta::records::Object;

/// Name of the user metadata in which the marker of a moved folder has its id.
const FOLDER_ID: &str = "folder-id";

/// Length of a digest in bytes.
const DIGEST_BYTES: usize = 12;

/// Returns a short digest of some texts.
pub(crate) fn digest(texts: &[&str]) -> String {
    let add = |digest: Sha256, text: &&str| digest.chain_update(text.len().to_be_bytes()).chain_update(text);
    hex::encode(&texts.iter().fold(Sha256::new(), add).finalize()[..DIGEST_BYTES])
}

/// Returns the id of a file.
pub(crate) fn file_id(bucket: BucketId, key: &str) -> String {
    digest(&[&bucket.0.to_string(), key])
}

/// Returns the id that clients get for a folder.
pub(crate) fn folder_id(
    (bucket, epoch): (BucketId, Option<&FolderEpoch>),
    key: &str,
    marker: Option<&Object>,
) -> String {
    digest(&[&stored_id(bucket, key, marker), epoch.map_or("", |epoch| &epoch.of_ids)])
}

/// Returns the id in the marker of a folder that has moved, or else the digest of its key. Clients of S3 can write any metadata, so the id is
/// checked.
fn stored_id(bucket: BucketId, key: &str, marker: Option<&Object>) -> String {
    let is_id = |text: &str| hex::decode_to_slice(text, &mut [0; DIGEST_BYTES]).is_ok();
    let mut metadata = marker.iter().flat_map(|marker| &marker.body.user_metadata);
    metadata
        .find(|(name, id)| name == FOLDER_ID && is_id(id))
        .map_or_else(|| file_id(bucket, key), |(_, id)| id.clone())
}

/// Writes the id of a folder into its marker, which is about to leave this key.
pub(super) fn keep_folder_id(bucket: BucketId, key: &str, marker: &mut Object) {
    let id = stored_id(bucket, key, Some(marker));
    marker.body.user_metadata.retain(|(name, _)| name != FOLDER_ID);
    marker.body.user_metadata.push((FOLDER_ID.to_owned(), id));
}
