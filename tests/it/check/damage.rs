//! Each type of damage must lead to exactly the expected findings.
#![allow(clippy::disallowed_methods, reason = "the tests simulate a disk that loses files")]

use std::os::unix::fs::FileExt as _;
use std::path::Path;

use holdall::base::AccountId;
use holdall::base::BlobId;
use holdall::base::BucketId;
use holdall::base::Timestamp;
use holdall::base::UploadId;
use holdall::meta::UsageDelta;
use holdall::meta::keys;
use holdall::meta::records::AccessKeyUse;
use holdall::meta::records::Bucket;
use holdall::meta::records::BucketVersioning;
use holdall::meta::records::Empty;
use holdall::meta::records::Object;
use holdall::meta::records::RepairTask;
use holdall::meta::records::Usage;
use holdall::s3::etag::ETag;
use holdall::s3::versioning::Versioning;
use holdall::server::check::FindingKind;
use holdall::server::check::Severity;
use holdall::sys::disk::RealDisk;
use holdall::volume::BlockSums;
use holdall::volume::Tail;
use holdall::volume::Volume;

use super::deployment::TestDeployment;
use super::deployment::VOLUMES;
use super::deployment::blob;
use super::deployment::block_on;
use super::deployment::object;
use super::deployment::row;
use crate::harness::server::Server;

fn flip(path: &Path, at: u64) {
    let file = std::fs::OpenOptions::new().read(true).write(true).open(path).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 4], at).unwrap();
}

fn unknown_blob() -> BlobId {
    BlobId::from_bytes([0xab; 16])
}

#[test]
fn a_healthy_store_has_no_findings() {
    let deployment = TestDeployment::new();
    let report = deployment.try_check(true).unwrap();
    assert!(report.is_clean(), "{report:#?}");
    let counts = &report.counts;
    assert_eq!((counts.buckets, counts.objects, counts.uploads, counts.parts), (1, 9, 1, 2));
    // Blobs: large, other, few 1, many 18, rewritten, open 3. The blobs of deleted and aborted wait for the
    // reclaimer.
    assert_eq!((counts.blobs, counts.awaiting_reclaim), (6, 2));
    // Inline bodies: small, tiny, few 2, many 1 to 17 and its list of parts, open 7.
    assert_eq!(counts.inline, 22);
    assert_eq!(counts.blobs_by_copies.iter().collect::<Vec<_>>(), [(&2, &6)]);
    assert_eq!(counts.verified_bytes, 2 * (200_000 + 70_000 + 5_000 + 6_000 + 9_000 * 4));
    assert_eq!(report.metadata.len(), 3);
    deployment.expect(&[]);
}

#[test]
fn versions_count_for_the_usage_of_their_bucket() {
    let deployment = TestDeployment::new();
    let rig = deployment.rig();
    let enable = |row: &mut Bucket| {
        row.configure(&BucketVersioning(Versioning::Enabled));
        Ok::<_, std::convert::Infallible>(())
    };
    block_on(rig.store.buckets().change(&rig.bucket, enable)).unwrap();
    block_on(rig.delete("small")).unwrap();
    drop(rig);
    deployment.expect(&[]);
}

#[test]
fn a_check_changes_nothing() {
    let deployment = TestDeployment::new();
    let state = |path: &Path| {
        let mut names = Vec::new();
        for entry in walk(path) {
            let metadata = std::fs::metadata(&entry).unwrap();
            names.push((entry, metadata.len(), metadata.modified().unwrap()));
        }
        names.sort();
        names
    };
    // The first check creates the lock files, so it runs before the comparison.
    deployment.findings(false);
    let before = state(deployment.directory.path());
    deployment.findings(true);
    assert_eq!(state(deployment.directory.path()), before);
}

fn walk(path: &Path) -> Vec<std::path::PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(path).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(walk(&path));
        }
        found.push(path);
    }
    found
}

#[test]
fn a_deep_check_finds_a_flipped_bit() {
    let deployment = TestDeployment::new();
    let copies = deployment.copies(deployment.blob("large"));
    flip(&copies[0], 100_000);
    assert_eq!(deployment.findings(false), []);
    assert_eq!(deployment.findings(true), [(FindingKind::BlobShortUnknown, 1), (FindingKind::CopyBad, 1)]);
    // Damage in the footer is found even without reading all blocks.
    flip(&copies[0], 100_000);
    flip(&copies[0], std::fs::metadata(&copies[0]).unwrap().len() - 30);
    deployment.expect(&[(FindingKind::BlobShortUnknown, 1), (FindingKind::CopyBad, 1)]);
}

