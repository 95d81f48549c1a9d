//! Registry of the metrics. It also keeps their declarations, because Prometheus omits a metric that has no series.

use parking_lot::Mutex;
use prometheus::Registry;
use prometheus::core::Collector;
use prometheus::proto::MetricFamily;

/// A metric as it was declared.
#[derive(Debug, Clone)]
pub struct MetricDeclaration {
    pub name: String,
    /// `counter`, `gauge` or `histogram`.
    pub kind: String,
    pub labels: Vec<String>,
    pub help: String,
}

/// All metrics of one server.
#[derive(Default)]
pub(super) struct MetricRegistry {
    registry: Registry,
    declarations: Mutex<Vec<MetricDeclaration>>,
}

impl MetricRegistry {
    /// Returns the metrics that have series.
    pub(super) fn gather(&self) -> Vec<MetricFamily> {
        self.registry.gather()
    }

    pub(super) fn declarations(&self) -> Vec<MetricDeclaration> {
        self.declarations.lock().clone()
    }
}

/// Adds a new metric to the registry, and returns it.
pub(super) fn register<M: Collector + Clone + 'static>(
    registry: &MetricRegistry,
    metric: prometheus::Result<M>,
) -> prometheus::Result<M> {
    let metric = metric?;
    registry.registry.register(Box::new(metric.clone()))?;
    for (description, family) in metric.desc().into_iter().zip(metric.collect()) {
        registry.declarations.lock().push(MetricDeclaration {
            name: description.fq_name.clone(),
            kind: format!("{:?}", family.get_field_type()).to_ascii_lowercase(),
            labels: description.variable_labels.clone(),
            help: description.help.clone(),
        });
    }
    Ok(metric)
}
