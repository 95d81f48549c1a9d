//! Time that passes only when a test says so. A bound on it holds on a busy machine too.

use std::net::SocketAddr;
use std::time::Duration;

use holdall_core::sys::timer::StoppedClock;
use holdall_core::sys::timer::TestClock;

use super::raw::RawConnection;

/// The shortest interval in which the servers of the tests check their timeouts.
pub const STEP: Duration = Duration::from_millis(50);

/// The stopped clock of the process. A reply that needs a timer never arrives, unless the test has let that time pass.
pub struct StoppedTime {
    clock: TestClock,
    server: SocketAddr,
    _stopped: StoppedClock,
}

impl StoppedTime {
    /// Stops the clock for a server with one worker.
    pub fn new(clock: TestClock, server: SocketAddr) -> Self {
        Self { _stopped: clock.stop(), clock, server }
    }

    /// Lets one [`STEP`] pass. The reply to a request proves that the worker has seen it.
    pub fn step(&self) {
        self.clock.advance(STEP);
        RawConnection::request(self.server, "GET /nothing HTTP/1.1\r\nhost: h\r\nconnection: close\r\n\r\n");
    }

    /// Lets a time pass.
    pub fn pass(&self, time: Duration) {
        (0..time.as_millis() / STEP.as_millis()).for_each(|_| self.step());
    }

    /// Sends one byte in each step, as far as the server accepts them.
    pub fn drip(&self, raw: &mut RawConnection, text: &str) {
        for byte in text.bytes() {
            let _ = raw.try_send([byte]);
            self.step();
        }
    }
}
