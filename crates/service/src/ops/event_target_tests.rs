#![allow(clippy::unwrap_used, reason = "tests")]

use std::sync::Arc;

use super::*;
use crate::auth::Secret;
use crate::config::setup::Setup;
use crate::crypto::MasterKey;
use crate::ops::RootCredentials;
use crate::ops::Settings;
use crate::ops::setup;
use crate::s3::notification;
use crate::s3::ownership::ObjectOwnership;
use crate::store::Machine;
use crate::store::fixture::Fixture;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;

const HOOK: &str = "arn:minio:sqs::hook:webhook";

/// Returns a server with the target `fixed` in its settings.
fn server(fixture: &Fixture) -> Service {
    let machine = Machine {
        clock: Arc::new(SystemClock),
        entropy: Arc::new(seeded()),
        metrics: Arc::new(Metrics::new().unwrap()),
    };
    let (access_key, secret_key) = ("root".to_owned(), Secret::new("secret".to_owned()));
    let root = RootCredentials { access_key, secret_key, master_key: MasterKey::new([7; 32]) };
    let fixed = EventTarget::parse("fixed", "http://fixed/#arn=arn:aws:sqs:us-east-1:1:q").unwrap();
    let settings = Settings {
        region: "us-east-1".to_owned(),
        any_region: true,
        object_ownership: ObjectOwnership::default(),
        block_public_access: true,
        encryption: Default::default(),
        event_targets: vec![EventTarget { setting: Some("events.targets".to_owned()), ..fixed }],
    };
    let service = Service::with_settings(Arc::clone(&fixture.store), &machine, root, settings);
    let check = |target: &EventTarget| match target.parameter("maxlen") {
        Some(_) => Err("maxlen is not a number".to_owned()),
        None => Ok(()),
    };
    service.with_event_target_check(Box::new(check))
}

async fn put(service: &Service, id: &str, url: &str) -> Result<PutEventTargetOutcome, Error> {
    service.put_event_target(&service.operator("PutEventTarget", None), (id, url), false).await
}

async fn remove(service: &Service, id: &str, force: bool) -> Result<(), Error> {
    service.remove_event_target(&service.operator("DeleteEventTarget", None), id, force).await
}

async fn hosts(service: &Service) -> Vec<String> {
    let targets = service.event_targets_of_administrators().await.unwrap();
    targets.into_iter().flat_map(|target| target.unwrap().hosts).collect()
}

fn rules(arns: &[&str]) -> BucketNotifications {
    let rule = |arn: &&str| {
        format!(
            "<QueueConfiguration><Queue>{arn}</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration>"
        )
    };
    let rules: String = arns.iter().map(rule).collect();
    let text = format!("<NotificationConfiguration>{rules}</NotificationConfiguration>");
    BucketNotifications(notification::read(text.as_bytes()).unwrap())
}

#[tokio::test]
async fn a_target_is_added_changed_and_removed_for_all_servers() {
    let fixture = Fixture::new(1, 1);
    let (one, other) = (server(&fixture), server(&fixture));
    assert_eq!(put(&one, "hook", "http://:token@one/").await.unwrap(), PutEventTargetOutcome::Created);
    assert_eq!(put(&other, "hook", "http://:token@one/").await.unwrap(), PutEventTargetOutcome::Unchanged);
    assert_eq!(put(&other, "hook", "http://:token@two/").await.unwrap(), PutEventTargetOutcome::Updated);
    assert_eq!(hosts(&one).await, ["two"]);
    let (_, row) = fixture.store.event_targets().list().await.unwrap().remove(0);
    assert!(!String::from_utf8_lossy(&row.record.url).contains("token"));
    remove(&one, "hook", false).await.unwrap();
    assert!(hosts(&other).await.is_empty());
    assert_eq!(remove(&one, "hook", false).await.unwrap_err().code, ErrorCode::NoSuchEntity);
}

#[tokio::test]
async fn wrong_and_conflicting_targets_are_refused_with_a_reason() {
    let fixture = Fixture::new(1, 1);
    let service = server(&fixture);
    put(&service, "hook", "http://one/#arn=arn:aws:sqs:us-east-1:1:r").await.unwrap();
    for (id, url, code, part) in [
        ("a b", "http://one/", ErrorCode::ValidationError, "not an id"),
        ("a", "one", ErrorCode::ValidationError, "has no URL"),
        ("a", "redis://one/s?maxlen=x", ErrorCode::ValidationError, "maxlen is not a number"),
        ("fixed", "http://one/", ErrorCode::EntityAlreadyExists, "defined by events.targets"),
        (
            "a",
            "http://one/#arn=arn:aws:sqs:us-east-1:1:q",
            ErrorCode::EntityAlreadyExists,
            "target fixed already",
        ),
        (
            "a",
            "http://one/#arn=arn:aws:sqs:us-east-1:1:r",
            ErrorCode::EntityAlreadyExists,
            "target hook already",
        ),
    ] {
        let error = put(&service, id, url).await.unwrap_err();
        assert!(error.code == code && error.message.contains(part), "{error}");
    }
    let error = remove(&service, "fixed", true).await.unwrap_err();
    assert!(error.code.status() == 409 && error.message.contains("defined by events.targets"), "{error}");
    assert_eq!(hosts(&service).await, ["one"]);
}

#[tokio::test]
async fn a_target_that_rules_name_is_removed_only_by_force() {
    let fixture = Fixture::new(1, 1);
    let service = server(&fixture);
    put(&service, "hook", "http://one/").await.unwrap();
    for number in 0..12 {
        let bucket = fixture.bucket(&format!("bucket-{number:02}")).await;
        let named = if number == 0 { "arn:aws:sqs:us-east-1:1:x" } else { "arn:minio:sqs:eu:hook:webhook" };
        fixture.configure(&bucket, |row| row.configure(&rules(&[named]))).await;
    }
    let error = remove(&service, "hook", false).await.unwrap_err();
    assert_eq!(error.code, ErrorCode::DeleteConflict);
    assert!(
        error.message.contains("bucket-01, bucket-02") && error.message.contains("bucket-10 and others"),
        "{error}"
    );
    assert!(!error.message.contains("bucket-00") && !error.message.contains("bucket-11"), "{error}");
    // Another kind has another ARN.
    let error = put(&service, "hook", "kafka://one/topic").await.unwrap_err();
    assert!(error.message.contains(HOOK), "{error}");
    put(&service, "hook", "http://two/").await.unwrap();
    remove(&service, "hook", true).await.unwrap();
    assert!(hosts(&service).await.is_empty());
}

#[tokio::test]
async fn a_setup_file_defines_targets_and_leaves_those_of_the_settings() {
    let fixture = Fixture::new(1, 1);
    let service = server(&fixture);
    let file = serde_json::json!({"event_target": [
        {"id": "hook", "url": "http://one/"}, {"id": "fixed", "url": "http://two/"}
    ]});
    let wanted: Setup = serde_json::from_value(file).unwrap();
    let apply =
        async || setup::apply(&service, &service.operator("ApplySetup", None), &wanted).await.unwrap();
    let skipped = "event target fixed: not used, because events.targets defines it";
    assert_eq!(apply().await, ["event target hook: created", skipped]);
    assert_eq!(apply().await, [skipped]);
    assert_eq!(hosts(&service).await, ["one"]);
}
