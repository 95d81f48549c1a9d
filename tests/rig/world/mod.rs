//! Runs the same steps on a store with a simulated disk and on the model, and compares the results.
//!
//! The metadata is a real RocksDB, in memory if the machine has such a file system. It does not use the
//! simulated disk and never fails here. Therefore a failed request must not have changed anything, and the
//! comparison checks this.
//!
//! Faults never destroy a file that a blob needs. So every wrong or missing reply is an error of the
//! store.

mod blobs;
mod trash;

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use holdall::base::Timestamp;
use holdall::base::UploadId;
use holdall::meta::Durability;
use holdall::meta::MetadataStore;
use holdall::meta::ReplicaStatus;
use holdall::meta::Role;
use holdall::store::Machine;
use holdall::store::RepairOutcome as Restored;
use holdall::sys::clock::SystemClock;
use holdall::sys::disk::Disk;
use holdall::sys::disk::Lasts;
use holdall::sys::disk::SimDisk;
use holdall::sys::entropy::SeededEntropy;
use holdall::sys::metrics::Metrics;
use holdall_store::store::PackEffort;

use super::Outcome;
use super::Random;
use super::Rig;
use super::Storage;
use super::client::BUCKETS;
use super::client::Client;
use super::client::ObjectIndex;
use super::client::Reply;
use super::client::Request;
use super::failure::Failure;
use super::failure::Kind;
use super::model::Model;
use super::open_meta;
use super::open_volumes;

const EIO: i32 = 5;

/// Number of volumes and of metadata replicas, and the settings for blobs.
#[derive(Debug, Clone, Copy)]
pub struct Shape {
    pub volumes: u8,
    pub storage: Storage,
    pub metadata_replicas: usize,
}

impl Shape {
    /// Returns a shape with one metadata replica.
    pub const fn new(volumes: u8, storage: Storage) -> Self {
        Self { volumes, storage, metadata_replicas: 1 }
    }
}

/// A step of a trace.
#[derive(Debug, Clone)]
pub enum Step {
    Request(Request),
    /// Sends requests for different objects at the same time.
    Together(Vec<Request>),
    /// Packs all small blobs, and rewrites all packs with garbage.
    Pack,
    /// Processes all reclaim rows.
    Reclaim,
    /// Deletes orphans on all volumes, and the rows of finished uploads.
    Sweep,
    /// Repairs the blobs in the repair queue, as far as possible.
    Repair,
    /// Converts all blobs to the form that the settings ask for.
    Recode,
    /// Stops the store and starts it with other settings.
    Configure(Storage),
    /// Stops and starts the store; with `true`, the metadata is also opened again.
    Restart(bool),
    /// Power cut between two requests. The seed decides which unsynced data remains.
    Cut(u64),
    /// Power cut at this disk operation during a request.
    CutWithin(usize, Request, u64),
    /// Makes a volume return errors.
    Break(usize),
    /// Makes a volume hang.
    Hang(usize),
    /// Deletes all files on a volume, unless a blob needs one of them. The next start formats the
    /// volume.
    Lose(usize),
    /// Stops the store and starts it without one of three metadata replicas, if the others are up to date.
    LoseMeta(usize),
    /// Damages a random copy or shard without an error, if its blob does not need it.
    Rot(u64),
    /// Damages a copy or shard of this object and adds its blobs to the repair queue.
    Damage(ObjectIndex),
    /// The same, but deletes the file.
    Remove(ObjectIndex),
    /// Notes the time and the objects of this moment, for a later restore.
    Remember,
    /// Restores a bucket to the moment with this number; the last one is 0. With a number of waits and a seed, the power is
    /// cut after the restore has waited that often.
    Restore(usize, usize, Option<(usize, u64)>),
    /// Makes all volumes available again.
    Mend,
    /// Removes all faults, runs all background work, and checks all data.
    Settle,
}

/// Difference between store and model, or `Ok`.
pub type Comparison = Result<(), String>;

