#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const TIB: u64 = 1 << 40;

fn tebibytes(bytes: u64) -> String {
    format!("{:.0} TiB", bytes as f64 / TIB as f64)
}

#[test]
fn a_parity_is_advised_only_if_it_gains_space() {
    let advice = |sizes: &[u64], copies| PoolReport::of_copies(sizes, copies).advice(tebibytes);
    let six = advice(&[TIB; 6], 3).unwrap();
    assert!(
        six.starts_with("with --parity 2 (4+2 shards), the volumes would hold 4 TiB instead of 2 TiB"),
        "{six}"
    );
    assert!(advice(&[TIB; 3], 2).unwrap().contains("--parity 1 (2+1 shards)"));
    assert_eq!(advice(&[TIB; 3], 3), None);
    assert_eq!(advice(&[TIB; 6], 1), None, "a parity costs more than one copy");
    assert_eq!(advice(&[TIB; 12], 6), None, "no parity protects like six copies");
    assert_eq!(advice(&[TIB, TIB, TIB, TIB / 100], 3), None, "the fourth disk is too small");
    assert_eq!(advice(&[], 3), None);
}

#[test]
fn a_pool_with_shards_gets_no_advice() {
    let pool = PoolReport::from(PoolStatus {
        class: Some(VolumeClass::Hdd),
        volumes: 6,
        data_shards: 4,
        parity: 2,
        usable_bytes: 4 * TIB,
        free_bytes: 3 * TIB,
        sizes: vec![TIB; 6],
    });
    assert_eq!(pool.summary(tebibytes), "hdd: 4 TiB usable, 3 TiB free, with 4+2 shards on 6 volumes");
    assert_eq!(pool.advice(tebibytes), None);
}

#[test]
fn a_commit_waits_for_the_fastest_majority() {
    let (ssd, hdd, unknown) = ((Some(VolumeClass::Ssd), true), (Some(VolumeClass::Hdd), true), (None, true));
    assert_eq!(commit_class(&[ssd, ssd, hdd]), Some(VolumeClass::Ssd));
    assert_eq!(commit_class(&[ssd, ssd, hdd, hdd, hdd]), Some(VolumeClass::Hdd));
    assert_eq!(commit_class(&[ssd, (ssd.0, false), hdd]), Some(VolumeClass::Hdd));
    assert_eq!(commit_class(&[ssd, unknown, hdd]), None);
    assert_eq!(commit_class(&[unknown]), None);
}

#[test]
fn classes_without_an_effect_are_noticed() {
    let label = |role, class| VolumeLabel { role, class: Some(class) };
    let (ssd, hdd) = (label(VolumeRole::Both, VolumeClass::Ssd), label(VolumeRole::Data, VolumeClass::Hdd));
    let notice = idle_classes(&[ssd, ssd, hdd, hdd, hdd], 3).unwrap();
    assert!(
        notice.ends_with("need 3 data volumes of the class hdd and 3 others, and there are 3 and 2"),
        "{notice}"
    );
    assert_eq!(idle_classes(&[ssd, ssd, hdd, hdd], 2), None);
    assert_eq!(idle_classes(&[label(VolumeRole::Metadata, VolumeClass::Ssd), hdd, hdd, hdd], 3), None);
}

#[test]
fn lost_objects_are_sorted_and_named_once() {
    let lost = |(part, key): (&str, &str)| DamagedPart {
        part: part.to_owned(),
        bucket: "bucket".to_owned(),
        key: key.to_owned(),
        version: None,
        upload: None,
    };
    let objects = once_by_name([("1", "b"), ("2", "a"), ("3", "b")].map(lost).to_vec());
    assert_eq!(objects, [("2", "a"), ("1", "b")].map(lost));
}

#[test]
fn a_parity_below_that_of_stored_shards_is_a_notice() {
    let stored = [("copies".to_owned(), 1), ("4+2".to_owned(), 1)];
    assert_eq!(
        [0, 1, 2, 3].map(|parity| lowered_parity(&stored, parity).is_some()),
        [false, true, false, false]
    );
}

#[test]
fn a_pool_without_free_space_is_a_reason() {
    let report = |free_bytes| {
        let pool =
            PoolReport { free_bytes, class: Some("hdd".to_owned()), ..PoolReport::of_copies(&[TIB; 3], 3) };
        ProtectionReport { pools: vec![pool], ..ProtectionReport::default() }
    };
    assert_eq!(report(8 << 20).full_pool(), None);
    assert!(report(216 << 10).full_pool().unwrap().starts_with("the hdd volumes that answer are full"));
}
