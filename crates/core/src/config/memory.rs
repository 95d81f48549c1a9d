//! The memory budget and its parts.

use super::Config;
use crate::sys::machine::Machine;

/// Minimum and maximum of the default budget, in bytes.
const BUDGET_DEFAULT: std::ops::RangeInclusive<u64> = (128 << 20)..=(4 << 30);

/// Maximum of the default for content that is read often, in bytes.
const READ_CACHE_DEFAULT_MAX: u64 = 4 << 30;

/// Maximum memory for uploads in bytes: a thousand uploads with four buffers each. More does not make them
/// faster.
const UPLOADS_MAX_BYTES: u64 = 1 << 30;

/// Maximum memory for unflushed rows in bytes. More only makes the start after a crash slower.
const WRITE_BUFFER_MAX_BYTES: u64 = 512 << 20;

/// The memory budget. The methods return its parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Memory {
    /// Budget for caches, write buffers, uploads and downloads together in bytes, 64 MiB to 1 TiB. The
    /// default is 1/48 of the memory of the machine or control group, at least 128 MiB and at most 4 GiB.
    /// This is enough, because most reads that miss these caches are served by the page cache, which uses all
    /// free memory.
    pub budget_bytes: u64,
}

/// Memory for content that is read often, in addition to the budget.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadCacheMemory {
    /// The size in bytes that the operator has chosen.
    pub chosen_bytes: Option<u64>,
    default_bytes: u64,
    /// The default applies only together with this budget. An operator who chooses a budget expects that the server uses
    /// no other memory.
    default_budget_bytes: u64,
}

impl ReadCacheMemory {
    pub(super) fn defaults(machine: &Machine) -> Self {
        Self {
            chosen_bytes: None,
            default_bytes: (machine.memory_bytes / 16).min(READ_CACHE_DEFAULT_MAX),
            default_budget_bytes: Memory::defaults(machine).budget_bytes,
        }
    }
}

impl Config {
    /// Returns the memory for content that is read often, in bytes.
    pub fn read_cache_bytes(&self) -> u64 {
        let ReadCacheMemory { chosen_bytes, default_bytes, default_budget_bytes } = self.read_cache;
        let has_default_budget = self.memory.budget_bytes == default_budget_bytes;
        chosen_bytes.unwrap_or(if has_default_budget { default_bytes } else { 0 })
    }
}

impl Config {
    /// Returns the bytes for cached callers, which are also the bytes for cached buckets: an eighth of the budget, in addition to it.
    /// With a shared database they are a quarter, which RocksDB does not need there.
    #[doc(hidden)]
    pub fn account_cache_bytes(&self) -> u64 {
        self.memory.budget_bytes / if self.storage.engines.are_distributed() { 4 } else { 8 }
    }
}

impl Memory {
    pub(super) fn defaults(machine: &Machine) -> Self {
        let budget_bytes = (machine.memory_bytes / 48).clamp(*BUDGET_DEFAULT.start(), *BUDGET_DEFAULT.end());
        Self { budget_bytes }
    }

    /// Returns the bytes for caches of rows and small bodies: the rest of the budget. The cache can also use
    /// the free part of the write buffers.
    pub fn cache_bytes(&self) -> usize {
        let others =
            self.write_buffer_bytes() + self.upload_bytes() + self.download_bytes() + self.hot_bytes();
        self.budget_bytes as usize - others
    }

    /// Returns the bytes for rows that are in the log but not yet in sorted files: a quarter, at most 512
    /// MiB.
    pub fn write_buffer_bytes(&self) -> usize {
        (self.budget_bytes / 4).min(WRITE_BUFFER_MAX_BYTES) as usize
    }

    /// Returns the bytes for the buffers of all running uploads: a quarter, at most 1 GiB.
    pub fn upload_bytes(&self) -> usize {
        (self.budget_bytes / 4).min(UPLOADS_MAX_BYTES) as usize
    }

    /// Returns the bytes for the chunks of all running downloads: half of the bytes for uploads.
    pub fn download_bytes(&self) -> usize {
        self.upload_bytes() / 2
    }

    /// Returns the bytes for frequently read blocks of slow volumes: a sixteenth. They are unused while no
    /// volume is slow.
    pub fn hot_bytes(&self) -> usize {
        (self.budget_bytes / 16) as usize
    }
}
