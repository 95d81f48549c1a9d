use proptest::prelude::*;

use super::*;
use crate::base::VersionId;
use crate::meta::records::BucketVersioning;
use crate::s3::versioning::Versioning;

async fn set(fixture: &Fixture, bucket: &Bucket, versioning: Versioning) -> Arc<Bucket> {
    fixture.configure(bucket, |row| row.configure(&BucketVersioning(versioning))).await
}

async fn delete_version(fixture: &Fixture, bucket: &Bucket, key: &str, id: VersionId) -> DeleteOutcome {
    fixture
        .store
        .objects()
        .delete_object_version(bucket, &name(key), id, &ChangeOrigin::Server, |_| Ok::<_, Infallible>(()))
        .await
        .unwrap()
}

/// Lists all versions in pages of this size: key, version id, whether it is the latest, whether it is a
/// delete marker, size.
async fn listed(
    fixture: &Fixture,
    bucket: &Bucket,
    limit: usize,
) -> Vec<(String, VersionId, bool, bool, u64)> {
    let mut query = ListVersionsQuery { limit, ..ListVersionsQuery::default() };
    let mut all = Vec::new();
    loop {
        let page = fixture.store.objects().list_versions(bucket.record.id, query.clone()).await.unwrap();
        assert!(page.items.len() <= limit);
        for item in page.items {
            let VersionItem::Version { key, head, is_latest } = item else { panic!("there is no delimiter") };
            (query.key_marker, query.version_marker) = (Some(key.clone()), Some(head.version));
            all.push((key, head.version, is_latest, head.is_delete_marker, head.size));
        }
        if !page.truncated {
            return all;
        }
    }
}

#[derive(Debug, Clone)]
enum Step {
    Put(usize, usize),
    Delete(usize),
    /// Deletes the version with this index in the list of its key.
    DeleteVersion(usize, usize),
    Copy(usize, usize),
    Set(Versioning),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let state = prop_oneof![Just(Versioning::Enabled), Just(Versioning::Suspended)];
    let step = prop_oneof![
        4 => (0_usize..3, prop_oneof![Just(0), 1_usize..50, Just(70_000)]).prop_map(|(key, size)| Step::Put(key, size)),
        2 => (0_usize..3).prop_map(Step::Delete),
        4 => (0_usize..3, 0_usize..4).prop_map(|(key, number)| Step::DeleteVersion(key, number)),
        1 => (0_usize..3, 0_usize..3).prop_map(|(from, to)| Step::Copy(from, to)),
        1 => state.prop_map(Step::Set),
    ];
    prop::collection::vec(step, 1..40)
}

/// Expected contents of the bucket: the versions of each key, the newest first.
#[derive(Default)]
struct Model {
    keys: [Vec<(VersionId, Option<Vec<u8>>)>; 3],
    versioning: Versioning,
}

impl Model {
    fn write(&mut self, key: usize, id: VersionId, content: Option<Vec<u8>>) {
        if self.versioning != Versioning::Enabled {
            self.keys[key].retain(|(id, _)| !id.is_null());
        }
        if content.is_some() || self.versioning != Versioning::Never {
            self.keys[key].insert(0, (id, content));
        }
    }
}

/// Keys that are prefixes of each other, with a byte that the row keys of versions escape.
const KEYS: [&str; 3] = ["a", "a\0b", "a\0"];

async fn walk(steps: Vec<Step>) {
    let fixture = Fixture::new(1, 1);
    let mut bucket = fixture.bucket("bucket").await;
    let mut model = Model::default();
    for (number, step) in steps.into_iter().enumerate() {
        match step {
            Step::Put(key, size) => {
                let content = body(number as u64, size);
                let staged = fixture.stage(&content).await;
                let key_name = name(KEYS[key]);
                let new = NewObject::default();
                fixture.store.objects().put_object(&bucket, &key_name, new, staged, always).await.unwrap();
                let id = fixture.object(&bucket, KEYS[key]).await.unwrap().record.head.version;
                model.write(key, id, Some(content));
            }
            Step::Delete(key) => {
                let deleted = fixture
                    .store
                    .objects()
                    .delete_object(&bucket, &name(KEYS[key]), ("owner", &ChangeOrigin::Server), always)
                    .await
                    .unwrap();
                let was_there = model.keys[key].first().is_some_and(|(_, content)| content.is_some());
                assert_eq!(deleted.existed, was_there);
                model.write(key, deleted.version.unwrap_or_default(), None);
            }
            Step::DeleteVersion(key, number) => {
                let Some((id, content)) = model.keys[key].get(number).cloned() else { continue };
                let deleted = delete_version(&fixture, &bucket, KEYS[key], id).await;
                assert!(deleted.existed && deleted.is_delete_marker == content.is_none());
                model.keys[key].remove(number);
            }
            Step::Copy(from, to) => {
                let Some(source) = fixture.object(&bucket, KEYS[from]).await else { continue };
                let to_name = name(KEYS[to]);
                let copied = fixture
                    .store
                    .objects()
                    .copy_object(&source, &bucket, &to_name, NewObject::default(), always)
                    .await;
                assert!(matches!(copied.unwrap(), CopyOutcome::Done(_)));
                let id = fixture.object(&bucket, KEYS[to]).await.unwrap().record.head.version;
                let content = model.keys[from][0].1.clone();
                model.write(to, id, content);
            }
            Step::Set(versioning) => {
                bucket = set(&fixture, &bucket, versioning).await;
                model.versioning = versioning;
            }
        }
        compare(&fixture, &bucket, &model).await;
    }
    for (key, versions) in KEYS.iter().zip(&model.keys) {
        for (id, _) in versions {
            delete_version(&fixture, &bucket, key, *id).await;
        }
    }
    assert_eq!(fixture.usage(&bucket).await, (0, 0));
    fixture.reclaim_all().await;
    assert!(fixture.files().is_empty(), "every blob was given back");
}

