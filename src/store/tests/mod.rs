#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Tests of the store with real files and a real RocksDB, with one volume and with several.

mod binding;
mod buckets;
pub(crate) mod compression;
mod events;
mod faults;
mod listing;
mod membership;
mod memory;
mod multipart;
mod names;
mod objects;
mod part_scrub;
mod races;
mod repair;
pub(crate) mod replication;
mod shards;
pub(crate) mod shared_mode;
mod space;
mod versions;
mod volumes;

use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;

use bytes::Bytes;

use super::*;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::meta;
use crate::meta::Durability;
use crate::meta::records;
use crate::meta::records::ObjectHead;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::sys::clock::SystemClock;
use crate::sys::disk::Disk;
use crate::sys::disk::RealDisk;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;
use crate::volume::Volume;
use crate::volume::VolumeIdentity;

/// Object size that does not fit inline and ends with a partial block.
pub(crate) const LARGE: usize = 1_234_567;

/// Store in a temporary directory.
pub(crate) struct Fixture {
    pub(crate) store: Arc<Store>,
    volumes: Vec<Arc<Volume>>,
    meta: Arc<MetadataStore>,
    pub(crate) directory: TempDir,
    replicas: usize,
}

impl Fixture {
    /// Creates a store with new volumes.
    pub(crate) fn new(volumes: u8, replicas: usize) -> Self {
        Self::open(tempfile::tempdir().unwrap(), volumes, replicas)
    }

    /// Creates a store with short days for lifecycle rules.
    pub(crate) fn of_short_days(day: std::time::Duration) -> Self {
        let settings = Settings { calendar: Calendar { day }, ..settings(1) };
        Self::open_on(tempfile::tempdir().unwrap(), Arc::new(RealDisk), 1, settings)
    }

    /// Adds an archive for the storage class `GLACIER`.
    pub(crate) fn with_archive(self, remote: Arc<dyn RemoteStorage>) -> Self {
        let archive = ArchiveTier { remote, storage_classes: vec!["GLACIER".to_owned()] };
        let store = Arc::into_inner(self.store).unwrap().with_archive(archive);
        Self { store: Arc::new(store), ..self }
    }

    /// Keeps content that is read often in memory.
    fn with_read_cache(self, bytes: u64) -> Self {
        let store = Arc::into_inner(self.store).unwrap().with_read_cache(bytes);
        Self { store: Arc::new(store), ..self }
    }

    /// Returns the number of files below the directory that contain these bytes.
    pub(crate) fn files_with(&self, bytes: &[u8]) -> usize {
        let mut directories = vec![self.directory.path().to_owned()];
        let mut found = 0;
        while let Some(directory) = directories.pop() {
            for entry in std::fs::read_dir(directory).unwrap() {
                let path = entry.unwrap().path();
                match path.is_dir() {
                    true => directories.push(path),
                    false => {
                        let content = std::fs::read(path).unwrap();
                        found += usize::from(memchr::memmem::find(&content, bytes).is_some());
                    }
                }
            }
        }
        found
    }

    /// Closes the store and opens the same directories again.
    pub(crate) fn reopen(self) -> Self {
        let Self { store, volumes, meta, directory, replicas } = self;
        let count = volumes.len() as u8;
        drop((store, volumes, meta));
        Self::open(directory, count, replicas)
    }

    /// Opens the same directories again with another number of volumes.
    pub(crate) fn reopen_with(self, count: u8) -> Self {
        let Self { store, volumes, meta, directory, replicas } = self;
        drop((store, volumes, meta));
        Self::open(directory, count, replicas)
    }

    fn open(directory: TempDir, count: u8, replicas: usize) -> Self {
        Self::open_on(directory, Arc::new(RealDisk), count, settings(replicas))
    }