pub struct World {
    pub disk: SimDisk,
    pub model: Model,
    rig: Option<Rig>,
    meta: Option<Arc<MetadataStore>>,
    machine: Machine,
    shape: Shape,
    client: Client,
    /// Earlier states, the last one first.
    moments: Vec<(Timestamp, Model)>,
    /// Volumes that currently fail.
    faulty: BTreeSet<usize>,
    /// Failing volumes that must be formatted first.
    lost: BTreeSet<usize>,
    /// Volumes with a fault since the last start. The store may still avoid them.
    had_faults: BTreeSet<usize>,
    /// `true` if a volume hangs.
    is_hung: bool,
    /// `true` if copies may be missing.
    degraded: bool,
    /// Number of events by type, for the output of long runs.
    pub tally: BTreeMap<&'static str, usize>,
    /// Finds damage directly and not with census and scrub, which are too slow for tests that settle often.
    pub finds_damage_directly: bool,
    directory: tempfile::TempDir,
}

pub fn root(volume: usize) -> PathBuf {
    PathBuf::from(format!("/disk{volume}"))
}

/// Returns a directory in memory, if the machine has such a file system.
fn scratch_directory() -> tempfile::TempDir {
    tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap()
}

impl World {
    /// Creates an empty store with all buckets.
    pub async fn new(shape: Shape, seed: u64) -> Self {
        let directory = scratch_directory();
        let metrics = Arc::new(Metrics::new().unwrap());
        let entropy = Arc::new(SeededEntropy::new(seed));
        let machine = Machine { clock: Arc::new(SystemClock), entropy, metrics };
        let mut world = Self {
            disk: SimDisk::default(),
            model: Model::default(),
            rig: None,
            meta: None,
            machine,
            shape,
            client: Client::default(),
            moments: Vec::new(),
            faulty: BTreeSet::new(),
            lost: BTreeSet::new(),
            had_faults: BTreeSet::new(),
            is_hung: false,
            degraded: false,
            tally: BTreeMap::new(),
            finds_damage_directly: false,
            directory,
        };
        world.start(true, &mut |_| 1).await.unwrap();
        for bucket in 0..BUCKETS.len() {
            world.run(&Step::Request(Request::CreateBucket(bucket))).await.unwrap();
        }
        world
    }

    pub fn rig(&self) -> &Rig {
        self.rig.as_ref().expect("the store is open between two steps")
    }

    /// Runs a step and compares the results. A failure must have a reason and must not change anything.
    pub async fn run(&mut self, step: &Step) -> Comparison {
        match step {
            // Background jobs wait for a hung volume without a time limit, so they are skipped.
            Step::Reclaim | Step::Sweep | Step::Repair | Step::Recode | Step::Pack if self.is_hung => Ok(()),
            Step::Request(_)
            | Step::Together(_)
            | Step::Reclaim
            | Step::Sweep
            | Step::Repair
            | Step::Recode
            | Step::Pack => match self.attempt(step).await {
                Ok(comparison) => comparison,
                Err(failure) => self.check_reason(step, &failure).await,
            },
            Step::Configure(storage) => {
                self.shape.storage = *storage;
                self.restart(false, &mut |_| 1).await
            }
            Step::Restart(reopens_metadata) => self.restart(*reopens_metadata, &mut |_| 1).await,
            Step::Cut(seed) => self.cut(*seed).await,
            Step::CutWithin(at, request, seed) => {
                let step = Step::Request(request.clone());
                self.disk.inject(*at, EIO, Lasts::Everywhere);
                self.degraded = true;
                match self.attempt(&step).await {
                    Ok(comparison) => comparison?,
                    Err(_) if self.disk.has_failed() => self.tally("requests interrupted"),
                    Err(failure) => self.check_reason(&step, &failure).await?,
                }
                self.cut(*seed).await
            }
            Step::Break(volume) => {
                self.tally("volumes broken");
                self.note_fault(*volume);
                self.disk.break_root(&root(volume % self.count()), EIO);
                Ok(())
            }
            Step::Hang(volume) => {
                if self.faulty.is_empty() {
                    self.tally("volumes hung");
                    self.note_fault(*volume);
                    self.is_hung = true;
                    self.disk.hang_root(&root(volume % self.count()));
                }
                Ok(())
            }
            Step::Lose(volume) => self.lose(volume % self.count()).await,
            Step::LoseMeta(number) => self.lose_meta(*number).await,
            Step::Rot(seed) => self.rot(*seed).await,
            Step::Damage(object_index) => Ok(self.damage(*object_index, Self::corrupt).await?),
            Step::Remove(object_index) => Ok(self.damage(*object_index, Self::remove).await?),
            Step::Remember => self.remember().await,
            Step::Restore(bucket, moment, cut) => self.restore(BUCKETS[*bucket], *moment, *cut).await,
            Step::Mend => {
                self.disk.repair();
                self.is_hung = false;
                self.faulty = self.lost.clone();
                Ok(())
            }
            Step::Settle => self.settle().await,
        }
    }

