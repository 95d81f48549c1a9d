//! A file on the only disk of a MinIO server: its path in the first line, and then its content. The checksums
//! in an `xl.meta` are corrected, so that the input gets past them.

use std::path::Path;

use highway::HighwayHash as _;
use highway::HighwayHasher;
use highway::Key;
use holdall::import::disks::DiskError;
use holdall::import::disks::Disks;

/// The files that an input can name. It cannot write anywhere else.
const PATHS: [&str; 6] = [
    FORMAT_PATH,
    "bucket/key/xl.meta",
    "bucket/key/xl.json",
    ".minio.sys/buckets/bucket/.metadata.bin/xl.meta",
    ".minio.sys/config/iam/users/alice/identity.json/xl.meta",
    ".minio.sys/config/iam/policies/read/policy.json/xl.meta",
];

const FORMAT_PATH: &str = ".minio.sys/format.json";
const FORMAT: &[u8] = br#"{"format":"xl-single","xl":{"this":"disk","sets":[["disk"]]}}"#;

/// MinIO's key for the checksums of shards.
const SHARD_KEY: Key =
    Key([0xcd8a_238e_fa34_e74b, 0x5285_96bb_e683_3e26, 0x1444_9fa3_5d93_0f04, 0xa036_de22_139d_e097]);

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let Some((path, content)) = super::split_line(input).filter(|(path, _)| PATHS.contains(path)) else {
        return false;
    };
    let mut content = content.to_vec();
    correct_checksums(&mut content);
    let disk = tempfile::tempdir().expect("there is a temporary directory");
    std::fs::create_dir(disk.path().join("bucket")).expect("the disk has space");
    write(&disk.path().join(FORMAT_PATH), FORMAT);
    write(&disk.path().join(path), &content);
    read_everything(disk.path()).unwrap_or(false)
}

/// Reads the disk as an import does. Returns whether there was no warning.
fn read_everything(disk: &Path) -> Result<bool, DiskError> {
    let disks = Disks::open(&[disk.to_path_buf()])?;
    disks.buckets()?;
    disks.identities()?;
    for version in disks.versions("bucket", None, 10)?.iter().filter(|version| !version.is_delete_marker) {
        disks.object("bucket", version)?;
        let mut length = 0;
        for piece in disks.read("bucket", version, None)? {
            length += piece?.len() as u64;
        }
        assert_eq!(length, version.size, "the content has another length than the listing says");
    }
    Ok(disks.warnings().is_empty())
}

/// Corrects the checksum of the metadata, and that of the inline shard of the null version. Stops at the first
/// byte that differs from the layout of current releases.
fn correct_checksums(file: &mut [u8]) -> Option<()> {
    let [b'X', b'L', b'2', b' ', _, _, _, _, 0xc6, a, b, c, d, rest @ ..] = file else { return None };
    let (metadata, rest) = rest.split_at_mut_checked(u32::from_be_bytes([*a, *b, *c, *d]) as usize)?;
    let (checksum, inline) = rest.split_at_mut_checked(5)?;
    checksum[1..].copy_from_slice(&(twox_hash::XxHash64::oneshot(0, metadata) as u32).to_be_bytes());
    let shard = match inline {
        [1, 0x81, 0xa4, _, _, _, _, 0xc4, _, shard @ ..] => shard,
        [1, 0x81, 0xa4, _, _, _, _, 0xc5, _, _, shard @ ..] => shard,
        _ => return None,
    };
    let (checksum, block) = shard.split_at_mut_checked(32)?;
    checksum
        .copy_from_slice(HighwayHasher::new(SHARD_KEY).hash256(block).map(u64::to_le_bytes).as_flattened());
    Some(())
}

#[expect(clippy::disallowed_methods, reason = "these are the files of another server")]
fn write(path: &Path, content: &[u8]) {
    std::fs::create_dir_all(path.parent().expect("the file is in a folder")).expect("the disk has space");
    std::fs::write(path, content).expect("the disk has space");
}
