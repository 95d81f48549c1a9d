//! Bytes of a simulated file: as the running system reads them, as they are on the disk, and the changes
//! between the two.

use std::io;

/// Size of a disk sector. A power cut can leave a write incomplete at the end of any sector.
const SECTOR_BYTES: usize = 512;

/// Bytes of a file.
#[derive(Default)]
pub(super) struct Content {
    bytes: Vec<u8>,
    durable: Vec<u8>,
    /// Changes since the last sync, oldest first.
    unsynced: Vec<Change>,
}

enum Change {
    Write { offset: usize, bytes: Vec<u8> },
    Length(usize),
}

impl Content {
    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(super) fn read_at(&self, out: &mut [u8], offset: u64) -> io::Result<()> {
        let start = usize::try_from(offset).unwrap_or(usize::MAX);
        let range = self.bytes.get(start..).and_then(|rest| rest.get(..out.len()));
        out.copy_from_slice(range.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }

    pub(super) fn write_at(&mut self, bytes: &[u8], offset: u64) {
        put(&mut self.bytes, offset as usize, bytes);
        self.unsynced.push(Change::Write { offset: offset as usize, bytes: bytes.to_vec() });
    }

    pub(super) fn set_length(&mut self, length: u64) {
        self.bytes.resize(length as usize, 0);
        self.unsynced.push(Change::Length(length as usize));
    }

    pub(super) fn sync(&mut self) {
        self.durable.clone_from(&self.bytes);
        self.unsynced = Vec::new();
    }

    /// Changes the bytes on the disk without any operation of the file system, as bit rot does.
    pub(super) fn rot(&mut self, change: impl FnOnce(&mut Vec<u8>)) {
        change(&mut self.bytes);
        self.sync();
    }

    /// Simulates a power cut: returns the file to its state on the disk. `choose` decides for each change
    /// since the last sync: it is lost (0), complete, written up to some sector, or only the length has
    /// changed and the bytes are zero.
    pub(super) fn forget(&mut self, choose: &mut dyn FnMut(usize) -> usize) {
        if self.unsynced.is_empty() {
            return;
        }
        for change in std::mem::take(&mut self.unsynced) {
            match change {
                Change::Length(length) if choose(2) == 1 => self.durable.resize(length, 0),
                Change::Length(_) => {}
                Change::Write { offset, bytes } => {
                    let sectors = bytes.len().div_ceil(SECTOR_BYTES);
                    match choose(4) {
                        0 => {}
                        1 => put(&mut self.durable, offset, &bytes),
                        2 => {
                            let torn = (choose(sectors + 1) * SECTOR_BYTES).min(bytes.len());
                            put(&mut self.durable, offset, &bytes[..torn]);
                        }
                        _ => {
                            let length = self.durable.len().max(offset + bytes.len());
                            self.durable.resize(length, 0);
                        }
                    }
                }
            }
        }
        self.bytes.clone_from(&self.durable);
    }
}

fn put(content: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    content.resize(content.len().max(offset), 0);
    let (replacing, appended) = bytes.split_at(bytes.len().min(content.len() - offset));
    content[offset..][..replacing.len()].copy_from_slice(replacing);
    content.extend_from_slice(appended);
}
