//! Lists a folder in the order of names, dates or sizes. Each page reads the whole folder, and keeps only its own entries.

use std::cmp::Ordering;
use std::collections::HashSet;

use serde::Deserialize;
use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use super::authors::AuthorNames;
use super::authors::ShownAuthor;
use super::check_folder;
use super::names;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::s3::date::iso;
use crate::s3::operation::Operation;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::file_tasks::FILE_DATE;
use crate::store::records;

/// Entries of a folder that are read.
const ENTRIES_MAX: u64 = 500_000;

/// Entries of a page.
const PAGE_MAX: usize = 5000;

/// Rows that are read at once. A large subfolder wastes one such read.
const ROWS: usize = 500;

/// Seconds from 1970 to the year 9999. A later date of a file is ignored.
const DATE_MAX: f64 = 253_370_764_800.0;

/// A file or folder in a reply.
#[derive(Serialize)]
pub struct FileEntry {
    bucket: String,
    key: String,
    size: u64,
    /// Date that the file had before its upload, or else the time of the upload.
    date: Option<String>,
    uploaded: Option<String>,
    etag: Option<String>,
    /// `true` if the entry has a link or a share.
    shared: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    author: Option<ShownAuthor>,
}

/// The properties of a file that lists show.
#[derive(Clone, Copy)]
pub(super) struct FileFacts {
    size: u64,
    pub(super) date: Timestamp,
    pub(super) uploaded: Timestamp,
    etag: crate::s3::etag::ETag,
}

/// Returns the date that a file had before its upload, if its metadata has one.
pub(super) fn date_in(metadata: &[(String, String)]) -> Option<Timestamp> {
    parse_date(&metadata.iter().find(|(name, _)| name == FILE_DATE)?.1)
}

/// Parses the date of a file: seconds since 1970.
pub fn parse_date(text: &str) -> Option<Timestamp> {
    let seconds = text.parse::<f64>().ok().filter(|seconds| (0.0..DATE_MAX).contains(seconds))?;
    Some(Timestamp::default().plus(std::time::Duration::from_secs_f64(seconds)))
}

impl FileFacts {
    pub(super) fn of(object: &records::Object) -> Self {
        let date = date_in(&object.body.user_metadata).unwrap_or(object.head.modified);
        Self { size: object.head.size, date, uploaded: object.head.modified, etag: object.head.etag }
    }
}

impl FileEntry {
    /// Returns the entry of a file, or of a folder if there are no facts.
    pub(super) fn new(bucket: &str, key: String, facts: Option<FileFacts>, shared: bool) -> Self {
        Self {
            bucket: bucket.to_owned(),
            key,
            size: facts.map_or(0, |facts| facts.size),
            date: facts.map(|facts| iso(facts.date)),
            uploaded: facts.map(|facts| iso(facts.uploaded)),
            etag: facts.map(|facts| facts.etag.to_string()),
            shared,
            author: None,
        }
    }

    pub(super) fn with_author(self, author: Option<ShownAuthor>) -> Self {
        Self { author, ..self }
    }
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum FolderOrder {
    #[default]
    Name,
    Date,
    Size,
}

/// Position of an entry: its date or size, its name for the order, and its key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct FolderPosition(u64, String, String);

/// A request for a page of a folder.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FolderQuery {
    bucket: String,
    folder: String,
    #[serde(default)]
    sort: FolderOrder,
    #[serde(default)]
    descending: bool,
    after: Option<FolderPosition>,
    limit: Option<usize>,
}

/// A page of a folder.
#[derive(Default, Serialize)]
pub struct FolderPage {
    entries: Vec<FileEntry>,
    /// Number of entries of the folder, and size of its own files.
    total: u64,
    bytes: u64,
    next: Option<FolderPosition>,
    /// `false` if the folder has more than [`ENTRIES_MAX`] entries.
    complete: bool,
    may_change: bool,
    has_trash: bool,
}

