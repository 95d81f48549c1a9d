#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Tests for the window of unread body bytes.

use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::task::Wake;
use std::task::Waker;

use super::Connection;
use super::WINDOW_BYTES;
use crate::sys::metrics::Metrics;

#[derive(Default)]
struct WakeCounter(AtomicUsize);

impl Wake for WakeCounter {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, Ordering::SeqCst);
    }
}

/// Returns a connection that does not read, because its window is full.
fn full_window() -> (Rc<Connection>, Arc<WakeCounter>) {
    let connection = Connection::new(Arc::new(Metrics::new().unwrap()));
    let wakes = Arc::new(WakeCounter::default());
    connection.set_waker(&Waker::from(Arc::clone(&wakes)));
    connection.hand_over(WINDOW_BYTES - 1);
    assert!(!connection.is_window_full());
    connection.hand_over(1);
    assert!(connection.is_window_full());
    connection.park();
    (connection, wakes)
}

#[test]
fn reading_resumes_when_half_of_the_window_is_free() {
    let (connection, wakes) = full_window();
    connection.count_read(WINDOW_BYTES / 2 - 1);
    assert_eq!(wakes.0.load(Ordering::SeqCst), 0);
    connection.count_read(1);
    assert_eq!(wakes.0.load(Ordering::SeqCst), 1);
    assert!(!connection.is_window_full());
}

#[test]
fn a_waiting_handler_opens_the_window() {
    let (connection, wakes) = full_window();
    connection.count_read(WINDOW_BYTES / 6);
    connection.set_waits_for_body(true);
    assert!(!connection.is_window_full());
    assert_eq!(wakes.0.load(Ordering::SeqCst), 1);
}

#[test]
fn a_reply_opens_the_window() {
    let (connection, wakes) = full_window();
    connection.replied();
    assert!(!connection.is_window_full());
    assert_eq!(wakes.0.load(Ordering::SeqCst), 1);
}

#[test]
fn a_written_reply_wakes_the_task_only_if_it_has_something_to_do() {
    for (is_idle, closes, expected) in [(true, false, 0), (false, false, 1), (true, true, 1)] {
        let (connection, wakes) = full_window();
        connection.accept_head(Vec::new());
        connection.start_handler();
        if closes {
            connection.close_after_reply();
        }
        connection.replied();
        connection.flushed(|| is_idle);
        assert_eq!(wakes.0.load(Ordering::SeqCst), expected, "idle: {is_idle}, closes: {closes}");
    }
}
