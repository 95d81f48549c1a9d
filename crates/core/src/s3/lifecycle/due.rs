//! Computes when lifecycle rules act. Actions are due at midnight, because AWS rounds up. One pass a day is
//! therefore enough.

use std::time::Duration;

use super::Expiration;
use super::Filter;
use super::KeyExpiration;
use super::LifecycleConfiguration;
use super::LifecycleRule;
use super::MinimumSize;
use super::TransitionTime;
use crate::base::Timestamp;

/// Length of a day. Shorter days are for testing rules; they have no midnight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Calendar {
    /// Length of a day, at least one second.
    pub day: Duration,
}

const DAY_MILLIS: u64 = 86_400_000;

impl Default for Calendar {
    fn default() -> Self {
        Self { day: Duration::from_millis(DAY_MILLIS) }
    }
}

impl Calendar {
    /// Returns the time `days` days after `from`, rounded up to midnight.
    pub fn midnight(&self, from: Timestamp, days: u32) -> Timestamp {
        let at = from.plus(self.day.saturating_mul(days));
        match *self == Self::default() {
            true => Timestamp::from_millis(at.as_millis().div_ceil(DAY_MILLIS).saturating_mul(DAY_MILLIS)),
            false => at,
        }
    }

    /// Returns the beginning of the day after that of `now`.
    #[doc(hidden)]
    pub fn next_day(&self, now: Timestamp) -> Timestamp {
        let days = u32::from(*self != Self::default());
        self.midnight(now.plus(std::time::Duration::from_millis(1)), days)
    }
}

/// Properties of a version that rules read.
#[derive(Debug, Clone, Copy)]
pub struct VersionInfo<'a> {
    /// Key of the object.
    pub key: &'a str,
    /// Length in bytes.
    pub size: u64,
    /// Tags of the version.
    pub tags: &'a [(String, String)],
    /// Time of writing.
    pub modified: Timestamp,
    /// Storage class; empty for `STANDARD`.
    pub storage_class: &'a str,
}

/// State of a version among the versions of its key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VersionState {
    /// The current object.
    Current,
    /// A delete marker that is the latest version.
    DeleteMarker {
        /// `true` if the key has no other version.
        is_alone: bool,
    },
    /// A noncurrent version.
    Noncurrent {
        /// Time at which a newer version replaced it.
        since: Timestamp,
        /// Number of newer noncurrent versions.
        newer: u32,
    },
}

/// Action of a rule on a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action<'a> {
    /// Deletes the version.
    Expire,
    /// Changes the storage class to this one.
    Transition(&'a str),
}

impl Action<'_> {
    fn is_archival(&self) -> bool {
        matches!(self, Self::Transition("GLACIER" | "DEEP_ARCHIVE"))
    }
}

/// An action of a rule, with its date.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScheduledAction<'a> {
    /// Earliest time of the action.
    pub at: Timestamp,
    /// The action.
    pub action: Action<'a>,
    /// Id of the rule.
    pub rule: &'a str,
}

/// Minimum size of objects for a transition, unless the rule has a filter on the size
/// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-transition-general-considerations.html>).
const TRANSITION_BYTES_MIN: u64 = 128 << 10;

