//! Metrics that show whether a server is too small for its load: misses of caches, and requests that wait.

use prometheus::IntCounter;
use prometheus::IntCounterVec;
use prometheus::IntGauge;
use prometheus::IntGaugeVec;
use prometheus::Opts;

use super::metrics_registry::MetricRegistry;
use super::metrics_registry::register;

/// One counter for each cache, and one gauge for each queue.
pub struct LoadMetrics {
    pub caller_misses: IntCounter,
    pub bucket_misses: IntCounter,
    pub requests: QueueGauge,
    pub listings: QueueGauge,
    pub uploads: QueueGauge,
}

/// Number of the requests in a queue.
pub struct QueueGauge(IntGauge);

/// Counts a request until it is dropped, so that a cancelled one no longer counts.
#[must_use]
pub struct CountedRequest<'a>(&'a IntGauge);

impl LoadMetrics {
    pub(super) fn new(registry: &MetricRegistry) -> prometheus::Result<Self> {
        let misses = Opts::new(
            "holdall_cache_misses_total",
            "Lookups of `callers` and `buckets` that missed their cache, including those that do \
             not exist",
        );
        let misses = register(registry, IntCounterVec::new(misses, &["cache"]))?;
        let waiting =
            Opts::new("holdall_requests_waiting", "Queued `uploads`, `listings` and other `requests`");
        let waiting = register(registry, IntGaugeVec::new(waiting, &["queue"]))?;
        let [caller_misses, bucket_misses] =
            ["callers", "buckets"].map(|cache| misses.with_label_values(&[cache]));
        let [requests, listings, uploads] =
            ["requests", "listings", "uploads"].map(|queue| QueueGauge(waiting.with_label_values(&[queue])));
        Ok(Self { caller_misses, bucket_misses, requests, listings, uploads })
    }
}

impl QueueGauge {
    /// Counts a request that begins to wait.
    pub fn enter(&self) -> CountedRequest<'_> {
        self.0.inc();
        CountedRequest(&self.0)
    }
}

impl Drop for CountedRequest<'_> {
    fn drop(&mut self) {
        self.0.dec();
    }
}

#[cfg(test)]
#[path = "metrics_load_tests.rs"]
mod tests;
