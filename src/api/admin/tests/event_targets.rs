//! Targets of event notifications.

use serde_json::json;

use super::TestListener;
use super::TestRequest;
use crate::api::admin::wire::EventTarget;

const HOOK: &str = "/admin/v1/event-targets/hook";

#[test]
fn a_target_is_added_tested_and_removed() {
    let (listener, _fixture) = TestListener::with_identities();
    listener.fake.event_targets.lock().push(EventTarget {
        id: "hook".to_owned(),
        arn: "arn:minio:sqs::hook:webhook".to_owned(),
        hosts: vec!["hooks".to_owned()],
        setting: None,
        waiting: 0,
        oldest: None,
        delivered: 0,
        rate: 0.5,
        last_delivered: None,
        last_error: None,
    });
    let added = listener.send_json("PUT", HOOK, &json!({"url": "http://:token@hooks/"}));
    assert_eq!((added.status, added.json()["arn"].as_str()), (200, Some("arn:minio:sqs::hook:webhook")));
    assert_eq!(listener.post(&format!("{HOOK}/test")).status, 202);
    assert_eq!(listener.get("/admin/v1/status").json()["event_targets"][0]["waiting"], 1);
    assert_eq!(listener.send(&TestRequest::new("DELETE", HOOK)).status, 204);
    assert_eq!(listener.send(&TestRequest::new("DELETE", HOOK)).status, 404);
    for (target, body) in [
        (HOOK, json!({"url": "hooks"})),
        (HOOK, json!({})),
        ("/admin/v1/event-targets/a%20b", json!({"url": "http://hooks/"})),
        ("/admin/v1/event-targets/hook?force=maybe", json!({"url": "http://hooks/"})),
    ] {
        assert_eq!(listener.send_json("PUT", target, &body).status, 400, "{target} {body}");
    }
}
