//! Access to the machine: disk, clock, random numbers, failpoints, metrics.
//!
//! Other modules access these parts only through this module, so tests can replace them: with a clock that
//! stands still, or a disk that loses unsynced data.

pub(crate) mod account;
pub mod allocator;
pub(crate) mod backoff;
pub mod clock;
pub(crate) mod confine;
pub mod disk;
pub mod entropy;
pub mod failpoint;
pub mod machine;
pub mod metrics;
mod metrics_load;
mod metrics_protection;
mod metrics_recovery;
pub(crate) mod metrics_traffic;
pub mod network;
pub(crate) mod os;
pub(crate) mod parent;
pub(crate) mod peer;
pub mod rados;
pub mod service_manager;
#[cfg(debug_assertions)]
pub mod source_tree;
pub(crate) mod timer;
pub mod token_bucket;
pub mod trace;
pub mod zero_copy;
