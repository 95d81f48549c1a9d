#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
#![expect(clippy::disallowed_methods, reason = "damage from outside")]

use std::fs;
use std::sync::Arc;

use tempfile::TempDir;

use super::*;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::sys::disk::RealDisk;
use crate::volume::BlockSums;
use crate::volume::Tail;
use crate::volume::VolumeIdentity;

const BLOB: BlobId = BlobId::from_bytes([7; 16]);

fn formatted() -> (TempDir, Volume) {
    let identity = VolumeIdentity {
        volume_id: VolumeId::from_bytes([1; 16]),
        deployment_id: DeploymentId::from_bytes([2; 16]),
        created: Timestamp::from_secs(3),
    };
    let folder = TempDir::new().unwrap();
    let volume = Volume::format(Arc::new(RealDisk), folder.path(), identity).unwrap();
    (folder, volume)
}

fn empty_blobs(root: &Path) {
    fs::remove_dir_all(root.join(BLOBS)).unwrap();
    fs::create_dir(root.join(BLOBS)).unwrap();
}

fn assert_usable(volume: &Volume) {
    assert!(volume.names(7).unwrap().is_empty());
    let _writer = volume.create(BLOB, Some(1)).unwrap();
    assert_eq!(count(&RealDisk, volume.root()).unwrap(), ALL);
    volume.mend_directories().unwrap();
    assert!(volume.take_new_loss() && !volume.take_new_loss());
    assert!(volume.probe().read.is_ok() && volume.directory_problem().is_none());
}

#[test]
fn directories_that_are_deleted_under_an_open_volume_return_with_the_next_file() {
    let (folder, volume) = formatted();
    empty_blobs(folder.path());
    assert_usable(&volume);
    fs::remove_dir_all(folder.path().join(BLOBS)).unwrap();
    assert_usable(&volume);
}

#[test]
fn a_copy_of_a_volume_without_its_empty_directories_is_usable() {
    let (folder, _) = formatted();
    empty_blobs(folder.path());
    fs::create_dir(directory_of(folder.path(), 200)).unwrap();
    assert_usable(&Volume::open(Arc::new(RealDisk), folder.path()).unwrap());
}

fn assert_refused_until_confirmed(volume: &Volume) {
    assert!(volume.names(7).is_err() && volume.create(BLOB, Some(1)).is_err());
    assert!(volume.probe().read.is_err() && volume.may_lack_mount());
    fs::create_dir(directory_of(volume.root(), 0)).unwrap();
    assert_usable(volume);
}

#[test]
fn nothing_is_written_into_what_may_be_a_bare_mount_point() {
    let (folder, _) = formatted();
    empty_blobs(folder.path());
    fs::write(folder.path().join("blobs/NOT_MOUNTED"), "").unwrap();
    assert_refused_until_confirmed(&Volume::open(Arc::new(RealDisk), folder.path()).unwrap());
}

#[test]
fn the_target_of_a_link_may_have_lost_its_disk() {
    let ((folder, volume), other) = (formatted(), TempDir::new().unwrap());
    fs::rename(folder.path().join(BLOBS), other.path().join(BLOBS)).unwrap();
    std::os::unix::fs::symlink(other.path().join(BLOBS), folder.path().join(BLOBS)).unwrap();
    volume.mend_directories().unwrap();
    empty_blobs(other.path());
    assert_refused_until_confirmed(&volume);
}

#[test]
fn a_file_that_is_deleted_while_it_is_written_fails() {
    let (folder, volume) = formatted();
    let writer = volume.create(BLOB, Some(0)).unwrap();
    empty_blobs(folder.path());
    volume.mend_directories().unwrap();
    let tail = Tail::new((BLOB, Timestamp::from_secs(9)), 0, b"", BlockSums::new(), [7; 16], b"owner");
    assert!(writer.finish(&tail).unwrap_err().is_not_found());
}

#[test]
fn directories_that_cannot_be_created_are_reported_until_they_can() {
    let (folder, volume) = formatted();
    empty_blobs(folder.path());
    fs::write(directory_of(folder.path(), 9), "").unwrap();
    assert!(volume.mend_directories().is_err());
    assert!(volume.directory_problem().unwrap().contains("cannot be created"));
    fs::remove_file(directory_of(folder.path(), 9)).unwrap();
    volume.mend_directories().unwrap();
    assert_usable(&volume);
}

#[test]
fn a_directory_that_refuses_a_file_is_reported_until_its_permissions_are_right() {
    let (_folder, volume) = formatted();
    volume.add_file(BLOB, || Err::<(), _>(io::ErrorKind::PermissionDenied.into())).unwrap_err();
    assert!(volume.directory_problem().unwrap().contains("owns blobs/"));
    volume.mend_directories().unwrap();
    assert!(volume.directory_problem().is_none() && !volume.take_new_loss());
}

#[test]
fn nothing_is_created_where_the_whole_volume_is_missing() {
    let (folder, volume) = formatted();
    fs::remove_dir_all(folder.path()).unwrap();
    fs::create_dir(folder.path()).unwrap();
    assert!(matches!(volume.names(7).unwrap_err().kind(), VolumeErrorKind::Missing));
    assert!(volume.create(BLOB, Some(1)).is_err());
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
}
