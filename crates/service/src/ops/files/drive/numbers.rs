//! Finds a picture or film by the number that sync clients know it by. The number is a digest of the key, and there is no index:
//! a lookup reads the rows of the caller's places as a search does, and remembers the neighbours of its result.

use super::BucketPath;
use super::Drive;
use super::DrivePath;
use super::PlaceList;
use super::entry::client_id;
use super::not_found;
use crate::ops::Error;
use crate::store::file_ids::file_id;
use crate::store::sharing::is_folder;
use crate::thumbnail::is_picture_name;

/// Rows that are read at once.
const ROWS: usize = 2000;

/// Rows that a lookup reads.
const ROWS_MAX: usize = 2_000_000;

/// Returns the number of the file or folder with an id. It has 52 bits, which JavaScript can represent.
pub fn file_number(id: &str, fingerprint: &str) -> Option<u64> {
    u64::from_str_radix(client_id(id, fingerprint).get(..13)?, 16).ok()
}

impl DrivePath {
    /// Returns the path of the picture or film with a number.
    pub fn numbered(number: u64, fingerprint: &str) -> Self {
        Self { names: Vec::new(), is_sync: true, number: Some((number, fingerprint.to_owned())) }
    }
}

impl Drive<'_> {
    /// Returns the place of a picture. The caller need not be allowed to read it.
    pub(super) async fn find_picture(
        &self,
        number: u64,
        fingerprint: &str,
        is_person: bool,
    ) -> Result<BucketPath, Error> {
        let (service, caller) = (self.files.service, self.files.context.budget_holder());
        let known = &service.thumbnails.numbered;
        if let Some((bucket, stem)) = known.get(&(caller.clone(), number)) {
            return Ok(BucketPath { bucket, stem });
        }
        let (files, mut read) = (service.files(self.files.context).await?, 0);
        let places = files.places().await?;
        let roots = match is_person {
            true => places.roots(),
            false => self
                .mounts(&places, PlaceList::Top)
                .await?
                .into_iter()
                .map(|mount| (mount.path.bucket, mount.path.stem))
                .collect(),
        };
        for (name, top) in roots {
            let Some(bucket) = files.find(&name).await? else { continue };
            let (mut after, limit) = (None::<String>, if is_folder(&top) { ROWS } else { 1 });
            while read < ROWS_MAX {
                let rows =
                    files.store().current_objects((bucket.id(), &top), after.as_deref(), limit).await?;
                (read, after) = (read + rows.len(), rows.get(ROWS - 1).map(|(key, _)| key.clone()));
                let numbered =
                    |key: String| Some((file_number(&file_id(bucket.id(), &key), fingerprint)?, key));
                let pictures = Vec::from_iter(
                    rows.into_iter()
                        .map(|(key, _)| key)
                        .filter(|key| is_picture_name(key))
                        .filter_map(numbered),
                );
                if let Some((_, stem)) = pictures.iter().find(|(found, _)| *found == number).cloned() {
                    for (number, key) in pictures {
                        known.insert((caller.clone(), number), (name.clone(), key));
                    }
                    return Ok(BucketPath { bucket: name, stem });
                }
                if after.is_none() {
                    break;
                }
                tokio::task::yield_now().await;
            }
        }
        Err(not_found())
    }
}
