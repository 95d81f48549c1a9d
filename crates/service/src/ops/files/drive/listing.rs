//! Lists a folder of a drive page by page, so its size does not matter for the memory.

use futures_util::future::try_join_all;

use super::Drive;
use super::DriveLocation;
use super::PlaceList;
use super::entry::DriveEntry;
use super::entry::EntryMaker;
use super::is_inside;
use super::mounts::shown_in_home;
use crate::ops::Error;
use crate::ops::files::FileAccess;
use crate::ops::files::names;
use crate::store::Object;
use crate::store::budget::BudgetUnits;

/// Most and fewest rows that are read at once. Rows inside a subfolder are read in vain, so the number adapts.
const ROWS: (usize, usize) = (256, 8);

/// Marks of folders that are read at the same time.
const PARALLEL: usize = 16;

/// The entries of a folder. The caller was allowed to list it when the listing began.
pub struct DriveListing {
    /// Entries for the next page.
    ready: Vec<DriveEntry>,
    /// `None` after the last row.
    maker: Option<EntryMaker>,
    folder: String,
    is_home: bool,
    after: String,
    rows: usize,
    subfolder: String,
    undecided: UndecidedFiles<Object>,
    /// Bounds the number of searches whose results are in memory.
    _turn: Option<BudgetUnits>,
}

/// Files that a folder of the same name may still hide. Other keys can come between the two: `a`, `a.txt`, `a/b`. Each key here
/// begins with the one before it.
pub(super) struct UndecidedFiles<T>(pub(super) Vec<(String, T)>);

impl<T> UndecidedFiles<T> {
    /// Takes note of the next key. Returns the files that nothing can hide any more, and whether this key hides one.
    pub(super) fn pass(&mut self, key: &str) -> (Vec<(String, T)>, bool) {
        let is_open =
            |file: &str| key.strip_prefix(file).is_some_and(|rest| rest.bytes().next() <= Some(b'/'));
        let decided = self.0.split_off(self.0.iter().take_while(|(file, _)| is_open(file)).count());
        (decided, self.0.pop_if(|(file, _)| is_inside(key, file)).is_some())
    }
}

impl DriveListing {
    /// Returns the results of a search.
    pub(super) fn of(ready: Vec<DriveEntry>, turn: BudgetUnits) -> Self {
        let (folder, after, subfolder) = Default::default();
        let undecided = UndecidedFiles(Vec::new());
        Self {
            ready,
            maker: None,
            folder,
            is_home: false,
            after,
            rows: 0,
            subfolder,
            undecided,
            _turn: Some(turn),
        }
    }

    /// Returns the next entries, which may be none, or `None` at the end.
    pub async fn next(&mut self) -> Result<Option<Vec<DriveEntry>>, Error> {
        let mut page = std::mem::take(&mut self.ready);
        let Some(maker) = &self.maker else { return Ok(Some(page).filter(|page| !page.is_empty())) };
        tokio::task::yield_now().await;
        let rows =
            maker.store.current_objects((maker.bucket, &self.folder), Some(&self.after), self.rows).await?;
        let (is_last, mut files, mut folders, mut used) = (rows.len() < self.rows, Vec::new(), Vec::new(), 0);
        for (key, object) in rows {
            files.extend(self.undecided.pass(&key).0);
            used += 1;
            match key[self.folder.len()..].find('/').map(|slash| &key[..=self.folder.len() + slash]) {
                Some(inner) if inner == self.subfolder => used -= 1,
                Some(inner) => {
                    inner.clone_into(&mut self.subfolder);
                    folders.push((inner.to_owned(), (inner == key).then_some(object.record)));
                }
                None => self.undecided.0.push((key.clone(), object)),
            }
            self.after = key;
        }
        if !self.subfolder.is_empty() {
            self.after = std::mem::take(&mut self.after).max(format!("{}{}", self.subfolder, char::MAX));
        }
        self.rows = (used * 4).clamp(ROWS.1, ROWS.0);
        if is_last {
            files.append(&mut self.undecided.0);
        }
        let named = |key: &str, entry| {
            let name = key[self.folder.len()..].trim_end_matches('/');
            let name = if self.is_home { shown_in_home(name) } else { name.to_owned() };
            names::is_valid(&name).then_some(DriveEntry { name, ..entry })
        };
        for some in folders.chunks(PARALLEL) {
            let entries =
                try_join_all(some.iter().map(|(key, marker)| maker.folder(key, marker.as_ref()))).await?;
            page.extend(some.iter().zip(entries).filter_map(|((key, _), entry)| named(key, entry)));
        }
        page.extend(files.iter().filter_map(|(key, object)| named(key, maker.file(key, &object.record))));
        self.maker.take_if(|_| is_last);
        Ok(Some(page))
    }
}

impl Drive<'_> {
    /// Returns the entry at a location, and the entries in it. The ETag of the folder is read before them, so a change during
    /// the listing leads to another one.
    pub async fn list(&self, at: &DriveLocation) -> Result<(DriveEntry, DriveListing), Error> {
        let (entry, ready, maker) = self.entry_with_places(at).await?;
        let (mut maker, mut folder) = (maker.filter(|_| entry.is_folder), String::new());
        if let (Some(maker), Some(path)) = (&mut maker, &at.stored) {
            folder = path.folder();
            self.files.require(&self.files.open(&path.bucket).await?, FileAccess::List(&folder)).await?;
            maker.locks.retain(|lock| {
                lock.is_deep && folder.starts_with(&lock.path) || names::split(&lock.path).0 == folder
            });
        }
        let listing = DriveListing {
            ready,
            maker,
            after: folder.clone(),
            folder,
            is_home: at.list == Some(PlaceList::Top),
            rows: ROWS.0,
            subfolder: String::new(),
            undecided: UndecidedFiles(Vec::new()),
            _turn: None,
        };
        Ok((entry, listing))
    }
}
