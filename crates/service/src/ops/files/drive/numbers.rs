//! Finds a picture or film by the number that sync clients know it by. No row leads from a number to a key, so a lookup searches the
//! libraries of the caller's places. It scans a place again only if no library has the number and the place may have changed.

use super::BucketPath;
use super::Drive;
use super::DrivePath;
use super::PlaceList;
use super::entry::client_id;
use super::not_found;
use crate::base::BucketId;
use crate::ops::Error;
use crate::ops::files::object_key;
use crate::ops::files::photos::library::LibraryAge;
use crate::ops::files::photos::library::PhotoLibrary;
use crate::ops::files::search::ROWS;
use crate::ops::files::search::ROWS_MAX;
use crate::store::file_ids::FileId;

/// Returns the number of the file or folder with an id. It has 52 bits, which JavaScript can represent.
pub fn file_number(id: &str, fingerprint: &str) -> Option<u64> {
    u64::from_str_radix(client_id(id, fingerprint).get(..13)?, 16).ok()
}

/// Returns the key of the file with a number. The fingerprint is the same as long as the server runs.
async fn key_in(library: &PhotoLibrary, bucket: BucketId, number: u64, fingerprint: &str) -> Option<String> {
    let numbers = library.numbers.get_or_init(|| async {
        let mut numbers = Vec::with_capacity(library.files.len());
        for files in library.files.chunks(ROWS) {
            let ids = files.iter().map(|file| file.id.unwrap_or_else(|| FileId::of_key(bucket, &file.key)));
            numbers.extend(ids.map(|id| file_number(&id.to_string(), fingerprint).unwrap_or(0)));
            tokio::task::yield_now().await;
        }
        numbers
    });
    let position = numbers.await.iter().position(|known| *known == number)?;
    Some(library.files[position].key.to_string())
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
        // The file may have moved since it was found, and another one may have its key.
        let is_at = async |bucket: BucketId, key: &str| {
            let file = self.files.store().objects().get(bucket, &object_key(key)?).await?;
            let id = file.map(|file| FileId::of(bucket, key, &file.record).to_string());
            Ok::<_, Error>(id.and_then(|id| file_number(&id, fingerprint)) == Some(number))
        };
        if let Some((bucket, stem)) = known.get(&(caller.clone(), number))
            && let Some(open) = self.files.find(&bucket).await?
            && is_at(open.id(), &stem).await?
        {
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
        for may_scan in [false, true] {
            for (name, top) in &roots {
                let Some(bucket) = files.find(name).await?.filter(|_| read < ROWS_MAX) else { continue };
                let library = match may_scan {
                    false => service.thumbnails.libraries.last(bucket.id(), top),
                    true => Some(files.library(&bucket, top, LibraryAge::Recent).await?),
                };
                let Some(library) = library else { continue };
                if let Some(stem) = key_in(&library, bucket.id(), number, fingerprint).await
                    && is_at(bucket.id(), &stem).await?
                {
                    known.insert((caller, number), (name.clone(), stem.clone()));
                    return Ok(BucketPath { bucket: name.clone(), stem });
                }
                read += if may_scan { library.rows } else { 0 };
            }
        }
        Err(not_found())
    }
}
