//! Logging. The log goes to standard error, because standard output is for the output of commands. The audit
//! log may have its own file.

use std::io::IsTerminal as _;
use std::panic::PanicHookInfo;
use std::sync::Arc;

use parking_lot::RwLock;
use tracing::Event;
use tracing::Subscriber;
use tracing::span::Attributes;
use tracing::span::Id;
use tracing::span::Record as SpanRecord;
use tracing_subscriber::Layer;
use tracing_subscriber::Registry;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt;
use tracing_subscriber::fmt::FmtContext;
use tracing_subscriber::fmt::FormatEvent;
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::DefaultFields;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::layer::Context;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::reload;
use tracing_subscriber::util::SubscriberInitExt as _;

use super::audit_file;
use super::audit_file::AuditFlushGuard;
use super::recent_log::RecentLog;
use holdall_core::base::Escaping;
use holdall_core::config::Audit;
use holdall_core::config::Level;
use holdall_core::config::Log;
use holdall_core::config::Records;
use holdall_core::sys::trace;
use holdall_core::sys::trace::RequestScope;
use holdall_service::iam::audit;

/// Log target of the access log (`http::access_log`).
pub(super) const ACCESS: &str = "holdall::access";

/// The running log. The caller must keep it until the process ends.
pub struct RunningLog {
    /// Filters, which can change while the process runs.
    pub filters: LogFilters,
    _flush_guard: Option<AuditFlushGuard>,
}

/// Filters of the server log and the audit log.
#[derive(Clone)]
pub struct LogFilters {
    /// Events of all destinations.
    all: reload::Handle<Targets, Registry>,
    server_log: SharedFilter,
    /// `None` if the audit log has no file.
    audit_file: Option<SharedFilter>,
}

/// Filter of one destination.
type SharedFilter = Arc<RwLock<Targets>>;

impl LogFilters {
    /// Applies the level of the log, whether it has every request, and the kinds of audit records.
    pub fn apply(&self, log: &Log, records: Option<Records>) {
        let records = Audit::records_or_default(records, self.audit_file.is_some());
        *self.server_log.write() = match (&self.audit_file, records) {
            // Strangers can fill the file and its queue with refusals, which must not erase the record of a change.
            (Some(_), Records::All) => with_audit(filter(log), Records::Changes, true),
            (file, _) => with_audit(filter(log), records, file.is_none()),
        };
        if let Some(audit_file) = &self.audit_file {
            *audit_file.write() = with_audit(Targets::new(), records, true);
        }
        // This fails only if the log has ended.
        let _ = self.all.reload(with_audit(filter(log), records, true));
    }
}

/// Starts logging for the process.
///
/// # Errors
/// Logging was already started, or the audit file cannot be written.
pub fn start(log: &Log, audit: &Audit) -> Result<RunningLog, String> {
    let (all, handle) = reload::Layer::new(Targets::new());
    let (records, flush_guard) = audit_file::start(audit).map_err(|error| error.to_string())?.unzip();
    let filters = LogFilters {
        all: handle,
        server_log: SharedFilter::default(),
        audit_file: records.is_some().then(SharedFilter::default),
    };
    let audited = records.zip(filters.audit_file.clone()).map(|(records, filter)| Destination {
        layer: fmt::layer()
            .json()
            .flatten_event(true)
            .with_writer(move || records.clone())
            .map_event_format(JsonLine),
        filter,
    });
    let registry = tracing_subscriber::registry().with(all).with(audited).with(RecentLog);
    let filter = Arc::clone(&filters.server_log);
    let started = match log.json {
        true => {
            let layer = fmt::layer().json().flatten_event(true).with_writer(std::io::stderr);
            let layer = layer.map_event_format(JsonLine);
            registry.with(Destination { layer, filter }).try_init()
        }
        false => {
            let layer = text_layer(std::io::stderr().is_terminal()).with_writer(std::io::stderr);
            registry.with(Destination { layer, filter }).try_init()
        }
    };
    started.map_err(|error| error.to_string())?;
    filters.apply(log, audit.records);
    std::panic::set_hook(Box::new(log_panic));
    Ok(RunningLog { filters, _flush_guard: flush_guard })
}

/// Returns the format of the text log.
fn text_layer<S>(has_colors: bool) -> fmt::Layer<S, PrintableFields, TextLine>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
{
    let line = TextLine(fmt::format().with_ansi(has_colors));
    fmt::layer().with_ansi(has_colors).fmt_fields(PrintableFields).event_format(line)
}

/// Modules that log under the name that they had in a release: the beginning of the path, and the beginning of the target.
const RELEASED_TARGETS: [(&str, &str); 4] = [
    ("local::membership", "store::volumes::membership"),
    ("local", "store::volumes::local"),
    ("recovery", "store"),
    ("resources", "store"),
];

/// Returns the target that replaces one in an internal crate, so that filters and alerts on `holdall::store` do not depend on the
/// crate of a module.
fn stable_target(target: &str) -> Option<String> {
    let (_, module) = target.split_once("::").filter(|(name, _)| name.starts_with("holdall_"))?;
    let moved = RELEASED_TARGETS.iter().find_map(|(now, then)| Some((*then, module.strip_prefix(now)?)));
    let (start, rest) = moved.unwrap_or(("", module));
    Some(format!("holdall::{start}{rest}"))
}

/// Gives the line of an event its stable target. `before` is the text in front of the target.
fn with_stable_target(line: String, before: &str, event: &Event<'_>) -> String {
    let target = event.metadata().target();
    match stable_target(target) {
        Some(stable) => line.replacen(&format!("{before}{target}"), &format!("{before}{stable}"), 1),
        None => line,
    }
}

