//! The request that a thread works for: its id, and its trace if it has one.
//!
//! A trace shows where the time of a request went (OpenTelemetry): one span for the request, and below it one for each stage. A stage
//! gets the trace through no parameter. [`RequestScope::enter`] puts the request into a variable of the thread whenever its code runs,
//! and [`span`] looks there. For a request without a trace, that is all that a span costs.

use std::cell::RefCell;
use std::fmt::Display;
use std::sync::Arc;

use opentelemetry::Context;
use opentelemetry::KeyValue;
use opentelemetry::propagation::Extractor;
use opentelemetry::propagation::TextMapPropagator as _;
use opentelemetry::trace::Span as _;
use opentelemetry::trace::SpanKind;
use opentelemetry::trace::Status;
use opentelemetry::trace::TraceContextExt as _;
use opentelemetry::trace::Tracer as _;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::SdkTracer;

use crate::base::RequestId;

thread_local!(static CURRENT: RefCell<Option<RequestScope>> = const { RefCell::new(None) });

/// The caller's own trace in the headers `traceparent` and `tracestate` (<https://www.w3.org/TR/trace-context/>).
#[derive(Clone, Copy)]
pub struct CallerTrace<'a> {
    /// The header `traceparent`.
    pub parent: Option<&'a str>,
    /// The header `tracestate`.
    pub state: Option<&'a str>,
}

impl CallerTrace<'_> {
    fn context(self) -> Context {
        match self.parent {
            Some(_) => TraceContextPropagator::new().extract_with_context(&Context::new(), &self),
            None => Context::new(),
        }
    }

    /// Returns the id of the trace, if the header is valid.
    pub fn id(self) -> Option<String> {
        let context = self.context();
        let id = context.span().span_context().trace_id();
        context.has_active_span().then(|| id.to_string())
    }
}

impl Extractor for CallerTrace<'_> {
    fn get(&self, name: &str) -> Option<&str> {
        match name {
            "traceparent" => self.parent,
            "tracestate" => self.state,
            _ => None,
        }
    }

    fn keys(&self) -> Vec<&str> {
        vec!["traceparent", "tracestate"]
    }
}

/// Trace of one request.
pub struct RequestTrace {
    tracer: SdkTracer,
    /// Contains the span of the request.
    context: Context,
}

impl RequestTrace {
    /// Begins the trace of a request. Returns `None` if the request is not in the sample.
    pub fn begin(tracer: &SdkTracer, caller: CallerTrace<'_>) -> Option<Arc<Self>> {
        let parent = caller.context();
        let span =
            tracer.span_builder("request").with_kind(SpanKind::Server).start_with_context(tracer, &parent);
        let is_sampled = span.span_context().is_sampled();
        is_sampled.then(|| Arc::new(Self { tracer: tracer.clone(), context: parent.with_span(span) }))
    }

    /// Returns the id of the trace.
    pub fn id(&self) -> String {
        self.context.span().span_context().trace_id().to_string()
    }

    /// Ends the span of the request. `error` is the error code, if the server is to blame.
    pub fn end(&self, name: &'static str, error: Option<&str>, attributes: Vec<KeyValue>) {
        let span = self.context.span();
        span.update_name(name);
        span.set_attributes(attributes);
        if let Some(error) = error {
            span.set_status(Status::error(error.to_owned()));
        }
        span.end();
    }
}

/// The request that code runs for.
#[derive(Clone)]
pub struct RequestScope {
    /// Id of the request.
    pub id: RequestId,
    /// Trace of the request, if it has one.
    pub trace: Option<Arc<RequestTrace>>,
}

impl RequestScope {
    /// Makes this the request that the thread works for, until the result is dropped.
    pub fn enter(&self) -> Entered {
        Entered(CURRENT.replace(Some(self.clone())))
    }
}

/// Restores the previous request of the thread when it is dropped.
pub struct Entered(Option<RequestScope>);

impl Drop for Entered {
    fn drop(&mut self) {
        CURRENT.replace(self.0.take());
    }
}

/// Returns the request that this thread works for.
pub fn current() -> Option<RequestScope> {
    // The variable is gone while the thread ends.
    CURRENT.try_with(|current| current.borrow().clone()).ok().flatten()
}

/// A stage of a traced request. It ends when this is dropped, on any thread.
pub struct Span(Option<Box<opentelemetry_sdk::trace::Span>>);

/// Begins a stage of the request that this thread works for.
pub fn span(name: &'static str) -> Span {
    let begun = CURRENT.try_with(|current| {
        let current = current.borrow();
        let trace = current.as_ref()?.trace.as_ref()?;
        Some(Box::new(trace.tracer.span_builder(name).start_with_context(&trace.tracer, &trace.context)))
    });
    // The variable is gone while the thread ends.
    Span(begun.ok().flatten())
}

impl Span {
    /// Adds a property. `value` is only called if there is a trace.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: impl FnOnce() -> String) -> Self {
        if let Some(span) = &mut self.0 {
            span.set_attribute(KeyValue::new(name, value()));
        }
        self
    }

    /// Marks the stage as failed.
    pub fn fail(&mut self, error: &dyn Display) {
        if let Some(span) = &mut self.0 {
            span.set_status(Status::error(error.to_string()));
        }
    }
}

#[cfg(test)]
#[path = "trace_tests.rs"]
mod tests;
