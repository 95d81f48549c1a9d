//! ZIP archives of folders and of selected objects, which are written while the objects are read.
//!
//! Invariants:
//! - Each object is authorized as a GetObject of its own, with the permissions that the caller has at that time.
//! - An archive is complete, or the reply ends with an error. The last file of an archive lists what the caller may not read.
//! - An archive holds one object open, as a GetObject does. Beside that, it keeps the directory of the archive, whose size is limited.

mod entry_names;
mod format;
#[cfg(any(test, feature = "testing"))]
pub mod reader;

use std::collections::HashSet;
use std::collections::VecDeque;
use std::fmt::Write as _;
use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::Stream;
use futures_util::stream;

use crate::auth::UnverifiedCredentials;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::SignatureInfo;
use crate::ops::ClaimedCaller;
use crate::ops::Error;
use crate::ops::OperationRequest;
use crate::ops::Service;
use crate::ops::bucket::request_payment::check_requester_pays;
use crate::ops::lasting_access::LastingAccess;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::condition::Conditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::ListItem;
use crate::store::ObjectReader;
use crate::store::budget::BudgetLimits;
use crate::store::budget::BudgetUnits;

use super::ObjectInfo;
use super::ObjectRef;
use super::get;
use super::get::Selection;
use super::list;
use super::listed_metadata::ListedParts;
use super::not_arrived::not_arrived;
use entry_names::EntryNames;
use format::Entry;
use format::ZipWriter;

/// Limits of the memory of archives in bytes. In the directory, a file needs about 100 bytes and its path.
pub(in crate::ops) const MEMORY: BudgetLimits = BudgetLimits {
    total: 96 << 20,
    share: 64 << 20,
    requests: 160,
    wait: Duration::from_secs(5),
    refusal: "The lists of files in ZIP archives can take 64 MiB for one caller, and 96 MiB for all. Download fewer files at once.",
};

/// Memory that an archive reserves at its start, and then at a time.
const MEMORY_STEP: u32 = 512 << 10;

/// Keys that are listed at a time. They take at most half of [`MEMORY_STEP`].
const KEYS_PER_PAGE: usize = 250;

/// Name of the file that lists objects that could not be read.
const LEFT_OUT_NAME: &str = "NOT INCLUDED.txt";

/// Largest size of this list in bytes.
const LEFT_OUT_BYTES_MAX: usize = 1 << 20;

/// Bytes of an archive. An error breaks off the reply.
pub type ZipStream = Pin<Box<dyn Stream<Item = Result<Bytes, Error>>>>;

