//! Combines the settings of traces with the standard variables of OpenTelemetry.
//!
//! Platforms set these variables for all programs, so none of them stops the start. Each one that is not followed gets a
//! warning. Warnings do not repeat headers and URLs, which can contain keys.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use percent_encoding::percent_decode_str;

use holdall_core::client::HeaderList;
use holdall_core::client::Uri;
use holdall_core::client::text_header;
use holdall_core::config::Traces;
use holdall_core::config::unquoted;

/// Path of the receiver for traces.
const PATH: &str = "/v1/traces";

/// Receiver that the specification names as the default.
const DEFAULT_RECEIVER: &str = "http://localhost:4318";

/// Maximum of all times in milliseconds: an hour. It also stands for a timeout of 0, which means no limit.
const MILLIS_MAX: u64 = 3_600_000;

/// Maximum number of waiting spans. The queue is allocated at the start, with some hundred bytes for each.
const SPANS_MAX: u64 = 1 << 18;

/// Limits that the library reads itself.
const SPAN_LIMITS: [&str; 3] =
    ["OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT", "OTEL_SPAN_EVENT_COUNT_LIMIT", "OTEL_SPAN_LINK_COUNT_LIMIT"];

/// Description of the export of traces.
pub(super) struct TraceExport {
    pub(super) url: String,
    pub(super) headers: HeaderList,
    pub(super) uses_gzip: bool,
    pub(super) timeout: Duration,
    pub(super) sampling: TraceSampling,
    /// Attributes that describe this server.
    pub(super) resource: BTreeMap<String, String>,
    /// Time between two batches.
    pub(super) delay: Duration,
    pub(super) queue_spans: usize,
    pub(super) batch_spans: usize,
}

/// Choice of the requests that are traced.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct TraceSampling {
    pub(super) ratio: f64,
    /// `true` if a client that sends its own trace decides itself.
    pub(super) follows_caller: bool,
}

/// The variables that have not been read yet.
struct OtelVariables {
    unread: BTreeMap<String, String>,
    warnings: Vec<String>,
}

impl TraceExport {
    /// Returns the export, if there is one, and the warnings for the log.
    pub(super) fn read(
        config: &Traces,
        variables: impl Iterator<Item = (String, String)>,
    ) -> (Option<Self>, Vec<String>) {
        let variables = variables.filter(|(name, _)| name.starts_with("OTEL_"));
        let variables = variables.map(|(name, value)| (name, unquoted(value.trim()).to_owned()));
        let unread = variables.filter(|(_, value)| !value.is_empty()).collect();
        let mut variables = OtelVariables { unread, warnings: Vec::new() };
        let export = variables.receiver(config).map(|url| variables.export(config, url));
        (export, variables.warnings)
    }
}

impl OtelVariables {
    /// Reads a variable whose value is one or several names, in which case does not matter.
    fn take_choice(&mut self, name: &str) -> Option<String> {
        self.unread.remove(name).map(|value| value.to_ascii_lowercase())
    }

    /// Reads an option of the exporter, and returns its variable too. The variable for traces takes precedence.
    fn take_option(&mut self, option: &str) -> Option<(String, String)> {
        let names = [format!("OTEL_EXPORTER_OTLP_TRACES_{option}"), format!("OTEL_EXPORTER_OTLP_{option}")];
        let [own, general] = names.map(|name| self.unread.remove_entry(&name));
        own.or(general)
    }

    fn warn(&mut self, warning: impl Into<String>) {
        self.warnings.push(warning.into());
    }

