//! Bytes of a ZIP archive that is written from front to back
//! (<https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT>).
//!
//! Files are stored without compression. The header of a file contains its CRC-32 if it is known beforehand. Otherwise it follows
//! the file, which some programs cannot read from a pipe. ZIP64 is only used where a number needs it.

use time::OffsetDateTime;

use crate::base::Timestamp;

/// Value of fields whose real value is in a ZIP64 field.
const IN_ZIP64: u32 = u32::MAX;

/// Flag: the name is UTF-8.
const UTF8: u16 = 1 << 11;
/// Flag: CRC-32 and size follow the file.
const HAS_DESCRIPTOR: u16 = 1 << 3;
/// Version of the format that is needed for ZIP64.
const WITH_ZIP64: u16 = 45;
const WITHOUT_ZIP64: u16 = 20;
/// "Version made by": Unix, which gives the upper half of the attributes their meaning.
const MADE_BY: u16 = 3 << 8 | WITH_ZIP64;

/// A file or folder in the archive.
pub(super) struct Entry {
    /// Path; that of a folder ends with a slash.
    pub name: String,
    /// Time of the last modification.
    pub modified: Timestamp,
    /// Length in bytes.
    pub size: u64,
    /// CRC-32, if it is known before the file is read.
    pub crc: Option<u32>,
}

impl Entry {
    fn needs_zip64(&self) -> bool {
        self.size >= u64::from(IN_ZIP64)
    }

    fn flags(&self) -> u16 {
        if self.crc.is_some() { UTF8 } else { UTF8 | HAS_DESCRIPTOR }
    }

    /// Appends the fields that the headers at both places have: version, flags, method, time, CRC-32 and sizes.
    fn push_fields(&self, out: &mut Vec<u8>, version: u16, (crc, size): (u32, u32)) {
        let (date, time) = dos_time(self.modified);
        push(out, &[version, self.flags(), 0, time, date]);
        push_long(out, &[crc, size, size]);
    }

    /// Returns the extra field with the time in seconds since 1970. The other one has a resolution of two seconds and no time zone.
    fn unix_time(&self) -> Vec<u8> {
        let Ok(seconds) = i32::try_from(self.modified.as_secs()) else { return Vec::new() };
        let mut extra = b"UT\x05\x00\x01".to_vec();
        extra.extend_from_slice(&seconds.to_le_bytes());
        extra
    }
}

/// Writer of one archive. It remembers the directory, which is at the end.
#[derive(Default)]
pub(super) struct ZipWriter {
    /// Bytes written so far.
    offset: u64,
    /// Start of the current file's header.
    begun_at: u64,
    directory: Vec<u8>,
    entries: u64,
}

impl ZipWriter {
    /// Returns the size of the directory in bytes.
    pub fn directory_bytes(&self) -> usize {
        self.directory.len()
    }

    /// Returns the bytes before the content of a file.
    pub fn begin(&mut self, entry: &Entry) -> Vec<u8> {
        let is_long = entry.needs_zip64();
        let mut extra = entry.unix_time();
        if is_long {
            push(&mut extra, &[1, 16]);
            let size = if entry.crc.is_some() { entry.size } else { 0 };
            extra.extend_from_slice(&size.to_le_bytes());
            extra.extend_from_slice(&size.to_le_bytes());
        }
        let size = match entry.crc {
            _ if is_long => IN_ZIP64,
            Some(_) => entry.size as u32,
            None => 0,
        };
        let mut header = b"PK\x03\x04".to_vec();
        let version = if is_long { WITH_ZIP64 } else { WITHOUT_ZIP64 };
        entry.push_fields(&mut header, version, (entry.crc.unwrap_or(0), size));
        push(&mut header, &[entry.name.len() as u16, extra.len() as u16]);
        header.extend_from_slice(entry.name.as_bytes());
        header.extend_from_slice(&extra);
        self.begun_at = self.offset;
        self.offset += header.len() as u64 + entry.size;
        header
    }

