//! Checks RocksDB's logs before they are replayed: is only the end torn, or are acknowledged writes missing?
//!
//! A crash tears the last write, which was not acknowledged. It is dropped, and the start continues. Damage
//! *before* the last write means that acknowledged rows are lost. Replay stops at the first record that it
//! cannot read, so it would silently drop everything after it. RocksDB cannot distinguish the two cases, but
//! Holdall can: one thread writes, and waits for each sync, so no write can begin after a torn one. If a
//! record begins after the damage, the start fails.
//!
//! The same applies between logs, and there may be several. A log with a torn end is followed by no log, or
//! by one that begins with the next sequence number; then an earlier crash tore the write, and it was dropped
//! at that time. If the next log begins with a higher sequence number, the torn write was acknowledged.
//!
//! A clean stop tears nothing, so it records the length of the newest log, and a start refuses a shorter one.
//!
//! RocksDB replays the logs that it finds, and does not notice that one is missing. The manifest shows that for the oldest
//! and the newest log, and the sequence numbers for those between. `track_and_verify_wals_in_manifest` is no alternative:
//! RocksDB 11.8 then crashes in a process that opens the database for reading without that option, as earlier releases do.
//!
//! Format (RocksDB wiki, "Write Ahead Log File Format"): blocks of 32 KiB. Records do not cross blocks;
//! longer writes are split into fragments.
//!
//! ```text
//!   CRC-32C of type and payload, masked (4) | length of the payload (2) | type (1) | payload
//! ```

use std::path::Path;
use std::path::PathBuf;

use super::Durability;
use super::Error;
use super::error::MetadataErrorKind;
use crate::sys::disk::Disk;
use crate::sys::disk::NewFile;
use crate::sys::disk::read_file;

const BLOCK: usize = 32 << 10;
const HEADER: usize = 7;

/// Bytes at the beginning of a write that contain all numbers which a scan reads.
const HEAD_MAX: usize = 64;

const FULL: u8 = 1;
const FIRST: u8 = 2;
const MIDDLE: u8 = 3;
const LAST: u8 = 4;

/// Tag with which the manifest's record of a flush begins. Its value is the number of the first log that the flush does not cover.
const LOG_NUMBER_TAG: u32 = 2;

/// Tag of the number below which all logs are obsolete.
const OLDEST_LOG_TAG: u32 = 10;

/// Tags of the other integers that can precede it in a record.
const OTHER_TAGS: [u32; 3] = [3, 9, 203];

/// Empty file in the directory of a replica whose last start had strict durability.
const SYNCED: &str = "holdall-synced";

/// Prefix of a file in the directory of a replica. Its name has the number and the length of the newest log at the last clean
/// stop. It is empty, so that it needs no space on a full disk.
const STOPPED: &str = "holdall-stopped-";

/// End of a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LogEnd {
    /// The log ends with a complete write.
    Clean,
    /// The last write is incomplete, and begins at this offset.
    Torn(u64),
    /// Data is missing at `at`, and another write begins at `next`.
    Lost { at: u64, next: u64 },
}

/// Fails if acknowledged writes are damaged in a log.
pub(super) fn check(disk: &dyn Disk, database: &Path) -> Result<(), Error> {
    let names = names_in(disk, database)?;
    let mut logs: Vec<(u64, &String)> =
        names.iter().filter_map(|name| Some((log_number(name)?, name))).collect();
    logs.sort_unstable();
    let oldest = manifest_of(disk, database).and_then(|path| scan(disk, &path).ok()).map(|it| it.oldest_log);
    let mut previous = PreviousLogs::default();
    for (number, name) in logs {
        let path = database.join(name);
        let scan = scan(disk, &path).map_err(|error| Error::io("read", &path, &error))?;
        previous.follow(&scan)?;
        // RocksDB switches to another log only after a write, and a start makes empty logs obsolete.
        if let Some(first) = scan.first
            && previous.end_of_needed.map_or(previous.has_needed, |expected| first > expected)
        {
            return Err(missing(format!("the log before {}", path.display())));
        }
        if oldest.is_some_and(|oldest| number >= oldest) {
            (previous.has_needed, previous.end_of_needed) = (true, scan.complete.or(previous.end_of_needed));
        }
        match scan.log_end() {
            LogEnd::Clean => {}
            LogEnd::Torn(at) => {
                tracing::info!(
                    log = %path.display(), at,
                    "the log ends with an incomplete write, which is dropped"
                );
                previous.torn = Some((path, at));
            }
            LogEnd::Lost { at, next } => {
                return Err(Error::new(
                    "open",
                    path.display().to_string(),
                    MetadataErrorKind::Lost { at, next },
                ));
            }
        }
    }
    Ok(())
}

