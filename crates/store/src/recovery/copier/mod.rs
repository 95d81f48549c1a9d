//! The steps that all copies of a deployment share.
//!
//! ```text
//!   snapshot or compare ─▶ rows that the catalogue selects ─▶ rows: byte for byte, into new metadata      ─▶ arrival
//!                                                          └▶ versions, history: into a store that has others ─┘
//! ```
//!
//! A migration and the restore of a whole backup use `rows`. The standby and the restore of a bucket use `versions`, which derives
//! references, counters and the trash as a request does.

pub(super) mod arrival;
pub(super) mod compare;
pub(super) mod history;
pub(super) mod rewrite;
pub(super) mod rows;
pub(super) mod snapshot;
pub(super) mod versions;