    /// Runs a step and returns errors of the store instead of checking their reason.
    pub async fn attempt(&mut self, step: &Step) -> Outcome<Comparison> {
        match step {
            Step::Request(request) => self.try_request(request).await,
            Step::Together(requests) => self.try_together(requests).await,
            Step::Pack => {
                let written = self.rig().pack(PackEffort::Everything).await?;
                *self.tally.entry("packs written").or_default() += written as usize;
                Ok(Ok(()))
            }
            Step::Reclaim => self.rig().reclaim().await.map(Ok),
            Step::Repair => self.repair().await,
            Step::Recode => self.recode().await.map(Ok),
            Step::Sweep => {
                self.rig().sweep().await?;
                self.rig().forget_ended().await?;
                self.model.forget_ended();
                Ok(Ok(()))
            }
            step => Ok(Box::pin(self.run(step)).await),
        }
    }

    /// Deletes damaged files in quarantine, which would otherwise accumulate.
    pub fn clear_quarantine(&self) {
        let kept = |path: &PathBuf| path.components().any(|name| name.as_os_str() == "quarantine");
        for path in self.disk.paths().into_iter().filter(kept) {
            self.disk.remove(&path).unwrap();
        }
    }

    /// Notes that copies may be missing from now on.
    pub fn degraded(&mut self) {
        self.degraded = true;
    }

    fn count(&self) -> usize {
        usize::from(self.shape.volumes)
    }

    fn tally(&mut self, what: &'static str) {
        *self.tally.entry(what).or_default() += 1;
    }

    fn note_fault(&mut self, volume: usize) {
        self.faulty.insert(volume % self.count());
        self.had_faults.insert(volume % self.count());
        self.degraded = true;
    }

    /// Sends a request to the store, and to the model if the store has replied.
    async fn try_request(&mut self, request: &Request) -> Outcome<Comparison> {
        let sent = self.client.send(self.rig(), request).await?;
        Ok(self.compare_reply(request, sent))
    }

    /// The same for several requests at once. Each one that succeeds reaches the model, even if another one fails.
    async fn try_together(&mut self, requests: &[Request]) -> Outcome<Comparison> {
        let sent =
            futures_util::future::join_all(requests.iter().map(|it| self.client.send(self.rig(), it))).await;
        let mut outcome = Ok(Ok(()));
        for (request, sent) in requests.iter().zip(sent) {
            match sent.map(|sent| self.compare_reply(request, sent)) {
                Ok(Ok(())) => {}
                Ok(difference) => return Ok(difference),
                Err(failure) => outcome = Err(failure),
            }
        }
        outcome
    }

    fn compare_reply(&mut self, request: &Request, (reply, begun): (Reply, Option<UploadId>)) -> Comparison {
        let expected = self.client.expected(&mut self.model, request, begun);
        let text = |reply: &Reply| format!("{reply:?}").chars().take(300).collect::<String>();
        let differ = || format!("{} instead of {}", text(&reply), text(&expected));
        if reply == expected { Ok(()) } else { Err(differ()) }
    }

    async fn at(&self, bucket: usize) -> Outcome<Option<Rig>> {
        self.rig().at(BUCKETS[bucket]).await
    }

