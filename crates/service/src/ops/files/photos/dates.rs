//! Reads capture dates from files, a batch in each call. Each read is authorized as a GetObject of the caller.

use std::collections::HashMap;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use super::library::LibraryAge;
use super::library::MediaFile;
use super::library::PhotoLibrary;
use crate::ops::Error;
use crate::ops::files::FileLayer;
use crate::ops::files::OpenBucket;
use crate::ops::files::search::FolderName;
use crate::ops::files::search::ROWS_MAX;
use crate::ops::files::thumbnail::ShownVersion;
use crate::s3::error_code::ErrorCode;
use crate::store::captures::content_id;
use crate::store::records::StoredCapture;
use crate::sys::timer;
use crate::thumbnail::capture::Capture;
use crate::thumbnail::capture::CaptureReader;

/// Time after which a call begins no further file. Other people's calls wait for it.
const BATCH_TIME: Duration = Duration::from_secs(1);

/// Bucket and key of a place, and the id of a content. In the order of these ids, a batch writes few rows.
type DatesPosition = (String, String, u64);

/// A request to read the next capture dates.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DatesQuery {
    within: Option<FolderName>,
    after: Option<DatesPosition>,
}

/// The result of one batch.
#[derive(Default, Serialize)]
pub struct DatesBatch {
    read: usize,
    /// Files that cannot be read now. The next pass tries them again.
    failed: usize,
    /// `None` at the end of a pass.
    next: Option<DatesPosition>,
}

impl FileLayer<'_> {
    /// Returns the current library of a place with all stored capture dates.
    pub(super) async fn dated_library(
        &self,
        bucket: &OpenBucket,
        top: &str,
    ) -> Result<Arc<PhotoLibrary>, Error> {
        let library = self.library(bucket, top, LibraryAge::Current).await?;
        let undated = || library.files.iter().filter(|file| file.capture.get().is_none());
        let stored =
            self.store().captures().get(bucket.name.as_str(), undated().map(|file| file.content)).await?;
        let stored: HashMap<_, _> = stored.iter().map(|entry| (entry.content, entry)).collect();
        for file in undated() {
            if let Some(&&StoredCapture { time, is_local, duration, .. }) = stored.get(&file.content) {
                file.capture.get_or_init(|| Capture { time, is_local, duration });
            }
        }
        Ok(library)
    }

    /// Reads capture dates in the first place that lacks some.
    pub async fn read_capture_dates(&self, query: &DatesQuery) -> Result<DatesBatch, Error> {
        let mut rows = 0;
        for (bucket, top) in self.photo_places(query.within.as_ref()).await?.0 {
            let after =
                query.after.as_ref().map(|(bucket, top, content)| (bucket.as_str(), top.as_str(), *content));
            let is_due = |content| Some((bucket.name.as_str(), top.as_str(), content)) > after;
            if rows >= ROWS_MAX || !is_due(u64::MAX) {
                continue;
            }
            let Some(library) = self.service.if_available(self.dated_library(&bucket, &top).await)? else {
                continue;
            };
            let mut due =
                Vec::from_iter(library.files.iter().filter(|file| file.is_pending() && is_due(file.content)));
            due.sort_unstable_by_key(|file| file.content);
            let (batch, entries) = self.read_batch(&bucket, &top, &due).await?;
            if !entries.is_empty() {
                let all = (top.is_empty() && library.is_complete)
                    .then(|| HashSet::<u64>::from_iter(library.files.iter().map(|file| file.content)));
                let is_in_use = |content| all.as_ref().is_none_or(|all| all.contains(&content));
                if let Err(error) =
                    self.store().captures().add(bucket.name.as_str(), entries, is_in_use).await
                {
                    self.service.thumbnails.report_unstored(&error);
                }
            }
            if batch.next.is_some() {
                return Ok(batch);
            }
            rows += library.rows;
        }
        Ok(DatesBatch::default())
    }

    async fn read_batch(
        &self,
        bucket: &OpenBucket,
        top: &str,
        due: &[&MediaFile],
    ) -> Result<(DatesBatch, Vec<StoredCapture>), Error> {
        let (mut batch, mut entries) = (DatesBatch::default(), Vec::new());
        if due.is_empty() {
            return Ok((batch, entries));
        }
        let _turn =
            self.service.thumbnails.libraries.date_readers.reserve(&self.context.budget_holder(), 1).await?;
        let (mut reader, start) = (CaptureReader::default(), timer::now());
        for copies in due.chunk_by(|one, next| one.content == next.content) {
            let Some(file) = self.first_readable(bucket, top, copies.iter().copied()).await? else {
                continue;
            };
            match Box::pin(self.read_capture(&mut reader, bucket, file)).await {
                Ok(capture @ Capture { time, is_local, duration }) => {
                    copies.iter().for_each(|copy| _ = copy.capture.set(capture));
                    entries.push(StoredCapture { content: file.content, time, is_local, duration });
                    batch.read += 1;
                }
                Err(error) if error.code == ErrorCode::NoSuchKey => {}
                Err(error) => {
                    if batch.failed == 0 {
                        let (bucket, key) = (bucket.name.as_str(), &*file.key);
                        tracing::warn!(error = %error.message, bucket, key, "a capture date cannot be read");
                    }
                    batch.failed += 1;
                }
            }
            batch.next = Some((bucket.name.to_string(), top.to_owned(), file.content));
            if timer::since(start) >= BATCH_TIME {
                break;
            }
        }
        Ok((batch, entries))
    }

    /// Returns `NoSuchKey` also if the file was replaced after the scan.
    async fn read_capture(
        &self,
        reader: &mut CaptureReader,
        bucket: &OpenBucket,
        file: &MediaFile,
    ) -> Result<Capture, Error> {
        let found = self
            .service
            .readable_file(self.context, &bucket.name, &file.key, ShownVersion::Object(None))
            .await?;
        let head = &found.version.record.head;
        if content_id(head) != file.content {
            return Err(Error::no_such_key(&file.key));
        }
        reader.read(head.size, async |range| found.read(self.store(), range).await).await
    }

    pub(super) async fn first_readable<'f>(
        &self,
        bucket: &OpenBucket,
        top: &str,
        files: impl IntoIterator<Item = &'f MediaFile>,
    ) -> Result<Option<&'f MediaFile>, Error> {
        for file in files {
            if self.may_know(bucket, top, &file.key).await? {
                return Ok(Some(file));
            }
        }
        Ok(None)
    }
}
