//! Access to the machine: disk, clock, random numbers, failpoints, metrics.
//!
//! Other modules access these parts only through this module, so tests can replace them: with a clock that
//! stands still, or a disk that loses unsynced data.

pub mod account;
pub mod allocator;
pub mod backoff;
pub mod clock;
pub mod confine;
pub mod disk;
pub mod entropy;
pub mod exit;
pub mod failpoint;
pub mod machine;
pub mod metrics;
pub mod metrics_health;
mod metrics_load;
mod metrics_protection;
mod metrics_recovery;
pub mod metrics_registry;
pub mod metrics_traffic;
pub mod network;
pub mod office;
pub mod os;
pub mod parent;
pub mod peer;
pub mod rados;
pub mod scratch;
pub mod service_manager;
#[cfg(debug_assertions)]
pub mod source_tree;
#[cfg(any(test, feature = "testing"))]
pub mod test_bytes;
#[cfg(any(test, feature = "testing"))]
pub mod test_page;
pub mod timer;
pub mod token_bucket;
pub mod trace;
pub mod zero_copy;
