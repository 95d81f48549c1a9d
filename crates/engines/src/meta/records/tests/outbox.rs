//! Tasks for background jobs.

use std::net::IpAddr;

use super::*;
use crate::base::BlobId;
use crate::base::RequestId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::s3::etag::ETag;
use crate::s3::event::DetailedEvent;
use crate::s3::event::EventDetails;
use crate::s3::event::EventType;

const BLOB: BlobId = BlobId::from_bytes([8; 16]);
const AT: Timestamp = Timestamp::from_millis(9);

#[test]
fn tasks() {
    assert_row(&ReclaimTask { blob: BLOB, at: AT }, 1, "08*16 09");
    assert_row(&RepairTask { blob: BLOB, missing: 200, at: AT }, 1, "08*16 c8 09");
    let bucket = "bkt".to_owned();
    assert_row(&LifecycleTask { bucket: bucket.clone(), cursor: some("cur") }, 1, "03 'bkt' 01 03 'cur'");
    assert_row(&LifecycleTask { bucket: bucket.clone(), cursor: None }, 1, "03 'bkt' 00");
    assert_row(&ArchiveTask { bucket, has_failed: true }, 1, "03 'bkt' 01");
    assert_row(&ArchiveDeleteTask { at: AT }, 1, "09");
}

#[test]
fn events() {
    let event = Event {
        kind: EventType::Copy,
        at: AT,
        bucket: "bkt".to_owned(),
        bucket_owner: "me".to_owned(),
        region: "eu".to_owned(),
        key: "key".to_owned(),
        content: Some((300, ETag::plain([7; 16]))),
        version: Some(VersionId::new(0, 3)),
        principal: some("pr"),
        address: Some(IpAddr::from([192, 0, 2, 1])),
        request_id: Some(RequestId(5)),
        rule: "rl".to_owned(),
        receiver: "arn".to_owned(),
        content_type: some("ct"),
        user_metadata: vec![("a".to_owned(), "b".to_owned())],
        copy: some("cp"),
    };
    let expected = "
        02 09 03 'bkt' 02 'me' 02 'eu' 03 'key' ; kind, at, bucket, bucket_owner, region, key
        01 ac 02 07*16 00                       ; content: size, etag
        01 03                                   ; version
        01 02 'pr'                              ; principal
        01 00 c0 00 02 01                       ; address
        01 05                                   ; request_id
        02 'rl' 03 'arn'                        ; rule, receiver
        01 02 'ct' 01 01 'a' 01 'b'             ; content_type, user_metadata
        01 02 'cp'                              ; copy
    ";
    assert_row(&event, 4, expected);
    let bare = Event {
        content: None,
        version: None,
        principal: None,
        address: Some(IpAddr::from([0x20; 16])),
        request_id: None,
        content_type: None,
        user_metadata: Vec::new(),
        copy: None,
        ..event
    };
    let start = "02 09 03 'bkt' 02 'me' 02 'eu' 03 'key' 00 00 00";
    assert_row(&bare, 4, &format!("{start} 01 01 20*16 00 02 'rl' 03 'arn' 00 00 00"));
    assert_row(&Event { address: None, ..bare }, 4, &format!("{start} 00 00 02 'rl' 03 'arn' 00 00 00"));
}

#[test]
fn events_with_details_and_refused_events() {
    let event = Event::without_object(EventType::Copy, AT);
    let details = EventDetails {
        minio_name: some("mn"),
        has_no_type: true,
        is_implied: false,
        caller: some("ca"),
        user_agent: "ua".to_owned(),
        range: some("ra"),
        length: Some(7),
        headers: vec![("a".to_owned(), "b".to_owned())],
        storage_class: "sc".to_owned(),
        restored_until: Some(AT),
        is_only_for_aws: false,
    };
    let detailed = DetailedEvent { event: event.clone(), details: Some(details) };
    let expected =
        "02 09 00*14 01 01 02 'mn' 01 00 01 02 'ca' 02 'ua' 01 02 'ra' 01 07 01 01 'a' 01 'b' 02 'sc' 01 09";
    assert_row(&detailed, 6, &format!("{expected} 00"));
    // Each of the two records reads the rows of the other.
    let key = keys::system("row");
    assert_eq!(codec::decode::<Event>(&key, &codec::encode(&detailed)).unwrap().record, event);
    let old = codec::decode::<DetailedEvent>(&key, &codec::encode(&event)).unwrap().record;
    assert_eq!(old, DetailedEvent { event, details: None });
    let [first, last, next] = [1, 2, 3].map(Timestamp::from_millis);
    let state = RetryState { happened: AT, attempts: 4, first, last, next, reason: "no".to_owned() };
    let refused = RefusedEvent { state, event: detailed.clone() };
    assert_row(&refused, 2, &format!("09 04 01 02 03 02 'no' {expected} 00"));
    // The earlier formats lack the last byte.
    let earlier = |row: &[u8], format: u8| [&[format], &row[1..row.len() - 1]].concat();
    assert_eq!(
        codec::decode::<DetailedEvent>(&key, &earlier(&codec::encode(&detailed), 5)).unwrap().record,
        detailed
    );
    assert_eq!(
        codec::decode::<RefusedEvent>(&key, &earlier(&codec::encode(&refused), 1)).unwrap().record,
        refused
    );
}

#[test]
fn types_of_events() {
    assert_variants(&[
        (EventType::Put, "00"),
        (EventType::Post, "01"),
        (EventType::Copy, "02"),
        (EventType::CompleteMultipartUpload, "03"),
        (EventType::Delete, "04"),
        (EventType::DeleteMarkerCreated, "05"),
        (EventType::Expire, "06"),
        (EventType::ExpireByDeleteMarker, "07"),
        (EventType::PutTagging, "08"),
        (EventType::DeleteTagging, "09"),
        (EventType::PutAcl, "0a"),
        (EventType::Transition, "0b"),
        (EventType::RestorePost, "0c"),
        (EventType::RestoreCompleted, "0d"),
        (EventType::RestoreDelete, "0e"),
        (EventType::Get, "0f"),
        (EventType::Head, "10"),
        (EventType::Test, "11"),
    ]);
}
