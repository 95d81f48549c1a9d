//! The options of a webhook, after the `#` of its URL.
//!
//! [`EventTarget`] is a public type whose fields cannot change. So it keeps them at the end of its query, each after a `#`.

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
    fn with(self, option: &str) -> Option<Self> {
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
        if self.kind != TargetKind::Webhook || WebhookOptions::default().with(option).is_none() {
            let id = &self.id;
            return Err(format!(
                "{option:?} is not an option of the target {id}; a webhook can have timeout=1s to 1h, and parallel=1 to 250"
            ));
        }
        self.query = format!("{}#{option}", self.query);
        Ok(())
    }

    #[doc(hidden)]
    pub fn webhook_options(&self) -> WebhookOptions {
        self.query
            .split('#')
            .skip(1)
            .try_fold(WebhookOptions::default(), WebhookOptions::with)
            .unwrap_or_default()
    }

    /// Returns the query without the options.
    #[doc(hidden)]
    pub fn url_query(&self) -> &str {
        self.query.split('#').next().unwrap_or_default()
    }
}

#[cfg(test)]
#[path = "webhook_options_tests.rs"]
mod tests;
