//! Ids by which sync clients know files and folders.
//!
//! An id is a digest of the key. A folder keeps its id when it moves, also to another home or team folder, so that clients move their copy with the changes that they have not
//! sent yet. These changes may be private, so no other folder may get that id:
//!
//! - A move writes a row for the old key, whose revision is part of the id of the next folder there.
//! - The marker of a moved folder has its id with a digest of the new key, so a copy of the marker does not have the id.
//! - A restore begins a new epoch, in which all ids are new. Otherwise clients would take a move that it undoes for a move back.

use sha2::Digest as _;
use sha2::Sha256;

use super::Error;
use super::folder_marks::FolderEpoch;
use super::folder_marks::Folders;
use super::folder_marks::has_marks;
use crate::base::BucketId;
use crate::meta::keys::files;
use crate::meta::records::Bucket;
use crate::meta::records::Empty;
use crate::meta::records::Object;

/// Name of the user metadata in which the marker of a moved folder has its id.
const FOLDER_ID: &str = "folder-id";

/// Length of a digest in bytes.
const DIGEST_BYTES: usize = 12;

/// Returns a short digest of some texts.
pub fn digest(texts: &[&str]) -> String {
    let add = |digest: Sha256, text: &&str| digest.chain_update(text.len().to_be_bytes()).chain_update(text);
    hex::encode(&texts.iter().fold(Sha256::new(), add).finalize()[..DIGEST_BYTES])
}

/// Returns the id of a file.
pub fn file_id(bucket: BucketId, key: &str) -> String {
    digest(&[&bucket.0.to_string(), key])
}

/// Returns the metadata that gives an id to the folder at a key.
fn bound_id(id: &str, bucket: BucketId, key: &str, epoch: &FolderEpoch) -> String {
    format!("{id}{}", digest(&[id, &file_id(bucket, key), &epoch.of_ids]))
}

impl Folders<'_> {
    /// Returns the id of a folder. Only in a bucket with an epoch does it stay when the folder moves.
    pub async fn folder_id(
        self,
        (bucket, epoch): (BucketId, Option<&FolderEpoch>),
        key: &str,
        marker: Option<&Object>,
    ) -> Result<String, Error> {
        let Some(epoch) = epoch else { return Ok(file_id(bucket, key)) };
        // Clients of S3 can write any metadata.
        let is_id = |text: &&str| hex::decode_to_slice(text, &mut [0; DIGEST_BYTES]).is_ok();
        let mut metadata = marker.iter().flat_map(|marker| &marker.body.user_metadata);
        if let Some((_, text)) = metadata.find(|(name, _)| name == FOLDER_ID)
            && let Some(id) = text.get(..2 * DIGEST_BYTES).filter(is_id)
            && *text == bound_id(id, bucket, key, epoch)
        {
            return Ok(id.to_owned());
        }
        let moved = self.store.metadata.get::<Empty>(&files::folder_moved(bucket, key)).await?;
        Ok(digest(&[&file_id(bucket, key), &epoch.of_ids, &moved.map_or(0, |row| row.revision).to_string()]))
    }

    /// Writes the id of a folder into the metadata of the marker at its new place. The move must write the row [`files::folder_moved`].
    /// Returns `false` if one of the two buckets has no lasting ids.
    pub(super) async fn keep_folder_id(
        self,
        [(source, from), (target, to)]: [(&Bucket, &str); 2],
        marker: &Object,
        metadata: &mut Vec<(String, String)>,
    ) -> Result<bool, Error> {
        if !has_marks(source) || !has_marks(target) {
            return Ok(false);
        }
        let (Some(old), Some(new)) =
            (self.folder_epoch(&source.name).await?, self.folder_epoch(&target.name).await?)
        else {
            return Ok(false);
        };
        let id = self.folder_id((source.id, Some(&old)), from, Some(marker)).await?;
        metadata.retain(|(name, _)| name != FOLDER_ID);
        metadata.push((FOLDER_ID.to_owned(), bound_id(&id, target.id, to, &new)));
        Ok(true)
    }
}