    /// Returns the URL that gets the traces; `None` if there are no traces.
    fn receiver(&mut self, config: &Traces) -> Option<String> {
        let is_disabled = self.take_choice("OTEL_SDK_DISABLED");
        let exporters = self.take_choice("OTEL_TRACES_EXPORTER");
        if is_disabled.as_deref() == Some("true") || exporters.as_deref() == Some("none") {
            if config.endpoint.is_some() {
                self.warn("OTEL_SDK_DISABLED or OTEL_TRACES_EXPORTER turns traces off, although traces.endpoint is set");
            }
            return None;
        }
        if let Some(value) = is_disabled.filter(|value| value != "false") {
            self.warn(format!("OTEL_SDK_DISABLED={value} is neither true nor false, and counts as false"));
        }
        let (otlp, others): (Vec<_>, Vec<_>) = names(exporters.as_deref()).partition(|name| *name == "otlp");
        if !others.is_empty() {
            self.warn(format!(
                "OTEL_TRACES_EXPORTER: only otlp and none are supported, not {}",
                others.join(", ")
            ));
        }
        let (named, protocol) = (self.take_option("ENDPOINT"), self.take_option("PROTOCOL"));
        let is_grpc = protocol.as_ref().is_some_and(|(_, value)| value.eq_ignore_ascii_case("grpc"));
        if let Some((name, value)) =
            protocol.filter(|(_, value)| !value.eq_ignore_ascii_case("http/protobuf"))
        {
            let result = match is_grpc && config.endpoint.is_none() {
                true => "there are no traces. Use http/protobuf, whose port is usually 4318",
                false => "traces use http/protobuf",
            };
            self.warn(format!("{name}={value} is not supported; {result}"));
        }
        if let Some(endpoint) = &config.endpoint {
            if let Some((name, _)) = named {
                self.warn(format!("{name} has no effect, because traces.endpoint is set"));
            }
            return Some(if endpoint.ends_with(PATH) {
                endpoint.clone()
            } else {
                format!("{endpoint}{PATH}")
            });
        }
        match named {
            _ if is_grpc || (otlp.is_empty() && !others.is_empty()) => None,
            Some((name, url)) => self.checked_url(&name, url),
            None if !otlp.is_empty() => Some(format!("{DEFAULT_RECEIVER}{PATH}")),
            None if self.unread.is_empty() => None,
            None => {
                self.warn("the OTEL_ variables have no effect without traces.endpoint or OTEL_EXPORTER_OTLP_ENDPOINT");
                None
            }
        }
    }

    /// The variable for traces has the complete URL. The general one has the base for all signals.
    fn checked_url(&mut self, name: &str, url: String) -> Option<String> {
        let url =
            if name.contains("_TRACES_") { url } else { format!("{}{PATH}", url.trim_end_matches('/')) };
        let is_http = url.parse::<Uri>().is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
        if !is_http {
            self.warn(format!("{name} is not a URL such as {DEFAULT_RECEIVER}; there are no traces"));
        }
        is_http.then_some(url)
    }