#[test]
fn truncated_and_missing_copies_are_found() {
    let deployment = TestDeployment::new();
    let large = deployment.blob("large");
    let copies = deployment.copies(large);
    let file = std::fs::OpenOptions::new().write(true).open(&copies[1]).unwrap();
    file.set_len(150_000).unwrap();
    deployment.expect(&[(FindingKind::BlobShortUnknown, 1), (FindingKind::CopyBad, 1)]);
    std::fs::remove_file(&copies[1]).unwrap();
    deployment.expect(&[(FindingKind::BlobShortUnknown, 1)]);
    deployment.write(|_, transaction| {
        let repair = RepairTask { blob: large, missing: 1, at: Timestamp::from_secs(1) };
        transaction.put(keys::repair(large), &repair);
    });
    deployment.expect(&[(FindingKind::BlobShort, 1)]);
    std::fs::remove_file(&copies[0]).unwrap();
    deployment.expect(&[(FindingKind::BlobLost, 1)]);
    let report = deployment.try_check(false).unwrap();
    assert_eq!(report.findings[0].severity, Severity::Loss);
    assert!(report.findings[0].examples[0].ends_with("of bucket/large"), "{report:#?}");
}

#[test]
fn unneeded_repair_tasks_are_found() {
    let deployment = TestDeployment::new();
    let large = deployment.blob("large");
    deployment.write(|_, transaction| {
        for blob in [large, unknown_blob()] {
            transaction
                .put(keys::repair(blob), &RepairTask { blob, missing: 1, at: Timestamp::from_secs(1) });
        }
    });
    deployment.expect(&[(FindingKind::RepairStale, 2)]);
}

#[test]
fn unreferenced_files_and_foreign_files_are_found() {
    let deployment = TestDeployment::new();
    let copies = deployment.copies(deployment.blob("large"));
    let shard = deployment.volume(1).join("blobs/ab");
    std::fs::copy(&copies[0], shard.join(unknown_blob().to_string())).unwrap();
    deployment.expect(&[(FindingKind::Orphan, 1)]);
    std::fs::copy(&copies[0], shard.join("notes.txt")).unwrap();
    std::fs::copy(&copies[0], deployment.volume(0).join("blobs/aa").join(unknown_blob().to_string()))
        .unwrap();
    deployment.expect(&[(FindingKind::Orphan, 1), (FindingKind::Stranger, 2)]);
}

#[test]
fn surplus_copies_are_found() {
    let deployment = TestDeployment::new();
    let large = deployment.blob("large");
    std::fs::copy(&deployment.copies(large)[0], deployment.free_path(large)).unwrap();
    deployment.expect(&[(FindingKind::CopySurplus, 1)]);
}

#[test]
fn different_copies_of_a_blob_are_found() {
    let deployment = TestDeployment::new();
    let other = deployment.blob("other");
    let copy = deployment.copies(other).pop().unwrap();
    std::fs::remove_file(&copy).unwrap();
    let root = copy.ancestors().nth(3).unwrap();
    let volume = Volume::open(std::sync::Arc::new(RealDisk), root).unwrap();
    let (bytes, owner) = (crate::rig::body(99, 1_000), b"nobody");
    let mut sums = BlockSums::new();
    sums.update(&bytes);
    let tail = Tail::new((other, Timestamp::from_secs(1)), 1_000, &bytes, sums, [7; 16], owner);
    volume.create(other, Some(1_000)).unwrap().finish(&tail).unwrap();
    let found = deployment.findings(false);
    assert!(found.contains(&(FindingKind::CopiesDiffer, 1)), "{found:?}");
}

