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
    assert_eq!(fs::read_dir(volume.root().join(BLOBS)).unwrap().count(), 256);
    assert!(volume.probe().read.is_ok() && !volume.may_lack_mount());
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

#[test]
fn nothing_is_written_into_what_may_be_a_mount_point_until_it_is_removed() {
    let (folder, _) = formatted();
    empty_blobs(folder.path());
    let volume = Volume::open(Arc::new(RealDisk), folder.path()).unwrap();
    assert!(volume.names(7).is_err() && volume.create(BLOB, Some(1)).is_err());
    assert!(volume.probe().read.is_err() && volume.may_lack_mount());
    fs::remove_dir(folder.path().join(BLOBS)).unwrap();
    assert!(volume.probe().read.is_ok());
    assert_usable(&volume);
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
