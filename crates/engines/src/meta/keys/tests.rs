use proptest::prelude::*;

use super::*;
use crate::meta::tests::notation::assert_bytes;

fn id(number: u8) -> UploadId {
    UploadId::from_bytes([number; 16])
}

proptest! {
    /// Uploads sort by key as in S3, regardless of the following bytes.
    #[test]
    fn uploads_sort_by_key_then_id(a in ".{0,4}", b in ".{0,4}", i in 0_u8.., j in 0_u8..) {
        let (x, y) = (open_upload(BucketId(1), &a, &id(i)), open_upload(BucketId(1), &b, &id(j)));
        prop_assert_eq!(x.bytes.cmp(&y.bytes), (a.as_bytes(), i).cmp(&(b.as_bytes(), j)));
    }

    /// Versions sort by key, then newest first.
    #[test]
    fn versions_sort_by_key_then_newest_first(a in ".{0,4}", b in ".{0,4}", i in 1_u64..9, j in 1_u64..9) {
        let id = |number| VersionId::new(number, 3);
        let (x, y) = (version(BucketId(1), &a, id(i)), version(BucketId(1), &b, id(j)));
        prop_assert_eq!(x.bytes.cmp(&y.bytes), (a.as_bytes(), j).cmp(&(b.as_bytes(), i)));
        prop_assert!(delete_marker(BucketId(1), &a).bytes < version(BucketId(1), &a, VersionId::NULL).bytes);
        prop_assert!(version(BucketId(1), &a, VersionId::NULL).bytes < x.bytes);
        prop_assert!(x.bytes.starts_with(&versions_of(BucketId(1), &a).bytes));
    }

    #[test]
    fn the_marker_after_a_key_follows_exactly_its_uploads(a in "[a\0\u{1}b]{0,3}", b in "[a\0\u{1}b]{0,3}", i in 0_u8..) {
        let upload = open_upload(BucketId(1), &b, &id(i));
        let behind = open_uploads_behind(BucketId(1), &a);
        prop_assert_eq!(upload.bytes < behind.bytes, b.as_bytes() <= a.as_bytes());
    }

    #[test]
    fn a_successor_is_greater_than_all_keys_with_the_prefix(prefix in prop::collection::vec(any::<u8>(), 1..4), rest in prop::collection::vec(any::<u8>(), 0..4)) {
        if let Some(next) = successor(&prefix) {
            prop_assert!([prefix.clone(), rest].concat() < next);
            prop_assert!(prefix < next);
        } else {
            prop_assert!(prefix.iter().all(|byte| *byte == 0xff));
        }
    }

    /// Each key can be parsed, and the result is what it was built from.
    #[test]
    fn keys_are_parsed_into_their_parts(name in "[a\0\u{1}\u{10FFFF}]{0,4}", i in 0_u8.., number in 1_u16..) {
        let (bucket, blob, upload) = (BucketId(u64::from(i) << 56 | 3), BlobId::from_bytes([i; 16]), id(i));
        let object = current(bucket, &name);
        let id = VersionId::new(u64::from(i), u64::from(number));
        let part_row = part(&upload, number);
        for (key, named) in [
            (super::bucket(&name), ParsedKey::Bucket(name.clone())),
            (object.clone(), ParsedKey::Current(bucket, name.clone())),
            (delete_marker(bucket, &name), ParsedKey::DeleteMarker(bucket, name.clone())),
            (version(bucket, &name, id), ParsedKey::Version(bucket, name.clone(), id)),
            (version(bucket, &name, id.to_null()), ParsedKey::Version(bucket, name.clone(), VersionId::NULL)),
            (open_upload(bucket, &name, &upload), ParsedKey::OpenUpload(bucket, name.clone(), upload)),
            (ended_upload(bucket, &name, &upload), ParsedKey::EndedUpload(bucket, name.clone(), upload)),
            (part_row.clone(), ParsedKey::Part(upload, number)),
            (inline(blob), ParsedKey::Inline(blob)),
            (blobref(blob, &object), ParsedKey::BlobRef(blob, object)),
            (blobref(blob, &part_row), ParsedKey::BlobRef(blob, part_row)),
            (reclaim(blob), ParsedKey::Reclaim(blob)),
            (repair(blob), ParsedKey::Repair(blob)),
            (event(77, u64::from(number), i), ParsedKey::Event(77, u64::from(number), i)),
            (archive_task(Timestamp::from_secs(9), &super::bucket(&name)), ParsedKey::Move(Timestamp::from_secs(9), super::bucket(&name))),
            (archive_delete_task(blob), ParsedKey::Discard(blob)),
            (due(Timestamp::from_secs(9), bucket, &name), ParsedKey::Due(Timestamp::from_secs(9), bucket, name.clone())),
            (usage(bucket), ParsedKey::Usage(bucket)),
            (system(&name), ParsedKey::System(name.clone())),
        ] {
            prop_assert_eq!(key.parse(), Some(named));
        }
    }

    /// Parsing damaged keys never panics.
    #[test]
    fn parsing_any_bytes_does_not_panic(bytes in prop::collection::vec(any::<u8>(), 0..40)) {
        for family in ColumnFamily::ALL {
            let _ = RowKey::from_parts(*family, bytes.clone()).parse();
        }
    }
}