/// Fails if the oldest or the newest log with writes that no table has is missing. There are such logs also after a clean shutdown.
pub(super) fn check_ends(disk: &dyn Disk, database: &Path) -> Result<(), Error> {
    // RocksDB reports an unreadable manifest by itself.
    let Some(path) = manifest_of(disk, database) else { return Ok(()) };
    let Ok(manifest) = scan(disk, &path) else { return Ok(()) };
    let names = names_in(disk, database)?;
    let logs = Vec::from_iter(names.iter().filter_map(|name| log_number(name)));
    let lacks_newest = match logs.iter().max() {
        Some(newest) => *newest < manifest.unflushed_log,
        // The first start writes the options after it has created a log.
        None => manifest.unflushed_log > 0 || names.iter().any(|name| name.starts_with("OPTIONS-")),
    };
    if lacks_newest {
        return Err(missing(format!("the newest log (NUMBER.log) of {}", database.display())));
    }
    // A flush records the number of a log. A start records a lower one, and creates its log and then a new manifest. Only the very
    // first manifest is older than all logs.
    let created = path.to_str().and_then(|path| path.rsplit_once('-')?.1.parse::<u64>().ok()).unwrap_or(1);
    let oldest = manifest.oldest_log..=manifest.oldest_log.max(created);
    match created > 1 && !logs.is_empty() && !logs.iter().any(|log| oldest.contains(log)) {
        true => Err(missing(format!("the oldest log (NUMBER.log) of {}", database.display()))),
        false => Ok(()),
    }
}

/// Returns whether each write to the logs is known to have been synced, so that no power cut explains a gap in them.
pub(super) fn are_synced(disk: &dyn Disk, database: &Path) -> bool {
    disk.stat(&database.join(SYNCED)).is_ok()
}

/// Records how an open database writes its logs. It must come before the first write.
pub(super) fn note_durability(disk: &dyn Disk, database: &Path, durability: Durability) -> Result<(), Error> {
    let path = database.join(SYNCED);
    match (durability, are_synced(disk, database)) {
        // A full disk must not stop the start.
        (Durability::Strict, false) => drop(disk.create(&path, NewFile::default())),
        (Durability::Relaxed, true) => {
            let removed = disk.remove(&path).and_then(|()| disk.sync_dir(database));
            removed.map_err(|error| Error::io("remove", &path, &error))?;
        }
        _ => {}
    }
    Ok(())
}

/// Records the length of the newest log at a clean stop. `sync` makes the log durable.
pub(super) fn note_stop(
    disk: &dyn Disk,
    database: &Path,
    sync: impl FnOnce() -> Result<(), Error>,
) -> Result<(), Error> {
    let names = names_in(disk, database)?;
    let Some((number, name)) = names.iter().filter_map(|name| Some((log_number(name)?, name))).max() else {
        return Ok(());
    };
    let log = database.join(name);
    let length = disk.stat(&log).map_err(|error| Error::io("read", &log, &error))?.length;
    sync()?;
    let path = database.join(format!("{STOPPED}{number}-{length}"));
    let written = match names.iter().find(|name| name.starts_with(STOPPED)) {
        Some(old) => disk.rename(&database.join(old), &path),
        None => disk.create(&path, NewFile::default()).map(drop),
    };
    written.map_err(|error| Error::io("write", &path, &error))
}

/// Fails if a log has fewer intact bytes than [`note_stop`] has recorded. RocksDB never reuses the number of a log, so an old
/// record does no harm.
pub(super) fn check_stop(disk: &dyn Disk, database: &Path) -> Result<(), Error> {
    let names = names_in(disk, database)?;
    let recorded = |name: &String| {
        let (number, length) = name.strip_prefix(STOPPED)?.split_once('-')?;
        let number = number.parse().ok()?;
        let log = names.iter().find(|name| log_number(name) == Some(number))?;
        Some((database.join(log), length.parse::<u64>().ok()?))
    };
    for (log, length) in names.iter().filter_map(recorded) {
        let intact = scan(disk, &log).map_err(|error| Error::io("read", &log, &error))?.intact_bytes;
        if intact < length {
            let why = "a start would lose acknowledged rows. Put the file back, or delete holdall-stopped-* beside it to accept \
                       the loss; see docs/guides/recovery.md";
            let what = format!("{} ({intact} intact bytes, {length} at the last stop)", log.display());
            return Err(Error::corrupt(what, why));
        }
    }
    Ok(())
}

fn missing(log: String) -> Error {
    let why = "it is missing or shortened, and a start without it would lose acknowledged rows. If the volume is a pool, \
               mount all of its disks. Otherwise see docs/guides/recovery.md";
    Error::corrupt(log, why)
}

