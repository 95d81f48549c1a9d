//! Lets the connections of a worker go through each stage together: all read, then all are handled, then all write.
//!
//! A small request runs through 200 KB of code and then through the network code of the kernel, which is several times the
//! instruction cache of a core. If the connections that are ready take turns at each stage, the code of a stage is still there
//! for the next one. No connection waits for a request that has not arrived.

use std::task::Context;
use std::task::Poll;

/// A point at which a task lets the other ready tasks of its worker run, once. Unlike `tokio::task::yield_now`, it does not make
/// the runtime ask the kernel for events.
#[derive(Default)]
pub(super) struct YieldPoint {
    has_yielded: bool,
}

impl YieldPoint {
    pub(super) fn poll(&mut self, cx: &Context<'_>) -> Poll<()> {
        if std::mem::replace(&mut self.has_yielded, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    }

    pub(super) async fn pass(mut self) {
        std::future::poll_fn(|cx| self.poll(cx)).await;
    }
}

#[cfg(test)]
#[path = "batch_tests.rs"]
mod tests;
