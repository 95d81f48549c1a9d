//! Test rig: a store in a directory that survives it. [`model`] is a reference implementation in memory, and [`world`] runs
//! both with the same steps on a simulated disk.
#![allow(dead_code, reason = "each test uses a part of it")]

pub mod client;
pub mod failure;
mod maintenance;
pub mod model;
pub mod part_files;
pub mod world;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;

use bytes::Bytes;
use holdall::base::DeploymentId;
use holdall::base::Timestamp;
use holdall::base::UploadId;
use holdall::base::VolumeId;
use holdall::meta;
use holdall::meta::Durability;
use holdall::meta::ListItem;
use holdall::meta::ListQuery;
use holdall::meta::MetadataStore;
use holdall::meta::UploadQuery;
use holdall::meta::records;
use holdall::s3::etag::ETag;
use holdall::s3::name::BucketName;
use holdall::s3::name::ObjectKey;
use holdall::store::BodyError;
use holdall::store::Bucket;
use holdall::store::ByteSource;
use holdall::store::ChangeOrigin;
use holdall::store::CompleteOutcome;
use holdall::store::Completion;
use holdall::store::CopyOutcome;
use holdall::store::ExpectedDigests;
use holdall::store::Machine;
use holdall::store::NewObject;
use holdall::store::Object;
use holdall::store::PutPartOutcome;
use holdall::store::Settings;
use holdall::store::StageOptions;
use holdall::store::Staged;
use holdall::store::Store;
use holdall::sys::clock::SystemClock;
use holdall::sys::disk::Disk;
use holdall::sys::disk::RealDisk;
use holdall::sys::metrics::Metrics;
use holdall::volume::Volume;
use holdall::volume::VolumeIdentity;
use holdall_core::sys::entropy::SeededEntropy;
use holdall_core::sys::entropy::seeded;

use failure::Failure;

/// Name of the default bucket.
pub const BUCKET: &str = "bucket";

/// An open store.
pub struct Rig {
    pub store: Arc<Store>,
    pub meta: Arc<MetadataStore>,
    pub volumes: Vec<Arc<Volume>>,
    pub bucket: Arc<Bucket>,
}

/// The settings that decide how a store keeps new blobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Storage {
    /// Number of copies of a blob without shards.
    pub replicas: usize,
    /// Number of parity shards; 0 without erasure coding.
    pub parity: u8,
    pub compresses: bool,
    pub has_trash: bool,
}

impl Storage {
    pub const fn copies(replicas: usize) -> Self {
        Self { replicas, parity: 0, compresses: false, has_trash: false }
    }

    pub const fn parity(parity: u8) -> Self {
        Self { replicas: parity as usize + 1, parity, compresses: false, has_trash: false }
    }

    pub const fn compressed(self) -> Self {
        Self { compresses: true, ..self }
    }

    pub const fn with_trash(self) -> Self {
        Self { has_trash: true, ..self }
    }
}

/// Length from which a blob gets shards.
pub const SHARDS_FROM: usize = 512 << 10;

/// Result of a store operation.
pub type Outcome<T> = Result<T, Failure>;

fn text<E: std::fmt::Debug + 'static>(error: E) -> Failure {
    Failure::of(error)
}

/// Returns a machine with the system's clock and seeded random numbers.
pub fn machine() -> Outcome<Machine> {
    machine_with(seeded())
}

/// Returns a machine with the system's clock and these random numbers.
pub fn machine_with(entropy: SeededEntropy) -> Outcome<Machine> {
    let metrics = Arc::new(Metrics::new().map_err(text)?);
    Ok(Machine { clock: Arc::new(SystemClock), entropy: Arc::new(entropy), metrics })
}

impl Rig {
    /// Opens or creates the store in `directory`.
    pub async fn open(
        directory: &Path,
        volumes: u8,
        replicas: usize,
        durability: Durability,
    ) -> Outcome<Self> {
        Self::open_on(directory, (volumes, replicas), durability, machine()?).await
    }

    /// Opens or creates the store in `directory` with the given clock and random numbers.
    pub async fn open_on(
        directory: &Path,
        (volumes, replicas): (u8, usize),
        durability: Durability,
        machine: Machine,
    ) -> Outcome<Self> {
        Self::open_with(directory, (volumes, Storage::copies(replicas)), durability, machine).await
    }

