//! The files of a large place that the first page of its timeline needs, stored as the preview of that folder.
//!
//! An excerpt only says where to look. Each use reads the rows of its files and decides on them, so an outdated one lacks new photos,
//! but shows none that is deleted or forbidden.

use super::library::MediaFile;
use super::library::PhotoLibrary;
use super::timeline::TimelineSource;
use super::timeline::first_page_files;
use crate::ops::Error;
use crate::ops::files::FileLayer;
use crate::ops::files::OpenBucket;
use crate::ops::files::thumbnail::LARGE_TIME;
use crate::store::previews::PreviewName;
use crate::store::previews::excerpt::StoredExcerpt;
use crate::thumbnail::capture::Capture;

/// Objects from which a place gets an excerpt. Listing fewer is as fast as reading one. The places of the simulator are small.
const ROWS_MIN: usize = if cfg!(feature = "testing") { 2 } else { 1000 };

impl FileLayer<'_> {
    /// Returns the excerpt of a place.
    pub(super) async fn excerpt(
        &self,
        bucket: &OpenBucket,
        top: &str,
        zone: i64,
        accepts_outdated: bool,
    ) -> Result<Option<TimelineSource>, Error> {
        let stored = self.service.stored_preview(PreviewName::of_folder(bucket.id(), top)).await;
        let Some(stored) =
            stored.and_then(|json| serde_json::from_slice::<StoredExcerpt<Option<Capture>>>(&json).ok())
        else {
            return Ok(None);
        };
        let state = self.store().folders().folder_state(&bucket.row.record, top).await?;
        let (mut is_outdated, mut files) = (state != stored.state || zone != stored.zone, Vec::new());
        if state.is_none() || is_outdated && !accepts_outdated {
            return Ok(None);
        }
        let keys = Vec::from_iter(stored.files.iter().map(|(key, ..)| &**key));
        let objects = self.store().current_records(bucket.id(), &keys).await?;
        for ((key, content, capture), object) in stored.files.into_iter().zip(objects) {
            match object.map(|object| MediaFile::new(key.into(), &object)) {
                // Only the whole library has the files that this caller sees in its place.
                Some(file) if !self.may_know(bucket, top, &file.key).await? => return Ok(None),
                Some(file) if file.content == content => {
                    capture.into_iter().for_each(|capture| _ = file.capture.set(capture));
                    files.push(file);
                }
                _ if accepts_outdated => is_outdated = true,
                _ => return Ok(None),
            }
        }
        let library = PhotoLibrary::new(top, files, stored.rows, stored.is_complete).into();
        Ok(Some(TimelineSource { library, is_outdated, is_authorized: true }))
    }

    /// Stores the excerpt of a library, if it is large or has one.
    pub(super) async fn store_excerpt(&self, bucket: &OpenBucket, library: &PhotoLibrary, zone: i64) {
        let name = || PreviewName::of_folder(bucket.id(), &library.top);
        let stored = self.service.stored_preview(name()).await;
        if library.rows < ROWS_MIN && stored.is_none() || library.state.is_none() {
            return;
        }
        // Another request can add dates meanwhile, so this comes before the sorting.
        let state = library.state.clone().filter(|_| !library.files.iter().any(MediaFile::is_pending));
        let chosen = first_page_files(library, zone);
        let namesakes = chosen.iter().filter_map(|file| library.files.get(file.namesake? as usize));
        let entry = |file: &MediaFile| (file.key.clone(), file.content, file.capture.get().copied());
        let mut files = Vec::from_iter(chosen.iter().copied().chain(namesakes).map(entry));
        files.sort_unstable_by(|one, other| one.0.cmp(&other.0));
        files.dedup_by(|one, other| one.0 == other.0);
        let excerpt =
            StoredExcerpt { state, zone, rows: library.rows, is_complete: library.is_complete, files };
        if let Ok(json) = serde_json::to_vec(&excerpt)
            && stored.is_none_or(|stored| stored != json)
        {
            self.service.store_preview(name(), &json, Some(LARGE_TIME)).await;
        }
    }
}
