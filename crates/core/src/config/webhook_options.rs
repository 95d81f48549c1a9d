//! The options of a webhook, after the `#` of its URL.

use std::time::Duration;

use super::EventTarget;
use super::TargetKind;
use super::parse_duration;

/// Range of `timeout`.
const TIMEOUTS: std::ops::RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(3600);

/// Range of `parallel`. The delivery has twice as many events in memory.
const PARALLEL: std::ops::RangeInclusive<usize> = 1..=250;

/// Options that replace what the client finds out by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct WebhookOptions {
    /// Time that the hook has for one event.
    pub timeout: Option<Duration>,
    /// Maximum number of requests at the same time.
    pub parallel: Option<usize>,
}

impl WebhookOptions {
    pub(super) fn with(self, option: &str) -> Option<Self> {
        match option.split_once('=')? {
            ("timeout", text) => Some(Self {
                timeout: Some(parse_duration(text).filter(|time| TIMEOUTS.contains(time))?),
                ..self
            }),
            ("parallel", text) => Some(Self {
                parallel: Some(text.parse().ok().filter(|count| PARALLEL.contains(count))?),
                ..self
            }),
            _ => None,
        }
    }
}

impl EventTarget {
    /// Adds `timeout=…` or `parallel=…`.
    pub(super) fn set_webhook_option(&mut self, option: &str) -> Result<(), String> {
        let id = &self.id;
        self.webhook = self.webhook.with(option).filter(|_| self.kind == TargetKind::Webhook).ok_or_else(|| {
            format!("{option:?} is not an option of the target {id}; a webhook can have timeout=1s to 1h, and parallel=1 to 250")
        })?;
        Ok(())
    }
}

#[cfg(test)]
#[path = "webhook_options_tests.rs"]
mod tests;