async fn compare(fixture: &Fixture, bucket: &Bucket, model: &Model) {
    let mut expected = Vec::new();
    let (mut count, mut bytes) = (0, 0);
    for number in [0, 2, 1] {
        let (key, versions) = (KEYS[number], &model.keys[number]);
        for (index, (id, content)) in versions.iter().enumerate() {
            let size = content.as_ref().map_or(0, Vec::len);
            expected.push((key.to_owned(), *id, index == 0, content.is_none(), size as u64));
            count += 1;
            bytes += size as i64;
            let found =
                fixture.store.objects().version(bucket.record.id, &name(key), *id).await.unwrap().unwrap();
            if let Some(content) = content {
                let read = fixture.read(&found, 0..found.record.head.size).await.unwrap();
                assert!(read == *content, "{key:?} {id}");
            }
        }
        let current = versions.first().and_then(|(_, content)| content.clone());
        assert!(fixture.get(bucket, key).await == current, "{key:?}");
    }
    assert_eq!(fixture.usage(bucket).await, (count, bytes));
    for limit in [1, 2, 3, 1000] {
        assert_eq!(listed(fixture, bucket, limit).await, expected, "in pages of {limit}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, ..ProptestConfig::default() })]

    #[test]
    fn versions_match_a_simple_model(steps in steps()) {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(walk(steps));
    }
}

#[tokio::test]
async fn common_prefixes_include_all_versions_below_them() {
    let fixture = Fixture::new(1, 1);
    let bucket = set(&fixture, &*fixture.bucket("bucket").await, Versioning::Enabled).await;
    for key in ["a/1", "a/2", "b", "c/1"] {
        fixture.put(&bucket, key, b"x").await;
        fixture.put(&bucket, key, b"y").await;
    }
    fixture.delete(&bucket, "c/1").await;
    let mut query = ListVersionsQuery { delimiter: Some("/".to_owned()), limit: 1, ..Default::default() };
    let mut names = Vec::new();
    loop {
        let page = fixture.store.objects().list_versions(bucket.record.id, query.clone()).await.unwrap();
        match &page.items[0] {
            VersionItem::CommonPrefix(prefix) => {
                names.push(prefix.clone());
                (query.key_marker, query.version_marker) = (Some(prefix.clone()), None);
            }
            VersionItem::Version { key, head, is_latest } => {
                names.push(format!("{key} {is_latest}"));
                (query.key_marker, query.version_marker) = (Some(key.clone()), Some(head.version));
            }
        }
        if !page.truncated {
            break;
        }
    }
    assert_eq!(names, ["a/", "b true", "b false", "c/"]);
    let query = ListVersionsQuery { key_marker: Some("a/2".to_owned()), limit: 9, ..Default::default() };
    let page = fixture.store.objects().list_versions(bucket.record.id, query).await.unwrap();
    assert_eq!(page.items.len(), 5, "two of b, three of c/1");
}

/// A put that starts before versioning is enabled and is committed afterwards must not remove the old
/// version.
#[tokio::test]
async fn a_put_that_overlaps_enabling_versioning_keeps_the_old_version() {
    let fixture = Fixture::new(1, 1);
    let before = fixture.bucket("bucket").await;
    fixture.put(&before, "key", b"old").await;
    let staged = fixture.stage(b"new").await;
    let after = set(&fixture, &before, Versioning::Enabled).await;
    let put =
        fixture.store.objects().put_object(&before, &name("key"), NewObject::default(), staged, always).await;
    assert!(put.unwrap().version.is_some());
    assert_eq!(listed(&fixture, &after, 9).await.len(), 2);
    let old = fixture
        .store
        .objects()
        .version(after.record.id, &name("key"), VersionId::NULL)
        .await
        .unwrap()
        .unwrap();
    assert_eq!(fixture.read(&old, 0..3).await.unwrap(), b"old");
}

#[tokio::test]
async fn concurrent_writes_and_deletes_leave_one_latest_version() {
    let fixture = Fixture::new(1, 1);
    let bucket = set(&fixture, &*fixture.bucket("bucket").await, Versioning::Enabled).await;
    let work = (0..200_u64).map(|number| {
        let (fixture, bucket) = (&fixture, &bucket);
        async move {
            match number % 4 {
                0 | 1 => drop(fixture.put(bucket, "key", &number.to_be_bytes()).await),
                2 => drop(fixture.delete(bucket, "key").await),
                _ => {
                    let page = listed(fixture, bucket, 1000).await;
                    if let Some((_, id, ..)) = page.get(number as usize % 3) {
                        delete_version(fixture, bucket, "key", *id).await;
                    }
                }
            }
        }
    });
    futures_util::future::join_all(work).await;
    let versions = listed(&fixture, &bucket, 1000).await;
    assert!(versions.iter().skip(1).all(|(_, _, is_latest, ..)| !is_latest) && versions[0].2);
    assert!(versions.is_sorted_by(|(_, a, ..), (_, b, ..)| a.position() > b.position()));
    assert_eq!(fixture.usage(&bucket).await.0, versions.len() as i64);
    assert_eq!(fixture.get(&bucket, "key").await.is_none(), versions[0].3);
}