/// Objects of an archive, and who requests it.
pub struct Input {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Keys of objects, and prefixes of folders: empty or with a slash at their end.
    pub items: Vec<String>,
    /// Credentials of the request. Not used: `caller` is loaded again for each object.
    pub credentials: Option<UnverifiedCredentials<'static>>,
    /// The caller, as the server has authenticated it.
    pub identity: Identity,
    /// Policies of the caller.
    pub caller: ClaimedCaller,
    /// Address of the client.
    pub source_ip: Option<IpAddr>,
    /// `true` if the client uses TLS.
    pub is_secure: bool,
    /// Properties of the signature.
    pub signed: Option<SignatureInfo>,
    /// Id of the request.
    pub request_id: RequestId,
    /// `User-Agent` and `Referer`, which policy conditions can read.
    pub headers: Vec<(&'static str, String)>,
}

/// Finds the first objects, and returns the archive.
///
/// # Errors
/// The caller may not list a folder, or there are no objects.
pub async fn run(service: Arc<Service>, input: Input) -> Result<ZipStream, Error> {
    let Input { bucket, items, identity, caller, source_ip, is_secure, signed, request_id, headers, .. } =
        input;
    let access = LastingAccess {
        service,
        identity,
        caller,
        source_ip,
        is_secure,
        tls_version: None,
        signed,
        request_id,
        headers,
    };
    start(access, bucket, items).await
}

/// Like [`run`], for a sender that the gateway has admitted.
pub async fn start(
    access: LastingAccess,
    bucket: BucketName,
    items: Vec<String>,
) -> Result<ZipStream, Error> {
    let first = items.first().map(String::as_str).unwrap_or_default();
    let base = first.strip_suffix('/').unwrap_or(first).rfind('/').map_or(0, |slash| slash + 1);
    let base = first[..base].to_owned();
    let mut archive = Archive {
        access,
        bucket,
        base,
        is_whole_bucket: items.iter().any(String::is_empty),
        items: distinct(&items),
        memory: Vec::new(),
        listing: None,
        keys: VecDeque::new(),
        names: EntryNames::default(),
        zip: Some(ZipWriter::default()),
        directory: Bytes::new(),
        current: None,
        left_out: String::new(),
    };
    archive.reserve_memory().await?;
    archive.find_keys().await?;
    if archive.keys.is_empty() {
        return Err(Error::with(ErrorCode::NoSuchKey, "There are no files in this folder."));
    }
    Ok(Box::pin(stream::unfold(Some(archive), |archive| async {
        let mut archive = archive?;
        match archive.next().await {
            Ok(bytes) => bytes.map(|bytes| (Ok(bytes), Some(archive))),
            Err(error) => Some((Err(error), None)),
        }
    })))
}

/// Returns the items without those that another item contains.
fn distinct(items: &[String]) -> VecDeque<String> {
    let all: HashSet<&str> = items.iter().map(String::as_str).collect();
    let is_in_folder = |item: &str| {
        let mut folders = std::iter::once(0).chain(item.match_indices('/').map(|(slash, _)| slash + 1));
        folders.any(|end| end < item.len() && all.contains(&item[..end]))
    };
    let mut seen = HashSet::new();
    items.iter().filter(|item| !is_in_folder(item) && seen.insert(item.as_str())).cloned().collect()
}

struct Archive {
    access: LastingAccess,
    bucket: BucketName,
    is_whole_bucket: bool,
    /// Reserved memory, in steps of [`MEMORY_STEP`].
    memory: Vec<BudgetUnits>,
    /// Folder of the first item. Names in the archive begin after it.
    base: String,
    /// Items that were not listed yet.
    items: VecDeque<String>,
    /// Prefix that is being listed, and the last key of the previous page.
    listing: Option<(String, String)>,
    /// Keys of the next objects.
    keys: VecDeque<String>,
    names: EntryNames,
    /// `None` after the end of the archive.
    zip: Option<ZipWriter>,
    /// Rest of the directory, after the end of the archive.
    directory: Bytes,
    current: Option<OpenFile>,
    /// Lines about objects that could not be read.
    left_out: String,
}

/// A file whose content is being sent.
struct OpenFile {
    entry: Entry,
    reader: ObjectReader,
    crc: crc32fast::Hasher,
    left: u64,
}

impl Archive {
    /// Returns the next bytes, or `None` at the end.
    async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        loop {
            if let Some(bytes) = self.read().await? {
                return Ok(Some(bytes));
            }
            self.reserve_memory().await?;
            self.find_keys().await?;
            // Small files and denied ones never make the archive wait, so it would hold the worker.
            tokio::task::coop::consume_budget().await;
            let Some(key) = self.keys.pop_front() else { return Ok(self.finish()) };
            match self.open(&key).await {
                Ok(bytes) => return Ok(Some(bytes)),
                Err(error) if matches!(error.code.status(), 400..500) => self.leave_out(&key, &error),
                Err(error) => return Err(error),
            }
        }
    }

