#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

/// This is how the volumes of a read-only file system are locked.
#[test]
fn a_file_that_is_only_read_can_be_locked() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("lock");
    drop(lock_file(&path).unwrap().unwrap());
    let held = lock(File::open(&path).unwrap()).unwrap().unwrap();
    assert!(lock_file(&path).unwrap().is_none());
    drop(held);
    assert!(lock_file(&path).unwrap().is_some());
}