impl LifecycleConfiguration {
    /// Returns the earliest expiration of a version by any rule.
    pub fn expiration(
        &self,
        version: &VersionInfo<'_>,
        state: VersionState,
        calendar: Calendar,
    ) -> Option<ScheduledAction<'_>> {
        let due =
            self.enabled_rules().filter(|rule| rule.filter.matches(version, state)).filter_map(|rule| {
                let at = rule.expires(version, state, calendar)?;
                Some(ScheduledAction { at, action: Action::Expire, rule: &rule.id })
            });
        due.min_by_key(|due| due.at)
    }

    /// Returns the next transition of a version. Transitions that are due win over future ones. If several
    /// are due, the latest wins.
    pub fn transition(
        &self,
        version: &VersionInfo<'_>,
        state: VersionState,
        calendar: Calendar,
        now: Timestamp,
    ) -> Option<ScheduledAction<'_>> {
        let is_large = |filter: &Filter, due: &ScheduledAction<'_>| {
            version.size >= TRANSITION_BYTES_MIN
                || filter.size_above.is_some()
                || filter.size_below.is_some()
                || self.minimum == MinimumSize::ByStorageClass && due.action.is_archival()
        };
        let mut all: Vec<ScheduledAction<'_>> = Vec::new();
        for rule in self.enabled_rules().filter(|rule| rule.filter.matches(version, state)) {
            let due = rule.transitions(version, state, calendar).into_iter();
            all.extend(due.filter(|due| is_large(&rule.filter, due)));
        }
        all.sort_by_key(|due| due.at);
        let passed = all.partition_point(|due| due.at <= now);
        let next = all.get(passed).cloned();
        let last = passed.checked_sub(1).and_then(|last| all.get(last).cloned());
        let changes_class =
            |due: &ScheduledAction<'_>| due.action != Action::Transition(version.storage_class);
        last.filter(changes_class).or(next)
    }

    /// Returns when an incomplete multipart upload is aborted, and the id of the rule.
    pub fn abortion(&self, key: &str, initiated: Timestamp, calendar: Calendar) -> Option<(Timestamp, &str)> {
        let rules = self.enabled_rules().filter(|rule| rule.filter.has_prefix(key));
        let due = rules.filter_map(|rule| Some((calendar.midnight(initiated, rule.abort_days?), &*rule.id)));
        due.min_by_key(|(at, _)| *at)
    }

    /// Returns the earliest midnight at which a rule can act on any version of this key, if it changes now.
    pub fn first_due(&self, key: &str, calendar: Calendar, now: Timestamp) -> Option<Timestamp> {
        let rules = self.enabled_rules().filter(|rule| rule.filter.has_prefix(key));
        rules.flat_map(|rule| rule.action_times(calendar, now)).min()
    }

    /// The same without the rules that only abort uploads.
    #[doc(hidden)]
    pub fn first_due_for_versions(&self, key: &str, calendar: Calendar, now: Timestamp) -> Option<Timestamp> {
        let only_aborts = |rule: &LifecycleRule| {
            rule.expiration.is_none()
                && rule.noncurrent.is_none()
                && rule.transitions.is_empty()
                && rule.noncurrent_transitions.is_empty()
        };
        let rules = self.enabled_rules().filter(|rule| !only_aborts(rule) && rule.filter.has_prefix(key));
        rules.flat_map(|rule| rule.action_times(calendar, now)).min()
    }

    fn enabled_rules(&self) -> impl Iterator<Item = &LifecycleRule> {
        self.rules.iter().filter(|rule| rule.is_enabled)
    }
}

impl LifecycleRule {
    fn expires(
        &self,
        version: &VersionInfo<'_>,
        state: VersionState,
        calendar: Calendar,
    ) -> Option<Timestamp> {
        match (state, self.expiration) {
            (VersionState::Current, Some(Expiration::Days(days))) => {
                Some(calendar.midnight(version.modified, days))
            }
            (VersionState::Current, Some(Expiration::Date(date))) => Some(date),
            (VersionState::DeleteMarker { is_alone: true }, Some(Expiration::DeleteMarker)) => {
                Some(calendar.midnight(version.modified, 0))
            }
            (VersionState::DeleteMarker { is_alone: true }, Some(Expiration::Days(days))) => {
                Some(calendar.midnight(version.modified, days))
            }
            (VersionState::Noncurrent { since, newer }, _) => {
                let noncurrent = self.noncurrent.filter(|rule| newer >= rule.keep.unwrap_or(0))?;
                Some(calendar.midnight(since, noncurrent.days))
            }
            _ => None,
        }
    }

