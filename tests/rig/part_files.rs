//! Judges copies and shards by their names and bytes. It follows `docs/internals/format.md` and uses no code of the store.

use std::collections::BTreeSet;
use std::path::Path;
use std::path::PathBuf;

use holdall::base::BlobId;

const BLOCK_BYTES: usize = 64 << 10;
const FOOTER_BYTES: usize = 80;

/// Number of data shards, number of parity shards, and blocks in a cell.
type Code = (usize, usize, usize);

/// Numbers of data and parity shards; `None` for copies.
pub type Scheme = Option<(usize, usize)>;

/// A copy or a shard.
#[derive(Debug, Clone)]
pub struct PartFile {
    pub volume: usize,
    pub path: PathBuf,
    pub blob: BlobId,
    /// Code and index; `None` for a copy.
    pub shard: Option<(Code, usize)>,
}

impl PartFile {
    /// Returns `None` if the path does not have the name of a part file.
    pub fn at(volume: usize, path: PathBuf) -> Option<Self> {
        let mut fields = path.file_name()?.to_str()?.split(['.', '-']);
        let blob = fields.next()?.parse().ok()?;
        let shard = match fields.map(|field| field.parse().ok()).collect::<Option<Vec<usize>>>()?[..] {
            [] => None,
            [data, parity, cell, index] => Some(((data, parity, cell), index)),
            _ => return None,
        };
        Some(Self { volume, path, blob, shard })
    }

    fn code(&self) -> Option<Code> {
        self.shard.map(|(code, _)| code)
    }

    /// Returns whether the footer fits the name and the length, and all checksums are right.
    fn is_undamaged(&self, bytes: &[u8]) -> bool {
        let Some((rest, footer)) = bytes.split_last_chunk::<FOOTER_BYTES>() else { return false };
        let has_sum = |bytes: &[u8], sum: &[u8]| crc32fast::hash(bytes).to_le_bytes() == sum;
        let kind = self.shard.map_or([0, 0], |(_, index)| [1, index as u8]);
        if !has_sum(&footer[..76], &footer[76..])
            || footer[10..12] != kind
            || footer[16..32] != *self.blob.as_bytes()
        {
            return false;
        }
        let length = footer[32..40].iter().rev().fold(0, |sum, byte| sum << 8 | usize::from(*byte));
        rest.split_at_checked(length).is_some_and(|(payload, table)| {
            has_sum(table, &footer[44..48])
                && payload.chunks(BLOCK_BYTES).zip(table.chunks(4)).all(|(block, sum)| has_sum(block, sum))
        })
    }

    /// Returns whether an undamaged file belongs to a compressed blob. A shard has the footer of the blob before its own.
    fn is_compressed(&self, bytes: &[u8]) -> bool {
        let footers = if self.shard.is_some() { 2 } else { 1 };
        bytes[bytes.len() - footers * FOOTER_BYTES + 8] == 2
    }
}

/// All files of one blob.
#[derive(Debug)]
pub struct Inspection {
    pub good: Vec<PartFile>,
    pub bad: Vec<PartFile>,
    pub is_compressed: bool,
}

impl Inspection {
    pub fn of(files: Vec<PartFile>, read: impl Fn(&Path) -> Option<Vec<u8>>) -> Self {
        let mut found = Self { good: Vec::new(), bad: Vec::new(), is_compressed: false };
        for file in files {
            match read(&file.path).filter(|bytes| file.is_undamaged(bytes)) {
                Some(bytes) => {
                    found.is_compressed |= file.is_compressed(&bytes);
                    found.good.push(file);
                }
                None => found.bad.push(file),
            }
        }
        found
    }

    /// Returns the codes of the files, `None` for copies.
    fn codes(&self) -> BTreeSet<Option<Code>> {
        self.good.iter().chain(&self.bad).map(PartFile::code).collect()
    }

    /// Returns whether the blob has files of several codes, as during a recoding.
    pub fn is_mixed(&self) -> bool {
        self.codes().len() > 1
    }

    /// Returns whether the store must be able to read the blob without some of its files. The files do not tell which
    /// code the store uses, so every code that can be read now must stay readable.
    pub fn survives(&self, is_lost: impl Fn(&PartFile) -> bool) -> bool {
        let mut readable = self.codes();
        readable.retain(|code| self.has_enough(*code, &|_| false));
        !readable.is_empty() && readable.iter().all(|code| self.has_enough(*code, &is_lost))
    }

    fn has_enough(&self, code: Option<Code>, is_lost: &dyn Fn(&PartFile) -> bool) -> bool {
        let mut left = self.good.iter().filter(|file| file.code() == code && !is_lost(file));
        let Some((data, ..)) = code else { return left.next().is_some() };
        left.map(|file| file.shard).collect::<BTreeSet<_>>().len() >= data
    }

    /// Returns the number of copies or shards that have no good file.
    pub fn missing(&self, replicas: usize) -> usize {
        let code = self.good.first().and_then(PartFile::code);
        code.map_or(replicas, |(data, parity, _)| data + parity).saturating_sub(self.good.len())
    }

    /// Returns the scheme if the blob has exactly its copies or shards, all good and each on another volume.
    pub fn complete_scheme(&self, replicas: usize) -> Result<Scheme, String> {
        let scheme = self.good.first().and_then(PartFile::code).map(|(data, parity, _)| (data, parity));
        let width = scheme.map_or(replicas, |(data, parity)| data + parity);
        let volumes: BTreeSet<_> = self.good.iter().map(|file| file.volume).collect();
        let shards: BTreeSet<_> = self.good.iter().map(|file| file.shard).collect();
        let is_complete = self.bad.is_empty()
            && !self.is_mixed()
            && (self.good.len(), volumes.len()) == (width, width)
            && (scheme.is_none() || shards.len() == width);
        let paths = |files: &[PartFile]| files.iter().map(|file| file.path.clone()).collect::<Vec<_>>();
        match is_complete {
            true => Ok(scheme),
            false => Err(format!("good files: {:?}, bad files: {:?}", paths(&self.good), paths(&self.bad))),
        }
    }
}