    fn open_on(directory: TempDir, disk: Arc<dyn Disk>, count: u8, settings: Settings) -> Self {
        let replicas = settings.replicas;
        let volume = |number: u8| {
            let root = directory.path().join(format!("disk{number}"));
            let identity = VolumeIdentity {
                volume_id: VolumeId::from_bytes([number; 16]),
                deployment_id: DeploymentId::from_bytes([9; 16]),
                created: Timestamp::from_secs(1),
            };
            let opened = Volume::open(disk.clone(), &root);
            Arc::new(opened.or_else(|_| Volume::format(disk.clone(), &root, identity)).unwrap())
        };
        let volumes: Vec<_> = (0..count).map(volume).collect();
        let metrics = Arc::new(Metrics::new().unwrap());
        let options = meta::Options {
            // Saves time. These tests do not simulate a crash of the machine.
            durability: Durability::Relaxed,
            cache_bytes: 8 << 20,
            write_buffer_bytes: 8 << 20,
            voters: 1,
            open_files: None,
        };
        let name = VolumeId::from_bytes([0; 16]).to_string();
        let path = directory.path().join("disk0/meta");
        let meta = Arc::new(
            MetadataStore::open(
                &[meta::ReplicaPlace::new(name, path)],
                &options,
                metrics.clone(),
                &SystemClock,
            )
            .unwrap(),
        );
        let machine = Machine { clock: Arc::new(SystemClock), entropy: Arc::new(seeded()), metrics };
        let store = Store::new(meta.clone(), volumes.clone(), machine, settings).unwrap();
        Self { store: Arc::new(store), volumes, meta, directory, replicas }
    }

    /// Creates a bucket.
    pub(crate) async fn bucket(&self, name: &str) -> Arc<Bucket> {
        let record = records::Bucket {
            id: self.store.new_bucket_id(),
            name: name.to_owned(),
            created: Timestamp::from_secs(5),
            owner: "owner".to_owned(),
            region: "us-east-1".to_owned(),
            documents: Default::default(),
        };
        self.store.buckets().create(record, None).await.unwrap().unwrap();
        self.store.buckets().get(&BucketName::new(name).unwrap()).await.unwrap().unwrap()
    }

    /// Creates the buckets `more-00000`, `more-00001` and so on, with the owner of the bucket `like`.
    pub(crate) async fn more_buckets(&self, like: &str, count: usize) {
        use futures_util::StreamExt as _;

        let like = self.store.buckets().get_by_name(like).await.unwrap().unwrap();
        let create = async |number| {
            let (id, name) = (self.store.new_bucket_id(), format!("more-{number:05}"));
            let record = records::Bucket { id, name, ..like.record.clone() };
            self.store.buckets().create(record, None).await.unwrap().unwrap();
        };
        futures_util::stream::iter(0..count).for_each_concurrent(200, create).await;
    }

    pub(crate) async fn stage(&self, body: &[u8]) -> Staged {
        self.try_stage(body).await.unwrap()
    }

    pub(crate) async fn try_stage(&self, body: &[u8]) -> Result<Staged, StageError> {
        self.store.blobs().stage(&mut Body::new(body), plan(ExpectedDigests::default())).await
    }

    /// Puts an object.
    pub(crate) async fn put(&self, bucket: &Bucket, key: &str, body: &[u8]) -> CommittedObject {
        let staged = self.stage(body).await;
        self.store.objects().put(bucket, &name(key), NewObject::default(), staged, always).await.unwrap()
    }

    async fn put_if_none(
        &self,
        bucket: &Bucket,
        key: &str,
        body: &[u8],
    ) -> Result<CommittedObject, UpdateError<()>> {
        let staged = self.stage(body).await;
        let check = |current: Option<&ObjectHead>| current.map_or(Ok(()), |_| Err(()));
        self.store.objects().put(bucket, &name(key), NewObject::default(), staged, check).await
    }

    /// Changes the configuration of a bucket.
    pub(crate) async fn configure(
        &self,
        bucket: &Bucket,
        change: impl Fn(&mut records::Bucket),
    ) -> Arc<Bucket> {
        let change = |row: &mut records::Bucket| {
            change(row);
            Ok::<_, Infallible>(())
        };
        self.store.buckets().change(bucket, change).await.unwrap();
        self.store.buckets().get(&BucketName::new(&bucket.record.name).unwrap()).await.unwrap().unwrap()
    }

