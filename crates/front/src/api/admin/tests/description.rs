//! Compares `docs/openapi.json` with the table of endpoints in both directions. All other tests of this
//! folder compare each reply with the same document.

use serde_json::Value;
use serde_json::json;

use super::Description;
use super::TestListener;
use super::TestRequest;
use super::routes;
use crate::api::admin::endpoints::ENDPOINTS;

#[test]
fn endpoints_and_descriptions_are_the_same() {
    let description = Description::parse(routes::DOCUMENT);
    let mut described: Vec<_> =
        description.operations().iter().map(|found| (found.method.clone(), found.path.to_owned())).collect();
    let mut routed: Vec<_> =
        ENDPOINTS.iter().map(|endpoint| (endpoint.method.to_owned(), endpoint.path.to_owned())).collect();
    described.sort();
    routed.sort();
    assert_eq!(described, routed);
}

#[test]
fn credentials_queries_and_request_bodies_are_described() {
    let document: Value = serde_json::from_str(routes::DOCUMENT).unwrap();
    let description = Description::parse(routes::DOCUMENT);
    for found in description.operations() {
        let endpoint = ENDPOINTS
            .iter()
            .find(|endpoint| endpoint.path == found.path && endpoint.method == found.method)
            .unwrap();
        assert_eq!(
            found.operation.get("security").is_some(),
            endpoint.operation.is_public(),
            "{}",
            found.path
        );
        assert_eq!(
            found.operation.get("requestBody").is_some(),
            endpoint.operation.takes_body(),
            "{}",
            found.path
        );
        let lists = [found.operation, &document["paths"][found.path]].map(|holder| &holder["parameters"]);
        let has_query = lists.into_iter().filter_map(Value::as_array).flatten().any(|parameter| {
            let shared = parameter["$ref"].as_str().and_then(|target| document.pointer(&target[1..]));
            shared.unwrap_or(parameter)["in"] == "query"
        });
        assert_eq!(has_query, endpoint.operation.takes_query(), "{}", found.path);
        assert!(found.operation["operationId"].is_string(), "{}", found.path);
    }
}

#[test]
fn the_description_is_served() {
    let listener = TestListener::new();
    let served = listener.send(&TestRequest::new("GET", "/admin/v1/openapi.json").anonymous());
    assert_eq!((served.status, served.body.as_str()), (200, routes::DOCUMENT));
}

/// The schema check itself must find errors, or the other tests would prove nothing.
#[test]
fn the_schema_check_finds_errors() {
    let description = Description::parse(routes::DOCUMENT);
    let schema = json!({"$ref": "#/components/schemas/Volume"});
    let valid = serde_json::to_value(super::fake::volume(1, "/x")).unwrap();
    assert_eq!(description.check(&schema, &valid, ""), Vec::<String>::new());
    let changes: [fn(&mut serde_json::Value); 7] = [
        |volume| drop(volume.as_object_mut().unwrap().remove("path")),
        |volume| volume["more"] = json!(1),
        |volume| volume["capacity_bytes"] = json!(-1),
        |volume| volume["capacity_bytes"] = json!("1"),
        |volume| volume["state"] = json!("lost"),
        |volume| volume["id"] = json!("X"),
        |volume| volume["metadata"] = json!({"role": "leader"}),
    ];
    for (number, change) in changes.iter().enumerate() {
        let mut changed = valid.clone();
        change(&mut changed);
        assert_eq!(description.check(&schema, &changed, "").len(), 1, "change {number}");
    }
    let answer =
        |status, body| description.differences(("GET", "/admin/v1/jobs"), (status, "application/json", body));
    assert!(answer(200, r#"{"jobs":[]}"#).is_empty());
    assert!(answer(404, r#"{"code":"x","message":"y"}"#).is_empty());
    assert_eq!(answer(201, r#"{"jobs":[]}"#).len(), 1);
    assert!(!answer(404, r#"{"jobs":[]}"#).is_empty());
}