/// Format of an event in the text log.
struct TextLine(fmt::format::Format);

impl<S, N> FormatEvent<S, N> for TextLine
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> std::fmt::Result {
        let mut line = String::with_capacity(256);
        self.0.format_event(context, Writer::new(&mut line), event)?;
        writer.write_str(&with_stable_target(line, "", event))
    }
}

/// Returns the filter of the server log, without audit records.
///
/// Libraries log from level `warn`, or from `info` if this server logs at `debug`. They never log at lower
/// levels, because those messages contain headers with signatures.
fn filter(log: &Log) -> Targets {
    let level = level(log.level);
    let access = if log.access || level >= LevelFilter::DEBUG { LevelFilter::INFO } else { LevelFilter::OFF };
    let libraries =
        if level >= LevelFilter::DEBUG { LevelFilter::INFO } else { level.min(LevelFilter::WARN) };
    Targets::new()
        .with_default(libraries)
        // A target matches by its beginning, so this includes the internal crates.
        .with_target(env!("CARGO_PKG_NAME"), level)
        .with_target(ACCESS, access)
}

/// A log with the events that it takes.
///
/// `Layer::with_filter` must not be used for this: after each `tracing::enabled!` that returns `false`, it loses the
/// next event (tokio-rs/tracing#2519).
struct Destination<L> {
    layer: L,
    filter: SharedFilter,
}

impl<S: Subscriber, L: Layer<S>> Layer<S> for Destination<L> {
    fn on_event(&self, event: &Event<'_>, context: Context<'_, S>) {
        let metadata = event.metadata();
        if self.filter.read().would_enable(metadata.target(), metadata.level()) {
            self.layer.on_event(event, context);
        }
    }

    // Events are formatted with the fields of their spans, which the layer must have seen.
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, S>) {
        self.layer.on_new_span(attributes, id, context);
    }

    fn on_record(&self, span: &Id, values: &SpanRecord<'_>, context: Context<'_, S>) {
        self.layer.on_record(span, values, context);
    }
}

/// Format of the message and the fields in the text log. It escapes control characters, so each event is one line.
struct PrintableFields;

impl<'writer> FormatFields<'writer> for PrintableFields {
    fn format_fields<R: RecordFields>(&self, writer: Writer<'writer>, fields: R) -> std::fmt::Result {
        DefaultFields::new().format_fields(Writer::new(&mut Escaping(writer)), fields)
    }
}

/// Format of a log with one JSON object in each line. `docs/reference/logs.md` lists the fields.
///
/// It adds two things to the format of the library: the date in the field `@timestamp`, which data streams of Elasticsearch require, and
/// the ids of the request that the thread works for.
struct JsonLine<F>(F);

impl<S, N, F> FormatEvent<S, N> for JsonLine<F>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> std::fmt::Result {
        let mut line = String::with_capacity(512);
        self.0.format_event(context, Writer::new(&mut line), event)?;
        let line = with_stable_target(line, "\"target\":\"", event);
        writer.write_str(&with_request(line.trim_end(), trace::current()))?;
        writer.write_char('\n')
    }
}

/// Adds date and ids to a JSON object. Events that are about another request have its ids already.
fn with_request(line: &str, request: Option<RequestScope>) -> String {
    let Some(fields) = line.strip_prefix('{').and_then(|line| line.strip_suffix('}')) else {
        return line.to_owned();
    };
    let date = fields.strip_prefix("\"timestamp\":\"").and_then(|rest| rest.split('"').next());
    let date = date.map(|date| format!("\"@timestamp\":\"{date}\",")).unwrap_or_default();
    let request = request.filter(|_| !fields.contains("\"request_id\":"));
    let ids = request.map(|RequestScope { id, trace }| {
        let trace = trace.map(|trace| format!(",\"trace_id\":\"{}\"", trace.id()));
        format!(",\"request_id\":\"{id}\"{}", trace.unwrap_or_default())
    });
    format!("{{{date}{fields}{}}}", ids.unwrap_or_default())
}

/// Adds the audit records of the configured kinds to a filter, or removes them if the audit log goes
/// elsewhere.
fn with_audit(filter: Targets, records: Records, is_here: bool) -> Targets {
    let level = |is_included| if is_here && is_included { LevelFilter::INFO } else { LevelFilter::OFF };
    filter
        .with_target(audit::CHANGES, level(records.has_changes()))
        .with_target(audit::REFUSALS, level(records.has_refusals()))
}

/// Logs a panic as an error, so that operators find it with all other errors.
fn log_panic(panic: &PanicHookInfo<'_>) {
    let place = panic.location().map(ToString::to_string).unwrap_or_default();
    let backtrace = std::backtrace::Backtrace::capture();
    let message = panic.payload_as_str().unwrap_or("(no message)");
    tracing::error!(place, %backtrace, "a thread panicked: {message}");
}

const fn level(level: Level) -> LevelFilter {
    match level {
        Level::Error => LevelFilter::ERROR,
        Level::Warn => LevelFilter::WARN,
        Level::Info => LevelFilter::INFO,
        Level::Debug => LevelFilter::DEBUG,
        Level::Trace => LevelFilter::TRACE,
    }
}

#[cfg(test)]
#[path = "telemetry_targets_tests.rs"]
mod targets_tests;
#[cfg(test)]
#[path = "telemetry_tests.rs"]
mod tests;
