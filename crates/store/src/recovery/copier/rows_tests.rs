#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::s3::event::Event;
use crate::s3::event::EventType;
use crate::store::fixture::Fixture;

#[tokio::test]
async fn copied_events_of_one_key_get_separate_commits() {
    let fixture = Fixture::new(1, 1);
    let events = ["a", "b", "a", "b", "a"].map(|key| DetailedEvent {
        event: Event { key: key.to_owned(), ..Event::without_object(EventType::Put, Timestamp::default()) },
        details: None,
    });
    RowWriter { store: &fixture.store }.append_events(&events).await.unwrap();
    let queued = fixture.store.job_state().events(None, 10).await.unwrap();
    let first = queued[0].1.revision;
    let commits =
        Vec::from_iter(queued.iter().map(|(_, event)| (event.record.key.as_str(), event.revision - first)));
    assert_eq!(commits, [("a", 0), ("b", 0), ("a", 1), ("b", 1), ("a", 2)]);
}
