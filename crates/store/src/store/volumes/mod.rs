//! Volumes of the deployment: their part files, their health, and changes of membership.

pub(super) mod deployment;
pub(super) mod local;
pub(super) mod membership;

use crate::store::Store;

/// Operations on the volumes of the deployment: their status, and changes of membership.
#[derive(Clone, Copy)]
pub struct Volumes<'a> {
    pub(in crate::store) store: &'a Store,
}
