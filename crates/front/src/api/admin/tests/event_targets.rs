//! Targets of event notifications.

use serde_json::json;

use super::TestListener;
use super::TestRequest;
use crate::api::admin::wire::EventTarget;
use crate::base::Timestamp;
use crate::meta::keys;
use crate::s3::event::DetailedEvent;
use crate::s3::event::Event;
use crate::s3::event::EventType;
use crate::store::EventId;
use crate::store::records::RefusedEvent;
use crate::store::records::RetryState;

const HOOK: &str = "/admin/v1/event-targets/hook";

fn add_hook(listener: &TestListener) {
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
}

#[test]
fn a_target_is_added_tested_and_removed() {
    let (listener, _fixture) = TestListener::with_identities();
    add_hook(&listener);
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

#[test]
fn refused_events_are_listed_made_due_and_dropped() {
    const ARN: &str = "arn:minio:sqs::hook:webhook";
    let (listener, fixture) = TestListener::with_identities();
    add_hook(&listener);
    let (runtime, state, at) =
        (actix_rt::Runtime::new().unwrap(), fixture.store.job_state(), Timestamp::from_secs(9));
    let refused = |number: u64| {
        let key = format!("a {}", number % 250);
        let id = EventId { object: EventId::hash(&format!("photos/{key}")), sequencer: number, number: 0 };
        let event = Event { bucket: "photos".to_owned(), key, ..Event::without_object(EventType::Put, at) };
        let state = RetryState { attempts: u32::from(number < 250), next: at, ..RetryState::new(at) };
        (keys::event(0, number, 0), id, RefusedEvent { state, event: DetailedEvent { event, details: None } })
    };
    runtime.block_on(state.set_events_aside(ARN, &(0..252).map(refused).collect::<Vec<_>>())).unwrap();
    let counts = || {
        let target = listener.get("/admin/v1/event-targets").json()["targets"][0].take();
        (target["refused"].as_u64().unwrap(), target["held"].as_u64().unwrap())
    };
    assert_eq!(counts(), (250, 2));
    let first = listener.get(&format!("{HOOK}/refused")).json();
    let second =
        listener.get(&format!("{HOOK}:webhook/refused?after={}", first["next"].as_str().unwrap())).json();
    assert_eq!([&first, &second].map(|page| page["events"].as_array().unwrap().len()), [200, 52]);
    assert!(second["next"].is_null());

    let due = listener.post(&format!("{HOOK}/refused/retry?object=photos%2Fa%201")).json();
    assert_eq!([0, 1].map(|number| due["events"][number]["attempts"].as_u64()), [Some(1), Some(0)]);
    let rows = runtime.block_on(state.refused_events(ARN, None, None, 300)).unwrap();
    assert_eq!(rows.iter().filter(|(_, row)| row.record.state.next < at).count(), 2);

    let delete =
        |query: &str| listener.send(&TestRequest::new("DELETE", &format!("{HOOK}/refused?{query}"))).status;
    let one = format!("event={}", due["events"][0]["id"].as_str().unwrap());
    for query in ["event=1", "event=", "key=a", "object=a&object=b", &format!("{one}&object=a")] {
        assert_eq!(delete(query), 400, "{query}");
    }
    assert_eq!((delete(&one), delete(&one), counts()), (200, 404, (249, 2)));
    assert_eq!((delete("object=photos%2Fa%200"), counts()), (200, (248, 1)));
    assert_eq!(listener.get("/admin/v1/event-targets/other/refused").status, 404);
}