    /// Returns the bytes after the content of a file, which has this CRC-32.
    pub fn end(&mut self, entry: &Entry, crc: u32) -> Vec<u8> {
        self.add_to_directory(entry, crc);
        if entry.crc.is_some() {
            return Vec::new();
        }
        let mut descriptor = b"PK\x07\x08".to_vec();
        push_long(&mut descriptor, &[crc]);
        let size = entry.size.to_le_bytes();
        let size = if entry.needs_zip64() { &size[..] } else { &size[..4] };
        descriptor.extend_from_slice(size);
        descriptor.extend_from_slice(size);
        self.offset += descriptor.len() as u64;
        descriptor
    }

    fn add_to_directory(&mut self, entry: &Entry, crc: u32) {
        let mut long = Vec::new();
        let (size, offset) = (short(entry.size), short(self.begun_at));
        if size == IN_ZIP64 {
            long.extend_from_slice(&entry.size.to_le_bytes());
            long.extend_from_slice(&entry.size.to_le_bytes());
        }
        if offset == IN_ZIP64 {
            long.extend_from_slice(&self.begun_at.to_le_bytes());
        }
        let mut extra = entry.unix_time();
        if !long.is_empty() {
            push(&mut extra, &[1, long.len() as u16]);
            extra.extend_from_slice(&long);
        }
        // Mode of Unix in the upper half, attributes of DOS in the lower one.
        let attributes: u32 =
            if entry.name.ends_with('/') { 0o040_755 << 16 | 0x10 } else { 0o100_644 << 16 };
        let out = &mut self.directory;
        out.extend_from_slice(b"PK\x01\x02");
        push(out, &[MADE_BY]);
        entry.push_fields(out, if long.is_empty() { WITHOUT_ZIP64 } else { WITH_ZIP64 }, (crc, size));
        push(out, &[entry.name.len() as u16, extra.len() as u16, 0, 0, 0]);
        push_long(out, &[attributes, offset]);
        out.extend_from_slice(entry.name.as_bytes());
        out.extend_from_slice(&extra);
        self.entries += 1;
    }

    /// Returns the directory, which ends the archive.
    pub fn finish(self) -> Vec<u8> {
        let Self { offset, mut directory, entries, .. } = self;
        let length = directory.len() as u64;
        let count = u16::try_from(entries).unwrap_or(u16::MAX);
        if count == u16::MAX || short(offset) == IN_ZIP64 || short(length) == IN_ZIP64 {
            directory.extend_from_slice(b"PK\x06\x06\x2c\0\0\0\0\0\0\0");
            push(&mut directory, &[MADE_BY, WITH_ZIP64]);
            push_long(&mut directory, &[0, 0]);
            for number in [entries, entries, length, offset] {
                directory.extend_from_slice(&number.to_le_bytes());
            }
            directory.extend_from_slice(b"PK\x06\x07\0\0\0\0");
            directory.extend_from_slice(&(offset + length).to_le_bytes());
            push_long(&mut directory, &[1]);
        }
        directory.extend_from_slice(b"PK\x05\x06\0\0\0\0");
        push(&mut directory, &[count, count]);
        push_long(&mut directory, &[short(length), short(offset)]);
        push(&mut directory, &[0]);
        directory
    }
}

fn short(number: u64) -> u32 {
    u32::try_from(number).unwrap_or(IN_ZIP64)
}

fn push(out: &mut Vec<u8>, numbers: &[u16]) {
    numbers.iter().for_each(|number| out.extend_from_slice(&number.to_le_bytes()));
}

fn push_long(out: &mut Vec<u8>, numbers: &[u32]) {
    numbers.iter().for_each(|number| out.extend_from_slice(&number.to_le_bytes()));
}

/// Returns date and time as DOS writes them, in UTC. Years go from 1980 to 2107.
fn dos_time(at: Timestamp) -> (u16, u16) {
    let at = OffsetDateTime::from_unix_timestamp(at.as_secs() as i64).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    let year = (at.year() - 1980).clamp(0, 127) as u16;
    let date = year << 9 | u16::from(u8::from(at.month())) << 5 | u16::from(at.day());
    let time = u16::from(at.hour()) << 11 | u16::from(at.minute()) << 5 | u16::from(at.second() / 2);
    (date, time)
}

#[cfg(test)]
#[path = "format_tests.rs"]
mod tests;
