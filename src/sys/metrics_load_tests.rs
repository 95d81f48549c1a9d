use futures_util::FutureExt as _;

use crate::sys::metrics::Metrics;

#[test]
fn a_request_counts_until_it_is_cancelled() {
    let metrics = Metrics::new().unwrap();
    let mut request = Box::pin(metrics.load.uploads.wait(std::future::pending::<()>()));
    assert!(request.as_mut().now_or_never().is_none());
    assert!(metrics.render().contains(r#"holdall_requests_waiting{queue="uploads"} 1"#));
    drop(request);
    assert!(metrics.render().contains(r#"holdall_requests_waiting{queue="uploads"} 0"#));
}