    /// The same with any settings for new blobs.
    pub async fn open_with(
        directory: &Path,
        (volumes, storage): (u8, Storage),
        durability: Durability,
        machine: Machine,
    ) -> Outcome<Self> {
        let disk: Arc<dyn Disk> = Arc::new(RealDisk);
        let volumes = open_volumes(&disk, directory, volumes)?;
        let path = |number: usize| directory.join(format!("disk{number}/meta"));
        let paths: Vec<_> = (0..volumes.len().min(3)).map(path).collect();
        let meta = open_meta(&paths, durability, &machine)?;
        Self::over(meta, volumes, storage, machine).await
    }

    /// Opens a store with open metadata and volumes.
    pub async fn over(
        meta: Arc<MetadataStore>,
        volumes: Vec<Arc<Volume>>,
        storage: Storage,
        machine: Machine,
    ) -> Outcome<Self> {
        let settings = Settings {
            replicas: storage.replicas,
            inline_limit: 4 << 10,
            upload_memory_bytes: 32 << 20,
            calendar: holdall::s3::lifecycle::Calendar::default(),
            hot_memory_bytes: 8 << 20,
            threads: 2,
        };
        let store = Store::new(meta.clone(), volumes.clone(), machine, settings).map_err(text)?;
        let mut store = store.with_parity(storage.parity).with_compression(storage.compresses);
        if storage.has_trash {
            store = store.start_trash(std::time::Duration::from_secs(86_400)).await.map_err(text)?;
        }
        let store = Arc::new(store);
        let name = BucketName::new(BUCKET).map_err(text)?;
        if store.buckets().get(&name).await.map_err(text)?.is_none() {
            create_bucket(&store, BUCKET).await?;
        }
        let bucket = store.buckets().get(&name).await.map_err(text)?.ok_or("no bucket")?;
        Ok(Self { store, meta, volumes, bucket })
    }

    /// Returns the same store with another bucket; `None` if the bucket does not exist.
    pub async fn at(&self, bucket: &str) -> Outcome<Option<Self>> {
        let name = BucketName::new(bucket).map_err(text)?;
        let Some(bucket) = self.store.buckets().get(&name).await.map_err(text)? else { return Ok(None) };
        let (store, meta, volumes) = (self.store.clone(), self.meta.clone(), self.volumes.clone());
        Ok(Some(Self { store, meta, volumes, bucket }))
    }

    pub async fn stage(&self, bytes: &[u8]) -> Outcome<Staged> {
        self.stage_for("key", None, bytes).await
    }

    pub async fn stage_for(&self, key: &str, part: Option<(UploadId, u16)>, bytes: &[u8]) -> Outcome<Staged> {
        let owner = records::BlobOwner {
            bucket: self.bucket.record.id,
            bucket_name: BUCKET.to_owned(),
            key: key.to_owned(),
            part,
            begun: Timestamp::from_secs(7),
            owner: "owner".to_owned(),
            headers: records::ContentHeaders::default(),
            user_metadata: Vec::new(),
            storage_class: String::new(),
            checksum: None,
            encryption: None,
        };
        let plan = StageOptions { max_bytes: 1 << 30, algorithm: None, owner, cipher: None };
        self.store
            .blobs()
            .stage(&mut Body(Bytes::copy_from_slice(bytes), bytes.len()), plan)
            .await
            .map_err(text)
    }

    /// Stages the body of an object and drops it without a commit.
    pub async fn abandon(&self, bytes: &[u8]) -> Outcome<()> {
        self.stage(bytes).await.map(drop)
    }

    pub async fn put(&self, key: &str, bytes: &[u8]) -> Outcome<()> {
        let staged = self.stage_for(key, None, bytes).await?;
        let key = name(key);
        let put = self.store.objects().put(&self.bucket, &key, NewObject::default(), staged, |_| always());
        put.await.map(drop).map_err(text)
    }

    pub async fn delete(&self, key: &str) -> Outcome<bool> {
        let deleted = self
            .store
            .objects()
            .delete(&self.bucket, &name(key), ("owner", &ChangeOrigin::Server), |_| always())
            .await;
        deleted.map(|deleted| deleted.existed).map_err(text)
    }

