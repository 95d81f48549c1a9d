#![allow(clippy::unwrap_used, reason = "tests")]
//! `tests/model` has the random histories without versions, and with power cuts.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use proptest::prelude::*;

use super::request::TimeRestore;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::records::BucketLifecycle;
use crate::meta::records::BucketObjectLock;
use crate::meta::records::BucketPolicy;
use crate::meta::records::BucketPublicAccess;
use crate::meta::records::BucketVersioning;
use crate::meta::records::ReplicationTarget;
use crate::meta::records::RestoreTask;
use crate::meta::records::TargetKind;
use crate::recovery::Recovery as _;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::acl::GranteeGroup;
use crate::s3::acl::Permission;
use crate::s3::lifecycle;
use crate::s3::name::BucketName;
use crate::s3::object_lock::ObjectLock;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::operation::Operation;
use crate::s3::public_access::PublicAccessBlock;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::NewObject;
use crate::store::RenameInput;
use crate::store::file_tasks::TaskSender;
use crate::store::fixture::Fixture;
use crate::store::fixture::always;
use crate::store::fixture::body;
use crate::store::fixture::name;
use crate::store::trash::tests::DAY;
use crate::store::trash::tests::moment;
use crate::store::trash::tests::with_trash;
use crate::store::trash::undo::PastVersion;
use crate::store::trash::undo::RestoreAction;
use crate::store::trash::undo::RestoreStart;
use crate::sys::timer::TestClock;

const KEYS: [&str; 2] = ["a", "a/b"];

async fn restore(fixture: &Fixture, to: Timestamp) {
    fixture.store.start_restore(BucketName::new("bucket").unwrap(), to).await.unwrap();
    fixture.store.finish_restores().await.unwrap();
}

async fn failure_of_restore(fixture: &Fixture, to: Timestamp) -> String {
    fixture.store.start_restore(BucketName::new("bucket").unwrap(), to).await.unwrap();
    fixture.store.finish_restores().await.unwrap_err().to_string()
}

async fn set(fixture: &Fixture, bucket: &Bucket, versioning: Versioning) -> Arc<Bucket> {
    fixture.configure(bucket, |row| row.configure(&BucketVersioning(versioning))).await
}

#[derive(Debug, Clone)]
enum HistoryStep {
    Put(usize, usize),
    Delete(usize),
    /// Deletes the version with this index among those of its key.
    DeleteVersion(usize, usize),
    Set(Versioning),
    /// Restores the state before the step with this distance.
    Restore(usize),
}

fn histories() -> impl Strategy<Value = Vec<HistoryStep>> {
    let step = prop_oneof![
        5 => (0..KEYS.len(), prop_oneof![1_usize..50, Just(70_000)]).prop_map(|(key, size)| HistoryStep::Put(key, size)),
        2 => (0..KEYS.len()).prop_map(HistoryStep::Delete),
        3 => (0..KEYS.len(), 0_usize..3).prop_map(|(key, index)| HistoryStep::DeleteVersion(key, index)),
        1 => prop_oneof![Just(Versioning::Enabled), Just(Versioning::Suspended)].prop_map(HistoryStep::Set),
        3 => (0_usize..12).prop_map(HistoryStep::Restore),
    ];
    prop::collection::vec(step, 1..40)
}

/// The content that clients get for each key, and that of each version with an id.
type Visible = (Vec<Option<Vec<u8>>>, BTreeMap<(usize, String), Vec<u8>>);

async fn visible(fixture: &Fixture, bucket: &Bucket) -> Visible {
    let mut state = Visible::default();
    for (number, key) in KEYS.into_iter().enumerate() {
        state.0.push(fixture.get(bucket, key).await);
        let versions = fixture.store.objects().all_versions(bucket.record.id, key).await.unwrap();
        for version in versions.iter().filter(|version| !version.record.head.version.is_null()) {
            let content = fixture.read(version, 0..version.record.head.size).await.unwrap();
            state.1.insert((number, version.record.head.version.to_string()), content);
        }
    }
    state
}

