//! Describes one file or folder of a drive.

use std::sync::Arc;

use super::BucketPath;
use super::Drive;
use super::DriveLocation;
use super::Occupant;
use super::PlaceList;
use super::content::media_type;
use super::locks;
use super::mounts::LISTS;
use super::mounts::Mount;
use super::not_found;
use super::properties;
use super::properties::CustomProperty;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::files::FileAccess;
use crate::ops::files::OpenBucket;
use crate::ops::files::list::FileFacts;
use crate::ops::files::object_key;
use crate::ops::files::places::Places;
use crate::ops::staging::is_trash_full;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::Object;
use crate::store::Store;
use crate::store::file_ids::FileId;
use crate::store::file_ids::digest;
use crate::store::folder_marks::FolderEpoch;
use crate::store::records;
use crate::store::records::DriveLock;

/// A file or folder of a drive.
#[derive(Default)]
pub struct DriveEntry {
    /// Empty for the entry that a call names, and a path for the result of a search.
    pub name: String,
    /// In homes and team folders, it stays when the file or folder moves.
    pub id: String,
    pub is_folder: bool,
    pub size: u64,
    /// The date that the file had before its upload, or else the time of the upload.
    pub date: Timestamp,
    /// Without quotes. That of a folder changes with everything below it.
    pub etag: String,
    pub content_type: Option<String>,
    /// Such as `SHA1:…`.
    pub checksum: Option<String>,
    pub properties: Vec<CustomProperty>,
    pub may_change: bool,
    /// `false` for a list and for the top of a place.
    pub may_remove: bool,
    /// The locks that cover it, each with the number of levels by which its root is higher.
    pub locks: Vec<(usize, DriveLock)>,
    /// Used bytes of its bucket, and the quota. Only for the folder that a call names, and for the top of a place.
    pub space: Option<(u64, Option<u64>)>,
    /// Changes when files may have gone back in time. Only for the entry that a sync client names.
    pub fingerprint: Option<String>,
}

/// Describes the files and folders of one bucket. It can outlast its request.
pub(super) struct EntryMaker {
    pub(super) store: Arc<Store>,
    pub(super) bucket: BucketId,
    created: Timestamp,
    /// `None` if the bucket has no marks of folders.
    epoch: Option<FolderEpoch>,
    /// Stands for the version of a folder without a mark, so that the folder always seems changed.
    random: String,
    pub(super) locks: Vec<DriveLock>,
    may_change: bool,
    /// `true` if the caller may read the files, and so their properties.
    may_read: bool,
    /// `true` if folders get the size of their files. Sync clients ask their user before they download a large one.
    counts_sizes: bool,
}

impl EntryMaker {
    fn entry(&self, key: &str, object: Option<&records::Object>) -> DriveEntry {
        DriveEntry {
            // Sync clients take a date of 0 for damage.
            date: object
                .map_or(self.created, |object| FileFacts::of(object).date)
                .max(Timestamp::from_secs(1)),
            properties: object
                .filter(|_| self.may_read)
                .map(|object| properties::read(&object.body.user_metadata))
                .unwrap_or_default(),
            may_change: self.may_change,
            may_remove: self.may_change,
            locks: locks::covering(&self.locks, key.trim_end_matches('/')),
            ..DriveEntry::default()
        }
    }

    pub(super) fn file(&self, key: &str, object: &records::Object) -> DriveEntry {
        let records::Object { head, body } = object;
        let sha1 = body.checksum.as_ref().filter(|sum| {
            sum.kind == ChecksumType::FullObject && sum.checksum.algorithm() == ChecksumAlgorithm::Sha1
        });
        let checksum = match sha1 {
            _ if body.encryption.is_some() => None,
            Some(sum) => Some(format!("SHA1:{}", hex::encode(sum.checksum.value()))),
            None => (head.etag.parts() == 0).then(|| format!("MD5:{}", head.etag)),
        };
        let (etag, content_type) =
            (head.etag.to_string(), Some(media_type(key, body.headers.content_type.as_deref()).to_owned()));
        let id = FileId::of(self.bucket, key, object).to_string();
        DriveEntry { id, size: head.size, etag, content_type, checksum, ..self.entry(key, Some(object)) }
    }

    pub(super) async fn folder(
        &self,
        key: &str,
        marker: Option<&records::Object>,
    ) -> Result<DriveEntry, Error> {
        let (epoch, version) = match &self.epoch {
            Some(epoch) => (&epoch.of_versions, self.store.folders().folder_version(self.bucket, key).await?),
            None => (&self.random, 0),
        };
        let id = self.store.folders().folder_id((self.bucket, self.epoch.as_ref()), key, marker).await?;
        let etag = digest(&[&id, epoch, &format!("{version}/{}", self.may_change)]);
        // The counters of the bucket have the size of its top.
        let size = match self.epoch.as_ref().filter(|_| self.counts_sizes && !key.is_empty()) {
            Some(epoch) => self.store.folders().folder_size(self.bucket, epoch, key).await?,
            None => 0,
        };
        Ok(DriveEntry { id, is_folder: true, size, etag, ..self.entry(key, marker) })
    }
}