    /// Copies an object within the bucket. Returns `false` if the source does not exist.
    pub async fn copy(&self, from: &str, to: &str) -> Outcome<bool> {
        self.copy_to(from, self, to).await
    }

    /// Copies an object into another bucket of the store. Returns `false` if the source does not exist.
    pub async fn copy_to(&self, from: &str, target: &Self, to: &str) -> Outcome<bool> {
        let Some(source) = self.object(from).await? else { return Ok(false) };
        let (to, new) = (name(to), NewObject::default());
        let copied = self.store.objects().copy(&source, &target.bucket, &to, new, |_| always());
        match copied.await.map_err(text)? {
            CopyOutcome::Done(_) => Ok(true),
            CopyOutcome::SourceChanged => Err("the source has changed".into()),
        }
    }

    pub async fn begin(&self, key: &str) -> Outcome<UploadId> {
        let upload = records::Upload::new(self.store.new_upload_id(), key, Timestamp::from_secs(6), "owner");
        self.store.uploads().create(&self.bucket, &upload).await.map_err(text)?;
        Ok(upload.id)
    }

    /// Writes a part. Returns `false` if the upload does not exist.
    pub async fn part(&self, key: &str, id: &UploadId, number: u16, bytes: &[u8]) -> Outcome<bool> {
        let staged = self.stage_for(key, Some((*id, number)), bytes).await?;
        let put = self.store.uploads().put_part(self.bucket.record.id, &name(key), id, number, staged).await;
        Ok(matches!(put.map_err(text)?, PutPartOutcome::Done { .. }))
    }

    /// Completes an upload. Returns `false` if the upload does not exist.
    pub async fn complete(&self, key: &str, id: &UploadId) -> Outcome<bool> {
        let done = self
            .store
            .uploads()
            .complete(&self.bucket, (&name(key), id), &ChangeOrigin::Server, every_part, |_| always())
            .await;
        Ok(!matches!(done.map_err(text)?, CompleteOutcome::NoSuchUpload))
    }

    pub async fn abort(&self, key: &str, id: &UploadId) -> Outcome<bool> {
        self.store.uploads().abort(self.bucket.record.id, &name(key), id).await.map_err(text)
    }

    pub async fn object(&self, key: &str) -> Outcome<Option<Object>> {
        self.store.objects().get(self.bucket.record.id, &name(key)).await.map_err(text)
    }

    /// Returns a range of an object, limited to its length; `None` if the object does not exist.
    pub async fn get(&self, key: &str, range: std::ops::Range<u64>) -> Outcome<Option<Vec<u8>>> {
        let Some(object) = self.object(key).await? else { return Ok(None) };
        let size = object.record.head.size;
        let range = range.start.min(size)..range.end.min(size);
        let opened = self.store.blobs().open(&object, range).await;
        let mut reader = opened.map_err(text)?;
        let mut bytes = Vec::new();
        while let Some(chunk) = std::future::poll_fn(|cx| reader.poll_next(cx)).await {
            bytes.extend_from_slice(&chunk.map_err(text)?);
        }
        Ok(Some(bytes))
    }

    /// Returns a listing with names and sizes, and whether it is truncated. Common prefixes have no size.
    pub async fn list(&self, query: ListQuery) -> Outcome<(Vec<(String, Option<u64>)>, bool)> {
        let page = self.store.objects().list(self.bucket.record.id, query).await.map_err(text)?;
        let item = |item: ListItem| match item {
            ListItem::Object(key, head) => (key, Some(head.size)),
            ListItem::CommonPrefix(prefix) => (prefix, None),
        };
        Ok((page.items.into_iter().map(item).collect(), page.truncated))
    }

    /// Returns all objects with their sizes.
    pub async fn all(&self) -> Outcome<BTreeMap<String, u64>> {
        let (items, _) = self.list(ListQuery { limit: usize::MAX, ..ListQuery::default() }).await?;
        Ok(items.into_iter().map(|(key, size)| (key, size.unwrap_or_default())).collect())
    }

