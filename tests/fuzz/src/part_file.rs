//! A part file as a damaged disk may return it. The last four bytes are replaced by the right checksum of the footer, so
//! that the input gets past it.

use std::path::Path;
use std::sync::Arc;

use holdall::base::BlobId;
use holdall::base::DeploymentId;
use holdall::base::Timestamp;
use holdall::base::VolumeId;
use holdall::sys::disk::Disk;
use holdall::sys::disk::NewFile;
use holdall::sys::disk::SimDisk;
use holdall::volume::FOOTER_BYTES;
use holdall::volume::Volume;
use holdall::volume::VolumeIdentity;

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let mut bytes = input.to_vec();
    let Some(footer) = bytes.len().checked_sub(FOOTER_BYTES) else { return false };
    let end = bytes.len() - 4;
    let crc = crc32fast::hash(&bytes[footer..end]);
    bytes[end..].copy_from_slice(&crc.to_le_bytes());

    let disk = Arc::new(SimDisk::default());
    let identity = VolumeIdentity {
        volume_id: VolumeId::from_bytes([1; 16]),
        deployment_id: DeploymentId::from_bytes([2; 16]),
        created: Timestamp::default(),
    };
    let volume = Volume::format(disk.clone(), Path::new("/volume"), identity).expect("the disk is empty");
    let id = BlobId::from_bytes([0; 16]);
    let path = Path::new("/volume/blobs/00").join(id.to_string());
    let file = disk.create(&path, NewFile::default()).expect("the disk has space");
    file.write_at(&bytes, 0).expect("the disk has space");

    let Ok(part) = volume.open_part(id) else { return false };
    let length = part.footer().length;
    let mut out = Vec::new();
    let is_read = part.read_verified(0..length, &mut out).is_ok();
    assert!(!is_read || out == bytes[..length as usize]);
    is_read && part.owner().is_ok()
}
