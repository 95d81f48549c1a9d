//! Faults of volumes, one file for each: the replies that clients get, and the state afterwards.
//!
//! Many tests stop the clock. Their requests therefore show that they wait for no timeout, merely by ending.

mod bit_flip;
mod disk;
mod drain;
mod fsync_error;
mod full;
mod hang;
mod hot;
mod hung_shards;
mod read_error;
mod read_only;
mod slow;
mod swapped;
mod truncated;
mod vanished;
mod votes;
mod write_error;
mod zero_length;

use std::path::Path;
use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::select;

use super::*;
use crate::local::LAG_MAX;
use crate::local::VolumeSlot;
use crate::local::membership::VolumeHealth;
use crate::sys::timer;
use crate::sys::timer::TestClock;
use crate::volume::BUFFER_BYTES;

use disk::Fault;
use disk::Faults;
use disk::FaultyDisk;
use disk::On;

const EIO: i32 = 5;
const EROFS: i32 = 30;
const ENOSPC: i32 = 28;

/// Maximum wait for something that must happen. Only a broken store takes this long, not a busy machine.
const MAX_WAIT: Duration = Duration::from_secs(120);

/// Store on volumes whose disks can be made to fail.
struct Ward {
    fixture: Fixture,
    faults: Arc<Faults>,
    bucket: Arc<Bucket>,
}

impl Ward {
    async fn new(volumes: u8, replicas: usize) -> Self {
        Self::with(volumes, settings(replicas)).await
    }

    async fn with(volumes: u8, settings: Settings) -> Self {
        let faults = Arc::new(Faults::default());
        let disk = Arc::new(FaultyDisk::new(Arc::clone(&faults)));
        let fixture = Fixture::open_on(tempfile::tempdir().unwrap(), disk, volumes, settings);
        let bucket = fixture.bucket("bucket").await;
        Self { fixture, faults, bucket }
    }

    fn break_volume(&self, number: usize, on: On, fault: Fault) {
        self.faults.add(self.fixture.volumes[number].root(), on, fault);
    }

    async fn put(&self, key: &str, body: &[u8]) {
        self.fixture.put(&self.bucket, key, body).await;
    }

    async fn stage(&self, body: &[u8]) -> Result<Staged, StageError> {
        self.fixture.store.blobs().stage(&mut Body::new(body), plan(ExpectedDigests::default())).await
    }

    async fn get(&self, key: &str) {
        assert!(self.fixture.get(&self.bucket, key).await.unwrap() == body_of(key), "{key}");
    }

    /// Reads a key on a stopped clock, which moves only from the first call to a hung volume until another copy is asked. That must
    /// be sooner than the timeout for a slow copy.
    async fn get_past(&self, hung: usize, key: &str, clock: &TestClock) {
        let slot = self.slot(hung);
        let (begun, calls, hedged) = (timer::now(), slot.calls.load(Ordering::Relaxed), self.hedged());
        let overtake = async {
            clock.wait_until(|| slot.calls.load(Ordering::Relaxed) > calls).await;
            while self.hedged() == hedged {
                clock.pass(Duration::from_millis(5)).await;
                tokio::task::yield_now().await;
            }
            std::future::pending::<()>().await;
        };
        select(pin!(self.get(key)), pin!(overtake)).await;
        assert!(timer::since(begun) < LAG_MAX * 4 / 5, "{:?}", timer::since(begun));
    }

    fn slot(&self, number: usize) -> Arc<VolumeSlot> {
        let members = self.fixture.store.local_volumes.members();
        Arc::clone(members.slot(self.fixture.volumes[number].id()).unwrap())
    }

    fn health(&self, number: usize) -> VolumeHealth {
        self.slot(number).health()
    }

    /// Moves the clock to the next probe of a failed volume, and returns the health after that probe.
    async fn probe(&self, number: usize, clock: &TestClock) -> VolumeHealth {
        let slot = self.slot(number);
        let end_of_probe = || clock.wait_until(|| !slot.is_probing());
        // Reads that a request has stopped waiting for count as failures after `LAG_MAX`. One that expired with the next move of the
        // clock would open the circuit after the probe has begun.
        clock.advance(LAG_MAX);
        tokio::task::yield_now().await;
        // A probe that has begun earlier may have met another state of the disk.
        end_of_probe().await;
        clock.advance(crate::volume::PROBE_AFTER);
        // Asking for the health starts a probe that is due.
        slot.health();
        end_of_probe().await;
        slot.health()
    }

    /// Returns the number of missing copies of each blob in the repair queue.
    fn missing(&self) -> Vec<u8> {
        self.fixture.repairs().iter().map(|row| row.missing).collect()
    }

    /// Returns the number of the volume from which one of the blobs is read first. Blobs are placed at random, so any other
    /// volume may get no read.
    fn first_volume(&self) -> usize {
        let blob: BlobId = self.fixture.files()[0].1.file_name().unwrap().to_str().unwrap().parse().unwrap();
        let first = self.fixture.store.local_volumes.members().order(blob).next().unwrap().id();
        self.fixture.volumes.iter().position(|volume| volume.id() == first).unwrap()
    }

    fn hedged(&self) -> u64 {
        self.fixture.store.local_volumes.metrics().reads_hedged.get()
    }

    /// Returns how many operations of disks met a fault.
    fn hits(&self) -> usize {
        self.faults.hits.load(Ordering::Relaxed)
    }
}

/// Returns the content of a key, which is different for each key.
fn body_of(key: &str) -> Vec<u8> {
    body(key.bytes().fold(7, |sum: u64, byte| sum * 31 + u64::from(byte)), LARGE)
}

#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn change(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = std::fs::read(path).unwrap();
    change(&mut bytes);
    std::fs::write(path, bytes).unwrap();
}

/// Damages one copy after the other. While one is valid, reads are correct and the damage is in the repair
/// queue.
async fn damaged_copies_are_passed_over(damage: impl Fn(&Path)) {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    for first in 0..3 {
        let ward = Ward::new(3, 3).await;
        ward.put("key", &body_of("key")).await;
        let files = ward.fixture.files();
        assert_eq!(files.len(), 3);
        for step in 0..2 {
            damage(&files[(first + step) % 3].1);
            for _ in 0..3 {
                ward.get("key").await;
            }
        }
        for number in 0..3 {
            assert_eq!(ward.health(number), VolumeHealth::Healthy, "the disk has answered");
        }
        damage(&files[(first + 2) % 3].1);
        let object = ward.fixture.object(&ward.bucket, "key").await.unwrap();
        let read = ward.fixture.read(&object, 0..LARGE as u64).await.map(|bytes| bytes.len());
        assert!(
            matches!(read, Err(OpenError::Store(Error::Damaged { .. }))),
            "no good copy, no bytes: {read:?}"
        );
        assert_eq!(ward.missing().len(), 1);
    }
}
