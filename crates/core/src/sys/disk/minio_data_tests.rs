#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn a_path_below_minio_is_found_however_it_is_written() {
    let folder = tempfile::tempdir().unwrap();
    let top = folder.path().canonicalize().unwrap();
    let minio = top.join("disk/minio");
    for directory in [minio.join(MINIO), minio.join("bucket"), top.join("outside")] {
        std::fs::create_dir_all(directory).unwrap();
    }
    std::os::unix::fs::symlink(minio.join("bucket"), top.join("link")).unwrap();
    std::os::unix::fs::symlink(top.join("outside"), minio.join("out")).unwrap();
    for inside in ["disk/minio/new", "disk/minio/bucket/a/b", "link", "link/new", "disk/minio/out"] {
        assert_eq!(minio_data_around(&top.join(inside)).as_ref(), Some(&minio), "{inside}");
    }
    for beside in ["disk", "disk/minio", "disk/holdall", "disk/minio/../holdall", "outside"] {
        assert_eq!(minio_data_around(&top.join(beside)), None, "{beside}");
    }
}
