//! Endpoints that need no credentials.

use super::Ordering;
use super::TestListener;
use super::TestRequest;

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
fn every_metric_is_documented() {
    let (source, manual) = (
        include_str!("../../../../../core/src/sys/metrics.rs"),
        include_str!("../../../../../../docs/guides/monitoring.md"),
    );
    let names = source.split('"').filter(|text| text.starts_with("holdall_") && !text.contains(' '));
    let is_named = |name: &str| ["`", "{"].iter().any(|end| manual.contains(&format!("`{name}{end}")));
    let missing: Vec<&str> = names.filter(|name| !is_named(name)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}
