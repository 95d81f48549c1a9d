//! A page of the timeline. Times are local: seconds since 1970 on the clock of the camera, so a photo keeps its day in any time zone.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use serde::Deserialize;
use serde::Serialize;
use time::OffsetDateTime;

use super::library::MediaFile;
use super::library::PhotoLibrary;
use crate::ops::Error;
use crate::ops::files::FileLayer;
use crate::ops::files::OpenBucket;
use crate::ops::files::invalid;
use crate::ops::files::list::FileEntry;
use crate::ops::files::search::FolderName;
use crate::ops::files::search::ROWS_MAX;

/// Items of a page: some screens.
const PAGE: usize = 200;

/// Longest film of a Live Photo in milliseconds. Most have three seconds.
const MOTION_MAX: u32 = 6000;

/// Bound for the offset of a time zone, in seconds.
const ZONE_MAX: u64 = 15 * 3600;

/// Time, bucket and key of an item. The timeline descends in this order.
type TimelinePosition = (i64, String, String);

/// A request for a page of the timeline.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TimelineQuery {
    within: Option<FolderName>,
    /// Seconds by which the reader's clock is ahead of UTC, for files without a local time.
    zone: i64,
    after: Option<TimelinePosition>,
    /// `true` if the first page may lack the latest changes. It is then `pending`.
    accepts_outdated: bool,
}

/// A photo, a film, or both as a Live Photo.
#[derive(Serialize)]
struct TimelineItem {
    #[serde(flatten)]
    file: FileEntry,
    /// The capture date, or else the date of the file.
    taken: i64,
    /// In milliseconds.
    duration: Option<u32>,
    /// The film of a Live Photo.
    motion: Option<FileEntry>,
    #[serde(skip)]
    position: TimelinePosition,
}

/// A page of the timeline.
#[derive(Default, Serialize)]
pub struct TimelinePage {
    entries: Vec<TimelineItem>,
    next: Option<TimelinePosition>,
    /// The starts of all months that have items.
    months: BTreeSet<i64>,
    /// `true` if some capture dates have not been read yet, or the page is outdated.
    pending: bool,
    /// `false` if a place exceeds a limit, is unavailable, or may only be listed folder by folder.
    complete: bool,
}

/// The files of one place from which a request selects its page.
pub(super) struct TimelineSource {
    pub(super) library: Arc<PhotoLibrary>,
    pub(super) is_outdated: bool,
    /// `true` if this request has already found that its caller may see all these files.
    pub(super) is_authorized: bool,
}

fn local_time(file: &MediaFile, zone: i64) -> i64 {
    match file.capture.get().and_then(|capture| Some((capture.time?, capture.is_local))) {
        Some((time, true)) => time,
        Some((time, false)) => time + zone,
        None => file.facts.date.as_secs() as i64 + zone,
    }
}

fn start_of_month(time: i64) -> i64 {
    let first = OffsetDateTime::from_unix_timestamp(time).and_then(|at| at.date().replace_day(1));
    first.map_or(time, |day| day.midnight().assume_utc().unix_timestamp())
}

/// Returns the other half of a Live Photo. Cameras reuse their names, so the dates must agree too.
fn other_half<'a>(library: &'a PhotoLibrary, file: &MediaFile) -> Option<&'a MediaFile> {
    let other = library.files.get(file.namesake? as usize)?;
    let (own, others) = (file.capture.get()?, other.capture.get()?);
    let is_near = local_time(file, 0).abs_diff(local_time(other, 0)) <= ZONE_MAX;
    (is_near && own.duration.or(others.duration)? <= MOTION_MAX).then_some(other)
}

/// Returns the files with their times, in the order of the timeline.
fn newest_first(library: &PhotoLibrary, zone: i64) -> Vec<(i64, &MediaFile)> {
    let mut sorted = Vec::from_iter(library.files.iter().rev().map(|file| (local_time(file, zone), file)));
    sorted.sort_by_key(|(time, _)| Reverse(*time));
    sorted
}

/// Returns the items that decide the first page of a caller who may read them: the newest, and one of each month.
pub(super) fn first_page_files(library: &PhotoLibrary, zone: i64) -> Vec<&MediaFile> {
    let (mut files, mut month) = (Vec::new(), i64::MAX);
    for (time, file) in newest_first(library, zone) {
        if (files.len() <= PAGE || time < month) && !(file.is_film && other_half(library, file).is_some()) {
            month = start_of_month(time);
            files.push(file);
        }
    }
    files
}

