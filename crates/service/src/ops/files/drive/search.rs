//! Finds the files below a folder of a drive by media type and date, for the galleries of phone apps. It reads all their rows.
//!
//! An app takes a file that a reply lacks for deleted, so a search is complete or an error.

use std::cmp::Ordering;
use std::ops::RangeInclusive;

use super::BucketPath;
use super::Drive;
use super::DriveLocation;
use super::PlaceList;
use super::content::media_type;
use super::entry::DriveEntry;
use super::listing::DriveListing;
use super::listing::UndecidedFiles;
use super::mounts::LISTS;
use super::mounts::Mount;
use super::mounts::shown_in_home;
use crate::ops::Error;
use crate::ops::files::FileAccess;
use crate::ops::files::OpenBucket;
use crate::ops::files::invalid;
use crate::ops::files::list::FileFacts;
use crate::ops::files::names;
use crate::ops::files::search::ROWS;
use crate::ops::files::search::ROWS_MAX;
use crate::s3::error_code::ErrorCode;
use crate::store::records;

/// Results of a search. They are in memory while the reply is sent, at about 600 bytes each.
const RESULTS_MAX: usize = 10_000;

/// Longest media type of a result (RFC 6838, section 4.2).
const TYPE_BYTES_MAX: usize = 255;

/// A condition on a file.
pub enum FileFilter {
    All(Vec<Self>),
    Any(Vec<Self>),
    /// Its media type begins with this text.
    TypePrefix(String),
    /// Its date, in seconds since 1970.
    Dated(RangeInclusive<i64>),
}

/// A search. The results are in the order of their dates, and then of their names.
pub struct DriveSearch {
    pub filter: FileFilter,
    pub is_descending: bool,
    pub limit: usize,
}

impl FileFilter {
    /// Returns whether a file with this media type and date meets the condition.
    pub fn matches(&self, media_type: &str, date: i64) -> bool {
        match self {
            Self::All(filters) => filters.iter().all(|filter| filter.matches(media_type, date)),
            Self::Any(filters) => filters.iter().any(|filter| filter.matches(media_type, date)),
            Self::TypePrefix(prefix) => {
                media_type.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix))
            }
            Self::Dated(dates) => dates.contains(&date),
        }
    }
}

/// The first results of a running search. Their names are paths below its folder.
struct FirstResults<'a> {
    search: &'a DriveSearch,
    entries: Vec<DriveEntry>,
    /// Files beyond this date cannot be among them.
    last_date: Option<u64>,
    rows: usize,
}

impl DriveSearch {
    fn compare<T: Ord>(&self, one: T, other: T) -> Ordering {
        if self.is_descending { other.cmp(&one) } else { one.cmp(&other) }
    }
}

/// Returns the date that the entry of a file has, in seconds.
fn date_of(object: &records::Object) -> u64 {
    FileFacts::of(object).date.as_secs().max(1)
}

impl FirstResults<'_> {
    fn wants(&self, key: &str, object: &records::Object) -> bool {
        let date = date_of(object);
        self.last_date.is_none_or(|last| self.search.compare(date, last).is_le())
            && self
                .search
                .filter
                .matches(media_type(key, object.body.headers.content_type.as_deref()), date as i64)
    }

    /// Keeps one result more than a reply can have, which shows that there are too many.
    fn cut(&mut self) {
        fn position(entry: &DriveEntry) -> (u64, &str) {
            (entry.date.as_secs(), names::split(&entry.name).1)
        }
        let limit = self.search.limit.min(RESULTS_MAX + 1);
        self.entries.sort_by(|one, other| self.search.compare(position(one), position(other)));
        self.entries.truncate(limit);
        self.last_date =
            self.entries.last().filter(|_| self.entries.len() == limit).map(|last| last.date.as_secs());
    }
}

