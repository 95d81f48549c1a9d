#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::Timestamp;
use crate::meta::records::BucketPolicy;
use crate::s3::name::BucketName;
use crate::store::Bucket;
use crate::store::ListQuery;
use crate::store::fixture::Fixture;
use crate::sys::clock::ManualClock;
use crate::sys::entropy::seeded;

/// Bucket policy from the AWS documentation.
const POLICY: &str = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Service":"s3.amazonaws.com"},
    "Action":"s3:PutObject","Resource":"arn:aws:s3:::lists/*","Condition":{"ArnLike":{"aws:SourceArn":"arn:aws:s3:::pics"},
    "StringEquals":{"s3:x-amz-acl":"bucket-owner-full-control"}}}]}"#;

async fn change(fixture: &Fixture, bucket: &Bucket, change: impl Fn(&mut records::Bucket)) {
    let change = |row: &mut records::Bucket| {
        change(row);
        Ok::<_, ()>(())
    };
    fixture.store.buckets().change(bucket, change).await.unwrap();
}

struct InventoryFixture {
    fixture: Fixture,
    job: InventoryJob,
    clock: Arc<ManualClock>,
}

impl InventoryFixture {
    /// Creates a bucket with three objects and inventories of it: id, format, frequency.
    async fn new(inventories: &[(&str, &str, &str)]) -> Self {
        let fixture = Fixture::new(1, 1);
        let clock = Arc::new(ManualClock::new(day(20_000)));
        let (pics, lists) = (fixture.bucket("pics").await, fixture.bucket("lists").await);
        for bucket in [&pics, &lists] {
            change(&fixture, bucket, |row| row.owner = MAIN_CANONICAL_ID.to_owned()).await;
        }
        for key in ["a\"b c", "old/x", "z"] {
            fixture.put(&pics, key, key.as_bytes()).await;
        }
        let policy = BucketPolicy(POLICY.to_owned());
        change(&fixture, &lists, |row| row.configure(&policy)).await;
        let read = |&(id, format, frequency): &(&str, &str, &str)| {
            let document = format!(
                "<InventoryConfiguration><Destination><S3BucketDestination><Bucket>arn:aws:s3:::lists</Bucket>\
                 <Format>{format}</Format><Prefix>inv</Prefix></S3BucketDestination></Destination><IsEnabled>true</IsEnabled>\
                 <Id>{id}</Id><IncludedObjectVersions>All</IncludedObjectVersions><OptionalFields><Field>Size</Field>\
                 <Field>LastModifiedDate</Field><Field>ReplicationStatus</Field></OptionalFields>\
                 <Schedule><Frequency>{frequency}</Frequency></Schedule></InventoryConfiguration>"
            );
            ((Kind::Inventory, id.to_owned()), Kind::Inventory.read(document.as_bytes()).unwrap())
        };
        let all = BucketConfigurations(inventories.iter().map(read).collect());
        change(&fixture, &pics, |row| row.configure(&all)).await;
        let job = InventoryJob::new(Arc::clone(&fixture.store), clock.clone(), Arc::new(seeded()));
        Self { fixture, job, clock }
    }

    async fn lists(&self) -> Arc<Bucket> {
        self.fixture.store.buckets().get(&BucketName::new("lists").unwrap()).await.unwrap().unwrap()
    }

    /// Returns all keys of the target bucket.
    async fn keys(&self) -> Vec<String> {
        let query = ListQuery { limit: 100, ..ListQuery::default() };
        let page = self.fixture.store.objects().list(self.lists().await.record.id, query).await.unwrap();
        page.items.iter().map(|item| item.name().to_owned()).collect()
    }

    /// Runs the job on a day until it has nothing to do.
    async fn pass(&mut self, number: u64) {
        self.clock.set(day(number));
        let control = JobControl::new("inventory", 0, Arc::default(), self.clock.clone());
        while self.job.step(&control).await.unwrap() == Step::Busy {}
    }
}

const fn day(number: u64) -> Timestamp {
    Timestamp::from_millis(number * DAY_MILLIS + 3_600_000)
}

