//! Timeouts for the clients of one worker, with one timer for all connections.
//!
//! At each tick, the watchdog checks which action of the client a connection waits for, and starts a time
//! window when this changes. If the window reaches the timeout and the client has made too little progress in
//! it, the timeout expires.

use std::cell::Cell;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use super::connection::Connection;
use super::connection::TimeoutKind;
use crate::sys::timer;

/// Minimum transfer rate of bodies in bytes per second, on average over the whole idle timeout. The slowest
/// modems were ten times as fast.
const RATE_MIN: u64 = 256;

/// Timeouts for clients.
#[derive(Debug, Clone, Copy)]
pub(super) struct ClientTimeouts {
    /// Maximum time from the first byte of a head to its last. It also applies to the first request of a
    /// connection.
    pub head: Duration,
    /// Maximum time between two requests.
    pub request: Duration,
    /// Maximum time without progress of a request or reply body.
    pub body: Duration,
}

/// Time window in which a connection waits for the same action of its client, with the number of bytes at its
/// start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Window {
    waits_for: Option<TimeoutKind>,
    request: u64,
    ticks: u32,
    bytes: u64,
}

struct WatchedConnection {
    connection: Rc<Connection>,
    window: Cell<Window>,
}

/// Applies the timeouts to all connections of one worker.
pub(super) struct ConnectionWatchdog {
    connections: RefCell<Vec<WatchedConnection>>,
    timeouts: ClientTimeouts,
    tick: Duration,
    stopping: Cell<bool>,
}

impl ConnectionWatchdog {
    pub(super) fn new(timeouts: ClientTimeouts) -> Rc<Self> {
        let shortest = timeouts.head.min(timeouts.request).min(timeouts.body);
        let tick = (shortest / 10).clamp(Duration::from_millis(10), Duration::from_secs(1));
        Rc::new(Self { connections: RefCell::new(Vec::new()), timeouts, tick, stopping: Cell::new(false) })
    }

    /// Checks the connections periodically until the worker ends. Runs once for each worker.
    pub(super) async fn run(self: Rc<Self>, mut stop: tokio::sync::watch::Receiver<bool>) {
        let mut due = timer::now();
        loop {
            tokio::select! {
                () = timer::sleep_until(due) => {
                    // A late tick delays the following ones: clients are not charged for the time of a busy worker.
                    due = timer::now() + self.tick;
                    self.check_all();
                }
                changed = stop.changed(), if !self.stopping.get() => {
                    // The result does not matter: if the sender is dropped, the server has stopped, too.
                    let _ = changed;
                    self.stop();
                }
            }
        }
    }

    pub(super) fn add(&self, connection: Rc<Connection>) {
        if self.stopping.get() {
            connection.stop();
        }
        let window = Cell::new(Window { waits_for: None, request: 0, ticks: 0, bytes: 0 });
        self.connections.borrow_mut().push(WatchedConnection { connection, window });
    }

    fn stop(&self) {
        self.stopping.set(true);
        for watched in &*self.connections.borrow() {
            watched.connection.stop();
        }
    }

    fn check_all(&self) {
        let mut watched = self.connections.borrow_mut();
        watched.retain(|watched| !watched.connection.is_closed());
        for watched in &*watched {
            self.check(watched);
        }
        if watched.is_empty() {
            watched.shrink_to(64);
        }
    }

    fn check(&self, watched: &WatchedConnection) {
        let connection = &watched.connection;
        let bytes = match connection.waits_for() {
            Some(TimeoutKind::Reply) => connection.sent(),
            _ => connection.received(),
        };
        let new_window =
            Window { waits_for: connection.waits_for(), request: connection.requests(), ticks: 0, bytes };
        let mut window = watched.window.get();
        if (window.waits_for, window.request) != (new_window.waits_for, new_window.request) {
            watched.window.set(new_window);
            return;
        }
        let Some(waits_for) = new_window.waits_for else { return };
        window.ticks += 1;
        watched.window.set(window);
        let waited = self.tick * window.ticks;
        let limit = match waits_for {
            TimeoutKind::Request if new_window.request == 0 => self.timeouts.head,
            TimeoutKind::Request => self.timeouts.request,
            TimeoutKind::Head => self.timeouts.head,
            TimeoutKind::Body | TimeoutKind::Reply => self.timeouts.body,
        };
        if waited < limit {
            return;
        }
        let transferred = bytes - window.bytes;
        let is_transfer = matches!(waits_for, TimeoutKind::Body | TimeoutKind::Reply);
        if is_transfer && transferred as f64 >= RATE_MIN as f64 * waited.as_secs_f64() {
            watched.window.set(new_window);
        } else {
            connection.expire(waits_for);
        }
    }
}
