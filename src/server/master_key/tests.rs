#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::sync::Arc;

use tempfile::TempDir;

use super::*;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::disk::read_private_file;
use holdall_core::sys::entropy::seeded;
use holdall_core::sys::metrics::Metrics;
use holdall_engines::meta::Durability;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::Options;
use holdall_engines::meta::ReplicaPlace;

fn open(directory: &TempDir) -> MetadataStore {
    let options = Options {
        durability: Durability::Relaxed,
        cache_bytes: 1 << 20,
        write_buffer_bytes: 1 << 20,
        voters: 1,
        open_files: None,
    };
    let place = ReplicaPlace::new("a".to_owned(), directory.path().join("meta"));
    MetadataStore::open(&[place], &options, Arc::new(Metrics::new().unwrap()), &SystemClock).unwrap()
}

fn keys(own: Option<u8>, old: Option<u8>) -> Credentials {
    let key = |byte: u8| Zeroizing::new([byte; 32]);
    Credentials { master_key: own.map(key), old_master_key: old.map(key), ..Credentials::default() }
}

fn places(directory: &TempDir) -> CredentialFiles {
    CredentialFiles { roots: vec![directory.path().to_owned()], may_generate: true }
}

/// The master key survives the loss of all metadata.
#[test]
#[expect(clippy::disallowed_methods, reason = "the disk loses it")]
fn the_key_comes_back_without_the_metadata() {
    let directory = TempDir::new().unwrap();
    let find = |own| {
        let meta = open(&directory);
        let key = load_or_generate(&meta, &places(&directory), &keys(own, None), &seeded());
        drop(meta);
        std::fs::remove_dir_all(directory.path().join("meta")).unwrap();
        key.map(|loaded| loaded.ring.master_key())
    };
    let sealed = find(None).unwrap().seal(b"secret", "p", &seeded());
    for own in [None, Some(1), Some(1)] {
        assert_eq!(find(own).unwrap().open(&sealed, "p").unwrap().as_slice(), b"secret", "{own:?}");
    }
    assert!(find(Some(2)).is_err(), "the file is sealed as well");
    std::fs::remove_file(directory.path().join(KEY_FILE)).unwrap();
    let (absent, meta) = (CredentialFiles { may_generate: false, ..places(&directory) }, open(&directory));
    assert!(load_or_generate(&meta, &absent, &keys(None, None), &seeded()).is_err());
}

#[test]
fn the_key_stays_whatever_it_is_sealed_under() {
    let directory = TempDir::new().unwrap();
    let meta = open(&directory);
    let find = |own, old| {
        load_or_generate(&meta, &places(&directory), &keys(own, old), &seeded())
            .map(|loaded| loaded.ring.master_key())
    };
    let sealed = find(None, None).unwrap().seal(b"secret", "p", &seeded());
    let steps = [(None, None), (Some(1), None), (Some(1), None), (Some(2), Some(1)), (Some(2), None)];
    for (own, old) in steps {
        let key = find(own, old).unwrap_or_else(|error| panic!("{own:?} {old:?}: {error}"));
        assert_eq!(key.open(&sealed, "p").unwrap().as_slice(), b"secret", "{own:?} {old:?}");
    }
    for (own, old) in [(None, None), (Some(1), None), (Some(1), Some(3))] {
        assert!(find(own, old).is_err(), "{own:?} {old:?}");
    }
}

#[test]
fn no_volume_keeps_the_plain_key_after_it_is_sealed() {
    let volumes = [(); 5].map(|()| TempDir::new().unwrap());
    let meta = open(&volumes[0]);
    let all = CredentialFiles {
        roots: volumes.iter().rev().map(|volume| volume.path().to_owned()).collect(),
        may_generate: true,
    };
    load_or_generate(&meta, &places(&volumes[0]), &keys(None, None), &seeded()).unwrap();
    load_or_generate(&meta, &all, &keys(Some(1), None), &seeded()).unwrap();
    let sealed = Some(private_file(&meta).unwrap().unwrap().text.to_string());
    let found = volumes.each_ref().map(|volume| std::fs::read_to_string(volume.path().join(KEY_FILE)).ok());
    assert_eq!(found, [sealed.clone(), None, sealed.clone(), sealed.clone(), sealed]);
}

