#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

fn texts(directory: &Path) -> Vec<(String, String)> {
    let entries = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap());
    let text = |entry: &std::fs::DirEntry| std::fs::read_to_string(entry.path()).unwrap();
    let mut texts: Vec<_> =
        entries.map(|entry| (entry.file_name().into_string().unwrap(), text(&entry))).collect();
    texts.sort();
    texts
}

fn named(texts: &[(&str, &str)]) -> Vec<(String, String)> {
    texts.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect()
}

#[test]
fn full_log_files_are_numbered_and_the_oldest_is_deleted() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("audit.log");
    let mut log = LogFile::open(&path, 8, 3).unwrap();
    for line in ["one\n", "two\n", "three\n", "4\n"] {
        log.write_all(line.as_bytes()).unwrap();
    }
    let before = named(&[("audit.log", "three\n4\n"), ("audit.log.1", "one\ntwo\n")]);
    assert_eq!(texts(directory.path()), before);
    // After a restart, the log continues in the same file.
    let mut log = LogFile::open(&path, 8, 3).unwrap();
    for line in ["5\n", "longer than a file\n", "6\n"] {
        log.write_all(line.as_bytes()).unwrap();
    }
    let after = [("audit.log", "6\n"), ("audit.log.1", "longer than a file\n"), ("audit.log.2", "5\n")];
    assert_eq!(texts(directory.path()), named(&after));
}

#[test]
fn a_missing_directory_is_an_error() {
    let directory = tempfile::tempdir().unwrap();
    assert!(LogFile::open(&directory.path().join("none").join("audit.log"), 8, 3).is_err());
}
