//! Requests enter through the gateway.
//!
//! The library has released the parts of admission as public items, so the compiler cannot keep them from an entrance.

use crate::each_source;
use crate::report;

/// Folders of the entrances.
const FRONT_ENDS: [&str; 3] = ["src/api/", "src/console/", "src/http/"];

/// The admin listener accepts only the root key and must answer without the database, so it verifies signatures itself
/// and acts as the operator.
const ADMIN: &str = "src/api/admin/";

/// Code that gets a context for `ops` or does a step of admission.
const STEPS: [&str; 11] = [
    "RequestContext {",
    ".operator(",
    "service.call(",
    "zip::run(",
    "zip::start(",
    "look_up_caller(",
    "record_key_use(",
    "check_address(",
    "limiter.admit(",
    "verifier.authenticate",
    "begin_entry(",
];

fn own_steps(path: &str, code: &str) -> Vec<String> {
    if !FRONT_ENDS.iter().any(|folder| path.starts_with(folder)) || path.starts_with(ADMIN) {
        return Vec::new();
    }
    // rustfmt may break a chain of calls into lines.
    let code: String = code.lines().map(str::trim).collect();
    let found = STEPS.iter().filter(|step| code.contains(*step));
    found.map(|step| format!("{path}: only the gateway may use `{step}`; call Gateway::admit")).collect()
}

/// Returns the variants of `Entrance` that code outside the gateway names.
fn entrances(path: &str, code: &str) -> Vec<String> {
    if path.starts_with("src/gateway/") {
        return Vec::new();
    }
    let name = |rest: &str| rest.chars().take_while(|letter| letter.is_alphanumeric()).collect();
    code.split("Entrance::").skip(1).map(name).collect()
}

#[test]
fn no_entrance_admits_requests_by_itself() {
    report(each_source(own_steps));
    assert_eq!(own_steps("src/api/webdav/mod.rs", "self.service\n    .call(&context)").len(), 1);
}

/// A front end that borrowed the variant of another one would not be in the test of all entrances.
#[test]
fn each_entrance_has_its_own_variant() {
    let mut named = each_source(entrances);
    named.sort_unstable();
    assert!(named.len() >= 10, "{named:?}");
    let twice = named.windows(2).filter(|pair| pair[0] == pair[1]);
    report(twice.map(|pair| format!("Entrance::{} is used twice; add a variant", pair[0])).collect());
}

fn views_without_endpoint(path: &str, code: &str) -> Vec<String> {
    let is_checked =
        ["src/ops/", "src/iam/"].iter().any(|folder| path.starts_with(folder)) && !path.ends_with("tests.rs");
    let is_incomplete = code.matches("RequestValues for ").count() > code.matches("fn endpoint(").count();
    let problem =
        format!("{path}: implement `RequestValues::endpoint`, or a Deny on region or TLS has no effect");
    Vec::from_iter((is_checked && is_incomplete).then_some(problem))
}

/// The trait is released, so the method has a default and the compiler does not ask for it.
#[test]
fn each_view_of_a_request_keeps_its_endpoint() {
    report(each_source(views_without_endpoint));
    assert_eq!(views_without_endpoint("src/ops/view.rs", "impl RequestValues for View {}").len(), 1);
}
