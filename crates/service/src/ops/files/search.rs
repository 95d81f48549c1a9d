//! Finds files and folders by any part of their names. There is no index: a search reads the rows of the caller's places.

use serde::Deserialize;
use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::authors::AuthorNames;
use super::check_folder;
use super::invalid;
use super::list::FileEntry;
use super::list::FileFacts;
use super::names;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::s3::date::parse_iso;
use crate::s3::operation::Operation;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::records;
use crate::store::sharing::is_folder;

/// Results of a search.
const RESULTS_MAX: usize = 200;

/// Rows that a search reads.
pub(super) const ROWS_MAX: usize = 2_000_000;

/// Rows that are read at once.
pub(super) const ROWS: usize = 2000;

/// Words of a search, and extensions of its filter.
const TERMS_MAX: usize = 100;

/// A folder of a bucket.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FolderName {
    pub(super) bucket: String,
    pub(super) folder: String,
}

/// A search.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SearchQuery {
    /// Words that all occur in the name.
    text: String,
    extensions: Vec<String>,
    since: Option<String>,
    until: Option<String>,
    within: Option<FolderName>,
    /// `true` for files only, in the order of their uploads.
    recent: bool,
}

/// The newest results of a search.
#[derive(Serialize)]
pub struct SearchResults {
    entries: Vec<FileEntry>,
    total: u64,
    /// `false` if the places have more than [`ROWS_MAX`] files, or if one is unavailable.
    complete: bool,
}

/// A result with its time for the order, its bucket and its key. Folders come first.
type FoundEntry = (u64, String, String, Option<FileFacts>, Option<Author>);

/// A running search.
struct Search {
    words: Vec<String>,
    endings: Vec<String>,
    dates: std::ops::RangeInclusive<Timestamp>,
    is_recent: bool,
    finds_folders: bool,
    rows: usize,
    total: u64,
    found: Vec<FoundEntry>,
    /// Results before this time cannot be among the newest.
    least: u64,
}

impl Search {
    fn new(query: &SearchQuery) -> Result<Self, Error> {
        let date = |text: &Option<String>, default| {
            text.as_ref()
                .map_or(Some(Timestamp::from_millis(default)), |text| parse_iso(text))
                .ok_or_else(|| invalid("The date cannot be read."))
        };
        let words: Vec<String> = names::fold(&query.text).split_whitespace().map(str::to_owned).collect();
        if words.len().max(query.extensions.len()) > TERMS_MAX {
            return Err(invalid("A search can have 100 words and 100 extensions."));
        }
        Ok(Self {
            words,
            endings: query
                .extensions
                .iter()
                .map(|extension| format!(".{}", names::fold(extension)))
                .collect(),
            dates: date(&query.since, 0)?..=date(&query.until, u64::MAX)?,
            is_recent: query.recent,
            finds_folders: !query.recent
                && query.extensions.is_empty()
                && query.since.is_none()
                && query.until.is_none(),
            rows: 0,
            total: 0,
            found: Vec::new(),
            least: 0,
        })
    }

    fn matches(&self, key: &str) -> bool {
        let name = names::fold(names::split(key).1.trim_end_matches('/'));
        self.words.iter().all(|word| name.contains(word))
            && (self.endings.is_empty() || self.endings.iter().any(|ending| name.ends_with(ending)))
    }

