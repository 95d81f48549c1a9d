//! ZIP archives of folders and of selected objects, which are written while the objects are read.
//!
//! Invariants:
//! - Each object is authorized as a GetObject of its own, with the permissions that the caller has at that time.
//! - An archive is complete, or the reply ends with an error. The last file of an archive lists what the caller may not read.
//! - An archive holds one object open, as a GetObject does. Beside that, it keeps the directory of the archive, whose size is limited.

mod entry_names;
mod format;
#[cfg(test)]
pub mod reader;

use std::borrow::Cow;
use std::collections::VecDeque;
use std::fmt::Write as _;
use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::Stream;
use futures_util::stream;

use crate::auth::CredentialError;
use crate::auth::CredentialProvider as _;
use crate::auth::UnverifiedCredentials;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::SignatureInfo;
use crate::ops::ClaimedCaller;
use crate::ops::Error;
use crate::ops::OperationRequest;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::bucket::request_payment::check_requester_pays;
use crate::policy::RequestValues;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::condition::Conditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::ListItem;
use crate::store::ObjectReader;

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

/// Largest directory of an archive in bytes. A file needs about 80 bytes and its path.
const DIRECTORY_BYTES_MAX: usize = 64 << 20;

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
    /// Credentials of the caller. They are looked up again for each object.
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
    let first = input.items.first().map(String::as_str).unwrap_or_default();
    let base = first.strip_suffix('/').unwrap_or(first).rfind('/').map_or(0, |slash| slash + 1);
    let mut archive = Archive {
        service,
        base: first[..base].to_owned(),
        items: input.items.iter().cloned().collect(),
        input,
        listing: None,
        keys: VecDeque::new(),
        names: EntryNames::default(),
        zip: Some(ZipWriter::default()),
        current: None,
        left_out: String::new(),
    };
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