#[tokio::test]
async fn an_inventory_has_data_files_a_manifest_and_a_checksum() {
    let mut inventories = InventoryFixture::new(&[("all", "CSV", "Daily")]).await;
    inventories.pass(20_000).await;
    let keys = inventories.keys().await;
    let places =
        ["inv/pics/all/2024-10-04T01-00Z/manifest.checksum", "inv/pics/all/2024-10-04T01-00Z/manifest.json"];
    assert_eq!(keys[..2], places);
    assert!(keys[2].starts_with("inv/pics/all/data/") && keys[2].ends_with(".csv.gz"), "{keys:?}");
    assert_eq!(keys[3..], ["inv/pics/all/hive/dt=2024-10-04-01-00/symlink.txt"]);
    let lists = inventories.lists().await;
    let bytes = inventories.fixture.get(&lists, &keys[1]).await.unwrap();
    let manifest: serde_json::Value = serde_json::from_slice(&bytes).unwrap();
    assert_eq!(manifest["files"][0]["key"], keys[2].as_str());
    let schema =
        "Bucket, Key, VersionId, IsLatest, IsDeleteMarker, Size, LastModifiedDate, ReplicationStatus";
    assert_eq!(manifest["fileSchema"], schema);
    let list = inventories.fixture.get(&lists, &keys[2]).await.unwrap();
    assert_eq!(manifest["files"][0]["size"], list.len());
    let lines = std::io::read_to_string(flate2::read::GzDecoder::new(&list[..])).unwrap();
    assert_eq!(lines.lines().count(), 3);
    assert!(lines.starts_with("\"pics\",\"a%22b%20c\",\"\",\"true\",\"false\",\"5\",\"20"), "{lines}");
    assert!(lines.lines().all(|line| line.ends_with("Z\",\"\"")), "{lines}");
}

#[tokio::test]
async fn inventories_are_written_daily_or_weekly() {
    let mut inventories =
        InventoryFixture::new(&[("daily", "CSV", "Daily"), ("weekly", "Parquet", "Weekly")]).await;
    let mut made = Vec::new();
    // A Friday, the same day again, a Saturday, a Sunday. Then the server was off until Monday of the next
    // week.
    for number in [20_000, 20_000, 20_001, 20_002, 20_010] {
        inventories.pass(number).await;
        let keys = inventories.keys().await;
        let count = |id: &str| keys.iter().filter(|key| key.contains(id) && key.ends_with(".json")).count();
        made.push((count("/daily/"), count("/weekly/")));
    }
    assert_eq!(made, [(1, 1), (1, 1), (2, 1), (3, 2), (4, 3)]);
    let mut next = InventoryJob::new(
        Arc::clone(&inventories.fixture.store),
        inventories.clock.clone(),
        Arc::new(seeded()),
    );
    next.resume(&inventories.job.cursor());
    inventories.job = next;
    inventories.pass(20_010).await;
    assert_eq!(inventories.keys().await.iter().filter(|key| key.ends_with(".json")).count(), 7);
}

#[tokio::test]
async fn a_bucket_that_denies_the_service_gets_no_inventory() {
    let mut inventories = InventoryFixture::new(&[("all", "CSV", "Daily")]).await;
    let lists = inventories.lists().await;
    change(&inventories.fixture, &lists, |row| row.forget::<BucketPolicy>()).await;
    inventories.pass(20_000).await;
    assert!(inventories.keys().await.is_empty());
}

#[tokio::test]
async fn a_refused_manifest_fails_the_job_and_gets_no_checksum() {
    let mut inventories = InventoryFixture::new(&[("all", "CSV", "Weekly")]).await;
    let control = JobControl::new("inventory", 0, Arc::default(), inventories.clock.clone());
    let deny = r#"[{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::lists/*.json"},"#;
    let denying = POLICY.replacen('[', deny, 1);
    // A Friday, a Saturday, a Sunday.
    for (number, policy, is_written) in
        [(20_000, denying.as_str(), false), (20_001, POLICY, false), (20_002, POLICY, true)]
    {
        let lists = inventories.lists().await;
        change(&inventories.fixture, &lists, |row| row.configure(&BucketPolicy(policy.to_owned()))).await;
        inventories.clock.set(day(number));
        while inventories.job.step(&control).await.unwrap() == Step::Busy {}
        assert_eq!(inventories.keys().await.iter().any(|key| key.ends_with(".checksum")), is_written);
        assert_eq!(control.status().last_error.is_none(), is_written);
        assert_eq!(inventories.job.cursor() != [0; 8], is_written, "a restart repeats the pass");
    }
}
