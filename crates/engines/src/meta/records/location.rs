//! Records about volumes: the places of a blob's files, and the labels of the volumes.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::ErasureCode;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::base::VolumeLabel;

/// Volumes of a blob that does not follow the ring. The row only saves a search: if it is wrong, the directories decide.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct BlobLocation {
    /// Code of the shards; `None` for copies.
    pub code: Option<ErasureCode>,
    /// Class of the volumes on which the files belong; `None` for any.
    pub class: Option<VolumeClass>,
    /// Volume of each shard in the order of the shards, or of each copy. `None` for a shard that has none.
    pub volumes: Vec<Option<VolumeId>>,
}

impl Record for BlobLocation {}

/// Labels of all volumes that had one in formats 9 to 13. Since then, the roster has them.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct VolumeLabels(pub Vec<(VolumeId, VolumeLabel)>);

impl Record for VolumeLabels {}
