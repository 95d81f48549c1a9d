//! Takes part files and versions out of a store, and puts them into another one, with their ids and dates.
//!
//! `blob` reads and writes part files byte for byte, `incoming` keeps content that has arrived, and `content` gives it to rows.
//! `versions` commits the rows of a key, and `history` the entries of the trash. Backups, the standby and the way back of a migration use them.
//!
//! Invariants:
//! - Every block is verified when it is read, and again before it is written.
//! - A blob keeps its id, because its encryption depends on it. An inline body gets a new id, because it has only one owner.
//! - A blob is written only while no job may delete it, and only if no row references it or `rewrite` has found it lost.

pub(in crate::store) mod blob;
mod content;
pub(in crate::store) mod history;
pub(crate) mod incoming;
pub(in crate::store) mod rewrite;
pub(in crate::store) mod versions;
