//! The list of all photos and films below a folder, regardless of permissions. It stays in memory until the mark of the folder changes.

use std::sync::Arc;
use std::sync::OnceLock;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;
use quick_cache::Weighter;
use quick_cache::unsync::Cache;
use tokio::sync::OnceCell;

use crate::base::BucketId;
use crate::ops::Error;
use crate::ops::files::FileLayer;
use crate::ops::files::OpenBucket;
use crate::ops::files::list::FileFacts;
use crate::ops::files::search::ROWS;
use crate::ops::files::search::ROWS_MAX;
use crate::store::Object;
use crate::store::budget::Budget;
use crate::store::budget::BudgetLimits;
use crate::store::captures::content_id;
use crate::store::file_ids::FileId;
use crate::store::records;
use crate::store::records::KeyHolder;
use crate::store::sharing::is_folder;
use crate::sys::timer;
use crate::thumbnail::capture::Capture;
use crate::thumbnail::is_film_name;
use crate::thumbnail::is_picture_name;

/// Memory of one library in bytes: about 300,000 photos. The cache has twice as much.
const LIBRARY_BYTES_MAX: usize = 48 << 20;

/// Time for which a library without a mark counts as recent, for each row that it has read. Scans then take a few percent of a core.
const RECENT_TIME_PER_ROW: Duration = Duration::from_micros(50);

/// Files on each side of a film among which its photo is searched. They differ only in their extensions.
const NAMESAKES_MAX: usize = 4;

/// Limits of the scans, each of which can take the memory of a library.
const TURNS: BudgetLimits = BudgetLimits {
    total: 2,
    share: 1,
    requests: 64,
    wait: Duration::from_secs(30),
    refusal: "Too many photos are being read. Try again.",
};

/// A photo or film.
pub(in crate::ops::files) struct MediaFile {
    pub(in crate::ops::files) key: Box<str>,
    pub(in crate::ops::files) id: Option<FileId>,
    pub(super) facts: FileFacts,
    pub(super) content: u64,
    pub(super) is_film: bool,
    /// `false` if its content is in the archive, or needs a key of the client.
    is_at_hand: bool,
    /// Position of the photo with the name of this film, or of the film with the name of this photo.
    pub(super) namesake: Option<u32>,
    pub(super) capture: OnceLock<Capture>,
}

/// The photos and films of a place, in the order of their keys.
pub(in crate::ops::files) struct PhotoLibrary {
    /// The key of the folder or file.
    pub(super) top: String,
    pub(in crate::ops::files) files: Vec<MediaFile>,
    /// The numbers by which sync clients know the files.
    pub(in crate::ops::files) numbers: OnceCell<Vec<u64>>,
    /// Number of objects that the scan has read.
    pub(in crate::ops::files) rows: usize,
    /// `false` if the scan has ended at a limit.
    pub(super) is_complete: bool,
    /// The state of the folder before the scan. `None` without marks: in a plain bucket, on a standby, and for one file.
    pub(super) state: Option<String>,
    scanned: Instant,
    bytes: usize,
}

/// The age that a library without a mark may have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::ops::files) enum LibraryAge {
    Current,
    Recent,
}

/// A bucket, and the key of a folder or file.
type LibraryName = (BucketId, String);

/// The libraries of a server.
pub(in crate::ops::files) struct PhotoLibraries {
    /// A cache with shards would refuse a library that is larger than one of them.
    cache: Mutex<Cache<LibraryName, Arc<PhotoLibrary>, LibraryWeight>>,
    scans: Budget,
    pub(super) date_readers: Budget,
    /// Searches of galleries, until their results are sent.
    pub(in crate::ops::files) searches: Budget,
}

struct LibraryWeight;

impl Weighter<LibraryName, Arc<PhotoLibrary>> for LibraryWeight {
    fn weight(&self, (_, top): &LibraryName, library: &Arc<PhotoLibrary>) -> u64 {
        (library.bytes + top.len() + 512) as u64
    }
}

impl PhotoLibraries {
    pub(in crate::ops::files) fn new() -> Self {
        Self {
            cache: Mutex::new(Cache::with_weighter(2 * LIBRARY_BYTES_MAX as u64, LibraryWeight)),
            scans: Budget::new(TURNS),
            date_readers: Budget::new(BudgetLimits { total: 1, ..TURNS }),
            searches: Budget::new(BudgetLimits { total: 8, share: 2, ..TURNS }),
        }
    }

    /// Returns the last library of a place, however old it is.
    pub(in crate::ops::files) fn last(&self, bucket: BucketId, top: &str) -> Option<Arc<PhotoLibrary>> {
        self.cache.lock().get(&(bucket, top.to_owned())).cloned()
    }
}

