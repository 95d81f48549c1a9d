//! Sums of the metrics of requests, for the overview in the console.

use prometheus::core::Collector as _;
use serde::Serialize;

use super::metrics::Metrics;

/// Counters since the start of the server.
#[derive(Serialize)]
pub struct TrafficCounts {
    /// Time of the reading in milliseconds.
    millis: u64,
    requests: u64,
    /// Replies with a status from 500 on.
    errors: u64,
    bytes_in: u64,
    bytes_out: u64,
}

impl Metrics {
    /// Reads the counters.
    #[doc(hidden)]
    pub fn traffic(&self, millis: u64) -> TrafficCounts {
        let (mut requests, mut errors) = (0, 0);
        for series in self.requests.collect().iter().flat_map(|family| family.get_metric()) {
            let count = series.get_counter().get_value() as u64;
            let is_error = series.get_label().iter().any(|label| label.value().starts_with('5'));
            (requests, errors) = (requests + count, errors + if is_error { count } else { 0 });
        }
        TrafficCounts {
            millis,
            requests,
            errors,
            bytes_in: self.received_bytes.get(),
            bytes_out: self.sent_bytes.get(),
        }
    }
}