    /// Deletes an object. Returns whether it existed.
    pub(crate) async fn delete(&self, bucket: &Bucket, key: &str) -> bool {
        self.store
            .objects()
            .delete(bucket, &name(key), ("owner", &ChangeOrigin::Server), always)
            .await
            .unwrap()
            .existed
    }

    pub(crate) async fn object(&self, bucket: &Bucket, key: &str) -> Option<Object> {
        self.store.objects().get(bucket.record.id, &name(key)).await.unwrap()
    }

    /// Reads all bytes of an object. Returns `None` if it does not exist.
    pub(crate) async fn get(&self, bucket: &Bucket, key: &str) -> Option<Vec<u8>> {
        let object = self.object(bucket, key).await?;
        let range = 0..object.record.head.size;
        Some(self.read(&object, range).await.unwrap())
    }

    pub(crate) async fn read(
        &self,
        object: &Object,
        range: std::ops::Range<u64>,
    ) -> Result<Vec<u8>, OpenError> {
        let mut reader = self.store.blobs().open(object, range).await?;
        drain(&mut reader).await.map_err(OpenError::Store)
    }

    async fn usage(&self, bucket: &Bucket) -> (i64, i64) {
        let Usage { objects, bytes, .. } = self.store.buckets().usage(bucket.record.id).await.unwrap();
        (objects, bytes)
    }

    /// Starts an upload.
    pub(crate) async fn begin(&self, bucket: &Bucket, key: &str) -> UploadId {
        let upload = records::Upload::new(self.store.new_upload_id(), key, Timestamp::from_secs(6), "owner");
        self.store.uploads().create(bucket, &upload).await.unwrap();
        upload.id
    }

    pub(crate) async fn part(
        &self,
        bucket: &Bucket,
        key: &str,
        id: &UploadId,
        number: u16,
        body: &[u8],
    ) -> PutPartOutcome {
        let staged = self.stage(body).await;
        self.store.uploads().put_part(bucket.record.id, &name(key), id, number, staged).await.unwrap()
    }

    pub(crate) async fn complete(&self, bucket: &Bucket, key: &str, id: &UploadId) -> CompleteOutcome {
        self.store
            .uploads()
            .complete(bucket, (&name(key), id), &ChangeOrigin::Server, everything, always)
            .await
            .unwrap()
    }

    /// Returns all part files with the number of their volume.
    pub(crate) fn files(&self) -> Vec<(usize, PathBuf)> {
        let mut found = Vec::new();
        for (number, volume) in self.volumes.iter().enumerate() {
            for id in volume.list(None, 10_000).unwrap() {
                let shard = format!("{:02x}", id.as_bytes()[0]);
                found.push((number, volume.root().join("blobs").join(shard).join(id.to_string())));
            }
        }
        found
    }

    /// Returns the part files of one volume.
    fn files_of(&self, number: usize) -> Vec<PathBuf> {
        self.files().into_iter().filter(|(volume, _)| *volume == number).map(|(_, path)| path).collect()
    }

    /// Processes the reclaim queue once. Returns the number of rows that were finished.
    pub(crate) async fn reclaim_all(&self) -> usize {
        let mut settled = 0;
        for (key, row) in self.store.maintenance().reclaim_queue(None, 1000).await.unwrap() {
            settled += usize::from(self.store.maintenance().reclaim(&key, &row).await.unwrap());
        }
        settled
    }

    /// Deletes the orphans of every volume, regardless of their age. Returns their number.
    async fn sweep_all(&self) -> usize {
        let mut removed = 0;
        for volume in self.store.volumes().ids() {
            let mut after = None;
            loop {
                let now = Timestamp::from_secs(u64::MAX / 2000);
                let (last, count) =
                    self.store.maintenance().sweep_volume(volume, after, 3, now).await.unwrap();
                removed += count;
                let Some(last) = last else { break };
                after = Some(last);
            }
        }
        removed
    }

