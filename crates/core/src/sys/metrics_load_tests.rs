use crate::sys::metrics::Metrics;

#[test]
fn a_request_counts_until_it_is_cancelled() {
    let metrics = Metrics::new().unwrap();
    let request = metrics.load.uploads.enter();
    assert!(metrics.render().contains(r#"holdall_requests_waiting{queue="uploads"} 1"#));
    drop(request);
    assert!(metrics.render().contains(r#"holdall_requests_waiting{queue="uploads"} 0"#));
}