impl FileLayer<'_> {
    /// Returns a page of the photos and films below one folder, or in all places of the caller. The newest come first.
    pub async fn timeline(&self, query: &TimelineQuery) -> Result<TimelinePage, Error> {
        if query.zone.unsigned_abs() > ZONE_MAX {
            return Err(invalid("A time zone is at most 15 hours from UTC."));
        }
        let (places, complete) = self.photo_places(query.within.as_ref()).await?;
        let (mut page, mut rows) = (TimelinePage { complete, ..TimelinePage::default() }, 0);
        for (bucket, top) in places {
            if rows < ROWS_MAX
                && let Some(source) =
                    self.service.if_available(Box::pin(self.timeline_source(query, &bucket, &top)).await)?
            {
                self.add_to_timeline(&mut page, query, &bucket, &source).await?;
                page.pending |= source.is_outdated;
                page.complete &= source.library.is_complete;
                rows += source.library.rows;
            } else {
                page.complete = false;
            }
        }
        if page.entries.len() > PAGE {
            page.entries.pop();
            page.next = page.entries.last().map(|item| item.position.clone());
        }
        Ok(page)
    }

    /// Returns the library of a place, or an excerpt that is enough for the query.
    async fn timeline_source(
        &self,
        query: &TimelineQuery,
        bucket: &OpenBucket,
        top: &str,
    ) -> Result<TimelineSource, Error> {
        let is_first = query.after.is_none() && query.within.is_none();
        if is_first
            && let Some(excerpt) = self.excerpt(bucket, top, query.zone, query.accepts_outdated).await?
        {
            return Ok(excerpt);
        }
        let library = self.dated_library(bucket, top).await?;
        if is_first {
            self.store_excerpt(bucket, &library, query.zone).await;
        }
        Ok(TimelineSource { library, is_outdated: false, is_authorized: false })
    }

    /// Keeps one item more than a page has, which shows that another page follows.
    async fn add_to_timeline(
        &self,
        page: &mut TimelinePage,
        query: &TimelineQuery,
        bucket: &OpenBucket,
        source: &TimelineSource,
    ) -> Result<(), Error> {
        let library = &source.library;
        let sorted = newest_first(library, query.zone);
        let start = query.after.as_ref().map_or(0, |(after, name, key)| {
            let after = (*after, name.as_str(), key.as_str());
            sorted.partition_point(|(time, file)| (*time, bucket.name.as_str(), &*file.key) >= after)
        });
        let (mut month, mut added) = (i64::MAX, 0);
        for (index, (time, file)) in sorted.into_iter().enumerate() {
            // Outside the page, one decision for each month is enough.
            let is_on_page = index >= start && added <= PAGE;
            if (is_on_page || time < month)
                && let Some(item) = self.timeline_item(bucket, source, file, time).await?
            {
                month = start_of_month(time);
                page.months.insert(month);
                page.entries.extend(is_on_page.then_some(item));
                added += usize::from(is_on_page);
            }
        }
        page.entries.sort_by(|one, other| other.position.cmp(&one.position));
        page.entries.truncate(PAGE + 1);
        let pending = library.files.iter().filter(|file| file.is_pending());
        page.pending |= self.first_readable(bucket, &library.top, pending).await?.is_some();
        Ok(())
    }

    /// Returns `None` if the caller may not read the file, or gets it with its photo.
    async fn timeline_item(
        &self,
        bucket: &OpenBucket,
        source: &TimelineSource,
        file: &MediaFile,
        taken: i64,
    ) -> Result<Option<TimelineItem>, Error> {
        let library = &source.library;
        let other = self.first_readable(bucket, &library.top, other_half(library, file)).await?;
        if file.is_film && other.is_some()
            || !source.is_authorized && !self.may_know(bucket, &library.top, &file.key).await?
        {
            return Ok(None);
        }
        let entry = |file: &MediaFile| {
            FileEntry::new(bucket.name.as_str(), file.key.to_string(), Some(file.facts), false)
        };
        Ok(Some(TimelineItem {
            file: entry(file),
            taken,
            duration: file.capture.get().and_then(|capture| capture.duration),
            motion: other.map(entry),
            position: (taken, bucket.name.to_string(), file.key.to_string()),
        }))
    }
}
