#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::meta::keys;
use crate::s3::event::Event;
use crate::s3::event::EventType;
use crate::sys::timer;

/// Returns a window with an event for each of these objects.
fn window(new: &[u64], retries: &[u64]) -> EventWindow {
    let (mut window, at) = (EventWindow::default(), Timestamp::from_secs(1));
    let new = new.iter().map(|object| (*object, EventPlace::Queue(0, keys::events())));
    let retries = retries.iter().map(|object| (*object, EventPlace::Aside(1, RetryState::new(at))));
    for (sequencer, (object, place)) in (0..).zip(new.chain(retries)) {
        let event = DetailedEvent { event: Event::without_object(EventType::Put, at), details: None };
        window.add(LoadedEvent { id: EventId { object, sequencer, number: 0 }, event, place });
    }
    window
}

fn refused() -> Result<(), SendError> {
    Err(SendError::Refused("no".to_owned()))
}

/// If a broker stored only the second of two messages about an object, they would arrive in the wrong order.
#[test]
fn a_group_has_one_message_about_each_object() {
    let (mut window, now) = (window(&[1, 2, 1, 3, 4], &[]), timer::now());
    let first = window.begin((3, 2), now).unwrap();
    assert_eq!(first.objects, [1, 2, 3]);
    assert_eq!(window.begin((3, 2), now).unwrap().objects, [4]);
    assert!(window.begin((3, 3), now).is_none());
    window.end(&first, Ok(()), now);
    assert_eq!(window.begin((3, 2), now).unwrap().objects, [1]);
}

#[test]
fn the_messages_of_a_refused_group_are_sent_alone() {
    let (mut window, now) = (window(&[1, 2, 2], &[]), timer::now());
    for (objects, outcome) in [(&[1, 2][..], refused()), (&[1], Ok(())), (&[2], refused())] {
        let call = window.begin((9, 1), now).unwrap();
        assert_eq!(call.objects, objects);
        window.end(&call, outcome, now);
    }
    assert!(window.begin((9, 1), now).is_none());
    let results = window.take_results();
    assert_eq!((results.confirmed.len(), results.refused[0].0.len()), (1, 2));
    assert!(window.is_empty() && window.is_settled() && window.length(false) == 0);
}

#[test]
fn retries_get_a_share_of_the_calls_and_half_of_the_lanes() {
    let (mut window, now) = (window(&[1, 2, 3, 4, 5, 6, 7, 8], &[20, 21, 22]), timer::now());
    let mut next = || {
        let call = window.begin((1, 1), now).unwrap();
        window.end(&call, Ok(()), now);
        call.objects[0]
    };
    assert_eq!([(); 9].map(|()| next()), [1, 2, 3, 4, 5, 6, 7, 20, 8]);
    let retry = window.begin((1, 2), now).unwrap();
    assert!(window.begin((1, 2), now).is_none());
    window.end(&retry, refused(), now);
    assert!(window.begin((1, 2), now).is_none() && window.begin((1, 2), now + RETRY_PAUSE).is_some());
}