    /// Checks whether the current faults explain a failure.
    async fn check_reason(&mut self, step: &Step, failure: &Failure) -> Comparison {
        let has_reason = match step {
            Step::Request(Request::Get(object_index, ..)) => {
                matches!(failure.kind, Kind::Unavailable | Kind::Damaged)
                    && !self.is_readable(*object_index).await
            }
            Step::Request(Request::Put(..) | Request::Part(..)) | Step::Together(_) => {
                // Shards can spare at least as many volumes as the copies with the same protection.
                let spare = (self.shape.storage.replicas - 1) / 2;
                failure.kind == Kind::Unavailable && self.had_faults.len() > spare
            }
            Step::Reclaim | Step::Sweep => failure.kind == Kind::Unavailable && !self.had_faults.is_empty(),
            Step::Recode | Step::Pack => {
                matches!(failure.kind, Kind::Unavailable | Kind::Damaged) && !self.had_faults.is_empty()
            }
            _ => false,
        };
        if has_reason {
            self.tally("explained failures");
            return Ok(());
        }
        Err(format!("failed without a fault that explains it: {failure}"))
    }

    /// Simulates a power cut.
    pub async fn cut(&mut self, seed: u64) -> Comparison {
        self.tally("power cuts");
        // A deleted surplus copy can return if its deletion was not synced.
        self.degraded = true;
        let mut random = Random(seed | 1);
        // Half of the power cuts keep no unsynced data, like a disk without a cache.
        let keeps = random.below(2) == 1;
        let reopens_metadata = random.below(16) == 0;
        self.restart(reopens_metadata, &mut |bound| {
            if keeps { random.below(bound as u64) as usize } else { 0 }
        })
        .await
    }

    /// Restarts the store with the remaining data, and compares everything.
    pub async fn restart(
        &mut self,
        reopens_metadata: bool,
        choose: &mut dyn FnMut(usize) -> usize,
    ) -> Comparison {
        self.start(reopens_metadata, choose).await?;
        self.compare().await
    }

    /// Restarts the store with the remaining data. All volumes are available again.
    async fn start(&mut self, reopens_metadata: bool, choose: &mut dyn FnMut(usize) -> usize) -> Comparison {
        self.rig = None;
        self.disk.repair();
        self.disk = self.disk.reboot(choose);
        if reopens_metadata {
            self.close_meta();
        }
        let opened = self.open().await;
        self.rig = Some(opened.map_err(|failure| format!("the start failed: {failure}"))?);
        self.is_hung = false;
        self.faulty.clear();
        self.lost.clear();
        self.had_faults.clear();
        Ok(())
    }

