#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::server::start_serving;
use crate::server::tests::config;
use crate::server::tests::stop;
use holdall_core::sys::disk::remove_tree;

#[test]
fn the_user_is_that_of_the_last_start_or_else_of_the_volumes_or_their_directories() {
    let directory = tempfile::tempdir().unwrap();
    let (top, config) = (directory.path(), config(directory.path(), &["new/disk"]));
    let (volumes, volume) = (&config.storage.volumes, top.join("new/disk"));
    assert_eq!(evidence_of_user(volumes), [top]);

    stop(start_serving(&config).unwrap().0);
    // The mount point of an absent disk belongs to root, and proves nothing.
    let with_absent = [top.to_owned(), volume.clone()];
    assert_eq!(evidence_of_user(&with_absent), [volume.join("meta/CURRENT")]);
    assert!(volume.join(LOCK).exists());
    check_user(volumes).unwrap();

    remove_tree(&volume.join("meta")).unwrap();
    assert_eq!(evidence_of_user(&with_absent), [volume.join("holdall-volume.json")]);
}