    /// Reserves the memory that the archive needs for its next file.
    async fn reserve_memory(&mut self) -> Result<(), Error> {
        let used = self.zip.as_ref().map_or(0, ZipWriter::directory_bytes)
            + self.names.bytes()
            + self.left_out.len();
        while used + MEMORY_STEP as usize / 2 >= self.memory.len() * MEMORY_STEP as usize {
            let holder = self.access.context(&self.access.values(None), Operation::GetObject).budget_holder();
            let reserved = self.access.service.archive_memory.reserve(&holder, MEMORY_STEP).await;
            let log = |error: &Error| tracing::warn!(bucket = self.bucket.as_str(), %error, "an archive was refused or broken off");
            self.memory.push(reserved.inspect_err(log)?);
        }
        Ok(())
    }

    /// Returns the next bytes of the open file, or `None` if no file is open.
    async fn read(&mut self) -> Result<Option<Bytes>, Error> {
        let (Some(file), Some(zip)) = (&mut self.current, &mut self.zip) else { return Ok(None) };
        match poll_fn(|context| file.reader.poll_next(context)).await {
            Some(bytes) => {
                let bytes = bytes?;
                if file.entry.crc.is_none() {
                    file.crc.update(&bytes);
                }
                file.left = file.left.saturating_sub(bytes.len() as u64);
                Ok(Some(bytes))
            }
            None if file.left > 0 => {
                tracing::error!(left = file.left, "an object ended too early in an archive");
                Err(Error::new(ErrorCode::InternalError))
            }
            None => {
                let crc = file.entry.crc.unwrap_or_else(|| file.crc.clone().finalize());
                let end = zip.end(&file.entry, crc);
                self.current = None;
                Ok((!end.is_empty()).then(|| end.into()))
            }
        }
    }

    /// Lists the next keys if none is left.
    async fn find_keys(&mut self) -> Result<(), Error> {
        while self.keys.is_empty() {
            let (prefix, marker) = match self.listing.take() {
                Some(listing) => listing,
                None => match self.items.pop_front() {
                    Some(item) if item.is_empty() || item.ends_with('/') => (item, String::new()),
                    Some(key) => {
                        self.keys.push_back(key);
                        return Ok(());
                    }
                    None => return Ok(()),
                },
            };
            self.refresh_caller().await?;
            let (bucket, parts) = (self.bucket.clone(), ListedParts::default());
            let query =
                list::Input { bucket, prefix, delimiter: None, marker, max_keys: KEYS_PER_PAGE, parts };
            let values = self.access.values(Some(&query.prefix));
            let context = self.access.context(&values, Operation::ListObjectsV2);
            let operation = OperationRequest::new(Operation::ListObjectsV2, &query.bucket, None);
            let buckets = self.access.service.request_buckets(Some(&query.bucket)).await?;
            let page =
                list::run(&self.access.service.call(&context, operation, buckets).await?, &query).await?;
            self.keys.extend(page.items.into_iter().filter_map(|item| match item {
                ListItem::Object(key, _) => Some(key),
                ListItem::CommonPrefix(_) => None,
            }));
            self.listing = page.next_marker.map(|last| (query.prefix.clone(), last));
        }
        Ok(())
    }

    /// Begins the next file. Returns the bytes before its content, and the content if it is in memory.
    async fn open(&mut self, key: &str) -> Result<Bytes, Error> {
        self.refresh_caller().await?;
        let (info, mut reader) = self.get(key).await?;
        let name = match self.is_whole_bucket {
            true => self.names.add(&format!("{}/{key}", self.bucket.as_str())),
            false => self.names.add(key.strip_prefix(&self.base).unwrap_or(key)),
        };
        let inline = reader.take_inline();
        let crc = inline.as_ref().map(|bytes| crc32fast::hash(bytes)).or_else(|| known_crc(&info));
        let mut entry = Entry { name, modified: info.modified, size: info.size, crc };
        if entry.name.ends_with('/') {
            // S3 allows folders with content, an archive does not.
            (entry.size, entry.crc) = (0, Some(0));
            return Ok(self.add(&entry, &[]));
        }
        if let Some(bytes) = inline {
            return Ok(self.add(&entry, &bytes));
        }
        let Some(zip) = &mut self.zip else { return Ok(Bytes::new()) };
        let header = zip.begin(&entry);
        let left = entry.size;
        self.current = Some(OpenFile { entry, reader, crc: crc32fast::Hasher::new(), left });
        Ok(header.into())
    }

