#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::ops::object::zip::reader::directory;
use crate::ops::object::zip::reader::read;

const MODIFIED: Timestamp = Timestamp::from_secs(1_700_000_001);

fn entry(name: &str, size: u64, crc: Option<u32>) -> Entry {
    Entry { name: name.to_owned(), modified: MODIFIED, size, crc }
}

#[test]
fn files_can_be_read_again() {
    let mut zip = ZipWriter::default();
    let mut archive = Vec::new();
    let files: [(&str, &[u8]); 4] =
        [("图/é.txt", b"hello"), ("known", b"abc"), ("folder/", b""), ("empty", b"")];
    for (number, (name, content)) in files.iter().enumerate() {
        let crc = crc32fast::hash(content);
        let entry = entry(name, content.len() as u64, (number % 2 == 1).then_some(crc));
        archive.extend_from_slice(&zip.begin(&entry));
        archive.extend_from_slice(content);
        archive.extend_from_slice(&zip.end(&entry, crc));
    }
    archive.extend_from_slice(&zip.finish());
    let expected: Vec<_> =
        files.iter().map(|(name, content)| ((*name).to_owned(), content.to_vec())).collect();
    assert_eq!(read(&archive), expected);
}

/// Only headers are built: the contents would take too long.
#[test]
fn large_files_and_archives_use_zip64() {
    for crc in [None, Some(7)] {
        let mut zip = ZipWriter::default();
        let (size, mut written) = (5 << 30, 0);
        for (name, size) in [("large", size), ("after", 3)] {
            let entry = entry(name, size, crc);
            written += zip.begin(&entry).len() as u64 + size;
            written += zip.end(&entry, 7).len() as u64;
        }
        let files = directory(&zip.finish(), written);
        assert_eq!((files[0].size, files[0].offset, files[1].size), (size, 0, 3));
        assert!(files[1].offset > size && files.iter().all(|file| file.crc == 7));
    }
}

#[test]
fn an_archive_can_have_more_than_65_535_files() {
    let mut zip = ZipWriter::default();
    let mut written = 0;
    for number in 0..70_000 {
        let entry = entry(&number.to_string(), 0, Some(0));
        written += (zip.begin(&entry).len() + zip.end(&entry, 0).len()) as u64;
    }
    let files = directory(&zip.finish(), written);
    assert_eq!((files.len(), files[69_999].name.as_str()), (70_000, "69999"));
}

#[test]
fn dates_are_kept() {
    let (date, time) = dos_time(MODIFIED);
    assert_eq!((1980 + (date >> 9), date >> 5 & 15, date & 31), (2023, 11, 14));
    assert_eq!((time >> 11, time >> 5 & 63, 2 * (time & 31)), (22, 13, 20));
    assert_eq!(dos_time(Timestamp::from_secs(0)).0 >> 9, 0);
    let header = ZipWriter::default().begin(&entry("a", 0, Some(0)));
    assert!(header.ends_with(&1_700_000_001_u32.to_le_bytes()));
}
