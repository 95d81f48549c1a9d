//! Takes part files out of a store, and puts them into another one, with their ids.
//!
//! `blob` reads and writes part files byte for byte, `incoming` keeps content that has arrived, and `content` gives it to rows.
//!
//! Invariants:
//! - Every block is verified when it is read, and again before it is written.
//! - A blob keeps its id, because its encryption depends on it. An inline body gets a new id, because it has only one owner.
//! - A blob is written only while no job may delete it, and only if no row references it or it was found lost.

pub(crate) mod blob;
pub(crate) mod content;
pub(crate) mod incoming;