async fn delete_version(fixture: &Fixture, bucket: &Bucket, key: &str, id: VersionId) {
    let (objects, key) = (fixture.store.objects(), name(key));
    objects
        .delete_object_version(bucket, &key, id, &ChangeOrigin::Server, |_| Ok::<_, Infallible>(()))
        .await
        .unwrap();
}

async fn walk(steps: Vec<HistoryStep>) {
    let (fixture, mut bucket) = with_trash(DAY).await;
    let (id, objects, mut states) = (bucket.record.id, fixture.store.objects(), Vec::new());
    for (number, step) in steps.into_iter().enumerate() {
        states.push((moment(&fixture).await, visible(&fixture, &bucket).await));
        match step {
            HistoryStep::Put(key, size) => {
                drop(fixture.put(&bucket, KEYS[key], &body(number as u64, size)).await)
            }
            HistoryStep::Delete(key) => drop(fixture.delete(&bucket, KEYS[key]).await),
            HistoryStep::DeleteVersion(key, index) => {
                if let Some(version) = objects.all_versions(id, KEYS[key]).await.unwrap().get(index) {
                    delete_version(&fixture, &bucket, KEYS[key], version.record.head.version).await;
                }
            }
            HistoryStep::Set(versioning) => bucket = set(&fixture, &bucket, versioning).await,
            HistoryStep::Restore(distance) => {
                let (to, past) = &states[number.saturating_sub(distance)];
                restore(&fixture, *to).await;
                let now = visible(&fixture, &bucket).await;
                assert!(now.0 == past.0, "the objects after step {number}");
                let mut versions = past.1.iter().chain(&states[number].1.1);
                assert!(
                    versions.all(|(id, content)| now.1.get(id) == Some(content)),
                    "the versions after step {number}"
                );
            }
        }
        fixture.reclaim_all().await;
    }
    for key in KEYS {
        for version in objects.all_versions(id, key).await.unwrap() {
            delete_version(&fixture, &bucket, key, version.record.head.version).await;
        }
    }
    fixture.store.empty_trash().await.unwrap();
    fixture.reclaim_all().await;
    let usage = fixture.store.buckets().usage(id).await.unwrap();
    assert_eq!((usage.objects, usage.bytes, fixture.files().len()), (0, 0, 0));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]

    #[test]
    fn a_restore_brings_back_objects_and_versions_and_loses_no_later_version(steps in histories()) {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(walk(steps));
    }
}

#[tokio::test]
async fn a_restore_neither_weakens_nor_extends_a_later_lock() {
    let (fixture, bucket) = with_trash(DAY).await;
    let bucket = set(&fixture, &bucket, Versioning::Enabled).await;
    fixture.put(&bucket, "key", b"content").await;
    let mut moments = Vec::new();
    for (mode, days) in [(RetentionMode::Governance, 9), (RetentionMode::Compliance, 1)] {
        let mut locked = fixture.object(&bucket, "key").await.unwrap();
        moments.push(moment(&fixture).await);
        locked.record.body.retention = Some(Retention { mode, until: moments[0].plus(DAY * days) });
        assert!(
            fixture
                .store
                .objects()
                .update_object(&bucket, &name("key"), &locked, &ChangeOrigin::Server)
                .await
                .unwrap()
        );
    }
    let locked = fixture.object(&bucket, "key").await.unwrap();
    for to in moments {
        restore(&fixture, to).await;
        assert_eq!(fixture.object(&bucket, "key").await.unwrap().record, locked.record);
    }
}