/// Returns the used bytes of a bucket, and the bytes that it may have. A full trash leaves no room, whatever the quota is.
async fn space_of(store: &Store, bucket: &OpenBucket) -> Result<(u64, Option<u64>), Error> {
    let usage = store.buckets().usage(bucket.id()).await?;
    let used = usage.bytes.max(0).unsigned_abs();
    Ok((used, if is_trash_full(store, &bucket.row).await? { Some(used) } else { usage.quota.bytes }))
}

impl Drive<'_> {
    /// Returns the entry at a location, or `NoSuchKey`.
    pub async fn entry(&self, at: &DriveLocation) -> Result<DriveEntry, Error> {
        Ok(self.entry_with_places(at).await?.0)
    }

    /// Returns the entry at a location, the entries of the places that it lists, and the maker for the entries that it stores.
    pub(super) async fn entry_with_places(
        &self,
        at: &DriveLocation,
    ) -> Result<(DriveEntry, Vec<DriveEntry>, Option<EntryMaker>), Error> {
        let (mut entry, maker) = match &at.stored {
            Some(path) => {
                self.stored_entry(path, at.path.is_sync).await.map(|(entry, maker)| (entry, Some(maker)))?
            }
            None => (list_entry(at.path.names.first().map_or("", String::as_str)), None),
        };
        entry.may_remove &= !at.is_mount;
        let (mut buckets, mut listed) = (
            Vec::from_iter(at.stored.iter().filter(|_| entry.may_change).map(|path| path.bucket.clone())),
            Vec::new(),
        );
        if let Some(list) = at.list {
            let places = Box::pin(self.files.places()).await?;
            listed = Box::pin(self.listed(at, &places, list)).await?;
            entry.etag = etag_with(&entry.etag, &listed);
            // A client that may only read would try for ever to upload its newer files.
            buckets.extend(places.changeable());
        }
        if at.path.is_sync {
            buckets.sort();
            buckets.dedup();
            let buckets: Vec<&str> = buckets.iter().map(String::as_str).collect();
            let fingerprint = self
                .files
                .store()
                .folders()
                .restore_fingerprint(&self.files.caller.user_id(), &buckets, at.list == Some(PlaceList::Top))
                .await?;
            entry.fingerprint = Some(digest(&[&fingerprint]));
        }
        Ok((entry, listed, maker))
    }

    async fn listed(
        &self,
        at: &DriveLocation,
        places: &Places,
        list: PlaceList,
    ) -> Result<Vec<DriveEntry>, Error> {
        if list != PlaceList::Top || !at.is_person {
            return self.mount_entries(at, self.mounts(places, list).await?).await;
        }
        let mut lists = Vec::new();
        for (name, list) in LISTS {
            let etag = match list {
                // To look into every bucket would make the top slow for administrators.
                PlaceList::Buckets => {
                    let has_some = places.lists_buckets || !places.of_list(list).is_empty();
                    (has_some && !at.path.is_sync).then(|| self.random())
                }
                _ => {
                    let entries = self.mount_entries(at, self.mounts(places, list).await?).await;
                    match self.files.service.if_available(entries)? {
                        // If the list vanished with its last place, a sync client would delete it with all changes that it has not sent.
                        Some(entries) => {
                            (at.path.is_sync || !entries.is_empty()).then(|| etag_with("", &entries))
                        }
                        None => Some(self.random()),
                    }
                }
            };
            lists.extend(etag.map(|etag| DriveEntry { name: name.to_owned(), etag, ..list_entry(name) }));
        }
        Ok(lists)
    }

    /// Describes places. A sync client would act on a guess about one that is unavailable, so it gets the error instead.
    async fn mount_entries(&self, at: &DriveLocation, mounts: Vec<Mount>) -> Result<Vec<DriveEntry>, Error> {
        let mut entries = Vec::new();
        for Mount { name, path, is_folder } in mounts {
            match self.stored_entry(&path, at.path.is_sync).await {
                Ok((entry, _)) => entries.push(DriveEntry { name, may_remove: false, ..entry }),
                Err(error) if matches!(error.code, ErrorCode::NoSuchKey | ErrorCode::NoSuchBucket) => {}
                // The place is there. The error comes when it is opened.
                Err(error) if error.code.status() < 500 => {
                    entries.push(DriveEntry { etag: self.random(), name, ..list_entry(&path.bucket) })
                }
                Err(error) if at.path.is_sync => return Err(error),
                unavailable => {
                    self.files.service.if_available(unavailable)?;
                    entries.push(DriveEntry {
                        etag: self.random(),
                        name,
                        is_folder,
                        ..list_entry(&path.bucket)
                    });
                }
            }
        }
        Ok(entries)
    }

    pub(super) async fn stored_entry(
        &self,
        path: &BucketPath,
        is_sync: bool,
    ) -> Result<(DriveEntry, EntryMaker), Error> {
        let (bucket, store) = (self.files.open(&path.bucket).await?, &self.files.service.store);
        let occupant = self.visible(&bucket, path).await?.ok_or_else(not_found)?;
        let probe =
            if matches!(occupant, Occupant::File(_)) { path.stem.clone() } else { path.folder() + "_" };
        let maker = EntryMaker {
            store: Arc::clone(store),
            bucket: bucket.id(),
            created: bucket.row.record.created,
            epoch: self.epoch(&bucket).await?,
            random: self.random(),
            locks: store.folders().file_locks(bucket.id()).await?,
            may_change: object_key(&probe).is_ok()
                && self.files.allows(&bucket, FileAccess::Object(Operation::PutObject, &probe)).await?,
            may_read: object_key(&probe).is_ok()
                && self.files.allows(&bucket, FileAccess::Object(Operation::GetObject, &probe)).await?,
            counts_sizes: is_sync && self.files.allows(&bucket, FileAccess::ListAll(&path.folder())).await?,
        };
        let entry = match occupant {
            Occupant::File(file) => maker.file(&path.stem, &file.record),
            Occupant::Folder(marker) => {
                let entry =
                    maker.folder(&path.folder(), marker.as_ref().map(|marker| &marker.record)).await?;
                // The size of a whole bucket is not for those who have a share in it.
                let space = match self.files.allows(&bucket, FileAccess::List("")).await? {
                    true => Some(space_of(store, &bucket).await?),
                    false => None,
                };
                let size = space.filter(|_| path.stem.is_empty()).map_or(entry.size, |(used, _)| used);
                // A client keeps the free space of a folder as long as its ETag.
                let quota = space.filter(|_| path.stem.is_empty()).and_then(|(_, quota)| quota);
                let etag = quota
                    .map_or_else(|| entry.etag.clone(), |quota| digest(&[&entry.etag, &quota.to_string()]));
                DriveEntry { space, size, etag, ..entry }
            }
        };
        Ok((entry, maker))
    }

    async fn epoch(&self, bucket: &OpenBucket) -> Result<Option<FolderEpoch>, Error> {
        match bucket.files.is_net_disk {
            true => Ok(self.files.store().folders().folder_epoch(&bucket.row.record.name).await?),
            false => Ok(None),
        }
    }

    /// Returns the id of a file that was just written. It has kept that of the file which it has replaced.
    pub(super) async fn written_id(
        &self,
        (bucket, key): (&OpenBucket, &str),
        replaced: Option<&Object>,
    ) -> Result<String, Error> {
        let written = match replaced.is_none() && bucket.files.is_net_disk {
            true => self.files.store().objects().get(bucket.id(), &object_key(key)?).await?,
            false => None,
        };
        let file = replaced.or(written.as_ref());
        let id = file.and_then(|file| FileId::stored_in(&file.record));
        Ok(id.unwrap_or_else(|| FileId::of_key(bucket.id(), key)).to_string())
    }

    /// Returns the id of a folder, as a listing has it.
    pub(super) async fn folder_id(&self, bucket: &OpenBucket, folder: &str) -> Result<String, Error> {
        let marker = self.files.store().objects().get(bucket.id(), &object_key(folder)?).await?;
        let (epoch, marker) = (self.epoch(bucket).await?, marker.as_ref().map(|marker| &marker.record));
        Ok(self.files.store().folders().folder_id((bucket.id(), epoch.as_ref()), folder, marker).await?)
    }

    /// Returns what is at a path, if the caller may list its folder, or read it.
    pub(super) async fn visible(
        &self,
        bucket: &OpenBucket,
        path: &BucketPath,
    ) -> Result<Option<Occupant>, Error> {
        let occupant = self.occupant(bucket, path).await?;
        if !self.files.allows(bucket, FileAccess::List(path.parent())).await? {
            match occupant {
                Some(Occupant::File(_)) => {
                    self.files.require(bucket, FileAccess::Object(Operation::GetObject, &path.stem)).await?
                }
                _ => self.files.require(bucket, FileAccess::List(&path.folder())).await?,
            }
        }
        Ok(occupant)
    }

    pub(super) fn random(&self) -> String {
        let mut random = [0; 16];
        self.files.service.entropy.fill(&mut random);
        hex::encode(random)
    }
}

/// Returns the id of an entry under the setting `webdav.fingerprint`. A new value stands for a restore, so it changes the ids too.
pub fn client_id(id: &str, fingerprint: &str) -> String {
    if fingerprint.is_empty() { id.to_owned() } else { digest(&[id, fingerprint]) }
}

/// Returns the entry of a list. Sync clients take a date of 0 for damage, so it has another one.
fn list_entry(name: &str) -> DriveEntry {
    DriveEntry {
        id: digest(&[name]),
        is_folder: true,
        date: Timestamp::from_secs(1_000_000_000),
        ..DriveEntry::default()
    }
}

/// Returns an ETag that changes with another one and with each of these entries.
fn etag_with(own: &str, listed: &[DriveEntry]) -> String {
    let rights = |entry: &DriveEntry| if entry.may_change { "change" } else { "read" };
    let texts = listed.iter().flat_map(|entry| [&entry.name, &entry.etag, rights(entry)]);
    digest(&[own].into_iter().chain(texts).collect::<Vec<&str>>())
}
