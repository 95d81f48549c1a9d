//! Reads archives in tests, by their directory and again from front to back.
#![expect(clippy::unwrap_used, reason = "only tests call it")]

/// A file in an archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct File {
    /// Path.
    pub name: String,
    /// Length in bytes.
    pub size: u64,
    /// Start of its header.
    pub offset: u64,
    /// CRC-32.
    pub crc: u32,
}

fn number(bytes: &[u8], at: usize, length: usize) -> u64 {
    bytes[at..at + length].iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Returns the ZIP64 numbers of an extra field.
fn long_numbers(mut extra: &[u8]) -> Vec<u64> {
    while !extra.is_empty() {
        let (kind, length) = (number(extra, 0, 2), number(extra, 2, 2) as usize);
        if kind == 1 {
            return extra[4..4 + length].chunks(8).map(|chunk| number(chunk, 0, 8)).collect();
        }
        extra = &extra[4 + length..];
    }
    Vec::new()
}

/// Reads the directory at the end of an archive. `end` are the last bytes of the archive, which begin at `start`.
pub fn directory(end: &[u8], start: u64) -> Vec<File> {
    let last = end.len() - 22;
    assert_eq!(&end[last..last + 4], b"PK\x05\x06");
    let (mut count, mut at) = (number(end, last + 10, 2), number(end, last + 16, 4));
    if count == 0xffff || at == 0xffff_ffff {
        assert_eq!(&end[last - 20..last - 16], b"PK\x06\x07");
        let long = (number(end, last - 12, 8) - start) as usize;
        assert_eq!(&end[long..long + 4], b"PK\x06\x06");
        (count, at) = (number(end, long + 32, 8), number(end, long + 48, 8));
    }
    let mut place = (at - start) as usize;
    let mut files = Vec::new();
    for _ in 0..count {
        assert_eq!(&end[place..place + 4], b"PK\x01\x02");
        let [name, extra] = [28, 30].map(|field| number(end, place + field, 2) as usize);
        let name_end = place + 46 + name;
        let mut long = long_numbers(&end[name_end..name_end + extra]).into_iter();
        let mut field = |at: usize| match number(end, place + at, 4) {
            0xffff_ffff => long.next().unwrap(),
            short => short,
        };
        let (size, compressed, offset) = (field(24), field(20), field(42));
        assert_eq!(size, compressed);
        let name = String::from_utf8(end[place + 46..name_end].to_vec()).unwrap();
        files.push(File { name, size, offset, crc: number(end, place + 16, 4) as u32 });
        place = name_end + extra;
    }
    files
}

/// Returns names and contents of all files. Checks their headers and CRC-32.
pub fn read(archive: &[u8]) -> Vec<(String, Vec<u8>)> {
    let read = |file: File| {
        let header = &archive[file.offset as usize..];
        assert_eq!(&header[..4], b"PK\x03\x04");
        let [name, extra] = [26, 28].map(|field| number(header, field, 2) as usize);
        assert_eq!(&header[30..30 + name], file.name.as_bytes());
        let content = header[30 + name + extra..][..file.size as usize].to_vec();
        assert_eq!(crc32fast::hash(&content), file.crc, "{}", file.name);
        (file.name, content)
    };
    directory(archive, 0).into_iter().map(read).collect()
}
