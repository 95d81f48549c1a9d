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
    /// `true` for the changes of a folder task. Its names and its room in the trash were checked as a whole, and a refusal of
    /// single files would leave it half done.
    pub(in crate::store) is_task: bool,
}