/// The first entries after the position of a query.
struct FirstEntries<'a> {
    query: &'a FolderQuery,
    limit: usize,
    entries: Vec<(FolderPosition, Option<FileFacts>, Option<Author>)>,
}

impl FolderQuery {
    /// Compares two entries. Folders come first in both directions.
    fn compare(&self, one: &FolderPosition, other: &FolderPosition) -> Ordering {
        let folders_first = other.2.ends_with('/').cmp(&one.2.ends_with('/'));
        folders_first.then_with(|| if self.descending { other.cmp(one) } else { one.cmp(other) })
    }
}

impl FirstEntries<'_> {
    fn add(&mut self, key: &str, file: Option<&records::Object>) {
        let facts = file.map(FileFacts::of);
        let number = facts.map_or(0, |facts| match self.query.sort {
            FolderOrder::Name => 0,
            FolderOrder::Date => facts.date.as_millis(),
            FolderOrder::Size => facts.size,
        });
        let position = FolderPosition(number, names::natural(names::split(key).1), key.to_owned());
        if self.query.after.as_ref().is_none_or(|after| self.query.compare(&position, after).is_gt()) {
            self.entries.push((position, facts, file.and_then(|file| AuthorRole::Writer.read(file))));
        }
        if self.entries.len() > self.limit + PAGE_MAX {
            self.cut();
        }
    }

    /// Keeps one entry more than the page has, which shows that another page follows.
    fn cut(&mut self) {
        self.entries.sort_by(|one, other| self.query.compare(&one.0, &other.0));
        self.entries.truncate(self.limit + 1);
    }
}

impl FileLayer<'_> {
    /// Returns a page of a folder.
    pub async fn list(&self, query: &FolderQuery) -> Result<FolderPage, Error> {
        let (bucket, folder) = (self.open(&query.bucket).await?, query.folder.as_str());
        check_folder(folder)?;
        self.require(&bucket, FileAccess::List(folder)).await?;
        if !folder.is_empty() && !self.exists(&bucket, folder).await? {
            return Err(Error::no_such_key(folder));
        }
        let mut first = FirstEntries {
            query,
            limit: query.limit.unwrap_or(1000).clamp(1, PAGE_MAX),
            entries: Vec::new(),
        };
        let (mut page, mut after, mut subfolder) = (FolderPage::default(), folder.to_owned(), String::new());
        while !page.complete && page.total < ENTRIES_MAX {
            let rows = self.store().current_objects((bucket.id(), folder), Some(&after), ROWS).await?;
            page.complete = rows.len() < ROWS;
            for (key, object) in rows {
                match key[folder.len()..].find('/').map(|slash| &key[..=folder.len() + slash]) {
                    Some(inner) if inner == subfolder => {}
                    Some(inner) => {
                        first.add(inner, None);
                        (subfolder, page.total) = (inner.to_owned(), page.total + 1);
                    }
                    None => {
                        first.add(&key, Some(&object.record));
                        (page.total, page.bytes) = (page.total + 1, page.bytes + object.record.head.size);
                    }
                }
                after = key;
            }
            if !subfolder.is_empty() {
                after = after.max(format!("{subfolder}{}", char::MAX));
            }
            tokio::task::yield_now().await;
        }
        first.cut();
        if first.entries.len() > first.limit {
            first.entries.pop();
            page.next = first.entries.last().map(|(position, ..)| position.clone());
        }
        let shared: HashSet<String> =
            self.store().sharing().keys(bucket.id(), folder).await?.into_iter().collect();
        let mut authors = AuthorNames::default();
        for (FolderPosition(_, _, key), facts, author) in first.entries {
            let is_shared = shared.contains(&key);
            page.entries.push(
                FileEntry::new(&query.bucket, key, facts, is_shared)
                    .with_author(authors.of(self, author).await?),
            );
        }
        let file = format!("{folder}_");
        page.may_change = super::object_key(&file).is_ok()
            && self.allows(&bucket, FileAccess::Object(Operation::PutObject, &file)).await?;
        page.has_trash = self.has_trash(&bucket).await?;
        Ok(page)
    }
}
