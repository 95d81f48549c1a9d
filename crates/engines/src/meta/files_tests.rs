#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::disk::RealDisk;

/// Returns the directories, each with the contents of its file `word`.
fn tree(root: &Path) -> Vec<(String, String)> {
    let mut names = RealDisk.list(root).unwrap();
    names.sort();
    let word = |name: &String| std::fs::read_to_string(root.join(name).join("word")).unwrap();
    names.iter().map(|name| (name.clone(), word(name))).collect()
}

#[expect(clippy::disallowed_methods, reason = "what a crash left")]
fn make(root: &Path, directories: &[&str]) {
    for name in directories {
        std::fs::create_dir(root.join(name)).unwrap();
        std::fs::write(root.join(name).join("word"), name).unwrap();
    }
}

/// Wherever a rebuild is interrupted, exactly one complete replica remains, under its own name.
#[test]
fn interrupted_rebuilds_are_cleaned_up() {
    let cases: [(&[&str], &str); 6] = [
        (&["meta"], "meta"),
        (&["meta", "meta.new"], "meta"),
        (&["meta.new", "meta.old"], "meta.old"),
        (&["meta", "meta.old"], "meta"),
        (&["meta.old"], "meta.old"),
        (&["meta", "meta.checkpoint-3", "meta.checkpoint-4"], "meta"),
    ];
    for (left, whole) in cases {
        let directory = tempfile::tempdir().unwrap();
        make(directory.path(), left);
        make(directory.path(), &["metadata"]);
        clean_up(&RealDisk, &directory.path().join("meta")).unwrap();
        let expected = [("meta", whole), ("metadata", "metadata")].map(|(a, b)| (a.to_owned(), b.to_owned()));
        assert_eq!(tree(directory.path()), expected, "{left:?}");
    }
    let directory = tempfile::tempdir().unwrap();
    clean_up(&RealDisk, &directory.path().join("none/meta")).unwrap();
    assert!(!directory.path().join("none").exists());
}

#[test]
fn a_swap_leaves_only_the_new_replica() {
    for left in [&["meta", "meta.new"][..], &["meta.new"], &["meta", "meta.old", "meta.new"]] {
        let directory = tempfile::tempdir().unwrap();
        make(directory.path(), left);
        swap(&RealDisk, &directory.path().join("meta")).unwrap();
        assert_eq!(tree(directory.path()), [("meta".to_owned(), "meta.new".to_owned())]);
    }
}

#[test]
fn the_check_for_direct_io_leaves_no_file() {
    let directory = tempfile::tempdir().unwrap();
    let replica = directory.path().join("none/meta");
    for _ in 0..2 {
        supports_direct_io(&RealDisk, &replica).unwrap();
        assert_eq!(RealDisk.list(&replica).unwrap(), [""; 0]);
        // A crash between the two calls leaves this file.
        RealDisk.create(&replica.join("direct-io.probe"), NewFile::default()).unwrap();
    }
}

#[test]
fn row_files_without_a_manifest_are_no_new_database() {
    let directory = tempfile::tempdir().unwrap();
    let replica = directory.path().join("meta");
    assert!(!has_row_files(&RealDisk, &replica).unwrap(), "nothing is there");
    RealDisk.create_dirs(&replica).unwrap();
    assert!(!has_row_files(&RealDisk, &replica).unwrap(), "nothing is in it");
    for name in ["000012.sst", "000013.blob", "000014.log", "holdall-promise"] {
        let path = replica.join(name);
        RealDisk.create(&path, NewFile::default()).unwrap();
        assert!(has_row_files(&RealDisk, &replica).unwrap(), "{name}");
        RealDisk.remove(&path).unwrap();
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the file of a volume")]
fn a_volume_keeps_its_identity_when_its_format_is_raised() {
    let directory = tempfile::tempdir().unwrap();
    let identity_of = |format: u16, id: &str| {
        let file = format!(r#"{{"format":{format},"volume_id":"{id}"}}"#);
        std::fs::write(directory.path().join(IDENTITY), file).unwrap();
        identity(&RealDisk, &directory.path().join("meta")).unwrap().unwrap()
    };
    assert_eq!(identity_of(1, "first"), identity_of(14, "first"));
    assert_ne!(identity_of(14, "first"), identity_of(14, "second"));
}