#[tokio::test]
async fn a_locked_version_returns_only_to_a_bucket_that_enforces_its_lock() {
    let (fixture, bucket) = with_trash(DAY).await;
    fixture.put(&bucket, "key", b"content").await;
    let mut locked = fixture.object(&bucket, "key").await.unwrap();
    locked.record.body.legal_hold = Some(true);
    let objects = fixture.store.objects();
    assert!(objects.update_object(&bucket, &name("key"), &locked, &ChangeOrigin::Server).await.unwrap());
    let before = moment(&fixture).await;
    fixture.put(&bucket, "key", b"as after a failback").await;
    let entry = fixture.store.trash().last_removed(bucket.record.id, "key").await.unwrap().unwrap();
    let refusal = fixture.store.restores().restore_entry(&bucket, &entry.name).await.unwrap_err();
    assert!(refusal.to_string().contains("turn on versioning and object lock"), "{refusal}");
    assert!(failure_of_restore(&fixture, before).await.contains("no object lock"));

    let bucket = set(&fixture, &bucket, Versioning::Enabled).await;
    let bucket =
        fixture.configure(&bucket, |row| row.configure(&BucketObjectLock(ObjectLock::default()))).await;
    fixture.store.restores().restore_entry(&bucket, &entry.name).await.unwrap();
    assert_eq!(fixture.object(&bucket, "key").await.unwrap().record.body.legal_hold, Some(true));
}

#[tokio::test]
async fn a_time_before_the_trash_is_refused_unless_the_bucket_has_versions() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", b"old").await;
    let to = moment(&fixture).await;
    let refusal = fixture.store.start_restore(BucketName::new("bucket").unwrap(), to).await.unwrap_err();
    assert!(refusal.to_string().contains("the trash of bucket is off"), "{refusal}");

    let bucket = set(&fixture, &bucket, Versioning::Enabled).await;
    fixture.put(&bucket, "key", b"new").await;
    restore(&fixture, to).await;
    assert_eq!(fixture.get(&bucket, "key").await.unwrap(), b"old");
}

#[tokio::test]
async fn a_new_bucket_without_versioning_does_not_get_the_versions_of_a_deleted_one() {
    let (fixture, bucket) = with_trash(DAY).await;
    set(&fixture, &bucket, Versioning::Enabled).await;
    let (to, bucket_name) = (moment(&fixture).await, BucketName::new("bucket").unwrap());
    fixture.store.buckets().delete(&bucket_name).await.unwrap();
    fixture.bucket("bucket").await;
    let refusal = fixture.store.start_restore(bucket_name, to).await.unwrap_err();
    assert!(refusal.to_string().contains("the new one has no versioning"), "{refusal}");
}

#[tokio::test]
async fn a_deleted_bucket_returns_without_its_open_uploads() {
    let (fixture, bucket) = with_trash(DAY).await;
    let upload = fixture.begin(&bucket, "key").await;
    fixture.part(&bucket, "key", &upload, 1, &body(1, 70_000)).await;
    let to = moment(&fixture).await;
    fixture.store.buckets().delete(&BucketName::new("bucket").unwrap()).await.unwrap();
    restore(&fixture, to).await;
    fixture.reclaim_all().await;
    assert!(fixture.files().is_empty());
}

#[tokio::test]
async fn a_bucket_returns_with_its_policy_unless_its_account_is_gone_and_never_with_the_target_of_a_namesake()
{
    let (fixture, bucket) = with_trash(DAY).await;
    let (store, bucket_name) = (&fixture.store, BucketName::new("bucket").unwrap());
    fixture.configure(&bucket, |row| row.configure(&BucketPolicy("{}".to_owned()))).await;
    let to = moment(&fixture).await;
    store.buckets().delete(&bucket_name).await.unwrap();
    let [id, endpoint, remote_bucket, region, access_key] = ["other"; 5].map(str::to_owned);
    let (bucket, secret, kind, added) =
        ("bucket".to_owned(), Vec::new(), TargetKind::Other, moment(&fixture).await);
    let target =
        ReplicationTarget { id, bucket, endpoint, remote_bucket, region, access_key, secret, kind, added };
    store.job_state().put_replication_target(&target).await.unwrap();
    let refusal = store.start_restore(bucket_name.clone(), to).await.unwrap_err();
    assert!(refusal.to_string().contains("has left a replication target"), "{refusal}");
    store.job_state().forget_replication_target(&target).await.unwrap();
    restore(&fixture, to).await;
    let restored = store.buckets().get(&bucket_name).await.unwrap().unwrap();
    assert!(restored.record.configuration::<BucketPolicy>().unwrap().is_none());

    // The main account has it now.
    let before = fixture.configure(&restored, |row| row.configure(&BucketPolicy("{}".to_owned()))).await;
    let to = moment(&fixture).await;
    store.buckets().delete(&bucket_name).await.unwrap();
    restore(&fixture, to).await;
    assert_eq!(store.buckets().get(&bucket_name).await.unwrap().unwrap().record, before.record);
}

