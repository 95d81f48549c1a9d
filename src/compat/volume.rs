//! The released items of `volume`.

pub use holdall_engines::volume::released::{Roster, RosterMember};
pub use holdall_engines::volume::{
    AlignedBuffer, BLOCK_BYTES, BUFFER_BYTES, BlockSums, BufferPool, CircuitState, DiskOperation, Error,
    FOOTER_BYTES, Footer, Health, PROBE_AFTER, PartReader, PartTail, PartWriter, Probe, Quarantined, Ring,
    Tail, VOTERS_MAX, Volume, VolumeErrorKind, VolumeIdentity, VolumeState, Weight, has_free_space,
    is_foreign,
};