    fn export(&mut self, config: &Traces, url: String) -> TraceExport {
        let mut number = |name: &str, bounds: RangeInclusive<u64>, default: u64| {
            let variable = self.unread.remove_entry(name);
            self.number(variable, bounds, default)
        };
        let delay = Duration::from_millis(number("OTEL_BSP_SCHEDULE_DELAY", 1..=MILLIS_MAX, 5000));
        let queue_spans = number("OTEL_BSP_MAX_QUEUE_SIZE", 1..=SPANS_MAX, 2048) as usize;
        let batch_spans = number("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 1..=SPANS_MAX, 512) as usize;
        let batch_timeout = number("OTEL_BSP_EXPORT_TIMEOUT", 0..=MILLIS_MAX, 30_000);
        for name in SPAN_LIMITS {
            number(name, 0..=u32::MAX.into(), 128);
        }
        let timeout = self.take_option("TIMEOUT");
        let timeouts = [self.number(timeout, 0..=MILLIS_MAX, 10_000), batch_timeout];
        let timeout = Duration::from_millis(
            timeouts.into_iter().filter(|limit| *limit > 0).min().unwrap_or(MILLIS_MAX),
        );
        let (headers, uses_gzip) = (self.headers(), self.uses_gzip());
        let (sampling, resource) = (self.sampling(config), self.resource());
        self.warn_about_the_rest();
        TraceExport { url, headers, uses_gzip, timeout, sampling, resource, delay, queue_spans, batch_spans }
    }

    fn number(
        &mut self,
        variable: Option<(String, String)>,
        bounds: RangeInclusive<u64>,
        default: u64,
    ) -> u64 {
        let Some((name, value)) = variable else { return default };
        value.parse().ok().filter(|number| bounds.contains(number)).unwrap_or_else(|| {
            let (least, most) = bounds.into_inner();
            self.warn(format!("{name}={value} is not a number from {least} to {most}; {default} is used"));
            default
        })
    }

    /// Parses `name=value,name=value` with percent-encoded values.
    fn pairs(
        &mut self,
        variable: Option<(String, String)>,
        is_valid: fn(&str, &str) -> bool,
    ) -> Vec<(String, String)> {
        let Some((variable, text)) = variable else { return Vec::new() };
        let pair = |entry: &str| {
            let (name, value) = entry.split_once('=')?;
            let (name, value) = (name.trim(), percent_decode_str(value.trim()).decode_utf8().ok()?);
            (!name.is_empty() && is_valid(name, &value)).then(|| (name.to_owned(), value.into_owned()))
        };
        let pairs: Vec<_> = names(Some(&text)).map(pair).collect();
        if let Some(place) = pairs.iter().position(Option::is_none) {
            self.warn(format!(
                "{variable}: entry {} is not a valid name=value pair; such entries are left out",
                place + 1
            ));
        }
        pairs.into_iter().flatten().collect()
    }

    fn headers(&mut self) -> HeaderList {
        let variable = self.take_option("HEADERS");
        let headers = self.pairs(variable, |name, value| {
            name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte))
                && !value.contains(char::is_control)
        });
        headers.into_iter().map(|(name, value)| text_header(&name.to_ascii_lowercase(), value)).collect()
    }

    fn uses_gzip(&mut self) -> bool {
        let Some((name, value)) = self.take_option("COMPRESSION") else { return false };
        let is_gzip = value.eq_ignore_ascii_case("gzip");
        if !is_gzip && !value.eq_ignore_ascii_case("none") {
            self.warn(format!("{name}={value} is neither gzip nor none; traces are not compressed"));
        }
        is_gzip
    }

    fn sampling(&mut self, config: &Traces) -> TraceSampling {
        let own = TraceSampling { ratio: config.sample.as_ratio(), follows_caller: true };
        let Some(sampler) = self.take_choice("OTEL_TRACES_SAMPLER") else { return own };
        let argument = self.unread.remove("OTEL_TRACES_SAMPLER_ARG");
        if config.sample != Traces::default().sample {
            self.warn("OTEL_TRACES_SAMPLER has no effect, because traces.sample is set");
            return own;
        }
        let root = sampler.strip_prefix("parentbased_");
        let ratio = match (root.unwrap_or(&sampler), argument) {
            ("always_on", _) | ("traceidratio", None) => 1.0,
            ("always_off", _) => 0.0,
            ("traceidratio", Some(text)) => {
                text.parse::<f64>().ok().filter(|ratio| (0.0..=1.0).contains(ratio)).unwrap_or_else(|| {
                    self.warn(format!(
                        "OTEL_TRACES_SAMPLER_ARG={text} is not a number from 0 to 1; 1 is used"
                    ));
                    1.0
                })
            }
            _ => {
                self.warn(format!(
                    "OTEL_TRACES_SAMPLER={sampler} is not supported; parentbased_always_on is used"
                ));
                return own;
            }
        };
        TraceSampling { ratio, follows_caller: root.is_some() }
    }

    fn resource(&mut self) -> BTreeMap<String, String> {
        let own = [("service.name", env!("CARGO_PKG_NAME")), ("service.version", env!("CARGO_PKG_VERSION"))];
        let mut resource = BTreeMap::from(own.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let attributes = self.unread.remove_entry("OTEL_RESOURCE_ATTRIBUTES");
        resource.extend(self.pairs(attributes, |_, _| true));
        resource
            .extend(self.unread.remove("OTEL_SERVICE_NAME").map(|name| ("service.name".to_owned(), name)));
        resource
    }

    fn warn_about_the_rest(&mut self) {
        if let Some(list) = self.take_choice("OTEL_PROPAGATORS") {
            // The server passes no baggage on, because it calls no other traced service.
            let wanted: Vec<_> = names(Some(&list)).filter(|name| *name != "baggage").collect();
            if wanted != ["tracecontext"] {
                self.warn(format!("OTEL_PROPAGATORS={list} is not supported; tracecontext is used"));
            }
        }
        for (name, value) in std::mem::take(&mut self.unread) {
            let advice = match name.as_str() {
                "OTEL_METRICS_EXPORTER" | "OTEL_LOGS_EXPORTER" if value.eq_ignore_ascii_case("none") => {
                    continue;
                }
                "OTEL_TRACES_SAMPLER_ARG" => " without OTEL_TRACES_SAMPLER",
                _ if name.ends_with("_CLIENT_CERTIFICATE") => "; use outgoing.certificate",
                _ if name.ends_with("_CLIENT_KEY") => "; use outgoing.key",
                _ if name.ends_with("_CERTIFICATE") => "; use outgoing.ca",
                _ if name.contains("METRIC") || name.contains("LOGS") => "; only traces are exported",
                _ => "",
            };
            self.warn(format!("{name} has no effect{advice}"));
        }
    }
}

/// Returns the entries of a list with commas.
fn names(list: Option<&str>) -> impl Iterator<Item = &str> {
    list.unwrap_or_default().split(',').map(str::trim).filter(|name| !name.is_empty())
}

#[cfg(test)]
#[path = "trace_variables_tests.rs"]
mod tests;