    /// Returns the rows of the repair queue.
    pub(crate) fn repairs(&self) -> Vec<records::RepairTask> {
        let rows = self.meta.scan::<records::RepairTask>(&meta::keys::repairs(), None, 1000).unwrap();
        rows.into_iter().map(|(_, row)| row.record).collect()
    }
}

pub(crate) fn settings(replicas: usize) -> Settings {
    Settings {
        replicas,
        inline_limit: 32 << 10,
        upload_memory_bytes: 64 << 20,
        calendar: Calendar::default(),
        hot_memory_bytes: 8 << 20,
        threads: 2,
    }
}

pub(crate) fn always(_: Option<&ObjectHead>) -> Result<(), Infallible> {
    Ok(())
}

fn everything(_: &records::Upload, parts: &[records::Part]) -> Result<Completion, Infallible> {
    let entry = |part: &records::Part| records::PartEntry {
        number: part.number,
        size: part.size,
        md5: part.md5,
        checksum: part.checksum.clone(),
        body: part.body,
    };
    Ok(Completion {
        etag: crate::s3::etag::ETag::multipart(parts.iter().map(|part| part.md5)),
        checksum: None,
        parts: parts.iter().map(entry).collect(),
    })
}

pub(crate) fn name(key: &str) -> ObjectKey {
    ObjectKey::new(key).unwrap()
}

/// Returns bytes that differ between blocks and between seeds.
pub(crate) fn body(seed: u64, length: usize) -> Vec<u8> {
    (0..length as u64).map(|at| ((at ^ seed).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 56) as u8).collect()
}

pub(crate) async fn drain(reader: &mut ObjectReader) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    while let Some(chunk) = std::future::poll_fn(|cx| reader.poll_next(cx)).await {
        bytes.extend_from_slice(&chunk?);
    }
    Ok(bytes)
}

fn plan(_: ExpectedDigests) -> StageOptions {
    StageOptions {
        max_bytes: 1 << 30,
        algorithm: None,
        owner: BlobOwner {
            bucket: BucketId(1),
            bucket_name: "bucket".to_owned(),
            key: "key".to_owned(),
            part: None,
            begun: Timestamp::from_secs(7),
            owner: "owner".to_owned(),
            headers: Default::default(),
            user_metadata: Vec::new(),
            storage_class: String::new(),
            checksum: None,
            encryption: None,
        },
        cipher: None,
    }
}

/// Request body that arrives in chunks of an odd size. It can have a declared length, stall or fail.
struct Body {
    rest: Bytes,
    expected_digests: ExpectedDigests,
    announced: Option<u64>,
    /// The body stalls when this many bytes are left.
    stalls_at: Option<usize>,
    fails_at: Option<usize>,
}

impl Body {
    fn new(bytes: &[u8]) -> Self {
        Self {
            rest: Bytes::copy_from_slice(bytes),
            expected_digests: ExpectedDigests::default(),
            announced: Some(bytes.len() as u64),
            stalls_at: None,
            fails_at: None,
        }
    }
}

impl ByteSource for Body {
    fn poll_chunk(&mut self, _: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        if self.stalls_at.is_some_and(|left| self.rest.len() <= left) {
            return Poll::Pending;
        }
        if self.fails_at.is_some_and(|left| self.rest.len() <= left) {
            let code = crate::s3::error_code::ErrorCode::IncompleteBody;
            return Poll::Ready(Some(Err(BodyError::new(code, "cut off"))));
        }
        if self.rest.is_empty() {
            return Poll::Ready(None);
        }
        let chunk = self.rest.split_to(self.rest.len().min(60_001));
        Poll::Ready(Some(Ok(chunk)))
    }

    fn length(&self) -> Option<u64> {
        self.announced
    }

    fn expected_digests(&self) -> ExpectedDigests {
        self.expected_digests.clone()
    }
}
