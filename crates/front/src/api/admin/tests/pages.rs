//! Endpoints that need no credentials.

use super::Ordering;
use super::TestListener;
use super::TestRequest;
use crate::sys::metrics::Metrics;
use crate::sys::metrics_registry::MetricDeclaration;
use crate::sys::test_page;

fn open(listener: &TestListener, method: &str, target: &str) -> super::Reply {
    listener.send(&TestRequest::new(method, target).anonymous())
}

#[test]
fn health_checks_reply() {
    let listener = TestListener::new();
    let live = open(&listener, "GET", "/health/live");
    assert!(live.status == 200 && live.body.contains(r#""status":"live""#), "{live:?}");
    assert_eq!(open(&listener, "GET", "/health/ready").status, 200);
    listener.is_ready.store(false, Ordering::Relaxed);
    let refused = open(&listener, "GET", "/health/ready");
    assert!(refused.status == 503 && refused.body.contains("the disk is gone"), "{refused:?}");
    assert_eq!(open(&listener, "GET", "/health/live").status, 200);
}

#[test]
fn metrics_are_in_the_text_format() {
    let listener = TestListener::new();
    let metrics = open(&listener, "GET", "/metrics");
    assert_eq!(metrics.header("content-type"), "text/plain; version=0.0.4; charset=utf-8");
    for name in ["holdall_connections 0", "process_resident_memory_bytes ", "process_open_fds "] {
        assert!(metrics.body.lines().any(|line| line.starts_with(name)), "{name}\n{metrics:?}");
    }
}

#[test]
fn other_paths_and_methods_are_refused() {
    let listener = TestListener::new();
    for path in
        ["/", "/health", "/health/ready/", "/metrics/x", "/bucket/key", "/debug/vars", "/minio/admin/v3/info"]
    {
        let answer = open(&listener, "GET", path);
        assert!(answer.status == 404 && answer.code() == "NotFound", "{answer:?}");
    }
    for method in ["POST", "PUT", "DELETE", "OPTIONS"] {
        let answer = open(&listener, method, "/metrics");
        assert_eq!((answer.status, answer.header("allow")), (405, "GET, HEAD"), "{answer:?}");
    }
    let head = open(&listener, "HEAD", "/health/live");
    assert!(head.status == 200 && head.body.is_empty(), "{head:?}");
}

#[test]
fn the_metric_reference_page_is_current() {
    let mut declarations = Metrics::new().unwrap().declarations();
    let served = open(&TestListener::new(), "GET", "/metrics").body;
    let comment = |kind: &str, name: &str| {
        let start = format!("# {kind} {name} ");
        served.lines().find_map(|line| line.strip_prefix(&start)).unwrap().to_owned()
    };
    // The metrics of the process are not in the registry.
    for name in served.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()) {
        if declarations.iter().all(|declared| declared.name != name) {
            let (kind, help) = (comment("TYPE", name), comment("HELP", name));
            declarations.push(MetricDeclaration { name: name.to_owned(), kind, labels: Vec::new(), help });
        }
    }
    declarations.sort_by(|one, other| one.name.cmp(&other.name));
    let mut text = "| metric | type | labels | meaning |\n|---|---|---|---|\n".to_owned();
    for MetricDeclaration { name, kind, labels, help } in declarations {
        let labels: Vec<String> = labels.iter().map(|label| format!("`{label}`")).collect();
        text += &format!("| `{name}` | {kind} | {} | {help} |\n", labels.join(", "));
    }
    test_page::assert_current("docs/reference/metrics.md", &text);
}
