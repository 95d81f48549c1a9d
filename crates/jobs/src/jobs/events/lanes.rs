//! Sends the events of a window, on as many lanes as the sender allows at each moment.

use std::cell::RefCell;
use std::convert::Infallible;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::sync::Notify;

use super::sender::EventSender;
use super::sender::Message;
use super::window::EventWindow;
use super::window::LoadedEvent;
use crate::base::Timestamp;
use crate::s3::event::Event;
use crate::s3::event::MessageFormat;
use crate::store::EventId;
use crate::sys::timer;

/// Time between two attempts to begin a call. The limits of a sender and the pause of retries change without a signal.
const TICK: Duration = Duration::from_millis(50);

/// A window with its signals. The lanes go on while the delivery waits for the metadata.
#[derive(Default)]
pub(super) struct Lanes {
    pub(super) window: RefCell<EventWindow>,
    pub(super) has_events: Notify,
    pub(super) has_results: Notify,
}

impl Lanes {
    /// Sends events until the future is dropped.
    pub(super) async fn run(&self, sender: &dyn EventSender, format: MessageFormat) -> Infallible {
        let mut running = FuturesUnordered::new();
        let begin = || {
            let mut window = self.window.borrow_mut();
            let call = window.begin(sender.limits(), timer::now())?;
            let messages: Vec<Message> =
                window.events_of(&call).map(|event| message(event, format)).collect();
            Some(async move { (call, sender.send(&messages).await) })
        };
        loop {
            running.extend(std::iter::from_fn(begin));
            tokio::select! {
                Some((call, outcome)) = running.next() => {
                    self.window.borrow_mut().end(&call, outcome, timer::now());
                    self.has_results.notify_one();
                }
                () = self.has_events.notified() => {}
                () = timer::sleep(TICK) => {}
            }
        }
    }
}

/// Returns bucket and key: `bucket/key`.
pub(super) fn object_of(event: &Event) -> String {
    format!("{}/{}", event.bucket, event.key)
}

/// A commit can have several events of one object, such as reads. Sequencers repeat after a restore, but not with the same time.
fn message_id(EventId { sequencer, number, .. }: &EventId, object: &str, at: Timestamp) -> String {
    format!(
        "{sequencer:016X}-{number:02X}-{:08X}",
        crc32fast::hash(format!("{object} {}", at.as_millis()).as_bytes())
    )
}

fn message(LoadedEvent { id, event, .. }: &LoadedEvent, format: MessageFormat) -> Message {
    let key = object_of(&event.event);
    Message {
        id: message_id(id, &key, event.event.at),
        key,
        at: event.event.at,
        event: event.name(format),
        body: event.message(id.sequencer, format),
    }
}

#[cfg(test)]
#[path = "lanes_tests.rs"]
mod tests;