    fn close_meta(&mut self) {
        let Some(meta) = self.meta.take() else { return };
        // A thread of the old store may still use the metadata.
        while Arc::strong_count(&meta) > 1 {
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    fn meta_path(&self, number: usize) -> PathBuf {
        self.directory.path().join(format!("meta{number}"))
    }

    async fn lose_meta(&mut self, number: usize) -> Comparison {
        let replicas = self.meta.as_ref().map(|meta| meta.replicas()).unwrap_or_default();
        let current = |status: &ReplicaStatus| matches!(status.role, Role::Leader | Role::Follower);
        if replicas.len() < 3 || !replicas.iter().all(current) {
            return Ok(());
        }
        self.tally("metadata replicas lost");
        self.rig = None;
        self.close_meta();
        std::fs::remove_dir_all(self.meta_path(number % replicas.len()))
            .map_err(|error| error.to_string())?;
        self.restart(true, &mut |_| 1).await
    }

    async fn open(&mut self) -> Outcome<Rig> {
        let meta = match &self.meta {
            Some(meta) => Arc::clone(meta),
            None => {
                let paths: Vec<PathBuf> =
                    (0..self.shape.metadata_replicas).map(|number| self.meta_path(number)).collect();
                open_meta(&paths, Durability::Relaxed, &self.machine)?
            }
        };
        self.meta = Some(Arc::clone(&meta));
        let disk: Arc<dyn Disk> = Arc::new(self.disk.clone());
        let volumes = open_volumes(&disk, Path::new("/"), self.shape.volumes)?;
        Rig::over(meta, volumes, self.shape.storage, self.machine.clone()).await
    }

    /// Compares all objects, uploads and counters.
    pub async fn compare(&self) -> Comparison {
        let model = &self.model;
        for (number, bucket) in BUCKETS.iter().enumerate() {
            let rig = self.at(number).await.map_err(|failure| failure.text)?;
            let found =
                self.contents(rig.as_ref()).await.map_err(|failure| format!("{bucket}: {failure}"))?;
            let expected = model.buckets.get(*bucket).map(|objects| {
                let uploads = self.client.open_uploads(model, number).unwrap_or_default();
                (objects.iter().map(|(key, bytes)| (key.clone(), bytes.to_vec())).collect(), uploads)
            });
            if found != expected {
                return Err(differences(bucket, &found, &expected));
            }
        }
        Ok(())
    }

    async fn contents(&self, rig: Option<&Rig>) -> Outcome<Option<Contents>> {
        let Some(rig) = rig else { return Ok(None) };
        rig.check_usage().await?;
        let mut objects = BTreeMap::new();
        for (key, size) in rig.all().await? {
            let bytes = rig.get(&key, 0..u64::MAX).await.map_err(|failure| format!("{key:?}: {failure}"))?;
            let bytes = bytes.ok_or_else(|| format!("{key:?} is listed, but does not exist"))?;
            if bytes.len() as u64 != size {
                return Err(format!("{key:?} is listed with {size} bytes, but has {}", bytes.len()).into());
            }
            objects.insert(key, bytes);
        }
        Ok(Some((objects, rig.uploads().await?)))
    }

    async fn repair(&self) -> Outcome<Comparison> {
        for (blob, outcome) in self.rig().repair().await? {
            // A repair does not fail if a volume fails. Incomplete repairs are only accepted if there was a
            // fault.
            let has_reason = !self.had_faults.is_empty() || self.disk.has_failed();
            if !matches!(outcome, Restored::Healthy | Restored::Unreferenced) && !has_reason {
                return Ok(Err(format!("repair leaves {blob} {outcome:?}")));
            }
        }
        Ok(Ok(()))
    }

    async fn recode(&mut self) -> Outcome<()> {
        for bucket in 0..BUCKETS.len() {
            let Some(rig) = self.at(bucket).await? else { continue };
            let converted = rig.recode().await?;
            *self.tally.entry("blobs recoded").or_default() += converted;
        }
        Ok(())
    }

    async fn settle(&mut self) -> Comparison {
        if !self.had_faults.is_empty() {
            self.restart(false, &mut |_| 1).await?;
        }
        self.compare().await?;
        if self.shape.storage.has_trash {
            self.empty_trash().await?;
        }
        self.rig().tidy_up().await.map_err(|failure| format!("background work failed: {failure}"))?;
        self.model.forget_ended();
        self.restore_all().await.map_err(|failure| failure.text)
    }
}

type Contents = (BTreeMap<String, Vec<u8>>, Vec<(String, UploadId)>);

fn differences(bucket: &str, found: &Option<Contents>, expected: &Option<Contents>) -> String {
    let (Some(found), Some(expected)) = (found, expected) else {
        return format!("{bucket} exists: {}, expected: {}", found.is_some(), expected.is_some());
    };
    let keys: BTreeSet<&String> = found.0.keys().chain(expected.0.keys()).collect();
    let differ = keys.into_iter().filter(|key| found.0.get(*key) != expected.0.get(*key));
    let length = |contents: &Contents, key: &String| contents.0.get(key).map(Vec::len);
    let differ: Vec<_> = differ.map(|key| (key, length(found, key), length(expected, key))).collect();
    let (open, known) = (&found.1, &expected.1);
    format!("{bucket}: key, found bytes, expected bytes {differ:?}; uploads {open:?}, expected {known:?}")
}
