//! Erasure codes and labels of volumes. Both the metadata and the volumes store them.

use serde::Deserialize;
use serde::Serialize;

/// Parameters of the shards of one blob. `erasure` has the arithmetic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ErasureCode {
    /// Number of data shards. Any so many shards are enough to read the blob.
    pub data: u8,
    /// Number of parity shards.
    pub parity: u8,
    /// Length of a cell, in blocks.
    pub cell_blocks: u8,
}

/// Kind of data that a volume stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum VolumeRole {
    /// Part files, and a metadata replica if one is needed.
    #[default]
    Both,
    /// Only part files.
    Data,
    /// Only a metadata replica.
    Metadata,
}

/// Kind of disk of a volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum VolumeClass {
    Ssd,
    Hdd,
}

/// Role and class that an operator has given to a volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct VolumeLabel {
    pub role: VolumeRole,
    pub class: Option<VolumeClass>,
}

impl VolumeRole {
    /// Returns the name in interfaces.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Both => "both",
            Self::Data => "data",
            Self::Metadata => "metadata",
        }
    }

    /// Returns the role with this name.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::Both, Self::Data, Self::Metadata].into_iter().find(|role| role.name() == name)
    }
}

impl VolumeClass {
    /// Returns the name in interfaces.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ssd => "ssd",
            Self::Hdd => "hdd",
        }
    }

    /// Returns the class with this name.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::Ssd, Self::Hdd].into_iter().find(|class| class.name() == name)
    }
}
