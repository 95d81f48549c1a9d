//! Calls of the admin API, and the wait for a state of a server.

use std::fmt::Debug;
use std::time::Duration;
use std::time::Instant;

use serde_json::Value;

use super::data::Deployment;

/// Only a broken server takes this long.
const TIMEOUT: Duration = Duration::from_secs(180);

/// Sends a request that must succeed, and returns the document of its reply.
fn call(deployment: &Deployment, method: &str, path: &str, document: String) -> Value {
    let admin = deployment.client("root", "admin");
    let request = admin.request(method, &format!("/admin/v1/{path}"));
    let reply = request.header("content-type", "application/json").body(document).send();
    assert!(reply.status < 300, "{method} {path}: {}", reply.text());
    serde_json::from_slice(&reply.body).unwrap_or_default()
}

/// Returns the document at a path below `/admin/v1/`.
pub fn get(deployment: &Deployment, path: &str) -> Value {
    call(deployment, "GET", path, String::new())
}

/// Stores a document.
pub fn put(deployment: &Deployment, path: &str, document: &Value) {
    call(deployment, "PUT", path, document.to_string());
}

/// Sends a command without a document, and returns its result.
pub fn post(deployment: &Deployment, path: &str) -> Value {
    call(deployment, "POST", path, String::new())
}

/// Starts a pass of a job. This also ends its pause.
pub fn start_job(deployment: &Deployment, job: &str) {
    post(deployment, &format!("jobs/{job}/start"));
}

/// Waits until the document at a path meets a condition.
pub fn wait_for(deployment: &Deployment, path: &str, is_done: impl Fn(&Value) -> bool) {
    wait_until(|| get(deployment, path), is_done);
}

/// Observes a state until it meets a condition. A failure prints the last state.
pub fn wait_until<T: Debug>(observe: impl Fn() -> T, is_done: impl Fn(&T) -> bool) {
    let begun = Instant::now();
    loop {
        let state = observe();
        if is_done(&state) {
            return;
        }
        assert!(begun.elapsed() < TIMEOUT, "{state:?}");
        std::thread::sleep(Duration::from_millis(100));
    }
}
