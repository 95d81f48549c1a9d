//! Disks that hang under shards. They hang until the test ends, so a request that waits for them fails the test.

use futures_util::future::join_all;

use super::*;
use crate::meta::records::BlobLocation;
use crate::meta::records::Layout;
use crate::sys::timer;

impl Ward {
    /// Creates a store with six volumes and a parity of 2.
    async fn with_shards() -> Self {
        let faults = Arc::new(Faults::default());
        let disk = Arc::new(FaultyDisk::new(Arc::clone(&faults)));
        let fixture = Fixture::open_on(tempfile::tempdir().unwrap(), disk, 6, settings(3)).coded(2);
        let bucket = fixture.bucket("bucket").await;
        Self { fixture, faults, bucket }
    }

    async fn location(&self, key: &str) -> BlobLocation {
        let object = self.fixture.object(&self.bucket, key).await.unwrap();
        let Layout::Blob(blob) = object.record.body.layout else { panic!("{key} has no blob") };
        self.fixture.store.local_volumes.location(blob).await.unwrap().unwrap()
    }

    /// Makes the volumes with the first data shards of an object hang.
    async fn hang_under(&self, key: &str, shards: usize, on: On) {
        for id in &self.location(key).await.volumes[..shards] {
            let number = self.fixture.volumes.iter().position(|volume| Some(volume.id()) == *id);
            self.break_volume(number.unwrap(), on, Fault::Hang);
        }
    }

    /// Returns the numbers of data and parity shards of an object.
    async fn scheme(&self, key: &str) -> Option<(u8, u8)> {
        self.location(key).await.code.map(|code| (code.data, code.parity))
    }
}

#[tokio::test]
async fn reads_decode_the_shards_of_hung_volumes() {
    let read = async |(hung, on)| {
        let ward = Ward::with_shards().await;
        ward.put("old", &body_of("old")).await;
        ward.hang_under("old", hung, on).await;
        timer::timeout(MAX_WAIT, ward.get("old")).await.unwrap();
        let decoded = ward.fixture.store.local_volumes.metrics().decoded_bytes.get();
        assert!(ward.hits() >= hung && decoded > 0, "{hung} hang on {on:?}");
        ward.faults.repair();
    };
    join_all([(1, On::Everything), (1, On::Reads), (2, On::Everything), (2, On::Reads)].map(read)).await;
}

/// A volume that creates no file makes the blob narrower. A volume that hangs later leaves a shard to the repair.
#[tokio::test]
async fn writes_of_shards_go_on_without_hung_volumes() {
    for (hung, on, scheme, missing) in [
        (1, On::Everything, (3, 2), [].as_slice()),
        (2, On::Everything, (2, 2), &[]),
        (1, On::Writes, (4, 2), &[1]),
        (1, On::Syncs, (4, 2), &[1]),
    ] {
        let ward = Ward::with_shards().await;
        ward.put("old", &body_of("old")).await;
        ward.hang_under("old", hung, on).await;
        timer::timeout(MAX_WAIT, ward.put("new", &body_of("new"))).await.unwrap();
        assert_eq!(
            (ward.scheme("new").await, &ward.missing()[..]),
            (Some(scheme), missing),
            "{hung} hang on {on:?}"
        );
        timer::timeout(MAX_WAIT, ward.get("new")).await.unwrap();
        ward.faults.repair();
    }
}
