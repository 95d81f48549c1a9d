//! Sets the metrics of shared engines and of the source of an import.

use super::EngineFigures;
use super::Metrics;
use super::clamp;

impl Metrics {
    /// Sets the metrics of the shared engines.
    #[doc(hidden)]
    pub fn engines(&self, figures: &EngineFigures) {
        for (engine, serves) in [("database", figures.database), ("part_store", figures.part_store)] {
            for (operation, is_up) in ["read", "write"].into_iter().zip(serves) {
                self.engine_up.with_label_values(&[engine, operation]).set(i64::from(is_up));
            }
        }
        let problems = [
            ("doubt", figures.doubts),
            ("unsafe_setting", figures.unsafe_settings),
            ("differing_setting", figures.differing_settings),
            ("unfinished_move", figures.is_moving.into()),
        ];
        for (kind, count) in problems {
            self.engine_problems.with_label_values(&[kind]).set(clamp(count as u64));
        }
        self.servers.with_label_values::<&str>(&[]).set(clamp(figures.servers as u64));
    }

    /// Counts a request to the old server of an import: `done`, `missing`, `refused` or `failed`.
    pub fn old_server_request(&self, result: &str) {
        self.old_server_requests.with_label_values(&[result]).inc();
    }

    /// Records a request to the part store: `get`, `put` or `delete`.
    #[doc(hidden)]
    pub fn part_store_request(&self, operation: &str, has_succeeded: bool, seconds: f64) {
        let result = if has_succeeded { "ok" } else { "error" };
        self.part_store_requests.with_label_values(&[operation, result]).inc();
        self.part_store_seconds.with_label_values(&[operation]).observe(seconds);
    }
}