#[test]
fn references_are_compared_both_ways() {
    let deployment = TestDeployment::new();
    let other = deployment.blob("other");
    deployment.write(|rig, transaction| transaction.delete(keys::blobref(other, &row(rig, "copy"))));
    deployment.expect(&[(FindingKind::ReferenceMissing, 1)]);
    deployment.write(|rig, transaction| {
        transaction.put_empty(keys::blobref(other, &row(rig, "copy")));
        transaction.put_empty(keys::blobref(other, &row(rig, "nobody")));
        transaction.put_empty(keys::blobref(other, &row(rig, "small")));
    });
    deployment.expect(&[(FindingKind::ReferenceStray, 2)]);
}

/// Without its only reference, the file also counts as an orphan.
#[test]
fn a_blob_without_a_reference_is_found() {
    let deployment = TestDeployment::new();
    let large = deployment.blob("large");
    deployment.write(|rig, transaction| transaction.delete(keys::blobref(large, &row(rig, "large"))));
    deployment.expect(&[(FindingKind::ReferenceMissing, 1), (FindingKind::Orphan, 2)]);
}

#[test]
fn inline_bodies_are_compared_both_ways() {
    let deployment = TestDeployment::new();
    let small = deployment.blob("small");
    deployment.write(|_, transaction| transaction.put_inline(unknown_blob(), &b"x".to_vec().into()));
    deployment.expect(&[(FindingKind::InlineStray, 1)]);
    deployment.write(|_, transaction| transaction.delete(keys::inline(small)));
    deployment.expect(&[(FindingKind::InlineLost, 1), (FindingKind::InlineStray, 1)]);
    deployment.write(|_, transaction| {
        transaction.delete(keys::inline(unknown_blob()));
        transaction.put_inline(small, &vec![7; 1_999].into());
    });
    deployment.expect(&[(FindingKind::InlineOther, 1)]);
    // The length and the checksum are correct, but the body is different. Only its MD5 reveals this.
    deployment.write(|_, transaction| transaction.put_inline(small, &vec![7; 2_000].into()));
    assert_eq!(deployment.findings(false), []);
    assert_eq!(deployment.findings(true), [(FindingKind::InlineOther, 1)]);
}

#[test]
fn a_missing_or_damaged_list_of_parts_is_found() {
    let deployment = TestDeployment::new();
    deployment.write(|rig, transaction| transaction.delete(keys::inline(blob(rig, "many"))));
    let found = deployment.findings(false);
    assert!(found.contains(&(FindingKind::InlineLost, 1)), "{found:?}");
    let deployment = TestDeployment::new();
    deployment
        .write(|rig, transaction| transaction.put_inline(blob(rig, "many"), &b"no list".to_vec().into()));
    let found = deployment.findings(false);
    assert!(found.contains(&(FindingKind::ObjectWrong, 1)), "{found:?}");
}

#[test]
fn wrong_usage_counters_are_found() {
    let deployment = TestDeployment::new();
    deployment.write(|rig, transaction| transaction.count(rig.bucket.record.id, UsageDelta::new(1, -5)));
    deployment.expect(&[(FindingKind::UsageWrong, 1)]);
    deployment.write(|rig, transaction| {
        transaction.delete(keys::usage(rig.bucket.record.id));
        transaction.put(keys::usage(BucketId(5)), &Usage::default());
    });
    deployment.expect(&[(FindingKind::BucketUncounted, 1), (FindingKind::UsageStray, 1)]);
}

#[test]
fn damaged_and_inconsistent_rows_are_found() {
    let deployment = TestDeployment::new();
    deployment.write(|rig, transaction| {
        transaction.put_empty(row(rig, "broken"));
        transaction.put_empty(keys::part(&UploadId::from_bytes([1; 16]), 1));
        transaction.put_empty(keys::usage_history("all"));
    });
    deployment.expect(&[(FindingKind::RowDamaged, 3)]);

    let deployment = TestDeployment::new();
    deployment.write(|rig, transaction| {
        let mut few = object(rig, "few");
        few.head.etag = ETag::plain(few.head.etag.md5());
        transaction.put(row(rig, "few"), &few);
        let mut many = object(rig, "many");
        many.head.checksum = Some((
            holdall::s3::checksum::ChecksumAlgorithm::Crc32,
            holdall::s3::checksum::ChecksumType::FullObject,
        ));
        transaction.put(row(rig, "many"), &many);
    });
    deployment.expect(&[(FindingKind::ObjectWrong, 2)]);
}

