//! Exports the traces of requests over OTLP, the protocol of OpenTelemetry.
//!
//! The variables `OTEL_EXPORTER_OTLP_HEADERS`, `OTEL_SERVICE_NAME` and `OTEL_RESOURCE_ATTRIBUTES` have their usual meaning.

use opentelemetry::KeyValue;
use opentelemetry_otlp::Protocol;
use opentelemetry_otlp::SpanExporter;
use opentelemetry_otlp::WithExportConfig as _;
use opentelemetry_otlp::WithHttpConfig as _;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::Sampler;
use opentelemetry_sdk::trace::SdkTracerProvider;

use super::Error;
use crate::client::TraceTransport;
use crate::config::Traces;

/// Path of the receiver for traces.
const PATH: &str = "/v1/traces";

/// Starts the export of traces, if the settings name a receiver.
pub(super) fn start(config: &Traces) -> Result<Option<SdkTracerProvider>, Error> {
    let Some(endpoint) = &config.endpoint else { return Ok(None) };
    let url = if endpoint.ends_with(PATH) { endpoint.clone() } else { format!("{endpoint}{PATH}") };
    let exporter = SpanExporter::builder()
        .with_http()
        .with_protocol(Protocol::HttpBinary)
        .with_endpoint(url)
        .with_http_client(TraceTransport::default())
        .build()
        .map_err(|error| Error::Other(format!("traces cannot be exported: {error}")))?;
    let sampler = Sampler::ParentBased(Box::new(Sampler::TraceIdRatioBased(config.sample.as_ratio())));
    let provider = SdkTracerProvider::builder().with_batch_exporter(exporter).with_sampler(sampler);
    Ok(Some(provider.with_resource(resource()).build()))
}

/// Describes this server.
fn resource() -> Resource {
    let version = KeyValue::new("service.version", env!("CARGO_PKG_VERSION"));
    let resource = Resource::builder().with_attribute(version);
    match std::env::var_os("OTEL_SERVICE_NAME") {
        Some(_) => resource.build(),
        None => resource.with_service_name(env!("CARGO_PKG_NAME")).build(),
    }
}
