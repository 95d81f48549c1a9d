#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn event(kind: EventType) -> Event {
    Event {
        kind,
        at: Timestamp::from_millis(1_795_617_000_123),
        bucket: "photos".to_owned(),
        bucket_owner: "0123".to_owned(),
        region: "eu-central-1".to_owned(),
        key: "2026/ü 1+1.jpg".to_owned(),
        content: Some((1024, ETag::plain([0xab; 16]))),
        version: Some(VersionId::new(1, 2)),
        principal: Some("AIDA1".to_owned()),
        address: Some("192.0.2.3".parse().unwrap()),
        request_id: Some(RequestId(0xfe)),
        rule: "images".to_owned(),
        receiver: "arn:aws:sqs:eu-central-1:000000000000:resize".to_owned(),
        content_type: Some("image/jpeg".to_owned()),
        user_metadata: vec![("taken-by".to_owned(), "Ann".to_owned())],
        copy: None,
    }
}

fn message(event: &Event, sequencer: u64, format: MessageFormat) -> Value {
    serde_json::from_str(&event.message(sequencer, format)).unwrap()
}

#[test]
fn a_message_can_have_the_structure_of_minio() {
    let message = message(&event(EventType::Put), 0x1f, MessageFormat::Minio);
    assert_eq!(message["EventName"], "s3:ObjectCreated:Put");
    assert_eq!(message["Key"], "photos/2026/ü 1+1.jpg");
    let record = &message["Records"][0];
    assert_eq!((&record["eventSource"], &record["eventName"]), (&json!("minio:s3"), &message["EventName"]));
    assert_eq!(record["source"]["host"], "192.0.2.3");
    let object = &record["s3"]["object"];
    assert_eq!(object["key"], "2026%2F%C3%BC+1%2B1.jpg");
    assert_eq!(object["contentType"], "image/jpeg");
    assert_eq!(object["userMetadata"], json!({"X-Amz-Meta-Taken-By": "Ann", "content-type": "image/jpeg"}));
}

#[test]
fn a_test_message_names_the_bucket() {
    let message = message(&event(EventType::Test), 1, MessageFormat::Minio);
    assert_eq!((&message["Event"], &message["Bucket"]), (&json!("s3:TestEvent"), &json!("photos")));
}

#[test]
fn a_message_has_the_structure_of_aws() {
    let message = message(&event(EventType::Put), 0x1f, MessageFormat::Aws);
    let expected = json!({"Records": [{
        "eventVersion": "2.5",
        "eventSource": "aws:s3",
        "awsRegion": "eu-central-1",
        "eventTime": "2026-11-25T14:30:00.123Z",
        "eventName": "ObjectCreated:Put",
        "userIdentity": {"principalId": "AIDA1"},
        "requestParameters": {"sourceIPAddress": "192.0.2.3"},
        "responseElements": {"x-amz-request-id": "00000000000000FE", "x-amz-id-2": "holdall"},
        "s3": {
            "s3SchemaVersion": "1.0",
            "configurationId": "images",
            "bucket": {
                "name": "photos",
                "ownerIdentity": {"principalId": "0123"},
                "arn": "arn:aws:s3:::photos",
            },
            "object": {
                "key": "2026/%C3%BC+1%2B1.jpg",
                "size": 1024,
                "eTag": "abababababababababababababababab",
                "versionId": VersionId::new(1, 2).to_string(),
                "sequencer": "000000000000001F",
            },
        },
    }]});
    assert_eq!(message, expected);
}

#[test]
fn lifecycle_events_have_no_requester() {
    let expired = Event {
        content: None,
        version: None,
        principal: None,
        address: None,
        request_id: None,
        ..event(EventType::Expire)
    };
    let message = message(&expired, 1, MessageFormat::Aws);
    let record = &message["Records"][0];
    assert_eq!(record["eventName"], "LifecycleExpiration:Delete");
    assert_eq!(record["userIdentity"]["principalId"], "s3.amazonaws.com");
    assert_eq!(record["requestParameters"]["sourceIPAddress"], "s3.amazonaws.com");
    let object = json!({"key": "2026/%C3%BC+1%2B1.jpg", "sequencer": "0000000000000001"});
    assert_eq!(record["s3"]["object"], object);
}

fn record(kind: EventType, details: EventDetails, format: MessageFormat) -> Value {
    let event = DetailedEvent { event: event(kind), details: Some(details) };
    serde_json::from_str::<Value>(&event.message(1, format)).unwrap()["Records"][0].take()
}

#[test]
fn the_format_of_aws_has_the_names_and_fields_of_aws() {
    let details = || EventDetails {
        minio_name: Some("s3:ObjectTransition:Complete".to_owned()),
        caller: Some("ann".to_owned()),
        storage_class: "GLACIER".to_owned(),
        restored_until: Some(Timestamp::from_secs(0)),
        ..EventDetails::default()
    };
    let moved = record(EventType::Transition, details(), MessageFormat::Aws);
    assert_eq!(
        (&moved["eventName"], &moved["userIdentity"]["principalId"]),
        (&json!("LifecycleTransition"), &json!("AIDA1"))
    );
    assert_eq!(
        moved["lifecycleEventData"],
        json!({"transitionEventData": {"destinationStorageClass": "GLACIER"}})
    );
    let restored = record(EventType::RestoreCompleted, details(), MessageFormat::Aws);
    let expected = json!({"lifecycleRestorationExpiryTime": "1970-01-01T00:00:00.000Z", "lifecycleRestoreStorageClass": "GLACIER"});
    assert_eq!(restored["glacierEventData"]["restoreEventData"], expected);
    let moved = record(EventType::Transition, details(), MessageFormat::Minio);
    assert_eq!(
        (&moved["eventName"], moved.get("lifecycleEventData")),
        (&json!("s3:ObjectTransition:Complete"), None)
    );
}
