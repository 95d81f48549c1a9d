//! Files that sync clients upload in chunks. The client names the file only at the end, so the chunks wait in the home, as the parts
//! of an upload whose key is no path. The last step is one commit, and copies no content.

use super::Drive;
use super::DriveLocation;
use super::conditions::MetConditions;
use super::conditions::failed;
use super::conflict;
use super::content::FileDetails;
use super::content::WrittenEntry;
use super::content::checksum_of;
use super::entry::DriveEntry;
use super::not_found;
use crate::ops::Error;
use crate::ops::files::OpenBucket;
use crate::ops::files::invalid;
use crate::ops::files::names;
use crate::ops::files::object_key;
use crate::ops::multipart::UploadRef;
use crate::ops::multipart::abort;
use crate::ops::multipart::create;
use crate::ops::multipart::upload_part;
use crate::ops::object::NewObjectAttributes;
use crate::ops::object::OBJECT_BYTES_MAX;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::error_code::ErrorCode;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store;
use crate::store::ByteSource;
use crate::store::Completion;
use crate::store::PARTS_MAX;
use crate::store::UploadQuery;
use crate::store::file_ids::digest;
use crate::store::records::ObjectHead;
use crate::store::records::Part;
use crate::store::records::PartEntry;
use crate::store::records::Upload;

/// Longest name of a chunk. Some clients name a chunk by two offsets of 16 digits.
const NAME_BYTES_MAX: usize = 40;

/// The upload with one id, which may not exist.
struct ChunkFolder {
    home: OpenBucket,
    key: ObjectKey,
    upload: Option<Upload>,
}

impl ChunkFolder {
    fn upload(&self) -> Result<&Upload, Error> {
        self.upload.as_ref().ok_or_else(not_found)
    }

    fn name(&self) -> Result<UploadRef, Error> {
        Ok(UploadRef {
            bucket: self.home.name.clone(),
            key: self.key.clone(),
            upload_id: self.upload()?.id.to_string(),
        })
    }
}

/// Returns the chunks with their names, in the order of the file.
fn in_order<'a>(upload: &'a Upload, parts: &'a [Part]) -> Vec<(&'a str, &'a Part)> {
    let names = upload.chunk_names();
    let named =
        parts.iter().filter_map(|part| Some((*names.get(usize::from(part.number).checked_sub(1)?)?, part)));
    let mut chunks: Vec<_> = named.filter(|(name, _)| !name.is_empty()).collect();
    chunks.sort_by_cached_key(|(name, _)| names::natural(name));
    chunks
}

fn plan(upload: &Upload, parts: &[Part], length: Option<u64>) -> Result<Completion, Error> {
    let parts: Vec<&Part> = in_order(upload, parts).into_iter().map(|(_, part)| part).collect();
    let size: u64 = parts.iter().map(|part| part.size).sum();
    if parts.is_empty() || length.is_some_and(|length| length != size) {
        return Err(Error::with(
            ErrorCode::IncompleteBody,
            format!("The chunks have {size} bytes, which is not the whole file."),
        ));
    }
    if size > OBJECT_BYTES_MAX {
        return Err(Error::new(ErrorCode::EntityTooLarge));
    }
    let sums: Option<Vec<_>> = parts.iter().map(|part| Some((part.checksum.as_ref()?, part.size))).collect();
    let sums =
        sums.filter(|sums| sums.iter().all(|(sum, _)| sum.algorithm() == ChecksumAlgorithm::Crc64Nvme));
    let entry = |part: &&Part| {
        let Part { number, size, md5, body, .. } = **part;
        PartEntry { number, size, md5, checksum: part.checksum.clone(), body }
    };
    Ok(Completion {
        etag: ETag::multipart(parts.iter().map(|part| part.md5)),
        checksum: sums.and_then(|sums| {
            ObjectChecksum::of_parts(ChecksumAlgorithm::Crc64Nvme, ChecksumType::FullObject, &sums)
        }),
        parts: parts.iter().map(entry).collect(),
    })
}

