//! The released items of `brokers`.

use holdall_core::config::released::EventTarget;
use holdall_jobs::brokers;
use holdall_jobs::jobs::EventSender;

pub use holdall_jobs::brokers::Tls;

/// Creates the client of a message broker; `None` for a webhook.
pub fn client(target: &EventTarget, tls: Tls) -> Result<Option<Box<dyn EventSender>>, String> {
    brokers::client(&target.internal(), tls)
}
