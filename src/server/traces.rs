//! Exports the traces of requests over OTLP, the protocol of OpenTelemetry.

use opentelemetry::KeyValue;
use opentelemetry_otlp::Protocol;
use opentelemetry_otlp::SpanExporter;
use opentelemetry_otlp::WithExportConfig as _;
use opentelemetry_otlp::WithHttpConfig as _;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::resource::TelemetryResourceDetector;
use opentelemetry_sdk::trace::BatchConfigBuilder;
use opentelemetry_sdk::trace::BatchSpanProcessor;
use opentelemetry_sdk::trace::Sampler;
use opentelemetry_sdk::trace::SdkTracerProvider;

use super::Error;
use super::trace_variables::TraceExport;
use holdall_core::client::TraceTransport;
use holdall_core::config::Traces;

/// Starts the export of traces, if the settings or the variables of OpenTelemetry name a receiver.
pub(super) fn start(config: &Traces) -> Result<Option<SdkTracerProvider>, Error> {
    let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
    let variables = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
    let (export, warnings) = TraceExport::read(config, variables);
    for warning in warnings {
        tracing::warn!("{warning}");
    }
    let Some(export) = export else { return Ok(None) };
    let exporter = SpanExporter::builder()
        .with_http()
        .with_protocol(Protocol::HttpBinary)
        .with_endpoint(export.url)
        .with_timeout(export.timeout)
        .with_http_client(TraceTransport::new(export.timeout, export.headers, export.uses_gzip))
        .build()
        .map_err(|error| Error::Other(format!("traces cannot be exported: {error}")))?;
    let batches = BatchConfigBuilder::default()
        .with_scheduled_delay(export.delay)
        .with_max_queue_size(export.queue_spans)
        .with_max_export_batch_size(export.batch_spans);
    let processor = BatchSpanProcessor::builder(exporter).with_batch_config(batches.build()).build();
    let share = Sampler::TraceIdRatioBased(export.sampling.ratio);
    let sampler = if export.sampling.follows_caller { Sampler::ParentBased(Box::new(share)) } else { share };
    let attributes = export.resource.into_iter().map(|(name, value)| KeyValue::new(name, value));
    let resource = Resource::builder_empty()
        .with_detector(Box::new(TelemetryResourceDetector))
        .with_attributes(attributes);
    let provider = SdkTracerProvider::builder().with_span_processor(processor).with_sampler(sampler);
    Ok(Some(provider.with_resource(resource.build()).build()))
}