fn names_in(disk: &dyn Disk, database: &Path) -> Result<Vec<String>, Error> {
    match disk.list(database) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Vec::new()),
        names => names.map_err(|error| Error::io("open", database, &error)),
    }
}

fn log_number(name: &str) -> Option<u64> {
    name.strip_suffix(".log")?.parse().ok()
}

fn manifest_of(disk: &dyn Disk, database: &Path) -> Option<PathBuf> {
    let named = read_file(disk, &database.join("CURRENT")).ok()?;
    Some(database.join(String::from_utf8_lossy(&named).trim_end()))
}

/// Fails if the manifest is damaged before its end. RocksDB may read such a file forever while it opens the
/// database.
pub(super) fn check_manifest(disk: &dyn Disk, database: &Path) -> Result<(), Error> {
    let Some(path) = manifest_of(disk, database) else { return Ok(()) };
    let (Ok((LogEnd::Torn(at) | LogEnd::Lost { at, .. }, _)), Ok(bytes)) =
        (log_end(disk, &path), read_file(disk, &path))
    else {
        // RocksDB reports a missing manifest by itself.
        return Ok(());
    };
    // After a crash, nothing complete follows the torn record.
    let block_end = |offset: usize| bytes.len().min((offset / BLOCK + 1) * BLOCK);
    let is_complete = |offset: &usize| fragment(&bytes[*offset..block_end(*offset)]).is_some();
    match (at as usize + 1..bytes.len()).find(is_complete) {
        Some(next) => {
            let lost = MetadataErrorKind::Lost { at, next: next as u64 };
            Err(Error::new("open", path.display().to_string(), lost))
        }
        None => Ok(()),
    }
}

/// Returns the end of a log, and its length.
pub(super) fn log_end(disk: &dyn Disk, path: &Path) -> std::io::Result<(LogEnd, u64)> {
    let length = disk.stat(path)?.length;
    Ok((scan(disk, path)?.log_end(), length))
}

/// Result of the logs before the current one.
#[derive(Default)]
struct PreviousLogs {
    /// Sequence number after the last complete write.
    expected: Option<u64>,
    /// The same for the logs that are not obsolete.
    end_of_needed: Option<u64>,
    /// `true` if one of them is not obsolete.
    has_needed: bool,
    /// Log with a torn end, if no log with writes followed yet.
    torn: Option<(PathBuf, u64)>,
}

impl PreviousLogs {
    /// Checks that the next log continues where the previous ones end.
    fn follow(&mut self, scan: &Scan) -> Result<(), Error> {
        let Some(first) = scan.first else { return Ok(()) };
        if let (Some((path, at)), Some(expected)) = (self.torn.take(), self.expected)
            && first > expected
        {
            return Err(Error::new("open", path.display().to_string(), MetadataErrorKind::LostEnd { at }));
        }
        self.expected = scan.complete.or(self.expected);
        Ok(())
    }
}

fn scan(disk: &dyn Disk, path: &Path) -> std::io::Result<Scan> {
    let file = disk.open(path)?;
    let length = file.length()?;
    let mut scan = Scan::default();
    let mut block = vec![0; BLOCK];
    let mut offset = 0;
    while offset < length && scan.lost.is_none() {
        let bytes = (length - offset).min(BLOCK as u64) as usize;
        file.read_at(&mut block[..bytes], offset)?;
        scan.block(offset, &block[..bytes]);
        offset += bytes as u64;
    }
    Ok(scan)
}

#[derive(Default)]
struct Scan {
    /// Offset of the write whose fragments are being read.
    open: Option<u64>,
    /// The first bytes of that write.
    head: Vec<u8>,
    /// Expected sequence number of the next write.
    sequence: u64,
    /// Sequence number of the first write.
    first: Option<u64>,
    /// Sequence number after the last complete write without damage before it.
    complete: Option<u64>,
    /// Offset after that write.
    intact_bytes: u64,
    damage: Option<u64>,
    lost: Option<(u64, u64)>,
    /// Only in a manifest: a log with this number or a higher one has been created.
    unflushed_log: u64,
    /// Only in a manifest: the logs with lower numbers are obsolete.
    oldest_log: u64,
}

/// After damage, a write belongs to this log if its sequence number is at most this much higher than the
/// expected one.
const SEQUENCES_MAX: u64 = 1 << 32;

impl Scan {
    fn block(&mut self, offset: u64, block: &[u8]) {
        let mut at = 0;
        // A rest of a block that is too short for a header is padding.
        while at < block.len() && at + HEADER <= BLOCK {
            match fragment(&block[at..]) {
                Some((kind, payload)) => {
                    self.fragment(offset + at as u64, kind, payload);
                    at += HEADER + payload.len();
                }
                None => {
                    self.damaged(offset + at as u64);
                    self.search(offset, block, at + 1);
                    return;
                }
            }
        }
    }