struct Archive {
    service: Arc<Service>,
    input: Input,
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
            self.find_keys().await?;
            let Some(key) = self.keys.pop_front() else { return Ok(self.finish()) };
            match self.open(&key).await {
                Ok(bytes) => return Ok(Some(bytes)),
                Err(error) if matches!(error.code.status(), 400..500) => self.leave_out(&key, &error),
                Err(error) => return Err(error),
            }
        }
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
            let (bucket, parts) = (self.input.bucket.clone(), ListedParts::default());
            let query =
                list::Input { bucket, prefix, delimiter: None, marker, max_keys: list::MAX_KEYS, parts };
            let values = Values { headers: &self.input.headers, prefix: &query.prefix };
            let context = self.context(&values, Operation::ListObjectsV2);
            let operation = OperationRequest::new(Operation::ListObjectsV2, &query.bucket, None);
            let buckets = self.service.request_buckets(Some(&query.bucket)).await?;
            let page = list::run(&self.service.call(&context, operation, buckets).await?, &query).await?;
            self.keys.extend(page.items.into_iter().filter_map(|item| match item {
                ListItem::Object(key, _) => Some(key),
                ListItem::CommonPrefix(_) => None,
            }));
            self.listing = page.next_marker.map(|last| (query.prefix, last));
        }
        Ok(())
    }

    /// Begins the next file. Returns the bytes before its content, and the content if it is in memory.
    async fn open(&mut self, key: &str) -> Result<Bytes, Error> {
        self.refresh_caller().await?;
        let (info, mut reader) = self.get(key).await?;
        let name = match self.input.items.iter().any(String::is_empty) {
            true => self.names.add(&format!("{}/{key}", self.input.bucket.as_str())),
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
        if zip.directory_bytes() > DIRECTORY_BYTES_MAX {
            tracing::warn!(
                bucket = self.input.bucket.as_str(),
                "an archive was broken off: it has too many files"
            );
            return Err(Error::new(ErrorCode::InternalError));
        }
        let header = zip.begin(&entry);
        let left = entry.size;
        self.current = Some(OpenFile { entry, reader, crc: crc32fast::Hasher::new(), left });
        Ok(header.into())
    }

    /// Runs GetObject.
    async fn get(&self, key: &str) -> Result<(Box<ObjectInfo>, ObjectReader), Error> {
        let name = ObjectRef {
            bucket: self.input.bucket.clone(),
            key: ObjectKey::new(key).map_err(|_| Error::no_such_key(key))?,
            version: None,
        };
        let values = Values { headers: &self.input.headers, prefix: "" };
        let context = self.context(&values, Operation::GetObject);
        let operation = OperationRequest::new(Operation::GetObject, &name.bucket, Some(&name.key));
        let buckets = self.service.request_buckets_for(&name.bucket, &name.key, true).await?;
        if let Some(bucket) = buckets.target() {
            check_requester_pays(&self.input.identity, bucket, false)?;
        }
        let call = self.service.call(&context, operation, buckets).await?;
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

    /// Returns the end of the archive, once.
    fn finish(&mut self) -> Option<Bytes> {
        let left_out = std::mem::take(&mut self.left_out);
        let list = match left_out.is_empty() {
            true => Bytes::new(),
            false => {
                let entry = Entry {
                    name: self.names.add(LEFT_OUT_NAME),
                    modified: self.service.clock.now(),
                    size: left_out.len() as u64,
                    crc: Some(crc32fast::hash(left_out.as_bytes())),
                };
                self.add(&entry, left_out.as_bytes())
            }
        };
        self.zip.take().map(|zip| [&list[..], &zip.finish()].concat().into())
    }

    fn leave_out(&mut self, key: &str, error: &Error) {
        if self.left_out.len() < LEFT_OUT_BYTES_MAX {
            // Writing to a string cannot fail.
            let _ = writeln!(self.left_out, "{}: {}", key.escape_debug(), error.message);
        }
    }

    /// Loads the current permissions of the caller. A session that has expired meanwhile keeps those that it had, because a
    /// download that has begun may end.
    async fn refresh_caller(&mut self) -> Result<(), Error> {
        let Some(credentials) = &self.input.credentials else { return Ok(()) };
        let caller = self.service.look_up_caller(Some(credentials.clone())).await?;
        match caller.find(&credentials.access_key, None) {
            Ok(resolved) => (self.input.identity, self.input.caller) = (resolved.identity, caller),
            Err(CredentialError::ExpiredToken) => {}
            // The status makes sure that the archive is broken off.
            Err(_) => {
                return Err(Error::with(ErrorCode::ServiceUnavailable, "The credentials were revoked."));
            }
        }
        Ok(())
    }

    fn context<'a>(&'a self, values: &'a Values<'a>, operation: Operation) -> RequestContext<'a> {
        RequestContext {
            identity: &self.input.identity,
            permissions: self.input.caller.permissions(&self.input.identity),
            request: values,
            source_ip: self.input.source_ip,
            is_secure: self.input.is_secure,
            signed: self.input.signed,
            request_id: self.input.request_id,
            operation: operation.name(),
        }
    }
}

/// Returns the CRC-32 of all bytes of an object, if the object was uploaded with it.
fn known_crc(info: &ObjectInfo) -> Option<u32> {
    let known = info.checksum.as_ref().filter(|checksum| checksum.kind == ChecksumType::FullObject)?;
    let crc = Some(&known.checksum).filter(|checksum| checksum.algorithm() == ChecksumAlgorithm::Crc32)?;
    crc.value().try_into().ok().map(u32::from_be_bytes)
}

/// Values of the request for policy conditions.
struct Values<'a> {
    headers: &'a [(&'static str, String)],
    prefix: &'a str,
}

impl RequestValues for Values<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.headers.iter().find(|(known, _)| *known == name).map(|(_, value)| value.into())
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        (name == "prefix").then_some(self.prefix)
    }
}