#[test]
fn neither_an_outdated_file_nor_an_outdated_row_destroys_a_later_key() {
    let ([absent, present, rebuilt], entropy) = ([(); 3].map(|()| TempDir::new().unwrap()), seeded());
    let both =
        CredentialFiles { roots: vec![absent.path().into(), present.path().into()], may_generate: true };
    let (outdated, empty, sealing) = (open(&absent), open(&rebuilt), keys(Some(1), None));
    let old = load_or_generate(&outdated, &both, &keys(None, None), &entropy).unwrap();
    let new = rotate(&open(&present), &places(&present), &sealing, &entropy).unwrap();
    assert!(new.extends(&old.ring));
    assert!(
        load_or_generate(&empty, &both, &keys(None, None), &entropy).is_err(),
        "only the old key is unsealed"
    );
    assert_eq!(load_or_generate(&empty, &both, &sealing, &entropy).unwrap().ring.ids(), new.ids());
    let later = read_private_file(&present.path().join(KEY_FILE)).unwrap();
    assert_eq!(load_or_generate(&outdated, &both, &keys(None, None), &entropy).unwrap().problems.len(), 2);
    assert!(rotate(&outdated, &both, &keys(None, None), &entropy).is_err());
    assert_eq!(read_private_file(&present.path().join(KEY_FILE)).unwrap(), later);
    let LoadedRing { ring, problems } = load_or_generate(&outdated, &both, &sealing, &entropy).unwrap();
    assert_eq!((ring.ids(), problems), (new.ids(), Vec::new()), "the rotation is in force again");
}

#[test]
fn a_rotation_after_a_rollback_of_the_metadata_takes_the_later_key_back() {
    let ([volume, other], entropy, none) =
        ([(); 2].map(|()| TempDir::new().unwrap()), seeded(), keys(None, None));
    let (outdated, files) = (open(&volume), places(&volume));
    load_or_generate(&outdated, &files, &none, &entropy).unwrap();
    let later = rotate(&open(&other), &files, &none, &entropy).unwrap();
    for count in [3, 4] {
        let ring = rotate(&outdated, &files, &none, &entropy).unwrap();
        assert!(ring.extends(&later) && ring.ids().len() == count);
    }
}

#[test]
fn the_keys_of_another_history_only_decrypt() {
    for (rotations, mode) in [(2, 0o600), (1, 0o600), (2, 0o660)] {
        meet_another_history(rotations, mode);
    }
}

fn meet_another_history(rotations: usize, mode: u32) {
    let ([own, other], entropy, none) =
        ([(); 2].map(|()| TempDir::new().unwrap()), seeded(), keys(None, None));
    let both = CredentialFiles { roots: vec![own.path().into(), other.path().into()], may_generate: true };
    let (meta, diverged) = (open(&own), open(&other));
    load_or_generate(&meta, &both, &none, &entropy).unwrap();
    let current = rotate(&meta, &places(&own), &none, &entropy).unwrap();
    let rings = Vec::from_iter((0..rotations).map(|_| rotate(&diverged, &places(&other), &none, &entropy)));
    let foreign = rings.last().unwrap().as_ref().unwrap();
    let permissions = std::os::unix::fs::PermissionsExt::from_mode(mode);
    std::fs::set_permissions(other.path().join(KEY_FILE), permissions).unwrap();
    let ids = load_or_generate(&meta, &both, &none, &entropy).unwrap().ring.ids();
    assert_eq!(ids.last(), current.ids().last());
    assert!(foreign.ids().iter().all(|id| ids.contains(id)));
}

#[test]
fn a_file_of_another_history_stays_until_its_master_key_is_given() {
    let ([own, other], entropy) = ([(); 2].map(|()| TempDir::new().unwrap()), seeded());
    let both = CredentialFiles { roots: vec![own.path().into(), other.path().into()], may_generate: true };
    let meta = open(&own);
    let start = |own, old| load_or_generate(&meta, &both, &keys(own, old), &entropy).unwrap();
    start(None, None);
    rotate(&meta, &places(&own), &keys(Some(1), None), &entropy).unwrap();
    let foreign = rotate(&open(&other), &places(&other), &keys(Some(2), None), &entropy).unwrap();
    assert_eq!(start(Some(1), None).problems.len(), 1);
    let LoadedRing { ring, problems } = start(Some(1), Some(2));
    assert!(problems.is_empty() && foreign.ids().iter().all(|id| ring.ids().contains(id)));
    assert_eq!(start(Some(1), None).ring.ids(), ring.ids());
}

#[test]
fn an_unreadable_file_is_reported_and_not_replaced() {
    let ([intact, broken], none) = ([(); 2].map(|()| TempDir::new().unwrap()), keys(None, None));
    let (meta, path) = (open(&intact), broken.path().join(KEY_FILE));
    // Not even root can read a link to itself.
    std::os::unix::fs::symlink(&path, &path).unwrap();
    let start = |volume| load_or_generate(&meta, &places(volume), &none, &seeded());
    assert!(start(&broken).is_err(), "it may be the only copy");
    assert!(is_lost(&meta, &places(&broken), &none).is_err(), "so it cannot be given up");
    start(&intact).unwrap();
    assert!(rotate(&meta, &places(&broken), &none, &seeded()).is_err());
    let LoadedRing { ring, problems } = start(&broken).unwrap();
    assert_eq!((ring.ids().len(), problems.len(), path.is_symlink()), (1, 1, true));
}

/// Changes one digit of a key file to another of these two characters. Returns the new text.
fn damage(volume: &TempDir, position: usize, characters: [&str; 2]) -> String {
    let path = volume.path().join(KEY_FILE);
    let mut text = read_private_file(&path).unwrap().unwrap();
    text.replace_range(
        position..=position,
        characters[usize::from(text[position..].starts_with(characters[0]))],
    );
    holdall_core::sys::disk::replace_private_file(&path, text.as_bytes()).unwrap();
    text
}

