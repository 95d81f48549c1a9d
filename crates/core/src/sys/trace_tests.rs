#![allow(clippy::unwrap_used, reason = "tests")]

use opentelemetry::trace::TracerProvider as _;
use opentelemetry_sdk::trace::InMemorySpanExporter;
use opentelemetry_sdk::trace::Sampler;
use opentelemetry_sdk::trace::SdkTracerProvider;

use super::*;

const PARENT: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

fn caller(parent: &str) -> CallerTrace<'_> {
    CallerTrace { parent: Some(parent), state: None }
}

fn provider(sampler: Sampler) -> (SdkTracerProvider, InMemorySpanExporter) {
    let exporter = InMemorySpanExporter::default();
    let sampler = Sampler::ParentBased(Box::new(sampler));
    let provider = SdkTracerProvider::builder().with_simple_exporter(exporter.clone()).with_sampler(sampler);
    (provider.build(), exporter)
}

#[test]
fn stages_are_below_the_request_on_all_threads() {
    let (provider, exporter) = provider(Sampler::AlwaysOff);
    let trace = RequestTrace::begin(&provider.tracer("test"), caller(PARENT)).unwrap();
    assert_eq!(trace.id(), "0af7651916cd43dd8448eb211c80319c");
    let scope = RequestScope { id: RequestId(7), trace: Some(Arc::clone(&trace)) };
    {
        let _entered = scope.enter();
        let mut stage = span("read").with("volume", || "one".to_owned());
        std::thread::spawn(move || stage.fail(&"it broke")).join().unwrap();
        assert_eq!(current().unwrap().id, RequestId(7));
    }
    assert!(current().is_none());
    drop(span("of no request"));
    trace.end("GetObject", None, vec![KeyValue::new("request_id", "7")]);
    let spans = exporter.get_finished_spans().unwrap();
    let [stage, request] = &*spans else { panic!("{spans:?}") };
    assert_eq!((&*stage.name, &*request.name), ("read", "GetObject"));
    assert_eq!(stage.parent_span_id, request.span_context.span_id());
    assert_eq!(request.parent_span_id.to_string(), "b7ad6b7169203331");
    assert_eq!(stage.status, Status::error("it broke"));
}

#[test]
fn the_caller_decides_if_it_has_a_trace() {
    let (provider, exporter) = provider(Sampler::AlwaysOn);
    let tracer = provider.tracer("test");
    let unsampled = PARENT.replace("-01", "-00");
    assert!(RequestTrace::begin(&tracer, caller(&unsampled)).is_none());
    // A header that is not valid is no decision.
    for invalid in ["", "00-xyz", &PARENT[..40]] {
        assert!(RequestTrace::begin(&tracer, caller(invalid)).is_some(), "{invalid}");
        assert_eq!(caller(invalid).id(), None);
    }
    assert_eq!(caller(&unsampled).id().as_deref(), Some("0af7651916cd43dd8448eb211c80319c"));
    assert_eq!(exporter.get_finished_spans().unwrap().len(), 3);
}