#[tokio::test]
async fn a_write_during_a_restore_stays() {
    for versioning in [None, Some(Versioning::Enabled), Some(Versioning::Suspended)] {
        let (fixture, mut bucket) = with_trash(DAY).await;
        if let Some(versioning) = versioning {
            bucket = set(&fixture, &bucket, versioning).await;
        }
        fixture.put(&bucket, "busy", b"good").await;
        fixture.put(&bucket, "quiet", b"good").await;
        fixture.put(&bucket, "deleted", b"good").await;
        let to = moment(&fixture).await;
        fixture.put(&bucket, "busy", b"bad").await;
        fixture.put(&bucket, "quiet", b"bad").await;
        fixture.store.start_restore(BucketName::new("bucket").unwrap(), to).await.unwrap();
        fixture.put(&bucket, "busy", b"later").await;
        fixture.put(&bucket, "new", b"later").await;
        fixture.delete(&bucket, "deleted").await;
        fixture.store.finish_restores().await.unwrap();
        for (key, content) in [("busy", "later"), ("new", "later"), ("quiet", "good"), ("deleted", "good")] {
            assert_eq!(fixture.get(&bucket, key).await.unwrap(), content.as_bytes(), "{key}, {versioning:?}");
        }
    }
}

#[tokio::test]
async fn a_null_version_is_not_put_back_over_one_that_was_written_after_the_plan() {
    let (fixture, bucket) = with_trash(DAY).await;
    let bucket = set(&fixture, &bucket, Versioning::Suspended).await;
    fixture.put(&bucket, "key", b"old").await;
    delete_version(&fixture, &bucket, "key", VersionId::NULL).await;
    let trash = fixture.store.trash();
    let source = trash.last_removed(bucket.record.id, "key").await.unwrap().unwrap().version;
    let action = RestoreAction::PutBack(PastVersion { record: source.record.clone(), source });
    let started = moment(&fixture).await;
    fixture.put(&bucket, "key", b"later").await;
    assert!(
        !trash
            .undo(&bucket, &name("key"), &action, Some(RestoreStart { at: started, marks_entries: true }))
            .await
            .unwrap()
    );
    assert_eq!(fixture.get(&bucket, "key").await.unwrap(), b"later");
}

#[tokio::test]
async fn a_restore_names_the_grants_that_it_brings_back_and_leaves_out_blocked_ones() {
    let (fixture, bucket) = with_trash(DAY).await;
    let block = async |block| {
        fixture.configure(&bucket, |row| row.configure(&BucketPublicAccess(block))).await;
    };
    let public = Grant { grantee: Grantee::Group(GranteeGroup::AllUsers), permission: Permission::Read };
    let guest = Grant::account("guest", Permission::Read);
    for (key, grant) in [("public", &public), ("shared", &guest)] {
        let new = NewObject { acl: Some(vec![grant.clone()]), ..NewObject::default() };
        let staged = fixture.stage(b"content").await;
        fixture.store.objects().put_object(&bucket, &name(key), new, staged, always).await.unwrap();
    }
    let to = moment(&fixture).await;
    fixture.put(&bucket, "public", b"private").await;
    fixture.put(&bucket, "shared", b"private").await;
    let (restores, prefix) = (fixture.store.restores(), String::new());
    let request =
        TimeRestore { bucket: BucketName::new("bucket").unwrap(), prefix, to, into: None, settings: false };
    let widened = async || {
        restores.page(&restores.check(&request).await.unwrap().scope, None, false).await.unwrap().widened
    };
    block(None).await;
    assert_eq!(widened().await, ["public", "shared"]);
    block(Some(PublicAccessBlock::ALL)).await;
    assert_eq!(widened().await, ["shared"]);
    restore(&fixture, to).await;
    let acl = async |key| fixture.object(&bucket, key).await.unwrap().record.body.acl.unwrap();
    assert_eq!((acl("public").await, acl("shared").await), (Vec::new(), vec![guest]));
}

