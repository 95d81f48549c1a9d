#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "they play the operator, who changes files")]

use super::*;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::timer;

fn volume(path: &Path, id: &str) -> RememberedVolume {
    let (deployment, volume) = ("d".to_owned(), id.to_owned());
    RememberedVolume { path: path.to_owned(), deployment, volume, on_root: true, file_system: None }
}

#[test]
fn volumes_are_remembered_until_others_take_their_place() {
    let directory = tempfile::tempdir().unwrap();
    let (state, path) = ([directory.path().join("new/state")], directory.path());
    let read = || read(&RealDisk, &state);
    assert!(read().is_empty());
    let first = [volume(&path.join("1"), "a"), volume(&path.join("2"), "b")];
    remember(&RealDisk, &state, &first);
    assert_eq!(read(), first);
    // The same volumes are not written again.
    let modified = || RealDisk.stat(&state[0].join(NAME)).unwrap().modified;
    let before = modified();
    timer::block_for(Duration::from_millis(20));
    remember(&RealDisk, &state, &first);
    assert_eq!(modified(), before);
    let second = [volume(&path.join("1"), "c")];
    remember(&RealDisk, &state, &second);
    assert_eq!(read(), [first[1].clone(), second[0].clone()]);
}

#[test]
fn old_volumes_are_dropped() {
    let directory = tempfile::tempdir().unwrap();
    let (state, path) = ([directory.path().to_owned()], directory.path());
    remember(&RealDisk, &state, &[volume(&path.join("deleted/1"), "a")]);
    let many: Vec<_> = (0..VOLUMES_MAX).map(|number| volume(&path.join(number.to_string()), "b")).collect();
    remember(&RealDisk, &state, &many);
    assert_eq!(read(&RealDisk, &state), many);
    let last = volume(&path.join("last"), "c");
    remember(&RealDisk, &state, std::slice::from_ref(&last));
    let volumes = read(&RealDisk, &state);
    assert_eq!((volumes.len(), &volumes[0], volumes.last()), (VOLUMES_MAX, &many[1], Some(&last)));
}

#[test]
fn a_damaged_list_is_renamed() {
    let directory = tempfile::tempdir().unwrap();
    let state = [directory.path().to_owned()];
    for text in ["", "{\"volumes\": [", "[]", "\0\0\0"] {
        std::fs::write(state[0].join(NAME), text).unwrap();
        assert!(read(&RealDisk, &state).is_empty());
        let used = [volume(&state[0].join("1"), "a")];
        remember(&RealDisk, &state, &used);
        assert_eq!(read(&RealDisk, &state), used);
        assert_eq!(std::fs::read_to_string(state[0].join(DAMAGED)).unwrap(), text);
    }
}

#[test]
fn the_first_writable_directory_is_used() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file");
    std::fs::write(&file, "").unwrap();
    let state = [file.join("state"), directory.path().join("state")];
    let used = [volume(&directory.path().join("1"), "a")];
    remember(&RealDisk, &state, &used);
    assert_eq!(read(&RealDisk, &state), used);
    // A server without any such directory starts too.
    remember(&RealDisk, &state[..1], &used);
    remember(&RealDisk, &[], &used);
}

#[test]
fn servers_that_start_together_all_add_their_volumes() {
    let directory = tempfile::tempdir().unwrap();
    let state = [directory.path().to_owned()];
    std::thread::scope(|scope| {
        for number in 0..8 {
            let (state, used) = (&state, [volume(&state[0].join(number.to_string()), "a")]);
            scope.spawn(move || remember(&RealDisk, state, &used));
        }
    });
    assert_eq!(read(&RealDisk, &state).len(), 8);
}
