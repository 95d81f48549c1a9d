//! Transactions that create, change, rename and delete objects and their versions.

pub(super) mod append;
pub(super) mod current_row;
pub(super) mod layout;
pub(super) mod object;
pub(super) mod rename;
pub(super) mod replica;
pub(crate) mod versioned_key;
pub(super) mod versions;

use crate::store::Store;

/// Operations on objects and their versions, by bucket and key.
#[derive(Clone, Copy)]
pub struct ObjectIndex<'a> {
    pub(in crate::store) store: &'a Store,
}
