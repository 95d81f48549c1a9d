//! Settings of traces.

use std::str::FromStr;

use super::Config;
use super::given::Given;

/// Traces of requests, for OpenTelemetry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Traces {
    /// Base URL of the receiver. `None`: there are no traces.
    pub endpoint: Option<String>,
    /// Share of the requests that are traced; all.
    pub sample: Share,
}

/// A share from 0 to 1, in millionths.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share(u32);

const WHOLE: f64 = 1e6;

impl Share {
    /// Returns the share as a number from 0 to 1.
    pub fn as_ratio(self) -> f64 {
        f64::from(self.0) / WHOLE
    }
}

impl FromStr for Share {
    type Err = ();

    /// Parses a number such as `0.01`, or a percentage such as `1%`.
    fn from_str(text: &str) -> Result<Self, ()> {
        let (number, unit) = text.strip_suffix('%').map_or((text, 1.0), |number| (number.trim_end(), 100.0));
        let ratio = number.parse::<f64>().map_err(|_| ())? / unit;
        if (0.0..=1.0).contains(&ratio) { Ok(Self((ratio * WHOLE).round() as u32)) } else { Err(()) }
    }
}

impl Default for Traces {
    fn default() -> Self {
        Self { endpoint: None, sample: Share(WHOLE as u32) }
    }
}

pub(super) fn apply_endpoint(config: &mut Config, given: &Given) -> Option<()> {
    let endpoint = given.text()?.trim().trim_end_matches('/');
    let host = endpoint.strip_prefix("https://").or_else(|| endpoint.strip_prefix("http://"))?;
    let is_url = !host.is_empty() && !host.contains(|char: char| char.is_whitespace() || "?#".contains(char));
    is_url.then(|| config.traces.endpoint = Some(endpoint.to_owned()))
}

#[cfg(test)]
#[path = "traces_tests.rs"]
mod tests;
