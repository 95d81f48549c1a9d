use super::*;

#[test]
fn a_new_directory_deletes_only_abandoned_ones() {
    let parent = tempfile::tempdir().unwrap();
    let path = |name: &str| parent.path().join(name);
    let running = TemporaryDirectory::create(parent.path()).unwrap();
    let (abandoned, link) =
        (path("holdall-temporary-0123456789abcdef"), path("holdall-temporary-fedcba9876543210"));
    let other = path("holdall-temporary-notes/kept");
    std::fs::create_dir_all(abandoned.join("blobs")).unwrap();
    std::fs::create_dir_all(&other).unwrap();
    std::os::unix::fs::symlink(other.parent().unwrap(), &link).unwrap();

    let new = TemporaryDirectory::create(parent.path()).unwrap();

    assert!(!abandoned.exists());
    assert!(running.path().exists() && new.path().exists() && other.exists() && link.exists());
}

#[test]
fn a_directory_is_private_and_ends_with_its_value() {
    let parent = tempfile::tempdir().unwrap();
    let directory = TemporaryDirectory::create(parent.path()).unwrap();
    std::fs::create_dir(directory.path().join("blobs")).unwrap();
    assert_eq!(crate::sys::disk::mode_of(directory.path()), Some(0o700));
    drop(directory);
    assert_eq!(std::fs::read_dir(parent.path()).unwrap().count(), 0);
}