#[test]
fn a_rebuild_loses_no_key_to_one_damaged_file() {
    let (entropy, none) = (seeded(), keys(None, None));
    for (count, position) in [(2, 0), (2, 64), (3, 0), (3, 64)] {
        let volumes = Vec::from_iter((0..count).map(|_| TempDir::new().unwrap()));
        let roots = volumes.iter().map(|volume| volume.path().to_owned()).collect();
        let (files, lost) = (CredentialFiles { roots, may_generate: true }, open(&volumes[0]));
        load_or_generate(&lost, &files, &none, &entropy).unwrap();
        let before = rotate(&lost, &files, &none, &entropy).unwrap().ids();
        damage(&volumes[0], position, ["0", "1"]);
        let LoadedRing { ring, problems } =
            load_or_generate(&open(&volumes[1]), &files, &none, &entropy).unwrap();
        let after = ring.ids();
        assert!(problems.is_empty() && before.iter().all(|id| after.contains(id)), "{count} {position}");
        assert!(
            count == 2 || after.starts_with(&before) && after.last() == before.last(),
            "the majority decides"
        );
    }
}

#[test]
fn a_damaged_file_is_replaced_only_if_the_ring_has_its_later_key() {
    let (entropy, none) = (seeded(), keys(None, None));
    for (characters, is_outdated, stays) in
        [(["0", "1"], true, false), (["g", "h"], true, true), (["g", "h"], false, false)]
    {
        let [volume, other] = [(); 2].map(|()| TempDir::new().unwrap());
        let (outdated, current, files) = (open(&volume), open(&other), places(&volume));
        load_or_generate(&outdated, &files, &none, &entropy).unwrap();
        let later = rotate(&current, &files, &none, &entropy).unwrap().ids()[1];
        let (damaged, meta) =
            (Some(damage(&volume, 0, characters)), if is_outdated { &outdated } else { &current });
        let LoadedRing { ring, problems } = load_or_generate(meta, &files, &none, &entropy).unwrap();
        let text = read_private_file(&volume.path().join(KEY_FILE)).unwrap();
        assert_eq!([!problems.is_empty(), text == damaged, !ring.ids().contains(&later)], [stays; 3]);
    }
}

#[test]
fn a_file_that_returns_after_a_rebuild_decrypts_again() {
    for credentials in [keys(None, None), keys(Some(1), None)] {
        let ([saved, rebuilt], entropy) = ([(); 2].map(|()| TempDir::new().unwrap()), seeded());
        let key = |meta, volume| {
            load_or_generate(&open(meta), &places(volume), &credentials, &entropy).unwrap().ring.master_key()
        };
        let secret = key(&saved, &saved).seal(b"secret", "p", &entropy);
        assert_eq!(
            [&rebuilt, &saved].map(|volume| key(&rebuilt, volume).open(&secret, "p").is_ok()),
            [false, true]
        );
    }
}

#[test]
fn a_rebuild_prefers_the_file_that_opens_and_names_one_that_does_not() {
    let ([first, second], sealing) = ([(); 2].map(|()| TempDir::new().unwrap()), keys(Some(1), None));
    let both = CredentialFiles { roots: vec![first.path().into(), second.path().into()], may_generate: true };
    let alone = places(&first);
    let ids = |meta, files| {
        load_or_generate(&open(meta), files, &sealing, &seeded()).map(|loaded| loaded.ring.ids())
    };
    let before = ids(&first, &both).unwrap();
    damage(&first, 4, ["0", "1"]);
    assert!(ids(&second, &alone).unwrap_err().to_string().contains(KEY_FILE));
    assert_eq!(ids(&second, &both).unwrap(), before);
}

#[test]
fn one_damaged_file_does_not_undo_a_rotation_after_a_rollback() {
    let (entropy, none) = (seeded(), keys(None, None));
    for (count, damaged, position) in [(1, 0, 0), (2, 0, 0), (3, 0, 0), (3, 2, 0), (3, 0, 64), (3, 2, 64)] {
        let (volumes, other) =
            (Vec::from_iter((0..count).map(|_| TempDir::new().unwrap())), TempDir::new().unwrap());
        let roots = volumes.iter().map(|volume| volume.path().to_owned()).collect();
        let (files, outdated) = (CredentialFiles { roots, may_generate: true }, open(&volumes[0]));
        load_or_generate(&outdated, &files, &none, &entropy).unwrap();
        let rotated = rotate(&open(&other), &files, &none, &entropy).unwrap().ids();
        damage(&volumes[damaged], position, ["0", "1"]);
        let ids = load_or_generate(&outdated, &files, &none, &entropy).unwrap().ring.ids();
        assert_eq!(
            (ids.first(), ids.last()),
            (rotated.first(), rotated.last()),
            "{count} {damaged} {position}"
        );
    }
}