    /// Searches for the beginning of another write after damage, byte by byte. Bodies may contain parts of
    /// other logs, but their sequence numbers do not fit.
    fn search(&mut self, offset: u64, block: &[u8], from: usize) {
        let begins = |at: &usize| {
            // The type is checked first, because that avoids most checksums.
            if !matches!(block.get(at + HEADER - 1), Some(&(FULL | FIRST))) {
                return false;
            }
            let Some((kind, payload)) = fragment(&block[*at..]) else { return false };
            match sequences(payload) {
                Some((first, _)) => first.wrapping_sub(self.sequence) < SEQUENCES_MAX,
                // Only the end of a block leaves a write no room for its sequence number.
                None => kind == FIRST && at + HEADER + payload.len() == BLOCK,
            }
        };
        let found = (from..block.len()).find(begins);
        if let (Some(next), Some(at), None) = (found, self.damage, self.lost) {
            self.lost = Some((at, offset + next as u64));
        }
    }

    fn fragment(&mut self, position: u64, kind: u8, payload: &[u8]) {
        let begins = matches!(kind, FULL | FIRST);
        match self.open {
            Some(open) if begins => self.damaged(open),
            None if matches!(kind, MIDDLE | LAST) => self.damaged(position),
            _ => {}
        }
        if begins {
            self.head.clear();
        }
        if begins || self.open.is_some() {
            self.extend_head(payload);
        }
        match kind {
            FIRST => self.open = Some(position),
            FULL | LAST => self.open = None,
            _ => {}
        }
        if begins && let Some(at) = self.damage {
            self.lost.get_or_insert((at, position));
        }
        if matches!(kind, FULL | LAST) && self.damage.is_none() {
            self.complete = Some(self.sequence);
            self.intact_bytes = position + (HEADER + payload.len()) as u64;
        }
    }

    /// Reads the numbers with which a write begins, as far as its fragments have them. The first one can be empty.
    fn extend_head(&mut self, payload: &[u8]) {
        let mut head = std::mem::take(&mut self.head);
        head.extend_from_slice(&payload[..payload.len().min(HEAD_MAX - head.len())]);
        if let Some((first, count)) = sequences(&head) {
            self.sequence = first.wrapping_add(u64::from(count));
            self.first.get_or_insert(first);
        }
        self.read_log_numbers(&head);
        self.head = head;
    }

    /// Reads the integers with which a record of a manifest begins. RocksDB and postcard encode them in the same way.
    fn read_log_numbers(&mut self, mut record: &[u8]) {
        while let Ok(((tag, number), rest)) = postcard::take_from_bytes::<(u32, u64)>(record) {
            match tag {
                LOG_NUMBER_TAG => self.unflushed_log = self.unflushed_log.max(number),
                OLDEST_LOG_TAG => self.oldest_log = self.oldest_log.max(number),
                _ if OTHER_TAGS.contains(&tag) => {}
                _ => return,
            }
            record = rest;
        }
    }

    fn damaged(&mut self, position: u64) {
        let at = self.open.take().unwrap_or(position);
        self.damage.get_or_insert(at);
    }

    fn log_end(&self) -> LogEnd {
        match (self.lost, self.damage.or(self.open)) {
            (Some((at, next)), _) => LogEnd::Lost { at, next },
            (None, Some(at)) => LogEnd::Torn(at),
            (None, None) => LogEnd::Clean,
        }
    }
}

/// Returns the type and payload of the fragment at the beginning of `bytes`, if it is complete.
fn fragment(bytes: &[u8]) -> Option<(u8, &[u8])> {
    let header = bytes.get(..HEADER)?;
    let length = usize::from(header[4]) | usize::from(header[5]) << 8;
    let kind = header[6];
    let payload = bytes.get(HEADER..HEADER + length).filter(|_| kind != 0)?;
    let covered = &bytes[HEADER - 1..HEADER + length];
    let crc = crc_fast::checksum(crc_fast::CrcAlgorithm::Crc32Iscsi, covered) as u32;
    // RocksDB masks checksums, because a checksum of bytes that contain checksums is weak.
    let masked = crc.rotate_right(15).wrapping_add(0xa282_ead8);
    (header[..4] == masked.to_le_bytes()).then_some((kind, payload))
}

/// Returns the first sequence number and the count of the write that begins with this payload.
fn sequences(payload: &[u8]) -> Option<(u64, u32)> {
    let first = u64::from_le_bytes(payload.get(..8)?.try_into().ok()?);
    let count = u32::from_le_bytes(payload.get(8..12)?.try_into().ok()?);
    Some((first, count))
}

#[cfg(test)]
#[path = "wal_tests.rs"]
mod tests;