impl PhotoLibrary {
    /// Returns a library without a state. The files are in the order of their keys.
    pub(super) fn new(top: &str, mut files: Vec<MediaFile>, rows: usize, is_complete: bool) -> Self {
        files.shrink_to_fit();
        pair_namesakes(&mut files);
        let (top, numbers, scanned) = (top.to_owned(), OnceCell::new(), timer::now());
        Self { top, files, numbers, rows, is_complete, state: None, scanned, bytes: 0 }
    }
}

impl MediaFile {
    pub(super) fn new(key: String, object: &records::Object) -> Self {
        let holder = object.body.encryption.as_ref().map(|encryption| &encryption.holder);
        Self {
            id: FileId::stored_in(object),
            facts: FileFacts::of(object),
            content: content_id(&object.head),
            is_film: is_film_name(&key),
            is_at_hand: object.body.is_on_volumes() && holder != Some(&KeyHolder::Customer),
            namesake: None,
            capture: OnceLock::new(),
            key: key.into(),
        }
    }

    /// Returns whether its capture date has yet to be read.
    pub(super) fn is_pending(&self) -> bool {
        self.is_at_hand && self.capture.get().is_none()
    }

    fn stem(&self) -> Option<&str> {
        Some(self.key.rsplit_once('.')?.0)
    }
}

fn pair_namesakes(files: &mut [MediaFile]) {
    for film in 0..files.len() {
        let is_photo =
            |file: &MediaFile| !file.is_film && file.namesake.is_none() && file.stem() == files[film].stem();
        let mut near = film.saturating_sub(NAMESAKES_MAX)..=film + NAMESAKES_MAX;
        if files[film].is_film
            && let Some(photo) = near.find(|index| files.get(*index).is_some_and(is_photo))
        {
            (files[film].namesake, files[photo].namesake) = (Some(photo as u32), Some(film as u32));
        }
    }
}

impl FileLayer<'_> {
    /// Returns the library of a folder or of one file. This needs no permission.
    pub(in crate::ops::files) async fn library(
        &self,
        bucket: &OpenBucket,
        top: &str,
        age: LibraryAge,
    ) -> Result<Arc<PhotoLibrary>, Error> {
        let libraries = &self.service.thumbnails.libraries;
        let state = match bucket.files.is_net_disk && is_folder(top) {
            true => self.store().folders().folder_state(&bucket.row.record, top).await?,
            false => None,
        };
        let is_valid = |library: &Arc<PhotoLibrary>| match state {
            Some(_) => library.state == state,
            None => {
                age == LibraryAge::Recent
                    && timer::since(library.scanned) < RECENT_TIME_PER_ROW * library.rows as u32
            }
        };
        if let Some(library) = libraries.last(bucket.id(), top).filter(is_valid) {
            return Ok(library);
        }
        let _turn = libraries.scans.reserve(&self.context.budget_holder(), 1).await?;
        if let Some(library) = libraries.last(bucket.id(), top).filter(is_valid) {
            return Ok(library);
        }
        let library = Arc::new(self.scan_library(bucket.id(), top, state).await?);
        libraries.cache.lock().insert((bucket.id(), top.to_owned()), Arc::clone(&library));
        Ok(library)
    }

    async fn scan_library(
        &self,
        bucket: BucketId,
        top: &str,
        state: Option<String>,
    ) -> Result<PhotoLibrary, Error> {
        let (mut files, mut rows, mut bytes, mut after) = (Vec::new(), 0, 0, None::<String>);
        loop {
            let page = self.objects_of_place(bucket, top, after.as_deref()).await?;
            (rows, after) = (rows + page.len(), page.get(ROWS - 1).map(|(key, _)| key.clone()));
            for (key, object) in page {
                if object.record.head.size > 0 && is_picture_name(&key) {
                    bytes += size_of::<MediaFile>() + size_of::<u64>() + key.len();
                    files.push(MediaFile::new(key, &object.record));
                }
            }
            if after.is_none() || rows >= ROWS_MAX || bytes >= LIBRARY_BYTES_MAX {
                break;
            }
        }
        Ok(PhotoLibrary { state, bytes, ..PhotoLibrary::new(top, files, rows, after.is_none()) })
    }

    /// Returns the next [`ROWS`] objects below a folder, or the object of a file.
    pub(in crate::ops::files) async fn objects_of_place(
        &self,
        bucket: BucketId,
        top: &str,
        after: Option<&str>,
    ) -> Result<Vec<(String, Object)>, Error> {
        tokio::task::yield_now().await;
        let mut page =
            self.store().current_objects((bucket, top), after, if is_folder(top) { ROWS } else { 1 }).await?;
        page.retain(|(key, _)| is_folder(top) || key == top);
        Ok(page)
    }
}
