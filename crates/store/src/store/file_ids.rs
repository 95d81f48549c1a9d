//! Ids by which sync clients know files and folders.
//!
//! The id of a file in a home or team folder is a reserved pair in its user metadata, so it follows the file through renames, the
//! trash, backups and to the standby. `change::identity` assigns it. Without that pair, the id is a digest of the key.
//!
//! A folder keeps its id when it moves, also to another home or team folder, so that clients move their copy with the changes that
//! they have not sent yet. These changes may be private, so no other folder may get that id:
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
use super::sharing::is_folder;
use super::trash::key_history::is_temporary;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::keys::files;
use crate::meta::records::Bucket;
use crate::meta::records::Empty;
use crate::meta::records::Object;
use crate::sys::entropy::Entropy;

/// Name of the user metadata in which the marker of a moved folder has its id.
const FOLDER_ID: &str = "folder-id";

/// Name of the user metadata with the id of a file.
const FILE_ID: &str = ":id";

/// Name of the user metadata in which the backup file of a save has the id of the file that is saved.
const SAVED_ID: &str = ":saved";

/// Name of the user metadata in which the restored copy of a folder's marker has the date of the original.
const FOLDER_CREATION: &str = ":created";

/// Length of a digest and of an id in bytes.
const DIGEST_BYTES: usize = 12;

/// The id of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileId([u8; DIGEST_BYTES]);

impl FileId {
    /// Returns the id of the file that has a key and this version.
    pub fn of(bucket: BucketId, key: &str, version: &Object) -> Self {
        Self::stored_in(version).unwrap_or_else(|| Self::of_key(bucket, key))
    }

    /// Returns the id of a file that stores none.
    pub fn of_key(bucket: BucketId, key: &str) -> Self {
        Self(short_digest(&[&bucket.0.to_string(), key]))
    }

    /// Returns the id that a version stores. Versions from before format 14 and new temporary files have none.
    pub fn stored_in(version: &Object) -> Option<Self> {
        Self::read(FILE_ID, version)
    }

    /// Returns the id of the file whose backup file a version is.
    pub(super) fn saved_in(backup: &Object) -> Option<Self> {
        Self::read(SAVED_ID, backup)
    }

    fn read(pair: &str, version: &Object) -> Option<Self> {
        let (_, text) = version.body.user_metadata.iter().find(|(name, _)| name == pair)?;
        let mut id = [0; DIGEST_BYTES];
        hex::decode_to_slice(text, &mut id).ok().map(|()| Self(id))
    }

    /// Returns the id that a file takes along when it moves from a key to the bucket `target`.
    pub(super) fn moving((source, key): (&Bucket, &str), version: &Object, target: &Bucket) -> Option<Self> {
        if !has_marks(source) || !has_marks(target) || is_folder(key) {
            return None;
        }
        Self::stored_in(version).or_else(|| (!is_temporary(key)).then(|| Self::of_key(source.id, key)))
    }

    pub(super) fn random(entropy: &dyn Entropy) -> Self {
        let mut id = [0; DIGEST_BYTES];
        entropy.fill(&mut id);
        Self(id)
    }

    /// Replaces the id in the user metadata of a version.
    pub(super) fn store(id: Option<Self>, metadata: &mut Vec<(String, String)>) {
        Self::write(FILE_ID, id, metadata);
    }

    /// Replaces the id that [`Self::saved_in`] returns.
    pub(super) fn store_saved(id: Option<Self>, metadata: &mut Vec<(String, String)>) {
        Self::write(SAVED_ID, id, metadata);
    }

    fn write(pair: &str, id: Option<Self>, metadata: &mut Vec<(String, String)>) {
        metadata.retain(|(name, _)| name != pair);
        metadata.extend(id.map(|id| (pair.to_owned(), id.to_string())));
    }
}

impl std::fmt::Display for FileId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// Returns the date of a folder's marker, or of the one that a restore has copied. It tells the folders of one name apart.
pub(crate) fn folder_creation(marker: &Object) -> Timestamp {
    let pair = marker.body.user_metadata.iter().find(|(name, _)| name == FOLDER_CREATION);
    pair.and_then(|(_, text)| text.parse().ok()).map_or(marker.head.modified, Timestamp::from_millis)
}

/// Keeps the result of [`folder_creation`] in a marker that is about to get a new date.
pub(super) fn keep_folder_creation(marker: &mut Object) {
    let pair = (FOLDER_CREATION.to_owned(), folder_creation(marker).as_millis().to_string());
    marker.body.user_metadata.retain(|(name, _)| name != FOLDER_CREATION);
    marker.body.user_metadata.push(pair);
}

fn short_digest(texts: &[&str]) -> [u8; DIGEST_BYTES] {
    let add = |digest: Sha256, text: &&str| digest.chain_update(text.len().to_be_bytes()).chain_update(text);
    let digest = texts.iter().fold(Sha256::new(), add).finalize();
    std::array::from_fn(|index| digest[index])
}

/// Returns a short digest of some texts.
pub fn digest(texts: &[&str]) -> String {
    hex::encode(short_digest(texts))
}

/// Returns the digest of a key.
pub(super) fn key_id(bucket: BucketId, key: &str) -> String {
    FileId::of_key(bucket, key).to_string()
}

/// Returns the metadata that gives an id to the folder at a key.
fn bound_id(id: &str, bucket: BucketId, key: &str, epoch: &FolderEpoch) -> String {
    format!("{id}{}", digest(&[id, &key_id(bucket, key), &epoch.of_ids]))
}

impl Folders<'_> {
    /// Returns the id of a folder. Only in a bucket with an epoch does it stay when the folder moves.
    pub async fn folder_id(
        self,
        (bucket, epoch): (BucketId, Option<&FolderEpoch>),
        key: &str,
        marker: Option<&Object>,
    ) -> Result<String, Error> {
        let Some(epoch) = epoch else { return Ok(key_id(bucket, key)) };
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
        Ok(digest(&[&key_id(bucket, key), &epoch.of_ids, &moved.map_or(0, |row| row.revision).to_string()]))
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