impl Drive<'_> {
    /// Returns the matching files below a folder that the caller may read.
    pub async fn search(&self, at: &DriveLocation, search: &DriveSearch) -> Result<DriveListing, Error> {
        let searches = &self.files.service.thumbnails.libraries.searches;
        let turn = searches.reserve(&self.files.context.budget_holder(), 1).await?;
        let mut results = FirstResults { search, entries: Vec::new(), last_date: None, rows: 0 };
        if let Some(path) = &at.stored {
            let (bucket, folder) = (self.files.open(&path.bucket).await?, path.folder());
            self.files.require(&bucket, FileAccess::ListAll(&folder)).await?;
            let shown = |rest: &str| {
                let (first, rest) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
                (if at.list == Some(PlaceList::Top) { shown_in_home(first) } else { first.to_owned() }) + rest
            };
            self.search_below(&mut results, &bucket, path, &folder, &shown).await?;
        }
        for Mount { name, path, is_folder } in self.mounts_below(at).await? {
            let top = if is_folder { path.folder() } else { path.stem.clone() };
            let shown = |rest: &str| if is_folder { format!("{name}/{rest}") } else { name.clone() };
            let Some(bucket) = self.files.find(&path.bucket).await? else { continue };
            if is_folder && self.files.allows(&bucket, FileAccess::List(&top)).await? {
                self.files.require(&bucket, FileAccess::ListAll(&top)).await?;
            }
            if self.files.may_search(&bucket, &top).await? {
                match self.search_below(&mut results, &bucket, &path, &top, &shown).await {
                    Err(error) if error.code == ErrorCode::NoSuchKey => {}
                    searched => searched?,
                }
            }
        }
        if results.entries.len() > RESULTS_MAX {
            return Err(invalid("A search has at most 10,000 results. Set a limit, or a shorter period."));
        }
        Ok(DriveListing::of(results.entries, turn))
    }

    /// Returns the places below a location, with their paths from there as names.
    async fn mounts_below(&self, at: &DriveLocation) -> Result<Vec<Mount>, Error> {
        let Some(list) = at.list else { return Ok(Vec::new()) };
        let (places, mut mounts) = (self.files.places().await?, Vec::new());
        if list != PlaceList::Top || !at.is_person {
            return self.mounts(&places, list).await;
        }
        for (folder, list) in LISTS.into_iter().filter(|(_, list)| *list != PlaceList::Buckets) {
            let listed = self.mounts(&places, list).await?.into_iter();
            mounts.extend(listed.map(|mount| Mount { name: format!("{folder}/{}", mount.name), ..mount }));
        }
        Ok(mounts)
    }

    /// Searches the folder or file with the key `top`. `shown` turns the rest of a key into the name of a result.
    async fn search_below(
        &self,
        results: &mut FirstResults<'_>,
        bucket: &OpenBucket,
        path: &BucketPath,
        top: &str,
        shown: &dyn Fn(&str) -> String,
    ) -> Result<(), Error> {
        let maker = Box::pin(self.stored_entry(path, false)).await?.1;
        let (mut after, mut undecided) = (None::<String>, UndecidedFiles(Vec::new()));
        loop {
            let (page, mut files) =
                (self.files.objects_of_place(bucket.id(), top, after.as_deref()).await?, Vec::new());
            (results.rows, after) =
                (results.rows + page.len(), page.get(ROWS - 1).map(|(key, _)| key.clone()));
            if results.rows > ROWS_MAX {
                return Err(invalid("A search reads at most 2,000,000 files. Search in a subfolder."));
            }
            for (key, object) in page {
                files.extend(undecided.pass(&key).0);
                undecided.0.extend(results.wants(&key, &object.record).then_some((key, object)));
            }
            if after.is_none() {
                files.append(&mut undecided.0);
            }
            // Only the first files of a page need a decision.
            let mut files = Vec::from_iter(
                files
                    .iter()
                    .map(|(key, object)| ((date_of(&object.record), names::split(key).1), key, object)),
            );
            files.sort_by(|one, other| results.search.compare(one.0, other.0));
            let enough = results.entries.len().saturating_add(results.search.limit);
            for (_, key, object) in files {
                if results.entries.len() < enough
                    && let name = shown(&key[top.len()..])
                    && name.split('/').all(names::is_valid)
                    && self.files.may_know(bucket, top, key).await?
                {
                    let mut entry = DriveEntry { name, ..maker.file(key, &object.record) };
                    // These would let the files choose the memory of a search.
                    (entry.properties, entry.locks) = Default::default();
                    entry.content_type.take_if(|text| text.len() > TYPE_BYTES_MAX);
                    results.entries.push(entry);
                }
            }
            results.cut();
            if after.is_none() {
                return Ok(());
            }
        }
    }
}