    fn transitions<'a>(
        &'a self,
        version: &VersionInfo<'_>,
        state: VersionState,
        calendar: Calendar,
    ) -> Vec<ScheduledAction<'a>> {
        let due = |at, class: &'a str| ScheduledAction {
            at,
            action: Action::Transition(if class == "STANDARD" { "" } else { class }),
            rule: &self.id,
        };
        match state {
            VersionState::Current => self
                .transitions
                .iter()
                .map(|transition| {
                    let at = match transition.at {
                        TransitionTime::Days(days) => calendar.midnight(version.modified, days),
                        TransitionTime::Date(date) => date,
                    };
                    due(at, &transition.storage_class)
                })
                .collect(),
            VersionState::Noncurrent { since, newer } => self
                .noncurrent_transitions
                .iter()
                .filter(|transition| newer >= transition.keep.unwrap_or(0))
                .map(|transition| due(calendar.midnight(since, transition.days), &transition.storage_class))
                .collect(),
            VersionState::DeleteMarker { .. } => Vec::new(),
        }
    }

    /// Returns the earliest times at which the actions of this rule can apply to a version that changes now.
    fn action_times(&self, calendar: Calendar, now: Timestamp) -> impl Iterator<Item = Timestamp> {
        let later = move |days| calendar.midnight(now, days);
        let at_date = move |date: Timestamp| date.max(later(0));
        let expiration = self.expiration.map(|expiration| match expiration {
            Expiration::Days(days) => later(days),
            Expiration::Date(date) => at_date(date),
            Expiration::DeleteMarker => later(0),
        });
        let transitions = self.transitions.iter().map(move |transition| match transition.at {
            TransitionTime::Days(days) => later(days),
            TransitionTime::Date(date) => at_date(date),
        });
        let days = [self.noncurrent.map(|rule| rule.days), self.abort_days].into_iter().flatten();
        let days = days.chain(self.noncurrent_transitions.iter().map(|rule| rule.days)).map(later);
        expiration.into_iter().chain(transitions).chain(days)
    }
}

impl KeyExpiration {
    /// Returns when all versions of a key are deleted, if this is its latest version.
    pub fn due(
        &self,
        latest: &VersionInfo<'_>,
        state: VersionState,
        calendar: Calendar,
    ) -> Option<Timestamp> {
        let rule = &self.rule;
        match state {
            VersionState::Current
                if self.all_versions && rule.is_enabled && rule.filter.matches(latest, state) =>
            {
                rule.expires(latest, state, calendar)
            }
            VersionState::DeleteMarker { .. } => self.due_after_marker(latest.key, latest.modified, calendar),
            _ => None,
        }
    }

    /// Returns when a delete marker of this date deletes all versions of its key. As on MinIO, a filter on sizes does not exclude it.
    pub fn due_after_marker(&self, key: &str, date: Timestamp, calendar: Calendar) -> Option<Timestamp> {
        let days = self.marker_days.filter(|_| self.rule.is_enabled && self.rule.filter.has_prefix(key))?;
        Some(calendar.midnight(date, days))
    }
}

impl Filter {
    fn has_prefix(&self, key: &str) -> bool {
        self.prefix.as_deref().is_none_or(|prefix| key.starts_with(prefix))
    }

    fn matches(&self, version: &VersionInfo<'_>, state: VersionState) -> bool {
        // A delete marker has neither a size nor tags, so rules that filter by them do not match it.
        let is_marker = matches!(state, VersionState::DeleteMarker { .. });
        self.has_prefix(version.key)
            && self.tags.iter().all(|tag| version.tags.contains(tag))
            && (is_marker && self.size_above.is_none() && self.size_below.is_none()
                || !is_marker
                    && self.size_above.is_none_or(|above| version.size > above)
                    && self.size_below.is_none_or(|below| version.size < below))
    }

    /// Returns whether the filter reads more than the key: tags or sizes.
    pub const fn reads_contents(&self) -> bool {
        !self.tags.is_empty() || self.size_above.is_some() || self.size_below.is_some()
    }
}
