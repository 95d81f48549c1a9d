//! Counters, cursors and the state of jobs.

use super::*;
use crate::base::Timestamp;
use crate::s3::versioning::Versioning;

#[test]
fn rows_without_fields() {
    assert_row(&Empty, 1, "");
}

#[test]
fn usage_of_a_bucket() {
    let quota = Quota { objects: Some(5), bytes: Some(6) };
    let usage = Usage { objects: 3, bytes: -300, versioning: Versioning::Suspended, quota };
    // Signed integers are zigzag encoded: 3 is 6, and -300 is 599.
    assert_row(&usage, 2, "06 d7 04 02 01 05 01 06");
    assert_row(&Usage::default(), 2, "00 00 00 00 00");
}

#[test]
fn commits_and_epochs() {
    assert_row(&Commit { number: 300, chain: 5 }, 1, "ac 02 05");
    assert_row(&Epoch { number: 300 }, 1, "ac 02");
}

#[test]
fn cursors_and_jobs() {
    assert_row(&Cursor { position: vec![0xd1, 0xd2] }, 1, "02 d1 d2");
    let job = Job {
        cursor: vec![0xd1, 0xd2],
        rate_bytes_per_second: 300,
        paused: true,
        last_finished: Some(Timestamp::from_millis(9)),
    };
    assert_row(&job, 1, "02 d1 d2 ac 02 01 01 09");
    assert_row(&Job::default(), 1, "00 00 00 00");
}

#[test]
fn packs() {
    let pack = crate::base::BlobId::from_bytes([0xd1; 16]);
    let place = PackedBlob {
        pack,
        offset: 300,
        payload_bytes: 4,
        tail_bytes: 5,
        is_compressed: true,
        has_files: false,
    };
    assert_row(&place, 1, &format!("{}ac 02 04 05 01 00", "d1 ".repeat(16)));
    let garbage_since = Some(Timestamp::from_millis(9));
    for (state, number) in [
        (PackState::Batch, "00"),
        (PackState::Merged, "01"),
        (PackState::Damaged, "02"),
        (PackState::Adopted, "03"),
    ] {
        let pack =
            Pack { state, bytes: 300, live_bytes: 4, live_members: 5, garbage_since, has_erased: true };
        assert_row(&pack, 1, &format!("{number} ac 02 04 05 01 09 01"));
    }
    assert_row(&MemberLength(300), 1, "ac 02");
    assert_row(&ErasedAt(Timestamp::from_millis(9)), 1, "09");
}

#[test]
fn event_targets() {
    assert_row(&AddedEventTarget { url: vec![0xd1, 0xd2] }, 1, "02 d1 d2");
    let delivery = EventDelivery {
        delivered: 300,
        last_minute: 4,
        last_delivered: Some(Timestamp::from_millis(9)),
        last_error: some("away"),
    };
    assert_row(&delivery, 1, "ac 02 04 01 09 01 04 'away'");
    assert_row(&EventDelivery::default(), 1, "00 00 00 00");
}

#[test]
fn sizes_over_time() {
    let point = UsagePoint { day: 300, objects: 4, bytes: 5 };
    assert_row(&UsageHistory { points: vec![point] }, 1, "01 ac 02 04 05");
    assert_row(&UsageHistory::default(), 1, "00");
}

#[test]
fn inline_values() {
    // The format, the CRC-32 of the body, the body.
    assert_bytes(&crate::meta::inline::encode(b"abc"), "01 c2 41 24 35 'abc'");
}

#[test]
fn replication_targets_and_passes() {
    let target = ReplicationTarget {
        id: "i".to_owned(),
        bucket: "b".to_owned(),
        endpoint: "e".to_owned(),
        remote_bucket: "r".to_owned(),
        region: "g".to_owned(),
        access_key: "a".to_owned(),
        secret: vec![1, 2],
        kind: TargetKind::Minio,
        added: Timestamp::from_millis(3),
    };
    assert_row(&target, 1, "01 'i' 01 'b' 01 'e' 01 'r' 01 'g' 01 'a' 02 01 02 01 03");
    let scan = ReplicationScan {
        compares: true,
        repairs: false,
        begun: Timestamp::from_millis(1),
        ended: Timestamp::from_millis(2),
        cursor: "c".to_owned(),
        checked: 3,
        queued: 4,
        missing: 5,
        different: 6,
        extra: 7,
        examples: vec!["x".to_owned()],
    };
    assert_row(&scan, 1, "01 00 01 02 01 'c' 03 04 05 06 07 01 01 'x'");
    assert_variants(&[(TargetKind::Holdall, "00"), (TargetKind::Minio, "01"), (TargetKind::Other, "02")]);
    assert_variants(&[(CopyState::Pending, "00"), (CopyState::Completed, "01"), (CopyState::Failed, "02")]);
}

#[test]
fn origins_of_imported_identities() {
    let origin = crate::meta::records::ImportOrigin {
        id: "AIDA".to_owned(),
        source: "old".to_owned(),
        entry: "e".to_owned(),
        state: "s".to_owned(),
    };
    assert_row(&origin, 1, "04 'AIDA' 03 'old' 01 'e' 01 's'");
}
