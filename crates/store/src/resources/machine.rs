//! The settings of a store, and the services of its machine.

use std::sync::Arc;

use crate::s3::lifecycle::Calendar;
use crate::sys::clock::Clock;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;

/// Settings of the store that an operator can choose.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Copies of each blob, at least 1. With fewer volumes there are fewer copies.
    pub replicas: usize,
    /// Bodies of up to this size, in bytes, are stored with their metadata.
    pub inline_limit: usize,
    /// Memory for the buffers of all uploads, in bytes. Downloads use half as much in addition.
    pub upload_memory_bytes: usize,
    /// Memory for blocks that were slow to read and are read often, in bytes.
    pub hot_memory_bytes: usize,
    /// Length of a day for lifecycle rules.
    pub calendar: Calendar,
    /// Threads for metadata reads that miss the cache. An eighth as many compute digests.
    pub threads: usize,
}

/// Services of the machine. Tests replace them.
#[derive(Clone)]
pub struct Machine {
    /// Returns the date of new objects and rows.
    pub clock: Arc<dyn Clock>,
    /// Source of random identifiers.
    pub entropy: Arc<dyn Entropy>,
    /// Metrics for operators.
    pub metrics: Arc<Metrics>,
}
