#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const RECEIVER: &str = "EXPORTER_OTLP_ENDPOINT=http://collector.invalid:4318/base/";

/// Reads variables of the form `NAME=value`, without `OTEL_`. This sends no request.
fn read(config: &Traces, variables: &[&str]) -> (Option<TraceExport>, String) {
    let pairs = variables.iter().map(|variable| variable.split_once('=').unwrap());
    let (export, warnings) =
        TraceExport::read(config, pairs.map(|(name, value)| (format!("OTEL_{name}"), value.to_owned())));
    (export, warnings.join("\n"))
}

fn with_receiver(variables: &[&str]) -> (TraceExport, String) {
    let (export, warnings) = read(&Traces::default(), &[&[RECEIVER], variables].concat());
    (export.unwrap(), warnings)
}

#[test]
fn the_receiver_comes_from_the_setting_or_from_the_variables() {
    let (general, own) =
        (Some("http://collector.invalid:4318/base/v1/traces"), Some("http://own.invalid/v1/traces"));
    let cases: [(bool, &[&str], Option<&str>, &str); 14] = [
        (false, &[], None, ""),
        (false, &[RECEIVER, "SDK_DISABLED=", "EXPORTER_OTLP_PROTOCOL=http/protobuf"], general, ""),
        (
            false,
            &[RECEIVER, "EXPORTER_OTLP_TRACES_ENDPOINT=https://t.invalid/x"],
            Some("https://t.invalid/x"),
            "",
        ),
        (false, &["TRACES_EXPORTER=otlp"], Some("http://localhost:4318/v1/traces"), ""),
        (false, &[RECEIVER, "SDK_DISABLED=TRUE"], None, ""),
        (false, &[RECEIVER, "SDK_DISABLED=1"], general, "counts as false"),
        (false, &[RECEIVER, "TRACES_EXPORTER=zipkin"], None, "not zipkin"),
        (
            false,
            &[RECEIVER, "EXPORTER_OTLP_PROTOCOL=grpc"],
            None,
            "grpc is not supported; there are no traces",
        ),
        (false, &[RECEIVER, "EXPORTER_OTLP_TRACES_PROTOCOL=http/json"], general, "traces use http/protobuf"),
        (false, &["EXPORTER_OTLP_ENDPOINT=collector:4317"], None, "is not a URL"),
        (false, &["SERVICE_NAME=photos"], None, "no effect without traces.endpoint"),
        (true, &[RECEIVER], own, "because traces.endpoint is set"),
        (true, &["EXPORTER_OTLP_PROTOCOL=grpc"], own, "traces use http/protobuf"),
        (true, &["TRACES_EXPORTER=none"], None, "turns traces off"),
    ];
    for (is_set, variables, url, warning) in cases {
        let config =
            Traces { endpoint: is_set.then(|| "http://own.invalid".to_owned()), ..Traces::default() };
        let (export, warnings) = read(&config, variables);
        assert_eq!(export.map(|export| export.url).as_deref(), url, "{variables:?}");
        assert!(
            warnings.contains(warning) && warnings.is_empty() == warning.is_empty(),
            "{variables:?}: {warnings}"
        );
    }
}

#[test]
fn samplers_have_their_standard_meaning() {
    for (sampler, argument, ratio, follows_caller, warns) in [
        ("always_on", "", 1.0, false, false),
        ("ALWAYS_OFF", "", 0.0, false, false),
        ("traceidratio", "0.25", 0.25, false, false),
        ("parentbased_always_off", "", 0.0, true, false),
        ("parentbased_traceidratio", "0.5", 0.5, true, false),
        ("traceidratio", "2", 1.0, false, true),
        ("xray", "", 1.0, true, true),
        ("", "0.5", 1.0, true, true),
    ] {
        let (export, warnings) =
            with_receiver(&[&format!("TRACES_SAMPLER={sampler}"), &format!("TRACES_SAMPLER_ARG={argument}")]);
        assert_eq!(
            (export.sampling, !warnings.is_empty()),
            (TraceSampling { ratio, follows_caller }, warns),
            "{sampler}"
        );
    }
    let config = Traces { endpoint: None, sample: "50%".parse().unwrap() };
    let (export, warnings) = read(&config, &[RECEIVER, "TRACES_SAMPLER=always_off"]);
    assert_eq!(export.unwrap().sampling, TraceSampling { ratio: 0.5, follows_caller: true });
    assert!(warnings.contains("traces.sample"), "{warnings}");
}

#[test]
fn the_name_of_the_service_has_three_sources() {
    let attributes = "RESOURCE_ATTRIBUTES=service.name=a%20b, service.version=7,";
    let name = |variables: &[&str]| with_receiver(variables).0.resource["service.name"].clone();
    assert_eq!(
        [name(&[]), name(&[attributes]), name(&[attributes, "SERVICE_NAME=c"])],
        ["holdall", "a b", "c"]
    );
    assert_eq!(with_receiver(&[attributes]).0.resource["service.version"], "7");
}

#[test]
fn options_are_followed_or_named_in_a_warning() {
    let (export, warnings) = with_receiver(&[
        "EXPORTER_OTLP_HEADERS=Authorization=Basic%20a+b==",
        "EXPORTER_OTLP_TIMEOUT=1",
        "EXPORTER_OTLP_TRACES_TIMEOUT=2500",
        "EXPORTER_OTLP_COMPRESSION=gzip",
        "BSP_SCHEDULE_DELAY=100",
        "BSP_MAX_QUEUE_SIZE=64",
        "BSP_MAX_EXPORT_BATCH_SIZE=8",
        "PROPAGATORS=tracecontext,baggage",
        "METRICS_EXPORTER=none",
    ]);
    assert_eq!(
        (export.headers, warnings),
        (vec![text_header("authorization", "Basic a+b==")], String::new())
    );
    assert_eq!((export.timeout.as_millis(), export.delay.as_millis(), export.uses_gzip), (2500, 100, true));
    assert_eq!((export.queue_spans, export.batch_spans), (64, 8));
    assert_eq!(with_receiver(&["BSP_EXPORT_TIMEOUT=300"]).0.timeout.as_millis(), 300);
    for variable in [
        "EXPORTER_OTLP_HEADERS=a b=wonderful",
        "EXPORTER_OTLP_HEADERS=a=wonderful%0A",
        "EXPORTER_OTLP_TIMEOUT=10s",
        "EXPORTER_OTLP_COMPRESSION=zstd",
        "EXPORTER_OTLP_CERTIFICATE=/ca.pem",
        "BSP_MAX_QUEUE_SIZE=0",
        "BSP_MAX_QUEUE_SIZE=99999999999",
        "RESOURCE_ATTRIBUTES=name",
        "PROPAGATORS=b3",
        "METRICS_EXPORTER=otlp",
        "CONFIG_FILE=/otel.yaml",
    ] {
        let (export, warnings) = with_receiver(&[variable]);
        assert!(warnings.starts_with(&format!("OTEL_{}", variable.split('=').next().unwrap())), "{warnings}");
        assert!(export.headers.is_empty() && export.queue_spans == 2048 && !warnings.contains("wonderful"));
    }
}