async fn last_restore(fixture: &Fixture) -> RestoreTask {
    fixture.store.restores().list().await.unwrap().pop().unwrap().1
}

#[tokio::test]
async fn deletions_renames_and_tags_of_clients_during_a_restore_stay() {
    for versioning in [None, Some(Versioning::Enabled), Some(Versioning::Suspended)] {
        let (fixture, mut bucket) = with_trash(DAY).await;
        if let Some(versioning) = versioning {
            bucket = set(&fixture, &bucket, versioning).await;
        }
        for key in ["deleted", "withdrawn", "renamed", "tagged"] {
            fixture.put(&bucket, key, b"good").await;
        }
        let to = moment(&fixture).await;
        fixture.store.start_restore(BucketName::new("bucket").unwrap(), to).await.unwrap();
        let (objects, client) = (fixture.store.objects(), |operation| TaskSender::root().cause(operation));
        let deletion = client(Operation::DeleteObject);
        objects.delete_object(&bucket, &name("deleted"), ("owner", &deletion), always).await.unwrap();
        let id = fixture.object(&bucket, "withdrawn").await.unwrap().record.head.version;
        objects
            .delete_object_version(&bucket, &name("withdrawn"), id, &deletion, |_| Ok::<_, Infallible>(()))
            .await
            .unwrap();
        let (from, to, cause) = (&name("renamed"), &name("new"), &client(Operation::RenameObject));
        let source = &fixture.object(&bucket, "renamed").await.unwrap();
        let rename =
            RenameInput { bucket: &bucket, from, source, to, retention: None, owner: "owner", cause };
        objects.rename_object(rename, always).await.unwrap();
        let mut tagged = fixture.object(&bucket, "tagged").await.unwrap();
        tagged.record.body.tags.push(("state".to_owned(), "approved".to_owned()));
        let tagging = client(Operation::PutObjectTagging);
        assert!(objects.update_object(&bucket, &name("tagged"), &tagged, &tagging).await.unwrap());

        fixture.store.finish_restores().await.unwrap();
        for (key, exists) in [("deleted", false), ("withdrawn", false), ("renamed", false), ("new", true)] {
            assert_eq!(fixture.get(&bucket, key).await.is_some(), exists, "{key}, {versioning:?}");
        }
        assert_eq!(
            fixture.object(&bucket, "tagged").await.unwrap().record.body.tags,
            tagged.record.body.tags
        );
        assert_eq!(last_restore(&fixture).await.kept, 4, "{versioning:?}");
    }
}

#[tokio::test]
async fn a_restore_does_not_take_its_own_steps_for_changes_of_clients() {
    let (fixture, bucket) = with_trash(DAY).await;
    let bucket = set(&fixture, &bucket, Versioning::Enabled).await;
    fixture.put(&bucket, "key", b"good").await;
    let (good, to) = (fixture.object(&bucket, "key").await.unwrap().record, moment(&fixture).await);
    fixture.put(&bucket, "key", b"bad").await;
    delete_version(&fixture, &bucket, "key", good.head.version).await;
    restore(&fixture, to).await;
    assert_eq!(fixture.get(&bucket, "key").await.unwrap(), b"good");
    assert_eq!(
        fixture.object(&bucket, "key").await.unwrap().record.body.user_metadata,
        good.body.user_metadata
    );
    assert_eq!(last_restore(&fixture).await.kept, 0);
}

