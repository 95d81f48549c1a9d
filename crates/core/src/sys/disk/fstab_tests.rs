#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn only_an_unused_mount_point_of_the_path_is_bare() {
    let top = tempfile::tempdir().unwrap();
    let top = top.path().canonicalize().unwrap();
    for directory in ["disk 1/holdall", "disk 1/lost+found", "used/other/content", "retired", "real/disk"] {
        std::fs::create_dir_all(top.join(directory)).unwrap();
    }
    std::os::unix::fs::symlink("real", top.join("link")).unwrap();
    let fstab = format!(
        "/dev/vda / ext4 defaults 0 1\n/dev/vdb none swap sw\n\nproc /proc proc\nLABEL=1\t{0}/disk\\0401  ext4 nofail\r\n\
         LABEL=2 {0}/missing ext4\nLABEL=3 {0}/used ext4\n #LABEL=4 {0}/retired ext4\nshort\nLABEL=5 {0}/link/disk ext4",
        top.display()
    );
    let bare = |path: &str| bare_mount_point(&fstab, &top.join(path));
    assert!(bare("link/disk").is_some() && bare("link/disk") == bare("real/disk/holdall"));
    assert_eq!(bare("disk 1/holdall"), Some(top.join("disk 1")));
    assert_eq!(
        [bare("missing"), bare("missing/holdall")],
        [Some(top.join("missing")), Some(top.join("missing"))]
    );
    assert_eq!(
        [bare("used/holdall"), bare("retired"), bare("disk 10"), bare("/proc/holdall")],
        [None, None, None, None]
    );
}