impl Drive<'_> {
    async fn chunk_folder(&self, id: &str) -> Result<ChunkFolder, Error> {
        let homeless = || Error::with(ErrorCode::AccessDenied, "An upload in chunks needs a home folder.");
        let home = self.files.open(&self.home().await?.ok_or_else(homeless)?).await?;
        let key = format!(".chunks//{}", digest(&[&self.files.caller.user_id(), id]));
        let query = UploadQuery { prefix: key.clone(), limit: 1, ..UploadQuery::default() };
        let upload = self.files.store().uploads().list(home.id(), query).await?.uploads.pop();
        Ok(ChunkFolder { home, upload: upload.filter(|upload| upload.key == key), key: object_key(&key)? })
    }

    /// Begins an upload. If the client knows its length, a full quota refuses it now.
    pub async fn begin_chunks(&self, id: &str, length: Option<u64>) -> Result<(), Error> {
        let ChunkFolder { home, key, upload } = self.chunk_folder(id).await?;
        let created =
            self.files.operate(&home, Operation::CreateMultipartUpload, key.as_str(), async |call| {
                if upload.is_some() {
                    return Err(Error::with(ErrorCode::MethodNotAllowed, "This upload has begun already."));
                }
                self.files.check_quota(&home, 0, length.unwrap_or(0).min(OBJECT_BYTES_MAX)).await?;
                let (bucket, attributes) = (home.name.clone(), NewObjectAttributes::default());
                create::run(
                    call,
                    create::Input {
                        bucket,
                        key: key.clone(),
                        attributes,
                        algorithm: None,
                        checksum_type: None,
                    },
                )
                .await
            });
        created.await.map(drop)
    }

    /// Stores a chunk, or replaces the one with this name.
    pub async fn write_chunk(
        &self,
        (id, name): (&str, &str),
        body: &mut dyn ByteSource,
    ) -> Result<(), Error> {
        if name.len() > NAME_BYTES_MAX || !name.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-') {
            return Err(invalid("The name of a chunk has up to 40 digits and hyphens."));
        }
        let folder = self.chunk_folder(id).await?;
        let number = |names: &mut Vec<String>| match names.iter().position(|known| known == name) {
            Some(index) => Ok(index + 1),
            None if names.len() >= PARTS_MAX => {
                Err(Error::with(ErrorCode::TooManyParts, "A file has up to 10,000 chunks."))
            }
            None => {
                names.push(name.to_owned());
                Ok(names.len())
            }
        };
        let written =
            self.files.operate(&folder.home, Operation::UploadPart, folder.key.as_str(), async |call| {
                let number = self.name_chunks(&folder, number).await? as i64;
                upload_part::run(
                    call,
                    upload_part::Input {
                        target: folder.name()?,
                        number,
                        algorithm: None,
                        customer_key: None,
                    },
                    body,
                )
                .await
            });
        written.await.map(drop)
    }

    async fn name_chunks<T>(
        &self,
        folder: &ChunkFolder,
        change: impl Fn(&mut Vec<String>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let upload = (folder.home.id(), &folder.key, &folder.upload()?.id);
        self.files.store().uploads().name_chunks(upload, change).await?.ok_or_else(not_found)
    }

    /// Returns the entry of an upload, and then those of its chunks.
    pub async fn chunks(&self, id: &str) -> Result<Vec<DriveEntry>, Error> {
        let folder = self.chunk_folder(id).await?;
        let listed =
            self.files.operate(&folder.home, Operation::ListParts, folder.key.as_str(), async |_| {
                Ok(self
                    .files
                    .store()
                    .uploads()
                    .parts_in(Some(folder.home.id()), &folder.upload()?.id, 0, PARTS_MAX)
                    .await?
                    .0)
            });
        let (parts, upload) = (listed.await?, folder.upload()?);
        let chunk = |(name, part): (&str, &Part)| DriveEntry {
            name: name.to_owned(),
            size: part.size,
            date: part.modified,
            etag: hex::encode(part.md5),
            ..DriveEntry::default()
        };
        let own = DriveEntry {
            is_folder: true,
            date: upload.initiated,
            etag: self.random(),
            ..DriveEntry::default()
        };
        Ok([own].into_iter().chain(in_order(upload, &parts).into_iter().map(chunk)).collect())
    }

    /// Deletes one chunk, or the whole upload. The space of a single chunk is free when the upload ends.
    pub async fn delete_chunks(&self, id: &str, name: Option<&str>) -> Result<(), Error> {
        let folder = self.chunk_folder(id).await?;
        let forget = |names: &mut Vec<String>| {
            names
                .iter_mut()
                .find(|known| Some(known.as_str()) == name)
                .map(String::clear)
                .ok_or_else(not_found)
        };
        let deleted = self.files.operate(
            &folder.home,
            Operation::AbortMultipartUpload,
            folder.key.as_str(),
            async |call| match name {
                Some(_) => self.name_chunks(&folder, forget).await,
                None => abort::run(call, &folder.name()?).await,
            },
        );
        deleted.await
    }

    /// Reads the chunks of an upload, and returns them if they are undamaged and have the expected checksum. Otherwise the
    /// upload ends, because a client would resume it with the same chunks.
    pub async fn verify_chunks(
        &self,
        id: &str,
        length: Option<u64>,
        expected: Option<&Checksum>,
    ) -> Result<Vec<PartEntry>, Error> {
        let folder = self.chunk_folder(id).await?;
        self.files
            .operate(&folder.home, Operation::UploadPart, folder.key.as_str(), async |_| Ok(()))
            .await?;
        let (upload, uploads) = (folder.upload()?, self.files.store().uploads());
        let data_key = match &upload.encryption {
            Some(encryption) => Some(self.files.service.open_own(encryption).await?),
            None => None,
        };
        let plan = |upload: &Upload, parts: &[Part]| plan(upload, parts, length);
        let (reader, parts) = uploads.read_joined(folder.home.id(), upload, data_key.as_ref(), plan).await?;
        let algorithm = expected.map_or(ChecksumAlgorithm::Crc32, Checksum::algorithm);
        let error = match checksum_of(reader, algorithm).await {
            Ok(found) if expected.is_none_or(|expected| *expected == found) => return Ok(parts),
            Ok(_) => Error::with(
                ErrorCode::BadDigest,
                "The chunks do not have the checksum of the file. Upload it again.",
            ),
            Err(damage @ store::Error::Damaged { .. }) => damage.into(),
            Err(passing) => return Err(passing.into()),
        };
        uploads.abort(folder.home.id(), &folder.key, &upload.id).await?;
        Err(error)
    }

    /// Makes the chunks of an upload a file, if they are still those that were verified.
    pub async fn join_chunks(
        &self,
        id: &str,
        verified: &[PartEntry],
        (to, new): (&DriveLocation, FileDetails),
        met: &MetConditions,
    ) -> Result<WrittenEntry, Error> {
        let (folder, path) = (self.chunk_folder(id).await?, to.stored()?);
        let (upload, bucket) = (folder.upload()?, self.files.open(&path.bucket).await?);
        let old = self.prepare_file((&bucket, path), met).await?;
        if upload.encryption.is_none() && self.files.service.default_key_holder(&bucket.row, None)?.is_some()
        {
            return Err(conflict(
                "The chunks in the home are not encrypted, but the file must be. Ask for an encrypted home, or use the console.",
            ));
        }
        let (key, conditions) = (object_key(&path.stem)?, met.on(path));
        let joined =
            self.files.operate(&bucket, Operation::CompleteMultipartUpload, &path.stem, async |call| {
                let new = call.new_object(&bucket.row, new.attributes(&path.stem, old.as_ref())).await?;
                let plan = |upload: &Upload, parts: &[Part]| match plan(upload, parts, None)? {
                    planned if planned.parts == verified => Ok(planned),
                    _ => Err(conflict("A chunk has changed while the file was verified.")),
                };
                let check = |current: Option<&ObjectHead>| {
                    conditions.write(current.map(|head| &head.etag)).map_err(|_| failed())
                };
                let (source, uploads) =
                    ((folder.home.id(), &folder.key, &upload.id), self.files.store().uploads());
                Ok(uploads.complete_as(source, (&bucket.row, &key), &new, plan, check).await?)
            });
        let etag = joined.await?.ok_or_else(not_found)?.etag;
        let id = self.written_id((&bucket, &path.stem), old.as_ref()).await?;
        Ok(WrittenEntry { id, etag: Some(etag), is_new: old.is_none() })
    }
}