/// Gives a bucket a rule that has been due for years for the keys below `old/`.
pub(in crate::recovery) async fn with_overdue_rule(fixture: &Fixture, bucket: &Bucket) -> Arc<Bucket> {
    let text = "<LifecycleConfiguration><Rule><ID>r</ID><Filter><Prefix>old/</Prefix></Filter><Status>Enabled</Status>\
                <Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration></Rule></LifecycleConfiguration>";
    let rules = BucketLifecycle(lifecycle::read(text.as_bytes(), String::new).unwrap());
    fixture.configure(bucket, |row| row.configure(&rules)).await
}

#[tokio::test]
async fn the_plan_and_the_result_count_what_a_lifecycle_rule_can_delete_again() {
    for versioning in [None, Some(Versioning::Enabled)] {
        let (fixture, mut bucket) = with_trash(DAY).await;
        if let Some(versioning) = versioning {
            bucket = set(&fixture, &bucket, versioning).await;
        }
        let (bucket, keys) = (with_overdue_rule(&fixture, &bucket).await, ["new/a", "old/a", "old/b"]);
        for key in keys {
            fixture.put(&bucket, key, b"content").await;
        }
        let to = moment(&fixture).await;
        for key in keys {
            fixture.delete(&bucket, key).await;
        }
        let restores = fixture.store.restores();
        for (into, expiring) in [(None, 2), (Some(BucketName::new("other").unwrap()), 0)] {
            let (bucket, prefix) = (BucketName::new("bucket").unwrap(), String::new());
            let checked =
                restores.check(&TimeRestore { bucket, prefix, to, into, settings: false }).await.unwrap();
            assert_eq!(restores.page(&checked.scope, None, false).await.unwrap().expiring, expiring);
        }
        restore(&fixture, to).await;
        assert_eq!(last_restore(&fixture).await.expiring, 2);
    }
}

#[tokio::test]
async fn the_restore_of_an_entry_says_whether_a_lifecycle_rule_can_delete_it_again() {
    let (fixture, bucket) = with_trash(DAY).await;
    let bucket = with_overdue_rule(&fixture, &bucket).await;
    for (key, is_expiring) in [("new/a", false), ("old/a", true)] {
        fixture.put(&bucket, key, b"content").await;
        fixture.delete(&bucket, key).await;
        let entry = fixture.store.trash().last_removed(bucket.record.id, key).await.unwrap().unwrap();
        assert_eq!(fixture.store.restores().restore_entry(&bucket, &entry.name).await.unwrap(), is_expiring);
    }
}

#[path = "archived_tests.rs"]
mod archived;
#[path = "damage_tests.rs"]
mod damage;

#[tokio::test]
async fn the_undo_of_a_restore_brings_back_what_was_written_under_a_fast_clock() {
    let Some(clock) = TestClock::take() else { return };
    for versioning in [None, Some(Versioning::Enabled)] {
        let (fixture, mut bucket) = with_trash(DAY).await;
        if let Some(versioning) = versioning {
            bucket = set(&fixture, &bucket, versioning).await;
        }
        fixture.put(&bucket, "old", b"first").await;
        clock.set_wall_error(3 * 3_600_000);
        fixture.put(&bucket, "old", b"second").await;
        fixture.put(&bucket, "new", b"new").await;
        clock.set_wall_error(0);
        restore(&fixture, moment(&fixture).await).await;
        moment(&fixture).await;
        restore(&fixture, last_restore(&fixture).await.started).await;
        assert_eq!(fixture.get(&bucket, "old").await.unwrap(), b"second", "{versioning:?}");
        assert_eq!(fixture.get(&bucket, "new").await.unwrap(), b"new", "{versioning:?}");
    }
}
