//! Buffers of one upload that wait behind the one that is being hashed.
//!
//! With them, a thread continues with the next buffer of a body without waiting for the upload's task, and an upload continues
//! while its buffers wait for those of others. Both keep the lanes of MD5 full.

use std::collections::VecDeque;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// Maximum number of buffers.
pub(super) const BUFFERS_MAX: usize = 10;

/// Number of buffers that no longer wait for other uploads. It is below the maximum, so that the upload can receive meanwhile.
pub(super) const URGENT_BUFFERS: usize = 8;

/// Queue from an upload to the thread that hashes its body.
#[derive(Default)]
pub(super) struct Backlog {
    state: Mutex<State>,
    has_room: Notify,
}

#[derive(Default)]
struct State {
    buffers: VecDeque<Bytes>,
    /// `true` if no thread takes buffers any more.
    is_closed: bool,
    /// `true` if the upload waits for the digests.
    is_awaited: bool,
}

impl Backlog {
    /// Waits for room and adds a buffer. Returns `false` if the backlog is closed.
    pub(super) async fn push(&self, buffer: Bytes) -> bool {
        while self.state.lock().buffers.len() >= BUFFERS_MAX {
            self.has_room.notified().await;
        }
        let mut state = self.state.lock();
        if !state.is_closed {
            state.buffers.push_back(buffer);
        }
        !state.is_closed
    }

    /// Returns the next buffer. If there is none, the backlog is closed.
    pub(super) fn pop(&self) -> Option<Bytes> {
        let mut state = self.state.lock();
        let buffer = state.buffers.pop_front();
        state.is_closed |= buffer.is_none();
        drop(state);
        self.has_room.notify_one();
        buffer
    }

    /// Frees all buffers, and closes the backlog.
    pub(super) fn close(&self) {
        while self.pop().is_some() {}
    }

    /// Records that the upload waits for the digests.
    pub(super) fn set_awaited(&self) {
        self.state.lock().is_awaited = true;
    }

    /// Returns whether the upload waits for its buffers, or will soon.
    pub(super) fn is_urgent(&self) -> bool {
        let state = self.state.lock();
        state.is_awaited || state.buffers.len() >= URGENT_BUFFERS
    }
}