/// References contain the names, so these are stored too.
#[test]
fn names_of_families() {
    let names = ColumnFamily::ALL.iter().map(|family| family.name()).collect::<Vec<_>>().join(" ");
    let expected = "bucket current version upload part inline blobref outbox due usage identity system";
    assert_eq!(names, expected);
}

/// Checks the family and the exact bytes of a key.
#[track_caller]
fn assert_key(key: &RowKey, family: ColumnFamily, expected: &str) {
    assert_eq!(key.family, family);
    assert_bytes(&key.bytes, expected);
}

#[test]
fn exact_bytes_of_keys_of_objects_and_uploads() {
    use ColumnFamily as F;
    let (bucket, upload, version_id) = (BucketId(0x0102), id(6), VersionId::new(1, 2));
    assert_key(&super::bucket("bkt"), F::Bucket, "'bkt'");
    assert_key(&current(bucket, "a\0b"), F::Current, "00*6 01 02 'a' 00 'b'");
    assert_key(&delete_marker(bucket, "k"), F::Version, "00*6 01 02 'k' 00 00 00*16");
    let null = version(bucket, "k", VersionId::NULL);
    assert_key(&null, F::Version, "00*6 01 02 'k' 00 00 00*15 01");
    // The place of a version is its id with all bits inverted.
    let older = version(bucket, "a\0b", version_id);
    assert_key(&older, F::Version, "00*6 01 02 'a' 00 ff 'b' 00 00 ff*7 fe ff*7 fd");
    assert_eq!(
        (owner(bucket, "k", VersionId::NULL), owner(bucket, "a\0b", version_id)),
        (current(bucket, "k"), older)
    );
    assert_key(&open_upload(bucket, "a\0b", &upload), F::Upload, "01 00*6 01 02 'a' 00 ff 'b' 00 00 06*16");
    assert_key(&ended_upload(bucket, "k", &upload), F::Upload, "02 00*6 01 02 'k' 00 00 06*16");
    assert_key(&part(&upload, 300), F::Part, "06*16 01 2c");
    assert_key(&usage(bucket), F::Usage, "00*6 01 02");
    assert_key(&due(Timestamp::from_millis(300), bucket, "k"), F::Due, "00*6 01 2c 00*6 01 02 'k'");
    assert_key(&job("name"), F::System, "'job/name'");
    assert_key(&event_target("hook"), F::System, "'event-target/hook'");
    assert_key(&usage_history("all"), F::System, "'usage-history/all'");
    assert_key(&bucket_usage_history(bucket), F::System, "'usage-history/bucket/0000000000000102'");
}

#[test]
fn a_migration_moves_what_administrators_have_set() {
    for (key, moves) in [
        (event_target("hook"), true),
        (usage_history("all"), true),
        (job("scrub"), true),
        (job("migrate"), false),
        (lease("event-target/arn"), false),
        (system("commit"), false),
        (repair(BlobId::from_bytes([8; 16])), false),
    ] {
        assert_eq!(is_portable(&key), moves, "{}", key.describe());
    }
}

/// A new kind of row must not stay behind by accident.
#[test]
fn a_migration_moves_each_documented_system_row_unless_it_belongs_to_the_engine() {
    let staying = "format commit epoch deployment mark-request server roster changed part-store lease event-delivery \
                   sequencer listeners job-request migration location recode volume-labels app-grant \
                   daily-totals bucket-index bucket-index-complete packed pack pack-member pack-queue pack-garbage";
    let table =
        include_str!("../../../../../docs/internals/format.md").split("| row in `system` |").nth(1).unwrap();
    let rows: Vec<&str> = table
        .lines()
        .skip(2)
        .take_while(|line| !line.is_empty())
        .filter_map(|line| line.split('`').nth(1))
        .collect();
    assert!(rows.len() > 30, "{rows:?}");
    for row in rows {
        let stays = staying.split(' ').any(|kind| row.split('/').next() == Some(kind));
        assert_eq!(is_portable(&system(row)), !stays, "{row}");
    }
}

#[test]
fn exact_bytes_of_keys_of_blobs_and_tasks() {
    use ColumnFamily as F;
    let (bucket, blob) = (BucketId(0x0102), BlobId::from_bytes([8; 16]));
    let object = current(bucket, "k");
    assert_key(&inline(blob), F::Inline, "08*16");
    assert_key(&blobref(blob, &object), F::BlobRef, "08*16 'current' 00 00*6 01 02 'k'");
    assert_key(&blobref(blob, &part(&id(6), 1)), F::BlobRef, "08*16 'part' 00 06*16 00 01");
    assert_key(&reclaim(blob), F::Outbox, "01 08*16");
    assert_key(&repair(blob), F::Outbox, "02 08*16");
    assert_key(&event(5, 300, 4), F::Outbox, "06 00*7 05 00*6 01 2c 04");
    let at = Timestamp::from_millis(300);
    assert_key(&archive_task(at, &object), F::Outbox, "04 00*6 01 2c 'current' 00 00*6 01 02 'k'");
    assert_key(&archive_delete_task(blob), F::Outbox, "05 08*16");
}