    /// Examines an object, and those of its folders that the previous key is not in. Returns the keys that match.
    fn visit<'k>(&mut self, (previous, key): (&str, &'k str), object: &records::Object) -> Vec<&'k str> {
        self.rows += 1;
        let mut hits = Vec::new();
        if self.finds_folders {
            let folders = key.match_indices('/').map(|(slash, _)| &key[..=slash]);
            hits.extend(folders.filter(|folder| !previous.starts_with(folder) && self.matches(folder)));
        }
        if !is_folder(key) && self.matches(key) && self.dates.contains(&FileFacts::of(object).date) {
            hits.push(key);
        }
        hits
    }

    /// Adds a result of [`Self::visit`] for this object.
    fn add(&mut self, (bucket, key): (&str, &str), object: &records::Object) {
        let file = (!is_folder(key)).then_some(object);
        let time = file
            .map(FileFacts::of)
            .map_or(u64::MAX, |facts| if self.is_recent { facts.uploaded } else { facts.date }.as_millis());
        self.total += 1;
        if time >= self.least {
            let author = file.and_then(|file| AuthorRole::Writer.read(file));
            self.found.push((time, bucket.to_owned(), key.to_owned(), file.map(FileFacts::of), author));
        }
        if self.found.len() >= RESULTS_MAX * 8 {
            self.cut();
            self.least = self.found.last().map_or(0, |last| last.0);
        }
    }

    fn cut(&mut self) {
        self.found.sort_by_key(|found| std::cmp::Reverse(found.0));
        self.found.truncate(RESULTS_MAX);
    }
}

impl FileLayer<'_> {
    /// Searches one folder with its subfolders, or all places of the caller.
    pub async fn search(&self, query: &SearchQuery) -> Result<SearchResults, Error> {
        let (mut search, mut has_all_places) = (Search::new(query)?, true);
        if let Some(FolderName { bucket, folder }) = &query.within {
            let bucket = self.open(bucket).await?;
            check_folder(folder)?;
            self.require(&bucket, FileAccess::ListAll(folder)).await?;
            self.search_folder(&mut search, &bucket, (folder, folder)).await?;
        } else {
            for (bucket, key) in self.places().await?.roots() {
                let Some(bucket) = self.find(&bucket).await? else { continue };
                has_all_places &=
                    self.service.if_available(self.search_place(&mut search, &bucket, &key).await)?.is_some();
            }
        }
        search.cut();
        let (mut entries, mut authors) = (Vec::new(), AuthorNames::default());
        for (_, bucket, key, facts, author) in search.found {
            entries.push(
                FileEntry::new(&bucket, key, facts, false).with_author(authors.of(self, author).await?),
            );
        }
        Ok(SearchResults { entries, total: search.total, complete: has_all_places && search.rows < ROWS_MAX })
    }

    async fn search_place(&self, search: &mut Search, bucket: &OpenBucket, key: &str) -> Result<(), Error> {
        // The folders above a shared one are not the caller's.
        let parent = names::split(key).0;
        if is_folder(key) && self.allows(bucket, FileAccess::ListAll(key)).await? {
            self.search_folder(search, bucket, (parent, key)).await?;
        } else if !is_folder(key)
            && self.allows(bucket, FileAccess::Object(Operation::GetObject, key)).await?
            && let Some(object) = self.store().objects().get(bucket.id(), &super::object_key(key)?).await?
        {
            for hit in search.visit((parent, key), &object.record) {
                search.add((bucket.name.as_str(), hit), &object.record);
            }
        }
        Ok(())
    }

    /// Searches all keys in `folder`, except in subfolders that the caller may not list. The folders of `known` are no results.
    async fn search_folder(
        &self,
        search: &mut Search,
        bucket: &OpenBucket,
        (known, folder): (&str, &str),
    ) -> Result<(), Error> {
        let mut after: Option<String> = None;
        // Neighbouring results are mostly in one folder.
        let mut decided: Option<(String, bool)> = None;
        while search.rows < ROWS_MAX {
            let rows = self.store().current_objects((bucket.id(), folder), after.as_deref(), ROWS).await?;
            let has_more = rows.len() == ROWS;
            for (key, object) in rows {
                for hit in search.visit((after.as_deref().unwrap_or(known), &key), &object.record) {
                    let listed = names::listed_by(hit);
                    if decided.as_ref().is_none_or(|(last, _)| last != listed) {
                        let is_allowed = self.allows(bucket, FileAccess::List(listed)).await?;
                        decided = Some((listed.to_owned(), is_allowed));
                    }
                    if matches!(decided, Some((_, true))) {
                        search.add((bucket.name.as_str(), hit), &object.record);
                    }
                }
                after = Some(key);
            }
            if !has_more {
                break;
            }
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}