#[test]
fn a_blob_that_differs_from_its_row_is_found() {
    let deployment = TestDeployment::new();
    deployment.write(|rig, transaction| {
        let mut other = object(rig, "other");
        other.head.etag = ETag::plain([1; 16]);
        transaction.put(row(rig, "other"), &other);
    });
    deployment.expect(&[(FindingKind::BlobOther, 1)]);
}

#[test]
fn iam_rows_are_no_findings() {
    let deployment = TestDeployment::new();
    deployment.write(|_, transaction| {
        let last_use =
            AccessKeyUse { at: Timestamp::from_secs(1), service: "s3".to_owned(), region: String::new() };
        transaction.put(keys::identity::access_key_use("AKIAEXAMPLE"), &last_use);
        transaction.put(keys::identity::key_of(AccountId::MAIN, "alice", "AKIAEXAMPLE"), &Empty);
    });
    deployment.expect(&[]);
}

#[test]
fn unreachable_rows_are_found() {
    let deployment = TestDeployment::new();
    deployment.write(|rig, transaction| {
        let (key, id) = block_on(rig.uploads()).unwrap().remove(0);
        transaction.delete(keys::open_upload(rig.bucket.record.id, &key, &id));
        let empty: Object = object(rig, "empty");
        transaction.put(keys::current(BucketId(1), "lost"), &empty);
        transaction.put(keys::current(rig.bucket.record.id, ""), &empty);
    });
    deployment.expect(&[
        (FindingKind::PartStray, 2),
        (FindingKind::ObjectStray, 1),
        (FindingKind::RowUnknown, 1),
    ]);
}

#[test]
fn a_missing_volume_is_found_and_not_created() {
    let deployment = TestDeployment::new();
    // Which volumes have copies depends on chance, so a volume that has one is taken away.
    let copy = deployment.copies(deployment.blob("large")).remove(0);
    let is_home = |number: &usize| copy.starts_with(deployment.volume(*number));
    let missing = deployment.volume((0..VOLUMES).find(is_home).unwrap());
    std::fs::rename(&missing, deployment.directory.path().join("away")).unwrap();
    let found = deployment.findings(false);
    assert!(found.contains(&(FindingKind::VolumeAbsent, 1)), "{found:?}");
    assert!(found.iter().any(|(kind, _)| *kind == FindingKind::BlobShortUnknown), "{found:?}");
    assert!(!found.iter().any(|(kind, _)| *kind == FindingKind::BlobLost), "{found:?}");
    std::fs::create_dir(&missing).unwrap();
    assert_eq!(deployment.findings(false), found);
    assert_eq!(std::fs::read_dir(&missing).unwrap().count(), 0);
}

#[test]
fn unreadable_metadata_is_an_error() {
    let deployment = TestDeployment::new();
    // Opening the replicas twice moves rows from the log into files.
    drop(deployment.rig());
    drop(deployment.rig());
    let replicas = || (0..super::deployment::VOLUMES).map(|number| deployment.volume(number).join("meta"));
    for (number, replica) in replicas().enumerate() {
        let tables = std::fs::read_dir(&replica).unwrap().map(|entry| entry.unwrap().path());
        for table in tables.filter(|path| path.extension().is_some_and(|extension| extension == "sst")) {
            flip(&table, 20);
        }
        if number < 2 {
            // The check continues with another replica.
            assert_eq!(deployment.findings(false), [(FindingKind::ReplicaDamaged, number as u64 + 1)]);
        }
    }
    let error = deployment.try_check(false).unwrap_err();
    assert!(
        error.contains("no metadata replica can be read") && error.contains("metadata rebuild"),
        "{error}"
    );
    replicas().for_each(|replica| std::fs::rename(&replica, replica.with_file_name("meta.away")).unwrap());
    let error = deployment.try_check(false).unwrap_err();
    assert!(error.contains("none of the volumes holds metadata"), "{error}");
}

#[test]
fn the_data_of_a_running_server_cannot_be_checked() {
    let server = Server::start();
    let options = holdall::server::check::Options { deep: false, examples_max: 1 };
    let error = holdall::server::check::run(server.config(), options, &super::deployment::NoProgress);
    let error = error.err().unwrap().to_string();
    assert!(error.contains("in use by another process"), "{error}");
}