    /// Returns all open uploads.
    pub async fn uploads(&self) -> Outcome<Vec<(String, UploadId)>> {
        let query = UploadQuery { limit: usize::MAX, ..UploadQuery::default() };
        let page = self.store.uploads().list(self.bucket.record.id, query).await.map_err(text)?;
        Ok(page.uploads.into_iter().map(|upload| (upload.key, upload.id)).collect())
    }
}

/// Creates a bucket. Returns `false` if it exists.
pub async fn create_bucket(store: &Store, name: &str) -> Outcome<bool> {
    create_bucket_of(store, name, "owner", Timestamp::from_secs(5)).await
}

/// The same with an owner and a date.
pub async fn create_bucket_of(store: &Store, name: &str, owner: &str, created: Timestamp) -> Outcome<bool> {
    let record = records::Bucket {
        id: store.new_bucket_id(),
        name: name.to_owned(),
        created,
        owner: owner.to_owned(),
        region: "us-east-1".to_owned(),
        documents: records::Documents::default(),
    };
    Ok(store.buckets().create(record, None).await.map_err(text)?.is_ok())
}

/// Opens the volumes `disk0`, `disk1`, … in `directory`, and creates missing ones.
pub fn open_volumes(disk: &Arc<dyn Disk>, directory: &Path, count: u8) -> Outcome<Vec<Arc<Volume>>> {
    let volume = |number: u8| {
        let root = directory.join(format!("disk{number}"));
        let identity = VolumeIdentity {
            volume_id: VolumeId::from_bytes([number; 16]),
            deployment_id: DeploymentId::from_bytes([9; 16]),
            created: Timestamp::from_secs(1),
        };
        let opened = Volume::open(disk.clone(), &root);
        opened.or_else(|_| Volume::format(disk.clone(), &root, identity)).map(Arc::new).map_err(text)
    };
    (0..count).map(volume).collect()
}

/// Opens or creates the metadata replicas at `paths`.
pub fn open_meta(
    paths: &[PathBuf],
    durability: Durability,
    machine: &Machine,
) -> Outcome<Arc<MetadataStore>> {
    let place = |(number, path): (usize, &PathBuf)| meta::ReplicaPlace::new(number.to_string(), path);
    let places: Vec<_> = paths.iter().enumerate().map(place).collect();
    let (cache_bytes, write_buffer_bytes, voters) = (4 << 20, 4 << 20, places.len());
    let options = meta::Options { durability, cache_bytes, write_buffer_bytes, voters, open_files: None };
    let opened = MetadataStore::open(&places, &options, machine.metrics.clone(), machine.clock.as_ref());
    opened.map(Arc::new).map_err(text)
}

fn always() -> Result<(), Infallible> {
    Ok(())
}

pub fn name(key: &str) -> ObjectKey {
    ObjectKey::new(key).unwrap_or_else(|error| panic!("{key:?}: {error:?}"))
}

fn every_part(_: &records::Upload, parts: &[records::Part]) -> Result<Completion, Infallible> {
    let entry = |part: &records::Part| records::PartEntry {
        number: part.number,
        size: part.size,
        md5: part.md5,
        checksum: part.checksum.clone(),
        body: part.body,
    };
    Ok(Completion {
        etag: ETag::multipart(parts.iter().map(|part| part.md5)),
        checksum: None,
        parts: parts.iter().map(entry).collect(),
    })
}

/// Returns deterministic bytes, which differ for each seed and block.
pub fn body(seed: u64, length: usize) -> Vec<u8> {
    holdall_core::sys::test_bytes::xorshift(seed, length)
}

/// The unread bytes of a body, and its whole length.
struct Body(Bytes, usize);

impl ByteSource for Body {
    fn poll_chunk(&mut self, _: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        if self.0.is_empty() {
            return Poll::Ready(None);
        }
        let chunk = self.0.split_to(self.0.len().min(70_001));
        Poll::Ready(Some(Ok(chunk)))
    }

    fn length(&self) -> Option<u64> {
        Some(self.1 as u64)
    }

    fn expected_digests(&self) -> ExpectedDigests {
        ExpectedDigests::default()
    }
}

/// A random number generator with a seed (xorshift64*).
pub struct Random(pub u64);

impl Random {
    pub fn next(&mut self) -> u64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        self.0.wrapping_mul(0x2545_F491_4F6C_DD1D)
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        (self.next() >> 16) % bound
    }

    pub fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }
}
