//! Object Lock: protects versions from being deleted
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html>).

use std::time::Duration;

use super::date;
use super::document::root;
use super::xml::read::Element;
use super::xml::read::Malformed;
use crate::base::Timestamp;

/// Retention mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetentionMode {
    /// Callers with permission to bypass it can shorten the retention or delete the version.
    Governance,
    /// No caller can shorten the retention or delete the version, not even the root user of the deployment.
    Compliance,
}

impl RetentionMode {
    /// Returns the name in requests and replies.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Governance => "GOVERNANCE",
            Self::Compliance => "COMPLIANCE",
        }
    }

    /// Returns the mode with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Governance, Self::Compliance].into_iter().find(|mode| mode.name() == name)
    }
}

/// Retention of a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Retention {
    /// Mode of the retention.
    pub mode: RetentionMode,
    /// End of the retention.
    pub until: Timestamp,
}

impl Retention {
    /// Returns whether the retention still protects the version at this time.
    pub fn holds(&self, now: Timestamp) -> bool {
        now < self.until
    }

    /// Returns whether `new` can replace this retention without permission to bypass it: the mode must be the
    /// same, and the end must not be earlier.
    pub fn allows(&self, new: Option<Retention>) -> bool {
        new.is_some_and(|new| new.mode == self.mode && new.until >= self.until)
    }

    /// Combines two retentions: the result has the stricter mode and the later end.
    pub fn stricter(one: Option<Self>, other: Option<Self>) -> Option<Self> {
        let (Some(one), Some(other)) = (one, other) else { return one.or(other) };
        let is_strict = [one.mode, other.mode].contains(&RetentionMode::Compliance);
        let mode = if is_strict { RetentionMode::Compliance } else { RetentionMode::Governance };
        Some(Self { mode, until: one.until.max(other.until) })
    }

    /// Parses `Retention` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectRetention.html>). An
    /// empty element removes the retention. So a document with other elements, such as an event hold, must not
    /// count as empty.
    pub fn read(document: &[u8]) -> Result<Option<Self>, InvalidObjectLock> {
        let root = root(document, "Retention")?;
        refuse_others(&root, &["Mode", "RetainUntilDate"])?;
        let until = root.text_of("RetainUntilDate").map(|text| date::parse_iso(text.trim()).ok_or(Malformed));
        match (mode(&root)?, until.transpose()?) {
            (Some(mode), Some(until)) => Ok(Some(Self { mode, until })),
            (None, None) => Ok(None),
            _ => Err(Malformed.into()),
        }
    }
}

/// Returns an error if an element has children that are not in `known`.
fn refuse_others(element: &Element, known: &[&str]) -> Result<(), InvalidObjectLock> {
    match element.children.iter().find(|child| !known.contains(&child.name.as_str())) {
        Some(other) => Err(InvalidObjectLock::Unsupported(other.name.clone())),
        None => Ok(()),
    }
}

/// Parses `LegalHold` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLegalHold.html>).
pub fn legal_hold(document: &[u8]) -> Result<bool, Malformed> {
    let root = root(document, "LegalHold")?;
    root.text_of("Status").and_then(|status| is_on(status.trim())).ok_or(Malformed)
}

/// Parses the status of a legal hold: `ON` or `OFF`.
pub fn is_on(status: &str) -> Option<bool> {
    match status {
        "ON" => Some(true),
        "OFF" => Some(false),
        _ => None,
    }
}

fn mode(element: &Element) -> Result<Option<RetentionMode>, Malformed> {
    let mode = |text: &str| RetentionMode::from_name(text.trim()).ok_or(Malformed);
    element.text_of("Mode").map(mode).transpose()
}

/// Object Lock configuration of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ObjectLock {
    /// Retention of new versions whose request contains none.
    pub default: Option<DefaultRetention>,
}

/// Default retention of new versions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DefaultRetention {
    /// Mode of the retention.
    pub mode: RetentionMode,
    /// Duration of the retention.
    pub period: Period,
}

/// Duration of a retention.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Period {
    /// Number of periods of 24 hours.
    Days(u32),
    /// Number of periods of 365 days.
    Years(u32),
}

/// Maximum number of years. The maximum number of days is equivalent.
const YEARS_MAX: u32 = 100;

/// The configuration of a bucket, or the retention of a version, is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidObjectLock {
    /// The document does not match the schema.
    #[error(transparent)]
    Malformed(#[from] Malformed),
    /// The period is zero, negative or too long.
    #[error("the retention period is out of bounds")]
    Period,
    /// The document has an element that is not supported: `EventHold`, for example.
    #[error("The element {0} is not supported here. Nothing was changed.")]
    Unsupported(String),
}

impl ObjectLock {
    /// Parses `ObjectLockConfiguration`
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLockConfiguration.html>).
    pub fn read(document: &[u8]) -> Result<Self, InvalidObjectLock> {
        let root = root(document, "ObjectLockConfiguration")?;
        if root.text_of("ObjectLockEnabled").map(str::trim) != Some("Enabled") {
            return Err(Malformed.into());
        }
        let Some(rule) = root.child("Rule") else { return Ok(Self::default()) };
        let retention = rule.child("DefaultRetention").ok_or(Malformed)?;
        refuse_others(retention, &["Mode", "Days", "Years"])?;
        let within = |number: i64, max: u32| {
            u32::try_from(number)
                .ok()
                .filter(|number| (1..=max).contains(number))
                .ok_or(InvalidObjectLock::Period)
        };
        let period = match (retention.number("Days")?, retention.number("Years")?) {
            (Some(days), None) => Period::Days(within(days, YEARS_MAX * 365)?),
            (None, Some(years)) => Period::Years(within(years, YEARS_MAX)?),
            _ => return Err(Malformed.into()),
        };
        let mode = mode(retention)?.ok_or(Malformed)?;
        Ok(Self { default: Some(DefaultRetention { mode, period }) })
    }
}

impl DefaultRetention {
    /// Returns the retention of a version that is written now.
    pub fn from(&self, now: Timestamp) -> Retention {
        let days = match self.period {
            Period::Days(days) => days,
            Period::Years(years) => years * 365,
        };
        Retention { mode: self.mode, until: now.plus(Duration::from_secs(u64::from(days) * 86_400)) }
    }
}

#[cfg(test)]
#[path = "object_lock_tests.rs"]
mod tests;