    /// Runs GetObject.
    async fn get(&self, key: &str) -> Result<(Box<ObjectInfo>, ObjectReader), Error> {
        let name = ObjectRef {
            bucket: self.bucket.clone(),
            key: ObjectKey::new(key).map_err(|_| Error::no_such_key(key))?,
            version: None,
        };
        let values = self.access.values(Some(""));
        let context = self.access.context(&values, Operation::GetObject);
        let operation = OperationRequest::new(Operation::GetObject, &name.bucket, Some(&name.key));
        let buckets = self.access.service.request_buckets_for(&name.bucket, &name.key, true).await?;
        if let Some(bucket) = buckets.target() {
            check_requester_pays(&self.access.identity, bucket, false)?;
        }
        let call = self.access.service.call(&context, operation, buckets).await?;
        let (selection, conditions) = (Selection::Whole, Conditions::default());
        let input = get::Input { name: name.clone(), selection, conditions, customer_key: None };
        match get::run(&call, &input).await? {
            get::Output::Found(info, _, reader) => Ok((info, reader)),
            get::Output::NotArrived(_) => Err(not_arrived()),
            get::Output::NotModified(_) => Err(Error::new(ErrorCode::InternalError)),
        }
    }

    /// Adds a file whose content is in memory.
    fn add(&mut self, entry: &Entry, content: &[u8]) -> Bytes {
        let Some(zip) = &mut self.zip else { return Bytes::new() };
        let mut bytes = zip.begin(entry);
        bytes.extend_from_slice(content);
        bytes.extend_from_slice(&zip.end(entry, entry.crc.unwrap_or_default()));
        bytes.into()
    }

    /// Returns the next piece of the end of the archive: the list of left out files, and then the directory.
    fn finish(&mut self) -> Option<Bytes> {
        let left_out = std::mem::take(&mut self.left_out);
        if !left_out.is_empty() {
            let entry = Entry {
                name: self.names.add(LEFT_OUT_NAME),
                modified: self.access.service.clock.now(),
                size: left_out.len() as u64,
                crc: Some(crc32fast::hash(left_out.as_bytes())),
            };
            return Some(self.add(&entry, left_out.as_bytes()));
        }
        if let Some(zip) = self.zip.take() {
            self.directory = zip.finish().into();
        }
        // In pieces, because the server copies each into its buffer.
        let piece = self.directory.split_to(self.directory.len().min(MEMORY_STEP as usize / 2));
        (!piece.is_empty()).then_some(piece)
    }

    fn leave_out(&mut self, key: &str, error: &Error) {
        if self.left_out.len() < LEFT_OUT_BYTES_MAX {
            // Writing to a string cannot fail.
            let _ = writeln!(self.left_out, "{}: {}", key.escape_debug(), error.message);
        }
    }

    /// Loads the current permissions of the caller.
    async fn refresh_caller(&mut self) -> Result<(), Error> {
        // The status makes sure that the archive is broken off.
        let revoked = || Error::with(ErrorCode::ServiceUnavailable, "The credentials were revoked.");
        self.access.refresh().await?.then_some(()).ok_or_else(revoked)
    }
}

/// Returns the CRC-32 of all bytes of an object, if the object was uploaded with it.
fn known_crc(info: &ObjectInfo) -> Option<u32> {
    let known = info.checksum.as_ref().filter(|checksum| checksum.kind == ChecksumType::FullObject)?;
    let crc = Some(&known.checksum).filter(|checksum| checksum.algorithm() == ChecksumAlgorithm::Crc32)?;
    crc.value().try_into().ok().map(u32::from_be_bytes)
}
