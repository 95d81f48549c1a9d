//! Reads and writes the files of a drive, and creates its folders.

use std::future::poll_fn;

use bytes::Bytes;

use super::BucketPath;
use super::Drive;
use super::DriveLocation;
use super::Occupant;
use super::conditions::MetConditions;
use super::conditions::absent;
use super::conditions::gone_as_failed;
use super::locks::PathChange;
use super::properties;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::files::FileAccess;
use crate::ops::files::OpenBucket;
use crate::ops::files::list::date_in;
use crate::ops::files::object_key;
use crate::ops::object::ContentHeaders;
use crate::ops::object::NewObjectAttributes;
use crate::ops::object::ObjectRef;
use crate::ops::object::get;
use crate::ops::object::head;
use crate::ops::object::put;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::Hasher;
use crate::s3::condition::Conditions;
use crate::s3::condition::WriteConditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::etag::ETag;
use crate::s3::operation::Operation;
use crate::store;
use crate::store::ByteSource;
use crate::store::Object;
use crate::store::ObjectReader;
use crate::store::file_tasks::FILE_DATE;
use crate::thumbnail::picture_type;
use crate::thumbnail::type_by_extension;

/// Media types by extension, beside those of pictures and films.
const TYPES: &[(&str, &str)] = &[
    ("json", "application/json"),
    ("m4a", "audio/mp4"),
    ("md", "text/markdown"),
    ("mp3", "audio/mpeg"),
    ("pdf", "application/pdf"),
    ("txt", "text/plain"),
    ("zip", "application/zip"),
];

/// The type of content that nobody knows more about.
pub const ANY_TYPE: &str = "application/octet-stream";

/// Returns the declared media type of a file, or else that of its extension. Many clients declare none, and phones choose their viewer by it.
pub(super) fn media_type<'a>(key: &str, declared: Option<&'a str>) -> &'a str {
    let specific = declared.filter(|declared| ![ANY_TYPE, "binary/octet-stream"].contains(declared));
    specific
        .or_else(|| picture_type(key))
        .or_else(|| type_by_extension(key, TYPES))
        .or(declared)
        .unwrap_or(ANY_TYPE)
}

/// The facts that a client sends with a file.
#[derive(Default)]
pub struct FileDetails {
    pub content_type: Option<String>,
    pub date: Option<Timestamp>,
}

/// A file or folder that was written.
pub struct WrittenEntry {
    pub id: String,
    /// `None` for a folder.
    pub etag: Option<ETag>,
    /// `false` if it has replaced another one.
    pub is_new: bool,
}

/// The content of a file, or only its description.
pub enum FileContent {
    Get(get::Output),
    Head(head::Output),
}

impl FileContent {
    /// Returns the date of the file, as listings show it.
    pub fn date(&self) -> Option<Timestamp> {
        match self {
            Self::Get(get::Output::Found(info, ..) | get::Output::NotModified(info))
            | Self::Head(head::Output::Found(info, _) | head::Output::NotModified(info)) => {
                Some(date_in(&info.user_metadata).unwrap_or(info.modified))
            }
            _ => None,
        }
    }
}

impl FileDetails {
    /// Returns the attributes of the object. It keeps the properties of the file that it replaces.
    pub(super) fn attributes(self, key: &str, replaced: Option<&Object>) -> NewObjectAttributes {
        let content_type = media_type(key, self.content_type.as_deref()).to_owned();
        let kept = replaced
            .iter()
            .flat_map(|old| &old.record.body.user_metadata)
            .filter(|(name, _)| name == properties::METADATA);
        let date = self.date.map(|date| (FILE_DATE.to_owned(), date.as_secs().to_string()));
        NewObjectAttributes {
            headers: ContentHeaders { content_type: Some(content_type), ..ContentHeaders::default() },
            user_metadata: kept.cloned().chain(date).collect(),
            ..NewObjectAttributes::default()
        }
    }
}

fn taken() -> Error {
    Error::with(ErrorCode::MethodNotAllowed, "A file or folder has this name already.")
}

