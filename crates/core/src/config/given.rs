//! Text of a setting from any source, before it is parsed.

use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use super::listen;
use super::units;

/// One or several texts. Numbers and booleans of a file are converted to text first.
pub(super) struct Given {
    texts: Vec<String>,
}

impl Given {
    pub(super) const fn new(texts: Vec<String>) -> Self {
        Self { texts }
    }

    pub(super) fn list(&self) -> &[String] {
        &self.texts
    }

    /// Returns the text if there is exactly one.
    pub(super) fn text(&self) -> Option<&str> {
        match self.texts.as_slice() {
            [only] => Some(only),
            _ => None,
        }
    }

    /// Returns the text, if it is not empty and has only visible ASCII characters.
    pub(super) fn visible(&self) -> Option<&str> {
        self.text().filter(|text| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic()))
    }

    /// Returns the text as a path, if it is not empty.
    pub(super) fn path(&self) -> Option<PathBuf> {
        self.text().filter(|path| !path.is_empty()).map(PathBuf::from)
    }

    pub(super) fn parsed<T: FromStr>(&self) -> Option<T> {
        self.text()?.trim().parse().ok()
    }

    pub(super) fn address(&self) -> Option<SocketAddr> {
        listen::parse_address(self.text()?)
    }

    pub(super) fn number(&self, bounds: RangeInclusive<usize>) -> Option<usize> {
        self.parsed().filter(|number| bounds.contains(number))
    }

    pub(super) fn size(&self, bounds: RangeInclusive<u64>) -> Option<u64> {
        units::parse_size(self.text()?).filter(|bytes| bounds.contains(bytes))
    }

    pub(super) fn duration(&self, seconds: RangeInclusive<u64>) -> Option<Duration> {
        let bounds = Duration::from_secs(*seconds.start())..=Duration::from_secs(*seconds.end());
        units::parse_duration(self.text()?).filter(|span| bounds.contains(span))
    }

    /// Parses an optional value. `unlimited` gives `Some(None)`.
    pub(super) fn limit<T>(&self, value: impl FnOnce(&Self) -> Option<T>) -> Option<Option<T>> {
        if self.text()?.trim() == "unlimited" { Some(None) } else { value(self).map(Some) }
    }

    /// Returns the value with this name.
    pub(super) fn choice<T: Copy>(&self, choices: &[(&str, T)]) -> Option<T> {
        let text = self.text()?.trim();
        choices.iter().find(|(name, _)| *name == text).map(|(_, value)| *value)
    }

    pub(super) fn truth(&self) -> Option<bool> {
        self.choice(&[("true", true), ("false", false)])
    }
}
