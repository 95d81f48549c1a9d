//! The description of a blob before it is written.

use crate::base::VolumeClass;
use crate::volume::PartTail;

/// Properties of a blob that are known before it is written. They determine its volumes and its code.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NewBlob {
    /// Length before compression.
    pub(crate) content_length: Option<u64>,
    pub(crate) stored: StoredLength,
    /// Class of the volumes; `None` for any.
    pub(crate) class: Option<VolumeClass>,
    /// `true` if the blob replaces files that take more space, so that it must fit on a full volume.
    pub(crate) may_use_reserve: bool,
}

/// Length of the payload of a new blob.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoredLength {
    /// As long as the content. Space is preallocated.
    Same,
    /// An estimate.
    About(u64),
    Unknown,
}

impl NewBlob {
    /// Describes a copy of the blob with this tail.
    pub(crate) fn copy_of(tail: &PartTail, class: VolumeClass) -> Self {
        let (content_length, stored) = (Some(tail.content_length()), Self::stored_length_of(tail));
        Self { content_length, stored, class: Some(class), may_use_reserve: false }
    }

    /// Returns the length of the payload of the blob with this tail.
    pub(crate) fn stored_length_of(tail: &PartTail) -> StoredLength {
        tail.frames().map_or(StoredLength::Same, |_| StoredLength::About(tail.footer().length))
    }

    /// Returns the probable length of the payload.
    pub(crate) const fn expected_length(&self) -> Option<u64> {
        match self.stored {
            StoredLength::Same => self.content_length,
            StoredLength::About(length) => Some(length),
            StoredLength::Unknown => None,
        }
    }
}