impl Drive<'_> {
    /// Opens a file, with its content unless `operation` is HeadObject. Returns `None` for a folder.
    pub async fn read(
        &self,
        at: &DriveLocation,
        operation: Operation,
        (selection, conditions): (get::Selection, Conditions),
    ) -> Result<Option<FileContent>, Error> {
        let Some(path) = at.stored.as_ref().filter(|path| !path.stem.is_empty()) else {
            return Box::pin(self.entry(at)).await.map(|_| None);
        };
        let bucket = self.files.open(&path.bucket).await?;
        let name = ObjectRef { bucket: bucket.name.clone(), key: object_key(&path.stem)?, version: None };
        let input = get::Input { name, selection, conditions, customer_key: None };
        let read = self.files.operate(&bucket, operation, &path.stem, async |call| match operation {
            Operation::HeadObject => head::run(call, &input).await.map(FileContent::Head),
            _ => get::run(call, &input).await.map(FileContent::Get),
        });
        match read.await {
            // The recipient of a share is denied a missing key, but may know from a listing that it is missing.
            Err(error) if matches!(error.code, ErrorCode::NoSuchKey | ErrorCode::AccessDenied) => {
                match Box::pin(self.visible(&bucket, path)).await? {
                    Some(Occupant::Folder(_)) => Ok(None),
                    Some(Occupant::File(_)) => Err(error),
                    None => Err(super::not_found()),
                }
            }
            read => read.map(Some),
        }
    }

    /// Reads a file, and returns its SHA-1.
    pub async fn sha1(&self, at: &DriveLocation) -> Result<Checksum, Error> {
        let _turn = self.files.service.files(self.files.context).await?;
        let read = self.read(at, Operation::GetObject, Default::default()).await?;
        let Some(FileContent::Get(get::Output::Found(_, _, reader))) = read else {
            return Err(Error::with(
                ErrorCode::MethodNotAllowed,
                "Only a file that is stored here has a checksum.",
            ));
        };
        Ok(checksum_of(reader, ChecksumAlgorithm::Sha1).await?)
    }

    /// Checks that a file can be written at a path. Returns the file that is there.
    pub(super) async fn prepare_file(
        &self,
        (bucket, path): (&OpenBucket, &BucketPath),
        met: &MetConditions,
    ) -> Result<Option<Object>, Error> {
        if path.stem.is_empty() {
            return Err(taken());
        }
        self.files.require(bucket, FileAccess::Object(Operation::PutObject, &path.stem)).await?;
        let (old, change) = match self.occupant(bucket, path).await? {
            Some(Occupant::Folder(_)) => return Err(taken()),
            Some(Occupant::File(old)) => (Some(old), PathChange::Content),
            None => self.require_parent(bucket, path).await.map(|()| (None, PathChange::Existence))?,
        };
        self.require_unlocked((bucket, path), change, met).await.map(|()| old)
    }

    /// Writes a file.
    pub async fn write(
        &self,
        at: &DriveLocation,
        (new, body): (FileDetails, &mut dyn ByteSource),
        met: &MetConditions,
    ) -> Result<WrittenEntry, Error> {
        let path = at.stored()?;
        let bucket = self.files.open(&path.bucket).await?;
        let old = self.prepare_file((&bucket, path), met).await?;
        let attributes = new.attributes(&path.stem, old.as_ref());
        let etag = self.put_object((&bucket, &path.stem), attributes, met.on(path), body).await?;
        let id = self.written_id((&bucket, &path.stem), old.as_ref()).await?;
        Ok(WrittenEntry { id, etag: Some(etag), is_new: old.is_none() })
    }

    /// Creates a folder.
    pub async fn create_folder(
        &self,
        at: &DriveLocation,
        met: &MetConditions,
    ) -> Result<WrittenEntry, Error> {
        let path = at.stored.as_ref().filter(|path| !path.stem.is_empty());
        let Some(path) = path else {
            return Err(match self.entry(at).await {
                Err(error) if error.code.status() >= 500 => error,
                Err(_) => Error::with(ErrorCode::AccessDenied, "A bucket cannot be created here."),
                Ok(_) => taken(),
            });
        };
        let (bucket, key) = (self.files.open(&path.bucket).await?, path.folder());
        let is_taken = self.occupant(&bucket, path).await?.is_some();
        if !is_taken || !self.files.allows(&bucket, FileAccess::List(&key)).await? {
            self.files.require(&bucket, FileAccess::Object(Operation::PutObject, &key)).await?;
        }
        if is_taken {
            return Err(taken());
        }
        self.require_parent(&bucket, path).await?;
        self.require_unlocked((&bucket, path), PathChange::Existence, met).await?;
        match self.put_marker((&bucket, &key), Vec::new()).await {
            Err(error) if error.code == ErrorCode::PreconditionFailed => Err(taken()),
            Err(error) => Err(error),
            Ok(()) => Ok(WrittenEntry { id: self.folder_id(&bucket, &key).await?, etag: None, is_new: true }),
        }
    }

    pub(super) async fn put_marker(
        &self,
        place: (&OpenBucket, &str),
        user_metadata: Vec<(String, String)>,
    ) -> Result<(), Error> {
        let attributes = NewObjectAttributes { user_metadata, ..NewObjectAttributes::default() };
        self.put_object(place, attributes, absent(), &mut ObjectReader::from_bytes(Bytes::new()))
            .await
            .map(drop)
    }

    pub(super) async fn put_object(
        &self,
        (bucket, key): (&OpenBucket, &str),
        attributes: NewObjectAttributes,
        conditions: WriteConditions,
        body: &mut dyn ByteSource,
    ) -> Result<ETag, Error> {
        let input = put::Input {
            bucket: bucket.name.clone(),
            key: object_key(key)?,
            attributes,
            conditions,
            algorithm: None,
        };
        let put = self
            .files
            .operate(bucket, Operation::PutObject, key, async |call| put::run(call, input, body).await);
        Ok(put.await.map_err(gone_as_failed)?.etag)
    }
}

/// Reads content to its end, and lets other requests run in between.
pub(super) async fn checksum_of(
    mut reader: ObjectReader,
    algorithm: ChecksumAlgorithm,
) -> Result<Checksum, store::Error> {
    let mut hasher = Hasher::new(algorithm);
    while let Some(piece) = poll_fn(|task| reader.poll_next(task)).await {
        hasher.update(&piece?);
        tokio::task::yield_now().await;
    }
    Ok(hasher.finish())
}
